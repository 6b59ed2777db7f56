#include "pitr/pitr.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "data/key.h"
#include "data/tx_lock.h"
#include "folder/rows.h"
#include "format/object.h"
#include "format/progress.h"
#include "format/workers.h"
#include "pitr/history.h"
#include "pitr/last_version.h"
#include "pitr/replay.h"
#include "pitr/snapshot_read.h"
#include "pitr/tx_outcome.h"

#define LOCKED_US 5000000u /* few locks are held for longer */
#define PARTITIONS_AT_ONCE 4
#define PARTITION_BYTES (20u << 20) /* of memory, with a short log */
#define SHORT_LOG_BYTES (8u << 20)

/* The rows of the table, as far as restores to one time need them. */
struct loaded {
	uint64_t time;
	struct inventory i;
	struct loaded *next;
};

struct pitr_shared {
	struct buf partitions;     /* from the definition; the key ranges point into it */
	pthread_mutex_t rows_lock; /* guards the list, and the heads that a plan reads */
	struct loaded *rows;
	pthread_mutex_t committed_lock;
	struct tx_outcome *committed; /* transactions, as of the last time asked for */
};

/* --- finding a table ---------------------------------------------------------------------------------------------- */

bool pitr_init(struct pitr *p, struct bytes head)
{
	struct value v, g;

	*p = (struct pitr){ .groups = 0 };
	if (!table_init(&p->table, object_bytes(head, "Definition")) || !item_get(head, BYTES_LIT("Partitions"), &v) ||
	    v.tag != ITEM_L)
		return false;
	p->shared = mem_new(sizeof *p->shared);
	*p->shared = (struct pitr_shared){ .rows_lock = PTHREAD_MUTEX_INITIALIZER,
		                           .committed_lock = PTHREAD_MUTEX_INITIALIZER,
		                           .committed = tx_outcome_new(true) };
	buf_set(&p->shared->partitions, v.body);
	p->group = mem_new(item_count(v.body) * sizeof *p->group);
	p->low = mem_new(item_count(v.body) * sizeof *p->low);
	p->high = mem_new(item_count(v.body) * sizeof *p->high);
	for (struct item_iter it = item_iter(buf_view(&p->shared->partitions)); item_next_value(&it, &g);) {
		p->low[p->groups] = object_bytes(g.body, "Low");
		p->high[p->groups] = object_bytes(g.body, "High");
		p->group[p->groups++] = attr_number(g.body, "Group");
	}
	return true;
}

static int definition_is_damaged(const struct archive *a, uint64_t table)
{
	return archive_error(a, DDB_EXIT_NEGATIVE, "a definition in %s/t/%016" PRIx64 "/def is damaged", a->id, table);
}

/* Takes the coverage from i. */
static int take_table(const struct archive *a, struct inventory *i, struct pitr *out)
{
	if (i->head.n == 0 && !i->is_outdated)
		return DDB_EXIT_NEGATIVE;
	if (i->is_outdated || !pitr_init(out, buf_view(&i->head)))
		return definition_is_damaged(a, i->table);
	out->coverage = i->coverage;
	out->restorable_time = history_latest(&out->coverage);
	i->coverage = (struct coverage){ .table = i->table };
	return 0;
}

int pitr_find(struct archive *a, const char *name, struct pitr *out)
{
	struct inventory *v;
	size_t n, k;
	int code = inventory_list(a, &v, &n);

	*out = (struct pitr){ .groups = 0 };
	for (k = n; code == 0 && k > 0 && strcmp(v[k - 1].name, name) != 0; k--)
		if (v[k - 1].head.n == 0 && v[k - 1].is_outdated) /* it may be a newer table of this name */
			code = definition_is_damaged(a, v[k - 1].table);
	if (code == 0)
		code = k > 0 ? take_table(a, &v[k - 1], out) : DDB_EXIT_NEGATIVE;
	inventory_free(v, n);
	return code;
}

int pitr_table(struct archive *a, uint64_t table, struct pitr *out)
{
	struct inventory i;
	int code = inventory_open(a, table, &i);

	*out = (struct pitr){ .groups = 0 };
	if (code == 0)
		code = take_table(a, &i, out);
	inventory_fini(&i);
	return code;
}

int pitr_version(struct archive *a, uint64_t version, struct pitr *p)
{
	uint64_t table = p->table.id;
	struct buf head = { 0 };
	int code;

	if (version == 0 || version == p->table.version)
		return 0;
	pitr_fini(p);
	code = rows_get(a, &head, "t/%016" PRIx64 "/def/%016" PRIx64, table, version);
	if (code == DDB_EXIT_NEGATIVE || (code == 0 && !pitr_init(p, buf_view(&head))))
		code = definition_is_damaged(a, table);
	buf_fini(&head);
	return code;
}

static void free_shared(struct pitr_shared *s)
{
	for (struct loaded *l; (l = s->rows) != NULL; free(l)) {
		s->rows = l->next;
		inventory_fini(&l->i);
	}
	tx_outcome_free(s->committed);
	buf_fini(&s->partitions);
	free(s);
}

void pitr_fini(struct pitr *p)
{
	if (p->shared != NULL)
		free_shared(p->shared);
	free(p->low);
	free(p->high);
	free(p->group);
	table_fini(&p->table);
	coverage_fini(&p->coverage);
	*p = (struct pitr){ .groups = 0 };
}

/* --- choosing a plan ---------------------------------------------------------------------------------------------- */

/* The log of a partition, up to that time. */
static struct replay log_of(struct archive *a, const struct pitr *p, size_t group, uint64_t time)
{
	return (struct replay){
		.a = a,
		.plan = { .group = p->group[group], .time = time },
		.low = p->low[group],
		.high = p->high[group],
	};
}

/* The rows are read once for all partitions.  Sets log->i. */
static int load_rows(const struct pitr *p, struct replay *log)
{
	uint64_t time = restore_plan_begins(&log->plan);
	struct pitr_shared *s = p->shared;
	struct loaded *l = s->rows;
	int code = 0;

	while (l != NULL && l->time != time)
		l = l->next;
	if (l == NULL) {
		l = mem_new(sizeof *l);
		if ((code = inventory_open(log->a, p->table.id, &l->i)) == 0)
			code = inventory_load_since(log->a, &l->i, time);
		l->time = code == 0 ? time : UINT64_MAX;
		l->next = s->rows;
		s->rows = l;
	}
	log->i = &l->i;
	return code;
}

static int make_plan(const struct pitr *p, struct replay *log)
{
	int code;

	pthread_mutex_lock(&p->shared->rows_lock);
	code = log->i == NULL ? load_rows(p, log) : 0;
	if (code == 0)
		code = restore_plan_make(log->a, log->i, &log->plan);
	pthread_mutex_unlock(&p->shared->rows_lock);
	return code;
}

/* A snapshot shows no locks, and the first versions of format 1 took snapshots while locks were held. */
static bool may_hide_locks(const struct restore_plan *plan)
{
	const struct inventory_snapshot *s = plan->snapshot;
	bool has_format_1 = s != NULL && (s->end.object != NULL || (s->parts > 0 && s->part[0].row.sum == 0));

	return has_format_1 && !s->begins && s->time + LOCKED_US > restore_plan_begins(plan) && s->time > LOCKED_US;
}

static int explain_missing(const struct pitr *p, const struct replay *log)
{
	struct buf wanted = { 0 }, why = { 0 };

	timestamp_print(&wanted, restore_plan_begins(&log->plan));
	if (restore_plan_begins(&log->plan) < p->coverage.floor && !log->plan.is_backup) {
		buf_fmt(&why, "%.*s is before the earliest restorable time, ", BYTES_ARG(wanted));
		timestamp_print(&why, p->coverage.floor);
	} else {
		buf_fmt(&why, "the archive does not have %.*s: partition %" PRIu64, BYTES_ARG(wanted),
		        log->plan.missing_group);
		if (log->plan.missing_slot == 0)
			buf_str(&why, " has no snapshot that is old enough");
		else
			buf_fmt(&why, " has a gap or a missing segment at slot %" PRIu64, log->plan.missing_slot);
		buf_str(&why, "; see ddb-archive verify");
	}
	archive_error(log->a, DDB_EXIT_WINDOW, "table %.*s: %.*s", BYTES_ARG(p->table.name), BYTES_ARG(why));
	buf_fini(&wanted);
	buf_fini(&why);
	return DDB_EXIT_WINDOW;
}

/* Make the plan of a replay, and run it.  reset: discards what an earlier attempt has delivered; may be NULL. */
static int attempt_replay(const struct pitr *p, struct replay *log, void (*reset)(void *arg))
{
	int code = make_plan(p, log);

	if (reset != NULL)
		reset(log->arg);
	return code == 0 ? replay_run(log) : code;
}

/*
 * A replay may take several attempts.  The first is from an earlier snapshot, if the log may then show more locks.  The
 * last is for a time that turns out to be that of a backup.
 */
static int run_replay(const struct pitr *p, struct replay *log, void (*reset)(void *arg))
{
	int code = make_plan(p, log);
	const struct restore_plan newest = log->plan;
	uint64_t backup;

	if (code == 0 && may_hide_locks(&newest)) {
		log->plan.snapshot_time = restore_plan_begins(&newest) - LOCKED_US;
		if (attempt_replay(p, log, reset) == 0)
			return 0;
		log->plan = newest;
	}
	if (code == 0)
		code = attempt_replay(p, log, reset);
	if (code != DDB_EXIT_WINDOW)
		return code;
	code = history_last_backup(log->a, p->table.id, newest.time, &backup);
	log->plan.is_backup = backup > 0 && backup == newest.time;
	if (code == 0)
		code = log->plan.is_backup ? attempt_replay(p, log, reset) : DDB_EXIT_WINDOW;
	return code == DDB_EXIT_WINDOW ? explain_missing(p, log) : code;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

/*
 * The log is replayed twice, because a table's changes may not fit in memory.  The first pass finds the last version of
 * each key, and the second emits those versions.  Segments are cached, so a short log is fetched only once.
 */
struct items {
	struct archive *a;
	const struct pitr *p;
	struct replay log;
	uint64_t number; /* versions seen so far */
	struct last_version *newest;
	struct tx_outcome *own; /* from this partition's log; NULL: leave locked items as they are */
	struct key_hasher *hasher;
	struct buf key;
	uint64_t log_bytes; /* of the first pass; above SHORT_LOG_BYTES we hold the lock long_log */
	int (*each)(void *arg, struct bytes item);
	void *arg;
};

static int number_row(void *arg, const struct entry *e, const struct entry_row *row)
{
	struct items *i = arg;
	uint64_t bytes = row->key.n + row->image.n;

	if (i->log_bytes <= SHORT_LOG_BYTES && (i->log_bytes += bytes) > SHORT_LOG_BYTES)
		pthread_mutex_lock(&i->a->bounds->long_log);
	progress_add(bytes, 0);
	if (e->timestamp <= i->log.plan.time)
		last_version_set(i->newest, row->key, ++i->number);
	if (i->own != NULL)
		tx_outcome_row(i->own, e, row);
	return 0;
}

static bool own_has_locks(void *arg)
{
	const struct items *i = arg;

	return i->own != NULL && tx_outcome_has_locks(i->own);
}

static int commit_row(void *arg, const struct entry *e, const struct entry_row *row)
{
	tx_outcome_row(arg, e, row);
	return 0;
}

static bool table_has_locks(void *arg)
{
	return tx_outcome_has_locks(arg);
}

static void end_commits(void *arg)
{
	tx_outcome_end(arg);
}

/* For a lock that was released without a commit timestamp.  The first call replays the logs of all partitions. */
static int look_up_commit(struct items *i, struct bytes txid, bool *committed)
{
	struct tx_outcome *c = i->p->shared->committed;
	uint64_t time = i->log.plan.time;
	int code = 0;

	pthread_mutex_lock(&i->p->shared->committed_lock);
	if (tx_outcome_time(c) != time) {
		tx_outcome_begin(c, time);
		for (size_t g = 0; g < i->p->groups && code == 0; g++) {
			struct replay log = log_of(i->a, i->p, g, time);

			log.row = commit_row;
			log.reads_on = table_has_locks;
			log.arg = c;
			code = run_replay(i->p, &log, end_commits);
		}
		tx_outcome_end(c);
	}
	*committed = tx_outcome_is_committed(c, txid);
	if (code != 0)
		tx_outcome_begin(c, 0); /* or the next call would trust a part of the logs */
	pthread_mutex_unlock(&i->p->shared->committed_lock);
	return code;
}

static int emit_row(void *arg, const struct entry *e, const struct entry_row *row)
{
	struct bytes image = row->image;
	struct items *i = arg;
	struct tx_lock l;
	int code = 0;

	(void)e;
	progress_add(row->key.n + row->image.n, 0);
	if (last_version_of(i->newest, row->key) != ++i->number || (row->flags & ENTRY_ROW_DELETE))
		return 0;
	if (i->own != NULL && row->lock.n > 0 && tx_lock_get(row->lock, &l) && l.kind != TX_LOCK_CHECK) {
		enum tx_outcome_image which = tx_outcome_image(i->own, row->key);
		bool committed = which == TX_OUTCOME_NEW;

		if (which == TX_OUTCOME_UNKNOWN)
			code = look_up_commit(i, l.txid, &committed);
		if (code == 0 && committed)
			image = l.image;
	}
	if (code != 0 || image.n == 0 || item_count(image) == 0)
		return code; /* a row without an item only holds a lock */
	return i->each(i->arg, image);
}

/* Emit an item of a snapshot, unless an entry has changed it since. */
static int emit_unchanged(void *arg, struct bytes item)
{
	struct items *i = arg;
	size_t part;

	buf_clear(&i->key);
	if (key_of_item(&i->key, i->hasher, &i->p->table.key, item, &part) != KEY_OK)
		return DDB_EXIT_NEGATIVE;
	if (!bytes_within(buf_view(&i->key), i->log.low, i->log.high) ||
	    last_version_of(i->newest, buf_view(&i->key)) != 0)
		return 0;
	return i->each(i->arg, item);
}

static void forget_versions(void *arg)
{
	struct items *i = arg;

	last_version_free(i->newest);
	i->newest = last_version_new();
	i->number = 0;
	if (i->own != NULL)
		tx_outcome_begin(i->own, i->log.plan.time);
}

static int emit_log(struct items *i)
{
	struct row_list cache = { .n = 0 };
	int code;

	i->log.cache = &cache;
	i->log.arg = i;
	i->log.row = number_row;
	i->log.reads_on = own_has_locks;
	code = run_replay(i->p, &i->log, forget_versions);
	i->number = 0;
	i->log.row = emit_row;
	i->log.reads_on = NULL;
	if (code == 0)
		code = replay_run(&i->log);
	i->log.cache = NULL;
	row_list_fini(&cache);
	return code;
}

int pitr_items(struct archive *a, const struct pitr *p, size_t group, uint64_t time,
               int (*each)(void *arg, struct bytes item), void *arg)
{
	struct items i = {
		.a = a,
		.p = p,
		.log = log_of(a, p, group, time),
		.own = p->alone ? NULL : tx_outcome_new(false),
		.each = each,
		.arg = arg,
		.hasher = key_hasher_new(),
	};
	int code = emit_log(&i);

	if (code == 0)
		code = snapshot_read(a, &(struct snapshot_read){ i.log.plan.snapshot, 1 / (double)p->groups,
		                                                 emit_unchanged, &i });
	if (i.log_bytes > SHORT_LOG_BYTES)
		pthread_mutex_unlock(&a->bounds->long_log);
	last_version_free(i.newest);
	tx_outcome_free(i.own);
	key_hasher_free(i.hasher);
	buf_fini(&i.key);
	return code;
}

int pitr_each_partition(struct archive *a, const struct pitr *p,
                        int (*each)(struct archive *own, size_t group, void *arg), void *arg)
{
	progress_expect(1);
	return workers_run_large(a, p->groups, PARTITIONS_AT_ONCE, PARTITION_BYTES, each, arg);
}

struct changed {
	uint64_t from;
	struct last_version *out;
};

/*
 * An item that is locked at `from` may be committed before `until` but released after it.  Then no entry between the
 * two times mentions it.
 */
static int record_change(void *arg, const struct entry *e, const struct entry_row *row)
{
	struct changed *c = arg;

	if (e->timestamp > c->from)
		last_version_set(c->out, row->key, e->commit > c->from ? e->commit : e->timestamp);
	else if (row->lock.n > 0)
		last_version_set(c->out, row->key, c->from + 1);
	return 0;
}

int pitr_changed(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                 struct last_version *out)
{
	struct changed c = { from, out };
	struct replay log = log_of(a, p, group, until);

	log.plan.snapshot_time = from;
	log.row = record_change;
	log.arg = &c;
	return run_replay(p, &log, NULL); /* another attempt only sets the same times again */
}
