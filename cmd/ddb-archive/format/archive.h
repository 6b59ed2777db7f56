/*
 * archive: a cluster and the repository of its archive, and the names of the objects there (ddb-archive(5)).
 *
 *	CLUSTER/reach/TIME                          up to which time each followed table is complete
 *	CLUSTER/t/TABLE/def/VERSION                 a table's definition, and its partitions
 *	CLUSTER/t/TABLE/reach/TIME                  the same of one table that is not followed
 *	CLUSTER/t/TABLE/floor/TIME                  the table can be restored to that time and to all later ones, up to
 *                                                  reach
 *	CLUSTER/t/TABLE/g/GROUP/log/SLOT            entries from that slot on
 *	CLUSTER/t/TABLE/g/GROUP/snap/SLOT/NUMBER    items; with the entries from that slot on they are as of any later
 *                                                  time
 *	CLUSTER/t/TABLE/g/GROUP/snap/SLOT/end       the snapshot is whole
 *	CLUSTER/t/TABLE/pruned/TIME                 what prune has left by its last run (keep.h)
 *	CLUSTER/mark/ID/asked                       a home has written here (mark.h)
 *	key/KEY                                     what is written is encrypted with that key
 * CLUSTER has 32 hexadecimal digits, the others 16, but for NUMBER.
 */
#ifndef ARCHIVE_FORMAT_ARCHIVE_H
#define ARCHIVE_FORMAT_ARCHIVE_H

#include "base/opt.h"
#include "cluster/cluster.h"
#include "cluster/rpc.h"
#include "repo/repo.h"

struct archive_options {
	const char *home, *repo, *endpoint, *region, *profile, *cacert, *key_file;
	bool path_style, quiet, verbose;
	uint64_t bytes_per_s;
	uint64_t retry_ms; /* 0: the repository's default */
};

#define ARCHIVE_KEY "archive.key"          /* in the home */
#define ARCHIVE_WRITE_LOCK "archive.turns" /* there, too; for repo/turns.h */

/* clang-format off */
#define ARCHIVE_REPO_OPTS(o) \
	OPT_STR(0, "repo", "URL", "dir:PATH or s3://BUCKET[/PREFIX] (from the cluster file)", &(o).repo), \
	OPT_STR(0, "endpoint", "URL", "endpoint of an S3 server other than AWS's", &(o).endpoint), \
	OPT_STR(0, "region", "NAME", "region of the bucket", &(o).region), \
	OPT_STR(0, "profile", "NAME", "AWS profile with the credentials for the bucket", &(o).profile), \
	OPT_STR(0, "cacert", "FILE", "certificates to trust, in PEM", &(o).cacert), \
	OPT_FLAG(0, "path-style", "put the bucket in the URL's path, not in the host name", &(o).path_style)

#define ARCHIVE_OPTS(o) \
	OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &(o).home), \
	ARCHIVE_REPO_OPTS(o), \
	OPT_STR(0, "key-file", "FILE", "encryption keys (HOME/archive.key, if it exists)", &(o).key_file), \
	OPT_SIZE(0, "limit-rate", "BYTES", "transfer at most BYTES per second", &(o).bytes_per_s, 1024, 1ull << 40), \
	OPT_FLAG('q', "quiet", "print only errors", &(o).quiet), \
	OPT_FLAG('v', "verbose", "log each step", &(o).verbose)
/* clang-format on */

struct archive {
	char *home;
	char *router; /* its URL; NULL: none is running */
	struct cluster cluster;
	struct rpc *link;
	struct repo *repo;
	char *dir;          /* the repository, if that is a directory; else NULL */
	uint64_t repo_hash; /* of its URL; tells what the home keeps about several repositories apart */
	bool archives_all;  /* all tables are archived all the time, not only those with point-in-time recovery */
	char id[33];        /* of the cluster, as in names */
	bool verbose;
};

/* 0, or an exit code after saying why.  archive_close is to be called in either case. */
int archive_open(struct archive *a, const struct archive_options *o);
void archive_close(struct archive *a);

/*
 * Where the archive is, and how it is reached; url is NULL if it is in the home.  What the options do not say stands in
 * the cluster file; a repository that an option names has its own options.
 */
struct repo_options archive_repo_options(const struct archive *a, const struct archive_options *o);

/*
 * The options again, for another process of ddb-archive; args has room for ARCHIVE_ARGS_MAX, of which the last is NULL.
 * To be freed each.
 */
#define ARCHIVE_ARGS_MAX 20
void archive_args(const struct archive *a, const struct archive_options *o, char **args);

char *archive_table(const struct archive *a, uint64_t table);                 /* CLUSTER/t/TABLE; to be freed, as is */
char *archive_group(const struct archive *a, uint64_t table, uint64_t group); /* CLUSTER/t/TABLE/g/GROUP */

/* Open the file HOME/run/KIND-TABLE.lock, for flock(2).  -1: errno says why. */
int archive_lock_file(const struct archive *a, const char *kind, const char *table);

/* Say what went wrong with an object, and return the exit code for that. */
int archive_failed(const struct archive *a, const char *name, enum repo_result r);
/*
 * The head of an object of so many bytes, without reading all of it; it lies in raw.  head->n = 0: it makes no sense.
 */
enum repo_result archive_peek(const struct archive *a, const char *name, uint64_t bytes, struct buf *raw,
                              struct bytes *head);
/* The last part of an object's name as a number; false: it is none. */
bool archive_number(const char *name, uint64_t *out);

#endif
