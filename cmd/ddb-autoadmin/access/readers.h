/*
 * readers: the verb "access-read" (access/access_msg.h).  Routers follow the records with reads that wait for news.
 * A router's next read shows what it has, so a change can be answered when it is in force at all of them.
 */
#ifndef AUTOADMIN_READERS_H
#define AUTOADMIN_READERS_H

#include "env/autoadmin.h"

#define READERS_HELD_MAX 1024 /* answers to changes; a further one is sent at once */
#define READERS_LAG_MS 1000   /* an answer is held for at most this long */

struct readers {
	uint64_t history; /* 0 until the first read of an epoch */
	struct reader *v;
	size_t n;
	struct held_answer *held; /* oldest first */
	size_t nheld;
	uint64_t told; /* no reader waits that lacks news up to this number */
};

void readers_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                     const struct msg_access_read *q);
void readers_answer_when_told(struct autoadmin *a, uint64_t conn, uint64_t rid);   /* with RESULT_OK */
void readers_note_table(struct autoadmin *a, struct bytes name, uint64_t version); /* it has changed, or is gone */
void readers_flush(struct autoadmin *a);
void readers_tick(struct autoadmin *a);
void readers_end(struct autoadmin *a); /* the epoch is over: answer all that wait */

#endif
