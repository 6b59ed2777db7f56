/* settings_level: the format level that the cluster's settings need, and with them encryption. */
#ifndef COMMON_SETTINGS_COPY_SETTINGS_LEVEL_H
#define COMMON_SETTINGS_COPY_SETTINGS_LEVEL_H

#include "calls/rpc_admin.h"

/*
 * Have autoadmin raise the catalogue to that level.  RESULT_NOT_SUPPORTED: that would end the way back to an earlier
 * version, so it takes `ddb upgrade finish`.  Other failures: no autoadmin was active in time.  Does not log.
 */
enum result settings_level_reach(struct rpc *l, const struct cluster *c, uint64_t patience_ms);

#endif
