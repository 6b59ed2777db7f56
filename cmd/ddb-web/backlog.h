/*
 * backlog: the newest lines of a command's output, as strings of JSON.  Lines are numbered from 0.
 * Invariant: it holds at most BACKLOG_LINES_MAX lines, which have at most bytes_max together.
 * Does not: do I/O.
 */
#ifndef WEB_BACKLOG_H
#define WEB_BACKLOG_H

#include "json/json.h"

#define BACKLOG_LINES_MAX 1000

struct backlog {
	uint64_t first, next; /* it holds the lines from first on, and before next */

	/* private */
	struct bytes lines[BACKLOG_LINES_MAX]; /* a ring; empty for a line that was too long */
	size_t bytes, bytes_max;
	struct buf partial; /* the line that has not ended yet */
};

void backlog_init(struct backlog *b, size_t bytes_max);
void backlog_fini(struct backlog *b);

void backlog_add(struct backlog *b, struct bytes output); /* any piece of it */
/* Write the lines from this number on into an open array.  Returns how many of them are lost. */
uint64_t backlog_write(const struct backlog *b, uint64_t from, struct json_write *w);

#endif
