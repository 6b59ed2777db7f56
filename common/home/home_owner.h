/* home_owner: who may work on a home.  Root becomes its owner (os/privilege.h), and another user is told what to do. */
#ifndef COMMON_HOME_HOME_OWNER_H
#define COMMON_HOME_HOME_OWNER_H

#include <stdbool.h>

/* Takes ownership of an absolute path.  Returns the path that the owner uses, to be freed; NULL after logging why. */
char *home_owner_enter(char *home);

/* Is this the home of another user, and closed to us?  If so, logs that, and what to do.  Keeps errno. */
bool home_owner_say_closed(const char *home);

#endif
