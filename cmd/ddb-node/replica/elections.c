/*
 * elections: in which order a node's groups campaign, and how many at a time.
 * Source: cmd/ddb-node/paxos/DESIGN, Many elections.
 *
 * px says when a group is due.  The group then sleeps in a queue, and the end of one campaign begins the next.
 */
#include <sys/param.h>

#include "data/by_id.h"
#include "data/catalogue.h"
#include "replica/replica_impl.h"

#define USED_LEASES 3     /* a group is in use for so long after a request; that is longer than a failover */
#define RECOVERY_LEASES 2 /* a new leader that takes longer waits for a snapshot, and makes room for others */

void elections_init(struct node *n)
{
	for (enum election_place p = 0; p < ELECTION_PLACES; p++)
		TAILQ_INIT(&n->elections.list[p]);
}

static bool is_queue(enum election_place p)
{
	return p >= ELECTION_URGENT;
}

bool elections_is_queued(const struct group *g)
{
	return is_queue(g->election.place);
}

static void move_to(struct node *n, struct group *g, enum election_place to)
{
	struct elections *e = &n->elections;
	enum election_place from = g->election.place;

	if (from != ELECTION_NONE)
		TAILQ_REMOVE(&e->list[from], g, election.next);
	if (to != ELECTION_NONE)
		TAILQ_INSERT_TAIL(&e->list[to], g, election.next);
	e->running = e->running + (to == ELECTION_RUNNING) - (from == ELECTION_RUNNING);
	e->queued = e->queued + is_queue(to) - is_queue(from);
	e->insisting -= g->election.insists;
	g->election.insists = from == ELECTION_URGENT && to == ELECTION_RUNNING && g->election.failed;
	e->insisting += g->election.insists;
	g->election.place = to;
	g->election.since = n->now;
}

void elections_forget(struct node *n, struct group *g)
{
	move_to(n, g, ELECTION_NONE);
}

/* --- which queue -------------------------------------------------------------------------------------------------- */

static bool wants_to_campaign(const struct node *n, struct group *g)
{
	g->px.defer_us = hung_disk_defer_us(n);
	return group_may_lead(g) && px_is_due(&g->px, n->now);
}

static bool is_in_use(const struct node *n, const struct group *g)
{
	return g->id == CATALOGUE_GROUP ||
	       (g->election.used_at != 0 && n->now < g->election.used_at + USED_LEASES * n->opt.lease_us);
}

static enum election_place queue_for(const struct node *n, const struct group *g)
{
	if (is_in_use(n, g) || replica_count(n) <= n->opt.campaigns_max)
		return ELECTION_URGENT;
	if (g->election.failed)
		return ELECTION_AGAIN;
	if (g->election.heir == n->self)
		return ELECTION_FIRST;
	return px_other(&g->px, g->election.heir, by_id_hash(g->id)) == n->self ? ELECTION_SECOND : ELECTION_THIRD;
}

static void end_campaign(struct node *n, struct group *g)
{
	bool won = g->px.state == PX_LEADER;

	if (g->election.failed)
		n->elections.put_off_at[ELECTION_AGAIN] = won ? 0 : n->now;
	g->election.failed = !won;
	move_to(n, g, ELECTION_NONE);
}

/* If a member that comes before us has campaigned, it is working through its own queue. */
static void leave_queue(struct node *n, struct group *g)
{
	enum election_place p = g->election.place;

	if (p == ELECTION_THIRD || (p == ELECTION_SECOND && px_heir(&g->px) == g->election.heir))
		n->elections.put_off_at[p] = n->now;
	move_to(n, g, ELECTION_NONE);
}

static bool is_campaigning(const struct node *n, const struct px *px)
{
	if (px->state != PX_LEADER)
		return px->state != PX_FOLLOWER;
	return !px->ready && n->now < px->since + RECOVERY_LEASES * n->opt.lease_us + px_slack_us(px, n->now);
}

void elections_moved(struct node *n, struct group *g)
{
	bool due = wants_to_campaign(n, g);

	if (g->election.place == ELECTION_RUNNING && !is_campaigning(n, &g->px))
		end_campaign(n, g);
	if (elections_is_queued(g) && (!due || px_heir(&g->px) != g->election.heir))
		leave_queue(n, g);
	if (due && !elections_is_queued(g)) {
		g->election.heir = px_heir(&g->px);
		move_to(n, g, queue_for(n, g));
	}
}

void elections_watch(struct node *n, struct group *g)
{
	if (g->election.place == ELECTION_NONE && g->px.state == PX_FOLLOWER && is_in_use(n, g))
		move_to(n, g, ELECTION_WATCHED);
}

void elections_want(struct node *n, uint64_t group)
{
	struct group *g = replica_find(n, group);

	if (!group_is_ready(g) || !px_wants_tick(&g->px, n->now))
		return;
	g->election.used_at = n->now;
	elections_moved(n, g);
	elections_watch(n, g);
	if (!elections_is_queued(g))
		return;
	TAILQ_REMOVE(&n->elections.list[g->election.place], g, election.next);
	TAILQ_INSERT_HEAD(&n->elections.list[ELECTION_URGENT], g, election.next);
	g->election.place = ELECTION_URGENT;
}

/* --- campaigns ---------------------------------------------------------------------------------------------------- */

/* A candidate whose log hangs cannot win, but its promise to itself would depose the next leader. */
static bool may_campaign(const struct node *n)
{
	return n->stopping == 0 && n->hung_disk.overdue_since == 0;
}

static void tick_px(struct node *n, struct group *g, bool held)
{
	g->px.held = held;
	px_tick(&g->px, n->now, n->env.random(n->env.ctx), &n->actions);
	g->px.held = true;
	group_act(n, g, NULL);
	elections_moved(n, g);
}

void elections_tick_group(struct node *n, struct group *g)
{
	if (!px_wants_tick(&g->px, n->now))
		g->election.failed = false;
	else if (g->px.state != PX_FOLLOWER || (may_campaign(n) && !elections_is_queued(g)))
		tick_px(n, g, true);
}

/* These groups do not wait for a round over all that are awake. */
void elections_tick(struct node *n)
{
	struct group *g, *next;

	for (g = TAILQ_FIRST(&n->elections.list[ELECTION_RUNNING]); g != NULL; g = next) {
		next = TAILQ_NEXT(g, election.next);
		tick_px(n, g, true);
	}
	for (g = TAILQ_FIRST(&n->elections.list[ELECTION_WATCHED]); g != NULL; g = next) {
		next = TAILQ_NEXT(g, election.next);
		if (is_in_use(n, g) && px_wants_tick(&g->px, n->now))
			elections_moved(n, g);
		else
			move_to(n, g, ELECTION_NONE);
	}
}

/* Groups without a quorum must leave room for the others, and idle groups for those in use. */
static bool has_its_turn(const struct node *n, const struct group *g)
{
	static const struct {
		unsigned halves;   /* of campaigns_max that may run */
		unsigned timeouts; /* to wait for the other members */
	} rule[ELECTION_PLACES] = {
		[ELECTION_URGENT] = { 4, 0 }, [ELECTION_FIRST] = { 2, 0 }, [ELECTION_SECOND] = { 2, 1 },
		[ELECTION_THIRD] = { 2, 2 },  [ELECTION_AGAIN] = { 1, 1 },
	};
	enum election_place p = g->election.place;
	uint64_t since = MAX(g->election.since, n->elections.put_off_at[p]);
	unsigned running = n->elections.running - (p == ELECTION_URGENT ? 0 : n->elections.insisting);

	return 2 * running < rule[p].halves * n->opt.campaigns_max &&
	       n->now >= since + rule[p].timeouts * (n->opt.election_us + px_slack_us(&g->px, n->now));
}

/* A heartbeat renews leases without visiting the groups, so a group in a queue may have its leader again. */
static void run_queue(struct node *n, enum election_place p)
{
	struct group *g;

	while ((g = TAILQ_FIRST(&n->elections.list[p])) != NULL) {
		if (!wants_to_campaign(n, g)) {
			move_to(n, g, ELECTION_NONE);
			awake_add(n, g);
		} else if (has_its_turn(n, g)) {
			move_to(n, g, ELECTION_RUNNING);
			tick_px(n, g, false);
		} else {
			return;
		}
	}
}

void elections_run(struct node *n)
{
	for (enum election_place p = ELECTION_URGENT; n->elections.queued > 0 && p < ELECTION_PLACES; p++)
		if (may_campaign(n))
			run_queue(n, p);
}
