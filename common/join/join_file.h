/*
 * join_file: the list of hosts in a home.
 *   hosts     the newest msg_host_list that this host has seen.  It is written before the cluster file, which follows
 *             from it, so a crash between the two is mended by the next join_file_update
 *   addresses new addresses of hosts, which count before those of that list (join_address.h)
 *   removed   one line for people; it exists once this host has learnt that it is no longer listed.  The line
 *             begins with the code "rescued: " if a rescue is the cause
 */
#ifndef COMMON_JOIN_JOIN_FILE_H
#define COMMON_JOIN_JOIN_FILE_H

#include "join/join_list.h"

#define JOIN_FILE_HOSTS "hosts"
#define JOIN_FILE_REMOVED "removed"
#define JOIN_FILE_BYTES_MAX ((size_t)1 << 20)

/* *out points into *raw, which the caller frees.  Its version is 0 if the file is missing or damaged. */
void join_file_read(const char *home, struct buf *raw, struct msg_host_list *out);
bool join_file_write(const char *home, struct bytes list); /* false after logging why */

/*
 * Store list, unless it is empty or the home has a later one, and bring the cluster file to what is stored.  If that
 * lacks the key `own`, the cluster file stays, and the home is marked as removed.  False after logging why.
 */
bool join_file_update(const char *home, const uint8_t own[CLUSTER_KEY_BYTES], struct bytes list);

/* home_mark_new for the nodes of self whose number is above this one. */
bool join_file_mark_new(const char *home, const struct cluster *c, const struct cluster_host *self, uint32_t above);
bool join_file_mark_removed(const char *home);  /* false after logging why */
bool join_file_mark_shut_out(const char *home); /* the same, if a rescue is known to be the cause */
bool join_file_is_shut_out(const char *home);
bool join_file_say_removed(const char *home); /* if the home is so marked, log that and what to do */

#endif
