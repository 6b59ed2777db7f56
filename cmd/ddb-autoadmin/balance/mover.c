#include "balance/mover.h"

#include <string.h>
#include <sys/param.h>

#include "balance/completeness.h"
#include "balance/moves.h"
#include "catalogue/lease.h"
#include "control/discovery.h"
#include "control/groups.h"
#include "control/proposed.h"
#include "env/peer.h"
#include "nodes/nodes.h"

#define INQUIRIES_MAX 64 /* groups without a leader that one pass asks about */
#define ASK_MS 300       /* between two requests about one group */

/* A move may take this long, and the time for its rows at a tenth of a snapshot's lowest speed. */
#define MOVE_MS 3600000
#define MOVE_BYTES_PER_MS 300

static bool is_member(const struct group_view *g, const struct autoadmin_node *n)
{
	return group_view_member(g, n) < g->n;
}

/* For the replica of member `from`.  A zone never has two replicas of a group. */
static bool has_place(const struct group_view *g, const struct autoadmin_node *n, uint32_t from)
{
	uint32_t same = group_view_in_zone(g, n->zone);

	return node_can_take_replica(n) && !is_member(g, n) && (same == from || same == g->n) &&
	       n->load.replicas < NODE_GROUPS_MAX;
}

static bool may_move_to(const struct group_view *g, const struct autoadmin_node *n, uint32_t from)
{
	return has_place(g, n, from) &&
	       (peer_version(n->peer) >= MSG_VERSION_HISTORY || !completeness_rests_on_joiner(n->a, g, g->node[from]));
}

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

static void recount_load(struct autoadmin *a)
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

static void continue_transfer(struct autoadmin *a, struct mover_pass *pass, struct group_view *g, struct moving *m)
{
	struct autoadmin_node *to = nodes_find(a, m->move.to);

	if (!is_member(g, to) || g->leader == to || to->wanted != NODE_ACTIVE || group_view_shuns_leading(g, to)) {
		moves_end(a, m);
		return;
	}
	pass->transfers++;
	if (g->leader != NULL && node_can_take_replica(to) && group_view_is_current(g, to))
		hand_over(a, g, to);
}

/* --- replicas that are no members --------------------------------------------------------------------------------- */

/*
 * An empty storage replica has nothing to lose.  A log replica also stays while a member is away, because it may be
 * about to stand in for that one; safety takes such a member to lack its rows.
 */
static bool may_leave(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	if (g->leader == NULL)
		return false; /* the election may need this replica's vote (proposed.c) */
	return (s->role != PX_LOG && s->applied == 0) || completeness_without(a, g, SAFETY_GOES, s->node, NULL).safe;
}

/*
 * Is s too old to succeed the only member?  It would get another snapshot when it is the only member itself, and then
 * nobody has the change log or the unarchived log.
 */
static bool is_outdated(const struct group_view *g, const struct replica_report *s)
{
	const struct replica_report *only = g->n == 1 && g->whole ? replicas_on(g->node[0], g->p->group) : NULL;

	if (only == NULL || s->applied == 0 || growth_is_under_way(g) ||
	    !(only->first_stream > 0 || only->need.keeps == MSG_KEEPS_UNARCHIVED))
		return false;
	return s->committed + 1 < only->log_begins || !replicas_has_member(s, g->s->member[0]);
}

/*
 * An empty replica asks for a snapshot only if its own configuration does not name it, and it asks only the members of
 * that configuration.  So a replica with an outdated configuration may wait for ever.  Such a replica leaves, and its
 * node joins anew.
 */
static bool can_join(const struct group_view *g, const struct replica_report *s)
{
	bool knows_a_member = false;

	if (is_outdated(g, s))
		return false;
	for (uint32_t i = 0; i < g->n; i++)
		knows_a_member |= replicas_has_member(s, g->s->member[i]);
	return s->role != PX_LOG &&
	       (s->applied > 0 || (knows_a_member && !replicas_has_member(s, s->node->incarnation)));
}

/* Tell all to leave but the joiner of a move, which may be NULL, and those with which the group grows. */
static void dismiss_others(struct autoadmin *a, struct mover_pass *pass, struct group_view *g,
                           const struct autoadmin_node *joiner)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next) {
		struct autoadmin_node *n = s->node;

		if (is_member(g, n) || ((n == joiner || growth_has_joiner(g, n)) && can_join(g, s)))
			continue;
		if (node_is_up(n) && n->known && may_leave(a, g, s) && a->now >= g->p->leave_at + ASK_MS) {
			if (proposed_is_none(a, g->p, g->leader))
				groups_leave(a, n, g->p);
			else
				pass->leaving++;
		}
	}
}

/* --- one move ----------------------------------------------------------------------------------------------------- */

/* A drain comes before the planner's moves, and ends when the operator takes it back. */
static bool is_still_wanted(struct autoadmin *a, const struct group_view *g, const struct move *move)
{
	const struct autoadmin_node *from = nodes_find(a, move->from), *to = nodes_find(a, move->to);

	if (!is_member(g, from) || to == NULL || to->wanted != NODE_ACTIVE)
		return false;
	if (move->action != PLANNER_LEAD && group_view_has_lost_rows(g))
		return false; /* it would hold the budget for ever */
	if (move->reason == PLANNER_DRAIN)
		return from->wanted != NODE_ACTIVE;
	return from->wanted != NODE_ACTIVE || group_view_leaving(g) == g->n;
}

/* A snapshot that never arrives must not hold the budget for ever. */
static bool is_overdue(const struct autoadmin *a, const struct moving *m)
{
	return m->move.reason != PLANNER_DRAIN &&
	       a->now > m->begun_at + MOVE_MS + replicas_freshest(a, m->group)->bytes / MOVE_BYTES_PER_MS;
}

/*
 * Steps 1 to 3.  The leadership stays until the snapshot has arrived, for it is only passing through the other member.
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

	/* A drain that only waits for the archive loads no disk, and lets the next one begin. */
	count_move(pass, g, from, to, m->move.reason == PLANNER_DRAIN && (g->n > 1 || v.lacks != SAFETY_LACKS_LOG));
	if (!g->whole || !may_move_to(g, to, at))
		return NULL;
	if (s == NULL && may_ask(a, g))
		groups_join(a, to, g->p, g->t);
	if (s == NULL || !can_join(g, s))
		return to;
	if (!is_overdue(a, m))
		m->alive_at = a->now;
	if (g->leader == from && (s->applied > 0 || from->wanted != NODE_ACTIVE) && next_leader(g, at, true) != NULL)
		hand_over(a, g, next_leader(g, at, true));
	else if (g->leader != NULL && s->applied > 0 && v.safe)
		groups_replace(a, g->p, g->s, at, to, PX_STORAGE);
	return to;
}

/* Go to the next stage if the reports show that this one is over. */
static void update_stage(struct autoadmin *a, const struct group_view *g, struct moving *m)
{
	if (m->stage == MOVE_REPLICA && m->move.leads && is_member(g, nodes_find(a, m->move.to))) {
		m->stage = MOVE_LEADERSHIP;
		m->alive_at = a->now;
	} else if (m->stage != MOVE_LEADERSHIP && !is_still_wanted(a, g, &m->move)) {
		moves_end(a, m);
	}
}

/* --- drains ------------------------------------------------------------------------------------------------------- */

/* Of the same zone if there is one; then not `avoid`; then neither full nor hot; then with the fewest replicas. */
static bool is_better_target(const struct autoadmin_node *n, const struct autoadmin_node *than, const char *zone,
                             uint32_t avoid)
{
	bool same = strcmp(n->zone, zone) == 0;

	if (same != (strcmp(than->zone, zone) == 0))
		return same;
	if (n->incarnation == avoid || than->incarnation == avoid)
		return than->incarnation == avoid;
	if (n->load.shunned != than->load.shunned)
		return n->load.shunned < than->load.shunned;
	return n->load.replicas < than->load.replicas;
}

static struct autoadmin_node *choose_target(struct autoadmin *a, const struct group_view *g, uint32_t from)
{
	const struct moving *m = moves_of(a, g->p->group);
	uint32_t avoid = m != NULL ? m->stalled_to : 0;
	struct autoadmin_node *best = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (may_move_to(g, n, from) && (best == NULL || is_better_target(n, best, g->node[from]->zone, avoid)))
			best = n;
	}
	return best;
}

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
		if (may_move_to(g, s->node, from) && can_join(g, s)) {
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
	    moves_is_active(moves_of(a, g->p->group)) || group_view_has_lost_rows(g))
		return;
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (!is_member(g, s->node))
			return;
	to = choose_target(a, g, from);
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
		                                    ? choose_target(a, g, from)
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

/* The only member keeps the log behind the snapshot of its successor, however long that takes to become complete. */
static void set_log_need(struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *joiner)
{
	const struct replica_report *s = joiner != NULL && g->n == 1 ? replicas_on(joiner, g->p->group) : NULL;
	struct replica_need need = {
		.keeps = completeness_is_archived(a, g->t) ? MSG_KEEPS_UNARCHIVED : MSG_KEEPS_NOTHING,
		.joiner_from = s != NULL && s->applied > 0 ? s->committed + 1 : 0,
	};
	size_t n = 0;

	for (s = replicas_of(a, g->p->group); s != NULL && n < MSG_NON_MEMBERS_MAX; s = s->next)
		if (!is_member(g, s->node) && s->applied > 0 && node_is_up(s->node) && !s->node->sick)
			need.non_members.incarnation[n++] = s->node->incarnation;
	replicas_set_need(a, g->p->group, &need);
}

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
	if (!moves_is_active(m) && g->whole && leaving < g->n && !group_view_has_lost_rows(g))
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
	set_log_need(a, g, joiner);
	growth_continue(a, &pass->growth, g);
	if (!g->whole)
		return; /* it is healed first (groups.c, log_replicas.c) */
	dismiss_others(a, pass, g, joiner);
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
	recount_load(a);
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
	return g->whole && may_move_to(g, to, group_view_member(g, from));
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

/* --- for node_admin.c --------------------------------------------------------------------------------------------- */

struct drain_check {
	const struct autoadmin_node *of;
	size_t stuck;      /* its replicas that no other node can take */
	size_t outdated;   /* nodes that could take those if they were upgraded */
	size_t unarchived; /* its replicas that have waited for the archive for more than a round */
	size_t unled;      /* its replicas of groups without a leader */
	size_t damaged;    /* the same of groups that have lost rows */
	size_t unhealed;   /* the same of groups that lack a member, or wait for one that is down */
	size_t roomless;   /* the same of groups that would take fewer writes with the new member */
	unsigned lacks;    /* what the other replicas of its groups lack */
};

static void count_lacking(const struct autoadmin *a, struct drain_check *check, const struct group_view *g,
                          const struct autoadmin_node *target)
{
	const struct moving *m = moves_of(a, g->p->group);
	bool moves = is_member(g, check->of) && moves_is_of_replica(m);
	struct safety_verdict v = completeness_without(a, g, SAFETY_GOES, check->of,
	                                               moves ? nodes_find(a, m->move.to) : target);
	uint64_t changed_at = MAX(g->p->reconfigure_at, m != NULL ? m->begun_at : 0);

	check->lacks |= v.lacks;
	check->roomless += v.after > SAFETY_NOTHING && v.after < v.before;
	check->unarchived += v.lacks == SAFETY_LACKS_LOG &&
	                     a->now >= MAX(changed_at, a->lease->loaded_at) + COMPLETENESS_ROUND_MS;
}

static void count_stuck(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct drain_check *check = arg;
	uint32_t from = group_view_member(g, check->of);
	const struct autoadmin_node *target = from < g->n ? choose_target(a, g, from) : NULL;

	if (from == g->n && replicas_on(check->of, g->p->group) == NULL)
		return;
	if (from < g->n && target == NULL) {
		check->stuck++;
		for (size_t i = 0; i < a->nodes->n; i++)
			check->outdated += has_place(g, a->nodes->v[i], from);
	}
	check->damaged += group_view_has_lost_rows(g);
	check->unled += g->leader == NULL;
	count_lacking(a, check, g, target);
	for (uint32_t i = 0; i < g->n; i++)
		check->unhealed += g->node[i] == NULL || !node_is_up(g->node[i]);
}

const char *mover_drain_obstacle(struct autoadmin *a, const struct autoadmin_node *n)
{
	struct drain_check check = { .of = n };

	if (!node_is_up(n))
		return "it is down, so it cannot give up its replicas; start it, or if it will not come back, run "
		       "`ddb node remove --lost` for it";
	if (n->sick)
		return "its disk hangs; repair that, or stop the node and run `ddb node remove --lost` for it";
	group_view_each(a, count_stuck, &check);
	if (check.outdated > 0)
		return MOVER_OUTDATED;
	if (check.stuck > 0)
		return "no node that is up can take its replicas; start or add one in its zone, or stop the drain with "
		       "--cancel";
	if (check.damaged > 0)
		return "some of its partitions are damaged on every replica, and cannot move; `ddb status` says what "
		       "to do";
	if (check.unled > 0)
		return "some of its partitions have no leader; see `ddb status`";
	if (check.unhealed > 0)
		return "some of its partitions have a replica on a node that is down or was removed; start that node, "
		       "or replace it";
	if (check.roomless > 0)
		return "the node that is to take its replicas has a full disk, and so has another replica, so writes "
		       "would be rejected after the move; add disk space, or stop the drain with --cancel";
	if (check.unarchived > 0)
		return "the archive has yet to store writes that the new replicas have no log of, and is late; if "
		       "`ddb status` shows that it is stalled, repair it, or drain with --force and risk a gap in it";
	if (check.lacks & (SAFETY_LACKS_CHANGE_LOG | SAFETY_LACKS_SYNC))
		return "other nodes are still copying the change logs of streams; nothing needs to be done";
	if (check.lacks & SAFETY_LACKS_LOG)
		return "the archive stores the last writes in its next round, within 10 s; nothing needs to be done";
	return NULL;
}

bool mover_can_drain(struct autoadmin *a, const struct autoadmin_node *n, bool *outdated)
{
	struct drain_check check = { .of = n };

	recount_load(a);
	group_view_each(a, count_stuck, &check);
	*outdated = check.outdated > 0;
	return check.stuck == 0;
}

size_t mover_count_replicas(struct autoadmin *a, const struct autoadmin_node *n)
{
	recount_load(a);
	return n->load.replicas > n->nreports ? n->load.replicas : n->nreports;
}
