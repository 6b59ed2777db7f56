#include "push/push_part.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/timestamp.h"
#include "base/wait.h"
#include "data/lineage.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "format/health_pipe.h"
#include "proto/entry.h"
#include "push/leader.h"
#include "push/push_commit.h"
#include "push/snapshot.h"
#include "timeline/timeline.h"

#define READ_BYTES (512u << 10)
#define PROOF_READS_MAX 512
#define PROOF_TRIES 4
#define PROOF_PAUSE_MS 3
#define SNAPSHOT_AFTER_US 86400000000u    /* daily, so that a restore replays at most a day of log */
#define SNAPSHOT_AFTER_BYTES (256u << 20) /* of segments, or half the last snapshot if that is more */
#define SKEW_US 2000000u                  /* a leader whose clock is less far behind is waited for */
#define STAGED_BYTES_MAX (4u << 20)       /* with so much a partition does not wait for the commit of its table */
#define STAGED_ROWS_MAX 8
#define FOLLOWER_MS 20000 /* long enough for a killed node to restart */

static int no_answer(const struct push_part *o, enum result r)
{
	return archive_error(o->a, DDB_EXIT_UNAVAILABLE, "table %.*s, partition %" PRIu64 ": %s",
	                     BYTES_ARG(o->p->location.table.name), o->at->group, leader_why(r));
}

static int no_follower_answer(const struct push_part *o, uint64_t from)
{
	return archive_error(o->a, DDB_EXIT_UNAVAILABLE,
	                     "table %.*s, partition %" PRIu64 ": the leader's log lacks slot %" PRIu64
	                     ", and a replica that may have it does not answer",
	                     BYTES_ARG(o->p->location.table.name), o->at->group, from);
}

/* The partition's log does not continue the archive.  Several threads may find that at once. */
static int has_diverged(const struct push_part *o, const char *which)
{
	log_err("partition %" PRIu64 ": the archive has %s writes than the cluster, so the cluster was reset to an "
	        "older copy",
	        o->at->group, which);
	return timeline_leave(o->a);
}

static enum result read_log(const struct push_part *o, uint64_t from, uint32_t bytes, struct buf *answer,
                            struct msg_log_part *m)
{
	struct buf q = { 0 };
	enum result r;

	msg_put_log_read(&q,
	                 &(struct msg_log_read){ .group = o->at->group,
	                                         .table = o->p->location.table.id,
	                                         .from = from,
	                                         .bytes_max = bytes,
	                                         .consistent = 1 },
	                 MSG_VERSION);
	push_progress_note(o->p->progress);
	r = locate_ask(o->a->link, o->at, MSG_log_read, buf_view(&q), answer);
	if (r == RESULT_OK && !msg_get_log_part(buf_view(answer), m, MSG_VERSION))
		r = RESULT_INTERNAL;
	buf_fini(&q);
	return r;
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
	int code = chain_load(a, t->id, group, out);
	struct lineage l;
	bool has = false;

	if (code == 0 && out->snapshot == 0 && lineage_of(t->definition, group, &l))
		code = is_restorable(a, t, &l, &has);
	return has ? chain_load_split(a, t->id, group, l.slot + 1, out) : code;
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
	r = read_log(o, o->c->next - 1, 1, &answer, &m);
	if (r != RESULT_OK) {
		code = no_answer(o, r);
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

	push_progress_note(o->p->progress);
	code = load_chain(o->a, &o->p->location.table, o->at->group, o->c);
	o->c->due = old.due || old.stored.due;
	o->c->broken |= o->c->due && (old.broken || old.stored.broken);
	chain_fini(&old);
	return code == 0 ? check_history(o) : code;
}

/* --- the log ------------------------------------------------------------------------------------------------------ */

static bool ask_for_entries(const struct push_part *o, const struct location_part *of, size_t replica,
                            struct bytes question, struct buf *answer, struct msg_log_part *m)
{
	buf_clear(answer);
	return locate_ask_replica(o->a->link, of, replica, MSG_log_read, question, answer) &&
	       msg_get_log_part(buf_view(answer), m, MSG_VERSION) && m->result == RESULT_OK;
}

static bool has_slot(const struct msg_log_part *m, uint64_t slot)
{
	return m->first == slot && m->entries.n > 0;
}

/* Ask each other replica once.  *lost: all of them have answered, and none has the slot. */
static bool ask_followers(const struct push_part *o, uint64_t from, struct bytes question, struct buf *answer,
                          struct msg_log_part *m, bool *lost)
{
	*lost = true;
	for (size_t i = 1; i < o->at->replicas; i++) {
		bool told = ask_for_entries(o, o->at, i, question, answer, m);

		if (told && has_slot(m, from))
			return true;
		*lost &= told && m->chosen >= from;
	}
	return false;
}

/*
 * A former member keeps its log until the members are complete without it.  The routing map does not name it, so all
 * nodes are asked.  Most have nothing to do with the partition, so nobody waits for one that is down.
 */
static bool ask_former_members(const struct push_part *o, uint64_t from, struct bytes question, struct buf *answer,
                               struct msg_log_part *m)
{
	struct cluster now = { 0 };
	bool found = false;

	if (o->a->cluster.nodes_n > 0 && cluster_load(o->a->home, &now) == 0)
		for (size_t i = 0; i < now.nodes_n && !found; i++) {
			/* locate would wait for the only replica of a partition to start. */
			const struct location_part node = { .replica = { now.nodes[i].addr, o->at->replica[0] },
				                            .replicas = 2 };

			found = ask_for_entries(o, &node, 0, question, answer, m) && has_slot(m, from);
		}
	cluster_fini(&now);
	return found;
}

/*
 * The leader's log lacks the slot.  Another replica may have it, and sends only entries that it knows are chosen.
 * While a replica is not answering, perhaps because it is restarting, the slot does not count as lost.
 */
static bool read_from_followers(const struct push_part *o, uint64_t from, struct buf *answer, struct msg_log_part *m,
                                bool *lost)
{
	struct wait w = wait_begin(FOLLOWER_MS, WAIT_CLUSTER);
	struct buf q = { 0 };
	bool found;

	msg_put_log_read(&q,
	                 &(struct msg_log_read){ .group = o->at->group,
	                                         .table = o->p->location.table.id,
	                                         .from = from,
	                                         .bytes_max = READ_BYTES },
	                 MSG_VERSION);
	while (!(found = ask_followers(o, from, buf_view(&q), answer, m, lost)) && !*lost && rpc_retry(o->a->link, &w))
		;
	found = found || ask_former_members(o, from, buf_view(&q), answer, m);
	buf_fini(&q);
	return found;
}

static void ignore_answer(void *arg, struct bytes answer)
{
	(void)arg, (void)answer;
}

/*
 * Tell the replicas to keep their logs from this slot on.  Any of them may lead next.  A request for no bytes also
 * says that the archive has all earlier entries.
 */
static void keep_logs(const struct push_part *o, uint64_t from, uint32_t bytes)
{
	struct buf q = { 0 };

	msg_put_log_read(&q,
	                 &(struct msg_log_read){ .group = o->at->group,
	                                         .table = o->p->location.table.id,
	                                         .from = from,
	                                         .bytes_max = bytes },
	                 MSG_VERSION);
	for (size_t i = 0; i < o->at->replicas; i++)
		locate_send(o->a->link, o->at, i, MSG_log_read, buf_view(&q), ignore_answer, NULL);
	rpc_wait(o->a->link, 0);
	buf_fini(&q);
}

void push_part_release(const struct push_part *o)
{
	if (o->c->stored.next > 0)
		keep_logs(o, o->c->stored.next, 0);
}

/* The nodes keep the log of a table without recovery only while they are reminded. */
static void hold_logs(const struct push_part *o)
{
	keep_logs(o, o->c->stored.next > 0 ? o->c->stored.next : o->c->whole, 1);
}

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
		enum result r = read_log(o, from, READ_BYTES, &answer, &m);

		if (r != RESULT_OK) {
			code = no_answer(o, r);
			break;
		}
		if (m.chosen + 1 < from) {
			code = has_diverged(o, "later");
			break;
		}
		note_clock(o, &m, asked, to->advanced);
		to->split |= leader_is_split(o->at, m.partition);
		to->upto = to->upto == 0 ? m.chosen : to->upto;
		to->time = m.chosen == to->upto ? m.time : to->time;
		if (from <= m.chosen && (m.first > from || m.entries.n == 0)) {
			uint64_t begins = m.first > from ? m.first : m.chosen + 1;
			bool lost = true;

			if (!read_from_followers(o, from, &answer, &m, &lost)) {
				code = lost ? 0 : no_follower_answer(o, from);
				to->lost = lost ? begins : 0;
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

struct commits {
	uint64_t first, last; /* commit timestamps; UINT64_MAX and 0: there is none */
};

static struct commits commits_of(struct bytes entries)
{
	struct commits all = { UINT64_MAX, 0 };
	struct entry e;

	for (struct cur c = cur_of(entries); !cur_done(&c) && entry_get(cur_lenbytes(&c), &e);)
		if (e.commit > 0)
			all = (struct commits){ MIN(all.first, e.commit), MAX(all.last, e.commit) };
	return all;
}

/*
 * Read the chosen entries from *from on, and lower *limit to before their commits.  Returns the time up to which the
 * leader's log is complete with them, or 0.
 */
static uint64_t read_unarchived(const struct push_part *o, uint64_t *from, uint64_t *limit)
{
	struct buf answer = { 0 };
	struct msg_log_part m;
	uint64_t upto = UINT64_MAX, time = 0;

	for (unsigned i = 0; *from <= upto; i++) {
		struct commits c;

		if (i == PROOF_READS_MAX || read_log(o, *from, READ_BYTES, &answer, &m) != RESULT_OK ||
		    m.first != *from || leader_is_split(o->at, m.partition)) {
			*limit = 0;
			break;
		}
		if (i == 0) {
			upto = m.chosen;
			time = m.time;
		}
		c = commits_of(m.entries);
		*limit = MIN(*limit, c.first - 1);
		*from += count_entries(m.entries);
	}
	buf_fini(&answer);
	return time;
}

/*
 * The locks of a committed transaction are chosen.  So this partition still holds them, which keeps the leader's time
 * before the commit timestamp, or its log has their release.  A write in flight also holds that time back for a moment.
 */
uint64_t push_part_prove(const struct push_part *o, uint64_t wanted)
{
	uint64_t from = o->c->next, complete = 0;

	for (unsigned i = 0; from > 0 && i < PROOF_TRIES && complete < wanted; i++) {
		uint64_t time;

		if (i > 0)
			rpc_rest(o->a->link, i * PROOF_PAUSE_MS);
		time = read_unarchived(o, &from, &wanted);
		complete = MAX(complete, time);
	}
	return MIN(complete, wanted);
}

/* Continue after what other processes have archived. */
static int reload(const struct push_part *o)
{
	int code = o->c->staged.n > 0 ? push_commit_part(o) : 0;

	if (code == 0)
		code = push_part_load(o);
	return code == 0 && o->c->next == 0 ? CHAIN_OUTDATED : code;
}

static int commit_if_much(const struct push_part *o)
{
	return o->c->staged_bytes >= STAGED_BYTES_MAX || o->c->staged.n >= STAGED_ROWS_MAX ? push_commit_part(o) : 0;
}

static int add_entries(const struct push_part *o, struct bytes entries)
{
	struct commits c = commits_of(entries);
	int code = 0;

	if (c.last > 0) {
		chain_add_intent(o->c, c.first, c.last);
		code = push_commit_part_first(o);
	}
	if (code == 0)
		code = chain_add_entries(o->a, o->c, entries);
	return code == CHAIN_OUTDATED ? reload(o) : code == 0 ? commit_if_much(o) : code;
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

/* In format 1 the segment counts at once, and nobody meets the gap again.  So there the times are excluded first. */
static int commit_gap(const struct push_part *o, uint64_t slot, uint64_t after)
{
	struct folder_info folder;
	uint64_t news = 0, next = o->c->next;
	int code = folder_info(o->a, &folder);

	if (code == 0 && folder.is_legacy)
		code = push_commit_gap(o, after, &news);
	if (code == 0)
		code = chain_add_gap(o->a, o->c, slot, after);
	if (code == 0)
		code = push_commit_gap(o, after, &news);
	if (code != 0)
		return code;
	log_warn("partition %" PRIu64 ": no log has the slots from %" PRIu64 " to %" PRIu64
	         " any more; a new snapshot follows",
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

/* Stage all chosen entries.  The log is then complete up to *restorable_time, which is 0 (unknown) after a split. */
static int push_log(const struct push_part *o, bool advanced, uint64_t *restorable_time)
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
	enum result r = leader_advance(&(struct leader){ o->a->link, o->p->location.table.id, o->at }, time, &newest);

	return r == RESULT_OK ? push_log(o, true, restorable_time) : no_answer(o, r);
}

/* A no-op would cost an idle partition a segment.  So a round first lets the leader's clock reach the time. */
static int catch_up(const struct push_part *o, uint64_t *restorable_time)
{
	int code = 0;

	if (push_is_in_round(o->p) && o->p->wanted - *restorable_time < SKEW_US) {
		rpc_rest(o->a->link, (o->p->wanted - *restorable_time) / 1000 + 1);
		code = push_log(o, false, restorable_time);
	}
	return code == 0 && is_behind(o, *restorable_time) ? advance(o, o->p->wanted, restorable_time) : code;
}

/* --- snapshots ---------------------------------------------------------------------------------------------------- */

/* now: by the leader's clock. */
static bool is_due(const struct push_part *o, uint64_t now)
{
	const struct chain *c = o->c;
	uint64_t most = c->snapshot_bytes / 2 > SNAPSHOT_AFTER_BYTES ? c->snapshot_bytes / 2 : SNAPSHOT_AFTER_BYTES;
	bool wanted = o->p->snapshot || now > c->snapshot_time + SNAPSHOT_AFTER_US;

	return c->due || c->broken || c->snapshot == 0 || c->whole > c->snapshot || c->bytes > most ||
	       (c->next > c->snapshot + c->quiet && wanted);
}

static int push_meanwhile(const struct push_part *o)
{
	uint64_t restorable_time;
	int code = push_log(o, false, &restorable_time);

	if (code == 0)
		hold_logs(o);
	return code;
}

/*
 * A chain begins after all chosen entries.  If another process begins it too, the first commit wins.  In format 1 both
 * would count, so we look again: a process that has begun earlier and shows nothing yet is still to push its log.
 */
static int begin_chain(const struct push_part *o)
{
	struct buf answer = { 0 };
	struct msg_log_part now;
	enum result r = read_log(o, UINT64_MAX, 0, &answer, &now);
	int code = r == RESULT_OK ? push_part_load(o) : no_answer(o, r);

	buf_fini(&answer);
	if (code != 0 || o->c->next > 0)
		return code != 0 ? code : CHAIN_OUTDATED;
	o->c->next = o->c->whole = now.chosen + 1;
	return 0;
}

/*
 * The table's times must be interrupted before a snapshot that no log leads to.  Usually a gap has done that.  But an
 * archive of format 1 may have lost objects, or have a gap without a record.  A caller who asks for a snapshot because
 * of damage keeps its own record.
 */
static int exclude_lost_times(const struct push_part *o)
{
	const struct chain *c = o->c;
	bool has_log_before = c->first > 0 || (c->snapshot > 0 && c->whole > c->snapshot);
	struct coverage row;
	uint64_t news;
	int code = tables_get(o->a, c->table, &row);

	if (code == 0 && row.floor > 0 && !c->due && coverage_range_at(&row, COVERAGE_LOST, COVERAGE_OPEN - 1) == NULL)
		code = push_commit_gap(o, has_log_before ? UINT64_MAX : c->snapshot_time, &news);
	if (code == 0 && row.floor > 0 && c->snapshot == 0 && c->first == 0)
		health_pipe_send(HEALTH_PIPE_DAMAGE, "a partition has lost its snapshots"); /* and perhaps backups */
	coverage_fini(&row);
	return code;
}

static int take_snapshot(const struct push_part *o, uint64_t *restorable_time)
{
	int code = o->c->next == 0 ? begin_chain(o) : 0;

	if (code == 0 && chain_awaits_snapshot(o->c))
		code = exclude_lost_times(o);
	if (code != 0)
		return code;
	hold_logs(o);
	code = snapshot_take(o, push_meanwhile);
	if (code == 0)
		code = push_commit_part_first(o);
	if (code == 0)
		code = commit_if_much(o);
	return code == 0 ? push_log(o, false, restorable_time) : code;
}

int push_part_run(const struct push_part *o, bool may_be_large, uint64_t *restorable_time)
{
	const struct chain *c = o->c;
	int code = 0;

	*restorable_time = 0;
	if (c->next > 0)
		code = push_log(o, false, restorable_time);
	if (code == 0 && c->next > 0 && is_behind(o, *restorable_time))
		code = catch_up(o, restorable_time);
	/* A snapshot is named by its slot, so a new one needs an entry. */
	if (code == 0 && c->next > 0 && c->due && c->next == c->snapshot)
		code = advance(o, c->snapshot_time + 1, restorable_time);
	if (code != 0 || !is_due(o, *restorable_time))
		return code;
	if (!o->p->log_only)
		return may_be_large || snapshot_is_small(o) ? take_snapshot(o, restorable_time) : PUSH_PART_LARGE;
	pthread_mutex_lock(o->lock);
	o->p->due = true;
	pthread_mutex_unlock(o->lock);
	return 0;
}
