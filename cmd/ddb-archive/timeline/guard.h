/*
 * guard: stands before every change of the repository.  It refuses changes in the folders of other clusters.  In the
 * cluster's own folder it first has a heartbeat stored, which the threads that wait at that time share.
 * Any thread may call the functions below guard_close.
 */
#ifndef ARCHIVE_TIMELINE_GUARD_H
#define ARCHIVE_TIMELINE_GUARD_H

#include "format/archive.h"

void guard_open(struct archive *a);  /* sets a->guard; before any thread borrows a */
void guard_close(struct archive *a); /* harmless without a guard */

/* Could a copy of the home reach this repository?  One that is a part of the home needs no heartbeats. */
bool guard_has_heartbeats(const struct archive *a);
uint64_t guard_interval_ms(const struct archive *a);
uint64_t guard_series(const struct archive *a); /* of the last heartbeat; 0: there was none */
/* Has this process never reached its cluster?  Then it has read nothing there that it could archive. */
bool guard_is_stopped(struct archive *a);

int guard_beat(const struct archive *a); /* as before a put.  Returns 0, or an exit code after logging why */
void guard_allow(const struct archive *a, const char *folder); /* this cluster has taken it over */

/* This process has found another history in the own folder. */
void guard_note_divergence(const struct archive *a);
bool guard_has_diverged(const struct archive *a);

#endif
