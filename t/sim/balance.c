/*
 * The oracle for balancing: looks at the moves that the active autoadmin wants, after each of its steps.
 *  - while balancing is off, only a drain, `run` or a finished split for heat begins one; `plan` never does
 *  - no more replicas move for balance than the budget allows
 *  - no step takes a partition back to a node that it has just left for heat or space
 *  - when faults have ended and the heat stays as it is, moves end
 */
#include <stdlib.h>

#include "base/mem.h"
#include "cmd/ddb-autoadmin/balance/rebalance.h"
#include "control.h"
#include "data/attr.h"

#define REPLICAS_MOVING_MAX 2u /* in a cluster of this size */
#define NO_RETURN_MS 300000u
#define STILL_MS 15000u /* longer than autoadmin watches a hot node */

struct watched {
	struct move move; /* the last one */
	bool active;
	uint64_t split_at;
	uint64_t left_ms[SIM_INCARNATIONS_MAX]; /* by autoadmin's clock; 0: never */
};

struct balance {
	struct watched *group[SIM_IDS_MAX]; /* NULL: autoadmin knows of no move */
	uint64_t epoch;
	bool off, off_told; /* in the catalogue; and an operator has heard of it */
	bool agrees;        /* autoadmin with the catalogue */
	bool moving;
	uint64_t moved_at;
};

void balance_init(struct sim *s)
{
	s->balance = mem_new(sizeof *s->balance);
}

static void forget(struct balance *b, uint64_t group)
{
	free(b->group[group]);
	b->group[group] = NULL;
}

void balance_fini(struct sim *s)
{
	for (uint64_t group = 0; group < SIM_IDS_MAX; group++)
		forget(s->balance, group);
	free(s->balance);
}

/* --- the switch --------------------------------------------------------------------------------------------------- */

void balance_switched(struct sim *s, bool off)
{
	s->count.switched_off += off && !s->balance->off;
	s->balance->off = off;
	s->balance->off_told &= off;
}

void balance_told_off(struct sim *s)
{
	s->balance->off_told = s->balance->off;
}

bool balance_is_off(const struct sim *s)
{
	return s->balance->off;
}

/* --- moves -------------------------------------------------------------------------------------------------------- */

static bool is_new(const struct watched *w, const struct moving *m)
{
	return (moves_is_active(m) && !w->active) || m->move.from != w->move.from || m->move.to != w->move.to;
}

static void count(struct sim *s, const struct move *m, bool run)
{
	s->count.heat_transfers += m->reason == PLANNER_HEAT && m->action == PLANNER_LEAD;
	s->count.heat_moves += m->reason == PLANNER_HEAT && m->action == PLANNER_MOVE;
	s->count.partings += m->reason == PLANNER_PART;
	s->count.space_moves += m->reason == PLANNER_SPACE;
	s->count.count_steps += m->reason == PLANNER_COUNT;
	s->count.steps_run += run;
}

static void check_step(struct sim *s, struct watched *w, const struct moving *m, struct bytes asked, uint64_t now_ms)
{
	const struct move *move = &m->move;
	bool run = bytes_is(asked, "run");

	world_say(s, "autoadmin: wants group %llu to go from %u to %u: action %u, reason %u", U(m->group), move->from,
	          move->to, move->action, move->reason);
	if (bytes_is(asked, "plan"))
		world_fail(s, "autoadmin: moves group %llu, and was only asked for its plan", U(m->group));
	if (s->balance->off_told && !run && !(move->reason == PLANNER_PART && m->split_for_heat))
		world_fail(s, "autoadmin: moves group %llu, and balancing is off", U(m->group));
	count(s, move, run);
	if (w->left_ms[move->to] != 0 && now_ms < w->left_ms[move->to] + NO_RETURN_MS)
		world_fail(s, "autoadmin: takes group %llu back to incarnation %u after %llu ms", U(m->group), move->to,
		           U(now_ms - w->left_ms[move->to]));
	if (move->reason != PLANNER_COUNT)
		w->left_ms[move->from] = w->left_ms[move->relieved] = now_ms;
}

static void watch(struct sim *s, const struct moving *m, struct bytes asked, uint64_t now_ms)
{
	struct watched **at = &s->balance->group[m->group], *w;

	if (*at == NULL)
		*at = mem_new(sizeof **at);
	w = *at;
	if (w->split_at != m->split_at) /* its parts begin anew */
		*w = (struct watched){ .move = w->move, .active = w->active, .split_at = m->split_at };
	if (is_new(w, m) && m->move.reason != PLANNER_DRAIN)
		check_step(s, w, m, asked, now_ms);
	w->move = m->move;
	w->active = moves_is_active(m);
}

/* The Action of a request about balancing; n = 0: it is another request. */
static struct bytes action_of(struct bytes request)
{
	struct bytes action = BYTES_NONE;
	struct msg_admin m;

	if (request.n > 0 && msg_get_admin(request, &m, MSG_VERSION) && bytes_is(m.verb, "balance"))
		attr_s(m.body, "Action", &action);
	return action;
}

void balance_look(struct sim *s, const struct autoadmin *core, struct bytes request)
{
	struct balance *b = s->balance;
	struct bytes asked = action_of(request);
	unsigned replicas = 0;

	/* Another autoadmin remembers nothing, and neither does one that has read the catalogue again. */
	if (b->epoch != audit_epoch(s) || (core->moves->by_group == NULL && b->moved_at != 0))
		for (uint64_t group = 0; group < SIM_IDS_MAX; group++)
			forget(b, group);
	b->epoch = audit_epoch(s);
	b->agrees = core->rebalance->off == b->off;
	b->moving = false;
	for (const struct moving *m = core->moves->by_group; m != NULL; m = m->hh.next) {
		watch(s, m, asked, core->now);
		if (!model_lives(model_of(s, m->group)))
			continue; /* the move of a deleted table stays until it is given up */
		b->moving |= moves_is_active(m);
		replicas += m->stage == MOVE_REPLICA && m->move.reason != PLANNER_DRAIN;
	}
	if (b->moving)
		b->moved_at = s->now;
	if (replicas > REPLICAS_MOVING_MAX)
		world_fail(s, "autoadmin: moves %u replicas at once for balance", replicas);
}

bool balance_has_left(const struct sim *s, uint64_t group, uint32_t incarnation)
{
	return s->balance->group[group] != NULL && s->balance->group[group]->left_ms[incarnation] != 0;
}

/* To see that nothing moves takes time, so only some runs wait for it. */
bool balance_settled(const struct sim *s, const char **why)
{
	const struct balance *b = s->balance;
	uint64_t since = b->moved_at > s->phase_at ? b->moved_at : s->phase_at;

	*why = NULL;
	if (b->off || !b->agrees)
		*why = "balancing is not switched on again";
	else if (costs_force_split(s) && !s->group[s->late].born)
		*why = "a partition that is too hot for any node is not split";
	else if (b->moving ||
	         (costs_are_hot(s) && world_lot(s, 720) % 3 == 0 && s->now < since + admin_us(s, STILL_MS)))
		*why = "moves do not end";
	return *why == NULL;
}
