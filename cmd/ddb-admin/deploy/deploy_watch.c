#include "deploy/deploy_watch.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "home/canaries.h"
#include "calls/rpc_fanout.h"

#define LOOK_MS 1000
#define FAILED_MIN 3      /* requests; fewer failures prove nothing */
#define CANARY_SHARE 0.01 /* this share of a canary's requests may fail, because it sends few */

struct deploy_watch {
	const char *home;
	const struct cluster *cluster;
	struct rpc *rpc;
	uint64_t ms;
	struct canaries step; /* the canaries' counts when the step began */
};

struct deploy_watch *deploy_watch_open(const char *home, const struct cluster *c, struct rpc *l, uint64_t ms)
{
	struct deploy_watch *w = mem_new(sizeof *w);

	w->home = home;
	w->cluster = c;
	w->rpc = l;
	w->ms = ms;
	return w;
}

void deploy_watch_close(struct deploy_watch *w)
{
	if (w == NULL)
		return;
	canaries_fini(&w->step);
	free(w);
}

/* --- snapshots */

static void read_canaries(const struct deploy_watch *w, struct canaries *out)
{
	canaries_read(w->home, clock_wall_us() / 1000000, out);
}

static struct canaries_one canaries_increase(const struct deploy_watch *w, const struct canaries *then)
{
	struct canaries now;
	struct canaries_one gain;

	read_canaries(w, &now);
	gain = canaries_since(then, &now);
	canaries_fini(&now);
	return gain;
}

static struct latency_snapshot *ask_routers(const struct deploy_watch *w)
{
	struct latency_snapshot *l = latency_snapshot_new();
	size_t n;
	struct rpc_fanout *asks = rpc_fanout_routers(w->home, w->cluster, MSG_metrics, &n);
	struct msg_process_state m;

	rpc_fanout_all(w->home, w->cluster, asks, n, LOOK_MS);
	for (size_t i = 0; i < n; i++)
		if (rpc_fanout_state(&asks[i], &m))
			latency_snapshot_add(l, asks[i].name, &m);
	rpc_fanout_free(asks, n);
	return l;
}

static void latency_since(const struct deploy_watch *w, const struct latency_snapshot *then, struct latency *out)
{
	struct latency_snapshot *now = ask_routers(w);

	latency_between(then, now, out);
	latency_snapshot_free(now);
}

/* --- the baseline */

void deploy_watch_before(const struct deploy_watch *w, struct latency *out)
{
	struct latency_snapshot *then;

	*out = (struct latency){ .n = 0 };
	if (w->ms == 0)
		return;
	then = ask_routers(w);
	rpc_rest(w->rpc, w->ms / 2);
	latency_since(w, then, out);
	latency_snapshot_free(then);
}

void deploy_watch_step(struct deploy_watch *w, uint64_t ms)
{
	w->ms = ms;
	canaries_fini(&w->step);
	read_canaries(w, &w->step);
}

/* --- watching a replaced process */

struct watching {
	struct deploy_watch *w;
	const char *process;
	const struct latency *before;
	bool (*lives)(void *arg);
	void *arg;
	struct latency_snapshot *begin;
};

/* Too many is more than one in a thousand, and more than twice the baseline's share. */
static bool too_many_fail(const struct watching *g, const struct latency *s)
{
	double usual = g->before->requests > 0 ? g->before->failed / g->before->requests : 0;

	return s->failed >= FAILED_MIN && s->failed * 1000 > s->requests && s->failed > 2 * usual * s->requests;
}

static bool is_healthy(struct watching *g)
{
	struct canaries_one seen = canaries_increase(g->w, &g->w->step);
	struct latency s;
	bool good = false;

	latency_since(g->w, g->begin, &s);
	if (!g->lives(g->arg))
		;
	else if (seen.wrong > 0)
		log_err("%s: canaries got %llu incorrect responses since it started: %s", g->process,
		        (unsigned long long)seen.wrong, seen.why);
	else if (too_many_fail(g, &s))
		log_err("%s: of %.0f requests since it restarted, %.0f failed", g->process, s.requests, s.failed);
	else
		good = true;
	latency_fini(&s);
	return good;
}

static bool stays_healthy(struct watching *g, uint64_t ms)
{
	struct wait w = wait_begin(ms, WAIT_EVERY(LOOK_MS));

	while (is_healthy(g))
		if (!rpc_retry(g->w->rpc, &w))
			return true;
	return false;
}

static void print_result(const struct watching *g, enum latency_verdict v, const struct latency *s, struct bytes why)
{
	struct buf line = { 0 };

	buf_fmt(&line, "%s: %.0f requests, %.0f failed; ", g->process, s->requests, s->failed);
	if (v == LATENCY_UNKNOWN)
		buf_str(&line, "too few requests of each kind to compare latency before and after");
	else
		buf_bytes(&line, why);
	buf_str(&line, "\n");
	out_finish(&line);
}

/* SUSPECT: latency has regressed, or canaries fail; `why` then has a line about it. */
enum half { HALF_GOOD, HALF_SUSPECT, HALF_BAD };

static enum half second_half(struct watching *g, struct buf *why)
{
	struct latency_snapshot *then = ask_routers(g->w);
	struct canaries canaries;
	struct canaries_one seen;
	enum half half = HALF_BAD;
	enum latency_verdict v;
	struct latency s;

	read_canaries(g->w, &canaries);
	if (stays_healthy(g, g->w->ms - g->w->ms / 2)) {
		latency_since(g->w, then, &s);
		seen = canaries_increase(g->w, &canaries);
		buf_clear(why);
		v = latency_compare(g->before, &s, why);
		half = v == LATENCY_SLOWER ? HALF_SUSPECT : HALF_GOOD;
		if (seen.failed >= FAILED_MIN && (double)seen.failed > CANARY_SHARE * (double)seen.sent) {
			half = HALF_SUSPECT;
			buf_clear(why);
			buf_fmt(why, "%llu of %llu requests of canaries failed: %s", (unsigned long long)seen.failed,
			        (unsigned long long)seen.sent, seen.why);
		}
		if (half == HALF_GOOD)
			print_result(g, v, &s, buf_view(why));
		latency_fini(&s);
	}
	canaries_fini(&canaries);
	latency_snapshot_free(then);
	return half;
}

bool deploy_watch_run(struct deploy_watch *w, const char *process, const struct latency *before,
                      bool (*lives)(void *arg), void *arg)
{
	struct watching g = {
		.w = w,
		.process = process,
		.before = before,
		.lives = lives,
		.arg = arg,
		.begin = ask_routers(w),
	};
	enum half half = stays_healthy(&g, w->ms / 2) ? HALF_GOOD : HALF_BAD;
	struct buf why = { 0 };

	if (half == HALF_GOOD && w->ms > 0)
		half = second_half(&g, &why);
	if (half == HALF_SUSPECT)
		half = second_half(&g, &why);
	if (half == HALF_SUSPECT)
		log_err("%s: since its start %.*s", process, BYTES_ARG(why));
	latency_snapshot_free(g.begin);
	buf_fini(&why);
	return half == HALF_GOOD;
}
