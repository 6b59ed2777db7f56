/* ddb split: asks autoadmin to split a partition, and waits until that is done. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/key.h"
#include "data/namespace.h"
#include "grammar/command.h"
#include "home/home_region.h"
#include "os/entropy.h"
#include "remote/data.h"

struct split_job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	const char *table, *at; /* at: a partition key; NULL: autoadmin and the leader choose */
	uint64_t token;         /* makes the request idempotent, so it can be repeated after a lost answer */
	bool no_wait;
};

static int split_exit_code(enum result r)
{
	switch (r) {
	case RESULT_OK:
		return DDB_EXIT_DONE;
	case RESULT_NO_TABLE:
	case RESULT_IN_USE:
	case RESULT_LIMIT:
	case RESULT_INVALID:
	case RESULT_NOT_SUPPORTED:
	case RESULT_UNKNOWN_VERB:
	case RESULT_CONFLICT:
		return DDB_EXIT_NEGATIVE;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}

static int log_split_failure(const struct split_job *j, enum result r, struct bytes text)
{
	if (r == RESULT_NO_TABLE)
		log_err("%s: %s", j->table, locate_why_missing(&j->cluster));
	else if (r == RESULT_INVALID && j->at == NULL)
		log_err("%s: %.*s; --at KEY splits the table at any key, with or without items", j->table,
		        BYTES_ARG(text));
	else if (text.n > 0)
		log_err("%s: %.*s", j->table, BYTES_ARG(text));
	else
		log_err("%s: autoadmin does not respond (%s)", j->table, result_info(r)->name);
	return split_exit_code(r);
}

/* The hash of --at.  A partition begins at a hash, so that the items of one partition key stay together. */
static int read_key(const struct split_job *j, struct buf *key)
{
	struct data d = DATA_INIT; /* only to read the value as `ddb get` does */
	struct key_hasher *h;
	struct location location;
	struct value v;
	enum result r = locate_table(j->rpc, &j->cluster, j->table, &location);
	int code;

	if (r != RESULT_OK)
		return log_split_failure(j, r, BYTES_NONE);
	item_build_init(&d.build);
	code = data_key_value(&d, &location.table.key.part[0], j->at, &v);
	if (code == 0 && key_check(&location.table.key.part[0], v, false) != KEY_OK) {
		log_err("--at \"%s\": the partition key is empty or too long", j->at);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0) {
		h = key_hasher_new();
		key_begin(key, h, v);
		key->n = KEY_HASH_N;
		key_hasher_free(h);
	}
	item_build_fini(&d.build);
	locate_fini(&location);
	return code;
}

/* Start a split if *group is 0, else poll that one.  *more: it is not finished. */
static int request_split(struct split_job *j, uint64_t *group, struct bytes key, bool *more)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	struct item_build b;
	enum result r;
	int code = 0;

	item_build_init(&b);
	item_build_item(&b);
	if (*group != 0)
		attr_put_u64(&b, "Group", *group);
	else
		attr_put_u64(&b, "Token", j->token);
	if (*group == 0 && key.n > 0)
		item_build_name(&b, BYTES_LIT("Key")), item_build_b(&b, key);
	item_build_close(&b);
	r = rpc_admin_ask(j->rpc, &j->cluster, admin_split(bytes_str(j->table), item_build_view(&b)), &answer, &m);
	if (r != RESULT_OK)
		code = log_split_failure(j, r, m.text);
	else if (!attr_u64(m.body, "Group", UINT64_MAX, group) || *group == 0)
		code = log_split_failure(j, RESULT_INTERNAL, BYTES_LIT("the response from autoadmin is malformed"));
	else if (m.text.n > 0)
		log_progress("%s: partition %llu waits: %.*s", j->table, (unsigned long long)*group, BYTES_ARG(m.text));
	*more = m.more != 0;
	item_build_fini(&b);
	buf_fini(&answer);
	return code;
}

static int run_split(struct split_job *j)
{
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_CLUSTER);
	struct buf key = { 0 };
	uint64_t group = 0;
	bool more = true;
	int code = j->at != NULL ? read_key(j, &key) : 0;

	while (code == 0 && more && (group == 0 || !j->no_wait)) {
		if (group != 0)
			rpc_retry(j->rpc, &w);
		code = request_split(j, &group, buf_view(&key), &more);
	}
	log_progress("%s", "");
	buf_fini(&key);
	return code;
}

int split_run(int argc, char **argv)
{
	struct split_job j = { 0 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_STR(0, "at", "KEY", "split at this partition key (default: the middle of the largest partition)",
		        &j.at),
		OPT_FLAG(0, "no-wait", "do not wait for the split to finish", &j.no_wait),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb split",
		.operands = "TABLE",
		.example = "ddb split music --at Help",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	j.table = argv[i];
	while (j.token == 0)
		entropy_fill(&j.token, sizeof j.token);
	if (!namespace_name_ok(bytes_str(j.table)))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", j.table);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		code = locate_is_reached(j.rpc, &j.cluster) ? run_split(&j) : home_say_away(j.home);
		rpc_close(j.rpc);
	}
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
