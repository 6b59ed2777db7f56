/*
 * agree: a ddb-memds that has its map compares it with that of another one, each second with the next, and takes over what it has missed.
 * Usually that is nothing: ddb-autoadmin and the nodes tell every ddb-memds what is new.  But they may not reach all of them.
 * Does not: serve; decide which of two maps is right (map_compare.c).
 */
#ifndef MEMDS_AGREE_H
#define MEMDS_AGREE_H

#include "cluster/daemon.h"
#include "memds.h"

struct agree;

/* own: the address at which this process listens.  NULL if the cluster file names no other ddb-memds. */
struct agree *agree_start(struct daemon *d, struct memds *m, const char *own);
void agree_stop(struct agree *a);                /* before the loop ends; NULL is harmless */
void agree_free(struct agree *a);

#endif
