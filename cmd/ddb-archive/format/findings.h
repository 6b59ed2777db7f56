/*
 * findings: what verification has found, as rows of the cluster's own manifest.  Every host reports from them.
 *
 *	state/verified              when the checks have run, and how far the reading has got
 *	state/damage-FOLDER-TABLE   the damage of one table, in the own folder or in that of a predecessor
 *
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_FINDINGS_H
#define ARCHIVE_FORMAT_FINDINGS_H

#include "format/archive.h"
#include "manifest/coverage.h"
#include "manifest/row_list.h"

#define FINDINGS_DIR "state/damage-"

/* These take the place of a table. */
#define FINDINGS_OTHER 0                 /* the objects that belong to no table */
#define FINDINGS_FOLDER (UINT64_MAX - 1) /* a manifest is missing or unreadable, or lacks a lost branch */
#define FINDINGS_PAGES UINT64_MAX        /* pages were given up, which no later check of the folder could tell */

struct finding {
	char *key;         /* of its row; owned */
	struct buf stored; /* the head of that row; empty if there is none */

	uint64_t table;
	char *name;                /* of the table; owned; may be NULL */
	uint64_t objects, backups; /* that are faulty, and lost */
	struct coverage times;     /* only its ranges are set */
	struct row_list hidden;    /* the keys name the faulty objects that look intact in a listing */
	struct buf text;           /* what is lost, and why; empty: nothing that anybody needs */
	bool acknowledged;
};

/* Without a row, *out is empty and acknowledged.  Call findings_fini in either case. */
int findings_get(struct archive *own, const char *folder, uint64_t table, struct finding *out);
/* Replace the row from which `old` was read by `now`.  A finding without objects and text has no row. */
int findings_replace(struct archive *own, const struct finding *old, const struct finding *now);
int findings_put_lost_pages(struct archive *own, const char *folder); /* this reads no page */
void findings_fini(struct finding *f);

/* A cluster cannot change the coverage of a predecessor that it only reads.  This adds the ranges that it has found. */
int findings_exclude(const struct archive *view, struct coverage *c);
int findings_hash(struct archive *own, uint64_t *hash); /* of all findings; it changes whenever one does */
/* An edit.  Acknowledges the findings of the tables with this name, or all if it is NULL, and counts them in *n. */
int findings_acknowledge(struct archive *own, const char *name, uint64_t *n);

#define FINDINGS_PLACES 1000000

struct findings_state {
	uint64_t listed;      /* when the last complete comparison with a listing began; 0: never */
	uint64_t read;        /* when the last pass over all bytes ended; 0: never */
	uint64_t pass_began;  /* the current one */
	uint64_t place;       /* it has read the objects below this place, of FINDINGS_PLACES (verify/faults.h) */
	uint64_t renewed;     /* when the pages of the manifest were last written */
	uint64_t mended;      /* the serial number of the commit that `mend --changed` has last seen */
	uint64_t missing_key; /* as in struct faults_search */
};

int findings_get_state(struct archive *own, struct findings_state *out);
int findings_put_state(struct archive *own, const struct findings_state *s);

#endif
