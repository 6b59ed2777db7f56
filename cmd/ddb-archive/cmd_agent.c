/* ddb-archive agent: the daemon (agent/agent.h). */
#include "agent/agent.h"
#include "base/log.h"
#include "cmd.h"

int cmd_agent(int argc, char **argv)
{
	struct agent_options o = { .daemon = DAEMON_INIT };
	const struct opt opts[] = {
		DAEMON_OPTS(o.daemon),
		ARCHIVE_REPO_OPTS(o.archive),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive agent",
		.what = "archive continuously, and serve the API's backups and restores",
		.example = "ddb-archive agent --home /var/lib/ddb",
		.opts = opts,
	};

	log_open("ddb-archive");
	daemon_parse(&o.daemon, SETTING_BY_ARCHIVE, &usage, argc, argv);
	return agent_run(&o);
}
