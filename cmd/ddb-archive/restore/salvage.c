#include "restore/salvage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/table.h"

#define SUFFIX_MAX 21 /* a hyphen and an id */

uint64_t salvage_common(const struct salvage *v, size_t n)
{
	uint64_t time = UINT64_MAX;

	for (size_t i = 0; i < n; i++)
		if (v[i].followed && v[i].reach > 0 && v[i].reach < time)
			time = v[i].reach;
	return time;
}

/* The newest backup as of that time or earlier; 0: there is none. */
static uint64_t backup_at(const struct salvage *s, uint64_t time)
{
	for (size_t k = s->backups; k > 0; k--)
		if (s->backup[k - 1] <= time)
			return s->backup[k - 1];
	return 0;
}

/* most: the latest time that may be chosen.  common: 0 if there is none. */
static void choose_time(struct salvage *s, uint64_t most, uint64_t common)
{
	uint64_t latest = s->reach < most ? s->reach : most, backup = backup_at(s, most);

	s->time = 0;
	if (s->name == NULL) {
		s->how = SALVAGE_NONE;
	} else if (common > 0 && s->floor <= common && common <= s->reach) {
		s->how = SALVAGE_COMMON;
		s->time = common;
	} else if (latest > 0 && latest >= s->floor && latest > backup) {
		s->how = SALVAGE_OWN;
		s->time = latest;
	} else if (backup > 0) {
		s->how = SALVAGE_BACKUP;
		s->time = backup;
	} else {
		s->how = s->begins > most ? SALVAGE_LATER : SALVAGE_NONE;
	}
}

static bool has_successor(const struct salvage *s, const struct salvage *end)
{
	for (const struct salvage *o = s + 1; o < end; o++)
		if (o->name != NULL && o->how != SALVAGE_LATER && strcmp(o->name, s->name) == 0)
			return true;
	return false;
}

void salvage_plan(struct salvage *v, size_t n, const struct salvage_wish *wish)
{
	uint64_t most = wish->time > 0 ? wish->time : UINT64_MAX,
		 common = wish->time > 0 ? wish->time : salvage_common(v, n);

	for (size_t i = 0; i < n; i++)
		choose_time(&v[i], most, !wish->apart && (v[i].followed || wish->time > 0) ? common : 0);
	for (struct salvage *s = v; s < v + n; s++) {
		if (s->time == 0)
			continue;
		s->earlier = has_successor(s, v + n);
		s->as = s->earlier ? mem_fmt("%.*s-%" PRIu64, TABLE_NAME_MAX - SUFFIX_MAX, s->name, s->id)
		                   : mem_str(s->name);
	}
}

bool salvage_fall_back(struct salvage *s)
{
	s->time = backup_at(s, s->time - 1);
	s->how = s->time > 0 ? SALVAGE_BACKUP : SALVAGE_NONE;
	return s->time > 0;
}

void salvage_free(struct salvage *v, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(v[i].name);
		free(v[i].backup);
		free(v[i].as);
	}
	free(v);
}
