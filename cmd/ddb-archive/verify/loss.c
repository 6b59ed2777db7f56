#include "verify/loss.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "data/attr.h"
#include "format/object.h"
#include "pitr/replay.h"
#include "pitr/tx_outcome.h"

bool loss_is_decidable(const struct loss *l)
{
	for (size_t k = 0; k < l->i->rows.n; k++) {
		struct manifest_row row = row_list_at(&l->i->rows, k);

		if (row.head.n == 0 && !faults_is_data(row.key) && faults_why(l->f, row.object).n == 0)
			return false;
	}
	return true;
}

/* --- one time ----------------------------------------------------------------------------------------------------- */

/*
 * A plan ends with the first segment that begins after its time.  A restore needs that one only to release a lock.  For
 * a backup we know up to when it does so.  For any other time we assume that it does.  But its key is not asked
 * for, because a predecessor that has gone on may have changed to a key that this cluster will never have.
 */
static int check_row(void *arg, const struct manifest_row *row)
{
	struct loss *l = arg;
	struct bytes why = faults_why(l->f, row->object);
	uint64_t begins = row->head.n > 0 ? attr_number(row->head, "FirstTime") : 0;

	if (row->object == NULL || (l->finished > 0 && begins > l->finished))
		return 0;
	if (l->needed != NULL)
		row_list_put(l->needed, &(struct manifest_row){ row->object, .head = ITEM_EMPTY });
	if (begins <= l->time && row->key_id != KEYRING_UNKNOWN && !repo_has_key(l->a->repo, row->key_id))
		l->missing_key = row->key_id;
	if (why.n > 0)
		snprintf(l->why, sizeof l->why, "%.*s", BYTES_ARG(why));
	return why.n > 0;
}

static int check_plan(struct loss *l, struct restore_plan *p, bool *is_lost)
{
	int code;

	p->is_thorough = l->is_thorough;
	l->time = p->time;
	l->finished = p->until;
	code = restore_plan_make(l->a, l->i, p);
	*is_lost = restore_plan_each_row(p, check_row, l) != 0;
	if (*is_lost || code != DDB_EXIT_WINDOW)
		return code == DDB_EXIT_WINDOW ? 0 : code;
	*is_lost = true;
	if (p->missing_slot > 0)
		snprintf(l->why, sizeof l->why, "the log of partition %" PRIu64 " is missing from slot %" PRIu64 " on",
		         p->missing_group, p->missing_slot);
	else
		snprintf(l->why, sizeof l->why, "there is no snapshot of partition %" PRIu64, p->group);
	return 0;
}

static struct item_iter partitions_of(const struct inventory *i)
{
	return attr_iter(i->head.n > 0 ? buf_view(&i->head) : ITEM_EMPTY, "Partitions");
}

static bool lacks_definition(struct loss *l)
{
	if (l->i->head.n == 0)
		snprintf(l->why, sizeof l->why, "the definition of table %016" PRIx64 " is damaged or missing",
		         l->i->table);
	return l->i->head.n == 0;
}

int loss_at(struct loss *l, uint64_t time, uint64_t finished, bool *is_lost)
{
	struct item_iter it = partitions_of(l->i);
	struct value v;
	int code = 0;

	*is_lost = lacks_definition(l);
	while (code == 0 && (!*is_lost || l->needed != NULL) && item_next_value(&it, &v)) {
		struct restore_plan p = { attr_number(v.body, "Group"), time, finished, .is_backup = finished > 0 };

		code = check_plan(l, &p, is_lost);
	}
	return code;
}

/* --- all times ---------------------------------------------------------------------------------------------------- */

/*
 * The times from `low` to before `high` are restored from the same snapshot.  A later time needs all that an earlier
 * one does, so a binary search finds the first whose own entries are lost, or else `high`.  The caller looks for locks.
 */
static int find_first_lost(struct loss *l, uint64_t group, uint64_t low, uint64_t high, uint64_t *first)
{
	int code = 0;

	for (uint64_t time = low; low < high && code == 0; time = low + (high - low) / 2) {
		bool is_lost;

		code = check_plan(l, &(struct restore_plan){ .group = group, .time = time, .until = time }, &is_lost);
		if (is_lost)
			high = time;
		else
			low = time + 1;
	}
	*first = high;
	return code;
}

static int note_lock(void *outcome, const struct entry *e, const struct entry_row *row)
{
	tx_outcome_row(outcome, e, row);
	return 0;
}

static bool holds_locks(void *outcome)
{
	return tx_outcome_has_locks(outcome);
}

/*
 * An item may be locked before *first, and released by an entry that is lost.  Only that entry tells whether its
 * transaction has committed, so the times since the lock are lost as well.  No row shows locks, so this reads the log
 * since the last snapshot.
 */
int loss_include_locked_times(struct loss *l, struct bytes partition, uint64_t *first)
{
	struct tx_outcome *outcome = tx_outcome_new(false);
	struct replay r = { .a = l->a,
		            .i = l->i,
		            .plan = { .group = attr_number(partition, "Group"), .time = *first - 1 },
		            .low = object_bytes(partition, "Low"),
		            .high = object_bytes(partition, "High"),
		            .row = note_lock,
		            .reads_on = holds_locks,
		            .arg = outcome };
	int code = restore_plan_make(l->a, l->i, &r.plan);

	tx_outcome_begin(outcome, r.plan.time);
	if (code == 0 && (code = replay_run(&r)) != 0)
		*first = MIN(*first, tx_outcome_oldest_lock(outcome));
	tx_outcome_free(outcome);
	return code == DDB_EXIT_UNAVAILABLE ? code : 0;
}

/* After a gap a child may rely on a snapshot of its parent. */
static uint64_t next_snapshot(const struct loss *l, const struct inventory_group *g, uint64_t time)
{
	const struct coverage_range *gap = coverage_range_at(&l->i->coverage, COVERAGE_GAP, time + 1);
	uint64_t gap_end = gap != NULL ? gap->to : COVERAGE_OPEN;

	for (size_t k = 0; k < g->snapshots; k++)
		if (g->snapshot[k].is_complete && g->snapshot[k].time > time)
			return MIN(g->snapshot[k].time, gap_end);
	return gap_end;
}

/*
 * Go back from snapshot to snapshot; those of a child are at first its parent's.  If the times of consecutive snapshots
 * are lost, they become one range.
 */
static int check_period(struct loss *l, const struct inventory_group *g, struct bytes partition,
                        struct coverage_period period, struct coverage *out)
{
	struct coverage_range lost = { COVERAGE_DAMAGE, .acknowledged = true, .group = g->group };
	int code = 0;

	for (uint64_t time = period.to, begin, first; time >= period.from && code == 0; time = begin - 1) {
		struct restore_plan p = { .group = g->group, .time = time };
		bool is_lost;

		code = check_plan(l, &p, &is_lost);
		begin = MAX(period.from, p.snapshot != NULL ? p.snapshot->time : 0);
		first = time + 1;
		p.until = UINT64_MAX;
		if (code == 0 && is_lost)
			code = find_first_lost(l, g->group, begin, time + 1, &first);
		else if (code == 0 && time == period.to) /* the log may go on after the period, up to a gap */
			code = check_plan(l, &p, &is_lost);
		if (code == 0 && is_lost && first > begin)
			code = loss_include_locked_times(l, partition, &first);
		if (code != 0 || first > time)
			continue;
		if (lost.to > 0 && lost.from != time)
			coverage_exclude(out, &lost);
		if (lost.to == 0 || lost.from != time)
			lost.to = time < period.to ? time + 1 : next_snapshot(l, g, time);
		lost.from = first - 1;
		memcpy(lost.why, l->why, sizeof lost.why);
	}
	if (lost.to > 0)
		coverage_exclude(out, &lost);
	return code;
}

/* A partition may be archived beyond the table's restorable time.  Later times will need those rows. */
static uint64_t newest_time(const struct inventory_group *g)
{
	return MAX(g->snapshots > 0 ? g->snapshot[g->snapshots - 1].time : 0,
	           g->segments > 0 && !g->segment[g->segments - 1].is_gap ? g->segment[g->segments - 1].last_time : 0);
}

int loss_of_times(struct loss *l, struct coverage *out)
{
	const struct coverage *c = &l->i->coverage;
	struct item_iter it = partitions_of(l->i);
	struct coverage_period *period;
	size_t n = coverage_periods(c, COVERAGE_GAP, &period);
	struct value v;
	int code = 0;

	if (n > 0 && lacks_definition(l)) {
		struct coverage_range all = { COVERAGE_DAMAGE, c->floor - 1, COVERAGE_OPEN, .acknowledged = true };

		memcpy(all.why, l->why, sizeof all.why);
		coverage_exclude(out, &all);
	}
	while (code == 0 && item_next_value(&it, &v)) {
		const struct inventory_group *g = inventory_group(l->i, attr_number(v.body, "Group"));

		for (size_t k = 0; k < n && g != NULL && code == 0; k++) {
			struct coverage_period p = period[k];

			if (p.to == c->time && c->dropped == 0 &&
			    coverage_range_at(c, COVERAGE_GAP, c->time + 1) == NULL)
				p.to = MAX(p.to, newest_time(g));
			code = check_period(l, g, v.body, p, out);
		}
		if (c->time == 0 && c->dropped == 0 && g != NULL && g->snapshots > 0 && g->snapshot[0].time > 0)
			code = check_period(l, g, v.body,
			                    (struct coverage_period){ g->snapshot[0].time, newest_time(g) },
			                    out); /* the first period will begin with that snapshot */
	}
	free(period);
	return code;
}
