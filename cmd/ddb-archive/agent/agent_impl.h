/*
 * agent_impl: what the files of the agent share.
 *	agent.c           startup, shutdown and timers
 *	agent_request.c   dispatches requests, and sends answers
 *	agent_queue.c     queues jobs, and limits their number
 *	agent_keys.c      the bytes under each key
 *	agent_backup.c    backups, restores and the restorable window
 *	agent_transfer.c  exports, imports and bulk puts
 */
#ifndef ARCHIVE_AGENT_AGENT_IMPL_H
#define ARCHIVE_AGENT_AGENT_IMPL_H

#include <uthash.h>

#include "agent/agent.h"
#include "daemon/daemon.h"
#include "format/archive.h"
#include "format/job_state.h"
#include "home/cluster_watch.h"
#include "pitr/pitr.h"
#include "proto/result.h"
#include "run/job.h"

struct agent_table {
	UT_hash_handle hh;
	uint64_t table;
	char name[];
};

struct agent {
	struct daemon d;
	struct archive a;
	struct cluster_watch file;
	struct buf archive; /* as describe_archive gave it at the start */
	struct net_peer *autoadmin;
	struct jobs *jobs;
	struct health *health;
	char *options[ARCHIVE_ARGS_MAX]; /* passed to every job; owned */
	uv_timer_t poll, prune, repair;
	uint64_t repair_ms;
	uint64_t counted_ms;         /* when it last started a count of the keys; 0: never */
	uv_prepare_t end;            /* while stopping: waits for the last job */
	uint64_t at_once;            /* jobs of each queue */
	size_t creating[JOB_QUEUES]; /* jobs that are not queued yet, because their table is being created */
	size_t unseen;               /* restores that have begun since the last poll */
	uint64_t max_bytes;          /* of the archive; 0: no limit */
	struct agent_table *tables;  /* uthash by name: those with point-in-time recovery */
	bool has_keys;               /* the cluster has had users, roles or keys */
	bool has_adopted;            /* it has looked for the predecessor of a rescued cluster */
	struct item_build build;     /* scratch */
};

struct agent_caller {
	struct agent *g;
	uint64_t conn, rid;
};

/* --- agent.c */

void agent_poll_now(struct agent *g); /* ask autoadmin for its tables, unless the agent is stopping */

/* --- agent_request.c ---------------------------------------------------------------------------------------------- */
void agent_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);
void agent_answer(const struct agent_caller *q, enum result r, struct bytes text, struct bytes body, bool more);
void agent_refuse(const struct agent_caller *q, enum result r, const char *what, struct bytes name); /* "WHAT: NAME" */
void agent_answer_built(const struct agent_caller *q); /* with the item in g->build */
/* code: an exit code, already logged */
void agent_fail(const struct agent_caller *q, int code);

/*
 * The field `name` of a request begins with the caller's namespace, if it has one (data/namespace.h).  Is this record
 * about a table of that namespace?
 */
bool agent_may_see(struct bytes name, struct bytes record);

#define AGENT_BULK_MARK ":bulk-operation/"
/* Extract the id from an ARN that ends with /KIND/ID, or with AGENT_BULK_MARK and the id. */
const char *agent_id_of(struct bytes arn, const char *kind, char id[JOB_STATE_ID_MAX]); /* NULL: no such ARN */

/*
 * Answer with a list of records.
 *   get     builds a record of the archive `of` in g->build; returns DDB_EXIT_NEGATIVE to leave it out
 *   inherit list the records of the predecessors, too
 *   newest  list the newest first
 */
struct agent_list {
	const char *kind;
	struct bytes after; /* the namespace, and an ARN; without an ARN: from the beginning */
	uint32_t limit;
	bool newest, inherit;
	int (*get)(struct agent *g, struct archive *of, const char *id, void *arg);
	void *arg;
};
void agent_list(const struct agent_caller *q, const struct agent_list *l);
/* Call l->get for one record, in this cluster's archive and then as l->inherit says.  *of: the one that has it. */
int agent_get(struct agent *g, const struct agent_list *l, const char *id, struct archive *of);

/* --- agent_queue.c */
bool agent_has_room(const struct agent_caller *q, enum job_queue queue); /* if not, it refuses the request */
/* Queue the job of a record. */
void agent_start(struct agent *g, enum job_queue queue, const char *id, struct bytes table);
void agent_hurry_bulk(struct agent *g, const char *id, struct bytes table); /* the same, but it does not wait */
void agent_resume_jobs(struct agent *g); /* those that were unfinished when the last agent stopped */
/*
 * Ask autoadmin to create the table that a job of this queue will fill.  id: of the job's record, or empty.  done is
 * called once; m's result is UNAVAILABLE if autoadmin did not answer.
 */
void agent_create(const struct agent_caller *q, enum job_queue queue, struct bytes definition,
                  void (*done)(const struct agent_caller *q, const struct msg_admin_done *m, const char *id,
                               struct bytes table),
                  const char *id);

struct agent_closed { /* a table that waits to be filled */
	uint64_t id;
	struct bytes name;
};
/* Queue a restore for each of these, which are all tables that wait to be filled.  Sorts the array. */
void agent_queue_restores(struct agent *g, struct agent_closed *table, size_t n);

/* --- agent_keys.c */
void agent_keys_count(struct agent *g); /* start a count if one is due */
void agent_keys_print_metrics(void *agent, struct buf *out);

/* --- agent_backup.c */
void agent_remember_table(struct agent *g, uint64_t table, struct bytes name);
void agent_forget_tables(struct agent *g);
/* Does this time of the table lie in the archive of a predecessor? */
bool agent_is_before_recovery(struct agent *g, struct bytes table, uint64_t time);
void agent_window(const struct agent_caller *q, const struct msg_admin *m);
void agent_backup(const struct agent_caller *q, const struct msg_admin *m); /* verbs backup-* */
void agent_restore(const struct agent_caller *q, const struct msg_admin *m);

/* --- agent_transfer.c --------------------------------------------------------------------------------------------- */
void agent_export(const struct agent_caller *q, const struct msg_admin *m); /* verbs export-* */
void agent_import(const struct agent_caller *q, const struct msg_admin *m); /* verbs import-* */
void agent_bulk(const struct agent_caller *q, const struct msg_admin *m);   /* verbs bulk-* */

#endif
