/*
 * The routers of this host: a lone one that listens by itself, or several to which up_accept passes connections.  Their
 * number changes in steps, each of which follows from the state of the children.
 * See cmd/ddb-up/up/DESIGN, Several routers.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/siblings.h"
#include "up/up.h"

#define LONE 0   /* in place of a router's number */
#define BRIDGE 2 /* the router that serves while the lone one and the first replace each other */
#define STEP_MS 20
#define PORT_RETRY_MS 5000

struct up_routers {
	struct up_child *child[PORT_SHARE_ROUTERS_MAX + 1]; /* by number; NULL: there has been none */
	uv_timer_t step;                                    /* active while the number changes */
	pid_t invited;                                      /* the lone router that was asked for its ports */
	unsigned wanted;                                    /* by the settings, at the last look */
};

/* --- children */

static struct up_child *child_numbered(struct up *u, unsigned number)
{
	char *name = number != LONE ? mem_fmt("router-%u", number) : mem_str("router");
	struct up_child *c = u->router_set->child[number] = up_add_router(u, name);

	/* A lone router gets no new option, because `ddb deploy` may replace it with one of an earlier version. */
	if (number != LONE)
		up_child_bytes(c, "--number", number);
	c->number = number;
	free(name);
	return c;
}

static bool is_kept(const struct up_child *c)
{
	return c != NULL && !c->removed;
}

static bool is_serving(const struct up_child *c)
{
	return is_kept(c) && c->ready;
}

/* Returns whether it has ended. */
static bool dismiss(struct up_child *c)
{
	if (is_kept(c))
		up_child_retire(c);
	return c == NULL || c->pid == 0;
}

/* As one that shares the ports. */
static void employ(struct up *u, unsigned number)
{
	struct up_child *c = u->router_set->child[number];

	if (c != NULL && (!c->removed || c->pid > 0))
		return;
	if (c == NULL)
		c = child_numbered(u, number);
	c->number = MAX(number, 1);
	c->removed = false;
	up_child_start(c);
}

/* --- steps */

static void on_routers_step(uv_timer_t *t);

/* Returns whether the supervisor has the ports.  A router of an earlier version gives them up only by ending. */
static bool take_ports(struct up *u)
{
	struct up_routers *s = u->router_set;
	struct up_child *lone = s->child[LONE];

	if (lone != NULL && lone->pid > 0 && lone->number == 0) {
		if (!is_serving(lone) || !is_serving(s->child[BRIDGE]))
			return false;
		lone->number = 1;
		s->invited = lone->pid;
		if (!up_accept_invite(u->accept, lone))
			dismiss(lone);
	}
	if (lone != NULL && lone->pid > 0 && lone->pid == s->invited)
		return up_accept_listens(u->accept);
	if (lone != NULL)
		lone->number = 1;
	if (up_accept_listen(u) == 0)
		return true;
	uv_timer_start(&s->step, on_routers_step, PORT_RETRY_MS, STEP_MS);
	return false;
}

/* Only the lone router is left.  One of an earlier version listens only after a restart. */
static bool give_ports(struct up *u)
{
	struct up_child *lone = u->router_set->child[LONE];

	if (up_accept_holds_connections(u->accept))
		return false;
	if (lone->number > 0 && !up_accept_release(u->accept, lone))
		up_child_signal(lone, SIGTERM);
	up_accept_end(u->accept);
	lone->number = 0;
	return true;
}

/* The lone router and the first have the same address for tools, so they cannot overlap. */
static bool replace_first(struct up *u)
{
	struct up_child **child = u->router_set->child;
	unsigned to = u->routers > 1 ? 1 : LONE, from = u->routers > 1 ? LONE : 1;

	if (to == LONE && is_kept(child[LONE]) && child[LONE]->number == 0)
		return true; /* the change was taken back early */
	if (!take_ports(u) || (is_kept(child[from]) && !is_serving(child[BRIDGE])) || !dismiss(child[from]))
		return false;
	employ(u, to);
	return is_serving(child[to]);
}

static void on_routers_step(uv_timer_t *t)
{
	struct up *u = t->data;
	struct up_routers *s = u->router_set;
	bool done = !u->stopping && replace_first(u);
	uint64_t last = done ? u->routers : MAX(u->routers, BRIDGE);

	for (unsigned k = 2; k <= PORT_SHARE_ROUTERS_MAX && !u->stopping; k++) {
		if (k <= last)
			employ(u, k);
		done &= k <= last ? is_kept(s->child[k]) : dismiss(s->child[k]);
	}
	if (u->stopping || (done && (u->routers > 1 || give_ports(u))))
		uv_timer_stop(t);
}

/* --- their number */

/* Tools must reach every router.  In a cluster file that was written by hand, each needs a line for that. */
static unsigned count_addresses(const struct up *u, unsigned most)
{
	unsigned n = 1;

	for (char *addr; n < most && (addr = siblings_addr(u->home, &u->cluster, SIBLINGS_ROUTERS, n + 1)) != NULL; n++)
		free(addr);
	return n;
}

static bool lacks_level(const struct up *u)
{
	return u->cluster.hosts_n > 0 && u->cluster.level < FORMAT_LEVEL_SIBLINGS;
}

static unsigned allowed_routers(struct up *u, unsigned wanted)
{
	unsigned now = (unsigned)u->routers;
	bool is_new = wanted != u->router_set->wanted;

	u->router_set->wanted = wanted;
	if (wanted <= now)
		return wanted;
	if (u->cluster.hosts_n == 0)
		return is_new ? count_addresses(u, wanted) : now; /* it may look up names */
	return lacks_level(u) ? now : wanted; /* resize.c has the level raised, or says why it waits */
}

static bool note_routers(const struct up *u, unsigned n)
{
	return u->cluster.hosts_n > 0 || siblings_note(u->home, SIBLINGS_ROUTERS, n) == 0;
}

void up_routers_follow(struct up *u, unsigned wanted)
{
	unsigned n = u->router ? allowed_routers(u, wanted) : (unsigned)u->routers;

	if (n == u->routers)
		return;
	if ((u->accept == NULL && up_accept_open(u) != 0) || !note_routers(u, n)) {
		u->router_set->wanted = 0;
		return;
	}
	log_info("this host runs %u router%s from now on", n, n == 1 ? "" : "s");
	u->routers = n;
	uv_timer_start(&u->router_set->step, on_routers_step, 0, STEP_MS);
}

bool up_routers_are_settled(const struct up *u)
{
	return !uv_is_active((const uv_handle_t *)&u->router_set->step);
}

/* --- the start and the end */

void up_routers_add(struct up *u, unsigned wanted)
{
	u->router_set = mem_new(sizeof *u->router_set);
	uv_timer_init(&u->loop, &u->router_set->step);
	u->router_set->step.data = u;
	if (u->taken == NULL)
		u->routers = allowed_routers(u, wanted);
	for (unsigned number = 1; u->router && number <= u->routers; number++)
		child_numbered(u, u->routers > 1 ? number : LONE);
}

int up_routers_begin(struct up *u)
{
	int code = u->routers > 1 ? up_accept_open(u) : 0;

	if (u->taken != NULL)
		return code;
	if (u->cluster.hosts_n == 0 && u->routers < u->router_set->wanted &&
	    !settings_is_auto(settings_state_text(&u->settings, SETTING_ROUTERS))) {
		log_err("--routers %u: %s/cluster has too few routers on this host; give each a line "
		        "\"router tls:HOST:PORT\" in the cluster file of every host",
		        u->router_set->wanted, u->home);
		return DDB_EXIT_USAGE;
	}
	if (code == 0 && u->routers > 1)
		code = up_accept_listen(u);
	return code == 0 && !note_routers(u, (unsigned)u->routers) ? DDB_EXIT_IO : code;
}

void up_routers_end(struct up *u)
{
	up_accept_free(u->accept);
	u->accept = NULL;
	free(u->router_set);
	u->router_set = NULL;
	note_routers(u, 1);
}
