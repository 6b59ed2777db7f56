/* held: which keys may be locked, and who is to be asked about. */
#include "cmd/ddb-node/replica/rows/lock_table.h"

#include <stdlib.h>

#include "check.h"

#define A BYTES_LIT("aaaaaaaaaaaaaaaa")
#define B BYTES_LIT("bbbbbbbbbbbbbbbb")

static struct lock_table_key *due(struct lock_table *h, uint64_t now)
{
	return lock_table_due(h, now, 100, 10);
}

static bool is(const struct lock_table_key *k, const char *key, struct bytes txid)
{
	return k != NULL && bytes_is((struct bytes){ k->key, k->n }, key) && memcmp(k->txid, txid.p, TX_LOCK_TXID_N) == 0;
}

TEST(a_key_is_held_until_what_frees_it_is_chosen)
{
	struct lock_table h;

	lock_table_init(&h);
	CHECK(!lock_table_has(&h, BYTES_LIT("k")) && lock_table_count(&h) == 0);
	lock_table_release(&h, BYTES_LIT("k"), 3);                /* never was */
	lock_table_add(&h, BYTES_LIT("k"), A, 1);
	lock_table_add(&h, BYTES_LIT("k2"), A, 1);
	lock_table_release(&h, BYTES_LIT("k"), 5);
	CHECK(lock_table_has(&h, BYTES_LIT("k")));
	lock_table_chosen(&h, 4);
	CHECK(lock_table_has(&h, BYTES_LIT("k")));
	lock_table_chosen(&h, 5);
	CHECK(!lock_table_has(&h, BYTES_LIT("k")) && lock_table_has(&h, BYTES_LIT("k2")) && lock_table_count(&h) == 1);
	lock_table_fini(&h);
}

TEST(what_frees_it_may_never_be)
{
	struct lock_table h;

	lock_table_init(&h);
	lock_table_add(&h, BYTES_LIT("k"), A, 1);
	lock_table_release(&h, BYTES_LIT("k"), 5);
	CHECK(due(&h, 1000) == NULL);
	lock_table_retract(&h, 7);
	lock_table_chosen(&h, 5);
	CHECK(lock_table_has(&h, BYTES_LIT("k")));
	CHECK(due(&h, 106) == NULL && is(due(&h, 107), "k", A));
	lock_table_fini(&h);
}

TEST(another_lock_begins_anew)
{
	struct lock_table h;

	lock_table_init(&h);
	lock_table_add(&h, BYTES_LIT("k"), A, 1);
	lock_table_add(&h, BYTES_LIT("k"), A, 50);             /* the same, seen again */
	CHECK(is(due(&h, 101), "k", A));
	lock_table_release(&h, BYTES_LIT("k"), 5);
	lock_table_add(&h, BYTES_LIT("k"), B, 60);
	lock_table_chosen(&h, 9);
	CHECK(lock_table_count(&h) == 1 && due(&h, 159) == NULL && is(due(&h, 160), "k", B));
	lock_table_ask(&h, due(&h, 160), B, 160);
	lock_table_add(&h, BYTES_LIT("k"), A, 165);            /* while it was asked about */
	CHECK(due(&h, 264) == NULL && is(due(&h, 265), "k", A));
	lock_table_fini(&h);
}

TEST(the_oldest_are_asked_about_first_and_then_again)
{
	struct lock_table h;

	lock_table_init(&h);
	lock_table_add(&h, BYTES_LIT("x"), A, 1);
	lock_table_add(&h, BYTES_LIT("y"), A, 2);
	CHECK(due(&h, 100) == NULL);
	CHECK(is(due(&h, 150), "x", A));
	lock_table_ask(&h, due(&h, 150), B, 150);              /* as its row says */
	CHECK(is(due(&h, 150), "y", A));
	lock_table_ask(&h, due(&h, 150), A, 155);
	CHECK(due(&h, 159) == NULL && is(due(&h, 160), "x", B));
	lock_table_ask(&h, due(&h, 160), B, 160);
	CHECK(due(&h, 164) == NULL && is(due(&h, 165), "y", A));
	lock_table_free(&h, due(&h, 165));
	CHECK(!lock_table_has(&h, BYTES_LIT("y")) && is(due(&h, 170), "x", B));
	lock_table_fini(&h);
}

CHECK_MAIN(X(a_key_is_held_until_what_frees_it_is_chosen)
X(what_frees_it_may_never_be)
X(another_lock_begins_anew)
X(the_oldest_are_asked_about_first_and_then_again))
