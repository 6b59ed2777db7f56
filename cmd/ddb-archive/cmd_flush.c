/* ddb-archive flush: archives the last writes before a cluster stops (push/flush.h). */
#include "cmd.h"
#include "push/flush.h"
#include "timeline/timeline.h"

int cmd_flush(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive flush",
		.what = "archive the last writes before the cluster stops",
		.opts = opts,
	};
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	code = timeline_enter(&a, &o);
	if (code == 0)
		code = flush_run(&a);
	timeline_close(&a);
	return code;
}
