/*
 * leadership: the one rule for who should lead.  Source: cmd/ddb-node/replica/leadership/DESIGN.
 *
 * The other modules only say what is wrong with a member.  This file ranks the members by that, and leadership_yield is
 * the only function that gives up a leadership unasked.
 */
#include <sys/param.h>

#include "data/by_id.h"
#include "replica/replica_impl.h"

#define REPORT_BYTES_MAX 4096u /* about 300 groups; if more are unfit, the node reports that all are */
#define UNANSWERED_MAX 2       /* heartbeats; a member that has missed more may be down */

/* --- how unfit a member is ---------------------------------------------------------------------------------------- */

static enum msg_unfitness of_own_node(const struct node *n)
{
	if (replica_is_stopping(n))
		return MSG_UNFIT_UNABLE;
	if (hung_disk_hangs(n, n->self))
		return MSG_UNFIT_HUNG_DISK;
	if (skew_is_far(n, n->self))
		return MSG_UNFIT_WRONG_CLOCK;
	return replica_disk_slow(n) ? MSG_UNFIT_SLOW_DISK : MSG_FIT;
}

/* A hole that no member can fill is the same for all of them. */
static enum msg_unfitness of_own_replica(const struct group *g)
{
	if (!group_has_rows(g))
		return MSG_UNFIT_UNABLE;
	return g->repair != NULL && repair_state(g) != MSG_DAMAGE_LOST ? MSG_UNFIT_DAMAGED : MSG_FIT;
}

/* A peer before protocol version 11 reports nothing, so what we can see ourselves counts, too. */
static enum msg_unfitness of_peer(const struct node *n, const struct group *g, uint32_t replica)
{
	const struct heartbeat_peer *p = heartbeat_peer(n, replica);
	enum msg_unfitness worst = skew_is_far(n, replica) ? MSG_UNFIT_WRONG_CLOCK : MSG_FIT;
	struct msg_unfit m;

	if (p == NULL || log_replica_named(g, replica))
		return MSG_UNFIT_UNABLE;
	for (struct bytes rest = buf_view(&p->unfit), part; msg_list_next(&rest, &part);)
		if (msg_get_unfit(part, &m, MSG_VERSION) && (m.group == 0 || m.group == g->id))
			worst = MAX(worst, MIN(m.unfitness, MSG_UNFIT_UNABLE));
	return hung_disk_hangs(n, replica) ? MAX(worst, MSG_UNFIT_HUNG_DISK) : worst;
}

enum msg_unfitness leadership_unfitness(const struct node *n, const struct group *g, uint32_t replica)
{
	enum msg_unfitness u = replica == n->self ? MAX(of_own_node(n), of_own_replica(g)) : of_peer(n, g, replica);

	return space_is_exhausted(n, g, replica) ? MAX(u, MSG_UNFIT_NO_ROOM) : u;
}

/* --- the rule ----------------------------------------------------------------------------------------------------- */

/*
 * The rank of a member as a successor; the lowest is the best.  A fit member that only lacks entries which are on their
 * way to it comes directly after those that are up to date.  Under load one of two followers is usually in that
 * position, and must not lose to an unfit one.
 */
static unsigned rank_of(const struct node *n, const struct group *g, const struct px_progress *p)
{
	const struct heartbeat_peer *peer = heartbeat_peer(n, p->replica); /* NULL: it is our own replica */
	enum msg_unfitness u = leadership_unfitness(n, g, p->replica);
	bool lags = p->match < g->px.committed;

	if (peer == NULL || peer->unanswered > UNANSWERED_MAX || p->snapshot || p->probing || !p->covers ||
	    (lags && (u != MSG_FIT || p->match + PX_WINDOW < g->px.committed)))
		return 2 * MSG_UNFIT_UNABLE;
	return 2 * u + lags;
}

/* Each group begins its search at another member, so that equally fit members share the leaderships. */
bool leadership_yield(struct node *n, struct group *g, enum msg_unfitness why)
{
	unsigned best = 2 * why;
	uint32_t successor = 0;

	if (!group_leads(g) || g->px.draining)
		return false;
	for (uint32_t i = 0; i < g->px.npeers; i++) {
		const struct px_progress *p = &g->px.peer[(i + by_id_hash(g->id)) % g->px.npeers];
		unsigned rank = rank_of(n, g, p);

		if (rank < best) {
			best = rank;
			successor = p->replica;
		}
	}
	if (successor != 0)
		group_hand_over(n, g, successor);
	return successor != 0;
}

/* A silent target is accepted: autoadmin reaches it, so only our own link to it may be broken. */
bool leadership_transfer(struct node *n, struct group *g, uint32_t target)
{
	if (target != 0 && leadership_unfitness(n, g, target) > leadership_unfitness(n, g, n->self))
		return false;
	group_hand_over(n, g, target);
	return true;
}

/* --- ticks -------------------------------------------------------------------------------------------------------- */

/* A replica without rows or with a repair is always awake.  The configuration already names the log replicas. */
static void update_report(struct node *n)
{
	struct buf *report = &n->leadership.report;
	struct msg_unfit all = { 0, (uint8_t)n->leadership.of_node };

	buf_clear(report);
	for (const struct group *g = NULL; (g = awake_next(n, g)) != NULL;) {
		struct msg_unfit one = { g->id, (uint8_t)of_own_replica(g) };

		if (one.unfitness <= all.unfitness || log_replica_is(n, g))
			continue;
		if (report->n < REPORT_BYTES_MAX)
			MSG_LIST_PUT(report, unfit, &one, MSG_VERSION);
		else
			all.unfitness = one.unfitness;
	}
	if (all.unfitness != MSG_FIT)
		MSG_LIST_PUT(report, unfit, &all, MSG_VERSION);
}

/* A change does not wait for the next round, because the leases of a node whose log hangs are about to expire. */
void leadership_tick(struct node *n)
{
	struct leadership *l = &n->leadership;
	enum msg_unfitness u = of_own_node(n);

	if (u == l->of_node && n->now < l->round_at)
		return;
	l->of_node = u;
	l->round_at = n->now + n->opt.heartbeat_us;
	update_report(n);
	for (struct group *g = u != MSG_FIT || replica_disk_full(n) ? n->groups : NULL; g != NULL; g = g->hh.next)
		if (group_leads(g))
			leadership_yield(n, g, space_needs_other_leader(n, g) ? MAX(u, MSG_UNFIT_NO_ROOM) : u);
}
