/*
 * encrypt_home: the steps that give a home a host key, for `ddb encrypt` and for a start.  Each can be repeated after a
 * kill.  Functions that return an int give 0, or an exit code after logging why.
 */
#ifndef COMMON_ENCRYPT_ENCRYPT_HOME_H
#define COMMON_ENCRYPT_ENCRYPT_HOME_H

#include "encrypt/encrypt_source.h"

/*
 * Fetches the keys from the source in the options, or else from that of the home, and checks that all regions have
 * every key that they need.  *out stays zeroed for a home that is to stay unencrypted.  Changes no file.
 * home need not exist; NULL stands for a temporary one.
 */
int encrypt_home_check(const char *home, const struct encrypt_source_opts *o, struct encrypt_source *out);
/* The same for a home that exists, and an s that is zeroed or chosen.  On failure why gets one line. */
bool encrypt_home_would_start(const char *home, struct encrypt_source *s, struct buf *why);

/* Shuts out others that change the keys of this home.  Returns a descriptor to close, or -1 after logging why. */
int encrypt_home_lock(const char *home, int *code);
/* Makes the source's first key current in each region that is new, or whose cluster file has the format level. */
int encrypt_home_adopt(const char *home, const struct encrypt_source *s);
int encrypt_home_rewrite_secrets(const char *home); /* of all regions */
/* For one region, before its switch is on.  Does nothing if it has an archive.key, or spans several hosts. */
int encrypt_home_make_archive_key(const char *home);
void encrypt_home_tell_archive_key(const char *home); /* logs that it is new, and needs a copy */

#endif
