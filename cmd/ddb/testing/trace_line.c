#include "testing/trace_line.h"

#include <time.h>

#include "base/escape.h"
#include "base/timestamp.h"
#include "json/pjson.h"

#define COLUMNS "%-12s  %-21s  %-16s  %8s  %6s  %9s  "

static bool has_key(const struct msg_traced *m)
{
	return m->key.n > 0 && item_check(m->key);
}

/* --- for people */

void trace_line_heading(struct buf *out)
{
	buf_fmt(out, COLUMNS "KEY AND OUTCOME\n", "TIME", "OPERATION", "TABLE", "MS", "UNITS", "ITEMS");
}

static void put_time(struct buf *cell, uint64_t us)
{
	time_t seconds = (time_t)(us / 1000000);
	struct tm local = { 0 };

	localtime_r(&seconds, &local);
	buf_fmt(cell, "%02d:%02d:%02d.%03u", local.tm_hour, local.tm_min, local.tm_sec, (unsigned)(us / 1000 % 1000));
}

static void put_tables(struct buf *cell, const struct msg_traced *m)
{
	struct bytes rest = m->tables, name;

	while (msg_list_next(&rest, &name)) {
		escape_put(cell, name, "");
		buf_str(cell, rest.n > 0 ? "," : "");
	}
	if (m->index.n > 0) {
		buf_u8(cell, '/');
		escape_put(cell, m->index, "");
	}
}

static void put_items(struct buf *cell, const struct msg_traced *m)
{
	if (m->read > 0)
		buf_fmt(cell, "%u/%u", m->returned - 1, m->read - 1);
	else if (m->returned > 0 || m->written > 0)
		buf_fmt(cell, "%u", (m->returned > 0 ? m->returned : m->written) - 1);
}

static const char *cell_text(struct buf *cell)
{
	buf_u8(cell, '\0');
	return cell->n > 1 ? (const char *)cell->p : "-";
}

static void put_columns(struct buf *out, const struct msg_traced *m)
{
	enum { TIME, OPERATION, TABLE, MS, UNITS, ITEMS, CELLS };
	struct buf cell[CELLS] = { 0 };

	put_time(&cell[TIME], m->time);
	escape_put(&cell[OPERATION], m->operation, "");
	put_tables(&cell[TABLE], m);
	buf_fmt(&cell[MS], "%.2f", (double)m->took / 1000);
	if (m->half_units > 0)
		buf_fmt(&cell[UNITS], "%.1f", (double)(m->half_units - 1) / 2);
	put_items(&cell[ITEMS], m);
	buf_fmt(out, COLUMNS, cell_text(&cell[TIME]), cell_text(&cell[OPERATION]), cell_text(&cell[TABLE]),
	        cell_text(&cell[MS]), cell_text(&cell[UNITS]), cell_text(&cell[ITEMS]));
	for (size_t i = 0; i < CELLS; i++)
		buf_fini(&cell[i]);
}

void trace_line_text(struct buf *out, const struct msg_traced *m)
{
	struct buf rest = { 0 };

	put_columns(out, m);
	if (has_key(m))
		pjson_write_item(&(struct json_write){ .b = &rest }, m->key);
	buf_bytes(&rest, m->statement);
	buf_str(&rest, rest.n > 0 ? "  " : "");
	buf_bytes(&rest, m->error.n > 0 ? m->error : BYTES_LIT("ok"));
	if (m->message.n > 0)
		buf_fmt(&rest, ": %.*s", BYTES_ARG(m->message));
	if (m->unprocessed > 0)
		buf_fmt(&rest, ", %u unprocessed", m->unprocessed - 1);
	if (m->fault.n > 0)
		buf_fmt(&rest, "  [fault: %.*s]", BYTES_ARG(m->fault));
	escape_put(out, buf_view(&rest), "");
	buf_u8(out, '\n');
	buf_fini(&rest);
}

/* --- as JSON */

/* The headers of a refused request need not be UTF-8. */
static void write_string(struct json_write *w, struct bytes text)
{
	struct buf escaped = { 0 };

	if (!bytes_utf8(text)) {
		escape_put(&escaped, text, "");
		text = buf_view(&escaped);
	}
	json_write_string(w, text);
	buf_fini(&escaped);
}

static void write_text(struct json_write *w, const char *name, struct bytes text)
{
	if (text.n == 0)
		return;
	json_write_name(w, name);
	write_string(w, text);
}

static void write_count(struct json_write *w, const char *name, uint32_t one_more)
{
	if (one_more == 0)
		return;
	json_put_u64(w, name, one_more - 1);
}

static void write_figures(struct json_write *w, const struct msg_traced *m)
{
	json_put_double(w, "ms", (double)m->took / 1000, 3);
	if (m->half_units > 0)
		json_put_double(w, "units", (double)(m->half_units - 1) / 2, 1);
	write_count(w, "read", m->read);
	write_count(w, "returned", m->returned);
	write_count(w, "written", m->written);
	write_count(w, "unprocessed", m->unprocessed);
}

void trace_line_json(struct buf *out, const struct msg_traced *m)
{
	struct json_write w = { .b = out };
	struct buf time = { 0 };
	struct bytes rest = m->tables, name;

	timestamp_print(&time, m->time < TIMESTAMP_MAX ? m->time : TIMESTAMP_MAX);
	json_write_object(&w);
	write_text(&w, "time", buf_view(&time));
	write_text(&w, "operation", m->operation);
	json_put_array(&w, "tables");
	while (msg_list_next(&rest, &name))
		write_string(&w, name);
	json_write_array_end(&w);
	write_text(&w, "index", m->index);
	if (has_key(m)) {
		json_write_name(&w, "key");
		pjson_write_item(&w, m->key);
	}
	write_text(&w, "statement", m->statement);
	json_put_u64(&w, "status", m->status);
	write_text(&w, "outcome", m->error.n > 0 ? m->error : BYTES_LIT("ok"));
	write_text(&w, "message", m->message);
	write_text(&w, "fault", m->fault);
	write_figures(&w, m);
	write_text(&w, "access_key", m->access_key);
	json_write_object_end(&w);
	buf_u8(out, '\n');
	buf_fini(&time);
}
