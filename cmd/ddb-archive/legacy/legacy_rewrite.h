/*
 * legacy_rewrite: encrypts objects of format 1 with the current key.  Their names matter, so they are overwritten.
 * That brings back an object which another process deletes between the get and the put.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_REWRITE_H
#define ARCHIVE_LEGACY_LEGACY_REWRITE_H

#include "format/archive.h"

/*
 * name: within the folder.  An object that is damaged or needs a missing key stays as it is.  purges: delete its old
 * versions, also if it has the current key, because a killed run may have left them.
 */
int legacy_rewrite_object(struct archive *a, const char *name, bool purges);
/* The same for the fence and the mark of the conversion, which stay for ever, also beside a manifest. */
int legacy_rewrite_marks(struct archive *a);

#endif
