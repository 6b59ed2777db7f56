#include <stdint.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "cli/term_table.h"
#include "json/json.h"
#include "status/events.h"
#include "status/top.h"

/* --- for machines */

static void begin(struct json_write *w, const struct top *t, const char *kind)
{
	struct buf when = { 0 };

	json_write_object(w);
	timestamp_print(&when, t->us);
	json_write_name(w, "time"), json_write_string(w, buf_view(&when));
	json_write_name(w, "kind"), json_write_str(w, kind);
	buf_fini(&when);
}

static void number(struct json_write *w, const char *name, double v)
{
	json_write_name(w, name);
	json_write_double(w, v, 3);
}

static void end(struct json_write *w)
{
	json_write_object_end(w);
	buf_str(w->b, "\n");
	*w = (struct json_write){ .b = w->b };
}

void top_show_json(const struct top *t, struct buf *out)
{
	struct json_write w = { .b = out };

	begin(&w, t, "cluster");
	number(&w, "requests", t->requests), number(&w, "p99_ms", t->ms);
	number(&w, "throttled", t->throttled), number(&w, "failed", t->failed);
	end(&w);
	for (const struct top_table *x = t->table; x < t->table + t->tables; x++) {
		begin(&w, t, "table");
		json_write_name(&w, "table"), json_write_str(&w, x->name);
		number(&w, "requests", x->requests), number(&w, "mean_ms", x->ms), number(&w, "refused", x->refused);
		number(&w, "throttled", x->throttled), number(&w, "failed", x->failed);
		end(&w);
	}
	for (const struct top_part *x = t->part; x < t->part + t->parts; x++) {
		begin(&w, t, "partition");
		json_write_name(&w, "table"), json_write_str(&w, x->table);
		json_write_name(&w, "partition"), json_write_u64(&w, x->group);
		number(&w, "reads", x->reads), number(&w, "writes", x->writes);
		end(&w);
	}
	for (const struct top_node *x = t->node; x < t->node + t->nodes; x++) {
		begin(&w, t, "node");
		json_write_name(&w, "node"), json_write_str(&w, x->name);
		json_write_name(&w, "zone"), json_write_str(&w, x->zone);
		json_write_name(&w, "up"), json_write_bool(&w, x->up);
		if (x->up) {
			json_write_name(&w, "leads"), json_write_u64(&w, (uint64_t)x->leads);
			number(&w, "requests", x->requests), number(&w, "refused", x->refused);
			number(&w, "sync_p99_ms", x->sync_ms), number(&w, "behind_p99_ms", x->behind_ms);
			json_write_name(&w, "free_bytes"), json_write_u64(&w, (uint64_t)x->free_bytes);
			number(&w, "cpu", x->cpu);
		}
		end(&w);
	}
}

/* --- for people */

static char *rate(double v)
{
	return v == 0 ? mem_str("0") : mem_fmt(v < 99.95 ? "%.1f" : "%.0f", v);
}

static char *ms(double v)
{
	return v == 0 ? mem_str("-") : mem_fmt(v < 9.95 ? "%.1f ms" : "%.0f ms", v);
}

static char *bytes(double v)
{
	return v < 1e9 ? mem_fmt("%.0f MB", v / 1e6) : mem_fmt("%.0f GB", v / 1e9);
}

/* titles ends with NULL; the first `names` columns are not numbers. */
static struct libscols_table *grid(const char *const *titles, size_t names)
{
	struct libscols_table *g = term_table_new();

	for (size_t i = 0; titles[i] != NULL; i++)
		scols_table_new_column(g, titles[i], 0, i >= names ? SCOLS_FL_RIGHT : i == 0 ? SCOLS_FL_TRUNC : 0);
	return g;
}

static void put_tables(const struct top *t, size_t most, struct buf *out)
{
	static const char *const titles[] = { "TABLE", "REQUESTS", "MEAN", "REFUSED", "THROTTLED", "FAILED", NULL };
	struct libscols_table *g = grid(titles, 1);

	for (size_t i = 0; i < t->tables && i < most; i++) {
		const struct top_table *x = &t->table[i];
		struct libscols_line *line = scols_table_new_line(g, NULL);

		scols_line_refer_data(line, 0, mem_str(x->name));
		scols_line_refer_data(line, 1, rate(x->requests));
		scols_line_refer_data(line, 2, ms(x->ms));
		scols_line_refer_data(line, 3, rate(x->refused));
		scols_line_refer_data(line, 4, rate(x->throttled));
		scols_line_refer_data(line, 5, rate(x->failed));
		scols_line_set_color(line, x->failed > 0 ? "red" : NULL);
	}
	term_table_put(g, out);
}

static void put_parts(const struct top *t, size_t most, struct buf *out)
{
	static const char *const titles[] = { "PARTITION OF", "NUMBER", "READS", "WRITES", NULL };
	struct libscols_table *g = grid(titles, 1);

	for (size_t i = 0; i < t->parts && i < most; i++) {
		struct libscols_line *line = scols_table_new_line(g, NULL);

		scols_line_refer_data(line, 0, mem_str(t->part[i].table));
		scols_line_refer_data(line, 1, mem_fmt("%llu", (unsigned long long)t->part[i].group));
		scols_line_refer_data(line, 2, rate(t->part[i].reads));
		scols_line_refer_data(line, 3, rate(t->part[i].writes));
	}
	term_table_put(g, out);
}

static void put_nodes(const struct top *t, size_t most, struct buf *out)
{
	static const char *const titles[] = { "NODE", "ZONE",   "LEADS", "REQUESTS", "REFUSED",
		                              "SYNC", "BEHIND", "FREE",  "CPU",      NULL };
	struct libscols_table *g = grid(titles, 2);

	for (size_t i = 0; i < t->nodes && i < most; i++) {
		const struct top_node *x = &t->node[i];
		struct libscols_line *line = scols_table_new_line(g, NULL);

		scols_line_refer_data(line, 0, mem_str(x->name));
		scols_line_refer_data(line, 1, mem_str(x->zone));
		scols_line_refer_data(line, 2, x->up ? mem_fmt("%.0f", x->leads) : mem_str("away"));
		scols_line_set_color(line, x->up ? NULL : "red");
		if (!x->up)
			continue;
		scols_line_refer_data(line, 3, rate(x->requests));
		scols_line_refer_data(line, 4, rate(x->refused));
		scols_line_refer_data(line, 5, ms(x->sync_ms));
		scols_line_refer_data(line, 6, ms(x->behind_ms));
		scols_line_refer_data(line, 7, bytes(x->free_bytes));
		scols_line_refer_data(line, 8, mem_fmt("%.0f %%", x->cpu * 100));
	}
	term_table_put(g, out);
}

static size_t count_lines(struct bytes text)
{
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += text.p[i] == '\n';
	return n;
}

/* The newest ones: all but so many. */
static void put_events(const struct top *t, size_t but, struct buf *out)
{
	struct bytes rest = buf_view(&t->events);
	struct events_line e;

	while (events_next(&rest, &e)) {
		if (but > 0)
			but--;
		else if (e.number > 0)
			events_put(&e, out);
		events_line_fini(&e);
	}
}

static void put_head(const struct top *t, struct buf *out)
{
	char *requests = rate(t->requests), *throttled = rate(t->throttled), *failed = rate(t->failed),
	     *p99 = ms(t->ms);
	struct buf when = { 0 };

	timestamp_print(&when, t->us);
	buf_fmt(out, "%.*sZ  %s requests/s, p99 %s, %s throttled, %s failed\n", 19, (const char *)when.p, requests, p99,
	        throttled, failed);
	if (t->away.n > 0)
		buf_fmt(out, "no answer from%.*s\n", BYTES_ARG(t->away));
	buf_fini(&when);
	free(requests);
	free(throttled);
	free(failed);
	free(p99);
}

/*
 * Of n lists with wanted[i] lines, each gets the same share of the room, and what one does not need is left to the
 * others.
 */
static void share(size_t room, const size_t *wanted, size_t *given, size_t n)
{
	size_t left = n, rest = room;
	bool more = true;

	for (size_t i = 0; i < n; i++)
		given[i] = SIZE_MAX;
	while (more && left > 0) {
		size_t each = rest / left;

		more = false;
		for (size_t i = 0; i < n; i++)
			if (given[i] == SIZE_MAX && wanted[i] <= each) {
				given[i] = wanted[i];
				rest -= wanted[i];
				left--;
				more = true;
			}
	}
	for (size_t i = 0; i < n; i++)
		if (given[i] == SIZE_MAX) {
			given[i] = rest / left;
			rest -= given[i];
			left--;
		}
}

void top_show_text(const struct top *t, size_t lines, struct buf *out)
{
	size_t events = count_lines(buf_view(&t->events));
	size_t wanted[] = { t->tables, t->parts, t->nodes, events },
	       given[] = { t->tables, t->parts, t->nodes, events };
	size_t taken = 1 + (t->away.n > 0) + 2 * ((t->tables > 0) + (t->parts > 0) + (t->nodes > 0)) + (events > 0);

	if (lines > 0)
		share(lines > taken ? lines - taken : 0, wanted, given, 4);
	put_head(t, out);
	buf_str(out, given[0] > 0 ? "\n" : "");
	put_tables(t, given[0], out);
	buf_str(out, given[1] > 0 ? "\n" : "");
	put_parts(t, given[1], out);
	buf_str(out, given[2] > 0 ? "\n" : "");
	put_nodes(t, given[2], out);
	buf_str(out, given[3] > 0 ? "\n" : "");
	put_events(t, events - given[3], out);
}
