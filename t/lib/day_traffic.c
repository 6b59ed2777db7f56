#include "day_traffic.h"

#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/prng.h"

#define HOUR_S 3600.0
#define MEAN_HEAT 0.44 /* of a node over the day, without hot spots */
#define TABLE_PARTITIONS_MAX 500
#define SPOTS_A_NODE 0.5 /* in a day */
#define ITEM_HEAT_MAX 0.25

double day_traffic_uniform(uint64_t *dice, double low, double high)
{
	return low + (high - low) * ((double)(prng_roll(dice) >> 11) + 0.5) / 0x1p53;
}

/* Box and Muller, 1958. */
double day_traffic_normal(uint64_t *dice)
{
	double radius = sqrt(-2 * log(day_traffic_uniform(dice, 0, 1)));

	return radius * cos(day_traffic_uniform(dice, 0, 2 * M_PI));
}

static double log_uniform(uint64_t *dice, double low, double high)
{
	return exp(day_traffic_uniform(dice, log(low), log(high)));
}

/* Returns the heat of all its replicas. */
static double add_table(struct day_traffic *t, size_t partitions)
{
	struct day_table table = { 0 };
	double intensity = exp(day_traffic_normal(&t->dice)), sum = 0;

	table.peak_s = (15 + 4 * day_traffic_normal(&t->dice)) * HOUR_S;
	table.swing = day_traffic_uniform(&t->dice, 0.3, 0.85);
	table.follower = (float)log_uniform(&t->dice, 0.05, 0.8);
	for (size_t i = 0; i < partitions; i++) {
		float base = (float)(intensity * exp(day_traffic_normal(&t->dice)));

		t->demand[t->npartitions++] = (struct day_demand){ .base = base, .table = (uint32_t)t->ntables };
		sum += base * (1 + 2 * table.follower);
	}
	MEM_PUSH(t->table, t->ntables, table);
	return sum;
}

static void add_spot(struct day_traffic *t)
{
	struct day_spot s = { .one_item = prng_below(&t->dice, 10) == 0 };
	double lasts_s = log_uniform(&t->dice, 180, 4 * HOUR_S);

	s.from_s = day_traffic_uniform(&t->dice, 0, DAY_S);
	s.until_s = s.from_s + lasts_s;
	s.ramp_s = prng_below(&t->dice, 3) == 0 ? lasts_s / 2 : 0;
	s.heat = log_uniform(&t->dice, 0.1, s.one_item ? ITEM_HEAT_MAX : 3);
	MEM_PUSH(t->spot, t->nspots, s);
}

void day_traffic_init(struct day_traffic *t, size_t nodes, size_t partitions, uint64_t seed)
{
	double sum = 0;

	*t = (struct day_traffic){ .first_partitions = partitions, .dice = prng_seed(seed) };
	t->demand = mem_new(partitions * sizeof *t->demand);
	while (t->npartitions < partitions) {
		double size = log_uniform(&t->dice, 4, fmin(TABLE_PARTITIONS_MAX, 4 + (double)partitions / 10));

		sum += add_table(t, (size_t)fmin(size, (double)(partitions - t->npartitions)));
	}
	for (size_t i = 0; i < partitions; i++)
		t->demand[i].base *= (float)(MEAN_HEAT * (double)nodes / sum);
	MEM_PUSH(t->spot, t->nspots, (struct day_spot){ .begun = true });
	while ((double)t->nspots <= SPOTS_A_NODE * (double)nodes)
		add_spot(t);
}

void day_traffic_fini(struct day_traffic *t)
{
	free(t->table);
	free(t->spot);
	free(t->demand);
}

/* The clock of the traffic stands still in the steady time. */
static double traffic_time(double now_s)
{
	return now_s - fmin(fmax(now_s - DAY_STEADY_FROM_S, 0), DAY_STEADY_UNTIL_S - DAY_STEADY_FROM_S);
}

/* A hot spot that meets another one on its partition replaces it. */
static void begin_spot(struct day_traffic *t, struct day_spot *s)
{
	struct day_demand *d = &t->demand[prng_below(&t->dice, t->first_partitions)];

	d->spot = (uint32_t)(s - t->spot);
	d->share = 1;
	s->begun = true;
}

void day_traffic_advance(struct day_traffic *t, double now_s)
{
	double at_s = traffic_time(now_s);

	for (struct day_table *table = t->table; table < t->table + t->ntables; table++)
		table->level = (float)(1 + table->swing * cos(2 * M_PI * (at_s - table->peak_s) / DAY_S));
	for (struct day_spot *s = t->spot; s < t->spot + t->nspots; s++) {
		double age_s = at_s - s->from_s;

		s->level = 0;
		if (age_s < 0 || at_s >= s->until_s)
			continue;
		if (!s->begun)
			begin_spot(t, s);
		s->level = (float)(age_s < s->ramp_s ? s->heat * age_s / s->ramp_s : s->heat);
	}
}

static bool is_on_one_item(const struct day_traffic *t, const struct day_demand *d)
{
	return t->spot[d->spot].one_item;
}

/* As on a node, a split must leave at most three quarters on one side. */
bool day_traffic_divides(const struct day_traffic *t, size_t partition)
{
	const struct day_demand *d = &t->demand[partition];

	return !is_on_one_item(t, d) || d->share * t->spot[d->spot].level < day_traffic_heat(t, partition) * 3 / 4;
}

void day_traffic_split(struct day_traffic *t, size_t partition)
{
	struct day_demand *d = &t->demand[partition], child;

	d->base /= 2;
	if (!is_on_one_item(t, d))
		d->share /= 2;
	child = *d;
	if (is_on_one_item(t, d))
		child.share = 0;
	MEM_PUSH(t->demand, t->npartitions, child);
}
