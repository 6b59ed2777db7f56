#include "data/core/columns.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "input/input_dialect.h"
#include "json/djson.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "json/pjson.h"
#include "remote/data.h"

#define SHOWN_MAX 60 /* bytes of a cell in a message */

void columns_init(struct columns *c)
{
	*c = (struct columns){ .decimal = INPUT_DECIMAL_POINT, .formulas = true };
	item_build_init(&c->part);
	input_guess_init(&c->guess);
	json_read_init(&c->json, BYTES_LIT(""), DATA_DEPTH_MAX);
}

static void free_columns(struct column *column, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free((void *)(uintptr_t)column[i].name.p);
	free(column);
}

static void clear_columns(struct columns *c)
{
	free_columns(c->column, c->n);
	c->column = NULL;
	c->n = 0;
}

void columns_fini(struct columns *c)
{
	clear_columns(c);
	item_build_fini(&c->part);
	buf_fini(&c->text);
	input_guess_fini(&c->guess);
	json_read_fini(&c->json);
}

static bool __attribute__((format(printf, 2, 3))) refuse(struct columns *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->message, sizeof c->message, fmt, ap);
	va_end(ap);
	return false;
}

bool columns_is_formula(struct bytes text)
{
	while (bytes_skip(&text, BYTES_LIT("'")))
		continue;
	return text.n > 0 && text.p[0] != '\0' && strchr("=+-@\t\r", text.p[0]) != NULL;
}

struct bytes columns_unguarded(struct bytes cell)
{
	return columns_is_formula(cell) && cell.p[0] == '\'' ? bytes_from(cell, 1) : cell;
}

/* --- the header --------------------------------------------------------------------------------------------------- */

/* The key attributes of the table and its indexes, and the vectors of its indexes. */
struct attributes {
	struct column *v;
	size_t n;
};

static struct attributes read_attributes(const struct schema *schema)
{
	struct attributes a = { NULL, 0 };
	struct bytes element, vector;
	bool global;

	for (size_t i = 0; schema_index(schema, i, &element, &global); i++) {
		char *name = json_member(element, "VectorAttribute", &vector) ? schema_text(vector, "AttributeName")
		                                                              : NULL;

		if (name != NULL)
			MEM_PUSH(a.v, a.n, (struct column){ .name = bytes_str(name), .tag = ITEM_L });
	}
	for (struct json_list l = json_list_in(buf_view(&schema->text), "AttributeDefinitions");
	     json_list_next(&l, &element);) {
		char *name = schema_text(element, "AttributeName");

		MEM_PUSH(a.v, a.n, (struct column){ .name = bytes_str(name), .tag = schema_type(schema, name) });
	}
	return a;
}

/* Find an attribute by name, ignoring case; NULL: none. */
static const struct column *find_attribute(const struct attributes *a, struct bytes name)
{
	const struct column *found = NULL;

	for (size_t i = 0; i < a->n; i++)
		if (bytes_eq(name, a->v[i].name) || (found == NULL && text_eq_any_case(name, a->v[i].name)))
			found = &a->v[i];
	return found;
}

/* Does name end in a ratio of two letters, and not in a type?  "a:b" and "A:B" do, and so does "odds m:n". */
static bool is_ratio(struct bytes name)
{
	const uint8_t *end = name.p + name.n;

	if (name.n < 3 || end[-2] != ':' || (name.n > 3 && end[-4] != ' '))
		return false;
	return end[-1] == 'b' || memcmp(end - 3, "A:B", 3) == 0 || (name.n > 3 && end[-1] >= 'a');
}

/* Cut the type off the end of name, as in "score:N" or, with parentheses, "score (N)".  ITEM_NONE: there is none. */
static uint8_t cut_type(struct bytes *name, bool parentheses)
{
	const uint8_t *mark = name->n > 0 ? memrchr(name->p, parentheses ? '(' : ':', name->n) : NULL, *end;
	uint8_t tag;

	if (mark == NULL || mark == name->p)
		return ITEM_NONE;
	end = name->p + name->n;
	if (parentheses ? *--end != ')' : is_ratio(*name))
		return ITEM_NONE;
	tag = input_dialect_type(input_csv_trim((struct bytes){ mark + 1, (size_t)(end - mark - 1) }));
	if (tag != ITEM_NONE)
		*name = input_csv_trim((struct bytes){ name->p, (size_t)(mark - name->p) });
	return tag;
}

/*
 * Is this the header of a console export?  "size (M)" may be a plain name, so the partition key must have a type in
 * parentheses, and must not occur without one.
 */
static bool is_console_header(const struct input_csv_row *row, struct bytes key)
{
	bool typed = false;

	for (size_t i = 0; i < row->n; i++) {
		struct bytes name = input_csv_trim(input_csv_cell(row, i));

		if (text_eq_any_case(name, key))
			return false;
		typed |= cut_type(&name, true) != ITEM_NONE && text_eq_any_case(name, key);
	}
	return typed;
}

bool columns_is_rest(struct bytes cell)
{
	return text_eq_any_case(input_csv_trim(cell), BYTES_LIT(COLUMNS_REST));
}

static bool has_rest(const struct input_csv_row *row)
{
	for (size_t i = 0; i < row->n; i++)
		if (columns_is_rest(input_csv_cell(row, i)))
			return true;
	return false;
}

static bool is_key(const struct key_schema *key, struct bytes name)
{
	for (size_t i = 0; i < key->n; i++)
		if (bytes_eq(key->part[i].name, name))
			return true;
	return false;
}

/* Take blanks and the type off a name as people write it.  Returns the table's attribute of that name, or NULL. */
static const struct column *split_name(struct bytes *name, uint8_t *typed, const struct attributes *all, bool console)
{
	*name = input_csv_trim(*name);
	*typed = find_attribute(all, *name) == NULL ? cut_type(name, console) : ITEM_NONE;
	return find_attribute(all, *name);
}

/* The same in typed CSV, where blanks and case count. */
static const struct column *split_exact_name(struct bytes *name, uint8_t *typed, const struct attributes *all)
{
	const uint8_t *colon = name->n > 0 ? memrchr(name->p, ':', name->n) : NULL;
	const struct column *known;

	*typed = colon != NULL ? input_dialect_type(input_csv_trim(bytes_from(*name, (size_t)(colon - name->p) + 1)))
	                       : ITEM_NONE;
	if (*typed != ITEM_NONE)
		name->n = (size_t)(colon - name->p);
	known = find_attribute(all, *name);
	return known != NULL && bytes_eq(known->name, *name) ? known : NULL;
}

uint8_t columns_type(const struct schema *schema, struct bytes name)
{
	struct attributes all = read_attributes(schema);
	struct bytes read = name;
	uint8_t tag;
	const struct column *known = split_name(&read, &tag, &all, false);

	if (!bytes_eq(known != NULL ? known->name : read, name) || columns_is_rest(name))
		tag = ITEM_NONE;
	else
		tag = known != NULL ? known->tag : ITEM_S;
	free_columns(all.v, all.n);
	return tag;
}

/* False: the type that the header names is not the table's. */
static bool read_name(struct columns *c, struct column *column, struct bytes cell, const struct attributes *all,
                      const struct key_schema *key)
{
	struct bytes name = c->formulas ? columns_unguarded(cell) : cell;
	uint8_t typed;
	const struct column *known = c->exact ? split_exact_name(&name, &typed, all)
	                                      : split_name(&name, &typed, all, c->console);

	column->rest = columns_is_rest(cell);
	column->name = bytes_copy(known != NULL ? known->name : name);
	column->tag = known != NULL && known->tag != ITEM_NONE ? known->tag : typed != ITEM_NONE ? typed : ITEM_S;
	column->untyped = known == NULL && typed == ITEM_NONE && !column->rest;
	column->key = typed == ITEM_NONE && is_key(key, column->name);
	column->partition_key = column->key && bytes_eq(column->name, key->part[0].name);
	if (typed == ITEM_NONE || typed == column->tag)
		return true;
	return refuse(c, "column %.*s is of type %s here, of type %s in the table's %s", BYTES_ARG(column->name),
	              item_type_name(typed), item_type_name(column->tag),
	              column->tag == ITEM_L ? "vector index" : "keys");
}

static bool has_key(const struct columns *c, const struct key_schema *key)
{
	for (size_t part = 0; part < key->n; part++) {
		size_t i = 0;

		while (i < c->n && !bytes_eq(c->column[i].name, key->part[part].name))
			i++;
		if (i == c->n)
			return false;
	}
	return true;
}

static bool check_names(struct columns *c)
{
	struct bytes *names = mem_new(c->n * sizeof *names), twice;
	bool fit = true;

	for (size_t i = 0; i < c->n; i++) {
		names[i] = c->column[i].rest ? BYTES_NONE : c->column[i].name;
		fit = fit && names[i].n <= ITEM_NAME_MAX;
	}
	twice = input_csv_twice(names, c->n);
	free(names);
	if (twice.n > 0)
		return refuse(c, "two columns are called %.*s", BYTES_ARG(twice));
	return fit || refuse(c, "%s", ITEM_NAME_TOO_LARGE);
}

enum columns_result columns_header(struct columns *c, const struct input_csv_row *row, const struct schema *schema)
{
	struct attributes all = read_attributes(schema);
	bool ok = true;

	clear_columns(c);
	c->exact = has_rest(row);
	c->console = !c->exact && schema->key.n > 0 && is_console_header(row, schema->key.part[0].name);
	c->column = mem_new(row->n * sizeof *c->column);
	for (; c->n < row->n; c->n++)
		ok = read_name(c, &c->column[c->n], input_csv_cell(row, c->n), &all, &schema->key) && ok;
	free_columns(all.v, all.n);
	if (!has_key(c, &schema->key))
		return COLUMNS_NONE;
	return ok && check_names(c) ? COLUMNS_OK : COLUMNS_BAD;
}

/* --- cells -------------------------------------------------------------------------------------------------------- */

static bool refuse_cell(struct columns *c, struct bytes cell, const char *why)
{
	bool cut = cell.n > SHOWN_MAX;
	size_t n = cut ? SHOWN_MAX : cell.n;

	while (cut && n > 0 && !bytes_utf8((struct bytes){ cell.p, n }))
		n--;
	return refuse(c, "\"%.*s%s\" %s", (int)n, (const char *)cell.p, cut ? "..." : "", why);
}

static bool advise_option(struct columns *c, struct bytes cell, const char *why)
{
	c->advised = true;
	return refuse_cell(c, cell, why);
}

unsigned columns_decimals(const struct columns *c, const struct input_csv_row *row)
{
	unsigned seen = 0;

	for (size_t i = 0; i < row->n && i < c->n; i++)
		if (c->column[i].tag == ITEM_N || (c->column[i].untyped && c->infer && c->guess.comma))
			seen |= input_decimal_of(input_csv_trim(input_csv_cell(row, i)));
	return seen;
}

static bool read_number(struct columns *c, struct bytes cell, struct num *n)
{
	bool comma = c->decimal == INPUT_DECIMAL_COMMA;
	enum num_result r = input_decimal_parse(n, cell, comma ? ',' : '.', comma || c->grouped);
	bool by_point, by_comma;

	if (c->decimal == INPUT_DECIMAL_EITHER && input_decimal_of(cell) == INPUT_DECIMAL_EITHER)
		return advise_option(
			c, cell,
			"is ambiguous: use --decimal-comma if its point separates thousands, or else --decimal-point");
	if (r == NUM_OK)
		return true;
	if (r != NUM_MALFORMED)
		return refuse_cell(c, cell,
		                   r == NUM_TOO_PRECISE ? "has more than 38 digits" : "is out of the range of numbers");
	by_point = input_decimal_parse(n, cell, '.', true) == NUM_OK;
	by_comma = input_decimal_parse(n, cell, ',', true) == NUM_OK;
	if (by_point && by_comma)
		return advise_option(
			c, cell, "is not a plain number: --decimal-point or --decimal-comma says how it is written");
	if (by_point)
		return advise_option(c, cell,
		                     comma ? "is not a number with a decimal comma; --decimal-point reads it"
		                           : "has thousands separators; --decimal-point reads it");
	if (by_comma)
		return advise_option(c, cell,
		                     "is not a number; if its comma is a decimal one, --decimal-comma reads it");
	return refuse_cell(c, cell, "is not a number");
}

/* Spreadsheets save booleans in the user's language. */
static bool add_bool(struct columns *c, struct bytes cell, struct item_build *b)
{
	static const char *const words[][2] = { { "false", "true" },       { "0", "1" },
		                                { "no", "yes" },           { "falsch", "wahr" },
		                                { "faux", "vrai" },        { "falso", "verdadero" },
		                                { "falso", "verdadeiro" }, { "falso", "vero" },
		                                { "onwaar", "waar" },      { "falskt", "sant" } };

	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		if (text_eq_any_case(cell, bytes_str(words[i][0])) || text_eq_any_case(cell, bytes_str(words[i][1]))) {
			item_build_bool(b, text_eq_any_case(cell, bytes_str(words[i][1])));
			return true;
		}
	}
	return refuse_cell(c, cell, "is neither true nor false");
}

static bool decode_base64(struct columns *c, struct bytes cell, struct buf *out)
{
	size_t n = json_base64_size(cell);
	uint8_t *room = buf_room(out, n);

	if (room == NULL || !json_base64_decode(cell, room, &n))
		return refuse_cell(c, cell, "is not base64");
	out->n += n;
	return true;
}

static bool add_binary(struct columns *c, struct bytes cell, struct item_build *b)
{
	struct buf bytes = { 0 };
	bool ok = decode_base64(c, cell, &bytes);

	if (ok)
		item_build_b(b, buf_view(&bytes));
	buf_fini(&bytes);
	return ok;
}

/* The console writes what is in a list or a map with its types: [ { "S" : "a" } ] */
static bool read_typed(struct columns *c, struct bytes cell, uint8_t tag)
{
	struct djson_error e;

	buf_clear(&c->text);
	buf_fmt(&c->text, "{\"%s\":", item_type_name(tag));
	buf_bytes(&c->text, cell);
	buf_u8(&c->text, '}');
	json_read_reset(&c->json, buf_view(&c->text));
	json_read_next(&c->json);
	return djson_value(&c->json, &c->part, &e) == DJSON_OK && json_read_next(&c->json) == JSON_END;
}

static bool read_plain(struct columns *c, struct bytes cell)
{
	char why[PJSON_MESSAGE_MAX];

	json_read_reset(&c->json, cell);
	json_read_next(&c->json);
	return pjson_value(&c->json, &c->part, why) && json_read_next(&c->json) == JSON_END;
}

static bool add_document(struct columns *c, struct column *column, struct bytes cell, uint8_t tag, struct item_build *b)
{
	bool looks_typed = !c->exact && input_guess_is_typed(&c->guess, cell);
	bool typed = c->console || (c->infer && looks_typed);

	column->typed_json |= looks_typed && !typed;
	if (!((typed && read_typed(c, cell, tag)) || read_plain(c, cell)) ||
	    item_value(item_build_view(&c->part)).tag != tag)
		return refuse_cell(c, cell, tag == ITEM_L ? "is not a JSON list" : "is not a JSON object");
	item_build_raw(b, item_build_view(&c->part));
	return true;
}

static bool add_element(struct columns *c, uint8_t tag, struct item_build *b)
{
	struct json_read *r = &c->json;
	uint8_t encoded[NUM_BYTES_MAX];
	struct buf bytes = { 0 };
	struct num n;
	bool ok = r->token == (tag == ITEM_NS ? JSON_NUMBER : JSON_STRING) ||
	          (tag == ITEM_NS && r->token == JSON_STRING);

	if (ok && tag == ITEM_NS) {
		ok = num_parse(&n, r->str) == NUM_OK;
		if (ok)
			item_build_element(b, (struct bytes){ encoded, num_encode(encoded, &n) });
	} else if (ok && tag == ITEM_BS) {
		ok = decode_base64(c, r->str, &bytes);
		if (ok)
			item_build_element(b, buf_view(&bytes));
		buf_fini(&bytes);
	} else if (ok) {
		item_build_element(b, r->str);
	}
	return ok;
}

static bool add_set(struct columns *c, struct bytes cell, uint8_t tag, struct item_build *b)
{
	struct json_read *r = &c->json;
	bool ok;

	json_read_reset(r, c->console || c->infer ? input_guess_set_as_list(&c->guess, cell) : cell);
	ok = json_read_next(r) == JSON_ARRAY;
	item_build_open(b, tag);
	while (ok && json_read_next(r) != JSON_ARRAY_END)
		ok = add_element(c, tag, b);
	ok = ok && json_read_next(r) == JSON_END && item_build_close(b);
	return ok || refuse_cell(c, cell, "is not a set, which is a JSON list without duplicates");
}

/* 1.14514E+18: how a spreadsheet shows a long number, and saves it then. */
static bool is_rounded(struct bytes cell)
{
	size_t n = text_count_digits(cell), fraction;

	if (n != 1 || cell.n < 3 || (cell.p[1] != '.' && cell.p[1] != ','))
		return false;
	fraction = text_count_digits(bytes_from(cell, 2));
	cell = bytes_from(cell, 2 + fraction);
	return fraction > 0 && bytes_starts(cell, BYTES_LIT("E+")) && cell.n > 2 &&
	       text_count_digits(bytes_from(cell, 2)) == cell.n - 2;
}

/* 12.0: how programs without integers write whole numbers. */
static bool ends_in_point_zero(struct bytes cell)
{
	size_t n = text_count_digits(cell);

	return n > 0 && bytes_is(bytes_from(cell, n), ".0");
}

/* Is this a row of totals, by its partition key and its few other cells? */
static bool is_total(const struct input_csv_row *row, struct bytes key)
{
	static const char *const words[] = { "total", "totals", "grand total", "subtotal", "sum",
		                             "summe", "gesamt", "suma",        "totale",   "totaal" };
	size_t filled = 0;
	bool found = false;

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		found |= text_eq_any_case(key, bytes_str(words[i]));
	for (size_t i = 0; found && i < row->n; i++)
		filled += row->cells[i].n > 0;
	return found && row->n > 2 && 2 * filled <= row->n;
}

/* Refuse keys that a spreadsheet has probably changed.  A type in the header, as "id:S", says that they are right. */
static bool check_key(struct columns *c, const struct column *column, const struct input_csv_row *row,
                      struct bytes cell)
{
	if (column->key && is_rounded(cell))
		return refuse_cell(c, cell, "is a long number that a spreadsheet has rounded: save the column as text");
	if (column->partition_key && column->tag == ITEM_S && ends_in_point_zero(cell))
		return advise_option(c, cell,
		                     "may be an integer to which a program added a decimal point; use --format csv to "
		                     "accept it unchanged");
	if (column->partition_key && is_total(row, cell))
		return advise_option(c, cell, "may begin a row of totals; use --format csv to read the row as an item");
	return true;
}

static bool add_rest(struct columns *c, struct bytes cell, struct item_build *b)
{
	struct djson_error e;
	struct bytes name;
	struct value v;

	json_read_reset(&c->json, cell);
	json_read_next(&c->json);
	if (djson_item(&c->json, &c->part, &e) != DJSON_OK || json_read_next(&c->json) != JSON_END)
		return refuse_cell(c, cell, "is not DynamoDB JSON, such as {\"n\":{\"N\":\"1\"}}");
	for (struct item_iter it = item_iter(item_build_view(&c->part)); item_next_pair(&it, &name, &v);) {
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	return true;
}

static uint8_t type_of_cell(struct columns *c, struct column *column, struct bytes cell)
{
	uint8_t guessed;

	if (!column->untyped)
		return column->tag;
	guessed = input_guess_cell(&c->guess, cell, &column->seen);
	return c->infer ? guessed : ITEM_S;
}

static bool add_value(struct columns *c, struct column *column, struct bytes cell, struct item_build *b)
{
	/* Elsewhere an apostrophe marks a string, but a file of the console may have one before a negative number. */
	struct bytes bare = c->guess.console ? columns_unguarded(cell) : cell, text = input_csv_trim(bare);
	uint8_t tag = type_of_cell(c, column, bare);
	struct num n;

	if (column->rest)
		return text.n == 0 || add_rest(c, text, b);
	if ((column->tag == ITEM_N || column->tag == ITEM_TRUE) && bytes_is(text, "NA")) {
		c->missing = true;
		return true;
	}
	/* ddb writes no number with an exponent.  A string may have one, but hardly in just this form. */
	column->rounded |= c->exact && is_rounded(text) && (tag == ITEM_N || text.n == strlen("1.23457E+18"));
	item_build_name(b, column->name);
	switch (tag) {
	case ITEM_N:
		if (!read_number(c, text, &n))
			return false;
		item_build_n(b, &n);
		return true;
	case ITEM_B:
		return add_binary(c, text, b);
	case ITEM_TRUE:
		return add_bool(c, text, b);
	case ITEM_NULL:
		item_build_null(b);
		return true;
	case ITEM_L:
	case ITEM_M:
		return add_document(c, column, text, tag, b);
	case ITEM_SS:
	case ITEM_NS:
	case ITEM_BS:
		return add_set(c, text, tag, b);
	default:
		item_build_s(b, c->formulas ? columns_unguarded(cell) : cell);
		return true;
	}
}

bool columns_item(struct columns *c, const struct input_csv_row *row, struct item_build *b, size_t *cell)
{
	const char *refusal;

	item_build_reset(b);
	item_build_item(b);
	for (*cell = 0; *cell < row->n; ++*cell) {
		struct bytes text = input_csv_cell(row, *cell);
		bool named = *cell < c->n && c->column[*cell].name.n > 0;

		if (text.n == 0 || ((!named || c->column[*cell].tag != ITEM_S) && input_csv_trim(text).n == 0))
			continue;
		if (!named && *cell == 0 && text_count_digits(text) == text.n) {
			c->numbered = true;
			continue;
		}
		if (!named)
			return refuse_cell(c, text, "is in a column without a name");
		if (c->wary && !check_key(c, &c->column[*cell], row, input_csv_trim(text)))
			return false;
		if (!add_value(c, &c->column[*cell], text, b))
			return false;
	}
	if (row->n < c->n && !c->short_rows) {
		*cell = row->n;
		c->advised = true;
		return refuse(c, "only %zu of %zu cells; if the others are empty, --short-rows reads such rows", row->n,
		              c->n);
	}
	*cell = COLUMNS_ALL;
	if (!item_build_close(b) && c->exact && !b->out.over)
		return refuse(c,
		              "an attribute is both in its own column and in " COLUMNS_REST "; remove one of the two");
	refusal = item_build_refusal(b);
	return refusal == NULL || refuse(c, "%s", refusal);
}
