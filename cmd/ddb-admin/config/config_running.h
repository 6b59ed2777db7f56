/* config_running: the settings that are in force in this host's processes. */
#ifndef ADMIN_CONFIG_CONFIG_RUNNING_H
#define ADMIN_CONFIG_CONFIG_RUNNING_H

#include "home/cluster.h"
#include "settings/settings.h"

struct config_running { /* zeroed: nothing runs */
	struct config_process {
		char *name;
		enum setting_program program;
		struct settings_list flags, stored;
	} *v;
	size_t n;
	char *restart; /* the command that restarts this host; NULL: unknown, or it would lose the data */
};

/* Overwrites *out.  Warns of the processes of earlier versions, which tell nothing, and leaves them out. */
void config_running_ask(const char *home, const struct cluster *c, struct config_running *out);
void config_running_fini(struct config_running *r);

const char *config_running_flag(const struct config_running *r, const struct setting_info *s); /* NULL: none has one */
/* What the sizing has given for s in a process, best in one that uses it.  NULL: none says. */
const char *config_running_derived(const struct config_running *r, const struct setting_info *s);
/*
 * A process without a flag for s, and with another value than the stored one, which may be NULL.  *value gets the one
 * that it has, or NULL.  Returns NULL if there is no such process.
 */
const struct config_process *config_running_behind(const struct config_running *r, const struct setting_info *s,
                                                   const char *stored, const char **value);

#endif
