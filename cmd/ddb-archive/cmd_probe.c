/* ddb-archive probe: tests whether the repository is usable. */
#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "cmd.h"
#include "format/archive.h"
#include "format/health_pipe.h"
#include "timeline/keepalive.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"

#define RETRY_MS 2000 /* the user wants a quick answer */
/* A server may need this long for the first write to a new bucket.  SeaweedFS first creates volumes for it. */
#define FIRST_WRITE_MS 25000

static enum repo_result probe_and_warn(const struct archive *a, enum repo_probe_depth depth)
{
	const char *note;
	enum repo_result r = repo_probe(a->repo, depth, &note);

	if (r == REPO_OK && note != NULL)
		log_warn("%s", note);
	return r;
}

/*
 * Test only that an object can be written, because the archive also works without conditional PUT.  The agent decides
 * when to try again.
 */
static int probe_for_agent(const struct archive *a)
{
	bool written = probe_and_warn(a, REPO_PROBE_WRITE) == REPO_OK;

	health_pipe_send(written ? HEALTH_PIPE_WRITABLE : HEALTH_PIPE_UNWRITABLE, written ? "" : repo_why(a->repo));
	return DDB_EXIT_DONE;
}

static int probe_for_user(const struct archive *a)
{
	enum repo_result r = probe_and_warn(a, REPO_PROBE_RULES);
	struct buf about = { 0 };
	int code;

	repo_describe(a->repo, &about);
	code = out_finish(&about);
	return r == REPO_OK ? code : archive_failed(a, "probe", r);
}

/*
 * For `ddb rescue`, whose own host is stopped.  Returns DDB_EXIT_BUSY if another host writes to the archive, and
 * DDB_EXIT_INCOMPLETE if the archive cannot show that.
 */
static int watch_writers(struct archive *a)
{
	enum succession_life life = SUCCESSION_SILENT;
	int code = archive_may_be_fenced(a) ? succession_watch(a, &life) : 0;

	if (code != 0 || life == SUCCESSION_SILENT)
		return code;
	return life == SUCCESSION_ALIVE ? DDB_EXIT_BUSY : DDB_EXIT_INCOMPLETE;
}

int cmd_probe(int argc, char **argv)
{
	struct archive_options o = { .retry_ms = RETRY_MS };
	bool for_agent = false, keeps_alive = false, writers = false;
	const struct opt opts[] = {
		OPT_LAST(0, "role", "KIND", "use the credentials of a role: web-identity, container or instance",
		         &o.role),
		OPT_FLAG(0, "for-agent", "only test a write, and report to the agent that started this process",
		         &for_agent),
		OPT_FLAG(0, "keep-alive", NULL, &keeps_alive),
		OPT_FLAG(0, "watch-fence", NULL, &keeps_alive), /* from the agent of an earlier version */
		OPT_FLAG(0, "watch-writers", NULL, &writers),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive probe",
		.what = "test whether the archive's directory or bucket is usable",
		.example = "ddb-archive probe --repo dir:new-archive",
		.opts = opts,
	};
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	/* `ddb config set archive` tests a repository before there is a key. */
	o.only_probes = o.repo != NULL && !keeps_alive && !writers && !for_agent;
	o.silence_ms = o.only_probes ? FIRST_WRITE_MS : 0;
	code = timeline_open(&a, &o);
	if (code != 0) /* the agent has been told why through its pipe */
		code = keeps_alive ? DDB_EXIT_UNAVAILABLE : for_agent ? DDB_EXIT_DONE : code;
	else if (keeps_alive)
		keepalive_run(&a);
	else
		code = writers ? watch_writers(&a) : for_agent ? probe_for_agent(&a) : probe_for_user(&a);
	timeline_close(&a);
	return code;
}
