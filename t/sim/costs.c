/*
 * What work costs a node, by a stopwatch that only the node reads: simulated time does not pass for it.  The real node
 * makes pressure and heat of that, and queues requests when a turn has taken long.  A seed has one of these climates:
 *  - none: all work is free
 *  - mild: some requests take longer than a turn may, but no node has much pressure
 *  - hot: each group takes a share of its leader's time and a part of that from each follower.  The shares are
 *    skewed, and shift every few seconds while there are faults
 * Clients pause, and stop when faults end, so in a hot seed a reader of this file keeps the leaders at work.
 * In a hot seed with a group that comes late, its parent is too hot for any node, and autoadmin has to split it.
 */
#include "base/mem.h"
#include "cmd/ddb-node/service/service_impl.h"
#include "control.h"

#define SHIFT_US (4 * SEC)
#define PIECE_MAX_US (20 * MS) /* a node takes longer work for an interruption */
#define DEBT_MAX_US (200 * MS)
#define MILD_MAX_US 600u
#define MILD_RARE_MAX_US 6000u /* a node with one table has longer turns */
#define READ_US (15 * MS)
#define CHEAP_US 10u
#define DISK_BYTES 200000u

enum climate { NONE, MILD, HOT };

static enum climate climate_of(const struct sim *s)
{
	static const enum climate climates[] = { NONE, NONE, MILD, HOT };

	return climates[world_lot(s, 700) % ARRAY_LEN(climates)];
}

bool costs_are_hot(const struct sim *s)
{
	return climate_of(s) == HOT;
}

bool costs_force_split(const struct sim *s)
{
	return costs_are_hot(s) && s->late != 0;
}

/* --- shares, per mille -------------------------------------------------------------------------------------------- */

static bool has_faults(const struct sim *s)
{
	return s->phase == PHASE_REPAIRABLE || s->phase == PHASE_UNLIMITED;
}

static bool awaits_split(const struct sim *s)
{
	return costs_force_split(s) && !s->group[s->late].born;
}

static uint64_t leader_share(struct sim *s, unsigned group)
{
	uint64_t lot;

	if (awaits_split(s))
		return group + 1 == s->late ? 800 : 30;
	if (has_faults(s))
		s->season = s->now / SHIFT_US;
	lot = world_lot(s, 1000000 + s->season * SIM_MODELS_MAX + group) % 1000;
	return 20 + lot * lot / 1200;
}

static uint64_t follower_share(struct sim *s, unsigned group)
{
	return leader_share(s, group) * (world_lot(s, 710 + group) % (awaits_split(s) ? 150 : 700)) / 1000;
}

/* The work that has come now pays for the time since the last, so a share does not depend on the rate of requests. */
static uint64_t pay(struct sim *s, struct debt *d, uint64_t share)
{
	uint64_t us;

	d->us += (s->now - d->since) * share / 1000;
	d->since = s->now;
	if (d->us > DEBT_MAX_US)
		d->us = DEBT_MAX_US;
	us = d->us < PIECE_MAX_US ? d->us : PIECE_MAX_US;
	d->us -= us;
	return us;
}

/* Nobody looks at the answers. */
void costs_read(struct sim *s)
{
	unsigned of = (unsigned)world_below(s, s->nbases);
	const struct machine *leader;
	const struct model_group *g;
	struct sim_key key;
	struct buf b = { 0 };

	if (!costs_are_hot(s))
		return;
	world_at(s, s->now + world_spread(s, READ_US), (struct sim_event){ .kind = SIM_HEATER });
	if (awaits_split(s))
		of = s->late - of % 2;
	g = &s->group[of - (awaits_split(s) && of == s->late)];
	leader = machine_of(s, PX_BALLOT_REPLICA(s->leaders[g->index]));
	if (!s->serving || leader == NULL)
		return;
	key = model_key(&s->group[of], (unsigned)world_below(s, SIM_KEYS));
	msg_put_get(
		&b,
		&(struct msg_get){
			.group = g->id, .table = g->table, .schema = 1, .consistent = true, .key = sim_key_view(&key) },
		MSG_VERSION);
	post_request(s, leader->index, NUDGE_CONN, 1, MSG_get, buf_view(&b));
	buf_fini(&b);
}

/* --- the stopwatch ------------------------------------------------------------------------------------------------ */

static uint64_t read_stopwatch(void *ctx)
{
	struct machine *m = ctx;
	struct meter *t = &m->meter;
	uint64_t us = CHEAP_US, now = machine_clock(m);

	if (heat_is_claimed(m->node)) {
		us += t->owed_us;
		t->owed_us = 0;
	}
	t->busy_us += us;
	t->reading = (t->reading > now ? t->reading : now) + us;
	return t->reading;
}

void costs_started(struct machine *m)
{
	m->meter = (struct meter){ .measured_at = machine_clock(m) };
	if (climate_of(m->s) != NONE)
		node_set_stopwatch(m->node, read_stopwatch, m);
}

/* Requests and messages of px begin with their group. */
void costs_arrive(struct machine *m, unsigned type, struct bytes body)
{
	struct sim *s = m->s;
	bool request = type == MSG_write || type == MSG_get || type == MSG_scan;
	const struct model_group *g = request || type == MSG_px ? model_of(s, load_u64(body.p)) : NULL;
	bool leads = g != NULL && PX_BALLOT_REPLICA(s->leaders[g->index]) == m->incarnation;

	if (node_queued(m->node) == 0)
		m->meter.owed_us = 0; /* of a request that was refused */
	if (g == NULL || g->index >= s->nbases)
		return;
	if (climate_of(s) == MILD && request && world_chance(s, 400))
		m->meter.owed_us = world_below(s, world_chance(s, 50) ? MILD_RARE_MAX_US : MILD_MAX_US);
	else if (climate_of(s) == HOT && request == leads)
		m->meter.owed_us += pay(s, &m->meter.debt[g->index],
		                        leads ? leader_share(s, g->index) : follower_share(s, g->index));
}

bool costs_in_background(struct machine *m, unsigned type)
{
	return climate_of(m->s) != NONE && type == MSG_write && world_chance(m->s, 50);
}

/* Only hot seeds have small disks.  In the others the numbers of replicas must become even, so every group must fit. */
static uint64_t disk_bytes(const struct sim *s)
{
	return costs_are_hot(s) ? DISK_BYTES : 100 * DISK_BYTES;
}

/* In some hot seeds the disk of one machine is nearly full while there are faults. */
static uint64_t free_bytes(const struct machine *m)
{
	const struct sim *s = m->s;
	bool full = costs_are_hot(s) && has_faults(s) && world_lot(s, 701) % 10 == m->index;

	return disk_bytes(s) / (full ? 20 : 2);
}

void costs_measure(struct machine *m)
{
	struct meter *t = &m->meter;
	uint64_t now = machine_clock(m), passed_us = now - t->measured_at;
	uint64_t busy_us = t->busy_us < passed_us ? t->busy_us : passed_us;

	if (climate_of(m->s) == NONE)
		return;
	t->measured_at = now;
	t->busy_us -= busy_us;
	t->idle_us += passed_us - busy_us;
	node_measure(m->node,
	             &(struct pressure_totals){
			     .idle_us = t->idle_us, .disk_bytes = disk_bytes(m->s), .free_bytes = free_bytes(m) },
	             now);
}

/* --- reports ------------------------------------------------------------------------------------------------------ */

static void check_heat(const struct machine *m, const struct msg_group_heat *h)
{
	const struct model_group *g = model_of(m->s, h->group);

	if (g == NULL || g->table != h->table || replica_find(m->node, h->group) == NULL)
		world_fail(m->s, "machine %u: reports heat of a group %llu, which it does not have", m->index,
		           U(h->group));
}

/*
 * The oracles can follow only the split that makes the late group.  So other advice is withheld, and the key of this
 * one is rounded to the boundary that they know.
 */
struct bytes costs_censor(struct machine *m, struct bytes report, struct buf *out)
{
	struct sim *s = m->s;
	uint8_t boundary[KEY_HASH_N] = { s->group[s->late].hash };
	struct msg_pressure_told told;
	struct msg_group_heat h;
	struct buf list = { 0 };
	struct bytes part;

	if (!msg_get_pressure_told(report, &told, MSG_VERSION) || told.pressure > MSG_PRESSURE_FULL)
		world_fail(s, "machine %u: a report of its pressure that makes no sense", m->index);
	while (msg_list_next(&told.groups, &part) && msg_get_group_heat(part, &h, MSG_VERSION)) {
		check_heat(m, &h);
		if (h.advice == MSG_HOT_SPLIT && awaits_split(s) && h.group == s->group[s->late - 1].id) {
			h.key = (struct bytes){ boundary, sizeof boundary };
		} else if (h.advice == MSG_HOT_SPLIT) {
			h.advice = MSG_HOT_UNKNOWN;
			h.key = BYTES_NONE;
		}
		MSG_LIST_PUT(&list, group_heat, &h, MSG_VERSION);
	}
	s->count.heat_reports += list.n > 0;
	told.groups = buf_view(&list);
	msg_put_pressure_told(out, &told, MSG_VERSION);
	buf_fini(&list);
	return buf_view(out);
}
