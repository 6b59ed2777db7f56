/* clusters: finds out which clusters have an archive in a repository. */
#ifndef ARCHIVE_FORMAT_CLUSTERS_H
#define ARCHIVE_FORMAT_CLUSTERS_H

#include "format/archive.h"

#define CLUSTERS_ID_DIGITS 32

/* Each function returns 0, or an exit code after logging why. */

/* For read-only commands: fail if --repo names a directory that does not exist. */
int clusters_need_repo(const struct archive *a, const struct archive_options *o);
/* The same, and fail if the repository holds only other clusters' archives.  An empty repository is fine. */
int clusters_need_own(struct archive *a, const struct archive_options *o);
/* Find the one cluster in the repository other than the home's.  Fails if there is none, or several. */
int clusters_find_other(struct archive *a, const struct archive_options *o, char id[CLUSTERS_ID_DIGITS + 1]);

#endif
