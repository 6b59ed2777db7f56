#include "push/push_gap.h"

#include <sys/param.h>

#include "folder/folder.h"
#include "folder/tables.h"

struct damage_gap {
	const struct table *t;
	uint64_t from, to;
};

static int exclude_times(struct archive *a, void *arg)
{
	const struct damage_gap *g = arg;
	struct coverage row;
	int code = tables_get(a, g->t->id, &row);

	coverage_exclude(&row, &(struct coverage_range){ COVERAGE_GAP, MIN(MAX(g->from, row.floor), g->to - 1), g->to,
	                                                 .acknowledged = !g->t->recovery });
	if (code == 0)
		code = tables_put(a, &row);
	coverage_fini(&row);
	return code;
}

int push_gap_by_damage(struct archive *a, const struct table *t, uint64_t from, uint64_t to)
{
	return folder_commit(a, exclude_times, &(struct damage_gap){ t, from, to });
}
