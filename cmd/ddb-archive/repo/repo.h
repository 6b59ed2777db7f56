/*
 * repo: where an archive is kept: a directory, or a bucket of an object store.
 *
 *	struct repo *r = repo_open(&(struct repo_options){ .url = "dir:/var/backups/ddb" }, &why);
 *	if (repo_put(r, "t/7/log/2.wz", data) != REPO_OK) log_err("%s", repo_why(r));
 *
 * An object is written once, whole, and never changes.  An object is there entirely or not at all, also after a power
 * cut.  Names are UTF-8 without control characters.  Their parts between slashes are neither empty nor ".", ".." or
 * "_tmp", and have at most REPO_PART_BYTES_MAX bytes.  If there is an object a, there must be none a/b, because a
 * directory cannot keep both.
 * A bucket may have objects with other names, which somebody else has put there: they are not listed, except with
 * any_name.  One thread at a time may use a struct repo.
 * With a key file objects are encrypted (seal.h); those that are not are read all the same.
 * Does not: know what the objects hold, log.
 */
#ifndef ARCHIVE_REPO_REPO_H
#define ARCHIVE_REPO_REPO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define REPO_OBJECT_BYTES_MAX ((size_t)64 << 20)
#define REPO_NAME_BYTES_MAX 1024
#define REPO_PART_BYTES_MAX 255

enum repo_result {
	REPO_OK,
	REPO_EXISTS,      /* put: an object of this name is there, with other bytes */
	REPO_ABSENT,      /* get: there is none */
	REPO_REFUSED,     /* credentials, TLS, permissions */
	REPO_UNAVAILABLE, /* no answer after all retries; a put may have worked */
	REPO_FAILED,      /* a name or an object that may not be, a local I/O error, or an answer that makes no sense */
	REPO_NO_BUCKET,   /* s3: the bucket does not exist */
	/* get: the object is encrypted with a key that is not known; put: there is no key, but should be */
	REPO_NO_KEY,
	REPO_DAMAGED, /* get: the object is encrypted, and not as it was written under this name */
};

struct repo_options {
	const char *url; /* dir:PATH or s3://BUCKET[/PREFIX] */
	/*
	 * s3 only.  What is NULL is looked for as AWS's tools do: in the environment, then in ~/.aws, then AWS itself
	 * is meant.
	 */
	const char *endpoint; /* https://HOST[:PORT]; s3_place.h */
	const char *router;   /* the cluster's own URL, which is never taken for S3's; NULL: unknown */
	const char *profile; /* whose key to use, even if the environment has one, as `ddb env` sets it for a cluster */
	const char *role;    /* web-identity, container or instance: use that role's key; NULL: never */
	const char *region;
	const char *cacert; /* PEM file; AWS_CA_BUNDLE */
	const char *owner;  /* the account that must own the bucket */
	/* how the server is to encrypt what is put: AES256 or aws:kms, and with which key */
	const char *encryption, *kms_key;
	bool path_style;        /* https://HOST/BUCKET instead of https://BUCKET.HOST */
	const char *write_lock; /* NULL: the server never overwrites; otherwise see turns.h */
	uint64_t bytes_per_s;   /* 0: no limit */
	uint64_t retry_ms;      /* how long to try again after the first failure; 0: 30 s */
	/*
	 * Encrypt with the first of these keys.  The file is read again when it changes.  NULL, or key_optional and no
	 * such file: do not encrypt.
	 */
	const char *key_file;
	bool key_optional;
	bool any_name; /* the objects are other people's: every name counts that the bucket or the directory can have */
	bool check_encryption; /* write nothing without a key where others write with one (repo_announce_key) */
};

struct repo;

/*
 * NULL: the options make no sense, or the directory cannot be used; one line is appended to why.  Does not contact a
 * server.  The directory itself may be missing, but not the one that it is in: the first put makes it.
 */
struct repo *repo_open(const struct repo_options *o, struct buf *why);
void repo_close(struct repo *r); /* NULL is fine */

/* Durable when it returns.  Putting the same bytes again is fine: REPO_OK. */
enum repo_result repo_put(struct repo *r, const char *name, struct bytes data);
enum repo_result repo_get(struct repo *r, const char *name, struct buf *out); /* appends; nothing, unless REPO_OK */
/*
 * The same of the n bytes that begin at byte `from`, all of which the object must have; n is 1 to
 * REPO_OBJECT_BYTES_MAX.  With a key file `from` must be 0, some 30 bytes less may come, and nothing says whether they
 * are damaged.
 */
enum repo_result repo_get_part(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out);
/* The same of the bytes that are stored, encrypted or not. */
enum repo_result repo_get_stored(struct repo *r, const char *name, struct buf *out);
/* how much an object of n bytes takes, as repo_list says */
uint64_t repo_stored_bytes(const struct repo *r, uint64_t n);
const char *repo_key(const struct repo *r);                     /* the id of the key that is used; NULL: none is */
enum repo_result repo_announce_key(struct repo *r);             /* others see that it is encrypted */
enum repo_result repo_delete(struct repo *r, const char *name); /* REPO_OK, too, if there is none */

/*
 * In a versioned bucket repo_delete also deletes the object's versions.  If the bucket refuses that, the object is
 * deleted all the same. repo_kept counts these objects; *why, unless why is NULL, is the reason for the last one.
 */
uint64_t repo_kept(const struct repo *r, const char **why);
/* repo_delete for an object that is damaged: its versions stay, since an earlier one may be sound. */
enum repo_result repo_discard(struct repo *r, const char *name);
/*
 * The deleted objects of which versions or delete markers are left, as repo_list does it.  None where versions cannot
 * be listed.
 */
enum repo_result repo_list_deleted(struct repo *r, const char *prefix, bool (*each)(void *arg, const char *name),
                                   void *arg);
enum repo_result repo_purge(struct repo *r, const char *name); /* deletes the versions of one of them */

/*
 * All objects whose names begin with prefix and come after `after` (NULL: all), in the order of their bytes, until each
 * returns false. each may use r.
 */
enum repo_result repo_list(struct repo *r, const char *prefix, const char *after,
                           bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg);

/*
 * The first name that repo_list would give, and the last name with this prefix.  The caller frees *name, which is NULL
 * if there is no such object or the result is not REPO_OK.
 */
enum repo_result repo_first(struct repo *r, const char *prefix, const char *after, char **name);
enum repo_result repo_last(struct repo *r, const char *prefix, char **name);

/*
 * Does the other side keep to the rules above?  Writes and deletes an object under "probe/".  REPO_FAILED: it
 * overwrites what exists.
 */
enum repo_result repo_probe(struct repo *r);

/* Lines for people: where it is, whose key is used, and how wrong the clocks are, as the last answer shows. */
void repo_describe(struct repo *r, struct buf *out);

const char *repo_why(const struct repo *r); /* one line about the last result that was not REPO_OK */

#endif
