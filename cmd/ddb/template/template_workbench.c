#include "template/template_workbench.h"

#include "base/mem.h"
#include "template/template_items.h"
#include "template/template_scaling.h"

#define ATTRIBUTES_MAX 256 /* in the keys of a table and of its indexes */

struct model {
	struct template_tree *tree;
	struct template_table *out;
	const struct template_node *attributes[ATTRIBUTES_MAX];
	size_t n;
	const struct template_node *units; /* of the table; NULL: it is on demand */
};

/* --- keys */

static void define(struct model *m, const struct template_node *attribute)
{
	const struct template_node *name = template_node_get(attribute, "AttributeName"),
				   *type = template_node_get(attribute, "AttributeType");

	for (size_t i = 0; i < m->n && template_node_spend(m->tree, attribute, template_node_text(name).n); i++) {
		if (!bytes_eq(template_node_text(name),
		              template_node_text(template_node_get(m->attributes[i], "AttributeName"))))
			continue;
		if (!bytes_eq(template_node_text(type),
		              template_node_text(template_node_get(m->attributes[i], "AttributeType"))))
			template_node_remark(&m->out->problems, attribute,
			                     "this attribute has a different type in line %u", m->attributes[i]->line);
		return;
	}
	if (m->n == ATTRIBUTES_MAX)
		template_node_fail(m->tree, attribute, "more than %d attributes in keys", ATTRIBUTES_MAX);
	else
		m->attributes[m->n++] = attribute;
}

/* part: an attribute, or a list of them. */
static void add_part(struct model *m, struct buf *keys, const struct template_node *part, const char *type)
{
	for (size_t i = 0; part != NULL && m->tree->error == NULL && i < (part->kind == TEMPLATE_LIST ? part->n : 1);
	     i++) {
		const struct template_node *attribute = part->kind == TEMPLATE_LIST ? part->v[i].value : part;
		const struct template_node *key = template_node_with(m->tree, NULL, "KeyType",
		                                                     template_node_string(m->tree, attribute, type));

		define(m, attribute);
		template_node_add(m->tree, keys, NULL,
		                  template_node_with(m->tree, key, "AttributeName",
		                                     template_node_get(attribute, "AttributeName")));
	}
}

static void add_model_target(struct model *m, const struct template_node *settings, const struct template_node *index,
                             bool write)
{
	const char *name = write ? "AutoScalingWrite" : "AutoScalingRead";
	const struct template_node *scaling = template_node_get(settings, name), *bounds, *policy;
	struct template_target *target;

	if (scaling == NULL)
		return;
	bounds = template_node_get(scaling, "ScalableTargetRequest");
	policy = template_node_get(scaling, "ScalingPolicyConfiguration");
	target = template_scaling_add(m->tree, template_node_string(m->tree, scaling, name), index, write,
	                              template_node_without(m->tree, bounds != NULL ? bounds : scaling, "ServiceRole"),
	                              m->out);
	if (target != NULL && policy != NULL)
		template_scaling_set_policy(m->tree,
		                            template_node_string(m->tree, policy, "ScalingPolicyConfiguration"), NULL,
		                            policy, target, m->out);
}

/* A table or an index, with KeySchema in place of KeyAttributes, and with its units. */
static const struct template_node *with_key(void *arg, const struct template_node *p)
{
	struct model *m = arg;
	const struct template_node *key = template_node_get(p, "KeyAttributes"),
				   *settings = template_node_get(p, "ProvisionedCapacitySettings");
	const struct template_node *units = template_node_get(settings, "ProvisionedThroughput");
	struct buf keys = { 0 };

	if (template_node_get(key, "PartitionKey") == NULL)
		return template_node_unknown(m->tree, p, "KeyAttributes with a PartitionKey is missing");
	add_part(m, &keys, template_node_get(key, "PartitionKey"), "HASH");
	add_part(m, &keys, template_node_get(key, "SortKey"), "RANGE");
	p = template_node_with(m->tree, p, "KeySchema", template_node_close(m->tree, key, TEMPLATE_LIST, &keys));
	if (m->units != NULL) {
		add_model_target(m, settings, template_node_get(p, "IndexName"), false);
		add_model_target(m, settings, template_node_get(p, "IndexName"), true);
		p = template_node_with(m->tree, p, "ProvisionedThroughput", units != NULL ? units : m->units);
	}
	return template_node_without(m->tree, template_node_without(m->tree, p, "KeyAttributes"),
	                             "ProvisionedCapacitySettings");
}

/* --- items */

static void put_items(struct model *m, const struct template_node *holder)
{
	template_items_put(m->tree, holder, "TableData", true, m->out);
}

/* In the order of the file. */
static void put_all_items(struct model *m, const struct template_node *model)
{
	const struct template_node *own = template_node_get(model, "TableData"),
				   *facets = template_node_get(model, "TableFacets");
	bool first = own != NULL && facets != NULL && own->line < facets->line;

	if (first)
		put_items(m, model);
	for (size_t i = 0; i < template_node_count(facets) && template_node_spend(m->tree, facets, sizeof *facets->v);
	     i++)
		put_items(m, facets->v[i].value);
	if (!first)
		put_items(m, model);
}

const struct template_node *template_workbench_table(struct template_tree *t, const struct template_node *model,
                                                     struct template_table *out)
{
	/* These matter only to the designer, or are handled here. */
	static const char *const others[] = { "NonKeyAttributes", "DataAccess", "SampleDataFormats",
		                              "TableFacets",      "TableData",  "BillingMode" };
	const struct template_node *indexes = template_node_get(model, "GlobalSecondaryIndexes"), *p;
	struct model m = { .tree = t, .out = out };
	struct buf definitions = { 0 };

	if (!template_node_says(template_node_get(model, "BillingMode"), "PAY_PER_REQUEST"))
		m.units = template_node_get(template_node_get(model, "ProvisionedCapacitySettings"),
		                            "ProvisionedThroughput");
	put_all_items(&m, model);
	p = with_key(&m, model);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		p = template_node_without(t, p, others[i]);
	if (template_node_is(indexes, TEMPLATE_LIST))
		p = template_node_with(t, p, "GlobalSecondaryIndexes", template_node_each(t, indexes, with_key, &m));
	for (size_t i = 0; i < m.n; i++)
		template_node_add(t, &definitions, NULL, m.attributes[i]);
	return template_node_with(t, p, "AttributeDefinitions",
	                          template_node_close(t, model, TEMPLATE_LIST, &definitions));
}
