#include "template/template_scaling.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/scalable.h"
#include "template/template_table.h"

struct template_target *template_scaling_find(struct template_tree *t, const struct template_node *at,
                                              const struct template_node *index, bool write,
                                              struct template_table *table)
{
	for (size_t i = 0; i < table->targets_n && template_node_spend(t, at, 1 + template_node_text(index).n); i++) {
		struct template_target *x = &table->targets[i];

		if (x->write == write && (x->index != NULL ? template_node_says(index, x->index) : index == NULL))
			return x;
	}
	return NULL;
}

/* To be freed.  NULL, with notes: it is left out. */
static char *json_of(struct template_tree *t, const struct template_node *at, const struct template_node *settings,
                     bool policy, struct template_table *table)
{
	struct template_table part = { .schema = { .max = TEMPLATE_REPORT_BYTES_MAX } };
	char *json = NULL, *text;

	template_table_write_scaling(t, settings, policy, &part);
	if (part.problems.n == 0 && !part.schema.over && template_node_spend(t, at, part.schema.n))
		json = mem_copy(part.schema.p, part.schema.n);
	else
		template_node_remark(&table->notes, at, "%.200s is left out", at->text);
	text = mem_fmt("%.*s", BYTES_ARG(json != NULL ? buf_view(&part.notes) : buf_view(&part.problems)));
	template_node_report(&table->notes, text);
	free(text);
	buf_fini(&part.schema);
	buf_fini(&part.problems);
	buf_fini(&part.notes);
	return json;
}

struct template_target *template_scaling_add(struct template_tree *t, const struct template_node *at,
                                             const struct template_node *index, bool write,
                                             const struct template_node *settings, struct template_table *table)
{
	struct template_target x = { .write = write };

	if (template_scaling_find(t, at, index, write, table) != NULL) {
		template_node_remark(&table->notes, at, "%.200s is left out: that capacity has another target",
		                     at->text);
		return NULL;
	}
	if (!template_node_spend(t, at, sizeof x + at->length + template_node_text(index).n))
		return NULL;
	x.settings = json_of(t, at, settings, false, table);
	if (x.settings == NULL)
		return NULL;
	x.index = index != NULL ? mem_str(index->text) : NULL;
	x.where = mem_fmt("%s: line %u: %.200s", at->file, at->line, at->text);
	MEM_PUSH(table->targets, table->targets_n, x);
	return &table->targets[table->targets_n - 1];
}

void template_scaling_set_policy(struct template_tree *t, const struct template_node *at,
                                 const struct template_node *name, const struct template_node *configuration,
                                 struct template_target *target, struct template_table *table)
{
	const char *metric = scalable_metric(&(struct scalable_key){ .write = target->write });

	if (target->policy != NULL || configuration == NULL) {
		template_node_remark(&table->notes, at, "%.200s is left out: %s", at->text,
		                     configuration == NULL ? "ddb supports only target tracking policies"
		                                           : "its target has another policy");
		return;
	}
	if (configuration->kind == TEMPLATE_MAP &&
	    template_node_get(configuration, "PredefinedMetricSpecification") == NULL &&
	    template_node_get(configuration, "CustomizedMetricSpecification") == NULL)
		configuration = template_node_with(t, configuration, "PredefinedMetricSpecification",
		                                   template_node_with(t, NULL, "PredefinedMetricType",
		                                                      template_node_string(t, at, metric)));
	target->policy = json_of(t, at, configuration, true, table);
	if (target->policy == NULL || name == NULL)
		return;
	if (!template_node_is_text(name))
		template_node_remark(&table->notes, at,
		                     "%.200s gets the default PolicyName, as its own cannot be resolved", at->text);
	else if (template_node_spend(t, name, name->length))
		target->policy_name = mem_str(name->text);
}
