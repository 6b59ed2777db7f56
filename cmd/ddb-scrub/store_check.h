/* disks: the files of a node's store, as they are on its disk. */
#ifndef SCRUB_STORE_CHECK_H
#define SCRUB_STORE_CHECK_H

#include "scrub.h"

/* Read all of them; what is damaged becomes findings.  *found: how many.  *bytes: that were read. */
int store_check(struct scrub *s, const char *node, size_t *found, uint64_t *bytes);

#endif
