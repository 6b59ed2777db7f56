#include "balance/drain_check.h"

#include <sys/param.h>

#include "balance/completeness.h"
#include "balance/move_target.h"
#include "balance/mover.h"
#include "balance/moves.h"
#include "catalogue/lease.h"
#include "nodes/nodes.h"

struct drain_check {
	const struct autoadmin_node *of;
	size_t stuck;      /* its replicas that no other node can take */
	size_t outdated;   /* nodes that could take those if they were upgraded */
	size_t unarchived; /* its replicas that have waited for the archive for more than a round */
	size_t unled;      /* its replicas of groups without a leader */
	size_t damaged;    /* the same of groups that have lost rows, and need these replicas */
	size_t unhealed;   /* the same of groups that lack a member, or wait for one that is down */
	size_t roomless;   /* the same of groups that would take fewer writes with the new member */
	size_t stalled;    /* the same of groups in which a copy has stalled */
	unsigned lacks;    /* what the other replicas of its groups lack */
};

static void count_lacking(const struct autoadmin *a, struct drain_check *check, const struct group_view *g,
                          const struct autoadmin_node *target)
{
	const struct moving *m = moves_of(a, g->p->group);
	const struct autoadmin_node *to = group_view_has_member(g, check->of) && moves_is_of_replica(m)
	                                          ? nodes_find(a, m->move.to)
	                                          : target;
	const struct replica_report *joiner = to != NULL ? replicas_on(to, g->p->group) : NULL;
	struct safety_verdict v = completeness_without(a, g, SAFETY_GOES, check->of, to);
	uint64_t changed_at = MAX(g->p->reconfigure_at, m != NULL ? m->begun_at : 0);

	check->lacks |= v.lacks;
	check->damaged += (v.lacks & SAFETY_LACKS_LOST_ROWS) ||
	                  (joiner != NULL && joiner->role == PX_LOG && joiner->damage == MSG_DAMAGE_LOST);
	check->roomless += v.after > SAFETY_NOTHING && v.after < v.before;
	check->unarchived += v.lacks == SAFETY_LACKS_LOG &&
	                     a->now >= MAX(changed_at, a->lease->loaded_at) + COMPLETENESS_ROUND_MS;
}

static void count_stuck(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct drain_check *check = arg;
	uint32_t from = group_view_member(g, check->of);
	const struct autoadmin_node *target = from < g->n ? move_target_choose(a, g, from) : NULL;

	if (from == g->n && replicas_on(check->of, g->p->group) == NULL)
		return;
	if (from < g->n && target == NULL) {
		check->stuck++;
		for (size_t i = 0; i < a->nodes->n; i++)
			check->outdated += move_target_has_place(g, a->nodes->v[i], from);
	}
	check->unled += g->leader == NULL;
	check->stalled += g->p->progress.has_stalled;
	count_lacking(a, check, g, target);
	for (uint32_t i = 0; i < g->n; i++)
		check->unhealed += g->node[i] == NULL || !node_is_up(g->node[i]);
}

const char *drain_check_obstacle(struct autoadmin *a, const struct autoadmin_node *n)
{
	struct drain_check check = { .of = n };

	if (!node_is_up(n))
		return "it is down, so it cannot give up its replicas; start it, or if it will not come back, run "
		       "`ddb node remove --lost` for it";
	if (n->sick)
		return "its disk hangs; repair that, or stop the node and run `ddb node remove --lost` for it";
	group_view_each(a, count_stuck, &check);
	if (check.outdated > 0)
		return DRAIN_CHECK_OUTDATED;
	if (check.stuck > 0)
		return "no node that is up can take its replicas; start or add one in its zone, or stop the drain with "
		       "--cancel";
	if (check.damaged > 0)
		return "some of its partitions have lost items, and need its replica until these are rescued; `ddb "
		       "status` says what to do";
	if (check.unled > 0)
		return "some of its partitions have no leader; see `ddb status`";
	if (check.unhealed > 0)
		return "some of its partitions have a replica on a node that is down or was removed; start that node, "
		       "or replace it";
	if (check.roomless > 0)
		return "the node that is to take its replicas has a full disk, and so has another replica, so writes "
		       "would be rejected after the move; add disk space, or stop the drain with --cancel";
	if (check.stalled > 0)
		return "the copy of one of its partitions has stalled; `ddb status` says what that is waiting for";
	if (check.unarchived > 0)
		return "the archive has yet to store writes that the new replicas have no log of, and is late; if "
		       "`ddb status` shows that it is stalled, repair it, or drain with --force and risk a gap in it";
	if (check.lacks & (SAFETY_LACKS_CHANGE_LOG | SAFETY_LACKS_SYNC))
		return "other nodes are still copying the change logs of streams; nothing needs to be done";
	if (check.lacks & SAFETY_LACKS_LOG)
		return "the archive stores the last writes in its next round, within 10 s; nothing needs to be done";
	return NULL;
}

bool drain_check_is_possible(struct autoadmin *a, const struct autoadmin_node *n, bool *outdated)
{
	struct drain_check check = { .of = n };

	mover_recount_load(a);
	group_view_each(a, count_stuck, &check);
	*outdated = check.outdated > 0;
	return check.stuck == 0;
}
