/*
 * The format level at which a cluster starts, and the option --format-level.
 *
 * The level is the first line of the cluster file.  That file is written before any daemon runs, nodes take their
 * formats from it, and the first autoadmin copies its level into the catalogue.  So a start after a crash continues
 * at the same level, and an earlier version rejects the home from the moment that it exists.
 *
 * A file that exists is never raised here, even if the cluster has not served on this host.  Other hosts may serve
 * already, with an earlier version that could not read what this host would write.
 */
#include <stdlib.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "settings/sizing_home.h"
#include "up/up.h"

struct level_need {
	bool applies;
	unsigned level;
	const char *feature;
};

/* The feature of this start that needs the highest level.  The table descends by level. */
static struct level_need highest_need(const struct up *u, bool is_init)
{
	const struct sizing z = sizing_home(NULL, NULL, &u->settings);
	const struct level_need needs[] = {
		{ is_init && (z.nodes > 1 || z.routers > 1), FORMAT_LEVEL_SIBLINGS,
		  "a host with several nodes or routers (see --nodes and --routers)" },
		{ sizing_home_needs_level(settings_state_of_host(&u->settings), false) != NULL, FORMAT_LEVEL_SIBLINGS,
		  "a stored setting for the size of the host (see `ddb config`)" },
		{ u->encryption.source.keys.n > 0, FORMAT_LEVEL_ENCRYPTION, "encryption" },
		{ u->isolate, FORMAT_LEVEL_NAMESPACES,
		  u->guard.like_local ? "a cluster without -sharedDb" : "--isolate" },
		{ is_init, FORMAT_LEVEL_HOSTS, "`ddb init`" },
		{ up_home_has_account(u), FORMAT_LEVEL_ACCESS, "--account" },
		{ u->regions.n > 0, FORMAT_LEVEL_GLOBAL_TABLES, "--regions" },
		{ true, FORMAT_LEVEL_FIRST, NULL },
	};
	const struct level_need *need = needs;

	while (!need->applies)
		need++;
	return *need;
}

int up_level_check_features(const struct up *u, bool is_init)
{
	struct level_need need = highest_need(u, is_init);

	if (u->level.given == 0 || u->level.given >= need.level)
		return 0;
	log_err("--format-level %u is too low: %s needs format level %u; give a higher level, or omit --format-level",
	        (unsigned)u->level.given, need.feature, need.level);
	return DDB_EXIT_USAGE;
}

/* The mark is written before the cluster file.  If a crash leaves only the mark, it is harmless at the newest level. */
static int mark_chosen_level(const char *home)
{
	char *path = mem_fmt("%s/" HOME_KEEP_LEVEL, home);
	int rc = file_replace(path, BYTES_LIT(""), FILE_DURABLE);

	free(path);
	return rc == 0 ? 0 : DDB_EXIT_IO;
}

int up_level_choose(struct up *u, const char *home)
{
	if (u->level.given != 0) {
		u->cluster.level = (uint32_t)u->level.given;
		u->level.given = 0;
		return mark_chosen_level(home);
	}
	u->cluster.level = u->level.inherited == 0 ? FORMAT_LEVEL_LAST
	                                           : MAX(u->level.inherited, highest_need(u, false).level);
	return 0;
}

/* A start script may still have the option after `ddb upgrade finish`, so a higher level is then only a warning. */
int up_level_check_home(struct up *u, const char *home, const struct cluster *c)
{
	bool has_served = home_has(home, "started") || c->hosts_n > 1;
	unsigned given = (unsigned)u->level.given;
	int code = 0;

	if (given == c->level && !has_served) {
		code = up_level_check_features(u, false);
		if (code == 0)
			code = mark_chosen_level(home);
	} else if (given != 0 && given < c->level && has_served) {
		log_warn("--format-level %u is ignored: %s is at format level %u, and a level cannot be lowered", given,
		         home, c->level);
	} else if (given != 0 && given != c->level) {
		log_err("--format-level %u: %s already has a cluster at format level %u; %s", given, home, c->level,
		        given > c->level ? "start it without the option, and run `ddb upgrade finish`"
		                         : "leave the option out, or choose an empty home");
		code = DDB_EXIT_USAGE;
	}
	u->level.given = 0;
	return code;
}

void up_level_warn_if_low(const struct up *u)
{
	if (u->first_life && u->role == UP_ALONE && u->cluster.level < FORMAT_LEVEL_LAST &&
	    !home_has(u->home, HOME_KEEP_LEVEL))
		log_warn("the cluster starts at format level %u, because %s/cluster says so; "
		         "`ddb upgrade finish` raises it to level %u",
		         u->cluster.level, u->home, FORMAT_LEVEL_LAST);
}
