/*
 * jitter: commands that the crons of several machines start at the same moment do not all begin then.
 * How long one waits follows from the machine, the cluster's home and the command, so it is the same each time.
 */
#ifndef COMMON_CLI_JITTER_H
#define COMMON_CLI_JITTER_H

#include <stdint.h>

#include "base/signals.h"

#define JITTER_MS_MAX 86400000

uint64_t jitter_ms(const char *host, const char *home, const char *command, uint64_t most_ms); /* 0 .. most_ms */
/* Wait so long on this machine, or until a signal comes.  most_ms: at most JITTER_MS_MAX */
void jitter_wait(const struct signals *s, const char *home, const char *command, uint64_t most_ms);

#endif
