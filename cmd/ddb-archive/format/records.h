/*
 * records: many records of one kind (job_state.h), in memory.
 * A listing of the repository shows which objects each record has.  Objects never change, so a record is read only if
 * its fingerprint differs from that in an earlier result.
 */
#ifndef ARCHIVE_FORMAT_RECORDS_H
#define ARCHIVE_FORMAT_RECORDS_H

#include "format/job_state.h"

#define RECORDS_FOLDER_DIGITS 32

struct record {
	char id[JOB_STATE_ID_MAX];
	char folder[RECORDS_FOLDER_DIGITS + 1];
	uint64_t fingerprint; /* of the names, sizes and tags of its objects */
	int code;             /* not 0: it is damaged, or this host lacks its key */
	char *why;            /* owned: the reason for code, or NULL */
	struct bytes item;    /* owned; ITEM_EMPTY unless code is 0 */
};

struct records {          /* zeroed is empty */
	struct record *v; /* ascending by id, and then by folder */
	size_t n;
};

void records_fini(struct records *l);
void records_add(struct records *l, const struct record *r); /* appends a copy; records_sort restores the order */
void records_add_all(struct records *l, const struct records *more); /* copies them, and sorts */
void records_sort(struct records *l);
size_t records_from(const struct records *l, const char *id); /* the first position whose id is not lower */
/* In these two, a folder of NULL stands for any. */
const struct record *records_find(const struct records *l, const char *folder, const char *id); /* NULL: none */
void records_remove(struct records *l, const char *folder, const char *id);

struct records_query {
	const char *kind;
	const char *id;              /* NULL: all */
	const struct records *known; /* an earlier result, which may be outdated in any way */
	const char *marks;           /* the kind of the records that add to those with the same id; or NULL */
	/* Builds a record; NULL: job_state_get does.  marked: it has such a mark. */
	int (*get)(struct archive *a, const char *id, bool marked, struct item_build *out);
};

/* Add the records of the folder a->id to out.  Returns 0, or an exit code after logging why. */
int records_read(struct archive *a, const struct records_query *q, struct records *out);

#endif
