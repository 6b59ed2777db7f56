#include "balance/rebalance.h"

#include <stdlib.h>

#include "balance/hot_splits.h"
#include "balance/log_replicas.h"
#include "balance/mover.h"
#include "balance/splits.h"
#include "catalogue/lease.h"
#include "events/events.h"
#include "nodes/nodes.h"

#define PASS_MS 100
#define PASS_REST 10 /* the pause after a pass, in multiples of its CPU time */
#define IDLE_MS 1000
#define IDLE_REST 100    /* the same after a pass that found nothing to do */
#define EVENING_MS 20000 /* longer than any pause between the moves that even out the numbers of replicas */

/* --- what `ddb status` shows as to be moved ----------------------------------------------------------------------- */

/* Of the usable nodes of one zone. */
struct zone_count {
	uint64_t replicas, nodes;
};

static struct zone_count *count_zones(const struct planner_cluster *c)
{
	struct zone_count *zones = mem_new((c->nzones + 1) * sizeof *zones);

	for (const struct planner_node *n = c->node; n < c->node + c->nnodes; n++)
		if (n->usable) {
			zones[n->zone].replicas += n->replicas;
			zones[n->zone].nodes++;
		}
	return zones;
}

static uint64_t replicas_above_mean(const struct planner_node *n, const struct zone_count *zone)
{
	uint64_t mean = n->usable ? (zone->replicas + zone->nodes - 1) / zone->nodes : n->replicas;

	return n->replicas > mean ? n->replicas - mean : 0;
}

/* Heat, disk space or the operator may keep the numbers of replicas unequal.  Then nobody should wait for moves. */
static void count_surplus(struct autoadmin *a, const struct planner_cluster *c)
{
	bool evening = c->moves > 0 || (!a->rebalance->off && a->now < a->rebalance->evening_at + EVENING_MS);
	struct zone_count *zones = count_zones(c);
	uint64_t all = 0;

	for (size_t i = 0; i < c->nnodes; i++) {
		struct autoadmin_node *n = a->nodes->v[i];
		uint64_t above = replicas_above_mean(&c->node[i], &zones[c->node[i].zone]);

		all += above;
		n->load.surplus = n->wanted != NODE_ACTIVE ? n->load.replicas + n->load.moves : 0;
		if (n->wanted == NODE_ACTIVE && evening)
			n->load.surplus = above;
	}
	for (const struct moving *m = a->moves->by_group; m != NULL; m = m->hh.next) {
		struct autoadmin_node *from = moves_is_of_replica(m) ? nodes_find(a, m->move.from) : NULL;

		if (from != NULL && from->wanted == NODE_ACTIVE)
			from->load.surplus++;
	}
	if (all == 0 || c->moves > 0)
		a->rebalance->evening_at = a->now;
	free(zones);
}

/* --- plans -------------------------------------------------------------------------------------------------------- */

static void begin_planned_split(struct autoadmin *a, const struct surveyed *of, const struct move *move)
{
	struct moving *m = moves_note(a, of->p->group);
	struct buf text = { 0 };
	char *behind;

	buf_fmt(&text, " of ");
	state_describe(a, of->t, &text);
	buf_fmt(&text, " is split, because ");
	moves_why(a, move, &text);
	behind = mem_copy(text.p, text.n);
	events_add(a, &(struct event){ .kind = "balance",
	                               .of = EVENTS_OF_PARTITIONS,
	                               .partition = of->p->group,
	                               .before = "",
	                               .behind = behind });
	m->split_at = a->now;
	m->split_planned = true;
	splits_begin(a, of->t->t.name, of->p->group, (struct bytes){ of->hottest->key, sizeof of->hottest->key },
	             SPLIT_HEAT);
	free(behind);
	buf_fini(&text);
}

void rebalance_adopt(struct autoadmin *a, const struct survey *s)
{
	survey_remember(s, &a->rebalance->memory);
	for (const struct planner_step *step = s->steps; step < s->steps + s->nsteps; step++) {
		const struct surveyed *of = &s->of[step->partition];
		const struct move move = survey_move(s, step);
		struct moving *m;

		if (step->action == PLANNER_SPLIT) {
			/* Earlier steps of the plan may have taken the turns of its table or nodes. */
			if (splits_may(a, of->t, of->p->group, SPLIT_HEAT))
				begin_planned_split(a, of, &move);
			continue;
		}
		m = moves_want(a, of->p->group, &move);
		m->memory = s->c.partition[step->partition].memory;
		if (step->leads)
			m->parent = 0;
		metrics_add(&a->rebalance->transfers, step->action == PLANNER_LEAD);
	}
}

static void explain_heat(struct autoadmin *a, const struct survey *s)
{
	struct msg_hot_group m;

	for (size_t i = 0; i < s->c.npartitions; i++)
		if (survey_is_unsplit(s, i, &m))
			hot_splits_explain(a, s->of[i].t, &m);
}

bool rebalance_may_plan(struct autoadmin *a, const char **why)
{
	*why = NULL;
	if (!nodes_all_known(a))
		*why = "some nodes have not reported their replicas yet";
	else if (a->log_replicas->count > 0 && !a->log_replicas->away)
		*why = "a node that is back is getting its replicas again";
	return *why == NULL;
}

static enum survey_scope scope_of(struct autoadmin *a)
{
	const char *why;

	if (!rebalance_may_plan(a, &why))
		return SURVEY_NO_STEPS;
	return a->rebalance->off ? SURVEY_OFF : SURVEY_ON;
}

static size_t make_plan(struct autoadmin *a)
{
	struct survey s;
	size_t steps;

	survey_plan(&s, a, &a->rebalance->memory, scope_of(a));
	rebalance_adopt(a, &s);
	for (size_t i = 0; i < s.c.nnodes; i++)
		a->nodes->v[i]->load.shunned = planner_shuns(&s.c.node[i], s.c.mean);
	count_surplus(a, &s.c);
	explain_heat(a, &s);
	steps = s.nsteps;
	survey_fini(&s);
	return steps;
}

void rebalance_tick(struct autoadmin *a)
{
	struct mover_pass pass = { 0 };
	uint64_t began = autoadmin_cpu_ms(a), took;

	if (!lease_active(a) || a->now < a->rebalance->next_at || !nodes_all_known(a))
		return;
	mover_continue(a, &pass);
	pass.waiting += make_plan(a);
	mover_begin(a, &pass);
	metrics_add(&a->rebalance->begun, pass.begun);
	a->rebalance->under_way = pass.moves + pass.waiting + pass.transfers + pass.leaving + pass.growth.groups;
	took = autoadmin_cpu_ms(a) - began;
	if (a->rebalance->under_way > 0)
		a->rebalance->next_at = a->now + PASS_MS + autoadmin_rest_ms(took, PASS_REST);
	else
		a->rebalance->next_at = a->now + IDLE_MS + autoadmin_rest_ms(took, IDLE_REST);
}

void rebalance_clear(struct autoadmin *a)
{
	a->rebalance->off = false;
	survey_forget(&a->rebalance->memory);
	moves_clear(a);
}
