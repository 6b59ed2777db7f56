/*
 * anti_entropy: repairs the updates that this ddb-memds has missed.  Once its map is complete, it compares the map
 * every second with that of another ddb-memds, in rotation, and copies what is newer there.  Usually nothing is,
 * because ddb-autoadmin and the nodes send each update to every ddb-memds that they can reach.
 * Does not: answer requests, or decide which entry is newer (map_compare.c does).
 */
#ifndef MEMDS_ANTI_ENTROPY_H
#define MEMDS_ANTI_ENTROPY_H

#include "daemon/daemon.h"
#include "memds.h"

struct anti_entropy;

/* own: the address at which this process listens.  NULL if the cluster file can name no other ddb-memds. */
struct anti_entropy *anti_entropy_start(struct daemon *d, struct memds *m, const char *own);
void anti_entropy_stop(struct anti_entropy *a); /* call it before the loop ends; NULL is harmless */
void anti_entropy_free(struct anti_entropy *a);

#endif
