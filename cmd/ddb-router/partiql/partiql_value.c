/*
 * Literals.  The rules for values are those of AttributeValue.  An invalid value is reported only after the whole
 * statement has been parsed.
 */
#include "expr/expr_text.h"
#include "item/num.h"
#include "json/djson.h"
#include "partiql/partiql_impl.h"

#define NOTHING BYTES_LIT("\x04") /* NULL, in place of a value that is wrong or missing */
static_assert(ITEM_NULL == 4, "NOTHING");

/* The position of a value in its enclosing lists and maps.  A NULL pointer means the top level. */
struct position {
	const struct position *up;
	struct bytes name; /* p NULL: in a list */
	size_t index;
	unsigned depth; /* from 1 */
};

bool partiql_value_begins(const struct partiql_reader *r)
{
	const struct partiql_lex *l = &r->lex;

	switch (l->token) {
	case PARTIQL_T_STRING:
	case PARTIQL_T_NUMBER:
	case PARTIQL_T_PARAMETER:
	case PARTIQL_T_LBRACKET:
	case PARTIQL_T_LBRACE:
	case PARTIQL_T_LBAG:
	case PARTIQL_T_MINUS:
	case PARTIQL_T_PLUS:
		return true;
	default:
		return partiql_lex_is(l, "true") || partiql_lex_is(l, "false") || partiql_lex_is(l, "null");
	}
}

static struct bytes next_parameter(struct partiql_reader *r)
{
	partiql_lex_next(&r->lex);
	return r->used++ < r->values_n ? r->values[r->used - 1] : NOTHING;
}

/* --- scalars ------------------------------------------------------------------------------------------------------ */

/* Append a path such as .a[1].  The path begins inside an attribute; the outermost map of an INSERT is the item. */
static void append_path(struct partiql_reader *r, const struct position *at)
{
	if (at == NULL || (at->up == NULL && r->s->kind == PARTIQL_INSERT))
		return;
	append_path(r, at->up);
	if (at->name.p == NULL) {
		buf_fmt(&r->invalid, "[%zu]", at->index);
	} else {
		buf_str(&r->invalid, ".");
		buf_bytes(&r->invalid, at->name);
	}
}

static bool build_number(struct partiql_reader *r, struct item_build *b, const struct position *at)
{
	bool negative = partiql_accept(r, PARTIQL_T_MINUS);
	struct num n;
	enum num_result result;

	if (!negative)
		partiql_accept(r, PARTIQL_T_PLUS);
	if (r->lex.token != PARTIQL_T_NUMBER)
		return partiql_no_term(r);
	result = num_parse(&n, r->lex.word);
	if (result != NUM_OK && r->invalid.n == 0) {
		partiql_invalid(r, NULL, "%s under root", num_message(result));
		append_path(r, at);
	}
	if (result != NUM_OK)
		n = (struct num){ 0 };
	n.negative = negative && n.digits != 0;
	item_build_n(b, &n);
	partiql_lex_next(&r->lex);
	return true;
}

/* Anything but the literal of a list, a map or a set. */
static bool build_simple(struct partiql_reader *r, struct item_build *b, const struct position *at)
{
	enum partiql_token token = r->lex.token;

	if (token == PARTIQL_T_NUMBER || token == PARTIQL_T_MINUS || token == PARTIQL_T_PLUS)
		return build_number(r, b, at);
	if (partiql_expr_calls(r)) {
		partiql_invalid_call(r, "Unsupported data type: ", " under key root");
		item_build_null(b);
		return partiql_expr_skip_call(r);
	}
	if (token == PARTIQL_T_PARAMETER)
		item_build_raw(b, next_parameter(r));
	else if (token == PARTIQL_T_STRING)
		item_build_s(b, partiql_take(r));
	else if (partiql_accept_word(r, "null"))
		item_build_null(b);
	else if (partiql_accept_word(r, "true"))
		item_build_bool(b, true);
	else if (partiql_accept_word(r, "false"))
		item_build_bool(b, false);
	else
		return partiql_no_term(r);
	return true;
}

/* After an element: consume a comma, or stop at the closing token. */
static bool expect_separator(struct partiql_reader *r, enum partiql_token close, const char *what)
{
	return r->lex.token == close || partiql_accept(r, PARTIQL_T_COMMA) || partiql_expect(r, close, what);
}

/* --- sets --------------------------------------------------------------------------------------------------------- */

struct set {
	uint8_t tag;        /* of the first element; ITEM_NONE: there is none yet */
	struct buf written; /* the elements in their order, for a message */
};

static void set_add(struct partiql_reader *r, struct set *set, struct value v)
{
	if (set->tag == ITEM_NONE && v.tag >= ITEM_S && v.tag <= ITEM_B) {
		set->tag = v.tag;
		item_build_open(&r->build, (uint8_t)(v.tag - ITEM_S + ITEM_SS));
	}
	if (v.tag != set->tag) {
		partiql_invalid(r, NULL,
		                DJSON_PREFIX
		                "The elements of a set must be strings, numbers or binary values, all of one type");
		return;
	}
	item_build_element(&r->build, v.body);
	if (set->written.n < EXPR_TEXT_QUOTE_MAX)
		buf_lenbytes(&set->written, v.body);
}

static void append_base64(struct bytes v, struct buf *out)
{
	struct buf quoted = { 0 };

	json_write_base64(&(struct json_write){ .b = &quoted }, v);
	expr_text_quote((struct bytes){ quoted.p + 1, quoted.n - 2 }, out);
	buf_fini(&quoted);
}

static void report_duplicates(struct partiql_reader *r, const struct set *set)
{
	struct cur c = cur_of(buf_view(&set->written));
	char text[NUM_PRINT_MAX];
	struct bytes element;
	struct num n;

	buf_str(&r->invalid, DJSON_PREFIX "Input collection [");
	while (c.p < c.end && r->invalid.n < 2 * EXPR_TEXT_QUOTE_MAX) {
		if (c.p > set->written.p)
			buf_str(&r->invalid, ", ");
		element = cur_lenbytes(&c);
		if (set->tag == ITEM_S)
			expr_text_quote(element, &r->invalid);
		else if (set->tag == ITEM_N && num_decode(element, &n))
			buf_put(&r->invalid, text, num_print(text, &n));
		else
			append_base64(element, &r->invalid);
	}
	buf_str(&r->invalid, set->tag == ITEM_B ? "]of type BS contains duplicates." : "] contains duplicates.");
}

static bool set_elements(struct partiql_reader *r, struct set *set, const struct position *at)
{
	while (!partiql_accept(r, PARTIQL_T_RBAG)) {
		item_build_reset(&r->element);
		if (!build_simple(r, &r->element, at) ||
		    !expect_separator(r, PARTIQL_T_RBAG, "RIGHT_DOUBLE_ANGLE_BRACKET"))
			return false;
		set_add(r, set, item_value(item_build_view(&r->element)));
	}
	return true;
}

/* Called after the <<. */
static bool build_set(struct partiql_reader *r, const struct position *at)
{
	struct set set = { .tag = ITEM_NONE };
	bool ok = set_elements(r, &set, at);

	if (ok && set.tag == ITEM_NONE) {
		partiql_invalid(r, NULL, "Empty bags are not supported");
		item_build_null(&r->build);
	} else if (ok && !item_build_close(&r->build) && r->invalid.n == 0) {
		report_duplicates(r, &set);
	}
	buf_fini(&set.written);
	return ok;
}

/* --- lists and maps ----------------------------------------------------------------------------------------------- */

static bool build_value(struct partiql_reader *r, const struct position *at);

static bool build_name(struct partiql_reader *r, struct position *at)
{
	if (r->lex.token != PARTIQL_T_STRING)
		return partiql_no_term(r);
	at->name = partiql_take(r);
	if (at->name.n == 0)
		partiql_invalid(r, NULL, ITEM_NAME_EMPTY);
	item_build_name(&r->build, at->name);
	return partiql_expect(r, PARTIQL_T_COLON, "COLON");
}

/* Called after the [ or {. */
static bool build_container(struct partiql_reader *r, const struct position *up, bool map)
{
	enum partiql_token close = map ? PARTIQL_T_RBRACE : PARTIQL_T_RBRACKET;
	struct position at = { .up = up, .depth = up != NULL ? up->depth + 1 : 1 };

	if (at.depth > ITEM_DEPTH_MAX) {
		buf_str(r->err, ITEM_TOO_DEEP);
		return false;
	}
	item_build_open(&r->build, map ? ITEM_M : ITEM_L);
	for (; !partiql_accept(r, close); at.index++)
		if ((map && !build_name(r, &at)) || !build_value(r, &at) ||
		    !expect_separator(r, close, map ? "RIGHT_CURLY" : "RIGHT_BRACKET"))
			return false;
	if (!item_build_close(&r->build))
		partiql_invalid(r, NULL, DJSON_PREFIX "Duplicate attribute name");
	return true;
}

static bool build_value(struct partiql_reader *r, const struct position *at)
{
	if (partiql_accept(r, PARTIQL_T_LBAG))
		return build_set(r, at);
	if (partiql_accept(r, PARTIQL_T_LBRACKET))
		return build_container(r, at, false);
	if (partiql_accept(r, PARTIQL_T_LBRACE))
		return build_container(r, at, true);
	return build_simple(r, &r->build, at);
}

struct bytes partiql_value(struct partiql_reader *r)
{
	if (r->lex.token == PARTIQL_T_PARAMETER) /* not copied: it may be large, and lives long enough */
		return next_parameter(r);
	item_build_reset(&r->build);
	if (!build_value(r, NULL))
		return BYTES_NONE;
	/* Parameters in a list may bring too many bytes, or too many levels. */
	if (!item_build_ok(&r->build))
		partiql_invalid(r, NULL,
		                "Value size has exceeded the maximum allowed size; with its parameters a value may "
		                "take at most %zu bytes",
		                ITEM_ENCODED_MAX);
	else if (!item_check_value(item_build_view(&r->build)))
		partiql_invalid(r, NULL, ITEM_TOO_DEEP);
	else
		return partiql_own(r->s, item_build_view(&r->build));
	return NOTHING;
}
