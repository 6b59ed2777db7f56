/* mend: sees to it that tables can be restored as they are now, and finds the backups that cannot be restored. */
#include "base/exit.h"
#include "base/log.h"
#include "cmd.h"
#include "format/inventory.h"
#include "push/mend.h"
#include "run/live.h"

struct mending {
	struct archive a;
	bool backups;
	int code; /* of the first table that failed; the others are mended all the same */
};

static int mend_one(void *arg, struct inventory *i)
{
	struct mending *m = arg;
	enum live_there there = live_table(&m->a, i->name, i->table);
	int code = there == LIVE_THERE ? mend_named(&m->a, i->name) : 0;
	size_t lost = 0;

	if (there == LIVE_UNKNOWN) {
		log_err("table %s: a new snapshot needs the cluster, which does not answer", i->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	if (code == 0 && m->backups)
		code = mend_backups(&m->a, i->table, true, &lost);
	if (m->code == 0)
		m->code = code == 0 && lost > 0 ? DDB_EXIT_NEGATIVE : code;
	return 0;
}

static int mend_followed(void *arg, const char *name, uint64_t id)
{
	struct mending *m = arg;
	int code = mend_named(&m->a, name);

	(void)id;
	m->code = m->code == 0 ? code : m->code;
	return 0;
}

int cmd_mend(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct mending m = { .backups = false };
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_FLAG(0, "backups", "also read every backup, and mark those that cannot be restored", &m.backups),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive mend",
		.operands = "[TABLE...]",
		.what = "take a new snapshot where the archive is damaged",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code = archive_open(&m.a, &o);

	if (code == 0 && i == argc && !m.backups && !m.a.everything)
		code = live_archived(&m.a, mend_followed, &m);
	else if (code == 0)
		code = inventory_each(&m.a, argv + i, (size_t)(argc - i), mend_one, &m);
	archive_close(&m.a);
	return code != 0 ? code : m.code;
}
