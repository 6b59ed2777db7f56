/*
 * home_secrets: the files of a home that an encrypting host keeps as sealed files (crypto/sealed_file.h).
 *
 *   credentials, access.key, archive.key, tls/host.pem, tls/ca-key.pem, and the keys in settings.d
 *   the state and the findings of ddb-scrub, which hold keys of items, and its salt
 *   the index of the archive's agent, which holds definitions of tables
 *   the same files in the directories of a rescue, and its reports
 *
 * A file whose name begins with one of these names is a copy, and counts too.  Links are not followed, but the file in
 * the home to which `credentials` leads is a secret, and so are the encrypted files of a linked directory.
 * Each region has a home of its own, which needs its own call.
 * Any thread may call these functions.  Those with `why` do not log; it gets one line about the first failure.
 */
#ifndef COMMON_HOME_HOME_SECRETS_H
#define COMMON_HOME_HOME_SECRETS_H

#include "crypto/key_tally.h"

/* Writes one durably, with mode 0600, and under the current key if the host has one.  False after logging why. */
bool home_secrets_put(const char *home, const char *name, struct bytes contents);
/*
 * Rewrites each secret that is not under the current key, and removes what writers have left in a crash.  Other
 * processes may write secrets meanwhile.  After a failure the other files are still done.  Does nothing on a host that
 * does not encrypt.
 */
bool home_secrets_encrypt(const char *home, struct buf *why);
/* Loads the key of one of them, unless it is missing or plain.  This follows links. */
bool home_secrets_need(const char *home, const char *name, struct buf *why);
bool home_secrets_check(const char *home, struct buf *why); /* loads every key that a secret needs */
/* Adds to out, and needs no key.  What cannot be read counts under KEYRING_UNKNOWN. */
void home_secrets_tally(const char *home, struct key_tally *out);

#endif
