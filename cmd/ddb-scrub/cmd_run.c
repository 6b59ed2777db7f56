/* The sub-command run: verifies what is due, least recently verified first. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "cli/jitter.h"
#include "cli/meter_line.h"
#include "cmd.h"
#include "finding.h"
#include "home/home.h"
#include "partition.h"
#include "progress.h"
#include "regions.h"
#include "repairs.h"
#include "store_check.h"
#include "units.h"

#define SAVE_MS 1000
#define REPAIR_MS 10000 /* a longer repair is confirmed by the next run */

struct run {
	struct scrub s;
	struct units units;
	struct pace pace;
	struct regions_repair repair;
	uint64_t saved_ms;
	size_t found;
	int code; /* an error that did not stop the run */
};

static uint64_t now(void)
{
	return clock_wall_us() / 1000;
}

static void begin_pass(struct run *r)
{
	/* A repair must also visit what the present pass has already found to differ. */
	r->pace.began = r->repair.on && r->pace.interval == 0 ? 0 : r->s.state.began;
	r->pace.ended = r->s.state.ended >= r->s.state.began;
	r->pace.total = r->pace.done = 0;
	for (size_t i = 0; i < r->units.n; i++) {
		const struct state_part *p = &r->units.v[i].is;

		r->pace.total += progress_weight(p->bytes);
		r->pace.done += p->time >= r->pace.began && p->time > 0 ? progress_weight(p->bytes) : 0;
	}
	if (pace_begin(&r->pace, now()))
		log_info("a new pass begins: %zu partitions and stores to verify", r->units.n);
	r->s.state.began = r->pace.began;
}

/* If a region cannot be compared, one attempt and one message for a table are enough. */
static int check_regions(struct run *r, const struct unit *u, size_t *found, uint64_t *bytes)
{
	bool blocked = false;
	int code = u->skipped ? DDB_EXIT_UNAVAILABLE : regions_check(&r->s, u, r->repair, found, bytes, &blocked);

	for (size_t i = 0; blocked && i < r->units.n; i++)
		r->units.v[i].skipped |= r->units.v[i].is.table == u->is.table;
	return code;
}

static int check(struct run *r, struct unit *u)
{
	uint64_t before = progress_weight(u->is.bytes), bytes = 0, began = now();
	size_t found = 0;
	int code;

	if (u->table == NULL)
		code = store_check(&r->s, u->is.node, &found, &bytes);
	else if (r->s.level == SCRUB_REGIONS)
		code = check_regions(r, u, &found, &bytes);
	else
		code = partition_check(&r->s, u, r->s.level == SCRUB_REFERENCE, r->s.level >= SCRUB_DISK, &found,
		                       &bytes);
	r->found += found;
	/* A part that cannot be verified now must not block the others. */
	r->pace.done += before;
	if (code == DDB_EXIT_UNAVAILABLE) {
		r->code = code;
		return 0;
	}
	if (code != 0)
		return code;
	u->is.time = began > r->pace.began ? began : r->pace.began;
	u->is.bytes = bytes;
	state_note(&r->s.state, &u->is);
	log_info("%s%s%s: %" PRIu64 " bytes are verified", u->table != NULL ? u->table : "node ",
	         u->table != NULL ? "" : u->is.node, u->table != NULL && found > 0 ? ", with findings" : "", bytes);
	return 0;
}

static int check_all(struct run *r)
{
	struct meter_line line = meter_line_begin("parts", 0);
	int code = 0;

	for (size_t i = 0; i < r->units.n && code == 0; i++) {
		struct unit *u = &r->units.v[i];

		if (u->is.time >= r->pace.began && u->is.time > 0)
			continue;
		if (!pace_due(&r->pace, now()))
			return 0;
		if (scrub_must_stop(&r->s))
			return DDB_EXIT_INCOMPLETE;
		meter_line_show(&line, i, r->units.n, "verified ");
		code = check(r, u);
		if (code == 0 && clock_ms() >= r->saved_ms + SAVE_MS) {
			code = scrub_save(&r->s);
			r->saved_ms = clock_ms();
		}
	}
	if (code == 0 && r->code == 0)
		r->s.state.ended = now();
	return code;
}

static bool has_table(const struct units *units, struct bytes name)
{
	for (size_t i = 0; i < units->n; i++)
		if (units->v[i].table != NULL && bytes_is(name, units->v[i].table))
			return true;
	return false;
}

/* Does the cluster still have this partition or node?  The units lack the nodes if this run checks no files. */
static bool scope_exists(void *arg, struct bytes scope)
{
	const struct run *r = arg;
	struct bytes prefix = BYTES_LIT(REGIONS_SCOPE);
	bool found = false;

	if (bytes_starts(scope, prefix))
		return r->s.cluster.peers_n > 0 &&
		       has_table(&r->units, (struct bytes){ scope.p + prefix.n, scope.n - prefix.n });
	if (r->s.level == SCRUB_REGIONS)
		return true; /* its units are only the partitions of global tables */
	for (size_t i = 0; i < r->s.cluster.nodes_n && !found; i++) {
		char *one = mem_fmt("store/%s", r->s.cluster.nodes[i].name);

		found = bytes_is(scope, one);
		free(one);
	}
	for (size_t i = 0; i < r->units.n && !found; i++) {
		const struct unit *u = &r->units.v[i];
		char *one = u->table != NULL ? mem_fmt("%s/%" PRIu64, u->table, u->group) : NULL;

		found = one != NULL && bytes_is(scope, one);
		free(one);
	}
	return found;
}

static int run(struct run *r, uint64_t jitter_ms, uint64_t max_ms)
{
	uint64_t until;
	int code = scrub_lock(&r->s), confirmed = 0, saved;

	if (code != 0)
		return code;
	if (scrub_paused(&r->s, now(), &until)) {
		log_info("paused");
		return 0;
	}
	jitter_wait(&r->s.stop, r->s.home, "scrub", jitter_ms);
	if (locate_is_stopped(r->s.link, &r->s.cluster, r->s.home))
		return home_say_away(r->s.home);
	r->s.began_us = clock_wall_us();
	r->s.end_ms = max_ms > 0 ? clock_ms() + max_ms : 0;
	code = units_find(&r->s, &r->units);
	if (code != 0)
		return code;
	finding_forget(&r->s, scope_exists, r);
	if (r->s.level == SCRUB_REGIONS && r->units.n == 0)
		log_warn("there is no global table; `ddb replica TABLE add REGION` makes one");
	begin_pass(r);
	code = check_all(r);
	log_progress("%s", "");
	if (r->s.level != SCRUB_REGIONS)
		confirmed = repairs_confirm(&r->s, &r->units, r->found > 0 ? REPAIR_MS : 0, &r->found);
	if (r->code == 0)
		r->code = confirmed;
	saved = scrub_save(&r->s);
	if (r->found > 0)
		return DDB_EXIT_NEGATIVE; /* findings take precedence over errors */
	return code != 0 ? code : r->code != 0 ? r->code : saved;
}

static int check_trusted(const struct cluster *c, const char *region)
{
	if (bytes_is(bytes_str(region), c->region) || cluster_peer(c, region) != NULL)
		return 0;
	log_err("--trust: %s is neither this region nor a remote region; see `ddb region list`", region);
	return DDB_EXIT_USAGE;
}

int cmd_run(int argc, char **argv)
{
	uint64_t interval_ms = 0, max_ms = 0, jitter_ms = 0;
	struct run r = { .found = 0 };
	const char *metrics = NULL;
	struct scrub_options o = { .level = SCRUB_DISK };
	struct opt_list trusted = { .n = 0 };
	uint64_t rate = 0;
	const struct opt opts[] = {
		OPT_PICK(0, "level", "LEVEL",
		         "sums: compare the replicas; disk (default): also verify the files; reference: also compare "
		         "with the archive; regions: compare global tables with their other regions",
		         &o.level, scrub_levels),
		OPT_FLAG(0, "repair", "with --level regions: send the newer version to a region that is behind",
		         &r.repair.on),
		OPT_LIST(0, "trust", "REGION",
		         "with --repair: let this region decide about items that may have been deleted", &trusted),
		OPT_MS(0, "target-interval", "TIME",
		       "spread a full pass over this time; each run verifies only what is due", &interval_ms, 1000,
		       UINT64_MAX / 4),
		OPT_MS(0, "max-time", "TIME", "stop after this time; the next run continues", &max_ms, 1,
		       UINT64_MAX / 4),
		OPT_SIZE(0, "limit-rate", "BYTES", "read at most BYTES per second", &rate, 4096, 1ull << 40),
		OPT_MS(0, "jitter", "TIME", "delay the start by up to TIME; the delay is fixed per machine", &jitter_ms,
		       0, 86400000),
		OPT_LAST(0, "metrics", "FILE", "write metrics to this file, for Prometheus", &metrics),
		SCRUB_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-scrub run",
		.what = "verify that the replicas agree and that their files are intact",
		.example = "ddb-scrub run --max-time 50m",
		.opts = opts,
	};
	int code;

	opt_parse(&usage, argc, argv);
	if (r.repair.on && o.level != SCRUB_REGIONS)
		opt_fail(&usage, "--repair works only with --level regions; run `ddb-scrub --level regions --repair`");
	if (trusted.n > 1)
		opt_fail(&usage, "--trust takes only one region");
	r.repair.trusted = trusted.n > 0 ? trusted.v[0] : NULL;
	if (r.repair.trusted != NULL && !r.repair.on)
		opt_fail(&usage,
		         "--trust works only with --repair; run `ddb-scrub --level regions --repair --trust REGION`");
	code = scrub_open(&r.s, &o);
	if (code == 0 && r.repair.trusted != NULL)
		code = check_trusted(&r.s.cluster, r.repair.trusted);
	r.s.bytes_per_s = rate;
	r.pace.interval = interval_ms;
	if (code == 0) {
		code = run(&r, jitter_ms, max_ms);
		if (code != DDB_EXIT_BUSY)
			code = progress_end(&r.s, r.pace.interval, metrics, code);
	}
	units_fini(&r.units);
	scrub_close(&r.s);
	return code;
}
