/* ddb-archive probe: tests whether the repository is usable. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/wait.h"
#include "cmd.h"
#include "format/archive.h"
#include "format/health_pipe.h"
#include "format/predecessor.h"

#define RETRY_MS 2000    /* the user wants a quick answer */
#define FENCE_US 2000000 /* between two looks for the fence */
#define SILENCE_MS 25000 /* a cluster that runs stores its restorable times every 10 s */

/*
 * Test only that an object can be written, because the archive also works without conditional PUT.  The agent decides
 * when to try again.
 */
static int probe_for_agent(const struct archive_options *o)
{
	char *name = mem_fmt("probe/%016" PRIx64 "-%d", clock_wall_us(), (int)getpid());
	struct archive a;
	bool written;

	if (archive_open(&a, o) == 0) {
		written = repo_put(a.repo, name, BYTES_LIT("probe")) == REPO_OK;
		health_pipe_send(written ? HEALTH_PIPE_WRITABLE : HEALTH_PIPE_UNWRITABLE,
		                 written ? "" : repo_why(a.repo));
		if (written)
			repo_delete(a.repo, name);
	}
	archive_close(&a);
	free(name);
	return DDB_EXIT_DONE;
}

static int watch_fence(const struct archive_options *o)
{
	struct archive a;
	int code = archive_open(&a, o);

	while (code == 0 && !archive_obey_fence(&a))
		wait_sleep_us(FENCE_US);
	archive_close(&a);
	return code == 0 ? DDB_EXIT_DONE : DDB_EXIT_UNAVAILABLE;
}

/*
 * For `ddb rescue`, whose own host is stopped.  Returns DDB_EXIT_BUSY if another host writes to the archive.  The age
 * of the last write proves nothing, because its time is by the clock of another host.
 */
static int watch_writers(const struct archive_options *o)
{
	uint64_t first = 0, last;
	struct archive a;
	struct wait w;
	int code = archive_open(&a, o);

	if (code == 0 && archive_may_be_fenced(&a)) {
		code = predecessor_last_written(&a, &first);
		if (code == 0 && first == 0)
			log_info("the archive has no backup and no restorable time of this cluster, so it cannot show "
			         "whether other hosts still run");
	}
	if (code == 0 && first > 0) {
		log_info("watching the archive for %d s, to see whether other hosts still write to it",
		         SILENCE_MS / 1000);
		w = wait_begin(SILENCE_MS, WAIT_EVERY(500));
		while (code == 0 && wait_more(&w))
			if ((code = predecessor_last_written(&a, &last)) == 0 && last > first)
				code = DDB_EXIT_BUSY;
	}
	archive_close(&a);
	return code;
}

int cmd_probe(int argc, char **argv)
{
	struct archive_options o = { .retry_ms = RETRY_MS };
	bool for_agent = false, fence = false, writers = false;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_STR(0, "role", "KIND", "use the key of a role: web-identity, container or instance", &o.role),
		OPT_FLAG(0, "for-agent", "only test a write, and report to the agent that started this process",
		         &for_agent),
		OPT_FLAG(0, "watch-fence", NULL, &fence),
		OPT_FLAG(0, "watch-writers", NULL, &writers),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive probe",
		.what = "test whether the repository is usable",
		.opts = opts,
	};
	struct buf about = { 0 };
	struct archive a;
	enum repo_result r;
	int code;

	opt_parse(&usage, argc, argv);
	if (fence)
		return watch_fence(&o);
	if (writers)
		return watch_writers(&o);
	if (for_agent)
		return probe_for_agent(&o);
	o.only_probes = o.repo != NULL; /* `ddb config set archive` tests a repository before there is a key */
	code = archive_open(&a, &o);
	if (code == 0) {
		r = repo_probe(a.repo);
		repo_describe(a.repo, &about);
		code = out_write(buf_view(&about));
		if (r != REPO_OK)
			code = archive_failed(&a, "probe", r);
	}
	buf_fini(&about);
	archive_close(&a);
	return code;
}
