/* Asks for snapshots, receives their chunks, and installs them.  snap_send.c is the other end. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"
#include "replica/rows/apply.h"
#include "replica/rows/rows.h"

#define BACKLOG_CHUNKS_MAX 16u   /* that wait for the store; beyond that, senders get no acknowledgements */
#define BACKLOG_US_MAX 60000000u /* a sender waits so long at most, because its cursor holds disk space */

/* The slot of the oldest snapshot that is of use.  A replica without rows takes any that its log continues. */
static uint64_t oldest_of_use(const struct node *n, const struct group *g)
{
	if (group_is_rowless(g))
		return MAX(g->log.base - 1, group_is_log_only(g) ? g->log_only->released : 0);
	return repair_awaits_snapshot(n, g) ? g->submitted.slot : g->chosen + 1;
}

void snap_ask_as(struct node *n, struct group *g, uint32_t replica, bool is_member)
{
	struct msg_snap_want m = { g->id, n->self, replica, MAX(oldest_of_use(n, g), 1) - 1, is_member };

	if (!space_may_fetch(n, g))
		return;
	TURN_SEND(n, replica, 0, snap_want, &m);
}

void snap_ask(struct node *n, struct group *g, uint32_t replica)
{
	snap_ask_as(n, g, replica, px_is_member(&g->config, n->self));
}

/*
 * A future member gains nothing from the outdated rows of a former one, because it has no log to continue them.  Log
 * replicas are asked, too, because one that was a storage replica before may have rows.
 */
void snap_ask_next(struct node *n, struct group *g, uint32_t preferred)
{
	uint32_t turn = g->asks++;
	struct source s = sources_at(n, g, preferred != 0 ? turn / 2 : turn);

	if (turn % 2 == 0 && preferred != 0 && !log_replica_named(g, preferred))
		snap_ask(n, g, preferred);
	else if (s.replica != 0 && (s.kind == SOURCE_MEMBER || g->chosen > 0))
		snap_ask(n, g, s.replica);
}

static void send_got(struct node *n, const struct msg_snap_got *m)
{
	TURN_SEND(n, m->to, 0, snap_got, m);
}

static void refuse_chunk(struct node *n, const struct msg_snap_rows *m)
{
	send_got(n, &(struct msg_snap_got){ m->group, n->self, m->from, m->transfer, m->seq, false });
}

static void send_ack(struct node *n, struct group *g)
{
	struct install *i = &g->install;

	i->answered_at = n->now;
	send_got(n, &(struct msg_snap_got){ g->id, n->self, i->from, i->transfer, i->acked - 1, true });
}

static void ack_chunks(struct node *n, struct group *g)
{
	g->install.acked = g->install.seq;
	g->install.acked_at = n->now;
	send_ack(n, g);
}

bool snap_store_is_behind(const struct node *n)
{
	return n->store.ops->install_backlog(n->store.ctx) > (uint64_t)BACKLOG_CHUNKS_MAX * n->opt.snapshot_bytes;
}

static bool waits_for_store(const struct group *g)
{
	return g->install.transfer != 0 && g->install.acked < g->install.seq;
}

void snap_flush(struct node *n)
{
	if (!n->holds_chunk_acks || snap_store_is_behind(n))
		return;
	n->holds_chunk_acks = false;
	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		if (waits_for_store(g))
			ack_chunks(n, g);
}

void snap_forget_rows(struct group *g)
{
	buf_fini(&g->install.last);
	buf_fini(&g->install.locks);
	resident_fini(&g->install.resident);
	holes_drop(g->install.holes);
	g->install.holes = NULL;
}

static void stop_install(struct node *n, struct group *g)
{
	n->store.ops->install_abort(n->store.ctx, g->id);
	g->install.transfer = 0;
	snap_forget_rows(g);
}

/*
 * Does this chunk belong to the transfer under way, or may it begin a new one?  A sender has at most one transfer to
 * us, so one that begins another has given up the first.  Only a different sender must wait until that is overdue.
 */
static bool admit_chunk(struct node *n, struct group *g, const struct msg_snap_rows *m)
{
	if (g->state.phase == PHASE_INSTALLING || group_leads_or_campaigns(g))
		return false;
	if (m->seq > 0)
		return g->install.transfer == m->transfer && g->install.from == m->from && g->install.seq == m->seq;
	if (g->install.transfer != 0) {
		bool is_given_up = g->install.from == m->from && g->install.transfer != m->transfer;

		if (!is_given_up && n->now - g->install.heard < SNAP_PATIENCE_US)
			return false;
		stop_install(n, g);
	}
	if (!space_may_fetch(n, g))
		return false;
	g->install.transfer = m->transfer;
	awake_add(n, g);
	g->install.from = m->from;
	g->install.seq = g->install.acked = 0;
	g->install.newest = g->copied = 0;
	snap_forget_rows(g);
	g->install.locks.max = SIZE_MAX; /* no lock may be lost; the sender's leader has bounded their number */
	n->store.ops->install_begin(n->store.ctx, g->id);
	return true;
}

/* The store relies on the order of the rows. */
static bool is_next(struct group *g, const struct msg_row *r)
{
	struct buf *last = &g->install.last;

	if (r->key.n == 0 || r->value.n == 0 || bytes_cmp(r->key, buf_view(last)) <= 0)
		return false;
	buf_set(last, r->key);
	return true;
}

static void note_row(struct group *g, const struct msg_row *r)
{
	struct cur c = cur_of(r->value);
	struct item_head h;
	struct tx_lock lock;

	if (!holes_have(g->install.holes, r->key))
		resident_put(&g->install.resident, r->key, r->value);
	if (!item_head_get(&c, &h))
		return;
	if (h.time_us > g->install.newest)
		g->install.newest = h.time_us;
	if (h.lock.n > 0 && tx_lock_get(h.lock, &lock)) {
		buf_lenbytes(&g->install.locks, r->key);
		buf_lenbytes(&g->install.locks, lock.txid);
	}
}

/* note_row relies on having the holes before the rows. */
static bool note_holes(struct group *g, struct bytes list)
{
	struct bytes part;
	struct msg_row r;

	while (msg_list_next(&list, &part)) {
		if (g->install.last.n > 0 || !msg_get_row(part, &r, MSG_VERSION))
			return false;
		holes_add(&g->install.holes, (struct hole){ r.key, r.value });
	}
	return list.n == 0;
}

static bool install_rows(struct node *n, struct group *g, struct bytes list)
{
	struct store_batch *b = mem_new(sizeof *b);
	struct bytes rest = list, part;
	size_t cap = 0, at = 0;
	bool ok = true;

	b->group = g->id;
	buf_bytes(&b->memory, list);
	for (rest = buf_view(&b->memory); msg_list_next(&rest, &part);) {
		struct msg_row r;

		if (!msg_get_row(part, &r, MSG_VERSION) || !is_next(g, &r)) {
			ok = false;
			break;
		}
		MEM_GROW(b->rows, at, cap, 64);
		b->rows[at++] = (struct store_row){ .key = r.key, .row = r.value };
		note_row(g, &r);
	}
	b->n = at;
	if (ok && rest.n == 0) {
		n->store.ops->install_rows(n->store.ctx, b);
		return true;
	}
	free(b->rows);
	buf_fini(&b->memory);
	free(b);
	return false;
}

/*
 * Our log may hold entries up to the snapshot's slot that were never chosen.  So a record says that they do not count,
 * before the store takes the snapshot: after a crash in between, recovery compares the store with that record.
 * But if all of them are known to be chosen, they stay: they may be the last copy of entries that the archive needs, or
 * that bring retained rows up to date.  The record then voids only what precedes our log.
 */
static void log_install(struct node *n, struct group *g, const struct store_meta *meta, const struct px_config *c)
{
	g->install.keeps_log = n->opt.level >= FORMAT_LEVEL_OLDER_ENTRIES && g->chosen >= meta->applied;
	replica_state_set_phase(n, g, PHASE_INSTALLING); /* first: the description says so */
	group_describe_skip(n, g, g->install.keeps_log ? g->log.base - 1 : meta->applied, c);
	g->install.meta = *meta;
	g->install.end = g->last_end;
	n->installs++;
}

void snap_durable(struct node *n)
{
	for (struct group *g = n->installs > 0 ? n->groups : NULL; g != NULL; g = g->hh.next) {
		if (g->install.end == 0 || wal_durable(n->wal) < g->install.end ||
		    (g->install.holes != NULL && g->applying) ||
		    (g->chosen > 0 && !group_is_rowless(g) && !standing_may_discard(n)))
			continue;
		if (!change_log_seal(n, g)) /* it would otherwise hide the gap up to the snapshot */
			continue;
		g->install.end = 0;
		n->installs--;
		n->store.ops->install_holes(n->store.ctx, g->id, g->install.holes);
		n->store.ops->install_end(n->store.ctx, g->id, &g->install.meta);
	}
}

/*
 * A replica without rows applies the chosen entries after the snapshot's slot, which may have been in its log for long.
 * So it reads them into memory before it takes the snapshot.  False: one is unreadable, and a later snapshot is needed.
 */
static bool load_entries_after(struct node *n, struct group *g, uint64_t slot)
{
	struct buf scratch = { 0 };
	uint64_t at = g->chosen;
	struct bytes raw;

	for (; at > slot && wire_entry(n, g, at, &scratch, &raw); at--)
		glog_cache(&g->log, at, raw);
	buf_fini(&scratch);
	if (at > slot)
		wire_trim_unreadable(n, g, at);
	return at <= slot;
}

/*
 * A snapshot of a slot that we do not know to be chosen replaces our log.  If it has holes, that log may be the last
 * one that brings an older copy of their rows up to date.  If the sender's log continues ours, we catch up first.
 */
static bool is_premature(const struct node *n, const struct group *g, const struct msg_snap_rows *m)
{
	return g->install.holes != NULL && m->trimmed <= g->chosen && g->chosen < m->slot &&
	       px_is_member(&g->config, n->self) && px_is_member(&g->config, m->from);
}

static bool finish_transfer(struct node *n, struct group *g, const struct msg_snap_rows *m)
{
	struct store_meta meta = { .applied = m->slot,
		                   .clock = m->clock,
		                   .deleted_clock = m->deleted_clock,
		                   .config_slot = m->config_slot,
		                   .config_bytes = (uint32_t)m->config.n };
	struct px_config c;

	if (group_is_log_only(g) && g->log_only->end > 0)
		return false; /* its log is about to begin later, maybe behind this snapshot */
	if (m->hash.n != sizeof meta.hash.b || m->config.n > sizeof meta.config || m->slot < oldest_of_use(n, g) ||
	    !wire_config_of_entry(m->config, m->config_slot, &c))
		return false;
	if (is_premature(n, g, m) || (group_is_rowless(g) && !load_entries_after(n, g, m->slot)))
		return false;
	memcpy(meta.hash.b, m->hash.p, m->hash.n);
	memcpy(meta.config, m->config.p, m->config.n);
	log_install(n, g, &meta, &c);
	return true;
}

/*
 * A replica may have accepted the entries that the sender has trimmed, without learning that they were chosen.  If the
 * chunk proves that, a replica with rows applies them, and needs no snapshot.  So it keeps its log, and makes the
 * stream records of these entries.  It may be the last replica that is able to.
 */
static bool proves_needless(struct node *n, struct group *g, const struct msg_snap_rows *m)
{
	bool learned = log_fetch_learn(n, g, m->trimmed, m->trimmed_origin);

	if (m->done)
		learned |= log_fetch_learn(n, g, m->slot, wire_origin(m->config));
	return learned && !group_is_rowless(g) && !repair_awaits_snapshot(n, g);
}

static void take_chunk(struct node *n, const struct msg_snap_rows *m, struct bytes holes)
{
	struct group *g = replica_find(n, m->group);

	if (g == NULL || !group_is_started(g) || !admit_chunk(n, g, m)) {
		refuse_chunk(n, m);
		return;
	}
	g->install.heard = n->now;
	g->install.seq = m->seq + 1;
	if (proves_needless(n, g, m) || !space_takes_chunk(n, g, m) || !note_holes(g, holes) ||
	    !install_rows(n, g, m->rows) || (m->done && !finish_transfer(n, g, m))) {
		stop_install(n, g);
		refuse_chunk(n, m);
		return;
	}
	group_copied(g, m->from, m->rows.n);
	/* The first acknowledgement is the one that tick_install repeats. */
	if (m->seq == 0 || m->done || !snap_store_is_behind(n))
		ack_chunks(n, g);
	else
		n->holds_chunk_acks = true;
}

void snap_on_rows(struct node *n, struct bytes body)
{
	struct msg_snap_rows m;

	if (msg_get_snap_rows(body, &m, MSG_VERSION) && m.to == n->self)
		take_chunk(n, &m, BYTES_NONE);
}

/* If we ignore the holes, the rows that follow them are out of sequence, and are rejected. */
void snap_on_holes(struct node *n, struct bytes body)
{
	struct msg_snap_holes m;

	if (n->opt.level >= FORMAT_LEVEL_RETAINED_ROWS && msg_get_snap_holes(body, &m, MSG_VERSION) && m.to == n->self)
		take_chunk(n,
		           &(struct msg_snap_rows){
				   .group = m.group, .from = m.from, .transfer = m.transfer, .seq = m.seq },
		           m.holes);
}

/* A replica without rows has got them.  Its log still has what was chosen since the snapshot. */
static void regain_rows(struct node *n, struct group *g)
{
	replica_state_set_rows(n, g, ROWS_LOADED);
	log_replica_free(n, g);
	px_trimmed(&g->px, g->log.base);
	rows_load(n, g, g->meta.applied + 1, g->chosen);
	split_chosen(n, g);
	g->apply_since = g->chosen > g->meta.applied ? n->now : 0;
}

static void adopt_noted_rows(struct node *n, struct group *g)
{
	struct bytes locks = buf_view(&g->install.locks), key, txid;

	while (msg_list_next(&locks, &key) && msg_list_next(&locks, &txid))
		lock_table_add(&g->locks, key, txid, n->now);
	resident_fini(&g->resident);
	g->resident = g->install.resident;
	g->install.resident = (struct resident){ .n = 0 };
	snap_forget_rows(g);
}

/* The store has the snapshot. */
void snap_installed(struct node *n, struct group *g, const struct store_meta *meta)
{
	struct px_config c = { 0 };

	replica_state_set_phase(n, g, PHASE_RUNNING);
	g->install.transfer = 0;
	if (!wire_config_of_entry((struct bytes){ meta->config, meta->config_bytes }, meta->config_slot, &c))
		return; /* checked by finish_transfer */
	metrics_add(&n->metrics.snapshots_got, 1);
	log_info("group %llu: installed a snapshot of slot %llu", (unsigned long long)g->id,
	         (unsigned long long)meta->applied);
	g->meta = *meta;
	g->space = (struct space_group){ 0 };
	if (g->state.rows == ROWS_DISCARDED) /* the acknowledgement below must not say that the replica is paused */
		replica_state_set_rows(n, g, ROWS_LOG_ONLY);
	g->checkpointed = meta->applied;
	g->asks = 0;
	log_fetch_stop(g);
	apply_forget(g);
	g->submitted.slot = meta->applied;
	g->submitted.clock = meta->clock;
	g->submitted.origin = wire_origin((struct bytes){ meta->config, meta->config_bytes });
	g->submitted.config = c;
	g->submitted.hash = meta->hash;
	g->deleted_clock = meta->deleted_clock;
	if (meta->clock > g->clock)
		g->clock = meta->clock;
	overlay_applied(g->overlay, meta->applied);
	adopt_noted_rows(n, g);
	split_installed(n, g);
	create_durable(n);
	n->events.store_changed(n, g);
	if (g->overlay_top < meta->applied)
		g->overlay_top = meta->applied;
	if (g->chosen < meta->applied)
		g->chosen = meta->applied;
	if (!g->install.keeps_log)
		glog_trim(&g->log, meta->applied + 1);
	lock_table_chosen(&g->locks, g->chosen);
	px_installed(&g->px, meta->applied, &c, n->now, &n->actions);
	px_extended(&g->px, g->log.base);
	group_act(n, g, NULL);
	g->config = g->px.config[0];
	if (group_is_rowless(g))
		regain_rows(n, g);
	repair_installed(n, g);
	if (n->past != NULL) /* it lacks the entries that the snapshot has skipped */
		past_rows_forget(n, g, 0);
	change_log_is_ready(n, g); /* starts copying the change log, even if no item is ever written again */
	heartbeat_members(n, &g->config);
	group_describe(n, g, WAL_SEGMENT_STATE, g->chosen);
	turn_changed(n, g);
}

/* A future member fetches a snapshot before it joins.  No leader knows of it yet, so it asks the members one by one. */
static bool is_joining(const struct node *n, const struct group *g)
{
	return group_is_started(g) && g->meta.applied == 0 && g->px.nconfig == 1 &&
	       !px_is_member(&g->px.config[0], n->self);
}

bool snap_is_due(const struct node *n, const struct group *g)
{
	return !log_replica_is(n, g) && (group_is_rowless(g) || is_joining(n, g));
}

/* A group begins without rows, so a log that begins at slot 1 continues an empty snapshot.  We make that ourselves. */
static void install_empty(struct node *n, struct group *g)
{
	static const uint8_t no_hash[sizeof g->meta.hash.b];
	struct msg_snap_rows m = {
		.from = n->self, .transfer = 1, .hash = { no_hash, sizeof no_hash }, .config_slot = g->config.slot
	};
	struct buf config = { 0 };

	wire_config_to_entry(&config, &g->config, 0);
	m.config = buf_view(&config);
	if (admit_chunk(n, g, &m) && !finish_transfer(n, g, &m))
		stop_install(n, g);
	buf_fini(&config);
}

static void extend_log(struct node *n, struct group *g)
{
	if (log_fetch_run(n, g, g->log_fetch.newest_rows) == LOG_FETCH_DONE && g->log_fetch.newest_rows == 0)
		install_empty(n, g);
}

/*
 * A leader has rows that the log continues.  Without one, the newest rows anywhere may be older than the log, and the
 * replica looks for the entries in between while it keeps asking.  If no source has rows, it looks for all entries.
 */
static void ask_for_rows(struct node *n, struct group *g)
{
	bool is_asking = n->now >= g->asked + n->opt.retry_us;

	if (g->install.transfer != 0)
		return;
	if (!group_is_rowless(g) || px_lease_stands(&g->px, n->now) || !space_may_fetch(n, g))
		log_fetch_stop(g);
	else if (is_asking || g->log_fetch.step != LOG_FETCH_IDLE)
		extend_log(n, g);
	if (!is_asking || g->install.transfer != 0)
		return;
	g->asked = n->now;
	snap_ask_next(n, g, group_is_rowless(g) ? g->px.leader : 0);
}

/* While the store is behind, the last acknowledgement is repeated, so that the sender does not give up. */
static void tick_install(struct node *n, struct group *g)
{
	struct install *i = &g->install;

	if (waits_for_store(g) && n->now - i->acked_at <= BACKLOG_US_MAX) {
		i->heard = n->now;
		if (n->now - i->answered_at > SNAP_PATIENCE_US / 4)
			send_ack(n, g);
	}
	if (n->now - i->heard > SNAP_PATIENCE_US || (repair_awaits_snapshot(n, g) && replica_disk_full(n)))
		stop_install(n, g);
}

void snap_tick(struct node *n)
{
	snap_durable(n); /* an installation may have waited for standing_may_discard */
	snap_send_tick(n);
	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;) {
		if (g->install.transfer != 0 && g->state.phase != PHASE_INSTALLING)
			tick_install(n, g);
		if (group_is_started(g) && snap_is_due(n, g))
			ask_for_rows(n, g);
	}
}
