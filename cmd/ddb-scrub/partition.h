/* partition: compares the replicas of a partition with each other, and with the archive. */
#ifndef SCRUB_PARTITION_H
#define SCRUB_PARTITION_H

#include "scrub.h"
#include "units.h"

/*
 * A difference becomes a finding if it shows at two barriers.
 *   archive  compare with the archive, too
 *   files    this run checks the files of all nodes anyway; if false, those of a damaged replica are checked here
 *   found    out: the number of findings
 *   bytes    out: the size of the rows, over all replicas
 * DDB_EXIT_UNAVAILABLE: some replica could not be compared.
 */
int partition_check(struct scrub *s, const struct unit *u, bool archive, bool files, size_t *found, uint64_t *bytes);

#endif
