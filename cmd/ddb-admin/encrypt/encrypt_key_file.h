/*
 * encrypt_key_file: changes a key file, atomically and durably.  It keeps its owner and its mode.
 * The functions return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ENCRYPT_ENCRYPT_KEY_FILE_H
#define ADMIN_ENCRYPT_ENCRYPT_KEY_FILE_H

#include "crypto/keyring.h"

/* Puts a new key first in the file, which may be missing.  *key: its id.  *kept: how many others the file has. */
int encrypt_key_file_add(const char *file, const char *home, uint64_t *key, size_t *kept);
int encrypt_key_file_drop(const char *file, uint64_t key); /* refuses the first key */

#endif
