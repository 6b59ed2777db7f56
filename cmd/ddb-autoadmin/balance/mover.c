#include "balance/mover.h"

#include <sys/param.h>

#include "balance/completeness.h"
#include "balance/move_target.h"
#include "balance/moves.h"
#include "balance/non_members.h"
#include "balance/stalls.h"
#include "control/discovery.h"
#include "control/groups.h"
#include "control/proposed.h"
#include "nodes/nodes.h"

#define INQUIRIES_MAX 64 /* groups without a leader that one pass asks about */
#define ASK_MS 300       /* between two requests about one group */

static bool may_ask(const struct autoadmin *a, struct group_view *g)
{
	if (a->now < g->p->move_at + ASK_MS)
		return false;
	g->p->move_at = a->now;
	return true;
}

/* --- the load of nodes -------------------------------------------------------------------------------------------- */

static void count_load(struct autoadmin *a, void *arg, struct group_view *g)
{
	(void)a;
	(void)arg;
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] != NULL)
			g->node[i]->load.replicas++;
	if (g->leader != NULL)
		g->leader->load.leads++;
}

void mover_recount_load(struct autoadmin *a)
{
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		n->load.replicas = n->load.leads = n->load.moves = n->load.drains = n->load.transfers = 0;
		n->load.growing = 0;
	}
	group_view_each(a, count_load, NULL);
}

static void count_move(struct mover_pass *pass, const struct group_view *g, struct autoadmin_node *from,
                       struct autoadmin_node *to, bool drains)
{
	from->load.drains += drains && g->n == 1;
	to->load.drains += drains;
	pass->moves++;
	from->load.replicas--;
	from->load.moves++;
	to->load.replicas++;
	to->load.moves++;
}

static bool is_within_budget(const struct autoadmin *a, const struct mover_pass *pass, const struct autoadmin_node *n)
{
	return pass->moves < planner_moves_max(a->nodes->n) && n->load.moves < PLANNER_MOVES_OF_NODE;
}

/*
 * A drain may be what restores redundancy, and the snapshot of another move may take minutes.  So those do not count.
 * The drained node counts only where it is the only member.  Otherwise the joiner asks one member after the other, and
 * each limits the snapshots that it sends (cmd/ddb-node/replica/snap.c).
 */
static bool is_within_drain_budget(const struct autoadmin_node *n)
{
	return n->load.drains < PLANNER_MOVES_OF_NODE;
}

/* --- leaderships -------------------------------------------------------------------------------------------------- */

/* 0: n is draining; 1: it is hot; 2: it is neither. */
static int leader_fitness(const struct autoadmin_node *n)
{
	if (!node_can_take_replica(n))
		return 0;
	return n->load.shunned & PLANNER_SHUNS_HOT ? 1 : 2;
}

/*
 * The member with rows that leads the fewest groups, other than member `but`; NULL: none would keep the leadership.
 *   any  as a last resort it may be on a draining node, for all members may be
 */
static struct autoadmin_node *next_leader(const struct group_view *g, uint32_t but, bool any)
{
	struct autoadmin_node *best = NULL;

	for (uint32_t i = 0; i < g->n; i++) {
		struct autoadmin_node *n = g->node[i];

		if (i != but && n != NULL && (node_can_take_replica(n) || (any && node_is_up(n))) &&
		    group_view_is_current(g, n) && !group_view_shuns_leading(g, n) &&
		    (best == NULL || leader_fitness(n) > leader_fitness(best) ||
		     (leader_fitness(n) == leader_fitness(best) && n->load.leads < best->load.leads)))
			best = n;
	}
	return best;
}

static bool has_transfers_left(const struct autoadmin_node *n)
{
	return n->load.transfers < planner_transfers_max(n->load.replicas);
}

/* False: nothing was sent.  A transfer is repeated only when a later report shows that it has failed. */
static bool hand_over(struct autoadmin *a, struct group_view *g, struct autoadmin_node *to)
{
	if (to == NULL || !has_transfers_left(g->leader) ||
	    replicas_on(g->leader, g->p->group)->asked_at < g->p->handed_at || !may_ask(a, g))
		return false;
	g->leader->load.transfers++;
	g->leader->load.leads--;
	to->load.leads++;
	groups_hand_over(a, g->leader, g->p, to);
	return true;
}

/* A planned transfer ends if a failover has already relieved the former leader. */
static void continue_transfer(struct autoadmin *a, struct mover_pass *pass, struct group_view *g, struct moving *m)
{
	struct autoadmin_node *to = nodes_find(a, m->move.to);
	bool relieved = m->move.action == PLANNER_LEAD && g->leader != NULL && g->leader->incarnation != m->move.from;

	if (!group_view_has_member(g, to) || g->leader == to || relieved || to->wanted != NODE_ACTIVE ||
	    group_view_shuns_leading(g, to)) {
		moves_end(a, m);
		return;
	}
	pass->transfers++;
	if (g->leader != NULL && node_can_take_replica(to) && group_view_is_current(g, to))
		hand_over(a, g, to);
}

/* --- one move ----------------------------------------------------------------------------------------------------- */

/* A drain comes before the planner's moves, and ends when the operator takes it back. */
static bool is_still_wanted(struct autoadmin *a, const struct group_view *g, const struct move *move)
{
	const struct autoadmin_node *from = nodes_find(a, move->from), *to = nodes_find(a, move->to);

	if (!group_view_has_member(g, from) || to == NULL || to->wanted != NODE_ACTIVE)
		return false;
	if (move->reason == PLANNER_DRAIN)
		return from->wanted != NODE_ACTIVE;
	return from->wanted != NODE_ACTIVE || group_view_leaving(g) == g->n;
}

/*
 * A move that does not advance must not hold the budget for ever.  After its copy it has a minute to end, which is
 * enough for a round of the archive.  A drain waits for as long as it takes.
 */
static bool is_alive(const struct autoadmin *a, const struct group_view *g, const struct moving *m)
{
	return m->move.reason == PLANNER_DRAIN || a->now < MAX(m->begun_at, g->p->progress.copying_at) + STALLS_MS;
}

/*
 * Steps 1 to 3.  Except in a drain, the leadership stays until step 3 can follow at once.  A transfer is of no use
 * before, and the replica may just have taken over from a member that is down.
 * If no other member is fit to lead, the leader removes itself, and then releases its leases.
 * Returns the node that joins, or NULL.
 */
static struct autoadmin_node *continue_move(struct autoadmin *a, struct mover_pass *pass, struct group_view *g,
                                            struct moving *m)
{
	struct autoadmin_node *from = nodes_find(a, m->move.from), *to = nodes_find(a, m->move.to);
	const struct replica_report *s = replicas_on(to, g->p->group);
	uint32_t at = group_view_member(g, from);
	struct safety_verdict v = completeness_without(a, g, SAFETY_GOES, from, to);
	bool may_replace;

	/* A drain that only waits for the archive loads no disk, and lets the next one begin. */
	count_move(pass, g, from, to, m->move.reason == PLANNER_DRAIN && (g->n > 1 || v.lacks != SAFETY_LACKS_LOG));
	if (!g->whole || !move_target_suits(g, to, at))
		return NULL;
	if (s == NULL && may_ask(a, g))
		groups_join(a, to, g->p, g->t);
	if (s == NULL || !non_members_can_join(g, s))
		return to;
	if (is_alive(a, g, m))
		m->alive_at = a->now;
	may_replace = replicas_has_rows(s) && v.safe && groups_may_reconfigure(a, g->p);
	if (g->leader == from && (may_replace || from->wanted != NODE_ACTIVE) && next_leader(g, at, true) != NULL)
		hand_over(a, g, next_leader(g, at, true));
	else if (g->leader != NULL && may_replace)
		groups_replace(a, g->p, g->s, at, to, PX_STORAGE);
	return to;
}

/* Go to the next stage if the reports show that this one is over. */
static void update_stage(struct autoadmin *a, const struct group_view *g, struct moving *m)
{
	if (m->stage == MOVE_REPLICA && m->move.leads && group_view_has_member(g, nodes_find(a, m->move.to))) {
		m->stage = MOVE_LEADERSHIP;
		m->alive_at = a->now;
	} else if (m->stage != MOVE_LEADERSHIP && !is_still_wanted(a, g, &m->move)) {
		moves_end(a, m);
	}
}

/* --- drains ------------------------------------------------------------------------------------------------------- */

static struct moving *want_drain(struct autoadmin *a, const struct group_view *g, uint32_t from,
                                 const struct autoadmin_node *to)
{
	return moves_want(a, g->p->group,
	                  &(struct move){ .action = PLANNER_MOVE,
	                                  .reason = PLANNER_DRAIN,
	                                  .from = g->node[from]->incarnation,
	                                  .to = to->incarnation,
	                                  .relieved = g->node[from]->incarnation });
}

/* An earlier autoadmin may have begun to move this replica, and its snapshot is not to be wasted. */
static struct moving *resume_drain(struct autoadmin *a, const struct group_view *g, uint32_t from)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (move_target_suits(g, s->node, from) && non_members_can_join(g, s)) {
			struct moving *m = want_drain(a, g, from, s->node);

			m->stage = MOVE_REPLICA;
			return m;
		}
	return NULL;
}

static void begin_move(struct autoadmin *a, struct mover_pass *pass, struct group_view *g, struct moving *m)
{
	m->stage = MOVE_REPLICA;
	m->begun_at = m->alive_at = a->now;
	pass->begun++;
	moves_record_event(a, g->t, m);
	continue_move(a, pass, g, m);
}

static void drain_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	uint32_t from = group_view_leaving(g);
	struct autoadmin_node *to;

	if (from == g->n || !g->whole || !is_within_drain_budget(g->node[from]) ||
	    moves_is_active(moves_of(a, g->p->group)))
		return;
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (move_target_has_place(g, s->node, from))
			return; /* it has a replica that cannot join, and that is about to leave */
	to = move_target_choose(a, g, from);
	if (to != NULL && is_within_drain_budget(to) &&
	    (g->n == 1 || completeness_without(a, g, SAFETY_GOES, g->node[from], to).safe))
		begin_move(a, arg, g, want_drain(a, g, from, to));
}

/* --- the catalogue ------------------------------------------------------------------------------------------------ */

/* The catalogue begins on the first nodes of the cluster file, whatever their zones. */
static void spread_catalogue(struct autoadmin *a, const struct group_view *g)
{
	if (g->t != NULL || !g->whole || g->n < PARTITION_REPLICAS || moves_is_active(moves_of(a, g->p->group)) ||
	    nodes_count_zones(a, node_can_take_replica, PARTITION_REPLICAS) < PARTITION_REPLICAS)
		return;
	for (uint32_t from = 1; from < g->n; from++) {
		struct autoadmin_node *to = group_view_in_zone(g, g->node[from]->zone) < from
		                                    ? move_target_choose(a, g, from)
		                                    : NULL;

		if (to == NULL || !discovery_has_kept(to))
			continue;
		moves_want(a, g->p->group,
		           &(struct move){ .action = PLANNER_MOVE,
		                           .reason = PLANNER_ZONE,
		                           .from = g->node[from]->incarnation,
		                           .to = to->incarnation,
		                           .relieved = g->node[from]->incarnation });
		return;
	}
}

/* --- passes ------------------------------------------------------------------------------------------------------- */

/* After a start no group has a leader.  So the groups take turns, in rounds of several passes. */
static void inquire(struct autoadmin *a, struct mover_pass *pass, struct group_view *g)
{
	if (pass->inquiries == INQUIRIES_MAX || g->p->move_at > a->moves->inquired_at || !may_ask(a, g))
		return;
	pass->inquiries++;
	proposed_ask(a, g->p->group);
}

static void continue_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct mover_pass *pass = arg;
	uint32_t leaving = group_view_leaving(g);
	const struct autoadmin_node *joiner = NULL;
	struct moving *m;

	spread_catalogue(a, g);
	m = moves_of(a, g->p->group);
	if (g->leader == NULL && a->nodes->n > g->n)
		inquire(a, pass, g);
	if (moves_is_active(m)) {
		m->seen_at = a->now;
		update_stage(a, g, m);
	}
	if (!moves_is_active(m) && g->whole && leaving < g->n)
		m = resume_drain(a, g, leaving);
	switch (m != NULL ? m->stage : MOVE_NONE) {
	case MOVE_WAITING:
		pass->waiting++;
		break;
	case MOVE_REPLICA:
		joiner = continue_move(a, pass, g, m);
		break;
	case MOVE_LEADERSHIP:
		continue_transfer(a, pass, g, m);
		break;
	case MOVE_NONE:
		break;
	}
	non_members_set_need(a, g, joiner);
	growth_continue(a, &pass->growth, g);
	if (!g->whole)
		return; /* it is healed first (groups.c, log_replicas.c) */
	pass->leaving += non_members_dismiss(a, g, joiner);
	if (joiner == NULL && leaving < g->n && g->leader == g->node[leaving])
		pass->transfers += hand_over(a, g, next_leader(g, leaving, false));
}

static void grow_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	growth_begin(a, arg, g);
}

/* The moves that are under way are continued first, so that their number is known when new ones may begin. */
void mover_continue(struct autoadmin *a, struct mover_pass *pass)
{
	mover_recount_load(a);
	group_view_each(a, continue_group, pass);
	if (pass->inquiries < INQUIRIES_MAX)
		a->moves->inquired_at = a->now;
	moves_expire(a);
	group_view_each(a, drain_group, pass);
	group_view_each(a, grow_group, &pass->growth);
}

/* The cluster may have changed since the plan. */
static bool can_begin(struct autoadmin *a, const struct group_view *g, const struct move *move)
{
	const struct autoadmin_node *from = nodes_find(a, move->from), *to = nodes_find(a, move->to);

	if (!is_still_wanted(a, g, move))
		return false;
	if (move->action == PLANNER_LEAD)
		return g->leader == from && node_can_take_replica(to);
	return g->whole && move_target_suits(g, to, group_view_member(g, from));
}

static void begin_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct mover_pass *pass = arg;
	struct moving *m = moves_of(a, g->p->group);

	if (m == NULL || m->stage != MOVE_WAITING)
		return;
	if (!can_begin(a, g, &m->move)) {
		moves_end(a, m);
	} else if (m->move.action == PLANNER_LEAD) {
		if (!has_transfers_left(g->leader))
			return;
		m->stage = MOVE_LEADERSHIP;
		m->alive_at = a->now;
		moves_record_event(a, g->t, m);
		continue_transfer(a, pass, g, m);
	} else if (is_within_budget(a, pass, nodes_find(a, m->move.from)) &&
	           is_within_budget(a, pass, nodes_find(a, m->move.to))) {
		begin_move(a, pass, g, m);
	}
}

void mover_begin(struct autoadmin *a, struct mover_pass *pass)
{
	if (pass->waiting > 0)
		group_view_each(a, begin_group, pass);
}

/* A partition of a new table has its first members before any of them has reported a replica. */
static size_t count_unreported(const struct autoadmin *a, const struct autoadmin_node *n)
{
	size_t count = 0;

	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (const struct autoadmin_partition *p = t->part; p < t->part + t->nparts; p++)
			for (uint32_t i = 0; i < p->nmembers; i++)
				count += p->member[i] == n->incarnation && !replicas_exist(a, p->group);
	return count;
}

size_t mover_count_replicas(struct autoadmin *a, const struct autoadmin_node *n)
{
	mover_recount_load(a);
	return count_unreported(a, n) + (n->load.replicas > n->nreports ? n->load.replicas : n->nreports);
}
