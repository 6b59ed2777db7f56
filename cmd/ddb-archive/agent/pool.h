/*
 * pool: threads that use the repository for the agent, whose event loop never does.
 * Threads start on demand, and each has a copy of the archive.  Tasks begin in the order of their submission.
 * Does not: bound its queue; the callers bound their tasks.
 */
#ifndef ARCHIVE_AGENT_POOL_H
#define ARCHIVE_AGENT_POOL_H

#include <sys/queue.h>
#include <uv.h>

#include "format/archive.h"

struct pool_task {
	void (*work)(struct pool_task *t, struct archive *a); /* on a thread */
	void (*done)(struct pool_task *t);                    /* afterwards, on the loop; or NULL */
	STAILQ_ENTRY(pool_task) next;                         /* private */
};

struct pool;

struct pool *pool_open(uv_loop_t *loop, const struct archive *a, size_t threads); /* NULL after logging why */
void pool_submit(struct pool *p, struct pool_task *t);
bool pool_is_idle(const struct pool *p); /* done was called for all tasks */
void pool_close(struct pool *p);         /* it must be idle; NULL is fine */

#endif
