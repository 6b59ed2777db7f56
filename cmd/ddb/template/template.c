#include "template/template.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_items.h"
#include "template/template_parse.h"
#include "template/template_service.h"
#include "template/template_table.h"
#include "template/template_workbench.h"

enum form { FORM_NONE, FORM_STACK, FORM_SERVERLESS, FORM_MODEL, FORM_DESCRIPTION, FORM_REQUEST };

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
		MEM_FREE_ALL(table->seeds.v, table->seeds.n);
		for (size_t k = 0; k < table->replicas_n; k++) {
			free(table->replicas[k].region);
			free(table->replicas[k].settings);
		}
		free(table->replicas);
		for (size_t k = 0; k < table->targets_n; k++) {
			free(table->targets[k].where);
			free(table->targets[k].index);
			free(table->targets[k].settings);
			free(table->targets[k].policy);
			free(table->targets[k].policy_name);
		}
		free(table->targets);
	}
	free(t->v);
	buf_fini(&t->error);
	buf_fini(&t->gaps);
	buf_fini(&t->seed_gaps);
	MEM_FREE_ALL(t->named.v, t->named.n);
	buf_fini(&t->notes);
}

/* --- detecting the kind of document */

static bool has_any(const struct template_node *map, const char *const *keys)
{
	while (*keys != NULL && template_node_get(map, *keys) == NULL)
		keys++;
	return *keys != NULL;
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
	const struct template_node *resources = template_node_get(root, "Resources");

	if (template_node_get(table, "KeySchema") != NULL)
		return has_any(table, described) || template_node_get(units, "NumberOfDecreasesToday") != NULL
		               ? FORM_DESCRIPTION
		               : FORM_REQUEST;
	if (template_node_is(template_node_get(root, "DataModel"), TEMPLATE_LIST))
		return FORM_MODEL;
	if (template_node_is(resources, TEMPLATE_MAP) || template_node_is(resources, TEMPLATE_UNKNOWN))
		return FORM_STACK;
	return has_any(root, serverless) ? FORM_SERVERLESS : FORM_NONE;
}

/* --- tables */

static void read_description(struct template_reader *r, const struct template_node *description)
{
	struct template_table *table = template_reader_add_table(r, description, NULL,
	                                                         template_node_get(description, "TableName"));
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

/* What is beside the member Table: in a file of dynamodb-migrations, the items. */
static void read_wrapper(struct template_reader *r, const struct template_node *root, struct template_table *table)
{
	static const char *const known[] = { "Seeds", "seeds", "ResponseMetadata", "$metadata", NULL };

	template_items_put(&r->tree, root, "Seeds", false, table);
	template_items_put(&r->tree, root, "seeds", false, table);
	for (size_t i = 0; i < root->n && template_node_spend(&r->tree, root, sizeof *root); i++)
		if (root->v[i].value != unwrap(root) && !template_node_is_one_of(root->v[i].key, known))
			template_node_remark(&table->notes, root->v[i].key, "%.200s is left out", root->v[i].key->text);
}

static void read_model(struct template_reader *r, const struct template_node *models)
{
	for (size_t i = 0; i < models->n && r->tree.error == NULL; i++) {
		const struct template_node *model = models->v[i].value;
		struct template_table *table = template_reader_add_table(r, model, NULL,
		                                                         template_node_get(model, "TableName"));

		template_table_write(&r->tree, template_workbench_table(&r->tree, model, table), false, table);
	}
}

/* --- files */

static void read_document(struct template_reader *r, const struct template_node *root)
{
	const struct template_node *table = unwrap(root);
	enum form form = form_of(root);

	r->first = r->out->n;
	/* Only a stack has parts that no table needs. */
	if (form != FORM_STACK && form != FORM_SERVERLESS && r->tree.repeats.n > 0) {
		r->tree.error = mem_copy(r->tree.repeats.p, r->tree.repeats.n);
		return;
	}
	switch (form) {
	case FORM_STACK:
	case FORM_SERVERLESS:
		template_service_read(r, root, form == FORM_SERVERLESS);
		break;
	case FORM_MODEL:
		read_model(r, template_node_get(root, "DataModel"));
		break;
	case FORM_DESCRIPTION:
		read_description(r, table);
		break;
	case FORM_REQUEST:
		template_table_write(&r->tree, table, true,
		                     template_reader_add_table(r, table, NULL, template_node_get(table, "TableName")));
		break;
	case FORM_NONE:
		template_node_fail(&r->tree, root,
		                   "no schema found; expected a template with Resources, a serverless.yml, a NoSQL "
		                   "Workbench model, or a table with a KeySchema");
		break;
	}
	if (table != root && r->out->n > r->first)
		read_wrapper(r, root, &r->out->v[r->first]);
}

bool template_read(struct template *t, const char *file, struct bytes text, struct template_given *given)
{
	struct template_reader r = { .out = t, .given = given };
	const struct template_node *root = template_parse(&r.tree, file, text);

	r.files = (struct template_include){ .tree = &r.tree, .given = given };
	for (size_t i = 0; r.tree.error == NULL && i < (root->kind == TEMPLATE_LIST ? root->n : 1); i++) {
		const struct template_node *document = root->kind == TEMPLATE_LIST ? root->v[i].value : root;
		/* of `aws cloudformation get-template` */
		const struct template_node *body = template_node_get(document, "TemplateBody");

		if (template_node_is_text(body))
			body = template_parse(&r.tree, "TemplateBody", template_node_text(body));
		if (r.tree.error == NULL)
			read_document(&r, body != NULL ? body : document);
	}
	return template_reader_finish(&r);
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
		                                "Seeds",
		                                "seeds",
		                                NULL };
	size_t n = 0;

	for (size_t i = 0; i < root->n; i++)
		n += template_node_is_one_of(root->v[i].key, sections);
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
	return found &&
	       (bytes_contains(head, BYTES_LIT("\"AWS::")) || bytes_contains(head, BYTES_LIT("\"KeyAttributes\"")));
}

bool template_recognize(struct bytes head)
{
	struct template_tree tree = { 0 };
	const struct template_node *root;
	bool is;

	if (is_yaml_template(head))
		return true;
	if (!bytes_contains(head, BYTES_LIT("\"Resources\"")) && !bytes_contains(head, BYTES_LIT("\"DataModel\"")) &&
	    !bytes_contains(head, BYTES_LIT("\"KeySchema\"")) && !bytes_contains(head, BYTES_LIT("\"TemplateBody\"")))
		return false;
	root = template_parse(&tree, "", head);
	is = (root != NULL && is_json_template(root)) ||
	     ((root == NULL || tree.repeats.n > 0) && begins_as_template(head));
	template_node_fini(&tree);
	return is;
}
