/*
 * acked: a file with the last acknowledged number of each key, so that `ddb-canary check` can look for lost writes
 * after a power cut.  HOME/acknowledged/ZONE begins with
 *
 * 	ddb-canary acknowledged 1 table ddb-canary zone paris
 *
 * padded with blanks to ACKED_HEAD bytes.  Then each key has a line of ACKED_LINE bytes, which never crosses a sector:
 * its number, padded in the same way.  The keys are those of probe.h, and then the pair.
 * A canary that fails over has a file for each region, as if ZONE@REGION were a zone.
 * Does not: lock; two threads may write the numbers of different keys at once.
 */
#ifndef CANARY_ACKED_H
#define CANARY_ACKED_H

#include "home/availability.h"
#include "probe.h"

#define ACKED_KEYS (PROBE_KEYS + 1)
#define ACKED_PAIR PROBE_KEYS
#define ACKED_HEAD 512
#define ACKED_LINE 32

struct acked { /* of a zone */
	char table[AVAILABILITY_NAME_BYTES], zone[AVAILABILITY_NAME_BYTES];
	uint64_t number[ACKED_KEYS]; /* 0: none yet */
};

/*
 * acked_open opens the file of a zone for writing, and creates it if it is missing or for another table.  It returns a
 * descriptor, or -1 after logging why.  acked_write returns when the number is synced; false after logging why not.
 */
int acked_open(const char *home, const char *table, const char *zone);
bool acked_write(int fd, unsigned key, uint64_t number);

/* Read a file.  0, or -1 after saying why. */
int acked_read(const char *path, struct acked *out);
char *acked_path(const char *home, const char *zone); /* zone NULL: the directory.  To be freed */

#endif
