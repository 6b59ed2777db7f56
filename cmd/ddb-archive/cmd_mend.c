/* ddb-archive mend: repairs damaged archives of tables, and finds backups that cannot be restored. */
#include <stdatomic.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "cmd.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "push/push_access.h"
#include "push/repair.h"
#include "run/control_plane.h"
#include "run/memo.h"
#include "run/reporter.h"
#include "timeline/timeline.h"

#define SOUND_US (UINT64_C(14) * 86400000000) /* an unchanged table is read again after once to twice this time */

/* A table of the cluster.  If its definition in the archive is lost, only the cluster knows its name. */
struct expected_table {
	uint64_t id;
	char *name;
	bool found; /* in the archive, by that name */
};

struct repairing {
	struct archive a;
	bool backups, changed;
	struct records all_backups;
	struct memo *sound; /* the tables that were read */
	struct expected_table *expected;
	size_t expected_n;
	uint64_t now;
	_Atomic int code; /* of the first table that failed; the others are still repaired */
};

static void note_result(struct repairing *m, int code)
{
	int none = 0;

	atomic_compare_exchange_strong(&m->code, &none, code);
}

static int expect_table(void *arg, const char *name, uint64_t id)
{
	struct repairing *m = arg;
	struct expected_table t = { .id = id, .name = mem_str(name) };

	MEM_PUSH(m->expected, m->expected_n, t);
	return 0;
}

static struct expected_table *find_expected(const struct repairing *m, uint64_t id)
{
	for (size_t k = 0; k < m->expected_n; k++)
		if (m->expected[k].id == id)
			return &m->expected[k];
	return NULL;
}

static bool skip_if_unchanged(void *arg, const struct inventory *i)
{
	const struct repairing *m = arg;
	struct expected_table *t = find_expected(m, i->table);
	bool unchanged = m->changed && memo_has(m->sound, i->fingerprint, m->now);

	if (t != NULL)
		t->found = unchanged;
	return unchanged;
}

static int repair_one(struct archive *a, void *arg, struct inventory *i)
{
	struct repairing *m = arg;
	enum control_plane_presence there = control_plane_table(a, i->name, i->table);
	int code = there == CONTROL_PLANE_PRESENT ? repair_by_name(a, i->name) : 0;
	struct expected_table *t = find_expected(m, i->table);
	size_t lost = 0;

	if (t != NULL)
		t->found = there != CONTROL_PLANE_GONE;
	if (there == CONTROL_PLANE_UNKNOWN) {
		log_err("table %s: a new snapshot needs the cluster, which does not answer", i->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	if (code == 0 && m->changed && (t == NULL || t->found))
		memo_add(m->sound, i->fingerprint, m->now + SOUND_US + i->fingerprint % SOUND_US);
	if (code == 0 && m->backups)
		code = repair_backups(a, &m->all_backups, i->table, true, &lost);
	note_result(m, code == 0 && lost > 0 ? DDB_EXIT_NEGATIVE : code);
	return 0;
}

static int repair_archived(struct repairing *m, char *const *names, size_t n)
{
	int code = m->backups ? backup_list(&m->a, &m->all_backups) : 0;

	m->changed &= m->a.archives_all; /* a file may rot without a change of its tag */
	if (m->changed)
		m->sound = memo_open(&m->a, "mend-sound", m->now);
	if (code == 0 && n == 0 && m->a.archives_all && control_plane_is_up(&m->a))
		note_result(m, control_plane_all_tables(&m->a, expect_table, m));
	if (code == 0)
		code = inventory_visit(&m->a, names, n,
		                       &(struct inventory_visitor){ skip_if_unchanged, repair_one, m });
	for (size_t k = 0; k < m->expected_n; k++) {
		struct expected_table *t = &m->expected[k];

		if (code == 0 && !t->found && control_plane_table(&m->a, t->name, t->id) != CONTROL_PLANE_GONE)
			note_result(m, repair_by_name(&m->a, t->name));
		free(t->name);
	}
	free(m->expected);
	if (m->changed)
		memo_close(m->sound, code == 0 && n == 0);
	records_fini(&m->all_backups);
	return code;
}

static int repair_followed(void *arg, const char *name, uint64_t id)
{
	struct repairing *m = arg;

	(void)id;
	note_result(m, repair_by_name(&m->a, name));
	return 0;
}

int cmd_mend(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct repairing m = { .now = clock_wall_us() };
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_FLAG(0, "backups", "also read every backup, and mark those that cannot be restored", &m.backups),
		OPT_FLAG(0, "changed", "in a bucket, skip the tables whose objects are as at the last such run",
		         &m.changed),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive mend",
		.operands = "[TABLE...]",
		.what = "repair a damaged archive by taking new snapshots",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct reporter *reporter;

	if (m.backups && m.changed)
		opt_fail(&usage, "give one of --backups and --changed");
	code = timeline_enter(&m.a, &o);
	reporter = code == 0 ? reporter_open(&m.a, (struct reporter_subject){ .shown = NULL }) : NULL;
	if (code == 0 && i == argc && !m.backups && !m.a.archives_all)
		code = control_plane_pitr_tables(&m.a, repair_followed, &m);
	else if (code == 0)
		code = repair_archived(&m, argv + i, (size_t)(argc - i));
	if (code == 0 && i == argc && m.code != DDB_EXIT_UNAVAILABLE)
		code = push_access_once(&m.a);
	reporter_close(reporter);
	timeline_close(&m.a);
	return code != 0 ? code : m.code;
}
