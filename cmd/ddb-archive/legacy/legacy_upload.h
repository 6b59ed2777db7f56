/* legacy_upload: upload_store for objects whose names several writers compete for in a folder of format 1. */
#ifndef ARCHIVE_LEGACY_LEGACY_UPLOAD_H
#define ARCHIVE_LEGACY_LEGACY_UPLOAD_H

#include "folder/upload.h"

/*
 * In format 1 this replaces a damaged object of the same name.  The result is also DDB_EXIT_BUSY if the name was free
 * only because an earlier version has merged that segment, or if a later name exists.
 * With a manifest this is just upload_store.
 */
int legacy_upload_store(struct archive *a, const struct upload *u, struct row_list *staged);

#endif
