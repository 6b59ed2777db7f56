/* repo_impl: what the files of repo.h share, and the interface of its drivers, repo_dir.c and repo_s3.c. */
#ifndef ARCHIVE_REPO_REPO_IMPL_H
#define ARCHIVE_REPO_REPO_IMPL_H

#include <pthread.h>

#include "repo/encrypt.h"
#include "repo/repo.h"
#include "repo/write_lock.h"

#define REPO_WHY_BYTES_MAX 1024

/* What a request has found out for all threads. */
struct repo_finding {
	pthread_mutex_t asking; /* held during the request; guards the next three */
	uint64_t until_ms;      /* REPO_OK holds until then */
	enum repo_result result;
	char why[REPO_WHY_BYTES_MAX];
	_Atomic uint64_t answers;
};

/* Common to a repo and those borrowed from it. */
struct repo_shared {
	char *fence, *folder, *key_file, *plain_unless; /* these and the flags are from repo_options */
	bool is_fork, key_optional;
	struct write_lock write_lock;
	struct repo_finding unfenced, unencrypted, server_tested;
	_Atomic bool is_versioned;        /* a delete has created a delete marker; set by the drivers */
	_Atomic enum repo_result full_as; /* repo_general of the last REPO_FULL; likewise */
	pthread_mutex_t lock;             /* guards what follows */
	struct repo *idle;
	uint64_t kept;
	char kept_why[REPO_WHY_BYTES_MAX]; /* is written once */
};

/* The first member of each driver's struct. */
struct repo {
	const struct repo_kind *kind;
	char why[REPO_WHY_BYTES_MAX];
	uint64_t tag;            /* repo_last_tag; set by list */
	bool cold;               /* repo_last_is_cold; set by list */
	uint64_t server;         /* a hash of the server and the bucket; set by open */
	bool ignores_encryption; /* a put has asked for server-side encryption in vain */
	bool any_name;           /* repo_options */

	/* not for the drivers */
	struct repo_shared *shared;
	struct repo *next_idle;
	bool uses_write_lock;
	struct encrypt_keys *keys;            /* NULL: there is no key */
	uint64_t keys_inode, keys_changed_ns; /* of the file that was read */
};

/* What a driver is to list. */
struct repo_listing {
	const char *prefix;
	const char *after; /* "": all.  Only a directory skips names, because only its order is known. */
	size_t page;       /* how many names to request first; 0: a full page */
	bool folders;      /* a folder below the prefix may be given as "NAME/", in place of its objects */
	bool (*each)(void *arg, const char *name, uint64_t bytes);
	void *arg;
};

/* A driver.  repo.c passes only valid names, and data of at most REPO_OBJECT_BYTES_MAX. */
struct repo_kind {
	const char *scheme; /* the prefix of its URLs */
	/* path: the URL without the scheme. */
	struct repo *(*open)(const struct repo_options *o, const char *path, struct buf *why);
	struct repo *(*copy)(const struct repo *r); /* for another thread */
	void (*close)(struct repo *r);
	/* Returns REPO_EXISTS without comparing the contents. */
	enum repo_result (*put)(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode);
	/* n = 0: the whole object.  out is empty, and may be left with partial data after a failure. */
	enum repo_result (*get)(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out);
	enum repo_result (*delete)(struct repo *r, const char *name);
	enum repo_result (*list)(struct repo *r, const struct repo_listing *l); /* in the storage's own order */
	void (*about)(struct repo *r, struct buf *out);
	/* Delete all versions and delete markers, but keep the current version if the object exists. */
	enum repo_result (*purge)(struct repo *r, const char *name); /* NULL if the driver has no versions */
};

extern const struct repo_kind repo_dir, repo_s3;

bool repo_is_name(const char *name);                                /* valid as the prefix of an archive in a bucket? */
bool repo_accepts_name(const struct repo *r, const char *name);     /* valid in this repository? */
bool repo_accepts_prefix(const struct repo *r, const char *prefix); /* of a listing */
enum repo_result repo_bad_name(struct repo *r, const char *name);   /* fails with a reason */
void repo_note_kept(struct repo *r); /* counts for repo_kept, with repo_why as the reason */

#endif
