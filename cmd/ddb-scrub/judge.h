/*
 * judge: decides which copy of a partition is wrong, from the digests of all of them (common/data/digest.h).
 * Source: ddb-scrub(8), VERDICTS.
 * Does not: send or read anything.
 */
#ifndef SCRUB_JUDGE_H
#define SCRUB_JUDGE_H

#include "data/digest.h"
#include "proto/paxos.h"

enum judge_verdict {
	JUDGE_MEDIA,    /* a replica cannot read what it has stored */
	JUDGE_DIVERGED, /* a replica has other rows than the others */
	JUDGE_UNCLEAR,  /* replicas differ, and nothing says which is right */
	JUDGE_ARCHIVE,  /* all replicas agree, and the archive has something else */
	JUDGE_COUNT,    /* the rows are right, and a replica has counted them wrongly */
	/* between the regions of a global table (region_judge.h): */
	JUDGE_MISSING,   /* a region lacks an item */
	JUDGE_OLDER,     /* it has an older version of the item */
	JUDGE_UNDELETED, /* it has an item that was deleted */
	JUDGE_CONFLICT,  /* it has another item under the same version */
};
const char *judge_name(enum judge_verdict v); /* "media" */

#define JUDGE_COPIES_MAX 8

struct judge_copy { /* of one replica */
	bool read;  /* completely; otherwise it is not compared */
	struct digest_bucket bucket[DIGEST_BUCKETS];
	uint64_t items, bytes; /* the counters that the replica maintains */
};

struct judge_finding {
	enum judge_verdict verdict;
	size_t copy;     /* DIVERGED, COUNT */
	unsigned bucket; /* DIVERGED, UNCLEAR, ARCHIVE */
};

#define JUDGE_FINDINGS_MAX 64 /* of one partition; more would say nothing new */

/* archived: the digests of the archive's items, or NULL.  Returns the number of findings. */
size_t judge(const struct judge_copy *copy, size_t copies, const struct digest_bucket *archived,
             struct judge_finding out[JUDGE_FINDINGS_MAX]);

/* Keeps in `now` only the findings that are also in `before`; returns their number. */
size_t judge_confirm(struct judge_finding *now, size_t n, const struct judge_finding *before, size_t nbefore);

#endif
