/*
 * repo: the repository in which an archive is stored: a directory, or an S3 bucket.
 *
 *	struct repo *r = repo_open(&(struct repo_options){ .url = "dir:/var/backups/ddb" }, &why);
 *	if (repo_put(r, "t/7/log/2.wz", data) != REPO_OK)
 *		log_err("%s", repo_why(r));
 *
 * Objects are immutable, except that a put with REPO_OVERWRITE replaces one.
 * A put is atomic and durable: after a power cut the object exists completely or not at all.
 * Names are UTF-8 without control characters.  Each component between slashes has 1 to REPO_PART_BYTES_MAX bytes, is
 * not "_tmp", and does not begin with a dot, as .DS_Store and the temporary files of rsync do.  Foreign objects with
 * other names are listed only with the option any_name.  The objects a and a/b must not both exist, because a
 * directory cannot hold both.
 * With a key file, new objects are encrypted (encrypt.h).  Unencrypted objects remain readable.
 * A struct repo serves one thread at a time; repo_borrow gives one for another.
 * Does not: interpret objects, log.
 */
#ifndef ARCHIVE_REPO_REPO_H
#define ARCHIVE_REPO_REPO_H

#include <stddef.h>
#include <stdint.h>

#include "crypto/keyring.h"

#define REPO_OBJECT_BYTES_MAX ((size_t)64 << 20)
#define REPO_NAME_BYTES_MAX 1024
#define REPO_PART_BYTES_MAX 255
#define REPO_FENCE_MS 1000 /* for so long a writer relies on having found no fence */

enum repo_result {
	REPO_OK,
	REPO_EXISTS,      /* put: an object of this name exists with other contents */
	REPO_ABSENT,      /* get: there is no such object */
	REPO_REFUSED,     /* credentials, TLS, permissions */
	REPO_UNAVAILABLE, /* no answer after all retries; a put may have worked */
	REPO_FAILED,      /* an invalid name or size, a local I/O error, or a malformed response */
	REPO_NO_BUCKET,   /* s3: the bucket does not exist */
	/* get: the object's key is unknown.  put: it must be encrypted, and we have no key. */
	REPO_NO_KEY,
	REPO_DAMAGED, /* get: the object is too short, or is encrypted and damaged or written under another name */
	REPO_COLD,    /* get: the object is in a storage class from which it must be restored before it can be read */
	REPO_FULL,    /* put: the quota or the space is used up; the put is not retried */
};

enum repo_put_mode {
	REPO_IF_ABSENT, /* of several writers with different contents, one succeeds and the others get REPO_EXISTS */
	REPO_UNIQUE,    /* nobody else uses this name, so the put needs no condition and no lock */
	REPO_OVERWRITE, /* replace the object atomically, or bring it back if it has just been deleted */
};

struct repo;

struct repo_options {
	const char *url; /* dir:PATH or s3://BUCKET[/PREFIX] */
	/*
	 * For S3 only.  A setting that is NULL is resolved as AWS's tools do: from the environment, then from ~/.aws,
	 * then AWS's default.
	 */
	const char *endpoint;    /* https://HOST[:PORT]; see s3_endpoint.h */
	const char *router;      /* the cluster's own URL, never to be used as S3's; NULL: unknown */
	const char *profile;     /* overrides the credentials in the environment, which `ddb env` sets */
	const char *role;        /* web-identity, container or instance; NULL: use no role */
	const char *credentials; /* a file in AWS's format, whose first key is used in place of the profile's */
	const char *region;
	const char *cacert; /* PEM file; AWS_CA_BUNDLE */
	const char *owner;  /* the account that must own the bucket */
	/* Server-side encryption of new objects: AES256, aws:kms or aws:kms:dsse, and the KMS key. */
	const char *encryption, *kms_key;
	bool path_style;        /* https://HOST/BUCKET instead of https://BUCKET.HOST */
	const char *write_lock; /* path of the lock file (write_lock.h); NULL: trust the server */
	const char *notes;      /* a directory in which the write lock remembers its test of the server; NULL: none */
	uint64_t bytes_per_s;   /* 0: no limit */
	uint64_t retry_ms;      /* how long to retry after the first failure; 0: 30 s */
	uint64_t silence_ms;    /* how long a request may go without a byte; 0: about as long as retry_ms */
	/*
	 * Encrypt with the first key of this file, which is read again when it changes.  Nothing is encrypted if
	 * key_file is NULL, or if key_optional is set and the file is missing.
	 */
	const char *key_file;
	bool is_named; /* on the command line, so the directory may be root's own (os/privilege.h) */
	bool key_optional;
	const char *plain_unless; /* while a file of this path exists, nothing is put without a key; NULL: none */
	/* Nothing is put or deleted while an object of this name exists; see REPO_FENCE_MS.  NULL: no fence. */
	const char *fence;
	/*
	 * Of the cluster.  With it, nothing plain is written into an encrypted archive (repo_announce_key).  May be
	 * NULL.
	 */
	const char *folder;
	bool is_fork;  /* the cluster is older than that folder */
	bool any_name; /* the objects are not ours: accept every name that the storage allows */
};

/*
 * Returns NULL, after appending one line to why, if the options are invalid or the directory is unusable.  Contacts no
 * server.  The first put creates a missing directory, but its parent must exist.
 */
struct repo *repo_open(const struct repo_options *o, struct buf *why);
void repo_close(struct repo *r); /* NULL is fine */

/*
 * The same repository for another thread, with a connection of its own.  Credentials, the rate limit, repo_kept and
 * what is known about the server are shared.  Call repo_borrow on r's thread.  Give all back before repo_close.
 */
struct repo *repo_borrow(const struct repo *r);
void repo_give_back(struct repo *borrowed);

/*
 * Append the bytes that are stored for an object with this name and data.  key: the id of a key in the key file, or
 * KEYRING_NONE for the current key.  Without a current key the data stay plain, unless the archive must be encrypted.
 */
enum repo_result repo_encrypt(struct repo *r, const char *name, uint64_t key, struct bytes data, struct buf *out);
/* The reverse.  Like the gets, this replaces the contents of out, which is empty after a failure. */
enum repo_result repo_decrypt(struct repo *r, const char *name, struct bytes stored, struct buf *out);
/* Store what repo_encrypt has made.  It is durable on return.  Putting the same data again returns REPO_OK. */
enum repo_result repo_put_stored(struct repo *r, const char *name, struct bytes stored, enum repo_put_mode mode);
/* repo_encrypt with the current key, and repo_put_stored with REPO_IF_ABSENT. */
enum repo_result repo_put(struct repo *r, const char *name, struct bytes data);
enum repo_result repo_get(struct repo *r, const char *name, struct buf *out);
/*
 * The n bytes at offset `from`, which must all exist; n is 1 to REPO_OBJECT_BYTES_MAX.  Of an encrypted object `from`
 * must be 0, the result is some 30 bytes shorter, and damage is not detected.
 */
enum repo_result repo_get_part(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out);
/* The object as it is stored, without decrypting it. */
enum repo_result repo_get_stored(struct repo *r, const char *name, struct buf *out);
uint64_t repo_key(const struct repo *r);                        /* id of the current key; KEYRING_NONE: no encryption */
bool repo_is_fenced(struct repo *r);                            /* false also if the repository fails */
enum repo_result repo_announce_key(struct repo *r);             /* mark the archive as encrypted */
enum repo_result repo_delete(struct repo *r, const char *name); /* also REPO_OK if it does not exist */

/* Read the key file again if it has changed, as each get and put does. */
enum repo_result repo_reload_keys(struct repo *r);
uint64_t repo_key_at(const struct repo *r, size_t i);  /* of the file's line i, from 0; KEYRING_NONE: there is none */
bool repo_has_key(const struct repo *r, uint64_t key); /* true for KEYRING_NONE */
uint64_t repo_keys_changed_ns(const struct repo *r);   /* the mtime of the file that was read; 0: none */
/* Its line in the key file, which has the newest key first.  KEYRING_NONE and a missing key are older than any. */
size_t repo_key_age(const struct repo *r, uint64_t key);
/* Has anybody called repo_announce_key?  Another cluster's call counts only for a new one, without objects. */
enum repo_result repo_is_announced(struct repo *r, bool *is);
/* The caller has seen that the archive is not encrypted, so a plain put need not look for an announcement. */
void repo_assume_plain(struct repo *r);
/* The id of an object's key, or KEYRING_NONE.  This needs no key.  bytes: its size as listed, and not 0. */
enum repo_result repo_key_of(struct repo *r, const char *name, uint64_t bytes, uint64_t *key);

/*
 * A hash of the ETag of the object with which a listing calls `each`, or of its inode and time.  It changes when the
 * object is replaced.  0: the storage has no ETags.
 */
uint64_t repo_last_tag(const struct repo *r);

/*
 * In a versioned bucket repo_delete also deletes the object's versions.  If the bucket refuses that, the delete still
 * succeeds.  repo_kept returns the number of such objects, and the first reason in *why unless why is NULL.
 */
uint64_t repo_kept(struct repo *r, const char **why);
/* Delete a damaged object but keep its versions, because an earlier one may be intact. */
enum repo_result repo_discard(struct repo *r, const char *name);
enum repo_result repo_purge(struct repo *r, const char *name); /* delete all versions but a current one */

/*
 * Call each for the objects whose names begin with prefix and sort after `after` (NULL: all), in bytewise order, until
 * it returns false.  each may use r.  In a bucket this reads the whole prefix, however few objects the caller wants.
 */
enum repo_result repo_list(struct repo *r, const char *prefix, const char *after,
                           bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg);

/*
 * Call each for the objects whose names begin with prefix, in the storage's own order, until it returns false.  The
 * first request asks for `page` names, and later ones for a full page.  A directory, like AWS, lists in bytewise order.
 * A faulty server may repeat a name.
 */
enum repo_result repo_list_first(struct repo *r, const char *prefix, size_t page,
                                 bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg);

/* Is there any object with this prefix?  This usually takes one small request. */
enum repo_result repo_has_any(struct repo *r, const char *prefix, bool *has);
/*
 * Like repo_list, for the folders in which names continue after prefix.  A name is given without the final slash, and
 * its size means nothing.  A folder may be empty, or hold only foreign files.
 */
enum repo_result repo_list_folders(struct repo *r, const char *prefix,
                                   bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg);

/* Would repo_get return REPO_COLD for the object with which a listing calls `each`? */
bool repo_last_is_cold(const struct repo *r);

enum repo_probe_depth {
	REPO_PROBE_WRITE, /* only that repo_put works */
	REPO_PROBE_RULES, /* also the rules above; REPO_FAILED if the storage lets an object be overwritten */
};

/*
 * Test the storage with an object under "probe/".  Permission to delete is not required.  *note: a constant sentence
 * for the operator if deletions free no space or server-side encryption is ignored, or NULL.
 */
enum repo_result repo_probe(struct repo *r, enum repo_probe_depth depth, const char **note);

bool repo_probe_versions(struct repo *r); /* does the storage keep what is replaced?  True if that is unknown */

/* Append lines for people: the location, the credentials in use, and the clock skew seen in the last response. */
void repo_describe(struct repo *r, struct buf *out);

const char *repo_why(const struct repo *r); /* one line about the last failure */
/*
 * For exit codes and error names that have no case for REPO_COLD and REPO_FULL: REPO_REFUSED, REPO_UNAVAILABLE or
 * REPO_FAILED, according to the kind of error with which the storage has reported it.  Other results stay as they are.
 */
enum repo_result repo_general(const struct repo *r, enum repo_result result);
/* Set the line of repo_why.  Returns result. */
enum repo_result repo_fail(struct repo *r, enum repo_result result, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

#endif
