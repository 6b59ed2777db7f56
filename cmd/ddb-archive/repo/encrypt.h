/*
 * encrypt: encrypts objects with AES-256-GCM, using the object's name as associated data.  Format: ddb-archive(5).
 *
 * Encryption is deterministic: the same object under the same name gives the same bytes.  So a write can be repeated,
 * and two writers of the same object both succeed.  A key file has a key_list, and only its owner may read it.  It may
 * be encrypted under a host key (sealed_file.h).  The id of a key is printed as KEYRING_ID, and is in no keyring.
 */
#ifndef ARCHIVE_REPO_ENCRYPT_H
#define ARCHIVE_REPO_ENCRYPT_H

#include "crypto/keyring.h"

#define ENCRYPT_HEAD_BYTES 33                   /* header before the ciphertext */
#define ENCRYPT_BYTES (ENCRYPT_HEAD_BYTES + 48) /* header, tag and checksum */

struct encrypt_keys;

/* Returns NULL after appending one line to why. */
struct encrypt_keys *encrypt_open(const char *path, struct buf *why);
/* Returns s, which may be NULL, and needs one more encrypt_close.  Any thread may use it. */
struct encrypt_keys *encrypt_share(struct encrypt_keys *s);
void encrypt_close(struct encrypt_keys *s); /* NULL is fine */
/* The id of the key in line i, from 0.  KEYRING_NONE: there is none, or s is NULL. */
uint64_t encrypt_id(const struct encrypt_keys *s, size_t i);

bool encrypt_read_keys(const char *path, struct buf *list, struct buf *why); /* into an empty key_list */

struct encrypt_edit {
	bool generate;       /* a new key becomes the first */
	struct bytes append; /* a key_list */
	uint64_t remove;     /* the id of a key that is not the only one, or KEYRING_NONE */
};

/*
 * Change the key file, which is created if necessary.  Returns 0, or -1 with the reason in why or in the log.
 * home: the one whose secret the file is.  With NULL the file keeps its host key, or stays plain.
 */
int encrypt_edit_keys(const char *home, const char *path, const struct encrypt_edit *e, struct buf *why);

/* key: the id of one of the keys in s. */
void encrypt_object(const struct encrypt_keys *s, uint64_t key, const char *name, struct bytes object, struct buf *out);

enum encrypt_result {
	ENCRYPT_OK,
	ENCRYPT_NONE,    /* the object is not encrypted */
	ENCRYPT_NO_KEY,  /* its key is not in the key file */
	ENCRYPT_DAMAGED, /* it is damaged, or was written under another name */
};

/* Append the plaintext to out if the result is ENCRYPT_OK.  s may be NULL: there are no keys. */
enum encrypt_result encrypt_decrypt(const struct encrypt_keys *s, const char *name, struct bytes raw, struct buf *out);
/* Decrypt only the beginning of an object.  This cannot detect damage. */
enum encrypt_result encrypt_peek(const struct encrypt_keys *s, struct bytes begin, struct buf *out);
/* Verify the checksum, which needs no key.  Returns ENCRYPT_OK, ENCRYPT_NONE or ENCRYPT_DAMAGED. */
enum encrypt_result encrypt_check(struct bytes raw);
/* The id of the key of an object, by its first ENCRYPT_HEAD_BYTES.  KEYRING_NONE: it is not encrypted. */
uint64_t encrypt_id_of(struct bytes begin);

#endif
