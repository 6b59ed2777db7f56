/*
 * log_fetch: extends a replica's log backwards with chosen entries from the logs of other nodes, so that it continues
 * rows that are older than its first entry.  Source: cmd/ddb-node/replica/repair/DESIGN, Older copies.
 * Does not: apply these entries, or fetch any that are newer than the replica's own.
 */
#ifndef NODE_REPLICA_REPAIR_LOG_FETCH_H
#define NODE_REPLICA_REPAIR_LOG_FETCH_H

#include "base/bytes.h"

struct node;
struct group;

enum log_fetch_step {
	LOG_FETCH_IDLE,
	LOG_FETCH_SURVEY, /* it asks how far back the logs of the sources reach together */
	LOG_FETCH_COPY,   /* they reach far enough, and it asks for the entries */
};

struct log_fetch { /* a part of struct group; zeroed at first */
	enum log_fetch_step step;
	uint64_t reach;          /* the first slot that the survey has found so far */
	uint64_t newest_rows;    /* the highest slot of a source's rows in this survey; 0: none has rows */
	uint32_t counter, tried; /* for sources_at; consecutive sources that have not helped */
	uint64_t listed;         /* for sources_changed */
	uint32_t awaited;        /* the source whose response is awaited until `due`; 0: none */
	uint64_t due;
	bool matters; /* its silence is a reason to be unsure */
	bool unsure;
	uint64_t lent_until; /* another replica may need our log until then */
};

enum log_fetch_result {
	LOG_FETCH_BUSY,
	LOG_FETCH_DONE,
	LOG_FETCH_MISSING, /* every source has responded, and none has the entries; or the format level is too low */
	LOG_FETCH_UNSURE,  /* a source is silent or cannot be asked, or our log has no room */
};

/*
 * Makes the log continue rows as of `slot`.  Call it with each tick, and when g has changed, until the result is not
 * BUSY.  The slot may change during the survey.
 */
enum log_fetch_result log_fetch_run(struct node *n, struct group *g, uint64_t slot);
/* The origin of the chosen entry that precedes the replica's log; 0: it is unknown. */
uint64_t log_fetch_origin_before(struct node *n, struct group *g);
/*
 * Another replica says that the entry which was chosen at this slot has this origin.  If that proves the entries that
 * we have accepted up to there, they become chosen.  Returns whether any has.  A leader or candidate ignores it.
 */
bool log_fetch_learn(struct node *n, struct group *g, uint64_t slot, uint64_t origin);
void log_fetch_stop(struct group *g);
void log_fetch_on_want(struct node *n, struct bytes body);
void log_fetch_on_part(struct node *n, struct bytes body);

#endif
