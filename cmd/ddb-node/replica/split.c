/*
 * Splits: an entry in the parent's log gives a part of its keys to a new group, the child.
 * Source: cmd/ddb-node/replica/DESIGN, Splits.
 *
 * When a replica learns that the entry is chosen, it logs the child's creation, and then the parent's narrower range.
 * The second record proves the first, so a replay never creates the child again.  No row moves: the rows become the
 * child's when the store applies the entry.  Until then the child is unborn, and ignores messages.
 */
#include "replica/split.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

#define RECENT_US 1000000u /* a split counts as recent for this long */

/* --- children ----------------------------------------------------------------------------------------------------- */

static void child_fini(struct split_child *h)
{
	free((void *)h->low.p);
	free((void *)h->high.p);
	free((void *)h->partition.p);
}

static void forget_children(struct group *g)
{
	for (size_t i = 0; i < g->split.n; i++)
		child_fini(&g->split.children[i]);
	free(g->split.children);
	g->split.children = NULL;
	g->split.n = 0;
	g->split.known = false;
}

static void add_child(struct group *g, uint64_t slot, uint64_t time, struct bytes partition)
{
	struct msg_partition m;

	if (!msg_get_partition(partition, &m, MSG_VERSION))
		return;
	MEM_PUSH(g->split.children, g->split.n,
	         (struct split_child){ slot, time, m.group, bytes_copy(m.low), bytes_copy(m.high),
	                               bytes_copy(partition) });
}

/* Load the children that the store knows.  execute_split adds those that are chosen but not applied. */
static void load_children(struct group *g)
{
	struct image im = { 0 };

	if (g->split.known)
		return;
	g->split.known = true;
	for (size_t i = 0; i < g->resident.n; i++)
		if (g->resident.v[i].kind == SYSTEM_ROW_SPLIT && image_of_row(g->resident.v[i].row, &im))
			add_child(g, g->resident.v[i].of, im.time, im.item);
}

/* key.n = 0: the end of all keys. */
static const struct split_child *child_of(struct group *g, struct bytes key)
{
	if (g->high.n == 0 || (key.n > 0 && bytes_cmp(key, g->high) < 0))
		return NULL;
	load_children(g);
	for (size_t i = 0; i < g->split.n; i++) {
		const struct split_child *h = &g->split.children[i];

		if (key.n == 0 ? h->high.n == 0 : bytes_within(key, h->low, h->high))
			return h;
	}
	return NULL;
}

const struct split_child *split_children(struct group *g, size_t *count)
{
	load_children(g);
	*count = g->split.n;
	return g->split.children;
}

bool split_has_child_in_repair(const struct node *n, struct group *g)
{
	load_children(g);
	for (size_t i = 0; i < g->split.n; i++) {
		struct group *c = replica_find(n, g->split.children[i].group);

		if (c != NULL && (repair_state(c) == MSG_DAMAGE_REPAIRING || split_has_child_in_repair(n, c)))
			return true;
	}
	return false;
}

bool split_has_left(struct group *g, struct bytes key)
{
	return child_of(g, key) != NULL;
}

void split_partition(struct node *n, struct group *g, struct bytes key, struct buf *out)
{
	const struct split_child *h = child_of(g, key);
	struct group *child = h != NULL ? replica_find(n, h->group) : NULL;

	if (h == NULL)
		group_partition(g, out);
	else if (child != NULL && group_is_started(child))
		split_partition(n, child, key, out); /* it may have been split, too */
	else
		buf_bytes(out, h->partition);
}

bool split_find(struct node *n, struct group *g, uint64_t child, uint64_t *time, uint64_t *slot, struct buf *partition)
{
	load_children(g);
	for (size_t i = 0; i < g->split.n; i++)
		if (g->split.children[i].group == child) {
			*time = g->split.children[i].time;
			*slot = g->split.children[i].slot;
			split_partition(n, g, g->split.children[i].low, partition);
			return true;
		}
	return false;
}

/* --- parents ------------------------------------------------------------------------------------------------------ */

bool split_was_born_at(const struct group *g, uint64_t time)
{
	struct image im = { 0 };

	for (size_t i = 0; i < g->resident.n; i++) {
		const struct resident_row *r = &g->resident.v[i];

		if (r->kind == SYSTEM_ROW_PARENT && r->of != g->id && image_of_row(r->row, &im) &&
		    system_row_parent_time(im.item) == time)
			return true;
	}
	return false;
}

struct group *split_successor(struct node *n, uint64_t id, struct bytes key)
{
	struct system_key parent = system_row_parent(id);
	struct group *g = replica_find(n, id);

	if (g != NULL && group_in_range(g, key))
		return group_leads(g) ? g : NULL;
	for (g = n->groups; g != NULL; g = g->hh.next)
		if (group_leads(g) && group_in_range(g, key) &&
		    resident_get(&g->resident, system_row_view(&parent)).n > 0)
			return g;
	return NULL;
}

/* --- proposing ---------------------------------------------------------------------------------------------------- */

static uint32_t members_of(const struct px_config *c, struct entry_member *m)
{
	for (uint32_t i = 0; i < c->n; i++)
		m[i] = (struct entry_member){ c->m[i].replica, c->m[i].role };
	return c->n;
}

void split_mark_recent(struct node *n)
{
	n->splitting_until = n->now + RECENT_US;
}

enum result split_propose(struct node *n, struct group *g, uint64_t child, struct bytes key, uint64_t *slot)
{
	struct entry_member m[PX_MEMBERS_MAX];
	struct buf entry = { 0 };
	enum result r;

	if (!group_leads(g))
		return RESULT_NOT_LEADER;
	/*
	 * One split at a time: the previous one must be in a checkpoint.  All members must be storage replicas, because
	 * the child starts with the parent's rows.
	 */
	if (g->px.nconfig != 1 || !px_is_member(&g->px.config[0], n->self) || g->split.next != 0 ||
	    split_needs_checkpoint(n, g) || replica_find(n, child) != NULL || group_has_log_replica(g) ||
	    repair_is_open(g))
		return RESULT_NOT_READY;
	entry_put_split(&entry, group_timestamp(n, g), child, key, g->high, m, members_of(&g->px.config[0], m));
	r = group_propose(n, g, buf_view(&entry), slot);
	if (r == RESULT_OK) {
		g->split.ours = *slot;
		split_mark_recent(n);
	}
	buf_fini(&entry);
	return r;
}

bool split_is_proposed(const struct group *g)
{
	return g->split.ours > g->chosen;
}

/* --- chosen ------------------------------------------------------------------------------------------------------- */

void split_logged(struct group *g, uint64_t slot)
{
	if (g->split.next == 0 || slot < g->split.next)
		g->split.next = slot;
}

void split_find_next(struct node *n, struct group *g, uint64_t from)
{
	struct buf scratch = { 0 };
	struct bytes raw;

	g->split.next = 0;
	for (uint64_t slot = from; slot <= glog_top(&g->log) && g->split.next == 0; slot++)
		if (wire_entry(n, g, slot, &scratch, &raw) && raw.n > 1 && raw.p[1] == ENTRY_SPLIT)
			g->split.next = slot;
	buf_fini(&scratch);
}

/* The child starts as if it had a snapshot of that slot.  So a replica that joins it later needs a snapshot. */
static struct group *make_child(struct node *n, struct group *g, uint64_t slot, const struct entry *e)
{
	struct group *c = group_new(n, e->child, g->table, g->schema, e->low, e->high);
	struct px_start *start = mem_new(sizeof *start);

	*start = (struct px_start){ .self = n->self,
		                    .promised = e->origin,
		                    .committed = slot,
		                    .base = slot + 1,
		                    .top = slot,
		                    .unknown_first = 1,
		                    .nconfig = 1,
		                    .lead = PX_BALLOT_REPLICA(e->origin) == n->self };
	c->config = (struct px_config){ .slot = slot, .n = e->nmembers };
	for (uint32_t i = 0; i < e->nmembers; i++)
		c->config.m[i] = (struct px_member){ e->member[i].replica, e->member[i].role };
	start->config[0] = c->config;
	c->start = start;
	c->px.promised = e->origin;
	c->px.committed = slot;
	c->submitted.config = c->config;
	c->submitted.slot = c->chosen = c->overlay_top = slot;
	c->clock = e->timestamp;
	glog_reset(&c->log, slot + 1);
	c->split.parent = g->id;
	replica_state_set_rows(n, c, ROWS_UNBORN);
	group_describe(n, c, WAL_SEGMENT_GROUP, 0);
	n->creating++;
	log_info("group %llu: created by the split of group %llu at slot %llu", (unsigned long long)c->id,
	         (unsigned long long)g->id, (unsigned long long)slot);
	return c;
}

/*
 * Should this node create a replica of the child?  Not if it has left that group: it may return only with its old
 * promise.
 */
static bool is_ours(const struct node *n, const struct entry *e)
{
	bool member = false;

	for (uint32_t i = 0; i < e->nmembers; i++)
		member |= e->member[i].replica == n->self;
	return member && replica_find(n, e->child) == NULL && drop_left(n, e->child) == 0 &&
	       !drop_is_pending(n, e->child) && replica_count(n) < NODE_GROUPS_MAX;
}

static void narrow(struct group *g, struct bytes low)
{
	free((void *)g->high.p);
	g->high = bytes_copy(low);
}

static bool is_narrow(const struct group *g, struct bytes low)
{
	return g->high.n > 0 && bytes_cmp(g->high, low) <= 0;
}

static void describe_child(uint64_t slot, const struct entry *e, struct buf *partition)
{
	struct buf members = { 0 };

	for (uint32_t i = 0; i < e->nmembers; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ e->member[i].replica, e->member[i].role }),
		             MSG_VERSION);
	msg_put_partition(partition,
	                  &(struct msg_partition){
				  .group = e->child,
				  .low = e->low,
				  .high = e->high,
				  .ballot = e->origin,
				  .leader = PX_BALLOT_REPLICA(e->origin),
				  .config_slot = slot,
				  .members = buf_view(&members),
			  },
	                  MSG_VERSION);
	buf_fini(&members);
}

static void remember_child(struct group *g, uint64_t slot, const struct entry *e)
{
	struct buf partition = { 0 };

	load_children(g);
	for (size_t i = 0; i < g->split.n; i++)
		if (g->split.children[i].slot == slot)
			return;
	describe_child(slot, e, &partition);
	add_child(g, slot, e->timestamp, buf_view(&partition));
	buf_fini(&partition);
}

static void execute_split(struct node *n, struct group *g, uint64_t slot, const struct entry *e)
{
	remember_child(g, slot, e);
	g->split.last = slot;
	if (g->split.end <= wal_durable(n->wal))
		g->split.from = slot;
	if (!is_narrow(g, e->low)) {
		struct group *child = is_ours(n, e) ? make_child(n, g, slot, e) : NULL;

		narrow(g, e->low);
		n->events.split(n, g, child);
		group_describe(n, g, WAL_SEGMENT_STATE, g->chosen);
	}
	g->split.end = wal_end(n->wal);
	split_mark_recent(n);
	n->env.changed(n->env.ctx, g->id);
}

void split_chosen(struct node *n, struct group *g)
{
	while (g->split.next != 0 && g->split.next <= g->chosen) {
		uint64_t slot = g->split.next;
		struct buf scratch = { 0 };
		struct bytes raw;
		struct entry e;

		if (wire_entry(n, g, slot, &scratch, &raw) && entry_get(raw, &e) && e.type == ENTRY_SPLIT)
			execute_split(n, g, slot, &e);
		buf_fini(&scratch);
		split_find_next(n, g, slot + 1);
	}
}

/* --- applied ------------------------------------------------------------------------------------------------------ */

bool split_may_apply(const struct node *n, const struct group *g, uint64_t slot)
{
	if (slot == g->split.last && repair_holds_split(n, g))
		return false;
	return slot < g->split.from || g->split.end <= wal_durable(n->wal);
}

bool split_is_near(const struct group *g)
{
	return g->split.last > g->submitted.slot || g->split.ours > g->submitted.slot;
}

static struct group *unborn_child(struct node *n, const struct group *parent, uint64_t id)
{
	struct group *c = replica_find(n, id);

	return c != NULL && c->state.rows == ROWS_UNBORN && c->split.parent == parent->id ? c : NULL;
}

void split_apply(struct node *n, struct group *g, uint64_t slot, const struct entry *e, struct store_batch *b)
{
	struct buf config = { 0 };

	b->child = unborn_child(n, g, e->child) != NULL ? e->child : 0;
	b->child_meta.config_slot = slot;
	entry_put_config(&config, 0, e->member, e->nmembers);
	entry_stamp(&config, e->origin, 0);
	assert(config.n <= sizeof b->child_meta.config);
	memcpy(b->child_meta.config, config.p, config.n);
	b->child_meta.config_bytes = (uint32_t)config.n;
	buf_fini(&config);
}

struct entry split_as_write(const struct group *g, uint64_t slot, const struct entry *e, struct buf *rows)
{
	struct system_key key = system_row_split(slot), parent = system_row_parent(g->id);
	struct buf partition = { 0 };
	uint8_t time[8];

	store_u64(time, e->timestamp);
	describe_child(slot, e, &partition);
	buf_clear(rows);
	entry_put_row(rows, &(struct entry_row){ .flags = ENTRY_ROW_PUT,
	                                         .key = system_row_view(&parent),
	                                         .image = { time, sizeof time } });
	entry_put_row(rows, &(struct entry_row){ .flags = ENTRY_ROW_PUT,
	                                         .key = system_row_view(&key),
	                                         .image = buf_view(&partition) });
	buf_fini(&partition);
	return (struct entry){ .type = ENTRY_WRITE, .timestamp = e->timestamp, .rows = buf_view(rows) };
}

static void inherit_locks(struct node *n, struct group *c, const struct lock_table_keys *keys)
{
	const struct lock_table_key *k;

	TAILQ_FOREACH(k, keys, next)
		if (group_in_range(c, (struct bytes){ k->key, k->n }))
			lock_table_add(&c->locks, (struct bytes){ k->key, k->n },
			               (struct bytes){ k->txid, TX_LOCK_TXID_N }, n->now);
}

static void drop_moved_locks(struct group *g, struct lock_table_keys *keys)
{
	struct lock_table_key *k, *next;

	for (k = TAILQ_FIRST(keys); k != NULL; k = next) {
		next = TAILQ_NEXT(k, next);
		if (!group_in_range(g, (struct bytes){ k->key, k->n }))
			lock_table_free(&g->locks, k);
	}
}

static void start_child(struct node *n, struct group *g, struct group *c)
{
	struct store_meta m;

	if (!n->store.ops->meta(n->store.ctx, c->id, &m))
		return;
	c->meta = m;
	c->submitted.clock = m.clock;
	c->submitted.origin = wire_origin((struct bytes){ m.config, m.config_bytes });
	c->submitted.hash = m.hash;
	c->deleted_clock = m.deleted_clock;
	if (m.clock > c->clock)
		c->clock = m.clock;
	inherit_locks(n, c, &g->locks.fresh);
	inherit_locks(n, c, &g->locks.asked);
	inherit_locks(n, c, &g->locks.released);
	replica_state_set_rows(n, c, g->state.rows); /* it inherits the resident rows, or their lack */
	c->split.born = n->now;
	split_mark_recent(n);
	resident_inherit(&c->resident, &g->resident);
	repair_begin(n, c);
	change_log_forget(c);
	change_log_load(n, c);
	n->events.store_changed(n, c);
	create_durable(n);
}

/* A child that was dropped meanwhile gets nothing. */
void split_applied(struct node *n, struct group *g, uint64_t child)
{
	struct group *c = unborn_child(n, g, child);

	if (c != NULL)
		start_child(n, g, c);
	repair_begin(n, g);
	drop_moved_locks(g, &g->locks.fresh);
	drop_moved_locks(g, &g->locks.asked);
	drop_moved_locks(g, &g->locks.released);
}

/* --- snapshots, and waiting requests ------------------------------------------------------------------------------ */

/*
 * The parent has installed a snapshot, so its unborn child can no longer get rows from it.  The child votes, and
 * fetches a snapshot of its own.
 */
static void orphan(const struct node *n, struct group *c)
{
	replica_state_set_rows(n, c, ROWS_MISSING);
	log_info("group %llu: fetching the rows from another replica", (unsigned long long)c->id);
}

void split_orphan_children(struct node *n, const struct group *g, uint64_t slot)
{
	for (struct group *c = n->creating > 0 ? n->groups : NULL; c != NULL; c = c->hh.next)
		if (c->state.rows == ROWS_UNBORN && c->split.parent == g->id && c->config.slot <= slot)
			orphan(n, c);
}

/*
 * The snapshot has skipped the entry of this split, so carry it out from the system row that describes the child.
 * The parent still has the child's keys, which proves that this node has never created the child (see the top of the
 * file).  A parent that joined after the split never had these keys, and its node is no member of the child.
 */
static void execute_missed(struct node *n, struct group *g, const struct split_child *h)
{
	struct entry e = { .timestamp = h->time, .child = h->group, .low = h->low, .high = h->high };
	struct msg_partition p;
	struct msg_member m;
	struct bytes part;

	if (msg_get_partition(h->partition, &p, MSG_VERSION)) {
		e.origin = p.ballot;
		while (e.nmembers < PX_MEMBERS_MAX && msg_list_next(&p.members, &part) &&
		       msg_get_member(part, &m, MSG_VERSION))
			e.member[e.nmembers++] = (struct entry_member){ m.replica, m.role };
	}
	if (is_ours(n, &e))
		make_child(n, g, h->slot, &e);
	narrow(g, h->low);
}

void split_installed(struct node *n, struct group *g)
{
	forget_children(g);
	load_children(g);
	for (size_t i = 0; i < g->split.n; i++)
		if (!is_narrow(g, g->split.children[i].low))
			execute_missed(n, g, &g->split.children[i]);
	split_orphan_children(n, g, g->meta.applied); /* not by the rows of the splits: a hole may hide these */
	/*
	 * A replica without rows may have seen a split that is later than the snapshot.  Carry it out again, as after a
	 * restart.
	 */
	if ((g->split.next != 0 && g->split.next <= g->meta.applied) || g->split.last > g->meta.applied)
		split_find_next(n, g, g->meta.applied + 1);
}

bool split_needs_checkpoint(struct node *n, struct group *g)
{
	if (g->split.last <= g->checkpointed || group_is_rowless(g))
		return false;
	if (!g->checkpointing && g->meta.applied > g->checkpointed) {
		g->checkpointing = true;
		n->store.ops->checkpoint(n->store.ctx, g->id);
	}
	return true;
}

bool split_is_waited_for(const struct node *n, const struct group *g, bool write)
{
	if (write && split_is_proposed(g))
		return true;
	return g->split.parent != 0 &&
	       (!group_is_started(g) || (g->px.state == PX_LEADER && !px_may_serve(&g->px, n->now)));
}

uint64_t split_parent(const struct group *g)
{
	return g->split.parent;
}

bool split_store_is_idle(const struct group *g)
{
	return !g->applying;
}

bool split_is_recent(const struct node *n)
{
	return n->now < n->splitting_until;
}

/* A member refuses the child a lease until it has created it.  Once it accepts an entry, ask it again at once. */
void split_heard(struct node *n, struct group *g, uint32_t from)
{
	if (g->split.parent == 0 || g->px.state != PX_LEADER || n->now > g->split.born + RECENT_US)
		return;
	for (uint32_t i = 0; i < g->px.npeers; i++)
		if (g->px.peer[i].replica == from && !g->px.peer[i].covers)
			heartbeat_list_again(n, g);
}

void split_fini(struct group *g)
{
	forget_children(g);
}
