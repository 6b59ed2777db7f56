#include "json/djson.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "json/djson_repeat.h"

struct reading {
	struct json_read *r;
	struct item_build *b;
	struct djson_error *e;
	enum djson_words words;
	bool stored;       /* called by djson_stored */
	struct buf binary; /* an element of a BS, decoded */
	unsigned depth;    /* lists and maps around the current value */
};

/* --- errors ------------------------------------------------------------------------------------------------------- */

__attribute__((format(printf, 3, 0))) static void vset_error(struct djson_error *e, enum djson_result result,
                                                             const char *fmt, va_list ap)
{
	int n = vsnprintf(e->message, sizeof e->message, fmt, ap);
	size_t kept = strlen(e->message);

	e->result = result;
	if (n >= (int)sizeof e->message) /* truncated, perhaps inside a character */
		while (kept > 0 && !bytes_utf8((struct bytes){ (const uint8_t *)e->message, kept }))
			e->message[--kept] = '\0';
}

static void __attribute__((format(printf, 3, 4))) set_error(struct djson_error *e, enum djson_result result,
                                                            const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vset_error(e, result, fmt, ap);
	va_end(ap);
}

/* The first validation error stays; reading goes on. */
static void __attribute__((format(printf, 2, 3))) invalid(struct reading *x, const char *fmt, ...)
{
	va_list ap;

	if (x->e->result != DJSON_OK)
		return;
	va_start(ap, fmt);
	vset_error(x->e, DJSON_VALIDATION, fmt, ap);
	va_end(ap);
}

static const char *token_value_name(enum json_token t)
{
	switch (t) {
	case JSON_NUMBER:
		return "NUMBER_VALUE";
	case JSON_TRUE:
		return "TRUE_VALUE";
	case JSON_FALSE:
		return "FALSE_VALUE";
	default:
		return "STRING_VALUE";
	}
}

static enum djson_result mismatch(struct djson_error *e, enum json_token got, enum json_token want, const char *type)
{
	enum djson_result s = DJSON_SERIALIZATION;

	if (got == JSON_ERROR) {
		*e = (struct djson_error){ .result = DJSON_SYNTAX };
		return e->result;
	}
	if (got == JSON_OBJECT)
		set_error(e, s, "Start of structure or map found where not expected");
	else if (got == JSON_ARRAY)
		set_error(e, s, "Start of list found where not expected");
	else if (want == JSON_ARRAY || want == JSON_KEY)
		set_error(e, s, "Unexpected field type");
	else if (want == JSON_OBJECT)
		set_error(e, s, "Unexpected value type in payload");
	else if (want == JSON_TRUE && got == JSON_STRING)
		set_error(e, s, "Unexpected token received from parser");
	else
		set_error(e, s, "%s cannot be converted to %s", token_value_name(got), type);
	return e->result;
}

enum djson_result djson_mismatch(struct djson_error *e, enum json_token got, enum json_token want)
{
	return mismatch(e, got, want, want == JSON_STRING ? "String" : "Boolean");
}

enum djson_result djson_mismatch_number(struct djson_error *e, enum json_token got, const char *type)
{
	return mismatch(e, got, JSON_NUMBER, type);
}

enum djson_result djson_bool(const struct json_read *r, bool *out, struct djson_error *e)
{
	static const char *const words[] = { "false", "no", "0", "true", "yes", "1" };

	*out = r->token == JSON_TRUE;
	if (r->token == JSON_TRUE || r->token == JSON_FALSE)
		return DJSON_OK;
	for (size_t i = 0; r->token == JSON_STRING && i < 6; i++) {
		*out = i >= 3;
		if (text_eq_any_case(r->str, bytes_str(words[i])))
			return DJSON_OK;
	}
	return djson_mismatch(e, r->token, JSON_TRUE);
}

bool djson_more(struct json_read *r)
{
	enum json_token token = json_read_next(r);

	return token != JSON_ERROR && token != JSON_ARRAY_END && token != JSON_OBJECT_END;
}

enum djson_result djson_ended(const struct json_read *r, struct djson_error *e)
{
	return r->token == JSON_ERROR ? djson_mismatch(e, JSON_ERROR, JSON_OBJECT) : DJSON_OK;
}

enum djson_result djson_skip(struct json_read *r, struct djson_error *e)
{
	return json_read_skip(r) ? DJSON_OK : djson_mismatch(e, JSON_ERROR, JSON_OBJECT);
}

/* Is the current token the wanted one?  If not, reading ends with an error. */
static bool want(struct reading *x, enum json_token token)
{
	if (x->r->token == (token == JSON_KEY ? JSON_OBJECT : token))
		return true;
	djson_mismatch(x->e, x->r->token, token);
	return false;
}

/* The text of a scalar; binary values have another message for a wrong JSON type. */
static bool want_text(struct reading *x, uint8_t tag)
{
	enum json_token t = x->r->token;

	if ((tag != ITEM_B && tag != ITEM_BS) || (t != JSON_NUMBER && t != JSON_TRUE && t != JSON_FALSE))
		return want(x, JSON_STRING);
	set_error(x->e, DJSON_SERIALIZATION, "only base-64-encoded strings are convertible to bytes");
	return false;
}

/* The next token of an array or object; false on a syntax error. */
static bool next(struct reading *x)
{
	if (json_read_next(x->r) != JSON_ERROR)
		return true;
	*x->e = (struct djson_error){ .result = DJSON_SYNTAX };
	return false;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static uint8_t tag_of(struct bytes name)
{
	switch (name.n) {
	case 1:
		switch (name.p[0]) {
		case 'S':
			return ITEM_S;
		case 'N':
			return ITEM_N;
		case 'B':
			return ITEM_B;
		case 'L':
			return ITEM_L;
		case 'M':
			return ITEM_M;
		default:
			return ITEM_NONE;
		}
	case 2:
		return name.p[1] != 'S'   ? ITEM_NONE
		       : name.p[0] == 'S' ? ITEM_SS
		       : name.p[0] == 'N' ? ITEM_NS
		       : name.p[0] == 'B' ? ITEM_BS
		                          : ITEM_NONE;
	default:
		return bytes_is(name, "BOOL") ? ITEM_TRUE : bytes_is(name, "NULL") ? ITEM_NULL : ITEM_NONE;
	}
}

/* A number from the current string; 0 in place of an invalid one. */
static void get_number(struct reading *x, struct num *n)
{
	struct bytes text = x->r->str;
	enum num_result r = x->words == DJSON_OLDER ? num_parse_32(n, text) : num_parse(n, text);

	if (r == NUM_OK)
		return;
	*n = num_of_u64(0);
	if (r == NUM_MALFORMED && (text.n > 0 || x->words == DJSON_CURRENT))
		invalid(x, "%s: %.*s", num_message(r), text.n > NUM_TEXT_MAX ? (int)NUM_TEXT_MAX : BYTES_ARG(text));
	else
		invalid(x, "%s", num_message(r));
}

/* The current string's bytes to out; a blob that is no base64 cannot be deserialised. */
static bool get_binary(struct reading *x, uint8_t *out, size_t *n)
{
	struct bytes text = x->r->str;

	if (json_base64_decode(text, out, n))
		return true;
	if (text.n % 4 != 0)
		set_error(x->e, DJSON_SERIALIZATION,
		          "Base64 encoded length is expected a multiple of 4 bytes but found: %zu", text.n);
	else
		set_error(x->e, DJSON_SERIALIZATION, "Invalid Base64 character detected");
	return false;
}

/* How many bytes well-formed base64 text decodes to, so that the builder can make room for them. */
static size_t binary_size(struct bytes text)
{
	size_t n = json_base64_size(text);

	for (size_t i = 1; i <= 2 && n > 0 && text.p[text.n - i] == '='; i++)
		n--;
	return n;
}

static bool read_binary(struct reading *x)
{
	size_t n = binary_size(x->r->str), got;
	uint8_t *out = item_build_b_room(x->b, n);

	return out == NULL || get_binary(x, out, &got);
}

static bool read_binary_element(struct reading *x)
{
	uint8_t *out;
	size_t n;

	buf_clear(&x->binary);
	out = buf_room(&x->binary, json_base64_size(x->r->str));
	if (out == NULL) {
		invalid(x, "%s", ITEM_TOO_LARGE);
		return true;
	}
	if (!get_binary(x, out, &n))
		return false;
	item_build_element(x->b, (struct bytes){ out, n });
	return true;
}

static bool read_element(struct reading *x, uint8_t tag)
{
	uint8_t text[NUM_BYTES_MAX];
	struct num n;

	switch (tag) {
	case ITEM_SS:
		item_build_element(x->b, x->r->str);
		return true;
	case ITEM_NS:
		get_number(x, &n);
		item_build_element(x->b, (struct bytes){ text, num_encode(text, &n) });
		return true;
	default:
		return read_binary_element(x);
	}
}

/* The message shows the members as they were written, so it reads the set's text again. */
static void duplicates(struct reading *x, uint8_t tag, struct bytes text)
{
	struct buf list = { 0 };

	if (tag == ITEM_NS) {
		invalid(x, "%s",
		        x->words == DJSON_OLDER ? "Input collection contains duplicates"
		                                : DJSON_PREFIX "Input collection contains duplicates.");
		return;
	}
	djson_repeat_list(&list, text, tag == ITEM_BS, x->words);
	invalid(x, DJSON_PREFIX "Input collection [%.*s]%s contains duplicates.", BYTES_ARG(list),
	        tag == ITEM_BS ? "of type BS" : "");
	buf_fini(&list);
}

static bool read_set(struct reading *x, uint8_t tag)
{
	const uint8_t *start = x->r->start;
	size_t n = 0;
	bool bad;

	item_build_open(x->b, tag);
	while (next(x) && x->r->token != JSON_ARRAY_END) {
		if (!want_text(x, tag) || !read_element(x, tag))
			return false;
		n++;
	}
	if (x->r->token == JSON_ERROR)
		return false;
	if (n == 0)
		invalid(x, DJSON_PREFIX "%s",
		        tag == ITEM_SS   ? "An string set  may not be empty"
		        : tag == ITEM_NS ? "An number set  may not be empty"
		                         : "Binary sets should not be empty");
	bad = x->b->bad;
	if (!item_build_close(x->b) && !bad && x->e->result == DJSON_OK)
		duplicates(x, tag, (struct bytes){ start, (size_t)(x->r->p - start) });
	return true;
}

static bool read_value(struct reading *x);

static bool read_list(struct reading *x)
{
	item_build_open(x->b, ITEM_L);
	while (next(x) && x->r->token != JSON_ARRAY_END)
		if (!read_value(x))
			return false;
	if (x->r->token == JSON_ERROR)
		return false;
	item_build_close(x->b);
	return true;
}

/* The service looks at all names of an item before it measures the depth of any value. */
static void empty_name(struct reading *x)
{
	if (x->e->result == DJSON_OK || strcmp(x->e->message, ITEM_TOO_DEEP) == 0)
		set_error(x->e, DJSON_VALIDATION, ITEM_NAME_EMPTY);
}

/* Entries of an item or a map, which is open in the builder. */
static bool read_entries(struct reading *x)
{
	while (next(x) && x->r->token != JSON_OBJECT_END) {
		if (x->r->str.n == 0 && x->depth == 0 && !x->stored)
			empty_name(x);
		else if (x->r->str.n > ITEM_NAME_MAX)
			invalid(x, "%s", ITEM_NAME_TOO_LARGE);
		item_build_name(x->b, x->r->str);
		if (!next(x) || !read_value(x))
			return false;
	}
	if (x->r->token == JSON_ERROR)
		return false;
	item_build_close(x->b);
	return true;
}

static bool read_container(struct reading *x, uint8_t tag)
{
	bool ok;

	x->depth++;
	if (tag == ITEM_L) {
		ok = read_list(x);
	} else {
		item_build_open(x->b, ITEM_M);
		ok = read_entries(x);
	}
	x->depth--;
	return ok;
}

/* A value inside a list or map is one level deeper, so at the deepest level lists and maps must be empty. */
static bool too_deep(struct reading *x)
{
	invalid(x, "%s", ITEM_TOO_DEEP);
	item_build_null(x->b);
	json_read_skip(x->r);
	if (x->r->token == JSON_ERROR)
		*x->e = (struct djson_error){ .result = DJSON_SYNTAX };
	return x->r->token != JSON_ERROR;
}

/* Read the value that follows the type's name. */
static bool read_typed(struct reading *x, uint8_t tag)
{
	/* clang-format off */
	static const uint8_t wanted[] = {
		[ITEM_S] = JSON_STRING,  [ITEM_N] = JSON_STRING,  [ITEM_B] = JSON_STRING, [ITEM_SS] = JSON_ARRAY,
		[ITEM_NS] = JSON_ARRAY,  [ITEM_BS] = JSON_ARRAY,  [ITEM_L] = JSON_ARRAY,  [ITEM_M] = JSON_KEY,
		[ITEM_TRUE] = JSON_TRUE, [ITEM_NULL] = JSON_TRUE,
	};
	/* clang-format on */
	bool truth = false;
	struct num n;

	if (x->depth == ITEM_DEPTH_MAX && (!x->stored || tag == ITEM_L || tag == ITEM_M))
		return too_deep(x);
	if (wanted[tag] == JSON_TRUE     ? djson_bool(x->r, &truth, x->e) != DJSON_OK
	    : wanted[tag] == JSON_STRING ? !want_text(x, tag)
	                                 : !want(x, wanted[tag]))
		return false;
	switch (tag) {
	case ITEM_S:
		item_build_s(x->b, x->r->str);
		return true;
	case ITEM_N:
		get_number(x, &n);
		item_build_n(x->b, &n);
		return true;
	case ITEM_B:
		return read_binary(x);
	case ITEM_TRUE:
		item_build_bool(x->b, truth);
		return true;
	case ITEM_NULL:
		if (!truth)
			invalid(x, DJSON_PREFIX "Null attribute value types must have the value of true");
		item_build_null(x->b);
		return true;
	case ITEM_L:
	case ITEM_M:
		return read_container(x, tag);
	default:
		return read_set(x, tag);
	}
}

/* An AttributeValue with a second type is an error, but its JSON must still be read. */
static bool read_superfluous(struct reading *x)
{
	invalid(x, "Supplied AttributeValue has more than one datatypes set, "
	           "must contain exactly one of the supported datatypes");
	json_read_skip(x->r);
	if (x->r->token == JSON_ERROR)
		*x->e = (struct djson_error){ .result = DJSON_SYNTAX };
	return x->r->token != JSON_ERROR;
}

/* One AttributeValue.  Members that are null or unknown count as absent, as in all of the service's structures. */
static bool read_value(struct reading *x)
{
	bool have = false;

	if (x->r->token != JSON_NULL) {
		if (!want(x, JSON_OBJECT))
			return false;
		while (next(x) && x->r->token != JSON_OBJECT_END) {
			uint8_t tag = tag_of(x->r->str);

			if (!next(x))
				return false;
			if (tag == ITEM_NONE || x->r->token == JSON_NULL) {
				if (!json_read_skip(x->r))
					break;
			} else if (have ? !read_superfluous(x) : !read_typed(x, tag)) {
				return false;
			} else {
				have = true;
			}
		}
		if (x->r->token == JSON_ERROR) {
			*x->e = (struct djson_error){ .result = DJSON_SYNTAX };
			return false;
		}
	}
	if (!have) {
		invalid(x, "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes");
		item_build_null(x->b);
	}
	return true;
}

static bool read_item(struct reading *x)
{
	if (!want(x, JSON_KEY))
		return false;
	item_build_item(x->b);
	return read_entries(x);
}

static struct reading begin(enum djson_words words, struct json_read *r, struct item_build *b, struct djson_error *e)
{
	e->result = DJSON_OK;
	e->message[0] = '\0';
	item_build_reset(b);
	return (struct reading){ .r = r, .b = b, .e = e, .words = words, .binary = { .max = ITEM_ENCODED_MAX } };
}

static enum djson_result end(struct reading *x, bool read)
{
	buf_fini(&x->binary);
	if (read && !item_build_ok(x->b))
		invalid(x, "%s", ITEM_TOO_LARGE);
	return x->e->result;
}

enum djson_result djson_item_as(enum djson_words words, struct json_read *r, struct item_build *b,
                                struct djson_error *e)
{
	struct reading x = begin(words, r, b, e);

	return end(&x, read_item(&x));
}

enum djson_result djson_stored(struct json_read *r, struct item_build *b, struct djson_error *e)
{
	struct reading x = begin(DJSON_CURRENT, r, b, e);

	x.stored = true;
	return end(&x, read_item(&x));
}

enum djson_result djson_value_as(enum djson_words words, struct json_read *r, struct item_build *b,
                                 struct djson_error *e)
{
	struct reading x = begin(words, r, b, e);

	if (r->token == JSON_ERROR) {
		djson_mismatch(e, JSON_ERROR, JSON_OBJECT);
		return end(&x, false);
	}
	return end(&x, read_value(&x));
}

enum djson_result djson_item(struct json_read *r, struct item_build *b, struct djson_error *e)
{
	return djson_item_as(DJSON_CURRENT, r, b, e);
}

enum djson_result djson_value(struct json_read *r, struct item_build *b, struct djson_error *e)
{
	return djson_value_as(DJSON_CURRENT, r, b, e);
}
