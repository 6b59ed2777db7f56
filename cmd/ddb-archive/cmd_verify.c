/* ddb-archive verify: checks the integrity of the archive. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cmd.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/folder_listing.h"
#include "folder/last_commit.h"
#include "folder/upload.h"
#include "format/clusters.h"
#include "format/predecessor.h"
#include "os/privilege.h"
#include "run/cron.h"
#include "timeline/timeline.h"
#include "verify/verify.h"

#define STATE "verify-state"
#define AFTER_ALL_NAMES "~"

/*
 * The state file for the next run.  "turn N" counts the completed samples, and "from NAME" is where a run stopped at
 * its time limit.
 */
struct state {
	char *path, from[REPO_NAME_BYTES_MAX + 1];
	uint64_t turn;
};

static void load_state(struct state *s)
{
	struct buf text = { 0 };

	if (privilege_read(s->path, &text) == 0) {
		buf_u8(&text, 0);
		if (sscanf((const char *)text.p, "turn %" SCNu64 "\nfrom %1024s", &s->turn, s->from) < 1)
			log_warn("%s is malformed, so verification starts from the beginning", s->path);
	}
	buf_fini(&text);
}

static int save_state(const struct state *s)
{
	struct buf text = { 0 };
	int rc;

	buf_fmt(&text, "turn %" PRIu64 "\nfrom %s\n", s->turn, s->from);
	rc = privilege_replace(s->path, buf_view(&text), 0);
	buf_fini(&text);
	return rc == 0 ? 0 : DDB_EXIT_IO;
}

/* Each folder that is verified by name, and each copy, has a resume point of its own. */
static char *usual_state_path(const struct archive *a)
{
	char *name = predecessor_is_view(a)     ? mem_fmt(STATE "-%s", a->id)
	             : archive_is_configured(a) ? mem_str(STATE)
	                                        : mem_fmt(STATE "-%016" PRIx64, a->repo_hash);
	char *path = archive_state_file(a, name);

	free(name);
	return path;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

/*
 * The named folder comes first, and then its predecessors in the order of their names.  So a resume point lies either
 * in the first, or after all of it.  Without the key only the checksums of the first can be verified.
 */
static int verify_folders(struct archive *named, struct verify *v, const char *from)
{
	bool is_in_first = from[0] == '\0' || bytes_starts(bytes_str(from), bytes_str(named->id));
	int code;

	v->search.from = is_in_first ? from : AFTER_ALL_NAMES;
	code = verify_folder(named, v);
	v->search.from = is_in_first ? NULL : from;
	if (code == 0 && v->n == 0 && !v->is_named && folder_try_refresh(named) == REPO_OK)
		code = verify_predecessors(named, v);
	if (v->is_unrecorded)
		log_warn("verify: the result cannot be stored in the archive, so `ddb status` may not show it yet");
	return code == 0 ? verify_need_keys(named, v) : code;
}

static int run_verify(struct archive *named, struct verify *v, struct state *s)
{
	struct faults_search *search = &v->search;
	int code;

	search->share.first = s->turn * search->share.some;
	code = verify_folders(named, v, s->from);
	if (code != 0)
		return code;
	s->turn += search->at == NULL && search->share.of > 1;
	snprintf(s->from, sizeof s->from, "%s", search->at != NULL ? search->at : "");
	log_info("verify: %" PRIu64 " objects, %" PRIu64 " MB%s%s", search->objects, search->bytes >> 20,
	         search->at != NULL ? "; the next run resumes at " : "", s->from);
	return save_state(s) != 0 ? DDB_EXIT_IO : search->at != NULL ? DDB_EXIT_INCOMPLETE : v->skipped;
}

/* An archive that has vanished completely leaves no other finding. */
static bool has_vanished(struct archive *a)
{
	char *text;
	uint64_t lost_at = last_commit_lost_at(a);

	if (lost_at == 0)
		return folder_try_refresh(a) == REPO_OK && last_commit_lost_at(a) > 0; /* that has logged it */
	text = last_commit_notice(a, lost_at);
	log_err("%s", text);
	free(text);
	return true;
}

/* Without any commit, a copy has no rows that could be wrong.  So it must have only objects of format 1. */
static int need_manifest(struct archive *a)
{
	struct folder_listing l = { .bytes = 0 };
	struct folder_info info;
	int code;

	if (folder_try_refresh(a) != REPO_OK || folder_info(a, &info) != 0 || info.head.serial > 0)
		return 0; /* the check reports a manifest that cannot be read */
	code = folder_listing_read(a, "", &l);
	if (code == 0 && l.objects.n == 0)
		code = archive_error(
			a, DDB_EXIT_NEGATIVE,
			"the repository has no folder %s, so nothing of this cluster can be restored from it; "
			"check the path, and whether its disk is mounted",
			a->id);
	for (size_t i = 0; i < l.objects.n && code == 0; i++)
		if (upload_parse(row_list_at(&l.objects, i).key, &(uint64_t){ 0 }))
			code = archive_error(
				a, DDB_EXIT_NEGATIVE,
				"the folder %s has data objects, but no manifest, so nothing can be restored from "
				"it; copy %s/" COMMIT_DIR ", too",
				a->id, a->id);
	folder_listing_fini(&l);
	return code;
}

/* "1/30" */
static bool read_sample(const char *text, struct faults_share *c)
{
	int used = 0;

	return sscanf(text, "%9" SCNu64 "/%9" SCNu64 "%n", &c->some, &c->of, &used) == 2 && text[used] == '\0' &&
	       c->some > 0 && c->some <= c->of;
}

int cmd_verify(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cron_options when = { .jitter_ms = 0 };
	const char *sample = NULL, *path = NULL, *cluster = NULL;
	bool quick = false, full = false, sums = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "quick", "only check that the objects in the manifest are listed in the archive", &quick),
		OPT_LAST(0, "sample", "N/M",
		         "like --quick, but also read N of every M objects, different ones each run", &sample),
		OPT_FLAG(0, "full", "read every object (the default)", &full),
		OPT_FLAG(0, "checksums", "verify only the checksums, which needs no key", &sums),
		OPT_MS(0, "max-time", "TIME", "stop after TIME with exit code 3; the next run resumes", &when.max_ms, 1,
		       UINT64_MAX / 1000000),
		OPT_LAST(0, "state", "FILE", "file with the resume point (default: HOME/archive-state/" STATE ")",
		         &path),
		CLUSTERS_OPT(&cluster),
		CRON_OPTS(when),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive verify",
		.operands = "[TABLE...]",
		.what = "check the archive for damaged or missing objects",
		.example = "ddb-archive verify --sample 1/30 --max-time 10m",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct state state = { .turn = 0 };
	struct cron cron = { .lock = -1 };
	struct archive a, named;
	struct verify v = { .search = { &cron, { .some = !quick, .of = 1 }, .only_checksums = sums },
		            .names = argv + i,
		            .n = (size_t)(argc - i),
		            .is_thorough = true,
		            .is_named = cluster != NULL };

	if (quick + full + sums + (sample != NULL) > 1)
		opt_fail(&usage, "give one of --quick, --sample, --full and --checksums");
	if (sums && i < argc)
		opt_fail(&usage, "--checksums always checks all tables; leave out the table name");
	if (sample != NULL && !read_sample(sample, &v.search.share))
		opt_fail(&usage, "--sample: \"%s\" is not N/M, such as 1/30", sample);
	clusters_check_id(&usage, cluster);
	code = timeline_open(&a, &o);
	named = cluster != NULL ? predecessor_view(&a, cluster) : a;
	v.only_reads = !archive_is_configured(&a); /* and the locks are about the cluster's own archive */
	if (code == 0)
		code = cron_begin(&cron, &a, verify_run_name(&a), v.only_reads ? 0 : CRON_VERIFY | CRON_READ, &when);
	if (code == 0)
		code = cluster != NULL ? clusters_need_other(&named) : clusters_need_own(&a, &o);
	if (code == 0 && v.only_reads)
		code = need_manifest(&named);
	if (code == 0) {
		v.findings += has_vanished(&a);
		state.path = path != NULL ? mem_str(path) : usual_state_path(&named);
		load_state(&state);
		code = run_verify(&named, &v, &state);
	}
	if (v.findings > 0)
		code = DDB_EXIT_NEGATIVE;
	code = cron_end(&cron, code);
	free(state.path);
	free(v.search.at);
	timeline_close(&a);
	return code;
}
