#include "balance/survey.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "balance/group_view.h"
#include "balance/completeness.h"
#include "balance/growth.h"
#include "balance/hot_splits.h"
#include "balance/split_turns.h"
#include "balance/splits.h"
#include "nodes/nodes.h"
#include "proto/hot.h"

#define SPLIT_REST_MS 2000   /* after a split, the reports have the heat of both parts only so much later */
#define SPLIT_RETRY_MS 60000 /* a split that was planned, but not done, is not planned again sooner */
#define STEPS_MAX 1000       /* of one plan */
#define HOLD_MS 8000         /* a node's moving average takes about this long to show a new replica */

/* --- nodes -------------------------------------------------------------------------------------------------------- */

/* The nodes keep their order, so the search nearly always ends at once. */
static struct planner_node_memory recall_node(const struct survey_memory *memory, size_t at, uint32_t id)
{
	for (size_t i = 0; i < memory->nnodes; i++)
		if (memory->node[(at + i) % memory->nnodes].id == id)
			return memory->node[(at + i) % memory->nnodes].memory;
	return (struct planner_node_memory){ 0 };
}

static uint16_t number_zone(struct autoadmin *a, struct planner_cluster *c, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (strcmp(a->nodes->v[i]->zone, a->nodes->v[at]->zone) == 0)
			return c->node[i].zone;
	return (uint16_t)c->nzones++;
}

/* A host is numbered after its first node, which has its name. */
static void number_host(struct autoadmin *a, struct planner_cluster *c, size_t at)
{
	struct bytes host = node_host(a->nodes->v[at]);

	if (bytes_is(host, a->nodes->v[at]->name))
		return;
	for (size_t i = 0; i < c->nnodes && c->node[at].host == 0; i++)
		if (bytes_is(host, a->nodes->v[i]->name))
			c->node[i].host = c->node[at].host = (uint16_t)(i + 1);
}

static void describe_nodes(struct autoadmin *a, struct planner_cluster *c, const struct survey_memory *memory)
{
	c->nnodes = a->nodes->n;
	c->node = mem_new((c->nnodes + 1) * sizeof *c->node);
	for (size_t i = 0; i < c->nnodes; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		n->load.index = (uint16_t)i;
		c->node[i] = (struct planner_node){
			.id = n->incarnation,
			.zone = number_zone(a, c, i),
			.usable = node_can_take_replica(n),
			.may_lead = !node_shuns_leading(n),
			.measured = node_has_pressure(n),
			.disk_bytes = n->pressure.disk_bytes,
			.free_bytes = n->full ? 0 : n->pressure.free_bytes,
			.memory = recall_node(memory, i, n->incarnation),
		};
	}
	for (size_t i = 0; i < c->nnodes; i++)
		number_host(a, c, i);
}

/* --- partitions --------------------------------------------------------------------------------------------------- */

/* Members without rows are left out. */
static void describe_members(const struct autoadmin *a, const struct group_view *g, struct planner_partition *x)
{
	x->leader = PX_MEMBERS_MAX;
	x->degraded = !g->whole || growth_is_under_way(g) ||
	              (completeness_of_members(a, g) & ~(unsigned)SAFETY_LACKS_LOST_ROWS) != 0;
	for (uint32_t i = 0; i < g->n; i++) {
		if (g->node[i] == NULL || g->s->roles[i] == PX_LOG)
			continue;
		x->degraded |= !node_can_take_replica(g->node[i]);
		if (g->node[i] == g->leader)
			x->leader = x->nmembers;
		x->member[x->nmembers++] = g->node[i]->load.index;
	}
	if (x->leader == PX_MEMBERS_MAX)
		x->leader = x->nmembers;
}

static void anticipate_move(struct autoadmin *a, struct planner_cluster *c, const struct moving *m,
                            struct planner_partition *x)
{
	const struct autoadmin_node *from = nodes_find(a, m->move.from), *to = nodes_find(a, m->move.to);

	if (from == NULL || to == NULL)
		return;
	for (uint8_t i = 0; i < x->nmembers; i++) {
		if (moves_is_of_replica(m) && x->member[i] == from->load.index)
			x->member[i] = to->load.index;
		if (m->move.leads && x->member[i] == to->load.index)
			x->leader = i;
	}
	if (moves_is_of_replica(m)) {
		c->node[from->load.index].moves++;
		c->node[to->load.index].moves++;
		c->moves++;
		planner_space_reserve(c, to->load.index, x->bytes);
	}
}

static uint32_t total_of(const struct replica_heat *h)
{
	return h->leading + h->following + h->reading;
}

/*
 * The sums over all replicas are right also just after a leadership transfer: what the new leader's average has yet to
 * gain, the former leader's has yet to lose.  Returns the hottest replica with advice, or NULL.
 */
static const struct replica_heat *add_up_heat(struct autoadmin *a, const struct group_view *g,
                                              struct planner_partition *x)
{
	const struct replica_heat *hottest = NULL;
	uint64_t leading = 0, following = 0, reading = 0;

	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next) {
		const struct replica_heat *h = replicas_heat(s);

		x->bytes = s->bytes > x->bytes ? s->bytes : x->bytes;
		if (h == NULL)
			continue;
		leading += h->leading;
		following += h->following;
		reading += h->reading;
		if (h->advice != MSG_HOT_UNKNOWN && (hottest == NULL || total_of(h) > total_of(hottest)))
			hottest = h;
	}
	reading /= MAX(x->nmembers, 1);
	x->follower_heat = (uint32_t)(following / (MAX(x->nmembers, 2) - 1) + reading);
	x->leader_heat = MAX((uint32_t)(leading + reading), x->follower_heat);
	return hottest;
}

/* A replica that leaves takes its part of those sums with it.  So the heat from before stands for a while. */
static void hold_heat(const struct autoadmin *a, struct moving *m, struct planner_partition *x)
{
	if (moves_is_of_replica(m)) {
		m->leader_heat = x->leader_heat;
		m->follower_heat = x->follower_heat;
	} else if (a->now < m->alive_at + HOLD_MS) {
		x->leader_heat = MAX(x->leader_heat, m->leader_heat);
		x->follower_heat = MAX(x->follower_heat, m->follower_heat);
	}
}

static bool is_partition_settled(const struct autoadmin *a, const struct group_view *g,
                                 const struct planner_partition *x)
{
	if (x->leader == x->nmembers || (g->t != NULL && !g->t->serving) || group_view_leaving(g) < g->n ||
	    splits_is_pending(a, g->p->group))
		return false;
	for (unsigned i = 0; i < x->nmembers; i++) {
		const struct autoadmin_node *n = a->nodes->v[x->member[i]];

		if (node_can_take_replica(n) && !group_view_is_current(g, n))
			return false;
	}
	return true;
}

static void describe_history(struct autoadmin *a, struct planner_cluster *c, const struct group_view *g,
                             struct moving *m, struct planner_partition *x)
{
	x->memory = m->memory;
	x->to_part = m->parent != 0 && (!c->only_parts || m->split_for_heat) &&
	             g->leader == replicas_leader(a, m->parent);
	if (moves_is_active(m) || (m->split_at != 0 && a->now < m->split_at + SPLIT_REST_MS))
		x->settled = false;
	if (m->split_planned && a->now < m->split_at + SPLIT_RETRY_MS)
		x->splittable = false;
	if (moves_is_active(m))
		anticipate_move(a, c, m, x);
	hold_heat(a, m, x);
}

static void describe_partition(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct survey *s = arg;
	struct planner_partition *x = &s->c.partition[s->c.npartitions];
	struct moving *m = moves_of(a, g->p->group);
	const struct replica_heat *hottest;

	describe_members(a, g, x);
	hottest = add_up_heat(a, g, x);
	x->settled = is_partition_settled(a, g, x);
	x->splittable = hottest != NULL && hottest->advice == MSG_HOT_SPLIT && g->t != NULL &&
	                bytes_cmp((struct bytes){ hottest->key, sizeof hottest->key }, g->p->low) > 0 &&
	                (g->p->high.n == 0 ||
	                 bytes_cmp((struct bytes){ hottest->key, sizeof hottest->key }, g->p->high) < 0) &&
	                splits_may(a, g->t, g->p->group, SPLIT_HEAT);
	if (m != NULL)
		describe_history(a, &s->c, g, m, x);
	s->of[s->c.npartitions++] = (struct surveyed){ g->p, g->t, hottest };
}

/* --- plans -------------------------------------------------------------------------------------------------------- */

void survey_plan(struct survey *s, struct autoadmin *a, const struct survey_memory *memory, enum survey_scope scope)
{
	size_t max = scope != SURVEY_NO_STEPS ? STEPS_MAX : 0;
	size_t groups = 1, pending = split_rows_count(a->split_rows->pending);
	size_t turns = MAX(a->nodes->n, PARTITION_REPLICAS) * SPLIT_TURNS_OF_NODE / PARTITION_REPLICAS;
	bool may_split = a->options.split_hot_ms > 0 && pending < turns;

	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		groups += t->nparts;
	*s = (struct survey){
		.c = { .partition = mem_new(groups * sizeof *s->c.partition),
		       .splits = may_split ? (uint32_t)(turns - pending) : 0,
		       .split_ms = hot_splits_patience_ms(a),
		       .only_parts = scope == SURVEY_OFF,
		       .at_once = scope == SURVEY_AT_ONCE,
		       .memory = memory->cluster },
		.of = mem_new(groups * sizeof *s->of),
		.steps = mem_resize(NULL, (max + 1) * sizeof *s->steps),
	};
	describe_nodes(a, &s->c, memory);
	group_view_each(a, describe_partition, s);
	s->nsteps = planner_plan(&s->c, a->now, s->steps, max);
}

struct move survey_move(const struct survey *s, const struct planner_step *step)
{
	return (struct move){ .action = step->action,
		              .reason = step->reason,
		              .from = s->c.node[step->from].id,
		              .to = s->c.node[step->to].id,
		              .leads = step->leads,
		              .relieved = s->c.node[step->relieved].id,
		              .pressure = step->pressure,
		              .mean = s->c.mean };
}

bool survey_is_unsplit(const struct survey *s, size_t i, struct msg_hot_group *why)
{
	const struct surveyed *of = &s->of[i];

	if (s->c.partition[i].leader_heat < HOT_REMARKABLE_HEAT || of->t == NULL || of->hottest == NULL ||
	    of->hottest->advice == MSG_HOT_SPLIT)
		return false;
	*why = (struct msg_hot_group){ .group = of->p->group,
		                       .advice = of->hottest->advice,
		                       .share = of->hottest->share };
	return true;
}

void survey_remember(const struct survey *s, struct survey_memory *memory)
{
	memory->cluster = s->c.memory;
	memory->nnodes = s->c.nnodes;
	memory->node = mem_resize(memory->node, (s->c.nnodes + 1) * sizeof *memory->node);
	memcpy(memory->node, s->c.node, s->c.nnodes * sizeof *memory->node);
}

void survey_fini(struct survey *s)
{
	free(s->c.node);
	free(s->c.partition);
	free(s->of);
	free(s->steps);
}

void survey_forget(struct survey_memory *memory)
{
	free(memory->node);
	*memory = (struct survey_memory){ 0 };
}
