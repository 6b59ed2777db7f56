#include "store_check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "child.h"
#include "data/attr.h"
#include "finding.h"
#include "home/files/home_store.h"
#include "item/item.h"
#include "json/pjson.h"

#define BYTES_PER_S (32u << 20) /* without --limit-rate: the node needs its disk, too */

struct store_checking {
	struct scrub *s;
	const char *node, *scope;
	size_t found;
	uint64_t bytes;
	int code;
};

static int add_store_finding(struct store_checking *c, const char *file, struct bytes range, struct bytes keys)
{
	struct finding f = { .verdict = JUDGE_MEDIA, .scope = c->scope, .node = c->node, .file = file };
	struct buf text = { 0 };
	struct json_write w = { .b = &text };
	struct value at, list;
	struct num n;
	int code;

	if (item_list_get(range, 0, &at) && item_value_num(at, &n))
		num_to_u64(&n, &f.from);
	if (item_list_get(range, 1, &at) && item_value_num(at, &n))
		num_to_u64(&n, &f.to);
	list = item_value(keys);
	if (list.tag == ITEM_L)
		pjson_write_value(&w, list);
	f.keys = buf_view(&text);
	code = finding_put(c->s, &f);
	c->found++;
	buf_fini(&text);
	return code;
}

/* A node that is down, or of an earlier version, is told again by the next run. */
static void have_repaired(const struct store_checking *c, const char *path)
{
	struct msg_file_suspect m = { strtoull(file_name_of(path), NULL, 16) };
	struct buf q = { 0 }, answer = { 0 };

	msg_put_file_suspect(&q, &m, MSG_VERSION);
	for (size_t i = 0; i < c->s->cluster.nodes_n; i++)
		if (strcmp(c->s->cluster.nodes[i].name, c->node) == 0)
			rpc_ask(c->s->link, c->s->cluster.nodes[i].addr, MSG_file_suspect, buf_view(&q), &answer);
	buf_fini(&q);
	buf_fini(&answer);
}

/* A line of ddb-node --check (ddb-node(8)). */
static bool parse_file_line(void *arg, char *line)
{
	char message[PJSON_MESSAGE_MAX], *file;
	struct value damaged, keys, range;
	struct store_checking *c = arg;
	struct item_build b;
	struct item_iter it;
	struct json_read r;
	struct bytes item;

	item_build_init(&b);
	json_read_init(&r, bytes_str(line), JSON_DEPTH_MAX);
	json_read_next(&r);
	if (pjson_item(&r, &b, message) && item_get(item_build_view(&b), BYTES_LIT("damaged"), &damaged) &&
	    damaged.tag == ITEM_L) {
		item = item_build_view(&b);
		c->bytes += attr_number(item, "bytes");
		file = mem_fmt("%.*s", (int)attr_string(item, "file").n, (const char *)attr_string(item, "file").p);
		item_get(item, BYTES_LIT("keys"), &keys);
		for (it = item_iter(damaged.body); c->code == 0 && item_next_value(&it, &range);)
			c->code = add_store_finding(c, file, range.body, keys.raw);
		if (item_list_get(damaged.body, 0, &range))
			have_repaired(c, file);
		free(file);
	} else {
		log_err("cannot parse the output of ddb-node --check");
		c->code = DDB_EXIT_IO;
	}
	json_read_fini(&r);
	item_build_fini(&b);
	return c->code == 0;
}

int store_check(struct scrub *s, const char *node, size_t *found, uint64_t *bytes)
{
	char *store = mem_fmt("%s/node-%s/store", s->home, node), *scope = mem_fmt("store/%s", node);
	char *rate = mem_fmt("%" PRIu64, s->bytes_per_s > 0 ? s->bytes_per_s : BYTES_PER_S);
	const char *args[] = { "ddb-node", "--check", store, "--check-rate", rate, NULL };
	struct store_checking c = { .s = s, .node = node, .scope = scope };
	struct child child = { parse_file_line, NULL, &c };
	uint64_t since = clock_wall_us();
	int code = 0;

	if (access(store, R_OK) == 0) {
		have_repaired(&c, MANIFEST_FILE); /* only the node can read that while it runs */
		code = child_run(s, args, &child);
		code = c.code != 0 ? c.code : code == DDB_EXIT_NEGATIVE ? 0 : code;
		if (code == 0)
			finding_resolve(s, scope, since);
	} else {
		log_info("node %s: its store is not on this host, so it is skipped", node);
	}
	*found = c.found;
	*bytes = c.bytes;
	free(store);
	free(scope);
	free(rate);
	return code;
}
