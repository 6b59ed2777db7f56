/*
 * settings_state: the values that are in force in one process.
 * The first source that has a value wins: a flag, the file of the setting's scope, the home's default, that of the
 * table.  A file that gets a mistake changes nothing until it is mended.  Settings that are no option of any program
 * are not kept here.
 * A zeroed struct has all defaults.
 */
#ifndef COMMON_SETTINGS_SETTINGS_STATE_H
#define COMMON_SETTINGS_SETTINGS_STATE_H

#include "os/file_watch.h"
#include "proto/process_state.h"
#include "proto/throughput_limits.h"
#include "settings/settings.h"

#define SETTINGS_STATE_POLL_MS 1000 /* how often a process calls settings_state_refresh */

/*
 * The environment in which a supervisor starts a daemon.  Daemons of earlier versions read no file, so the supervisor
 * passes stored values as options, too.  The first variable lists those options, which therefore are no flags.
 */
#define SETTINGS_STATE_ENV_STORED "DDB_STORED_SETTINGS"
#define SETTINGS_STATE_ENV_FLAGS "DDB_SIZING_FLAGS" /* flags that every daemon needs, but not all take as options */
#define SETTINGS_STATE_ENV_QUIET "DDB_LOG_QUIET"    /* is set for the member `quiet` */

#define SETTINGS_STATE_DERIVED "derived." /* in a process_state, before the name of a derived value */

enum setting_source { SETTING_FROM_DEFAULT, SETTING_FROM_FLAG, SETTING_FROM_HOST, SETTING_FROM_CLUSTER };

struct settings_state {
	enum setting_program program;
	bool quiet;                    /* the default of log-level is warn */
	struct settings_list flags;    /* canonical values */
	struct settings_list defaults; /* of this home, in place of those of the table */
	struct settings_list derived;  /* what the sizing has made of them; only for reports */
	uint64_t loads;                /* counts how often a file was read */
	/* private */
	char *home;
	bool inherited; /* the supervisor has passed the stored values */
	struct settings_stored {
		struct settings_list list; /* of the last good file */
		struct file_watch watch;
		char *path;
		bool failed;
	} stored[2]; /* by scope */
	struct settings_value {
		char *text; /* NULL: the default */
		enum setting_source source;
	} v[SETTINGS_N];
};

void settings_state_fini(struct settings_state *s);
/* In force at once.  NULL removes the flag. */
void settings_state_flag(struct settings_state *s, enum setting id, const char *canonical);
void settings_state_inherit(struct settings_state *s); /* in a daemon, after the flags: read that environment */

/*
 * Read the files of this home, and put all values in force.  False after logging the mistake in a file, unless the
 * supervisor's values stand in for it.
 */
bool settings_state_open(struct settings_state *s, const char *home);
/* Put all values in force as if the files had these. */
void settings_state_assume(struct settings_state *s, const struct settings_list *stored);
/* From now on follow the files of this home, and take their live values. */
void settings_state_move(struct settings_state *s, const char *home);
/* Read the files again if they have changed, or in any case.  Logs what changes.  True if a live value has. */
bool settings_state_refresh(struct settings_state *s, bool in_any_case);

const char *settings_state_text(const struct settings_state *s, enum setting id); /* NULL: it has no value */
uint64_t settings_state_number(const struct settings_state *s, enum setting id);  /* as settings_number */
enum setting_source settings_state_source(const struct settings_state *s, enum setting id);
const struct settings_list *settings_state_of_host(const struct settings_state *s); /* what HOME/settings has */
struct throughput_limits settings_state_limits(const struct settings_state *s);
/* What a process would get that started now; NULL: the default.  Valid until the next refresh. */
const char *settings_state_wanted(const struct settings_state *s, enum setting id, enum setting_source *source);

const char *settings_state_source_name(enum setting_source source); /* "default", "flag", "host", "cluster" */
/* ddb_setting_info for the flags, and for the program's stored settings; ddb_settings_version. */
void settings_state_metrics(const struct settings_state *s, struct buf *out, struct process_state *state);

#endif
