/*
 * access_object: the row access/VERSION and its object, with all users, roles, keys and settings of a cluster as they
 * were after the change of that version.  Secrets stay sealed.  Only the newest row counts, and older ones are deleted:
 * going back to one could bring a revoked key back.
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_ACCESS_OBJECT_H
#define ARCHIVE_FORMAT_ACCESS_OBJECT_H

#include "access/access_set.h"
#include "format/archive.h"
#include "manifest/row_list.h"

struct access_object {
	uint64_t version; /* 0: the archive has none */
	char *name;
	bool damaged;                              /* or missing; then raw is empty */
	struct bytes fingerprint, account, region; /* point into raw */
	struct buf raw;
	struct buf records; /* for cur_lenbytes; by kind, then by name.  Each one decodes */
};

/* The newest.  Call access_object_fini in any case. */
int access_object_get(struct archive *a, struct access_object *out);
void access_object_fini(struct access_object *k);

int access_object_version(struct archive *a, uint64_t *version); /* of the newest, without reading it */

int access_object_store(struct archive *a, struct access_set *set, struct row_list *staged); /* sorts set */
int access_object_delete_older(struct archive *a, uint64_t version);                         /* for an edit */

#endif
