/* keys: from what judge has found in a bucket to the rows that differ, and what each copy has there. */
#ifndef SCRUB_ROW_DIFF_H
#define SCRUB_ROW_DIFF_H

#include "replicas.h"

#define ROW_DIFF_MAX 16 /* findings of one bucket; more would say nothing new */

/* A finding of each key in the bucket that the copies do not agree about, saved and said.  *n: how many were added. */
int row_diff_replicas(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n);
/* The same for what the archive has otherwise than all copies. */
int row_diff_archive(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n);

#endif
