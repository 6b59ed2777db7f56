#include "restore/recover_plan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/table.h"

#define SUFFIX_MAX 21 /* a hyphen and an id */

/* --- the times of one table --------------------------------------------------------------------------------------- */

struct coverage_period recover_plan_period(const struct recover_plan_table *s, uint64_t time)
{
	struct coverage_period *v, found = { 0, 0 };
	size_t n = coverage_periods(&s->coverage, COVERAGE_LOST, &v);

	for (size_t i = 0; i < n && v[i].from <= time; i++)
		found = v[i];
	free(v);
	return found;
}

uint64_t recover_plan_latest(const struct recover_plan_table *s, uint64_t time)
{
	uint64_t end = recover_plan_period(s, time).to;

	return MIN(end, time);
}

uint64_t recover_plan_backup(const struct recover_plan_table *s, uint64_t time)
{
	for (size_t k = s->backups; k > 0; k--)
		if (s->backup[k - 1] <= time)
			return s->backup[k - 1];
	return 0;
}

void recover_plan_exclude(struct recover_plan_table *s, uint64_t good)
{
	size_t kept = 0;

	s->is_cut = true;
	for (size_t k = 0; k < s->backups; k++)
		if (s->backup[k] != s->time)
			s->backup[kept++] = s->backup[k];
	s->backups = kept;
	if (s->how != RECOVER_PLAN_BACKUP) /* the time stands for a partition, so that no other range is replaced */
		coverage_exclude(&s->coverage,
		                 &(struct coverage_range){ COVERAGE_DAMAGE, good, s->time + 1, .group = s->time });
}

bool recover_plan_fall_back(struct recover_plan_table *s)
{
	s->time = recover_plan_backup(s, s->time - 1);
	s->how = s->time > 0 ? RECOVER_PLAN_BACKUP : RECOVER_PLAN_NONE;
	return s->time > 0;
}

/* most: the latest time that may be chosen.  common: 0 if there is none. */
static void choose_time(struct recover_plan_table *s, uint64_t most, uint64_t common)
{
	uint64_t latest = recover_plan_latest(s, most), backup = recover_plan_backup(s, most);

	s->time = 0;
	if (s->name == NULL) {
		s->how = RECOVER_PLAN_NONE;
	} else if (common > 0 && recover_plan_latest(s, common) == common) {
		s->how = RECOVER_PLAN_COMMON_TIME;
		s->time = common;
	} else if (latest > 0 || backup > 0) {
		s->how = latest > backup ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_BACKUP;
		s->time = MAX(latest, backup);
	} else {
		s->how = s->begins > most ? RECOVER_PLAN_CREATED_LATER : RECOVER_PLAN_NONE;
	}
}

/* --- common times ------------------------------------------------------------------------------------------------- */

/* across: with regard to its transactions with other tables.  0: it has no restorable time. */
static uint64_t end_of(const struct recover_plan_table *s, bool across)
{
	uint64_t end = recover_plan_latest(s, UINT64_MAX);

	return across && s->whole > 0 ? MIN(end, s->whole) : end;
}

static uint64_t earliest_end(const struct recover_plan_table *v, size_t n, bool across)
{
	uint64_t time = UINT64_MAX;

	for (const struct recover_plan_table *s = v; s < v + n; s++)
		if (s->coverage.followed && end_of(s, across) > 0)
			time = MIN(time, end_of(s, across));
	return time;
}

/* Recovery may have been turned on after the last round.  If it was turned off again, the table holds no other back. */
static bool shares_time(const struct recover_plan_table *s)
{
	return s->coverage.followed || (s->recovery && s->coverage.dropped == 0);
}

/* A transaction may also involve a table that no round has reached yet. */
uint64_t recover_plan_common_time(const struct recover_plan_table *v, size_t n)
{
	size_t sharing = 0;

	for (const struct recover_plan_table *s = v; s < v + n; s++)
		sharing += shares_time(s) && end_of(s, false) > 0;
	return earliest_end(v, n, sharing > 1);
}

void recover_plan_follow(struct recover_plan_table *v, size_t n)
{
	uint64_t round_time = earliest_end(v, n, false);

	for (struct recover_plan_table *s = v; s < v + n; s++)
		s->coverage.followed |= shares_time(s) && end_of(s, false) >= round_time;
}

static bool begins_after(const struct recover_plan_table *s, uint64_t common)
{
	return shares_time(s) && recover_plan_latest(s, common) != common &&
	       (common == UINT64_MAX || end_of(s, false) > common);
}

/* The latest time that s has in common with the other tables that begin after the common time. */
static uint64_t later_common_time(const struct recover_plan_table *v, size_t n, const struct recover_plan_table *s)
{
	struct coverage_period own = recover_plan_period(s, UINT64_MAX);
	uint64_t time = UINT64_MAX;
	size_t tables = 0;

	for (const struct recover_plan_table *o = v; o < v + n; o++)
		if (begins_after(o, s->common) && end_of(o, true) >= MAX(own.from, 1) &&
		    recover_plan_period(o, UINT64_MAX).from <= own.to) {
			time = MIN(time, end_of(o, true));
			tables++;
		}
	return tables > 1 ? time : 0;
}

/* Of its transactions with the followed tables.  The common time has regard only for their intents. */
static bool may_be_torn(const struct recover_plan_table *s)
{
	return s->time > s->common || (!s->coverage.followed && s->whole > 0 && s->whole < s->time);
}

/*
 * v: the tables of one folder.  If an incomplete copy has taken the common time back, the cluster is recovered as it
 * was then, with the tables that it has dropped since.
 */
static void choose_times(const struct recover_plan *p, struct recover_plan_table *v, size_t n)
{
	uint64_t most = p->time > 0 ? p->time : UINT64_MAX, common = recover_plan_common_time(v, n), state = most;

	for (struct recover_plan_table *s = v; s < v + n && !p->apart; s++) {
		uint64_t latest = recover_plan_latest(s, most);

		if (s->is_cut && s->coverage.followed && latest > 0 && latest < MIN(most, s->coverage.time))
			state = MIN(state, MIN(latest, common));
	}
	for (struct recover_plan_table *s = v; s < v + n; s++) {
		uint64_t dropped = s->coverage.dropped;

		s->common = common;
		if (p->apart || (p->time == 0 && !shares_time(s) && dropped <= state))
			choose_time(s, most, 0);
		else if (p->time == 0 && begins_after(s, common))
			choose_time(s, most, later_common_time(v, n, s));
		else
			choose_time(s, most, p->time > 0 ? state : common);
		if (s->how == RECOVER_PLAN_COMMON_TIME && p->time == 0 && may_be_torn(s))
			s->how = RECOVER_PLAN_OWN_TIME;
		if (dropped > 0 && (dropped <= state || (p->time == 0 && s->begins > state)) && !p->dropped &&
		    p->names_n == 0)
			s->how = RECOVER_PLAN_DROPPED;
	}
}

/* --- names -------------------------------------------------------------------------------------------------------- */

static char *name_with_id(const struct recover_plan_table *s)
{
	return mem_fmt("%.*s-%" PRIu64, TABLE_NAME_MAX - SUFFIX_MAX, s->name, s->coverage.table);
}

static bool is_called(struct recover_plan_table *s, const char *name)
{
	char *with_id = s->name != NULL ? name_with_id(s) : NULL;
	bool by_id = with_id != NULL && strcmp(with_id, name) == 0;

	free(with_id);
	s->by_id |= by_id;
	return by_id || (s->name != NULL && strcmp(s->name, name) == 0);
}

const char *recover_plan_select(struct recover_plan *p)
{
	bool *is_chosen = mem_new(p->n + 1);
	const char *unknown = NULL;
	size_t kept = 0;

	for (size_t k = p->names_n; k > 0; k--) {
		bool is_known = false;

		for (size_t i = 0; i < p->n; i++)
			if (is_called(&p->v[i], p->names[k - 1]))
				is_chosen[i] = is_known = true;
		unknown = is_known ? unknown : p->names[k - 1];
	}
	for (size_t i = 0; i < p->n; i++)
		if (is_chosen[i] || p->names_n == 0)
			p->v[kept++] = p->v[i];
		else
			recover_plan_table_fini(&p->v[i]);
	p->n = kept;
	free(is_chosen);
	return unknown;
}

/* That proves that s had been dropped, even if the archive has not recorded it. */
static bool has_successor(const struct recover_plan_table *s, const struct recover_plan_table *end)
{
	for (const struct recover_plan_table *o = s + 1; o < end && s->name != NULL; o++)
		if (o->name != NULL && o->how != RECOVER_PLAN_CREATED_LATER && strcmp(o->name, s->name) == 0)
			return true;
	return false;
}

static void choose_name(const struct recover_plan *p, struct recover_plan_table *s)
{
	if (s->how != RECOVER_PLAN_CREATED_LATER) {
		s->earlier = s->by_id || has_successor(s, p->v + p->n);
		if (s->earlier && !s->by_id && !p->dropped)
			s->how = RECOVER_PLAN_DROPPED;
		if (s->global && !p->plain && s->coverage.dropped == 0 && !s->earlier)
			s->how = RECOVER_PLAN_PEERS;
	}
	if (s->how == RECOVER_PLAN_DROPPED || s->how == RECOVER_PLAN_PEERS)
		s->time = 0;
	free(s->as);
	s->as = s->name == NULL ? NULL : s->earlier ? name_with_id(s) : mem_str(s->name);
}

void recover_plan_make(struct recover_plan *p)
{
	for (size_t first = 0, i = 1; i <= p->n; i++)
		if (i == p->n || strcmp(p->v[i].cluster, p->v[first].cluster) != 0) {
			choose_times(p, p->v + first, i - first);
			first = i;
		}
	for (size_t i = 0; i < p->n; i++)
		choose_name(p, &p->v[i]);
}

bool recover_plan_is_hopeless(const struct recover_plan *p, const struct recover_plan_table *s)
{
	for (const struct recover_plan_table *o = p->hopeless; o < p->hopeless + p->hopeless_n; o++)
		if (o->coverage.table == s->coverage.table && strcmp(o->cluster, s->cluster) == 0)
			return true;
	return false;
}

bool recover_plan_retry(struct recover_plan *p)
{
	size_t known = p->hopeless_n;

	for (const struct recover_plan_table *s = p->v; s < p->v + p->n; s++)
		if (s->how == RECOVER_PLAN_NONE && s->is_cut && s->has_origin && !recover_plan_is_hopeless(p, s))
			MEM_PUSH(p->hopeless, p->hopeless_n, *s);
	while (p->hopeless_n > known && p->n > 0)
		recover_plan_table_fini(&p->v[--p->n]);
	return p->hopeless_n > known;
}

void recover_plan_table_fini(struct recover_plan_table *s)
{
	free(s->name);
	free(s->backup);
	free(s->as);
	coverage_fini(&s->coverage);
}

void recover_plan_fini(struct recover_plan *p)
{
	for (size_t i = 0; i < p->n; i++)
		recover_plan_table_fini(&p->v[i]);
	free(p->v);
	free(p->hopeless);
}
