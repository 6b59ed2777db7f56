/* report: how far a pass is, for people, programs and Prometheus. */
#ifndef SCRUB_PROGRESS_H
#define SCRUB_PROGRESS_H

#include "pace.h"
#include "scrub.h"

struct progress {
	struct pace pace;   /* in bytes */
	size_t parts, done; /* partitions and stores, and those that this pass has verified */
	uint64_t oldest;    /* when the one was verified that was not for the longest; 0: never */
	int findings;       /* open ones */
	bool paused;
	uint64_t paused_until; /* 0: for good */
};

/* From the state alone: nobody is asked. */
void progress_make(struct scrub *s, uint64_t interval, uint64_t now, struct progress *out);

/*
 * Keep how a run ended and write the metrics to a file (NULL: none).  Returns code, or DDB_EXIT_IO if it was 0 and that
 * fails.
 */
int progress_end(struct scrub *s, uint64_t interval, const char *metrics, int code);

/* What a part weighs: its bytes, and something for the trouble. */
uint64_t progress_weight(uint64_t bytes);

#endif
