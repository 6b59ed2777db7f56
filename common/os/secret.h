/*
 * secret: which files are private enough for keys.  The rule is in ddb-containers(7), under "Secret files".
 * Kubernetes decides the modes in its volumes: a Secret's files are root's and of the pod's group, and fsGroup opens
 * all other files to that group.
 */
#ifndef COMMON_OS_SECRET_H
#define COMMON_OS_SECRET_H

#include <limits.h>
#include <sys/stat.h>

#define SECRET_WHY_MAX 200

/* Only its owner and a group of this process, or root's, have access.  If not, why says what to do. */
bool secret_is_private(const struct stat *st, char why[SECRET_WHY_MAX]);
/* The same, and its owner is this user or root.  For a file whose writer could give itself access to the tables. */
bool secret_is_trusted(const struct stat *st, char why[SECRET_WHY_MAX]);

/* As realpath, for a path that is stored.  Links stay, because secret managers turn them to each new version. */
char *secret_path(const char *path, char out[PATH_MAX]);
/* Is name the path, or one of the links by which that leads to its file?  Both are absolute; name need not exist. */
bool secret_leads_to(const char *path, const char *name);

#endif
