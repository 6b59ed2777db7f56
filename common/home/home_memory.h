/*
 * home_memory: the home of `ddb up --in-memory`.  It is a temporary directory, ddb-in-memory-XXXXXX, in which nothing
 * is synced.  The empty file in-memory marks it, and the supervisor holds a flock on that file.
 * The home lives as long as that lock.  Without it the home is abandoned: a power cut may have left anything of its
 * files, so nobody may open it again, and anybody may remove it.
 */
#ifndef COMMON_HOME_HOME_MEMORY_H
#define COMMON_HOME_HOME_MEMORY_H

#include <sys/types.h>

#define HOME_MEMORY_PREFIX "ddb-in-memory-"
#define HOME_MEMORY_NAMES HOME_MEMORY_PREFIX "??????"

/*
 * Make such a home in TMPDIR; without that variable, in a memory file system if one has room.  Returns its absolute
 * path, to be freed, and in *lock the descriptor to keep open.  NULL after logging why.
 */
char *home_memory_make(int *lock);
const char *home_memory_place(void); /* the directory in which it would make one; NULL: none can be written */
/* Visit this user's files with such a name and type (S_IFDIR) in all directories that it may choose. */
void home_memory_visit(const char *pattern, mode_t type, void (*visit)(void *arg, const char *path), void *arg);

/* Is this such a home, or that of one of its regions?  One that has been removed is known by its name. */
bool home_memory_is(const char *home);

/*
 * For a process that writes to the home: if the home is in memory, the process syncs nothing from now on.  Call it
 * before threads start.  Returns 0, or an exit code after logging that the home is abandoned.
 */
int home_memory_enter(const char *home);

/* Remove this user's abandoned homes, from all directories in which home_memory_make may make one. */
void home_memory_sweep(void);
/* Wait until the home is abandoned, and remove it.  The caller must not have the descriptor of the lock. */
void home_memory_outlive(const char *home);

/* The home of this user that is not abandoned, to be freed; NULL if there is none, or more than one. */
char *home_memory_only(void);
/*
 * As home_choose.  But a script does not know the home of its `ddb up --in-memory`.  That home stands in for the
 * usual one if the user has no cluster there, and has named no other, except by the settings for an earlier cluster in
 * memory.
 */
char *home_memory_or_usual(const char *wanted);

#endif
