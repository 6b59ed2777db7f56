/*
 * mark: is the archive still the one that this home has written to?
 *
 * Who follows tables or makes a backup leaves a record (record.h) in the archive, and its id in HOME/archive-state.
 * Nothing deletes that record.  So if it is missing, the archive has vanished or was replaced.  Then the file with the
 * id gets another name, and is the notice of that loss until somebody deletes it.  Each home has its own mark in each
 * repository.
 */
#ifndef ARCHIVE_RUN_SENTINEL_H
#define ARCHIVE_RUN_SENTINEL_H

#include "format/job_state.h"

/*
 * Looks for the mark.  id becomes empty if there is none, and stays as it is if the repository cannot tell; then the
 * result is false.
 */
bool sentinel_check(const struct archive *a, char id[JOB_STATE_ID_MAX]);
/* sentinel_check, and leaves a mark if there is none.  A failure is logged, and keeps nobody from archiving. */
void sentinel_ensure(struct archive *a, char id[JOB_STATE_ID_MAX]);

uint64_t sentinel_lost_at(const struct archive *a);               /* the time of the notice; 0: there is none */
char *sentinel_notice(const struct archive *a, uint64_t lost_at); /* what is lost, and what to do; to be freed */

#endif
