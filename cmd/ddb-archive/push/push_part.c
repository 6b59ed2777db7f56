#include "push/push_part.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/timestamp.h"
#include "data/lineage.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "proto/entry.h"
#include "push/push_commit.h"
#include "push/replicas.h"
#include "timeline/timeline.h"

#define SKEW_US 2000000u /* a leader whose clock is less far behind is waited for */

/* The partition's log does not continue the archive.  Several threads may find that at once. */
static int has_diverged(const struct push_part *o, const char *which)
{
	log_err("partition %" PRIu64 ": the archive has %s writes than the cluster, so the cluster was reset to an "
	        "older copy",
	        o->at->group, which);
	return timeline_leave(o->a);
}

/* --- the chain ---------------------------------------------------------------------------------------------------- */

/* Is the parent restorable as it was before this split, from its own snapshots or from those of an ancestor? */
static int is_restorable(struct archive *a, const struct table *t, const struct lineage *split, bool *has)
{
	struct buf end = { 0 };
	struct lineage l;
	uint64_t slot;
	int code = chain_find_snapshot(a, t->id, split->parent, split->time, split->slot, &slot, &end);

	*has = code == 0 && slot > 0;
	if (code == 0 && !*has && lineage_of(t->definition, split->parent, &l))
		code = is_restorable(a, t, &l, has);
	buf_fini(&end);
	return code;
}

static int load_chain(struct archive *a, const struct table *t, uint64_t group, struct chain *out)
{
	int code = chain_load(a, t->id, group, 0, out);
	struct lineage l;
	bool has = false;

	if (code == 0 && out->snapshot == 0 && lineage_of(t->definition, group, &l))
		code = is_restorable(a, t, &l, &has);
	return has ? chain_load(a, t->id, group, l.slot + 1, out) : code;
}

/*
 * The histories diverge if the cluster's directory was replaced by an older copy that was then written to.  The last
 * archived entry then has another timestamp in the cluster's log.  If the archive ends with a snapshot, the entry
 * before its slot is later than the snapshot.
 */
static int check_history(const struct push_part *o)
{
	struct buf answer = { 0 };
	struct msg_log_part m;
	enum result r;
	struct entry e;
	bool at_snapshot = o->c->next == o->c->snapshot;
	int code = 0;

	if (o->c->next <= 1 || (!at_snapshot && (o->c->time == 0 || o->c->whole == o->c->next)))
		return 0;
	r = replicas_read(o, o->c->next - 1, 1, &answer, &m);
	if (r != RESULT_OK) {
		code = replicas_failed(o, r);
	} else if (m.first == o->c->next - 1 && m.entries.n > 0) {
		struct cur list = cur_of(m.entries);

		if (!entry_get(cur_lenbytes(&list), &e) ||
		    (at_snapshot ? e.timestamp > o->c->snapshot_time : e.timestamp != o->c->time))
			code = has_diverged(o, "other");
	}
	buf_fini(&answer);
	return code;
}

/* A snapshot that the caller has asked for stays due until it is committed. */
int push_part_load(const struct push_part *o)
{
	struct chain old = *o->c;
	int code;

	push_note_progress(o->p->progress_ms);
	code = load_chain(o->a, &o->p->location.table, o->at->group, o->c);
	o->c->due = old.due || old.stored.due;
	o->c->broken |= o->c->due && (old.broken || old.stored.broken);
	chain_fini(&old);
	return code == 0 ? check_history(o) : code;
}

/* --- the log ------------------------------------------------------------------------------------------------------ */

struct reading {
	struct buf entries;
	uint64_t upto; /* the last chosen slot at the first request; later entries can wait */
	uint64_t time; /* these entries make the log complete up to this time */
	uint64_t lost; /* the entries after these are lost, up to this slot; 0: no loss */
	bool advanced; /* set by the caller, who has just requested a no-op */
	bool split;    /* some keys now belong to a partition that we do not know yet */
	bool large;    /* it holds one count of o->large */
};

static uint64_t count_entries(struct bytes entries)
{
	struct cur c = cur_of(entries);
	uint64_t n = 0;

	for (; !c.bad && !cur_done(&c); n++)
		cur_lenbytes(&c);
	return n;
}

static void note_clock(const struct push_part *o, const struct msg_log_part *m, uint64_t asked, bool advanced)
{
	pthread_mutex_lock(o->lock);
	leap_note(&o->p->leap, m->wall_us, asked, clock_us());
	push_ahead_told(&o->p->ahead, o->at->group, m->time, m->wall_us, advanced);
	pthread_mutex_unlock(o->lock);
}

/* Read the entries from a slot on, as many as fit in one object. */
static int read_entries(const struct push_part *o, uint64_t from, struct reading *to)
{
	struct buf answer = { 0 };
	struct msg_log_part m;
	int code = 0;

	buf_clear(&to->entries);
	to->lost = 0;
	do {
		uint64_t asked = clock_us();
		enum result r = replicas_read(o, from, REPLICAS_READ_BYTES, &answer, &m);

		if (r != RESULT_OK) {
			code = replicas_failed(o, r);
			break;
		}
		if (m.chosen + 1 < from) {
			code = has_diverged(o, "later");
			break;
		}
		note_clock(o, &m, asked, to->advanced);
		to->split |= replicas_have_split(o, &m);
		to->upto = to->upto == 0 ? m.chosen : to->upto;
		to->time = m.chosen == to->upto ? m.time : to->time;
		if (from <= m.chosen && (m.first > from || m.entries.n == 0)) {
			uint64_t begins = m.first > from ? m.first : m.chosen + 1;

			if ((code = replicas_read_elsewhere(o, from, &answer, &m)) != 0) {
				to->lost = code == DDB_EXIT_NEGATIVE ? begins : 0;
				code = to->lost > 0 ? 0 : code;
				break;
			}
		}
		buf_bytes(&to->entries, m.entries);
		from += count_entries(m.entries);
		while (from <= to->upto && !to->large)
			to->large = sem_wait(o->large) == 0;
	} while (m.entries.n > 0 && from <= to->upto && to->entries.n < OBJECT_DATA_BYTES);
	buf_fini(&answer);
	return code;
}

/* Continue after what other processes have archived. */
static int reload(const struct push_part *o)
{
	int code = o->c->staged.n > 0 ? push_commit_part(o) : 0;

	if (code == 0)
		code = push_part_load(o);
	return code == 0 && o->c->next == 0 ? CHAIN_OUTDATED : code;
}

static int add_entries(const struct push_part *o, struct bytes entries)
{
	int code = chain_add_intents(o->c, entries) ? push_commit_part_first(o) : 0;

	if (code == 0)
		code = chain_add_entries(o->a, o->c, entries);
	return code == CHAIN_OUTDATED ? reload(o) : code == 0 ? push_commit_if_much(o) : code;
}

static void report_gap(const struct push_part *o, uint64_t from)
{
	struct buf text = { 0 };

	buf_fmt(&text, "table %.*s, partition %" PRIu64 ": the archive has a gap after ",
	        BYTES_ARG(o->p->location.table.name), o->c->group);
	timestamp_print(&text, from);
	buf_str(&text, ", because the nodes have deleted log that was not archived; earlier times can be restored, and "
	               "so can those after the next snapshot");
	archive_event(o->a, buf_view(&text));
	buf_fini(&text);
}

/*
 * In format 1 the segment counts at once, and nobody meets the gap again.  So there the times are excluded first, and
 * once more if a process that has not seen the segment has ended that range.
 */
static int commit_gap(const struct push_part *o, uint64_t slot, uint64_t after)
{
	struct folder_info folder;
	uint64_t news = 0, next = o->c->next, limit = MAX(after, o->c->time);
	int code = folder_info(o->a, &folder);

	if (code == 0 && folder.is_legacy)
		code = push_commit_gap(o, limit, &news);
	if (code == 0)
		code = chain_add_gap(o->a, o->c, slot, after);
	if (code == 0 && folder.is_legacy)
		code = folder_refresh(o->a);
	if (code == 0)
		code = push_commit_gap(o, limit, &news);
	if (code != 0)
		return code;
	log_warn("partition %" PRIu64 ": the writes in slots %" PRIu64 " to %" PRIu64
	         " are no longer in any node's log; a new snapshot will be taken",
	         o->c->group, next, slot - 1);
	if (news > 0)
		report_gap(o, news);
	return 0;
}

/* No replica has the entries up to `slot`.  That is as it should be if the newest manifest has them. */
static int add_gap(const struct push_part *o, uint64_t slot)
{
	uint64_t next = o->c->next, time;
	struct coverage row;
	int code = folder_refresh(o->a);

	if (code == 0)
		code = reload(o);
	if (code != 0 || o->c->next != next)
		return code;
	code = tables_get(o->a, o->c->table, &row);
	pthread_mutex_lock(o->lock);
	time = timestamp_is_ahead(row.time, o->p->ahead.wall) ? MIN(row.time, o->c->time)
	                                                      : row.time; /* it has lapsed */
	pthread_mutex_unlock(o->lock);
	coverage_fini(&row);
	return code == 0 ? commit_gap(o, slot, time) : code;
}

static int stage_log(const struct push_part *o, bool advanced, uint64_t *restorable_time)
{
	struct reading r = { .advanced = advanced };
	int code;

	do {
		code = read_entries(o, o->c->next, &r);
		if (code == 0 && r.entries.n > 0)
			code = add_entries(o, buf_view(&r.entries));
		else if (code == 0 && r.lost > 0)
			code = add_gap(o, r.lost);
	} while (code == 0 && o->c->next <= r.upto);
	*restorable_time = r.split ? 0 : r.time;
	buf_fini(&r.entries);
	if (r.large)
		sem_post(o->large);
	return code;
}

int push_part_log(const struct push_part *o, uint64_t *restorable_time)
{
	return stage_log(o, false, restorable_time);
}

/*
 * Until its log has an entry as late as p->wanted, the partition may still get an earlier one, from a new leader whose
 * clock is behind.
 */
static bool is_behind(const struct push_part *o, uint64_t restorable_time)
{
	return o->c->time < o->p->wanted && (o->p->final || restorable_time < o->p->wanted);
}

static int advance(const struct push_part *o, uint64_t time, uint64_t *restorable_time)
{
	uint64_t newest;
	enum result r = replicas_advance(o, time, &newest);

	return r == RESULT_OK ? stage_log(o, true, restorable_time) : replicas_failed(o, r);
}

int push_part_catch_up(const struct push_part *o, uint64_t *restorable_time)
{
	int code = push_part_log(o, restorable_time);

	/* A no-op would cost an idle partition a segment.  So a round first lets the leader's clock reach the time. */
	if (code == 0 && is_behind(o, *restorable_time) && push_is_in_round(o->p) &&
	    o->p->wanted - *restorable_time < SKEW_US) {
		rpc_rest(o->a->link, (o->p->wanted - *restorable_time) / 1000 + 1);
		code = push_part_log(o, restorable_time);
	}
	if (code == 0 && is_behind(o, *restorable_time))
		code = advance(o, o->p->wanted, restorable_time);
	/* A snapshot is named by its slot, so a new one needs an entry. */
	if (code == 0 && o->c->due && o->c->next == o->c->snapshot)
		code = advance(o, o->c->snapshot_time + 1, restorable_time);
	return code;
}
