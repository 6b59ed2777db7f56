#include "events/events.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/timestamp.h"
#include "base/version.h"
#include "catalogue/attrs.h"
#include "catalogue/catalogue.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "data/attr.h"
#include "env/reply.h"
#include "json/json_member.h"
#include "proto/format_level.h"
#include "proto/msg_compat.h"

#define MERGE_MS 500         /* events for which no client waits are collected for this long */
#define RETRY_MS 100         /* after a write has failed */
#define WRITE_EVENTS 50      /* of one write */
#define WAITING_MAX 1000     /* further events are dropped while this many wait for the catalogue */
#define NAMED_MAX 100        /* partitions or tables of one event, in JSON */
#define SAID_MAX 5           /* and in its text */
#define TOLD_MAX 4096        /* bytes of a text from a client */
#define LOSS_US 86400000000u /* for how long the report has a loss */
#define BY_MAX 512
#define ANSWER_BYTES ((size_t)256 << 10)

struct waiting {
	struct waiting *next;
	uint64_t us;
	uint64_t before_it; /* so many events were recorded earlier */
	const char *kind, *lost;
	char *node, *before, *behind, *by, *version; /* node, by and version may be NULL */
	char *table, *region;                        /* of a replica, or NULL */
	enum catalogue_trouble trouble;
	enum events_of of;
	char *named[NAMED_MAX];
	size_t n; /* partitions or tables; the first NAMED_MAX have their names here */
};

struct events {
	char *line[EVENTS_MAX];    /* JSON; [number % EVENTS_MAX] */
	bool is_loss[EVENTS_MAX];  /* of each line */
	char *version[EVENTS_MAX]; /* this and the next: of the rows as they were loaded */
	uint8_t trouble[EVENTS_MAX];
	uint64_t last; /* the highest number */
	struct waiting *first, **end;
	size_t waiting;
	size_t writing; /* how many of the first ones are on their way to the catalogue */
	uint64_t epoch; /* in which they were recorded */
	uint64_t writing_epoch;
	uint64_t write_at, retry_at;
};

void events_open(struct autoadmin *a)
{
	a->events = mem_new(sizeof *a->events);
	a->events->end = &a->events->first;
}

static void drop_first(struct autoadmin *a)
{
	struct events *v = a->events;
	struct waiting *w = v->first;

	v->first = w->next;
	if (v->first == NULL)
		v->end = &v->first;
	v->waiting--;
	a->replies->written = v->first != NULL ? v->first->before_it : a->replies->recorded;
	for (size_t i = 0; i < w->n && i < NAMED_MAX; i++)
		free(w->named[i]);
	free(w->node);
	free(w->before);
	free(w->behind);
	free(w->by);
	free(w->version);
	free(w->table);
	free(w->region);
	free(w);
}

void events_clear(struct autoadmin *a)
{
	struct events *v = a->events;

	for (size_t i = 0; i < EVENTS_MAX; i++) {
		free(v->line[i]);
		free(v->version[i]);
		v->line[i] = v->version[i] = NULL;
		v->is_loss[i] = false;
	}
	v->last = 0;
}

void events_free(struct autoadmin *a)
{
	events_clear(a);
	while (a->events->first != NULL)
		drop_first(a);
	free(a->events);
	a->events = NULL;
}

/* --- recording ---------------------------------------------------------------------------------------------------- */

static bool same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool names_table(const struct waiting *w, struct bytes table)
{
	return bytes_among(table, (const char *const *)w->named, w->n < NAMED_MAX ? w->n : NAMED_MAX);
}

/* An event of the same kind that has not been sent yet.  The events of one table keep their order. */
static struct waiting *find_mergeable(struct events *v, const struct event *e)
{
	struct waiting *found = NULL;
	size_t i = 0;

	for (struct waiting *w = v->first; w != NULL && e->of != EVENTS_OF_NOTHING; w = w->next) {
		if (i++ < v->writing || w->of != e->of)
			continue;
		if (e->of == EVENTS_OF_TABLES && names_table(w, e->table))
			found = NULL;
		else if (found == NULL && same_text(w->kind, e->kind) && same_text(w->node, e->node) &&
		         same_text(w->before, e->before) && same_text(w->behind, e->behind) && same_text(w->by, e->by))
			found = w;
	}
	return found;
}

static void add_name(struct waiting *w, const struct event *e)
{
	if (w->n < NAMED_MAX)
		w->named[w->n] = e->of == EVENTS_OF_TABLES ? mem_copy(e->table.p, e->table.n)
		                                           : mem_fmt("%llu", (unsigned long long)e->partition);
	w->n++;
}

void events_add(struct autoadmin *a, const struct event *e)
{
	struct events *v = a->events;
	struct waiting *w;

	if (!a->lease->held || !a->lease->loaded || (e->of == EVENTS_OF_TABLES && state_is_hidden(e->table)))
		return;
	w = find_mergeable(v, e);
	if (w == NULL && v->waiting < WAITING_MAX) {
		w = mem_new(sizeof *w);
		*w = (struct waiting){ .us = a->env.wall_us(a->env.ctx),
			               .before_it = a->replies->recorded,
			               .kind = e->kind,
			               .lost = e->lost,
			               .node = mem_str_or_null(e->node),
			               .by = mem_str_or_null(e->by),
			               .table = e->region.n > 0 ? mem_copy(e->table.p, e->table.n) : NULL,
			               .region = e->region.n > 0 ? mem_copy(e->region.p, e->region.n) : NULL,
			               .version = mem_str_or_null(e->version),
			               .trouble = e->trouble,
			               .of = e->of,
			               .before = mem_str(e->before),
			               .behind = mem_str(e->behind != NULL ? e->behind : "") };
		if (v->first == NULL)
			v->write_at = a->now + MERGE_MS;
		*v->end = w;
		v->end = &w->next;
		v->waiting++;
	}
	if (w != NULL && e->of != EVENTS_OF_NOTHING)
		add_name(w, e);
	a->replies->recorded++;
	a->replies->recorded_at = a->now;
}

static char *copy_by(struct bytes by)
{
	return by.n > 0 && by.n <= BY_MAX && bytes_utf8(by) ? mem_copy(by.p, by.n) : NULL;
}

char *events_by(const struct msg_admin *m)
{
	return copy_by(m->by);
}

char *events_restored_by(struct bytes definition)
{
	return copy_by(attr_body(attr_body(definition, "Restore", ITEM_M), "By", ITEM_B));
}

void events_changed(struct autoadmin *a, const struct table *old, const struct table *new, const char *by)
{
	char *what = difference_describe(DIFFERENCE_OF_TABLE, old->definition, new->definition);
	char *behind = what != NULL ? mem_fmt(": %s", what) : NULL;

	if (by != NULL)
		events_add(a, &(struct event){ "table", .of = EVENTS_OF_TABLES, .table = old->name,
		                               .before = "changed: ", .by = by });
	if (what != NULL)
		events_add(a, &(struct event){ "change", .of = EVENTS_OF_TABLES, .table = old->name, .before = "",
		                               .behind = behind });
	free(behind);
	free(what);
}

void events_difference(struct autoadmin *a, struct bytes subject, enum difference_of of, struct bytes old,
                       struct bytes new)
{
	char *what = difference_describe(of, old, new);

	if (what != NULL)
		events_say(a, "change", NULL, "%.*s: %s", BYTES_ARG(subject), what);
	free(what);
}

void events_say(struct autoadmin *a, const char *kind, const char *node, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	events_add(a, &(struct event){ .kind = kind, .node = node, .before = text });
	free(text);
}

/* --- as JSON ------------------------------------------------------------------------------------------------------ */

/* "partition 5", or "12 partitions (2, 3, 5, 7, 11, ...)" */
static void put_named(const struct waiting *w, struct buf *text)
{
	const char *what = w->of == EVENTS_OF_TABLES ? "table" : "partition";

	if (w->of == EVENTS_OF_NOTHING)
		return;
	if (w->n == 1) {
		buf_fmt(text, "%s %s", what, w->named[0]);
		return;
	}
	buf_fmt(text, "%zu %ss (", w->n, what);
	for (size_t i = 0; i < w->n && i < SAID_MAX; i++)
		buf_fmt(text, "%s%s", i > 0 ? ", " : "", w->named[i]);
	buf_str(text, w->n > SAID_MAX ? ", ...)" : ")");
}

static void put_line(const struct waiting *w, uint64_t number, struct buf *line)
{
	struct json_write j = { .b = line };
	struct buf text = { 0 }, when = { 0 };

	timestamp_print(&when, w->us);
	buf_str(&text, w->before);
	put_named(w, &text);
	buf_str(&text, w->behind);
	json_write_object(&j);
	json_put_string(&j, "time", buf_view(&when));
	json_put_u64(&j, "number", number);
	json_put_str(&j, "kind", w->kind);
	json_put_optional(&j, "node", w->node);
	if (w->of != EVENTS_OF_NOTHING) {
		json_put_array(&j, w->of == EVENTS_OF_TABLES ? "tables" : "partitions");
		for (size_t i = 0; i < w->n && i < NAMED_MAX; i++)
			if (w->of == EVENTS_OF_TABLES)
				json_write_str(&j, w->named[i]);
			else
				json_write_number(&j, bytes_str(w->named[i]));
		json_write_array_end(&j);
	}
	json_put_string(&j, "text", buf_view(&text));
	if (w->region != NULL) {
		json_put_str(&j, "table", w->table);
		json_put_str(&j, "region", w->region);
	}
	json_put_optional(&j, "lost", w->lost);
	json_put_optional(&j, "by", w->by);
	json_write_object_end(&j);
	buf_fini(&text);
	buf_fini(&when);
}

/* --- the catalogue ------------------------------------------------------------------------------------------------ */

static void keep_line(struct events *v, uint64_t number, struct bytes line)
{
	char **at = &v->line[number % EVENTS_MAX];
	struct bytes lost;

	free(*at);
	*at = mem_copy(line.p, line.n);
	if (number > v->last)
		v->last = number;
	v->is_loss[number % EVENTS_MAX] = json_member(line, "lost", &lost);
}

bool events_load(struct autoadmin *a, struct bytes row)
{
	struct bytes version = attr_string(row, "version");
	uint64_t number, trouble;
	struct value v;

	if (!catalogue_u64(row, "number", &number) || !item_get(row, BYTES_LIT("event"), &v) || v.tag != ITEM_S)
		return false;
	keep_line(a->events, number, v.body);
	if (!catalogue_u64(row, "trouble", &trouble)) {
		trouble = msg_compat_event_trouble(v.body);
		version = msg_compat_event_version(v.body);
	}
	free(a->events->version[number % EVENTS_MAX]);
	a->events->version[number % EVENTS_MAX] = version.n > 0 ? mem_copy(version.p, version.n) : NULL;
	a->events->trouble[number % EVENTS_MAX] = (uint8_t)trouble;
	return true;
}

static void recall_row(struct autoadmin *a, size_t at, void (*recall)(struct autoadmin *a, const struct event *e))
{
	const struct events *v = a->events;
	struct bytes line = bytes_str(v->line[at]);
	char *kind = json_member_text(line, "kind"), *node = json_member_text(line, "node");
	char *text = json_member_text(line, "text");
	const struct event e = { kind, node, .before = text, .version = v->version[at], .trouble = v->trouble[at] };

	if (kind != NULL && text != NULL)
		recall(a, &e);
	free(kind);
	free(node);
	free(text);
}

void events_loaded(struct autoadmin *a, void (*recall)(struct autoadmin *a, const struct event *e))
{
	struct events *v = a->events;

	/* If another autoadmin was active meanwhile, it has recorded the same events. */
	while (v->first != NULL && v->writing == 0 && a->lease->epoch != v->epoch + 1)
		drop_first(a);
	v->epoch = a->lease->epoch;
	for (uint64_t n = v->last > EVENTS_MAX ? v->last - EVENTS_MAX + 1 : 1; n <= v->last; n++)
		if (v->line[n % EVENTS_MAX] != NULL)
			recall_row(a, n % EVENTS_MAX, recall);
	events_say(a, "control", NULL, "ddb-autoadmin %s is active, in epoch %llu", version_text,
	           (unsigned long long)a->lease->epoch);
}

/* After a write with an unknown outcome the events are written again, to the same rows. */
static void on_events_written(void *arg, enum result r)
{
	struct autoadmin *a = arg;
	struct events *v = a->events;
	size_t n = v->writing;
	struct buf line = { 0 };

	v->writing = 0;
	v->write_at = a->now + MERGE_MS;
	v->retry_at = r == RESULT_OK ? 0 : a->now + RETRY_MS;
	for (; r == RESULT_OK && n > 0; n--) {
		/* else they are read with the catalogue */
		if (a->lease->loaded && lease_is_held(a, v->writing_epoch)) {
			buf_clear(&line);
			put_line(v->first, v->last + 1, &line);
			keep_line(v, v->last + 1, buf_view(&line));
		}
		drop_first(a);
	}
	buf_fini(&line);
}

void events_tick(struct autoadmin *a, unsigned format_level)
{
	struct events *v = a->events;
	struct buf line = { 0 };
	struct catalogue_write w;

	if (!lease_active(a) || v->first == NULL || v->writing > 0 || a->now < v->write_at || a->now < v->retry_at)
		return;
	v->writing_epoch = a->lease->epoch;
	lease_begin_write(a, &w);
	for (struct waiting *e = v->first; e != NULL && v->writing < WRITE_EVENTS; e = e->next) {
		v->writing++;
		buf_clear(&line);
		put_line(e, v->last + v->writing, &line);
		catalogue_rows_event(&a->build, v->last + v->writing, buf_view(&line));
		if (format_level >= FORMAT_LEVEL_EVENT_FIELDS) {
			attr_put_u64(&a->build, "trouble", e->trouble);
			if (e->version != NULL)
				attr_put_s(&a->build, "version", bytes_str(e->version));
		}
		catalogue_put(a, &w, NULL);
	}
	buf_fini(&line);
	lease_commit(a, &w, on_events_written, a);
}

bool events_flush(struct autoadmin *a, unsigned format_level)
{
	a->events->write_at = 0;
	events_tick(a, format_level);
	return lease_active(a) && a->events->first != NULL;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

bool events_print(const struct autoadmin *a, uint64_t after, uint64_t most, struct buf *lines)
{
	const struct events *v = a->events;
	uint64_t n = after + 1;

	if (most == 0 || most > EVENTS_MAX)
		most = EVENTS_MAX;
	if (v->last >= most && n <= v->last - most)
		n = v->last - most + 1;
	for (; n <= v->last && lines->n < ANSWER_BYTES; n++)
		if (v->line[n % EVENTS_MAX] != NULL) {
			buf_str(lines, v->line[n % EVENTS_MAX]);
			buf_str(lines, "\n");
		}
	return n <= v->last;
}

size_t events_losses(const struct autoadmin *a, const char **newest)
{
	const struct events *v = a->events;
	uint64_t now_us = a->env.wall_us(a->env.ctx);
	struct buf since = { 0 };
	size_t count = 0;

	timestamp_print(&since, now_us > LOSS_US ? now_us - LOSS_US : 0);
	for (uint64_t n = v->last > EVENTS_MAX ? v->last - EVENTS_MAX + 1 : 1; n <= v->last; n++) {
		const char *line = v->line[n % EVENTS_MAX];
		char *time = v->is_loss[n % EVENTS_MAX] ? json_member_text(bytes_str(line), "time") : NULL;

		if (time != NULL && bytes_cmp(bytes_str(time), buf_view(&since)) >= 0) {
			*newest = line;
			count++;
		}
		free(time);
	}
	buf_fini(&since);
	return count;
}

static void send_events(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes ask)
{
	struct buf lines = { 0 };
	struct msg_events_ask q;
	bool more;

	if (!lease_active(a)) {
		reply_result(a, conn, rid, RESULT_NOT_READY, NULL);
		return;
	}
	msg_get_events_ask(ask, &q, MSG_VERSION);
	more = events_print(a, q.after, q.newest, &lines);
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&lines), more);
	buf_fini(&lines);
}

/*
 * A command may have polled for a state that autoadmin has reached by itself, such as the end of a drain.  The events
 * of that state must be visible, too.  They have no numbers until they are written, so the reader waits for that.
 */
void events_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                    const struct msg_events_ask *q)
{
	if (q->after == UINT64_MAX)
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	else
		reply_after_events(a, conn, rid, m->body, send_events);
}

void events_record_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	enum admin_verb verb = admin_find(m->verb);
	char *text = mem_copy(m->body.p, m->body.n);
	const struct event e = { .kind = verb == ADMIN_bulk_event      ? "bulk"
		                         : verb == ADMIN_restore_event ? "restore"
		                         : verb == ADMIN_change_event  ? "change"
		                                                       : "deploy",
		                 .before = text,
		                 .lost = bytes_is(m->name, ADMIN_LOSS) ? "items" : NULL };
	bool good = m->body.n > 0 && m->body.n <= TOLD_MAX && bytes_utf8(m->body);

	if (good)
		events_add(a, &e);
	reply_result(a, conn, rid, good ? RESULT_OK : RESULT_INVALID, good ? NULL : "no text");
	free(text);
}
