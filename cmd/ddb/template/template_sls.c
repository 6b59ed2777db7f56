#include "template/template_sls.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_dotenv.h"

#define STAGE "dev" /* the framework's default */

static const struct template_node *expand(struct template_sls *s, const struct template_node *at, struct bytes text);

/* --- syntax */

static struct bytes trim(struct bytes text)
{
	while (text.n > 0 && text.p[0] <= ' ')
		text = bytes_from(text, 1);
	while (text.n > 0 && text.p[text.n - 1] <= ' ')
		text.n--;
	return text;
}

/*
 * Does text begin with a source: a name, and a colon or a parenthesis?  AWS::Region and a shell's NAME:-default do not.
 */
static bool is_source(struct bytes text)
{
	size_t n = 0;

	while (n < text.n && (isalnum(text.p[n]) || text.p[n] == '.' || text.p[n] == '-'))
		n++;
	text = bytes_from(text, n);
	return n > 0 && !bytes_skip(&text, BYTES_LIT("::")) && !bytes_skip(&text, BYTES_LIT(":-")) &&
	       (bytes_skip(&text, BYTES_LIT(":")) || bytes_skip(&text, BYTES_LIT("(")));
}

static bool is_variable(struct bytes text)
{
	if (!bytes_skip(&text, BYTES_LIT("${")))
		return false;
	while (bytes_skip(&text, BYTES_LIT(" ")))
		continue;
	return is_source(text);
}

/* The index of the first `end` that is outside of quotes, braces and parentheses; text.n if there is none. */
static size_t find_unquoted(struct bytes text, uint8_t end)
{
	size_t i, depth = 0;
	uint8_t quote = 0;

	for (i = 0; i < text.n && (quote != 0 || depth > 0 || text.p[i] != end); i++) {
		uint8_t c = text.p[i];

		if (quote != 0)
			quote = c == quote ? 0 : quote;
		else if (c == '\'' || c == '"')
			quote = c;
		else if (c == '{' || c == '(')
			depth++;
		else if ((c == '}' || c == ')') && depth > 0)
			depth--;
	}
	return i;
}

/* --- sources; each returns NULL if it has no such value */

/*
 * A text, with its variables replaced; a list or a map as it is.  Sources go no deeper: in `custom:
 * ${file(custom.yml)}` one member of that file may refer to another through self:custom.
 */
static const struct template_node *shallow(struct template_sls *s, const struct template_node *node)
{
	return template_node_is_text(node) && strstr(node->text, "${") != NULL
	               ? expand(s, node, template_node_text(node))
	               : node;
}

/* path: a.b.0.c */
static const struct template_node *descend(struct template_sls *s, const struct template_node *node, struct bytes path)
{
	while (node != NULL && path.n > 0 && s->tree->error == NULL) {
		struct bytes step = { path.p, find_unquoted(path, '.') };
		char *digits = mem_copy(step.p, step.n);
		uint64_t i;

		node = shallow(s, node);
		if (node->kind == TEMPLATE_LIST)
			node = opt_u64(digits, &i) && i < node->n ? node->v[i].value : NULL;
		else
			node = template_node_find(node, step);
		free(digits);
		path = bytes_from(path, step.n + (step.n < path.n));
	}
	return shallow(s, node);
}

/* An option, or else what the provider says, or else usual. */
static const struct template_node *setting(struct template_sls *s, const struct template_node *at, const char *option,
                                           const char *path, const char *usual)
{
	const struct template_node *value = option == NULL ? descend(s, s->root, bytes_str(path)) : NULL;

	return value != NULL ? value : template_node_string(s->tree, at, option != NULL ? option : usual);
}

static const struct template_node *stage(struct template_sls *s, const struct template_node *at)
{
	const struct template_node *given = template_given_find(s->given, s->tree, at, BYTES_LIT("opt:stage"));

	s->given->stage_used = true;
	return given != NULL ? given : setting(s, at, s->given->stage, "provider.stage", STAGE);
}

static const struct template_node *region(struct template_sls *s, const struct template_node *at)
{
	return setting(s, at, s->given->region_chosen ? s->given->region : NULL, "provider.region", s->given->region);
}

static const struct template_node *self(struct template_sls *s, const struct template_node *at, struct bytes path)
{
	const struct template_node *value = descend(s, s->root, path);

	/* service is a name, or in older versions a map that has one. */
	if (bytes_is(path, "service") && template_node_is(value, TEMPLATE_MAP))
		return shallow(s, template_node_get(value, "name"));
	if (value != NULL)
		return value;
	if (bytes_is(path, "service.name"))
		return descend(s, s->root, BYTES_LIT("service"));
	if (bytes_is(path, "provider.stage"))
		return stage(s, at);
	return bytes_is(path, "provider.region") ? region(s, at) : NULL;
}

/* Of the stage, or else the default; in the layout of version 4 or of version 3. */
static const struct template_node *param(struct template_sls *s, const struct template_node *at, struct bytes name)
{
	const struct template_node *now = stage(s, at), *value = template_given_find(s->given, s->tree, at, name);

	if (value == NULL && now->kind == TEMPLATE_UNKNOWN)
		return now;
	for (int i = 0; value == NULL && i < 4; i++) {
		const char *which = i < 2 ? now->text : "default";
		char *path = mem_fmt(i % 2 == 0 ? "stages.%s.params.%s" : "params.%s.%s", which, (const char *)name.p);

		value = descend(s, s->root, bytes_str(path));
		free(path);
	}
	return value;
}

static bool is_data_file(const char *path)
{
	const char *end = strrchr(path, '.');

	return end != NULL && (strcmp(end, ".yml") == 0 || strcmp(end, ".yaml") == 0 || strcmp(end, ".json") == 0);
}

/* The values of a file of YAML or JSON; of any other, its text. */
static const struct template_node *content(struct template_sls *s, const struct template_node *path)
{
	return template_include_file(s->files, path, is_data_file(path->text));
}

/* variable: env:NAME.  Version 4 of the framework reads these files by default, version 3 only with useDotenv. */
static const struct template_node *dotenv(struct template_sls *s, const struct template_node *variable,
                                          const char *name, const char *path)
{
	const struct template_node *use = template_node_get(s->root, "useDotenv"), *text;
	struct bytes value;

	text = template_node_says(use, "false") ? NULL : content(s, template_node_string(s->tree, variable, path));
	if (!template_node_is_text(text) || !template_node_spend(s->tree, variable, text->length) ||
	    !template_dotenv_find(text->text, name, &value))
		return NULL;
	if (memchr(value.p, '$', value.n) != NULL || !bytes_utf8(value))
		return template_given_need(s->given, s->tree, variable, template_node_text(variable),
		                           "is not plain text in its .env file");
	if (use == NULL)
		template_node_remark(s->notes, variable, "%.200s is taken from %.200s", variable->text, path);
	return template_node_scalar(s->tree, variable, TEMPLATE_STRING, value);
}

/*
 * The stage may itself come from a .env file.  So only a stage without variables chooses the file, as in the framework.
 */
static const struct template_node *environment(struct template_sls *s, const struct template_node *variable,
                                               const char *name)
{
	const struct template_node *own = template_node_get(template_node_get(s->root, "provider"), "stage"), *value;
	const char *text = s->given->variable != NULL ? s->given->variable(name) : NULL;
	const char *usual = template_node_is_text(own) && strstr(own->text, "${") == NULL ? own->text : STAGE;
	char *path;

	if (text != NULL && bytes_utf8(bytes_str(text)))
		return template_node_string(s->tree, variable, text);
	path = mem_fmt(".env.%.200s", s->given->stage != NULL ? s->given->stage : usual);
	value = dotenv(s, variable, name, path);
	free(path);
	return value != NULL ? value : dotenv(s, variable, name, ".env");
}

/* The argument that text begins with, without its quotes.  Advances text past the parenthesis and a colon. */
static struct bytes argument(struct bytes *text)
{
	size_t n = find_unquoted(*text, ')');
	struct bytes a = trim((struct bytes){ text->p, n });

	*text = bytes_from(*text, n + (n < text->n));
	bytes_skip(text, BYTES_LIT(":"));
	return a.n >= 2 && (a.p[0] == '\'' || a.p[0] == '"') ? (struct bytes){ a.p + 1, a.n - 2 } : a;
}

/*
 * name: SOURCE:ADDRESS, with no variables in it.  *why: what to say if there is no value; *sure: the framework has none
 * either.
 */
static const struct template_node *look_up(struct template_sls *s, const struct template_node *name, const char **why,
                                           bool *sure)
{
	struct bytes rest = template_node_text(name);
	const struct template_node *value = template_given_find(s->given, s->tree, name, rest);
	const char *text;

	*why = "is not set";
	*sure = true;
	if (value != NULL)
		return value;
	if (bytes_skip(&rest, BYTES_LIT("self:")))
		return self(s, name, rest);
	if (bytes_skip(&rest, BYTES_LIT("param:")))
		return param(s, name, rest);
	if (bytes_is(rest, "sls:stage"))
		return stage(s, name);
	if (bytes_is(rest, "aws:region"))
		return region(s, name);
	if (bytes_is(rest, "aws:accountId") && s->given->account != NULL)
		return template_node_string(s->tree, name, s->given->account);
	if (bytes_skip(&rest, BYTES_LIT("opt:"))) {
		s->given->stage_used |= bytes_is(rest, "stage");
		text = bytes_is(rest, "stage")                               ? s->given->stage
		       : bytes_is(rest, "region") && s->given->region_chosen ? s->given->region
		                                                             : NULL;
		return text != NULL ? template_node_string(s->tree, name, text)
		                    : template_given_find(s->given, s->tree, name, rest);
	}
	if (bytes_skip(&rest, BYTES_LIT("env:")))
		return environment(s, name, (const char *)rest.p);
	if (bytes_skip(&rest, BYTES_LIT("strToBool("))) {
		rest = argument(&rest);
		return template_node_scalar(s->tree, name, TEMPLATE_WORD,
		                            bytes_is(rest, "0")   ? BYTES_LIT("false")
		                            : bytes_is(rest, "1") ? BYTES_LIT("true")
		                                                  : rest);
	}
	*why = "has no value until the stack is deployed";
	*sure = false;
	if (!bytes_skip(&rest, BYTES_LIT("file(")))
		return NULL;
	value = template_node_scalar(s->tree, name, TEMPLATE_STRING, argument(&rest));
	*sure = is_data_file(value->text);
	value = *sure ? content(s, value) : NULL;
	*why = !*sure ? "is neither YAML nor JSON" : value == NULL ? "cannot be read" : "is not in that file";
	return descend(s, value, rest);
}

/* --- variables */

/* One of a variable's alternatives.  NULL: it has no value, and *missing, unless it is set, says so. */
static const struct template_node *alternative(struct template_sls *s, const struct template_node *at,
                                               struct bytes text, bool last, const struct template_node **missing)
{
	const struct template_node *name, *value;
	const char *why;
	bool sure;

	if (text.n >= 2 && (text.p[0] == '\'' || text.p[0] == '"') && text.p[text.n - 1] == text.p[0])
		return expand(s, at, (struct bytes){ text.p + 1, text.n - 2 });
	if (!is_source(text) && !is_variable(text))
		return template_node_scalar(s->tree, at, bytes_is(text, "null") ? TEMPLATE_NULL : TEMPLATE_WORD, text);
	name = expand(s, at, text);
	if (is_variable(text) || !template_node_is_text(name))
		return name;
	value = look_up(s, name, &why, &sure);
	if (value != NULL && (value->kind != TEMPLATE_NULL || last))
		return value;
	if (!sure && !last)
		template_node_remark(s->notes, at, "%.200s %s, so its fallback is used; set it with --parameter",
		                     name->text, why);
	if (*missing == NULL && template_node_says(name, "opt:stage"))
		*missing = template_node_unknown(s->tree, at, "opt:stage is not set; give it with --stage NAME");
	if (*missing == NULL)
		*missing = template_given_need(s->given, s->tree, at, template_node_text(name), why);
	return NULL;
}

/* text: what is between ${ and } */
static const struct template_node *read_variable(struct template_sls *s, const struct template_node *at,
                                                 struct bytes text)
{
	const struct template_node *value = NULL, *missing = NULL;
	bool last = false;

	while (value == NULL && !last && s->tree->error == NULL) {
		size_t n = find_unquoted(text, ',');

		last = n == text.n;
		value = alternative(s, at, trim((struct bytes){ text.p, n }), last, &missing);
		text = bytes_from(text, n + !last);
	}
	return value != NULL ? value : missing != NULL ? missing : at;
}

/* A text that is one variable becomes its value, of whatever kind. */
static const struct template_node *expand(struct template_sls *s, const struct template_node *at, struct bytes text)
{
	const struct template_node part = { .line = at->line, .file = at->file, .length = text.n }, *whole = NULL,
				   *doubts = NULL;
	struct buf out = { 0 };

	if (!template_node_enter(s->tree, &part))
		return at;
	for (size_t i = 0; i < text.n && whole == NULL && s->tree->error == NULL; i++) {
		const struct template_node *value;
		size_t n;

		if (!is_variable(bytes_from(text, i))) {
			buf_u8(&out, text.p[i]);
			continue;
		}
		n = find_unquoted(bytes_from(text, i + 2), '}');
		if (i + 2 + n == text.n) {
			whole = template_node_unknown(s->tree, at, "a variable begins with ${, but has no closing }");
			break;
		}
		value = read_variable(s, at, (struct bytes){ text.p + i + 2, n });
		if (n + 3 == text.n)
			whole = value;
		else if (template_node_is_text(value) && template_node_spend(s->tree, at, 2 * value->length))
			buf_bytes(&out, template_node_text(value));
		else if (value->kind == TEMPLATE_UNKNOWN)
			doubts = template_node_doubts(s->tree, doubts, value);
		else
			whole = template_node_unknown(s->tree, at,
			                              "a variable inside a string must have a string as its value");
		i += n + 2;
	}
	if (whole == NULL)
		whole = doubts != NULL ? doubts : template_node_scalar(s->tree, at, TEMPLATE_STRING, buf_view(&out));
	buf_fini(&out);
	template_node_leave(s->tree);
	return whole;
}

static const struct template_node *resolve_variables(void *arg, const struct template_node *node)
{
	struct template_sls *s = arg;
	const struct template_node *value;

	if (!template_node_enter(s->tree, node))
		return node;
	value = shallow(s, node);
	if (value->kind == TEMPLATE_LIST || value->kind == TEMPLATE_MAP)
		value = template_node_each(s->tree, value, resolve_variables, s);
	template_node_leave(s->tree);
	return value;
}

const struct template_node *template_sls_find(struct template_sls *s, const struct template_node *node,
                                              const char *path)
{
	node = descend(s, node, bytes_str(path));
	return template_node_is(node, TEMPLATE_NULL) ? NULL : node;
}

const struct template_node *template_sls_resolve(struct template_sls *s, const struct template_node *node)
{
	return resolve_variables(s, node);
}
