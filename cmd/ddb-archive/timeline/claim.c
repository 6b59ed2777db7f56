#include "timeline/claim.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define VERSION 1

/* clang-format off */
#define CLAIM_NUMBERS(X, c) X((c)->fork.end) X((c)->fork.series) X((c)->fork.serial) X((c)->reviewed_ms)
#define SERIES_NUMBERS(X, s) \
	X((s).last.series) X((s).last.serial) X((s).last.value) X((s).last.interval_ms) X((s).prior_value) \
	X((s).time) X((s).prior_time) X((s).epoch) X((s).first) X((s).erase_ms)
#define PUT(number) buf_u64(out, number);
#define GET(number) (number) = cur_u64(&in);
/* clang-format on */

void claim_put(struct buf *out, const struct claim *c)
{
	buf_u8(out, VERSION);
	buf_lenbytes(out, bytes_str(c->cluster));
	buf_lenbytes(out, bytes_str(c->timeline));
	buf_lenbytes(out, bytes_str(c->fork.parent));
	CLAIM_NUMBERS(PUT, c)
	for (size_t i = 0; i < c->n; i++) {
		SERIES_NUMBERS(PUT, c->series[i])
	}
}

static bool get_id(struct cur *in, char id[CLAIM_ID_DIGITS + 1], bool optional)
{
	struct bytes text = cur_lenbytes(in);

	if (text.n != CLAIM_ID_DIGITS)
		return optional && text.n == 0;
	memcpy(id, text.p, text.n);
	return strspn(id, "0123456789abcdef") == CLAIM_ID_DIGITS;
}

static bool decode(struct bytes raw, struct claim *c)
{
	struct cur in = cur_of(raw);
	bool good = cur_u8(&in) == VERSION && get_id(&in, c->cluster, false) && get_id(&in, c->timeline, false) &&
	            get_id(&in, c->fork.parent, true);

	CLAIM_NUMBERS(GET, c)
	for (; good && !in.bad && !cur_done(&in) && c->n < CLAIM_SERIES_MAX; c->n++) {
		SERIES_NUMBERS(GET, c->series[c->n])
		good = c->series[c->n].last.series != 0;
	}
	return good && !in.bad && cur_done(&in);
}

bool claim_get(struct bytes raw, const char *cluster, struct claim *out)
{
	*out = (struct claim){ .n = 0 };
	if (raw.n > 0 && !decode(raw, out))
		return false;
	if (strcmp(out->cluster, cluster) != 0) {
		*out = (struct claim){ .n = 0 };
		snprintf(out->cluster, sizeof out->cluster, "%s", cluster);
		snprintf(out->timeline, sizeof out->timeline, "%s", cluster);
	}
	return true;
}

const struct claim_series *claim_find(const struct claim *c, uint64_t series)
{
	for (size_t i = 0; i < c->n; i++)
		if (c->series[i].last.series == series)
			return &c->series[i];
	return NULL;
}

/* A cluster never draws beyond a serial number that a rival has won.  So a much older heartbeat is its own. */
bool claim_owns(const struct claim *c, const struct heartbeat *newest)
{
	const struct claim_series *s = claim_find(c, newest->series);

	if (newest->serial == 0)
		return true;
	if (s == NULL || newest->serial > s->last.serial)
		return false;
	if (newest->serial == s->last.serial)
		return newest->value == s->last.value;
	return newest->serial + 1 < s->last.serial || newest->value == s->prior_value;
}

bool claim_has_reached(const struct claim *c, uint64_t serial)
{
	for (size_t i = 0; i < c->n; i++)
		if (c->series[i].last.serial >= serial)
			return true;
	return false;
}

static void put_first(struct claim *c, size_t replaced, const struct claim_series *s)
{
	memmove(&c->series[1], &c->series[0], replaced * sizeof *s);
	c->series[0] = *s;
}

/* The series that was used least recently among those that have only their first heartbeat; c->n if there is none. */
static size_t oldest_unused(const struct claim *c)
{
	for (size_t i = c->n; i-- > 0;)
		if (c->series[i].last.serial == 1)
			return i;
	return c->n;
}

/*
 * Two hosts that see different directories may begin at the same time.  Each needs a series of its own, or a host would
 * not notice later that its directory was replaced by the other.  So an unused series is taken again only when the
 * claim is full, as it becomes after many attempts on a repository that cannot be written.  Its heartbeat stays the
 * same, because it may have been stored after all.
 */
uint64_t claim_begin(struct claim *c, const struct claim_now *now, bool is_empty)
{
	struct claim_series s = { .last = { now->random, 1, now->random, now->interval_ms, "" },
		                  .time = now->time,
		                  .epoch = now->epoch,
		                  .first = 1,
		                  .erase_ms = is_empty ? 0 : CLAIM_NOT_YET };
	size_t i = oldest_unused(c);

	if (c->n < CLAIM_SERIES_MAX)
		i = c->n++;
	else if (i < c->n)
		s.last = c->series[i].last;
	else
		i--;
	put_first(c, i, &s);
	return s.last.series;
}

void claim_advance(struct claim *c, uint64_t series, const struct claim_now *now)
{
	const struct claim_series *old = claim_find(c, series);
	struct claim_series s;
	uint64_t interval_ms;

	assert(old != NULL);
	interval_ms = MAX(old->last.interval_ms, now->interval_ms); /* a rival has the one from before the start */
	s = *old;
	s.last = (struct heartbeat){ series, old->last.serial + 1, now->random, now->interval_ms, "" };
	s.prior_value = old->last.value;
	s.prior_time = old->time;
	s.time = now->time;
	if (s.epoch != now->epoch) {
		s.epoch = now->epoch;
		s.first = s.last.serial;
		s.erase_ms = CLAIM_NOT_YET;
		s.last.interval_ms = interval_ms;
	} else if (s.erase_ms == CLAIM_NOT_YET) { /* only now can a rival see a heartbeat of this epoch */
		s.erase_ms = now->ms + claim_silence_ms(interval_ms);
	}
	put_first(c, (size_t)(old - c->series), &s);
}

void claim_note_stored(struct claim *c, const struct heartbeat *stored)
{
	for (size_t i = 0; i < c->n; i++)
		if (heartbeat_equals(&c->series[i].last, stored))
			c->series[i].prior_time = c->series[i].time;
}

void claim_fork(struct claim *c, const char *timeline, const struct heartbeat *foreign, uint64_t epoch)
{
	const struct claim_series *s = NULL;

	if (foreign != NULL && c->n > 0)
		s = foreign->series != 0 ? claim_find(c, foreign->series) : &c->series[0];
	c->fork = (struct claim_fork){ .end = s != NULL ? s->prior_time : 0 };
	if (s != NULL && (s->epoch != epoch || s->first == s->last.serial)) {
		c->fork.series = s->last.series;
		c->fork.serial = s->last.serial - 1;
	}
	memcpy(c->fork.parent, c->timeline, sizeof c->timeline);
	snprintf(c->timeline, sizeof c->timeline, "%s", timeline);
	c->reviewed_ms = 0;
	c->n = 0;
}

bool claim_is_original(const struct claim *c, const struct claim_fork *rival)
{
	const struct claim_series *s = claim_find(c, rival->series);

	return s != NULL && s->first <= rival->serial;
}
