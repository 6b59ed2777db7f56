/* access_home: HOME/access.key, for a command that is about to seal a secret. */
#ifndef COMMON_ACCESS_ACCESS_HOME_H
#define COMMON_ACCESS_ACCESS_HOME_H

#include "access/access_seal.h"
#include "home/cluster.h"

/*
 * Read the file, which must have this fingerprint.  With an empty one any file will do, and a missing one is created.
 * Returns 0, or an exit code after logging why.
 */
int access_home_seal(const char *home, const struct cluster *c, struct bytes fingerprint, struct access_seal *out);

#endif
