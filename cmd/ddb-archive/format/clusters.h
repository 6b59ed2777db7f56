/* clusters: whose archives a repository has. */
#ifndef ARCHIVE_FORMAT_CLUSTERS_H
#define ARCHIVE_FORMAT_CLUSTERS_H

#include "format/archive.h"

#define CLUSTERS_ID_DIGITS 32

/* Each 0, or an exit code after saying why. */

/* A directory that --repo names must be there, for a command that only reads. */
int clusters_need_repo(const struct archive *a, const struct archive_options *o);
/* The same, and it must not have only the archives of other clusters.  An empty one is fine. */
int clusters_need_own(struct archive *a, const struct archive_options *o);
/* The only cluster of the repository, beside the one of the home. */
int clusters_find_other(struct archive *a, const struct archive_options *o, char id[CLUSTERS_ID_DIGITS + 1]);

#endif
