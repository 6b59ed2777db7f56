/*
 * sizing_home: the sizing of the host of a home, from its settings, its cluster file and the machine.
 * The supervisor and all its daemons get the same answer.  A call reads a few small files, and resolves no name.
 * Does not: know what the cluster's format level allows.
 */
#ifndef COMMON_SETTINGS_SIZING_HOME_H
#define COMMON_SETTINGS_SIZING_HOME_H

#include "home/cluster.h"
#include "settings/settings_state.h"
#include "settings/sizing.h"

#define SIZING_HOME_ENV_CORES "DDB_CORES"           /* stands in for the setting `cores` */
#define SIZING_HOME_ENV_VECTORS "DDB_VECTOR_MEMORY" /* and this for `vector-memory` */

/* home and c may be NULL for a host that is not made yet.  It then has one zone. */
struct sizing sizing_home(const char *home, const struct cluster *c, const struct settings_state *s);
struct sizing_host sizing_home_facts(const char *home, const struct cluster *c, const struct settings_state *s);
bool sizing_home_reads(enum setting id); /* does the sizing depend on this setting? */
/* Derives the sizing, and writes it to s->derived as the values of those settings. */
struct sizing sizing_home_note(const struct sizing_host *h, struct settings_state *s);
/* The name of a setting in this list that needs FORMAT_LEVEL_SIBLINGS to be stored; NULL: there is none. */
const char *sizing_home_needs_level(const struct settings_list *stored, bool is_joined);

struct sizing_home_budgets { /* zeroed at first */
	uint64_t bytes[SIZING_BUDGETS];
	struct sizing_disk disk;
	/* private */
	struct file_watch home, cluster;
	uint64_t loads;
};

/* Brings b and s->derived up to date.  Cheap if neither s nor the home has changed.  Only the first call uses c. */
void sizing_home_follow(struct sizing_home_budgets *b, const char *home, const struct cluster *c,
                        struct settings_state *s);
/* The value of stream-bytes or keep-unarchived for a node that starts now.  Notes it in s->derived. */
uint64_t sizing_home_disk_limit(const struct sizing_home_budgets *b, struct settings_state *s, enum setting id);

/* For a new host of `ddb init` or `ddb join`: its flags become its defaults, and without flags these are "auto". */
void sizing_home_adopt(struct settings_state *s);
int sizing_home_save(const char *home, const struct settings_state *s); /* those defaults; 0, or -1 after logging why */

#endif
