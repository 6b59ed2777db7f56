#include "data/item/key_rows.h"

#include <string.h>

#include "base/text.h"

#define HEADER_SEPARATORS "\t,;|" /* a header of one column fits the first */

void key_rows_init(struct key_rows *r, const struct schema *schema, enum key_rows_form form, uint8_t separator)
{
	*r = (struct key_rows){ .form = form, .separator = separator, .schema = schema };
	columns_init(&r->columns);
}

void key_rows_fini(struct key_rows *r)
{
	columns_fini(&r->columns);
	input_csv_fini(&r->row);
	buf_fini(&r->header);
}

/* The row that w begins with, without the end of its line. */
static struct bytes row_text(const struct key_rows *r, const struct input_window *w)
{
	return input_csv_without_end((struct bytes){ input_window_rest(w).p, r->row.length });
}

/* --- the first row */

static enum columns_result find_key_header(struct key_rows *r, struct input_window *w)
{
	const char given[] = { (char)r->separator, '\0' };

	for (const char *s = r->separator != 0 ? given : HEADER_SEPARATORS; *s != '\0'; s++) {
		enum columns_result found = COLUMNS_NONE;

		if (input_csv_peek(&r->row, w, 0, (uint8_t)*s, INPUT_CSV_QUOTES) == INPUT_CSV_ROW)
			found = columns_header(&r->columns, &r->row, r->schema);
		if (found == COLUMNS_NONE)
			continue;
		if (r->row.n > 1)
			r->separator = (uint8_t)*s;
		if (r->form == KEY_ROWS_AUTO && r->row.quotes)
			r->form = KEY_ROWS_CSV;
		buf_set(&r->header, row_text(r, w));
		return found;
	}
	return COLUMNS_NONE;
}

static enum columns_result choose_layout(struct key_rows *r, struct input_window *w)
{
	enum columns_result found = r->form != KEY_ROWS_RAW ? find_key_header(r, w) : COLUMNS_NONE;

	if (r->separator == 0)
		r->separator = r->form == KEY_ROWS_CSV ? ',' : '\t';
	if (r->form == KEY_ROWS_AUTO && r->separator != '\t')
		r->form = KEY_ROWS_CSV;
	for (size_t part = 0; part < r->schema->key.n; part++) {
		r->cell[part] = part;
		for (size_t i = 0; found == COLUMNS_OK && i < r->columns.n; i++)
			if (bytes_eq(r->columns.column[i].name, r->schema->key.part[part].name))
				r->cell[part] = i;
	}
	return found;
}

/* --- doubts */

static bool names_key(const struct key_schema *key, struct bytes text)
{
	for (const char *s = HEADER_SEPARATORS; *s != '\0'; s++) {
		for (struct bytes rest = text; rest.n > 0;) {
			struct bytes word = text_take_until(&rest, *s);

			for (size_t part = 0; part < key->n; part++)
				if (bytes_eq(word, key->part[part].name))
					return true;
		}
	}
	return false;
}

/* Why a line without a header may be something else than a key's values; NULL: no reason. */
static const char *doubt_line(const struct key_rows *r, struct bytes text, bool first)
{
	if (names_key(&r->schema->key, text))
		return "this looks like a header, but a header must come first and name all key attributes";
	if (r->form != KEY_ROWS_AUTO)
		return NULL;
	if (text.p[0] == '{')
		return "this looks like JSON, but the first line does not";
	if (first && r->row.n == 1 && r->schema->key.n == 1 &&
	    (bytes_contains(text, BYTES_LIT(",")) || bytes_contains(text, BYTES_LIT("  "))))
		return "this looks like several columns, but is not a CSV or TSV header that names the key";
	for (size_t i = 0; i < r->row.n; i++)
		if (bytes_is(input_csv_cell(&r->row, i), "null"))
			return "null is what jq prints for a missing attribute";
	return NULL;
}

/* Where files are joined, the key may move to another column. */
static bool may_be_header(const struct key_rows *r)
{
	struct bytes name = r->schema->key.part[0].name;
	struct columns other;
	bool found = false;

	for (size_t i = 0; i < r->row.n; i++) {
		struct bytes cell = input_csv_trim(input_csv_cell(&r->row, i));

		found |= cell.n >= name.n && text_eq_any_case((struct bytes){ cell.p, name.n }, name);
	}
	if (!found)
		return false;
	columns_init(&other);
	found = columns_header(&other, &r->row, r->schema) != COLUMNS_NONE;
	columns_fini(&other);
	return found;
}

/* Cell i as it is written, in a row without quoted cells. */
static struct bytes verbatim_cell(const struct input_csv_row *row, struct bytes text, size_t i)
{
	size_t from = row->cells[i].from;

	return (struct bytes){ text.p + from, (i + 1 < row->n ? row->cells[i + 1].from - 1 : text.n) - from };
}

static const char *doubt_cell(const struct key_rows *r, struct bytes text, size_t i, uint8_t tag)
{
	struct bytes cell = input_csv_cell(&r->row, i);

	if (tag == ITEM_N && (bytes_contains(cell, BYTES_LIT("E+")) || bytes_contains(cell, BYTES_LIT("e+"))))
		return "a number with an exponent may have been rounded; write all its digits";
	if (tag == ITEM_N && r->separator == ';' && input_decimal_of(cell) == INPUT_DECIMAL_EITHER)
		return "the point may separate thousands; write the number without such separators";
	if (r->form == KEY_ROWS_CSV && (bytes_starts(cell, BYTES_LIT(" ")) || bytes_ends(cell, BYTES_LIT(" "))) &&
	    text.p[r->row.cells[i].from] != '"')
		return "the spaces around the key may be part of it; remove them, or put the cell in quotes";
	if (r->form != KEY_ROWS_AUTO)
		return NULL;
	if (bytes_starts(cell, BYTES_LIT("\"")) || columns_unguarded(cell).n < cell.n)
		return "the leading quote may be part of the key; use --format csv to remove it, or --format tsv to "
		       "keep it";
	if (cell.n < verbatim_cell(&r->row, text, i).n)
		return r->header.n > 0
		               ? "the backslash may begin an escape: use --format tsv if it does, or else --format csv"
		               : "the backslash may begin an escape: use --format tsv if it does, or else --stdin=raw";
	return NULL;
}

/* --- rows */

static bool check_row(const struct key_rows *r, struct bytes text, bool first, struct buf *why)
{
	const struct key_schema *key = &r->schema->key;
	const char *doubt = r->row.error;

	if (doubt != NULL) {
		buf_str(why, doubt);
	} else if (r->header.n > 0 && r->wary && may_be_header(r)) {
		buf_str(why, "this row names the key, so it may be the header of another file; give one file at a "
		             "time, or the items as JSON");
	} else if (r->header.n > 0) {
		if (r->row.n == r->columns.n)
			return true;
		buf_fmt(why, "the header has %zu cells, and this row has %zu", r->columns.n, r->row.n);
	} else if (r->form != KEY_ROWS_RAW && (doubt = doubt_line(r, text, first)) != NULL) {
		buf_fmt(why, "%s; if it is a key, use --stdin=raw", doubt);
	} else {
		if (r->row.n == key->n || (r->form == KEY_ROWS_RAW && key->n == 1))
			return true;
		buf_fmt(why, "%zu value%s, but the key is ", r->row.n, r->row.n == 1 ? "" : "s");
		schema_key_text(key, why);
		buf_str(why, r->row.n < key->n ? "; separate the values with tabs, or give --separator"
		                               : "; further columns need a header that names the key");
	}
	return false;
}

static struct bytes key_cell(const struct key_rows *r, struct bytes text, size_t i)
{
	if (r->form == KEY_ROWS_RAW)
		return r->schema->key.n == 1 ? text : verbatim_cell(&r->row, text, i);
	return r->form == KEY_ROWS_CSV ? columns_unguarded(input_csv_cell(&r->row, i)) : input_csv_cell(&r->row, i);
}

static bool build_from_row(struct key_rows *r, struct bytes text, struct item_build *b, struct buf *why)
{
	const struct key_schema *key = &r->schema->key;

	item_build_reset(b);
	item_build_item(b);
	for (size_t part = 0; part < key->n; part++) {
		const char *doubt = r->form != KEY_ROWS_RAW ? doubt_cell(r, text, r->cell[part], key->part[part].tag)
		                                            : NULL;
		struct bytes cell = key_cell(r, text, r->cell[part]);

		if (doubt != NULL || cell.n > KEY_BYTES_MAX) {
			buf_str(why, doubt != NULL ? doubt : "this is too long for a key");
			return false;
		}
		r->open_ended |= text.n == r->row.length && (r->header.n == 0 || r->cell[part] + 1 == r->row.n);
		item_build_name(b, key->part[part].name);
		item_build_s(b, cell);
	}
	return item_build_close(b);
}

static bool peek_row(struct key_rows *r, struct input_window *w)
{
	return input_csv_next(&r->row, w, r->separator != 0 ? r->separator : '\t',
	                      r->form == KEY_ROWS_CSV ? INPUT_CSV_EXACT : INPUT_CSV_ESCAPES);
}

/* "sep=;" is for Excel.  The header comes again where files are joined. */
static bool is_filler(const struct key_rows *r, struct bytes text)
{
	if (!r->begun && r->form != KEY_ROWS_RAW && text.n == 5 && bytes_starts(text, BYTES_LIT("sep=")))
		return true;
	return text.n == 0 || (r->row.n > 1 && bytes_eq(text, buf_view(&r->header)));
}

static enum key_rows_result read_key_row(struct key_rows *r, struct input_window *w, struct item_build *b,
                                         struct buf *why)
{
	bool first = !r->begun;
	enum columns_result header = first ? choose_layout(r, w) : COLUMNS_NONE;

	r->begun = true;
	if (header == COLUMNS_BAD)
		buf_str(why, r->columns.message);
	if (header != COLUMNS_NONE)
		return header == COLUMNS_OK ? KEY_ROWS_SKIPPED : KEY_ROWS_REFUSED;
	if (first && !peek_row(r, w))
		return KEY_ROWS_END;
	return check_row(r, row_text(r, w), first, why) && build_from_row(r, row_text(r, w), b, why) ? KEY_ROWS_KEY
	                                                                                             : KEY_ROWS_REFUSED;
}

enum key_rows_result key_rows_next(struct key_rows *r, struct input_window *w, struct item_build *b, struct buf *why)
{
	enum key_rows_result result;

	if (!peek_row(r, w))
		return KEY_ROWS_END;
	r->line = w->line;
	result = is_filler(r, row_text(r, w)) ? KEY_ROWS_SKIPPED : read_key_row(r, w, b, why);
	if (result != KEY_ROWS_END)
		input_window_skip(w, r->row.length);
	return result;
}
