/* holes: against a bitmap of the keys of one byte. */
#include "cmd/ddb-node/store/holes.h"

#include "check.h"

#define KEYS 6u

static const uint8_t key[KEYS + 1] = { 0, 1, 2, 3, 4, 5, 6 };

static struct hole range_of(unsigned from, unsigned until)
{
	return (struct hole){ { key + from, from > 0 }, { key + until, until < KEYS } };
}

static unsigned bits_of(unsigned from, unsigned until)
{
	return (1u << until) - (1u << from);
}

static struct holes *set_of(unsigned bits)
{
	struct holes *h = NULL;

	for (unsigned i = 0; i < KEYS; i++)
		if (bits >> i & 1)
			holes_add(&h, range_of(i, i + 1));
	return h;
}

static void check_and_drop(struct holes *h, unsigned bits)
{
	for (unsigned i = 0; i < KEYS; i++)
		CHECK_INT(holes_have(h, (struct bytes){ key + i, 1 }), bits >> i & 1);
	CHECK_INT(h != NULL ? h->n : 0, __builtin_popcount(bits & ~(bits << 1)));
	CHECK((h == NULL) == (bits == 0));
	holes_drop(h);
}

static void check_range(unsigned bits, unsigned from, unsigned until)
{
	struct holes *h = set_of(bits), *more = holes_hold(h), *less = holes_hold(h);
	struct hole range = range_of(from, until);
	bool meets = (bits & bits_of(from, until)) != 0;

	CHECK((holes_ahead(h, range.from, range.until, false) != NULL) == meets);
	CHECK((holes_ahead(h, (struct bytes){ key + until - 1, 1 }, range.from, true) != NULL) == meets);
	holes_add(&more, range);
	holes_remove(&less, range);
	check_and_drop(more, bits | bits_of(from, until));
	check_and_drop(less, bits & ~bits_of(from, until));
	check_and_drop(h, bits);
}

TEST(every_range_is_added_to_removed_from_and_sought_in_every_set)
{
	for (unsigned bits = 0; bits < 1u << KEYS; bits++)
		for (unsigned from = 0; from < KEYS; from++)
			for (unsigned until = from + 1; until <= KEYS; until++)
				check_range(bits, from, until);
}

CHECK_MAIN(X(every_range_is_added_to_removed_from_and_sought_in_every_set))
