#include "push/push.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "base/wait.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "format/restorable_time.h"
#include "format/workers.h"
#include "pitr/pitr.h"
#include "push/leader.h"
#include "push/push_part.h"
#include "push/resolve.h"
#include "push/snapshot.h"

#define LOCK_PACE WAIT_PACE(1, 200) /* most transactions release their locks within milliseconds */
#define SPLIT_MS 30000              /* time for memds to learn of a split */
#define LAG_US 10000000u            /* how far a partition may lag until the next push_run */

static void put_partitions(const struct location *p, struct item_build *b)
{
	attr_put_open(b, "Partitions", ITEM_L);
	for (size_t i = 0; i < p->parts; i++) {
		item_build_open(b, ITEM_M);
		attr_put_u64(b, "Group", p->part[i].group);
		item_build_name(b, BYTES_LIT("Low")), item_build_b(b, p->part[i].low);
		item_build_name(b, BYTES_LIT("High")), item_build_b(b, p->part[i].high);
		item_build_close(b);
	}
	item_build_close(b);
}

/* Delete the object if it is damaged.  Returns true if it was deleted. */
static bool discard_if_damaged(struct archive *a, const char *name)
{
	struct buf raw = { 0 };
	struct bytes head;
	enum repo_result r = repo_get(a->repo, name, &raw);
	bool damaged = r == REPO_DAMAGED || (r == REPO_OK && !object_open(buf_view(&raw), &head, NULL));

	buf_fini(&raw);
	if (damaged)
		log_warn("%s is damaged; writing it again", name);
	return damaged && repo_discard(a->repo, name) == REPO_OK;
}

static int put_definition(struct archive *a, struct push *p)
{
	const struct table *t = &p->location.table;
	char *dir = archive_table(a, t->id), *name = mem_fmt("%s/def/%016" PRIx64, dir, t->version);
	struct item_build head;
	struct buf raw = { 0 };
	enum repo_result r;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_s(&head, "TableName", t->name);
	item_build_name(&head, BYTES_LIT("Definition")), item_build_b(&head, t->definition);
	attr_put_u64(&head, "Table", t->id);
	put_partitions(&p->location, &head);
	item_build_close(&head);
	object_make(&head, BYTES_NONE, &raw);
	r = repo_put(a->repo, name, buf_view(&raw));
	if (r == REPO_EXISTS && discard_if_damaged(a, name))
		r = repo_put(a->repo, name, buf_view(&raw));
	item_build_fini(&head);
	buf_fini(&raw);
	if (r == REPO_OK)
		p->version = t->version;
	free(dir);
	free(name);
	return r == REPO_OK ? 0 : archive_failed(a, "definition", r);
}

/* Write the object what/TIME, and delete its predecessor what/OLD. */
static int put_time(struct archive *a, struct push *p, const char *what, uint64_t time, uint64_t *old)
{
	char *dir = archive_table(a, p->location.table.id), *name = mem_fmt("%s/%s/%016" PRIx64, dir, what, time);
	char *before = mem_fmt("%s/%s/%016" PRIx64, dir, what, *old);
	struct item_build head;
	enum repo_result r;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Table", p->location.table.id);
	attr_put_u64(&head, "Time", time);
	attr_put_open(&head, "Partitions", ITEM_L);
	for (size_t i = 0; i < p->location.parts; i++) {
		item_build_open(&head, ITEM_M);
		attr_put_u64(&head, "Group", p->chain[i].group);
		attr_put_u64(&head, "Next", p->chain[i].next);
		attr_put_u64(&head, "Snapshot", p->chain[i].snapshot);
		item_build_close(&head);
	}
	item_build_close(&head);
	r = archive_put(a, name, &head, BYTES_NONE);
	if (r == REPO_EXISTS)
		r = REPO_OK; /* another process has published the same time */
	if (r == REPO_OK && *old > 0 && *old != time)
		r = repo_delete(a->repo, before);
	if (r == REPO_OK)
		*old = time;
	else
		archive_failed(a, name, r);
	free(dir);
	free(name);
	free(before);
	return r == REPO_OK ? 0 : DDB_EXIT_UNAVAILABLE;
}

/* The floor is the time of the latest snapshot that follows a gap or is the first. */
static int publish_floor(struct archive *a, struct push *p)
{
	uint64_t floor = 0;

	fault_hit("push.floor");
	for (size_t i = 0; i < p->location.parts; i++)
		if (p->chain[i].begins && p->chain[i].snapshot_time > floor)
			floor = p->chain[i].snapshot_time;
	return push_publish_floor(a, p, floor);
}

struct times {
	struct archive *a;
	char *newest;
};

/* Keep the newest object and delete the older ones, which concurrent pushes leave. */
static bool keep_newest(void *arg, const char *name, uint64_t bytes)
{
	struct times *t = arg;

	(void)bytes;
	if (t->newest != NULL)
		repo_delete(t->a->repo, t->newest);
	free(t->newest);
	t->newest = mem_str(name);
	return true;
}

static int newest_time(struct archive *a, const struct push *p, const char *what, uint64_t *out)
{
	char *dir = archive_table(a, p->location.table.id);
	struct times all = { .a = a };
	int code = archive_list(a, keep_newest, &all, "%s/%s/", dir, what);

	if (all.newest != NULL)
		archive_number(all.newest, out);
	free(all.newest);
	free(dir);
	return code;
}

/* --- loading ------------------------------------------------------------------------------------------------------ */

struct loading {
	struct push *p;
	size_t *part; /* those that are new to this process */
	size_t parts;
};

/* A round bounds its memory by p->large. */
static int each_part(struct archive *a, const struct push *p, size_t n,
                     int (*each)(struct archive *own, size_t i, void *arg), void *arg)
{
	return push_is_in_round(p) ? workers_run(a, n, PUSH_AT_ONCE, each, arg)
	                           : workers_run_large(a, n, PUSH_LARGE_AT_ONCE, PUSH_LARGE_BYTES, each, arg);
}

static int load_part(struct archive *a, size_t k, void *arg)
{
	const struct loading *l = arg;
	const struct push_part o = { a, l->p, &l->p->location.part[l->part[k]], &l->p->chain[l->part[k]], NULL };

	return o.c->assumed ? push_part_check(&o) : push_part_load(&o);
}

/* Load the chains of all partitions of p->location, reusing those in old.  checked: against the leaders' logs. */
static int load_chains(struct archive *a, struct push *p, const struct chain *old, size_t n, bool checked)
{
	struct loading l = { .p = p };
	int code;

	p->chain = mem_new(p->location.parts * sizeof *p->chain);
	for (size_t i = 0; i < p->location.parts; i++) {
		size_t k = 0;

		while (k < n && old[k].group != p->location.part[i].group)
			k++;
		if (k < n)
			p->chain[i] = old[k];
		if (k == n || !checked)
			MEM_PUSH(l.part, l.parts, i);
	}
	code = each_part(a, p, l.parts, load_part, &l);
	free(l.part);
	return code;
}

/* p->location must be set. */
static int load_state(struct archive *a, struct push *p)
{
	int code = push_is_in_round(p) ? 0 : restorable_time_of(a, p->location.table.id, &p->announced);

	if (code == 0)
		code = load_chains(a, p, NULL, 0, false);
	if (code == 0)
		code = newest_time(a, p, "reach", &p->published);
	return code == 0 ? newest_time(a, p, "floor", &p->floor) : code;
}

static int locate(struct archive *a, const char *table, struct push *p)
{
	enum result r = locate_table(a->link, &a->cluster, table, &p->location);

	p->chain = NULL;
	p->version = p->restorable_time = p->confirmed = p->published = p->floor = p->announced = 0;
	if (r == RESULT_OK)
		return 0;
	return archive_error(a, r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE, "table %s: %s", table,
	                     r == RESULT_NO_TABLE ? "no such table" : "the cluster does not answer");
}

int push_begin(struct archive *a, const char *table, struct push *p)
{
	int code = locate(a, table, p);

	return code == 0 ? load_state(a, p) : code;
}

int push_resume(struct archive *a, const char *table, const struct checkpoint *k, struct push *p)
{
	int code = locate(a, table, p);

	if (code != 0)
		return code;
	if (p->location.table.id != k->table)
		return load_state(a, p);
	p->version = k->version;
	p->published = k->published;
	p->floor = k->floor;
	return load_chains(a, p, k->chain, k->chains, false);
}

/* Locate the table again: its definition may have changed, replicas may have moved, and partitions may have split. */
static int relocate(struct archive *a, struct push *p)
{
	char *name = mem_fmt("%.*s", BYTES_ARG(p->location.table.name));
	struct chain *old = p->chain;
	size_t n = p->location.parts;
	struct location now;
	enum result r = locate_table(a->link, &a->cluster, name, &now);
	int code = r == RESULT_OK ? 0 : r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;

	if (code == 0 && now.table.id != p->location.table.id) {
		locate_fini(&now);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0) {
		locate_fini(&p->location);
		p->location = now;
		code = load_chains(a, p, old, n, true);
		free(old);
	} else {
		archive_error(a, code, "table %s: %s", name,
		              code == DDB_EXIT_NEGATIVE ? "it was deleted" : "the cluster does not answer");
	}
	free(name);
	return code;
}

/* --- pushing ------------------------------------------------------------------------------------------------------ */

static bool relies_on_parent(const struct chain *c)
{
	return c->snapshot == 0 && chain_continues_parent(c);
}

/* A child cannot rely on a parent that has had a gap since its snapshot from before the split.  Parents come first. */
static void inherit_gap(struct push *p, struct chain *child)
{
	struct lineage l;

	if (!lineage_of(p->location.table.definition, child->group, &l))
		return;
	for (const struct chain *c = p->chain; c < child; c++)
		if (c->group == l.parent)
			child->broken |= c->broken || (c->begins && c->snapshot > l.slot) ||
			                 (c->whole > c->snapshot && !chain_continues_parent(c));
}

struct pushing {
	struct push *p;
	bool *waits; /* for each partition: it relies on its parent, which is pushed first */
	pthread_mutex_t lock;
	uint64_t restorable_time;
};

static int push_one(struct archive *a, struct pushing *all, size_t i)
{
	struct push *p = all->p;
	uint64_t time = 0;
	int code = push_part_run(&(struct push_part){ a, p, &p->location.part[i], &p->chain[i], &all->lock }, &time);

	pthread_mutex_lock(&all->lock);
	all->restorable_time = MIN(all->restorable_time, time);
	pthread_mutex_unlock(&all->lock);
	return code;
}

static int push_unless_waiting(struct archive *a, size_t i, void *arg)
{
	struct pushing *all = arg;

	return all->waits[i] ? 0 : push_one(a, all, i);
}

/* Push every partition once.  *restorable_time is the earliest of their times. */
static int push_parts(struct archive *a, struct push *p, uint64_t *restorable_time)
{
	struct push_ahead_pass pass = { .table = p->location.table.id, .floor = p->floor, .announced = p->announced };
	struct pushing all = { p, mem_new(p->location.parts * sizeof *all.waits), PTHREAD_MUTEX_INITIALIZER,
		               UINT64_MAX };
	int code, recorded;

	for (size_t i = 0; i < p->location.parts; i++)
		all.waits[i] = relies_on_parent(&p->chain[i]);
	code = each_part(a, p, p->location.parts, push_unless_waiting, &all);
	for (size_t i = 0; i < p->location.parts && code == 0; i++)
		if (all.waits[i]) {
			inherit_gap(p, &p->chain[i]);
			code = push_one(a, &all, i);
		}
	free(all.waits);
	*restorable_time = all.restorable_time;
	pass.newest = push_newest(p);
	pass.definition = p->location.table.definition;
	recorded = push_ahead_record(a, &p->ahead, &pass);
	if (code == 0 && leap_is_wrong(&p->leap, pass.newest))
		code = ahead_range_put(a, pass.table, p->leap.wrong, false);
	if (code == 0)
		p->leap.wrong.to = 0;
	return code != 0 ? code : recorded;
}

/* The earliest time that is restorable for all partitions.  After a gap there is none until a new snapshot. */
static uint64_t earliest_time(const struct push *p)
{
	uint64_t time = 0;

	for (size_t i = 0; i < p->location.parts; i++) {
		const struct chain *c = &p->chain[i];

		if (c->broken)
			return UINT64_MAX;
		if (chain_continues_parent(c))
			continue;
		if (c->whole > c->snapshot)
			return UINT64_MAX;
		time = c->snapshot_time > time ? c->snapshot_time : time;
	}
	return time;
}

bool push_awaits_snapshots(const struct push *p)
{
	return earliest_time(p) == UINT64_MAX;
}

/* While timestamps are ahead, the writes of seconds lie within microseconds. */
static bool lags(const struct push *p, uint64_t restorable_time)
{
	return restorable_time + (p->ahead.range.to > 0 ? 0 : LAG_US) < p->wanted;
}

/* Was the restorable time promised by clocks that have been set back since? */
static bool has_lapsed(const struct push *p, uint64_t announced)
{
	return timestamp_is_ahead(announced, p->ahead.wall) && announced > push_newest(p) && announced > p->confirmed;
}

/* Lower all restorable times of the table to `time`. */
static int retract(struct archive *a, struct push *p, uint64_t time)
{
	int code = newest_time(a, p, "reach", &p->published);

	p->retracted = true;
	p->restorable_time = time < p->restorable_time ? time : p->restorable_time;
	if (code == 0 && p->published > time)
		code = put_time(a, p, "reach", time, &p->published);
	if (code == 0 && !push_is_in_round(p))
		code = restorable_time_lower(a, p->location.table.id, time);
	if (code == 0)
		p->announced = time;
	return code;
}

static int run_once(struct archive *a, struct push *p)
{
	int code = p->version > 0 ? relocate(a, p) : 0;
	uint64_t restorable_time = 0, announced = p->announced;

	if (code == 0 && p->version != p->location.table.version)
		code = put_definition(a, p);
	p->due = false;
	p->confirmed = 0;
	/*
	 * Snapshots take a while, and clocks differ.  So after one pass some partitions may be complete only up to a
	 * time before the entries of others.  Further passes let them catch up.
	 */
	for (int pass = 0; pass < 3 && code == 0 && !p->due &&
	                   (pass == 0 || restorable_time < earliest_time(p) || lags(p, restorable_time));
	     pass++) {
		code = push_parts(a, p, &restorable_time);
		if (push_newest(p) > p->wanted && !p->final)
			p->wanted = push_newest(p);
	}
	if (code != 0 || restorable_time < earliest_time(p))
		return code;
	p->confirmed = restorable_time;
	if (restorable_time > p->restorable_time)
		p->restorable_time = restorable_time;
	if (has_lapsed(p, announced))
		code = retract(a, p, restorable_time);
	if (p->restorable_time > p->announced)
		p->announced = p->restorable_time;
	/* Publish the restorable time before the floor, so that an archive with a floor always has both. */
	if (code == 0 && (!p->log_only || p->published == 0))
		code = push_publish_restorable_time(a, p);
	if (code == 0)
		code = publish_floor(a, p);
	if (code == 0)
		push_ahead_correct_since(a, &p->ahead, &p->location.table, p->floor);
	return code;
}

int push_run(struct archive *a, struct push *p)
{
	struct wait w = { 0 };
	uint64_t version = 0;
	int code;

	while ((code = run_once(a, p)) == SNAPSHOT_SPLIT) {
		if (version != p->version)
			w = wait_begin(SPLIT_MS, WAIT_CLUSTER);
		version = p->version;
		if (!rpc_retry(a->link, &w))
			return archive_error(
				a, DDB_EXIT_UNAVAILABLE,
				"table %.*s: the routing map still lacks a split of one of its partitions; `ddb "
				"status` shows whether autoadmin is active",
				BYTES_ARG(p->location.table.name));
	}
	return code;
}

/* The definition comes last, so the next process sees that this one was cut off.  Only a split needs it first. */
int push_last_writes(struct archive *a, struct push *p)
{
	const struct table *t = &p->location.table;
	struct pitr archived = { .groups = 0 };
	bool log_only = p->log_only;
	int code = 0;

	if (!t->recovery && pitr_table(a, t->id, &archived) == 0 && archived.table.recovery) {
		p->version = archived.groups == p->location.parts ? t->version : 0;
		p->log_only = true;
		code = push_run(a, p);
		p->log_only = log_only;
		fault_hit("push.last");
		if (code == 0)
			code = push_publish_restorable_time(a, p);
		if (code == 0)
			code = put_definition(a, p);
	}
	pitr_fini(&archived);
	return code;
}

int push_publish_restorable_time(struct archive *a, struct push *p)
{
	int code = resolve_within(a, p);

	return code == 0 && p->restorable_time > p->published
	               ? put_time(a, p, "reach", p->restorable_time, &p->published)
	               : code;
}

int push_publish_floor(struct archive *a, struct push *p, uint64_t time)
{
	return time > p->floor ? put_time(a, p, "floor", time, &p->floor) : 0;
}

int push_retire(struct archive *a, uint64_t table, uint64_t time)
{
	struct push p = { .location.table.id = table };
	int code = newest_time(a, &p, "reach", &p.published);

	return code == 0 && p.published > 0 && time > p.published ? put_time(a, &p, "reach", time, &p.published) : code;
}

uint64_t push_slots(const struct push *p)
{
	uint64_t slots = 0;

	for (size_t i = 0; i < p->location.parts; i++)
		slots += p->chain[i].next;
	return slots;
}

int push_lock(struct archive *a, const char *table)
{
	int fd = archive_lock_file(a, "push", table);

	if (fd >= 0)
		flock(fd, LOCK_EX);
	return fd;
}

void push_unlock(int lock)
{
	if (lock >= 0)
		close(lock);
}

void push_end(struct push *p)
{
	locate_fini(&p->location);
	free(p->chain);
	p->chain = NULL;
}

/* --- final times -------------------------------------------------------------------------------------------------- */

uint64_t push_newest(const struct push *p)
{
	uint64_t time = 0;

	for (size_t i = 0; i < p->location.parts; i++) {
		time = p->chain[i].time > time ? p->chain[i].time : time;
		time = p->chain[i].snapshot_time > time ? p->chain[i].snapshot_time : time;
	}
	return time;
}

/* Push until all leaders have confirmed a time that is at least as late. */
static int run_until(struct archive *a, struct push *p, uint64_t time)
{
	struct wait w = { 0 };

	for (;;) {
		int code = push_run(a, p);

		if (code != 0 || (p->confirmed > 0 && p->confirmed >= time))
			return code;
		if (w.end_ms == 0) /* the first push may have taken snapshots, which is no waiting */
			w = wait_begin(LEADER_LOCK_MS, LOCK_PACE);
		if (!rpc_retry(a->link, &w))
			return archive_error(a, DDB_EXIT_UNAVAILABLE, "table %.*s: %s",
			                     BYTES_ARG(p->location.table.name), leader_why(RESULT_CONFLICT));
	}
}

/*
 * An acknowledged write is chosen, as are all entries of an acknowledged transaction.  So after one push the archive
 * has their timestamps.
 */
int push_present(struct archive *a, struct push *p, uint64_t *time)
{
	int code = run_until(a, p, 0);

	if (code == 0)
		code = restorable_time_of(a, p->location.table.id, time);
	*time = p->restorable_time > *time ? p->restorable_time : *time;
	*time = push_newest(p) > *time ? push_newest(p) : *time;
	return code;
}

int push_reach(struct archive *a, struct push *p, uint64_t time)
{
	p->wanted = time;
	return run_until(a, p, time);
}

int push_finalize(struct archive *a, struct push *p, uint64_t *time)
{
	bool choose = *time == 0;
	int code;

	do {
		p->final = false;
		code = choose ? push_present(a, p, time) : 0;
		p->final = true;
		if (code == 0)
			code = push_reach(a, p, *time);
	} while (code == 0 && choose && *time < p->floor); /* a gap has moved the floor */
	return code;
}

uint64_t push_until(struct archive *a, struct bytes table, uint64_t id, uint64_t time)
{
	char *name = mem_fmt("%.*s", BYTES_ARG(table));
	struct push p = { .restorable_time = 0 };
	bool done = locate_is_reached(a->link, &a->cluster) &&
	            locate_table(a->link, &a->cluster, name, &p.location) == RESULT_OK &&
	            (id == 0 || p.location.table.id == id) && load_state(a, &p) == 0 &&
	            push_finalize(a, &p, &time) == 0;

	push_end(&p);
	free(name);
	return done ? time : 0;
}

uint64_t push_now(struct archive *a, const char *table)
{
	return push_until(a, bytes_str(table), 0, 0);
}
