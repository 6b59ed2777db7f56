/*
 * write_limit: decides how many bytes a leader may have in flight, and how much a backlog slows down each table.
 * Source: cmd/ddb-node/replica/backpressure/DESIGN, Backpressure.
 * Does not: know groups or requests, read a clock.
 */
#ifndef NODE_REPLICA_BACKPRESSURE_WRITE_LIMIT_H
#define NODE_REPLICA_BACKPRESSURE_WRITE_LIMIT_H

#include <stddef.h>
#include <stdint.h>

/* --- the window */

#define WRITE_LIMIT_ALONE_BYTES ((size_t)16 << 20) /* two batches of the WAL: one is synced while the other fills */
#define WRITE_LIMIT_SHARED_BYTES_MIN ((size_t)256 << 10)
#define WRITE_LIMIT_SHARED_BYTES_MAX ((size_t)6 << 20) /* less than a batch, so a quiet table is in the next one */
#define WRITE_LIMIT_LARGE_ROW_BYTES ((size_t)16 << 10) /* smaller rows are not spaced out */
#define WRITE_LIMIT_QUIET_US 5000000u                  /* after a request of a quiet table, more are expected */
#define WRITE_LIMIT_SHARED_US 1000000u

struct write_limit { /* zeroed at first */
	struct {
		uint64_t table, until_us;
	} quiet[2]; /* the last two different ones, the newest first */
	uint64_t shared_until_us;
	uint64_t sync_us;    /* the fastest sync of the WAL so far; 0: unknown */
	uint64_t latency_us; /* from a proposal until it is chosen: a moving average */
};

void write_limit_note_quiet(struct write_limit *l, uint64_t table, uint64_t now_us);          /* it has had a request */
bool write_limit_has_neighbour(const struct write_limit *l, uint64_t table, uint64_t now_us); /* another quiet table */
/* A table that writes has a quiet neighbour, here or at a follower: the window shrinks for WRITE_LIMIT_SHARED_US. */
void write_limit_share(struct write_limit *l, uint64_t now_us);
void write_limit_synced(struct write_limit *l, uint64_t took_us); /* a record became durable after so long */
void write_limit_chosen(struct write_limit *l, uint64_t took_us); /* an entry was chosen after so long */
/* others_bytes: what other leaders have in flight in this node's WAL */
size_t write_limit_window(const struct write_limit *l, uint64_t others_bytes, uint64_t now_us);
/*
 * How long a table waits after an entry with so many bytes and rows, so that the event loops are mostly free.  So many
 * busy tables share the rate.
 */
uint64_t write_limit_spacing_us(const struct write_limit *l, size_t bytes, size_t rows, size_t tables, uint64_t now_us);
uint64_t write_limit_stuck_us(const struct write_limit *l, uint64_t now_us); /* for fair_window.stuck_us */

/* --- the backlog: rows that the store does not have yet.  A level is in thousandths of the limit of all backlogs */

#define WRITE_LIMIT_LEVEL_FULL 1000u
#define WRITE_LIMIT_LEVEL_SLOW 250u  /* above it, writes are delayed */
#define WRITE_LIMIT_LEVEL_LIGHT 125u /* up to it, a table may use the reserve beyond the limit */
#define WRITE_LIMIT_DELAY_US_MAX 500000u

struct write_limit_backlog {
	uint64_t table, bytes;
	unsigned level; /* of what all tables would have if none had more than this one; at most FULL */
};

/* v has an element for each group.  Afterwards it has one for each table, with its level.  Returns their number. */
size_t write_limit_rank(struct write_limit_backlog *v, size_t n, uint64_t limit_bytes);
unsigned write_limit_level(const struct write_limit_backlog *v, size_t n, uint64_t table); /* of a ranked v */
/* May a table with this level add rows, while all tables have total_bytes? */
bool write_limit_has_room(unsigned level, uint64_t total_bytes, uint64_t limit_bytes);
uint64_t write_limit_delay_us(unsigned level, size_t bytes); /* how long a table waits after a write of this size */

#endif
