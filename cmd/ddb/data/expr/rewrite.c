#include "data/expr/rewrite.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "expr/reserved.h"
#include "json/djson.h"
#include "json/pjson.h"

#define JSON_LITERAL_DEPTH_MAX 64
#define SNIPPET_MAX 40

void rewrite_init(struct rewrite *x)
{
	*x = (struct rewrite){ 0 };
	x->names_w.b = &x->names;
	x->values_w.b = &x->values;
	item_build_init(&x->build);
}

void rewrite_fini(struct rewrite *x)
{
	buf_fini(&x->names);
	buf_fini(&x->values);
	buf_fini(&x->spellings);
	free(x->tokens);
	losses_fini(&x->maps);
	item_build_fini(&x->build);
}

static bool refuse_expression(struct rewrite *x, const char *what, struct bytes where)
{
	int n = where.n < SNIPPET_MAX ? (int)where.n : SNIPPET_MAX;

	snprintf(x->message, sizeof x->message, "%s: %.*s%s", what, n, (const char *)where.p,
	         where.n > SNIPPET_MAX ? "..." : "");
	return false;
}

/* --- aliases */

static void put_alias(struct rewrite *x, const char *alias, struct bytes spelling, struct buf *out)
{
	buf_lenbytes(&x->spellings, bytes_str(alias));
	buf_lenbytes(&x->spellings, spelling);
	buf_str(out, alias);
}

static void alias_name(struct rewrite *x, struct bytes name, struct bytes spelling, struct buf *out)
{
	char alias[32];

	snprintf(alias, sizeof alias, "#_%zu", x->names_n++);
	json_put_string(&x->names_w, alias, name);
	put_alias(x, alias, spelling, out);
}

void rewrite_name(struct rewrite *x, struct bytes name, struct buf *out)
{
	alias_name(x, name, name, out);
}

void rewrite_value(struct rewrite *x, struct value v, struct bytes spelling, struct buf *out)
{
	char alias[32];

	snprintf(alias, sizeof alias, ":_%zu", x->values_n++);
	json_write_name(&x->values_w, alias);
	djson_write_value(&x->values_w, v);
	put_alias(x, alias, spelling, out);
}

/* Append an alias for the value in the builder. */
static void put_built(struct rewrite *x, struct bytes spelling, struct buf *out)
{
	rewrite_value(x, item_value(item_build_view(&x->build)), spelling, out);
}

/* The API's grammar: a letter, then letters, digits and underscores. */
static bool is_plain(struct bytes name)
{
	return text_is_word(name, "_", SIZE_MAX) && text_is_letter(name.p[0]);
}

static void put_name(struct rewrite *x, struct bytes name, struct buf *out)
{
	if (is_plain(name) && !reserved_is(name))
		buf_bytes(out, name);
	else
		rewrite_name(x, name, out);
}

/* --- the text */

struct text {
	struct rewrite *x;
	struct buf *out;
	const uint8_t *token, *p, *end;
	enum rewrite_kind kind;
	bool keyword; /* this token is one */
	bool due;     /* an operand must come next */
	bool member;  /* after a dot */
	bool index;   /* inside [ ] of a path */
	bool pairs;   /* in ADD or DELETE: a value stands beside its path */
};

static uint8_t peek(const struct text *t, size_t i)
{
	return (size_t)(t->end - t->p) > i ? t->p[i] : 0;
}

static struct bytes remaining(const struct text *t)
{
	return (struct bytes){ t->p, (size_t)(t->end - t->p) };
}

/* What has been read of the current token. */
static struct bytes scanned(const struct text *t)
{
	return (struct bytes){ t->token, (size_t)(t->p - t->token) };
}

/* Read a quoted string, in which a quote is doubled, into scratch; false if it is unterminated. */
static bool unquote(struct text *t, struct buf *scratch)
{
	const uint8_t *p = t->p;
	uint8_t quote = *p++;

	for (; p < t->end; p++) {
		if (*p == quote && (p + 1 == t->end || p[1] != quote)) {
			t->p = p + 1;
			return true;
		}
		p += *p == quote;
		buf_u8(scratch, *p);
	}
	return false;
}

static bool scan_quoted(struct text *t)
{
	struct buf scratch = { 0 };
	struct bytes from = remaining(t);
	bool name = *t->p == '`', ok = unquote(t, &scratch);

	if (!ok) {
		refuse_expression(t->x, "unterminated quote", from);
	} else if (!bytes_utf8(buf_view(&scratch))) {
		ok = refuse_expression(t->x, "not UTF-8", from);
	} else if (name) {
		alias_name(t->x, buf_view(&scratch), scanned(t), t->out);
	} else {
		item_build_reset(&t->x->build);
		item_build_s(&t->x->build, buf_view(&scratch));
		put_built(t->x, scanned(t), t->out);
	}
	buf_fini(&scratch);
	t->due = t->member = false;
	return ok;
}

static bool scan_number(struct text *t)
{
	const uint8_t *p = t->p;
	struct bytes text;
	struct num n;
	enum num_result r;

	p += *p == '-' || *p == '+';
	while (p < t->end && (text_is_digit(*p) || *p == '.'))
		p++;
	if (p < t->end && (*p == 'e' || *p == 'E')) {
		const uint8_t *e = p + 1;

		e += e < t->end && (*e == '-' || *e == '+');
		for (; e < t->end && text_is_digit(*e); e++)
			p = e + 1;
	}
	text = (struct bytes){ t->p, (size_t)(p - t->p) };
	r = num_parse(&n, text);
	if (r != NUM_OK)
		return refuse_expression(t->x, r == NUM_MALFORMED ? "not a number" : num_message(r), text);
	item_build_reset(&t->x->build);
	item_build_n(&t->x->build, &n);
	t->p = p;
	put_built(t->x, scanned(t), t->out);
	t->due = false;
	return true;
}

/* The end of the list or object at t; NULL if it is unterminated. */
static const uint8_t *json_end(const struct text *t)
{
	size_t depth = 0;
	bool quoted = false;

	for (const uint8_t *p = t->p; p < t->end; p++) {
		if (quoted) {
			if (*p == '\\')
				p++;
			else if (*p == '"')
				quoted = false;
		} else if (*p == '"') {
			quoted = true;
		} else if (*p == '[' || *p == '{') {
			depth++;
		} else if ((*p == ']' || *p == '}') && --depth == 0) {
			return p + 1;
		}
	}
	return NULL;
}

/* One value from JSON text into the builder. */
static bool read_json(struct rewrite *x, struct bytes text, bool typed)
{
	char message[PJSON_MESSAGE_MAX];
	struct djson_error e = { .result = DJSON_OK };
	struct json_read r;
	bool ok;

	json_read_init(&r, text, JSON_LITERAL_DEPTH_MAX * 2);
	json_read_next(&r);
	if (typed) {
		ok = djson_value(&r, &x->build, &e) == DJSON_OK;
		snprintf(message, sizeof message, "%.200s", e.result == DJSON_SYNTAX ? "not JSON" : e.message);
	} else {
		ok = pjson_value(&r, &x->build, message);
	}
	if (ok && json_read_next(&r) != JSON_END) {
		ok = false;
		snprintf(message, sizeof message, "byte %zu: more than one value", r.error_at);
	}
	json_read_fini(&r);
	if (ok && !typed && losses_looks_typed(item_value(item_build_view(&x->build))))
		losses_add(&x->maps, text, NULL);
	return ok || refuse_expression(x, message, text);
}

static bool scan_json(struct text *t)
{
	const uint8_t *end = json_end(t);

	if (end == NULL)
		return refuse_expression(t->x, "unterminated JSON", remaining(t));
	if (!read_json(t->x, (struct bytes){ t->p, (size_t)(end - t->p) }, false))
		return false;
	t->p = end;
	put_built(t->x, scanned(t), t->out);
	t->due = false;
	return true;
}

/* --- words */

static bool is_word_char(const struct text *t, uint8_t c)
{
	if (t->kind == REWRITE_PATHS)
		return c != '\0' && !text_is_space(c) && strchr(",.[]`#", c) == NULL;
	return text_is_letter(c) || text_is_digit(c) || c == '_' || c == '$' || c == '@' || c >= 0x80;
}

static bool is_one_of(struct bytes word, const char *const *keywords)
{
	for (; *keywords != NULL; keywords++)
		if (text_eq_any_case(word, bytes_str(*keywords)))
			return true;
	return false;
}

static uint8_t after_space(const struct text *t)
{
	const uint8_t *p = t->p;

	while (p < t->end && text_is_space(*p))
		p++;
	return p < t->end ? *p : 0;
}

/* If word, which was just read, is a keyword in this position, copy it to the output and return true. */
static bool scan_keyword(struct text *t, struct bytes word, bool first)
{
	static const char *const between[] = { "AND", "OR", "BETWEEN", "IN", NULL };
	static const char *const sections[] = { "SET", "REMOVE", "ADD", "DELETE", NULL };
	bool is;

	if (t->kind == REWRITE_UPDATE)
		is = (first || !t->due) && is_one_of(word, sections);
	else
		is = t->due ? text_eq_any_case(word, BYTES_LIT("NOT")) : is_one_of(word, between);
	if (!is)
		return false;
	buf_bytes(t->out, word);
	t->due = t->keyword = true;
	if (t->kind == REWRITE_UPDATE) {
		t->pairs = text_eq_any_case(word, BYTES_LIT("ADD")) || text_eq_any_case(word, BYTES_LIT("DELETE"));
		if (text_eq_any_case(word, BYTES_LIT("SET")))
			t->x->set_at = t->out->n;
	}
	return true;
}

static bool scan_literal(struct text *t, struct bytes word)
{
	uint8_t next = after_space(t);

	if ((!t->due && !t->pairs) || next == '.' || next == '[')
		return false;
	item_build_reset(&t->x->build);
	if (text_eq_any_case(word, BYTES_LIT("true")) || text_eq_any_case(word, BYTES_LIT("false")))
		item_build_bool(&t->x->build, text_eq_any_case(word, BYTES_LIT("true")));
	else if (text_eq_any_case(word, BYTES_LIT("null")))
		item_build_null(&t->x->build);
	else
		return false;
	put_built(t->x, scanned(t), t->out);
	t->due = false;
	return true;
}

static bool scan_word(struct text *t, bool first)
{
	struct bytes word = { t->p, 0 };

	while (t->p < t->end && is_word_char(t, *t->p))
		t->p++;
	word.n = (size_t)(t->p - word.p);
	if (!bytes_utf8(word))
		return refuse_expression(t->x, "not UTF-8", word);
	if (t->kind != REWRITE_PATHS && !t->member) {
		if (scan_keyword(t, word, first))
			return true;
		if (t->due && after_space(t) == '(') {
			buf_bytes(t->out, word); /* a function */
			return true;
		}
		if (scan_literal(t, word))
			return true;
	}
	put_name(t->x, word, t->out);
	t->due = t->member = false;
	return true;
}

static void scan_alias(struct text *t)
{
	do
		buf_u8(t->out, *t->p++);
	while (t->p < t->end && (text_is_letter(*t->p) || text_is_digit(*t->p) || *t->p == '_'));
	t->due = t->member = false;
}

static void scan_symbol(struct text *t)
{
	uint8_t c = *t->p++, next = t->p < t->end ? *t->p : 0;

	t->member = c == '.';
	if ((c == '=' || c == '!') && next == '=') {
		buf_str(t->out, c == '=' ? "=" : "<>");
		t->p++;
	} else {
		buf_u8(t->out, text_is_space(c) ? ' ' : c);
	}
	if (text_is_space(c))
		return;
	t->index = c == '[';
	t->due = c != ')' && c != ']' && c != '.' && c != '[';
}

static bool scan_token(struct text *t, bool first)
{
	uint8_t c = *t->p, next = peek(t, 1);
	bool literals = t->kind != REWRITE_PATHS, due = t->due || t->pairs;

	if (c == '`' || (literals && (c == '\'' || c == '"')))
		return scan_quoted(t);
	if (t->index && text_is_digit(c)) {
		buf_u8(t->out, *t->p++);
		return true;
	}
	if (literals && !t->member &&
	    (text_is_digit(c) || (c == '.' && due && text_is_digit(next)) ||
	     ((c == '-' || c == '+') && due && (text_is_digit(next) || next == '.'))))
		return scan_number(t);
	if (literals && t->due && (c == '[' || c == '{'))
		return scan_json(t);
	if (c == '#' || (c == ':' && literals)) {
		scan_alias(t);
		return true;
	}
	if (is_word_char(t, c))
		return scan_word(t, first);
	scan_symbol(t);
	return true;
}

/* Without a blank, the word in 10px would become a part of the number's alias. */
static bool follows_alias(const struct text *t)
{
	uint8_t sign = t->x->tokens_n > 0 ? t->out->p[t->x->tokens[t->x->tokens_n - 1].written_at] : 0;

	return (sign == ':' || sign == '#') && text_is_digit(t->out->p[t->out->n - 1]);
}

/* A token that is refused reaches to the end of its operand, such as all of 1.2.3-beta. */
static bool add_token(struct text *t)
{
	size_t written_at = t->out->n;
	bool ok;

	t->token = t->p;
	t->keyword = false;
	if (follows_alias(t) && text_is_alnum(*t->p))
		buf_u8(t->out, ' ');
	ok = scan_token(t, t->x->tokens_n == 0);
	while (!ok && t->p < t->end && !text_is_space(*t->p) && strchr("=<>!(),", *t->p) == NULL)
		t->p++;
	if (!text_is_space(*t->token))
		MEM_PUSH(t->x->tokens, t->x->tokens_n, (struct rewrite_token){ scanned(t), written_at, t->keyword });
	return ok;
}

bool rewrite_add(struct rewrite *x, enum rewrite_kind kind, struct bytes text, struct buf *out)
{
	struct text t = { .x = x, .out = out, .p = text.p, .end = text.p + text.n, .kind = kind, .due = true };

	x->tokens_n = 0;
	x->message[0] = '\0';
	if (text.n > REWRITE_BYTES_MAX)
		return refuse_expression(x, "the expression is too long", text);
	if (kind == REWRITE_UPDATE)
		x->set_at = 0;
	while (t.p < t.end)
		if (!add_token(&t))
			return false;
	return true;
}

/* --- from the user */

/* Split text at =. False with a message unless the alias is sign, then letters, digits and _, but not _ first. */
static bool split_alias(struct rewrite *x, struct bytes text, uint8_t sign, struct bytes *alias, struct bytes *value)
{
	const uint8_t *eq = memchr(text.p, '=', text.n);
	size_t n = eq != NULL ? (size_t)(eq - text.p) : 0;

	*alias = (struct bytes){ text.p, n };
	if (n < 2 || text.p[0] != sign)
		return refuse_expression(x, sign == ':' ? "not :name=VALUE" : "not #name=ATTRIBUTE", text);
	*value = (struct bytes){ eq + 1, text.n - n - 1 };
	for (size_t i = 1; i < n; i++)
		if (!text_is_letter(text.p[i]) && !text_is_digit(text.p[i]) && (text.p[i] != '_' || i == 1))
			return refuse_expression(x, "a name is made of letters and digits", *alias);
	return true;
}

/* Text of a value into the builder. */
static bool read_value(struct rewrite *x, struct bytes text, bool typed)
{
	struct json_read r;
	bool json, looks = text.n > 0 && strchr("[{\"", text.p[0]) != NULL;

	json_read_init(&r, text, JSON_LITERAL_DEPTH_MAX * 2);
	json = json_read_finish(&r);
	json_read_fini(&r);
	if (typed || json || looks)
		return read_json(x, text, typed);
	if (!bytes_utf8(text))
		return refuse_expression(x, "not UTF-8", text);
	item_build_reset(&x->build);
	item_build_s(&x->build, text);
	return true;
}

bool rewrite_user_value(struct rewrite *x, struct bytes text, bool typed)
{
	struct bytes alias, value;

	if (!split_alias(x, text, ':', &alias, &value) || !read_value(x, value, typed))
		return false;
	json_write_key(&x->values_w, alias);
	djson_write_value(&x->values_w, item_value(item_build_view(&x->build)));
	x->values_n++;
	return true;
}

bool rewrite_parameter(struct rewrite *x, struct bytes text, bool typed, struct json_write *w)
{
	if (!read_value(x, text, typed))
		return false;
	djson_write_value(w, item_value(item_build_view(&x->build)));
	return true;
}

bool rewrite_user_name(struct rewrite *x, struct bytes text)
{
	struct bytes alias, name;

	if (!split_alias(x, text, '#', &alias, &name))
		return false;
	if (name.n == 0 || !bytes_utf8(name))
		return refuse_expression(x, "not a name", text);
	json_write_key(&x->names_w, alias);
	json_write_string(&x->names_w, name);
	x->names_n++;
	return true;
}

/* The first = outside backquotes. */
static const uint8_t *find_equals(struct bytes text)
{
	bool quoted = false;

	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] == '`')
			quoted = !quoted;
		else if (text.p[i] == '=' && !quoted)
			return text.p + i;
	}
	return NULL;
}

bool rewrite_assign(struct rewrite *x, struct bytes text, bool typed, struct buf *out)
{
	const uint8_t *eq = find_equals(text);
	size_t n = eq != NULL ? (size_t)(eq - text.p) : 0;

	if (n == 0)
		return refuse_expression(x, "not ATTRIBUTE=VALUE", text);
	if (!rewrite_add(x, REWRITE_PATHS, (struct bytes){ text.p, n }, out))
		return false;
	buf_str(out, " = ");
	if (!read_value(x, (struct bytes){ eq + 1, text.n - n - 1 }, typed))
		return false;
	put_built(x, bytes_from(text, n + 1), out);
	return true;
}

/* --- the request and its answer */

static void move_members(struct json_write *from, const char *name, struct json_write *w)
{
	if (from->b->n == 0)
		return;
	json_put_object(w, name);
	json_write_raw(w, buf_view(from->b));
	json_write_object_end(w);
	buf_clear(from->b);
	*from = (struct json_write){ .b = from->b };
}

void rewrite_write(struct rewrite *x, struct json_write *w)
{
	move_members(&x->names_w, "ExpressionAttributeNames", w);
	move_members(&x->values_w, "ExpressionAttributeValues", w);
}

static struct bytes spelling_of(const struct rewrite *x, struct bytes word)
{
	for (struct cur c = cur_of(buf_view(&x->spellings)); cur_rest(&c).n > 0;) {
		struct bytes alias = cur_lenbytes(&c), spelling = cur_lenbytes(&c);

		if (bytes_eq(alias, word))
			return spelling;
	}
	return word;
}

void rewrite_restore(const struct rewrite *x, struct bytes message, struct buf *out)
{
	while (message.n > 0) {
		bool is_alias = bytes_starts(message, BYTES_LIT(":_")) || bytes_starts(message, BYTES_LIT("#_"));
		struct bytes word = { message.p, is_alias ? 2 + text_count_digits(bytes_from(message, 2)) : 1 };

		buf_bytes(out, is_alias ? spelling_of(x, word) : word);
		message = bytes_from(message, word.n);
	}
}
