/* row_diff: finds the rows that differ in a hash bucket whose digests differ, and what each copy has there. */
#ifndef SCRUB_ROW_DIFF_H
#define SCRUB_ROW_DIFF_H

#include "replicas.h"

#define ROW_DIFF_MAX 16 /* findings of one bucket; more would say nothing new */

/* Saves a finding for each key in the bucket on which the replicas disagree.  *n: how many were added. */
int row_diff_replicas(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n);
/* The same for each key on which the archive disagrees with the replicas. */
int row_diff_archive(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n);

#endif
