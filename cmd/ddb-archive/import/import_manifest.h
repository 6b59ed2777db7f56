/*
 * import_manifest: compares the data files of an export with its manifest, before an import reads them.
 * A file DIR/data/NAME belongs to the manifest DIR/manifest-files.json, so an export may have been copied to another
 * place.
 * Does not: mind files without a manifest, or files that their manifest does not list.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_MANIFEST_H
#define ARCHIVE_IMPORT_IMPORT_MANIFEST_H

#include "export/export_target.h"

/*
 * Of the files whose names begin with prefix, each that a manifest lists must be there and have its MD5; so must that
 * manifest.  0, or an exit code after job_state_fail.
 */
int import_manifest_check(struct job_state *r, const struct export_target *b, const char *prefix);

#endif
