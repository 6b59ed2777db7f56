#include "run/report.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cli/term_table.h"
#include "json/json.h"

void report_bytes(struct buf *out, uint64_t bytes)
{
	static const char units[] = "KMGTPE";
	double v = (double)bytes;
	int unit = -1;

	while (v >= 1024 && unit < 5) {
		v /= 1024;
		unit++;
	}
	if (unit < 0)
		buf_fmt(out, "%" PRIu64, bytes);
	else
		buf_fmt(out, v < 10 ? "%.1f%c" : "%.0f%c", v, units[unit]);
}

void report_begin(struct report *r, bool json)
{
	*r = (struct report){ .json = json, .grid = json ? NULL : term_table_new() };
}

static int put_json(struct report *r, const struct report_value *v, size_t n)
{
	struct json_write w = { .b = &r->out };
	struct buf time = { 0 };
	int code;

	json_write_object(&w);
	for (size_t i = 0; i < n; i++) {
		json_write_name(&w, v[i].name);
		buf_clear(&time);
		if (v[i].none || (v[i].form == REPORT_TIME && v[i].number == 0))
			json_write_null(&w);
		else if (v[i].form == REPORT_TIME)
			timestamp_print(&time, v[i].number), json_write_string(&w, buf_view(&time));
		else if (v[i].form == REPORT_TEXT)
			json_write_str(&w, v[i].text);
		else
			json_write_u64(&w, v[i].number);
	}
	json_write_object_end(&w);
	buf_str(&r->out, "\n");
	code = out_write(buf_view(&r->out));
	buf_clear(&r->out);
	buf_fini(&time);
	return code;
}

/* Times without their fraction: what was written in that second may be missing. */
static char *cell(const struct report_value *v)
{
	struct buf b = { 0 };
	char *text;

	if (v->none || (v->form == REPORT_TIME && v->number == 0))
		buf_str(&b, "-");
	else if (v->form == REPORT_TIME)
		timestamp_print(&b, v->number), b.n -= sizeof ".000000Z" - 1, buf_str(&b, "Z");
	else if (v->form == REPORT_BYTES)
		report_bytes(&b, v->number);
	else if (v->form == REPORT_TEXT)
		buf_str(&b, v->text);
	else
		buf_fmt(&b, "%" PRIu64 "%s", v->number, v->form == REPORT_SECONDS ? "s" : "");
	text = mem_copy(b.p, b.n);
	buf_fini(&b);
	return text;
}

static void put_columns(struct report *r, const struct report_value *v, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		char *title = mem_str(v[i].name);
		bool left = v[i].form == REPORT_TEXT || v[i].form == REPORT_TIME;

		for (char *p = title; *p != '\0'; p++)
			*p = *p == '_' ? ' ' : (char)toupper((unsigned char)*p);
		scols_table_new_column(r->grid, title, 0, left ? 0 : SCOLS_FL_RIGHT);
		free(title);
	}
}

int report_row(struct report *r, const struct report_value *v, size_t n)
{
	struct libscols_line *line;

	if (r->json)
		return put_json(r, v, n);
	if (scols_table_get_nlines(r->grid) == 0)
		put_columns(r, v, n);
	line = scols_table_new_line(r->grid, NULL);
	for (size_t i = 0; i < n; i++)
		scols_line_refer_data(line, i, cell(&v[i]));
	return 0;
}

int report_end(struct report *r)
{
	struct libscols_column *first = r->json ? NULL : scols_table_get_column(r->grid, 0);
	int code = 0;

	if (first != NULL) {
		scols_column_set_cmpfunc(first, scols_cmpstr_cells, NULL);
		scols_sort_table(r->grid, first);
	}
	if (!r->json) {
		term_table_put(r->grid, &r->out);
		code = out_coloured(buf_view(&r->out));
	}
	buf_fini(&r->out);
	return code;
}
