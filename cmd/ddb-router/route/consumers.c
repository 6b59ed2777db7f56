#include "route/consumers.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/namespace.h"
#include "proto/msg.h"

struct consumer_counts {
	uint64_t requests, half_units, scanned, returned;
};

struct consumer {
	uint64_t period; /* of `now` */
	struct consumer_counts now, before;
	const char *op, *prefix;
	char caller[CONSUMERS_CALLER_MAX + 1], table[NAMESPACE_NAME_MAX + 1];
};

struct consumers {
	uint64_t started_ms;
	uint64_t hash[CONSUMERS_SETS][CONSUMERS_WAYS]; /* 0: unused.  Two keys with the same hash count as one */
	struct consumer consumer[CONSUMERS_SETS][CONSUMERS_WAYS];
};

struct consumers *consumers_new(uint64_t now_ms)
{
	struct consumers *f = mem_new(sizeof *f);

	f->started_ms = now_ms;
	return f;
}

void consumers_free(struct consumers *f)
{
	free(f);
}

static uint64_t mix_word(uint64_t hash, uint64_t word)
{
	hash = (hash ^ word) * 0x9e3779b97f4a7c15u; /* 2^64 divided by the golden ratio */
	return hash ^ hash >> 32;
}

static uint64_t hash_consumer(const struct consumers_key *k)
{
	uint64_t hash = mix_word(mix_word(mix_word(0, k->table), (uintptr_t)k->op), (uintptr_t)k->prefix);
	size_t n = k->caller.n < CONSUMERS_CALLER_MAX ? k->caller.n : CONSUMERS_CALLER_MAX, i = 0;

	for (; i + 8 <= n; i += 8)
		hash = mix_word(hash, load_u64(k->caller.p + i));
	for (; i < n; i++)
		hash = mix_word(hash, k->caller.p[i]);
	return hash | (uint64_t)1 << 63;
}

static struct consumer *age_consumer(struct consumer *x, uint64_t now_ms)
{
	uint64_t period = now_ms / CONSUMERS_PERIOD_MS;

	if (period > x->period) {
		x->before = period == x->period + 1 ? x->now : (struct consumer_counts){ 0 };
		x->now = (struct consumer_counts){ 0 };
		x->period = period;
	}
	return x;
}

static uint64_t consumer_weight(const struct consumer *x)
{
	return x->now.requests + x->now.half_units + x->before.requests + x->before.half_units;
}

/* `to` is zeroed.  With --any-key a client chooses the bytes of its name. */
static void copy_printable(char *to, size_t size, struct bytes from)
{
	for (size_t i = 0; i < from.n && i + 1 < size; i++)
		to[i] = from.p[i] > ' ' && from.p[i] <= '~' ? (char)from.p[i] : '?';
}

static struct consumer_counts *consumer_counts_of(struct consumers *f, const struct consumers_key *k, uint64_t now_ms)
{
	uint64_t hash = hash_consumer(k), *hashes = f->hash[hash % CONSUMERS_SETS];
	struct consumer *set = f->consumer[hash % CONSUMERS_SETS], *lightest = set;

	for (size_t i = 0; i < CONSUMERS_WAYS; i++)
		if (hashes[i] == hash)
			return &age_consumer(&set[i], now_ms)->now;
	for (struct consumer *x = set; x < set + CONSUMERS_WAYS; x++) {
		age_consumer(x, now_ms);
		if (consumer_weight(x) < consumer_weight(lightest))
			lightest = x;
	}
	hashes[lightest - set] = hash;
	*lightest = (struct consumer){ .period = now_ms / CONSUMERS_PERIOD_MS, .op = k->op, .prefix = k->prefix };
	copy_printable(lightest->caller, sizeof lightest->caller, k->caller);
	copy_printable(lightest->table, sizeof lightest->table, k->table_name);
	return &lightest->now;
}

void consumers_requested(struct consumers *f, const struct consumers_key *k, uint64_t now_ms)
{
	consumer_counts_of(f, k, now_ms)->requests++;
}

void consumers_consumed(struct consumers *f, const struct consumers_key *k, const struct traffic_cost *cost,
                        uint64_t now_ms)
{
	struct consumer_counts *n = consumer_counts_of(f, k, now_ms);

	n->half_units += cost->half_units;
	n->scanned += cost->scanned;
	n->returned += cost->returned;
}

static void print_consumer(const struct consumer *x, uint64_t window_ms, struct buf *list)
{
	char *caller = mem_fmt("%s%s", x->prefix, x->caller);
	struct msg_process_consumer m = { .caller = bytes_str(caller),
		                          .op = bytes_str(x->op),
		                          .table = bytes_str(x->table),
		                          .requests = (x->now.requests + x->before.requests) * 1000000 / window_ms,
		                          .units = (x->now.half_units + x->before.half_units) * 500000 / window_ms,
		                          .scanned = (x->now.scanned + x->before.scanned) * 1000000 / window_ms,
		                          .returned = (x->now.returned + x->before.returned) * 1000000 / window_ms };

	MSG_LIST_PUT(list, process_consumer, &m, MSG_VERSION);
	free(caller);
}

void consumers_print(struct consumers *f, uint64_t now_ms, struct buf *list)
{
	uint64_t window_ms = CONSUMERS_PERIOD_MS + now_ms % CONSUMERS_PERIOD_MS, age_ms = now_ms - f->started_ms + 1;

	for (size_t set = 0; set < CONSUMERS_SETS; set++)
		for (size_t i = 0; i < CONSUMERS_WAYS; i++)
			if (f->hash[set][i] != 0 && consumer_weight(age_consumer(&f->consumer[set][i], now_ms)) > 0)
				print_consumer(&f->consumer[set][i], age_ms < window_ms ? age_ms : window_ms, list);
}
