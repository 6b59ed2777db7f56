/*
 * reporter: a thread that publishes the progress of this process (progress.h), to autoadmin and on a terminal.
 * Its reports also show autoadmin that a pending job is attended.  Commands that take snapshots have one too, because
 * a backup may be waiting for them.
 */
#ifndef ARCHIVE_RUN_REPORTER_H
#define ARCHIVE_RUN_REPORTER_H

#include "format/archive.h"

struct reporter_subject {
	const char *kind, *id; /* of the job; or NULL */
	bool is_queued;        /* the job runs out of turn, and waits afterwards */
	const char *shown;     /* what the line on a terminal begins with; NULL: there is none */
};

struct reporter;

/* It counts the bytes from now on.  a and the texts must outlive it.  NULL: no thread could be started. */
struct reporter *reporter_open(const struct archive *a, struct reporter_subject subject);
void reporter_close(struct reporter *r); /* NULL is fine */

#endif
