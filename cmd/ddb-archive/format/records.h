/*
 * records: reads the records of backups, exports, imports and bulk puts from the manifest.  job_state.h writes them.
 *
 *	KIND/ID/asked          the request: the record of ddb-protocol(5), as far as it is known then
 *	KIND/ID/step/NUMBER    progress, from which another process resumes after a crash
 *	KIND/ID/cancel         asks a bulk put to stop; until it has, its Status is CANCELLING
 *	KIND/ID/done           the attributes that the result adds to the item
 *
 * ID is the last component of the ARN: milliseconds since 1970 and a random suffix.  So records sort by age.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_RECORDS_H
#define ARCHIVE_FORMAT_RECORDS_H

#include "format/archive.h"

#define JOB_STATE_ID_MAX 32
#define RECORDS_FOLDER_DIGITS 32
#define RECORDS_ASKED "asked"
#define RECORDS_STEP "step/"
#define RECORDS_CANCEL "cancel"
#define RECORDS_DONE "done"

struct record {
	char id[JOB_STATE_ID_MAX];
	char folder[RECORDS_FOLDER_DIGITS + 1];
	int code;          /* not 0: it is damaged, or this host lacks its key */
	char *why;         /* owned: the reason for code, or NULL */
	struct bytes item; /* owned; ITEM_EMPTY unless code is 0 */
};

struct records {          /* zeroed is empty */
	struct record *v; /* ascending by id, and then by folder */
	size_t n;
};

void records_fini(struct records *l);
void records_add(struct records *l, const struct record *r); /* appends a copy; records_sort restores the order */
void records_add_all(struct records *l, const struct records *more); /* copies them, and sorts */
void records_sort(struct records *l);
/* In these two, a folder of NULL stands for any. */
const struct record *records_find(const struct records *l, const char *folder, const char *id); /* NULL: none */
void records_remove(struct records *l, const char *folder, const char *id);

/* Add the records of the folder a->id to out, each with its Status and progress.  id: only that one; NULL: all. */
int records_read(struct archive *a, const char *kind, const char *id, struct records *out);
/* Build the first record of l, or return its code.  DDB_EXIT_NEGATIVE, without logging: l is empty. */
int records_build(const struct archive *a, const struct records *l, struct item_build *out);
struct bytes records_table(struct bytes record); /* the name of its table */
/* Begin a new item in b, with all attributes of the record but this one.  The item stays open. */
void records_copy_without(struct item_build *b, struct bytes record, const char *attribute);
void records_put_progress(struct item_build *b, struct bytes step); /* add what clients see of a step to an open item */

#endif
