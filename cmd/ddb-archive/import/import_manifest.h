/*
 * import_manifest: checks the data files of an export against its manifest, before an import reads them.
 * A file DIR/data/NAME belongs to the manifest DIR/manifest-files.json, so the export may have been copied elsewhere.
 * Does not: check files that have no manifest, or that their manifest does not list.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_MANIFEST_H
#define ARCHIVE_IMPORT_IMPORT_MANIFEST_H

#include "export/export_target.h"

/*
 * Each listed file whose name begins with prefix must exist and have the listed MD5.  The manifest must match its own
 * MD5 too.  Returns 0, or an exit code after job_state_fail.
 */
int import_manifest_check(struct job_state *r, const struct export_target *b, const char *prefix);

#endif
