/*
 * Log trimming: deletes the oldest WAL segments when no group needs their entries.  Source: DESIGN, Log trimming.
 *
 * It takes two steps.  log_trim_tick finds the first position that is needed, and appends again the records of state
 * that lie before it.  When these are durable, log_trim_durable deletes the segments.
 * To shrink is to trim a log that is below the limit, in order to give back the space of dropped groups.
 * A log below the limit is also trimmed after a change of the host key, as soon as all segments of old keys can go.
 * Damaged segments go in the same way.  So do all older segments on a full disk, so that deletes reuse their files.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define TRIM_EVERY_US 500000u
#define START_US 600000000u         /* grace period after a start, for the archive to say what it needs */
#define START_SHRINK_US 30000000u   /* the same before shrinking on a full disk: three of the archive's rounds */
#define SHRINK_US 120000000u        /* shrinking is tried for this long; what is needed longer waits for the limit */
#define SHRINK_BYTES (1u << 20)     /* shrink once dropped groups add up to this size */
#define MEMBER_LEASES 5             /* so long an exhausted disk keeps the log for a member that lags */
#define REDO_BYTES_PER_GROUP 16384u /* of log between two redo points, so descriptions are about a hundredth of it */

/*
 * Is there a gap between the last checkpoint and the group's log?  Damaged records of applied entries are skipped.
 * Until the next checkpoint, a power cut could take these entries from the store, too.
 */
bool log_trim_is_ahead(const struct group *g)
{
	return !group_is_log_only(g) && g->checkpointed + 1 < g->log.base;
}

void log_trim_checkpoint(struct node *n, struct group *g)
{
	if (g->checkpointing || g->checkpointed >= g->meta.applied)
		return;
	g->checkpointing = true;
	n->store.ops->checkpoint(n->store.ctx, g->id);
}

void log_trim_keep(struct node *n, struct group *g, uint64_t slot, bool stored)
{
	if (stored)
		g->archived = slot;
	if (stored || n->now >= g->archive_until || slot < g->archive_from)
		g->archive_from = slot;
	g->archive_until = n->now + n->opt.archive_us;
}

/* A replica that lacks something may have given up the search, so a new source wakes it. */
static void set_non_members(struct node *n, struct group *g, struct bytes list)
{
	if (list.n % sizeof(uint32_t) != 0 || list.n > MSG_NON_MEMBERS_MAX * sizeof(uint32_t) ||
	    bytes_eq(list, g->non_members))
		return;
	free((void *)g->non_members.p);
	g->non_members = bytes_copy(list);
	n->change_log_short |= g->change_log.n > 0;
	awake_add(n, g);
	repair_sources_changed(n, g);
}

void log_trim_set_needs(struct node *n, struct bytes needs)
{
	struct msg_log_need m;
	struct bytes part;

	n->keeps_until = n->now + n->opt.archive_us;
	while (msg_list_next(&needs, &part) && msg_get_log_need(part, &m, MSG_VERSION)) {
		struct group *g = replica_find(n, m.group);

		if (g == NULL || m.keeps > MSG_KEEPS_UNARCHIVED)
			continue;
		g->keeps = m.keeps;
		g->archived = MAX(g->archived, m.archived);
		set_non_members(n, g, m.non_members);
		if (m.joiner_from > 0)
			snap_send_keep_log(n, g, m.joiner_from);
	}
}

static uint64_t start_grace_us(const struct node *n)
{
	return n->opt.archive_us < START_US ? n->opt.archive_us : START_US;
}

/*
 * A replica that is new or has restarted counts as archived until autoadmin says otherwise.  A full disk does not wait
 * long if neither has spoken, autoadmin or the archive.
 */
static bool may_be_archived(const struct node *n, const struct group *g)
{
	if (g->keeps != MSG_KEEPS_UNTOLD)
		return g->keeps == MSG_KEEPS_UNARCHIVED;
	if (g->archived == 0 && n->now >= n->started + START_SHRINK_US && replica_disk_full(n))
		return false;
	return n->now < n->keeps_until || (n->started_bytes > 0 && n->now < n->started + start_grace_us(n));
}

uint64_t log_trim_unarchived(const struct node *n, const struct group *g)
{
	uint64_t first = n->now < g->archive_until ? g->archive_from : UINT64_MAX;

	return may_be_archived(n, g) ? MIN(first, g->archived) : first;
}

/* The first slot that is kept for the archive; UINT64_MAX: none is. */
static uint64_t first_unarchived(const struct node *n, const struct group *g)
{
	return wal_bytes(n->wal) < n->opt.archive_bytes ? log_trim_unarchived(n, g) : UINT64_MAX;
}

bool log_trim_has_room(const struct node *n)
{
	return wal_bytes(n->wal) < n->opt.archive_bytes && !space_log_is_exhausted_for(n, MEMBER_LEASES);
}

/*
 * The first slot that is kept for a repair, ours or that of a replica that has asked for our log; UINT64_MAX: none is.
 * An older copy of the missing rows is of use only together with all entries since.  So they are kept beyond the
 * watermark, up to the same limit as those that the archive has not stored.  If our own rows have holes, the entries
 * are kept even on an exhausted disk, because it is better to reject deletes than to lose items.
 * Rows that count as lost may stay so for good, and so may the holes of a former member, which gets no more entries.
 * Their log is not kept if the trimming is urgent: if segments have an old key or damage, or if the disk is full.
 * The repair of a child needs the log of its parent, too.  A member that has missed the split may have the only intact
 * rows, and gives them to its own replica of the child only if it applies that log.  A snapshot would delete them.
 */
static uint64_t first_for_repair(const struct node *n, struct group *g, bool urgent)
{
	const struct log_fetch *f = &g->log_fetch;
	bool is_repairing = urgent ? repair_state(g) == MSG_DAMAGE_REPAIRING && !sources_is_non_member(n, g)
	                           : repair_is_open(g);
	bool is_needed = is_repairing || f->step == LOG_FETCH_COPY || n->now < f->lent_until ||
	                 (repair_count(n) > 0 && split_has_child_in_repair(n, g));

	if (is_repairing && n->store.ops->holes(n->store.ctx, g->id) != NULL)
		return wal_bytes(n->wal) < n->opt.archive_bytes ? g->log.base : UINT64_MAX;
	return is_needed && log_trim_has_room(n) ? g->log.base : UINT64_MAX;
}

/* Slots up to this one are safe without our log: in our checkpoint or, for a log replica, in those of the others. */
static uint64_t safe_upto(const struct group *g)
{
	return !group_is_log_only(g) ? g->checkpointed : g->log_only->released;
}

/* The lowest position of the group's entries from slot `first` on. */
static uint64_t lowest_position(const struct group *g, uint64_t first)
{
	uint64_t lowest = UINT64_MAX;

	if (log_trim_is_ahead(g))
		return 0;
	for (uint64_t slot = first > g->log.base ? first : g->log.base; slot <= glog_top(&g->log); slot++) {
		const struct glog_slot *s = glog_at(&g->log, slot);

		if (s != NULL && s->position < lowest)
			lowest = s->position;
	}
	return lowest;
}

/*
 * The lowest position of an entry that the group still needs.  peers: lagging members count.  The group's description
 * holds nothing back, because it can be appended again.
 */
static uint64_t first_needed(const struct node *n, struct group *g, bool peers, bool urgent)
{
	uint64_t first = safe_upto(g) + 1, lagging = group_lagging(g);

	if (peers && lagging < first)
		first = lagging;
	if (peers && g->config.n == 1 && n->now < g->joiner_until && g->joiner_from < first)
		first = g->joiner_from;
	first = MIN(first, first_for_repair(n, g, urgent));
	return lowest_position(g, MIN(first, first_unarchived(n, g)));
}

/* The segment that is being written stays in any case. */
void log_trim_held(const struct node *n, uint64_t *lagging, uint64_t *unarchived)
{
	uint64_t end = wal_segment_begins(n->wal), members = end, archive = end;

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		if (log_trim_is_ahead(g))
			continue;
		members = MIN(members, lowest_position(g, group_lagging(g)));
		archive = MIN(archive, lowest_position(g, first_unarchived(n, g)));
	}
	*lagging = end - members;
	*unarchived = end - archive;
}

static bool is_urgent(const struct node *n)
{
	return replica_disk_full(n) || wal_has_unfit_segments(n->wal, &(uint64_t){ 0 });
}

/* A new description would be incomplete, or would hide an INSTALLED record from recovery. */
static bool is_in_transition(const struct group *g)
{
	return g->state.phase != PHASE_RUNNING || (group_is_log_only(g) && g->log_only->end > 0);
}

/*
 * Some accepted entries can stay undecided for a long time.  A former member never learns whether its last entries were
 * chosen.  A member may have entries of an earlier leader beyond the end of the present leader's log, and only new
 * writes replace those.  Such entries are appended again, so that they hold back no segment.  That must not happen
 * during a transition, because the new records would follow the one that declares these entries void.  Nor may
 * it happen before the peers have greeted us: if this node runs from an older copy, the records would count as votes.
 */
static void move_undecided(struct node *n, struct group *g)
{
	bool is_former = sources_is_non_member(n, g);

	if (is_in_transition(g) || !group_votes(g) || lowest_position(g, g->chosen + 1) >= wal_segment_begins(n->wal))
		return;
	if (!marks_are_heard(n) || !marks_are_settled(n))
		return;
	for (uint64_t slot = g->chosen + 1; slot <= glog_top(&g->log); slot++) {
		struct glog_slot *s = glog_at(&g->log, slot);

		if (s != NULL && s->entry != NULL && (is_former || s->ballot < g->px.promised))
			s->position = group_append(n, g, WAL_SEGMENT_ENTRY, s->ballot, slot, refbuf_view(s->entry));
	}
}

/* The first position that is needed.  Asks for checkpoints of the entries below `goal`; UINT64_MAX: of all groups. */
static uint64_t keep_position(struct node *n, uint64_t goal)
{
	bool peers = wal_bytes(n->wal) < n->opt.watermark_bytes && !space_log_is_exhausted_for(n, MEMBER_LEASES);
	bool urgent = is_urgent(n);
	uint64_t keep = wal_end(n->wal);

	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		move_undecided(n, g);
		keep = MIN(keep, first_needed(n, g, peers, urgent));
		if (goal != UINT64_MAX && lowest_position(g, safe_upto(g) + 1) >= goal)
			continue;
		log_trim_checkpoint(n, g);
		if (group_is_started(g) && group_is_log_only(g) && g->log_only->begun)
			log_replica_ask(n, g);
	}
	return keep;
}

/*
 * autoadmin does not know of tables that somebody pushes by hand.  For their sake the log that was found at the start
 * does not count towards the limit during the grace period, unless the log reaches archive_bytes.
 */
static bool is_below_limit(const struct node *n)
{
	uint64_t most = n->opt.trim_bytes;

	if (n->now < n->started + start_grace_us(n) && wal_bytes(n->wal) < n->opt.archive_bytes)
		most += n->started_bytes;
	return wal_bytes(n->wal) < most;
}

void log_trim_dropped(struct node *n, const struct group *g)
{
	n->dropped_bytes += g->meta.bytes + glog_bytes(&g->log, g->log.base, glog_top(&g->log), SHRINK_BYTES);
	if (n->dropped_bytes < SHRINK_BYTES)
		return;
	n->dropped_bytes = 0;
	n->shrink_upto = wal_end(n->wal);
	n->shrink_at = n->now;
	n->shrinks++;
}

/* Shrinking waits for the grace period, too.  Only a full disk shortens it, at the risk of a gap in the archive. */
static bool is_shrinking(const struct node *n)
{
	uint64_t from = n->started_bytes == 0
	                        ? 0
	                        : n->started + (replica_disk_full(n) ? START_SHRINK_US : start_grace_us(n));

	return wal_end(n->wal) - wal_bytes(n->wal) < MIN(n->shrink_upto, wal_segment_begins(n->wal)) &&
	       n->now >= from && n->now < (n->shrink_at > from ? n->shrink_at : from) + SHRINK_US;
}

/* Must the log reuse its older segments, because it has no room to grow?  *goal: the end of these. */
static bool is_confined(const struct node *n, uint64_t *goal)
{
	if (!replica_disk_full(n) || (n->started_bytes > 0 && n->now < n->started + START_SHRINK_US))
		return false;
	*goal = wal_segment_begins(n->wal);
	return wal_end(n->wal) - wal_bytes(n->wal) < *goal;
}

uint64_t log_trim_shrinks(const struct node *n)
{
	return n->shrinks;
}

static void checkpoint_ahead(struct node *n)
{
	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		if (group_is_started(g) && log_trim_is_ahead(g))
			log_trim_checkpoint(n, g);
}

/*
 * Appends again the records of state that lie before `from`, or before a lower position, which it returns.  A NODE
 * record must follow.
 */
static uint64_t restate(struct node *n, uint64_t from)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (is_in_transition(g))
			from = MIN(from, g->state_position);
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->state_position < from)
			group_describe(n, g, WAL_SEGMENT_STATE, g->chosen);
	fresh_log_chosen(n);
	marks_log(n, from);
	standing_log_again(n, from);
	n->redo = MAX(n->redo, from);
	return from;
}

/* It needs no checkpoint: recovery sees whether the store has the chosen entries that the log lacks. */
void log_trim_advance_redo(struct node *n)
{
	uint64_t from = replica_disk_full(n) ? 0 : wal_end(n->wal);

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		uint64_t unapplied = lowest_position(g, (group_is_rowless(g) ? safe_upto(g) : g->meta.applied) + 1);

		from = MIN(from, unapplied);
	}
	restate(n, from);
	n->redo_moved = wal_end(n->wal);
}

static bool is_redo_due(const struct node *n)
{
	return wal_segment_begins(n->wal) > n->redo_moved + (uint64_t)HASH_COUNT(n->groups) * REDO_BYTES_PER_GROUP;
}

void log_trim_tick(struct node *n)
{
	uint64_t keep, goal = UINT64_MAX;

	if (n->now < n->trim_at || n->trim_keep > 0)
		return;
	n->trim_at = n->now + TRIM_EVERY_US;
	checkpoint_ahead(n);
	if (is_redo_due(n)) {
		log_trim_advance_redo(n);
		replica_record(n, false);
	}
	if (is_below_limit(n) && !is_shrinking(n) && !wal_has_unfit_segments(n->wal, &goal) && !is_confined(n, &goal))
		return;
	keep = keep_position(n, goal);
	if (goal != UINT64_MAX && keep < goal)
		return;
	n->trim_keep = restate(n, keep);
	replica_record(n, false);
	n->trim_after = wal_end(n->wal);
}

/*
 * The slot after the last one whose record is gone.  Earlier slots may still have theirs, if they were fetched from
 * another replica or accepted again.
 */
static uint64_t first_kept(const struct group *g, uint64_t position)
{
	uint64_t slot = MIN(glog_top(&g->log), group_is_log_only(g) ? safe_upto(g) : g->meta.applied);

	for (; slot >= g->log.base; slot--) {
		const struct glog_slot *s = glog_at(&g->log, slot);

		if (s == NULL || s->position < position)
			return slot + 1;
	}
	return g->log.base;
}

/*
 * Damage may have appeared since the trimming was decided, and its repair needs the log.  So does a repair that has
 * already ended, until a checkpoint has its rows.
 */
static uint64_t keep_for_repairs(const struct node *n, uint64_t keep)
{
	bool urgent = is_urgent(n);

	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		keep = MIN(keep, lowest_position(g, MIN(safe_upto(g) + 1, first_for_repair(n, g, urgent))));
	return keep;
}

void log_trim_durable(struct node *n)
{
	uint64_t kept, before = wal_bytes(n->wal);
	bool shrinking;

	if (n->trim_keep == 0 || wal_durable(n->wal) < n->trim_after)
		return;
	shrinking = is_shrinking(n);
	kept = wal_trim(n->wal, keep_for_repairs(n, n->trim_keep));
	n->shrinks += shrinking && wal_bytes(n->wal) < before;
	n->trim_keep = 0;
	metrics_add(&n->metrics.trimmed_bytes, before - wal_bytes(n->wal));
	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		uint64_t base = first_kept(g, kept);

		if (base == g->log.base)
			continue;
		glog_trim(&g->log, base);
		px_trimmed(&g->px, base);
	}
}
