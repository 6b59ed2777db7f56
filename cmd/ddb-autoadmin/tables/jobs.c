#include "tables/jobs.h"

#include <stdlib.h>

#include "calls/trouble.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/troubles.h"
#include "tables/deletion.h"
#include "tables/tables_update.h"

#define PK "job"
#define REMOVALS_MAX (CHANGES_OPS_MAX - 1) /* in one write */

struct autoadmin_job {
	UT_hash_handle hh;
	struct bytes row; /* owned; the next four point into it */
	struct bytes name, table, failure;
	struct bytes host; /* only of a restore or an import */
	uint64_t holds;    /* the id of the table that must stay; 0: none */
	uint64_t final;    /* of a final backup: the deletion_id; else 0 */
	uint64_t heard_at, done, total;
	bool works;        /* it has had its turn, and waits for nothing */
	uint64_t activity; /* that of all jobs, when it last waited */
};

/* --- rows --------------------------------------------------------------------------------------------------------- */

static struct autoadmin_job *find_job(const struct autoadmin *a, struct bytes name)
{
	struct autoadmin_job *j = NULL;

	if (name.n > 0)
		HASH_FIND(hh, a->jobs->by_name, name.p, name.n, j);
	return j;
}

static char *fill_name(struct bytes table)
{
	return mem_fmt(ADMIN_JOB_FILL "/%.*s", BYTES_ARG(table));
}

static struct autoadmin_job *find_fill(const struct autoadmin *a, struct bytes table)
{
	char *name = fill_name(table);
	struct autoadmin_job *j = find_job(a, bytes_str(name));

	free(name);
	return j;
}

static bool is_pending(const struct autoadmin_job *j)
{
	return j->failure.n == 0 && j->host.n == 0;
}

static bool is_attended(const struct autoadmin *a, const struct autoadmin_job *j)
{
	return a->now < j->heard_at + JOBS_UNATTENDED_MS;
}

static void forget_job(struct autoadmin *a, struct autoadmin_job *j)
{
	if (j == NULL)
		return;
	HASH_DEL(a->jobs->by_name, j);
	free((void *)j->row.p);
	free(j);
}

bool jobs_load(struct autoadmin *a, struct bytes row)
{
	struct autoadmin_job *j;

	if (attr_string(row, "sk").n == 0 || attr_string(row, "table").n == 0)
		return false;
	j = mem_new(sizeof *j);
	j->row = bytes_copy(row);
	j->name = attr_string(j->row, "sk");
	j->table = attr_string(j->row, "table");
	j->failure = attr_string(j->row, "failure");
	j->host = attr_string(j->row, "host");
	j->holds = attr_number(row, "holds");
	j->final = attr_number(row, "final");
	j->heard_at = a->now;
	forget_job(a, find_job(a, j->name));
	HASH_ADD_KEYPTR(hh, a->jobs->by_name, j->name.p, j->name.n, j);
	return true;
}

void jobs_clear(struct autoadmin *a)
{
	while (a->jobs->by_name != NULL)
		forget_job(a, a->jobs->by_name);
}

static const struct autoadmin_job *find_holder(const struct autoadmin *a, const struct autoadmin_table *t)
{
	const struct autoadmin_job *j = a->jobs->by_name;

	while (j != NULL && j->holds != t->t.id)
		j = j->hh.next;
	return j;
}

bool jobs_is_held(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return find_holder(a, t) != NULL;
}

struct bytes jobs_holder(const struct autoadmin *a, const struct autoadmin_table *t)
{
	const struct autoadmin_job *j = find_holder(a, t);

	return j != NULL ? j->name : BYTES_NONE;
}

static bool is_final_backup_of(const struct autoadmin_job *j, const struct autoadmin_table *t)
{
	return j->final != 0 && t != NULL && j->final == deletion_id(t) && bytes_eq(j->table, t->t.name);
}

bool jobs_has_final_backup(const struct autoadmin *a, const struct autoadmin_table *t)
{
	const struct autoadmin_job *j = a->jobs->by_name;

	while (j != NULL && !is_final_backup_of(j, t))
		j = j->hh.next;
	return j != NULL;
}

char *jobs_hold_on(const struct autoadmin *a, const struct autoadmin_table *t)
{
	const struct autoadmin_job *j = find_holder(a, t);
	bool is_backup;

	if (j == NULL)
		return NULL;
	is_backup = bytes_starts(j->name, BYTES_LIT("backup/"));
	return mem_fmt("Attempt to change a resource which is still in use: Table is being %s: %.*s. %s. If %.*s is "
	               "stuck, `ddb-archive backup --abandon %.*s` frees the table",
	               is_backup ? "backed up" : "exported", BYTES_ARG(t->t.name),
	               is_backup ? "Retry when the backup is AVAILABLE, or delete the backup"
	                         : "Retry when its last writes are archived",
	               BYTES_ARG(j->name), BYTES_ARG(t->t.name));
}

/* --- troubles ----------------------------------------------------------------------------------------------------- */

/* text: taken over; NULL: the trouble is over. */
static void set_trouble(struct autoadmin *a, const char *source, char *text)
{
	troubles_set(a, TROUBLES_BACKUP, bytes_str(source), text != NULL ? bytes_str(text) : BYTES_NONE);
	free(text);
}

static char *describe_failures(const struct autoadmin_job *last, size_t n)
{
	return mem_fmt("the last backup of %zu table%s has failed; table %.*s: %.*s; make another backup, or run "
	               "`ddb-archive acknowledge`",
	               n, n == 1 ? "" : "s", BYTES_ARG(last->table), BYTES_ARG(last->failure));
}

static char *describe_orphan(const struct autoadmin_job *j)
{
	return mem_fmt("no process works on %.*s of table %.*s; start the archive's agent, or run `ddb-archive backup "
	               "--abandon %.*s`",
	               BYTES_ARG(j->name), BYTES_ARG(j->table), BYTES_ARG(j->table));
}

static void report_troubles(struct autoadmin *a)
{
	const struct autoadmin_job *failed = NULL, *orphan = NULL;
	size_t failures = 0;

	for (const struct autoadmin_job *j = a->jobs->by_name; j != NULL; j = j->hh.next) {
		failures += j->failure.n > 0;
		if (j->failure.n > 0)
			failed = j;
		else if (is_pending(j) && a->now >= j->heard_at + JOBS_ORPHANED_MS)
			orphan = j;
	}
	set_trouble(a, "failed backups", failed != NULL ? describe_failures(failed, failures) : NULL);
	set_trouble(a, "unattended jobs", orphan != NULL ? describe_orphan(orphan) : NULL);
	deletion_report(a);
	a->jobs->report_at = a->now + TROUBLE_TELL_MS;
}

void jobs_tick(struct autoadmin *a)
{
	if (lease_active(a) && a->now >= a->jobs->report_at)
		report_troubles(a);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

/* Each has a write of its own, so nothing changes between build and done. */
struct job_change {
	uint64_t conn, rid;
	struct bytes table, body; /* of the request; owned */
	bool (*build)(struct autoadmin *a, void *arg, struct catalogue_write *w);
	struct buf row;                 /* that the write puts, if any */
	struct buf removed;             /* the names of the rows that it deletes */
	struct tables_updating settled; /* the definition that it puts, if it settles a final backup */
	bool repeats;                   /* it is built again until nothing is left to write */
	uint64_t count;                 /* of the rows that all its writes delete */
};

/* Returns false, for build functions. */
static bool answer(struct autoadmin *a, struct job_change *c, enum result r)
{
	struct buf body = { 0 };

	msg_put_job_count(&body, &(struct msg_job_count){ c->count }, MSG_VERSION);
	reply_admin(a, c->conn, c->rid, r, NULL, buf_view(&body), false);
	buf_fini(&body);
	free((void *)c->table.p);
	free((void *)c->body.p);
	buf_fini(&c->row);
	buf_fini(&c->removed);
	tables_update_fini(&c->settled);
	free(c);
	return false;
}

static void put_row(struct autoadmin *a, struct job_change *c, struct catalogue_write *w, const struct autoadmin_job *j)
{
	struct item_build *b = catalogue_row(a, PK, j->name);

	attr_put_s(b, "table", j->table);
	attr_put_u64(b, "holds", j->holds);
	if (j->final != 0)
		attr_put_u64(b, "final", j->final);
	if (j->failure.n > 0)
		attr_put_s(b, "failure", j->failure);
	if (j->host.n > 0)
		attr_put_s(b, "host", j->host);
	catalogue_put(a, w, NULL);
	buf_set(&c->row, item_build_view(b));
}

static void remove_row(struct autoadmin *a, struct job_change *c, struct catalogue_write *w,
                       const struct autoadmin_job *j)
{
	catalogue_delete(a, w, PK, j->name);
	buf_lenbytes(&c->removed, j->name);
	c->count++;
}

/* Remove the failed jobs or the pending ones of a table; of all tables, if its name is empty.  Returns how many. */
static size_t remove_rows(struct autoadmin *a, struct job_change *c, struct catalogue_write *w, struct bytes table,
                          bool failed)
{
	size_t n = 0;

	for (const struct autoadmin_job *j = a->jobs->by_name; j != NULL && n < REMOVALS_MAX; j = j->hh.next) {
		if ((failed ? j->failure.n > 0 : is_pending(j)) && (table.n == 0 || bytes_eq(j->table, table))) {
			remove_row(a, c, w, j);
			n++;
		}
	}
	return n;
}

static bool build_begin(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job_change *c = arg;
	const struct autoadmin_table *t = state_table(a, c->table);
	struct autoadmin_job j = { .name = attr_string(c->body, "Job"), .table = c->table };
	uint64_t id = attr_number(c->body, "Table");

	if (j.name.n == 0 || j.name.n > ADMIN_JOB_NAME_MAX)
		return answer(a, c, RESULT_INVALID);
	if (t == NULL || (id != 0 && id != t->t.id))
		return answer(a, c, RESULT_NO_TABLE);
	if (find_job(a, j.name) != NULL)
		return answer(a, c, RESULT_OK);
	if (HASH_COUNT(a->jobs->by_name) >= JOBS_MAX)
		return answer(a, c, RESULT_LIMIT);
	if (attr_is(c->body, "Final", ITEM_TRUE)) {
		if (!deletion_may_begin_backup(a, t))
			return answer(a, c, RESULT_CONFLICT);
		j.final = deletion_id(t);
	}
	j.holds = attr_is(c->body, "Holds", ITEM_TRUE) ? t->t.id : 0;
	put_row(a, c, w, &j);
	return true;
}

static bool is_closed(const struct autoadmin_table *t)
{
	return t != NULL && t->t.restoring;
}

static void put_claim(struct autoadmin *a, struct job_change *c, struct catalogue_write *w, struct bytes host)
{
	char *name = fill_name(c->table);

	for (const struct autoadmin_job *j = a->jobs->by_name; j != NULL && c->count < REMOVALS_MAX; j = j->hh.next)
		if (j->host.n > 0 && !bytes_is(j->name, name) && !is_attended(a, j) &&
		    !is_closed(state_table(a, j->table)))
			remove_row(a, c, w, j);
	put_row(a, c, w, &(struct autoadmin_job){ .name = bytes_str(name), .table = c->table, .host = host });
	free(name);
}

/* Until the table exists, the last claim counts. */
static bool build_claim(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job_change *c = arg;
	const struct autoadmin_table *t = state_table(a, c->table);
	struct autoadmin_job *j = find_fill(a, c->table);
	struct bytes host = attr_string(c->body, "Host");
	uint64_t renewed = attr_number(c->body, "Table");

	if (host.n == 0 || host.n > ADMIN_JOB_NAME_MAX || !namespace_name_ok(c->table))
		return answer(a, c, RESULT_INVALID);
	if (renewed != 0 && (t == NULL || t->t.id != renewed))
		return answer(a, c, RESULT_NO_TABLE);
	if (t != NULL && !is_closed(t))
		return answer(a, c, renewed != 0 ? RESULT_IN_USE : RESULT_OK);
	if (j != NULL && t != NULL && bytes_eq(j->host, host)) {
		j->heard_at = a->now;
		return answer(a, c, RESULT_OK);
	}
	if (j != NULL && t != NULL && (renewed != 0 || is_attended(a, j)))
		return answer(a, c, RESULT_CONFLICT);
	put_claim(a, c, w, host);
	return true;
}

/* One write ends the job and frees the table, so a failover neither loses the backup nor repeats it. */
static void end_final_backup(struct autoadmin *a, struct job_change *c, struct catalogue_write *w,
                             const struct autoadmin_job *j)
{
	struct autoadmin_table *t = state_table(a, j->table);

	remove_row(a, c, w, j);
	if (!is_final_backup_of(j, t))
		return;
	if (attr_is(c->body, "Made", ITEM_TRUE)) {
		remove_rows(a, c, w, j->table, true);
		deletion_put_settled(a, w, t, &c->settled.new);
	} else {
		deletion_note_error(a, t, attr_string(c->body, "Failure"));
		deletion_delay_backup(a, t);
	}
}

/* A table keeps only its last failure.  A job without a row was deleted or abandoned, so it may fail unnoticed. */
static bool build_end(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job_change *c = arg;
	const struct autoadmin_job *j = find_job(a, attr_string(c->body, "Job"));
	struct bytes failure = attr_string(c->body, "Failure");

	if (failure.n > ADMIN_JOB_FAILURE_MAX)
		return answer(a, c, RESULT_INVALID);
	if (j == NULL || (j->failure.n > 0 && failure.n > 0))
		return answer(a, c, RESULT_OK);
	if (j->final != 0) {
		end_final_backup(a, c, w, j);
		return true;
	}
	if (j->failure.n == 0 && (failure.n > 0 || attr_is(c->body, "Made", ITEM_TRUE)))
		remove_rows(a, c, w, j->table, true);
	if (failure.n > 0)
		put_row(a, c, w, &(struct autoadmin_job){ .name = j->name, .table = j->table, .failure = failure });
	else
		remove_row(a, c, w, j);
	return true;
}

static bool build_abandon(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job_change *c = arg;
	const struct autoadmin_table *t = state_table(a, c->table);

	c->repeats = true;
	if (t != NULL && deletion_needs_backup(a, t)) {
		deletion_put_settled(a, w, t, &c->settled.new);
		c->count += !jobs_has_final_backup(a, t); /* else its row is counted */
		return true;
	}
	if (c->table.n > 0 && remove_rows(a, c, w, c->table, false) > 0)
		return true;
	if (c->count > 0)
		events_say(a, "backup", NULL, "table %.*s: an operator has abandoned its pending backups and exports",
		           BYTES_ARG(c->table));
	return answer(a, c, RESULT_OK);
}

static bool build_acknowledge(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job_change *c = arg;

	c->repeats = true;
	return remove_rows(a, c, w, c->table, true) > 0 || answer(a, c, RESULT_OK);
}

/* A table that is DELETING may have waited for this job alone. */
static void forget_removed(struct autoadmin *a, struct autoadmin_job *j)
{
	struct autoadmin_table *t = j != NULL ? state_table(a, j->table) : NULL;

	if (t != NULL && t->t.status == TABLE_DELETING)
		state_mark_due(a, t);
	forget_job(a, j);
}

static void apply_write(struct autoadmin *a, struct job_change *c)
{
	if (c->settled.new.id != 0)
		tables_update_done(a, state_table(a, c->settled.new.name), &c->settled);
	for (struct cur names = cur_of(buf_view(&c->removed)); !cur_done(&names);)
		forget_removed(a, find_job(a, cur_lenbytes(&names)));
	if (c->row.n > 0 && jobs_load(a, buf_view(&c->row))) {
		const struct autoadmin_job *j = find_job(a, attr_string(buf_view(&c->row), "sk"));

		if (j->failure.n > 0)
			events_say(a, "backup", NULL, "table %.*s: %.*s has failed: %.*s", BYTES_ARG(j->table),
			           BYTES_ARG(j->name), BYTES_ARG(j->failure));
	}
	buf_clear(&c->removed);
	buf_clear(&c->row);
	a->jobs->activity += c->count;
	if (attr_is(c->body, "Made", ITEM_TRUE))
		a->jobs->moved_at = a->now;
	report_troubles(a);
}

static void on_written(struct autoadmin *a, void *arg, enum result r);

static void queue_write(struct autoadmin *a, struct job_change *c)
{
	if (!changes_queue(a, &(struct change){ .build = c->build, .done = on_written, .arg = c }))
		answer(a, c, RESULT_UNAVAILABLE);
}

/* All changes are idempotent, so the caller may repeat one after any failure. */
static void on_written(struct autoadmin *a, void *arg, enum result r)
{
	struct job_change *c = arg;

	if (r == RESULT_OK)
		apply_write(a, c);
	if (r == RESULT_OK && c->repeats)
		queue_write(a, c);
	else
		answer(a, c, r == RESULT_OK || r == RESULT_NOT_READY ? r : RESULT_UNAVAILABLE);
}

void jobs_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	static bool (*const builders[])(struct autoadmin *a, void *arg, struct catalogue_write *w) = {
		[ADMIN_job_begin] = build_begin,
		[ADMIN_job_end] = build_end,
		[ADMIN_job_claim] = build_claim,
		[ADMIN_job_abandon] = build_abandon,
		[ADMIN_job_acknowledge] = build_acknowledge,
	};
	struct job_change c = { .conn = conn, .rid = rid, .table = bytes_copy(m->name), .body = bytes_copy(m->body) };

	c.build = builders[admin_find(m->verb)];
	queue_write(a, mem_copy(&c, sizeof c));
}

/* --- what is kept only in memory ---------------------------------------------------------------------------------- */

bool jobs_offer_fill(struct autoadmin *a, const struct autoadmin_table *t, struct bytes host)
{
	struct autoadmin_job *j = find_fill(a, t->t.name);

	if (j == NULL || host.n == 0)
		return true;
	if (!bytes_eq(j->host, host))
		return !is_attended(a, j);
	j->heard_at = a->now;
	return true;
}

void jobs_describe_fill(const struct autoadmin *a, const struct autoadmin_table *t, struct item_build *b)
{
	const struct autoadmin_job *j = find_fill(a, t->t.name);

	if (j == NULL || j->total == 0)
		return;
	attr_put_open(b, "Progress", ITEM_M);
	attr_put_u64(b, "Done", j->done);
	attr_put_u64(b, "Total", j->total);
	item_build_close(b);
}

void jobs_progress_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct bytes body = m->body;
	struct autoadmin_job *j = find_job(a, attr_string(body, "Job"));

	if (attr_is(body, "Moved", ITEM_TRUE)) {
		a->jobs->activity++;
		a->jobs->moved_at = a->now;
	}
	if (j != NULL) {
		j->heard_at = a->now;
		j->done = attr_number(body, "Done");
		j->total = attr_number(body, "Total");
		if (!j->works)
			j->activity = a->jobs->activity;
		j->works = !attr_is(body, "Waits", ITEM_TRUE);
	}
	reply_ok(a, conn, rid, BYTES_NONE);
}

void jobs_error_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct autoadmin_job *j = find_job(a, attr_string(m->body, "Job"));
	struct bytes why = attr_string(m->body, "Failure");

	if (why.n <= ADMIN_JOB_FAILURE_MAX)
		deletion_note_error(a, state_table(a, j != NULL ? j->table : m->name), why);
	reply_result(a, conn, rid, why.n <= ADMIN_JOB_FAILURE_MAX ? RESULT_OK : RESULT_INVALID, NULL);
}

void jobs_describe_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct autoadmin_job *j = find_job(a, attr_string(m->body, "Job"));

	item_build_reset(&a->build);
	item_build_item(&a->build);
	attr_put_u64(&a->build, "Done", j != NULL ? j->done : 0);
	attr_put_u64(&a->build, "Total", j != NULL ? j->total : 0);
	attr_put_u64(&a->build, "Activity", j != NULL && j->works ? j->activity : a->jobs->activity);
	item_build_close(&a->build);
	reply_ok(a, conn, rid, item_build_view(&a->build));
}

void jobs_poll_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct buf list = { 0 };

	for (struct cur names = cur_of(m->body); cur_rest(&names).n > 0;) {
		struct autoadmin_job *j = find_job(a, cur_lenbytes(&names));

		if (j != NULL)
			j->heard_at = a->now;
	}
	for (struct autoadmin_job *j = a->jobs->by_name; j != NULL; j = j->hh.next) {
		if (!is_pending(j) || is_attended(a, j))
			continue;
		j->works = false;
		j->heard_at = a->now;
		item_build_reset(&a->build);
		item_build_item(&a->build);
		attr_put_s(&a->build, "Job", j->name);
		attr_put_s(&a->build, "TableName", j->table);
		attr_put_bool(&a->build, "Holds", j->holds != 0);
		item_build_close(&a->build);
		buf_lenbytes(&list, item_build_view(&a->build));
	}
	a->jobs->polled_at = a->now;
	deletion_offer_backups(a, &list);
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&list);
}
