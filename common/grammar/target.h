/* target: keeps a command for a home from running when the user means another server. */
#ifndef COMMON_GRAMMAR_TARGET_H
#define COMMON_GRAMMAR_TARGET_H

#include "base/opt.h"

struct target {                          /* each text may be NULL */
	const char *home, *region;       /* from the command's own options */
	const char *endpoint;            /* another server that the command uses, such as that of a bucket */
	const char *listen, *tls_listen; /* where the cluster that it starts will listen */
	bool temporary;                  /* that cluster gets a new home */
};

/* Ends in opt_fail if the global --endpoint or --profile names a server that is not the target's. */
void target_check(const struct opt_usage *usage, const struct target *t);
void target_check_program(char **argv); /* the same, if argv[0] is among COMMAND_HOME_PROGRAMS */

/* Is url an address of this home's router?  A home that is down has the addresses of its last start. */
bool target_is_router(const char *home, const char *url);
/* The value of a global option, which is passed on in this variable; NULL if it is not given. */
const char *target_global(const struct opt_usage *usage, const char *option, const char *variable);

#endif
