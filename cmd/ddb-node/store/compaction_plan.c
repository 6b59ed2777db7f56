#include "store/compaction_plan.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

/* The simulation in t/unit/ddb-node/store shows what these numbers cost. */
#define RUNS_WANTED 8192 /* runs grow when L1 would have more */
#define RUN_UNITS_MAX 8
#define JOB_RUNS 12         /* the size of a compaction, in ordinary runs */
#define DEPTH_MIN 11        /* minor compactions begin above it */
#define GROWTH_DEPTH 13     /* they may fall behind by so much while L0 has only new items */
#define L0_PERCENT 35       /* of the base: major compactions begin above it, */
#define L0_PERCENT_MAX 45   /* and writes stall */
#define RIPE_PERCENT 80     /* of the base of one subtree */
#define OUTGROWN_PERCENT 75 /* of the size of a compaction */
#define MAJOR_UNITS_MIN 6   /* less of L0 is not worth a major compaction */
#define URGENT 0.6          /* pressure */
#define FANOUT 8            /* into so many parts a subtree falls when it is pushed down, at most */
#define PARTS_MAX 16        /* of a minor compaction, unless they would be too large */
#define BLOCKED_GAIN 1      /* what a path loses if it needs another compaction first */
#define DEEPER_GAIN 0.3     /* a path is preferred by so much for each run more in its depth */
#define PATH_RUNS_MAX 64    /* of a minor compaction that reduces the depth */
#define SMALL_DIVISOR 8     /* a run is small below this fraction of a unit */
#define SMALL_RUNS_MAX 16   /* so many small neighbours are merged */
/* a larger run of change logs is not compacted; it goes when all its segments have expired */
#define CHANGE_LOG_RUN_UNITS_MAX 4

/* --- limits and pace ---------------------------------------------------------------------------------------------- */

struct compaction_limits compaction_plan_limits(const struct overlap_tree *t, uint64_t live_bytes, uint64_t unit,
                                                uint64_t room_bytes)
{
	struct compaction_limits l = { .unit = unit, .room_bytes = room_bytes };
	uint64_t base = MIN(MAX(live_bytes, t->base_bytes), t->base_bytes + t->l0_bytes);

	l.growth_bytes = base - t->base_bytes;
	l.run_bytes = MIN(MAX(base / RUNS_WANTED, unit), RUN_UNITS_MAX * unit);
	/* Three nodes may count on the same room. */
	l.job_bytes = MIN(JOB_RUNS * l.run_bytes, MAX(room_bytes / 4, 3 * l.run_bytes));
	/* Each time that the store doubles, a row must double its density once more.  Two more runs make that cheap. */
	l.depth = (uint32_t)MAX(DEPTH_MIN, 2 * log2(1 + (double)base / (double)unit) - 8);
	l.depth_paced = l.depth + (uint32_t)(GROWTH_DEPTH * l.growth_bytes / (t->l0_bytes + 1));
	l.depth_max = l.depth_paced + MAX(4, l.depth / 3);
	l.l0_bytes = MAX(base / 100 * L0_PERCENT, MAJOR_UNITS_MIN * unit);
	l.l0_bytes_max = MAX(base / 100 * L0_PERCENT_MAX + 4 * unit, 2 * MAJOR_UNITS_MIN * unit);
	return l;
}

/* 0 at the limit where compaction begins, and 1 where writes stall. */
static double pressure(uint64_t is, uint64_t begin, uint64_t stall)
{
	return is > begin ? (double)(is - begin) / (double)(stall - begin) : 0;
}

static double depth_pressure(const struct overlap_tree *t, const struct compaction_limits *l)
{
	return pressure(t->depth, l->depth_paced, l->depth_max);
}

static double space_pressure(const struct overlap_tree *t, const struct compaction_limits *l)
{
	return pressure(t->l0_bytes - l->growth_bytes, l->l0_bytes, l->l0_bytes_max);
}

/* The ratio at which a stall begins is two to three times what steady overwrites need. */
static struct compaction_plan_pace pace_at(double urgency, const struct compaction_limits *l)
{
	return (struct compaction_plan_pace){ .ratio = MIN(urgency, 2) * (l->depth + 6),
		                              .urgent = urgency > URGENT,
		                              .stall = urgency >= 1 };
}

struct compaction_plan_pace compaction_plan_pace(const struct overlap_tree *t, const struct compaction_limits *l)
{
	return pace_at(MAX(depth_pressure(t, l), space_pressure(t, l)), l);
}

/* --- the input of a compaction ------------------------------------------------------------------------------------ */

struct planner {
	const struct overlap_tree *t;
	const struct overlap_node *node;
	const struct compaction_limits *l;
	uint64_t base_bytes_max; /* of a major compaction */
};

struct list {
	uint32_t *v;
	size_t n, cap;
};

static void push(struct list *l, uint32_t i)
{
	MEM_GROW(l->v, l->n, l->cap, 32);
	l->v[l->n++] = i;
}

static uint64_t total_of(const struct overlap_node *x)
{
	return x->l0_bytes + x->base_bytes;
}

static int by_layer(const void *a, const void *b)
{
	const struct overlap_node *x = *(const struct overlap_node *const *)a,
				  *y = *(const struct overlap_node *const *)b;

	return x->height != y->height ? (x->height > y->height ? -1 : 1) : x < y ? -1 : x > y;
}

/* Frees the list.  The plan is empty if the disk has no room for a copy of the input. */
static struct compaction_plan plan_of(const struct planner *p, struct list *input, uint64_t age)
{
	const struct overlap_node **sorted = mem_new(input->n * sizeof *sorted);
	struct compaction_plan plan = { .age = age };
	uint64_t file_bytes = 0;

	for (size_t i = 0; i < input->n; i++) {
		sorted[i] = &p->node[input->v[i]];
		file_bytes += sorted[i]->run->file_bytes;
	}
	qsort(sorted, input->n, sizeof *sorted, by_layer);
	if (file_bytes <= p->l->room_bytes)
		plan.input = mem_new(input->n * sizeof *plan.input);
	for (; plan.input != NULL && plan.n < input->n; plan.n++)
		plan.input[plan.n] = sorted[plan.n]->run;
	free(sorted);
	free(input->v);
	return plan;
}

void compaction_plan_fini(struct compaction_plan *p)
{
	free(p->input);
	compaction_cuts_fini(&p->cuts);
	*p = (struct compaction_plan){ 0 };
}

/* Can one major compaction take the whole subtree? */
static bool fits(const struct planner *p, const struct overlap_node *x)
{
	return total_of(x) <= p->l->job_bytes && x->base_bytes <= p->base_bytes_max &&
	       x->file_bytes <= p->l->room_bytes;
}

/* Merges n siblings and their subtrees into L1.  Runs tend to end with a space, so that a drop frees whole runs. */
static struct compaction_plan major(const struct planner *p, uint32_t first, size_t n)
{
	struct list input = { 0 };
	struct compaction_plan plan;

	for (uint32_t i = first; input.n < n; i = p->node[i].sibling)
		push(&input, i);
	for (size_t k = 0; k < input.n; k++)
		for (uint32_t i = p->node[input.v[k]].child; i != OVERLAP_NONE; i = p->node[i].sibling)
			push(&input, i);
	plan = plan_of(p, &input, OVERLAP_AGE_L1);
	plan.cuts.anywhere_bytes = p->l->run_bytes;
	plan.cuts.at_space_bytes = p->l->unit / SMALL_DIVISOR + 1;
	return plan;
}

/* The output of a minor compaction gets the age of its top.  A parent of that same age might share keys with it. */
static bool may_be_top(const struct planner *p, const struct overlap_node *x)
{
	return x->parent == OVERLAP_NONE || p->node[x->parent].age != x->age;
}

/* The subtrees that hang on a path, in key order.  path: from the bottom up. */
static struct list below(const struct planner *p, const struct list *path)
{
	struct list all = { 0 };

	for (size_t k = path->n; k-- > 0;)
		for (uint32_t i = p->node[path->v[k]].child; i != (k > 0 ? path->v[k - 1] : OVERLAP_NONE);
		     i = p->node[i].sibling)
			push(&all, i);
	for (size_t k = 0; k + 1 < path->n; k++)
		for (uint32_t i = p->node[path->v[k]].sibling; i != OVERLAP_NONE; i = p->node[i].sibling)
			push(&all, i);
	return all;
}

/* Wide runs are few, so they keep the size of a unit.  Their jobs are then short, and cut them into many parts. */
static uint64_t part_bytes(const struct planner *p, uint32_t top)
{
	uint64_t times = p->t->width / (p->node[top].width + 1) / FANOUT;

	return MAX(MIN(times, p->l->run_bytes / p->l->unit), 1) * p->l->unit;
}

/* Merges the path from `bottom` up to its ancestor `top`, and cuts the output into at least so many parts. */
static struct compaction_plan minor(const struct planner *p, uint32_t top, uint32_t bottom, uint64_t parts)
{
	struct list path = { 0 }, subtrees;
	struct compaction_plan plan;
	uint64_t bytes = 0, run_bytes = part_bytes(p, top);

	for (uint32_t i = bottom; i != p->node[top].parent; i = p->node[i].parent) {
		push(&path, i);
		bytes += p->node[i].bytes;
	}
	subtrees = below(p, &path);
	plan = plan_of(p, &path, p->node[top].age);
	parts = MAX(parts, MIN((bytes + run_bytes * 3 / 4) / run_bytes, PARTS_MAX));
	if (plan.n > 0)
		compaction_cuts_divide(&plan.cuts, p->t, subtrees.v, subtrees.n, MAX(parts, 1));
	plan.cuts.at_cut_bytes = 2 * run_bytes;
	plan.cuts.anywhere_bytes = 4 * run_bytes;
	free(subtrees.v);
	return plan;
}

/* --- towards L1 --------------------------------------------------------------------------------------------------- */

/* A stack is a path of L0 runs of about the same key range. */
static bool is_stacked(const struct overlap_node *parent, const struct overlap_node *child)
{
	return !overlap_is_base(child) && 3 * child->width >= 2 * parent->width;
}

static uint32_t bottom_of_stack(const struct planner *p, uint32_t at)
{
	for (uint32_t i = p->node[at].child; i != OVERLAP_NONE;) {
		if (is_stacked(&p->node[at], &p->node[i]))
			i = p->node[at = i].child;
		else
			i = p->node[i].sibling;
	}
	return at;
}

static uint32_t highest_that_fits(const struct planner *p, uint32_t i)
{
	while (p->node[i].parent != OVERLAP_NONE && fits(p, &p->node[p->node[i].parent]))
		i = p->node[i].parent;
	return i;
}

/* How far a minor compaction goes up from `bottom` towards `root`.  It takes all runs of the first age in any case. */
static uint32_t top_of_job(const struct planner *p, uint32_t bottom, uint32_t root)
{
	uint32_t top = OVERLAP_NONE;
	uint64_t bytes = 0;

	for (uint32_t i = bottom; i != OVERLAP_NONE && p->node[i].age <= p->node[root].age; i = p->node[i].parent) {
		bytes += p->node[i].bytes;
		if (top != OVERLAP_NONE && bytes > p->l->job_bytes)
			break;
		top = may_be_top(p, &p->node[i]) ? i : top;
	}
	return top;
}

/*
 * One step in merging a subtree that does not fit into L1: the lowest runs of its stack are cut, so that it falls
 * apart.  A stack on a single base run cannot be cut.
 */
static struct compaction_plan push_down(const struct planner *p, uint32_t root)
{
	uint32_t bottom = bottom_of_stack(p, root), child = p->node[bottom].child, top;
	uint64_t parts;

	if (child == OVERLAP_NONE || p->node[child].sibling == OVERLAP_NONE)
		return major(p, highest_that_fits(p, bottom), 1);
	top = top_of_job(p, bottom, root);
	parts = 2 * total_of(&p->node[top]) / p->l->job_bytes + 1;
	return minor(p, top, bottom, MIN(MAX(parts, 2), FANOUT));
}

/* About how many bytes are written for each byte of the subtree's L0 until it is in L1. */
static double major_cost(const struct planner *p, const struct overlap_node *x)
{
	double cost = ((double)x->base_bytes + (double)p->l->unit / SMALL_DIVISOR) / (double)(x->l0_bytes + 1);

	if (fits(p, x))
		return cost;
	for (uint64_t bytes = total_of(x); bytes > p->l->job_bytes; bytes /= FANOUT)
		cost++;
	return cost;
}

/* Only a major compaction can cut a subtree on one or two leaves, and this one will soon be too large for that. */
static bool is_outgrown(const struct planner *p, const struct overlap_node *x)
{
	return x->l0_bytes >= p->l->job_bytes / 100 * OUTGROWN_PERCENT && x->width <= 2 * p->l->run_bytes;
}

/* So much of L0 is merged into L1 even if the whole store is within its budget: waiting would save little. */
static bool is_ripe(const struct planner *p, const struct overlap_node *x)
{
	uint64_t growth = (uint64_t)((double)x->l0_bytes * (double)p->l->growth_bytes / (double)(p->t->l0_bytes + 1));

	return x->l0_bytes >= growth + MAX(MAJOR_UNITS_MIN * p->l->unit, (x->base_bytes + growth) / 100 * RIPE_PERCENT);
}

/* The cheapest subtree to merge into L1: any if L0 exceeds its budget, else one within a ripe subtree. */
static uint32_t cheapest(const struct planner *p, bool must_fit)
{
	bool *due = mem_new(p->t->n * sizeof *due), all = space_pressure(p->t, p->l) > 0;
	uint32_t best = OVERLAP_NONE;
	double least = INFINITY;

	for (uint32_t k = 0; k < p->t->l0_n; k++) {
		uint32_t i = p->t->l0[k];
		const struct overlap_node *x = &p->node[i];

		due[i] = all || is_ripe(p, x) || is_outgrown(p, x) || (x->parent != OVERLAP_NONE && due[x->parent]);
		if (due[i] && !overlap_is_base(x) && (!must_fit || fits(p, x)) && major_cost(p, x) <= least) {
			least = major_cost(p, x);
			best = i;
		}
	}
	free(due);
	return best;
}

static struct compaction_plan reduce_space(const struct planner *p)
{
	uint32_t best = cheapest(p, false);
	struct compaction_plan plan = { 0 };

	if (best != OVERLAP_NONE && !fits(p, &p->node[best])) {
		plan = push_down(p, best);
		if (plan.n > 0)
			return plan;
		best = cheapest(p, true); /* a smaller compaction may have room */
	}
	return best != OVERLAP_NONE ? major(p, best, 1) : plan;
}

/* --- less depth --------------------------------------------------------------------------------------------------- */

struct path {
	uint32_t top, bottom;
	bool blocked; /* the runs below it must be cut first */
	double gain;
};

static uint32_t highest_child(const struct planner *p, uint32_t parent)
{
	uint32_t best = p->node[parent].child;

	for (uint32_t i = best; i != OVERLAP_NONE; i = p->node[i].sibling) {
		const struct overlap_node *x = &p->node[i], *y = &p->node[best];

		if (x->height > y->height || (x->height == y->height && total_of(x) > total_of(y)))
			best = i;
	}
	return best;
}

static double x_log_x(double x)
{
	return x > 0 ? x * log2(x) : 0;
}

/* The part of a path's output that lies on one subtree cannot be cut.  A large part would make later jobs too large. */
static bool can_cut(const struct planner *p, uint32_t top, const struct overlap_node *bottom, uint64_t bytes)
{
	uint64_t widest = 0;

	for (uint32_t i = bottom->child; i != OVERLAP_NONE; i = p->node[i].sibling)
		widest = MAX(widest, p->node[i].width);
	return (double)bytes * (double)widest <= 3 * (double)part_bytes(p, top) * (double)p->node[top].width;
}

/* Deep paths go first.  In a stall wide ones do, too: many narrow ones would have to be merged to lower the depth. */
static double bonus_of(const struct planner *p, const struct overlap_node *top)
{
	double excess = MAX(p->t->depth + 1.0 - p->l->depth_max, 0);

	return DEEPER_GAIN * (top->above + top->height + excess * (double)top->width / (double)(p->t->width + 1));
}

/*
 * On its way to L1 a row must get into ever denser runs.  The gain of a merge is how often it doubles the density of
 * its average byte: the entropy of its input.
 */
static void try_paths(const struct planner *p, uint32_t top, struct path *best)
{
	double density = 0, gain = 0, bonus = bonus_of(p, &p->node[top]);
	struct path path = { .top = top };
	uint64_t bytes = 0, file_bytes = 0;
	unsigned ages = 0, n = 0;

	for (uint32_t i = top; i != OVERLAP_NONE && !overlap_is_base(&p->node[i]);) {
		const struct overlap_node *x = &p->node[i];
		double width = (double)(x->width + p->l->unit), own = 0;

		if (x->width < p->node[top].width / 4)
			return; /* the parts of the output would be too unequal */
		for (ages++; i != OVERLAP_NONE && p->node[i].age == x->age && !overlap_is_base(&p->node[i]); n++) {
			x = &p->node[i];
			own += (double)(x->bytes + 1) / width;
			bytes += x->bytes + 1;
			file_bytes += x->run->file_bytes;
			i = x->height > 0 ? highest_child(p, i) : OVERLAP_NONE;
		}
		if (bytes > p->l->job_bytes || file_bytes > p->l->room_bytes || n > PATH_RUNS_MAX)
			return;
		gain += width * (x_log_x(density + own) - x_log_x(density) - x_log_x(own));
		density += own;
		path.gain = gain / (double)bytes + bonus;
		if (ages < 2 || path.gain <= best->gain)
			continue;
		path.bottom = (uint32_t)(x - p->node);
		path.blocked = !can_cut(p, top, x, bytes);
		path.gain -= path.blocked ? BLOCKED_GAIN : 0;
		*best = path.gain > best->gain ? path : *best;
	}
}

static struct compaction_plan reduce_depth(const struct planner *p)
{
	struct path best = { .top = OVERLAP_NONE, .gain = -INFINITY };
	uint32_t deep = OVERLAP_NONE;
	const struct overlap_node *x;

	for (uint32_t k = 0; k < p->t->l0_n && p->t->depth > p->l->depth; k++) {
		x = &p->node[p->t->l0[k]];
		if (x->above + x->height < p->l->depth || overlap_is_base(x) || !may_be_top(p, x))
			continue;
		deep = deep == OVERLAP_NONE ? p->t->l0[k] : deep;
		try_paths(p, p->t->l0[k], &best);
	}
	if (deep == OVERLAP_NONE)
		return (struct compaction_plan){ 0 };
	if (best.top == OVERLAP_NONE) /* the runs are too heavy to be merged */
		return push_down(p, deep);
	/* A minor compaction now and a major one later would cost more. */
	x = &p->node[best.top];
	if (fits(p, x) && x->l0_bytes >= x->base_bytes / 100 * L0_PERCENT)
		return major(p, best.top, 1);
	return best.blocked ? push_down(p, best.top) : minor(p, best.top, best.bottom, 1);
}

/* --- fewer files -------------------------------------------------------------------------------------------------- */

/* Looks for many small siblings in a row, from `first` on.  Restores, snapshots and small tables leave them. */
static struct compaction_plan merge_small(const struct planner *p, uint32_t first)
{
	uint64_t bytes = 0, small_bytes = p->t->n > 2 * RUNS_WANTED ? p->l->run_bytes / 2 : p->l->unit / SMALL_DIVISOR;
	size_t n = 0;

	for (uint32_t i = first; i != OVERLAP_NONE; i = p->node[i].sibling) {
		bool small = total_of(&p->node[i]) < small_bytes;

		if (n >= SMALL_RUNS_MAX && (!small || bytes >= p->l->unit || n == PATH_RUNS_MAX))
			break;
		first = n == 0 ? i : first;
		n = small ? n + 1 : 0;
		bytes = small ? bytes + total_of(&p->node[i]) : 0;
	}
	return n >= SMALL_RUNS_MAX ? major(p, first, n) : (struct compaction_plan){ 0 };
}

static struct compaction_plan reduce_files(const struct planner *p)
{
	struct compaction_plan plan = merge_small(p, p->t->n > 0 ? p->t->root : OVERLAP_NONE);

	for (uint32_t k = 0; k < p->t->l0_n && plan.n == 0; k++)
		plan = merge_small(p, p->node[p->t->l0[k]].child);
	return plan;
}

/* --- plans -------------------------------------------------------------------------------------------------------- */

struct compaction_plan compaction_plan_next(const struct overlap_tree *t, const struct compaction_limits *l)
{
	const struct planner p = { t, t->node, l, UINT64_MAX };
	bool depth_first = depth_pressure(t, l) > MIN(space_pressure(t, l), URGENT);
	struct compaction_plan plan = depth_first ? reduce_depth(&p) : reduce_space(&p);

	if (plan.n == 0)
		plan = depth_first ? reduce_space(&p) : reduce_depth(&p);
	return plan.n > 0 ? plan : reduce_files(&p);
}

static bool is_in(const struct overlap_run *r, struct bytes from, struct bytes until)
{
	return bytes_cmp(r->high, from) >= 0 && (until.n == 0 || bytes_cmp(r->low, until) < 0);
}

/* The oldest run goes first, so that the range is a subtree of its own when the newer runs are cut. */
struct compaction_plan compaction_plan_range(const struct overlap_tree *t, const struct compaction_limits *l,
                                             struct bytes from, struct bytes until, uint64_t age)
{
	struct planner p = { t, t->node, l, 2 * l->run_bytes };
	uint64_t from_head = bytes_head(from), until_head = until.n > 0 ? bytes_head(until) : UINT64_MAX;
	uint32_t at = OVERLAP_NONE;
	struct compaction_plan plan;

	for (uint32_t i = 0; i < t->n && t->node[i].low_head <= until_head; i++) {
		const struct overlap_node *x = &t->node[i];

		if (x->high_head < from_head || x->age > age || !is_in(x->run, from, until))
			continue;
		if (overlap_is_base(x))
			p.base_bytes_max += x->bytes;
		else if (at == OVERLAP_NONE || x->age < t->node[at].age)
			at = i;
	}
	if (at == OVERLAP_NONE)
		return (struct compaction_plan){ 0 };
	if (fits(&p, &t->node[at]))
		return major(&p, highest_that_fits(&p, at), 1);
	while (t->node[at].parent != OVERLAP_NONE && is_stacked(&t->node[t->node[at].parent], &t->node[at]))
		at = t->node[at].parent;
	plan = push_down(&p, at);
	compaction_cuts_isolate(&plan.cuts, from, until);
	return plan;
}

/* How many of the newest runs are small, up to the number at which writes stall. */
static uint32_t small_change_logs(const struct overlap_tree *t, const struct compaction_limits *l)
{
	uint32_t n = 0;

	while (n < t->l0_n && n < 2 * COMPACTION_PLAN_CHANGE_LOGS_MAX &&
	       t->node[t->l0[n]].bytes < CHANGE_LOG_RUN_UNITS_MAX * l->unit)
		n++;
	return n;
}

/* The cost is the size of the runs, so an older run that outweighs the newer ones is left out. */
struct compaction_plan compaction_plan_change_logs(const struct overlap_tree *t, const struct compaction_limits *l)
{
	const struct planner p = { t, t->node, l, 0 };
	uint32_t n = small_change_logs(t, l);
	struct list input = { 0 };
	uint64_t bytes = 0;

	if (n <= COMPACTION_PLAN_CHANGE_LOGS_MAX)
		return (struct compaction_plan){ 0 };
	for (uint32_t k = 0; k < n && bytes < JOB_RUNS * l->unit; k++) {
		if (k >= COMPACTION_PLAN_CHANGE_LOGS_MAX / 2 && t->node[t->l0[k]].bytes > bytes)
			break;
		push(&input, t->l0[k]);
		bytes += t->node[t->l0[k]].bytes;
	}
	return plan_of(&p, &input, t->node[t->l0[0]].age);
}

struct compaction_plan_pace compaction_plan_change_logs_pace(const struct overlap_tree *t,
                                                             const struct compaction_limits *l)
{
	return pace_at(pressure(small_change_logs(t, l), COMPACTION_PLAN_CHANGE_LOGS_MAX,
	                        2 * COMPACTION_PLAN_CHANGE_LOGS_MAX),
	               l);
}
