/* ddb-archive agent: the daemon (agent/agent.h). */
#include "agent/agent.h"
#include "base/log.h"
#include "cmd.h"

#define REPAIR_MS (6 * 3600000)
#define JOBS 2
#define JOBS_MAX 500

int cmd_agent(int argc, char **argv)
{
	struct agent_options o = { .daemon = DAEMON_INIT, .repair_ms = REPAIR_MS, .jobs = JOBS };
	const struct opt opts[] = {
		DAEMON_OPTS(o.daemon),
		ARCHIVE_REPO_OPTS(o.archive),
		OPT_SIZE(0, "archive-bytes", "BYTES", "size limit of the archive; shortens the retention period",
		         &o.max_bytes, 1u << 20, 1ull << 50),
		OPT_U64(0, "jobs", "N", "concurrent jobs of each kind: backup, restore, export, import (2)", &o.jobs, 1,
		        JOBS_MAX),
		OPT_MS(0, "mend-every", "TIME", "interval between runs of `ddb-archive mend` (6h)", &o.repair_ms, 100,
		       UINT64_MAX / 1000000),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive agent",
		.what = "archive continuously, and serve the API's backups and restores",
		.opts = opts,
	};

	log_open("ddb-archive");
	opt_parse(&usage, argc, argv);
	return agent_run(&o);
}
