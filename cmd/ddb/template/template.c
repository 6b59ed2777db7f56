#include "template/template.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_fn.h"
#include "template/template_parse.h"
#include "template/template_resource.h"
#include "template/template_sls.h"
#include "template/template_table.h"
#include "template/template_workbench.h"

#define CDK_HASH_DIGITS 8

enum form { FORM_NONE, FORM_STACK, FORM_SERVERLESS, FORM_MODEL, FORM_DESCRIPTION, FORM_REQUEST };

struct reader {
	struct template *out;
	struct template_given *given;
	struct template_tree tree;
	size_t tables; /* of this file */
};

void template_fini(struct template *t)
{
	for (size_t i = 0; i < t->n; i++) {
		struct template_table *table = &t->v[i];

		free(table->id);
		free(table->construct);
		free(table->name);
		buf_fini(&table->name_problems);
		buf_fini(&table->name_notes);
		buf_fini(&table->problems);
		buf_fini(&table->notes);
		buf_fini(&table->schema);
		buf_fini(&table->items);
	}
	free(t->v);
	buf_fini(&t->error);
	buf_fini(&t->gaps);
	buf_fini(&t->notes);
}

/* --- detecting the kind of document */

static bool has_any(const struct template_node *map, const char *const *keys)
{
	while (*keys != NULL && template_node_get(map, *keys) == NULL)
		keys++;
	return *keys != NULL;
}

static bool is_one_of(const struct template_node *node, const char *const *texts)
{
	while (*texts != NULL && !template_node_says(node, *texts))
		texts++;
	return *texts != NULL;
}

/* The table in an answer of DescribeTable or CreateTable. */
static const struct template_node *unwrap(const struct template_node *root)
{
	const struct template_node *table = template_node_get(root, "Table");

	table = table != NULL ? table : template_node_get(root, "TableDescription");
	return template_node_is(template_node_get(table, "KeySchema"), TEMPLATE_LIST) ? table : root;
}

static enum form form_of(const struct template_node *root)
{
	static const char *const described[] = { "TableStatus", "TableArn",           "TableId", "CreationDateTime",
		                                 "ItemCount",   "BillingModeSummary", NULL };
	static const char *const serverless[] = { "service", "provider", "resources", NULL };
	const struct template_node *table = unwrap(root), *units = template_node_get(table, "ProvisionedThroughput");

	if (template_node_get(table, "KeySchema") != NULL)
		return has_any(table, described) || template_node_get(units, "NumberOfDecreasesToday") != NULL
		               ? FORM_DESCRIPTION
		               : FORM_REQUEST;
	if (template_node_is(template_node_get(root, "DataModel"), TEMPLATE_LIST))
		return FORM_MODEL;
	if (template_node_is(template_node_get(root, "Resources"), TEMPLATE_MAP))
		return FORM_STACK;
	return has_any(root, serverless) ? FORM_SERVERLESS : FORM_NONE;
}

/* --- tables */

/*
 * Add a table; the pointer is valid until the next one is added. name and id may be NULL; a table without a name gets
 * that of its resource.
 */
static struct template_table *add_table(struct reader *r, const struct template_node *at,
                                        const struct template_node *id, const struct template_node *name)
{
	struct template *t = r->out;
	struct template_table *table;

	if (++r->tables > TEMPLATE_TABLES_MAX)
		template_node_fail(&r->tree, at, "more than %d tables", TEMPLATE_TABLES_MAX);
	template_node_spend(&r->tree, at, template_node_text(id).n + template_node_text(name).n);
	if ((t->n & (t->n - 1)) == 0)
		t->v = mem_resize(t->v, (t->n > 0 ? 2 * t->n : 1) * sizeof *t->v);
	table = &t->v[t->n++];
	*table = (struct template_table){ .id = id != NULL ? mem_str(id->text) : NULL };
	buf_init(&table->schema, BUF_BYTES_MAX / 4);
	buf_init(&table->items, BUF_BYTES_MAX / 2);
	if (name == NULL && id != NULL) {
		template_node_remark(&table->name_notes, id,
		                     "it has no TableName, so the table is named after its resource");
		name = id;
	}
	if (template_node_is_text(name) && name->length > 0 && strlen(name->text) == name->length)
		table->name = mem_str(name->text);
	else if (template_node_is(name, TEMPLATE_UNKNOWN))
		template_node_report(&table->name_problems, name->text);
	else
		template_node_remark(&table->name_problems, name != NULL ? name : at,
		                     "TableName is missing, or is not a text");
	return table;
}

static void read_description(struct reader *r, const struct template_node *description)
{
	struct template_table *table = add_table(r, description, NULL, template_node_get(description, "TableName"));
	const struct template_node *replicas = template_node_get(description, "Replicas");
	const struct template_node *key = template_node_get(template_node_get(description, "SSEDescription"),
	                                                    "KMSMasterKeyArn");
	struct json_write w = { .b = &table->schema };

	table->described = true;
	template_table_json(&r->tree, description, &w);
	if (template_node_count(replicas) > 0)
		template_node_remark(&table->notes, replicas,
		                     "Replicas are left out; `ddb replica TABLE add REGION` adds one");
	if (key != NULL)
		template_node_remark(&table->notes, key, "KMSMasterKeyArn is left out");
}

static void read_model(struct reader *r, const struct template_node *models)
{
	for (size_t i = 0; i < models->n && r->tree.error == NULL; i++) {
		const struct template_node *model = models->v[i].value;
		struct template_table *table = add_table(r, model, NULL, template_node_get(model, "TableName"));

		template_table_write(&r->tree, template_workbench_table(&r->tree, model, table), false, table);
	}
}

/* --- CloudFormation */

/* Does node contain the resource type of a table anywhere? */
static bool mentions_table(struct reader *r, const struct template_node *node)
{
	bool found = template_resource_is_table(node);

	if (!template_node_enter(&r->tree, node))
		return true;
	for (size_t i = 0; !found && i < node->n; i++)
		found = mentions_table(r, node->v[i].value);
	template_node_leave(&r->tree);
	return found;
}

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
	return template_fn_resolve(f, p);
}

/*
 * The last name of STACK/.../NAME/Resource, or else the logical ID without the hash that the CDK appends.  To be freed;
 * may be NULL.
 */
static char *construct_of(struct reader *r, const struct template_node *id, const struct template_node *resource)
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
static void check_attributes(struct reader *r, const struct template_node *resource, struct buf *problems)
{
	static const char *const attributes[] = { "Condition",  "Connectors",  "CreationPolicy", "DeletionPolicy",
		                                  "DependsOn",  "Description", "IgnoreGlobals",  "Metadata",
		                                  "Properties", "Type",        "UpdatePolicy",   "UpdateReplacePolicy",
		                                  "Version",    NULL };

	for (size_t i = 0; i < resource->n && template_node_spend(&r->tree, resource, sizeof *resource); i++)
		if (!is_one_of(resource->v[i].key, attributes))
			template_node_remark(
				problems, resource->v[i].key,
				"%.200s is not an attribute of a resource; does it belong under Properties?",
				resource->v[i].key->text);
}

static void read_table(struct reader *r, struct template_fn *f, const struct template_node *id,
                       const struct template_node *resource)
{
	const struct template_node *type = template_node_get(resource, "Type"),
				   *condition = template_node_get(resource, "Condition"), *p;
	const struct template_node *holds = condition != NULL ? template_fn_condition(f, condition) : NULL;
	const struct template_node *extension = template_node_find(template_node_get(f->root, "extensions"),
	                                                           template_node_text(id));
	struct template_table *table;

	if (condition != NULL && template_node_says(holds, "false")) {
		template_node_remark(&r->out->notes, condition, "%.200s is left out: its condition %.200s is false",
		                     id->text, condition->text);
		r->out->disabled++;
		return;
	}
	p = properties_of(f, resource, type);
	table = add_table(r, resource, id, template_node_get(p, "TableName"));
	table->construct = construct_of(r, id, resource);
	check_attributes(r, resource, &table->problems);
	if (extension != NULL)
		template_node_remark(&table->notes, extension, "its `extensions` are left out");
	if (template_node_is(holds, TEMPLATE_UNKNOWN))
		template_node_report(&table->problems, holds->text);
	template_table_write(&r->tree, template_resource_table(&r->tree, type, p, f->region->text, table), false,
	                     table);
}

static void read_resource(struct reader *r, struct template_fn *f, const struct template_node *id,
                          const struct template_node *resource)
{
	const struct template_node *type = template_node_get(resource, "Type");

	if (template_resource_is_table(type))
		read_table(r, f, id, resource);
	else if (template_node_is(type, TEMPLATE_UNKNOWN))
		template_node_report(&r->out->gaps, type->text);
	else if (template_node_says(type, "AWS::CloudFormation::Stack") ||
	         template_node_says(type, "AWS::Serverless::Application"))
		template_node_remark(&r->out->notes, id, "%.200s is left out: a nested stack has a template of its own",
		                     id->text);
	else if (template_node_says(id, "Fn::Transform") ||
	         (bytes_starts(template_node_text(id), BYTES_LIT("Fn::")) && mentions_table(r, resource)))
		template_node_remark(
			&r->out->gaps, id,
			"%.200s is not supported; `aws cloudformation get-template` prints the processed template",
			id->text);
	else if (type == NULL && template_node_get(resource, "Properties") == NULL &&
	         !bytes_starts(template_node_text(id), BYTES_LIT("Fn::")))
		template_node_remark(&r->out->notes, id,
		                     "%.200s is left out: it is among the resources, but has no Type", id->text);
}

static void read_stack(struct reader *r, struct template_fn *f)
{
	const struct template_node *resources = template_node_get(f->root, "Resources"),
				   *parameters = template_node_get(f->root, "Parameters");

	for (size_t i = 0; template_node_is(parameters, TEMPLATE_MAP) && i < parameters->n &&
	                   template_node_enter(&r->tree, parameters->v[i].key);
	     i++) {
		/* Mark the parameter as used: the user may give one that no table needs. */
		template_given_find(r->given, &r->tree, parameters, template_node_text(parameters->v[i].key));
		template_node_leave(&r->tree);
	}
	if (template_node_is(resources, TEMPLATE_UNKNOWN))
		template_node_report(&r->out->gaps, resources->text);
	for (size_t i = 0; template_node_is(resources, TEMPLATE_MAP) && i < resources->n &&
	                   template_node_spend(&r->tree, resources, sizeof *resources);
	     i++)
		read_resource(r, f, resources->v[i].key, resources->v[i].value);
}

/* --- serverless.yml */

/* The framework merges maps at every level; otherwise the later value wins. */
static const struct template_node *overlay(struct reader *r, const struct template_node *earlier,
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
static const struct template_node *join_parts(struct reader *r, const struct template_node *parts)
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

/* A CloudFormation template may have variables too, if a serverless.yml includes it. */
static void read_template(struct reader *r, const struct template_node *root, bool serverless)
{
	struct template_sls s = { .tree = &r->tree, .given = r->given, .root = root, .notes = &r->out->notes };
	struct template_fn f = { .tree = &r->tree,
		                 .given = r->given,
		                 .root = serverless ? template_node_get(root, "resources") : root };

	if (f.root == NULL)
		return;
	f.root = template_sls_resolve(&s, f.root);
	f.region = variable(&s, "${aws:region}");
	if (serverless) {
		r->given->stage_used = true;
		f.stack = variable(&s, "${self:provider.stackName, \"${self:service}-${sls:stage}\"}");
	}
	if (f.root->kind == TEMPLATE_LIST)
		f.root = join_parts(r, f.root);
	read_stack(r, &f);
}

/* --- files */

static void read_document(struct reader *r, const struct template_node *root)
{
	const struct template_node *table = unwrap(root);
	enum form form = form_of(root);

	switch (form) {
	case FORM_STACK:
	case FORM_SERVERLESS:
		read_template(r, root, form == FORM_SERVERLESS);
		break;
	case FORM_MODEL:
		read_model(r, template_node_get(root, "DataModel"));
		break;
	case FORM_DESCRIPTION:
		read_description(r, table);
		break;
	case FORM_REQUEST:
		template_table_write(&r->tree, table, true,
		                     add_table(r, table, NULL, template_node_get(table, "TableName")));
		break;
	case FORM_NONE:
		template_node_fail(
			&r->tree, root,
			"no schema: neither a template with Resources, a serverless.yml, a model of NoSQL Workbench, "
			"nor a table with a KeySchema");
		break;
	}
}

bool template_read(struct template *t, const char *file, struct bytes text, struct template_given *given)
{
	struct reader r = { .out = t, .given = given };
	const struct template_node *root = template_parse(&r.tree, file, text);
	bool ok;

	for (size_t i = 0; r.tree.error == NULL && i < (root->kind == TEMPLATE_LIST ? root->n : 1); i++) {
		const struct template_node *document = root->kind == TEMPLATE_LIST ? root->v[i].value : root;
		/* of `aws cloudformation get-template` */
		const struct template_node *body = template_node_get(document, "TemplateBody");

		if (template_node_is_text(body))
			body = template_parse(&r.tree, "TemplateBody", template_node_text(body));
		if (r.tree.error == NULL)
			read_document(&r, body != NULL ? body : document);
	}
	ok = r.tree.error == NULL;
	if (!ok)
		template_node_report(&t->error, r.tree.error);
	template_node_fini(&r.tree);
	return ok;
}

/* --- distinguishing templates from items */

/* An item always has key attributes, so a document with only these members is not an item. */
static bool has_only_sections(const struct template_node *root)
{
	static const char *const sections[] = { "AWSTemplateFormatVersion",
		                                "Conditions",
		                                "Description",
		                                "Globals",
		                                "Hooks",
		                                "Mappings",
		                                "Metadata",
		                                "Outputs",
		                                "Parameters",
		                                "Resources",
		                                "Rules",
		                                "Transform",
		                                "Table",
		                                "TableDescription",
		                                "ResponseMetadata",
		                                NULL };
	size_t n = 0;

	for (size_t i = 0; i < root->n; i++)
		n += is_one_of(root->v[i].key, sections);
	return n == root->n;
}

static bool is_json_template(const struct template_node *root)
{
	const struct template_node *models = template_node_get(root, "DataModel"),
				   *resources = template_node_get(root, "Resources");

	if (template_node_get(root, "TemplateBody") != NULL && template_node_get(root, "StagesAvailable") != NULL)
		return root->n == 2;
	switch (form_of(root)) {
	case FORM_STACK:
		return has_only_sections(root) && resources->n > 0 &&
		       template_node_is_text(template_node_get(resources->v[0].value, "Type"));
	case FORM_SERVERLESS:
		return template_node_get(root, "service") != NULL &&
		       template_node_get(template_node_get(root, "resources"), "Resources") != NULL;
	case FORM_MODEL:
		return models->n > 0 && template_node_get(models->v[0].value, "KeyAttributes") != NULL;
	case FORM_DESCRIPTION:
	case FORM_REQUEST: /* without a wrapper it is the first line of a dump, and items may follow */
		return unwrap(root) != root && has_only_sections(root);
	default:
		return false;
	}
}

/* Does a line begin a section of YAML?  A title above rows of CSV may look like a key, but hardly like one of these. */
static bool is_section(struct bytes line)
{
	static const char *const keys[] = { "Resources:", "Parameters:",       "resources:", "provider:",
		                            "Table:",     "TableDescription:", "KeySchema:", "DataModel:" };

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		size_t n = strlen(keys[i]);

		if (!bytes_starts(line, bytes_str(keys[i])))
			continue;
		while (n < line.n && line.p[n] == ' ')
			n++;
		return n < line.n && line.p[n] != '\0' && strchr("\r\n#&$", line.p[n]) != NULL;
	}
	return bytes_starts(line, BYTES_LIT("AWSTemplateFormatVersion: "));
}

/* Are all lines before the first section YAML?  CSV lines are not, and a CSV cell may hold a whole template. */
static bool is_yaml_template(struct bytes text)
{
	while (text.n > 0 && !is_section(text)) {
		size_t n = 1, key = 0;

		while (n < text.n && text.p[n - 1] != '\n' && text.p[n - 1] != '\r')
			n++;
		while (key < n && (isalnum(text.p[key]) || text.p[key] == '-' || text.p[key] == '_'))
			key++;
		if (strchr(" \r\n#-%`", text.p[0]) == NULL &&
		    !(key + 1 < n && text.p[key] == ':' && isspace(text.p[key + 1])))
			return false;
		text = (struct bytes){ text.p + n, text.n - n };
	}
	return text.n > 0;
}

static bool contains(struct bytes text, const char *part)
{
	return text.n > 0 && memmem(text.p, text.n, part, strlen(part)) != NULL;
}

/*
 * For malformed or truncated JSON: if it begins like a template, report the error as a template's and not as an item's.
 */
static bool begins_as_template(struct bytes head)
{
	static const char *const keys[] = { "\"AWSTemplateFormatVersion\"", "\"Resources\"", "\"Parameters\"",
		                            "\"ModelName\"" };
	size_t i = 0;
	bool found = false;

	while (i < head.n && head.p[i] != '"' && head.p[i] != '[')
		i++;
	for (size_t k = 0; k < ARRAY_LEN(keys); k++)
		found |= bytes_starts((struct bytes){ head.p + i, head.n - i }, bytes_str(keys[k]));
	return found && (contains(head, "\"AWS::") || contains(head, "\"KeyAttributes\""));
}

bool template_recognize(struct bytes head)
{
	struct template_tree tree = { 0 };
	const struct template_node *root;
	bool is;

	if (is_yaml_template(head))
		return true;
	if (!contains(head, "\"Resources\"") && !contains(head, "\"DataModel\"") && !contains(head, "\"KeySchema\"") &&
	    !contains(head, "\"TemplateBody\""))
		return false;
	root = template_parse(&tree, "", head);
	is = root != NULL ? is_json_template(root) : begins_as_template(head);
	template_node_fini(&tree);
	return is;
}
