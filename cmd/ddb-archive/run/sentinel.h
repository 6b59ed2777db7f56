/*
 * sentinel: detects that the archive has vanished or was replaced.
 *
 * A process that archives continuously or makes a backup leaves a sentinel record (job_state.h) in the archive, and
 * keeps its id in HOME/archive-state.  Nothing deletes that record, so if it is missing, the archive is gone.  The file
 * with the id is then renamed, and serves as the notice of the loss until an operator deletes it.  Each home has its
 * own sentinel in each repository.
 * An older copy of the archive has the sentinel too.  So the sentinel has a serial number, the object
 * CLUSTER/serial/ID/NUMBER.  The home keeps that number as well, and the archive's must not be lower.
 */
#ifndef ARCHIVE_RUN_SENTINEL_H
#define ARCHIVE_RUN_SENTINEL_H

#include "format/job_state.h"

/*
 * Look for the sentinel.  Sets id, to an empty string if there is none.  Returns false, leaving id unchanged, if the
 * repository fails.
 */
bool sentinel_check(const struct archive *a, char id[JOB_STATE_ID_MAX]);
/* sentinel_check, then create a sentinel if there is none.  A failure is logged, and does not stop archiving. */
void sentinel_ensure(struct archive *a, char id[JOB_STATE_ID_MAX]);
/* Raise the serial number, after writes or a backup were archived.  A failure is only logged. */
void sentinel_advance(struct archive *a);
/*
 * A fingerprint of the sentinels of all homes.  Hosts that have made theirs see the same ones only if they share the
 * repository.  0: the repository fails.
 */
uint64_t sentinel_fingerprint(const struct archive *a);

uint64_t sentinel_lost_at(const struct archive *a);               /* the time of the notice; 0: there is none */
char *sentinel_notice(const struct archive *a, uint64_t lost_at); /* the text for the operator; the caller frees it */

#endif
