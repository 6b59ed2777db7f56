/*
 * safety: decides what a partition still has, and what it can still do, without some of its replicas.
 *
 * Moves, drains, log replicas, `ddb node safe`, `ddb deploy`, `ddb rescue` and `ddb status` all ask here, so they agree
 * on what counts as a copy.  The caller describes each replica by what it really has; membership alone proves nothing.
 * For example, a member may be waiting for its rows while a former member is complete.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, What is safe.  Does not: do I/O, or read a clock.
 */
#ifndef COMMON_SAFETY_SAFETY_H
#define COMMON_SAFETY_SAFETY_H

#include <stdint.h>

#define SAFETY_REPLICAS_MAX 16u
#define SAFETY_NOBODY SAFETY_REPLICAS_MAX /* in place of the index of a replica */

enum safety_role { SAFETY_STORAGE_MEMBER, SAFETY_LOG_MEMBER, SAFETY_NON_MEMBER };

/* The report of autoadmin has the numbers of the next two enums, so a released value must not change. */

/* The requests that a partition serves, or for which a replica has room.  Each includes those before it. */
enum safety_service { SAFETY_NOTHING, SAFETY_READS, SAFETY_DELETES, SAFETY_ALL };

/* What a replica lacks, as a set of bits.  It is complete if it lacks nothing.  A higher bit is a worse lack. */
enum safety_lack {
	SAFETY_LACKS_FIRST_ENTRY = 1 << 0, /* its group is new, and it has applied nothing yet */
	SAFETY_LACKS_LOG = 1 << 1,         /* entries that the archive has yet to store */
	SAFETY_LACKS_SYNC = 1 << 2,        /* its change log is not durable yet, or a loss is not confirmed */
	SAFETY_LACKS_CHANGE_LOG = 1 << 3,  /* it is copying the records of a stream */
	SAFETY_LACKS_ENTRIES = 1 << 4,     /* it has not applied the newest configuration, and may need a snapshot */
	SAFETY_LACKS_LOST_ROWS = 1 << 5,   /* it has holes that no other replica can fill */
	SAFETY_LACKS_SOME_ROWS = 1 << 6,   /* it has holes, and is repairing them */
	SAFETY_LACKS_ROWS = 1 << 7,        /* it has none */
};
#define SAFETY_LACKS_HOLES (SAFETY_LACKS_LOST_ROWS | SAFETY_LACKS_SOME_ROWS)
#define SAFETY_LACKS_ANY_ROWS (SAFETY_LACKS_ENTRIES | SAFETY_LACKS_HOLES | SAFETY_LACKS_ROWS)

struct safety_replica {
	enum safety_role role;
	enum safety_service accepts; /* SAFETY_NOTHING: its node is down, or its disk hangs */
	unsigned lacks;              /* enum safety_lack */
	uint64_t log_begins, chosen; /* its log has the chosen entries in this range; log_begins 0: unknown */
	uint64_t age_ms;             /* by how much this description is older than that of the other replicas */
	unsigned cut_off;            /* a bit for each replica, by index, that it cannot exchange messages with */
	bool has_older_rows;         /* it may have an outdated copy of rows that the others have lost */
	bool given_up;               /* its node will not come back */
};

/* Every member has a replica here.  One that does not exist accepts nothing, and lacks its rows. */
struct safety_partition {
	struct safety_replica replica[SAFETY_REPLICAS_MAX];
	unsigned n;
};

/* How replicas are to be absent. */
enum safety_absence {
	SAFETY_STOPS,      /* their nodes stop for a while */
	SAFETY_STOOD_IN,   /* a member that is away leaves the configuration for a while, for a log replica */
	SAFETY_GOES,       /* a member gives up its place for good, or a non-member deletes its data */
	SAFETY_GOES_FORCED /* the same, but a gap in the archive is accepted */
};

struct safety_question {
	enum safety_absence absence;
	unsigned without;   /* a bit for each replica, by index */
	unsigned successor; /* a bit for the non-member that takes the place of the member; 0: none */
};

struct safety_verdict {
	bool safe;
	enum safety_service before, after; /* what the partition serves with and without these replicas */
	unsigned lacks;                    /* if that is why it is not safe: what the remaining members lack, */
	unsigned lacking;                  /* and the index of one of them; otherwise 0 and SAFETY_NOBODY */
};

/* With an empty set this only tells what the partition serves at present. */
struct safety_verdict safety_without(const struct safety_partition *p, struct safety_question q);

/* Will the partition serve again by itself, once the members that run have caught up or received a snapshot? */
bool safety_recovers(const struct safety_partition *p);

/* Does the replica run, and could it accept a new entry at once, given the logs of those that are not in `without`? */
bool safety_keeps_up(const struct safety_partition *p, unsigned without, unsigned replica);

/* The worst of these lacks, as the field "lacks" of `ddb status --json` names it; NULL: nothing worth naming. */
const char *safety_lack_name(unsigned lacks);

#endif
