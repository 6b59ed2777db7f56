/*
 * The load and the judges of its history are t/kill's.  Each router has two clients with that load, and one that sends
 * probes.  The director prepares the tables, begins the faults, and judges at the end.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "routers.h"
#include "t/kill/lin.h"
#include "t/kill/ser.h"
#include "t/kill/work.h"

#define CLIENTS_A_ROUTER 2
#define BEAT_US (600 * MS) /* clients send at the same moments, so that few requests meet often */
#define PROBE_US (1500 * MS)
#define HEALED_US (20 * SEC) /* for the last reads */
#define TOKEN_US (15 * SEC)  /* a request with a token is repeated for so long */

static struct work *work;
static bool transactions, loading;
static unsigned clients; /* that have not ended */

/* --- the load */

/* A refusal for a condition or a conflict is the leader's answer, and so a success of the router. */
static void attempt(struct sdk *s, const char *operation, struct bytes body, uint64_t patience_us)
{
	uint64_t from = world.now;

	sdk_call(s, operation, body, NEED_ITEMS, patience_us);
	world.count.conflicts += sdk_says(s, "TransactionConflict");
	if (s->end != SDK_ABANDONED)
		liveness_judge(s, NEED_ITEMS, from, s->status == 200 || s->status == 400);
}

static bool is_decided(const struct sdk *s)
{
	return s->status == 200 || sdk_says(s, "TransactionCanceledException");
}

/*
 * Repeat it at any router until its outcome is known.  An attempt that was abandoned may still be carried out after
 * another one was cancelled.
 */
static enum work_end insist(struct sdk *s, const char *operation, struct bytes body)
{
	uint64_t end = world.now + TOKEN_US;
	bool raced = false;

	for (;;) {
		attempt(s, operation, body, world_chance(700) ? world_between(100 * MS, 3 * SEC) : NEVER);
		if (is_decided(s) || world.now >= end)
			return s->status == 200 || (is_decided(s) && !raced) ? WORK_ANSWERED : WORK_LOST;
		raced |= s->end == SDK_ABANDONED;
		world.count.tokens_raced += s->end == SDK_ABANDONED;
		sdk_hang_up(s);
		s->router = &world.host[world_below(ROUTERS)];
		process_sleep(world.now + world_below(500 * MS));
	}
}

/* The history shows if it is carried out again. */
static void repeat_committed(struct sdk *s, const char *operation, struct bytes body)
{
	world.count.tokens_repeated++;
	attempt(s, operation, body, NEVER);
	if (sdk_says(s, "TransactionCanceledException"))
		world_fail("token: a transaction that has succeeded is cancelled when %s repeats it", world.running->name);
}

/* False if there is no operation left. */
static bool operate(struct sdk *s, struct buf *body)
{
	static const enum work_end ends[] = { [SDK_ANSWERED] = WORK_ANSWERED, [SDK_UNSENT] = WORK_UNSENT, [SDK_LOST] = WORK_LOST };
	static const unsigned busy[WORK_PARTITIONS_MAX];
	const struct host *own = s->router;
	uint64_t from = world.now;
	struct work_op op;
	const char *operation = work_next(work, busy, 1, &op, body);
	enum work_end end;

	if (operation == NULL)
		return false;
	if (op.token) {
		end = insist(s, operation, buf_view(body));
	} else {
		attempt(s, operation, buf_view(body), NEVER);
		end = ends[s->end];
	}
	if (work_done(work, &op, (int64_t)from * 1000, (int64_t)world.now * 1000, end, s->status, s->body) && op.token &&
	    world_chance(200))
		repeat_committed(s, operation, buf_view(body));
	if (work_counts(work)->broken > 0)
		world_fail("sense: %s gets an answer that makes no sense: %s", world.running->name, work_counts(work)->broken_why);
	if (s->router != own)
		sdk_hang_up(s);
	s->router = own;
	return true;
}

static int probe(int argc, char **argv)
{
	struct sdk s = { .router = &world.host[atoi(argv[argc - 1])] };

	while (loading) {
		probes_send(&s, transactions);
		process_sleep(world.now + world_below(PROBE_US));
	}
	clients--;
	return 0;
}

static int client(int argc, char **argv)
{
	struct sdk s = { .router = &world.host[atoi(argv[argc - 1])] };
	struct buf body = { 0 };

	while (loading) {
		operate(&s, &body);
		if (!world_chance(200))
			process_sleep((world.now / BEAT_US + 1) * BEAT_US + world_below(3 * MS));
	}
	clients--;
	return 0;
}

/* --- the director */

static void start(int (*run)(int argc, char **argv), const char *name, unsigned router)
{
	struct process *p = process_new(&world.host[OUTSIDE], CLIENT, name);

	p->main = run;
	p->argv = mem_new(2 * sizeof *p->argv);
	p->argv[0] = mem_fmt("%u", router);
	process_start(p);
}

static void load(void)
{
	loading = true;
	for (unsigned r = 0; r < ROUTERS; r++) {
		for (unsigned i = 1; i <= CLIENTS_A_ROUTER; i++)
			start(client, mem_fmt("client-%c%u", 'a' + r, i), r);
		start(probe, mem_fmt("probe-%c", 'a' + r), r);
		clients += CLIENTS_A_ROUTER + 1;
	}
	liveness_begin();
	chaos_begin(world.now + world_between(8 * SEC, 22 * SEC));
	while (!chaos_is_over())
		process_sleep(world.now + 100 * MS);
	world.healed = true;
	process_sleep(world.now + (world_chance(150) ? 12 * SEC : 4 * SEC));
	loading = false;
	while (clients > 0)
		process_sleep(world.now + 100 * MS);
}

/* TransactGetItems is cancelled while an item is locked. */
static void read_everything(struct sdk *s)
{
	uint64_t end = world.now + HEALED_US;
	struct buf body = { 0 };

	work_finish(work);
	while (operate(s, &body)) {
		if (world.now > end)
			world_fail("lock: after healing an item cannot be read: %d %.*s", s->status, BYTES_ARG(s->body));
		if (s->status != 200)
			process_sleep(world.now + 200 * MS);
	}
}

static void judge_history(void)
{
	struct lin lin;
	struct ser ser;

	if (!lin_check(work_hist(work), &lin))
		world_fail("linearizable: %s", lin.why);
	if (transactions && !ser_check(work_hist(work), &ser))
		world_fail("serializable: %s", ser.why);
}

/* A router ends only when it has answered all requests.  process.c looks for leaks. */
static void stop_all(enum program program)
{
	for (struct host *h = world.host; h < world.host + ROUTERS; h++)
		if (h->process[program] != NULL)
			process_terminate(h->process[program]);
	for (struct host *h = world.host; h < world.host + ROUTERS; h++)
		while (process_runs(h->process[program]))
			process_sleep(world.now + 10 * MS);
}

static int director(int argc, char **argv)
{
	struct sdk s = { .router = &world.host[atoi(argv[argc - 1])] };

	probes_set_up(&s, transactions);
	load();
	read_everything(&s);
	judge_history();
	world.harmed = true;
	stop_all(ROUTER);
	stop_all(AUTOADMIN);
	stop_all(MEMDS);
	world.over = true;
	return 0;
}

void clients_init(void)
{
	transactions = world_chance(650);
	work = work_new(dice_roll(&world.dice), TABLE, transactions ? WORK_TRANSACTIONS : WORK_MIXED);
	start(director, "director", (unsigned)world_below(ROUTERS));
}
