/* ancestor: find the home in which a path lies, by a file that homes have. */
#ifndef COMMON_OS_ANCESTOR_H
#define COMMON_OS_ANCESTOR_H

/* The nearest directory at or above path that has a regular file of this name, or NULL.  To be freed. */
char *ancestor_with(const char *path, const char *name);

#endif
