/*
 * anti_entropy: a ddb-memds that has its map compares it with that of another one, each second with the next, and takes
 * over what it has missed.  Usually that is nothing: ddb-autoadmin and the nodes tell every ddb-memds what is new.  But
 * they may not reach all of them.
 * Does not: serve; decide which of two maps is right (map_compare.c).
 */
#ifndef MEMDS_ANTI_ENTROPY_H
#define MEMDS_ANTI_ENTROPY_H

#include "cluster/daemon.h"
#include "memds.h"

struct anti_entropy;

/* own: the address at which this process listens.  NULL if the cluster file names no other ddb-memds. */
struct anti_entropy *anti_entropy_start(struct daemon *d, struct memds *m, const char *own);
void anti_entropy_stop(struct anti_entropy *a); /* before the loop ends; NULL is harmless */
void anti_entropy_free(struct anti_entropy *a);

#endif
