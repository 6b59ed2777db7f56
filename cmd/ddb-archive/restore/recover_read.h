/*
 * recover_read: finds out which tables a lost cluster had, and what the archive has of them, as the input of
 * recover_plan.h.  Some of them may be in the folders of its predecessors: see restore/DESIGN.
 * Does not: contact the cluster, look at data objects.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_READ_H
#define ARCHIVE_RESTORE_RECOVER_READ_H

#include "restore/recover_plan.h"

/*
 * Add the tables that p asks for to p.  Damage is logged, and sets p->incomplete.  attempted: set to the cluster whose
 * recovery `lost` has left unfinished, or else left alone.  Returns 0, or an exit code after logging why.
 */
int recover_read(struct archive *lost, struct recover_plan *p, char attempted[PREDECESSOR_ID_DIGITS + 1]);

#endif
