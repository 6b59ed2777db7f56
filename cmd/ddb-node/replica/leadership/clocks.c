#include "replica/leadership/clocks.h"

#include <stddef.h>

#define ROUND_US 1000000u
#define ROUND_ALONE_US 100000u          /* while no other clock is known */
#define QUICK_US 20000u                 /* a round trip this short is assumed to be symmetric */
#define STEP_US 1000000                 /* a larger change of our offset means that our clock was set */
#define MISSED_MAX 5u                   /* rounds after which a silent peer does not count any more, */
#define MISSED_ALL_MAX 30u              /* or if all are silent: then it is probably this node that is cut off */
#define WALL_US_MAX ((uint64_t)1 << 60) /* so that differences of offsets fit their type */

static uint64_t apart(int64_t a, int64_t b)
{
	return a > b ? (uint64_t)(a - b) : (uint64_t)(b - a);
}

/* c->n if the source is unknown. */
static unsigned index_of(const struct clocks *c, uint32_t source)
{
	unsigned i = 0;

	while (i < c->n && c->peer[i].source != source)
		i++;
	return i;
}

/* The index for a new peer; CLOCKS_PEERS_MAX: it does not count. */
static unsigned free_index(const struct clocks *c, uint32_t source)
{
	unsigned highest = 0;

	if (c->n < CLOCKS_PEERS_MAX)
		return c->n;
	for (unsigned i = 1; i < c->n; i++)
		if (c->peer[i].source > c->peer[highest].source)
			highest = i;
	return source < c->peer[highest].source ? highest : CLOCKS_PEERS_MAX;
}

/* --- the majority ------------------------------------------------------------------------------------------------- */

/*
 * Put our offset, and those of the peers whose last answer is to a question asked at `since` or later, into v in
 * ascending order.  Returns how many.
 */
static unsigned sorted_offsets(const struct clocks *c, uint64_t since, int64_t v[CLOCKS_PEERS_MAX + 1])
{
	unsigned n = 1;

	v[0] = c->own;
	for (unsigned i = 0; i < c->n; i++) {
		unsigned at = n;

		if (c->peer[i].asked < since)
			continue;
		for (n++; at > 0 && v[at - 1] > c->peer[i].offset; at--)
			v[at] = v[at - 1];
		v[at] = c->peer[i].offset;
	}
	return n;
}

/*
 * Without a majority the earliest clock is the safe one: timestamps cannot be taken back, nor can the deletion of an
 * item.
 */
static enum msg_clock_verdict vote(const struct clocks *c, uint64_t since, int64_t *agreed)
{
	int64_t v[CLOCKS_PEERS_MAX + 1];
	unsigned n = sorted_offsets(c, since, v), near = 0;
	int64_t median = v[(n - 1) / 2];

	for (unsigned i = 0; i < n; i++)
		near += apart(v[i], median) <= CLOCKS_FAR_US;
	*agreed = 2 * near > n ? median : v[0];
	if (2 * near <= n)
		return MSG_CLOCK_NO_MAJORITY;
	return apart(c->own, median) > CLOCKS_FAR_US ? MSG_CLOCK_FAR : MSG_CLOCK_GOOD;
}

static void update_verdict(struct clocks *c, uint64_t now, uint64_t wall)
{
	int64_t own = (int64_t)(wall - now), unused;
	enum msg_clock_verdict state;

	if (apart(own, c->own) > STEP_US)
		c->ask_at = now; /* perhaps all clocks were set */
	c->own = own;
	state = vote(c, 0, &c->agreed);
	if (state != c->latest) {
		c->latest = state;
		c->since = now;
	}
	/* Leave GOOD only on the evidence of recent answers: the clocks of silent peers may have been set, too. */
	if (state != c->state && now >= c->since + CLOCKS_SETTLE_US &&
	    (state == MSG_CLOCK_GOOD || vote(c, c->since, &unused) != MSG_CLOCK_GOOD))
		c->state = state;
}

/* --- questions and answers ---------------------------------------------------------------------------------------- */

static void forget_silent(struct clocks *c)
{
	unsigned missed_max = c->alone ? MISSED_MAX : MISSED_ALL_MAX;

	for (unsigned i = 0; i < c->n; i++)
		if (c->peer[i].missed == 0)
			missed_max = MISSED_MAX;
	for (unsigned i = c->n; i > 0; i--)
		if (++c->peer[i - 1].missed > missed_max)
			c->peer[i - 1] = c->peer[--c->n];
}

bool clocks_tick(struct clocks *c, uint64_t now, uint64_t wall)
{
	update_verdict(c, now, wall);
	if (now < c->ask_at)
		return false;
	forget_silent(c);
	update_verdict(c, now, wall);
	c->ask_at = now + (c->n > 0 ? ROUND_US : ROUND_ALONE_US);
	return true;
}

/*
 * The peer read its clock between question and answer, so its offset lies between low and high.  A slow answer moves
 * the estimate only as far as needed to get into that range.
 */
static int64_t estimate(int64_t believed, int64_t low, int64_t high)
{
	if (believed >= low && believed <= high)
		return believed;
	if (apart(low, high) <= QUICK_US)
		return low + (high - low) / 2;
	return believed < low ? low : high;
}

void clocks_told(struct clocks *c, uint32_t source, uint32_t replica, uint64_t asked, uint64_t told, uint64_t now,
                 uint64_t wall)
{
	unsigned at = index_of(c, source);
	int64_t believed = at < c->n ? c->peer[at].offset : (int64_t)(wall - now);

	if (source == 0 || asked > now || told > WALL_US_MAX || (at < c->n && asked < c->peer[at].asked))
		return;
	if (at == c->n)
		at = free_index(c, source);
	if (at == CLOCKS_PEERS_MAX)
		return;
	c->n += at == c->n;
	c->peer[at] = (struct clocks_peer){ source, replica,
		                            estimate(believed, (int64_t)(told - now), (int64_t)(told - asked)), asked,
		                            0 };
	update_verdict(c, now, wall);
}

/* --- what is known ------------------------------------------------------------------------------------------------ */

bool clocks_wants(const struct clocks *c, uint32_t source)
{
	return index_of(c, source) == c->n && free_index(c, source) < CLOCKS_PEERS_MAX;
}

bool clocks_trusts(const struct clocks *c, uint32_t source)
{
	unsigned at = index_of(c, source);

	return at < c->n ? apart(c->peer[at].offset, c->agreed) <= CLOCKS_FAR_US : !clocks_wants(c, source);
}

int64_t clocks_ahead_us(const struct clocks *c)
{
	return c->own - c->agreed;
}

uint64_t clocks_spread_us(const struct clocks *c)
{
	int64_t v[CLOCKS_PEERS_MAX + 1];
	unsigned n = sorted_offsets(c, 0, v);

	return apart(v[0], v[n - 1]);
}
