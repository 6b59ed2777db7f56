/* ddb-autoadmin: the control plane.  See ddb-autoadmin(8). */
#include <stdlib.h>
#include <string.h>

#include "autoadmin.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/catalogue.h"

#define TICK_MS 50

static struct daemon d = DAEMON_INIT;
static struct aa aa = { .d = &d };
static const char *listen_addr;
static uint64_t lease_ms = 6000, await_ms = 1000, replace_ms, split_bytes = AA_SPLIT_BYTES,
		split_hot_ms = AA_SPLIT_HOT_MS;
static uint64_t stream_ms = AA_STREAM_MS;
static struct throughput_limits figures;
static uv_timer_t tick;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_STR('l', "listen", "ADDR", "listen there and not where the cluster file says", &listen_addr),
	OPT_MS(0, "lease", "TIME", "how long one that has died stays the active one", &lease_ms, 300, 60000),
	OPT_MS(0, "table-wait", "TIME",
	       "the answer to a change of a table waits so long for the table to be ready (1s)", &await_ms, 0, 8000),
	OPT_MS(0, "replace-after", "TIME", "make the replicas of a node anew elsewhere when it is down for so long",
	       &replace_ms, 1000, 30 * 86400000ull),
	OPT_SIZE(0, "split-bytes", "BYTES", "split partitions with more bytes of items; 0: never (10G)", &split_bytes,
	         0, 1ull << 50),
	OPT_MS(0, "split-hot", "TIME", "split partitions that use all they may for so long; 0: never (1m)",
	       &split_hot_ms, 0, 86400000),
	OPT_FLAG(0, "one-partition", "new tables have one partition, whatever their throughput", &aa.one_partition),
	OPT_MS(0, "stream", "TIME", "the stream of a deleted table can be read for so long (24h)", &stream_ms, 0,
	       AA_STREAM_MS),
	THROUGHPUT_LIMITS_OPTS(figures),
	OPT_END,
};
static const struct opt_usage usage = {
	.program = "ddb-autoadmin",
	.what = "create, place and heal tables",
	.opts = opts,
};

static void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct aa *a = arg;

	if (type == MSG_admin)
		tables_admin(a, net_conn_id(c), rid, body);
	else if (type == MSG_join && net_conn_role(c) != NET_NODE)
		net_conn_drop(c, "only nodes join");
	else if (type == MSG_join)
		nodes_join(a, net_conn_id(c), net_conn_number(c), rid, body);
	else
		net_conn_drop(c, "not a message for autoadmin");
}

static void on_tick(uv_timer_t *t)
{
	struct aa *a = t->data;

	lease_tick(a);
	nodes_tick(a);
	logs_tick(a);
	moves_tick(a);
	splits_tick(a);
	hot_tick(a);
	learn_tick(a);
	state_run(a);
	troubles_tick(a);
	events_tick(a);
	await_run(a);
}

static void on_metrics(void *arg, struct buf *out)
{
	struct aa *a = arg;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_autoadmin_changes_total", NULL, "writes to the catalogue", &a->changes),
		METRICS_COUNT("ddb_autoadmin_heals_total", NULL, "members replaced", &a->heals),
		METRICS_COUNT("ddb_autoadmin_moves_total", NULL, "replicas that other nodes begin to take over",
		              &a->moved),
		METRICS_COUNT("ddb_autoadmin_splits_total", NULL, "partitions that became two", &a->split),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	troubles_metrics(a, out);
}

/* The owner number of a lease: a hash of the address, so that a restarted process has the same number. */
static uint64_t owner_of(const char *addr)
{
	return bytes_fnv(BYTES_FNV, bytes_str(addr)) >> 1;
}

/* Until the catalogue is read, its group's members and the nodes are those of the cluster file. */
static void first_nodes(struct aa *a)
{
	const struct cluster *c = &d.cluster;

	a->catalogue = (struct aa_partition){ .group = CATALOGUE_GROUP };
	for (size_t i = 0; i < c->nodes_n; i++) {
		const struct cluster_node *n = &c->nodes[i];

		state_add_node(a, &(struct aa_node){ .number = n->number,
		                                     .incarnation = n->incarnation,
		                                     .attempt = 0,
		                                     .name = n->name,
		                                     .zone = n->zone,
		                                     .addr = n->addr });
		if (i < CATALOGUE_REPLICAS)
			a->catalogue.member[a->catalogue.nmembers++] = n->incarnation;
	}
}

static void drain(void *arg)
{
	(void)arg;
	daemon_end(&d, DDB_EXIT_DONE);
}

static int serve(struct aa *a)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.autoadmin);
	char *absolute;

	if (addr == NULL)
		opt_fail(&usage, "the cluster file names no autoadmin, and there is no --listen");
	absolute = daemon_addr(&d, addr);
	a->server = net_listen(d.net, absolute, on_message, a);
	free(absolute);
	if (a->server == NULL)
		return DDB_EXIT_USAGE;
	a->owner = owner_of(addr);
	a->lease_ms = lease_ms;
	a->await_ms = await_ms;
	a->replace_ms = replace_ms;
	a->split_bytes = split_bytes;
	a->split_hot_ms = split_hot_ms;
	a->stream_ms = stream_ms;
	a->figures = figures;
	a->level = a->born = FORMAT_LEVEL_FIRST;
	LIST_INIT(&a->calls);
	TAILQ_INIT(&a->awaits);
	a->jobs_end = &a->jobs;
	a->hasher = key_hasher_new();
	item_build_init(&a->build);
	net_on_metrics(d.net, on_metrics, a);
	events_open(a);
	events_limits_open(a);
	first_nodes(a);
	push_init(a);
	uv_timer_init(&d.loop, &tick);
	tick.data = a;
	uv_timer_start(&tick, on_tick, 0, TICK_MS);
	daemon_ready(&d);
	return daemon_run(&d, drain, NULL);
}

int main(int argc, char **argv)
{
	int code;

	log_open("ddb-autoadmin");
	opt_parse(&usage, argc, argv);
	code = daemon_open(&d, "ddb-autoadmin", NET_AUTOADMIN, NULL);
	if (code == 0) {
		code = serve(&aa);
		if (aa.links != NULL)
			uv_close((uv_handle_t *)&tick, NULL);
		state_abandon(&aa);
		aa.stopping = true;
		cat_stop(&aa);
	}
	daemon_close(&d);
	state_clear(&aa);
	troubles_clear(&aa);
	events_free(&aa);
	failures_free(&aa);
	events_limits_free(&aa);
	nodes_fini(&aa);
	free(aa.links);
	key_hasher_free(aa.hasher);
	item_build_fini(&aa.build);
	return code;
}
