#include "restore/recover_plan.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/table.h"

#define SUFFIX_MAX 21 /* a hyphen and an id */

void recover_plan_follow(struct recover_plan *v, size_t n, uint64_t round_time)
{
	for (struct recover_plan *s = v; s < v + n; s++)
		s->followed |= s->recovery && !s->dropped && s->restorable_time >= round_time;
}

uint64_t recover_plan_common_time(const struct recover_plan *v, size_t n)
{
	uint64_t time = UINT64_MAX, common = UINT64_MAX;
	size_t followed = 0;

	for (size_t i = 0; i < n; i++) {
		if (!v[i].followed || v[i].restorable_time == 0)
			continue;
		followed++;
		if (v[i].restorable_time < time)
			time = v[i].restorable_time;
		if (v[i].common > 0 && v[i].common < common)
			common = v[i].common;
	}
	return followed > 1 && common < time ? common : time;
}

/* Recovery may have been turned on after the last round.  If it was turned off again, the table holds no other back. */
static bool shares_time(const struct recover_plan *s)
{
	return s->followed || (s->recovery && !s->listed && !s->dropped && s->restorable_time > 0);
}

static bool begins_after(const struct recover_plan *s, uint64_t common)
{
	return shares_time(s) && (common == UINT64_MAX || s->floor > common);
}

/* The latest time that s has in common with the other tables that begin after the common time. */
static uint64_t later_common_time(const struct recover_plan *v, size_t n, const struct recover_plan *s, uint64_t common)
{
	uint64_t time = UINT64_MAX;
	size_t tables = 0;

	for (const struct recover_plan *o = v; o < v + n; o++) {
		uint64_t whole = o->common > 0 && o->common < o->restorable_time ? o->common : o->restorable_time;

		if (begins_after(o, common) && whole >= s->floor && o->floor <= s->restorable_time) {
			time = whole < time ? whole : time;
			tables++;
		}
	}
	return tables > 1 ? time : 0;
}

/* Of its transactions with the followed tables.  The common time has regard only for their intents. */
static bool may_be_torn(const struct recover_plan *s, uint64_t common)
{
	return s->time > common || (!s->followed && s->common > 0 && s->common < s->time);
}

/* The newest backup as of that time or earlier; 0: there is none. */
static uint64_t backup_at(const struct recover_plan *s, uint64_t time)
{
	for (size_t k = s->backups; k > 0; k--)
		if (s->backup[k - 1] <= time)
			return s->backup[k - 1];
	return 0;
}

/* most: the latest time that may be chosen.  common: 0 if there is none. */
static void choose_time(struct recover_plan *s, uint64_t most, uint64_t common)
{
	uint64_t latest = s->restorable_time < most ? s->restorable_time : most, backup = backup_at(s, most);

	s->time = 0;
	if (s->name == NULL) {
		s->how = RECOVER_PLAN_NONE;
	} else if (common > 0 && s->floor <= common && common <= s->restorable_time) {
		s->how = RECOVER_PLAN_COMMON_TIME;
		s->time = common;
	} else if (latest > 0 && latest >= s->floor && latest > backup) {
		s->how = RECOVER_PLAN_OWN_TIME;
		s->time = latest;
	} else if (backup > 0) {
		s->how = RECOVER_PLAN_BACKUP;
		s->time = backup;
	} else {
		s->how = s->begins > most ? RECOVER_PLAN_CREATED_LATER : RECOVER_PLAN_NONE;
	}
}

static bool has_successor(const struct recover_plan *s, const struct recover_plan *end)
{
	for (const struct recover_plan *o = s + 1; o < end; o++)
		if (o->name != NULL && o->how != RECOVER_PLAN_CREATED_LATER && strcmp(o->name, s->name) == 0)
			return true;
	return false;
}

void recover_plan_make(struct recover_plan *v, size_t n, const struct recover_plan_options *options)
{
	uint64_t most = options->time > 0 ? options->time : UINT64_MAX,
		 common = options->time > 0 ? options->time : recover_plan_common_time(v, n);

	for (struct recover_plan *s = v; s < v + n; s++) {
		if (options->apart || (options->time == 0 && !shares_time(s)))
			choose_time(s, most, 0);
		else if (options->time == 0 && begins_after(s, common))
			choose_time(s, most, later_common_time(v, n, s, common));
		else
			choose_time(s, most, common);
		if (s->how == RECOVER_PLAN_COMMON_TIME && options->time == 0 && may_be_torn(s, common))
			s->how = RECOVER_PLAN_OWN_TIME;
	}
	for (struct recover_plan *s = v; s < v + n; s++) {
		if (s->global && !options->plain && !s->dropped && s->how != RECOVER_PLAN_CREATED_LATER &&
		    !has_successor(s, v + n)) {
			s->how = RECOVER_PLAN_PEERS;
			s->time = 0;
			s->as = mem_str(s->name);
		}
		if (s->time == 0)
			continue;
		s->earlier = has_successor(s, v + n);
		s->as = s->earlier ? mem_fmt("%.*s-%" PRIu64, TABLE_NAME_MAX - SUFFIX_MAX, s->name, s->id)
		                   : mem_str(s->name);
	}
}

bool recover_plan_fall_back(struct recover_plan *s)
{
	s->time = backup_at(s, s->time - 1);
	s->how = s->time > 0 ? RECOVER_PLAN_BACKUP : RECOVER_PLAN_NONE;
	return s->time > 0;
}

void recover_plan_free(struct recover_plan *v, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(v[i].name);
		free(v[i].backup);
		free(v[i].as);
	}
	free(v);
}
