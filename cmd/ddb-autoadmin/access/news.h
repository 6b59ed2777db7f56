/*
 * news: numbers the changes of records, and remembers the latest notes of deletions and of changed tables.  It is
 * only in memory, and begins anew with each epoch.  Zeroed is empty.
 */
#ifndef AUTOADMIN_NEWS_H
#define AUTOADMIN_NEWS_H

#include "access/access_msg.h"

#define NEWS_NOTES_MAX 4096 /* a reader that is further behind reads all records again */

struct news {
	uint64_t last;      /* the last number given out */
	uint64_t forgotten; /* the number of the last note that was dropped */
	struct news_note *ring;
	uint64_t notes; /* how many there have been */
};

uint64_t news_number(struct news *v); /* the next one */
void news_add(struct news *v, const struct msg_access_note *note);
void news_put(const struct news *v, uint64_t after, struct buf *out); /* the notes with higher numbers, oldest first */
void news_fini(struct news *v);

#endif
