#include "settings/copy/settings_level.h"

#include "proto/format_level.h"
#include "settings/settings_msg.h"

static_assert(FORMAT_LEVEL_SETTINGS >= FORMAT_LEVEL_ENCRYPTION, "one level implies the other");

enum result settings_level_reach(struct rpc *l, const struct cluster *c, uint64_t patience_ms)
{
	const struct rpc_admin q = { .request = admin_settings_change(NULL),
		                     .patience_ms = patience_ms,
		                     .retry_unavailable = true };
	enum result r = rpc_admin_tell(l, c, &q);

	return r == RESULT_UNKNOWN_VERB ? RESULT_NOT_SUPPORTED : r;
}
