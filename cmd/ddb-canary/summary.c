#include "summary.h"

#include <string.h>

#include "tally.h"

uint64_t summary_day_begin(const struct summary *p, size_t i)
{
	return p->today - (SUMMARY_DAYS - 1 - i) * AVAILABILITY_DAY_SECONDS;
}

uint64_t summary_slot_begin(const struct summary *p, size_t i)
{
	return p->newest - (SUMMARY_SLOTS - 1 - i) * AVAILABILITY_SECONDS;
}

double summary_percent(const struct summary_sum *s)
{
	uint64_t bad = s->failed + s->wrong;

	return s->sent > bad ? 100.0 * (double)(s->sent - bad) / (double)s->sent : 0;
}

static void add_sum(struct summary_sum *s, const struct availability *a)
{
	s->sent += a->sent - (a->refused < a->sent ? a->refused : a->sent);
	s->failed += a->failed;
	s->wrong += a->wrong;
}

static void add_slot(struct summary_slot *s, const struct availability *a)
{
	static const enum tally_op ops[SUMMARY_OPS] = { [SUMMARY_PUT] = TALLY_PUT, [SUMMARY_GET] = TALLY_GET };

	add_sum(&s->sum, a);
	for (int op = 0; op < SUMMARY_OPS; op++) {
		if (strcmp(a->op, tally_names[ops[op]]) != 0)
			continue;
		s->p50_us[op] = a->p50_us > s->p50_us[op] ? a->p50_us : s->p50_us[op];
		s->p99_us[op] = a->p99_us > s->p99_us[op] ? a->p99_us : s->p99_us[op];
	}
}

/* The index of a time before the first day or slot wraps around, so it is ignored like one after the last. */
void summary_add(void *summary, const struct availability *a)
{
	struct summary *p = summary;
	uint64_t day = (a->begin - summary_day_begin(p, 0)) / AVAILABILITY_DAY_SECONDS;
	uint64_t slot = (a->begin - summary_slot_begin(p, 0)) / AVAILABILITY_SECONDS;

	if (day < SUMMARY_DAYS)
		add_sum(&p->day[day], a);
	if (slot < SUMMARY_SLOTS)
		add_slot(&p->slot[slot], a);
}

void summary_read(struct summary *p, const char *home, uint64_t now)
{
	uint64_t today = now - now % AVAILABILITY_DAY_SECONDS;
	size_t first = today == p->today ? SUMMARY_DAYS - 2 : 0;

	p->today = today;
	p->newest = now - now % AVAILABILITY_SECONDS;
	memset(p->slot, 0, sizeof p->slot);
	memset(p->day + first, 0, (SUMMARY_DAYS - first) * sizeof *p->day);
	for (size_t i = first; i < SUMMARY_DAYS; i++)
		availability_read(home, summary_day_begin(p, i), summary_add, p);
}
