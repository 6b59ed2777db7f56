/*
 * home_nearby: the clusters that this user runs in homes where commands do not look: those in memory, and those of
 * `ddb local`.  A home of `ddb local` on a disk is found by a symbolic link beside the homes in memory (home_memory.h).
 * They are only a convenience, so a failure here is not reported.  Does not: connect to anything.
 */
#ifndef COMMON_HOME_HOME_NEARBY_H
#define COMMON_HOME_HOME_NEARBY_H

#include <stddef.h>

#define HOME_NEARBY_LOCAL "ddb-local" /* in the directory of -dbPath; contrib/container/enter knows it, too */
#define HOME_NEARBY_NAMED_MAX 3       /* so many are named after one error */

struct home_nearby {
	struct home_nearby_cluster {
		char *home, *url;
	} *v;
	size_t n;
};

/* For the supervisor, while it has the lock of the home.  Adding also removes the links of those that were killed. */
void home_nearby_add(const char *home);
void home_nearby_remove(const char *home);

void home_nearby_init(struct home_nearby *all); /* those that are ready; that of the current directory comes first */
void home_nearby_fini(struct home_nearby *all);

/* After an error about the home `wrong`, which may be NULL: log how to reach the others. */
void home_nearby_mention(const char *wrong);

#endif
