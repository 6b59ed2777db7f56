/*
 * reunion: brings back the backups and times of an archive that had vanished, and was copied over the one that has
 * replaced it.  See DESIGN, When the archive vanishes.
 */
#ifndef ARCHIVE_FOLDER_REUNION_H
#define ARCHIVE_FOLDER_REUNION_H

#include "format/archive.h"

/*
 * Add the rows of all lost branches (branch.h) to the manifest.  Returns 0, also if there is none, or an exit code
 * after logging why.  DDB_EXIT_INCOMPLETE: objects of a branch are missing, so nothing of it was added.
 */
int reunion_run(struct archive *a);

#endif
