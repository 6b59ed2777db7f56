/*
 * Every host runs this, and the row state/verified says when any of them last checked.  Each host adds a fixed delay of
 * its own, and reads the row again before it starts a check.  So usually the same host does all checks, and another one
 * takes over if that fails.  Two checks at once only waste requests.
 *
 * All hosts report under one source, so that `ddb status` shows a problem once, and for as long as any host runs.  They
 * see its end at different times.  So a host first falls silent, until none can still be repeating the problem.
 */
#include "agent/verifier.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "calls/trouble.h"
#include "folder/folder.h"
#include "format/findings.h"
#include "format/predecessor.h"
#include "home/here.h"
#include "run/cron.h"
#include "verify/alarms.h"

#define MS 1000u          /* microseconds */
#define LOOK_MS 30000     /* between refreshes of a bucket's manifest, */
#define ALARMED_MS 8000   /* and the same while there is something to report, or for format 1 in a directory */
#define AGAIN_MS 10000    /* the first pause after a sign of damage */
#define HURRY_MS 3000     /* at least so long between two checks that such signs cause */
#define SPREAD_MS 30000   /* of the hosts' delays, at least */
#define OVERDUE_MS 600000 /* a check may take so long, besides three intervals */

struct view {
	struct alarms sum;
	struct findings_state state;
	size_t predecessors;
	bool is_empty; /* nothing has been archived yet */
	bool is_cheap; /* to read again: it is a manifest in a directory */
	uint64_t ran;  /* when a check of this home last ended */
};

struct verifier {
	struct pool_task look; /* must be the first field */
	struct verifier_options o;
	bool looks; /* that task is under way, and owns the next three fields */
	bool refreshes, has_failed;
	struct view next;
	struct view now;
	uint64_t looked_ms, alarmed_ms, keys_changed_ns;
	struct trouble damage, key;
	bool is_shared; /* the cluster has other hosts */

	/* The schedule, in microseconds since 1970. */
	uint64_t last;      /* when the last check began, here or on another host */
	uint64_t wanted;    /* a check is to begin after this time */
	uint64_t pause;     /* after that check; it doubles up to the interval */
	uint64_t unchecked; /* since when the archive is known to exist without a check */
};

static uint64_t setting_us(const struct verifier *v, enum setting id)
{
	return MIN(settings_state_number(v->o.settings, id), UINT64_MAX / MS / 8) * MS;
}

/* --- the schedule ------------------------------------------------------------------------------------------------- */

/* A check begins a little before the interval is over, because it takes time, and so does the host's delay. */
static bool is_due(const struct verifier *v, uint64_t now)
{
	uint64_t interval = setting_us(v, SETTING_MEND_EVERY), pause = MIN(v->pause, interval / 10 * 8);
	uint64_t from = v->last < v->wanted ? v->wanted : v->last + pause;
	uint64_t spread = MIN(interval / 10, MAX(v->last < v->wanted ? 0 : pause / 8, SPREAD_MS * MS));

	if (v->is_shared)
		from += spread / 1024 * (trouble_source_hash(v->o.a->home) % 1024);
	return now >= from || now < MAX(v->last, v->wanted - MIN(v->wanted, HURRY_MS * MS));
}

static void start_check(struct verifier *v, uint64_t now)
{
	char *interval = mem_fmt("%" PRIu64 "ms", setting_us(v, SETTING_MEND_EVERY) / MS);
	char *scrub = mem_fmt("%" PRIu64 "ms", setting_us(v, SETTING_SCRUB) / MS);

	if (!v->now.is_empty && fault_hit("verifier.check") == 0)
		job_start(v->o.jobs, (const char *const[]){ "mend", "--for-agent", interval, "--scrub", scrub, NULL });
	v->last = v->wanted = now;
	v->pause = MIN(2 * v->pause, setting_us(v, SETTING_MEND_EVERY));
	free(interval);
	free(scrub);
}

void verifier_hurry(struct verifier *v)
{
	if (v->last >= v->wanted)
		v->wanted = MAX(clock_wall_us(), v->last + HURRY_MS * MS);
	v->pause = AGAIN_MS * MS;
}

void verifier_note_deletion(struct verifier *v)
{
	if (v->now.sum.backups > 0)
		verifier_hurry(v);
}

/* --- reading the rows --------------------------------------------------------------------------------------------- */

static void read_rows(struct pool_task *t, struct archive *a)
{
	struct verifier *v = (struct verifier *)t;
	struct last_run last;
	struct predecessor *links = NULL;
	struct folder_info info;
	bool exists = true;

	cron_last(a, "verify", &last);
	v->refreshes |= last.ran != v->next.ran;
	v->next = (struct view){ .ran = last.ran };
	if (!v->refreshes)
		return;
	v->has_failed = folder_try_refresh(a) != REPO_OK || alarms_read(a, &v->next.sum) != 0 ||
	                findings_get_state(a, &v->next.state) != 0 ||
	                predecessor_list(a, &links, &v->next.predecessors) != 0 ||
	                (v->next.state.listed == 0 && folder_exists(a, &exists) != 0);
	v->next.is_empty = !exists;
	free(links);
	v->next.is_cheap = a->dir != NULL && !v->has_failed && folder_info(a, &info) == 0 && !info.is_legacy;
}

/* Whoever has found new damage may not have repaired it, and nobody has read the objects of a new predecessor. */
static bool needs_check(const struct view *before, const struct view *after)
{
	return after->sum.losses != before->sum.losses || after->sum.objects > before->sum.objects ||
	       after->predecessors > before->predecessors;
}

static void on_rows(struct pool_task *t)
{
	struct verifier *v = (struct verifier *)t;
	uint64_t now = clock_wall_us();

	v->looks = false;
	if (!v->refreshes)
		return;
	if (v->looked_ms == 0) /* the check after the start covers these */
		v->now.predecessors = v->next.predecessors;
	v->looked_ms = clock_ms();
	if (!v->has_failed && needs_check(&v->now, &v->next))
		verifier_hurry(v);
	free(v->has_failed ? v->next.sum.text : v->now.sum.text);
	if (!v->has_failed)
		v->now = v->next;
	v->now.is_empty &= !v->has_failed;
	v->now.is_cheap &= !v->has_failed;
	if (v->now.is_empty)
		v->unchecked = now;
	if (v->now.state.listed <= now)
		v->last = MAX(v->last, v->now.state.listed);
	if (is_due(v, now))
		start_check(v, now);
}

/* --- reporting ---------------------------------------------------------------------------------------------------- */

/* The row says which key the last check has missed.  If the key file changes, only a new check can tell. */
static void report_missing_key(struct verifier *v)
{
	struct repo *repo = v->o.a->repo;
	char *text = NULL;

	repo_reload_keys(repo);
	if (v->keys_changed_ns != repo_keys_changed_ns(repo) && v->last >= v->wanted)
		v->wanted = clock_wall_us();
	v->keys_changed_ns = repo_keys_changed_ns(repo);
	if (!repo_has_key(repo, v->now.state.missing_key))
		text = mem_fmt("the archive needs the key " KEYRING_ID
		               ", which this cluster does not have, so some backups "
		               "or times cannot be restored; `ddb kit load` adds the keys of a recovery kit",
		               v->now.state.missing_key);
	trouble_tell(&v->key, v->o.autoadmin, text);
	free(text);
}

void verifier_tick(struct verifier *v)
{
	uint64_t now_ms = clock_ms();

	if (v->now.sum.text != NULL)
		v->alarmed_ms = now_ms;
	if (v->now.sum.text != NULL || !v->is_shared || now_ms > v->alarmed_ms + ALARMED_MS + 2 * TROUBLE_TELL_MS)
		trouble_tell(&v->damage, v->o.autoadmin, v->now.sum.text);
	report_missing_key(v);
	if (v->looks || !net_is_up(v->o.autoadmin))
		return;
	v->refreshes = v->now.is_cheap || is_due(v, clock_wall_us()) || v->looked_ms == 0 ||
	               now_ms >= v->looked_ms + (v->now.sum.text != NULL || v->o.a->dir != NULL ? ALARMED_MS : LOOK_MS);
	v->looks = true;
	pool_submit(v->o.pool, &v->look);
}

void verifier_print_metrics(const struct verifier *v, struct buf *out)
{
	const struct findings_state *s = &v->now.state;
	uint64_t now = clock_wall_us(), scrub = setting_us(v, SETTING_SCRUB);
	uint64_t slack = 3 * setting_us(v, SETTING_MEND_EVERY) + OVERDUE_MS * MS;
	struct metrics_gauge g[] = {
		{ (int64_t)v->now.sum.objects },
		{ (int64_t)v->now.sum.backups },
		{ (int64_t)v->now.sum.losses },
		{ (int64_t)(s->listed / 1000000) },
		{ (int64_t)(s->read / 1000000) },
		{ now > (s->listed > 0 ? s->listed : v->unchecked) + slack },
		{ scrub > 0 && s->pass_began > 0 && now > s->pass_began + 2 * scrub + slack },
	};
	const struct metrics_row rows[] = {
		METRICS_GAUGE("ddb_archive_damaged_objects", NULL, "objects that are missing, damaged or unreadable",
		              &g[0]),
		METRICS_GAUGE("ddb_archive_lost_backups", NULL, "backups that cannot be restored", &g[1]),
		METRICS_GAUGE("ddb_archive_unacknowledged_losses", NULL,
		              "tables that have lost backups or times, until that is acknowledged", &g[2]),
		METRICS_GAUGE("ddb_archive_verified_seconds", "check=\"listing\"",
		              "when all objects were last looked for, and last read, since 1970; 0: never", &g[3]),
		METRICS_GAUGE("ddb_archive_verified_seconds", "check=\"reading\"", NULL, &g[4]),
		METRICS_GAUGE("ddb_archive_verification_overdue", "check=\"listing\"",
		              "1: that check has not been completed in time", &g[5]),
		METRICS_GAUGE("ddb_archive_verification_overdue", "check=\"reading\"", NULL, &g[6]),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
}

struct verifier *verifier_new(const struct verifier_options *o)
{
	struct verifier *v = mem_new(sizeof *v);

	*v = (struct verifier){
		.look = { .work = read_rows, .done = on_rows },
		.o = *o,
		.damage = { .kind = "archive", .source = "the losses of the archive", .cause = TROUBLE_LOSS },
		.key = { .kind = "archive", .home = o->a->home, .process = "the keys" },
		.is_shared = here_lacks_some(o->a->home, &o->a->cluster),
		.wanted = clock_wall_us(),
		.unchecked = clock_wall_us(),
	};
	v->pause = setting_us(v, SETTING_MEND_EVERY);
	return v;
}

void verifier_free(struct verifier *v)
{
	if (v != NULL)
		free(v->now.sum.text);
	free(v);
}
