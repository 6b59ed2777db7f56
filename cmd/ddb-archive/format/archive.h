/*
 * archive: opens a cluster's home and its repository.  Each timeline has a folder there, whose contents are read and
 * changed through folder/rows.h.  ddb-archive(5) has the format.
 */
#ifndef ARCHIVE_FORMAT_ARCHIVE_H
#define ARCHIVE_FORMAT_ARCHIVE_H

#include <pthread.h>

#include "base/opt.h"
#include "home/cluster.h"
#include "calls/rpc.h"
#include "home/home_timeline.h"
#include "item/item_build.h"
#include "repo/repo.h"

struct archive_options {
	const char *home, *repo, *endpoint, *region, *profile, *cacert, *key_file, *role, *sse, *sse_kms_key;
	bool path_style, quiet, verbose;
	bool only_probes; /* it puts only fixed bytes, so it needs no key on a host that encrypts */
	bool lacks_repo;  /* the command only asks the cluster, so `repo` stays NULL */
	uint64_t bytes_per_s;
	uint64_t retry_ms, silence_ms; /* 0: the repository's default */
};

#define ARCHIVE_WHY_MAX 2048
#define ARCHIVE_FENCE "fenced"
#define ARCHIVE_WRITE_LOCK "archive.turns" /* in the home; see repo/write_lock.h */

/* clang-format off */
#define ARCHIVE_REPO_OPTS(o) \
	OPT_LAST(0, "repo", "URL", "the archive: dir:PATH or s3://BUCKET[/PREFIX] (default: the cluster's)", \
	         &(o).repo), \
	OPT_LAST(0, "endpoint", "URL", "endpoint of an S3 server other than AWS's", &(o).endpoint), \
	OPT_LAST(0, "region", "NAME", "region of the bucket", &(o).region), \
	OPT_LAST(0, "profile", "NAME", "AWS profile with the credentials for the bucket", &(o).profile), \
	OPT_LAST(0, "cacert", "FILE", "certificates to trust, in PEM", &(o).cacert), \
	OPT_LAST(0, "sse", "KIND", "server-side encryption: AES256, aws:kms or aws:kms:dsse", &(o).sse), \
	OPT_LAST(0, "sse-kms-key-id", "ID", "KMS key for --sse aws:kms", &(o).sse_kms_key), \
	OPT_FLAG(0, "path-style", "put the bucket in the URL's path, not in the host name", &(o).path_style)

#define ARCHIVE_OPTS(o) \
	OPT_HEADING("Options shared by the commands of ddb-archive"), \
	OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &(o).home), \
	ARCHIVE_REPO_OPTS(o), \
	OPT_STR(0, "key-file", "FILE", "encryption keys (default: archive.key in the home, if any)", &(o).key_file), \
	OPT_SIZE(0, "limit-rate", "BYTES", "transfer at most BYTES per second", &(o).bytes_per_s, 1024, 1ull << 40), \
	OPT_FLAG('q', "quiet", "print only errors", &(o).quiet), \
	OPT_FLAG('v', "verbose", "log each step", &(o).verbose)
/* clang-format on */

/* The bounds that the threads of all views of an archive keep together. */
struct archive_bounds {
	_Atomic size_t threads, bytes; /* in use; see workers.h */
	pthread_mutex_t long_log;      /* held while a partition with a long log is read, which takes much memory */
	pthread_mutex_t scans;         /* guards scanned_hosts */
	pthread_cond_t page_ended;
	uint64_t scanned_hosts; /* a bit for each host that fills a page for a snapshot, by its hash */
};

struct archive {
	char *home;
	char *router; /* its URL; NULL: none is running */
	struct cluster cluster;
	char *bucket_key; /* the file with the key that the cluster's settings have for its archive; NULL: none */
	struct rpc *link;
	struct repo *repo;
	char *why;                    /* ARCHIVE_WHY_MAX bytes; see archive_error */
	char *dir;                    /* path of the repository; NULL: it is a bucket */
	uint64_t repo_hash;           /* of its URL; distinguishes the home's state files for several repositories */
	bool archives_all;            /* archive every table continuously, not only those with PITR */
	char id[HOME_TIMELINE_BYTES]; /* of the folder, as in object names */
	char timeline[HOME_TIMELINE_BYTES]; /* the cluster's own folder; a view has another id */
	struct folder_set *folders;         /* folder/folder.h; common to all views and threads */
	struct folder_state *edit;          /* private: the manifest that an edit changes through this view */
	struct guard *guard;                /* timeline/guard.h */
	bool verbose;
	bool is_urgent; /* clients wait for its commits, so they go before those of other processes */
	struct archive_bounds *bounds;
	struct archive_shared *shared; /* private; common to all views and threads */
};

/* Returns 0, or an exit code after logging why.  Call archive_close in either case.  Commands use timeline_open. */
int archive_open(struct archive *a, const struct archive_options *o);
void archive_close(struct archive *a);
bool archive_is_configured(const struct archive *a); /* false: --repo names another repository than the cluster's */

/*
 * A view of a for another thread, with a repo, a link and a why of its own.  Call archive_borrow on a's thread.  Give
 * all views back before archive_close; their connections serve the next borrower.
 */
struct archive archive_borrow(const struct archive *a);
void archive_give_back(struct archive *borrowed);

/*
 * Log why the work on a fails, keep that text in a->why, and return code.  All code that a job or a request may reach
 * fails in this way, because clients see no log.  Copies of a, such as the views of predecessors, share its why.
 */
int archive_error(const struct archive *a, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* The same for a failed request for an object, which is also reported to the agent.  Returns its exit code. */
int archive_failed(const struct archive *a, const char *name, enum repo_result r);
/* For people: why a call has just returned code, or else what code means.  The next failure overwrites the text. */
const char *archive_why(const struct archive *a, int code);
void archive_pass_why(const struct archive *to, const char *why); /* of a borrowed view; "" changes nothing */

/*
 * May formats of FORMAT_LEVEL_ARCHIVE be written?  Until they may, this asks autoadmin every few seconds, which raises
 * the level of a cluster that this version has made.  False also if nobody can tell.
 */
bool archive_has_level(const struct archive *a);
bool archive_reach_level(const struct archive *a, unsigned level); /* the same for any level, and it always asks */

/*
 * The repository's options; url is NULL for the default directory in the home.  The cluster file supplies what the
 * command line leaves open, unless the command line names another repository.
 */
struct repo_options archive_repo_options(const struct archive *a, const struct archive_options *o);

/*
 * Turn the options back into arguments for a child process.  args has room for ARCHIVE_ARGS_MAX, and ends with NULL.
 * The caller frees each argument.
 */
#define ARCHIVE_ARGS_MAX 24
void archive_args(const struct archive *a, const struct archive_options *o, char **args);

#define ARCHIVE_STATE_DIR "archive-state" /* in the home */
/* The path HOME/archive-state/NAME, which the caller frees.  Creates the directory. */
char *archive_state_file(const struct archive *a, const char *name);
/* HOME/archive-state/WHAT-HASH, for a file that belongs to one repository and timeline.  Creates nothing. */
char *archive_state_path(const struct archive *a, const char *what);
/* Open the file HOME/run/KIND-TABLE.lock, for flock(2).  Returns -1 with errno if that fails. */
int archive_lock_file(const struct archive *a, const char *kind, const char *table);

/* Store an object whose name says all, so it may exist already.  Returns 0, or an exit code after logging why. */
int archive_put_marker(const struct archive *a, const char *name);
/* repo_list of a prefix that is given as to printf.  Returns likewise. */
int archive_list(const struct archive *a, bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg,
                 const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Keep the hosts of the cluster a->id from changing the repository.  Returns likewise. */
int archive_fence(const struct archive *a);
bool archive_may_be_fenced(const struct archive *a); /* other hosts share the repository */
/* If this cluster's archive is fenced, mark the home as shut out, which stops the host.  True: it is marked. */
bool archive_obey_fence(const struct archive *a);

/* Log a warning about what can be restored, and make it an event of the cluster. */
void archive_event(struct archive *a, struct bytes text);
void archive_loss_event(struct archive *a, struct bytes text); /* `ddb status` also repeats this one for a day */
/*
 * Does a name have this form?  In the pattern, # stands for 16 hexadecimal digits, % for 8, and * for a word of small
 * letters, digits and hyphens.  The numbers go to `numbers`, in their order; a mismatch may have set some of them.
 */
#define ARCHIVE_MATCH_MAX 6 /* numbers in a pattern */
bool archive_match(const char *name, const char *pattern, uint64_t *numbers);
/* Parse the last component of an object's name as a number.  Returns false if it is not one. */
bool archive_number(const char *name, uint64_t *out);

#endif
