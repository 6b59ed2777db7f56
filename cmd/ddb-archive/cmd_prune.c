/* ddb-archive prune: deletes what no restore and no backup needs any more. */
#include "cmd.h"
#include "prune/prune.h"
#include "run/job.h"
#include "timeline/review.h"
#include "timeline/timeline.h"

int cmd_prune(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cron_options when = { .jitter_ms = 0 };
	struct prune_options prune = { .max_delete = UINT64_MAX };
	const struct opt opts[] = {
		OPT_MS(0, "keep-within", "TIME", "retention period (default: each table's recovery period, or 35d)",
		       &prune.within_ms, 1, UINT64_MAX / 1000000),
		OPT_FLAG('n', "dry-run", "only print what would be deleted", &prune.dry_run),
		OPT_SIZE(0, "max-bytes", "BYTES", "shorten the retention period until the archive fits in this size",
		         &prune.max_bytes, 1, 1ull << 50),
		OPT_U64(0, "max-delete", "N", "delete at most N objects", &prune.max_delete, 1, UINT64_MAX),
		OPT_FLAG(0, "trust-clock", "accept that the clock has jumped forward", &prune.trust_clock),
		OPT_STR(0, "delete-backup", "ARN", "also delete this backup; works even if the bucket is full",
		        &prune.delete_backup),
		CRON_OPTS(when),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive prune",
		.operands = "[TABLE...]",
		.what = "delete archived data that is older than the retention period",
		.example = "ddb-archive prune --keep-within 7d --dry-run",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct cron cron = { .lock = -1 };
	struct archive a;

	prune.quiet = o.quiet;
	prune.is_routine = job_is_child();
	code = timeline_enter(&a, &o);
	if (code == 0)
		code = cron_begin(&cron, &a, "prune", CRON_DELETE, &when);
	if (code == 0 && !prune.dry_run)
		code = review_await_erasure(&a, &cron);
	if (code == 0)
		code = prune_run(&a, &cron, &prune, argv + i, (size_t)(argc - i));
	code = cron_end(&cron, code);
	timeline_close(&a);
	return code;
}
