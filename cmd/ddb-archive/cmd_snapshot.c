/* ddb-archive snapshot: copies all items of a table into the archive now. */
#include "cmd.h"
#include "push/push.h"

int cmd_snapshot(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive snapshot",
		.operands = "TABLE",
		.what = "take a snapshot of a table now",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct push p = { .snapshot = true };
	struct archive a;

	code = archive_open(&a, &o);
	if (code == 0)
		code = push_begin(&a, argv[i], &p);
	if (code == 0)
		code = push_run(&a, &p);
	push_end(&p);
	archive_close(&a);
	return code;
}
