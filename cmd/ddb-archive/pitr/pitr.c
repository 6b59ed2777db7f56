#include "pitr/pitr.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "data/key.h"
#include "data/lineage.h"
#include "data/tx_lock.h"
#include "format/chain.h"
#include "format/gap.h"
#include "format/inventory.h"
#include "format/predecessor.h"
#include "format/progress.h"
#include "format/restorable_time.h"
#include "format/workers.h"
#include "pitr/last_version.h"
#include "pitr/replay.h"
#include "pitr/snapshot_read.h"
#include "pitr/tx_outcome.h"

#define LOCKED_US 5000000u /* few locks are held for longer */
#define DEFINITIONS_AT_ONCE 32
#define PARTITIONS_AT_ONCE 4
#define PARTITION_BYTES (20u << 20) /* of memory, with a short log */
#define SHORT_LOG_BYTES (8u << 20)

/* --- finding a table ---------------------------------------------------------------------------------------------- */

/* Load the table and its partitions from the head of a definition object.  Returns false if it is malformed. */
static bool load_definition(struct pitr *out, struct bytes head)
{
	struct item_iter it;
	struct value v, g;

	pitr_fini(out);
	if (!table_init(&out->table, object_bytes(head, "Definition")) ||
	    !item_get(head, BYTES_LIT("Partitions"), &v) || v.tag != ITEM_L)
		return false;
	out->committed = tx_outcome_new(true);
	out->group = mem_new(item_count(v.body) * sizeof *out->group + 1);
	out->low = mem_new(item_count(v.body) * sizeof *out->low + 1);
	out->high = mem_new(item_count(v.body) * sizeof *out->high + 1);
	for (it = item_iter(v.body); item_next_value(&it, &g);) {
		out->low[out->groups] = bytes_copy(object_bytes(g.body, "Low"));
		out->high[out->groups] = bytes_copy(object_bytes(g.body, "High"));
		out->group[out->groups++] = attr_number(g.body, "Group");
	}
	return true;
}

struct earlier {
	const char *than;
	char *name;
};

static bool note_earlier(void *arg, const char *name, uint64_t bytes)
{
	struct earlier *e = arg;

	(void)bytes;
	if (strcmp(name, e->than) >= 0)
		return false;
	free(e->name);
	e->name = mem_str(name);
	return true;
}

/* Get the object *name.  If another copy of the cluster has its key, replace the name by an earlier one. */
static enum repo_result get_readable(struct archive *a, const char *prefix, char **name, struct buf *raw)
{
	enum repo_result r;

	while (predecessor_has_foreign_key(a, r = repo_get(a->repo, *name, raw))) {
		struct earlier e = { .than = *name };
		enum repo_result listed = repo_list(a->repo, prefix, NULL, note_earlier, &e);

		if (listed != REPO_OK || e.name == NULL) {
			free(e.name);
			return listed != REPO_OK ? listed : r;
		}
		free(*name);
		*name = e.name;
	}
	return r;
}

/* Load the newest definition in dir if the table has that name (NULL: any name).  *same says whether it was loaded. */
static int read_definition(struct archive *a, const char *dir, const char *name, bool *same, struct pitr *out)
{
	char *prefix = mem_fmt("%s/def/", dir), *last = NULL;
	enum repo_result r = repo_last(a->repo, prefix, &last);
	struct buf raw = { 0 };
	struct bytes head;
	int code = 0;

	*same = false;
	if (r == REPO_OK && last != NULL)
		r = get_readable(a, prefix, &last, &raw);
	if (r != REPO_OK) {
		code = archive_failed(a, last != NULL ? last : prefix, r);
	} else if (last != NULL && !object_open(buf_view(&raw), &head, NULL)) {
		code = archive_error(a, DDB_EXIT_NEGATIVE, "%s is damaged", last);
	} else if (last != NULL && (name == NULL || bytes_is(object_bytes(head, "TableName"), name))) {
		*same = load_definition(out, head);
		if (!*same)
			log_warn("%s is malformed", last);
	}
	free(prefix);
	free(last);
	buf_fini(&raw);
	return code;
}

static int read_restorable_time(struct archive *a, struct pitr *p)
{
	return restorable_time_of(a, p->table.id, &p->restorable_time);
}

struct search {
	const char *name;
	uint64_t *table;
	struct pitr *found; /* for each table; without groups if it has another name */
};

static int match_table(struct archive *own, size_t i, void *arg)
{
	const struct search *s = arg;
	char *dir = archive_table(own, s->table[i]);
	bool same;
	int code = read_definition(own, dir, s->name, &same, &s->found[i]);

	free(dir);
	return code;
}

int pitr_find(struct archive *a, const char *name, struct pitr *out)
{
	struct search s = { .name = name };
	size_t tables;
	int code = inventory_tables(a, &s.table, &tables);

	*out = (struct pitr){ .groups = 0 };
	s.found = mem_new(tables * sizeof *s.found);
	if (code == 0)
		code = workers_run(a, tables, a->dir == NULL ? DEFINITIONS_AT_ONCE : 1, match_table, &s);
	while (tables-- > 0) {
		if (out->groups == 0 && s.found[tables].groups > 0)
			*out = s.found[tables];
		else
			pitr_fini(&s.found[tables]);
	}
	free(s.found);
	free(s.table);
	if (code == 0 && out->groups == 0)
		return DDB_EXIT_NEGATIVE;
	return code == 0 ? read_restorable_time(a, out) : code;
}

int pitr_table(struct archive *a, uint64_t table, struct pitr *out)
{
	char *dir = archive_table(a, table);
	bool there;
	int code;

	*out = (struct pitr){ .groups = 0 };
	code = read_definition(a, dir, NULL, &there, out);
	if (code == 0 && !there)
		code = DDB_EXIT_NEGATIVE;
	free(dir);
	return code == 0 ? read_restorable_time(a, out) : code;
}

int pitr_version(struct archive *a, uint64_t version, struct pitr *p)
{
	char *dir = archive_table(a, p->table.id), *name = mem_fmt("%s/def/%016" PRIx64, dir, version);
	enum repo_result r = REPO_OK;
	uint64_t restorable_time = p->restorable_time;
	struct buf raw = { 0 };
	struct bytes head;
	int code = 0;

	if (version != 0 && version != p->table.version)
		r = repo_get(a->repo, name, &raw);
	if (r != REPO_OK)
		code = archive_failed(a, name, r);
	else if (raw.n > 0 && (!object_open(buf_view(&raw), &head, NULL) || !load_definition(p, head)))
		code = archive_error(a, DDB_EXIT_NEGATIVE, "%s is damaged", name);
	p->restorable_time = restorable_time;
	buf_fini(&raw);
	free(name);
	free(dir);
	return code;
}

/* Find the first object snap/SLOT/end. */
static bool find_first_end(void *arg, const char *name, uint64_t bytes)
{
	size_t n = strlen(name);

	(void)bytes;
	if (n < 4 || strcmp(name + n - 4, "/end") != 0)
		return true;
	*(char **)arg = mem_str(name);
	return false;
}

/* The first version of ddb-archive wrote no floor.  Then the latest of the partitions' first snapshots serves. */
static int first_snapshot(struct archive *a, const struct pitr *p, uint64_t *time)
{
	int code = 0;

	*time = 0;
	for (size_t i = 0; i < p->groups && code == 0; i++) {
		char *dir = archive_group(a, p->table.id, p->group[i]), *prefix = mem_fmt("%s/snap/", dir),
		     *first = NULL;
		enum repo_result r = repo_list(a->repo, prefix, NULL, find_first_end, &first);
		struct buf raw = { 0 };
		struct lineage l;
		struct bytes head;

		if (r == REPO_OK && first != NULL)
			r = repo_get(a->repo, first, &raw);
		if (r != REPO_OK)
			code = archive_failed(a, prefix, r);
		else if (first == NULL || !object_open(buf_view(&raw), &head, NULL))
			code = lineage_of(p->table.definition, p->group[i], &l) ? 0 : DDB_EXIT_WINDOW;
		else if (attr_number(head, "Time") > *time)
			*time = attr_number(head, "Time");
		buf_fini(&raw);
		free(first);
		free(prefix);
		free(dir);
	}
	return code;
}

int pitr_earliest(struct archive *a, const struct pitr *p, uint64_t *time)
{
	int code = restorable_time_floor(a, p->table.id, time);

	return code == 0 && *time == 0 ? first_snapshot(a, p, time) : code;
}

void pitr_fini(struct pitr *p)
{
	table_fini(&p->table);
	for (size_t i = 0; i < p->groups; i++) {
		free((void *)p->low[i].p);
		free((void *)p->high[i].p);
	}
	free(p->low);
	free(p->high);
	free(p->group);
	tx_outcome_free(p->committed);
	*p = (struct pitr){ .groups = 0 };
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
	if (e->timestamp <= i->log.time)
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

/*
 * Choose the snapshot to start from, and call use, which returns DDB_EXIT_WINDOW if the log after it has a gap.
 *
 * A snapshot shows no locks, and earlier versions took snapshots while locks were held.  So we prefer a snapshot that
 * is a little older than log->time: the log then contains the locks of that time.
 */
static int with_snapshot_of(struct items *i, struct replay *log, uint64_t newest,
                            int (*use)(struct items *i, struct replay *log, uint64_t slot, struct bytes head))
{
	const uint64_t latest[] = { newest > LOCKED_US ? newest - LOCKED_US : 0, newest };
	char *dir = archive_group(log->a, log->table, log->group);
	int code = DDB_EXIT_WINDOW;

	for (size_t n = 0; n < 2 && code == DDB_EXIT_WINDOW; n++) {
		struct buf end = { 0 };
		struct bytes head;
		uint64_t slot = 0;

		log->newest = n == 1;
		if (latest[n] > 0)
			code = chain_find_snapshot(log->a, log->table, log->group, latest[n], &slot, &end);
		if (code == 0 && slot > 0) {
			head = buf_view(&end);
			log->since = attr_number(head, "Previous");
			code = use(i, log, slot, head);
		} else if (code == 0) {
			code = DDB_EXIT_WINDOW;
		}
		buf_fini(&end);
	}
	free(dir);
	return code;
}

/* A child partition has no snapshot from before the split.  Then start from its parent's, and replay both logs. */
static int with_snapshot(struct items *i, const struct pitr *p, struct replay *log,
                         int (*use)(struct items *i, struct replay *log, uint64_t slot, struct bytes head))
{
	uint64_t newest = log->time;
	int code = with_snapshot_of(i, log, newest, use);
	struct lineage l;

	while (code == DDB_EXIT_WINDOW && log->splits < REPLAY_SPLITS_MAX &&
	       lineage_of(p->table.definition, log->group, &l)) {
		log->split[log->splits++] = (struct replay_split){ log->group, l.time, l.slot + 1 };
		log->group = l.parent;
		newest = l.time < newest ? l.time : newest;
		code = with_snapshot_of(i, log, newest, use);
	}
	return code;
}

/* The log of a partition, up to that time. */
static struct replay log_of(struct archive *a, const struct pitr *p, size_t group, uint64_t time)
{
	return (struct replay){ .a = a,
		                .table = p->table.id,
		                .group = p->group[group],
		                .time = time,
		                .low = p->low[group],
		                .high = p->high[group] };
}

static int read_commits(struct items *i, struct replay *log, uint64_t slot, struct bytes head)
{
	int code = replay_run(log, slot);

	(void)head;
	tx_outcome_end(i->p->committed);
	return code;
}

/* For a lock that was released without a commit timestamp.  The first call replays the logs of all partitions. */
static int look_up_commit(struct items *i, struct bytes txid, bool *committed)
{
	struct tx_outcome *c = i->p->committed;
	int code = 0;

	pthread_mutex_lock(&i->a->bounds->committed);
	if (tx_outcome_time(c) != i->log.time) {
		tx_outcome_begin(c, i->log.time);
		for (size_t g = 0; g < i->p->groups && code == 0; g++) {
			struct replay log = log_of(i->a, i->p, g, i->log.time);

			log.row = commit_row;
			log.reads_on = table_has_locks;
			log.arg = c;
			code = with_snapshot(i, i->p, &log, read_commits);
		}
	}
	*committed = tx_outcome_is_committed(c, txid);
	if (code != 0)
		tx_outcome_begin(c, 0); /* or the next call would trust a part of the logs */
	pthread_mutex_unlock(&i->a->bounds->committed);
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
	if (!replay_has(&i->log, buf_view(&i->key)) || last_version_of(i->newest, buf_view(&i->key)) != 0)
		return 0;
	return i->each(i->arg, item);
}

static int replay(struct items *i, uint64_t slot,
                  int (*row)(void *arg, const struct entry *e, const struct entry_row *row),
                  bool (*reads_on)(void *arg))
{
	i->number = 0;
	i->log.row = row;
	i->log.reads_on = reads_on;
	return replay_run(&i->log, slot);
}

static int read_items(struct items *i, struct replay *log, uint64_t slot, struct bytes head)
{
	const struct snapshot_read snapshot = {
		.table = log->table,
		.group = log->group,
		.slot = slot,
		.parts = attr_number(head, "Parts"),
		.share = 1 / (double)i->p->groups,
		.each = emit_unchanged,
		.arg = i,
	};
	struct replay_cache kept = { .n = 0 };
	int code;

	i->newest = last_version_new();
	i->log.kept = &kept;
	if (i->own != NULL)
		tx_outcome_begin(i->own, i->log.time);
	code = replay(i, slot, number_row, own_has_locks);
	if (code == 0)
		code = replay(i, slot, emit_row, NULL);
	i->log.kept = NULL;
	replay_cache_fini(&kept);
	if (code == 0)
		code = snapshot_read(i->a, &snapshot);
	last_version_free(i->newest);
	return code;
}

/* The end of the last restorable period before that time; 0: there is none. */
static uint64_t gap_before(struct archive *a, uint64_t table, uint64_t time)
{
	uint64_t from = 0;
	struct gap *v;
	size_t n;

	gap_list(a, table, &v, &n);
	for (size_t i = 0; i < n; i++)
		if (v[i].floor < v[i].from && v[i].from < time)
			from = v[i].from;
	free(v);
	return from;
}

static void explain_not_restorable(struct archive *a, const struct pitr *p, uint64_t time)
{
	struct buf wanted = { 0 }, first = { 0 };
	uint64_t earliest;
	bool is_early = p->any_time && pitr_earliest(a, p, &earliest) == 0 && time < earliest;
	uint64_t gap = is_early ? gap_before(a, p->table.id, time) : 0;

	timestamp_print(&wanted, time);
	if (gap > 0) {
		timestamp_print(&first, gap);
		archive_error(
			a, DDB_EXIT_WINDOW,
			"table %.*s: %.*s lies in a gap of its archive, which begins after %.*s; see `ddb-archive list "
			"--gaps`",
			BYTES_ARG(p->table.name), BYTES_ARG(wanted), BYTES_ARG(first));
	} else if (is_early) {
		timestamp_print(&first, earliest);
		archive_error(a, DDB_EXIT_WINDOW, "table %.*s: %.*s is before the earliest restorable time, %.*s",
		              BYTES_ARG(p->table.name), BYTES_ARG(wanted), BYTES_ARG(first));
	} else {
		archive_error(
			a, DDB_EXIT_WINDOW,
			"table %.*s: the archive does not have %.*s: it begins later, has a gap there, or lacks a "
			"segment; see ddb-archive verify",
			BYTES_ARG(p->table.name), BYTES_ARG(wanted));
	}
	buf_fini(&wanted);
	buf_fini(&first);
}

int pitr_items(struct archive *a, const struct pitr *p, size_t group, uint64_t time,
               int (*each)(void *arg, struct bytes item), void *arg)
{
	struct items i = {
		.a = a,
		.p = p,
		.log = log_of(a, p, group, time),
		.each = each,
		.arg = arg,
		.hasher = key_hasher_new(),
	};
	int code;

	i.log.arg = &i;
	i.own = p->alone ? NULL : tx_outcome_new(false);
	code = with_snapshot(&i, p, &i.log, read_items);
	if (i.log_bytes > SHORT_LOG_BYTES)
		pthread_mutex_unlock(&a->bounds->long_log);
	if (code == DDB_EXIT_WINDOW)
		explain_not_restorable(a, p, time);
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
	uint64_t from, until;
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

/* log is set up for `from`, the time for which the snapshot was chosen. */
static int read_changed(struct items *i, struct replay *log, uint64_t slot, struct bytes head)
{
	struct changed *c = i->arg;
	struct replay all = *log;

	(void)head;
	all.time = c->until;
	all.newest = false; /* it is the newest before `from`, but not before `until` */
	return replay_run(&all, slot);
}

int pitr_changed(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                 struct last_version *out)
{
	struct changed c = { from, until, out };
	struct replay log = log_of(a, p, group, from);
	int code;

	log.row = record_change;
	log.arg = &c;
	code = with_snapshot(&(struct items){ .arg = &c }, p, &log, read_changed);
	if (code == DDB_EXIT_WINDOW)
		archive_error(a, code, "table %.*s: the archive begins later, or has a gap between these times",
		              BYTES_ARG(p->table.name));
	return code;
}
