#include "template/template_stack.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "data/scalable.h"
#include "template/template_resource.h"
#include "template/template_scaling.h"
#include "template/template_table.h"

#define CDK_HASH_DIGITS 8
#define SCALABLE_TARGET "AWS::ApplicationAutoScaling::ScalableTarget"
#define SCALING_POLICY "AWS::ApplicationAutoScaling::ScalingPolicy"

struct stack {
	struct template_reader *r;
	struct template_fn *f;
	const char *prefix;                 /* of its IDs: those of the stacks around it, each with a slash */
	const struct template_node *doubts; /* of the conditions of those stacks; may be NULL */
};

/* --- tables */

/* The resource's properties, merged with those of Globals, and resolved. */
static const struct template_node *properties_of(struct template_fn *f, const struct template_node *resource,
                                                 const struct template_node *type)
{
	const struct template_node *p = template_node_get(resource, "Properties");
	const struct template_node *globals = template_node_get(template_node_get(f->root, "Globals"), "SimpleTable");

	if (p == NULL)
		p = template_node_close(f->tree, resource, TEMPLATE_MAP, &(struct buf){ 0 });
	if (p->kind == TEMPLATE_MAP && template_node_is(globals, TEMPLATE_MAP) &&
	    template_node_says(type, "AWS::Serverless::SimpleTable"))
		p = template_node_merge(f->tree, p, globals);
	else if (template_node_is(globals, TEMPLATE_UNKNOWN) &&
	         template_node_says(type, "AWS::Serverless::SimpleTable"))
		p = globals;
	return template_resource_rename(f->tree, type, template_fn_resolve(f, p));
}

/* The name of a table of Amplify has the ID that a deployment gives to the API, as in Todo-ID-NONE. */
static const struct template_node *name_of_amplify(struct template_fn *f, const struct template_node *resource)
{
	const struct template_node *p = template_node_get(resource, "Properties"), *name;

	name = template_node_get(p, template_node_get(p, "TableName") != NULL ? "TableName" : "tableName");
	f->given->assuming = f->notes;
	name = name != NULL ? template_fn_resolve(f, name) : NULL;
	f->given->assuming = NULL;
	return template_node_is(name, TEMPLATE_NULL) ? NULL : name;
}

/*
 * The last name of STACK/.../NAME/Resource, or else the logical ID without the hash that the CDK appends.  To be freed;
 * may be NULL.
 */
static char *construct_of(struct template_reader *r, const struct template_node *id,
                          const struct template_node *resource)
{
	const struct template_node *path = template_node_get(template_node_get(resource, "Metadata"), "aws:cdk:path");
	const char *end = template_node_is_text(path) ? strrchr(path->text, '/') : NULL, *from = end;

	if (end != NULL && strcmp(end, "/Resource") == 0 && template_node_spend(&r->tree, path, path->length)) {
		while (from > path->text && from[-1] != '/')
			from--;
		return mem_copy(from, (size_t)(end - from));
	}
	if (id->length > CDK_HASH_DIGITS &&
	    strspn(id->text + id->length - CDK_HASH_DIGITS, "0123456789ABCDEF") == CDK_HASH_DIGITS)
		return mem_copy(id->text, id->length - CDK_HASH_DIGITS);
	return NULL;
}

/* A property that is indented too little ends up among the resource's attributes. */
static void check_attributes(struct template_reader *r, const struct template_node *resource, struct buf *problems)
{
	static const char *const attributes[] = { "Condition",  "Connectors",  "CreationPolicy", "DeletionPolicy",
		                                  "DependsOn",  "Description", "IgnoreGlobals",  "Metadata",
		                                  "Properties", "Type",        "UpdatePolicy",   "UpdateReplacePolicy",
		                                  "Version",    NULL };

	for (size_t i = 0; i < resource->n && template_node_spend(&r->tree, resource, sizeof *resource); i++)
		if (!template_node_is_one_of(resource->v[i].key, attributes))
			template_node_remark(
				problems, resource->v[i].key,
				"%.200s is not an attribute of a resource; does it belong under Properties?",
				resource->v[i].key->text);
}

/* False, with a note: the resource's condition is false.  *doubts: why it is not known to be true, or NULL. */
static bool is_enabled(struct stack *s, const struct template_node *id, const struct template_node *resource,
                       const struct template_node **doubts)
{
	const struct template_node *condition = template_node_get(resource, "Condition");
	const struct template_node *holds = condition != NULL ? template_fn_condition(s->f, condition) : NULL;

	*doubts = template_node_doubts(&s->r->tree, s->doubts, holds);
	if (condition == NULL || !template_node_says(holds, "false"))
		return true;
	template_node_remark(&s->r->out->notes, condition, "%.200s is left out: its condition %.200s is false",
	                     id->text, condition->text);
	return false;
}

static void read_table(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	struct template_reader *r = s->r;
	const struct template_node *type = template_node_get(resource, "Type"), *p, *doubts;
	const struct template_node *extension = template_node_find(template_node_get(s->f->root, "extensions"),
	                                                           template_node_text(id));
	bool amplify = template_resource_is_of_amplify(type), nested = s->prefix[0] != '\0';
	struct template_table *table;

	if (!is_enabled(s, id, resource, &doubts)) {
		r->out->disabled += !nested && !amplify;
		return;
	}
	p = properties_of(s->f, resource, type);
	table = template_reader_add_table(r, resource, id,
	                                  amplify ? name_of_amplify(s->f, resource)
	                                          : template_node_get(p, "TableName"));
	table->nested = nested;
	table->optional = nested || amplify;
	if (nested && template_node_spend(&r->tree, id, strlen(s->prefix))) {
		free(table->id);
		table->id = mem_fmt("%s%s", s->prefix, id->text);
	}
	table->construct = construct_of(r, id, resource);
	check_attributes(r, resource, &table->problems);
	if (extension != NULL)
		template_node_remark(&table->notes, extension, "its `extensions` are left out");
	if (doubts != NULL)
		template_node_report(&table->problems, doubts->text);
	template_table_write(&r->tree, template_resource_table(&r->tree, type, p, s->f->region->text, table), false,
	                     table);
}

/* --- replicas of the CDK */

static struct template_table *find_by_id(struct stack *s, const struct template_node *ref)
{
	const struct template *t = s->r->out;
	size_t n = strlen(s->prefix);

	for (size_t i = s->r->first;
	     ref != NULL && i < t->n && template_node_spend(&s->r->tree, ref, 1 + n + ref->length); i++)
		if (t->v[i].id != NULL && strncmp(t->v[i].id, s->prefix, n) == 0 &&
		    template_node_says(ref, t->v[i].id + n))
			return &t->v[i];
	return NULL;
}

static struct template_table *find_table(struct stack *s, const struct template_node *value)
{
	struct template_table *table = find_by_id(s, template_node_get(value, "Ref"));

	return table != NULL ? table : template_reader_find(s->r, template_fn_resolve(s->f, value));
}

struct template_table *template_stack_find(struct template_reader *r, struct template_fn *f,
                                           const struct template_node *value)
{
	return find_table(&(struct stack){ r, f, "", NULL }, value);
}

static void read_replica(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	const struct template_node *p = template_node_get(resource, "Properties"), *doubts;
	const struct template_node *name = template_node_get(p, "TableName"), *region = template_node_get(p, "Region");
	struct template_table *table = name != NULL ? find_table(s, name) : NULL;
	struct template_tree *tree = &s->r->tree;

	if (!is_enabled(s, id, resource, &doubts))
		return;
	if (table == NULL || region == NULL) {
		template_node_remark(&s->r->out->notes, id, "%.200s is left out: it is a replica %s", id->text,
		                     table == NULL ? "of a table that the file does not create" : "without a Region");
	} else if (doubts != NULL) {
		template_node_remark(&table->notes, id,
		                     "the replica %.200s is left out: its condition cannot be resolved", id->text);
		template_node_report(&table->notes, doubts->text);
	} else {
		template_resource_add_replica(
			tree, template_node_with(tree, NULL, "Region", template_fn_resolve(s->f, region)), table);
	}
}

/* --- other resources */

/* Is any node within node, or node itself, one that is wanted? */
static bool contains_node(struct stack *s, const struct template_node *node,
                          bool (*wanted)(struct stack *s, const struct template_node *node))
{
	bool found;

	if (!template_node_enter(&s->r->tree, node))
		return true;
	found = wanted(s, node);
	for (size_t i = 0; !found && i < node->n; i++)
		found = contains_node(s, node->v[i].value, wanted);
	template_node_leave(&s->r->tree);
	return found;
}

static bool is_type_with_tables(struct stack *s, const struct template_node *node)
{
	(void)s;
	return template_resource_is_table(node) || template_fn_is_stack(node);
}

static bool is_required_table(struct stack *s, const struct template_node *node)
{
	(void)s;
	return template_resource_is_table(node) && !template_resource_is_of_amplify(node);
}

/* Does it name the service, or one of the stack's tables as Ref, Fn::GetAtt and Fn::Sub do? */
static bool is_about_tables(struct stack *s, const struct template_node *node)
{
	const struct template_node *resources = template_node_get(s->f->root, "Resources");
	const char *name = node->text + (strncmp(node->text, "${", 2) == 0 ? 2 : 0);
	struct bytes id = { (const uint8_t *)name, strcspn(name, ".}") };

	return template_node_is_text(node) &&
	       (strcasestr(node->text, "dynamo") != NULL ||
	        template_resource_is_table(template_node_get(template_node_find(resources, id), "Type")));
}

/* Why the user should know that this resource, which is no table, is left out; NULL: there is no need. */
static const char *loss_of(struct stack *s, const struct template_node *resource)
{
	const struct template_node *type = template_node_get(resource, "Type"),
				   *p = template_node_get(resource, "Properties");

	if (type == NULL)
		return p == NULL || template_node_get(p, "KeySchema") != NULL
		               ? "it is among the resources, but has no Type"
		               : NULL;
	if (strncasecmp(type->text, "AWS::DynamoDB", strlen("AWS::DynamoDB")) == 0 ||
	    template_node_get(p, "KeySchema") != NULL)
		return "ddb does not know its Type";
	if (!bytes_starts(template_node_text(type), BYTES_LIT("Custom::")) &&
	    !template_node_says(type, "AWS::CloudFormation::CustomResource"))
		return NULL;
	return is_about_tables(s, type) || (p != NULL && contains_node(s, p, is_about_tables))
	               ? "it is a custom resource, which may change tables or write items"
	               : NULL;
}

/* --- auto scaling */

/* What a target or a policy scales. */
struct capacity {
	struct template_table *table;
	const struct template_node *index; /* NULL: the table's own */
	bool write;
};

/* No table needs value, so neither an error nor an assumption in it counts against the file.  It may be NULL. */
static const struct template_node *resolve_aside(struct stack *s, const struct template_node *value, bool marks_tables)
{
	struct template_fn f = *s->f;
	bool assumed = f.given->assumed;
	const struct template_node *resolved;

	if (value == NULL || f.tree->error != NULL)
		return value;
	f.marks_tables = marks_tables;
	resolved = template_fn_resolve(&f, value);
	f.given->assumed = assumed;
	if (f.tree->error != NULL)
		return template_node_recover(f.tree, value);
	return resolved->kind != TEMPLATE_NULL ? resolved : NULL;
}

static const struct template_node *property(struct stack *s, const struct template_node *p, const char *name)
{
	return resolve_aside(s, template_node_get(p, name), false);
}

/* name: a table's own, or <ID>. */
static struct template_table *find_marked(struct stack *s, const struct template_node *at, struct bytes name)
{
	struct template_tree *tree = &s->r->tree;

	if (name.n <= 2 || name.p[0] != '<' || name.p[name.n - 1] != '>')
		return template_reader_find(s->r, template_node_scalar(tree, at, TEMPLATE_STRING, name));
	name = (struct bytes){ name.p + 1, name.n - 2 };
	return find_by_id(s, template_node_scalar(tree, at, TEMPLATE_STRING, name));
}

/* p has ResourceId and ScalableDimension.  False, with a note: the resource id is left out. */
static bool find_capacity(struct stack *s, const struct template_node *id, const struct template_node *p,
                          struct capacity *c)
{
	const struct template_node *resource = resolve_aside(s, template_node_get(p, "ResourceId"), true),
				   *dimension = property(s, p, "ScalableDimension");
	const struct template_node *doubts = template_node_doubts(&s->r->tree, resource, dimension);
	struct bytes rest = template_node_is_text(resource) ? template_node_text(resource) : BYTES_LIT("");
	struct bytes kind = text_take_until(&rest, '/'), name = text_take_until(&rest, '/'),
		     part = text_take_until(&rest, '/');
	bool of_index = bytes_is(part, "index") && rest.n > 0;
	const char *why = NULL;

	*c = (struct capacity){ .write = template_node_says(dimension, scalable_dimension(of_index, true)) };
	if (doubts != NULL)
		why = "the resource that it scales cannot be resolved";
	else if (!bytes_is(kind, "table") || (!of_index && part.n + rest.n > 0) ||
	         !template_node_says(dimension, scalable_dimension(of_index, c->write)))
		why = "its ResourceId and ScalableDimension name no capacity of a table or an index";
	else if ((c->table = find_marked(s, id, name)) == NULL)
		why = "it scales a table that the file does not create";
	else if (of_index)
		c->index = template_node_scalar(&s->r->tree, id, TEMPLATE_STRING, rest);
	if (why != NULL)
		template_node_remark(&s->r->out->notes, id, "%.200s is left out: %s", id->text, why);
	if (doubts != NULL)
		template_node_report(&s->r->out->notes, doubts->text);
	return why == NULL;
}

/* Is it about DynamoDB, and its condition true?  of: the properties that say what it scales. */
static bool is_scaling_wanted(struct stack *s, const struct template_node *id, const struct template_node *resource,
                              const struct template_node *of)
{
	const struct template_node *service = property(s, of, "ServiceNamespace"), *doubts;
	bool enabled;

	if (s->r->tree.error != NULL ||
	    (template_node_is_text(service) ? !template_node_says(service, "dynamodb")
	                                    : !contains_node(s, of != NULL ? of : resource, is_about_tables)))
		return false;
	enabled = is_enabled(s, id, resource, &doubts);
	if (s->r->tree.error != NULL)
		doubts = template_node_recover(&s->r->tree, id);
	if (enabled && doubts != NULL) {
		template_node_remark(&s->r->out->notes, id, "%.200s is left out: its condition cannot be resolved",
		                     id->text);
		template_node_report(&s->r->out->notes, doubts->text);
	}
	return enabled && doubts == NULL;
}

static void read_target(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	static const char *const others[] = { "ResourceId", "RoleARN", "ScalableDimension", "ServiceNamespace" };
	const struct template_node *p = template_node_get(resource, "Properties");
	struct capacity c;

	if (!is_scaling_wanted(s, id, resource, p) || !find_capacity(s, id, p, &c))
		return;
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		p = template_node_without(&s->r->tree, p, others[i]);
	p = resolve_aside(s, p, false);
	template_scaling_add(&s->r->tree, id, c.index, c.write, p != NULL ? p : id, c.table);
}

static void read_policy(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	static const char *const known[] = { "PolicyName",
		                             "PolicyType",
		                             "ResourceId",
		                             "ScalableDimension",
		                             "ScalingTargetId",
		                             "ServiceNamespace",
		                             "TargetTrackingScalingPolicyConfiguration",
		                             NULL };
	const struct template_node *p = template_node_get(resource, "Properties");
	const struct template_node *ref = template_node_get(template_node_get(p, "ScalingTargetId"), "Ref");
	const struct template_node *named = template_node_find(template_node_get(s->f->root, "Resources"),
	                                                       template_node_text(ref));
	const struct template_node *of = named != NULL ? template_node_get(named, "Properties") : p;
	struct template_target *target;
	struct capacity c;

	if (!is_scaling_wanted(s, id, resource, of) || !find_capacity(s, id, of, &c))
		return;
	target = template_scaling_find(&s->r->tree, id, c.index, c.write, c.table);
	if (target == NULL) {
		template_node_remark(&c.table->notes, id, "%.200s is left out: it has no target", id->text);
		return;
	}
	template_scaling_set_policy(&s->r->tree, id, property(s, p, "PolicyName"),
	                            property(s, p, "TargetTrackingScalingPolicyConfiguration"), target, c.table);
	for (size_t i = 0; p->kind == TEMPLATE_MAP && i < p->n && template_node_spend(&s->r->tree, p, sizeof *p); i++)
		if (!template_node_is_one_of(p->v[i].key, known))
			template_node_remark(&c.table->notes, p->v[i].key, "%.200s is left out", p->v[i].key->text);
}

/* --- stacks */

static void read_resources(struct stack *s);

/* A part of the stack that cannot be read may have tables.  Those of a nested stack are optional. */
static void report_gap(struct stack *s, const struct template_node *why)
{
	struct template *out = s->r->out;

	if (s->prefix[0] != '\0')
		template_node_remark(&out->notes, why, "tables of the stack %.*s may be left out",
		                     (int)strlen(s->prefix) - 1, s->prefix);
	template_node_report(s->prefix[0] != '\0' ? &out->notes : &out->gaps, why->text);
}

static void read_nested(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	struct template_fn f;
	struct stack inner = { .r = s->r, .f = &f };
	/* The file is read in any case, so that it is known to be a part of this template. */
	const char *why = template_fn_nest(s->f, id, &f);
	char *prefix;

	if (!is_enabled(s, id, resource, &inner.doubts) ||
	    !template_node_spend(&s->r->tree, id, strlen(s->prefix) + id->length))
		return;
	if (why != NULL) {
		template_node_remark(&s->r->out->notes, id,
		                     "%.200s is left out: the template of this nested stack%s%.200s%s %s", id->text,
		                     f.path != NULL ? ", " : "", f.path != NULL ? f.path->text : "",
		                     f.path != NULL ? "," : "", why);
		return;
	}
	inner.prefix = prefix = mem_fmt("%s%s/", s->prefix, id->text);
	read_resources(&inner);
	free(prefix);
}

static bool is_replica(const struct template_node *resource)
{
	return template_node_says(template_node_get(resource, "Type"), "Custom::DynamoDBReplica");
}

static void read_resource(struct stack *s, const struct template_node *id, const struct template_node *resource)
{
	const struct template_node *type = template_node_get(resource, "Type");
	struct template *out = s->r->out;
	const char *loss;

	if (template_resource_is_table(type)) {
		read_table(s, id, resource);
	} else if (template_node_is(type, TEMPLATE_UNKNOWN)) {
		/* The values of a repeated key are known, and may all be harmless. */
		if (type->n == 0 || contains_node(s, type, is_type_with_tables))
			report_gap(s, type);
	} else if (template_fn_is_stack(type)) {
		read_nested(s, id, resource);
	} else if (bytes_starts(template_node_text(id), BYTES_LIT("Fn::"))) {
		if (template_node_says(id, "Fn::Transform") || contains_node(s, resource, is_required_table))
			report_gap(s, template_node_unknown(
					      &s->r->tree, id,
					      "%.200s is not supported; `aws cloudformation get-template` prints the "
					      "processed template",
					      id->text));
		else if (contains_node(s, resource, is_type_with_tables))
			template_node_remark(&out->notes, id,
			                     "%.200s is not supported, so its tables and stacks are left out",
			                     id->text);
	} else if (!is_replica(resource) && (loss = loss_of(s, resource)) != NULL) {
		template_node_remark(&out->notes, id, "%.200s is left out: %s", id->text, loss);
	}
}

static void read_resources(struct stack *s)
{
	const struct template_node *resources = template_node_get(s->f->root, "Resources");
	size_t n = resources != NULL && resources->kind == TEMPLATE_MAP ? resources->n : 0;

	if (template_node_is(resources, TEMPLATE_UNKNOWN))
		report_gap(s, resources);
	else if (resources != NULL && resources->kind != TEMPLATE_MAP)
		template_node_remark(&s->r->out->notes, resources, "Resources is left out: it is not a map");
	for (size_t i = 0; i < n && template_node_spend(&s->r->tree, resources, sizeof *resources); i++)
		read_resource(s, resources->v[i].key, resources->v[i].value);
	for (size_t i = 0; i < n && s->r->tree.error == NULL; i++)
		if (is_replica(resources->v[i].value))
			read_replica(s, resources->v[i].key, resources->v[i].value);
		else if (template_node_says(template_node_get(resources->v[i].value, "Type"), SCALABLE_TARGET))
			read_target(s, resources->v[i].key, resources->v[i].value);
	for (size_t i = 0; i < n && s->r->tree.error == NULL; i++)
		if (template_node_says(template_node_get(resources->v[i].value, "Type"), SCALING_POLICY))
			read_policy(s, resources->v[i].key, resources->v[i].value);
}

/* A table of a nested stack is named after its resource; if another one has that name, after the stacks, too. */
static void separate_names(struct template_reader *r, const struct template_node *at)
{
	struct template_table *v = r->out->v;
	bool *taken = mem_new(r->out->n * sizeof *taken);

	for (size_t i = r->first; i < r->out->n; i++) {
		if (!v[i].nested || v[i].name == NULL || v[i].name_notes.n == 0 ||
		    !template_node_spend(&r->tree, at, (r->out->n - r->first) * (1 + strlen(v[i].name) / 32)))
			continue;
		for (size_t k = r->first; k < r->out->n; k++)
			taken[i] |= k != i && v[k].name != NULL && strcmp(v[k].name, v[i].name) == 0;
	}
	for (size_t i = r->first; i < r->out->n; i++) {
		if (!taken[i])
			continue;
		free(v[i].name);
		v[i].name = mem_str(v[i].id);
		for (char *slash = v[i].name; (slash = strchr(slash, '/')) != NULL;)
			*slash = '-';
	}
	free(taken);
}

void template_stack_read(struct template_reader *r, struct template_fn *f, const struct template_node *beside)
{
	const struct template_node *parameters = template_node_get(f->root, "Parameters");
	char *prefix = beside != NULL ? mem_fmt("%s/", beside->text) : mem_str("");

	for (size_t i = 0; template_node_is(parameters, TEMPLATE_MAP) && i < parameters->n &&
	                   template_node_enter(&r->tree, parameters->v[i].key);
	     i++) {
		/* Mark the parameter as used: the user may give one that no table needs. */
		template_given_find(r->given, &r->tree, parameters, template_node_text(parameters->v[i].key));
		template_node_leave(&r->tree);
	}
	read_resources(&(struct stack){ r, f, prefix, NULL });
	separate_names(r, f->region);
	free(prefix);
}
