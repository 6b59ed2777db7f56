/*
 * jobs: the backups and exports that are pending, and the backups that have failed (ddb-protocol(5)).
 * Each is a row of the catalogue.  Its write takes its turn with those that delete tables, so either the job finds no
 * table, or the deletion finds the job.  No time limit ends a job: one that nobody attends is given to an agent.
 * A failed backup is a trouble until a later one of its table is made, it is deleted, or an operator acknowledges it.
 * The final backup of a table (deletion.h) is a job like others, but its failure only leads to another attempt.
 * The row of a restore or an import names the host that fills the table.  Later claims remove the rows that are over.
 */
#ifndef AUTOADMIN_JOBS_H
#define AUTOADMIN_JOBS_H

#include "catalogue/state.h"

#define JOBS_MAX 8192            /* more are refused */
#define JOBS_UNATTENDED_MS 30000 /* without news of a job for so long, the next agent that polls gets it */
#define JOBS_ORPHANED_MS 60000   /* and after so long it is a trouble */

struct jobs {
	struct autoadmin_job *by_name; /* uthash */
	uint64_t activity, report_at;
	uint64_t polled_at, moved_at; /* when an agent last asked for work; when any work last made progress */
};

bool jobs_is_held(const struct autoadmin *a, const struct autoadmin_table *t);          /* by a backup or an export */
struct bytes jobs_holder(const struct autoadmin *a, const struct autoadmin_table *t);   /* its name; empty: none */
bool jobs_has_final_backup(const struct autoadmin *a, const struct autoadmin_table *t); /* one is pending */
/* Why the table cannot be deleted now, as a text for clients, which the caller frees.  NULL: no job holds it. */
char *jobs_hold_on(const struct autoadmin *a, const struct autoadmin_table *t);
/* Is this closed table one for the host to fill?  The question shows that the host lives.  An empty host gets all. */
bool jobs_offer_fill(struct autoadmin *a, const struct autoadmin_table *t, struct bytes host);
void jobs_describe_fill(const struct autoadmin *a, const struct autoadmin_table *t,
                        struct item_build *b); /* adds its Progress */

void jobs_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void jobs_progress_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void jobs_error_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void jobs_describe_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void jobs_poll_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

void jobs_tick(struct autoadmin *a);
bool jobs_load(struct autoadmin *a, struct bytes row);
void jobs_clear(struct autoadmin *a);

#endif
