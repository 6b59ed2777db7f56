#include "replica/replica.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "data/by_id.h"
#include "replica/repair/catch_up.h"
#include "replica/replica_impl.h"
#include "replica/rows/apply.h"
#include "store/change_log_id.h"

#define TICK_US 20000u
#define STOP_GRACE_US 150000u /* peers' releases may still be on their way */

void replica_options_default(struct replica_options *o)
{
	*o = (struct replica_options){
		.level = FORMAT_LEVEL_LAST,
		.lease_us = 1000000,
		.drift_permille = 100,
		.election_us = 300000,
		.retry_us = 200000,
		.heartbeat_us = 200000,
		.campaigns_max = 128,
		.discard_leases = 10,
		.discard_margin = 1.0 / 16,
		.apply_delay_us = 100000,
		.apply_rows = STORE_BATCH_ROWS,
		.apply_bytes = STORE_BATCH_BYTES,
		.overlay_bytes_max = 128u << 20,
		.write_cost_bytes = FAIR_WINDOW_WRITE_BYTES,
		.trim_bytes = 48u << 20,
		.watermark_bytes = 256u << 20,
		.archive_bytes = (uint64_t)1 << 30,
		.archive_us = 3600000000,
		.snapshot_bytes = 256u << 10,
		.waiter_us = 10000000,
		.barrier_us = 30000000,
		.stream_us = 86400000000,
		.stream_bytes = (uint64_t)8 << 30,
		.boot_id = "",
	};
}

uint32_t replica_level(const struct node *n)
{
	return n->opt.level;
}

void replica_raise_level(struct node *n, uint32_t level)
{
	if (level > n->opt.level)
		n->opt.level = level;
}

/* --- lifecycle ---------------------------------------------------------------------------------------------------- */

struct node *replica_new(const struct node_env *env, const struct replica_options *options,
                         const struct replica_events *events, void *owner, const struct wal_io *io,
                         const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost)
{
	struct node *n = mem_new(sizeof *n);

	n->env = *env;
	n->opt = *options;
	n->events = *events;
	n->owner = owner;
	n->px_options = (struct px_options){ options->election_us, options->retry_us, options->lease_us };
	n->store = *store;
	n->self = wal->incarnation;
	n->now = now;
	n->leases.v = n->lease;
	turn_init(n);
	elections_init(n);
	backpressure_init(n);
	space_set_spare(n, UINT64_MAX);
	STAILQ_INIT(&n->dropped);
	LIST_INIT(&n->snaps);
	LIST_INIT(&n->ready_slices);
	LIST_INIT(&n->unnoted);
	LIST_INIT(&n->checking);
	TAILQ_INIT(&n->awake);
	TAILQ_INIT(&n->barriers);
	n->restart_id = env->random(env->ctx) | 1;
	*lost = false;
	if (!recover_run(n, io, wal, lost)) {
		replica_free(n);
		return NULL;
	}
	return n;
}

void replica_free(struct node *n)
{
	if (n == NULL)
		return;
	snap_send_stop(n, NULL);
	while (n->groups != NULL)
		group_free(n, n->groups);
	turn_fini(n);
	backpressure_fini(n);
	drop_fini(n);
	heartbeat_fini(n);
	buf_fini(&n->leadership.report);
	marks_fini(n);
	past_rows_fini(n);
	wal_free(n->wal);
	free(n);
}

void *replica_owner(const struct node *n)
{
	return n->owner;
}

struct replica_metrics *replica_metrics(struct node *n)
{
	return &n->metrics;
}

struct wal *replica_wal(struct node *n)
{
	return n->wal;
}

/* --- store events ------------------------------------------------------------------------------------------------- */

static void on_applied(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct node *n = arg;
	uint64_t of = change_log_id_group(group);
	struct group *g = replica_find(n, of > 0 ? of : group);

	if (g != NULL && of > 0)
		change_log_applied(g, change_log_id_segment(group), meta);
	else if (g != NULL)
		apply_done(n, g, meta);
}

static void on_checkpointed(void *arg, uint64_t group, uint64_t slot)
{
	uint64_t of = change_log_id_group(group);
	struct group *g = replica_find(arg, of > 0 ? of : group);

	if (g != NULL && of > 0)
		change_log_checkpointed(g, change_log_id_segment(group), slot);
	if (g == NULL || of > 0)
		return;
	g->checkpointing = false;
	if (slot > g->checkpointed)
		g->checkpointed = slot;
}

static void on_installed(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct node *n = arg;
	struct group *g = replica_find(n, group);

	if (g != NULL)
		snap_installed(n, g, meta);
}

static void on_holed(void *arg, uint64_t group)
{
	uint64_t of = change_log_id_group(group);
	struct group *g = replica_find(arg, of > 0 ? of : group);

	if (g != NULL && of > 0)
		change_log_holed(g, change_log_id_segment(group));
	if (g != NULL)
		repair_begin(arg, g);
}

struct store_events replica_store_events(struct node *n)
{
	return (struct store_events){
		.arg = n,
		.applied = on_applied,
		.checkpointed = on_checkpointed,
		.installed = on_installed,
		.holed = on_holed,
	};
}

/* --- messages ----------------------------------------------------------------------------------------------------- */

/*
 * While the overlays have no room for a table, drop its entries.  The leader sends them again, and a quorum can do
 * without us.  Memory is freed as the store applies the chosen entries that we have.
 * A log that hangs and is full takes nothing at all: each election would add a promise.
 */
static bool must_drop(const struct node *n, const struct group *g, const struct px_msg *m)
{
	if (hung_disk_is_log(n) && wal_full(n->wal))
		return true;
	return m->type == PX_ACCEPT && m->last >= m->first && g != NULL && !backpressure_has_room(n, g);
}

static void on_px(struct node *n, struct bytes body)
{
	struct inbound *in = &n->inbound;
	struct group *g = NULL;
	uint64_t id;

	if (!wire_get(body, &id, in)) {
		replica_bad_message(n);
	} else if (in->m.to == n->self) {
		g = replica_find(n, id);
		if (g != NULL && !standing_admits(n, g, &in->m))
			return;
		if (g != NULL && in->m.type == PX_ACCEPT)
			fresh_heard(n, g, in->m.committed);
		if (g != NULL)
			backpressure_heard(n, g, &in->m, in->note);
		if (must_drop(n, g, &in->m) || (g != NULL && group_is_started(g) && !space_admits(n, g, in)))
			return;
		if (in->m.type == PX_RELEASE && (n->stopping > 0 || hung_disk_is_ours(n)))
			in->m.release.target = 0; /* let another member lead */
		if (g != NULL && in->m.type == PX_ACCEPT && log_replica_waits(g))
			g->log_only->leader = in->m.from;
		/* A log replica accepts nothing before it knows where its log begins. */
		if (g != NULL && group_votes(g) && !(in->m.type == PX_ACCEPT && log_replica_waits(g))) {
			px_message(&g->px, &in->m, n->now, n->env.random(n->env.ctx), &n->actions);
			group_act(n, g, in);
			if (in->m.type == PX_ACCEPTED)
				split_heard(n, g, in->m.from);
		}
	}
}

bool replica_message(struct node *n, unsigned type, struct bytes body)
{
	switch (type) {
	case MSG_px:
		on_px(n, body);
		return true;
	case MSG_heartbeat:
		heartbeat_on_beat(n, body);
		return true;
	case MSG_heartbeat_ack:
		heartbeat_on_ack(n, body);
		return true;
	case MSG_disk_hangs:
		hung_disk_on_message(n, body);
		return true;
	case MSG_marks:
		marks_on_message(n, body);
		return true;
	case MSG_clock_ask:
		skew_on_ask(n, body);
		return true;
	case MSG_clock_told:
		skew_on_answer(n, body);
		return true;
	case MSG_chosen_ask:
		fresh_on_ask(n, body);
		return true;
	case MSG_chosen_told:
		fresh_on_answer(n, body);
		return true;
	case MSG_log_want:
		log_replica_on_want(n, body);
		return true;
	case MSG_log_told:
		log_replica_on_told(n, body);
		return true;
	case MSG_snap_want:
		snap_send_on_want(n, body);
		return true;
	case MSG_snap_rows:
		if (!n->hung_disk.stalled) /* the rows would pile up before the store; the sender asks again */
			snap_on_rows(n, body);
		return true;
	case MSG_snap_holes:
		if (!n->hung_disk.stalled)
			snap_on_holes(n, body);
		return true;
	case MSG_snap_got:
		snap_send_on_got(n, body);
		return true;
	case MSG_repair_told:
		repair_on_answer(n, body);
		return true;
	case MSG_entries_want:
		log_fetch_on_want(n, body);
		return true;
	case MSG_entries_part:
		log_fetch_on_part(n, body);
		return true;
	case MSG_rows_want: /* its sender gets a snapshot when we lead */
		return true;
	case MSG_history_part:
		if (!n->hung_disk.stalled)
			change_log_copy_on_part(n, body);
		return true;
	}
	return false;
}

void replica_bad_message(struct node *n)
{
	metrics_add(&n->metrics.bad_messages, 1);
}

/* --- time --------------------------------------------------------------------------------------------------------- */

void replica_written(struct node *n)
{
	slow_disk_written(n);
	backpressure_written(n);
	turn_durable(n);
	drop_durable(n);
	create_durable(n);
	snap_durable(n);
	log_replica_durable(n);
	turn_release(n);
	log_trim_durable(n);
}

static void sum_memory(struct node *n)
{
	n->cached = n->behind = 0;
	for (const struct group *g = NULL; (g = awake_next(n, g)) != NULL;) {
		n->cached += g->log.cached;
		n->behind += overlay_bytes(g->overlay);
	}
}

void replica_tick_group(struct node *n, struct group *g)
{
	elections_tick_group(n, g);
	if (g->log.cached > 0 && group_leads(g) && !px_wants_tick(&g->px, n->now))
		glog_forget(&g->log,
		            g->meta.applied); /* only members that are away lag, and sum_memory will not see g */
	reply_expire(n, g);
	log_replica_if_stranded(n, g);
	catch_up_tick(n, g);
	if ((g->chosen > g->submitted.slot && (!group_is_rowless(g) || group_is_log_only(g))) || g->batch != NULL ||
	    g->repair != NULL || px_wants_flush(&g->px))
		turn_changed(n, g);
}

static bool consensus_rests(const struct node *n, const struct group *g)
{
	return elections_is_queued(g) ||
	       (!px_wants_tick(&g->px, n->now) && (g->px.state == PX_LEADER || g->px.covered != 0));
}

bool replica_rests(const struct node *n, const struct group *g)
{
	return group_is_started(g) && !g->changed && g->repair == NULL && !snap_is_due(n, g) && !log_replica_waits(g) &&
	       STAILQ_EMPTY(&g->writes) && STAILQ_EMPTY(&g->checks) && consensus_rests(n, g) &&
	       !px_wants_flush(&g->px) && apply_rests(g) && !log_trim_is_ahead(g);
}

/*
 * While no group is awake, ticks are needed only for heartbeats and leases; other work can wait for a heartbeat's
 * interval.
 */
uint64_t replica_tick_at(const struct node *n, bool waits)
{
	uint64_t at = n->tick_at + n->opt.heartbeat_us - TICK_US, due = heartbeat_due(n);

	if (waits || n->awake_n > 0 || n->elections.queued > 0 || n->stopping > 0 || n->change_log_short ||
	    !LIST_EMPTY(&n->snaps))
		return n->tick_at;
	if (due < at)
		at = due;
	if (n->clocks.n > 0 && n->clocks.ask_at < at)
		at = n->clocks.ask_at;
	if (fresh_due(n) < at)
		at = fresh_due(n);
	return at > n->tick_at ? at : n->tick_at;
}

void replica_ticked(struct node *n)
{
	n->tick_at = n->now + TICK_US;
}

static void stop_tick(struct node *n);

static void wake_for_leases(struct node *n)
{
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (group_is_started(g) && !consensus_rests(n, g)) {
			awake_add(n, g);
			elections_watch(n, g);
		}
}

static void tick_replicas(struct node *n, bool round)
{
	if (heartbeat_lapsed(n))
		wake_for_leases(n);
	elections_tick(n);
	heartbeat_tick(n);
	hung_disk_tick(n);
	space_tick(n);
	skew_tick(n);
	leadership_tick(n);
	if (round) {
		sum_memory(n);
		backpressure_tick(n);
		snap_tick(n);
		log_replica_tick(n);
		barrier_tick(n);
		change_log_tick(n);
		change_log_copy_tick(n);
	}
	if (n->past != NULL)
		past_rows_tick(n);
	log_trim_tick(n);
}

void replica_tick(struct node *n, bool round)
{
	standing_tick(n);
	marks_tick(n);
	attempt_tick(n);
	if (!standing_is_suspended(n))
		tick_replicas(n, round);
	if (n->stopping > 0)
		stop_tick(n);
}

void replica_flush_group(struct node *n, struct group *g)
{
	if (px_wants_flush(&g->px)) {
		px_flush(&g->px, n->now, &n->actions);
		n->flushing = g; /* do not queue the group again in this turn */
		group_act(n, g, NULL);
		n->flushing = NULL;
	}
	if (g->repair != NULL)
		repair_run(n, g);
	apply_run(n, g);
}

void replica_flush(struct node *n)
{
	heartbeat_flush(n);
	fresh_flush(n);
	marks_flush(n);
	snap_flush(n);
	wal_flush(n->wal);
	backpressure_flushed(n);
}

/* --- stopping ----------------------------------------------------------------------------------------------------- */

/*
 * Transfer our leaderships.  If no member is known to be able to lead, px names one, because the leases must end.  A
 * leadership that is not ready has served nobody, and may just end.  True: we still lead some group.
 */
static bool hand_over(struct node *n)
{
	bool leading = false;

	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		if (!group_leads(g))
			continue;
		leading = true;
		if (!leadership_yield(n, g, MSG_UNFIT_UNABLE) && !g->px.draining)
			group_hand_over(n, g, 0);
	}
	return leading;
}

void replica_stop(struct node *n)
{
	if (n->stopping > 0)
		return;
	n->stopping = n->now;
	hand_over(n);
}

/* Write the clean mark once we lead nothing and our grants have expired, or when waiting longer is not worth it. */
static void stop_tick(struct node *n)
{
	if (hand_over(n) && n->now < n->stopping + n->opt.lease_us)
		return;
	if (heartbeat_granted_until(n) > n->now && n->now < n->stopping + STOP_GRACE_US)
		return;
	log_trim_advance_redo(n);
	replica_record(n, true);
	n->clean_end = wal_end(n->wal);
	wal_flush(n->wal);
}

bool replica_is_stopping(const struct node *n)
{
	return n->stopping > 0;
}

bool replica_is_over(const struct node *n)
{
	return n->clean_end > 0;
}

bool replica_stopped(const struct node *n)
{
	return n->clean_end > 0 && wal_durable(n->wal) >= n->clean_end;
}

/* --- what holds for all groups ------------------------------------------------------------------------------------ */

void replica_record(struct node *n, bool clean)
{
	struct buf b = { 0 }, left = { 0 };

	for (size_t i = 0; i < n->nleft; i++)
		MSG_LIST_PUT(&left, cover, &n->left[i], MSG_VERSION);
	/* Version 1 until the node first leaves a group, so that ddb 0.1.0 can read the record. */
	msg_put_node_desc(&b,
	                  &(struct msg_node_desc){
				  .epoch = n->epoch,
				  .clean = clean,
				  .boot_id = bytes_str(n->opt.boot_id),
				  .granted_until = heartbeat_granted_until(n),
				  .left = buf_view(&left),
			  },
	                  n->nleft > 0 ? 2 : 1);
	wal_append(n->wal, WAL_SEGMENT_NODE, 0, 0, n->redo + 1, buf_view(&b));
	buf_fini(&left);
	buf_fini(&b);
}

bool replica_fenced(struct node *n, uint64_t epoch)
{
	if (epoch < n->epoch)
		return true;
	if (epoch > n->epoch) {
		n->epoch = epoch;
		replica_record(n, false);
	}
	return false;
}

enum result replica_room(const struct node *n)
{
	if (n->stopping > 0)
		return RESULT_NOT_READY;
	return wal_full(n->wal) || n->behind > n->opt.overlay_bytes_max ? RESULT_OVERLOADED : RESULT_OK;
}

enum result replica_room_for(const struct node *n, const struct group *g)
{
	if (n->stopping > 0)
		return RESULT_NOT_READY;
	return backpressure_has_room(n, g) ? RESULT_OK : RESULT_OVERLOADED;
}

uint64_t replica_retry_us(const struct node *n)
{
	return n->opt.retry_us;
}

bool replica_disk_healthy(const struct node *n)
{
	return n->env.disk_healthy(n->env.ctx);
}

bool replica_disk_slow(const struct node *n)
{
	return n->now < n->slow_disk.until;
}

bool replica_disk_full(const struct node *n)
{
	return n->env.disk_room(n->env.ctx) != MSG_ROOM_FOR_ALL;
}

size_t replica_leads(const struct node *n)
{
	size_t leads = 0;

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		leads += g->px.state == PX_LEADER;
	return leads;
}

size_t replica_thin(const struct node *n)
{
	size_t thin = 0;

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		thin += group_is_thin(n, g);
	return thin;
}

uint64_t replica_log_bytes(const struct node *n)
{
	return wal_bytes(n->wal);
}

uint64_t replica_change_log_bytes(const struct node *n)
{
	return n->change_log_bytes;
}

bool replica_log_full(const struct node *n)
{
	return wal_full(n->wal);
}

uint32_t replica_self(const struct node *n)
{
	return n->self;
}

struct group *replica_find(const struct node *n, uint64_t id)
{
	struct group *g;

	BY_ID_FIND(n->groups, id, g);
	return g;
}

struct group *replica_next(const struct node *n, const struct group *g)
{
	return g == NULL ? n->groups : g->hh.next;
}

size_t replica_count(const struct node *n)
{
	return HASH_COUNT(n->groups);
}

uint64_t replica_unapplied(const struct node *n)
{
	uint64_t sum = 0;

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		sum += g->chosen - g->meta.applied;
	return sum;
}

void replica_check(const struct node *n)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		replica_state_check(n, g);
		if (!group_is_started(g))
			continue;
		px_check(&g->px);
		assert(g->chosen == g->px.committed);
		assert(g->meta.applied <= g->submitted.slot && g->submitted.slot <= g->chosen);
		assert(g->checkpointed <= g->meta.applied);
		assert(g->overlay_top >= g->chosen);
		assert(g->log.base <= g->submitted.slot + 1 && glog_top(&g->log) >= g->chosen);
	}
}

const struct clocks *replica_clocks(const struct node *n)
{
	return &n->clocks;
}
