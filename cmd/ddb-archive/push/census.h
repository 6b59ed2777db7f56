/*
 * census: keeps `dropped` and `followed` in the rows of the archived tables true.  Source: push/DESIGN.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PUSH_CENSUS_H
#define ARCHIVE_PUSH_CENSUS_H

#include "format/archive.h"

struct census { /* the tables whose rows are wrong; none of them is followed.  The caller frees v */
	struct census_table {
		uint64_t id;
		uint64_t dropped; /* when the table was found missing; 0: it exists */
	} *v;
	size_t n;
};

/* Compare the current manifest with the catalogue.  A table counts as dropped only if autoadmin says so. */
int census_take(struct archive *a, struct census *out);
int census_enter(struct archive *a, void *census); /* the edit that corrects the rows */
int census_run(struct archive *a);                 /* both, for the newest manifest */

#endif
