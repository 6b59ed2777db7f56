/* ddb-archive mend: repairs damaged archives of tables, and finds backups that cannot be restored. */
#include "base/exit.h"
#include "base/log.h"
#include "cmd.h"
#include "format/inventory.h"
#include "push/push_access.h"
#include "push/repair.h"
#include "run/control_plane.h"

struct repairing {
	struct archive a;
	bool backups;
	int code; /* of the first table that failed; the others are still repaired */
};

static int repair_one(void *arg, struct inventory *i)
{
	struct repairing *m = arg;
	enum control_plane_presence there = control_plane_table(&m->a, i->name, i->table);
	int code = there == CONTROL_PLANE_PRESENT ? repair_by_name(&m->a, i->name) : 0;
	size_t lost = 0;

	if (there == CONTROL_PLANE_UNKNOWN) {
		log_err("table %s: a new snapshot needs the cluster, which does not answer", i->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	if (code == 0 && m->backups)
		code = repair_backups(&m->a, i->table, true, &lost);
	if (m->code == 0)
		m->code = code == 0 && lost > 0 ? DDB_EXIT_NEGATIVE : code;
	return 0;
}

static int repair_followed(void *arg, const char *name, uint64_t id)
{
	struct repairing *m = arg;
	int code = repair_by_name(&m->a, name);

	(void)id;
	m->code = m->code == 0 ? code : m->code;
	return 0;
}

int cmd_mend(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct repairing m = { .backups = false };
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_FLAG(0, "backups", "also read every backup, and mark those that cannot be restored", &m.backups),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive mend",
		.operands = "[TABLE...]",
		.what = "repair a damaged archive by taking new snapshots",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code = archive_open(&m.a, &o);

	if (code == 0 && i == argc && !m.backups && !m.a.archives_all)
		code = control_plane_pitr_tables(&m.a, repair_followed, &m);
	else if (code == 0)
		code = inventory_each(&m.a, argv + i, (size_t)(argc - i), repair_one, &m);
	if (code == 0 && i == argc && m.code != DDB_EXIT_UNAVAILABLE)
		code = push_access_once(&m.a);
	archive_close(&m.a);
	return code != 0 ? code : m.code;
}
