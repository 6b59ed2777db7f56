/* store_check: checks the files of a node's store against their checksums, with `ddb-node --check`. */
#ifndef SCRUB_STORE_CHECK_H
#define SCRUB_STORE_CHECK_H

#include "scrub.h"

/* Damage becomes findings.  *found: their number.  *bytes: how much was read. */
int store_check(struct scrub *s, const char *node, size_t *found, uint64_t *bytes);

#endif
