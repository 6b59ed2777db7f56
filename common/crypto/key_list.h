/*
 * key_list: the text of a key file: one key a line, as 64 hexadecimal digits.  The first key encrypts; all decrypt.
 * A list is a buffer that only these functions have written.  It is itself such a text; text_forget frees it.
 * Does not: do I/O.
 */
#ifndef COMMON_CRYPTO_KEY_LIST_H
#define COMMON_CRYPTO_KEY_LIST_H

#include "crypto/cipher.h"

#define KEY_LIST_KEYS_MAX 100
#define KEY_LIST_LINE_BYTES ((size_t)2 * CIPHER_KEY_BYTES + 1)
#define KEY_LIST_TEXT_BYTES_MAX ((size_t)1 << 20) /* to read from a file or a command */

/* Appends the keys of text that the list lacks.  False: text is malformed, or there would be too many keys. */
bool key_list_add(struct buf *list, struct bytes text);
void key_list_generate(struct buf *list);                              /* appends a random key to an empty list */
bool key_list_next(struct bytes *rest, uint8_t key[CIPHER_KEY_BYTES]); /* takes the first key from a list's view */

#endif
