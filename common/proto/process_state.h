/*
 * process_state: the facts about a process by which other programs decide.  They come with its metrics, which are for
 * people and for monitoring.  Each module sets its fields while it prints its metrics.
 */
#ifndef COMMON_PROTO_PROCESS_STATE_H
#define COMMON_PROTO_PROCESS_STATE_H

#include "base/metrics.h"
#include "crypto/key_tally.h"
#include "proto/msg.h"

#define PROCESS_NEVER UINT64_MAX /* as an age */

/* What starts a host.  SYSTEMD is ddb.service, and UNITS is a unit for each process. */
enum process_manager { PROCESS_BY_HAND, PROCESS_BY_UNITS, PROCESS_BY_SYSTEMD, PROCESS_BY_KUBERNETES };
enum process_boot { PROCESS_BOOT_UNKNOWN, PROCESS_BOOT_STARTS, PROCESS_BOOT_DISABLED, PROCESS_BOOT_BY_HAND };
enum process_job { PROCESS_JOB_SCRUB, PROCESS_JOB_VERIFY, PROCESS_JOB_DRILL, PROCESS_JOBS };

/* What a process has to do with a key.  The first four count files under a host key. */
enum process_key_use {
	PROCESS_KEY_LOG,
	PROCESS_KEY_STORE,
	PROCESS_KEY_SECRETS,
	PROCESS_KEY_LEFTOVERS,
	PROCESS_KEY_WRITES,
	PROCESS_KEY_ARCHIVE,
	PROCESS_KEY_ARCHIVE_MISSING,
	PROCESS_KEY_ARCHIVE_WRITES,
	PROCESS_KEY_USES
};

extern const struct process_key_metric {
	const char *name, *kind, *help; /* kind: the value of that label, or empty */
} process_state_key_metrics[PROCESS_KEY_USES];

struct process_state { /* under construction; zeroed is empty */
	struct msg_process_state m;
	struct buf times, links, settings, keys, recent_times, consumers; /* the lists of m */
	struct buf host;
	bool wants_host; /* the request has asked for it */
};

void process_state_add_times(struct process_state *s, const char *op, const struct metrics_hist *us);
/* The uses of one metric must follow one another.  bytes: 1 if the use has no size. */
void process_state_add_key(struct process_state *s, enum process_key_use use, uint64_t key, uint64_t bytes);
void process_state_add_files(struct process_state *s, enum process_key_use use, const struct key_tally *t);
void process_state_print_keys(const struct process_state *s, struct buf *out); /* as metrics; see ddb-encryption(7) */
void process_state_end(struct process_state *s, struct buf *out); /* appends the message, and frees the lists */

/* From the answer to MSG_metrics, into which *out points.  False: it is no such answer, and *out is zeroed. */
bool process_state_get(unsigned type, struct bytes answer, struct msg_process_state *out);

#endif
