/*
 * fill: a ddb-memds that has just started copies the map of another one, so that it can answer although no ddb-autoadmin is there.
 * Does not: serve; keep up with the other one (agree.h).
 */
#ifndef MEMDS_FILL_H
#define MEMDS_FILL_H

#include "cluster/daemon.h"
#include "memds.h"

struct fill;

/* own: the address at which this process listens.  NULL if the cluster file names no other ddb-memds. */
struct fill *fill_start(struct daemon *d, struct memds *m, const char *own);
void fill_stop(struct fill *f);                  /* before the loop ends; NULL is harmless */
void fill_free(struct fill *f);

#endif
