/* progress: how far a pass is, for `ddb-scrub status` and for Prometheus. */
#ifndef SCRUB_PROGRESS_H
#define SCRUB_PROGRESS_H

#include "pace.h"
#include "scrub.h"

struct progress {
	struct pace pace;   /* in bytes */
	size_t parts, done; /* partitions and stores, and those that this pass has verified */
	uint64_t oldest;    /* the time of the oldest verification; 0: some part was never verified */
	int findings;       /* open ones */
	bool paused;
	uint64_t paused_until; /* 0: until `ddb-scrub resume` */
};

/* Reads only files; the cluster may be down. */
void progress_make(struct scrub *s, uint64_t interval, uint64_t now, struct progress *out);

/*
 * Records how a run ended, and writes the metrics to a file (NULL: none).  Returns code; DDB_EXIT_IO if code was 0 and
 * a write fails.
 */
int progress_end(struct scrub *s, uint64_t interval, const char *metrics, int code);

/* The weight of a part in the pace: its bytes, plus a fixed overhead. */
uint64_t progress_weight(uint64_t bytes);

#endif
