/* store_runs against a model: random batches, snapshots, installations, drops and restarts, while runs are merged all the time. */
#include "cmd/ddb-node/disk/lsm/lsm.h"

#include <stdlib.h>

#include "base/prng.h"
#include "seed.h"
#include "store_bench.h"

#define GROUPS 3
#define KEYS 120
#define STEPS 500
#define SNAPSHOTS 4

/* value 0: absent; locked rows have odd values */
struct model {
	unsigned value[KEYS];
	uint64_t slot;
	bool there;
};

struct held {                                    /* a snapshot, and what must be in it */
	struct store_cursor *cursor;
	struct model is;
};

struct run {
	struct bench b;
	struct model group[GROUPS];
	struct held held[SNAPSHOTS];
	uint64_t dice;
	unsigned last;
};

static uint64_t roll(struct run *r, uint64_t n)
{
	return (prng_roll(&r->dice) >> 16) % n;
}

static const char *key_of(unsigned i)
{
	static char text[16];

	snprintf(text, sizeof text, "k%03u", i);
	return text;
}

static void add(struct store_batch *t, unsigned i, unsigned value)
{
	char text[64];

	snprintf(text, sizeof text, "%u%.*s", value, (int)(value % 40), "........................................");
	if (value == 0)
		put_row(t, key_of(i), NULL);
	else if (value % 2 == 1)
		put_locked(t, key_of(i), text, true);
	else
		put_row(t, key_of(i), text);
}

static void change_some(struct run *r, unsigned g)
{
	struct model *m = &r->group[g];
	struct store_batch *t = batch(g + 1, ++m->slot);
	unsigned step = 1 + (unsigned)roll(r, KEYS);

	for (unsigned i = (unsigned)roll(r, step); i < KEYS; i += step) {
		m->value[i] = roll(r, 4) == 0 ? 0 : 2 + r->last++ + (roll(r, 10) == 0);
		add(t, i, m->value[i]);
	}
	m->there = true;
	t->urgent = roll(r, 2) == 0;
	r->b.applied = 0;
	apply(&r->b, t);
	WAIT(&r->b, r->b.applied == 1);
}

static void install_some(struct run *r, unsigned g)
{
	struct model *m = &r->group[g];
	struct store_batch *t = batch(g + 1, 0);
	struct store_meta meta = { .applied = m->slot += 10 };

	r->b.store.ops->install_begin(r->b.store.ctx, g + 1);
	for (unsigned i = 0; i < KEYS; i++) {
		m->value[i] = roll(r, 2) == 0 ? 0 : 2 + r->last++;
		if (m->value[i] != 0)
			add(t, i, m->value[i]);
	}
	r->b.store.ops->install_rows(r->b.store.ctx, ready(t));
	if (roll(r, 4) == 0)
		change_some(r, (g + 1) % GROUPS);
	r->b.installed = 0;
	r->b.store.ops->install_end(r->b.store.ctx, g + 1, &meta);
	WAIT(&r->b, r->b.installed == 1);
	m->there = true;
}

static void drop(struct run *r, unsigned g)
{
	r->b.store.ops->drop(r->b.store.ctx, g + 1);
	r->group[g] = (struct model){ .slot = r->group[g].slot };
}

/* --- comparing ---------------------------------------------------------------------------------------------------- */

static void compare(struct store *s, const struct model *m, struct store_cursor *c, bool reverse)
{
	struct bytes key, row;
	unsigned wrong = 0;

	for (unsigned k = 0; k < KEYS; k++) {
		unsigned i = reverse ? KEYS - 1 - k : k;

		if (m->value[i] == 0)
			continue;
		if (!s->ops->next(c, &key, &row) || !bytes_is(key, key_of(i)) || strtoul(value_of(row), NULL, 10) != m->value[i]) {
			wrong++;
			break;
		}
	}
	CHECK_INT(wrong, 0);
	CHECK(wrong > 0 || !s->ops->next(c, &key, &row));
	s->ops->close(c);
}

static void count_lock(void *arg, struct bytes key, struct bytes row)
{
	(void)key, (void)row;
	++*(unsigned *)arg;
}

static void check(struct run *r, unsigned g)
{
	struct store *s = &r->b.store;
	const struct model *m = &r->group[g];
	unsigned rows = 0, locked = 0, found = 0, i = (unsigned)roll(r, KEYS);
	const char *got = get(&r->b, g + 1, key_of(i));

	for (unsigned k = 0; k < KEYS; k++) {
		rows += m->value[k] != 0;
		locked += m->value[k] % 2;
	}
	CHECK_INT(*got == '-' ? 0 : strtoul(got, NULL, 10), m->value[i]);
	compare(s, m, s->ops->seek(s->ctx, g + 1, BYTES_NONE, BYTES_NONE, false), false);
	compare(s, m, s->ops->seek(s->ctx, g + 1, BYTES_NONE, BYTES_NONE, true), true);
	CHECK_INT(meta_of(&r->b, g + 1).rows, rows);
	CHECK_INT(meta_of(&r->b, g + 1).applied, m->there ? m->slot : 0);
	s->ops->locks(s->ctx, g + 1, count_lock, &found);
	CHECK_INT(found, locked);
}

static void hold(struct run *r, unsigned g)
{
	struct held *h = &r->held[roll(r, SNAPSHOTS)];
	struct store_meta m;

	if (h->cursor != NULL) {
		compare(&r->b.store, &h->is, r->b.store.ops->look(h->cursor, BYTES_NONE), false);
		compare(&r->b.store, &h->is, h->cursor, false);
		h->cursor = NULL;
		return;
	}
	h->is = r->group[g];
	h->cursor = r->b.store.ops->snapshot(r->b.store.ctx, g + 1, &m);
	CHECK((h->cursor != NULL) == h->is.there);
}

/* Runs of few rows become one, while older runs have more; larger ones are merged into those. */
static void restart(struct run *r)
{
	for (int i = 0; i < SNAPSHOTS; i++)
		if (r->held[i].cursor != NULL)
			compare(&r->b.store, &r->held[i].is, r->held[i].cursor, false);
	memset(r->held, 0, sizeof r->held);
	CHECK(reopen_with(&r->b, &(struct lsm_options){ .flush_bytes = 100u << roll(r, 6), .wake_us = 1000,
	                                                       .large_bytes = 30 + roll(r, 30),
	                                                       .open_max = 3 + (unsigned)roll(r, 20) }));
	if (roll(r, 4) > 0)
		lsm_blob_allow(r->b.s);
	if (roll(r, 3) > 0)
		lsm_sst_allow(r->b.s);
}

/* One of three keys, so that an old one may come back. */
static void change_key(struct run *r)
{
	lsm_set_key(r->b.s, keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ (uint8_t)roll(r, 3) }));
	lsm_reclaim(r->b.s, false);
}

static void play(bool with_keys)
{
	uint64_t seed = seed_get();
	struct run r = { .dice = seed };
	unsigned steps = CHECK_ROUNDS(STEPS);

	start(&r.b);
	restart(&r);
	for (unsigned i = 0; i < steps && check_failures == 0; i++) {
		unsigned g = (unsigned)roll(&r, GROUPS);

		switch (roll(&r, 40)) {
		case 0: install_some(&r, g); break;
		case 1: drop(&r, g); break;
		case 2: restart(&r); break;
		case 3: case 4: case 5: hold(&r, g); break;
		case 6: case 7: case 8: lsm_reclaim(r.b.s, !with_keys); break;
		case 9: with_keys ? change_key(&r) : change_some(&r, g); break;
		default: change_some(&r, g);
		}
		check(&r, g);
	}
	for (unsigned g = 0; g < GROUPS; g++)
		check(&r, g);
	restart(&r);
	stop(&r.b);
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

TEST(a_store_has_what_was_applied_last)
{
	play(false);
}

TEST(a_store_has_it_while_its_key_changes)
{
	play(true);
}

CHECK_MAIN(X(a_store_has_what_was_applied_last) X(a_store_has_it_while_its_key_changes))
