#include "template/template_fn.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "template/template_resource.h"

#define DEPLOYED "has no value until the stack is deployed"

static const struct template_node *malformed(struct template_fn *f, const struct template_node *at,
                                             const char *function, const char *wanted)
{
	return template_node_unknown(f->tree, at, "%s takes %s", function, wanted);
}

static const struct template_node *section(const struct template_fn *f, const char *name, struct bytes key)
{
	return template_node_find(template_node_get(f->root, name), key);
}

/* The unknowns of node and of its elements, combined; NULL: there are none. */
static const struct template_node *unknowns_in(struct template_fn *f, const struct template_node *node)
{
	const struct template_node *doubts = template_node_doubts(f->tree, node, NULL);

	for (size_t i = 0; i < template_node_count(node); i++)
		doubts = template_node_doubts(f->tree, doubts, node->v[i].value);
	return doubts;
}

/* Append a text node to out.  False: it is not text, or the budget is spent. */
static bool append(struct template_fn *f, struct buf *out, const struct template_node *part)
{
	if (!template_node_is_text(part) || !template_node_spend(f->tree, part, 2 * part->length))
		return false;
	buf_bytes(out, template_node_text(part));
	return true;
}

static const struct template_node *split(struct template_fn *f, const struct template_node *whole,
                                         struct bytes separator, bool trim)
{
	const uint8_t *p = (const uint8_t *)whole->text, *end = p + whole->length, *found;
	struct buf parts = { 0 };

	do {
		struct bytes part;

		found = memmem(p, (size_t)(end - p), separator.p, separator.n);
		part = (struct bytes){ p, (size_t)((found != NULL ? found : end) - p) };
		p = found != NULL ? found + separator.n : end;
		while (trim && part.n > 0 && (part.p[0] == ' ' || part.p[part.n - 1] == ' ')) {
			part.p += part.p[0] == ' ';
			part.n--;
		}
		template_node_add(f->tree, &parts, NULL, template_node_scalar(f->tree, whole, TEMPLATE_STRING, part));
	} while (found != NULL && f->tree->error == NULL);
	return template_node_close(f->tree, whole, TEMPLATE_LIST, &parts);
}

/* --- nested stacks */

static bool is_function(const struct template_node *node)
{
	const struct template_node *key = template_node_is(node, TEMPLATE_MAP) && node->n == 1 ? node->v[0].key : NULL;

	return template_node_says(key, "Ref") || bytes_starts(template_node_text(key), BYTES_LIT("Fn::"));
}

bool template_fn_is_stack(const struct template_node *type)
{
	return template_node_says(type, "AWS::CloudFormation::Stack") ||
	       template_node_says(type, "AWS::Serverless::Application");
}

/* NULL: it is no local file.  The CDK writes a URL of S3 into the property, and the file's name into the metadata. */
static const struct template_node *template_path(struct template_fn *f, const struct template_node *resource)
{
	const struct template_node *p = template_node_get(resource, "Properties");
	const struct template_node *where = template_node_get(template_node_get(resource, "Metadata"),
	                                                      "aws:asset:path");
	const char *own = f->path != NULL ? f->path->text : "", *slash = strrchr(own, '/'), *name;
	char *path;

	where = where != NULL ? where : template_node_get(p, "TemplateURL");
	where = where != NULL ? where : template_node_get(p, "Location");
	where = where != NULL ? template_fn_resolve(f, where) : NULL;
	if (!template_node_is_text(where) || strstr(where->text, "://") != NULL)
		return NULL;
	for (name = where->text; strncmp(name, "./", 2) == 0 && name[2] != '/';)
		name += 2;
	path = mem_fmt("%.*s%s", slash != NULL && name[0] != '/' ? (int)(slash - own) + 1 : 0, own, name);
	where = template_node_string(f->tree, where, path);
	free(path);
	return where;
}

/* CloudFormation appends random letters, too. */
static const struct template_node *nested_name(struct template_fn *f, const struct template_node *id)
{
	char *text = mem_fmt("%s-%s", f->stack->text, id->text);
	const struct template_node *name = template_node_string(f->tree, id, text);

	free(text);
	return template_node_is_text(f->stack) ? name : f->stack;
}

const char *template_fn_nest(struct template_fn *f, const struct template_node *id, struct template_fn *child)
{
	const struct template_node *resource = section(f, "Resources", template_node_text(id));

	*child = *f;
	child->path = template_path(f, resource);
	if (child->path == NULL)
		return "is not a local file";
	if (f->level == TEMPLATE_FN_NESTING_MAX)
		template_node_fail(f->tree, id,
		                   "the stack %.200s contains itself, or is nested more than %d levels deep", id->text,
		                   TEMPLATE_FN_NESTING_MAX);
	child->root = f->tree->error == NULL ? template_include_file(f->files, child->path, true) : NULL;
	if (template_node_get(child->root, "Resources") == NULL)
		return child->root == NULL ? "cannot be read" : "has no Resources";
	child->parent = f;
	child->defaults_first = false;
	child->marks_tables = false;
	child->level++;
	child->stack = nested_name(f, id);
	child->passed = template_node_get(template_node_get(resource, "Properties"), "Parameters");
	if (is_function(child->passed))
		child->passed = template_fn_resolve(f, child->passed);
	return NULL;
}

/* name: STACK.Outputs.NAME.  NULL: it is none, or its value is not known. */
static const struct template_node *output(struct template_fn *f, const struct template_node *at, struct bytes name)
{
	static const char middle[] = ".Outputs.";
	const uint8_t *dot = memmem(name.p, name.n, middle, strlen(middle));
	struct bytes id = { name.p, dot != NULL ? (size_t)(dot - name.p) : 0 };
	const struct template_node *value;
	struct template_fn child;

	if (dot == NULL || !template_fn_is_stack(template_node_get(section(f, "Resources", id), "Type")) ||
	    template_fn_nest(f, template_node_scalar(f->tree, at, TEMPLATE_STRING, id), &child) != NULL)
		return NULL;
	value = template_node_get(section(&child, "Outputs",
	                                  (struct bytes){ dot + strlen(middle), name.n - id.n - strlen(middle) }),
	                          "Value");
	return value != NULL ? template_fn_resolve(&child, value) : NULL;
}

/* --- names */

/* A text as Fn::Equals compares it: True is a boolean, and that is written true. */
static struct bytes comparable_text(const struct template_node *node)
{
	if (node->kind == TEMPLATE_WORD && strcasecmp(node->text, "true") == 0)
		return BYTES_LIT("true");
	return node->kind == TEMPLATE_WORD && strcasecmp(node->text, "false") == 0 ? BYTES_LIT("false")
	                                                                           : template_node_text(node);
}

static bool is_allowed(struct template_fn *f, const struct template_node *declared, const struct template_node *value)
{
	const struct template_node *allowed = template_node_get(declared, "AllowedValues");

	for (size_t i = 0; i < template_node_count(allowed) && template_node_spend(f->tree, value, 1 + value->length);
	     i++)
		if (bytes_eq(comparable_text(allowed->v[i].value), comparable_text(value)))
			return true;
	return template_node_count(allowed) == 0;
}

static const struct template_node *refuse_value(struct template_fn *f, struct bytes name,
                                                const struct template_node *declared, const struct template_node *value)
{
	char *choices = template_node_choices(template_node_get(declared, "AllowedValues"));

	value = template_node_unknown(f->tree, declared,
	                              "--parameter %.*s=%.100s: that is not among its AllowedValues: %s",
	                              BYTES_ARG(name), value->text, choices);
	free(choices);
	return value;
}

/* What the parent passes to a nested stack, or a serverless.yml to its own; NULL: nothing. */
static const struct template_node *passed_value(struct template_fn *f, struct bytes name)
{
	const struct template_node *value = template_node_find(f->passed, name);

	value = value != NULL ? template_fn_resolve(f->parent != NULL ? f->parent : f, value) : NULL;
	return template_node_is(value, TEMPLATE_NULL) ? NULL : value;
}

static const struct template_node *parameter(struct template_fn *f, const struct template_node *at, struct bytes name,
                                             const struct template_node *declared)
{
	const struct template_node *usual = template_node_get(declared, "Default"), *value = NULL;
	struct bytes type = template_node_text(template_node_get(declared, "Type"));
	bool list = bytes_is(type, "CommaDelimitedList") || bytes_starts(type, BYTES_LIT("List<"));
	/* The default of such a parameter, or what is passed, is the name of a value, not the value. */
	bool stored = bytes_starts(type, BYTES_LIT("AWS::SSM::Parameter::Value"));

	/* The user's parameters are those of the outermost stack, which may have others of the same names. */
	if (f->parent == NULL || stored || (usual == NULL && template_node_find(f->passed, name) == NULL))
		value = template_given_find(f->given, f->tree, at, name);
	if (value != NULL && !list && !is_allowed(f, declared, value))
		return refuse_value(f, name, declared, value);
	if (value == NULL && stored)
		return template_given_need(f->given, f->tree, at, name, "is a value in Parameter Store");
	if (value == NULL && (usual == NULL || !f->defaults_first))
		value = passed_value(f, name);
	else if (value == NULL && template_node_find(f->passed, name) != NULL)
		template_node_remark(f->notes, usual,
		                     "%.*s uses its default, not the value in stackParameters; set it with --parameter",
		                     BYTES_ARG(name));
	if (value == NULL && usual == NULL)
		return template_given_need(f->given, f->tree, at, name, "is a parameter without a default");
	value = template_fn_resolve(f, value != NULL ? value : usual);
	return list && template_node_is_text(value) ? split(f, value, BYTES_LIT(","), true) : value;
}

static const struct template_node *pseudo_parameter(struct template_fn *f, const struct template_node *at,
                                                    struct bytes name)
{
	struct bytes region = template_node_text(f->region);
	bool china = bytes_starts(region, BYTES_LIT("cn-"));

	if (bytes_is(name, "AWS::NoValue"))
		return template_node_scalar(f->tree, at, TEMPLATE_NULL, BYTES_NONE);
	if (bytes_is(name, "AWS::Partition"))
		return template_node_string(f->tree, at,
		                            china                                        ? "aws-cn"
		                            : bytes_starts(region, BYTES_LIT("us-gov-")) ? "aws-us-gov"
		                                                                         : "aws");
	if (bytes_is(name, "AWS::AccountId") && f->given->account != NULL)
		return template_node_string(f->tree, at, f->given->account);
	if (bytes_is(name, "AWS::URLSuffix"))
		return template_node_string(f->tree, at, china ? "amazonaws.com.cn" : "amazonaws.com");
	return bytes_is(name, "AWS::Region") ? f->region : NULL;
}

static const struct template_node *stack_name(struct template_fn *f)
{
	const struct template_fn *outermost = f;

	while (outermost->parent != NULL)
		outermost = outermost->parent;
	if (f->stack_assumed)
		template_given_note_assumed(f->given, f->notes, outermost->stack, BYTES_LIT("AWS::StackName"));
	return f->stack;
}

static const struct template_node *mark(struct template_fn *f, const struct template_node *at, struct bytes id)
{
	char *text = mem_fmt("<%.*s>", BYTES_ARG(id));
	const struct template_node *value = template_node_string(f->tree, at, text);

	free(text);
	return value;
}

static const struct template_node *resolve_name(struct template_fn *f, const struct template_node *at,
                                                struct bytes name)
{
	const struct template_node *declared = section(f, "Parameters", name),
				   *resource = section(f, "Resources", name), *value;
	bool known = resource != NULL || bytes_starts(name, BYTES_LIT("AWS::")) || memchr(name.p, '.', name.n) != NULL;

	if (declared != NULL)
		return parameter(f, at, name, declared);
	if (bytes_is(name, "AWS::StackName"))
		return stack_name(f);
	value = template_given_find(f->given, f->tree, at, name);
	if (f->marks_tables && template_resource_is_table(template_node_get(resource, "Type")))
		return mark(f, at, name);
	if (value == NULL)
		value = pseudo_parameter(f, at, name);
	if (value == NULL)
		value = output(f, at, name);
	if (value == NULL) /* the Ref of a table is its name */
		value = template_node_get(template_node_get(resource, "Properties"), "TableName");
	if (value == NULL) /* Amplify's */
		value = template_node_get(template_node_get(resource, "Properties"), "tableName");
	if (value != NULL)
		return template_fn_resolve(f, value);
	return template_given_need(f->given, f->tree, at, name,
	                           known ? DEPLOYED : "is neither a parameter nor a resource");
}

/* --- conditions */

static const struct template_node *truth(struct template_fn *f, const struct template_node *at, bool is)
{
	return template_node_scalar(f->tree, at, TEMPLATE_WORD, bytes_str(is ? "true" : "false"));
}

static const struct template_node *evaluate_condition(struct template_fn *f, const struct template_node *node)
{
	const struct template_node *name = node->n == 1 && node->kind == TEMPLATE_MAP
	                                           ? template_node_get(node, "Condition")
	                                           : NULL;
	const struct template_node *value = name != NULL ? template_fn_condition(f, name)
	                                                 : template_fn_resolve(f, node);

	if (value->kind == TEMPLATE_UNKNOWN)
		return value;
	if (bytes_is(comparable_text(value), "true") || bytes_is(comparable_text(value), "false"))
		return truth(f, node, bytes_is(comparable_text(value), "true"));
	return template_node_unknown(f->tree, node, "this condition is neither true nor false");
}

const struct template_node *template_fn_condition(struct template_fn *f, const struct template_node *name)
{
	const struct template_node *value;

	if (!template_node_enter(f->tree, name))
		return truth(f, name, false);
	value = name->kind == TEMPLATE_UNKNOWN ? name : section(f, "Conditions", template_node_text(name));
	value = value != NULL ? evaluate_condition(f, value)
	                      : template_node_unknown(f->tree, name, "Conditions has no %.200s", name->text);
	template_node_leave(f->tree);
	return value;
}

/* Fn::And and Fn::Or.  One operand that equals `decisive` is enough, even if others are unknown. */
static const struct template_node *combine(struct template_fn *f, const struct template_node *args, bool decisive)
{
	const struct template_node *doubts = NULL;

	if (template_node_count(args) == 0)
		return malformed(f, args, decisive ? "Fn::Or" : "Fn::And", "a list of conditions");
	for (size_t i = 0; i < args->n && f->tree->error == NULL; i++) {
		const struct template_node *value = evaluate_condition(f, args->v[i].value);

		if (template_node_says(value, decisive ? "true" : "false"))
			return value;
		doubts = template_node_doubts(f->tree, doubts, value);
	}
	return doubts != NULL ? doubts : truth(f, args, !decisive);
}

static const struct template_node *fn_and(struct template_fn *f, const struct template_node *args)
{
	return combine(f, args, false);
}

static const struct template_node *fn_or(struct template_fn *f, const struct template_node *args)
{
	return combine(f, args, true);
}

static const struct template_node *fn_not(struct template_fn *f, const struct template_node *args)
{
	const struct template_node *value = template_node_count(args) == 1
	                                            ? evaluate_condition(f, args->v[0].value)
	                                            : malformed(f, args, "Fn::Not", "[condition]");

	return value->kind == TEMPLATE_UNKNOWN ? value : truth(f, args, template_node_says(value, "false"));
}

static const struct template_node *fn_equals(struct template_fn *f, const struct template_node *args)
{
	if (template_node_count(args) != 2 || args->v[0].value->n + args->v[1].value->n > 0)
		return malformed(f, args, "Fn::Equals", "[text, text]");
	return truth(f, args, bytes_eq(comparable_text(args->v[0].value), comparable_text(args->v[1].value)));
}

static const struct template_node *fn_if(struct template_fn *f, const struct template_node *args)
{
	const struct template_node *holds;

	if (template_node_count(args) != 3)
		return malformed(f, args, "Fn::If", "[condition, value, value]");
	holds = template_fn_condition(f, args->v[0].value);
	return holds->kind == TEMPLATE_UNKNOWN
	               ? holds
	               : template_fn_resolve(f, args->v[template_node_says(holds, "true") ? 1 : 2].value);
}

/* --- values */

static const struct template_node *fn_ref(struct template_fn *f, const struct template_node *name)
{
	return template_node_is_text(name) ? resolve_name(f, name, template_node_text(name))
	                                   : malformed(f, name, "Ref", "a name");
}

static const struct template_node *fn_import_value(struct template_fn *f, const struct template_node *name)
{
	if (!template_node_is_text(name))
		return malformed(f, name, "Fn::ImportValue", "a name");
	return template_given_need(f->given, f->tree, name, template_node_text(name), "is an export of another stack");
}

static const struct template_node *join(struct template_fn *f, const struct template_node *separator,
                                        const struct template_node *list)
{
	const struct template_node *value = unknowns_in(f, list);
	struct buf out = { 0 };

	for (size_t i = 0, n = 0; value == NULL && i < list->n; i++)
		if (list->v[i].value->kind != TEMPLATE_NULL &&
		    !((n++ == 0 || append(f, &out, separator)) && append(f, &out, list->v[i].value)))
			value = malformed(f, list, "Fn::Join", "texts");
	if (value == NULL)
		value = template_node_scalar(f->tree, list, TEMPLATE_STRING, buf_view(&out));
	buf_fini(&out);
	return value;
}

static const struct template_node *fn_join(struct template_fn *f, const struct template_node *args)
{
	if (template_node_count(args) != 2 || args->v[1].value->kind != TEMPLATE_LIST)
		return malformed(f, args, "Fn::Join", "[separator, list]");
	return join(f, args->v[0].value, args->v[1].value);
}

static const struct template_node *fn_get_att(struct template_fn *f, const struct template_node *args)
{
	const struct template_node *name = args->kind == TEMPLATE_LIST
	                                           ? join(f, template_node_string(f->tree, args, "."), args)
	                                           : args;
	const struct template_node *value;

	if (!template_node_is_text(name))
		return malformed(f, args, "Fn::GetAtt", "[resource, attribute]");
	value = template_given_find(f->given, f->tree, args, template_node_text(name));
	value = value != NULL ? value : output(f, args, template_node_text(name));
	return value != NULL ? value : template_given_need(f->given, f->tree, args, template_node_text(name), DEPLOYED);
}

static const struct template_node *fn_split(struct template_fn *f, const struct template_node *args)
{
	if (template_node_count(args) != 2 || args->v[0].value->length == 0 || !template_node_is_text(args->v[1].value))
		return malformed(f, args, "Fn::Split", "[separator, text]");
	return split(f, args->v[1].value, template_node_text(args->v[0].value), false);
}

static const struct template_node *fn_select(struct template_fn *f, const struct template_node *args)
{
	uint64_t i;

	if (template_node_count(args) != 2 || !opt_u64(args->v[0].value->text, &i) ||
	    i >= template_node_count(args->v[1].value))
		return malformed(f, args, "Fn::Select", "[index, list], with an index that is in range");
	return args->v[1].value->v[i].value;
}

static const struct template_node *fn_find_in_map(struct template_fn *f, const struct template_node *args)
{
	const struct template_node *value = template_node_get(f->root, "Mappings");

	if (template_node_count(args) != 3 && template_node_count(args) != 4)
		return malformed(f, args, "Fn::FindInMap", "[map, key, key]");
	for (size_t i = 0; i < 3; i++)
		value = template_node_find(value, template_node_text(args->v[i].value));
	if (value != NULL)
		return template_fn_resolve(f, value);
	value = args->n == 4 ? template_node_get(args->v[3].value, "DefaultValue") : NULL;
	if (value != NULL)
		return value;
	return template_node_unknown(
		f->tree, args, "Mappings has no %.100s, %.100s, %.100s; --parameter or --region chooses other keys",
		args->v[0].value->text, args->v[1].value->text, args->v[2].value->text);
}

/*
 * A text in which each name between open and close is replaced by its value: one of own, or else one of the template.
 * If dynamic, the names are dynamic references, whose values only the user can give.
 */
static const struct template_node *substitute(struct template_fn *f, const struct template_node *text,
                                              const struct template_node *own, bool dynamic)
{
	const char *p = text->text, *open = dynamic ? "{{resolve:" : "${", *close = dynamic ? "}}" : "}", *from, *to;
	const struct template_node *doubts = NULL, *value;
	struct buf out = { 0 };

	for (; f->tree->error == NULL && (from = strstr(p, open)) != NULL && (to = strstr(from, close)) != NULL;
	     p = to + strlen(close)) {
		struct bytes name = { (const uint8_t *)from + 2, (size_t)(to - from) - 2 };

		buf_put(&out, p, (size_t)(from - p));
		if (from[2] == '!') {
			buf_fmt(&out, "${%.*s}", (int)name.n - 1, from + 3);
			continue;
		}
		value = dynamic ? template_given_need(f->given, f->tree, text, name, DEPLOYED)
		                : template_node_find(own, name);
		if (value == NULL)
			value = resolve_name(f, text, name);
		if (!append(f, &out, value))
			doubts = template_node_doubts(f->tree, doubts,
			                              value->kind == TEMPLATE_UNKNOWN
			                                      ? value
			                                      : malformed(f, text, "Fn::Sub", "texts"));
	}
	buf_str(&out, p);
	value = doubts != NULL ? doubts : template_node_scalar(f->tree, text, TEMPLATE_STRING, buf_view(&out));
	buf_fini(&out);
	return value;
}

static const struct template_node *fn_sub(struct template_fn *f, const struct template_node *args)
{
	size_t n = template_node_count(args);
	const struct template_node *text = n == 1 || n == 2 ? args->v[0].value : args, *value;

	if (text->kind == TEMPLATE_UNKNOWN)
		return text;
	if (!template_node_is_text(text) || !template_node_spend(f->tree, text, text->length))
		return malformed(f, args, "Fn::Sub", "a string, or [string, variables]");
	value = substitute(f, text, n == 2 ? template_fn_resolve(f, args->v[1].value) : NULL, false);
	return template_fn_resolve(f, value); /* it may be a dynamic reference now */
}

static const struct function {
	const char *name;
	const struct template_node *(*call)(struct template_fn *f, const struct template_node *args);
	bool lazy; /* the function resolves its own arguments; the others are never called with an unknown */
} functions[] = {
	{ "Fn::And", fn_and, true },
	{ "Fn::Equals", fn_equals, false },
	{ "Fn::FindInMap", fn_find_in_map, false },
	{ "Fn::GetAtt", fn_get_att, false },
	{ "Fn::If", fn_if, true },
	{ "Fn::ImportValue", fn_import_value, false },
	{ "Fn::Join", fn_join, false },
	{ "Fn::Not", fn_not, true },
	{ "Fn::Or", fn_or, true },
	{ "Fn::Select", fn_select, false },
	{ "Fn::Split", fn_split, false },
	{ "Fn::Sub", fn_sub, true },
	{ "Ref", fn_ref, false },
};

static const struct template_node *call_function(struct template_fn *f, const struct template_node *name,
                                                 const struct template_node *args)
{
	for (size_t i = 0; i < ARRAY_LEN(functions); i++) {
		const struct template_node *doubts;

		if (!template_node_says(name, functions[i].name))
			continue;
		args = functions[i].lazy ? args : template_fn_resolve(f, args);
		doubts = functions[i].lazy ? template_node_doubts(f->tree, args, NULL) : unknowns_in(f, args);
		return doubts != NULL ? doubts : functions[i].call(f, args);
	}
	return template_node_unknown(f->tree, name, "%.200s is not supported; write its value in its place",
	                             name->text);
}

static const struct template_node *resolve(void *arg, const struct template_node *node)
{
	struct template_fn *f = arg;
	const struct template_node *macro = node->kind == TEMPLATE_MAP ? template_node_get(node, "Fn::Transform")
	                                                               : NULL,
				   *value = node;

	if (!template_node_enter(f->tree, node))
		return node;
	if (is_function(node))
		value = call_function(f, node->v[0].key, node->v[0].value);
	else if (macro != NULL)
		value = call_function(f, template_node_string(f->tree, macro, "Fn::Transform"), macro);
	else if (node->kind == TEMPLATE_LIST || node->kind == TEMPLATE_MAP)
		value = template_node_each(f->tree, node, resolve, f);
	else if (template_node_is_text(node) && strstr(node->text, "{{resolve:") != NULL)
		value = substitute(f, node, NULL, true);
	template_node_leave(f->tree);
	return value;
}

const struct template_node *template_fn_resolve(struct template_fn *f, const struct template_node *node)
{
	return resolve(f, node);
}
