/* ddb metrics: the metrics of all processes of a cluster. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/opt.h"
#include "base/out.h"
#include "home/home_region.h"
#include "calls/metrics_merge.h"
#include "grammar/command.h"

#define WAIT_MS 3000

static int print_all(const char *home, const struct cluster *cluster)
{
	struct metrics_merge *c = metrics_merge_new();
	struct buf out = { 0 };
	size_t n, answered = metrics_merge_ask(c, home, cluster, WAIT_MS, &n);
	int code;

	metrics_merge_print(c, &out);
	code = out_write(buf_view(&out));
	if (code == DDB_EXIT_DONE && answered < n)
		code = answered == 0 ? home_say_away(home) : DDB_EXIT_NEGATIVE;
	buf_fini(&out);
	metrics_merge_free(c);
	return code;
}

int metrics_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb metrics",
		.opts = opts,
	};
	struct cluster cluster;
	char *home;
	int code;

	command_parse(&usage, argc, argv);
	code = home_region_open(&where, &home, &cluster);
	if (code == 0)
		code = print_all(home, &cluster);
	cluster_fini(&cluster);
	free(home);
	return code;
}
