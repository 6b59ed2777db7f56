/*
 * DescribeContinuousBackups and UpdateContinuousBackups.  The setting is in the table's definition.  ddb-archive reads
 * it there, and knows the window of times to which the table can be restored.  Source: the API reference; the developer
 * guide on point-in-time recovery.
 */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_validate.h"
#include "op/backup/op_recovery.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "op/table/op_table_settings.h"
#include "route/pause.h"

#define SECOND ((uint64_t)1000000)
#define DAY (86400 * SECOND)
#define POLL_MS 20            /* interval for asking whether the first snapshot exists */
#define SNAPSHOT_WAIT_MS 8000 /* UpdateContinuousBackups waits at most this long for it */
#define ANSWER_MS 2000        /* time reserved before the request's deadline */

const uint16_t op_recovery_describe_members[] = { API_TABLE_NAME, API_NO_MEMBER };
const uint16_t op_recovery_update_members[] = { API_TABLE_NAME, API_POINT_IN_TIME | API_REQUIRED, API_NO_MEMBER };

/* --- of a table --------------------------------------------------------------------------------------------------- */

struct bytes op_recovery_table_arn(struct bytes arn)
{
	size_t n = 0;

	for (unsigned slashes = 0; n < arn.n; n++)
		if (arn.p[n] == '/' && ++slashes == 2)
			break;
	return (struct bytes){ arn.p, n };
}

struct gap {
	uint64_t from, to; /* the times between these cannot be restored */
};

/* Find the first gap that ends after `time`.  All before the first period counts as a gap from 0. */
static bool next_gap(const struct op_recovery_window *w, uint64_t time, struct gap *g)
{
	struct value period;

	g->from = 0;
	if (w->earlier.n > 0)
		for (struct item_iter it = item_iter(w->earlier);
		     item_next_value(&it, &period) && period.tag == ITEM_M;) {
			g->to = attr_number(period.body, "From");
			if (g->to > time && g->to > g->from)
				return true;
			g->from = attr_number(period.body, "To");
		}
	g->to = w->floor;
	return g->to > time && g->to > g->from;
}

struct op_recovery_window op_recovery_window(const struct op_table_pitr *r, struct bytes archived, uint64_t now)
{
	struct op_recovery_window w = { .latest = 0 };
	uint64_t oldest = now > r->days * DAY ? now - r->days * DAY : 0;
	struct value earlier;
	struct gap g;

	if (!item_check(archived))
		return w;
	w.floor = attr_number(archived, "Earliest");
	w.latest = attr_number(archived, "Latest");
	if (item_get(archived, BYTES_LIT("Earlier"), &earlier) && earlier.tag == ITEM_L)
		w.earlier = earlier.body;
	w.earliest = r->since > oldest ? r->since : oldest;
	if (next_gap(&w, w.earliest, &g) && g.from <= w.earliest)
		w.earliest = g.to;
	return w.earliest <= w.latest ? w : (struct op_recovery_window){ .latest = 0 };
}

uint64_t op_recovery_time(const struct op_recovery_window *w, uint64_t asked)
{
	uint64_t next = asked; /* the first restorable time from then on */
	struct gap g;

	if (asked < w->earliest)
		next = w->earliest;
	else if (next_gap(w, asked, &g) && g.from < asked)
		next = g.to;
	return asked >= next / SECOND * SECOND ? next : asked;
}

bool op_recovery_in_gap(const struct op_recovery_window *w, uint64_t first, uint64_t last, struct buf *why)
{
	struct gap g;

	if (!next_gap(w, first, &g) || g.from >= last)
		return false;
	buf_str(why, "The table's archive has a gap between ");
	timestamp_print(why, g.from);
	buf_str(why, " and ");
	timestamp_print(why, g.to);
	buf_str(why, ". The times before and after it are available");
	return true;
}

void op_recovery_ask(struct api_req *q, struct bytes definition, const char *first,
                     void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct item_build *b = &q->item;

	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Table", attr_number(definition, "Id"));
	if (first != NULL)
		attr_put_str(b, "First", first);
	item_build_close(b);
	api_archive(q, admin_window(attr_string(definition, "TableName"), item_build_view(b)), done);
}

bool op_recovery_table(struct api_req *q, struct bytes name, enum result result, const struct msg_admin_done *m)
{
	if (result != RESULT_NO_TABLE)
		return op_table_definition_ok(q, result, m);
	api_refuse(q, RESULT_NO_SUCH_TABLE, "Table not found: %.*s", BYTES_ARG(name));
	return false;
}

bool op_recovery_require(struct api_req *q, struct bytes name, struct bytes definition)
{
	if (op_table_settings_pitr(definition).enabled)
		return true;
	api_refuse(q, RESULT_NO_RECOVERY, "Point in time recovery is not enabled for table '%.*s'", BYTES_ARG(name));
	return false;
}

/* --- describe ----------------------------------------------------------------------------------------------------- */

/* DynamoDB has no gaps, and no such member. */
static void write_gaps(struct json_write *w, const struct op_recovery_window *window)
{
	struct gap g;

	if (!next_gap(window, window->earliest, &g))
		return;
	json_put_array(w, "Gaps");
	do {
		json_write_object(w);
		api_answer_time(w, "FromDateTime", g.from);
		api_answer_time(w, "ToDateTime", g.to);
		json_write_object_end(w);
	} while (next_gap(window, g.to, &g));
	json_write_array_end(w);
}

static void answer_recovery(struct api_req *q, const struct op_table_pitr *r, const struct op_recovery_window *window)
{
	struct json_write *w = api_begin(q);

	json_put_object(w, "ContinuousBackupsDescription");
	json_put_str(w, "ContinuousBackupsStatus", "ENABLED");
	json_put_object(w, "PointInTimeRecoveryDescription");
	json_put_str(w, "PointInTimeRecoveryStatus", r->enabled ? "ENABLED" : "DISABLED");
	if (r->enabled)
		json_put_u64(w, "RecoveryPeriodInDays", r->days);
	if (window != NULL) {
		api_answer_time(w, "EarliestRestorableDateTime", window->earliest);
		api_answer_time(w, "LatestRestorableDateTime", window->latest);
		write_gaps(w, window);
	}
	json_write_object_end(w);
	json_write_object_end(w);
	api_end(q);
}

/*
 * The times are left out while nothing is archived or ddb-archive does not answer, so every time that is shown can be
 * restored.
 */
static void answer_with_window(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_table_pitr r = op_table_settings_pitr(buf_view(&op_table_spec_of(q)->old));
	struct op_recovery_window w = op_recovery_window(&r, m->body, clock_wall_us());

	answer_recovery(q, &r, result == RESULT_OK && w.latest > 0 ? &w : NULL);
}

static void fetch_window(struct api_req *q, struct bytes definition, const char *first,
                         void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct op_table_pitr r = op_table_settings_pitr(definition);

	if (!r.enabled) {
		answer_recovery(q, &r, NULL);
		return;
	}
	buf_clear(&op_table_spec_of(q)->old);
	buf_bytes(&op_table_spec_of(q)->old, definition);
	op_recovery_ask(q, definition, first, done);
}

static void describe_pitr(struct api_req *q, struct bytes definition)
{
	fetch_window(q, definition, NULL, answer_with_window);
}

static void on_recovery_table(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (op_recovery_table(q, q->m[API_TABLE_NAME].s, result, m))
		describe_pitr(q, m->body);
}

void op_recovery_describe(struct api_req *q)
{
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_recovery_table);
}

/* --- update ------------------------------------------------------------------------------------------------------- */

void op_recovery_validate(struct api_req *q)
{
	static const char where[] = "pointInTimeRecoverySpecification.recoveryPeriodInDays";
	const struct op_table_spec *s = op_table_spec_of(q);
	int64_t n = s->recovery_days.v;
	char days[32];

	if (!q->m[API_POINT_IN_TIME].given)
		return;
	snprintf(days, sizeof days, "%lld", (long long)n);
	if (!s->recovery_given)
		api_constraint(q, "pointInTimeRecoverySpecification.pointInTimeRecoveryEnabled", BYTES_NONE,
		               "Member must not be null");
	if (s->recovery_days.given && n < 1)
		api_constraint(q, where, bytes_str(days), "Member must have value greater than or equal to 1");
	if (s->recovery_days.given && n > OP_RECOVERY_DAYS_MAX)
		api_constraint(q, where, bytes_str(days), "Member must have value less than or equal to 35");
}

static enum result change_definition(struct api_req *q, struct bytes definition)
{
	const struct op_table_spec *s = op_table_spec_of(q);
	struct op_table_pitr old = op_table_settings_pitr(definition);
	struct item_build *b = &q->item;

	op_table_settings_begin(b, definition);
	attr_put_open(b, "Recovery", ITEM_M);
	attr_put_bool(b, "Enabled", s->recovery);
	if (s->recovery) {
		attr_put_u64(b, "Days", s->recovery_days.given ? (uint64_t)s->recovery_days.v : OP_RECOVERY_DAYS_MAX);
		attr_put_u64(b, "Since", (old.enabled ? old.since : clock_wall_us()) / 1000);
	}
	item_build_close(b);
	item_build_close(b);
	return RESULT_OK;
}

static void poll_window(void *arg);

/* Archiving begins with a snapshot.  Wait for it, but not beyond wait_until_ms: a large table takes longer. */
static void on_window_polled(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_table_spec *s = op_table_spec_of(q);
	struct op_table_pitr r = op_table_settings_pitr(buf_view(&s->old));

	if (result == RESULT_OK && op_recovery_window(&r, m->body, clock_wall_us()).latest == 0 &&
	    clock_ms() < s->wait_until_ms)
		pause_for(q->r->loop, POLL_MS, poll_window, q);
	else
		answer_with_window(q, result, m);
}

static void poll_window(void *arg)
{
	op_recovery_ask(arg, buf_view(&op_table_spec_of(arg)->old), NULL, on_window_polled);
}

static void await_first_snapshot(struct api_req *q, struct bytes definition)
{
	uint64_t until_ms = clock_ms() + SNAPSHOT_WAIT_MS;

	op_table_spec_of(q)->wait_until_ms = until_ms + ANSWER_MS < q->deadline_ms ? until_ms
	                                                                           : q->deadline_ms - ANSWER_MS;
	fetch_window(q, definition, "push", on_window_polled);
}

/* If nothing can archive the table, enabling PITR must fail now, and not on the day when a restore is needed. */
static void on_archive_probed(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK)
		op_table_edit(q, q->m[API_TABLE_NAME].s, change_definition, await_first_snapshot);
	else
		api_fail(q, result, m->text);
}

/* Recovery is off whatever ddb-archive answers. */
static void on_last_push_asked(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	(void)result, (void)m;
	answer_recovery(q, &(struct op_table_pitr){ .enabled = false }, NULL);
}

/* The archive gets the writes up to now, and the definition that says why it gets no later ones. */
static void ask_for_last_push(struct api_req *q, struct bytes definition)
{
	op_recovery_ask(q, definition, "push", on_last_push_asked);
}

static void update_pitr(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes name = q->m[API_TABLE_NAME].s;

	if (!op_recovery_table(q, name, result, m))
		return;
	if (table_status_of(m->body) == TABLE_CREATING)
		api_refuse(q, RESULT_NO_BACKUPS, "Backups are being enabled for the table: %.*s. Please retry later",
		           BYTES_ARG(name));
	else if (op_table_spec_of(q)->recovery)
		op_recovery_ask(q, m->body, "probe", on_archive_probed);
	else
		op_table_edit(q, name, change_definition,
		              op_table_settings_pitr(m->body).enabled ? ask_for_last_push : describe_pitr);
}

void op_recovery_update(struct api_req *q)
{
	const struct op_table_spec *s = op_table_spec_of(q);

	if (!s->recovery && s->recovery_days.given)
		api_refuse(
			q, RESULT_INVALID,
			"Invalid Request: Cannot specify RecoveryPeriodInDays when disabling point-in-time recovery.");
	else
		api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), update_pitr);
}
