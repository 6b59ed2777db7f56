/*
 * bootstrap: a ddb-memds that has just started copies the map of another one, so that it can answer even if no
 * ddb-autoadmin runs.
 * Does not: answer requests, or follow later changes (anti_entropy.h does).
 */
#ifndef MEMDS_BOOTSTRAP_H
#define MEMDS_BOOTSTRAP_H

#include "daemon/daemon.h"
#include "memds.h"

struct bootstrap;

/* own: the address at which this process listens.  NULL if the cluster file names no other ddb-memds. */
struct bootstrap *bootstrap_start(struct daemon *d, struct memds *m, const char *own);
void bootstrap_stop(struct bootstrap *f); /* call it before the loop ends; NULL is harmless */
void bootstrap_free(struct bootstrap *f);

#endif
