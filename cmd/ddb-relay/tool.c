#include "tool.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "calls/locate.h"

int tool_open(struct tool *t)
{
	int code = home_region_open(&t->where, &t->home, &t->cluster);

	t->stop.fd = -1;
	if (code != 0)
		return code;
	if (t->cluster.peers_n == 0) {
		log_err("%s: no remote regions are configured, so there are no global tables; see ddb-regions(7)",
		        t->home);
		return DDB_EXIT_USAGE;
	}
	t->link = rpc_open(t->home, &t->cluster);
	if (locate_is_stopped(t->link, &t->cluster, t->home))
		return home_say_away(t->home);
	return signals_open(&t->stop, (const int[]){ SIGINT, SIGTERM, 0 });
}

void tool_close(struct tool *t)
{
	rpc_close(t->link);
	signals_close(&t->stop);
	cluster_fini(&t->cluster);
	free(t->home);
}

int tool_replica(struct tool *t, const char *region, const char *table, struct rpc_relay *out)
{
	*out = (struct rpc_relay){ .link = t->link,
		                   .region = region != NULL ? region : t->cluster.region,
		                   .name = table,
		                   .patience_ms = t->patience_ms,
		                   .signals = &t->stop };
	if (strcmp(out->region, t->cluster.region) != 0 && cluster_peer(&t->cluster, out->region) == NULL) {
		log_err("there is no region %s; `ddb region list` shows those that this cluster knows", out->region);
		return DDB_EXIT_USAGE;
	}
	return tool_code(t, out, rpc_relay_describe(out));
}

int tool_code(struct tool *t, const struct rpc_relay *r, enum result result)
{
	if (result == RESULT_OK)
		return 0;
	if (signals_asked(&t->stop))
		return DDB_EXIT_INCOMPLETE;
	log_err("%s", r->why);
	switch (result) {
	case RESULT_NO_TABLE:
		return DDB_EXIT_NEGATIVE;
	case RESULT_ACCESS_DENIED:
	case RESULT_NOT_PEER:
		return DDB_EXIT_REFUSED;
	case RESULT_INVALID:
		return DDB_EXIT_USAGE;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}
