/* index_task: the work that record_index leaves to a thread.  A task shares no memory with the index. */
#ifndef ARCHIVE_AGENT_INDEX_TASK_H
#define ARCHIVE_AGENT_INDEX_TASK_H

#include "agent/pool.h"
#include "format/records.h"

struct index_task {
	struct pool_task task; /* must be the first field */
	void *owner;
	const char *kind;
	uint64_t serial;   /* of the journal: the result has the changes up to this one */
	uint64_t scans;    /* how many scans had ended when it was submitted */
	uint64_t began_ms; /* and when that was */
	struct records in, out;
	int code;
	char *why; /* owned: the reason for code */
};

void index_task_free(struct index_task *t);

/* These are for task.work. */
void index_task_load(struct pool_task *t, struct archive *a);   /* sets out and serial; code: out is only a cache */
void index_task_store(struct pool_task *t, struct archive *a);  /* stores in and serial */
void index_task_scan(struct pool_task *t, struct archive *a);   /* out: all records; in: an earlier result */
void index_task_reread(struct pool_task *t, struct archive *a); /* out: the records with the ids of in */

#endif
