/*
 * kit_archive: asks ddb-archive whether the keys of this host are enough to read the archive.
 * Does not: read the archive itself.
 */
#ifndef ADMIN_KIT_KIT_ARCHIVE_H
#define ADMIN_KIT_KIT_ARCHIVE_H

/* Does the archive need a key that this host does not have?  Logs nothing.  Also false without a timely response. */
bool kit_archive_misses_key(const char *home);
/*
 * Is it certain that the archive needs no other key than this host has?  Has no time limit.  False after logging why.
 */
bool kit_archive_needs_only_own_keys(const char *home);

#endif
