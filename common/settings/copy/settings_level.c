#include "settings/copy/settings_level.h"

#include "proto/format_level.h"
#include "settings/settings_msg.h"

_Static_assert(FORMAT_LEVEL_SETTINGS >= FORMAT_LEVEL_ENCRYPTION, "one level implies the other");

enum result settings_level_reach(struct rpc *l, const struct cluster *c, uint64_t patience_ms)
{
	const struct rpc_admin q = { .verb = SETTINGS_VERB_CHANGE,
		                     .patience_ms = patience_ms,
		                     .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_call(l, c, &q, &answer, &m);

	buf_fini(&answer);
	return r;
}
