/*
 * metrics_merge: makes one text of the Prometheus metrics of several processes.  Each sample gets a label with its
 * process.
 */
#ifndef COMMON_CLUSTER_METRICS_MERGE_H
#define COMMON_CLUSTER_METRICS_MERGE_H

#include "base/bytes.h"
#include "cluster/cluster.h"

struct metrics_merge;

struct metrics_merge *metrics_merge_new(void);
void metrics_merge_free(struct metrics_merge *c);

/*
 * text: as metrics_print makes it.  A family of metrics begins with "# HELP"; samples before the first family are left
 * out.
 */
void metrics_merge_add(struct metrics_merge *c, const char *instance, struct bytes text);
/*
 * The metrics of all processes of a cluster.  Blocks until all have answered, or for wait_ms; says who has not, also as
 * ddb_up, unless none has.  Returns how many of *all did.
 */
size_t metrics_merge_ask(struct metrics_merge *c, const char *home, const struct cluster *cluster, unsigned wait_ms,
                         size_t *all);
/* Each family once, its samples together, families in the order in which they first came. */
void metrics_merge_print(const struct metrics_merge *c, struct buf *out);

#endif
