/*
 * verify: is the archive of a table as it was written?  Finds objects that are damaged, missing, under another one's
 * name, or twice there.  Each finding is one line on standard error.
 *
 *	names           definitions, ends of snapshots, whether all parts and segments are there; the log only at its
 *                      end
 *	sample          the same, and `some` of `of` objects; the next `turn` has others, so that of/some runs read all
 *	all             every object
 *	sums            the checksums of all objects, for which no key is needed if they are encrypted; nothing else
 *                      (verify_checksums)
 * Does not: repair anything.
 */
#ifndef ARCHIVE_VERIFY_VERIFY_H
#define ARCHIVE_VERIFY_VERIFY_H

#include "format/inventory.h"
#include "run/cron.h"

enum verify_how { VERIFY_ALL, VERIFY_NAMES, VERIFY_SAMPLE };

struct verify {
	struct archive *a;
	struct cron *cron;
	enum verify_how how;
	uint64_t some, of, turn;
	const char *from; /* objects whose names come before this one are not read; NULL: all are */
	char *at;         /* DDB_EXIT_INCOMPLETE: the name to go on from; owned */
	uint64_t objects, bytes, findings;
	uint64_t far; /* objects that the next run need not read again */
};

/* 0 whatever is found; DDB_EXIT_INCOMPLETE if cron_must_stop; another exit code after saying why. */
int verify_table(struct verify *c, struct inventory *i);
int verify_checksums(struct verify *c); /* of the whole cluster; the same */
/* How many of the newest slots are missing.  Of a table that is archived all the time, only a sum tells that. */
uint64_t verify_missing_tail(struct archive *a, const struct inventory *i);

#endif
