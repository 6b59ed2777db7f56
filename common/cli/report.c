#include "cli/report.h"

#include <ctype.h>
#include <inttypes.h>
#include <libsmartcols/libsmartcols.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "cli/figure.h"
#include "json/json.h"

#define ELISION ".."
#define CUT_COLUMNS_MIN 8

void report_bytes(struct buf *out, uint64_t bytes)
{
	buf_str(out, figure_bytes(bytes).text);
}

void report_amount(struct buf *out, uint64_t bytes)
{
	report_bytes(out, bytes);
	if (bytes < 1024)
		buf_str(out, bytes == 1 ? " byte" : " bytes");
}

void report_begin(struct report *r, bool json)
{
	*r = (struct report){ .table = NULL };
	if (json)
		return;
	r->table = scols_new_table();
	if (r->table == NULL)
		abort(); /* out of memory */
	scols_table_enable_colors(r->table, isatty(STDOUT_FILENO) && getenv("NO_COLOR") == NULL);
}

/* --- strings for one row */

const char *report_keep(struct report *r, char *text)
{
	MEM_PUSH(r->kept, r->kept_n, text);
	return text;
}

const char *report_fmt(struct report *r, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	return report_keep(r, text);
}

static void free_kept(struct report *r)
{
	while (r->kept_n > 0)
		free(r->kept[--r->kept_n]);
}

static bool is_none(const struct report_value *v)
{
	return v->none || (v->form == REPORT_TIME && v->number == 0);
}

/* --- JSON */

static void write_value(struct json_write *w, const struct report_value *v)
{
	struct buf time = { 0 };

	switch (v->form) {
	case REPORT_TEXT:
		json_write_str(w, v->text);
		break;
	case REPORT_JSON:
	case REPORT_DIGITS:
		json_write_raw(w, bytes_str(v->text));
		break;
	case REPORT_BOOL:
		json_write_bool(w, v->number != 0);
		break;
	case REPORT_TIME:
		timestamp_print(&time, v->number);
		json_write_string(w, buf_view(&time));
		buf_fini(&time);
		break;
	case REPORT_NUMBER:
	case REPORT_BYTES:
	case REPORT_SECONDS:
		json_write_u64(w, v->number);
		break;
	case REPORT_REAL:
		json_write_double(w, v->real, v->decimals);
		break;
	}
}

static void add_object(struct buf *out, const struct report_value *v, size_t n)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	for (size_t i = 0; i < n; i++) {
		if (v[i].name == NULL || v[i].absent)
			continue;
		json_write_name(&w, v[i].name);
		if (is_none(&v[i]))
			json_write_null(&w);
		else
			write_value(&w, &v[i]);
	}
	json_write_object_end(&w);
	buf_str(out, "\n");
}

/* --- a table */

static void print_value(struct buf *out, const struct report_value *v)
{
	switch (v->form) {
	case REPORT_TEXT:
	case REPORT_JSON:
	case REPORT_DIGITS:
		buf_str(out, v->text);
		break;
	case REPORT_BOOL:
		buf_str(out, v->number != 0 ? "yes" : "no");
		break;
	case REPORT_TIME:
		timestamp_print_seconds(out, v->number);
		break;
	case REPORT_NUMBER:
		buf_fmt(out, "%" PRIu64, v->number);
		break;
	case REPORT_BYTES:
		report_bytes(out, v->number);
		break;
	case REPORT_SECONDS:
		buf_fmt(out, "%" PRIu64 "s", v->number);
		break;
	case REPORT_REAL:
		buf_fmt(out, "%.*f", (int)v->decimals, v->real);
		break;
	}
}

/* To be freed; NULL: the cell is empty. */
static char *cell_text(const struct report_value *v)
{
	struct buf b = { 0 };

	if (v->shown != NULL)
		return mem_str(v->shown);
	if (v->absent)
		return NULL;
	if (is_none(v))
		return mem_str("-");
	print_value(&b, v);
	return buf_take_str(&b);
}

static char *title_of(const struct report_value *v)
{
	char *title = mem_str(v->title != NULL ? v->title : v->name);

	for (char *p = title; v->title == NULL && *p != '\0'; p++)
		*p = *p == '_' ? ' ' : isascii(*p) ? (char)toupper(*p) : *p;
	return title;
}

/* The index of the value's column, which is added if it is new. */
static size_t column_of(struct libscols_table *t, const struct report_value *v)
{
	size_t i = 0, n = scols_table_get_ncols(t);
	char *title = title_of(v);

	while (i < n && strcmp(scols_cell_get_data(scols_column_get_header(scols_table_get_column(t, i))), title) != 0)
		i++;
	if (i == n)
		scols_table_new_column(t, title, 0,
		                       (v->form >= REPORT_NUMBER ? SCOLS_FL_RIGHT : 0) | (v->cut ? SCOLS_FL_TRUNC : 0));
	free(title);
	return i;
}

static void add_line(struct libscols_table *t, const struct report_value *v, size_t n)
{
	struct libscols_line *line;

	for (size_t i = 0; i < n; i++) /* a line gets its cells when it is made, so the columns come first */
		if (!v[i].hidden)
			column_of(t, &v[i]);
	line = scols_table_new_line(t, NULL);
	for (size_t i = 0; i < n; i++) {
		if (!v[i].hidden)
			scols_line_refer_data(line, column_of(t, &v[i]), cell_text(&v[i]));
		if (v[i].colour != NULL)
			scols_line_set_color(line, v[i].colour);
	}
}

static struct bytes text_of_cell(const struct libscols_cell *cell)
{
	const char *text = cell != NULL ? scols_cell_get_data(cell) : NULL;

	return bytes_str(text != NULL ? text : "");
}

/* Bytes count as columns. */
static size_t column_width(struct libscols_table *t, struct libscols_iter *lines, size_t c)
{
	size_t width = text_of_cell(scols_column_get_header(scols_table_get_column(t, c))).n;
	struct libscols_line *line;

	for (scols_reset_iter(lines, SCOLS_ITER_FORWARD); scols_table_next_line(t, lines, &line) == 0;)
		width = MAX(width, text_of_cell(scols_line_get_cell(line, c)).n);
	return width;
}

/* Names often share their beginning or their end, so the middle goes. */
static void elide_cell(struct libscols_cell *cell, size_t most)
{
	struct bytes text = text_of_cell(cell), head;
	const uint8_t *tail;

	if (text.n <= most)
		return;
	head = text_cut(text, (most - strlen(ELISION)) / 2);
	tail = text.p + text.n - (most - strlen(ELISION) - head.n);
	while ((*tail & 0xc0) == 0x80) /* within a character */
		tail++;
	scols_cell_refer_data(cell, mem_fmt("%.*s" ELISION "%s", BYTES_ARG(head), (const char *)tail));
}

/* Takes one from the widest column that may be cut.  False: there is none. */
static bool narrow_widest(struct libscols_table *t, size_t *width)
{
	size_t *widest = NULL;

	for (size_t c = 0; c < scols_table_get_ncols(t); c++)
		if (scols_column_is_trunc(scols_table_get_column(t, c)) &&
		    width[c] > (widest != NULL ? *widest : CUT_COLUMNS_MIN))
			widest = &width[c];
	if (widest != NULL)
		--*widest;
	return widest != NULL;
}

static void fit_terminal(struct libscols_table *t)
{
	size_t n = scols_table_get_ncols(t), *width = mem_new((n + 1) * sizeof *width), all = 0;
	struct libscols_iter *lines = scols_new_iter(SCOLS_ITER_FORWARD);
	struct libscols_line *line;

	if (lines == NULL)
		abort(); /* out of memory */
	for (size_t c = 0; c < n; c++) {
		width[c] = column_width(t, lines, c);
		all += (c > 0) + width[c];
	}
	while (all > scols_table_get_termwidth(t) && narrow_widest(t, width))
		all--;
	for (scols_reset_iter(lines, SCOLS_ITER_FORWARD); scols_table_next_line(t, lines, &line) == 0;)
		for (size_t c = 0; c < n; c++)
			elide_cell(scols_line_get_cell(line, c), width[c]);
	scols_free_iter(lines);
	free(width);
}

static void print_table(struct libscols_table *t, struct buf *out)
{
	char *text = NULL;

	if (isatty(STDOUT_FILENO))
		fit_terminal(t);
	if (scols_table_get_nlines(t) > 0 && scols_print_table_to_string(t, &text) == 0) {
		buf_str(out, text);
		if (out->n > 0 && out->p[out->n - 1] != '\n')
			buf_str(out, "\n");
	}
	free(text);
}

/* --- both */

void report_row(struct report *r, const struct report_value *v, size_t n)
{
	if (r->table != NULL)
		add_line(r->table, v, n);
	else
		add_object(&r->lines, v, n);
	free_kept(r);
}

void report_sort(struct report *r)
{
	struct libscols_column *first = r->table != NULL ? scols_table_get_column(r->table, 0) : NULL;

	if (first == NULL)
		return;
	scols_column_set_cmpfunc(first, scols_cmpstr_cells, NULL);
	scols_sort_table(r->table, first);
}

int report_flush(struct report *r)
{
	int code = out_write(buf_view(&r->lines));

	buf_clear(&r->lines);
	return code;
}

void report_fini(struct report *r)
{
	scols_unref_table(r->table);
	buf_fini(&r->lines);
	free_kept(r);
	free(r->kept);
	*r = (struct report){ .table = NULL };
}

void report_end_in(struct report *r, struct buf *out)
{
	if (r->table != NULL)
		print_table(r->table, out);
	else
		buf_bytes(out, buf_view(&r->lines));
	report_fini(r);
}

int report_end(struct report *r)
{
	bool table = r->table != NULL;
	struct buf out = { 0 };
	int code;

	report_end_in(r, &out);
	code = table ? out_coloured(buf_view(&out)) : out_write(buf_view(&out));
	buf_fini(&out);
	return code;
}
