/*
 * branch: keeps the commits of an archive that has vanished apart from those that replace them.  See DESIGN.
 *
 * The upper half of a commit's serial number is its branch.  The row branch/SERIAL says that the manifest has the
 * contents of that branch up to this commit.  Any later commit of it was lost, and may have been put back.
 */
#ifndef ARCHIVE_FOLDER_BRANCH_H
#define ARCHIVE_FOLDER_BRANCH_H

#include <inttypes.h>

#include "format/archive.h"
#include "manifest/manifest.h"

#define BRANCH_DIR "branch/"
#define BRANCH_KEY BRANCH_DIR "%016" PRIx64
#define BRANCH_BITS 32

/*
 * Give m the serial number that follows the commit `newest`.  lost: the last commit of an archive that has vanished; 0:
 * none.  If that archive has used the number, m ends its branch.
 */
void branch_number_commit(struct manifest *m, uint64_t newest, uint64_t lost);

/*
 * Find the newest commit in the repository whose contents the current manifest lacks, because it belongs to a lost
 * branch.  *serial = 0: there is none.  Returns 0, or an exit code after logging why.
 */
int branch_find_lost(struct archive *a, uint64_t *serial);
/* What an operator can do about that commit.  The caller frees the text. */
char *branch_explain_lost(const struct archive *a, uint64_t serial);

#endif
