/*
 * await: holds back the answer to a change of a table until the table is ready, for core_options.await_ms at most.
 * Applications use a table as soon as CreateTable returns, or ask once whether it is ACTIVE and then sleep for many
 * seconds.  The answer itself is the one that DynamoDB gives: CREATING, UPDATING or DELETING.
 */
#ifndef AUTOADMIN_AWAIT_H
#define AUTOADMIN_AWAIT_H

#include <sys/queue.h>

#include "catalogue/state.h"

struct awaits {
	TAILQ_HEAD(, await) waiting; /* oldest first */
};

void await_init(struct autoadmin *a);
/* Answer when t takes requests, none of its indexes is changing, and every memds that is up has this definition. */
void await_table(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes answer,
                 const struct autoadmin_table *t);
/* Answer when no node that is up has groups of d, and every memds that is up knows of the deletion. */
void await_drop(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes answer, const struct autoadmin_drop *d);
void await_dropped(struct autoadmin *a,
                   uint64_t table);    /* the nodes have dropped the groups of the table with this id */
void await_flush(struct autoadmin *a); /* send the answers that are due */
void await_end(struct autoadmin *a);   /* send all */

#endif
