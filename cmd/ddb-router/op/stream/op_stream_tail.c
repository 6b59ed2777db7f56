#include "op/stream/op_stream_tail.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct record {
	struct op_stream_at at;
	size_t end; /* of its text, and the comma that follows */
	size_t bytes;
};

struct shard {
	uint64_t after, group;
};

struct op_stream_tail {
	UT_hash_handle hh;
	struct shard shard;
	struct op_stream_tails *all;
	uint64_t used_ms;
	struct op_stream_at from, upto; /* the tail has all records after `from`, up to `upto` */
	struct buf text;
	struct record *v;
	size_t n, cap;
};

struct op_stream_tails {
	struct op_stream_tail *v; /* uthash by shard */
};

struct op_stream_tails *op_stream_tails_new(void)
{
	return mem_new(sizeof(struct op_stream_tails));
}

static void drop_tail(struct op_stream_tails *all, struct op_stream_tail *t)
{
	HASH_DEL(all->v, t);
	buf_fini(&t->text);
	free(t->v);
	free(t);
}

void op_stream_tails_free(struct op_stream_tails *all)
{
	while (all != NULL && all->v != NULL)
		drop_tail(all, all->v);
	free(all);
}

void op_stream_tails_tick(struct op_stream_tails *all, uint64_t now_ms)
{
	struct op_stream_tail *t, *next;

	HASH_ITER(hh, all->v, t, next)
		if (now_ms >= t->used_ms + OP_STREAM_TAIL_IDLE_MS)
			drop_tail(all, t);
}

static size_t bytes_per_tail(const struct op_stream_tails *all)
{
	return OP_STREAM_TAILS_BYTES / HASH_COUNT(all->v);
}

static void reset_tail(struct op_stream_tail *t, struct op_stream_at from)
{
	buf_fini(&t->text);
	free(t->v);
	t->v = NULL;
	t->n = t->cap = 0;
	t->from = t->upto = from;
}

/* A new tail has made every share smaller.  A buffer grows by doubling, so its capacity may be twice the share. */
static void make_room(struct op_stream_tails *all)
{
	for (struct op_stream_tail *t = all->v; t != NULL; t = t->hh.next)
		if (t->text.n > bytes_per_tail(all) || t->text.cap > 2 * bytes_per_tail(all))
			reset_tail(t, t->upto);
}

struct op_stream_tail *op_stream_tail(struct op_stream_tails *all, uint64_t after, uint64_t group, uint64_t now_ms)
{
	struct shard shard = { after, group };
	struct op_stream_tail *t;

	if (all == NULL)
		return NULL;
	HASH_FIND(hh, all->v, &shard, sizeof shard, t);
	if (t == NULL && HASH_COUNT(all->v) == OP_STREAM_TAILS_MAX)
		return NULL;
	if (t == NULL) {
		t = mem_new(sizeof *t);
		t->shard = shard;
		t->all = all;
		HASH_ADD(hh, all->v, shard, sizeof t->shard, t);
		make_room(all);
	}
	t->used_ms = now_ms;
	return t;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* The index of the first record after `at`. */
static size_t first_after(const struct op_stream_tail *t, struct op_stream_at at)
{
	size_t i;

	ARRAY_BISECT(i, t->n, !op_stream_is_before(at, t->v[i].at));
	return i;
}

static size_t begin_in_tail(const struct op_stream_tail *t, size_t i)
{
	return i > 0 ? t->v[i - 1].end : 0;
}

bool op_stream_tail_read(const struct op_stream_tail *t, struct op_stream_at at, unsigned limit, size_t bytes_max,
                         struct op_stream_part *out)
{
	size_t first, end;

	if (t == NULL || op_stream_is_before(at, t->from))
		return false;
	*out = (struct op_stream_part){ .n = 0 };
	first = first_after(t, at);
	for (end = first; end < t->n && out->n < limit && (out->n == 0 || out->bytes + t->v[end].bytes <= bytes_max);
	     end++) {
		out->bytes += t->v[end].bytes;
		out->n++;
	}
	if (out->n == 0)
		return false;
	out->text = (struct bytes){ t->text.p + begin_in_tail(t, first),
		                    t->v[end - 1].end - 1 - begin_in_tail(t, first) };
	out->more = end < t->n;
	out->upto = out->more ? t->v[end - 1].at : t->upto;
	return true;
}

struct bytes op_stream_tail_find(const struct op_stream_tail *t, struct op_stream_at at)
{
	size_t i = t != NULL ? first_after(t, at) : 0;

	if (i == 0 || op_stream_is_before(t->v[i - 1].at, at))
		return BYTES_NONE;
	return (struct bytes){ t->text.p + begin_in_tail(t, i - 1), t->v[i - 1].end - 1 - begin_in_tail(t, i - 1) };
}

/* --- adding ------------------------------------------------------------------------------------------------------- */

static void drop_oldest(struct op_stream_tail *t, size_t n)
{
	size_t bytes = begin_in_tail(t, n);

	t->from = t->v[n - 1].at;
	t->n -= n;
	memmove(t->v, t->v + n, t->n * sizeof *t->v);
	for (size_t i = 0; i < t->n; i++)
		t->v[i].end -= bytes;
	buf_drop(&t->text, bytes);
}

void op_stream_tail_begin(struct op_stream_tail *t, struct op_stream_at from)
{
	if (t != NULL && op_stream_is_before(t->upto, from))
		reset_tail(t, from); /* there would be a gap */
}

void op_stream_tail_add(struct op_stream_tail *t, struct op_stream_at at, struct bytes text, size_t bytes)
{
	if (t == NULL || !op_stream_is_before(t->upto, at))
		return;
	if (text.n >= bytes_per_tail(t->all)) {
		reset_tail(t, at);
		return;
	}
	while (t->text.n + text.n >= bytes_per_tail(t->all))
		drop_oldest(t, (t->n + 1) / 2);
	MEM_GROW(t->v, t->n, t->cap, 64);
	buf_bytes(&t->text, text);
	buf_u8(&t->text, ',');
	t->v[t->n++] = (struct record){ at, t->text.n, bytes };
	t->upto = at;
}

void op_stream_tail_end(struct op_stream_tail *t, struct op_stream_at upto)
{
	if (t != NULL && op_stream_is_before(t->upto, upto))
		t->upto = upto;
}
