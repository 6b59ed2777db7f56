#include "replica/backpressure/write_limit.h"

#include <stdlib.h>
#include <sys/param.h>

#define SYNC_BYTES_PER_US 128u
#define LEAST_BYTES_PER_US 8u /* a node's floods may always have this rate */
#define SPACING_TIMES 6u      /* so the floods of three leaders seldom overlap */
#define LATENCY_WEIGHT 4      /* the newest entry makes up one part in so many of the average */
#define SPACING_PARTS 4u      /* smaller entries share a pause, up to one such part of the window */
#define LEADERS 3             /* that fill one WAL, as a rule */
#define STUCK_US 50000u
#define STUCK_LATENCIES 4
#define STUCK_ALONE_US 1000000u
#define HALVING_STEPS 40u
#define PLATEAU_BEGINS (WRITE_LIMIT_LEVEL_SLOW + 8 * HALVING_STEPS)
#define PLATEAU_ENDS 900u
#define RESERVE_PARTS 4 /* of the limit */

/* --- the window --------------------------------------------------------------------------------------------------- */

void write_limit_note_quiet(struct write_limit *l, uint64_t table, uint64_t now_us)
{
	if (l->quiet[0].table != table)
		l->quiet[1] = l->quiet[0];
	l->quiet[0].table = table;
	l->quiet[0].until_us = now_us + WRITE_LIMIT_QUIET_US;
}

bool write_limit_has_neighbour(const struct write_limit *l, uint64_t table, uint64_t now_us)
{
	return now_us < l->quiet[l->quiet[0].table == table].until_us;
}

void write_limit_share(struct write_limit *l, uint64_t now_us)
{
	l->shared_until_us = now_us + WRITE_LIMIT_SHARED_US;
}

static bool is_shared(const struct write_limit *l, uint64_t now_us)
{
	return now_us < l->shared_until_us;
}

void write_limit_synced(struct write_limit *l, uint64_t took_us)
{
	if (l->sync_us == 0 || took_us < l->sync_us)
		l->sync_us = took_us + 1;
}

void write_limit_chosen(struct write_limit *l, uint64_t took_us)
{
	l->latency_us = (l->latency_us * (LATENCY_WEIGHT - 1) + took_us) / LATENCY_WEIGHT;
}

/*
 * The queues of all leaders lengthen the latency, so a window that followed it at a high rate would widen itself.  The
 * fastest sync has no queue in it.  The latency only guarantees a low rate, for when disks or links have become slow.
 */
static size_t shared_bytes(const struct write_limit *l)
{
	uint64_t bytes = MAX(l->sync_us * SYNC_BYTES_PER_US, l->latency_us * LEAST_BYTES_PER_US);

	return MIN(MAX(bytes, WRITE_LIMIT_SHARED_BYTES_MIN), WRITE_LIMIT_SHARED_BYTES_MAX);
}

size_t write_limit_window(const struct write_limit *l, uint64_t others_bytes, uint64_t now_us)
{
	size_t all = shared_bytes(l), least = MAX(all / LEADERS, WRITE_LIMIT_SHARED_BYTES_MIN);

	if (!is_shared(l, now_us))
		return WRITE_LIMIT_ALONE_BYTES;
	return others_bytes < all - least ? all - others_bytes : least;
}

/* An entry waits for the sync that is under way, and for its own.  The rest of its latency is work, or a queue. */
uint64_t write_limit_spacing_us(const struct write_limit *l, size_t bytes, size_t rows, size_t tables, uint64_t now_us)
{
	uint64_t work_us = l->latency_us - MIN(l->latency_us, 2 * l->sync_us), us;

	if (!is_shared(l, now_us) || bytes < rows * WRITE_LIMIT_LARGE_ROW_BYTES)
		return 0;
	us = SPACING_TIMES * work_us * bytes / MAX(bytes, shared_bytes(l) / SPACING_PARTS);
	us = MIN(us, bytes / LEAST_BYTES_PER_US);
	return MIN(us * MAX(tables, 1), WRITE_LIMIT_DELAY_US_MAX);
}

uint64_t write_limit_stuck_us(const struct write_limit *l, uint64_t now_us)
{
	return (is_shared(l, now_us) ? STUCK_US : STUCK_ALONE_US) + STUCK_LATENCIES * l->latency_us;
}

/* --- the backlog -------------------------------------------------------------------------------------------------- */

static int by_table(const void *pa, const void *pb)
{
	const struct write_limit_backlog *a = pa, *b = pb;

	return (a->table > b->table) - (a->table < b->table);
}

static int by_bytes(const void *pa, const void *pb)
{
	const struct write_limit_backlog *a = pa, *b = pb;

	return (a->bytes > b->bytes) - (a->bytes < b->bytes);
}

static size_t sum_by_table(struct write_limit_backlog *v, size_t n)
{
	size_t tables = 0;

	qsort(v, n, sizeof *v, by_table);
	for (size_t i = 0; i < n; i++)
		if (tables > 0 && v[tables - 1].table == v[i].table)
			v[tables - 1].bytes += v[i].bytes;
		else
			v[tables++] = v[i];
	return tables;
}

/* Max-min fairness: the largest backlog answers for the whole, and a small one for little more than itself. */
size_t write_limit_rank(struct write_limit_backlog *v, size_t n, uint64_t limit_bytes)
{
	uint64_t smaller_bytes = 0;

	if (n == 0)
		return 0;
	n = sum_by_table(v, n);
	qsort(v, n, sizeof *v, by_bytes);
	for (size_t i = 0; i < n; i++) {
		uint64_t bytes = MIN(smaller_bytes + (n - i) * v[i].bytes, limit_bytes);

		v[i].level = (unsigned)(bytes * WRITE_LIMIT_LEVEL_FULL / limit_bytes);
		smaller_bytes += v[i].bytes;
	}
	qsort(v, n, sizeof *v, by_table);
	return n;
}

unsigned write_limit_level(const struct write_limit_backlog *v, size_t n, uint64_t table)
{
	const struct write_limit_backlog key = { .table = table };
	const struct write_limit_backlog *found = n > 0 ? bsearch(&key, v, n, sizeof *v, by_table) : NULL;

	return found != NULL ? found->level : 0;
}

bool write_limit_has_room(unsigned level, uint64_t total_bytes, uint64_t limit_bytes)
{
	return total_bytes <= limit_bytes + (level <= WRITE_LIMIT_LEVEL_LIGHT ? limit_bytes / RESERVE_PARTS : 0);
}

/*
 * The rate begins at 1 GB/s, and halves again and again: 128 MB/s at 37 %, 16 MB/s at 49 %.  So a store of any speed
 * finds its level below the limit.  On the plateau the rate stays at 4 MB/s, which serves a router's window before any
 * write is too old.  So a store may stand still for ten seconds, and nothing is refused.
 */
uint64_t write_limit_delay_us(unsigned level, size_t bytes)
{
	unsigned steps;
	uint64_t us;

	if (level <= WRITE_LIMIT_LEVEL_SLOW)
		return 0;
	level = MIN(level, WRITE_LIMIT_LEVEL_FULL);
	steps = MIN(level, PLATEAU_BEGINS) - WRITE_LIMIT_LEVEL_SLOW;
	if (level > PLATEAU_ENDS)
		steps += 3 * (level - PLATEAU_ENDS);
	us = ((uint64_t)bytes << steps / HALVING_STEPS) * (HALVING_STEPS + steps % HALVING_STEPS) / HALVING_STEPS /
	     1024;
	return MIN(us, WRITE_LIMIT_DELAY_US_MAX);
}
