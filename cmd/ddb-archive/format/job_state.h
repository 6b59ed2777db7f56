/*
 * job_state: what is written down of an export or an import, as objects of the archive.
 *
 *	CLUSTER/KIND/ID/asked           the item that agent.h describes, as far as it is known when somebody asks
 *	CLUSTER/KIND/ID/step/NUMBER     how far it is: a process that goes on after a crash begins there
 *	CLUSTER/KIND/ID/done            what the end adds to the item
 * KIND is export or import.  ID is the last part of the ARN: milliseconds since 1970, and something random.  So records
 * sort by age.
 * Does not: know what a step has.
 */
#ifndef ARCHIVE_FORMAT_JOB_STATE_H
#define ARCHIVE_FORMAT_JOB_STATE_H

#include "format/archive.h"
#include "item/item_build.h"

#define JOB_STATE_ID_MAX 32

/* For whoever asks, and wants to know.  Functions that return int return 0, or an exit code after saying why. */

void job_state_id(char id[JOB_STATE_ID_MAX]); /* a new one */
bool job_state_is_id(const char *id);
int job_state_create(struct archive *a, const char *kind, const char *id, const struct item_build *asked);
/* REPO_OK, REPO_ABSENT, or why nobody can tell.  Says nothing, and needs no key. */
enum repo_result job_state_lookup(const struct archive *a, const char *kind, const char *id);
/* False also if nobody can tell. */
bool job_state_exists(struct archive *a, const char *kind, const char *id);
/*
 * The whole item, with its Status and how far it is, whole and closed.  DDB_EXIT_NEGATIVE, without a message: there is
 * none.
 */
int job_state_get(struct archive *a, const char *kind, const char *id, struct item_build *out);
/* All ids, oldest first, until each returns false. */
int job_state_list(struct archive *a, const char *kind, bool (*each)(void *arg, const char *id), void *arg);

int job_state_delete(struct archive *a, const char *kind, const char *id); /* what it says; what was done stays */

/* For the process that does it. */

struct job_state {
	struct archive *a;
	char *dir; /* CLUSTER/KIND/ID */
	char *lock_path;
	int lock;
	bool is_done;
	uint64_t steps;
	struct buf raw;
	struct bytes asked; /* points into raw */
	char code[64];      /* of a failure, as FailureCode has it; empty: none so far */
	struct buf why;
};

/* DDB_EXIT_BUSY: another process does it.  job_state_close in any case. */
int job_state_open(struct archive *a, const char *kind, const char *id, struct job_state *r);
void job_state_close(struct job_state *r);
/* Of a record that is done: 0, or DDB_EXIT_NEGATIVE after saying why it failed. */
int job_state_result(const struct job_state *r);

/* Heads of steps: an item each, whole and closed.  each returns 0, or an exit code that ends this. */
int job_state_step(struct job_state *r, const struct item_build *head);
/* The last one.  DDB_EXIT_NEGATIVE, without a message: there is none. */
int job_state_last(struct job_state *r, struct buf *raw, struct bytes *head);
int job_state_steps(struct job_state *r, int (*each)(void *arg, struct bytes head), void *arg);

/* Say why it cannot be done, and keep that for `done`.  Returns exit. */
int job_state_fail(struct job_state *r, int exit, const char *code, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/*
 * The end, by exit code.  more has the attributes that the end adds: an open item, which this closes.  Nothing is
 * written for a failure that may pass, as when nobody answers.  Returns why the end could not be written, or else exit.
 */
int job_state_done(struct job_state *r, int exit, struct item_build *more);
/* End it as FAILED, as far as its last step has come.  Returns DDB_EXIT_NEGATIVE, or why that could not be written. */
int job_state_give_up(struct job_state *r, const char *why);

#endif
