#include "day_cluster.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/prng.h"

#define ZONES 3
#define FULL 1e6f /* the planner's pressure of a saturated node */
#define STEPS_MAX 1024

#define SMOOTHING_S 4.0
#define PARTITION_NOISE 0.10
#define NODE_NOISE 0.03
#define NOISES 65536 /* rolled once; each report takes them from another place on */

#define LEAD_S 1.0
#define MOVE_S 3.0 /* besides the copy */
#define COPY_S 30.0 /* a node sends a snapshot in this time, within these limits (cmd/ddb-node/replica/snap.c) */
#define COPY_BYTES_A_S_MIN 3.2e6
#define COPY_BYTES_A_S_MAX 52e6
#define COPY_HEAT 0.02f
#define BYTES_MEDIAN 1e9
#define BYTES_MAX 10e9

#define SPLIT_S 5.0
#define SPLITS_MAX 4
#define PART_S 60            /* the parts of a split are parted within this time or never */
#define SPLIT_AFTER_MS 15000 /* a quarter of the default of --split-hot */
#define ADVICE_HEAT 0.03f
#define ADVICE_S 10

#define DEPARTURES 8 /* remembered of each partition */

/* Where a partition really is.  The planner is told where it will be. */
struct place {
	uint16_t leader, follower[ZONES - 1]; /* indexes of nodes */
	float heat, smoothed;                 /* of its leader */
	uint32_t warm_s;                      /* for how long it has had ADVICE_HEAT */
	uint32_t part_until_s;
};

struct history {
	struct {
		uint32_t at_s; /* 0: none */
		uint16_t node;
		bool replica; /* else only the leadership has left */
	} left[DEPARTURES];
	unsigned next;
};

struct machine {
	float load;     /* may be above 1 */
	float reported; /* the share of its work that shows in its report */
	uint32_t uneven_s;
};

struct task {
	struct planner_step step;
	double done_s;
};

struct day {
	const struct day_options *options;
	struct day_figures *figures;
	struct day_traffic traffic;
	struct planner_cluster view;
	struct machine *machine; /* like view.node */
	struct place *place;     /* like view.partition */
	struct history *history; /* like view.partition */
	struct task *task;       /* under way */
	size_t ntasks;
	float noise[NOISES];
	uint64_t dice;
	uint32_t now_s;
};

/* --- the cluster -------------------------------------------------------------------------------------------------- */

static void add_nodes(struct day *d, size_t n)
{
	size_t all = d->view.nnodes + n;

	d->view.node = mem_resize(d->view.node, all * sizeof *d->view.node);
	d->machine = mem_resize(d->machine, all * sizeof *d->machine);
	for (size_t i = d->view.nnodes; i < all; i++) {
		d->view.node[i] = (struct planner_node){
			.id = (uint32_t)i + 1, .zone = i % ZONES, .usable = true, .may_lead = true, .measured = true
		};
		d->machine[i] = (struct machine){ 0 };
	}
	d->view.nnodes = all;
}

static void arrive(struct place *at, const struct planner_partition *p)
{
	at->leader = p->member[p->leader];
	for (unsigned i = 1; i < ZONES; i++)
		at->follower[i - 1] = p->member[(p->leader + i) % ZONES];
}

/* Deals the replicas of a zone to its nodes like cards, and shuffles those of the leaders and of the others apart. */
static void deal(struct day *d, unsigned zone)
{
	struct planner_partition *p = d->view.partition;
	size_t nodes = (d->view.nnodes - zone + ZONES - 1) / ZONES, dealt = 0;

	for (size_t leader = 0; leader < ZONES; leader++)
		for (size_t i = leader; i < d->view.npartitions; i += ZONES) {
			size_t other = leader + ZONES * prng_below(&d->dice, i / ZONES + 1);

			p[i].member[zone] = p[other].member[zone];
			p[other].member[zone] = (uint16_t)(zone + ZONES * (dealt++ % nodes));
		}
}

static void add_partitions(struct day *d, size_t n)
{
	d->view.npartitions = n;
	d->view.partition = mem_new(n * sizeof *d->view.partition);
	d->place = mem_new(n * sizeof *d->place);
	d->history = mem_new(n * sizeof *d->history);
	for (unsigned zone = 0; zone < ZONES; zone++)
		deal(d, zone);
	for (size_t i = 0; i < n; i++) {
		struct planner_partition *p = &d->view.partition[i];

		p->nmembers = ZONES;
		p->leader = i % ZONES;
		p->settled = true;
		p->bytes = (uint64_t)fmin(BYTES_MEDIAN * exp(day_traffic_normal(&d->dice)), BYTES_MAX);
		arrive(&d->place[i], p);
	}
}

/* --- the truth, and the reports ----------------------------------------------------------------------------------- */

static float follower_share(const struct day *d, size_t partition)
{
	return d->traffic.table[d->traffic.demand[partition].table].follower;
}

static void load_nodes(struct day *d)
{
	struct machine *m = d->machine;

	for (size_t i = 0; i < d->view.nnodes; i++)
		m[i].load = COPY_HEAT * (float)d->view.node[i].moves;
	for (size_t i = 0; i < d->view.npartitions; i++) {
		struct place *at = &d->place[i];
		float heat = day_traffic_heat(&d->traffic, i), following = heat * follower_share(d, i);

		at->heat = heat;
		m[at->leader].load += heat;
		m[at->follower[0]].load += following;
		m[at->follower[1]].load += following;
	}
}

static void report(struct day *d)
{
	uint32_t step_s = (uint32_t)d->options->step_s;
	float weight = (float)(1 - exp(-(double)step_s / SMOOTHING_S));
	size_t noise_at = prng_below(&d->dice, NOISES);

	for (struct machine *m = d->machine; m < d->machine + d->view.nnodes; m++)
		m->reported = (float)((1 + NODE_NOISE * day_traffic_normal(&d->dice)) / fmax(m->load, 1));
	for (size_t i = 0; i < d->view.npartitions; i++) {
		struct planner_partition *p = &d->view.partition[i];
		struct place *at = &d->place[i];
		float seen;

		at->smoothed += weight * (at->heat * d->machine[at->leader].reported - at->smoothed);
		seen = FULL * at->smoothed * d->noise[(noise_at + i) % NOISES];
		p->leader_heat = (uint32_t)seen;
		p->follower_heat = (uint32_t)(seen * follower_share(d, i));
		p->splittable = at->warm_s >= ADVICE_S && day_traffic_divides(&d->traffic, i);
		p->to_part = d->now_s < at->part_until_s;
		at->warm_s = at->smoothed >= ADVICE_HEAT ? at->warm_s + step_s : 0;
	}
}

static void judge_node(struct day *d, struct machine *m, double mean)
{
	struct day_figures *f = d->figures;
	uint32_t before_s = m->uneven_s, step_s = (uint32_t)d->options->step_s;

	m->uneven_s = m->load > DAY_UNEVEN * mean ? before_s + step_s : 0;
	f->long_uneven += before_s <= DAY_UNEVEN_MAX_S && m->uneven_s > DAY_UNEVEN_MAX_S;
	f->saturated_s += m->load > 1 ? step_s : 0;
	if (m->uneven_s > f->minute[d->now_s / 60].uneven_s)
		f->minute[d->now_s / 60].uneven_s = m->uneven_s;
	if (m->uneven_s > f->uneven_s) {
		f->uneven_s = m->uneven_s;
		f->uneven_until_s = d->now_s;
	}
}

static void judge(struct day *d)
{
	struct day_minute *minute = &d->figures->minute[d->now_s / 60];
	double mean = 0, busiest = 0;

	for (size_t i = 0; i < d->view.nnodes; i++) {
		mean += d->machine[i].load / (double)d->view.nnodes;
		busiest = fmax(busiest, d->machine[i].load);
	}
	for (size_t i = 0; i < d->view.nnodes; i++)
		judge_node(d, &d->machine[i], mean);
	if (busiest * minute->mean >= minute->busiest * mean) {
		minute->mean = mean;
		minute->busiest = busiest;
	}
}

/* --- steps -------------------------------------------------------------------------------------------------------- */

static bool is_at(const struct place *at, uint16_t node)
{
	return at->leader == node || at->follower[0] == node || at->follower[1] == node;
}

/* Does the planner's new description differ from the true place by just this step? */
static bool is_described(const struct planner_partition *p, const struct place *at, const struct planner_step *s)
{
	bool moves = s->action == PLANNER_MOVE;

	for (unsigned zone = 0; zone < ZONES; zone++) {
		uint16_t node = p->member[zone];

		if (node % ZONES != zone || (moves && zone == s->to % ZONES ? node != s->to : !is_at(at, node)))
			return false;
	}
	if (s->action == PLANNER_SPLIT)
		return p->member[p->leader] == at->leader;
	return !s->leads || p->member[p->leader] == s->to;
}

static bool is_legal(const struct day *d, const struct planner_step *s)
{
	const struct planner_partition *p = &d->view.partition[s->partition];
	const struct place *at = &d->place[s->partition];

	for (size_t i = 0; i < d->ntasks; i++)
		if (d->task[i].step.partition == s->partition)
			return false;
	if (s->to >= d->view.nnodes || !is_at(at, s->from) || !is_described(p, at, s))
		return false;
	if (s->action == PLANNER_LEAD)
		return s->from == at->leader && s->to != s->from && is_at(at, s->to);
	if (s->action == PLANNER_MOVE)
		return s->from % ZONES == s->to % ZONES && !is_at(at, s->to);
	return day_traffic_divides(&d->traffic, s->partition);
}

static void note_departure(struct day *d, struct history *h, uint16_t node, bool replica)
{
	h->left[h->next].at_s = d->now_s + 1;
	h->left[h->next].node = node;
	h->left[h->next].replica = replica;
	h->next = (h->next + 1) % DEPARTURES;
}

/* A return brings a replica, or the leadership, back to a node that it has left. */
static void note_return(struct day *d, const struct planner_step *s)
{
	struct day_figures *f = d->figures;
	struct history *h = &d->history[s->partition];
	const struct planner_partition *p = &d->view.partition[s->partition];
	uint16_t led = d->place[s->partition].leader, leads = p->member[p->leader];
	uint64_t ago_s = DAY_RETURN_S;

	for (unsigned i = 0; i < DEPARTURES; i++) {
		bool back = h->left[i].replica ? s->action == PLANNER_MOVE && h->left[i].node == s->to
		                               : leads != led && h->left[i].node == leads;

		if (back && h->left[i].at_s != 0 && d->now_s + 1 - h->left[i].at_s < ago_s)
			ago_s = d->now_s + 1 - h->left[i].at_s;
	}
	f->returns += ago_s < DAY_RETURN_S;
	if (ago_s < f->quickest_return_s)
		f->quickest_return_s = ago_s;
	if (leads != led)
		note_departure(d, h, led, false);
	if (s->action == PLANNER_MOVE)
		note_departure(d, h, s->from, true);
}

static void begin(struct day *d, const struct planner_step *s)
{
	struct planner_partition *p = &d->view.partition[s->partition];
	struct day_figures *f = d->figures;
	double takes_s = s->action == PLANNER_LEAD ? LEAD_S : SPLIT_S;

	f->illegal_steps += !is_legal(d, s);
	f->steps[s->action][s->reason]++;
	f->minute[d->now_s / 60].steps[s->action]++;
	f->steady_steps += d->now_s >= DAY_STEADY_UNTIL_S - 3600 && d->now_s < DAY_STEADY_UNTIL_S;
	note_return(d, s);
	if (s->action == PLANNER_MOVE) {
		takes_s = MOVE_S + (double)p->bytes / fmin(fmax((double)p->bytes / COPY_S, COPY_BYTES_A_S_MIN), COPY_BYTES_A_S_MAX);
		f->bytes_moved += p->bytes;
	}
	p->settled = false;
	d->place[s->partition].part_until_s = 0;
	MEM_PUSH(d->task, d->ntasks, (struct task){ *s, d->now_s + takes_s });
}

static void split(struct day *d, size_t parent)
{
	size_t child = d->view.npartitions++;
	struct planner_partition *p = d->view.partition = mem_resize(d->view.partition, (child + 1) * sizeof *p);

	d->place = mem_resize(d->place, (child + 1) * sizeof *d->place);
	d->history = mem_resize(d->history, (child + 1) * sizeof *d->history);
	day_traffic_split(&d->traffic, parent);
	p[parent].bytes /= 2;
	p[parent].memory = (struct planner_partition_memory){ 0 };
	d->place[parent].smoothed /= 2;
	d->place[parent].warm_s = 0;
	d->history[parent] = (struct history){ 0 };
	p[child] = p[parent];
	d->place[child] = d->place[parent];
	d->history[child] = d->history[parent];
	d->place[child].part_until_s = d->now_s + PART_S;
}

static void finish_tasks(struct day *d)
{
	for (size_t i = d->ntasks; i-- > 0;) {
		size_t partition = d->task[i].step.partition;

		if (d->task[i].done_s > d->now_s)
			continue;
		d->view.partition[partition].settled = true;
		arrive(&d->place[partition], &d->view.partition[partition]);
		if (d->task[i].step.action == PLANNER_SPLIT)
			split(d, partition);
		d->task[i] = d->task[--d->ntasks];
	}
}

static void count_tasks(struct day *d)
{
	struct planner_cluster *c = &d->view;
	struct day_figures *f = d->figures;
	uint32_t splits = 0;

	c->moves = 0;
	for (size_t i = 0; i < c->nnodes; i++)
		c->node[i].moves = 0;
	for (const struct task *t = d->task; t < d->task + d->ntasks; t++) {
		splits += t->step.action == PLANNER_SPLIT;
		if (t->step.action != PLANNER_MOVE)
			continue;
		c->moves++;
		c->node[t->step.from].moves++;
		c->node[t->step.to].moves++;
	}
	f->illegal_steps += splits > SPLITS_MAX;
	c->splits = splits < SPLITS_MAX ? SPLITS_MAX - splits : 0;
	if (c->moves > f->moves_most)
		f->moves_most = c->moves;
	for (size_t i = 0; i < c->nnodes; i++)
		if (c->node[i].moves > f->node_moves_most)
			f->node_moves_most = c->node[i].moves;
}

static void plan(struct day *d)
{
	struct planner_step steps[STEPS_MAX];
	uint64_t began_us = clock_us();
	size_t n = planner_plan(&d->view, 1 + 1000 * (uint64_t)d->now_s, steps, STEPS_MAX);
	uint64_t took_us = clock_us() - began_us;

	d->figures->planning_us += took_us;
	if (took_us > d->figures->slowest_plan_us)
		d->figures->slowest_plan_us = took_us;
	for (size_t i = 0; i < n; i++)
		begin(d, &steps[i]);
	count_tasks(d);
}

/* --- the day ------------------------------------------------------------------------------------------------------ */

static void count_replicas(struct day *d)
{
	struct day_figures *f = d->figures;
	uint32_t *replicas = mem_new(d->view.nnodes * sizeof *replicas);

	for (const struct place *at = d->place; at < d->place + d->view.npartitions; at++) {
		replicas[at->leader]++;
		replicas[at->follower[0]]++;
		replicas[at->follower[1]]++;
	}
	f->replicas_least = UINT32_MAX;
	for (size_t i = 0; i < d->view.nnodes; i++) {
		f->replicas_least = replicas[i] < f->replicas_least ? replicas[i] : f->replicas_least;
		f->replicas_most = replicas[i] > f->replicas_most ? replicas[i] : f->replicas_most;
	}
	free(replicas);
}

static struct day *day_new(const struct day_options *o)
{
	struct day *d = mem_new(sizeof *d);

	d->options = o;
	d->figures = mem_new(sizeof *d->figures);
	d->figures->quickest_return_s = DAY_RETURN_S;
	d->dice = prng_seed(~o->seed);
	d->view = (struct planner_cluster){ .nzones = ZONES, .split_ms = SPLIT_AFTER_MS };
	d->task = mem_new(0);
	day_traffic_init(&d->traffic, o->nodes, o->partitions, o->seed);
	add_nodes(d, o->nodes);
	add_partitions(d, o->partitions);
	for (size_t i = 0; i < NOISES; i++)
		d->noise[i] = (float)fmax(1 + PARTITION_NOISE * day_traffic_normal(&d->dice), 0);
	return d;
}

static void day_free(struct day *d)
{
	day_traffic_fini(&d->traffic);
	free(d->view.node);
	free(d->view.partition);
	free(d->machine);
	free(d->place);
	free(d->history);
	free(d->task);
	free(d);
}

struct day_figures *day_cluster_run(const struct day_options *o)
{
	struct day *d = day_new(o);
	struct day_figures *f = d->figures;

	for (; d->now_s < DAY_S; d->now_s += (uint32_t)o->step_s) {
		if (d->now_s >= DAY_GROW_AT_S && d->view.nnodes == o->nodes)
			add_nodes(d, ZONES * ((o->nodes / 20 + ZONES - 1) / ZONES));
		day_traffic_advance(&d->traffic, d->now_s);
		finish_tasks(d);
		count_tasks(d);
		load_nodes(d);
		judge(d);
		if (o->balancing) {
			report(d);
			plan(d);
		}
	}
	count_replicas(d);
	day_free(d);
	return f;
}
