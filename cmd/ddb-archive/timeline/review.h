/*
 * review: decides whether this cluster may erase backups and times.  It tells `ddb status` of disputes and
 * predecessors.
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_TIMELINE_REVIEW_H
#define ARCHIVE_TIMELINE_REVIEW_H

#include "run/cron.h"

/* Bring the trouble about a dispute up to date, and with `predecessors` the note about those. */
int review_publish(struct archive *a, bool predecessors);

int review_may_erase(struct archive *a, bool *may); /* now? */
/* Wait until a rival has had time to object.  DDB_EXIT_NEGATIVE: one has.  DDB_EXIT_INCOMPLETE: cron must stop. */
int review_await_erasure(struct archive *a, struct cron *cron);

#endif
