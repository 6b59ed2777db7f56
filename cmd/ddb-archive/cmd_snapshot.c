/* ddb-archive snapshot: copies all items of a table into the archive now. */
#include <stdlib.h>

#include "cmd.h"
#include "keys/key_outdated.h"
#include "push/push.h"
#include "run/control_plane.h"
#include "run/reporter.h"
#include "timeline/timeline.h"

struct outdated {
	struct archive *a;
	struct key_outdated *v;
	size_t n;
	int code; /* of the first table that failed; the others still get their snapshots */
};

/*
 * Take snapshots of the partitions with outdated objects, unless another host has done so since those were listed.  For
 * a table that the user has named, list them first, and also include each partition that has changed.
 */
static int snapshot_table(struct outdated *all, const char *name, bool is_named)
{
	struct push p = { .snapshot = is_named };
	int code = push_begin(all->a, name, &p);

	if (code == 0 && is_named)
		code = key_outdated_find(all->a, p.location.table.id, &all->v, &all->n);
	for (size_t k = 0; code == 0 && k < p.location.parts; k++)
		for (size_t i = 0; i < all->n; i++)
			p.chain[k].due |= all->v[i].group == p.chain[k].group && all->v[i].slot >= p.chain[k].snapshot;
	if (code == 0)
		code = push_run(all->a, &p);
	push_end(&p);
	return code;
}

static int snapshot_if_outdated(void *arg, const char *name, uint64_t id)
{
	struct outdated *all = arg;
	size_t i = 0;
	int lock, code;

	while (i < all->n && all->v[i].table != id)
		i++;
	if (i == all->n)
		return 0;
	lock = push_lock(all->a, name);
	code = snapshot_table(all, name, false);
	push_unlock(lock);
	all->code = all->code == 0 ? code : all->code;
	return 0;
}

static int snapshot_outdated(struct outdated *all)
{
	int code = key_outdated_find(all->a, 0, &all->v, &all->n);

	if (code == 0 && all->n > 0)
		code = control_plane_each(all->a, CONTROL_PLANE_ALL, snapshot_if_outdated, all);
	return code != 0 ? code : all->code;
}

int cmd_snapshot(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	bool old_keys = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "old-keys", "snapshot every table whose snapshots are unencrypted or use an old key",
		         &old_keys),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive snapshot",
		.operands = "[TABLE]",
		.what = "take a snapshot of a table now",
		.example = "ddb-archive snapshot music",
		.opts = opts,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct reporter *reporter;
	struct archive a;
	struct outdated all = { .a = &a };

	if (old_keys == (i < argc))
		opt_fail(&usage, "give either a table or --old-keys");
	code = timeline_enter(&a, &o);
	reporter = code == 0 ? reporter_open(&a, (struct reporter_subject){ .shown = "snapshot" }) : NULL;
	if (code == 0)
		code = old_keys ? snapshot_outdated(&all) : snapshot_table(&all, argv[i], true);
	free(all.v);
	reporter_close(reporter);
	timeline_close(&a);
	return code;
}
