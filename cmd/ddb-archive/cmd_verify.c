/* ddb-archive verify: checks the integrity of the archive. */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cmd.h"
#include "format/access_object.h"
#include "format/clusters.h"
#include "format/predecessor.h"
#include "os/privilege.h"
#include "run/cron.h"
#include "folder/folder.h"
#include "folder/last_commit.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"
#include "verify/verify.h"

#define STATE "verify-state"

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
			log_warn("%s is malformed, so everything is verified", s->path);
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

struct totals {
	pthread_mutex_t lock; /* for the counters and the resume point */
	struct verify *all;
};

static bool is_done(void *arg, const struct inventory *i)
{
	const struct verify *c = ((const struct totals *)arg)->all;
	char *dir = archive_table(c->a, i->table);
	bool done = c->from != NULL && strncmp(dir, c->from, strlen(dir)) < 0;

	free(dir);
	return done;
}

/* Tables begin in the order of their objects, so the next run resumes at the earliest point where one has stopped. */
static int verify_one(struct archive *own, void *arg, struct inventory *i)
{
	struct totals *t = arg;
	struct verify *all = t->all, before, c;
	int code;

	pthread_mutex_lock(&t->lock);
	c = before = *all;
	pthread_mutex_unlock(&t->lock);
	c.a = own;
	c.at = NULL;
	code = verify_table(&c, i);
	pthread_mutex_lock(&t->lock);
	all->objects += c.objects - before.objects;
	all->bytes += c.bytes - before.bytes;
	all->findings += c.findings - before.findings;
	all->checked += c.checked - before.checked;
	if (c.at != NULL && (all->at == NULL || strcmp(c.at, all->at) < 0)) {
		free(all->at);
		all->at = mem_str(c.at);
	}
	pthread_mutex_unlock(&t->lock);
	free(c.at);
	return code;
}

static int verify_tables(struct verify *c, char *const *names, size_t n)
{
	struct totals t = { PTHREAD_MUTEX_INITIALIZER, c };

	return inventory_visit(c->a, names, n, &(struct inventory_visitor){ is_done, verify_one, &t });
}

static int verify_keys(struct verify *c)
{
	struct access_object k;
	int code = access_object_get(c->a, &k);

	c->objects += k.version != 0;
	c->bytes += k.raw.n;
	c->findings += k.damaged;
	if (k.damaged)
		log_err("verify: %s is damaged, so the users, roles and keys cannot be recovered; `ddb-archive mend` "
		        "writes it again",
		        k.name);
	access_object_fini(&k);
	return code;
}

/* --- folders ------------------------------------------------------------------------------------------------------ */

static int by_id(const void *a, const void *b)
{
	return strcmp(((const struct archive *)a)->id, ((const struct archive *)b)->id);
}

/* Append the predecessors that a has taken over; nobody else verifies those. */
static int add_taken(struct archive *a, struct archive **folder, size_t *folders)
{
	struct predecessor_walk w = predecessor_walk_begin(a);

	while (predecessor_walk_next(&w)) {
		enum succession_state state;

		w.code = succession_state(a, w.view.id, &state);
		if (state == SUCCESSION_TAKEN)
			MEM_PUSH(*folder, *folders, w.view);
	}
	return predecessor_walk_end(&w);
}

/* The folders ascend, so one resume point serves all. */
static int verify_folders(struct verify *c, bool sums, char *const *tables, size_t n)
{
	struct archive *named = c->a, *folder = mem_copy(named, sizeof *named);
	size_t folders = 1;
	int code = n > 0 || predecessor_is_view(named) ? 0 : add_taken(named, &folder, &folders);

	qsort(folder, folders, sizeof *folder, by_id);
	for (c->a = folder; c->a < folder + folders && code == 0; c->a++)
		code = sums ? verify_checksums(c) : verify_tables(c, tables, n);
	c->a = named;
	free(folder);
	return code;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

/* Each folder that is verified by name has a resume point of its own. */
static char *usual_state_path(const struct archive *a)
{
	char *name = predecessor_is_view(a) ? mem_fmt(STATE "-%s", a->id) : mem_str(STATE),
	     *path = archive_state_file(a, name);

	free(name);
	return path;
}

static int run_verify(struct verify *c, struct state *s, bool sums, char *const *tables, size_t n)
{
	int code = sums || n > 0 ? 0 : verify_keys(c);

	if (code != 0)
		return code;
	c->turn = s->turn * c->some;
	c->from = s->from[0] != '\0' ? s->from : NULL;
	code = verify_folders(c, sums, tables, n);
	if (code != 0 && code != DDB_EXIT_INCOMPLETE)
		return code;
	s->turn += code == 0 && c->how == VERIFY_SAMPLE;
	snprintf(s->from, sizeof s->from, "%s", code == DDB_EXIT_INCOMPLETE ? c->at : "");
	if (code == DDB_EXIT_INCOMPLETE)
		log_info("verify: %" PRIu64 " objects, %" PRIu64 " MB; the next run resumes at %s", c->objects,
		         c->bytes >> 20, c->at);
	else
		log_info("verify: %" PRIu64 " objects, %" PRIu64 " MB", c->objects, c->bytes >> 20);
	return code;
}

/* An archive that has vanished completely leaves no other finding. */
static bool has_vanished(struct archive *a)
{
	char *text;
	uint64_t lost_at = last_commit_lost_at(a);

	if (lost_at == 0)
		return folder_refresh(a) == 0 && last_commit_lost_at(a) > 0; /* folder_refresh has logged it */
	text = last_commit_notice(a, lost_at);
	log_err("%s", text);
	free(text);
	return true;
}

/* "1/30" */
static bool read_sample(const char *text, struct verify *c)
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
		ARCHIVE_OPTS(o),
		CRON_OPTS(when),
		CLUSTERS_OPT(&cluster),
		OPT_FLAG(0, "quick", "read only names, definitions and the ends of snapshots", &quick),
		OPT_LAST(0, "sample", "N/M", "also read N of every M objects; the next run reads others", &sample),
		OPT_FLAG(0, "full", "read every object; the default", &full),
		OPT_FLAG(0, "checksums", "verify only the checksums, which needs no key", &sums),
		OPT_MS(0, "max-time", "TIME", "stop after TIME with exit code 3; the next run resumes", &when.max_ms, 1,
		       UINT64_MAX / 1000000),
		OPT_LAST(0, "state", "FILE", "file with the resume point (HOME/archive-state/" STATE ")", &path),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive verify",
		.operands = "[TABLE...]",
		.what = "check the archive for damaged or missing objects",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct state state = { .turn = 0 };
	struct cron cron = { .lock = -1 };
	struct archive a, named;
	struct verify c = { .a = &named,
		            .cron = &cron,
		            .how = quick            ? VERIFY_NAMES
		                   : sample != NULL ? VERIFY_SAMPLE
		                                    : VERIFY_ALL };

	if (quick + full + sums + (sample != NULL) > 1)
		opt_fail(&usage, "give one of --quick, --sample, --full and --checksums");
	if (sums && i < argc)
		opt_fail(&usage, "--checksums is for all tables");
	if (sample != NULL && !read_sample(sample, &c))
		opt_fail(&usage, "--sample: \"%s\" is not N/M, such as 1/30", sample);
	clusters_check_id(&usage, cluster);
	code = timeline_open(&a, &o);
	named = cluster != NULL ? predecessor_view(&a, cluster) : a;
	if (code == 0)
		code = cron_begin(&cron, &a, "verify", CRON_VERIFY | CRON_READ, &when);
	if (code == 0)
		code = cluster != NULL ? clusters_need_other(&named) : clusters_need_own(&a, &o);
	if (code == 0) {
		c.findings += has_vanished(&a);
		state.path = path != NULL ? mem_str(path) : usual_state_path(&named);
		load_state(&state);
		code = run_verify(&c, &state, sums, argv + i, (size_t)(argc - i));
		if ((code == 0 || code == DDB_EXIT_INCOMPLETE) && save_state(&state) != 0)
			code = DDB_EXIT_IO;
	}
	if (c.findings > 0)
		code = DDB_EXIT_NEGATIVE;
	code = cron_end(&cron, code);
	free(state.path);
	free(c.at);
	timeline_close(&a);
	return code;
}
