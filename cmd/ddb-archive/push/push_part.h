/* push_part: brings the archive of one partition up to date. */
#ifndef ARCHIVE_PUSH_PUSH_PART_H
#define ARCHIVE_PUSH_PUSH_PART_H

#include "push/push.h"

struct push_part {
	struct archive *a;
	struct push *p; /* its table */
	struct location_part *at;
	struct chain *c;
};

/* Each 0, or an exit code after saying why. */

/* Is the log that of the archive?  Ask once, before anything is pushed. */
int push_part_check(const struct push_part *o);
/*
 * Archive what is chosen by now, and take a snapshot if one is due.  *reach: nothing earlier than that time is still to
 * come.  SNAPSHOT_SPLIT: try again when the new partitions are known.
 */
int push_part_run(const struct push_part *o, uint64_t *watermark);

#endif
