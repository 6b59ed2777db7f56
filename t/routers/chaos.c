/*
 * Faults come in rounds.  A round has one to three of them, and most rounds last long enough for the check of liveness.
 * A fault may outlast its round, or stay until the end.  Beside them operators split the table, move leaderships,
 * and, if there are four nodes, drain one after the other.
 * In a calm seed the only faults are load and overload.
 */
#include "base/mem.h"
#include "proto/msg.h"
#include "routers.h"
#include "t/lib/heap.h"

#define AMBUSH_US (500 * MS) /* then the fault begins anyway */
#define SPLITS_MAX 3

struct fault {
	const struct fault_kind *kind;
	struct host *host, *other;
	struct process *process; /* of host */
	uint64_t until;
	bool begun;
};

struct fault_kind {
	const char *name;
	unsigned weight;
	void (*apply)(struct fault *f, int sign); /* 1: it begins; -1: it ends */
	enum { OF_PROCESS, OF_HOST, OF_NODE, OF_LINK } subject;
};

static uint64_t end_at;
static unsigned active, splits;
static bool calm;
static struct fault *ambush; /* it waits for its process to take a step of a write */
static bool sprung;          /* which that has done: the fault begins at one of its next sends */

/* --- the kinds */

static void pause_process(struct process *p, int sign)
{
	if (p == NULL)
		return;
	p->paused += (unsigned)sign;
	p->stalled_at = world.now;
}

static void cut(struct host *from, const struct host *to, int sign)
{
	from->to[to->index].cuts += (unsigned)sign;
}

static void isolate(struct host *h, int sign)
{
	for (struct host *other = world.host; other < world.host + ROUTERS; other++)
		if (other != h) {
			cut(h, other, sign);
			cut(other, h, sign);
		}
}

static void on_restart(void *arg)
{
	struct process *p = arg;

	if (p->up && p->terminated)
		world_at(world.now + 50 * MS, on_restart, p);
	else if (!p->up && p->kept_down == 0)
		process_start(p);
}

static void keep_down(struct process *p, int sign)
{
	if (p == NULL)
		return;
	p->kept_down += (unsigned)sign;
	if (sign < 0)
		on_restart(p);
}

static void hang(struct fault *f, int sign)
{
	world.count.pauses += sign > 0;
	pause_process(f->process, sign);
}

static void stop_host(struct fault *f, int sign)
{
	world.count.host_pauses += sign > 0;
	for (enum program k = 0; k < PROGRAMS; k++)
		pause_process(f->host->process[k], sign);
}

/* As a virtual machine that is paused: its kernel is silent, too. */
static void freeze_host(struct fault *f, int sign)
{
	stop_host(f, sign);
	isolate(f->host, sign);
}

static void kill_process(struct fault *f, int sign)
{
	world.count.kills += sign > 0;
	if (sign > 0)
		process_kill(f->process, CRASH_KILL);
	keep_down(f->process, sign);
}

static void restart(struct fault *f, int sign)
{
	world.count.restarts += sign > 0;
	if (sign > 0)
		process_terminate(f->process);
	keep_down(f->process, sign);
}

/* Its sockets vanish without a word. */
static void cut_power(struct fault *f, int sign)
{
	world.count.power_cuts += sign > 0;
	f->host->boots += sign > 0;
	isolate(f->host, sign);
	for (enum program k = 0; k < PROGRAMS; k++) {
		if (sign > 0 && f->host->process[k] != NULL)
			process_kill(f->host->process[k], CRASH_POWER);
		keep_down(f->host->process[k], sign);
	}
}

static void cut_one_way(struct fault *f, int sign)
{
	world.count.one_way_cuts += sign > 0;
	cut(f->host, f->other, sign);
}

static void cut_both_ways(struct fault *f, int sign)
{
	world.count.two_way_cuts += sign > 0;
	cut(f->host, f->other, sign);
	cut(f->other, f->host, sign);
}

/* The fourth host may keep its link.  It carries no detours, so its router reaches a node that has no quorum. */
static void isolate_host(struct fault *f, int sign)
{
	isolate(f->host, sign);
	if (f->other->index < NODES)
		return;
	cut(f->host, f->other, -sign);
	cut(f->other, f->host, -sign);
}

static void spoil_link(struct fault *f, int sign)
{
	struct link *l = &f->host->to[f->other->index];

	world.count.bad_links += sign > 0;
	l->losses += (unsigned)sign;
	l->delay_us = sign > 0 && world_chance(500) ? world_below(SEC) : 0;
}

static void hang_disk(struct fault *f, int sign)
{
	world.count.hung_disks += sign > 0;
	f->host->disk_hangs += (unsigned)sign;
}

/* The processes wait for the CPU, the disk is slow, and so are the links. */
static void load_host(struct fault *f, int sign)
{
	world.count.loads += sign > 0;
	f->host->sync_us = sign > 0 ? world_below(30 * MS) : 0;
	for (enum program k = 0; k < PROGRAMS; k++)
		if (f->host->process[k] != NULL)
			f->host->process[k]->turn_us = sign > 0 ? world_below(40 * MS) : 0;
	for (struct link *l = f->host->to; l < f->host->to + ROUTERS; l++)
		if (l->losses == 0)
			l->delay_us = sign > 0 ? world_below(15 * MS) : 0;
}

static void overload_host(struct fault *f, int sign)
{
	world.count.overloads += sign > 0;
	f->host->overloads += (unsigned)sign;
}

#define CALM_KINDS 2 /* the first ones */

static const struct fault_kind kinds[] = {
	{ "load", 5, load_host, OF_HOST },
	{ "overload", 3, overload_host, OF_HOST },
	{ "hang", 22, hang, OF_PROCESS },
	{ "stop of the host", 8, stop_host, OF_HOST },
	{ "freeze of the host", 5, freeze_host, OF_HOST },
	{ "kill", 12, kill_process, OF_PROCESS },
	{ "restart", 4, restart, OF_PROCESS },
	{ "power cut", 4, cut_power, OF_HOST },
	{ "cut one way", 20, cut_one_way, OF_LINK },
	{ "cut both ways", 8, cut_both_ways, OF_LINK },
	{ "isolation", 4, isolate_host, OF_HOST },
	{ "bad link", 3, spoil_link, OF_LINK },
	{ "hung disk", 4, hang_disk, OF_NODE },
};

/* --- one fault */

static void apply(struct fault *f, int sign)
{
	char from = (char)('a' + f->host->index), to = (char)('a' + f->other->index);
	const char *verb = sign > 0 ? "begins" : "ends";

	if (f->kind->subject == OF_PROCESS)
		world_say("FAULT %s: %s of %s", verb, f->kind->name, f->process->name);
	else if (f->kind->subject == OF_LINK)
		world_say("FAULT %s: %s, from %c to %c", verb, f->kind->name, from, to);
	else
		world_say("FAULT %s: %s, at %c", verb, f->kind->name, from);
	if (f->kind->apply != load_host)
		liveness_changed();
	world.harmed |= f->kind >= kinds + CALM_KINDS;
	f->kind->apply(f, sign);
}

static void on_end(void *f)
{
	apply(f, -1);
	active--;
}

static void on_begin(void *arg)
{
	struct fault *f = arg;

	if (f == ambush)
		ambush = NULL;
	if (f->begun)
		return;
	f->begun = true;
	apply(f, 1);
	world_at(f->until > world.now ? f->until : world.now + MS, on_end, f);
}

void chaos_frame(unsigned type)
{
	static const unsigned steps[] = { MSG_write,     MSG_written,  MSG_tx_prepare, MSG_tx_prepared,
		                          MSG_tx_commit, MSG_tx_finish, MSG_tx_finished };

	for (size_t i = 0; ambush != NULL && ambush->process == world.running && i < ARRAY_LEN(steps); i++)
		sprung |= type == steps[i] && world_chance(400);
}

void chaos_sends(void)
{
	int64_t *counted;

	if (ambush == NULL || !sprung || ambush->process != world.running || world_chance(500))
		return;
	counted = heap_count(NULL);
	world.count.ambushes++;
	on_begin(ambush);
	heap_count(counted);
}

static const struct fault_kind *choose_kind(void)
{
	const struct fault_kind *kind = kinds;
	uint64_t sum = 0;

	for (size_t i = 0; i < (calm ? CALM_KINDS : ARRAY_LEN(kinds)); i++)
		if (world_below(sum += kinds[i].weight) < kinds[i].weight)
			kind = &kinds[i];
	return kind;
}

static void add_fault(uint64_t until)
{
	static const enum program programs[] = { ROUTER, ROUTER, NODE, NODE, NODE, MEMDS, AUTOADMIN };
	struct fault *f = mem_new(sizeof *f);
	enum program program = programs[world_below(ARRAY_LEN(programs))];

	f->kind = choose_kind();
	if (f->kind->subject == OF_NODE)
		program = NODE;
	f->host = &world.host[world_below(program == ROUTER ? ROUTERS : program == NODE ? world.nodes : NODES)];
	f->other = &world.host[(f->host->index + 1 + world_below(ROUTERS - 1)) % ROUTERS];
	f->process = f->host->process[program];
	f->until = until < end_at ? until : end_at;
	active++;
	if (ambush == NULL && program <= NODE && world_chance(700)) {
		ambush = f;
		sprung = false;
	}
	world_at(world.now + (f == ambush ? AMBUSH_US : world_below(AMBUSH_US)), on_begin, f);
}

/* --- rounds */

static uint64_t round_us(void)
{
	uint64_t roll = world_below(10);

	return roll < 3   ? world_between(100 * MS, 2500 * MS)
	       : roll < 8 ? world_between(5 * SEC, 8 * SEC)
	                  : world_between(12 * SEC, 14 * SEC);
}

static void on_round(void *arg)
{
	uint64_t until = world.now + round_us();
	unsigned n = world_chance(550) ? 1 : world_chance(750) ? 2 : 3;

	if (world.now + SEC >= end_at)
		return;
	while (n-- > 0)
		add_fault(world_chance(100) ? end_at : world_chance(200) ? world.now + round_us() : until);
	world_at(until + (world_chance(700) ? 0 : world_below(4 * SEC)), on_round, arg);
}

static void on_operator(void *arg)
{
	if (world.now >= end_at)
		return;
	if (splits < SPLITS_MAX && world_chance(150)) {
		splits++;
		programs_split();
	} else {
		programs_transfer(world.host[world_below(world.nodes)].process[NODE]);
	}
	world_at(world.now + world_below(2 * SEC), on_operator, arg);
}

/* arg: the host whose node is draining, or NULL.  The drain may be finished by now, or it is cancelled. */
static void on_drain(void *arg)
{
	struct host *h = arg != NULL ? arg : &world.host[world_below(world.nodes)];

	if (world.now >= end_at)
		return;
	programs_drain(h, arg == NULL);
	world_at(world.now + world_below(arg == NULL ? 10 * SEC : 2 * SEC), on_drain, arg == NULL ? h : NULL);
}

void chaos_begin(uint64_t until)
{
	end_at = until;
	calm = world_chance(80);
	world.count.calm_seeds += calm;
	world_at(world.now + world_between(300 * MS, SEC), on_round, NULL);
	world_at(world.now + world_below(2 * SEC), on_operator, NULL);
	if (world.nodes > NODES)
		world_at(world.now + world_below(4 * SEC), on_drain, NULL);
}

bool chaos_is_over(void)
{
	for (const struct process *p = world.process; p < world.process + world.processes; p++)
		if (p->program != CLIENT && (!p->up || p->terminated))
			return false;
	return world.now >= end_at && active == 0;
}
