/*
 * collect: makes one text of the Prometheus metrics of several processes.  Each sample gets a label with its process.
 */
#ifndef COMMON_COLLECT_H
#define COMMON_COLLECT_H

#include "base/bytes.h"
#include "cluster/cluster.h"

struct collect;

struct collect *collect_new(void);
void collect_free(struct collect *c);

/* text: as metrics_print makes it.  A family of metrics begins with "# HELP"; samples before the first family are left out. */
void collect_add(struct collect *c, const char *instance, struct bytes text);
/*
 * The metrics of all processes of a cluster.  Blocks until all have answered, or for wait_ms; says who has not, also as ddb_up, unless none
 * has.  Returns how many of *all did.
 */
size_t collect_ask(struct collect *c, const char *home, const struct cluster *cluster, unsigned wait_ms, size_t *all);
/* Each family once, its samples together, families in the order in which they first came. */
void collect_print(const struct collect *c, struct buf *out);

#endif
