/*
 * metrics_merge: merges the Prometheus metrics of several processes into one text.  Each sample gets a label that names
 * its process.
 */
#ifndef COMMON_CALLS_METRICS_MERGE_H
#define COMMON_CALLS_METRICS_MERGE_H

#include "base/bytes.h"
#include "calls/rpc_fanout.h"

struct metrics_merge;

struct metrics_merge *metrics_merge_new(const char *label); /* the name of that label; not copied */
void metrics_merge_free(struct metrics_merge *c);

/*
 * text: as metrics_print makes it.  A family of metrics begins with "# HELP"; samples before the first family are left
 * out.
 */
void metrics_merge_add(struct metrics_merge *c, const char *process, struct bytes text);
/* Add the answers to MSG_metrics, and ddb_up for each process that was asked. */
void metrics_merge_answers(struct metrics_merge *c, const struct rpc_fanout *asks, size_t n);
/*
 * Fetch the metrics of all processes of a cluster.  Blocks until all have answered, or for wait_ms.  Unless none has
 * answered, those that have not are logged, and shown in ddb_up.  Returns how many answered; *all gets how many were
 * asked.
 */
size_t metrics_merge_ask(struct metrics_merge *c, const char *home, const struct cluster *cluster, unsigned wait_ms,
                         size_t *all);
/* Each family once, its samples together, families in the order in which they first came. */
void metrics_merge_print(const struct metrics_merge *c, struct buf *out);

#endif
