/* Which reads of store_mem miss, and the waits for them. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "store_mem_impl.h"

#define AHEAD_MAX 8 /* rows that the fetch for a cursor may bring beyond the one that was missed */

struct pin { /* a block that some waits hold in memory */
	uint64_t block;
	unsigned waits;
	UT_hash_handle hh;
};

struct store_wait {
	struct store_mem *m; /* NULL: its node has crashed */
	uint64_t *block;
	size_t n, fetched;        /* the first so many are pinned */
	void (*ready)(void *arg); /* NULL: nobody awaits it */
	void *arg;
	bool blocked; /* by a hole; it does not count as awaited */
	TAILQ_ENTRY(store_wait) next;
};

static struct pin *find_pin(const struct store_mem *m, uint64_t block)
{
	struct pin *p;

	BY_ID_FIND(m->pins, block, p);
	return p;
}

static void pin(struct store_mem *m, uint64_t block)
{
	struct pin *p = find_pin(m, block);

	if (p == NULL) {
		p = mem_new(sizeof *p);
		p->block = block;
		BY_ID_ADD(m->pins, block, p);
	}
	p->waits++;
}

static void unpin(struct store_mem *m, uint64_t block)
{
	struct pin *p = find_pin(m, block);

	if (--p->waits > 0)
		return;
	HASH_DELETE(hh, m->pins, p);
	free(p);
}

/* --- reads -------------------------------------------------------------------------------------------------------- */

static uint64_t block_of(uint64_t group, struct bytes key)
{
	return dice_hash(dice_hash(1, &group, sizeof group), key.p, key.n);
}

static void ask_for(struct store_mem *m, uint64_t block)
{
	struct store_attempt *a = m->attempt;

	a->missed = true;
	if (a->wait == NULL) {
		a->wait = mem_new(sizeof *a->wait);
		a->wait->m = m;
		TAILQ_INSERT_TAIL(&m->waits, a->wait, next);
		m->reads.waits++;
	}
	assert(a->wait->ready == NULL);
	MEM_PUSH(a->wait->block, a->wait->n, block);
}

void store_mem_miss_block(struct store_mem *m, uint64_t group)
{
	if (m->attempt == NULL)
		return;
	ask_for(m, 0);
	m->attempt->damaged = group;
	m->attempt->wait->blocked = true;
	m->reads.blocked++;
}

void store_mem_miss_unblock(struct store_mem *m)
{
	struct store_wait *w;

	TAILQ_FOREACH(w, &m->waits, next) {
		m->reads.awaited += w->blocked && w->ready != NULL;
		w->blocked = false;
	}
}

static bool misses(struct store_mem *m, uint64_t block)
{
	if (find_pin(m, block) != NULL || !dice_chance(&m->dice, m->miss_permille))
		return false;
	m->reads.missed++;
	ask_for(m, block);
	return true;
}

static bool may_miss(struct store_mem *m)
{
	m->reads.blocking += m->attempt == NULL;
	return m->attempt != NULL && m->miss_permille > 0;
}

/* One key in four takes two fetches, one after the other, as for an index block and the block that it names. */
bool store_mem_miss_get(struct store_mem *m, uint64_t group, struct bytes key)
{
	uint64_t block = may_miss(m) ? block_of(group, key) | 1 : 0;

	return block != 0 && (((block >> 8) % 4 == 0 && misses(m, block - 1)) || misses(m, block));
}

bool store_mem_miss_next(struct store_mem *m, uint64_t group, const struct rowtree_walk *rest)
{
	struct rowtree_walk ahead;
	struct bytes key, row;

	if (!may_miss(m))
		return false;
	ahead = *rest;
	if (!misses(m, block_of(group, rowtree_next(&ahead, &key, &row) ? key : BYTES_NONE) | 1))
		return false;
	for (uint64_t left = dice_below(&m->dice, AHEAD_MAX + 1); left > 0 && rowtree_next(&ahead, &key, &row); left--)
		ask_for(m, block_of(group, key) | 1);
	return true;
}

void store_mem_miss_attempt(void *ctx, struct store_attempt *a)
{
	((struct store_mem *)ctx)->attempt = a;
}

/* --- waits -------------------------------------------------------------------------------------------------------- */

void store_mem_miss_await(struct store_wait *w, void (*ready)(void *arg), void *arg)
{
	assert(w->ready == NULL && w->fetched < w->n);
	w->ready = ready;
	w->arg = arg;
	w->m->reads.awaited += !w->blocked;
}

static void detach(struct store_wait *w)
{
	struct store_mem *m = w->m;

	for (size_t i = 0; i < w->fetched; i++)
		unpin(m, w->block[i]);
	TAILQ_REMOVE(&m->waits, w, next);
	m->reads.waits--;
	m->reads.awaited -= w->ready != NULL && !w->blocked;
	w->m = NULL;
}

void store_mem_miss_release(struct store_wait *w)
{
	if (w == NULL)
		return;
	if (w->m != NULL)
		detach(w);
	free(w->block);
	free(w);
}

void store_mem_miss_crash(struct store_mem *m)
{
	while (!TAILQ_EMPTY(&m->waits))
		detach(TAILQ_FIRST(&m->waits));
	m->attempt = NULL;
}

/* --- for the simulator -------------------------------------------------------------------------------------------- */

void store_mem_miss(struct store_mem *m, unsigned permille, uint64_t seed)
{
	m->miss_permille = permille;
	dice_init(&m->dice, seed);
}

bool store_mem_fetch(struct store_mem *m)
{
	uint64_t skip = m->reads.awaited > 0 ? dice_below(&m->dice, m->reads.awaited) : 0;
	struct store_wait *w = TAILQ_FIRST(&m->waits);
	void (*ready)(void *arg);

	assert(m->attempt == NULL);
	while (w != NULL && (w->ready == NULL || w->blocked || skip-- > 0))
		w = TAILQ_NEXT(w, next);
	if (w == NULL)
		return false;
	while (w->fetched < w->n)
		pin(m, w->block[w->fetched++]);
	ready = w->ready;
	w->ready = NULL;
	m->reads.awaited--;
	ready(w->arg);
	return true;
}

const struct store_mem_reads *store_mem_reads(const struct store_mem *m)
{
	return &m->reads;
}
