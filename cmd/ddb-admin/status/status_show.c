#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/out.h"
#include "cli/figure.h"
#include "cli/report.h"
#include "encrypt/census/encrypt_show.h"
#include "json/json.h"
#include "status/status.h"

#define COLUMNS_MAX 32
#define CELL_MAX 4096

static bool takes_any_key(const struct status *s)
{
	for (size_t i = 0; i < s->processes_n; i++)
		if (s->processes[i].told.any_key)
			return true;
	return false;
}

/* --- for machines */

static const char *const absences[] = {
	[STATUS_DOWN] = "down",
	[STATUS_HANGS] = "hangs",
	[STATUS_UNREACHABLE] = "unreachable",
	[STATUS_FOREIGN] = "foreign",
};

static void write_regions(const struct status *s, struct json_write *w)
{
	json_put_array(w, "regions");
	for (const struct status_region *r = s->regions; r < s->regions + s->regions_n; r++) {
		json_write_object(w);
		json_put_str(w, "region", r->name);
		json_put_str(w, "state", r->state);
		json_put_optional(w, "endpoint", r->endpoint);
		json_put_str(w, "home", r->home);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void write_verdict(const struct status *s, struct json_write *w)
{
	struct buf line = { 0 };

	status_verdict(s, &line);
	json_put_string(w, "verdict", buf_view(&line));
	buf_fini(&line);
}

void status_show_json(const struct status *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "home", s->home);
	json_write_name(&w, "endpoint");
	if (s->endpoint != NULL)
		json_write_str(&w, s->endpoint);
	else
		json_write_null(&w);
	json_put_bool(&w, "any_key", takes_any_key(s));
	json_put_bool(&w, "in_memory", s->in_memory);
	json_write_name(&w, "supervisor");
	if (s->supervisor != 0)
		json_write_u64(&w, (uint64_t)s->supervisor);
	else
		json_write_null(&w);
	json_put_array(&w, "processes");
	for (size_t i = 0; i < s->processes_n; i++) {
		const struct status_process *p = &s->processes[i];

		json_write_object(&w);
		json_put_str(&w, "name", p->name);
		json_put_bool(&w, "up", p->up);
		if (p->up) {
			json_put_double(&w, "cpu_seconds", (double)p->told.cpu_us / 1e6, 3);
			json_put_u64(&w, "resident_bytes", p->told.resident_bytes);
			json_put_double(&w, "started", (double)p->told.started_us / 1e6, 2);
			if (p->told.faults)
				json_put_bool(&w, "faults_armed", true);
			if (p->told.disk_low.n > 0) {
				json_put_string(&w, "disk_low", p->told.disk_low);
				json_put_u64(&w, "disk_free_bytes", p->told.disk_free_bytes);
			}
			json_put_optional(&w, "version", p->version);
		} else {
			json_put_str(&w, "state", absences[p->absence]);
		}
		if (p->runs_on != NULL)
			json_put_str(&w, "host", p->runs_on->name);
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_put_array(&w, "troubles");
	for (size_t i = 0; i < s->findings_n; i++) {
		if (s->findings[i].kind == NULL)
			continue;
		json_write_object(&w);
		json_put_str(&w, "kind", s->findings[i].kind);
		json_put_str(&w, "text", s->findings[i].text);
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_write_name(&w, "cluster");
	if (s->state.json.n > 0)
		json_write_raw(&w, buf_view(&s->state.json));
	else
		json_write_null(&w);
	if (s->regions_n > 0)
		write_regions(s, &w);
	if (s->census.regions > 0) {
		json_write_name(&w, "encryption");
		encrypt_show_json(&s->census, &s->source.keys, &w);
	}
	if (!status_verdict_is_healthy(s))
		write_verdict(s, &w);
	status_overview_json(s, &w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

/* --- for people */

/* A line between the tables. */
static void put_line(struct buf *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void put_line(struct buf *out, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	out_text(out, bytes_str(text));
	buf_str(out, "\n");
	free(text);
}

static void show_processes(const struct status *s, double now_s, struct buf *out)
{
	struct report r;

	report_begin(&r, false);
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		const char *state = p->up ? "up" : p->absence == STATUS_UNREACHABLE ? "down" : absences[p->absence];

		REPORT_ROW(&r, { "process", .text = p->name, .colour = p->up ? NULL : "red" },
		           { "state", .text = state },
		           { "cpu", REPORT_DIGITS, .text = report_fmt(&r, "%.1fs", (double)p->told.cpu_us / 1e6),
		             .absent = !p->up },
		           { "memory", REPORT_DIGITS,
		             .text = report_fmt(&r, "%.1fM", (double)p->told.resident_bytes / (1 << 20)),
		             .absent = !p->up },
		           { "age", REPORT_DIGITS,
		             .text = figure_seconds((uint64_t)MAX(now_s - (double)p->told.started_us / 1e6, 0)).text,
		             .absent = p->told.started_us == 0 },
		           { "version", .text = p->version, .absent = p->version == NULL });
	}
	report_end_in(&r, out);
}

static void show_regions(const struct status *s, struct buf *out)
{
	struct report table;

	buf_str(out, "\nother regions of this home\n");
	report_begin(&table, false);
	for (const struct status_region *r = s->regions; r < s->regions + s->regions_n; r++)
		REPORT_ROW(&table, { "region", .text = r->name, .colour = r->endpoint != NULL ? NULL : "red" },
		           { "state", .text = r->state },
		           { "endpoint", .text = r->endpoint, .none = r->endpoint == NULL },
		           { "home", .text = r->home });
	report_end_in(&table, out);
}

/* --- counting replicas */

struct counts {
	size_t items;                       /* of the list itself */
	size_t replicas, up, leaders, logs; /* objects in it, at any depth, that have a role */
};

static void count_replicas(struct json_read *r, struct counts *c)
{
	bool up = false, role = false, leader = false, log = false;

	if (r->token == JSON_ARRAY) {
		while (json_read_next(r) != JSON_ARRAY_END && r->token != JSON_ERROR)
			count_replicas(r, c);
	} else if (r->token == JSON_OBJECT) {
		while (json_read_next(r) == JSON_KEY) {
			bool is_up = bytes_is(r->str, "up"), is_role = bytes_is(r->str, "role");

			json_read_next(r);
			up |= is_up && r->token == JSON_TRUE;
			role |= is_role && r->token == JSON_STRING;
			leader |= is_role && r->token == JSON_STRING && bytes_is(r->str, "leader");
			log |= is_role && r->token == JSON_STRING && bytes_is(r->str, "log");
			count_replicas(r, c);
		}
		c->replicas += role;
		c->up += role && up;
		c->leaders += role && up && leader;
		c->logs += log;
	}
}

static struct counts count_list(struct bytes raw)
{
	struct counts c = { 0 };
	struct json_read r;

	json_read_init(&r, raw, CLUSTER_STATE_DEPTH_MAX);
	if (json_read_next(&r) == JSON_ARRAY) {
		while (json_read_next(&r) != JSON_ARRAY_END && r.token != JSON_ERROR) {
			c.items++;
			count_replicas(&r, &c);
		}
	}
	json_read_fini(&r);
	return c;
}

/* --- autoadmin's JSON as tables.  This needs no names of members, so it shows those of any version. */

static char *scalar_text(const struct json_read *r)
{
	switch (r->token) {
	case JSON_STRING:
	case JSON_NUMBER:
		return r->str.n <= CELL_MAX ? mem_copy(r->str.p, r->str.n) : mem_str("...");
	case JSON_TRUE:
		return mem_str("yes");
	case JSON_FALSE:
		return mem_str("no");
	default:
		return mem_str("-");
	}
}

struct row {
	struct report *table;
	struct report_value v[COLUMNS_MAX];
	size_t n;
};

/* Takes ownership of text.  Of two cells with one name, the first counts. */
static void add_cell(struct row *row, struct bytes name, bool number, char *text)
{
	report_keep(row->table, text);
	for (size_t i = 0; i < row->n; i++)
		if (bytes_is(name, row->v[i].name))
			return;
	if (row->n < COLUMNS_MAX)
		row->v[row->n++] = (struct report_value){ .name = report_keep(row->table, mem_copy(name.p, name.n)),
			                                  .form = number ? REPORT_DIGITS : REPORT_TEXT,
			                                  .text = text };
}

/* Show the object at r->token as a row.  For a list in it, show the number of its elements. */
static void show_row(struct report *table, struct json_read *r)
{
	struct row row = { .table = table };

	while (json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str, raw;

		json_read_next(r);
		if (r->token == JSON_ARRAY && json_read_raw(r, &raw)) {
			struct counts n = count_list(raw);

			add_cell(&row, name, true, mem_fmt("%zu", n.items));
			add_cell(&row, BYTES_LIT("leaders"), true, mem_fmt("%zu", n.leaders));
			add_cell(&row, BYTES_LIT("replicas_up"), true, mem_fmt("%zu/%zu", n.up, n.replicas));
			if (n.logs > 0)
				add_cell(&row, BYTES_LIT("log_replicas"), true, mem_fmt("%zu", n.logs));
		} else if (r->token == JSON_OBJECT) {
			json_read_skip(r);
		} else {
			add_cell(&row, name, r->token == JSON_NUMBER, scalar_text(r));
		}
	}
	report_row(table, row.v, row.n);
}

/* r->token is the array. */
static void show_list(struct json_read *r, const char *title, struct buf *out)
{
	struct report table;
	size_t rows = 0;

	report_begin(&table, false);
	while (json_read_next(r) != JSON_ARRAY_END && r->token != JSON_ERROR) {
		if (r->token == JSON_OBJECT) {
			show_row(&table, r);
			rows++;
		} else {
			json_read_skip(r);
		}
	}
	buf_str(out, "\n");
	put_line(out, "%s%s", title, rows == 0 ? ": none" : "");
	report_end_in(&table, out);
}

/* Members that are not shown.  If they mean something unusual, a message says so. */
static bool is_omitted(const char *name)
{
	return strcmp(name, "active") == 0 || strcmp(name, "epoch") == 0 || strcmp(name, "troubles") == 0 ||
	       strcmp(name, "balancing") == 0 || strcmp(name, "policy_mode") == 0 ||
	       strcmp(name, "stalled_drains") == 0 || strcmp(name, "lost_nodes") == 0 ||
	       strcmp(name, "deleted_tables") == 0 || strcmp(name, "archive_note") == 0 ||
	       strcmp(name, "last_loss tables") == 0;
}

/* r->token is the object. */
static void show_object(struct json_read *r, const char *title, struct buf *out)
{
	bool after_table = false; /* a line that follows must not look like one of its rows */

	while (json_read_next(r) == JSON_KEY) {
		char *name = mem_fmt("%s%s%.*s", title, title[0] != '\0' ? " " : "", BYTES_ARG(r->str));

		switch (json_read_next(r)) {
		case JSON_ARRAY:
			if (is_omitted(name))
				json_read_skip(r);
			else
				show_list(r, name, out);
			after_table = true;
			break;
		case JSON_OBJECT:
			show_object(r, name, out);
			break;
		default: {
			char *text = scalar_text(r);

			if (title[0] == '\0' && !is_omitted(name)) {
				buf_str(out, after_table ? "\n" : "");
				put_line(out, "%s: %s", name, text);
				after_table = false;
			}
			free(text);
		}
		}
		free(name);
	}
}

static void show_report(struct bytes report, struct buf *out)
{
	struct json_read r;

	json_read_init(&r, report, CLUSTER_STATE_DEPTH_MAX);
	buf_str(out, "\n");
	if (json_read_next(&r) == JSON_OBJECT)
		show_object(&r, "", out);
	json_read_fini(&r);
}

void status_show_endpoint(const struct status *s, struct buf *out)
{
	if (s->endpoint != NULL)
		buf_fmt(out, "%s, %s%shome %s", s->endpoint, takes_any_key(s) ? "any key and region (--any-key), " : "",
		        s->in_memory ? "nothing is synced or kept (--in-memory), " : "", s->home);
	else
		buf_fmt(out, "not ready, home %s", s->home);
}

void status_show_text(const struct status *s, double now_s, struct buf *out)
{
	buf_str(out, "\n");
	show_processes(s, now_s, out);
	if (s->state.json.n > 0 && s->state.active)
		show_report(buf_view(&s->state.json), out);
	else if (s->state.json.n > 0) /* a standby has not read the catalogue */
		buf_str(out, "\ntables: unknown until an autoadmin is active\n");
	if (s->regions_n > 0)
		show_regions(s, out);
	if (s->census.regions > 0) {
		buf_str(out, "\n");
		encrypt_show_text(&s->census, &s->source.keys, out);
	}
}
