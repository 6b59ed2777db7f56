/*
 * findings: what verification has found, as rows of the cluster's own manifest.  Every host reports from them.
 *
 *	state/verified              when the checks have run, and how far the reading has got
 *	state/damage-FOLDER-TABLE   the damage of one table, in the own folder or in that of a predecessor
 *
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_VERIFY_FINDINGS_H
#define ARCHIVE_VERIFY_FINDINGS_H

#include "format/archive.h"
#include "manifest/coverage.h"
#include "manifest/row_list.h"

#define FINDINGS_OTHER 0             /* in place of a table: the objects that belong to none */
#define FINDINGS_MANIFEST UINT64_MAX /* likewise: rows are lost, which no later check of the folder could tell */

struct finding {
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
int findings_put(struct archive *own, const char *folder, const struct finding *f); /* an empty one deletes the row */
int findings_put_new(struct archive *own, const char *folder, const struct finding *f); /* reads no page */
void findings_fini(struct finding *f);
/* Append the tables of the folder that have a row to *v, which has *n elements. */
int findings_tables(struct archive *own, const char *folder, uint64_t **v, size_t *n);
int findings_hash(struct archive *own, uint64_t *hash); /* of all findings; it changes whenever one does */
/* An edit.  Acknowledges the findings of the tables with this name, or all if it is NULL, and counts them in *n. */
int findings_acknowledge(struct archive *own, const char *name, uint64_t *n);

struct findings_sum {
	uint64_t objects, backups;
	uint64_t alarms; /* findings that have a text, and are not acknowledged */
	char *text;      /* about those, with advice; owned; NULL: there is none */
};

int findings_sum(struct archive *own, struct findings_sum *out); /* free out->text in either case */

#define FINDINGS_PLACES 1000000

struct findings_state {
	uint64_t listed;      /* when the last complete comparison with a listing began; 0: never */
	uint64_t read;        /* when the last pass over all bytes ended; 0: never */
	uint64_t pass_began;  /* the current one */
	uint64_t place;       /* it has read the objects below this place, of FINDINGS_PLACES (faults.h) */
	uint64_t renewed;     /* when the pages of the manifest were last written */
	uint64_t mended;      /* the serial number of the commit that `mend --changed` has last seen */
	uint64_t missing_key; /* as in struct faults_search */
	struct buf inherited; /* the ids of the predecessors that had backups, one after the other */
};

int findings_get_state(struct archive *own, struct findings_state *out); /* fini out->inherited in either case */
int findings_put_state(struct archive *own, const struct findings_state *s);

#endif
