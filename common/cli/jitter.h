/*
 * jitter: delays the start of a cron job, so that the same job does not start on all machines at once.
 * The delay is a hash of the host name, the cluster's home and the command, so it is the same each time.
 */
#ifndef COMMON_CLI_JITTER_H
#define COMMON_CLI_JITTER_H

#include <stdint.h>

#include "base/signals.h"

#define JITTER_MS_MAX 86400000

uint64_t jitter_ms(const char *host, const char *home, const char *command, uint64_t most_ms); /* 0 .. most_ms */
/* Sleep for this machine's delay, or until a signal comes.  most_ms: at most JITTER_MS_MAX */
void jitter_wait(const struct signals *s, const char *home, const char *command, uint64_t most_ms);

#endif
