#include "anti_entropy.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"

#define COMPARE_MS 1000
#define ANSWER_MS 2000

struct anti_entropy {
	struct memds *m;
	struct daemon *d;
	char *own;
	struct daemon_links others;
	bool has_met; /* another one; the first of a cluster to start is not cut off */
	size_t turns; /* comparisons that were due; the peers take turns */
	uv_timer_t timer;
	struct net_peer *asked; /* the peer of the comparison under way; NULL: none */
	struct map_diff *diff;  /* the differences found so far; NULL while we wait for map_top */
};

static void abandon_comparison(struct anti_entropy *a)
{
	map_diff_free(a->diff);
	a->diff = NULL;
	a->asked = NULL;
}

static void on_differ(void *arg, enum net_outcome outcome, unsigned type, struct bytes body);

static void continue_comparison(struct anti_entropy *a)
{
	struct msg_map_compare q;
	struct buf *b;
	size_t n;

	if (!map_diff_ask(a->diff, &q)) {
		n = map_diff_end(a->diff);
		a->diff = NULL;
		a->asked = NULL;
		metrics_add(&a->m->learned, n);
		if (n > 0)
			log_info("%zu entries of the map came from another ddb-memds", n);
		return;
	}
	b = net_request(a->asked, MSG_map_compare, clock_ms() + ANSWER_MS, on_differ, a);
	if (b == NULL) {
		abandon_comparison(a);
		return;
	}
	msg_put_map_compare(b, &q, MSG_VERSION);
	net_repeatable(a->asked);
	net_requested(a->asked);
}

static void on_differ(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct anti_entropy *a = arg;
	struct msg_map_differ d;

	if (outcome == NET_ANSWERED && type == MSG_map_differ && msg_get_map_differ(body, &d, MSG_VERSION) &&
	    map_diff_take(a->diff, &d))
		continue_comparison(a);
	else
		abandon_comparison(a);
}

/* A ddb-memds of an earlier version answers with a map_page. */
static void on_top(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct anti_entropy *a = arg;
	struct msg_map_top top;

	if (outcome == NET_ANSWERED && type == MSG_map_top && msg_get_map_top(body, &top, MSG_VERSION))
		a->diff = map_diff_new(a->m->map, &top);
	if (a->diff != NULL)
		continue_comparison(a);
	else
		a->asked = NULL;
}

static void judge_links(struct anti_entropy *a)
{
	bool cut_off = a->others.n > 0 && a->has_met;

	for (size_t i = 0; i < a->others.n; i++)
		cut_off &= !net_is_up(a->others.v[i]->peer);
	map_set_cut_off(a->m->map, cut_off);
}

static void on_link(void *link, bool up)
{
	struct anti_entropy *a = ((struct daemon_link *)link)->all->arg;

	a->has_met |= up;
	judge_links(a);
}

static void on_tick(uv_timer_t *t)
{
	struct anti_entropy *a = t->data;
	struct net_peer *p;
	struct buf *b;

	judge_links(a);
	if (a->others.n == 0 || a->asked != NULL || !map_state(a->m->map).complete)
		return;
	p = a->others.v[a->turns++ % a->others.n]->peer;
	if (!net_is_up(p) || net_peer_version(p) < MAP_READ_VERSION)
		return;
	b = net_request(p, MSG_map_read, clock_ms() + ANSWER_MS, on_top, a);
	if (b == NULL)
		return;
	msg_put_map_read(b, &(struct msg_map_read){ MAP_TOP }, MSG_VERSION);
	net_repeatable(p);
	net_requested(p);
	a->asked = p;
}

/* A comparison with a peer that is hung up on ends as one without an answer. */
static void follow(void *arg)
{
	struct anti_entropy *a = arg;

	daemon_links_set(&a->others, a->d, &daemon_cluster(a->d)->memds, a->own);
}

struct anti_entropy *anti_entropy_start(struct daemon *d, struct memds *m, const char *own)
{
	struct anti_entropy *a = mem_new(sizeof *a);

	*a = (struct anti_entropy){ .m = m, .d = d, .own = mem_str(own) };
	a->others = (struct daemon_links){ .role = NET_MEMDS, .up = on_link, .arg = a };
	follow(a);
	if (a->others.n == 0 && d->cluster.hosts_n == 0) {
		anti_entropy_free(a);
		return NULL;
	}
	daemon_follow(d, follow, a);
	uv_timer_init(&d->loop, &a->timer);
	a->timer.data = a;
	uv_timer_start(&a->timer, on_tick, COMPARE_MS, COMPARE_MS);
	return a;
}

void anti_entropy_stop(struct anti_entropy *a)
{
	if (a == NULL)
		return;
	daemon_links_close(&a->others);
	uv_close((uv_handle_t *)&a->timer, NULL);
}

void anti_entropy_free(struct anti_entropy *a)
{
	if (a == NULL)
		return;
	map_diff_free(a->diff);
	free(a->own);
	free(a);
}
