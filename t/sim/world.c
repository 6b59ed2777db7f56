#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "disks.h"
#include "item/item_build.h"
#include "base/mem.h"
#include "t/lib/seeds.h"

#define STEPS_REPAIRABLE 13500u
#define STEPS_UNLIMITED 6000u
#define STEPS_MIN 20000u
#define STEPS_MAX 150000u                /* of the faults without limits: a run that gets no further is not worth more */
#define STEPS_REPAIRABLE_MAX 300000u     /* a run with few writes goes on until it has enough */
#define PROPOSALS_MIN 520u
#define HOT_US (8 * SEC)                 /* of repairable faults in a seed that is hot or shrinks: heat and drains take time */
#define SURVIVAL_LOOKS 5u                /* survival_check is slow, so it is done at every fifth look */
#define UNLIMITED_US (6 * SEC)
#define HEAL_US (45 * SEC)               /* after healing, or after the last change of members: moves follow each other, */
#define HEAL_US_MAX (150 * SEC)          /* and with small pages each may take 15 s */
#define VERIFY_US (40 * SEC)             /* clients also ask machines that were removed, and wait for them */
#define ORPHANED_US (3 * SEC)            /* a lock is gone lock_us and that after all groups are served */

/* --- random numbers ----------------------------------------------------------------------------------------------- */

uint64_t world_random(struct sim *s)
{
	return dice_roll(&s->dice);
}

uint64_t world_below(struct sim *s, uint64_t n)
{
	return dice_below(&s->dice, n);
}

bool world_chance(struct sim *s, unsigned permille)
{
	return dice_chance(&s->dice, permille);
}

uint64_t world_spread(struct sim *s, uint64_t mean)
{
	return dice_spread(&s->dice, mean);
}

uint64_t world_lot(const struct sim *s, uint64_t what)
{
	return dice_hash(dice_hash(s->seed, &what, sizeof what), &what, sizeof what) >> 8;
}

/* --- events ------------------------------------------------------------------------------------------------------- */

void world_at(struct sim *s, uint64_t at, struct sim_event e)
{
	e.at = at > s->now ? at : s->now;
	agenda_put(&s->agenda, e.at, &e);
}

struct sim_packet *world_packet(unsigned type, struct bytes body)
{
	struct sim_packet *p = mem_resize(NULL, sizeof *p + body.n);

	p->type = type;
	p->n = (uint32_t)body.n;
	if (body.n > 0)
		memcpy(p->body, body.p, body.n);
	return p;
}

/* --- telling ------------------------------------------------------------------------------------------------------ */

void world_say(const struct sim *s, const char *fmt, ...)
{
	va_list ap;

	if (!s->trace)
		return;
	va_start(ap, fmt);
	seeds_say(fmt, ap);
	va_end(ap);
}

void world_show(const struct sim *s, const char *who, unsigned type, struct bytes body)
{
	if (s->trace)
		seeds_show(who, type, body);
}

void world_fail(const struct sim *s, const char *fmt, ...)
{
	va_list ap;

	holding_print(s);
	va_start(ap, fmt);
	seeds_fail(fmt, ap);
}

/* --- a group that comes of a split -------------------------------------------------------------------------------- */

uint64_t world_table(const struct sim *s, unsigned group)
{
	return s->group[group].table;
}

uint64_t world_home(const struct sim *s, unsigned group)
{
	return s->home[group];
}

void world_hint(struct sim *s, unsigned group, uint64_t home)
{
	if (home == s->group[group].id)
		s->home[group] = home;
}

/* --- the course of a seed ----------------------------------------------------------------------------------------- */

static void init(struct sim *s)
{
	uint32_t founders = 0;

	dice_init(&s->dice, s->seed);
	s->agenda.event_bytes = sizeof(struct sim_event);
	s->build = mem_new(sizeof *s->build);
	item_build_init(s->build);
	s->now = SEC;
	s->nmachines = world_chance(s, 500) ? 3 : world_chance(s, 400) ? 4 : 5;
	s->nzones = world_chance(s, 600) ? 3 : 3 + (uint32_t)world_below(s, s->nmachines - 2);
	s->grows = world_lot(s, 900) % 4 == 0;
	s->nbases = 1 + (uint32_t)world_below(s, SIM_BASES_MAX);
	if (costs_are_hot(s) && world_chance(s, 600)) {          /* so that heat has somewhere to go */
		s->nmachines = 5;
		s->nzones = 3;
		s->nbases += s->nbases == 1;
	}
	s->shrinks = !costs_are_hot(s) && world_lot(s, 230) % 3 == 0;
	if (s->shrinks) {
		s->nmachines = SIM_MACHINES_MAX;
		s->nzones = 3;
		s->grows = false;
	}
	s->indexed = world_lot(s, 200) % 4 == 0;
	s->nfirst = s->indexed ? 1 + (uint32_t)(world_lot(s, 206) % 2) : 0;
	s->nshelves = s->nfirst + (s->indexed && world_lot(s, 207) % 2 == 0);
	s->ngroups = s->nbases + s->nshelves;
	s->nclients = 4 + (uint32_t)world_below(s, 8);
	dice_init(&s->fetch_dice, world_lot(s, 950));
	chaos_roll(s);
	if (s->k.burst_us > 0)
		s->nclients = 16 + (uint32_t)world_below(s, SIM_CLIENTS_MAX - 16);
	if (s->nbases > 1 && !s->indexed && world_lot(s, 210) % 2 == 0)
		s->late = 1 + (uint32_t)(world_lot(s, 211) % (s->nbases - 1));
	s->streamed = s->indexed || (s->late == 0 && (s->shrinks || world_lot(s, 231) % 2 == 0));
	if (s->late == 0 && world_lot(s, 220) % 8 == 0)
		s->units = 8 + (uint32_t)(world_lot(s, 221) % 16);
	for (uint32_t i = 0; i <= s->ngroups; i++)
		model_add(s);
	schema_init(s);
	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];

		m->s = s;
		m->index = i;
		m->disk.host = machine_disk_host(m);
		m->store = store_mem_new();
		m->random = world_random(s) | 1;
		if (s->grows ? i == 0 : i < 3 || s->shrinks || world_chance(s, 700))   /* else it is added later */
			m->number = m->incarnation = ++founders;
		machine_boot(m);
		world_at(s, s->now + world_below(s, 20 * MS), (struct sim_event){ .kind = SIM_START, .machine = i });
	}
	derive_init(s);
	past_init(s);
	audit_init(s);
	balance_init(s);
	routing_init(s);
	admin_init(s);
	operator_init(s);
	nudge_wake(s);
	complete_archive(s);
	costs_read(s);
	bank_init(s);
	for (uint32_t i = 0; i < s->nclients; i++) {
		s->client[i].index = i;
		world_at(s, s->now + 50 * MS + world_spread(s, s->k.think_us),
			 (struct sim_event){ .kind = SIM_CLIENT, .machine = i });
	}
	world_at(s, s->now + 300 * MS + world_spread(s, s->k.fault_us), (struct sim_event){ .kind = SIM_FAULT });
	world_at(s, s->now + 50 * MS, (struct sim_event){ .kind = SIM_PHASE });
	world_at(s, s->now + 50 * MS, (struct sim_event){ .kind = SIM_READER });
	s->phase_at = s->now;
}

static void enter(struct sim *s, enum phase phase)
{
	static const char *const name[] = { "repairable faults", "everything heals", "everything is read",
					    "one link is cut", "unlimited faults", "over" };

	s->phase = phase;
	s->phase_at = s->now;
	s->phase_steps = s->steps;
	world_say(s, "--- %s", name[phase]);
}

static bool all_read(struct sim *s)
{
	for (uint32_t i = 0; i < s->nclients; i++)
		if (s->client[i].op != 0 || (i < s->nbases && s->client[i].next < client_reads(s)))
			return false;
	return s->bank.ntellers == 0 || s->bank.read;
}

/* Long enough for a replica that hears no leader to look for another one. */
static uint64_t cut_us(const struct sim *s)
{
	return 2 * s->options.replica.lease_us + 4 * s->options.replica.election_us;
}

/*
 * A leader that some replica cannot hear, or that cannot hear it, goes on leading: a quorum is all it needs, a right clock
 * and a log that is not slow.
 */
static void check_leaders(const struct sim *s)
{
	for (uint32_t i = 0; i < s->nmodels; i++)
		if (s->leaders[i] != s->led[i] && s->yielded_at[i] + SEC < s->phase_at)
			world_fail(s, "group %llu: another leader, in ballot %llx, though only one link was cut", U(s->group[i].id),
				   U(s->leaders[i]));
}

static bool old_keys_are_gone(const struct sim *s, const char **why)
{
	*why = "a log still has segments of an old key";
	for (uint32_t i = 0; i < s->nmachines; i++)
		if (machine_has_old_keys(&s->machine[i]))
			return false;
	return true;
}

/* A write under way hides the lasting reason for a moment, so the run ends when it has seen the same one several times. */
static void wait_for_healing(struct sim *s, const char *why)
{
	uint64_t deadline = MIN(MAX(s->changed_at, s->phase_at) + HEAL_US, s->phase_at + HEAL_US_MAX);

	if (why != s->why_not_healed)
		s->why_since = s->now;
	s->why_not_healed = why;
	world_say(s, "waiting: %s", why);
	if (s->now > deadline && (s->now > s->why_since + 200 * MS || s->now > deadline + SEC))
		world_fail(s, "no convergence after everything was healed: %s", why);
}

/* From time to time: is this part of the run over? */
static void look(struct sim *s)
{
	uint64_t steps = s->steps - s->phase_steps, us = s->now - s->phase_at;
	const char *why = "";

	world_at(s, s->now + 50 * MS, (struct sim_event){ .kind = SIM_PHASE });
	damage_look(s);
	if (s->now / (50 * MS) % SURVIVAL_LOOKS == 0)
		survival_check(s);
	if (!s->serving)
		routing_look_up(s);
	switch (s->phase) {
	case PHASE_REPAIRABLE:
		chaos_calm(s, (unsigned)(steps / STEPS_REPAIRABLE));
		if (steps >= STEPS_REPAIRABLE && s->count.leaders <= s->ngroups)
			chaos_depose(s);
		if ((steps >= STEPS_REPAIRABLE && s->count.proposals >= PROPOSALS_MIN &&
		     s->count.leaders > s->ngroups && (us > HOT_US || !(costs_are_hot(s) || s->shrinks))) || steps >= STEPS_REPAIRABLE_MAX) {
			enter(s, PHASE_HEAL);
			s->bank.served_at = s->now;
			chaos_heal(s);
		}
		break;
	case PHASE_HEAL:
		if (judge_converged(s, &why) && old_keys_are_gone(s, &why)) {
			s->count.convergence_ms += us / MS;
			judge_equal(s);
			enter(s, PHASE_VERIFY);
			for (uint32_t i = 0; i < s->nclients; i++)
				s->client[i].next = 0;
			s->bank.read = false;
		} else
			wait_for_healing(s, why);
		if (!judge_served(s))
			s->bank.served_at = s->now;
		if (s->now - s->bank.served_at > s->options.service.lock_us + ORPHANED_US && !books_settled(s, &why))
			world_fail(s, "a lock outlives its coordinator by more than it may");
		if (s->now - s->bank.served_at > ORPHANED_US && derive_fed(s) < s->now - ORPHANED_US)
			world_fail(s, "an index lags by more than it may");
		break;
	case PHASE_VERIFY:
		if (all_read(s)) {
			enter(s, PHASE_CUT);
			memcpy(s->led, s->leaders, sizeof s->led);
			if (world_lot(s, 9) % 4 == 0)
				chaos_cut(s, s->now + cut_us(s));
		} else if (us > VERIFY_US)
			world_fail(s, "not everything can be read after everything was healed");
		break;
	case PHASE_CUT:
		check_leaders(s);
		if (s->count.cut_links == 0 || us > cut_us(s) + s->options.replica.lease_us) {
			enter(s, PHASE_UNLIMITED);
			chaos_unleash(s);
		}
		break;
	case PHASE_UNLIMITED:
		if ((steps >= STEPS_UNLIMITED && s->steps > STEPS_MIN && us > UNLIMITED_US) || steps >= STEPS_MAX)
			enter(s, PHASE_OVER);
		break;
	case PHASE_OVER:
		break;
	}
}

static void answer(struct sim *s, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	if (conn >= BANK_CONN)
		bank_answer(s, (uint32_t)(conn - BANK_CONN), rid, type, body);
	else if (conn >= MEMBER_CONN)
		member_joined(&s->machine[conn - MEMBER_CONN], rid, type, body);
	else if (conn >= OPERATOR_CONN)
		operator_answer(s, (uint32_t)(conn - OPERATOR_CONN), rid, type, body);
	else
		client_answer(s, (uint32_t)conn, rid, type, body);
}

static void one(struct sim *s, struct sim_event *e)
{
	switch (e->kind) {
	case SIM_MESSAGE:
	case SIM_REQUEST:
	case SIM_COMMAND:
	case SIM_DISK:
	case SIM_WRITTEN:
	case SIM_RESTED:
	case SIM_STORE:
	case SIM_REPORT:
	case SIM_FETCH:
	case SIM_TICK:
	case SIM_TURN:
	case SIM_RESUME:
	case SIM_START:
		machine_event(&s->machine[e->machine], e);
		break;
	case SIM_ANSWER:
		answer(s, e->a, e->b, e->packet->type, (struct bytes){ e->packet->body, e->packet->n });
		break;
	case SIM_CLIENT:
		client_wake(s, e->machine);
		break;
	case SIM_TIMEOUT:
		client_timeout(s, e->machine, (uint32_t)e->a, (uint32_t)e->b);
		break;
	case SIM_ADMIN:
	case SIM_ADMIN_REQUEST:
	case SIM_ADMIN_ANSWER:
		admin_event(s, e);
		break;
	case SIM_MEMDS:
		routing_event(s, e);
		break;
	case SIM_OPERATOR:
		operator_wake(s, e->machine, e->a);
		break;
	case SIM_NUDGE:
		nudge_wake(s);
		break;
	case SIM_ARCHIVE:
		complete_archive(s);
		break;
	case SIM_FAULT:
		chaos_fault(s, (enum chaos)e->a, e->machine);
		break;
	case SIM_PHASE:
		look(s);
		break;
	case SIM_BANK:
		bank_wake(s, e->machine, (uint32_t)e->a, (uint8_t)e->b);
		break;
	case SIM_READER:
		stale_read(s);
		break;
	case SIM_HEATER:
		costs_read(s);
		break;
	case SIM_ECHO:
		bank_echo(s, (uint32_t)e->a, (uint8_t)e->machine, e->b != 0);
		break;
	}
}

void world_run(struct sim *s)
{
	struct sim_event e;

	init(s);
	while (s->phase != PHASE_OVER && agenda_take(&s->agenda, &e)) {
		uint64_t mark[4] = { e.at, e.kind, e.machine, e.packet != NULL ? e.packet->type : 0 };

		s->now = e.at;
		s->steps++;
		s->hash = dice_hash(s->hash, mark, sizeof mark);
		if (e.packet != NULL)
			s->hash = dice_hash(s->hash, e.packet->body, e.packet->n);
		one(s, &e);
		free(e.packet);
	}
	judge_equal(s);
	s->count.steps += s->steps;
	for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++) {
		s->count.disk_errors += m->disk.count.errors;
		s->count.collections += m->disk.count.recycled;
		s->count.lost_writes += m->disk.count.lost_writes;
		s->count.torn_writes += m->disk.count.torn_writes;
		s->count.undone_names += m->disk.count.undone_names;
	}
}

void world_free(struct sim *s)
{
	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];

		if (m->up)
			machine_die(m, CRASH_KILL, SIM_NEVER);
		machine_bury(m);
		copies_free(m);
		disk_wipe(&m->disk);
		store_mem_free(m->store);
	}
	for (uint32_t i = 0; i < s->nmodels; i++)
		model_fini(&s->group[i]);
	operator_fini(s);
	admin_fini(s);
	routing_fini(s);
	balance_fini(s);
	audit_fini(s);
	bank_fini(s);
	derive_fini(s);
	past_fini(s);
	for (struct sim_event e; agenda_take(&s->agenda, &e);)
		free(e.packet);
	agenda_fini(&s->agenda);
	free(s->op);
	item_build_fini(s->build);
	free(s->build);
}
