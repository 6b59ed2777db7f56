/*
 * home_mount: a node's `wal` or `store` that is a mount point, or a symbolic link to another place.  A mount cannot be
 * renamed, and a link must not be, or the new files would be on another disk.  So such a directory stays, and what is
 * set aside from it moves to a directory within it.
 */
#ifndef COMMON_HOME_FILES_HOME_MOUNT_H
#define COMMON_HOME_FILES_HOME_MOUNT_H

bool home_mount_is(const char *node_dir, const char *part);
bool home_mount_is_away(const char *node_dir, const char *part); /* a link whose target is missing */
/* Is this entry of such a directory a part of the log or store?  Not so leftovers, lost+found, and the reserve. */
bool home_mount_is_content(const char *name);
/* Durably moves the contents of `from` into `to`, which is made if need be.  False after logging why. */
bool home_mount_move(const char *from, const char *to);

#endif
