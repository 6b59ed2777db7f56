#include "push/push.h"

#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "base/wait.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/health_pipe.h"
#include "format/workers.h"
#include "pitr/pitr.h"
#include "push/push_commit.h"
#include "push/replicas.h"
#include "push/snapshot.h"

#define LOCK_PACE WAIT_PACE(1, 200) /* most transactions release their locks within milliseconds */
#define SPLIT_MS 30000              /* time for memds to learn of a split */
#define LAG_US 10000000u            /* how far a partition may lag until the next push_run */
#define PROGRESS_MS 1000            /* at most so often the agent is told */

/* --- the state ---------------------------------------------------------------------------------------------------- */

uint64_t push_newest(const struct push *p)
{
	uint64_t time = 0;

	for (size_t i = 0; i < p->location.parts; i++)
		time = MAX(time, MAX(p->chain[i].time, p->chain[i].snapshot_time));
	return time;
}

uint64_t push_earliest(const struct push *p)
{
	uint64_t time = 0;

	for (const struct chain *c = p->chain; c < p->chain + p->location.parts; c++) {
		if (chain_awaits_snapshot(c))
			return UINT64_MAX;
		time = MAX(time, c->snapshot_time);
	}
	return time;
}

uint64_t push_slots(const struct push *p)
{
	uint64_t slots = 0;

	for (size_t i = 0; i < p->location.parts; i++)
		slots += p->chain[i].next;
	return slots;
}

bool push_has_staged(const struct push *p)
{
	for (size_t i = 0; i < p->location.parts; i++)
		if (p->chain[i].staged.n > 0)
			return true;
	return false;
}

uint64_t push_recovery_since(const struct table *t)
{
	return t->recovery ? attr_number(attr_map(t->definition, "Recovery"), "Since") * 1000 : UINT64_MAX;
}

void push_note_progress(_Atomic uint64_t *noted_ms)
{
	if (noted_ms != NULL && clock_ms() - *noted_ms >= PROGRESS_MS) {
		*noted_ms = clock_ms();
		health_pipe_send(HEALTH_PIPE_PROGRESS, "");
	}
}

int push_lock(struct archive *a, const char *table)
{
	int fd = archive_lock_file(a, "push", table);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && flock(fd, LOCK_EX) == 0)
		folder_refresh(a); /* after a failure the push only repeats some work */
	return fd;
}

void push_unlock(int lock)
{
	if (lock >= 0)
		close(lock);
}

void push_end(struct push *p)
{
	for (size_t i = 0; p->chain != NULL && i < p->location.parts; i++)
		chain_fini(&p->chain[i]);
	locate_fini(&p->location);
	free(p->chain);
	p->chain = NULL;
}

/* --- loading ------------------------------------------------------------------------------------------------------ */

struct loading {
	struct push *p;
	bool all;    /* otherwise only the partitions that are new to this process */
	bool is_new; /* the archive has nothing of the table.  In an empty folder each chain would cost listings */
};

static int load_part(struct archive *a, size_t i, void *arg)
{
	const struct loading *l = arg;
	const struct push_part o = { a, l->p, &l->p->location.part[i], &l->p->chain[i], .lock = NULL };

	if (l->is_new && o.c->table == 0) {
		*o.c = (struct chain){ .table = l->p->location.table.id, .group = o.at->group };
		return 0;
	}
	return l->all || o.c->table == 0 ? push_part_load(&o) : 0;
}

/* The chains are loaded again if the table's row shows that another process has changed them. */
static int load_state(struct archive *a, struct push *p)
{
	struct loading l = { p, p->outcome != 0, .is_new = false };
	struct coverage row;
	int code = tables_get(a, p->location.table.id, &row);

	l.is_new = code == 0 && rows_get(a, NULL, COVERAGE_KEY, row.table) == DDB_EXIT_NEGATIVE;
	if (!push_has_staged(p))
		l.all |= push_commit_losses(&row) != p->losses || row.slots > push_slots(p);
	if (l.all) {
		p->losses = push_commit_losses(&row);
		p->version = 0;
	}
	p->floor = row.floor;
	p->restorable_time = p->loaded_time = row.time;
	coverage_fini(&row);
	if (code == 0)
		code = workers_run(a, p->location.parts, PUSH_AT_ONCE, load_part, &l);
	p->outcome = code;
	return code;
}

/* Takes ownership of the location.  Partitions keep their chains. */
static void set_location(struct push *p, const struct location *now)
{
	struct chain *chain = mem_new(now->parts * sizeof *chain);

	for (size_t i = 0; i < now->parts; i++)
		for (size_t k = 0; p->chain != NULL && k < p->location.parts; k++)
			if (p->chain[k].group == now->part[i].group) {
				chain[i] = p->chain[k];
				p->chain[k] = (struct chain){ .group = 0 };
			}
	push_end(p);
	p->location = *now;
	p->chain = chain;
}

/* Its definition may have changed, replicas may have moved, and partitions may have split.  id: 0 for any. */
static enum result locate(struct archive *a, struct bytes table, uint64_t id, struct push *p)
{
	char *name = mem_copy(table.p, table.n);
	struct location now;
	enum result r = locate_table(a->link, &a->cluster, name, &now);

	if (r == RESULT_OK && id != 0 && now.table.id != id) {
		locate_fini(&now);
		r = RESULT_NO_TABLE;
	} else if (r == RESULT_OK) {
		set_location(p, &now);
	}
	p->is_located = r == RESULT_OK;
	free(name);
	return r;
}

static int locate_or_fail(struct archive *a, struct bytes table, uint64_t id, struct push *p)
{
	enum result r = locate(a, table, id, p);

	if (r == RESULT_NO_TABLE)
		return archive_error(a, DDB_EXIT_NEGATIVE, "table %.*s: %s", BYTES_ARG(table),
		                     id == 0 ? "no such table" : "it was deleted");
	return r == RESULT_OK ? 0
	                      : archive_error(a, DDB_EXIT_UNAVAILABLE, "table %.*s: the cluster does not respond",
	                                      BYTES_ARG(table));
}

int push_begin(struct archive *a, const char *table, struct push *p)
{
	int code = locate_or_fail(a, bytes_str(table), 0, p);

	p->confirmed = 0;
	p->outcome = CHAIN_OUTDATED;
	return code == 0 ? load_state(a, p) : code;
}

int push_reload(struct archive *a, struct push *p)
{
	int code = push_has_staged(p) ? push_commit(a, p, NULL, NULL) : 0;

	if (code == 0)
		code = folder_refresh(a);
	p->outcome = CHAIN_OUTDATED;
	return code == 0 || code == CHAIN_OUTDATED ? load_state(a, p) : code;
}

/* --- staging ------------------------------------------------------------------------------------------------------ */

/*
 * A child without a snapshot is restored from its parent's, and that fails if the parent's log has a gap before the
 * split.  So a table's first period, and each one after a gap, begins only when every partition has its own snapshot.
 */
static int require_own_snapshots(struct archive *a, struct push *p)
{
	struct coverage row;
	int code = tables_get(a, p->location.table.id, &row);

	for (size_t i = 0; i < p->location.parts && code == 0 && push_commit_begins_period(&row); i++)
		p->chain[i].broken |= p->chain[i].snapshot == 0 && p->chain[i].first > 0;
	coverage_fini(&row);
	return code;
}

/* A pass over the partitions has two turns, so that the many small ones need not wait for the large snapshots. */
struct pushing {
	struct push *p;
	bool is_second_turn;
	struct pushed {
		bool is_large; /* it waits for the second turn */
		uint64_t time; /* it is complete up to then */
	} *part;
	pthread_mutex_t lock;
	sem_t large;
};

static int push_one(struct archive *a, size_t i, void *arg)
{
	struct pushing *all = arg;
	struct push *p = all->p;
	const struct push_part o = {
		a, p, &p->location.part[i], &p->chain[i], &all->lock, p->large != NULL ? p->large : &all->large
	};
	struct pushed *part = &all->part[i];
	int code;

	if (part->is_large != all->is_second_turn)
		return 0;
	code = o.c->next > 0 ? push_part_catch_up(&o, &part->time) : 0;
	if (code == 0)
		code = snapshot_if_due(&o, all->is_second_turn, &part->time);
	part->is_large = code == SNAPSHOT_LARGE;
	return part->is_large ? 0 : code;
}

/* Stage every partition once.  *time is the earliest up to which they are complete. */
static int push_parts(struct archive *a, struct push *p, uint64_t *time)
{
	size_t n = p->location.parts;
	struct pushing all = { p, .part = mem_new(n * sizeof *all.part), .lock = PTHREAD_MUTEX_INITIALIZER };
	int code;

	sem_init(&all.large, 0, PUSH_LARGE_AT_ONCE);
	code = workers_run(a, n, PUSH_AT_ONCE, push_one, &all);
	for (size_t i = 0; i < n; i++)
		all.is_second_turn |= all.part[i].is_large;
	if (code == 0 && all.is_second_turn)
		code = workers_run_large(a, n, PUSH_LARGE_AT_ONCE, PUSH_LARGE_BYTES, push_one, &all);
	*time = UINT64_MAX;
	for (size_t i = 0; i < n; i++)
		*time = MIN(*time, all.part[i].time);
	push_ahead_record(a, p);
	sem_destroy(&all.large);
	free(all.part);
	return code == 0 && p->due ? require_own_snapshots(a, p) : code;
}

/* While timestamps are ahead, the writes of seconds lie within microseconds. */
static bool lags(const struct push *p, uint64_t restorable_time)
{
	return restorable_time + (p->ahead.range.to > 0 ? 0 : LAG_US) < p->wanted;
}

static int stage_once(struct archive *a, struct push *p)
{
	int code = p->is_located ? 0 : locate_or_fail(a, p->location.table.name, p->location.table.id, p);
	bool snapshot = p->snapshot;
	uint64_t time = 0;

	p->is_located = p->due = false;
	p->confirmed = 0;
	if (code == 0)
		code = load_state(a, p);
	if (code == 0)
		code = push_commit_first(a, p);
	/*
	 * Snapshots take a while, and clocks differ.  So after one pass some partitions may be complete only up to a
	 * time before the entries of others.  Further passes let them catch up.
	 */
	for (int pass = 0; pass < 3 && code == 0 && !p->due && (pass == 0 || time < push_earliest(p) || lags(p, time));
	     pass++) {
		code = push_parts(a, p, &time);
		p->snapshot = false; /* a busy partition has changed again by the next pass */
		if (push_newest(p) > p->wanted && !p->final)
			p->wanted = push_newest(p);
	}
	p->snapshot = snapshot;
	if (code == 0)
		code = push_commit_first(a, p);
	if (code == 0 && time >= push_earliest(p)) {
		p->confirmed = time;
		fault_hit("push.floor");
	}
	return code;
}

static int keeps_changing(struct archive *a, const struct push *p)
{
	return archive_error(a, DDB_EXIT_UNAVAILABLE,
	                     "table %.*s: other processes keep changing its archive; try again",
	                     BYTES_ARG(p->location.table.name));
}

int push_stage(struct archive *a, struct push *p)
{
	struct wait w = { 0 };
	unsigned attempts = 0;
	size_t parts = 0;
	int code;

	while ((code = stage_once(a, p)) == SNAPSHOT_SPLIT || code == CHAIN_OUTDATED) {
		if (code == CHAIN_OUTDATED) {
			p->outcome = code;
			if (++attempts == PUSH_ATTEMPTS_MAX)
				return keeps_changing(a, p);
			continue;
		}
		if (parts != p->location.parts)
			w = wait_begin(SPLIT_MS, WAIT_CLUSTER);
		parts = p->location.parts;
		if (!rpc_retry(a->link, &w))
			return archive_error(a, DDB_EXIT_UNAVAILABLE,
			                     "table %.*s: the routing map does not yet show the split of one of its "
			                     "partitions; `ddb status` shows whether autoadmin is active",
			                     BYTES_ARG(p->location.table.name));
	}
	return code;
}

/* Stage until all leaders have confirmed a time that is at least as late. */
static int stage_until(struct archive *a, struct push *p, uint64_t time)
{
	struct wait w = { 0 };

	for (;;) {
		int code = push_stage(a, p);

		if (code != 0 || (p->confirmed > 0 && p->confirmed >= time))
			return code;
		if (p->due && push_earliest(p) == UINT64_MAX) { /* a gap has come up since the caller's snapshots */
			p->log_only = false;
			continue;
		}
		if (w.end_ms == 0) /* the first push may have taken snapshots, which is no waiting */
			w = wait_begin(REPLICAS_LOCK_MS, LOCK_PACE);
		if (!rpc_retry(a->link, &w))
			return archive_error(a, DDB_EXIT_UNAVAILABLE, "table %.*s: %s",
			                     BYTES_ARG(p->location.table.name), replicas_why(RESULT_CONFLICT));
	}
}

int push_reach(struct archive *a, struct push *p, uint64_t time)
{
	p->wanted = time;
	return stage_until(a, p, time);
}

/*
 * An acknowledged write is chosen, as are all entries of an acknowledged transaction.  So after one push the archive
 * has their timestamps.
 */
static int stage_present(struct archive *a, struct push *p, uint64_t *time)
{
	int code = stage_until(a, p, 0);

	*time = MAX(MAX(p->confirmed, push_commit_time(p, p->restorable_time)), push_newest(p));
	return code;
}

static int stage_final(struct archive *a, struct push *p, uint64_t *time)
{
	bool choose = *time == 0;
	int code;

	do {
		p->final = false;
		code = choose ? stage_present(a, p, time) : 0;
		p->final = true;
		if (code == 0)
			code = push_reach(a, p, *time);
	} while (code == 0 && choose && *time < push_earliest(p)); /* a gap has needed a new snapshot */
	return code;
}

/* --- whole pushes ------------------------------------------------------------------------------------------------- */

/* stage: NULL for push_stage.  If one partition fails, the work on the others is committed all the same. */
static int stage_and_commit(struct archive *a, struct push *p,
                            int (*stage)(struct archive *, struct push *, uint64_t *), uint64_t *time)
{
	uint64_t asked = *time;

	for (unsigned i = 0; i < PUSH_ATTEMPTS_MAX; i++) {
		int code;

		*time = asked;
		code = stage != NULL ? stage(a, p, time) : push_stage(a, p);
		if (code != 0) {
			p->confirmed = 0;
			if (push_has_staged(p) && p->outcome == 0)
				push_commit(a, p, NULL, NULL);
			return code;
		}
		if (p->is_last)
			fault_hit("push.last");
		code = push_commit(a, p, stage == stage_final ? p->edit : NULL, p->arg);
		if (code != CHAIN_OUTDATED)
			return code;
	}
	return keeps_changing(a, p);
}

int push_run(struct archive *a, struct push *p)
{
	return stage_and_commit(a, p, NULL, &(uint64_t){ 0 });
}

int push_present(struct archive *a, struct push *p, uint64_t *time)
{
	*time = 0;
	return stage_and_commit(a, p, stage_present, time);
}

int push_finalize(struct archive *a, struct push *p, uint64_t *time)
{
	return stage_and_commit(a, p, stage_final, time);
}

/*
 * Only the last commit has the definition, so the next process sees if this one was cut off.  A split needs it first.
 */
int push_last_writes(struct archive *a, struct push *p)
{
	struct pitr archived = { .groups = 0 };
	bool log_only = p->log_only;
	int code = 0;

	if (!p->location.table.recovery && pitr_table(a, p->location.table.id, &archived) == 0 &&
	    archived.table.recovery) {
		p->is_last = archived.groups == p->location.parts;
		p->log_only = true;
		code = push_run(a, p);
		p->log_only = log_only;
		p->is_last = false;
	}
	pitr_fini(&archived);
	return code;
}

uint64_t push_until(struct archive *a, struct bytes table, uint64_t id, uint64_t time)
{
	struct push p = { .outcome = CHAIN_OUTDATED };
	bool done = locate_is_reached(a->link, &a->cluster) && locate(a, table, id, &p) == RESULT_OK &&
	            push_finalize(a, &p, &time) == 0;

	push_end(&p);
	return done ? time : 0;
}

uint64_t push_now(struct archive *a, const char *table)
{
	return push_until(a, bytes_str(table), 0, 0);
}
