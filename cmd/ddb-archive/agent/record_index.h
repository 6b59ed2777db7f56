/*
 * record_index: the backups, exports, imports and bulk puts of the cluster and its predecessors, in the agent's memory.
 * Hidden backups are left out.  DESIGN in this folder says how the index is kept current.
 * All functions and callbacks run on the event loop.
 */
#ifndef ARCHIVE_AGENT_RECORD_INDEX_H
#define ARCHIVE_AGENT_RECORD_INDEX_H

#include "agent/pool.h"
#include "format/job_state.h"

#define RECORD_INDEX_THREADS 8

struct record_index_options {
	uv_loop_t *loop;
	struct net_peer *autoadmin;
	struct pool *pool;
	/* Called once for each kind, when its records were first compared with the archive. */
	void (*scanned)(void *arg, const char *kind, const struct records *all);
	void *arg;
};

struct record_index;

struct record_index *record_index_open(const struct record_index_options *o);
void record_index_stop(struct record_index *x); /* fails those who wait, and reads no more */
void record_index_free(struct record_index *x); /* after the loop has ended; NULL is fine */

void record_index_poll(struct record_index *x);       /* look at the catalogue's journal */
void record_index_invalidate(struct record_index *x); /* the archive has vanished or was replaced */

/* What a reader needs beside the changes that the journal names. */
enum record_index_need {
	RECORD_INDEX_JOURNAL, /* nothing */
	RECORD_INDEX_GLANCE,  /* a scan, if that takes only a moment */
	RECORD_INDEX_SCAN,    /* a scan of up to a few seconds, because some writers may not use the journal */
};

/*
 * Call ready once, when the index has all changes made before now.  Otherwise code is an exit code, and why the reason.
 */
void record_index_await(struct record_index *x, const char *kind, enum record_index_need need,
                        void (*ready)(void *arg, int code, const char *why), void *arg);
bool record_index_is_starting(struct record_index *x, const char *kind); /* no scan has ended or failed yet */
/* Valid until the loop's next callback.  Outside `ready` the records may be outdated or incomplete. */
const struct records *record_index_of(struct record_index *x, const char *kind);

#endif
