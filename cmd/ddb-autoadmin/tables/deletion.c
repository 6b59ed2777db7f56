#include "tables/deletion.h"

#include <assert.h>
#include <stdlib.h>

#include "base/backoff.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "control/level.h"
#include "events/troubles.h"
#include "tables/jobs.h"

#define PAUSE_MS_MIN 2000 /* before another attempt at a final backup; it doubles */
#define PAUSE_MS_MAX 60000
#define QUIET_MS 5000     /* a deletion that ends sooner is not blamed on the archive's own troubles */
#define UNCLOSED_MS 30000 /* longer than the election of a leader */
#define REPORTED_MAX 16   /* stuck deletions that are reported at once, so that they crowd out no other trouble */

/* --- what a table waits for --------------------------------------------------------------------------------------- */

uint64_t deletion_id(const struct autoadmin_table *t)
{
	if (t->global != NULL)
		return global_is_closed(t->global) && !t->global->last ? global_self(t->global)->joined : 0;
	return t->t.status == TABLE_DELETING ? t->t.id : 0;
}

static bool has_level(const struct autoadmin *a)
{
	return a->level->current >= FORMAT_LEVEL_DELETING;
}

/* A table that was never open to clients has nothing to back up. */
bool deletion_must_wait(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return has_level(a) && ((t->t.recovery && t->serving && !t->t.restoring) || jobs_is_held(a, t));
}

/*
 * Below the format level, the router or the relay has the final backup made beforehand.  A replica that a remote
 * region has removed goes on receiving the writes of the others, so its backup waits until the relay asks for it.
 */
bool deletion_needs_backup(const struct autoadmin *a, const struct autoadmin_table *t)
{
	uint64_t id = deletion_id(t);

	if (id == 0 || !has_level(a) || !t->t.recovery || attr_number(t->t.definition, DELETION_SETTLED) == id)
		return false;
	return t->global == NULL || global_self(t->global)->state != GLOBAL_DELETING || t->deletion.retired == id;
}

bool deletion_may_begin_backup(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return deletion_needs_backup(a, t) && t->told && !jobs_has_final_backup(a, t);
}

bool deletion_is_held(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return deletion_needs_backup(a, t) || jobs_is_held(a, t);
}

/* --- definitions -------------------------------------------------------------------------------------------------- */

/* Add the next Version and the attributes of t other than `changed` to the open item in a->build, and write that. */
static void put_definition(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                           const char *const *changed, size_t n, struct table *new)
{
	struct item_build *b = &a->build;
	bool ok;

	attr_put_u64(b, "Version", ++a->changes->next.version);
	attrs_copy_all_but(b, t->t.definition, changed, n);
	ok = item_build_close(b) && item_build_ok(b) && table_init(new, item_build_view(b));
	assert(ok);
	state_put_definition(a, w, t, new->definition);
}

/* The new IndexVersion has the groups told that they are closed (tables_index_for_groups). */
void deletion_put_begun(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                        struct table *new)
{
	static const char *const changed[] = { "Version", "IndexVersion", TABLE_STATUS, DELETION_SETTLED };

	item_build_reset(&a->build);
	item_build_item(&a->build);
	attr_put_u64(&a->build, "IndexVersion", a->changes->next.version + 1);
	table_put_status(&a->build, TABLE_DELETING);
	put_definition(a, w, t, changed, ARRAY_LEN(changed), new);
}

void deletion_put_settled(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                          struct table *new)
{
	static const char *const changed[] = { "Version", DELETION_SETTLED };

	item_build_reset(&a->build);
	item_build_item(&a->build);
	attr_put_u64(&a->build, DELETION_SETTLED, deletion_id(t));
	put_definition(a, w, t, changed, ARRAY_LEN(changed), new);
}

/* --- attempts ----------------------------------------------------------------------------------------------------- */

void deletion_note_error(struct autoadmin *a, struct autoadmin_table *t, struct bytes why)
{
	if (t == NULL || deletion_id(t) == 0 || why.n == 0)
		return;
	free(t->deletion.error);
	t->deletion.error = mem_copy(why.p, why.n);
	t->deletion.error_at = a->now;
}

void deletion_delay_backup(struct autoadmin *a, struct autoadmin_table *t)
{
	t->deletion.offer_at = a->now + wait_backoff(PAUSE_MS_MIN, PAUSE_MS_MAX, t->deletion.attempts++);
}

/*
 * Every agent gets the offer, so a host that cannot reach the archive delays nothing.  The first job-begin wins.  The
 * name has no id, and so agents of earlier versions skip it.
 */
void deletion_offer_backups(struct autoadmin *a, struct buf *list)
{
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		if (!deletion_may_begin_backup(a, t) || a->now < t->deletion.offer_at)
			continue;
		item_build_reset(&a->build);
		item_build_item(&a->build);
		attr_put_str(&a->build, "Job", ADMIN_JOB_FINAL);
		attr_put_s(&a->build, "TableName", t->t.name);
		item_build_close(&a->build);
		buf_lenbytes(list, item_build_view(&a->build));
	}
}

/* --- reports ------------------------------------------------------------------------------------------------------ */

static bool has_waited(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t since, uint64_t ms)
{
	return t->deletion.since != 0 && a->now >= t->deletion.since + ms && a->now >= since + ms;
}

/* Why the deletion makes no progress; NULL as long as it does. */
static const char *obstacle_of(const struct autoadmin *a, const struct autoadmin_table *t)
{
	const char *of_archive = troubles_text(a, TROUBLES_ARCHIVE);

	if (t->deletion.error != NULL && a->now < t->deletion.error_at + DELETION_ERROR_MS)
		return t->deletion.error;
	if (has_waited(a, t, a->jobs->polled_at, DELETION_NO_AGENT_MS))
		return "no host runs the agent of ddb-archive";
	if (of_archive != NULL && has_waited(a, t, 0, QUIET_MS))
		return of_archive;
	if (!t->told && has_waited(a, t, 0, UNCLOSED_MS))
		return "a partition of the table or of an index is unavailable";
	if (has_waited(a, t, a->jobs->moved_at, DELETION_STILL_MS))
		return "ddb-archive has made no progress for five minutes; see log/archive.log in the home";
	return NULL;
}

char *deletion_hold_on(const struct autoadmin *a, const struct autoadmin_table *t)
{
	bool is_final = deletion_needs_backup(a, t);
	struct bytes awaited = is_final ? BYTES_LIT("its final backup") : jobs_holder(a, t);
	const char *obstacle;
	struct buf text = { 0 };
	char *copy;

	if (deletion_id(t) == 0)
		return jobs_hold_on(a, t);
	if (awaited.n == 0)
		return NULL;
	obstacle = obstacle_of(a, t);
	buf_fmt(&text, "table %.*s stays DELETING until %.*s is stored", BYTES_ARG(t->t.name), BYTES_ARG(awaited));
	if (obstacle != NULL)
		buf_fmt(&text, ", which is delayed: %s", obstacle);
	buf_fmt(&text, "; to delete the table without it, run `ddb-archive backup --abandon %s%.*s`",
	        bytes_starts(t->t.name, BYTES_LIT("-")) ? "-- " : "", BYTES_ARG(t->t.name));
	copy = mem_copy(text.p, text.n);
	buf_fini(&text);
	return copy;
}

/* text: taken over; NULL: the trouble is over. */
static void report_table(struct autoadmin *a, const struct autoadmin_table *t, char *text)
{
	char *source = mem_fmt("the deletion of table %.*s", BYTES_ARG(t->t.name));

	troubles_set(a, TROUBLES_BACKUP, bytes_str(source), text != NULL ? bytes_str(text) : BYTES_NONE);
	free(source);
	free(text);
}

void deletion_end_report(struct autoadmin *a, struct autoadmin_table *t)
{
	if (t->deletion.since != 0)
		report_table(a, t, NULL);
	t->deletion.since = 0;
}

void deletion_report(struct autoadmin *a)
{
	size_t stuck = 0;

	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		if (deletion_id(t) == 0 || !deletion_is_held(a, t)) {
			deletion_end_report(a, t);
			continue;
		}
		if (t->deletion.since == 0)
			t->deletion.since = a->now;
		report_table(a, t,
		             obstacle_of(a, t) != NULL && ++stuck <= REPORTED_MAX ? deletion_hold_on(a, t) : NULL);
	}
}
