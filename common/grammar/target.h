/* target: keeps a command for a home from running when the user means another server. */
#ifndef COMMON_GRAMMAR_TARGET_H
#define COMMON_GRAMMAR_TARGET_H

#include "base/opt.h"

/* As opt_parse.  It is a mistake, too, if a global option names another server than the router of the home. */
int target_parse(const struct opt_usage *usage, int argc, char **argv);

#endif
