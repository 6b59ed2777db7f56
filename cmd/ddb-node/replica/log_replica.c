/*
 * Log replicas: members that have only the recent log.  One stands in for a storage replica that is away, so that each
 * new write is on three disks without a copy of the rows.  Source: ATC'22 paper, section 5.1.
 *
 * A log replica has no rows (ROWS_LOG_ONLY) and the role PX_LOG: it votes, but neither leads nor answers reads.  Its
 * log begins after a slot that the leader names, and that all storage replicas know to be chosen.  It keeps each later
 * entry until all storage replicas have a checkpoint of it, because it may hold the only surviving copy.
 * If a configuration makes it a storage replica, it fetches a snapshot, and goes on voting meanwhile.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"

static const struct px_member *member(const struct px_config *c, uint32_t replica)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica == replica)
			return &c->m[i];
	return NULL;
}

void log_replica_new(struct node *n, struct group *g, enum replica_rows rows, bool begun)
{
	replica_state_set_rows(n, g, rows);
	g->log_only = mem_new(sizeof *g->log_only);
	g->log_only->begun = begun;
	n->log_only++;
}

void log_replica_free(struct node *n, struct group *g)
{
	if (g->log_only == NULL)
		return;
	n->log_only--;
	n->beginning -= g->log_only->end > 0;
	free(g->log_only);
	g->log_only = NULL;
}

/* A log replica that was removed from the configuration stays one until it leaves the group. */
bool log_replica_is(const struct node *n, const struct group *g)
{
	const struct px_member *m = member(&g->config, n->self);

	return group_is_log_only(g) && (m == NULL || m->role == PX_LOG);
}

bool log_replica_waits(const struct group *g)
{
	return group_is_log_only(g) && (!g->log_only->begun || g->log_only->end > 0);
}

bool log_replica_named(const struct group *g, uint32_t replica)
{
	const struct px_member *m = member(&g->px.config[g->px.nconfig - 1], replica);

	return m != NULL && m->role == PX_LOG;
}

/* --- the storage replicas' side ----------------------------------------------------------------------------------- */

/*
 * The slot after which a new log replica's log begins.  All reachable storage replicas know that it is chosen, even
 * after a restart, once they have accepted the configuration.  It cannot lie before our own log: we could not send
 * those entries.
 */
static uint64_t begin_slot(const struct group *g, uint32_t replica)
{
	const struct px *px = &g->px;
	uint64_t slot = px->committed < px->config[0].slot ? px->committed : px->config[0].slot;

	for (uint32_t i = 0; i < px->npeers; i++) {
		const struct px_progress *p = &px->peer[i];

		if (p->replica != px->self && p->replica != replica && !log_replica_named(g, p->replica) &&
		    p->committed < slot)
			slot = p->committed;
	}
	return slot + 1 < g->log.base ? g->log.base - 1 : slot;
}

/*
 * The slot up to which a log replica may trim, as far as we are concerned.  While we repair holes we report none,
 * because the repair may need the entries of the log replica to bring an older copy up to date.
 */
static uint64_t stored_upto(const struct node *n, const struct group *g)
{
	bool is_repairing = repair_state(g) == MSG_DAMAGE_REPAIRING && n->store.ops->holes(n->store.ctx, g->id) != NULL;

	return group_is_rowless(g) || (is_repairing && log_trim_has_room(n)) ? 0 : g->checkpointed;
}

/* want: the question about our checkpoint; NULL: the replica's log is to begin. */
static void send_log_state(struct node *n, struct group *g, uint32_t replica, const struct msg_log_want *want)
{
	struct buf config = { 0 };
	struct msg_log_told m = { .group = g->id,
		                  .from = n->self,
		                  .to = replica,
		                  .stored = stored_upto(n, g),
		                  .begin = want == NULL,
		                  .config_slot = g->px.config[0].slot };

	if (want == NULL) {
		wire_config_to_entry(&config, &g->px.config[0], 0);
		m.config = buf_view(&config);
		m.slot = begin_slot(g, replica);
		m.trimmed = g->log.base - 1;
		m.trimmed_origin = log_fetch_origin_before(n, g);
	} else if (want->id != 0) {
		discard_answer(n, g, want, &m);
	}
	TURN_SEND(n, replica, 0, log_told, &m);
	buf_fini(&config);
}

/*
 * Wait until the configuration with the log replica is chosen, and all storage replicas have answered: then its log can
 * begin late, and is short.  That takes milliseconds.  Give up after a lease, because the configuration may need this
 * very replica's vote.
 */
static bool is_too_early(const struct node *n, struct group *g, uint32_t replica)
{
	bool early = g->px.nconfig == 2;

	for (uint32_t i = 0; i < g->px.npeers; i++) {
		const struct px_progress *p = &g->px.peer[i];

		early |= p->replica != n->self && p->replica != replica && !log_replica_named(g, p->replica) &&
		         p->heard == 0;
	}
	if (n->now > g->log_wanted + 3 * n->opt.lease_us)
		g->log_wanted = n->now;
	return early && n->now < g->log_wanted + n->opt.lease_us;
}

void log_replica_begin(struct node *n, struct group *g, uint32_t replica)
{
	if (is_too_early(n, g, replica))
		px_snapshot_deferred(&g->px, replica); /* px would ask again too late, and the wait would start over */
	else
		send_log_state(n, g, replica, NULL);
}

void log_replica_on_want(struct node *n, struct bytes body)
{
	struct msg_log_want m;
	struct group *g;
	bool leads;

	if (!msg_get_log_want(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = m.to == n->self ? replica_find(n, m.group) : NULL;
	if (g == NULL || !group_is_started(g))
		return;
	/*
	 * Answer any member: it may have become a storage replica before its log began, and learns that from the log.
	 * A candidate answers, too: it may need this replica's vote to become the leader.
	 */
	leads = group_leads_or_campaigns(g) && px_is_member(&g->px.config[g->px.nconfig - 1], m.from);
	if (m.begun && (m.enough == 0 || g->checkpointed < m.enough))
		log_trim_checkpoint(n, g); /* so that the log replica can trim more after its next question */
	if (m.begun)
		send_log_state(n, g, m.from, &m);
	else if (leads)
		log_replica_begin(n, g, m.from);
}

/* --- the log replica's side --------------------------------------------------------------------------------------- */

void log_replica_send_want(struct node *n, const struct group *g, uint32_t to, struct msg_log_want m)
{
	m.group = g->id;
	m.from = n->self;
	m.to = to;
	m.begun = !group_is_log_only(g) || g->log_only->begun;
	TURN_SEND(n, to, 0, log_want, &m);
}

void log_replica_ask(struct node *n, struct group *g)
{
	const struct px_config *c = &g->px.config[g->px.nconfig - 1];
	uint32_t leader = g->log_only->leader;

	if (n->now < g->log_only->asked + n->opt.retry_us)
		return;
	g->log_only->asked = n->now;
	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica != n->self && c->m[i].role == PX_STORAGE)
			log_replica_send_want(n, g, c->m[i].replica, (struct msg_log_want){ 0 });
	/* Only the leader says where the log begins, and our configuration may not have it as a storage replica. */
	if (!g->log_only->begun && leader != 0 && (!px_is_member(c, leader) || log_replica_named(g, leader)))
		log_replica_send_want(n, g, leader, (struct msg_log_want){ 0 });
}

static uint64_t stored_by(const struct log_only *o, uint32_t replica)
{
	for (uint32_t i = 0; i < PX_MEMBERS_MAX; i++)
		if (o->stored[i].replica == replica)
			return o->stored[i].slot;
	return 0;
}

/* Release the slots that all storage replicas have stored, those of a proposed configuration included. */
static void update_released(const struct node *n, struct group *g)
{
	uint64_t slot = g->submitted.slot;

	for (uint32_t k = 0; k < g->px.nconfig; k++)
		for (uint32_t i = 0; i < g->px.config[k].n; i++) {
			const struct px_member *m = &g->px.config[k].m[i];
			uint64_t has = m->role == PX_STORAGE ? stored_by(g->log_only, m->replica) : slot;

			if (m->replica != n->self && has < slot)
				slot = has;
		}
	if (slot > g->log_only->released)
		g->log_only->released = slot;
}

static void set_stored(struct node *n, struct group *g, uint32_t replica, uint64_t slot)
{
	struct log_only *o = g->log_only;
	uint32_t at = 0;

	for (uint32_t i = 0; i < PX_MEMBERS_MAX; i++) {
		if (o->stored[i].replica == replica) {
			at = i;
			break;
		}
		if (!px_is_member(&g->px.config[g->px.nconfig - 1], o->stored[i].replica))
			at = i;
	}
	o->stored[at].replica = replica;
	o->stored[at].slot = slot;
	update_released(n, g);
}

/*
 * Entries up to the slot no longer count, as after a snapshot.  Without the INSTALLED record, recovery would find a
 * gap.
 */
static void log_begin_slot(struct node *n, struct group *g, uint64_t slot, const struct px_config *c)
{
	group_describe_skip(n, g, slot, c);
	g->log_only->begin = slot;
	g->log_only->config = *c;
	g->log_only->end = g->last_end;
	n->beginning++;
}

void log_replica_on_told(struct node *n, struct bytes body)
{
	struct msg_log_told m;
	struct px_config c;
	struct group *g;

	if (!msg_get_log_told(body, &m, MSG_VERSION) ||
	    (m.begin && !wire_config_of_entry(m.config, m.config_slot, &c))) {
		replica_bad_message(n);
		return;
	}
	g = m.to == n->self ? replica_find(n, m.group) : NULL;
	if (g == NULL || !group_is_started(g))
		return;
	if (!log_replica_is(n, g)) {
		/* While it waits for room it must not hold the node's log.  But its log must continue a snapshot. */
		if (group_is_log_only(g) && g->install.transfer == 0 && space_is_paused(n, g))
			set_stored(n, g, m.from, m.stored);
		space_on_told(n, g, &m);
		/* autoadmin has taken a former member for a log replica, because it had lost its rows. */
		if (m.begin && !group_is_log_only(g) && m.trimmed > g->chosen)
			snap_ask_as(n, g, m.from, true);
		return;
	}
	set_stored(n, g, m.from, m.stored);
	/* A log that began now would not continue the snapshot that the store is taking. */
	if (!m.begin || g->log_only->end > 0 || g->state.phase == PHASE_INSTALLING)
		return;
	/* If the leader's log continues ours, we keep it: an older copy of the rows may depend on these entries. */
	log_fetch_learn(n, g, m.trimmed, m.trimmed_origin);
	if (m.slot > g->chosen && (m.trimmed == 0 || g->chosen < m.trimmed))
		log_begin_slot(n, g, m.slot, &c);
	g->log_only->begun = true;
}

/* The record comes first: without it, recovery would take the missing store for a sign of forgotten votes. */
void log_replica_discard_rows(struct node *n, struct group *g)
{
	log_replica_new(n, g, ROWS_DISCARDING, true);
	log_begin_slot(n, g, g->chosen, &g->config);
}

/*
 * A member that was created empty gets everything from its leader.  Without one it cannot even campaign, because it
 * lacks the slots before its configuration.  These are chosen, so its log may as well begin after them.  It is then
 * like a log replica that has been promoted, and seeks rows and entries on all sources, former members included.
 *
 * It must not do that if it has accepted entries, because these may be the last copy that another member can fetch.
 * It also waits until a peer has greeted it.  A node that was put back from a copy learns that from the greeting, and
 * the new beginning would make it look as if it had voted since (marks.c).
 */
void log_replica_if_stranded(struct node *n, struct group *g)
{
	if (glog_top(&g->log) > 0 || g->config.slot == 0 || g->state.rows != ROWS_LOADED || g->install.transfer != 0 ||
	    !px_is_member(&g->config, n->self) || px_lease_stands(&g->px, n->now) ||
	    n->now < MAX(g->px.since, g->px.leader_seen) + STRANDED_LEASES * n->opt.lease_us || !marks_are_heard(n))
		return;
	log_info("group %llu: this replica is empty and has no leader; fetching the rows from any other replica",
	         (unsigned long long)g->id);
	log_replica_new(n, g, ROWS_LOG_ONLY, true);
	log_begin_slot(n, g, g->config.slot, &g->config);
}

static void drop_store(struct node *n, struct group *g)
{
	replica_state_set_rows(n, g, ROWS_DISCARDED);
	snap_send_stop(n, g);
	repair_free(n, g);
	barrier_release(n, g);
	change_log_drop(n, g);
	n->store.ops->drop(n->store.ctx, g->id);
	g->meta = (struct store_meta){ 0 };
	g->checkpointed = 0;
	g->checkpointing = false;
	resident_fini(&g->resident);
	lock_table_fini(&g->locks);
	px_trimmed(&g->px, g->log.base);
	n->events.store_changed(n, g);
	awake_add(n, g);
}

static void on_begin_durable(struct node *n, struct group *g)
{
	struct log_only *o = g->log_only;

	o->end = 0;
	n->beginning--;
	glog_trim(&g->log, o->begin + 1);
	if (g->state.rows == ROWS_DISCARDING) {
		drop_store(n, g);
		return;
	}
	if (g->submitted.slot < o->begin)
		g->submitted.slot = o->begin;
	if (g->overlay_top < o->begin)
		g->overlay_top = o->begin;
	if (g->chosen < o->begin)
		g->chosen = o->begin;
	px_installed(&g->px, o->begin, &o->config, n->now, &n->actions);
	group_act(n, g, NULL);
	log_info("group %llu: the log replica begins after slot %llu", (unsigned long long)g->id,
	         (unsigned long long)o->begin);
}

void log_replica_durable(struct node *n)
{
	for (struct group *g = n->beginning > 0 ? n->groups : NULL; g != NULL; g = g->hh.next)
		if (group_is_log_only(g) && g->log_only->end > 0 && g->log_only->end <= wal_durable(n->wal))
			on_begin_durable(n, g);
}

void log_replica_tick(struct node *n)
{
	for (struct group *g = n->log_only > 0 ? awake_next(n, NULL) : NULL; g != NULL; g = awake_next(n, g))
		if (group_is_started(g) && group_is_log_only(g) && !g->log_only->begun)
			log_replica_ask(n, g);
}

void log_replica_run(struct node *n, struct group *g)
{
	uint64_t slot = g->submitted.slot, durable = wal_durable(n->wal);

	while (slot < g->chosen && glog_at(&g->log, slot + 1)->position < durable)
		slot++;
	g->submitted.slot = slot;
	glog_forget(&g->log, slot);
}
