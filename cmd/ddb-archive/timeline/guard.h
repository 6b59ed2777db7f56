/*
 * guard: stands before every commit (folder/folder.h).  It rejects commits in the folders of other clusters, unless
 * this one has taken them over.  In the cluster's own folder it gives each commit its heartbeat.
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
/* Has this process never reached its cluster?  Then it has read nothing there that it could archive. */
bool guard_is_stopped(struct archive *a);
/* Commit a heartbeat to the own folder, if that has any.  Returns 0, or an exit code after logging why. */
int guard_beat(const struct archive *a);

/* This process has found another history in the own folder. */
void guard_note_divergence(const struct archive *a);
bool guard_has_diverged(const struct archive *a);

#endif
