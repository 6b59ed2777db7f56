/*
 * acked: the numbers whose writes were acknowledged, on disk, so that they can be looked for after a power cut
 * (ddb-canary check).  HOME/acknowledged/ZONE begins with
 *
 *	ddb-canary acknowledged 1 table ddb-canary zone paris
 *
 * padded with blanks to ACKED_HEAD bytes.  Behind it each key has a line of ACKED_LINE bytes, which never crosses a
 * sector: its number, padded in the same way.  The keys are those of probe.h, and then the pair.
 * Does not: lock; two threads may note numbers of different keys at once.
 */
#ifndef CANARY_ACKED_H
#define CANARY_ACKED_H

#include "cluster/availability.h"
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
 * Open the file of a zone for writing, and make it if it is not there, or of another table.  Returns a descriptor, or
 * -1 after saying why. acked_write returns when the number is on the disk; false after saying why, if the disk does not
 * take it.
 */
int acked_open(const char *home, const char *table, const char *zone);
bool acked_write(int fd, unsigned key, uint64_t number);

/* Read a file.  0, or -1 after saying why. */
int acked_read(const char *path, struct acked *out);
char *acked_path(const char *home, const char *zone); /* zone NULL: the directory.  To be freed */

#endif
