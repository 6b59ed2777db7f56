/* data_scan: ddb scan. */
#include "data/core/data_pool.h"
#include "data/core/data_read.h"
#include "data/item/commands.h"
#include "grammar/command.h"

int data_scan_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct data_read r = DATA_READ_INIT;
	uint64_t segments = 1;
	const struct opt opts[] = {
		OPT_U64(0, "segments", "N", "scan N segments in parallel (1)", &segments, 1, DATA_POOL_MAX),
		DATA_READ_OPTS(r),
		DATA_TYPED(d),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb scan",
		.operands = "TABLE",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = data_open(&d, argv[i]);

	if (code == 0)
		code = data_read_begin(&r, &d, false);
	if (code == 0)
		code = data_read_end(&r);
	if (code == 0) {
		struct data_page_job job = data_read_job(&r, "Scan", (unsigned)segments);

		code = data_page_run(&d, &job);
	}
	data_read_fini(&r);
	return data_close(&d, code);
}
