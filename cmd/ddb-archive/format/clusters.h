/* clusters: finds out which clusters have an archive in a repository. */
#ifndef ARCHIVE_FORMAT_CLUSTERS_H
#define ARCHIVE_FORMAT_CLUSTERS_H

#include "format/archive.h"

#define CLUSTERS_OPT(to) OPT_STR(0, "cluster", "ID", "ID of a lost cluster in the archive, 32 digits", to)

void clusters_check_id(const struct opt_usage *usage, const char *id); /* of that option, or NULL; exits if malformed */

/* Each function returns 0, or an exit code after logging why. */

/*
 * For read-only commands: fail if --repo names a directory that does not exist, or a repository that holds only other
 * clusters' archives.  An empty repository is fine.
 */
int clusters_need_own(struct archive *a, const struct archive_options *o);
/* Fail if this view (predecessor.h) is of the home's own cluster, or of one that has no objects in the repository. */
int clusters_need_other(struct archive *view);
/*
 * Make a view of the cluster `named`, or if that is NULL of the one in the repository other than the home's.  One that
 * was lost and recovered into another of them does not count, nor does one without tables.
 * Sets *is_unsure if a cluster is left out because its key is missing.  Fails if there is none, or several, which it
 * lists.
 */
int clusters_find_lost(struct archive *a, const struct archive_options *o, const char *named, struct archive *out,
                       bool *is_unsure);
/* Warn of each cluster, other than the home's, that has `lost` as a predecessor. */
int clusters_warn_of_successors(struct archive *a, const struct archive *lost);

#endif
