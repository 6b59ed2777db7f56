#include "verify/verify_count.h"

#include "base/exit.h"

struct counting {
	struct verify *c;
	const struct inventory *i;
	const struct inventory_group *g;
	int code; /* DDB_EXIT_BUSY: a prune is merging the segments, and has checked them */
};

static struct inventory_times read_head(struct counting *n, size_t segment)
{
	struct inventory_times t = { .last = 0 };

	if (n->code == 0)
		n->code = inventory_segment_times(n->c->a, n->i, n->g, segment, &t);
	if (segment_is_merged(&t.of))
		n->code = DDB_EXIT_BUSY;
	n->c->objects++;
	return t;
}

/* The first segment s in begin .. end - 1 whose number exceeds number + each * (s - begin); end if there is none. */
static size_t search_number(struct counting *n, size_t begin, size_t end, uint64_t number, uint64_t each)
{
	size_t low = begin, high = end;

	while (low < high && n->code == 0) {
		size_t middle = low + (high - low) / 2;

		if (read_head(n, middle).number > number + each * (middle - begin))
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

int verify_count(struct verify *c, const struct inventory *i, const struct inventory_group *g, size_t begin, size_t end,
                 void (*missing)(void *arg, uint64_t from, uint64_t to), void *arg)
{
	struct counting n = { c, i, g, 0 };
	uint64_t last = begin < end ? read_head(&n, end - 1).number : 0, number;

	number = last > 0 ? read_head(&n, begin).number : 0;
	if (last > 0 && number == 0) {
		begin = search_number(&n, begin, end, 0, 0);
		number = read_head(&n, begin).number;
	}
	while (n.code == 0 && last > number + (end - 1 - begin)) {
		size_t at = search_number(&n, begin, end, number, 1);
		uint64_t from = read_head(&n, at - 1).last + 1;

		begin = at;
		number = read_head(&n, at).number;
		if (n.code == 0)
			missing(arg, from, g->segment[at].first - 1);
	}
	if (n.code != DDB_EXIT_NEGATIVE)
		return n.code == DDB_EXIT_BUSY ? 0 : n.code;
	c->findings++; /* a damaged segment, already logged */
	return 0;
}
