/* repo_impl: what repo.c and the kinds of repositories share. */
#ifndef ARCHIVE_REPO_REPO_IMPL_H
#define ARCHIVE_REPO_REPO_IMPL_H

#include "repo/encrypt.h"
#include "repo/repo.h"
#include "repo/write_lock.h"

#define REPO_WHY_BYTES_MAX 1024

/* Every kind's own struct begins with this. */
struct repo {
	const struct repo_kind *kind;
	char why[REPO_WHY_BYTES_MAX];
	bool marked;   /* the last delete has left versions behind a delete marker */
	uint64_t kept; /* repo_kept */
	char kept_why[REPO_WHY_BYTES_MAX];
	bool any_name;                           /* repo_options */
	struct write_lock *write_lock;           /* repo.c's own; NULL: the other side keeps to the rules */
	struct repo_keys {                       /* repo.c's own */
		struct encrypt_keys *encryption; /* NULL: there is no key */
		char *path;                      /* NULL: there never will be */
		bool optional;
		uint64_t file, changed_ns; /* which file was read, and when it had changed */
		bool check_encryption;     /* nothing was written yet, and somebody else may encrypt */
	} keys;
};

/* The operations get names that are allowed, and data of at most REPO_OBJECT_BYTES_MAX. */
struct repo_kind {
	const char *scheme; /* how its URLs begin */
	/* place: what follows the scheme */
	struct repo *(*open)(const struct repo_options *o, const char *path, struct buf *why);
	void (*close)(struct repo *r);
	/* REPO_EXISTS whatever the object holds */
	enum repo_result (*put)(struct repo *r, const char *name, struct bytes data);
	/* n = 0: the whole object.  May leave a part behind if it fails. */
	enum repo_result (*get)(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out);
	enum repo_result (*delete)(struct repo *r, const char *name);
	enum repo_result (*list)(struct repo *r, const char *prefix, const char *after,
	                         bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg);
	void (*about)(struct repo *r, struct buf *out);
	/* NULL: the kind has no versions. */
	enum repo_result (*list_deleted)(struct repo *r, const char *prefix, bool (*each)(void *arg, const char *name),
	                                 void *arg);
	enum repo_result (*purge)(struct repo *r, const char *name);
};

extern const struct repo_kind repo_dir, repo_s3;

bool repo_is_name(const char *name);                            /* of an archive's object */
bool repo_accepts_name(const struct repo *r, const char *name); /* can r have an object of this name? */
enum repo_result repo_erase(struct repo *r, const char *name);  /* repo_delete, whatever the name */
enum repo_result repo_fail(struct repo *r, enum repo_result result, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

#endif
