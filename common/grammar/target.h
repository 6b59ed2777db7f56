/* target: keeps a command for a home from running when the user means another server. */
#ifndef COMMON_GRAMMAR_TARGET_H
#define COMMON_GRAMMAR_TARGET_H

#include "base/opt.h"

/* After opt_parse.  Exits as opt_fail does if a global option names another server than the router of the home. */
void target_check(const struct opt_usage *usage);

#endif
