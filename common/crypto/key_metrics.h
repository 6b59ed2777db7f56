/* key_metrics: the metrics that say which key encrypts, and how many bytes each key has.  See ddb-encryption(7). */
#ifndef COMMON_CRYPTO_KEY_METRICS_H
#define COMMON_CRYPTO_KEY_METRICS_H

#include "crypto/key_tally.h"

void key_metrics_begin_gauge(struct buf *out, const char *name, const char *help);
/* A sample with the label `key`.  kind: the value of a second label, or NULL. */
void key_metrics_put(struct buf *out, const char *name, uint64_t key, const char *kind, uint64_t value);

/* Those of a host: its current key, and then key_metrics_put_host_bytes for each kind of file. */
void key_metrics_begin_host(struct buf *out, uint64_t key);
void key_metrics_put_host_bytes(struct buf *out, const char *kind, const struct key_tally *bytes); /* at least 1 each */

#endif
