#include "service/heat.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/prng.h"
#include "service/sampler.h"
#include "service/service_impl.h"

/* Work that seems to take longer was interrupted: the process was stopped, or had no processor. */
#define CHARGE_US_MAX 25000u
/* What sockets, the flush and the apply may cost, beyond as much again as was charged. */
#define OVERHEAD_US_MAX 100u   /* for each charge */
#define OVERHEAD_KB_US_MAX 20u /* for each kilobyte that is logged */

/* Shares of a node's time. */
#define COLD 0.00001 /* a replica with less heat and no work is forgotten */
#define TOLD 0.0001  /* one with less is left out of reports */
#define SAMPLED 0.03 /* one whose requests take this much has its keys sampled, until they take half of it */

#define SAMPLES_SPAN_US 4000000u /* the samples cover this time, or more if there are too few requests */
#define SAMPLES_MIN 128          /* for any advice; the standard error of their median is 4 % of the heat */

struct tally {
	uint64_t us, n;
};

struct heat {
	LIST_ENTRY(heat) warm;
	struct group *group;
	/* In the current window. */
	struct tally charged[HEAT_PARTS];
	struct tally keyed; /* the charges that came with keys */
	uint64_t logged;    /* group_logged_bytes at its beginning */
	/* Moving averages. */
	double loop[HEAT_PARTS];     /* shares of the loop's time */
	double log_rate[HEAT_PARTS]; /* bytes logged in a microsecond */
	struct sampler *sampler;     /* owned; NULL: too little heat */
	uint64_t step_us;            /* of work for each sample */
	bool led;                    /* the samples are those of a leader */
};

static struct heat_meter *meter_of(const struct node *n)
{
	return &service_of(n)->meter;
}

static double sum(const double part[HEAT_PARTS])
{
	return part[HEAT_LEADING] + part[HEAT_FOLLOWING] + part[HEAT_READING];
}

void heat_init(struct heat_meter *m)
{
	*m = (struct heat_meter){ .prng = prng_seed(0) };
}

void heat_fini(struct heat_meter *m)
{
	buf_fini(&m->claim.key);
}

void heat_set_stopwatch(struct node *n, struct heat_stopwatch stopwatch)
{
	meter_of(n)->stopwatch = stopwatch;
}

const struct pressure *heat_pressure(const struct node *n)
{
	return &meter_of(n)->pressure;
}

/* --- warm replicas ------------------------------------------------------------------------------------------------ */

static struct heat *heat_of(struct heat_meter *m, struct group *g)
{
	struct service_group *s = service_group(g);

	if (s->heat == NULL) {
		s->heat = mem_new(sizeof *s->heat);
		s->heat->group = g;
		s->heat->logged = group_logged_bytes(g);
		LIST_INSERT_HEAD(&m->warm, s->heat, warm);
	}
	return s->heat;
}

static void drop_samples(struct heat *h)
{
	sampler_free(h->sampler);
	h->sampler = NULL;
}

void heat_forget(struct node *n, struct group *g)
{
	struct heat *h = service_group(g)->heat;

	if (h == NULL)
		return;
	if (meter_of(n)->claim.heat == h)
		meter_of(n)->claim.heat = NULL;
	service_group(g)->heat = NULL;
	LIST_REMOVE(h, warm);
	drop_samples(h);
	free(h);
}

void heat_split(struct node *n, struct group *parent, struct group *child)
{
	struct heat *from = service_group(parent)->heat, *to;

	if (from == NULL)
		return;
	drop_samples(from);
	to = child != NULL ? heat_of(meter_of(n), child) : NULL;
	for (size_t i = 0; i < HEAT_PARTS; i++) {
		from->charged[i].us /= 2;
		from->charged[i].n /= 2;
		from->loop[i] /= 2;
		from->log_rate[i] /= 2;
		if (to == NULL)
			continue;
		to->charged[i] = from->charged[i];
		to->loop[i] = from->loop[i];
		to->log_rate[i] = from->log_rate[i];
	}
}

/* --- charges ------------------------------------------------------------------------------------------------------ */

void heat_claim(struct node *n, struct group *g, enum heat_part part)
{
	struct heat_meter *m = meter_of(n);

	m->claim.heat = heat_of(m, g);
	m->claim.part = part;
	m->claim.keys = 0;
}

bool heat_is_claimed(const struct node *n)
{
	return meter_of(n)->claim.heat != NULL;
}

/* Reservoir sampling: each key of the request is as likely to be the one that stays. */
void heat_touch(struct node *n, struct bytes key)
{
	struct heat_meter *m = meter_of(n);

	if (m->claim.heat == NULL || key.n < KEY_HASH_N)
		return;
	m->claim.keys++;
	if (m->claim.heat->sampler == NULL || (m->claim.keys > 1 && prng_below(&m->prng, m->claim.keys) != 0))
		return;
	buf_set(&m->claim.key, key);
}

static void count(struct tally *t, uint64_t us)
{
	t->us += us;
	t->n++;
}

static uint64_t lap_us(struct heat_meter *m, uint64_t event_at)
{
	uint64_t began = m->read_at > event_at ? m->read_at : event_at;

	if (m->stopwatch.now == NULL)
		return 0;
	m->read_at = m->stopwatch.now(m->stopwatch.ctx);
	return m->read_at > began ? m->read_at - began : 0;
}

/*
 * A CPU limit interrupts a node ten times a second, and each time would make some quiet replica hot.  So such a charge
 * at most doubles the replica's recent work.  Work that really is slow counts fully after a few times.
 */
static uint64_t interrupted_us(const struct heat *h, enum heat_part part)
{
	return MIN(CHARGE_US_MAX,
	           OVERHEAD_US_MAX + h->charged[part].us + (uint64_t)(h->loop[part] * PRESSURE_WINDOW_US));
}

uint64_t heat_charge(struct node *n)
{
	struct heat_meter *m = meter_of(n);
	struct heat *h = m->claim.heat;
	uint64_t lap = lap_us(m, turn_now(n)), us = MIN(lap, CHARGE_US_MAX), heat_us;

	if (h == NULL)
		return us;
	heat_us = lap > us ? interrupted_us(h, m->claim.part) : us;
	m->claim.heat = NULL;
	count(&h->charged[m->claim.part], heat_us);
	if (m->claim.keys == 0)
		return us;
	count(&h->keyed, heat_us);
	if (h->sampler != NULL)
		sampler_add(h->sampler, buf_view(&m->claim.key), heat_us, h->step_us);
	return us;
}

/* --- the end of a window ------------------------------------------------------------------------------------------ */

static uint64_t newly_logged(const struct heat *h)
{
	return group_logged_bytes(h->group) - h->logged;
}

/*
 * What a charged microsecond stands for, as a share of the window.  The loop's other time is shared in proportion, but
 * only as far as the charged work can have caused it.  The rest is no replica's: heartbeats, snapshots, stalls.
 */
static double share_of_one_us(const struct heat_meter *m, const struct pressure_window *w)
{
	uint64_t charged_us = 0, caused_us = 0;
	const struct heat *h;

	LIST_FOREACH(h, &m->warm, warm) {
		for (size_t i = 0; i < HEAT_PARTS; i++) {
			charged_us += h->charged[i].us;
			caused_us += 2 * h->charged[i].us + h->charged[i].n * OVERHEAD_US_MAX;
		}
		caused_us += newly_logged(h) * OVERHEAD_KB_US_MAX / 1024;
	}
	if (charged_us == 0)
		return 0;
	return pressure_share(w, caused_us) / (double)charged_us;
}

/* One window's heat is enough to begin, so that a new leader need not wait for its average to rise. */
static void adjust_sampling(struct heat *h, const struct pressure_window *w, double one_us)
{
	double recent = (double)h->keyed.us * one_us, average = h->loop[HEAT_LEADING] + h->loop[HEAT_READING];
	uint64_t samples = (uint64_t)SAMPLER_KEYS * w->us / SAMPLES_SPAN_US;

	if (h->led != group_is_leader(h->group) || (recent < SAMPLED && average < SAMPLED / 2))
		drop_samples(h);
	h->led = group_is_leader(h->group);
	if (h->keyed.n == 0)
		return;
	h->step_us = h->keyed.us / (h->keyed.n < samples ? h->keyed.n : samples) + 1;
	if (h->sampler == NULL && (recent >= SAMPLED || average >= SAMPLED))
		h->sampler = sampler_new(group_id(h->group));
}

/* Returns whether the replica is still warm. */
static bool end_window(struct heat *h, const struct pressure_window *w, double one_us)
{
	enum heat_part role = group_is_leader(h->group) ? HEAT_LEADING : HEAT_FOLLOWING;
	uint64_t logged = newly_logged(h);
	bool worked = false;

	for (size_t i = 0; i < HEAT_PARTS; i++) {
		pressure_smooth(&h->loop[i], (double)h->charged[i].us * one_us, w);
		pressure_smooth(&h->log_rate[i], i == role ? (double)logged / (double)w->us : 0, w);
		worked |= h->charged[i].n > 0;
		h->charged[i] = (struct tally){ 0 };
	}
	adjust_sampling(h, w, one_us);
	h->keyed = (struct tally){ 0 };
	h->logged += logged;
	return worked || sum(h->loop) >= COLD;
}

void heat_update(struct node *n, const struct pressure_totals *t)
{
	struct heat_meter *m = meter_of(n);
	struct pressure_window w;
	double one_us;

	if (!pressure_update(&m->pressure, t, turn_now(n), &w))
		return;
	one_us = share_of_one_us(m, &w);
	for (struct heat *h = LIST_FIRST(&m->warm), *next; h != NULL; h = next) {
		next = LIST_NEXT(h, warm);
		if (!end_window(h, &w, one_us))
			heat_forget(n, h->group);
	}
}

/* --- the report --------------------------------------------------------------------------------------------------- */

/* Where the disk has more pressure than the loop, replicas share the excess by what they log. */
static double excess_by_log_rate(const struct heat_meter *m)
{
	const struct heat *h;
	double rate = 0;

	LIST_FOREACH(h, &m->warm, warm)
		rate += sum(h->log_rate);
	return rate > 0 && m->pressure.disk > m->pressure.loop ? (pressure_of(&m->pressure) - m->pressure.loop) / rate
	                                                       : 0;
}

static void put_heat(const struct heat *h, double excess, struct buf *list)
{
	struct sampler_advice a = { .advice = MSG_HOT_UNKNOWN };
	double part[HEAT_PARTS];

	for (size_t i = 0; i < HEAT_PARTS; i++)
		part[i] = h->loop[i] + h->log_rate[i] * excess;
	if (sum(part) < TOLD)
		return;
	if (sampler_count(h->sampler) >= SAMPLES_MIN)
		sampler_advise(h->sampler, SAMPLER_UNLESS_MOVING, &a);
	MSG_LIST_PUT(list, group_heat,
	             (&(struct msg_group_heat){
			     .group = group_id(h->group),
			     .table = group_table(h->group),
			     .leading = pressure_millionths(part[HEAT_LEADING]),
			     .following = pressure_millionths(part[HEAT_FOLLOWING]),
			     .reading = pressure_millionths(part[HEAT_READING]),
			     .advice = (uint8_t)a.advice,
			     .share = (uint8_t)a.share,
			     .key = { a.key, a.advice == MSG_HOT_SPLIT ? sizeof a.key : 0 },
		     }),
	             MSG_VERSION);
}

void heat_tell(struct node *n, uint64_t conn, uint64_t rid)
{
	const struct heat_meter *m = meter_of(n);
	const struct pressure *p = &m->pressure;
	double excess = excess_by_log_rate(m);
	struct buf list = { 0 };
	const struct heat *h;

	LIST_FOREACH(h, &m->warm, warm)
		put_heat(h, excess, &list);
	TURN_ANSWER(n, conn, rid, 0, pressure_told,
	            &(struct msg_pressure_told){
			    .pressure = pressure_millionths(pressure_of(p)),
			    .loop = pressure_millionths(p->loop),
			    .sync = pressure_millionths(p->sync),
			    .disk_bytes = p->totals.disk_bytes,
			    .free_bytes = p->totals.free_bytes,
			    .disk_low = p->totals.disk_low,
			    .groups = buf_view(&list),
		    });
	buf_fini(&list);
}
