#include "bench_hot.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/opt.h"
#include "bench_plan.h"
#include "data/key.h"

bool bench_hot_parse(struct bench_hot *h, const char *text)
{
	char *copy = mem_str(text), *rest = copy;
	const char *from_text = strsep(&rest, "-"), *to_text = strsep(&rest, ":");
	uint64_t from, to, share = 100;
	bool ok = to_text != NULL && opt_u64(from_text, &from) && opt_u64(to_text, &to) &&
	          (rest == NULL || opt_u64(rest, &share)) && from < to && to <= 100 && share >= 1 && share <= 100;

	if (ok)
		*h = (struct bench_hot){ .from = (unsigned)from, .to = (unsigned)to, .share = (unsigned)share };
	free(copy);
	return ok;
}

/* Where key lies in the key space: 0..99. */
static unsigned percent_of(struct key_hasher *hasher, uint64_t key)
{
	char name[BENCH_PLAN_KEY_BYTES];
	uint8_t hash[KEY_HASH_N];

	bench_plan_key(key, name);
	key_hash(hasher, &(struct value){ .tag = ITEM_S, .body = { (const uint8_t *)name, sizeof name } }, 1, hash);
	return (unsigned)((load_be64(hash) >> 8) * 100 >> 56);
}

void bench_hot_find(struct bench_hot *h, uint64_t items)
{
	struct key_hasher *hasher = key_hasher_new();

	if (items > BENCH_HOT_ITEMS_MAX)
		items = BENCH_HOT_ITEMS_MAX;
	h->keys = mem_new(items * sizeof *h->keys);
	for (uint64_t key = 0; key < items; key++) {
		unsigned at = percent_of(hasher, key);

		if (at >= h->from && at < h->to)
			h->keys[h->n++] = key;
	}
	key_hasher_free(hasher);
}

void bench_hot_fini(struct bench_hot *h)
{
	free(h->keys);
}
