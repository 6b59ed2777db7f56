/* ddb-relay: replicates global tables between regions.  See ddb-relay(8), and DESIGN in this folder. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "daemon/daemon.h"
#include "cmd.h"
#include "grammar/effect.h"
#include "host.h"

static const struct opt_command commands[] = {
	{ "pull", "print a region's writes to a global table", cmd_pull },
	{ "push", "write such rows to this region", cmd_push },
	{ NULL, NULL, NULL },
};

static struct daemon d = DAEMON_INIT;
static struct relay_options options;
static bool no_throttle;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_FLAG(0, "no-throttle", "do not report the capacity of replicated writes to ddb-gac", &no_throttle),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-relay",
	.what = "replicate global tables between regions; the commands pull and push have their own --help",
	.opts = opts,
};

static int serve(int argc, char **argv)
{
	struct host *h = NULL;
	int code;

	log_open("ddb-relay");
	relay_options_default(&options);
	daemon_parse(&d, SETTING_BY_RELAY, &usage, argc, argv);
	code = daemon_open(&d, "ddb-relay", NET_TOOL, NULL);
	options.poll_ms = settings_state_number(&d.settings, SETTING_RELAY_POLL);
	options.horizon_ms = settings_state_number(&d.settings, SETTING_HORIZON);
	options.page_bytes = (uint32_t)settings_state_number(&d.settings, SETTING_RELAY_PAGE);
	if (d.life_fd == DAEMON_FD_NONE) /* a supervisor passes the option */
		no_throttle |= settings_state_number(&d.settings, SETTING_NO_THROTTLE) != 0;
	if (code == 0 && (h = host_open(&d, &options, !no_throttle)) == NULL)
		code = DDB_EXIT_USAGE;
	if (code == 0) {
		daemon_ready(&d);
		code = daemon_run(&d, host_drain, h);
		host_close(h);
	}
	daemon_close(&d);
	host_free(h);
	return code;
}

int main(int argc, char **argv)
{
	if (argc < 2 || argv[1][0] == '-')
		return serve(argc, argv);
	log_open_tool("ddb-relay");
	if (fault_arm(getenv("DDB_FAULT")) != 0)
		return DDB_EXIT_USAGE;
	effect_declare("relay", argv + 1, "");
	return opt_run(usage.program, usage.what, NULL, commands, argc, argv);
}
