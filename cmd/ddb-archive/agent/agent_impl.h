/*
 * agent_impl: what the files of the agent share.
 *	agent.c           startup, shutdown and timers
 *	agent_request.c   dispatches requests, and sends answers
 *	agent_records.c   finds and lists records
 *	agent_queue.c     the kinds of jobs; queues them, and limits their number
 *	agent_keys.c      the bytes under each key
 *	agent_backup.c    backups
 *	agent_restore.c   restores and the restorable window
 *	agent_transfer.c  exports, imports and bulk puts
 */
#ifndef ARCHIVE_AGENT_AGENT_IMPL_H
#define ARCHIVE_AGENT_AGENT_IMPL_H

#include "agent/agent.h"
#include "agent/listing.h"
#include "agent/pool.h"
#include "agent/verifier.h"
#include "format/job_state.h"
#include "home/cluster_watch.h"
#include "proto/admin.h"
#include "proto/result.h"
#include "run/job.h"

enum agent_pool {
	AGENT_REQUESTS,
	AGENT_LISTINGS, /* one thread, which owns the listings */
	AGENT_POOLS,
};

#define AGENT_KINDS (JOB_BULK + 1) /* the first queues, whose jobs have records */

/* What the agent knows of the jobs of a queue, and the texts of the API for them. */
extern const struct agent_kind {
	const char *name; /* of their records and of the sub-command */
	const char *plural;
	size_t most; /* that may be in progress */
	enum result none, conflict;
	const char *not_found, *mismatch; /* the texts of these two results */
} agent_kinds[JOB_QUEUES];

/* Reads the records once after the start, to resume the jobs that were unfinished when the last agent stopped. */
struct agent_resumption {
	struct pool_task task; /* must be the first field */
	struct agent *g;
	struct records found[AGENT_KINDS];
	int code;
	unsigned attempts; /* that have ended */
	uint64_t due_ms;   /* of the next one; UINT64_MAX: one is under way, or has succeeded */
};

struct agent {
	struct daemon d;
	struct archive a;
	struct cluster_watch file;
	struct buf archive; /* as describe_archive gave it at the start */
	struct net_peer *autoadmin;
	struct jobs *jobs;
	struct health *health;
	struct verifier *verifier;
	struct pool *pool[AGENT_POOLS];
	struct listing listing[AGENT_KINDS];
	struct agent_resumption resumption;
	char host[JOB_NOTICE_HOST_BYTES];
	size_t requests;                 /* that are not answered yet */
	char *options[ARCHIVE_ARGS_MAX]; /* passed to every job; owned */
	uv_timer_t timer;                /* polls autoadmin; while stopping, it waits for the last job and request */
	uint64_t prune_ms;               /* when prune is due */
	struct agent_census {
		struct pool_task task; /* must be the first field */
		uint64_t due_ms;       /* UINT64_MAX: it is under way */
	} census;
	uint64_t counted_ms;         /* when it last started a count of the keys; 0: never */
	uint64_t stopped_ms;         /* when it began to stop; 0: it has not */
	uint64_t at_once;            /* jobs of each queue */
	size_t creating[JOB_QUEUES]; /* requests that may yet add a job */
	size_t unseen;               /* restores that have begun since the last poll */
	uint64_t max_bytes;          /* of the archive; 0: no limit */
	bool has_keys;               /* the cluster has had users, roles or keys */
	bool has_adopted;            /* it has looked for the predecessor of a rescued cluster */
};

/*
 * A request passes between the loop and a thread, which never use it at the same time.  A function that uses `g` runs
 * on the loop, and one that uses `a` on a thread.  But g->listing is for the thread of AGENT_LISTINGS.
 */
struct agent_request {
	struct pool_task task; /* must be the first field */
	struct agent *g;
	struct archive *a;
	uint64_t conn, rid, came_ms;
	struct msg_admin m; /* points into raw; its body is a valid item */
	enum admin_verb verb;
	struct bytes raw;
	enum agent_pool pool;
	void (*work)(struct agent_request *q), (*then)(struct agent_request *q);
	enum job_queue kind;       /* of the records that it is about */
	enum job_queue queue;      /* in which it has reserved a place; JOB_QUEUES: none */
	bool has_room;             /* that queue was not full */
	char id[JOB_STATE_ID_MAX]; /* of its record */
	struct item_build build;
	/* the answer */
	enum result result;
	struct buf text, body;
	bool more;
};

/* --- agent.c */

void agent_poll_now(struct agent *g); /* ask autoadmin for its tables, unless the agent is stopping */
/* Ask autoadmin once, from the loop.  g is the argument of done. */
void agent_ask(struct agent *g, struct admin_request request,
               void (*done)(void *g, enum result result, const struct msg_admin_done *m));

/* --- agent_request.c ---------------------------------------------------------------------------------------------- */
void agent_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);
/*
 * Call work on a thread, and finish the request.  In between, `then` runs on the loop, unless it is NULL or work has
 * rejected the request.  In the pool AGENT_REQUESTS the work finds the manifest up to date.
 */
void agent_defer(struct agent_request *q, enum agent_pool pool, void (*work)(struct agent_request *q),
                 void (*then)(struct agent_request *q));
void agent_finish(struct agent_request *q); /* send the answer, and free q */

/* These only set the answer. */
void agent_answer(struct agent_request *q, enum result r, struct bytes text);
void agent_refuse(struct agent_request *q, enum result r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void agent_answer_built(struct agent_request *q); /* with the item in q->build */
/* code: an exit code, already logged */
void agent_fail(struct agent_request *q, int code);
void agent_fail_for(struct agent_request *q, int code, const char *why);

/* --- agent_records.c */

/*
 * The field `name` of a request begins with the caller's namespace, if it has one (data/namespace.h).  Is this record
 * about a table of that namespace?
 */
bool agent_may_see(struct bytes name, struct bytes record);

/*
 * On a thread: set q->id, and build the record with this ARN in q->build.  *of: the archive that has it, which is the
 * cluster's or a predecessor's.  Returns false after refusing the request.
 */
bool agent_find(struct agent_request *q, struct bytes arn, struct archive *of);
void agent_describe(struct agent_request *q); /* the work that responds with the record q->m.name */
void agent_list(struct agent_request *q);     /* finishes the request */

/* --- agent_queue.c */
void agent_reserve(struct agent_request *q, enum job_queue queue); /* until the request is finished */
bool agent_has_room(struct agent_request *q);                      /* if not, it refuses the request */
/* Queue the job of a record. */
void agent_start(struct agent *g, enum job_queue queue, const char *id, struct bytes table);
void agent_hurry_bulk(struct agent *g, const char *id, struct bytes table); /* the same, but it does not wait */
void agent_resume_jobs(struct agent *g);                                    /* make the next attempt, if one is due */
void agent_attend_jobs(struct agent *g); /* tell autoadmin of its jobs, and take over those that nobody has */
/*
 * On a thread: ask autoadmin to create the table that a job of this host will fill.  Its answer becomes that of the
 * request, or UNAVAILABLE if none came.
 */
void agent_create(struct agent_request *q, struct bytes definition);

struct agent_closed { /* a table that waits to be filled */
	uint64_t id;
	struct bytes name;
};
/* Queue a restore for each of these, which are all tables that this host may fill.  Sorts the array. */
void agent_queue_restores(struct agent *g, struct agent_closed *table, size_t n);

/* --- agent_keys.c */
void agent_keys_count(struct agent *g); /* start a count if one is due */
void agent_keys_print_metrics(void *agent, struct buf *out, struct process_state *state);

/* --- agent_backup.c */
void agent_backup(struct agent_request *q); /* verbs backup-* */

/* --- agent_restore.c */
bool agent_can_export(struct agent_request *q); /* on a thread; if not, it rejects the request */
void agent_window(struct agent_request *q);
void agent_restore(struct agent_request *q);
void agent_table_deleted(struct agent_request *q);

/* --- agent_transfer.c */
void agent_transfer(struct agent_request *q); /* verbs export-*, import-* and bulk-* */

#endif
