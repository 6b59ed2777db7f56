/*
 * ddb hot: the hot keys and hot partitions of a table.  Routers count the requests.  Nodes know which partitions are at
 * their throughput limit or keep a node busy, and whether a split would help.
 */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "calls/locate.h"
#include "calls/rpc_fanout.h"
#include "cli/report.h"
#include "data/namespace.h"
#include "grammar/command.h"
#include "health/hot_keys.h"
#include "home/home_region.h"
#include "json/json.h"
#include "json/pjson.h"
#include "proto/hot.h"

#define WAIT_MS 2000

struct hot_job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct rpc_fanout_pool *pool;
	struct location location;
	struct hot_keys hot;
	struct rpc_fanout *node, *pressure; /* the answers to hot_ask and to pressure_ask */
	size_t nodes, pressures;
	uint64_t most; /* keys to show */
	bool json;
	struct buf out;
};

/* --- would a split help? */

static void ask_nodes(struct hot_job *j)
{
	j->node = rpc_fanout_nodes(j->home, &j->cluster, MSG_hot_ask, &j->nodes);
	rpc_fanout_again(j->pool, j->node, j->nodes, WAIT_MS);
	j->pressure = rpc_fanout_nodes(j->home, &j->cluster, MSG_pressure_ask, &j->pressures);
	rpc_fanout_again(j->pool, j->pressure, j->pressures, WAIT_MS);
}

/* Any replica may report a partition as hot; *out is the highest report.  False: there is none. */
static bool is_hot(const struct hot_job *j, uint64_t group, struct msg_hot_group *out)
{
	struct msg_hot_told told;
	struct msg_hot_group m;
	struct bytes part;

	*out = (struct msg_hot_group){ .group = 0 };
	for (const struct rpc_fanout *a = j->node; a < j->node + j->nodes; a++) {
		if (!a->answered || a->answer_type != MSG_hot_told ||
		    !msg_get_hot_told(buf_view(&a->answer), &told, MSG_VERSION))
			continue; /* the node is down, or of an earlier version */
		while (msg_list_next(&told.groups, &part))
			if (msg_get_hot_group(part, &m, MSG_VERSION) && m.group == group && m.percent > out->percent)
				*out = m;
	}
	return out->percent > 0;
}

/* The heat of the group's hottest replica that has advice, and that advice in *out.  0: none has. */
static uint32_t heat_of(const struct hot_job *j, uint64_t group, struct msg_hot_group *out)
{
	struct msg_pressure_told told;
	struct msg_group_heat m;
	struct bytes part;
	uint32_t heat = 0;

	for (const struct rpc_fanout *a = j->pressure; a < j->pressure + j->pressures; a++) {
		if (!a->answered || a->answer_type != MSG_pressure_told ||
		    !msg_get_pressure_told(buf_view(&a->answer), &told, MSG_VERSION))
			continue;
		while (msg_list_next(&told.groups, &part)) {
			if (!msg_get_group_heat(part, &m, MSG_VERSION) || m.group != group ||
			    m.advice == MSG_HOT_UNKNOWN || m.leading + m.following + m.reading <= heat)
				continue;
			heat = m.leading + m.following + m.reading;
			*out = (struct msg_hot_group){ .group = group, .advice = m.advice, .share = m.share };
		}
	}
	return heat;
}

/* Append a line if the partition is at its limit, or keeps a node busy. */
static void put_split_advice(struct hot_job *j, uint64_t group)
{
	struct msg_hot_group m;
	bool capped = is_hot(j, group, &m);
	uint32_t heat = capped ? 0 : heat_of(j, group, &m);

	if (capped)
		buf_fmt(&j->out, "\nPartition %llu uses %u %% of the throughput limit of a partition.",
		        (unsigned long long)group, m.percent);
	else if (heat >= HOT_REMARKABLE_HEAT)
		buf_fmt(&j->out, "\nPartition %llu takes %.0f %% of a node.", (unsigned long long)group,
		        100.0 * heat / MSG_PRESSURE_FULL);
	else
		return;
	if (m.advice == MSG_HOT_SPLIT) {
		buf_str(&j->out, capped ? "  If that continues, it will be split." : "  A split would halve that.");
	} else if (m.advice != MSG_HOT_UNKNOWN) {
		buf_str(&j->out, "  A split would not help: ");
		hot_why(&m, &j->out);
		buf_str(&j->out, ".");
	}
	buf_str(&j->out, "\n");
}

/* --- rows */

/* The key's attributes as JSON, as `ddb get` takes and prints them.  To be freed. */
static char *key_json(const struct hot_job *j, struct bytes key)
{
	struct buf b = { 0 };
	struct json_write w = { .b = &b };
	struct item_build item;
	char *text;

	item_build_init(&item);
	item_build_item(&item);
	if (key_attributes(&item, &j->location.table.key, key) && item_build_close(&item))
		pjson_write_item(&w, item_build_view(&item));
	else
		json_write_str(&w, "?");
	text = mem_copy(b.p, b.n);
	item_build_fini(&item);
	buf_fini(&b);
	return text;
}

static void add_key_row(const struct hot_job *j, struct report *r, const struct hot_keys_entry *s)
{
	double share = j->hot.all > 0 ? (double)hot_keys_requests(s) * 100 / (double)j->hot.all : 0;
	struct msg_hot_group m = { .percent = 0 };
	bool key = s->key.n > 0, hot = !key && is_hot(j, s->group, &m);
	struct buf why = { 0 };

	if (hot || (!key && heat_of(j, s->group, &m) >= HOT_REMARKABLE_HEAT))
		hot_why(&m, &why);
	REPORT_ROW(r,
	           { "key", REPORT_JSON, .text = key ? report_keep(r, key_json(j, s->key)) : NULL, .absent = !key,
	             .hidden = !key },
	           { "partition", REPORT_NUMBER, .number = s->group, .hidden = !key },
	           /* as the first column, the partition is aligned to the left */
	           { .title = "PARTITION", .text = report_fmt(r, "%llu", (unsigned long long)s->group), .hidden = key },
	           { "reads", REPORT_REAL, .real = (double)s->reads / 1000, .decimals = 1 },
	           { "writes", REPORT_REAL, .real = (double)s->writes / 1000, .decimals = 1 },
	           { .title = "SHARE", .form = REPORT_REAL, .shown = report_fmt(r, "%.0f %%", share) },
	           { "cap_used", REPORT_NUMBER, .number = m.percent, .absent = !hot, .hidden = true },
	           { "no_split", .text = report_keep(r, mem_copy(why.p, why.n)), .absent = why.n == 0,
	             .hidden = true });
	buf_fini(&why);
}

static void put_rows(struct hot_job *j, const struct hot_keys_entry *s, size_t n)
{
	struct report r;

	report_begin(&r, j->json);
	for (size_t i = 0; i < n; i++)
		add_key_row(j, &r, &s[i]);
	report_end_in(&r, &j->out);
}

static int run_hot(struct hot_job *j, const char *table)
{
	enum result r = locate_table(j->rpc, &j->cluster, table, &j->location);
	bool answered;
	size_t keys;

	if (r != RESULT_OK) {
		log_err("%s: %s", table,
		        r == RESULT_NO_TABLE ? locate_why_missing(&j->cluster) : "ddb-memds does not answer");
		return r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	answered = hot_keys_ask(&j->hot, j->pool, j->home, &j->cluster, j->location.table.id, WAIT_MS);
	for (size_t i = 0; i < j->hot.asks; i++)
		if (!j->hot.ask[i].answered)
			log_warn("%s does not answer: its requests are missing here", j->hot.ask[i].name);
	if (!answered)
		return DDB_EXIT_UNAVAILABLE;
	ask_nodes(j);
	keys = j->hot.keys < j->most ? j->hot.keys : j->most;
	put_rows(j, j->hot.key, keys);
	if (keys > 0 && !j->json)
		buf_str(&j->out, "\n");
	put_rows(j, j->hot.group, j->hot.groups);
	if (j->json)
		return out_write(buf_view(&j->out));
	if (j->hot.groups == 0) {
		log_info("%s: no recent requests", table);
		return 0;
	}
	for (size_t i = 0; i < j->hot.groups; i++)
		put_split_advice(j, j->hot.group[i].group);
	return out_coloured(buf_view(&j->out));
}

int hot_run(int argc, char **argv)
{
	struct hot_job j = { .most = 10 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_U64('n', "keys", "N", "show at most N keys (10)", &j.most, 0, 1000),
		OPT_FLAG('j', "json", "one JSON object a line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb hot",
		.operands = "TABLE",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (!namespace_name_ok(bytes_str(argv[i])))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", argv[i]);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		j.pool = rpc_fanout_open(j.home, &j.cluster, 0);
		code = locate_is_reached(j.rpc, &j.cluster) ? run_hot(&j, argv[i]) : home_say_away(j.home);
		rpc_close(j.rpc);
		rpc_fanout_close(j.pool);
	}
	locate_fini(&j.location);
	hot_keys_fini(&j.hot);
	rpc_fanout_free(j.node, j.nodes);
	rpc_fanout_free(j.pressure, j.pressures);
	buf_fini(&j.out);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
