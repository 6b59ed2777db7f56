/*
 * intent: a record that the archive may have only a part of some transactions.  Source: cmd/ddb-archive/pitr/DESIGN,
 * Clocks.  It is the object CLUSTER/intent/TABLE-COMMON-OWN-LAST-NONCE, whose name says all.  Times are commit
 * timestamps.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_INTENT_H
#define ARCHIVE_FORMAT_INTENT_H

#include "format/archive.h"

struct intent { /* common <= own <= last, and common < last */
	uint64_t table;
	uint64_t common; /* the transactions up to this time are whole in all tables that are archived continuously */
	uint64_t own;    /* and up to this time in this table */
	uint64_t last;   /* the record is about none that is later */
	uint64_t nonce;
};

bool intent_parse(const char *name, struct intent *out); /* the last part of an object's name; false: it is no record */

int intent_put(struct archive *a, struct intent i); /* with a new nonce */
int intent_delete(struct archive *a, const struct intent *i);
int intent_list(struct archive *a, struct intent **out, size_t *n); /* ascending by table; the caller frees *out */

/* The records of a table as one.  `common` and `own` are UINT64_MAX where they set no limit. */
struct intent intent_merge(const struct intent *v, size_t n, uint64_t table);
/* Lower *time to the latest at which the transactions within this table are whole. */
int intent_limit(struct archive *a, uint64_t table, uint64_t *time);

#endif
