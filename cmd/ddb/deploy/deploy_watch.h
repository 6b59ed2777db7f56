/*
 * deploy_watch: do clients notice that a process runs another program?  It asks the routers for failed requests and for
 * how long the others take, and the canaries of the home for what they have seen.
 * A watch has two halves.  In the first one connections are made and caches filled, so only failures and wrong answers
 * count.  In the second one requests must not take much longer than before the deployment, nor may canaries fail.  If
 * they do, another half must show the same: somebody else may use the machine for a moment.
 */
#ifndef DDB_DEPLOY_DEPLOY_WATCH_H
#define DDB_DEPLOY_DEPLOY_WATCH_H

#include "admin/latency.h"
#include "cluster/cluster.h"
#include "cluster/rpc.h"

struct deploy_watch;

struct deploy_watch *deploy_watch_open(const char *home, const struct cluster *c, struct rpc *l, uint64_t ms);
void deploy_watch_close(struct deploy_watch *w); /* NULL is harmless */

/*
 * How long do requests take before anything changes?  Measured for half of the time.  Give *out back with latency_fini.
 */
void deploy_watch_before(const struct deploy_watch *w, struct latency *out);

void deploy_watch_step(struct deploy_watch *w); /* a process is about to end: wrong answers count from now on */
/*
 * Returns when the time is over, or false after saying what is wrong.  before: what it was like then.  lives: says
 * itself why not.
 */
bool deploy_watch_run(struct deploy_watch *w, const char *process, const struct latency *before,
                      bool (*lives)(void *arg), void *arg);

#endif
