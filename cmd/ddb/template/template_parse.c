#include "template/template_parse.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <uthash.h>
#include <yaml.h>

#include "base/mem.h"
#include "base/text.h"
#include "input/input_decode.h"
#include "json/json.h"

#define DIRECTIVES_MAX 64 /* libyaml compares each %TAG with all before it */

struct anchor {
	const struct template_node *node;
	UT_hash_handle hh;
	char name[];
};

struct parse {
	struct template_tree *tree;
	struct template_node at; /* the current position */
	uint8_t *text;           /* a copy, in which what is ignored becomes blanks */
	size_t n;
	size_t counted; /* the byte that at.line is the line of */
	size_t next;    /* of JSON: the first byte that is not read yet */
	struct json_read json;
	yaml_parser_t yaml;
	yaml_event_t event;
	struct anchor *anchors;
};

/* Move at to the line of a byte; only forward. */
static const struct template_node *move_to_byte(struct parse *p, size_t byte)
{
	for (; p->counted < byte && p->counted < p->n; p->counted++)
		p->at.line += p->text[p->counted] == '\n';
	return &p->at;
}

/* --- what is ignored */

static bool has_text_at(const struct parse *p, size_t i, const char *text)
{
	return bytes_starts((struct bytes){ p->text + i, p->n - i }, bytes_str(text));
}

static size_t line_end(const struct parse *p, size_t i)
{
	while (i < p->n && p->text[i] != '\n' && p->text[i] != '\r')
		i++;
	return i;
}

/* Where the comment of JSON that begins at i ends; i if there is none, or it has no end. */
static size_t comment_end(const struct parse *p, size_t i)
{
	const uint8_t *end;

	if (has_text_at(p, i, "//") || p->text[i] == '#')
		return line_end(p, i);
	end = has_text_at(p, i, "/*") ? memmem(p->text + i + 2, p->n - i - 2, "*/", 2) : NULL;
	return end != NULL ? (size_t)(end - p->text) + 2 : i;
}

static void blank(struct parse *p, size_t from, size_t to)
{
	for (size_t i = from; i < to; i++)
		p->text[i] = p->text[i] == '\n' ? '\n' : ' ';
}

/* Returns how many lines begin with a %. */
static size_t blank_backticks(struct parse *p)
{
	size_t directives = 0;

	for (size_t i = 0; i < p->n; i = line_end(p, i) + 1) {
		if (has_text_at(p, i, "```"))
			blank(p, i, line_end(p, i));
		directives += p->text[i] == '%';
	}
	return directives;
}

static bool is_json(const struct parse *p)
{
	size_t i = 0;

	while (i < p->n && (text_is_json_space(p->text[i]) || comment_end(p, i) > i))
		i = text_is_json_space(p->text[i]) ? i + 1 : comment_end(p, i);
	return i < p->n && (p->text[i] == '{' || p->text[i] == '[');
}

static void blank_comments(struct parse *p)
{
	size_t last = 0; /* the last significant byte */

	for (size_t i = 0; i < p->n; i++) {
		uint8_t c = p->text[i];

		if (c == '/' || c == '#') {
			size_t end = comment_end(p, i);

			if (end == i)
				return; /* the JSON reader reports the error */
			blank(p, i, end);
			i = end - 1;
		} else if (!text_is_json_space(c)) {
			if ((c == '}' || c == ']') && p->text[last] == ',')
				p->text[last] = ' ';
			last = i;
			while (c == '"' && ++i < p->n && p->text[i] != '"')
				i += p->text[i] == '\\';
		}
	}
}

/* --- JSON.  json_read refuses an object with a repeated key, so it gets only the scalars. */

/* Skip blanks.  Returns the next byte; -1 at the end. */
static int json_peek(struct parse *p)
{
	while (p->next < p->n && text_is_json_space(p->text[p->next]))
		p->next++;
	move_to_byte(p, p->next);
	return p->next < p->n ? p->text[p->next] : -1;
}

static bool json_take(struct parse *p, int c)
{
	bool found = json_peek(p) == c;

	p->next += found;
	return found;
}

static void json_missing(struct parse *p, const char *wanted)
{
	if (json_peek(p) < 0)
		template_node_fail(p->tree, &p->at, "malformed JSON: unexpected end");
	else
		template_node_fail(p->tree, &p->at, "malformed JSON: expected %s", wanted);
}

static const struct template_node *json_scalar(struct parse *p)
{
	size_t end = p->next + 1;

	/* A string is cut out, because json_read allocates as much as its text has. */
	while (has_text_at(p, p->next, "\"") && end < p->n && p->text[end] != '"')
		end += 1 + (p->text[end] == '\\');
	end = has_text_at(p, p->next, "\"") && end < p->n ? end + 1 : p->n;
	json_read_reset(&p->json, (struct bytes){ p->text + p->next, end - p->next });
	if (json_read_next(&p->json) == JSON_ERROR)
		template_node_fail(p->tree, &p->at, "malformed JSON: %s", p->json.error);
	p->next += json_read_done(&p->json);
	if (p->json.token == JSON_STRING)
		return template_node_scalar(p->tree, &p->at, TEMPLATE_STRING, p->json.str);
	if (p->json.token == JSON_ERROR || p->json.token == JSON_NULL)
		return template_node_scalar(p->tree, &p->at, TEMPLATE_NULL, BYTES_NONE);
	return template_node_scalar(p->tree, &p->at, TEMPLATE_WORD, json_read_text(&p->json, 0));
}

static const struct template_node *json_value(struct parse *p);

/* Read a name and its colon.  NULL after an error. */
static const struct template_node *json_key(struct parse *p)
{
	const struct template_node *key = json_peek(p) == '"' ? json_scalar(p) : NULL;

	if (key == NULL || !json_take(p, ':'))
		json_missing(p, key == NULL ? "a quoted name" : "a colon");
	return p->tree->error == NULL ? key : NULL;
}

static const struct template_node *json_members(struct parse *p, enum template_kind kind, int end)
{
	const struct template_node at = p->at;
	bool entered = template_node_enter(p->tree, &at), more = !json_take(p, end);
	struct buf members = { 0 };

	while (more && p->tree->error == NULL) {
		const struct template_node *key = kind == TEMPLATE_MAP ? json_key(p) : NULL;

		template_node_add(p->tree, &members, key, json_value(p));
		more = json_take(p, ',');
		if (!more && !json_take(p, end))
			json_missing(p, kind == TEMPLATE_MAP ? "a comma or }" : "a comma or ]");
	}
	if (entered)
		template_node_leave(p->tree);
	return template_node_close(p->tree, &at, kind, &members);
}

static const struct template_node *json_value(struct parse *p)
{
	if (json_take(p, '{'))
		return json_members(p, TEMPLATE_MAP, '}');
	return json_take(p, '[') ? json_members(p, TEMPLATE_LIST, ']') : json_scalar(p);
}

static void json_documents(struct parse *p, struct buf *documents)
{
	blank_comments(p);
	json_read_init(&p->json, BYTES_LIT(""), 1);
	while (p->tree->error == NULL && json_peek(p) >= 0)
		template_node_add(p->tree, documents, NULL, json_value(p));
	json_read_fini(&p->json);
}

/* --- YAML */

static bool next_event(struct parse *p)
{
	const yaml_parser_t *y = &p->yaml;

	yaml_event_delete(&p->event);
	if (p->tree->error != NULL)
		return false;
	if (yaml_parser_parse(&p->yaml, &p->event)) {
		p->at.line = (unsigned)p->event.start_mark.line + 1;
		return true;
	}
	p->at.line = y->error == YAML_READER_ERROR ? 1 : (unsigned)y->problem_mark.line + 1;
	if (y->error == YAML_READER_ERROR)
		move_to_byte(p, y->problem_offset);
	template_node_fail(p->tree, &p->at, "malformed YAML: %s%s%s", y->problem != NULL ? y->problem : "out of memory",
	                   y->context != NULL ? " " : "", y->context != NULL ? y->context : "");
	return false;
}

static void set_anchor(struct parse *p, const char *name, const struct template_node *node)
{
	size_t n = strlen(name);
	struct anchor *a;

	HASH_FIND(hh, p->anchors, name, n, a);
	if (a == NULL) {
		template_node_spend(p->tree, node, 2 * sizeof *a + n);
		a = mem_new(sizeof *a + n);
		memcpy(a->name, name, n);
		HASH_ADD_KEYPTR(hh, p->anchors, a->name, n, a);
	}
	a->node = node;
}

static void free_anchors(struct parse *p)
{
	struct anchor *a = p->anchors;

	HASH_CLEAR(hh, p->anchors);
	while (a != NULL) {
		struct anchor *next = a->hh.next;

		free(a);
		a = next;
	}
}

static const struct template_node *yaml_alias(struct parse *p)
{
	const char *name = (const char *)p->event.data.alias.anchor;
	struct anchor *a;

	HASH_FIND_STR(p->anchors, name, a);
	if (a != NULL)
		return a->node;
	template_node_fail(p->tree, &p->at, "*%.200s: no anchor of that name ends before this line", name);
	return template_node_scalar(p->tree, &p->at, TEMPLATE_NULL, BYTES_NONE);
}

static const struct template_node *yaml_scalar(struct parse *p)
{
	struct bytes text = { p->event.data.scalar.value, p->event.data.scalar.length };
	const char *s = (const char *)text.p, *tag = (const char *)p->event.data.scalar.tag;

	if (p->event.data.scalar.style != YAML_PLAIN_SCALAR_STYLE ||
	    (tag != NULL && (tag[0] == '!' || strcmp(tag, YAML_STR_TAG) == 0)))
		return template_node_scalar(p->tree, &p->at, TEMPLATE_STRING, text);
	if (text.n == 0 || strcmp(s, "~") == 0 || strcasecmp(s, "null") == 0)
		/* as a key it is its text: NULL is a type of items */
		return template_node_scalar(p->tree, &p->at, TEMPLATE_NULL, text);
	return template_node_scalar(p->tree, &p->at, TEMPLATE_WORD, text);
}

/* <<: MAP, or a list of maps.  Existing keys of map win. */
static const struct template_node *merge(struct parse *p, const struct template_node *map,
                                         const struct template_node *from)
{
	for (size_t i = 0; p->tree->error == NULL && i < (from->kind == TEMPLATE_LIST ? from->n : 1); i++) {
		const struct template_node *one = from->kind == TEMPLATE_LIST ? from->v[i].value : from;

		if (one->kind == TEMPLATE_MAP)
			map = template_node_merge(p->tree, map, one);
		else
			template_node_fail(p->tree, map, "the YAML merge key << accepts only maps");
	}
	return map;
}

static const struct template_node *yaml_value(struct parse *p);

static const struct template_node *yaml_members(struct parse *p, enum template_kind kind, yaml_event_type_t end)
{
	const struct template_node at = p->at, *node, *merged;
	struct buf members = { 0 }, merges = { 0 };
	bool entered = template_node_enter(p->tree, &at);

	while (next_event(p) && p->event.type != end) {
		const struct template_node *key = kind == TEMPLATE_MAP ? yaml_value(p) : NULL;

		if (key != NULL && (key->kind == TEMPLATE_LIST || key->kind == TEMPLATE_MAP))
			template_node_fail(
				p->tree, key,
				"a key cannot be a list or a map; is {{...}} a placeholder that was not filled in?");
		if (key != NULL && (!template_node_spend(p->tree, key, key->length) || !next_event(p)))
			break;
		if (template_node_is(key, TEMPLATE_WORD) && template_node_says(key, "<<"))
			template_node_add(p->tree, &merges, NULL, yaml_value(p));
		else
			template_node_add(p->tree, &members, key, yaml_value(p));
	}
	node = template_node_close(p->tree, &at, kind, &members);
	merged = merges.n > 0 ? template_node_close(p->tree, &at, TEMPLATE_LIST, &merges) : NULL;
	for (size_t i = 0; i < template_node_count(merged); i++)
		node = merge(p, node, merged->v[i].value);
	if (entered)
		template_node_leave(p->tree);
	return node;
}

/* The key that a short tag stands for, to be freed; NULL if it is none. */
static char *function_of(const char *tag)
{
	if (tag == NULL || tag[0] != '!' || tag[1] == '\0' || !bytes_utf8(bytes_str(tag)))
		return NULL;
	return mem_fmt("%s%s", strcmp(tag, "!Ref") == 0 || strcmp(tag, "!Condition") == 0 ? "" : "Fn::", tag + 1);
}

static const struct template_node *yaml_value(struct parse *p)
{
	const yaml_event_t *e = &p->event;
	bool scalar = e->type == YAML_SCALAR_EVENT, list = e->type == YAML_SEQUENCE_START_EVENT;
	const struct template_node *node;
	const yaml_char_t *name;
	char *anchor, *function;

	if (e->type == YAML_ALIAS_EVENT)
		return yaml_alias(p);
	name = scalar ? e->data.scalar.anchor : list ? e->data.sequence_start.anchor : e->data.mapping_start.anchor;
	anchor = name != NULL ? mem_str((const char *)name) : NULL;
	name = scalar ? e->data.scalar.tag : list ? e->data.sequence_start.tag : e->data.mapping_start.tag;
	if (name != NULL) /* %TAG can expand a short tag to a long one */
		template_node_spend(p->tree, &p->at, strlen((const char *)name));
	function = function_of((const char *)name);
	if (scalar)
		node = yaml_scalar(p);
	else
		node = list ? yaml_members(p, TEMPLATE_LIST, YAML_SEQUENCE_END_EVENT)
		            : yaml_members(p, TEMPLATE_MAP, YAML_MAPPING_END_EVENT);
	if (function != NULL)
		node = template_node_with(p->tree, NULL, function, node);
	if (anchor != NULL)
		set_anchor(p, anchor, node);
	free(anchor);
	free(function);
	return node;
}

static void yaml_documents(struct parse *p, struct buf *documents)
{
	if (!yaml_parser_initialize(&p->yaml)) {
		template_node_fail(p->tree, &p->at, "out of memory");
		return;
	}
	yaml_parser_set_input_string(&p->yaml, p->text, p->n);
	while (next_event(p) && p->event.type != YAML_STREAM_END_EVENT) {
		const struct template_node *node = p->event.type == YAML_DOCUMENT_START_EVENT && next_event(p)
		                                           ? yaml_value(p)
		                                           : NULL;

		if (node != NULL && node->kind != TEMPLATE_NULL)
			template_node_add(p->tree, documents, NULL, node);
	}
	yaml_event_delete(&p->event);
	yaml_parser_delete(&p->yaml);
	free_anchors(p);
}

const struct template_node *template_parse(struct template_tree *t, const char *file, struct bytes text)
{
	uint8_t *copy = mem_copy(text.p, text.n);
	struct parse p = { .tree = t, .at = { .line = 1, .file = file }, .text = copy, .n = text.n };
	const struct template_node first = p.at, *all;
	char blame[INPUT_DECODE_MESSAGE_MAX];
	struct buf documents = { 0 };
	size_t wrong;

	template_node_spend(t, &first, text.n);
	if (input_decode_blame(text, &wrong, blame))
		template_node_fail(t, move_to_byte(&p, wrong), "%s", blame);
	else if (blank_backticks(&p) > DIRECTIVES_MAX)
		template_node_fail(t, &first, "more than %d lines that begin with %%", DIRECTIVES_MAX);
	else if (is_json(&p))
		json_documents(&p, &documents);
	else
		yaml_documents(&p, &documents);
	all = template_node_close(t, &first, TEMPLATE_LIST, &documents);
	free(copy);
	return t->error != NULL ? NULL : all->n == 1 ? all->v[0].value : all;
}
