#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/by_id.h"
#include "replica/replica_impl.h"
#include "replica/rows/apply.h"
#include "replica/rows/rows.h"

void group_set_table(struct node *n, struct group *g, uint64_t table)
{
	if (g->table_next.le_prev != NULL)
		LIST_REMOVE(g, table_next);
	g->table = table;
	LIST_INSERT_HEAD(&n->by_table[table % REPLICA_TABLE_BUCKETS], g, table_next);
}

struct group *group_new(struct node *n, uint64_t id, uint64_t table, uint32_t schema, struct bytes low,
                        struct bytes high)
{
	struct group *g = mem_new(sizeof *g);

	g->id = id;
	g->serial = ++n->last_serial;
	group_set_table(n, g, table);
	g->schema = schema;
	g->low = bytes_copy(low);
	g->high = bytes_copy(high);
	replica_state_refresh(n, g);
	g->overlay = overlay_new();
	lock_table_init(&g->locks);
	glog_init(&g->log, 1);
	STAILQ_INIT(&g->writes);
	STAILQ_INIT(&g->checks);
	BY_ID_ADD(n->groups, id, g);
	awake_add(n, g);
	n->events.opened(n, g);
	return g;
}

void group_start(struct node *n, struct group *g, struct px_start *start)
{
	replica_state_set_phase(n, g, PHASE_RUNNING);
	start->role = g->px.role;
	start->lead &= group_may_lead(g);
	start->held = true;
	px_init(&g->px, &n->px_options, &n->leases, start, n->now, &n->actions);
}

static void drop_staged(struct group *g)
{
	for (size_t i = 0; g->staged != NULL && i < PX_WINDOW; i++)
		refbuf_drop(g->staged[i].entry);
	free(g->staged);
	g->staged = NULL;
}

void group_free(struct node *n, struct group *g)
{
	reply_fail_all(n, g);
	backpressure_forget(n, g);
	snap_send_stop(n, g);
	repair_free(n, g);
	barrier_release(n, g);
	heartbeat_forget(n, g);
	fresh_forget(g);
	n->events.closed(n, g);
	elections_forget(n, g);
	if (g->changed)
		STAILQ_REMOVE(&n->changed, g, group, changed_next);
	awake_remove(n, g);
	HASH_DEL(n->groups, g);
	LIST_REMOVE(g, table_next);
	n->creating -= g->start != NULL;
	n->installs -= g->install.end > 0;
	snap_forget_rows(g);
	log_replica_free(n, g);
	free(g->start);
	free((void *)g->non_members.p);
	drop_staged(g);
	apply_forget(g);
	change_log_fini(n, g);
	glog_fini(&g->log);
	overlay_free(g->overlay);
	resident_fini(&g->resident);
	lock_table_fini(&g->locks);
	split_fini(g);
	free((void *)g->low.p);
	free((void *)g->high.p);
	free(g);
}

uint64_t group_append(struct node *n, struct group *g, uint8_t kind, uint64_t ballot, uint64_t slot, struct bytes body)
{
	uint64_t position = wal_append(n->wal, kind, g->id, ballot, slot, body);

	g->last_end = n->marks.voted_end = wal_end(n->wal);
	marks_appended(&n->marks, kind, position);
	g->logged_bytes += body.n;
	return position;
}

void group_describe(struct node *n, struct group *g, uint8_t kind, uint64_t slot)
{
	struct buf b = { 0 }, config = { 0 };
	uint64_t position;

	wire_config_to_entry(&config, &g->config, 0);
	/* Version 2 only for a log replica, so that programs which know no log replicas refuse this log. */
	msg_put_group_desc(&b,
	                   &(struct msg_group_desc){
				   .table = g->table,
				   .schema = g->schema,
				   .low = g->low,
				   .high = g->high,
				   .promised = g->px.promised,
				   .committed = g->px.committed,
				   .config_slot = g->config.slot,
				   .config = buf_view(&config),
				   .log_only = !group_is_log_only(g)                ? 0
	                                       : g->state.phase == PHASE_INSTALLING ? 2
	                                                                            : 1,
			   },
	                   group_is_log_only(g) ? 2 : 1);
	position = group_append(n, g, kind, g->px.promised, slot, buf_view(&b));
	if (kind != WAL_SEGMENT_INSTALLED)
		g->state_position = position;
	buf_fini(&b);
	buf_fini(&config);
}

/*
 * The entry that made the configuration c may be among the skipped ones, and the store that also records it may be lost
 * later.  So the record must contain that configuration.
 */
void group_describe_skip(struct node *n, struct group *g, uint64_t slot, const struct px_config *c)
{
	struct px_config current = g->config;

	if (c->slot > current.slot)
		g->config = *c;
	group_describe(n, g, WAL_SEGMENT_INSTALLED, slot);
	g->config = current;
}

/*
 * The time that new writes must exceed.  A promise outlasts a small step back of the wall clock.  After a large one it
 * lapses, or a clock that was ahead would drag the writes along although nothing was written meanwhile.
 */
static uint64_t time_passed(const struct group *g, uint64_t wall)
{
	bool binds = g->promised_time <= (wall > g->clock ? wall : g->clock) + CLOCKS_FAR_US;

	return binds && g->promised_time > g->clock ? g->promised_time : g->clock;
}

uint64_t group_timestamp(struct node *n, struct group *g)
{
	uint64_t wall = turn_wall_us(n), passed = time_passed(g, wall);

	return wall > passed ? wall : passed + 1;
}

uint64_t group_reached(struct node *n, struct group *g)
{
	uint64_t wall = turn_wall_us(n), passed = time_passed(g, wall), time = 0;
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e;

	if (glog_top(&g->log) <= g->chosen) {
		time = g->promised_time = wall > passed ? wall : passed;
	} else if (group_entry(n, g, g->chosen, &scratch, &raw) && entry_get(raw, &e)) {
		time = e.timestamp;
	}
	buf_fini(&scratch);
	return time;
}

bool group_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *raw)
{
	return slot <= g->chosen && wire_entry(n, g, slot, scratch, raw);
}

uint64_t group_chosen_time(struct node *n, struct group *g)
{
	uint64_t time = g->meta.clock;
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e;

	if (g->chosen > g->meta.applied && group_entry(n, g, g->chosen, &scratch, &raw) && entry_get(raw, &e))
		time = e.timestamp;
	buf_fini(&scratch);
	return time;
}

uint64_t group_log_begins(const struct group *g)
{
	return g->log.base;
}

/* --- values waiting for their slot -------------------------------------------------------------------------------- */

static void stage(struct group *g, uint64_t slot, struct bytes entry, bool fresh)
{
	struct staged *s;

	if (g->staged == NULL)
		g->staged = mem_new(PX_WINDOW * sizeof *g->staged);
	s = &g->staged[slot % PX_WINDOW];
	refbuf_drop(s->entry);
	*s = (struct staged){ slot, refbuf_new(entry), fresh };
}

static void stage_noop(struct group *g, uint64_t slot, uint64_t timestamp)
{
	struct buf b = { 0 };

	entry_put_noop(&b, timestamp);
	stage(g, slot, buf_view(&b), true);
	buf_fini(&b);
}

/* --- px's actions ------------------------------------------------------------------------------------------------- */

/* Takes over the reference to raw. */
static void log_entry(struct node *n, struct group *g, uint64_t slot, uint64_t ballot, struct refbuf *raw)
{
	uint64_t position = group_append(n, g, WAL_SEGMENT_ENTRY, ballot, slot, refbuf_view(raw));
	struct entry e;
	bool ok = entry_get(refbuf_view(raw), &e);

	assert(ok);
	glog_set(&g->log, slot, ballot, position, raw, raw->n);
	glog_fingerprint(&g->log, slot, &e);
	n->standing.accepted_at = n->now;
	g->logged = slot;
	g->logged_origin = e.origin;
	if (e.timestamp > g->clock)
		g->clock = e.timestamp;
	if (e.type != ENTRY_NOOP)
		g->election.used_at = n->now;
	if (e.type == ENTRY_SPLIT)
		split_logged(g, slot);
	/* A leader needs proposed rows for conditions.  Other replicas load an entry when it is chosen. */
	if (g->px.state == PX_LEADER && slot == g->overlay_top + 1) {
		rows_load_entry(n, g, slot, &e, raw);
		g->overlay_top = slot;
	}
}

static uint64_t origin_of(struct node *n, struct group *g, uint64_t slot)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	uint64_t origin;
	bool ok;

	if (slot == 0 || slot == g->submitted.slot)
		return g->submitted.origin;
	if (slot == g->logged)
		return g->logged_origin;
	ok = wire_entry(n, g, slot, &scratch, &raw);
	assert(ok); /* the slot before our own proposal is chosen, or was logged just now */
	origin = wire_origin(raw);
	buf_fini(&scratch);
	return origin;
}

/*
 * Only the first no-op of a group takes the wall clock.  But an appointed first leader has asked nobody for a vote, so
 * it may not have compared its clock with any other.
 */
static uint64_t noop_time(struct node *n, struct group *g, uint64_t slot)
{
	return slot > 1 || (n->clocks.n == 0 && g->config.n > 1) ? g->clock + 1 : group_timestamp(n, g);
}

/*
 * An inherited write was computed against the entry that preceded it then.  If another entry precedes it now, an
 * intermediate leader did not see the write, so it was never chosen.  It must become a no-op, because its condition was
 * checked against a state that never existed (primary order, in Junqueira et al., "Zab").  A configuration is exempt:
 * everything before it is chosen when it is logged.
 */
static void persist_own(struct node *n, struct group *g, uint64_t slot, uint64_t ballot)
{
	struct staged *s = g->staged != NULL ? &g->staged[slot % PX_WINDOW] : NULL;
	uint64_t before = origin_of(n, g, slot - 1);
	struct entry e;
	bool ok, orphan;

	assert(s != NULL && s->entry != NULL && s->slot == slot);
	ok = entry_get(refbuf_view(s->entry), &e);
	assert(ok);
	orphan = !s->fresh && e.before != before && e.type != ENTRY_CONFIG;
	if (orphan || (s->fresh && e.type == ENTRY_NOOP))
		/* stamp it now, so that it is later than the slot before */
		stage_noop(g, slot, noop_time(n, g, slot));
	if (s->fresh)
		entry_stamp(&(struct buf){ .p = s->entry->bytes, .n = s->entry->n }, ballot, before);
	log_entry(n, g, slot, ballot, s->entry);
	s->entry = NULL;
}

static void persist_entries(struct node *n, struct group *g, const struct px_action *a, const struct inbound *in)
{
	for (uint64_t slot = a->first; slot <= a->last; slot++) {
		if (in != NULL && in->m.type == PX_ACCEPT)
			log_entry(n, g, slot, a->ballot, refbuf_new(in->entry[slot - in->m.first]));
		else
			persist_own(n, g, slot, a->ballot);
	}
	slow_disk_proposed(n, g, a->last);
	turn_expect(n, g->id, a->token, g->last_end);
}

/*
 * A voter may have a chosen entry with an older ballot than the one in which it was chosen (repair/log_fetch.c).  If we
 * were in the quorum that chose it, our record must keep that ballot: a crash may make us forget that it is chosen.
 */
static void log_learned(struct node *n, struct group *g, uint64_t slot, uint64_t ballot, struct bytes entry)
{
	const struct glog_slot *own = glog_at(&g->log, slot);

	log_entry(n, g, slot, MAX(ballot, own != NULL ? own->ballot : 0), refbuf_new(entry));
}

static void persist_learned(struct node *n, struct group *g, const struct px_action *a, const struct inbound *in)
{
	assert(in != NULL && in->m.type == PX_PROMISE);
	for (uint64_t slot = a->first; slot <= a->last; slot++)
		log_learned(n, g, slot, in->ballots[slot - in->m.first], in->entry[slot - in->m.first]);
	turn_expect(n, g->id, a->token, g->last_end);
}

void group_learn(struct node *n, struct group *g, const struct msg_slot_entry *s)
{
	struct px_config c;
	bool is_config = wire_config_of_entry(s->entry, s->slot, &c);

	log_learned(n, g, s->slot, s->ballot, s->entry);
	turn_expect(n, g->id, px_learned(&g->px, is_config ? &c : NULL, &n->actions), g->last_end);
	group_act(n, g, NULL);
}

static void on_chosen(struct node *n, struct group *g, uint64_t last)
{
	if (last > g->overlay_top) {
		if (!group_is_rowless(g))
			rows_load(n, g, g->overlay_top + 1, last);
		g->overlay_top = last;
	}
	backpressure_chosen(n, g, last);
	g->chosen = last;
	fresh_chosen(n, g);
	slow_disk_chosen(n, g);
	lock_table_chosen(&g->locks, last);
	split_chosen(n, g);
	if (g->apply_since == 0)
		g->apply_since = n->now;
	metrics_add(&n->metrics.chosen, 1);
	turn_changed(n, g);
	reply_release(n, g);
}

static void on_follow(struct node *n, struct group *g, const struct px_action *a)
{
	log_debug("group %llu: this node now follows replica %u (ballot %llx)", (unsigned long long)g->id, a->replica,
	          (unsigned long long)a->ballot);
	rows_retract(n, g);
	reply_fail_all(n, g);
	drop_staged(g);
	backpressure_forget(n, g);
	g->split.ours = 0;
	n->env.changed(n->env.ctx, g->id);
	metrics_add(&n->metrics.stepdowns, 1);
}

static void on_config(struct node *n, struct group *g, const struct px_config *c)
{
	g->config = *c;
	replica_state_refresh(n, g);
	awake_add(n, g); /* a log replica may have become a storage replica, which needs rows */
	heartbeat_members(n, c);
	n->env.changed(n->env.ctx, g->id);
	log_info("group %llu: the list of replicas that was set at slot %llu is in effect", (unsigned long long)g->id,
	         (unsigned long long)c->slot);
}

static void run_action(struct node *n, struct group *g, const struct px_action *a, const struct inbound *in)
{
	switch (a->type) {
	case PX_DO_PERSIST_PROMISE:
		group_append(n, g, WAL_SEGMENT_PROMISE, a->ballot, 0, BYTES_NONE);
		turn_expect(n, g->id, a->token, g->last_end);
		break;
	case PX_DO_PERSIST_ENTRIES:
		persist_entries(n, g, a, in);
		break;
	case PX_DO_LEARN:
		persist_learned(n, g, a, in);
		break;
	case PX_DO_SEND:
		wire_send(n, g, &a->msg, a->token > g->px.durable ? g->last_end : 0);
		break;
	case PX_DO_STAGE:
		stage(g, a->first, in->entry[a->first - in->m.first], false);
		break;
	case PX_DO_STAGE_NOOP:
		stage_noop(g, a->first, 0); /* the no-op gets its timestamp when it is logged */
		break;
	case PX_DO_CHOSEN:
		on_chosen(n, g, a->last);
		break;
	case PX_DO_FOLLOW:
		on_follow(n, g, a);
		break;
	case PX_DO_LEAD:
		log_info("group %llu: this node is now the leader (ballot %llx)", (unsigned long long)g->id,
		         (unsigned long long)a->ballot);
		metrics_add(&n->metrics.elections, 1);
		/* Conditions must see inherited entries, too. */
		rows_load(n, g, g->overlay_top + 1, a->last);
		g->overlay_top = a->last;
		break;
	case PX_DO_READY:
		n->env.changed(n->env.ctx, g->id);
		break;
	case PX_DO_SNAPSHOT:
		if (group_leads_or_campaigns(g))
			snap_send_offer(n, g, a->replica);
		else
			snap_ask_next(n, g, a->replica);
		break;
	case PX_DO_CONFIG:
		on_config(n, g, a->config);
		break;
	}
}

void group_act(struct node *n, struct group *g, const struct inbound *in)
{
	for (size_t i = 0; i < n->actions.n; i++)
		run_action(n, g, &n->actions.v[i], in);
	n->actions.n = 0;
	heartbeat_moved(n, g);
	if (g->election.place != ELECTION_NONE || g->px.leader == 0)
		elections_moved(n, g);
	turn_changed(n, g);
}

uint64_t group_lagging(const struct group *g)
{
	uint64_t slot = UINT64_MAX;

	if (g->px.state != PX_LEADER)
		return slot;
	for (uint32_t i = 0; i < g->px.npeers; i++)
		if (g->px.peer[i].replica != g->px.self && g->px.peer[i].match + 1 < slot)
			slot = g->px.peer[i].match + 1;
	return slot;
}

/* --- proposing ---------------------------------------------------------------------------------------------------- */

/* What a refused proposal means to a client. */
static enum result result_of(enum px_verdict v)
{
	switch (v) {
	case PX_OK:
		return RESULT_OK;
	case PX_NOT_LEADER:
		return RESULT_NOT_LEADER;
	case PX_BARRIER:
		return RESULT_NOT_READY;
	case PX_WINDOW_FULL:
		break;
	}
	return RESULT_OVERLOADED;
}

static enum result propose(struct node *n, struct group *g, struct bytes entry, const struct px_config *config,
                           uint64_t *slot)
{
	enum px_verdict v;

	attempt_acts(n);
	v = px_propose(&g->px, config, n->now, slot, &n->actions);
	if (v == PX_OK) {
		stage(g, *slot, entry, true);
		backpressure_proposed(n, g, *slot, entry);
	}
	group_act(n, g, NULL);
	return result_of(v);
}

enum result group_propose(struct node *n, struct group *g, struct bytes entry, uint64_t *slot)
{
	/* An entry after a split must be checked against the narrowed key range. */
	return split_is_proposed(g) ? RESULT_NOT_READY : propose(n, g, entry, NULL, slot);
}

enum result group_advance(struct node *n, struct group *g, uint64_t time, uint64_t *slot)
{
	struct buf entry = { 0 };
	enum result r;

	if (time > g->clock)
		g->clock = time - 1;
	entry_put_noop(&entry, 0); /* it gets its timestamp when it is logged */
	r = group_propose(n, g, buf_view(&entry), slot);
	buf_fini(&entry);
	return r;
}

enum result group_configure(struct node *n, struct group *g, struct bytes config, uint64_t expect_slot)
{
	struct buf entry = { 0 };
	struct px_config c;
	enum result r;
	uint64_t slot;

	if (!wire_config_of_entry(config, 0, &c))
		return RESULT_INVALID;
	if (g->config.slot != expect_slot)
		return RESULT_CONFLICT;
	if (split_is_proposed(g))
		return RESULT_NOT_READY;
	wire_config_to_entry(&entry, &c, g->clock + 1);
	heartbeat_members(n, &c);
	r = propose(n, g, buf_view(&entry), &c, &slot);
	buf_fini(&entry);
	return r;
}

void group_hand_over(struct node *n, struct group *g, uint32_t target)
{
	px_handoff(&g->px, target, n->now, &n->actions);
	group_act(n, g, NULL);
}
