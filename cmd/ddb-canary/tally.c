#include "tally.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define BURN_RATE 14.4

const char *const tally_names[TALLY_OPS] = { "put", "get", "condition", "eventual", "query", "transact" };

static uint64_t quantile(const struct tally_cell *c, unsigned percent)
{
	return c->answers == 0 ? 0 : c->us[(c->answers - 1) * percent / 100];
}

static void emit_line(const struct tally *t, enum tally_op op, struct tally_cell *c,
                      void (*each)(void *arg, const struct availability *a), void *arg)
{
	struct availability a = { .begin = t->begin,
		                  .failed = c->n[TALLY_FAILED],
		                  .wrong = c->n[TALLY_WRONG],
		                  .refused = c->n[TALLY_REFUSED] };

	for (int v = 0; v < TALLY_VERDICTS; v++)
		a.sent += c->n[v];
	if (a.sent == 0)
		return;
	qsort(c->us, c->answers, sizeof c->us[0], mem_order_u32);
	a.p50_us = quantile(c, 50);
	a.p99_us = quantile(c, 99);
	snprintf(a.zone, sizeof a.zone, "%s", t->zone);
	snprintf(a.op, sizeof a.op, "%s", tally_names[op]);
	each(arg, &a);
}

void tally_each(struct tally *t, void (*each)(void *arg, const struct availability *a), void *arg)
{
	for (enum tally_op op = 0; op < TALLY_OPS; op++)
		emit_line(t, op, &t->cell[op], each, arg);
}

static void put_tally_line(void *out, const struct availability *a)
{
	availability_put(out, a);
}

bool tally_roll(struct tally *t, uint64_t now, struct buf *out)
{
	if (now / AVAILABILITY_SECONDS == t->begin / AVAILABILITY_SECONDS)
		return false;
	tally_each(t, put_tally_line, out);
	memset(t->cell, 0, sizeof t->cell);
	t->begin = now - now % AVAILABILITY_SECONDS;
	return true;
}

void tally_add(struct tally *t, uint64_t now, enum tally_op op, enum tally_verdict v, uint64_t us)
{
	struct tally_cell *c = &t->cell[op];
	struct tally_second *s = &t->second[now % TALLY_HOUR_SECONDS];

	c->n[v]++;
	t->total[op][v]++;
	if (v == TALLY_OK && c->answers < AVAILABILITY_SECONDS)
		c->us[c->answers++] = us < UINT32_MAX ? (uint32_t)us : UINT32_MAX;
	if (v == TALLY_OK)
		t->succeeded_at = now;
	if (s->at != now)
		*s = (struct tally_second){ .at = now };
	s->sent++;
	s->failed += v == TALLY_FAILED;
	s->wrong += v == TALLY_WRONG;
}

struct tally_sum tally_last(const struct tally *t, uint64_t now, unsigned seconds)
{
	struct tally_sum sum = { 0 };

	for (const struct tally_second *s = t->second; s < t->second + TALLY_HOUR_SECONDS; s++)
		if (s->at <= now && s->at + seconds > now) {
			sum.sent += s->sent;
			sum.failed += s->failed;
			sum.wrong += s->wrong;
		}
	return sum;
}

static bool burns(const struct tally *t, struct tally_sum s)
{
	return s.failed > 0 && (double)s.failed > BURN_RATE * t->allowed * (double)s.sent;
}

enum tally_state tally_state(const struct tally *t, uint64_t now)
{
	struct tally_sum minutes = tally_last(t, now, AVAILABILITY_SECONDS);

	if (minutes.wrong > 0)
		return TALLY_ERRONEOUS;
	return burns(t, minutes) && burns(t, tally_last(t, now, TALLY_HOUR_SECONDS)) ? TALLY_UNAVAILABLE : TALLY_FINE;
}
