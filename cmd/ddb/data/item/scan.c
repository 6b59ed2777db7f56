/* scan: ddb scan. */
#include "data/core/pool.h"
#include "data/item/reading.h"
#include "grammar/command.h"

int scan_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct reading r = READING_INIT;
	uint64_t segments = 1;
	const struct opt opts[] = {
		OPT_U64(0, "segments", "N", "scan N segments in parallel (default: 1)", &segments, 1, POOL_MAX),
		READING_OPTS(r),
		DATA_TYPED(d),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb scan",
		.operands = "TABLE",
		.example = "ddb scan music --filter 'year < 1968' --table",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = data_open(&d, argv[i]);

	if (code == 0)
		code = reading_begin(&r, &d, false);
	if (code == 0)
		code = reading_end(&r);
	if (code == 0) {
		struct page_job job = reading_job(&r, d.table, "Scan", (unsigned)segments);

		code = page_run(&d, &job);
	}
	return data_close(&d, reading_close(&r, code));
}
