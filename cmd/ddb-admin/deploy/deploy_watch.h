/*
 * deploy_watch: judges a replaced process by what clients see: failures and latency at the routers, and the results of
 * this home's canaries.
 * A watch has two halves.  In the first, connections are made and caches warm up, so only failures and wrong answers
 * count.  In the second, latency must stay near the baseline and canaries must not fail.  A bad second half is repeated
 * once, because other load on the machine may have caused it.
 */
#ifndef ADMIN_DEPLOY_DEPLOY_WATCH_H
#define ADMIN_DEPLOY_DEPLOY_WATCH_H

#include "calls/rpc.h"
#include "health/latency.h"
#include "home/cluster.h"

struct deploy_watch;

struct deploy_watch *deploy_watch_open(const char *home, const struct cluster *c, struct rpc *l, uint64_t ms);
void deploy_watch_close(struct deploy_watch *w); /* NULL is harmless */

/* Measure the baseline, for half the time of a watch.  Free *out with latency_fini. */
void deploy_watch_before(const struct deploy_watch *w, struct latency *out);

/* A process is about to end, and is then watched for so long.  Wrong answers count from now on. */
void deploy_watch_step(struct deploy_watch *w, uint64_t ms);
/*
 * Returns true when the time is over, or false after logging what is wrong.  before is the baseline.  lives tells
 * whether the process still runs, and logs if it does not.
 */
bool deploy_watch_run(struct deploy_watch *w, const char *process, const struct latency *before,
                      bool (*lives)(void *arg), void *arg);

#endif
