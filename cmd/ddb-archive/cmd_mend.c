/*
 * ddb-archive mend: checks the archive, and repairs what a live cluster can repair.  The agent runs it every hour, with
 * --for-agent.  That run reads a share of the objects instead of those that the tables need at present.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "cmd.h"
#include "folder/folder.h"
#include "folder/reunion.h"
#include "format/findings.h"
#include "format/predecessor.h"
#include "run/reporter.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"
#include "verify/alarms.h"
#include "verify/mend.h"
#include "verify/verify.h"

#define AGENT_BYTES_PER_S (32u << 20)
#define STEP_INTERVALS_MAX 4 /* after a long pause, one step makes up for no more than this */
#define PASS_SHARE 0.9       /* of the scrub interval; the rest allows for late steps */
#define RENEW_US UINT64_C(86400000000)

struct mending {
	struct archive a;
	struct verify v;
	struct findings_state state;
	uint64_t began;
	uint64_t interval_ms, scrub_ms; /* the agent's settings; interval_ms is 0 in any other run */
	bool renews;                    /* the pages, so that a rule that expires old objects never takes them */
};

/* The share of the objects that corresponds to the time since the last check. */
static struct faults_share choose_share(const struct mending *m)
{
	double elapsed_ms = (double)MIN((m->began - m->state.listed) / 1000, STEP_INTERVALS_MAX * m->interval_ms);
	double places = m->scrub_ms > 0 ? 1 + FINDINGS_PLACES * elapsed_ms / (PASS_SHARE * (double)m->scrub_ms) : 0;

	return (struct faults_share){ m->state.place, (uint64_t)MIN(places, FINDINGS_PLACES), FINDINGS_PLACES };
}

static int store_state(struct archive *a, void *arg)
{
	const struct mending *m = arg;

	if (m->renews)
		folder_renew(a, FOLDER_NEW_PAGES);
	return findings_put_state(a, &m->state);
}

static int record_check(struct mending *m)
{
	const struct faults_search *s = &m->v.search;
	bool has_read_all = !s->has_skipped || m->state.place + s->share.some >= FINDINGS_PLACES;

	m->state.listed = m->began;
	m->state.missing_key = s->missing_key;
	m->state.place = s->has_skipped ? (m->state.place + s->share.some) % FINDINGS_PLACES : 0;
	if (has_read_all)
		m->state.read = clock_wall_us();
	if (has_read_all || m->state.pass_began == 0)
		m->state.pass_began = m->began;
	m->renews = m->began - m->state.renewed >= RENEW_US;
	if (m->renews)
		m->state.renewed = m->began;
	return folder_commit(&m->a, store_state, m);
}

/* `ddb status` and `ddb doctor` learn of the check as they do of a run of verify. */
static void record_result(struct mending *m)
{
	int without_losses = m->state.missing_key != KEYRING_NONE ? DDB_EXIT_REFUSED : 0;
	struct alarms sum;

	if (alarms_read(&m->a, &sum) == 0)
		cron_record(&m->a, "verify", sum.losses > 0 ? DDB_EXIT_NEGATIVE : without_losses);
	free(sum.text);
}

/* A copy that is still under way does not fail the agent's check, which reports it as a finding. */
static int reunite(struct mending *m)
{
	struct predecessor_walk w = predecessor_walk_begin(&m->a);
	int code = reunion_run(&m->a);

	while (code == 0 && predecessor_walk_next(&w)) {
		enum succession_state state;

		if (succession_state(&m->a, w.view.id, &state) == 0 && state == SUCCESSION_TAKEN)
			code = reunion_run(&w.view);
	}
	predecessor_walk_end(&w);
	return code == DDB_EXIT_INCOMPLETE && m->interval_ms > 0 ? 0 : code;
}

/* Neither a lost branch nor a predecessor that cannot be read may keep the own tables from being repaired. */
static int check_and_repair(struct mending *m, bool changed)
{
	struct folder_info info;
	int reunited = reunite(m), code = folder_info(&m->a, &info), mended;

	if (code == 0)
		code = verify_folder(&m->a, &m->v);
	if (code != 0 || m->v.is_unrecorded)
		return code != 0 ? code : DDB_EXIT_IO;
	mended = mend_tables(&m->a, m->v.names, m->v.n);
	if (changed)
		m->state.mended = info.head.serial;
	if (m->v.n == 0 && (code = verify_predecessors(&m->a, &m->v)) == 0 && (code = record_check(m)) == 0)
		record_result(m);
	return mended != 0 ? mended : code != 0 ? code : reunited;
}

int cmd_mend(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct mending m = { .began = clock_wall_us() };
	bool backups = false, changed = false, exists = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "backups", "read all objects, which also checks every backup", &backups),
		OPT_FLAG(0, "changed", "in a bucket, read only the objects added since the last such run", &changed),
		OPT_MS(0, "for-agent", "TIME", NULL, &m.interval_ms, 1, UINT64_MAX / 1000000),
		OPT_MS(0, "scrub", "TIME", NULL, &m.scrub_ms, 0, UINT64_MAX / 4),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive mend",
		.operands = "[TABLE...]",
		.what = "repair a damaged archive by taking new snapshots",
		.example = "ddb-archive mend music",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	bool for_agent = m.interval_ms > 0;
	struct reporter *reporter;

	if (backups && changed)
		opt_fail(&usage, "give one of --backups and --changed");
	if (for_agent && o.bytes_per_s == 0)
		o.bytes_per_s = AGENT_BYTES_PER_S;
	code = timeline_enter(&m.a, &o);
	reporter = code == 0 ? reporter_open(&m.a, (struct reporter_subject){ .shown = NULL }) : NULL;
	if (code == 0)
		code = folder_exists(&m.a, &exists);
	if (code == 0)
		findings_get_state(&m.a, &m.state); /* if its page is lost, the check repairs the manifest */
	m.v = (struct verify){ .search.share = backups ? (struct faults_share){ 0, 1, 1 } : choose_share(&m),
		               .search.reads_small = m.scrub_ms > 0,
		               .names = argv + i,
		               .n = (size_t)(argc - i),
		               .reads_present = !for_agent,
		               .since = changed && m.a.dir == NULL ? m.state.mended : 0,
		               .is_silent = for_agent };
	m.v.is_thorough = !for_agent || m.state.place + m.v.search.share.some >= FINDINGS_PLACES;
	if (code == 0 && (exists || i < argc))
		code = check_and_repair(&m, changed);
	if (code == 0 && !for_agent)
		code = verify_need_keys(&m.a, &m.v);
	reporter_close(reporter);
	timeline_close(&m.a);
	return code == 0 && backups && m.v.lost_backups > 0 ? DDB_EXIT_NEGATIVE : code;
}
