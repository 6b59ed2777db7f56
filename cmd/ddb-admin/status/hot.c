/*
 * ddb hot: the hot keys and hot partitions of a table, or of all tables.  Routers count the requests.  Nodes know which
 * partitions are at their throughput limit or keep a node busy, and whether a split would help.
 */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/text.h"
#include "calls/locate.h"
#include "calls/rpc_fanout.h"
#include "cli/layout.h"
#include "cli/report.h"
#include "data/index.h"
#include "data/namespace.h"
#include "grammar/command.h"
#include "health/hot_keys.h"
#include "home/home_region.h"
#include "json/json.h"
#include "json/pjson.h"
#include "proto/hot.h"

#define WAIT_MS 2000
#define PARTITIONS_OF_ALL 10 /* shown if no table is named */

struct hot_table {
	char *label;
	bool is_index; /* nodes write it, so routers count only its reads */
	struct location location;
	struct hot_keys hot;
};

struct hot_row {
	size_t table; /* index in hot_job */
	struct hot_keys_entry entry;
};

struct hot_job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct rpc_fanout_pool *pool;
	const char *named; /* the table of the command line, or NULL */
	struct hot_table *table;
	struct hot_row *key, *group;
	size_t tables, keys, groups;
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

/* The heat of the group's hottest replica.  With `out` only replicas with advice count, and *out gets it. */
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
			    (out != NULL && m.advice == MSG_HOT_UNKNOWN) || m.leading + m.following + m.reading <= heat)
				continue;
			heat = m.leading + m.following + m.reading;
			if (out != NULL)
				*out = (struct msg_hot_group){ .group = group, .advice = m.advice, .share = m.share };
		}
	}
	return heat;
}

/* Append a line if the partition is at its limit, or keeps a node busy. */
static void put_split_advice(struct hot_job *j, uint64_t group)
{
	struct buf line = { 0 };
	struct msg_hot_group m;
	bool capped = is_hot(j, group, &m);
	uint32_t heat = capped ? 0 : heat_of(j, group, &m);

	if (capped)
		buf_fmt(&line, "Partition %llu uses %u %% of the throughput limit of a partition.",
		        (unsigned long long)group, m.percent);
	else if (heat >= HOT_REMARKABLE_HEAT)
		buf_fmt(&line, "Partition %llu takes %.0f %% of a node.", (unsigned long long)group,
		        100.0 * heat / MSG_PRESSURE_FULL);
	else
		return;
	if (m.advice == MSG_HOT_SPLIT) {
		buf_str(&line, capped ? "  If that continues, it will be split." : "  A split would halve that.");
	} else if (m.advice != MSG_HOT_UNKNOWN) {
		buf_str(&line, "  A split would not help: ");
		hot_why(&m, &line);
		buf_str(&line, ".");
	}
	buf_str(&j->out, "\n");
	layout_line(&j->out, "", "%.*s", BYTES_ARG(line));
	buf_fini(&line);
}

/* --- rows */

/* The key's attributes as JSON, as `ddb get` takes and prints them.  To be freed. */
static char *key_json(const struct hot_table *t, struct bytes key)
{
	struct buf b = { 0 };
	struct json_write w = { .b = &b };
	struct key_schema of_query = t->location.table.key;
	struct item_build item;
	char *text;

	of_query.n = of_query.hash_n;
	item_build_init(&item);
	item_build_item(&item);
	if ((key_attributes(&item, &t->location.table.key, key) || key_attributes(&item, &of_query, key)) &&
	    item_build_close(&item))
		pjson_write_item(&w, item_build_view(&item));
	else
		json_write_str(&w, "?");
	text = mem_copy(b.p, b.n);
	item_build_fini(&item);
	buf_fini(&b);
	return text;
}

static void add_key_row(const struct hot_job *j, struct report *r, const struct hot_row *row)
{
	const struct hot_table *t = &j->table[row->table];
	const struct hot_keys_entry *s = &row->entry;
	double share = t->hot.all > 0 ? (double)hot_keys_requests(s) * 100 / (double)t->hot.all : 0;
	struct msg_hot_group m = { .percent = 0 };
	bool key = s->key.n > 0, hot = !key && is_hot(j, s->group, &m);
	bool has_heat = !key && t->is_index && j->named != NULL;
	double heat = has_heat ? 100.0 * heat_of(j, s->group, NULL) / MSG_PRESSURE_FULL : 0;
	struct buf why = { 0 };

	if (hot || (!key && heat_of(j, s->group, &m) >= HOT_REMARKABLE_HEAT))
		hot_why(&m, &why);
	REPORT_ROW(
		r, { "table", .text = t->label, .hidden = j->named != NULL, .absent = j->named != NULL, .cut = true },
		{ "key", REPORT_JSON, .text = key ? report_keep(r, key_json(t, s->key)) : NULL, .absent = !key,
	          .hidden = !key, .cut = true },
		{ "partition", REPORT_NUMBER, .number = s->group, .hidden = !key },
		/* as the first column, the partition is aligned to the left */
		{ .title = "PARTITION", .text = report_fmt(r, "%llu", (unsigned long long)s->group), .hidden = key },
		{ "reads", REPORT_REAL, .real = (double)s->reads / 1000, .decimals = 1 },
		{ "writes", REPORT_REAL, .real = (double)s->writes / 1000, .decimals = 1, .none = t->is_index },
		{ .title = "SHARE", .form = REPORT_REAL, .shown = report_fmt(r, "%.0f %%", share) },
		{ "heat", REPORT_REAL, .real = heat, .decimals = 2, .shown = report_fmt(r, "%.1f %%", heat),
	          .absent = !has_heat, .hidden = !has_heat },
		{ "cap_used", REPORT_NUMBER, .number = m.percent, .absent = !hot, .hidden = true },
		{ "no_split", .text = report_keep(r, mem_copy(why.p, why.n)), .absent = why.n == 0, .hidden = true });
	buf_fini(&why);
}

static void put_rows(struct hot_job *j, const struct hot_row *s, size_t n)
{
	struct report r;

	report_begin(&r, j->json);
	for (size_t i = 0; i < n; i++)
		add_key_row(j, &r, &s[i]);
	report_end_in(&r, &j->out);
}

/* --- asking the routers */

static enum result add_hot_table(struct hot_job *j, const char *name, struct bytes label)
{
	struct hot_table t = { 0 };
	enum result r = locate_table(j->rpc, &j->cluster, name, &t.location);

	if (r != RESULT_OK)
		return r;
	t.label = mem_copy(label.p, label.n);
	t.is_index = strchr(t.label, '/') != NULL;
	hot_keys_ask(&t.hot, j->pool, j->home, &j->cluster, t.location.table.id, WAIT_MS);
	for (size_t i = 0; i < t.hot.keys; i++)
		MEM_PUSH(j->key, j->keys, (struct hot_row){ j->tables, t.hot.key[i] });
	for (size_t i = 0; i < t.hot.groups; i++)
		MEM_PUSH(j->group, j->groups, (struct hot_row){ j->tables, t.hot.group[i] });
	MEM_PUSH(j->table, j->tables, t);
	return RESULT_OK;
}

static int say_silent_routers(const struct hot_keys *s)
{
	int code = DDB_EXIT_UNAVAILABLE;

	for (size_t i = 0; i < s->asks; i++)
		if (s->ask[i].answered)
			code = 0;
		else
			log_warn("%s does not respond, so its requests are not counted", s->ask[i].name);
	return code;
}

static int say_not_located(const struct hot_job *j, const char *table, enum result r)
{
	log_err("%s: %s", table, r == RESULT_NO_TABLE ? locate_why_missing(&j->cluster) : "ddb-memds does not respond");
	return r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
}

/* A partition of an index may be busy with writes alone. */
static void add_unread_partitions(struct hot_job *j)
{
	const struct hot_table *t = &j->table[0];

	for (const struct location_part *p = t->location.part; p < t->location.part + t->location.parts; p++) {
		bool listed = false;

		for (size_t i = 0; i < t->hot.groups; i++)
			listed |= t->hot.group[i].group == p->group;
		if (!listed)
			MEM_PUSH(j->group, j->groups, (struct hot_row){ .entry.group = p->group });
	}
}

/* *rows gets the name of the index's hidden table, to be freed.  0, or an exit code after logging why. */
static int find_index_rows(struct hot_job *j, const char *slash, char **rows)
{
	char *table = mem_copy(j->named, (size_t)(slash - j->named));
	struct location location = { 0 };
	struct index_set indexes = { 0 };
	const struct index *x = NULL;
	enum result r = locate_table(j->rpc, &j->cluster, table, &location);
	int code = DDB_EXIT_NEGATIVE;

	if (r == RESULT_OK && index_set_init(&indexes, location.table.definition))
		x = index_set_find(&indexes, bytes_str(slash + 1));
	if (r != RESULT_OK) {
		code = say_not_located(j, table, r);
	} else if (x == NULL) {
		log_err("%s: no such index; `ddb index %s` lists them", j->named, table);
	} else if (x->local) {
		log_err("%s: a local index is counted with its table; run `ddb hot %s`", j->named, table);
	} else {
		*rows = mem_copy(x->table.p, x->table.n);
		code = 0;
	}
	index_set_fini(&indexes);
	locate_fini(&location);
	free(table);
	return code;
}

static int ask_named_table(struct hot_job *j)
{
	const char *slash = strchr(j->named, '/');
	char *rows = NULL;
	int code = slash != NULL ? find_index_rows(j, slash, &rows) : 0;
	enum result r;

	if (code != 0)
		return code;
	r = add_hot_table(j, rows != NULL ? rows : j->named, bytes_str(j->named));
	free(rows);
	if (r == RESULT_OK && slash != NULL)
		add_unread_partitions(j);
	return r == RESULT_OK ? say_silent_routers(&j->table[0].hot) : say_not_located(j, j->named, r);
}

/* The n hottest keys lie in the n tables whose hottest key is hottest.  The same holds for partitions. */
static bool is_among_hottest(const struct hot_job *j, const struct hot_keys *all, const struct msg_hot_table *t)
{
	size_t by_key = 0, by_group = 0;

	for (const struct msg_hot_table *x = all->table; x < all->table + all->tables; x++) {
		by_key += x->key > t->key || (x->key == t->key && x < t);
		by_group += x->group > t->group || (x->group == t->group && x < t);
	}
	return by_key < j->most || by_group < PARTITIONS_OF_ALL;
}

static int ask_all_tables(struct hot_job *j)
{
	struct hot_keys all = { 0 };
	int code;

	hot_keys_ask(&all, j->pool, j->home, &j->cluster, HOT_KEYS_ALL, WAIT_MS);
	code = say_silent_routers(&all);
	for (size_t i = 0; code == 0 && i < all.tables; i++) {
		const struct msg_hot_table *t = &all.table[i];
		char *name = mem_copy(t->name.p, t->name.n);

		if (is_among_hottest(j, &all, t) && add_hot_table(j, name, t->label) == RESULT_UNAVAILABLE)
			code = say_not_located(j, name, RESULT_UNAVAILABLE);
		free(name);
	}
	hot_keys_fini(&all);
	return code;
}

/* Such a router lists no tables.  It does not report its recent requests either. */
static bool has_earlier_router(struct hot_job *j)
{
	size_t n;
	struct rpc_fanout *asks = rpc_fanout_routers(j->home, &j->cluster, MSG_metrics, &n);
	struct msg_process_state m;
	bool has = false;

	rpc_fanout_again(j->pool, asks, n, WAIT_MS);
	for (size_t i = 0; i < n; i++)
		has |= rpc_fanout_state(&asks[i], &m) && m.recent_ms == 0;
	rpc_fanout_free(asks, n);
	return has;
}

/* --- the command */

static int by_row_requests(const void *a, const void *b)
{
	uint64_t x = hot_keys_requests(&((const struct hot_row *)a)->entry),
		 y = hot_keys_requests(&((const struct hot_row *)b)->entry);

	return (x < y) - (x > y);
}

static size_t keep_hottest(struct hot_row *row, size_t n, size_t most)
{
	if (n > 0)
		qsort(row, n, sizeof *row, by_row_requests);
	return n < most ? n : most;
}

static void put_hot_notes(struct hot_job *j)
{
	const char *advice = j->keys > 0 ? hot_keys_advice(&j->table[j->key[0].table].hot, &j->key[0].entry) : NULL;
	bool has_index = false;

	for (size_t i = 0; i < j->groups; i++)
		has_index |= j->table[j->group[i].table].is_index;
	if (advice != NULL)
		buf_fmt(&j->out, "\nThe first key is hot:\n  %s\n", advice);
	if (has_index)
		buf_fmt(&j->out, "\nWrites to an index are not counted; %s.\n",
		        j->named != NULL ? "HEAT, the share of a node, has their cost"
		                         : "`ddb hot TABLE/INDEX` shows their cost");
}

static int run_hot(struct hot_job *j)
{
	int code = j->named != NULL ? ask_named_table(j) : ask_all_tables(j);

	if (code != 0)
		return code;
	ask_nodes(j);
	j->keys = keep_hottest(j->key, j->keys, j->most);
	j->groups = keep_hottest(j->group, j->groups, j->named != NULL ? SIZE_MAX : PARTITIONS_OF_ALL);
	put_rows(j, j->key, j->keys);
	if (j->keys > 0 && !j->json)
		buf_str(&j->out, "\n");
	put_rows(j, j->group, j->groups);
	if (j->json)
		return out_write(buf_view(&j->out));
	if (j->groups == 0) {
		if (j->named != NULL)
			log_info("%s: no recent requests", j->named);
		else if (has_earlier_router(j))
			log_info("a router runs an earlier version, so you must name a table");
		else
			log_info("no recent requests");
		return 0;
	}
	for (size_t i = 0; i < j->groups; i++)
		put_split_advice(j, j->group[i].entry.group);
	put_hot_notes(j);
	return out_coloured(buf_view(&j->out));
}

static bool is_hot_operand(const char *text)
{
	struct bytes rest = bytes_str(text);

	return namespace_name_ok(text_take_until(&rest, '/')) && (strchr(text, '/') == NULL || table_name_ok(rest));
}

int hot_run(int argc, char **argv)
{
	struct hot_job j = { .most = 10 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_U64('n', "keys", "N", "show at most N keys (default: 10)", &j.most, 0, 1000),
		OPT_FLAG('j', "json", "print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb hot",
		.operands = "[TABLE[/INDEX]]",
		.example = "ddb hot music",
		.opts = opts,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	j.named = i < argc ? argv[i] : NULL;
	if (j.named != NULL && !is_hot_operand(j.named))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _, and so has an index's",
		         argv[i]);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		j.pool = rpc_fanout_open(j.home, &j.cluster, RPC_FANOUT_KEEP);
		code = locate_is_reached(j.rpc, &j.cluster) ? run_hot(&j) : home_say_away(j.home);
		rpc_close(j.rpc);
		rpc_fanout_close(j.pool);
	}
	for (size_t t = 0; t < j.tables; t++) {
		free(j.table[t].label);
		locate_fini(&j.table[t].location);
		hot_keys_fini(&j.table[t].hot);
	}
	free(j.table);
	free(j.key);
	free(j.group);
	rpc_fanout_free(j.node, j.nodes);
	rpc_fanout_free(j.pressure, j.pressures);
	buf_fini(&j.out);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
