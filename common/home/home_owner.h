/* home_owner: who may work on a home.  Root becomes its owner (os/privilege.h), and another user is told what to do. */
#ifndef COMMON_HOME_HOME_OWNER_H
#define COMMON_HOME_HOME_OWNER_H

#include <stddef.h>

/*
 * Before a start, and before home_find.  Root keeps a new cluster for itself, and says so, if the owner of the empty
 * directory cannot read one of the paths that its daemons need.  A path may be NULL.  Never for the installed home.
 */
void home_owner_choose(const char *wanted, const char *const *needed, size_t n);

/* Takes ownership of an absolute path.  Returns the path that the owner uses, to be freed; NULL after logging why. */
char *home_owner_enter(char *home);

/* Is this the home of another user, and closed to us?  If so, logs that, and what to do.  Keeps errno. */
bool home_owner_say_closed(const char *home);

#endif
