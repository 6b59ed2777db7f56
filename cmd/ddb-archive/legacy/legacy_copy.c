#include "legacy/legacy_copy.h"

#include "base/exit.h"
#include "base/log.h"
#include "format/inventory.h"
#include "legacy/legacy_times.h"

int legacy_copy_begin(struct legacy_copy *c)
{
	struct legacy_times times;
	enum repo_result r = legacy_times_read(c->a, &times);

	c->rounds = times.objects.n;
	c->is_suspect = times.is_unreadable;
	if (c->is_suspect)
		log_err("%s/%s is damaged, or its archive key is missing: tables may be restored without their latest "
		        "writes, and each to a different time",
		        c->a->id, row_list_at(&times.objects, c->rounds - 1).key);
	legacy_times_fini(&times);
	return r == REPO_OK ? 0 : archive_failed(c->a, c->a->id, r);
}

static int has_later_log(struct archive *a, const struct inventory *i, bool *has)
{
	int code = 0;

	for (const struct inventory_group *g = i->group; g < i->group + i->groups && code == 0 && !*has; g++)
		if (g->segments > 0 && (code = segment_load_head(a, &g->segment[g->segments - 1])) == 0)
			*has = g->segment[g->segments - 1].last_time > i->coverage.time;
	return code;
}

/*
 * Each round replaces the object with the shared times.  A slow copy misses that, because it is gone before its turn.
 * A copy without deletions has several, and perhaps intents that were resolved long ago.  The converter ignores those
 * only if the evidence is much stronger.
 */
int legacy_copy_check(struct legacy_copy *c, uint64_t table, bool is_continuous)
{
	const char *sign = NULL;
	bool is_longer = false;
	uint64_t missing = 0;
	struct inventory i;
	int code = inventory_read(c->a, table, &i);

	if (code == 0)
		code = inventory_missing_slots(c->a, &i, &missing);
	if (code == 0 && c->rounds == 0 && is_continuous)
		code = has_later_log(c->a, &i, &is_longer);
	if (code == DDB_EXIT_REFUSED)
		sign = "its newest segments cannot be read, so only an earlier state can be recovered, if any";
	else if (missing > 0)
		sign = "its newest segments are missing, so some writes from before the listed time may be lost";
	else if (is_longer)
		sign = "its log continues past the listed time, but the object that confirms later times is missing; "
		       "if this is a copy, copy the folder `reach` again";
	else if (c->rounds > 1 && !c->ignores_intents && coverage_merge_intents(&i.coverage).common < i.coverage.time)
		sign = "records of unfinished transactions prevent a restore to its latest time.  This repository "
		       "seems to keep deleted objects, so they are probably obsolete; --inexact ignores them";
	if (sign != NULL)
		log_err("table %s: %s", i.name, sign);
	c->is_suspect |= sign != NULL;
	inventory_fini(&i);
	return code == DDB_EXIT_REFUSED ? 0 : code;
}
