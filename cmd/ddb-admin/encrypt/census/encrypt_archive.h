/* encrypt_archive: what a home's own files say about the encryption of its archive.  Does not: write, log. */
#ifndef ADMIN_ENCRYPT_CENSUS_ENCRYPT_ARCHIVE_H
#define ADMIN_ENCRYPT_CENSUS_ENCRYPT_ARCHIVE_H

#include "home/cluster.h"

#define ENCRYPT_ARCHIVE_NO_KEY /* of a home */                                                                       \
	"the cluster demands an encrypted archive, but %s/archive.key is missing; put your copy there, or if there " \
	"is none, run `ddb-archive key`; then run `ddb encrypt on`"

bool encrypt_archive_lacks_key(const char *home, const struct cluster *c);
/* Has the archive moved out of the home, and left plain objects there?  No agent counts those. */
bool encrypt_archive_has_left_plain(const char *home, const struct cluster *c);

#endif
