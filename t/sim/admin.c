/*
 * One or two processes of ddb-autoadmin: its real core, on hosts of their own.  Their clocks run up to four times as
 * fast as those of the nodes, so that more happens in a run.
 */
#include <stdlib.h>

#include "cmd/ddb-autoadmin/core.h"
#include "control.h"
#include "base/mem.h"

#define TICK_US (20 * MS) /* at least; the core would take more ticks, and they cost time */
#define SPEED_MAX 4

struct admin {
	struct sim *s;
	uint32_t index, life;
	struct autoadmin *core; /* NULL: it is down */
	struct calls *calls;
	struct cluster cluster;
	uint64_t rate; /* of its clock, per mille */
	uint64_t paused_until;
	uint64_t messages_left; /* it dies after it has sent or received that many; SIM_NEVER */
	bool dead;              /* nothing leaves it any more; it is buried when the step is over */
};

struct admins {
	struct admin v[ADMINS_MAX];
	uint32_t n;
	uint64_t speed;
	struct core_options options;
};

uint64_t admin_us(const struct sim *s, uint64_t ms)
{
	return ms * MS / s->admins->speed;
}

bool admin_replaces(const struct sim *s)
{
	return s->admins->options.replace_ms > 0;
}

static uint64_t now_ms(const struct admin *a)
{
	return a->s->now * a->s->admins->speed * a->rate / 1000 / MS;
}

static void wake_in(struct admin *a, uint64_t us)
{
	world_at(a->s, a->s->now + us, (struct sim_event){ .kind = SIM_ADMIN, .machine = a->index, .life = a->life });
}

/* Counts a message.  False: the process has died before it. */
static bool lives_for_message(struct admin *a)
{
	if (a->messages_left != SIM_NEVER && a->messages_left-- == 0)
		a->dead = true;
	return !a->dead;
}

static void answer(struct sim *s, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct sim_event e = { .kind = SIM_ANSWER, .a = conn, .b = rid };

	if (world_chance(s, s->k.client_loss_permille))
		return;
	e.packet = world_packet(type, body);
	world_at(s, s->now + post_delay(s), e);
}

/* --- what the core gets ------------------------------------------------------------------------------------------- */

static bool env_dial(void *ctx, uint32_t peer, enum core_peer_kind kind, char *const *addrs, size_t n)
{
	struct admin *a = ctx;

	(void)n;
	calls_dial(a->calls, peer, kind == CORE_NODE ? member_machine(bytes_str(addrs[0])) : ADMIN_MEMDS);
	return true;
}

static void env_hangup(void *ctx, uint32_t peer)
{
	calls_hangup(((struct admin *)ctx)->calls, peer);
}

/* A group may get another leader when autoadmin has asked for that. */
static void note_hand_over(struct sim *s, struct bytes body)
{
	struct msg_group_lead m;

	if (msg_get_group_lead(body, &m, MSG_VERSION) && model_of(s, m.group) != NULL)
		s->yielded_at[model_of(s, m.group)->index] = s->now;
}

/* A leader that a move removes from its group gives up the leadership by itself. */
static void note_removal(struct sim *s, struct bytes body)
{
	struct msg_group_config m;
	const struct model_group *g;
	struct px_config c;

	if (msg_get_group_config(body, &m, MSG_VERSION) && (g = model_of(s, m.group)) != NULL &&
	    wire_config_of_entry(m.config, 0, &c) && !px_is_member(&c, PX_BALLOT_REPLICA(s->leaders[g->index])))
		s->yielded_at[g->index] = s->now;
}

static bool env_call(void *ctx, uint32_t peer, uint64_t call, unsigned type, struct bytes body, uint64_t deadline_ms)
{
	struct admin *a = ctx;

	if (type == MSG_group_config || type == MSG_group_log || type == MSG_group_leave)
		admin_doom(a->s);
	if (type == MSG_group_lead)
		note_hand_over(a->s, body);
	if (type == MSG_group_config)
		note_removal(a->s, body);
	return !lives_for_message(a) || calls_send(a->calls, peer, call, type, body, deadline_ms);
}

static void env_reply(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct admin *a = ctx;

	if (!lives_for_message(a))
		return;
	world_show(a->s, a->index == 0 ? "autoadmin 0 answers:" : "autoadmin 1 answers:", type, body);
	answer(a->s, conn, rid, type, body);
}

static uint64_t env_wall_us(void *ctx)
{
	const struct admin *a = ctx;

	return SIM_WALL_S * SEC + a->s->now + world_lot(a->s, 600 + a->index) % SEC;
}

static uint64_t env_cpu_ms(void *ctx)
{
	(void)ctx;
	return 0;
}

/* A process that starts has the cluster file that the operator keeps, so there is nothing to note. */
static void env_nodes_discovered(void *ctx, struct bytes nodes)
{
	(void)ctx, (void)nodes;
}

/* --- birth and death ---------------------------------------------------------------------------------------------- */

static void start(struct admin *a)
{
	struct core_env env = { a,         env_dial,    env_hangup, env_call,
		                env_reply, env_wall_us, env_cpu_ms, env_nodes_discovered };
	struct core_options options = a->s->admins->options;

	world_say(a->s, "autoadmin %u: starts", a->index);
	a->life++;
	a->dead = false;
	a->messages_left = SIM_NEVER;
	a->calls = calls_new(a->s, a->index, a->life);
	member_cluster(a->s, &a->cluster);
	options.cluster = &a->cluster;
	options.owner = a->index + 1;
	a->core = core_new(&env, &options, now_ms(a));
}

static void release(struct admin *a)
{
	core_free(a->core);
	calls_free(a->calls);
	cluster_fini(&a->cluster);
	a->core = NULL;
	a->calls = NULL;
}

static uint64_t lease_us(const struct sim *s)
{
	return admin_us(s, s->admins->options.lease_ms);
}

/* Mostly it is back at once.  Otherwise the other one has the time to take over. */
static void bury(struct admin *a)
{
	struct sim *s = a->s;

	world_say(s, "autoadmin %u: its process ends", a->index);
	s->count.admin_deaths++;
	release(a);
	a->life++;
	a->paused_until = 0;
	wake_in(a, world_below(s, s->admins->n > 1 && world_chance(s, 400) ? 2 * lease_us(s) : 100 * MS));
}

void admin_init(struct sim *s)
{
	struct admins *all = mem_new(sizeof *all);

	s->admins = all;
	all->n = world_chance(s, 600) ? 2 : 1;
	all->speed = costs_are_hot(s) ? SPEED_MAX : 1 + world_below(s, SPEED_MAX);
	core_options_default(&all->options);
	if (world_lot(s, 7703) % 2 == 0)
		all->options.page = 2 + (uint32_t)(world_lot(s, 7704) % 6);
	all->options.home = "/";
	all->options.lease_ms = all->speed * (700 + world_below(s, 1300));
	all->options.replace_ms = world_chance(s, 400) ? 0 : 1000 + world_below(s, 3000);
	all->options.stream_ms = world_chance(s, 200) ? 0 : world_below(s, 2000);
	/* The oracles must know where the main table is split, and only costs.c sees to that. */
	all->options.split_bytes = 0;
	all->options.split_hot_ms = costs_are_hot(s) && s->units == 0 ? 4000 + world_below(s, 20000) : 0;
	for (uint32_t i = 0; i < all->n; i++) {
		all->v[i] = (struct admin){ .s = s, .index = i, .rate = 950 + world_below(s, 101) };
		wake_in(&all->v[i], world_below(s, 50 * MS));
	}
}

void admin_fini(struct sim *s)
{
	for (uint32_t i = 0; i < s->admins->n; i++)
		if (s->admins->v[i].core != NULL)
			release(&s->admins->v[i]);
	free(s->admins);
}

/* --- events ------------------------------------------------------------------------------------------------------- */

void admin_request(struct sim *s, uint32_t turn, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	const struct admin *a = &s->admins->v[turn % s->admins->n];
	struct sim_event e = { .kind = SIM_ADMIN_REQUEST, .machine = a->index, .life = a->life, .a = conn, .b = rid };

	world_show(s, a->index == 0 ? "autoadmin 0 is asked:" : "autoadmin 1 is asked:", type, body);
	if (a->core == NULL) {
		answer(s, conn, rid, 0, BYTES_NONE);
		return;
	}
	e.packet = world_packet(type, body);
	world_at(s, s->now + post_delay(s), e);
}

void admin_answer(struct sim *s, unsigned target, uint64_t conn, uint64_t call, unsigned type, struct bytes body)
{
	const struct admin *a = &s->admins->v[calls_admin(conn)];
	struct msg_written written;

	s->count.fenced += body.n >= 2 && load_u16(body.p) == RESULT_FENCED &&
	                   (type == MSG_done || type == MSG_map_ack);
	if (type == MSG_written && msg_get_written(body, &written, MSG_VERSION) && written.result == RESULT_OK)
		audit_written(s, a->index, calls_life(conn), written.slot);
	if (calls_life(conn) == a->life)
		calls_answer(a->calls, target, conn, call, type, body);
}

static bool is_active(const struct admin *a)
{
	return a->core != NULL && core_epoch(a->core, now_ms(a)) != 0 &&
	       core_epoch(a->core, now_ms(a)) == audit_epoch(a->s);
}

static void take_request(struct admin *a, const struct sim_event *e, struct bytes body)
{
	struct core_client from = { .conn = e->a, .is_node = e->a >= MEMBER_CONN };
	const char *why = core_request(a->core, &from, e->b, e->packet->type, body, now_ms(a));

	if (why != NULL)
		world_fail(a->s, "autoadmin %u: drops a connection: %s", a->index, why);
	if (is_active(a) && e->packet->type == MSG_admin)
		balance_look(a->s, a->core, body);
}

static void tick(struct admin *a)
{
	if (a->core == NULL)
		start(a);
	calls_poll(a->calls, a->core, now_ms(a));
	core_tick(a->core, now_ms(a));
	wake_in(a, TICK_US + world_below(a->s, TICK_US));
}

void admin_event(struct sim *s, struct sim_event *e)
{
	struct admin *a = &s->admins->v[e->machine];
	struct bytes body = e->packet != NULL ? (struct bytes){ e->packet->body, e->packet->n } : BYTES_NONE;

	if (e->life != a->life)
		return;
	if (s->now < a->paused_until) {
		world_at(s, a->paused_until, *e);
		e->packet = NULL;
		return;
	}
	if (e->kind == SIM_ADMIN)
		tick(a);
	else if (e->kind == SIM_ADMIN_REQUEST && lives_for_message(a))
		take_request(a, e, body);
	else if (e->kind == SIM_ADMIN_ANSWER && calls_arrived(a->calls, e->b) && lives_for_message(a))
		core_answer(a->core, e->b, CORE_ANSWERED, e->packet->type, body, now_ms(a));
	core_flush(a->core, now_ms(a));
	if (is_active(a))
		balance_look(s, a->core, BYTES_NONE);
	if (a->dead)
		bury(a);
}

/* --- faults ------------------------------------------------------------------------------------------------------- */

/* The active one if there is one, else any. */
static struct admin *victim(struct sim *s)
{
	for (uint32_t i = 0; i < s->admins->n; i++)
		if (is_active(&s->admins->v[i]))
			return &s->admins->v[i];
	return &s->admins->v[world_below(s, s->admins->n)];
}

void admin_doom(struct sim *s)
{
	struct admin *a;

	if (!world_chance(s, s->k.doom_permille))
		return;
	a = victim(s);
	if (a->messages_left == SIM_NEVER)
		a->messages_left = world_below(s, world_chance(s, 500) ? 6 : 40);
}

void admin_stall(struct sim *s, unsigned target, uint64_t until)
{
	for (uint32_t i = 0; i < s->admins->n; i++)
		if (s->admins->v[i].calls != NULL)
			calls_stall(s->admins->v[i].calls, target, until);
}

void admin_pause(struct sim *s, uint64_t until)
{
	for (uint32_t i = 0; i < s->admins->n; i++)
		if (s->admins->v[i].paused_until < until)
			s->admins->v[i].paused_until = until;
}

static void stall_some(struct admin *a, uint64_t until)
{
	unsigned permille = world_chance(a->s, 500) ? 1000 : 400;

	a->s->count.stalls++;
	for (unsigned target = 0; target <= ADMIN_MEMDS; target++)
		if (world_chance(a->s, permille))
			calls_stall(a->calls, target, until);
}

/* A pause or a stall may outlast the lease.  Then the autoadmin goes on as if it had not been deposed. */
void admin_fault(struct sim *s)
{
	enum { KILL, STOP, MID_STEP, PAUSE, STALL, RESET, MEMDS, FAULTS };
	uint64_t until = s->now + world_below(s, 2 * lease_us(s));
	struct admin *a = victim(s);

	if (a->core == NULL || s->now < a->paused_until)
		return;
	switch (world_below(s, FAULTS)) {
	case STOP:
		core_stop(a->core, now_ms(a));
		bury(a);
		break;
	case KILL:
		bury(a);
		break;
	case MID_STEP:
		a->messages_left = world_below(s, 40);
		break;
	case PAUSE:
		world_say(s, "autoadmin %u: pauses for %llu ms", a->index, U((until - s->now) / MS));
		s->count.admin_pauses++;
		a->paused_until = until;
		break;
	case STALL:
		stall_some(a, until);
		break;
	case RESET:
		calls_reset(a->calls, (unsigned)world_below(s, ADMIN_MEMDS + 1));
		break;
	default:
		routing_restart(s);
	}
}

/* Pauses and stalls end by themselves. */
void admin_heal(struct sim *s)
{
	for (uint32_t i = 0; i < s->admins->n; i++)
		s->admins->v[i].messages_left = SIM_NEVER;
}

bool admin_settled(const struct sim *s, const char **why)
{
	bool active = false;

	*why = "an autoadmin is still down, paused or cut off";
	for (uint32_t i = 0; i < s->admins->n; i++) {
		const struct admin *a = &s->admins->v[i];

		if (a->core == NULL || s->now < a->paused_until || !calls_flow(a->calls))
			return false;
		active |= is_active(a);
	}
	*why = "no autoadmin is active";
	return active;
}
