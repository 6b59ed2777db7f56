/*
 * faults: compares the storage with the rows of a manifest, and collects the objects that a restore could not use.
 *
 * One listing shows which objects are missing, cold or of the wrong size.  Damage shows only when an object is read, so
 * the caller chooses which to read.  A failure that may pass, such as a timeout, ends the search and is no fault.
 * Does not: decide what a fault costs (loss.h), change the archive.
 */
#ifndef ARCHIVE_VERIFY_FAULTS_H
#define ARCHIVE_VERIFY_FAULTS_H

#include "manifest/row_list.h"
#include "run/cron.h"

#define FAULTS_TRIES 3 /* an I/O error counts as persistent after so many tries */

/* Each object has a fixed place from 0 to of - 1.  The share is `some` places, from `first` on, and wraps around. */
struct faults_share {
	uint64_t first, some, of;
};

struct faults_search {
	/* Set by the caller, who zeroes the rest. */
	struct cron *cron;         /* ends the reading early; may be NULL */
	struct faults_share share; /* of the objects to read */
	bool only_checksums;       /* read all listed objects instead of those of the rows, and decrypt none */
	bool reads_small;          /* read all objects of a small archive, whatever the share */
	const char *from;          /* of the share, skip the objects with lower names; NULL: none */

	char *at;                /* owned: the name at which the reading has stopped; NULL: it is complete */
	bool has_skipped;        /* some object was not in the share */
	uint64_t objects, bytes; /* that were read */
	uint64_t missing_key;    /* the id of a key that some object needs and this host lacks; KEYRING_NONE: none */
};

struct faults {
	struct row_list suspects; /* set by the caller: their keys name objects to read in any case */
	/*
	 * The key of a fault is the object's name within the folder, and its `object` is the key of the row.  Its head
	 * has the sentence Why, and Hidden if the object looks intact in a listing.
	 */
	struct row_list found;
	struct row_list learned; /* rows from format 1, with the heads, checksums and keys that reading has shown */
	struct row_list counted; /* the parts of snapshots that were read; `sum` is the number of their items */
};

/* Functions that return int return 0, or an exit code after logging why. */

void faults_fini(struct faults *f);
/* Check the objects of the rows with this prefix in the folder a->id.  only_checksums needs no manifest. */
int faults_find(struct archive *a, const char *prefix, struct faults_search *s, struct faults *f);
/* Move to the newest manifest, and forget the faults of objects that prune has removed from it meanwhile. */
int faults_confirm(struct archive *a, struct faults *f);
int faults_store_learned(struct archive *a, void *faults);           /* an edit */
struct bytes faults_why(const struct faults *f, const char *object); /* empty if it has no fault, or is NULL */
void faults_pause(struct archive *a, unsigned failures);             /* before the next try after an I/O error */
bool faults_is_data(const char *key); /* is it that of a segment, or of a part of a snapshot? */

#endif
