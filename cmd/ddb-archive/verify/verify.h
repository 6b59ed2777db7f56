/*
 * verify: checks the integrity of a table's archive.  It finds objects that are damaged, missing, duplicated or stored
 * under a wrong name, and logs each finding as one line.
 *
 *	VERIFY_NAMES   reads definitions, the ends of snapshots and the newest segment, and checks that all other
 *	               parts and segments exist
 *	VERIFY_SAMPLE  also reads `some` of every `of` objects; the next `turn` reads others, so of/some runs read all
 *	VERIFY_ALL     reads every object
 *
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
	const char *from; /* resume at this name; NULL: start at the beginning */
	char *at;         /* after DDB_EXIT_INCOMPLETE: the name to resume at; owned */
	uint64_t objects, bytes, findings;
	uint64_t checked; /* objects that the next run need not read again */
};

/* Returns 0 whatever it finds, DDB_EXIT_INCOMPLETE if cron_must_stop, or another exit code after logging why. */
int verify_table(struct verify *c, struct inventory *i);
int verify_checksums(struct verify *c); /* of all objects, without a key; returns likewise */
/*
 * How many of the newest slots are missing.  For a continuously archived table only the sum in its struct
 * restorable_time shows that.
 */
uint64_t verify_missing_tail(struct archive *a, const struct inventory *i);

#endif
