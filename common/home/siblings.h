/*
 * siblings: the addresses of all routers and of all memds.  A line of the cluster file stands for all of its kind on
 * its host, and endpoint_sibling gives their addresses.  Their number is in the line `host`.  A cluster on one host has
 * it in HOME/routers and HOME/memds while it runs, so that its cluster file stays one that earlier versions read.
 * In other cluster files each line is one process.
 */
#ifndef COMMON_HOME_SIBLINGS_H
#define COMMON_HOME_SIBLINGS_H

#include "home/cluster.h"

enum siblings_kind { SIBLINGS_ROUTERS, SIBLINGS_MEMDS };

bool siblings_are_noted(const struct cluster *c, enum siblings_kind kind); /* is their number in a file of the home? */
/* Write that file, or remove it if n is 1.  0, or -1 after logging why. */
int siblings_note(const char *home, enum siblings_kind kind, unsigned n);
unsigned siblings_noted(const char *home, enum siblings_kind kind); /* the number in that file, or 1 */

const struct cluster_addrs *siblings_lines(const struct cluster *c, enum siblings_kind kind);
/* For how many processes the line with this address stands. */
unsigned siblings_count(const char *home, const struct cluster *c, enum siblings_kind kind, const char *line);
/* The addresses of all, line by line, as of now.  Free them with cluster_clear_addrs. */
struct cluster_addrs siblings_list(const char *home, const struct cluster *c, enum siblings_kind kind);
/* The address of this host's process with that number, from 1 on; to be freed.  NULL if the cluster file has none. */
char *siblings_addr(const char *home, const struct cluster *c, enum siblings_kind kind, unsigned number);

#endif
