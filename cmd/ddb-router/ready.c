#include "ready.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "auth/caller/principals.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "net/net_timer.h"
#include "ready_check.h"
#include "ready_node.h"
#include "route/route.h"

#define REPLICAS 3  /* of a partition, each in a different zone */
#define ROUND_MS 50 /* the first pause between the rounds of a check; it doubles */

struct ready {
	struct net_timer timer; /* must be first; set during a check */
	struct router *r;
	struct ready_node node;
	struct ready_check *check; /* NULL: none is under way */
	uint64_t deadline_ms, pause_ms;
	uint32_t catalogue_leader;
	struct http_req **waiting; /* the server limits their number */
	size_t nwaiting, ncovered; /* so many of the first came before the last round */
	bool started, leaving;
	bool has_served;        /* some check has found a leader */
	uint64_t leaderless_ms; /* since when checks have found none; 0: the last one has */
	char *why;              /* the last check's verdict; NULL: ready */
	char *said;             /* the last reason that was logged */
	uint64_t kept_until_ms;
};

static void on_change(void *arg);
static void on_timer(struct net_timer *timer);

struct ready *ready_new(struct router *r, const char *home)
{
	struct ready *y = mem_new(sizeof *y);

	y->r = r;
	y->node = (struct ready_node){ .r = r, .home = home, .changed = on_change, .arg = y };
	return y;
}

void ready_free(struct ready *y)
{
	if (y == NULL)
		return;
	if (y->check != NULL)
		ready_check_close(y->check);
	ready_node_fini(&y->node);
	free(y->waiting);
	free(y->why);
	free(y->said);
	free(y);
}

void ready_started(struct ready *y)
{
	y->started = true;
}

void ready_tick(struct ready *y)
{
	ready_check_note_lost(y->r);
	ready_node_ask(&y->node);
}

/* --- verdicts */

/* Two zones have one replica or two, in tables as in the catalogue.  A read of it shows if one zone is enough. */
static bool may_reach_quorum(const struct ready_check_found *f)
{
	return (f->zones == 2 && f->catalogue && f->hung == 0) || 2 * f->answered > MIN(f->zones, REPLICAS);
}

/* A failover of the catalogue must not take all routers out of a balancer. */
static bool may_be_failover(const struct ready *y)
{
	return y->has_served && clock_ms() < y->leaderless_ms + READY_LEADERLESS_MS &&
	       outcomes_count(&y->r->outcomes, clock_ms()).failing == 0;
}

/* To be freed; NULL: ready. */
static char *judge(const struct ready *y, const struct ready_check_found *f)
{
	if (!f->memds)
		return mem_str("memds does not answer, or does not know all tables yet");
	if (!may_reach_quorum(f))
		return mem_fmt("nodes %sanswer in %zu of %zu zones, which is too few for a quorum",
		               f->hung > 0 ? "whose disks do not hang " : "", f->answered, f->zones);
	if (f->cut_off != 0)
		return mem_fmt("this router cannot reach the node at %s, which leads partitions",
		               route_node(y->r, f->cut_off)->addr);
	if (!f->leader && !may_be_failover(y))
		return mem_str("nodes answer, but no leader does");
	return NULL;
}

static const char *why_router_fails(const struct ready *y)
{
	if (y->why != NULL)
		return y->why;
	if (outcomes_are_bad(outcomes_count(&y->r->outcomes, clock_ms())))
		return "the requests for most tables fail";
	return NULL;
}

static const char *why_not(const struct ready *y, bool with_node)
{
	if (y->leaving)
		return "this router is leaving";
	if (why_router_fails(y) != NULL)
		return why_router_fails(y);
	if (!y->started && principals_state(y->r->principals) == PRINCIPALS_UNLOADED)
		return "users, roles and keys are being read";
	return with_node ? ready_node_why_not(&y->node) : NULL;
}

static void answer(const struct ready *y, struct http_req *http)
{
	const char *why = why_not(y, !bytes_is(http_msg(http)->query, "router"));
	char *text = why != NULL ? mem_fmt("not ready: %s\n", why) : mem_str("ready\n");

	http_answer(http, why != NULL ? 503 : 200, "text/plain", bytes_str(text));
	free(text);
}

static void log_change(struct ready *y)
{
	const char *why = why_router_fails(y) != NULL ? why_router_fails(y) : ready_node_why_not(&y->node);

	if (why != NULL && (y->said == NULL || strcmp(why, y->said) != 0))
		log_warn("not ready: %s", why);
	else if (why == NULL && y->said != NULL)
		log_info("ready again");
	free(y->said);
	y->said = mem_str_or_null(why);
}

/* --- checks */

static void await_next_round(struct ready *y)
{
	y->ncovered = y->nwaiting;
	net_set_timer(y->r->net, &y->timer, MIN(clock_ms() + y->pause_ms, y->deadline_ms), on_timer);
	y->pause_ms *= 2;
	if (!y->node.fit)
		ready_node_ask(&y->node);
}

static void begin_check(struct ready *y)
{
	y->deadline_ms = clock_ms() + READY_WAIT_MS;
	y->pause_ms = ROUND_MS;
	y->check = ready_check_open(y->r, &y->catalogue_leader, y->deadline_ms, on_change, y);
	await_next_round(y);
}

static void give_verdict(struct ready *y)
{
	struct ready_check_found f = ready_check_found(y->check);
	struct http_req **waiting = y->waiting;
	size_t n = y->nwaiting, covered;

	net_unset_timer(y->r->net, &y->timer);
	ready_check_close(y->check);
	y->check = NULL;
	y->has_served |= f.leader;
	if (f.leader || y->leaderless_ms == 0)
		y->leaderless_ms = f.leader ? 0 : clock_ms();
	free(y->why);
	y->why = judge(y, &f);
	log_change(y);
	if (y->why == NULL && ready_node_why_not(&y->node) == NULL)
		y->kept_until_ms = clock_ms() + READY_KEPT_MS;
	covered = clock_ms() < y->kept_until_ms ? n : y->ncovered;
	y->waiting = NULL; /* answering may start the connection's next request, and so re-enter ready_answer */
	y->nwaiting = 0;
	for (size_t i = 0; i < n; i++)
		if (i < covered)
			answer(y, waiting[i]);
		else
			ready_answer(y, waiting[i], y->leaving);
	free(waiting);
}

/* A node that hangs does not delay the verdict if the others are enough. */
static void on_change(void *arg)
{
	struct ready *y = arg;
	struct ready_check_found f;

	if (y->check == NULL)
		return;
	f = ready_check_found(y->check);
	if (f.memds && may_reach_quorum(&f) && f.leader && f.cut_off == 0 && !f.in_doubt &&
	    ready_node_why_not(&y->node) == NULL)
		give_verdict(y);
}

static void on_timer(struct net_timer *timer)
{
	struct ready *y = (struct ready *)timer;

	if (clock_ms() >= y->deadline_ms) {
		give_verdict(y);
		return;
	}
	ready_check_round(y->check);
	await_next_round(y);
}

void ready_answer(struct ready *y, struct http_req *http, bool leaving)
{
	y->leaving = leaving;
	if (leaving || clock_ms() < y->kept_until_ms) {
		answer(y, http);
		return;
	}
	MEM_PUSH(y->waiting, y->nwaiting, http);
	if (y->check == NULL)
		begin_check(y);
}
