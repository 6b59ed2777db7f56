/*
 * scan: reads WAL segments, oldest first, and reports their records and all damage.
 * The rules are those of ddb-wal(5), RECOVERY; unlike a node's recovery it continues after damage as far as it can.
 * Does not: write, repair, need the node to be stopped: segments that are trimmed meanwhile are skipped.
 */
#ifndef WAL_SCAN_H
#define WAL_SCAN_H

#include "proto/wal_segment.h"

#define SCAN_SEGMENT_BYTES_MAX (64u << 20)
#define SCAN_SEGMENTS_MAX 65536

struct scan_finding {
	const char *file;
	uint64_t position;
	const char *what;
	const struct wal_segment_record *record; /* NULL if not even a header is left */
};

struct scan_events {
	void *arg;
	/* PAD records are left out.  False stops the scan. */
	bool (*record)(void *arg, const char *file, const struct wal_segment_record *r, struct bytes body,
	               bool damaged);
	void (*finding)(void *arg, const struct scan_finding *f);
	void (*progress)(void *arg, uint64_t done, uint64_t all); /* bytes; often */
	bool decrypts; /* record gets the plain text of encrypted bodies.  That takes the host keys of all segments */
};

/* The last two have been logged.  REFUSED: a segment needs a newer program, or a key that is missing. */
enum scan_verdict { SCAN_DONE, SCAN_STOPPED, SCAN_REFUSED, SCAN_FAILED };

/* paths: directories, whose *.seg files are taken, and single segment files. */
enum scan_verdict scan(char **paths, int n, const struct scan_events *events);

#endif
