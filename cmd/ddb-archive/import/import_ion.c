#include "import/import_ion.h"

#include <string.h>

#include "base/text.h"
#include "json/json.h"

#define MARKER "$ion_1_0"

struct reading {
	const uint8_t *p, *end;
	bool whole, more; /* more: the text ended early, and more input may follow */
	const char *error;
	const uint8_t *error_at;
	unsigned depth;
	struct buf *scratch;
	struct item_build *b; /* of the struct that is being read */
	struct import_condition *condition;
};

static bool fail(struct reading *r, const uint8_t *at, const char *error)
{
	if (r->error == NULL && !r->more) {
		r->error = error;
		r->error_at = at;
	}
	return false;
}

static bool need_more(struct reading *r)
{
	if (r->whole)
		return fail(r, r->end, "unexpected end");
	r->more = true;
	return false;
}

/* Does the input continue with this text?  A partial match counts as no. */
static bool follows(const struct reading *r, const char *text)
{
	size_t n = strlen(text);

	return (size_t)(r->end - r->p) >= n && memcmp(r->p, text, n) == 0;
}

/* The position after the comment at r->p, or r->p if there is none.  NULL: the comment does not end in the text. */
static const uint8_t *past_comment(const struct reading *r)
{
	const uint8_t *p = r->p;

	if (follows(r, "/*")) {
		p = memmem(p + 2, (size_t)(r->end - p - 2), "*/", 2);
		return p != NULL ? p + 2 : NULL;
	}
	if (follows(r, "//"))
		while (p < r->end && *p != '\n' && *p != '\r')
			p++;
	return r->whole || (p < r->end && r->end - r->p > 1) ? p : NULL;
}

/* Skip blanks and comments.  Returns false at the end of the text, or with r->p at an unfinished comment. */
static bool skip_blanks(struct reading *r)
{
	for (;;) {
		const uint8_t *behind;

		while (r->p < r->end && text_is_space(*r->p))
			r->p++;
		if (r->p == r->end)
			return false;
		behind = *r->p == '/' ? past_comment(r) : r->p;
		if (behind == r->p)
			return true;
		if (behind == NULL)
			return r->whole && fail(r, r->p, "a comment that is not closed");
		r->p = behind;
	}
}

/* The next significant character; 0: there is none. */
static uint8_t peek_char(struct reading *r)
{
	if (!skip_blanks(r))
		need_more(r);
	else if (*r->p == 0)
		fail(r, r->p, "unexpected character");
	else
		return *r->p;
	return 0;
}

/* --- text --------------------------------------------------------------------------------------------------------- */

/* n hexadecimal digits. */
static bool read_code(struct reading *r, size_t n, uint32_t *out)
{
	if ((size_t)(r->end - r->p) < n)
		return need_more(r);
	for (*out = 0; n > 0; n--) {
		int d = text_hex_digit(*r->p);

		if (d < 0)
			return fail(r, r->p, "an escape without its hexadecimal digits");
		*out = *out << 4 | (uint32_t)d;
		r->p++;
	}
	return true;
}

static bool put_character(struct reading *r, uint32_t c)
{
	uint8_t bytes[TEXT_CHAR_BYTES_MAX];

	if (c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
		return fail(r, r->p, "an escape that is not a valid character");
	buf_put(r->scratch, bytes, text_put_char(bytes, c));
	return true;
}

/* r->p is after a backslash. */
static bool read_escape(struct reading *r)
{
	static const char letters[] = "0abtnfrv\"'?\\/", meant[] = "\0\a\b\t\n\f\r\v\"'?\\/";
	const char *letter;
	uint32_t c, low;

	if (r->p == r->end)
		return need_more(r);
	letter = *r->p != 0 ? strchr(letters, *r->p) : NULL;
	if (letter != NULL) {
		buf_u8(r->scratch, (uint8_t)meant[letter - letters]);
		r->p++;
		return true;
	}
	switch (*r->p++) {
	case '\r':
		if (r->p < r->end && *r->p == '\n')
			r->p++;
		return true;
	case '\n':
		return true;
	case 'x':
		return read_code(r, 2, &c) && put_character(r, c);
	case 'U':
		return read_code(r, 8, &c) && put_character(r, c);
	case 'u':
		if (!read_code(r, 4, &c))
			return false;
		if (c >= 0xd800 && c < 0xdc00 && follows(r, "\\u")) { /* a surrogate pair, as in JSON */
			r->p += 2;
			if (!read_code(r, 4, &low))
				return false;
			c = low >= 0xdc00 && low < 0xe000 ? 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00) : c;
		}
		return put_character(r, c);
	default:
		return fail(r, r->p - 1, "no such escape");
	}
}

/* Read into scratch up to the closing quotes.  r->p is after the opening ones. */
static bool read_quoted(struct reading *r, const char *quotes)
{
	for (;;) {
		const uint8_t *from = r->p;

		while (r->p < r->end && *r->p != (uint8_t)quotes[0] && *r->p != '\\' && *r->p > '\r')
			r->p++;
		buf_put(r->scratch, from, (size_t)(r->p - from));
		if (follows(r, quotes))
			break;
		if (r->p == r->end)
			return need_more(r);
		if ((*r->p == '\n' || *r->p == '\r') && quotes[1] == '\0')
			return fail(r, r->p, "a quote that is not closed");
		if (*r->p != '\\')
			buf_u8(r->scratch, *r->p++);
		else if (r->p++, !read_escape(r))
			return false;
	}
	r->p += strlen(quotes);
	return true;
}

/* "..", or one or more '''..''', which are concatenated. */
static bool read_string(struct reading *r, struct bytes *out)
{
	buf_clear(r->scratch);
	if (*r->p == '"') {
		r->p++;
		if (!read_quoted(r, "\""))
			return false;
	} else {
		do {
			r->p += 3;
			if (!read_quoted(r, "'''"))
				return false;
			if ((!skip_blanks(r) || r->end - r->p < 3) && !r->whole)
				return need_more(r);
		} while (follows(r, "'''"));
	}
	*out = buf_view(r->scratch);
	return true;
}

static bool is_symbol(uint8_t c)
{
	return text_is_alnum(c) || c == '_' || c == '$';
}

/* name or 'name' */
static bool read_symbol(struct reading *r, struct bytes *out)
{
	const uint8_t *from = r->p;

	*out = BYTES_NONE;
	if (r->p == r->end)
		return need_more(r);
	if (*r->p == '\'') {
		buf_clear(r->scratch);
		r->p++;
		if (!read_quoted(r, "'"))
			return false;
		*out = buf_view(r->scratch);
		return true;
	}
	while (r->p < r->end && is_symbol(*r->p))
		r->p++;
	*out = (struct bytes){ from, (size_t)(r->p - from) };
	if (out->n == 0)
		return fail(r, from, "unexpected character");
	return r->p < r->end || r->whole || need_more(r);
}

/* --- scalars ------------------------------------------------------------------------------------------------------ */

/* digits: those after 0x, with 4 bits each, or after 0b, with 1. */
static enum num_result parse_bits(struct num *out, bool negative, struct bytes digits, unsigned bits)
{
	uint8_t text[NUM_DIGITS_MAX + 2], *p = text + sizeof text;
	unsigned __int128 value = 0;

	for (size_t i = 0; i < digits.n; i++) {
		int d = text_hex_digit(digits.p[i]);

		if (d < 0 || d >> bits != 0)
			return NUM_MALFORMED;
		if (value >> (128 - bits) != 0)
			return NUM_TOO_PRECISE;
		value = value << bits | (unsigned)d;
	}
	do
		*--p = (uint8_t)('0' + value % 10);
	while ((value /= 10) > 0);
	*--p = negative ? '-' : '+';
	return num_parse(out, (struct bytes){ p, (size_t)(text + sizeof text - p) });
}

/* text has no underscores, and may be changed. */
static enum num_result parse_number(struct num *out, uint8_t *text, size_t n)
{
	size_t sign = text[0] == '-';
	int base = n > sign + 2 && text[sign] == '0' ? text[sign + 1] | 32 : 0;

	if (base == 'x' || base == 'b')
		return parse_bits(out, sign > 0, (struct bytes){ text + sign + 2, n - sign - 2 }, base == 'x' ? 4 : 1);
	for (size_t i = 0; i < n; i++)
		if ((text[i] | 32) == 'd')
			text[i] = 'e';
	return num_parse(out, (struct bytes){ text, n });
}

static bool read_number(struct reading *r, struct num *out)
{
	const uint8_t *from = r->p;

	buf_clear(r->scratch);
	for (; r->p < r->end && (is_symbol(*r->p) || (*r->p != 0 && strchr("+-.:", *r->p) != NULL)); r->p++)
		if (*r->p != '_')
			buf_u8(r->scratch, *r->p);
	if (r->p == r->end && !r->whole)
		return need_more(r);
	switch (parse_number(out, r->scratch->p, r->scratch->n)) {
	case NUM_OK:
		return true;
	case NUM_TOO_PRECISE:
		return fail(r, from, "a number of more than 38 digits");
	case NUM_OVERFLOW:
	case NUM_UNDERFLOW:
		return fail(r, from, "a number out of range");
	default:
		return fail(r, from, "no decimal number; timestamps and the like have no type in DynamoDB");
	}
}

/* {{base64}} */
static bool read_blob(struct reading *r, struct bytes *out)
{
	const uint8_t *from = r->p;
	size_t n;
	uint8_t *room;

	buf_clear(r->scratch);
	for (r->p += 2; !follows(r, "}}"); r->p++) {
		if (r->end - r->p < 2)
			return need_more(r);
		if (*r->p == '"' || *r->p == '\'')
			return fail(r, from, "a clob, which has no type in DynamoDB");
		if (!text_is_space(*r->p))
			buf_u8(r->scratch, *r->p);
	}
	r->p += 2;
	room = buf_room(r->scratch, json_base64_size(buf_view(r->scratch))); /* behind the text */
	if (room == NULL || !json_base64_decode(buf_view(r->scratch), room, &n))
		return fail(r, from, "a blob that is not base64");
	*out = (struct bytes){ room, n };
	return true;
}

static bool is_number(const struct reading *r)
{
	return *r->p == '-' || text_is_digit(*r->p);
}

/* --- containers --------------------------------------------------------------------------------------------------- */

static bool read_value(struct reading *r, unsigned annotations);

/* After an element: skip a comma, which may be trailing.  Returns true if another element follows. */
static bool has_next_element(struct reading *r, uint8_t close)
{
	uint8_t c = peek_char(r);

	if (c == ',') {
		r->p++;
		c = peek_char(r);
		return c != 0 && c != close;
	}
	return c != 0 && c != close && fail(r, r->p, "a comma is missing");
}

static bool consume_close(struct reading *r)
{
	if (r->more || r->error != NULL)
		return false;
	r->p++;
	return true;
}

/* error: the message if the builder rejects the list, struct or set for a reason other than its size. */
static bool close_value(struct reading *r, const char *error)
{
	bool large = r->b->bad;

	return consume_close(r) && (item_build_close(r->b) || fail(r, r->p - 1, large ? ITEM_TOO_LARGE : error));
}

static bool enter(struct reading *r, uint8_t tag)
{
	if (r->depth++ > ITEM_DEPTH_MAX)
		return fail(r, r->p, "nested too deeply");
	if (tag != ITEM_NONE)
		item_build_open(r->b, tag);
	else
		item_build_item(r->b);
	r->p++;
	return true;
}

static bool leave(struct reading *r, const char *error)
{
	r->depth--;
	return close_value(r, error);
}

static bool read_list(struct reading *r)
{
	uint8_t c;

	if (!enter(r, ITEM_L))
		return false;
	for (c = peek_char(r); c != 0 && c != ']'; c = *r->p)
		if (!read_value(r, 0) || !has_next_element(r, ']'))
			break;
	return leave(r, ITEM_TOO_LARGE);
}

/* tag: ITEM_M, or ITEM_NONE for the item itself. */
static bool read_struct(struct reading *r, uint8_t tag)
{
	struct bytes name;
	uint8_t c;

	if (!enter(r, tag))
		return false;
	for (c = peek_char(r); c != 0 && c != '}'; c = *r->p) {
		if (!(c == '"' || follows(r, "'''") ? read_string(r, &name) : read_symbol(r, &name)))
			break;
		if (name.n > ITEM_NAME_MAX && !fail(r, r->p, "a name that is too long"))
			break;
		item_build_name(r->b, name);
		if (peek_char(r) != ':' && !fail(r, r->p, "a colon is missing"))
			break;
		r->p++;
		if (peek_char(r) == 0 || !read_value(r, 0) || !has_next_element(r, '}'))
			break;
	}
	return leave(r, "two attributes of the same name");
}

static bool read_element(struct reading *r, uint8_t tag)
{
	uint8_t encoded[NUM_BYTES_MAX];
	struct bytes element = BYTES_NONE;
	struct num n;
	bool ok;

	if (tag == ITEM_SS && (*r->p == '"' || follows(r, "'''"))) {
		ok = read_string(r, &element);
	} else if (tag == ITEM_BS && follows(r, "{{")) {
		ok = read_blob(r, &element);
	} else if (tag == ITEM_NS && is_number(r)) {
		ok = read_number(r, &n);
		element = (struct bytes){ encoded, ok ? num_encode(encoded, &n) : 0 };
	} else {
		ok = r->end - r->p < 3 && !r->whole ? need_more(r)
		                                    : fail(r, r->p, "an element of another type than the set");
	}
	if (ok)
		item_build_element(r->b, element);
	return ok;
}

static bool read_set(struct reading *r, uint8_t tag)
{
	uint8_t c = peek_char(r);

	if (c != '[')
		return c != 0 && fail(r, r->p, "a set must be a list");
	item_build_open(r->b, tag);
	r->p++;
	for (c = peek_char(r); c != 0 && c != ']'; c = *r->p)
		if (!read_element(r, tag) || !has_next_element(r, ']'))
			break;
	return close_value(r, "a set that is empty, or has the same element twice");
}

/* A word, or annotations: true, null.string, $dynamodb_SS::[..] */
static bool read_word(struct reading *r, unsigned annotations)
{
	const uint8_t *from = r->p;
	bool quoted = *from == '\'';
	struct bytes word;
	uint8_t set;

	if (!read_symbol(r, &word))
		return false;
	set = bytes_is(word, "$dynamodb_SS")   ? ITEM_SS
	      : bytes_is(word, "$dynamodb_NS") ? ITEM_NS
	      : bytes_is(word, "$dynamodb_BS") ? ITEM_BS
	                                       : 0;
	if (!skip_blanks(r) && !r->whole)
		return need_more(r);
	if (follows(r, "::")) {
		if (annotations == IMPORT_ION_ANNOTATIONS_MAX)
			return fail(r, from, "a value with more than 32 annotations");
		r->p += 2;
		return peek_char(r) != 0 && (set != 0 ? read_set(r, set) : read_value(r, annotations + 1));
	}
	if (!quoted && bytes_is(word, "null")) {
		if (follows(r, ".") && (r->p++, !read_symbol(r, &word)))
			return false;
		item_build_null(r->b);
		return true;
	}
	if (quoted || (!bytes_is(word, "true") && !bytes_is(word, "false")))
		return fail(r, from, "a symbol, which has no type in DynamoDB: strings have quotes, \"..\"");
	item_build_bool(r->b, bytes_is(word, "true"));
	return true;
}

/* r->p is at the value's first character, after this many annotations. */
static bool read_value(struct reading *r, unsigned annotations)
{
	struct bytes text;
	struct num n;

	if (r->end - r->p < 3 && !r->whole)
		return need_more(r); /* {{ and ''' must be told from { and ' */
	if (*r->p == '"' || follows(r, "'''")) {
		if (!read_string(r, &text))
			return false;
		item_build_s(r->b, text);
		return true;
	}
	if (is_number(r)) {
		if (!read_number(r, &n))
			return false;
		item_build_n(r->b, &n);
		return true;
	}
	if (follows(r, "{{")) {
		if (!read_blob(r, &text))
			return false;
		item_build_b(r->b, text);
		return true;
	}
	if (*r->p == '{')
		return read_struct(r, ITEM_M);
	return *r->p == '[' ? read_list(r) : read_word(r, annotations);
}

/* --- items -------------------------------------------------------------------------------------------------------- */

static bool fail_record(struct reading *r)
{
	return fail(r, r->p,
	            r->condition != NULL ? IMPORT_CONDITION_MEMBERS : "a struct whose only field is Item is needed");
}

static bool read_expression(struct reading *r)
{
	struct bytes text;

	if (r->end - r->p < 3 && !r->whole)
		return need_more(r);
	if (*r->p != '"' && !follows(r, "'''"))
		return fail_record(r);
	if (!read_string(r, &text))
		return false;
	buf_bytes(&r->condition->expression, text);
	return true;
}

/* One field of a record. */
static bool read_field(struct reading *r, struct item_build *item)
{
	uint8_t c = peek_char(r);
	enum import_member m;
	struct bytes name;

	if (c == 0 || !(c == '"' ? read_string(r, &name) : read_symbol(r, &name)))
		return false;
	m = r->condition != NULL     ? import_condition_member(r->condition, name)
	    : bytes_is(name, "Item") ? IMPORT_ITEM
	                             : IMPORT_MEMBERS;
	if (m == IMPORT_MEMBERS)
		return fail_record(r);
	if (peek_char(r) != ':')
		return fail(r, r->p, "a colon is missing");
	r->p++;
	c = peek_char(r);
	if (m == IMPORT_EXPRESSION)
		return c != 0 && read_expression(r);
	if (c != '{')
		return fail(r, r->p,
		            m == IMPORT_ITEM ? "an item must be a struct" : "names and values must be structs");
	r->b = m == IMPORT_ITEM ? item : m == IMPORT_NAMES ? &r->condition->names : &r->condition->values;
	item_build_reset(r->b);
	return read_struct(r, ITEM_NONE);
}

/* {Item:{..}}, perhaps with a condition. */
static bool read_item(struct reading *r, struct item_build *item)
{
	if (*r->p != '{')
		return fail_record(r);
	r->p++;
	if (r->condition != NULL)
		import_condition_reset(r->condition);
	while (read_field(r, item)) {
		if (!has_next_element(r, '}'))
			return consume_close(r);
		if (r->condition == NULL)
			return fail_record(r);
	}
	return false;
}

/* Why a record that has been read is refused, or NULL. */
static const char *refusal_of(const struct reading *r, const uint8_t *from, const struct item_build *item)
{
	const char *refusal = NULL;

	if (!bytes_utf8((struct bytes){ from, (size_t)(r->p - from) }))
		return "not UTF-8";
	if (r->condition != NULL)
		refusal = import_condition_compile(r->condition);
	return refusal != NULL ? refusal : item_build_refusal(item);
}

/* Skip the string, quoted symbol or blob that begins here, or else one character. */
static void skip_token(struct reading *r)
{
	bool lines = follows(r, "'''") || follows(r, "{{");
	const char *close = follows(r, "{{") ? "}}" : lines ? "'''" : *r->p == '"' ? "\"" : *r->p == '\'' ? "'" : "";

	if (*close == '\0') {
		r->p++;
		return;
	}
	for (r->p += strlen(close); r->p < r->end; r->p++) {
		if (*r->p == (uint8_t)*close && follows(r, close)) {
			r->p += strlen(close);
			return;
		}
		if (!lines && (*r->p == '\n' || *r->p == '\r'))
			return;
		if (*r->p == '\\' && r->end - r->p > 1)
			r->p += follows(r, "\\\r\n") ? 2 : 1;
	}
}

/*
 * Skip from the start of a malformed item to where the next one may begin.  Returns false if that is beyond the text.
 */
static bool skip_bad_item(struct reading *r)
{
	size_t structs = 0, lists = 0;
	uint8_t before = ':';

	for (const uint8_t *behind = r->p; skip_blanks(r); behind = r->p) {
		uint8_t c = *r->p;
		bool inside = before == ':' || (lists > 0 && (before == '[' || before == ','));
		bool begins_line = memchr(behind, '\n', (size_t)(r->p - behind)) != NULL ||
		                   memchr(behind, '\r', (size_t)(r->p - behind)) != NULL;

		if (!r->whole && (size_t)(r->end - r->p) < sizeof MARKER)
			return false;
		if (begins_line && r->p >= r->error_at && (follows(r, MARKER) || (c == '{' && !inside)))
			return true;
		structs += c == '{' && !follows(r, "{{");
		lists += c == '[';
		lists -= c == ']' && lists > 0;
		before = c;
		skip_token(r);
		if (c == '}' && structs > 0 && --structs == 0)
			return true;
	}
	return false;
}

/* Skip what may stand between items: the version marker, and the brackets and commas of a list. */
static bool find_item(struct reading *r)
{
	while (skip_blanks(r)) {
		if (*r->p == '[' || *r->p == ']' || *r->p == ',')
			r->p++;
		else if (follows(r, MARKER))
			r->p += sizeof MARKER - 1;
		else if (!r->whole && *r->p == '$' && (size_t)(r->end - r->p) < sizeof MARKER)
			return need_more(r);
		else
			return true;
	}
	return false;
}

enum import_ion_result import_ion_read(struct import_ion *x, struct bytes text, bool whole, struct item_build *b)
{
	struct reading r = {
		.p = text.p, .end = text.p + text.n, .whole = whole, .scratch = &x->scratch, .condition = x->condition
	};
	bool found = find_item(&r);
	const uint8_t *from = r.p;
	const char *refusal;

	x->error = NULL;
	x->length = x->from = (size_t)(from - text.p);
	if (!found && r.error == NULL)
		return whole ? IMPORT_ION_END : IMPORT_ION_MORE;
	if (found && read_item(&r, b)) {
		refusal = refusal_of(&r, from, b);
		if (refusal != NULL)
			fail(&r, from, refusal);
	} else if (r.more) {
		return IMPORT_ION_MORE;
	} else {
		r.p = from;
		if (!skip_bad_item(&r)) {
			if (!whole)
				return IMPORT_ION_MORE;
			r.p = r.end;
		}
	}
	x->length = (size_t)(r.p - text.p);
	if (r.error == NULL)
		return IMPORT_ION_ITEM;
	x->error = r.error;
	x->error_at = (size_t)(r.error_at - text.p);
	return IMPORT_ION_BAD;
}

void import_ion_fini(struct import_ion *x)
{
	buf_fini(&x->scratch);
}
