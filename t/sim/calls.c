/*
 * The connections of one process of autoadmin.  As with TCP, messages keep their order, and a message is lost only
 * together with its connection.  What a process has sent arrives even after its death.
 */
#include <stdlib.h>
#include <string.h>

#include "cmd/ddb-autoadmin/core.h"
#include "control.h"
#include "base/mem.h"

#define TARGETS (ADMIN_MEMDS + 1)
#define PEERS_MAX (2 * SIM_INCARNATIONS_MAX)
#define REDIAL_US (100 * MS)
#define SILENCE_US (2 * SEC) /* after a power cut nobody closes the connection */

/*
 * The number of a connection: CALLS_CONN times the life of the process, a serial number, and the index of the
 * autoadmin.
 */
#define SERIAL_SHIFT 4

struct peer {
	uint32_t number;
	unsigned target;
	bool up, broken;
	uint64_t conn;
	uint32_t life, boots; /* of the target when it was connected */
	uint64_t dial_at, alive_at;
};

struct call {
	uint64_t id, conn, deadline_ms;
};

struct path {                   /* to a target and back */
	uint64_t out_at, in_at; /* when the last message arrives */
	uint64_t stalled_until;
};

struct calls {
	struct sim *s;
	uint32_t admin, life, connections;
	struct peer peer[PEERS_MAX];
	size_t npeers;
	struct path path[TARGETS];
	struct call *call; /* the oldest first */
	size_t ncalls;
};

struct calls *calls_new(struct sim *s, uint32_t admin, uint32_t life)
{
	struct calls *c = mem_new(sizeof *c);

	c->s = s;
	c->admin = admin;
	c->life = life;
	return c;
}

void calls_free(struct calls *c)
{
	free(c->call);
	free(c);
}

uint32_t calls_admin(uint64_t conn)
{
	return conn % (1u << SERIAL_SHIFT);
}

uint32_t calls_life(uint64_t conn)
{
	return (uint32_t)(conn / CALLS_CONN);
}

static struct peer *peer_of(struct calls *c, uint32_t number)
{
	for (size_t i = 0; i < c->npeers; i++)
		if (c->peer[i].number == number)
			return &c->peer[i];
	world_fail(c->s, "autoadmin %u: uses peer %u, which it has not dialled", c->admin, number);
}

/* NULL: the connection is closed. */
static struct peer *peer_on(struct calls *c, uint64_t conn)
{
	for (size_t i = 0; i < c->npeers; i++)
		if (c->peer[i].up && c->peer[i].conn == conn)
			return &c->peer[i];
	return NULL;
}

void calls_dial(struct calls *c, uint32_t peer, unsigned target)
{
	if (c->npeers == PEERS_MAX)
		world_fail(c->s, "autoadmin %u: dials more peers than there are", c->admin);
	c->peer[c->npeers++] = (struct peer){ .number = peer, .target = target };
}

void calls_hangup(struct calls *c, uint32_t peer)
{
	struct peer *p = peer_of(c, peer);

	*p = c->peer[--c->npeers];
}

/* --- messages ----------------------------------------------------------------------------------------------------- */

static uint64_t arrival(struct sim *s, const struct path *path, uint64_t *last)
{
	uint64_t at = (s->now > path->stalled_until ? s->now : path->stalled_until) + post_delay(s);

	*last = at > *last ? at : *last + 1;
	return *last;
}

static bool survives(struct calls *c, struct peer *p)
{
	if (!p->broken && world_chance(c->s, c->s->k.reset_permille))
		calls_reset(c, p->target);
	return !p->broken;
}

bool calls_send(struct calls *c, uint32_t peer, uint64_t call, unsigned type, struct bytes body, uint64_t deadline_ms)
{
	struct peer *p = peer_of(c, peer);
	struct path *path = &c->path[p->target];
	struct sim_event e = { .machine = p->target, .life = p->life, .a = p->conn, .b = call };

	if (!p->up)
		return false;
	c->call = mem_resize(c->call, (c->ncalls + 1) * sizeof *c->call);
	c->call[c->ncalls++] = (struct call){ call, p->conn, deadline_ms };
	if (c->s->trace) {
		char *who = p->target == ADMIN_MEMDS ? mem_fmt("autoadmin %u tells memds:", c->admin)
		                                     : mem_fmt("autoadmin %u asks machine %u:", c->admin, p->target);

		world_show(c->s, who, type, body);
		free(who);
	}
	if (!survives(c, p))
		return true;
	e.kind = p->target == ADMIN_MEMDS ? SIM_MEMDS : SIM_COMMAND;
	e.packet = world_packet(type, body);
	world_at(c->s, arrival(c->s, path, &path->out_at), e);
	return true;
}

void calls_answer(struct calls *c, unsigned target, uint64_t conn, uint64_t call, unsigned type, struct bytes body)
{
	struct path *path = &c->path[target];
	struct sim_event e = { .kind = SIM_ADMIN_ANSWER, .machine = c->admin, .life = c->life, .a = conn, .b = call };

	e.packet = world_packet(type, body);
	world_at(c->s, arrival(c->s, path, &path->in_at), e);
}

static void forget(struct calls *c, size_t i)
{
	memmove(c->call + i, c->call + i + 1, (--c->ncalls - i) * sizeof *c->call);
}

bool calls_arrived(struct calls *c, uint64_t call)
{
	for (size_t i = 0; i < c->ncalls; i++)
		if (c->call[i].id == call) {
			struct peer *p = peer_on(c, c->call[i].conn);

			if (p == NULL || !survives(c, p))
				return false;
			forget(c, i);
			return true;
		}
	return false;
}

/* --- connections -------------------------------------------------------------------------------------------------- */

static const struct machine *machine_at(const struct calls *c, const struct peer *p)
{
	return p->target == ADMIN_MEMDS ? NULL : &c->s->machine[p->target];
}

static void try_to_connect(struct calls *c, struct peer *p, struct autoadmin *core, uint64_t now_ms)
{
	const struct machine *m = machine_at(c, p);
	struct sim *s = c->s;

	if (s->now < p->dial_at || s->now < c->path[p->target].stalled_until ||
	    (m != NULL && (!m->up || machine_paused(m))))
		return;
	p->up = true;
	p->broken = false;
	p->conn = c->life * CALLS_CONN | ++c->connections << SERIAL_SHIFT | c->admin;
	p->life = m != NULL ? m->life : routing_life(s);
	p->boots = m != NULL ? m->boots : 0;
	p->alive_at = s->now;
	core_peer_up(core, p->number, m != NULL ? m->incarnation : 0, MSG_VERSION, now_ms);
}

/* The end of the target's process is noticed after its last answer. */
static bool is_closed(const struct calls *c, struct peer *p)
{
	const struct machine *m = machine_at(c, p);
	const struct path *path = &c->path[p->target];
	uint64_t now = c->s->now;

	if (m != NULL ? m->up && m->life == p->life : routing_life(c->s) == p->life) {
		p->alive_at = now;
		return false;
	}
	if (m != NULL && m->boots != p->boots && m->life == p->life && now < p->alive_at + SILENCE_US)
		return false;
	return now > path->in_at && now >= path->stalled_until;
}

/* The core may dial, hang up and call from inside each of its functions, so both lists are walked by index. */
void calls_poll(struct calls *c, struct autoadmin *core, uint64_t now_ms)
{
	for (size_t i = 0; i < c->npeers; i++) {
		struct peer *p = &c->peer[i];

		if (!p->up) {
			try_to_connect(c, p, core, now_ms);
		} else if (p->broken || is_closed(c, p)) {
			p->up = false;
			p->dial_at = c->s->now + world_below(c->s, REDIAL_US);
			core_peer_down(core, p->number, now_ms);
		}
	}
	for (size_t i = 0; i < c->ncalls;) {
		struct call call = c->call[i];

		if (now_ms < call.deadline_ms && peer_on(c, call.conn) != NULL) {
			i++;
			continue;
		}
		forget(c, i);
		core_answer(core, call.id, CORE_LOST, 0, BYTES_NONE, now_ms);
	}
}

void calls_stall(struct calls *c, unsigned target, uint64_t until)
{
	if (until > c->path[target].stalled_until)
		c->path[target].stalled_until = until;
}

void calls_reset(struct calls *c, unsigned target)
{
	c->s->count.resets++;
	for (size_t i = 0; i < c->npeers; i++)
		c->peer[i].broken |= c->peer[i].target == target;
}

bool calls_flow(const struct calls *c)
{
	for (unsigned i = 0; i < TARGETS; i++)
		if (c->s->now < c->path[i].stalled_until)
			return false;
	return true;
}
