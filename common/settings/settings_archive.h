/*
 * settings_archive: the files of a home that show whether its host really shares the archive with the others.
 *
 *   archive.key             the keys that encrypt the archive, one a line (cmd/ddb-archive/repo/encrypt.h)
 *   run/archive-directory   the fingerprint of the line archive, a hyphen, and that of the directory, in hexadecimal.
 *                           The agent writes it, so that no router looks at a mount that may hang
 *   run/archived            empty.  Its modification time is the earliest restorable time of the tables that this host
 *                           follows.  Setting that needs no space and no sync
 */
#ifndef COMMON_SETTINGS_SETTINGS_ARCHIVE_H
#define COMMON_SETTINGS_SETTINGS_ARCHIVE_H

#include "base/bytes.h"

#define SETTINGS_ARCHIVE_KEY_FILE "archive.key"
#define SETTINGS_ARCHIVE_REACH_FILE "run/archived"
#define SETTINGS_ARCHIVE_ENCRYPTED "ddb sealed 1\n" /* how an encrypted object begins */

/* Append the keys of the home's file, which may be missing, to a key_list.  On failure why gets the reason. */
bool settings_archive_read_keys(const char *home, struct buf *keys, struct buf *why);
/* Put these keys first in the home's file, unless it has them all.  The file loses none.  Fails likewise. */
bool settings_archive_take_keys(const char *home, struct bytes text, struct buf *why);
uint64_t settings_archive_keys_fingerprint(const char *home); /* order does not count; 0: it has no usable file */

/* archive: as settings_lines_archive_fingerprint.  A directory of 0 is unknown. */
bool settings_archive_note_directory(const char *home, uint64_t archive, uint64_t directory);
uint64_t settings_archive_directory(const char *home, uint64_t archive);
/* time_us 0: this host follows no table.  A failure only leaves the lag too long, or unknown. */
void settings_archive_note_reach(const char *home, uint64_t time_us);

#endif
