/*
 * archive: what the files of the simulator share.  See README.
 * Times are microseconds since 1970, by the one true clock.
 */
#ifndef T_ARCHIVE_ARCHIVE_H
#define T_ARCHIVE_ARCHIVE_H

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <ucontext.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/lineage.h"
#include "format/job_state.h"
#include "pitr/pitr.h"
#include "t/lib/dice.h"

#define MS UINT64_C(1000)
#define SECOND (1000 * MS)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define BEGINNING UINT64_C(1500000000000000) /* long ago, so that no real file seems to be recent */

#define KEYS 10 /* of each table */
#define TABLES_MAX 6
#define PARTITIONS_MAX 4 /* of a table */
#define HOSTS 3
#define SITES_MAX 3
#define PROCESSES_MAX 16
#define BACKUPS_MAX 16
#define TRANSACTIONS_MAX 2
#define TRANSACTION_ITEMS 3
#define SKEW (2 * SECOND) /* a host's clock is at most so far ahead */

/* Replaces a function for all callers in other object files.  t/tests.mk looks for these lines. */
#define WRAP(type, name, ...) \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

/* clang-format off */
#define COUNTS(X) \
	X(writes) X(transactions) X(splits) X(drops) X(trims) X(commands) X(deaths) X(stalls) \
	X(commits) X(merges) X(lost_races) X(pages) X(deletes) X(lost_responses) X(late_requests) X(rejections) X(foreign_files) \
	X(backups) X(deleted_backups) X(clones) X(disk_snapshots) X(forks) X(damages) X(verifications) \
	X(restores) X(slow_restores) X(inherited_restores) X(backup_restores) X(failed_restores) X(gaps) X(releases) \
	X(vanishings) X(recoveries) X(incomplete_recoveries) X(recovered_tables) \
	X(full_puts) X(early_deletes) X(spoiled_pages) X(spoiled_commits) X(lost_rows)
/* clang-format on */

/* --- a cluster ---------------------------------------------------------------------------------------------------- */

struct change { /* of an item, as clients see it */
	uint64_t time;
	unsigned key;
	uint64_t value; /* 0: deleted */
};

struct partition {
	uint64_t group;
	unsigned low, high;  /* it has these keys, by their index; high is excluded */
	struct bytes *entry; /* from slot base + 1 on */
	size_t entries;
	uint64_t base, newest; /* newest: the time of the last entry */
	uint64_t trimmed;      /* the nodes have deleted the slots up to this one */
	uint64_t released;     /* they were told that the archive has the slots before this one */
};

struct model_table {
	uint64_t id, version, created, dropped, days;
	char name[8];
	uint64_t value[KEYS], locked[KEYS];     /* locked: since then; 0: it is not */
	struct partition part[PARTITIONS_MAX];  /* ascending by their keys */
	struct lineage split[PARTITIONS_MAX];
	size_t parts, splits;
	struct change *change; /* ascending by time */
	size_t changes;
	uint64_t acknowledged; /* the time of the last change of which a client knows */

	struct coverage_period *offered; /* at the judge's last look */
	size_t offers;
};

struct transaction {
	struct transaction_item {
		unsigned table, key;
		uint64_t value;
	} item[TRANSACTION_ITEMS];
	unsigned locks, releases;
	enum { TRANSACTION_NONE, TRANSACTION_LOCKING, TRANSACTION_RELEASING } state;
	uint64_t id, commit; /* commit: 0 if it is cancelled */
};

struct site { /* one copy of the cluster */
	unsigned number;
	bool is_up;
	char *home[HOSTS];
	unsigned level;
	uint64_t next_id; /* for tables and partitions */
	struct model_table table[TABLES_MAX];
	size_t tables;
	struct transaction transaction[TRANSACTIONS_MAX];
	struct msg_timeline claim; /* the row of the catalogue */
	unsigned backups;          /* a bit for each of world.backup that it has acknowledged */
	char judged[HOME_TIMELINE_BYTES], linked[HOME_TIMELINE_BYTES]; /* its timeline, as the judge and the agent know it */
};

extern struct bytes site_key[KEYS]; /* ascending, as the nodes encode them */

void site_init_keys(void);
void site_item(struct item_build *b, unsigned key, uint64_t value);
bool site_parse_item(struct bytes item, unsigned *key, uint64_t *value);
char *site_make_home(const char *name, uint8_t cluster, const char *url, unsigned level); /* returns its path */
struct site *site_new(unsigned level);
struct site *site_copy(const struct site *s); /* with its homes; the copy is not up */
void site_start(struct site *s);
void site_timeline(const struct site *s, char id[HOME_TIMELINE_BYTES]);
struct model_table *site_table(struct site *s, uint64_t id); /* also a dropped one; NULL: there is none */
struct model_table *site_any_table(struct site *s);          /* that exists */
void site_create_table(struct site *s, const char *name);
void site_split(struct site *s, struct model_table *t);
void site_append_noop(struct partition *p, uint64_t earliest);
void site_serve_client(struct site *s); /* a write, or a step of a transaction */
void site_advance_transactions(struct site *s);
void site_trim(struct site *s, bool unarchived);
void site_items_at(const struct model_table *t, uint64_t time, uint64_t value[KEYS]);

/* --- processes ---------------------------------------------------------------------------------------------------- */

#define ARGS_MAX 32

struct process {
	int pid; /* 0: the place is free */
	struct site *site;
	unsigned host;
	int (*main)(int argc, char **argv);
	char *argv[ARGS_MAX];
	bool is_job;      /* the agent has started it */
	bool had_failure; /* a request of it has failed */
	bool was_full;    /* the bucket has had no room for a request of it */
	bool has_ended;
	int code;
	uint64_t began, wake_at;
	struct buf out;

	void (*ended)(struct process *p); /* called unless it is killed */
	uint64_t acknowledged;            /* of a backup: by its table, when it began */
	uint64_t within;                  /* of a prune: its retention period */

	ucontext_t context;
	void *stack;
};

/* args: after the name of the command and --home, and ending with NULL.  Returns NULL if there are too many processes. */
struct process *process_start(struct site *s, unsigned host, int (*main)(int, char **), const char *const *args);
void process_kill(struct process *p);
void process_run_until(uint64_t time); /* resumes the processes in the order of their times */
void process_sleep(uint64_t us);
void process_travel(void);            /* the way of a request or a response.  The process may stall or die here */
bool process_fails(unsigned permille); /* does this request fail? */

/* --- the storage -------------------------------------------------------------------------------------------------- */

struct object {
	char *name;
	struct bytes data;
	bool is_cold, is_foreign, is_spoiled;
};

struct storage {
	struct object *v; /* ascending by name */
	size_t n;
	enum { ORDER_BYTES, ORDER_REVERSE, ORDER_HASH } order;
	uint64_t rejects_puts_until, rejects_deletes_until;
	uint64_t quota; /* in bytes; 0: there is none */
};

struct object *storage_find(const struct storage *s, const char *name); /* NULL: there is none */
void storage_put(struct storage *s, const struct object *o);            /* it shares the name and the data */
void storage_remove(struct storage *s, const char *name);
uint64_t storage_bytes(const struct storage *s);
void storage_land_late_requests(uint64_t time); /* those that are due by then */

/* --- the world ---------------------------------------------------------------------------------------------------- */

struct model_backup {
	char id[JOB_STATE_ID_MAX];
	uint64_t acknowledged; /* it must have the changes up to then */
	bool is_deleted;       /* or that has been tried */
};

struct world {
	struct dice dice;
	uint64_t now, elapsed, steps, hash;
	bool trace, is_calm; /* is_calm: the faults are over, and the clients have stopped */
	const char *dir;

	struct { /* what this seed has */
		unsigned deaths, stalls, failures; /* the first two per 10,000 requests; the last is a factor */
		uint64_t latency;
		bool clones, damage, gaps, copies, vanishing;
		bool quota;
		bool pages; /* the manifest is compacted often, and its objects are damaged */
		uint64_t skew[HOSTS]; /* is added to the true time, modulo 2^64 */
	} has;

	struct site site[SITES_MAX];
	size_t sites;
	struct process process[PROCESSES_MAX];
	struct process *running; /* NULL: the operator or the judge, whose requests take no time and never fail */
	struct site *visited;    /* the cluster to which their requests go */
	struct storage bucket, replica, recovered;

	struct model_backup backup[BACKUPS_MAX];
	size_t backups;
	uint64_t pruned;             /* prune may have removed the times before this */
	uint64_t erased;             /* the same of a prune that has found the bucket full, and may have left their rows */
	uint64_t damaged, verified;  /* the last damage, and the beginning of the last complete verification */
	uint64_t judged;

	struct {
#define X(name) uint64_t name;
		COUNTS(X)
#undef X
	} count;
};

extern struct world world;

void world_run(uint64_t seed);
void world_advance(uint64_t time); /* the clock, unless it is later already */
uint64_t world_below(uint64_t n);
bool world_chance(unsigned permille);
void world_say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void world_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2), noreturn)); /* begins with the check */

/* --- the operator and the judge ----------------------------------------------------------------------------------- */

void operator_act(void);
void operator_finish(void); /* ends all faults, and lets the archive settle */

void judge_open(struct archive *a, const struct site *s); /* its timeline, for reading */
/* Restore p to that time.  Returns the exit code, and fails if the items are not those of t. */
int judge_restore(struct archive *a, const struct pitr *p, const struct model_table *t, uint64_t time);
void judge_site(struct site *s);
void judge_release(struct site *s, const struct model_table *t, const struct partition *p);
void judge_owners(void);
void judge_notices(const struct site *s);
void judge_present(struct site *s);
void judge_garbage(struct site *s);

void vanish_act(void); /* copies the bucket, replaces it by that copy or by nothing, or copies the lost one back */
void vanish_delete_notices(void);
bool vanish_end(void); /* copies it back, and deletes the notices.  False: nothing has vanished */

void replica_copy_some(void);
void replica_recover(bool completes); /* completes: the copy is brought up to date first */

#endif
