/*
 * Faults.  In the first part of a run they can be repaired, because the data stays on some disks (survival.c).  In the second
 * part there are no limits, and only safety is checked.
 */
#include "control.h"

enum fault {
	KILL, POWER, BLACKOUT, MID_STEP, STOP, PAUSE, PARTITION, PLOT, CLOG, DISK_ERROR, STORE_ERROR, SLOW_DISK, FLIP,
	WIPE, HANDOFF, CLOCK, SPOIL, CONTROL, FAULTS,
};

static unsigned up_to(struct sim *s, unsigned most)
{
	return (unsigned)world_below(s, most + 1);
}

static void roll_faults(struct sim *s)
{
	struct knobs *k = &s->k;
	bool unlimited = s->phase == PHASE_UNLIMITED;

	k->loss_permille = world_chance(s, 500) ? 0 : up_to(s, world_chance(s, 200) ? 300 : 60);
	k->duplicate_permille = world_chance(s, 500) ? 0 : up_to(s, world_chance(s, 200) ? 500 : 80);
	k->client_loss_permille = world_chance(s, 500) ? 0 : up_to(s, 40);
	k->far_permille = world_chance(s, 500) ? 0 : up_to(s, 100);
	k->far_us = 100 * MS;
	k->delay_us = 200 + world_below(s, 3 * MS);
	k->sync_us = 100 + world_below(s, world_chance(s, 300) ? 15 * MS : 3 * MS);
	k->store_us = 100 + world_below(s, world_chance(s, 300) ? 50 * MS : 4 * MS);
	k->turn_permille = up_to(s, 900);
	k->fault_us = (unlimited ? 40 : 150) * MS + world_below(s, 700 * MS);
	k->leader_permille = up_to(s, 800);
	for (unsigned i = 0; i < FAULTS; i++)
		k->weight[i] = world_chance(s, 400) ? 0 : 1 + up_to(s, 9);
	k->weight[HANDOFF] = up_to(s, 3);
	k->weight[CONTROL] *= 2;
	k->weight[SPOIL] += world_lot(s, 7701) % 3 == 0 ? 20 : 0;
	k->copy_us = world_chance(s, s->shrinks ? 800 : 200) ? world_below(s, 2 * SEC) : 0;
	k->reset_permille = world_chance(s, 600) ? 0 : up_to(s, 10);
	k->doom_permille = world_chance(s, 300) ? 0 : up_to(s, 500);
}

/* In a third of the seeds all rows are in memory. */
static void roll_misses(struct sim *s)
{
	static const unsigned permille[] = { 0, 0, 0, 10, 50, 150, 300, 600, 1000 };
	static const uint64_t fetch_us[] = { 0, 100, MS, 5 * MS, 20 * MS };

	s->k.miss_permille = permille[world_lot(s, 951) % ARRAY_LEN(permille)];
	s->k.fetch_us = fetch_us[world_lot(s, 952) % ARRAY_LEN(fetch_us)];
	s->k.stuck_permille = world_lot(s, 953) % 3 == 0 ? 5 : 0;
}

void chaos_roll(struct sim *s)
{
	struct node_options *o = &s->options;

	roll_faults(s);
	roll_misses(s);
	if (world_lot(s, 340) % 4 == 0)
		world_at(s, s->now + 2 * SEC, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_LULL });
	if (s->shrinks)
		world_at(s, s->now + SEC, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_DRAIN });
	s->k.think_us = 5 * MS + world_below(s, 30 * MS);
	s->k.burst_us = world_chance(s, 200) ? 200 * MS + world_below(s, 600 * MS) : 0;
	s->k.pad_max = world_chance(s, 300) ? 1500 : up_to(s, 300);
	s->k.read_permille = 150 + up_to(s, 350);
	s->k.timeout_us = 200 * MS + world_below(s, 2 * SEC);
	node_options_default(o);
	o->replica.discard_leases = (unsigned)(world_lot(s, 7710) % 3);
	if (world_lot(s, 7714) % 4 != 0) /* tables seldom shrink here */
		o->replica.discard_margin = -1;
	o->replica.lease_us = 250 * MS + world_below(s, 750 * MS);
	o->replica.election_us = 60 * MS + world_below(s, 200 * MS);
	o->replica.retry_us = 40 * MS + world_below(s, 120 * MS);
	o->replica.heartbeat_us = o->replica.lease_us / 5;
	if (world_lot(s, 7701) % 2 == 0) /* so that the few groups of a node have to take turns */
		o->replica.campaigns_max = 2 + (unsigned)(world_lot(s, 7702) % 3);
	o->replica.apply_delay_us = world_below(s, 60 * MS);
	o->replica.apply_rows = 1 + up_to(s, world_chance(s, 500) ? 8 : 200);
	o->replica.trim_bytes = (32 + world_below(s, 200)) << 10;
	if (!complete_has_archive(s))
		o->replica.archive_us = 2 * SEC;
	o->replica.watermark_bytes = o->replica.trim_bytes + (world_below(s, 300) << 10);
	o->replica.snapshot_bytes = 200 + up_to(s, world_chance(s, 500) ? 1500 : 100000);
	o->replica.waiter_us = 500 * MS + world_below(s, 3 * SEC);
	o->service.hold_us = o->replica.waiter_us / 2;
	o->replica.barrier_us = 20 * MS + world_lot(s, 7) % (400 * MS);
	o->service.ttl_pass_us = 20 * MS + world_lot(s, 1) % (500 * MS);
	o->service.index_batch_us = 1 * MS + world_lot(s, 3) % (20 * MS);
	o->service.index_batch_rows = (uint32_t)(1 + world_lot(s, 6) % 20);
	o->service.index_lag_max_us = 500 * MS + world_lot(s, 4) % (10 * SEC);
	o->service.backfill_rows = (uint32_t)(1 + world_lot(s, 5) % 10);
	o->service.ttl_rows = (uint32_t)(1 + world_lot(s, 2) % SIM_KEYS);
	if (world_lot(s, 342) % 4 == 0)
		o->replica.overlay_bytes_max = (32 + world_lot(s, 343) % 64) << 10;
	if (world_lot(s, 5261) % 3 == 0) /* items are small, so a write must cost more to fill the window */
		o->replica.write_cost_bytes = (uint32_t)(32 + world_lot(s, 5262) % 224) << 10;
	s->segment_bytes = (4 + world_below(s, 24)) * 4 * WAL_SEGMENT_BLOCK;
	s->first_bytes = world_chance(s, 500) ? 2 * WAL_SEGMENT_BLOCK : 4 * WAL_SEGMENT_BLOCK;
	s->checkpoint_every = world_chance(s, 500) ? 0 : 1 + up_to(s, 20);
	o->service.lock_us = 100 * MS + world_below(s, world_chance(s, 500) ? 300 * MS : 2 * SEC);
	s->k.tellers = world_chance(s, 300) ? 0 : 1 + up_to(s, BANK_TELLERS_MAX - 1);
	s->k.die_permille = world_chance(s, 300) ? 0 : up_to(s, 120);
}

void chaos_down(struct machine *m, enum crash how, uint64_t us)
{
	if (!m->up)
		return;
	m->s->count.kills += how == CRASH_KILL;
	m->s->count.power_cuts += how == CRASH_POWER;
	machine_die(m, how, us);
	machine_bury(m);
}

/* --- the network -------------------------------------------------------------------------------------------------- */

static void cut(struct sim *s, const struct machine *a)
{
	uint64_t until = s->now + 20 * MS + world_below(s, world_chance(s, 300) ? 4 * SEC : 600 * MS);
	unsigned how = up_to(s, 3);              /* 0: from a, 1: to a, else both; 2, 3: some links only */

	s->count.partitions++;
	if (world_chance(s, 500))
		admin_stall(s, a->index, until);
	for (uint32_t b = 0; b < s->nmachines; b++) {
		if (how >= 2 && !world_chance(s, 400))
			continue;
		if (how != 1)
			s->cut_until[a->index][b] = until;
		if (how != 0)
			s->cut_until[b][a->index] = until;
	}
}

static struct machine *some_leader(struct sim *s)
{
	uint64_t id = s->group[world_chance(s, 150) ? s->ngroups : world_below(s, s->ngroups)].id;

	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];
		const struct group *g = m->up ? replica_find(m->node, id) : NULL;

		if (g != NULL && g->px.state == PX_LEADER)
			return m;
	}
	return NULL;
}

void chaos_cut(struct sim *s, uint64_t until)
{
	const struct machine *a = some_leader(s);
	uint32_t b, how = up_to(s, 2);           /* 0: only from a, 1: only to a */

	if (a == NULL)
		return;
	b = (a->index + 1 + up_to(s, s->nmachines - 2)) % s->nmachines;
	s->count.cut_links++;
	if (how != 1)
		s->cut_until[a->index][b] = until;
	if (how != 0)
		s->cut_until[b][a->index] = until;
}

/*
 * Cut a leader off for about the length of its lease.  Sometimes the other machines restart meanwhile, and forget the leases
 * that they granted, because these are not on disk.
 */
static void plot(struct sim *s, bool killed)     /* killed: the others are killed, and their logs stay as they are */
{
	const struct machine *leader = some_leader(s);
	uint64_t lease = s->options.replica.lease_us, until = s->now + lease / 2 + world_below(s, 2 * lease);
	bool reboot = world_chance(s, 500), pause = world_chance(s, 300);

	if (leader == NULL)
		return;
	s->count.partitions++;
	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];

		s->cut_until[leader->index][i] = s->cut_until[i][leader->index] = until;
		if (m == leader)
			continue;
		if (reboot || killed)
			chaos_down(m, killed || world_chance(s, 500) ? CRASH_KILL : CRASH_POWER, world_below(s, 20 * MS));
	}
	if (pause)
		machine_pause(&s->machine[leader->index], lease / 2 + world_below(s, lease));
}

/*
 * Clients pause.  Heartbeats go on, but no log shows them.  Machines that lead no group stop and start, one after another.
 * Then a leader is cut off, and they crash.
 */
static void lull(struct sim *s)
{
	uint64_t at = s->now + s->options.replica.lease_us;

	s->count.lulls++;
	for (uint32_t i = 0; i < s->nmachines; i++, at += 600 * MS)
		world_at(s, at, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_STOP, .machine = i });
	world_at(s, at + s->options.replica.lease_us, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_PLOT });
	s->lull_until = at + 2 * s->options.replica.lease_us;
	if (s->nmachines == 3)                   /* else autoadmin's lease is in their logs */
		admin_pause(s, s->lull_until);
	world_at(s, s->lull_until + 4 * SEC, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_LULL });
}

static bool leads(const struct machine *m)
{
	for (const struct group *g = m->up ? m->node->groups : NULL; g != NULL; g = g->hh.next)
		if (g->px.state == PX_LEADER)
			return true;
	return false;
}

static void clog_links(struct sim *s, const struct machine *m)
{
	uint64_t until = s->now + world_below(s, 3 * SEC);
	bool out = world_chance(s, 600), in = !out || world_chance(s, 300);

	s->count.clogs++;
	for (uint32_t i = 0; i < s->nmachines; i++) {
		if (out)
			s->clog_until[m->index][i] = until;
		if (in)
			s->clog_until[i][m->index] = until;
	}
}

/* --- one fault ---------------------------------------------------------------------------------------------------- */

/* With a spare machine one may be away for so long that its log replica has to delete old log, or to become a storage replica. */
static uint64_t downtime(struct sim *s)
{
	if (s->nmachines > 3 && world_lot(s, 10) % 2 == 0 && world_chance(s, 200))
		return 2 * SEC + world_below(s, 6 * SEC);
	return world_below(s, world_chance(s, 300) ? 3 * SEC : 100 * MS);
}

static void stop(struct sim *s, struct machine *m)
{
	if (!m->up || m->stopping || machine_paused(m))
		return;
	s->count.clean_stops++;
	machine_stop(m);
}

static void pause_some(struct sim *s, struct machine *m)
{
	uint64_t us;

	if (!m->up)
		return;
	s->count.pauses++;
	us = world_chance(s, 50) ? 30 * SEC : world_chance(s, 300) ? 3 * SEC : 600 * MS;
	machine_pause(m, 100 * MS + world_below(s, us));
}

static void blackout(struct sim *s)
{
	s->count.blackouts++;
	for (uint32_t i = 0; i < s->nmachines; i++)
		chaos_down(&s->machine[i], CRASH_POWER, downtime(s));
}

static void carry_out(struct sim *s, enum fault f, struct machine *m)
{
	switch (f) {
	case KILL:
		chaos_down(m, CRASH_KILL, downtime(s));
		break;
	case POWER:
		chaos_down(m, CRASH_POWER, downtime(s));
		break;
	case BLACKOUT:
		if (world_chance(s, 200))
			blackout(s);
		break;
	case MID_STEP:
		if (m->up)
			m->sends_left = world_below(s, 40);
		break;
	case STOP:
		stop(s, m);
		break;
	case PAUSE:
		pause_some(s, m);
		break;
	case PARTITION:
		cut(s, m);
		break;
	case PLOT:
		plot(s, false);
		break;
	case CLOG:
		clog_links(s, m);
		break;
	case DISK_ERROR:
		m->disk.fail_in = 1 + world_below(s, 20);
		break;
	case STORE_ERROR:
		if (m->up)
			store_mem_fail_next(m->store);
		break;
	case SLOW_DISK:
		s->count.slow_disks++;
		m->slow_until = s->now + world_below(s, 2 * SEC);
		break;
	case FLIP:
		damage_flip(m);
		break;
	case WIPE:
		damage_destroy(m);
		break;
	case SPOIL:
		damage_spoil(m);
		break;
	case HANDOFF:
		nudge_lead(s, up_to(s, s->ngroups - 1));
		break;
	case CONTROL:
		admin_fault(s);
		break;
	case CLOCK:
		times_jump(m);
		break;
	case FAULTS:
		break;
	}
}

/* A fault hits a leader in the middle of a burst of writes, so that the new one inherits more entries than fit into one PROMISE. */
static void strike(struct sim *s)
{
	static const enum fault faults[] = { KILL, POWER, PARTITION, PLOT, PAUSE, MID_STEP };
	struct machine *m = some_leader(s);

	if (m != NULL)
		carry_out(s, faults[world_below(s, sizeof faults / sizeof *faults)], m);
}

/* A machine goes away for long just when it has a new, empty replica.  When it is back, that replica's configuration is old. */
void chaos_created(struct machine *m, const struct group *g)
{
	struct sim *s = m->s;

	if (s->nmachines > 3 && world_lot(s, 345) % 2 == 0 && g->chosen == 0 &&
	    world_chance(s, px_is_member(&g->config, m->incarnation) ? 300 : 60))
		world_at(s, s->now, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_AMBUSH, .machine = m->index });
}

/* A store is damaged just before a paused replica's question arrives there. */
void chaos_asked(struct sim *s, struct bytes body)
{
	struct msg_log_want want;
	const struct machine *m = msg_get_log_want(body, &want, MSG_VERSION) ? machine_of(s, want.to) : NULL;

	if (m != NULL && want.enough > 0 && world_chance(s, 100))
		world_at(s, s->now, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_SPOIL, .machine = m->index });
}

/* A machine crashes between the steps of a discard, or soon after them. */
void chaos_discarding(struct machine *m)
{
	if ((m->s->phase == PHASE_REPAIRABLE || m->s->phase == PHASE_UNLIMITED) && world_chance(m->s, 400))
		m->sends_left = world_below(m->s, 12);
}

static void ambush(struct sim *s, struct machine *m)
{
	for (uint32_t i = 0; i < s->nmachines; i++)
		if (s->machine[i].number != 0 && !s->machine[i].up)
			return;
	s->count.ambushes++;
	chaos_down(m, CRASH_KILL, SEC + world_below(s, 4 * SEC));
}

/* A node that is being drained pauses or is down for long enough to get a stand-in, or the weakest point of a group is hit. */
static void disturb_drain(struct sim *s)
{
	struct machine *m = &s->machine[world_below(s, s->nmachines)];
	uint64_t us = admin_us(s, 2000) + world_below(s, 2 * SEC);

	if (s->k.calm >= SIM_CALM_ENOUGH && s->phase == PHASE_REPAIRABLE)
		return;
	if (world_chance(s, 500))
		damage_weakest(s);
	else if (audit_draining(s, m) && world_chance(s, 500))
		machine_pause(m, us);
	else if (audit_draining(s, m))
		chaos_down(m, CRASH_KILL, us);
}

static void planned(struct sim *s, enum chaos what, struct machine *m)
{
	if (what == CHAOS_STRIKE)
		strike(s);
	else if (what == CHAOS_LULL && (s->k.calm < SIM_CALM_ENOUGH || s->phase == PHASE_UNLIMITED))
		lull(s);
	else if (what == CHAOS_PLOT)
		plot(s, true);
	else if (what == CHAOS_AMBUSH)
		ambush(s, m);
	else if (what == CHAOS_DRAIN)
		disturb_drain(s);
	else if (what == CHAOS_SPOIL)
		damage_spoil(m);
	else if (what == CHAOS_STOP && !leads(m))
		stop(s, m);
}

void chaos_fault(struct sim *s, enum chaos what, uint32_t machine)
{
	struct machine *m = world_chance(s, s->k.leader_permille) ? some_leader(s) : NULL;
	unsigned total = 0, at;

	if (what == CHAOS_ANY)
		world_at(s, s->now + world_spread(s, s->k.fault_us), (struct sim_event){ .kind = SIM_FAULT });
	if (what == CHAOS_DRAIN)
		world_at(s, s->now + world_spread(s, 200 * MS), (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_DRAIN });
	if (s->phase != PHASE_REPAIRABLE && s->phase != PHASE_UNLIMITED)
		return;
	if (!s->serving && what != CHAOS_AMBUSH && world_lot(s, 344) % 4 != 0)   /* mostly the table is created in peace */
		return;
	if (what != CHAOS_ANY) {
		planned(s, what, &s->machine[machine]);
		return;
	}
	damage_put_back(&s->machine[world_lot(s, s->now) % s->nmachines]);
	if (world_lot(s, 7721) % 2 == 0)
		damage_weakest(s);
	if (m == NULL)
		m = &s->machine[world_below(s, s->nmachines)];
	for (unsigned i = 0; i < FAULTS; i++)
		total += s->k.weight[i];
	at = (unsigned)world_below(s, total > 0 ? total : 1);
	for (unsigned i = 0; i < FAULTS; i++) {
		if (at < s->k.weight[i]) {
			carry_out(s, (enum fault)i, m);
			return;
		}
		at -= s->k.weight[i];
	}
}

void chaos_heal(struct sim *s)
{
	s->lull_until = 0;
	s->k.loss_permille = s->k.duplicate_permille = s->k.client_loss_permille = s->k.far_permille = 0;
	s->k.reset_permille = s->k.doom_permille = 0;
	s->k.sync_us = s->k.store_us = s->k.delay_us = MS;
	s->k.fetch_us = s->k.fetch_us < 100 ? s->k.fetch_us : 100; /* reads go on missing */
	s->k.stuck_permille = 0;
	s->k.copy_us = 0;
	admin_heal(s);
	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];

		for (uint32_t k = 0; k < s->nmachines; k++)
			s->cut_until[i][k] = s->clog_until[i][k] = 0;
		m->disk.fail_in = m->slow_until = 0;
		m->sends_left = SIM_NEVER;
		machine_resume(m);
		if (!m->up)
			machine_start_in(m, MS);
	}
}

void chaos_unleash(struct sim *s)
{
	roll_faults(s);
	roll_misses(s);
	if (world_lot(s, 341) % 4 == 0)
		world_at(s, s->now + SEC, (struct sim_event){ .kind = SIM_FAULT, .a = CHAOS_LULL });
}

void chaos_depose(struct sim *s)
{
	struct machine *m = some_leader(s);

	if (m != NULL)
		chaos_down(m, CRASH_KILL, 2 * s->options.replica.lease_us);
}

/* If faults leave the clients no time to succeed, there are fewer faults towards the end. */
void chaos_calm(struct sim *s, unsigned degree)
{
	if (degree <= s->k.calm)
		return;
	s->k.calm = degree;
	s->k.fault_us *= 2;
	s->k.loss_permille /= 2;
	s->k.fetch_us /= 2;
}
