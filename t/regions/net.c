/* Messages and calls.  Within a region only a death loses a message; t/sim has the other faults of a cluster. */
#include <stdlib.h>

#include "base/mem.h"
#include "regions.h"
#include "t/lib/seeds.h"

#define NOTICE_US (3 * SEC) /* until a host gives up connecting; or finds a connection broken, once its link is back */
#define LATE_US_MAX (6 * SEC)

struct call {
	struct process *from, *to;
	uint32_t life; /* of `from` */
	bool open, may_be_late, loses_answer;
	void (*done)(struct process *caller, uint64_t tag, unsigned type, struct bytes body);
	uint64_t tag;
};

struct net {
	struct call *call; /* by number; 0 is none */
	size_t n, cap;
	uint64_t arrival[PROCESSES_MAX][PROCESSES_MAX]; /* of the last message that keeps its order */
};

void net_init(struct world *w)
{
	w->net = mem_new(sizeof *w->net);
	w->net->n = 1;
}

void net_fini(struct world *w)
{
	free(w->net->call);
	free(w->net);
}

const struct process *net_caller(const struct world *w, uint64_t call)
{
	return w->net->call[call].from;
}

static void show(const struct process *from, const struct process *to, const struct event *e)
{
	char *who = mem_fmt("%s %s %u -> %s %s %u #%" PRIu64 ":", from->region->name, from->kind->name, from->index,
	                    to->region->name, to->kind->name, to->index, e->number);

	seeds_show(who, e->type, e->body);
	free(who);
}

static void carry(struct process *from, struct event e, bool may_be_late)
{
	struct world *w = from->w;
	uint64_t at = w->now + 50 + world_below(w, MS), *last = &w->net->arrival[from->id][e.to->id];

	if (w->trace && e.type != 0)
		show(from, e.to, &e);
	if (from->region != e.to->region)
		at += w->k.far_delay_us + world_below(w, w->k.far_delay_us);
	if (may_be_late && w->now < w->heal_at && world_chance(w, w->k.late_permille)) {
		w->count.late_messages++;
		at += world_until(w, world_below(w, world_chance(w, 300) ? LATE_US_MAX : LATE_US_MAX / 10)) - w->now;
	} else {
		at = *last = at > *last ? at : *last;
	}
	world_at(w, at, e);
}

static void on_request(struct world *w, const struct event *e)
{
	(void)w;
	e->to->kind->request(e->to, e->number, e->type, e->body);
}

static void on_answer(struct world *w, const struct event *e)
{
	struct call *c = &w->net->call[e->number];

	if (!c->open)
		return;
	c->open = false;
	w->count.failed_calls += e->type == 0;
	if (c->done != NULL)
		c->done(c->from, c->tag, e->type, e->body);
}

/* Most calls have ended by then, and their callers need no turn. */
static void on_timeout(struct world *w, const struct event *e)
{
	const struct call *c = &w->net->call[e->number];

	if (c->open && c->life == c->from->life)
		world_at(w, w->now, (struct event){ .happen = on_answer, .to = c->from, .number = e->number });
}

void net_send(struct process *from, struct process *to, unsigned type, struct bytes body)
{
	carry(from, (struct event){ .happen = on_request, .to = to, .type = type, .body = body }, false);
}

void net_answer(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	const struct call *c = &p->w->net->call[call];
	struct event e = { .happen = on_answer, .to = c->from, .number = call, .type = type, .body = body };

	if (c->open && !c->loses_answer && c->life == c->from->life)
		carry(p, e, c->may_be_late);
}

/* On a link that is cut, a call is refused, or it vanishes, or its answer does. */
void net_call(struct process *from, struct process *to, const struct net_call *c)
{
	enum { WHOLE, REFUSED, VANISHES, LOSES_ANSWER } fate = to->up ? WHOLE : REFUSED;
	struct world *w = from->w;
	struct net *net = w->net;
	struct event e = { .happen = on_request, .to = to, .number = net->n, .type = c->type, .body = c->body };
	struct event timeout = { .happen = on_timeout, .number = net->n };
	uint64_t cut_until = from->region->cut_until[to->region->index];

	if (fate == WHOLE && w->now < cut_until)
		fate = world_chance(w, 900) ? REFUSED : world_chance(w, 500) ? VANISHES : LOSES_ANSWER;
	if (net->n >= net->cap) {
		net->cap = 2 * net->n;
		net->call = mem_resize(net->call, net->cap * sizeof *net->call);
	}
	net->call[net->n++] = (struct call){ from,    to,    from->life, true, c->may_be_late, fate == LOSES_ANSWER,
		                             c->done, c->tag };
	world_at(w, w->now + c->timeout_us, timeout);
	if (fate == VANISHES || fate == LOSES_ANSWER)
		world_at(w, (fate == VANISHES ? w->now : cut_until) + NOTICE_US, timeout);
	if (fate == REFUSED)
		net_answer(to, e.number, 0, BYTES_NONE);
	else if (fate != VANISHES)
		carry(from, e, c->may_be_late);
}

void net_died(struct process *p)
{
	const struct net *net = p->w->net;

	for (size_t i = 1; i < net->n && !p->w->over; i++)
		if (net->call[i].to == p)
			net_answer(p, i, 0, BYTES_NONE);
}
