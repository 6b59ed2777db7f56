/*
 * ddb hot: which keys and partitions of a table the requests of the last seconds were for.  Routers count them.  Nodes
 * know which partitions use all that they may, and whether a split would help.
 */
#include <stdlib.h>

#include "admin/hot_keys.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/term_table.h"
#include "cluster/home.h"
#include "cluster/locate.h"
#include "cluster/rpc_fanout.h"
#include "cmd.h"
#include "json/json.h"
#include "json/pjson.h"
#include "proto/hot.h"

#define WAIT_MS 2000

struct job {
	char *home;
	struct cluster cluster;
	struct rpc *link;
	struct asker *asker;
	struct location place;
	struct hot_keys spots;
	struct rpc_fanout *node;
	size_t nodes;
	uint64_t most; /* keys to show */
	bool json;
	struct buf out;
};

/* --- partitions that use all they may */

static void ask_the_nodes(struct job *j)
{
	j->node = rpc_fanout_nodes(j->home, &j->cluster, MSG_hot_ask, &j->nodes);
	rpc_fanout_again(j->asker, j->node, j->nodes, WAIT_MS);
}

/*
 * What the nodes say of a partition: every replica may say something, and the one that is hottest counts.  False: it is
 * not hot.
 */
static bool is_hot(const struct job *j, uint64_t group, struct msg_hot_group *out)
{
	struct msg_hot_told told;
	struct msg_hot_group m;
	struct bytes part;

	*out = (struct msg_hot_group){ .group = 0 };
	for (const struct rpc_fanout *a = j->node; a < j->node + j->nodes; a++) {
		if (!a->answered || a->answer_type != MSG_hot_told ||
		    !msg_get_hot_told(buf_view(&a->answer), &told, MSG_VERSION))
			continue; /* it is down, or of an earlier version */
		while (msg_list_next(&told.groups, &part))
			if (msg_get_hot_group(part, &m, MSG_VERSION) && m.group == group && m.percent > out->percent)
				*out = m;
	}
	return out->percent > 0;
}

/* A sentence or two for each. */
static void explain(struct job *j)
{
	struct msg_hot_group m;

	for (size_t i = 0; i < j->spots.groups; i++) {
		if (!is_hot(j, j->spots.group[i].group, &m))
			continue;
		buf_fmt(&j->out, "\nPartition %llu uses %u %% of what one partition may.", (unsigned long long)m.group,
		        m.percent);
		if (m.advice == MSG_HOT_SPLIT) {
			buf_str(&j->out, "  If that goes on, it will be split.");
		} else if (m.advice != MSG_HOT_UNKNOWN) {
			buf_str(&j->out, "  A split would not help: ");
			hot_why(&m, &j->out);
			buf_str(&j->out, ".");
		}
		buf_str(&j->out, "\n");
	}
}

static void put_hot(const struct job *j, struct json_write *w, uint64_t group)
{
	struct msg_hot_group m;
	struct buf why = { 0 };

	if (!is_hot(j, group, &m))
		return;
	json_write_name(w, "cap_used"), json_write_u64(w, m.percent);
	hot_why(&m, &why);
	if (why.n > 0)
		json_write_name(w, "no_split"), json_write_string(w, buf_view(&why));
	buf_fini(&why);
}

/* --- a line a spot */

/* The key's attributes, as `ddb get` takes and prints them. */
static void write_key(const struct job *j, struct json_write *w, struct bytes key)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	if (key_attributes(&b, &j->place.table.key, key) && item_build_close(&b))
		pjson_write_item(w, item_build_view(&b));
	else
		json_write_str(w, "?");
	item_build_fini(&b);
}

static void put_json(struct job *j, const struct spot *s)
{
	struct json_write w = { .b = &j->out };

	json_write_object(&w);
	if (s->key.n > 0)
		json_write_name(&w, "key"), write_key(j, &w, s->key);
	json_write_name(&w, "partition"), json_write_u64(&w, s->group);
	json_write_name(&w, "reads"), json_write_double(&w, (double)s->reads / 1000, 1);
	json_write_name(&w, "writes"), json_write_double(&w, (double)s->writes / 1000, 1);
	if (s->key.n == 0)
		put_hot(j, &w, s->group);
	json_write_object_end(&w);
	buf_str(&j->out, "\n");
}

static char *name_of(const struct job *j, const struct spot *s)
{
	struct buf text = { 0 };
	char *name;

	if (s->key.n == 0)
		return mem_fmt("%llu", (unsigned long long)s->group);
	write_key(j, &(struct json_write){ .b = &text }, s->key);
	name = mem_copy(text.p, text.n);
	buf_fini(&text);
	return name;
}

static void put(struct job *j, const char *title, const struct spot *s, size_t n)
{
	const char *const titles[] = { title, s != NULL && s->key.n > 0 ? "PARTITION" : NULL, "READS", "WRITES",
		                       "SHARE" };
	struct libscols_table *grid = term_table_new();

	for (size_t i = 0; i < ARRAY_LEN(titles); i++)
		if (titles[i] != NULL)
			scols_table_new_column(grid, titles[i], 0, i >= 1 ? SCOLS_FL_RIGHT : 0);
	for (size_t i = 0; i < n; i++) {
		struct libscols_line *line = scols_table_new_line(grid, NULL);
		size_t c = 0;

		scols_line_refer_data(line, c++, name_of(j, &s[i]));
		if (titles[1] != NULL)
			scols_line_refer_data(line, c++, mem_fmt("%llu", (unsigned long long)s[i].group));
		scols_line_refer_data(line, c++, mem_fmt("%.1f", (double)s[i].reads / 1000));
		scols_line_refer_data(line, c++, mem_fmt("%.1f", (double)s[i].writes / 1000));
		scols_line_refer_data(line, c++,
		                      mem_fmt("%.0f %%", j->spots.all > 0 ? (double)hot_keys_heat(&s[i]) * 100 /
		                                                                    (double)j->spots.all
		                                                          : 0));
	}
	term_table_put(grid, &j->out);
}

static int run(struct job *j, const char *table)
{
	enum result r = locate_table(j->link, &j->cluster, table, &j->place);
	bool answered;
	size_t keys;

	if (r != RESULT_OK) {
		log_err(r == RESULT_NO_TABLE ? "%s: there is no such table" : "%s: ddb-memds does not answer", table);
		return r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	answered = hot_keys_ask(&j->spots, j->asker, j->home, &j->cluster, j->place.table.id, WAIT_MS);
	for (size_t i = 0; i < j->spots.asks; i++)
		if (!j->spots.ask[i].answered)
			log_warn("%s does not answer: its requests are missing here", j->spots.ask[i].name);
	if (!answered)
		return DDB_EXIT_UNAVAILABLE;
	ask_the_nodes(j);
	keys = j->spots.keys < j->most ? j->spots.keys : j->most;
	for (size_t i = 0; j->json && i < keys; i++)
		put_json(j, &j->spots.key[i]);
	for (size_t i = 0; j->json && i < j->spots.groups; i++)
		put_json(j, &j->spots.group[i]);
	if (j->json)
		return out_write(buf_view(&j->out));
	if (j->spots.groups == 0) {
		log_info("%s: no requests of late", table);
		return 0;
	}
	if (keys > 0) {
		put(j, "KEY", j->spots.key, keys);
		buf_str(&j->out, "\n");
	}
	put(j, "PARTITION", j->spots.group, j->spots.groups);
	explain(j);
	return out_coloured(buf_view(&j->out));
}

int hot_run(int argc, char **argv)
{
	struct job j = { .most = 10 };
	const char *home = NULL;
	const struct opt opts[] = {
		OPT_U64('n', "keys", "N", "show so many keys at most (10)", &j.most, 0, 1000),
		OPT_FLAG('j', "json", "an object a line", &j.json),
		OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &home),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb hot",
		.operands = "TABLE",
		.what = "show the keys and partitions of a table that get the most requests",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;

	if (!table_name_ok(bytes_str(argv[i])))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", argv[i]);
	code = home_open(home, &j.home, &j.cluster);
	if (code == 0) {
		j.link = rpc_open(j.home, &j.cluster);
		j.asker = rpc_fanout_open(j.home, &j.cluster, 0);
		code = locate_is_reached(j.link, &j.cluster) ? run(&j, argv[i]) : home_say_away(j.home);
		rpc_close(j.link);
		rpc_fanout_close(j.asker);
	}
	locate_fini(&j.place);
	hot_keys_fini(&j.spots);
	rpc_fanout_free(j.node, j.nodes);
	buf_fini(&j.out);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
