/* Scrapes the metrics of all processes, and turns their counters into rates.  Asks the nodes for their pressure. */
#include <stdlib.h>
#include <string.h>

#include "calls/rpc_fanout.h"
#include "proto/metrics_parse.h"
#include "base/clock.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "data/namespace.h"
#include "health/hot_keys.h"
#include "status/top.h"

struct times { /* the latency histograms of a process, since it started */
	struct metrics_parse_times sync, behind;
};

struct top_scraper {
	const char *home;
	const struct cluster *cluster;
	struct rpc *rpc;
	struct rpc_fanout_pool *pool;
	struct metrics_parse_counters *samples;
	struct times *now, *before; /* of the processes, in the order of rpc_fanout_everyone */
	size_t processes;
	uint64_t last_us;
	struct buf events; /* of the last response, because autoadmin responds late while the catalogue has no leader */
};

struct scrape {
	struct top_scraper *l;
	struct top *out;
	double seconds; /* since the previous scrape; 0: this is the first */
	size_t tables_cap;
	const char *process;
	struct times *times;
	struct top_node *node; /* NULL if the process is not a node */
};

struct top_scraper *top_scraper_open(const char *home, const struct cluster *c)
{
	struct top_scraper *l = mem_new(sizeof *l);

	l->home = home;
	l->cluster = c;
	l->rpc = rpc_open(home, c);
	l->pool = rpc_fanout_open(home, c, RPC_FANOUT_KEEP);
	l->samples = metrics_parse_new();
	return l;
}

void top_scraper_close(struct top_scraper *l)
{
	rpc_close(l->rpc);
	rpc_fanout_close(l->pool);
	metrics_parse_free(l->samples);
	free(l->now);
	free(l->before);
	buf_fini(&l->events);
	free(l);
}

/* --- one process */

static struct top_table *table_of(struct scrape *k, struct bytes name)
{
	struct top *t = k->out;

	/* A router prints the lines of a table together, so the search starts at the newest table. */
	for (size_t i = t->tables; i-- > 0;)
		if (bytes_is(name, t->table[i].name))
			return &t->table[i];
	MEM_GROW(t->table, t->tables, k->tables_cap, 16);
	t->table[t->tables] = (struct top_table){ .name = mem_copy(name.p, name.n) };
	return &t->table[t->tables++];
}

static void read_table(struct scrape *k, const struct metrics_parse_sample *s, double gain)
{
	struct bytes status = metrics_parse_label(s, "status"), kind = metrics_parse_label(s, "kind");
	struct top_table *t;

	if (gain <= 0)
		return;
	t = table_of(k, metrics_parse_label(s, "table"));
	if (kind.n > 0) {
		*(bytes_is(kind, "write") ? &t->write_units : &t->read_units) += gain;
		return;
	}
	if (status.n == 0) {
		t->ms += gain * 1000; /* the total; counts_to_rates makes it a mean */
		return;
	}
	t->requests += gain;
	t->refused += bytes_is(status, "4xx") ? gain : 0;
	t->throttled += bytes_is(status, "throttled") ? gain : 0;
	t->failed += bytes_is(status, "5xx") ? gain : 0;
	k->out->throttled += bytes_is(status, "throttled") ? gain : 0;
}

static struct top_op *op_of(struct top *t, const struct metrics_parse_sample *s)
{
	struct bytes name = metrics_parse_label(s, "op");

	for (size_t i = 0; i < t->ops; i++)
		if (bytes_is(name, t->op[i].name))
			return &t->op[i];
	MEM_PUSH(t->op, t->ops, (struct top_op){ .name = mem_copy(name.p, name.n) });
	return &t->op[t->ops - 1];
}

static void read_op(struct top *t, const struct metrics_parse_sample *s, double gain)
{
	struct bytes status = metrics_parse_label(s, "status");
	struct top_op *op = op_of(t, s);

	op->requests += gain;
	op->refused += bytes_is(status, "4xx") ? gain : 0;
	op->failed += bytes_is(status, "5xx") ? gain : 0;
}

static struct top_caller *caller_of(struct top *t, const struct msg_process_consumer *m)
{
	for (size_t i = 0; i < t->callers; i++) {
		struct top_caller *c = &t->caller[i];

		if (bytes_is(m->table, c->table) && bytes_is(m->caller, c->name) && bytes_is(m->op, c->op))
			return c;
	}
	MEM_PUSH(t->caller, t->callers,
	         (struct top_caller){ .name = mem_copy(m->caller.p, m->caller.n),
	                              .op = mem_copy(m->op.p, m->op.n),
	                              .table = mem_copy(m->table.p, m->table.n) });
	return &t->caller[t->callers - 1];
}

static void read_callers(struct top *t, struct bytes consumers)
{
	struct msg_process_consumer m;
	struct bytes one;

	while (msg_list_next(&consumers, &one) && msg_get_process_consumer(one, &m, MSG_VERSION)) {
		struct top_caller *c = caller_of(t, &m);

		c->requests += (double)m.requests / 1000;
		c->units += (double)m.units / 1000;
		c->scanned += (double)m.scanned / 1000;
		c->returned += (double)m.returned / 1000;
	}
}

static struct top_link *link_of(struct top *t, const struct metrics_parse_sample *s)
{
	struct bytes table = metrics_parse_label(s, "table"), from = metrics_parse_label(s, "from");

	for (size_t i = 0; i < t->links; i++)
		if (bytes_is(table, t->link[i].table) && bytes_is(from, t->link[i].from))
			return &t->link[i];
	MEM_PUSH(t->link, t->links,
	         (struct top_link){ .table = mem_copy(table.p, table.n), .from = mem_copy(from.p, from.n) });
	return &t->link[t->links - 1];
}

static void read_node(struct scrape *k, const struct metrics_parse_sample *s, double gain)
{
	struct top_node *n = k->node;

	if (bytes_is(s->name, "ddb_node_requests_total"))
		n->requests += gain;
	else if (bytes_is(s->name, "ddb_node_refused_total"))
		n->refused += gain;
	else if (bytes_is(s->name, "process_cpu_seconds_total"))
		n->cpu += gain;
	else if (bytes_is(s->name, "ddb_node_groups_led"))
		n->leads = s->value;
	else if (bytes_is(s->name, "ddb_node_disk_free_bytes"))
		n->free_bytes = s->value;
	else if (bytes_is(s->name, "ddb_log_sync_seconds_bucket"))
		metrics_parse_times_add(&k->times->sync, s);
	else if (bytes_is(s->name, "ddb_node_apply_lag_seconds_bucket"))
		metrics_parse_times_add(&k->times->behind, s);
}

static void read_scraped(struct scrape *k, struct bytes text)
{
	struct metrics_parse_sample s;

	while (metrics_parse_next(&text, &s)) {
		double gain = metrics_parse_increase(k->l->samples, k->process, &s);

		if (k->node != NULL) {
			read_node(k, &s, gain);
		} else if (bytes_is(s.name, "ddb_table_requests_total") ||
		           bytes_is(s.name, "ddb_table_consumed_units_total") ||
		           bytes_is(s.name, "ddb_table_request_seconds_total")) {
			read_table(k, &s, gain);
		} else if (bytes_is(s.name, "ddb_request_seconds_bucket")) {
			s.value = gain;
			metrics_parse_times_add(&op_of(k->out, &s)->times, &s);
		} else if (bytes_is(s.name, "ddb_requests_total")) {
			read_op(k->out, &s, gain);
		} else if (bytes_is(s.name, "ddb_replication_lag_seconds")) {
			link_of(k->out, &s)->lag_ms = s.value * 1000;
		} else if (bytes_is(s.name, "ddb_replication_failing")) {
			link_of(k->out, &s)->failing = s.value != 0;
		}
	}
}

/* --- all processes */

static void list_nodes(struct scrape *k)
{
	const struct cluster *c = k->l->cluster;
	struct top *t = k->out;

	t->node = mem_new((c->nodes_n + 1) * sizeof *t->node);
	for (; t->nodes < c->nodes_n; t->nodes++) {
		t->node[t->nodes].name = mem_str(c->nodes[t->nodes].name);
		t->node[t->nodes].zone = mem_str(c->nodes[t->nodes].zone);
	}
}

static struct top_node *node_of(struct top *t, const char *process)
{
	for (size_t i = 0; strncmp(process, "node-", 5) == 0 && i < t->nodes; i++)
		if (strcmp(t->node[i].name, process + 5) == 0)
			return &t->node[i];
	return NULL;
}

static void ask_processes(struct scrape *k, unsigned wait_ms)
{
	struct top_scraper *l = k->l;
	struct top *t = k->out;
	size_t n, admins = l->cluster->autoadmin.n;
	struct rpc_fanout *asks = rpc_fanout_everyone(l->home, l->cluster, MSG_metrics, &n);
	struct msg_metrics_text m;
	struct msg_process_state state;
	struct msg_admin_done events;
	uint64_t asked_us;

	asks = mem_resize(asks, (n + admins) * sizeof *asks);
	rpc_fanout_autoadmins(l->home, l->cluster, asks + n,
	                      admin_events(&(struct msg_events_ask){ .newest = TOP_EVENTS }));
	/* Processes read their counters when they are asked, however long the round then waits for one that hangs. */
	asked_us = clock_us();
	rpc_fanout_again(l->pool, asks, n + admins, wait_ms);
	t->us = clock_wall_us();
	k->seconds = l->last_us > 0 ? (double)(asked_us - l->last_us) / 1e6 : 0;
	l->last_us = asked_us;
	free(l->before);
	/* If the number of processes has changed, the old histograms cannot be matched with them. */
	l->before = l->processes == n && l->now != NULL ? l->now : mem_new((n + 1) * sizeof *l->before);
	if (l->before != l->now)
		free(l->now);
	l->now = mem_new((n + 1) * sizeof *l->now);
	l->processes = n;
	metrics_parse_next_scrape(l->samples);
	for (size_t i = 0; i < n; i++) {
		if (!asks[i].answered || asks[i].answer_type != MSG_metrics_text ||
		    !msg_get_metrics_text(buf_view(&asks[i].answer), &m, MSG_VERSION)) {
			buf_fmt(&t->away, " %s", asks[i].name);
			continue;
		}
		t->answers++;
		k->process = asks[i].name;
		k->times = &l->now[i];
		k->node = node_of(t, asks[i].name);
		read_scraped(k, m.text);
		rpc_fanout_state(&asks[i], &state);
		read_callers(t, state.consumers);
		if (k->node != NULL) {
			k->node->up = true;
			k->node->disk_low = state.disk_low.n > 0 || state.disk_full != 0;
			k->node->sync_median_ms = (double)state.sync_us / 1000;
			k->node->sync_ms = metrics_parse_times_at(&l->now[i].sync, &l->before[i].sync, 0.99);
			k->node->behind_ms = metrics_parse_times_at(&l->now[i].behind, &l->before[i].behind, 0.99);
		}
	}
	if (rpc_fanout_active(asks + n, admins, ADMIN_events, &events) == RESULT_OK)
		buf_set(&l->events, events.body);
	buf_bytes(&t->events, buf_view(&l->events));
	rpc_fanout_free(asks, n + admins);
}

static int by_op_requests(const void *a, const void *b)
{
	double x = ((const struct top_op *)a)->requests, y = ((const struct top_op *)b)->requests;

	return (x < y) - (x > y);
}

/* Makes rates of the operations' counts, adds them up for the cluster, and drops the idle operations. */
static void sum_ops(struct top *t, double by)
{
	struct metrics_parse_times all = { 0 };

	for (size_t i = 0; i < t->ops; i++) {
		struct top_op *op = &t->op[i];

		op->requests *= by;
		op->refused *= by;
		op->failed *= by;
		t->requests += op->requests;
		t->failed += op->failed;
		metrics_parse_times_between(&all, NULL, &op->times);
	}
	t->ms = metrics_parse_times_at(&all, NULL, 0.99);
	if (t->ops > 0)
		qsort(t->op, t->ops, sizeof *t->op, by_op_requests);
	while (t->ops > 0 && t->op[t->ops - 1].requests == 0)
		free(t->op[--t->ops].name);
}

/* Wasteful callers come first, so that a small window has them. */
static int by_caller_units(const void *a, const void *b)
{
	double x = ((const struct top_caller *)a)->units, y = ((const struct top_caller *)b)->units;

	if (top_is_wasteful(a) != top_is_wasteful(b))
		return top_is_wasteful(a) ? -1 : 1;
	return (x < y) - (x > y);
}

static int by_requests(const void *a, const void *b)
{
	double x = ((const struct top_table *)a)->requests, y = ((const struct top_table *)b)->requests;

	return (x < y) - (x > y);
}

static int by_node_requests(const void *a, const void *b)
{
	double x = ((const struct top_node *)a)->requests, y = ((const struct top_node *)b)->requests;

	return (x < y) - (x > y);
}

static int by_part_requests(const void *a, const void *b)
{
	const struct top_part *x = a, *y = b;

	return (x->reads + x->writes < y->reads + y->writes) - (x->reads + x->writes > y->reads + y->writes);
}

static int by_lag(const void *a, const void *b)
{
	double x = ((const struct top_link *)a)->lag_ms, y = ((const struct top_link *)b)->lag_ms;

	return (x < y) - (x > y);
}

static void counts_to_rates(struct scrape *k)
{
	struct top *t = k->out;
	double by = k->seconds > 0 ? 1 / k->seconds : 0;

	t->throttled *= by;
	sum_ops(t, by);
	for (struct top_node *n = t->node; n < t->node + t->nodes; n++) {
		n->requests *= by;
		n->refused *= by;
		n->cpu *= by;
	}
	for (struct top_table *x = t->table; x < t->table + t->tables; x++) {
		x->ms = x->requests > 0 ? x->ms / x->requests : 0;
		x->requests *= by;
		x->refused *= by;
		x->throttled *= by;
		x->failed *= by;
		x->read_units *= by;
		x->write_units *= by;
	}
	qsort(t->node, t->nodes, sizeof *t->node, by_node_requests);
	if (t->tables > 0)
		qsort(t->table, t->tables, sizeof *t->table, by_requests);
}

/* --- partitions of the busiest tables */

static void ask_parts(struct scrape *k, struct top_table *x, unsigned wait_ms)
{
	struct top *t = k->out;
	struct location location = { 0 };
	struct hot_keys s = { 0 };

	if (locate_table(k->l->rpc, k->l->cluster, x->name, &location) != RESULT_OK)
		return;
	if (hot_keys_ask(&s, k->l->pool, k->l->home, k->l->cluster, location.table.id, wait_ms) && s.groups > 0)
		t->part = mem_resize(t->part, (t->parts + s.groups) * sizeof *t->part);
	for (size_t i = 0; i < s.groups; i++)
		t->part[t->parts++] = (struct top_part){ .table = x->name,
			                                 .group = s.group[i].group,
			                                 .reads = (double)s.group[i].reads / 1000,
			                                 .writes = (double)s.group[i].writes / 1000 };
	if (s.keys > 0 && s.all > 0) {
		x->hot_advice = hot_keys_advice(&s, &s.key[0]);
		x->hot_share = (double)hot_keys_requests(&s.key[0]) / (double)s.all;
	}
	hot_keys_fini(&s);
	locate_fini(&location);
}

/* --- pressure and heat */

static double percent_of(double millionths)
{
	return millionths * 100 / MSG_PRESSURE_FULL;
}

static int by_group(const void *a, const void *b)
{
	uint64_t x = ((const struct top_part *)a)->group, y = ((const struct top_part *)b)->group;

	return (x > y) - (x < y);
}

/* t->part is sorted by group. */
static void read_heat(struct top *t, struct bytes groups)
{
	struct msg_group_heat m;
	struct bytes one;

	while (t->parts > 0 && msg_list_next(&groups, &one) && msg_get_group_heat(one, &m, MSG_VERSION)) {
		struct top_part key = { .group = m.group }, *p = bsearch(&key, t->part, t->parts, sizeof key, by_group);
		double heat = percent_of((double)m.leading + m.following + m.reading);

		if (p != NULL && heat > p->heat)
			p->heat = heat;
	}
}

/* Only nodes that have just answered are asked, so that one that hangs does not delay the screen twice. */
static void ask_pressure(struct scrape *k, unsigned wait_ms)
{
	struct top *t = k->out;
	size_t n, up = 0;
	struct rpc_fanout *asks = rpc_fanout_nodes(k->l->home, k->l->cluster, MSG_pressure_ask, &n);
	struct msg_pressure_told m;
	bool measured = false;

	for (size_t i = 0; i < n; i++) {
		struct rpc_fanout ask = asks[i];

		if (node_of(t, ask.name)->up) {
			asks[i] = asks[up];
			asks[up++] = ask;
		}
	}
	rpc_fanout_again(k->l->pool, asks, up, wait_ms);
	if (t->parts > 0)
		qsort(t->part, t->parts, sizeof *t->part, by_group);
	for (const struct rpc_fanout *a = asks; a < asks + up; a++) {
		struct top_node *node = node_of(t, a->name);

		if (!a->answered || a->answer_type != MSG_pressure_told ||
		    !msg_get_pressure_told(buf_view(&a->answer), &m, MSG_VERSION))
			continue;
		measured = node->measured = true;
		node->pressure = percent_of(m.pressure);
		node->loop = percent_of(m.loop);
		node->syncs = percent_of(m.sync);
		read_heat(t, m.groups);
	}
	for (size_t i = 0; i < t->parts; i++)
		t->part[i].measured = measured;
	rpc_fanout_free(asks, n);
}

void top_scrape(struct top_scraper *l, unsigned wait_ms, struct top *out)
{
	struct scrape k = { .l = l, .out = out };

	*out = (struct top){ 0 };
	list_nodes(&k);
	ask_processes(&k, wait_ms);
	counts_to_rates(&k);
	for (size_t i = 0, asked = 0; i < out->tables && asked < TOP_HOT_TABLES; i++)
		if (namespace_name_ok(bytes_str(out->table[i].name))) { /* skip "(others)" */
			ask_parts(&k, &out->table[i], wait_ms);
			asked++;
		}
	ask_pressure(&k, wait_ms);
	if (out->parts > 0)
		qsort(out->part, out->parts, sizeof *out->part, by_part_requests);
	if (out->callers > 0)
		qsort(out->caller, out->callers, sizeof *out->caller, by_caller_units);
	if (out->links > 0)
		qsort(out->link, out->links, sizeof *out->link, by_lag);
}

void top_fini(struct top *t)
{
	for (size_t i = 0; i < t->nodes; i++) {
		free(t->node[i].name);
		free(t->node[i].zone);
	}
	for (size_t i = 0; i < t->tables; i++)
		free(t->table[i].name);
	for (size_t i = 0; i < t->links; i++) {
		free(t->link[i].table);
		free(t->link[i].from);
	}
	for (size_t i = 0; i < t->ops; i++)
		free(t->op[i].name);
	for (size_t i = 0; i < t->callers; i++) {
		free(t->caller[i].name);
		free(t->caller[i].op);
		free(t->caller[i].table);
	}
	free(t->op);
	free(t->caller);
	free(t->link);
	free(t->node);
	free(t->table);
	free(t->part);
	buf_fini(&t->away);
	buf_fini(&t->events);
	*t = (struct top){ 0 };
}
