#include "input/input_csv.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/*
 * The state of the search for the end of a row.  The search resumes here when more text arrives, so it takes linear
 * time.
 */
struct search {
	size_t n;
	size_t quote; /* where the last cell in quotes begins */
	/* IN_BLANK: between the bytes of a no-break space */
	enum { AT_CELL, IN_BLANK, IN_PLAIN, IN_QUOTES, AT_QUOTE } place;
};

/* The state of reading the cells of one row. */
struct reading {
	struct input_csv_row *row;
	const uint8_t *start, *p, *end;
	uint8_t separator;
	enum input_csv_style style;
};

void input_csv_fini(struct input_csv_row *row)
{
	free(row->cells);
	buf_fini(&row->text);
	*row = (struct input_csv_row){ 0 };
}

struct bytes input_csv_cell(const struct input_csv_row *row, size_t i)
{
	return row->cells[i].n > 0 ? (struct bytes){ row->text.p + row->cells[i].at, row->cells[i].n } : BYTES_LIT("");
}

bool input_csv_is_empty(const struct input_csv_row *row)
{
	return row->text.n == 0 || (!row->quotes && input_csv_trim(buf_view(&row->text)).n == 0);
}

struct bytes input_csv_twice(struct bytes *names, size_t n)
{
	qsort(names, n, sizeof *names, bytes_order);
	for (size_t i = 1; i < n; i++)
		if (names[i].n > 0 && bytes_eq(names[i - 1], names[i]))
			return names[i];
	return BYTES_NONE;
}

/* A blank that begins at p: a space, a tab, or a no-break space; its bytes, or 0. */
static size_t blank_at(const uint8_t *p, const uint8_t *end)
{
	if (p < end && (*p == ' ' || *p == '\t'))
		return 1;
	return end - p >= 2 && p[0] == 0xc2 && p[1] == 0xa0 ? 2 : 0;
}

struct bytes input_csv_trim(struct bytes cell)
{
	const uint8_t *p = cell.p, *end = cell.p + cell.n;
	size_t n;

	while ((n = blank_at(p, end)) > 0)
		p += n;
	while (p < end && (blank_at(end - 1, end) > 0 || (end - p >= 2 && blank_at(end - 2, end) == 2)))
		end -= blank_at(end - 1, end) > 0 ? 1 : 2;
	return (struct bytes){ p, (size_t)(end - p) };
}

static bool is_end_of_line(uint8_t c)
{
	return c == '\n' || c == '\r';
}

/* --- cells -------------------------------------------------------------------------------------------------------- */

static bool bad(struct reading *x, const uint8_t *at, const char *error)
{
	x->row->error = error;
	x->row->error_at = (size_t)(at - x->start);
	return false;
}

/* Past the blanks at p, unless they separate cells. */
static const uint8_t *past_blanks(const struct reading *x, const uint8_t *p)
{
	size_t n;

	while ((n = blank_at(p, x->end)) > 0 && *p != x->separator)
		p += n;
	return p;
}

static void add_cell(struct reading *x, const uint8_t *from, size_t at)
{
	struct input_csv_row *row = x->row;

	MEM_GROW(row->cells, row->n, row->cap, 16);
	row->cells[row->n++] = (struct input_csv_cell){ at, row->text.n - at, (size_t)(from - x->start) };
}

/* The text of a cell in which a backslash and a letter stand for one character. */
static void unescape(struct buf *out, struct bytes cell)
{
	static const char letter[] = "tnr\\", meant[] = "\t\n\r\\";

	for (size_t i = 0; i < cell.n; i++) {
		const char *at = cell.p[i] == '\\' && i + 1 < cell.n && cell.p[i + 1] != 0
		                         ? strchr(letter, cell.p[i + 1])
		                         : NULL;

		buf_u8(out, at != NULL ? (uint8_t)meant[at - letter] : cell.p[i]);
		i += at != NULL;
	}
}

static bool has_escape(struct bytes cell)
{
	for (size_t i = 0; i + 1 < cell.n; i++)
		if (cell.p[i] == '\\' && cell.p[i + 1] != 0 && strchr("tnr\\", cell.p[i + 1]) != NULL)
			return true;
	return false;
}

/* from is the opening quote.  Afterwards x->p is past the closing quote and any blanks. */
static bool read_quoted(struct reading *x, const uint8_t *from)
{
	const uint8_t *p = from + 1, *quote;
	struct buf *text = &x->row->text;
	size_t at = text->n;
	bool needed = false;

	for (;; p = quote + 2) {
		quote = p < x->end ? memchr(p, '"', (size_t)(x->end - p)) : NULL;
		if (quote == NULL)
			return bad(x, from, "a quote that is not closed");
		buf_put(text, p, (size_t)(quote - p));
		if (quote + 1 == x->end || quote[1] != '"')
			break;
		buf_u8(text, '"');
		needed = true;
	}
	x->p = past_blanks(x, quote + 1);
	if (x->p < x->end && *x->p != x->separator)
		return bad(x, x->p, "text after a closing quote");
	for (size_t i = at; i < text->n && !needed && x->style == INPUT_CSV_EITHER; i++)
		needed = text->p[i] == ',' || text->p[i] == x->separator || is_end_of_line(text->p[i]);
	x->row->ambiguous = x->style == INPUT_CSV_EITHER && !needed;
	if (x->row->ambiguous)
		return bad(x, from,
		           "the quotes may be part of the text: use --format csv to remove them, or --format tsv to "
		           "keep them");
	x->row->quotes = true;
	add_cell(x, from, at);
	return true;
}

static bool read_cell(struct reading *x)
{
	const uint8_t *from = x->p, *first = past_blanks(x, from);
	size_t at = x->row->text.n;
	struct bytes cell;

	if (x->row->n == INPUT_CSV_CELLS_MAX)
		return bad(x, from, "more than 65536 columns");
	if (x->style != INPUT_CSV_ESCAPES && first < x->end && *first == '"')
		return read_quoted(x, first);
	while (x->p < x->end && *x->p != x->separator)
		x->p++;
	cell = (struct bytes){ from, (size_t)(x->p - from) };
	x->row->ambiguous = x->style == INPUT_CSV_EITHER && has_escape(cell);
	if (x->row->ambiguous)
		return bad(x, from,
		           "a backslash that may begin an escape: use --format tsv if it does, or else --format csv");
	if (x->style == INPUT_CSV_ESCAPES)
		unescape(&x->row->text, cell);
	else
		buf_bytes(&x->row->text, x->style == INPUT_CSV_QUOTES ? input_csv_trim(cell) : cell);
	add_cell(x, from, at);
	return true;
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

/* Go on to the end of a line that is outside quotes, or of text. */
static void search_end(struct search *s, struct bytes text, uint8_t separator, bool quotes)
{
	for (; s->n < text.n; s->n++) {
		uint8_t c = text.p[s->n];

		if (s->place == IN_QUOTES) {
			s->place = c == '"' ? AT_QUOTE : IN_QUOTES;
		} else if (is_end_of_line(c)) {
			return;
		} else if (c == separator || (s->place == IN_BLANK && c == 0xa0)) {
			s->place = AT_CELL;
		} else if (c == '"' && quotes && (s->place == AT_CELL || s->place == AT_QUOTE)) {
			s->quote = s->place == AT_CELL ? s->n : s->quote;
			s->place = IN_QUOTES;
		} else if (s->place != AT_CELL || (c != ' ' && c != '\t')) {
			s->place = s->place == AT_CELL && c == 0xc2 ? IN_BLANK : IN_PLAIN;
		}
	}
}

static enum input_csv_result read_row(struct input_csv_row *row, struct search *s, struct bytes text, bool whole,
                                      uint8_t separator, enum input_csv_style style)
{
	struct reading x;

	search_end(s, text, separator, style != INPUT_CSV_ESCAPES);
	/* A \r at the end may be the first half of \r\n. */
	if (!whole && (s->n == text.n || (s->n + 1 == text.n && text.p[s->n] == '\r')))
		return INPUT_CSV_MORE;
	if (s->place == IN_QUOTES && text.n - s->quote <= INPUT_CSV_SLIP_BYTES_MAX &&
	    is_end_of_line(text.p[text.n - 1]))
		for (s->n = s->quote; !is_end_of_line(text.p[s->n]); s->n++)
			;
	row->length = s->n + (s->n < text.n) + (s->n + 1 < text.n && text.p[s->n] == '\r' && text.p[s->n + 1] == '\n');
	row->n = 0;
	row->quotes = false;
	row->error = NULL;
	row->ambiguous = false;
	buf_clear(&row->text);
	x = (struct reading){ row, text.p, text.p, text.p + s->n, separator, style };
	while (read_cell(&x) && x.p < x.end)
		x.p++;
	return row->error == NULL ? INPUT_CSV_ROW : INPUT_CSV_BAD;
}

enum input_csv_result input_csv_read(struct input_csv_row *row, struct bytes text, bool whole, uint8_t separator,
                                     enum input_csv_style style)
{
	return read_row(row, &(struct search){ 0 }, text, whole, separator, style);
}

enum input_csv_result input_csv_peek(struct input_csv_row *row, struct input_window *w, size_t at, uint8_t separator,
                                     enum input_csv_style style)
{
	struct search s = { 0 };

	for (;;) {
		struct bytes rest = input_window_rest(w);
		enum input_csv_result r = read_row(row, &s, (struct bytes){ rest.p + at, rest.n - at },
		                                   w->state == INPUT_DECODE_END, separator, style);

		if (r != INPUT_CSV_MORE || (!input_window_more(w) && w->state != INPUT_DECODE_END))
			return r;
	}
}

bool input_csv_next(struct input_csv_row *row, struct input_window *w, uint8_t separator, enum input_csv_style style)
{
	if (input_csv_peek(row, w, 0, separator, style) != INPUT_CSV_MORE)
		return row->length > 0;
	if (w->state == INPUT_DECODE_MORE)
		input_window_give_up(w, "a row of more than %zu MB; perhaps a quote is not closed", w->max >> 20);
	return false;
}

struct bytes input_csv_without_end(struct bytes line)
{
	while (line.n > 0 && (line.p[line.n - 1] == '\n' || line.p[line.n - 1] == '\r'))
		line.n--;
	return line;
}
