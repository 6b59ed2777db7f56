/* keys: from what judge has found in a bucket to the rows that differ, and what each copy has there. */
#ifndef SCRUB_KEYS_H
#define SCRUB_KEYS_H

#include "copies.h"

#define KEYS_MAX 16 /* findings of one bucket; more would say nothing new */

/* A finding of each key in the bucket that the copies do not agree about, saved and said.  *n: how many were added. */
int keys_of_copies(struct copies *c, const char *scope, const struct judge_finding *f, size_t *n);
/* The same for what the archive has otherwise than all copies. */
int keys_of_archive(struct copies *c, const char *scope, const struct judge_finding *f, size_t *n);

#endif
