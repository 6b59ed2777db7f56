#include "template/template_service.h"

#include <stdlib.h>

#include "base/mem.h"
#include "template/template_capacities.h"
#include "template/template_seeds.h"
#include "template/template_sls.h"
#include "template/template_stack.h"

/* The framework merges maps at every level; otherwise the later value wins. */
static const struct template_node *overlay(struct template_reader *r, const struct template_node *earlier,
                                           const struct template_node *later)
{
	struct buf members = { 0 };

	if (!template_node_is(earlier, TEMPLATE_MAP) || later->kind != TEMPLATE_MAP ||
	    !template_node_enter(&r->tree, later))
		return later;
	for (size_t i = 0; i < later->n && template_node_spend(&r->tree, later, later->v[i].key->length); i++) {
		const struct template_member *m = &later->v[i];

		template_node_add(&r->tree, &members, m->key,
		                  overlay(r, template_node_find(earlier, template_node_text(m->key)), m->value));
	}
	template_node_leave(&r->tree);
	return template_node_merge(&r->tree, template_node_close(&r->tree, later, TEMPLATE_MAP, &members), earlier);
}

/* resources: a template of CloudFormation, or a list of parts of one. */
static const struct template_node *join_parts(struct template_reader *r, const struct template_node *parts)
{
	static const char *const sections[] = { "Parameters", "Mappings", "Conditions", "Resources", "extensions" };
	const struct template_node *whole = NULL;

	for (size_t i = 0; i < parts->n && template_node_spend(&r->tree, parts, sizeof *parts); i++) {
		for (size_t k = 0; k < ARRAY_LEN(sections); k++) {
			const struct template_node *section = template_node_get(parts->v[i].value, sections[k]);

			if (template_node_is(section, TEMPLATE_UNKNOWN))
				template_node_report(&r->out->gaps, section->text);
			else if (template_node_is(section, TEMPLATE_MAP))
				whole = template_node_with(&r->tree, whole, sections[k],
				                           overlay(r, template_node_get(whole, sections[k]), section));
		}
	}
	return whole;
}

static const struct template_node *variable(struct template_sls *s, const char *text)
{
	return template_sls_resolve(s, template_node_string(s->tree, s->root, text));
}

/* A list of ParameterKey and ParameterValue, as a map; NULL: there is none. */
static const struct template_node *parameters_of(struct template_sls *s, const struct template_node *list)
{
	struct buf members = { 0 };

	if (template_node_count(list) == 0)
		return template_node_doubts(s->tree, list, NULL);
	list = template_sls_resolve(s, list);
	for (size_t i = 0; i < list->n; i++) {
		const struct template_node *key = template_node_get(list->v[i].value, "ParameterKey");
		const struct template_node *value = template_node_get(list->v[i].value, "ParameterValue");

		if (template_node_is_text(key) && value != NULL)
			template_node_add(s->tree, &members, key, value);
	}
	return template_node_close(s->tree, list, TEMPLATE_MAP, &members);
}

/* Those of serverless-plugin-additional-stacks. */
static void read_additional_stacks(struct template_reader *r, struct template_sls *s, const struct template_fn *own)
{
	const struct template_node *custom = template_sls_find(s, s->root, "custom");
	const struct template_node *stacks = template_node_is(custom, TEMPLATE_MAP)
	                                             ? template_node_get(custom, "additionalStacks")
	                                             : NULL;

	stacks = stacks != NULL ? template_sls_resolve(s, stacks) : NULL;
	if (template_node_is(stacks, TEMPLATE_UNKNOWN)) {
		template_node_remark(&r->out->notes, stacks, "additionalStacks is left out: it cannot be resolved");
		template_node_report(&r->out->notes, stacks->text);
	}
	for (size_t i = 0; template_node_is(stacks, TEMPLATE_MAP) && i < stacks->n && r->tree.error == NULL; i++) {
		const struct template_node *id = stacks->v[i].key;
		char *name = mem_fmt("%s-%s", own->stack->text, id->text);
		struct template_fn f = *own;

		f.root = stacks->v[i].value;
		f.defaults_first = false;
		f.passed = parameters_of(s, template_node_get(f.root, "DeployParameters"));
		if (template_node_get(f.root, "StackName") != NULL)
			f.stack = template_node_get(f.root, "StackName");
		else if (template_node_is_text(own->stack))
			f.stack = template_node_string(&r->tree, id, name);
		template_stack_read(r, &f, id);
		free(name);
	}
}

/* Those of the plugin serverless-lift. */
static void note_constructs(struct template_reader *r, const struct template_node *constructs)
{
	for (size_t i = 0; template_node_is(constructs, TEMPLATE_MAP) && i < constructs->n &&
	                   template_node_spend(&r->tree, constructs, sizeof *constructs);
	     i++)
		if (template_node_says(template_node_get(constructs->v[i].value, "type"),
		                       "database/dynamodb-single-table"))
			template_node_remark(&r->out->notes, constructs->v[i].key,
			                     "the construct %.200s is left out; `serverless package` writes a template "
			                     "with its table",
			                     constructs->v[i].key->text);
}

void template_service_read(struct template_reader *r, const struct template_node *root, bool serverless)
{
	struct template_sls s = {
		.tree = &r->tree, .given = r->given, .files = &r->files, .root = root, .notes = &r->out->notes
	};
	struct template_fn f = { .tree = &r->tree,
		                 .given = r->given,
		                 .files = &r->files,
		                 .notes = &r->out->notes,
		                 .root = serverless ? template_node_get(root, "resources") : root };

	f.root = f.root != NULL ? template_sls_resolve(&s, f.root) : NULL;
	if (template_node_is(f.root, TEMPLATE_LIST))
		f.root = join_parts(r, f.root);
	f.region = variable(&s, "${aws:region}");
	f.stack = template_given_find(r->given, &r->tree, root, BYTES_LIT("AWS::StackName"));
	f.stack_assumed = f.stack == NULL && !serverless;
	if (f.stack == NULL)
		f.stack = variable(&s, serverless ? "${self:provider.stackName, \"${self:service}-${sls:stage}\"}"
		                                  : TEMPLATE_GIVEN_ASSUMED);
	if (!serverless) {
		template_stack_read(r, &f, NULL);
		return;
	}
	r->given->stage_used = true;
	f.defaults_first = true;
	if (template_node_get(f.root, "Parameters") != NULL)
		f.passed = parameters_of(&s, template_sls_find(&s, root, "provider.stackParameters"));
	template_stack_read(r, &f, NULL);
	read_additional_stacks(r, &s, &f);
	note_constructs(r, template_node_get(root, "constructs"));
	template_capacities_read(r, &s, &f);
	template_seeds_read(r, &s, &f);
}
