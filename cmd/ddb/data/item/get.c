/* get: ddb get and ddb del, which both name items by their keys. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/wait.h"
#include "data/core/output.h"
#include "data/expr/words.h"
#include "data/item/keyed.h"
#include "grammar/command.h"
#include "remote/data.h"

#define REPLICA_WAIT_MS 1000 /* a write in another region usually arrives sooner */
#define WAIT_UNSET UINT64_MAX
#define OPERANDS "TABLE KEY [SORT] | TABLE --stdin"

struct get {
	struct data d;
	struct output out;
	struct words words;
	struct keyed_job many;
	struct buf fixed;    /* the members of a request, but for table and key */
	struct json_write w; /* writes them */
	char **key;
	size_t key_n;
};

#define GET_INIT { .d = DATA_INIT, .many.pace = LANES_OPTS_INIT }

/* Returns the table. */
static const char *parse_get(struct get *g, const struct opt_usage *usage, int argc, char **argv)
{
	const struct reader_opts *form = &g->many.input.form;
	int i = command_parse(usage, argc, argv);

	g->key = argv + i + 1;
	g->key_n = (size_t)(argc - i - 1);
	g->many.on |= g->many.input.raw;
	if (g->many.on && g->key_n > 0)
		opt_fail(usage, "unexpected \"%s\": with --stdin the keys come from standard input", g->key[0]);
	if (!g->many.on && g->key_n == 0)
		opt_fail(usage, "missing KEY; --stdin reads keys from standard input");
	if (!g->many.on && (form->format != READER_AUTO || form->separator != NULL || form->encoding != NULL))
		opt_fail(usage, "--format, --separator and --encoding describe the input of --stdin");
	if (g->many.input.raw && form->format != READER_AUTO)
		opt_fail(usage, "give either --stdin=raw or --format");
	return argv[i];
}

static int open_get(struct get *g, const char *table)
{
	int code = output_begin(&g->out, &g->d);

	g->w.b = &g->fixed;
	if (code == 0)
		code = data_open(&g->d, table);
	if (code == 0)
		code = words_begin(&g->words, &g->d);
	return code == 0 ? data_describe(&g->d) : code;
}

static int close_get(struct get *g, int code)
{
	words_fini(&g->words);
	buf_fini(&g->fixed);
	return data_close(&g->d, output_end(&g->out, code));
}

/* For put and load the operand - is standard input. */
static void warn_of_dash(const struct get *g)
{
	struct stat st;

	if (g->key_n == 1 && strcmp(g->key[0], "-") == 0 && fstat(STDIN_FILENO, &st) == 0 &&
	    (S_ISFIFO(st.st_mode) || S_ISREG(st.st_mode)))
		log_warn("- is read as a key; --stdin reads keys from standard input");
}

/* Send the request for the key that the operands name. */
static int call_with_key(struct get *g, const char *op)
{
	int code;

	warn_of_dash(g);
	data_begin(&g->d);
	code = data_put_key(&g->d, g->key, g->key_n);
	if (code != 0)
		return code;
	json_write_raw(&g->d.w, buf_view(&g->fixed));
	return data_call(&g->d, op);
}

/* --- ddb get */

/* The items of a batch are told apart by their keys, so these are selected, too.  It follows output_select. */
static int put_projection(struct get *g, const char *select)
{
	const struct key_schema *key = &g->d.schema.key;
	struct buf paths = { 0 };
	int code = words_translate(&g->words, REWRITE_PATHS, select, &paths);

	for (size_t i = 0; g->many.on && i < key->n; i++) {
		if (rows_find(&g->out.rows, key->part[i].name) != NULL)
			continue;
		g->many.hidden[i] = true;
		buf_str(&paths, ",");
		rewrite_name(&g->words.x, key->part[i].name, &paths);
	}
	json_put_string(&g->w, "ProjectionExpression", buf_view(&paths));
	buf_fini(&paths);
	return code;
}

/* The request is sent again while the item is missing, for wait_ms. */
static int get_item(struct get *g, uint64_t wait_ms)
{
	struct data *d = &g->d;
	bool found = false;
	struct bytes replica;
	struct wait w;
	int code = call_with_key(g, "GetItem");

	if (wait_ms == WAIT_UNSET)
		wait_ms = schema_replica(&d->schema, 0, &replica) ? REPLICA_WAIT_MS : 0;
	w = wait_begin(wait_ms, WAIT_PACE(20, 200));
	while (code == 0 && (code = output_member(&g->out, "Item", &found)) == 0 && !found && wait_more(&w))
		if (client_call(d->client, "GetItem", buf_view(&d->body), &d->answer) != 200)
			code = data_fail(d);
	return code == 0 && !found ? DDB_EXIT_NEGATIVE : code;
}

int get_run(int argc, char **argv)
{
	struct get g = GET_INIT;
	const char *select = NULL;
	uint64_t wait_ms = WAIT_UNSET;
	bool eventual = false, consistent = false;
	const struct opt opts[] = {
		OPT_STR('s', "select", "PATHS", "print only these attributes, such as a,b.c,d[0]", &select),
		DATA_TYPED(g.d),
		OUTPUT_OPTS(g.out),
		OPT_FLAG(0, "eventual", "use eventually consistent reads, which cost half but may miss recent writes",
		         &eventual),
		OPT_FLAG(0, "consistent", "use a strongly consistent read (the default)", &consistent),
		OPT_MS(0, "wait", "TIME", "how long to wait for a missing item (default: 0, or 1s in a global table)",
		       &wait_ms, 0, 86400000),
		OPT_PAIRS(0, "name", "#NAME=ATTR", "define the placeholder #NAME for an attribute in --select",
		          &g.words.names),
		KEYED_OPTS(g.many),
		DATA_OPTS(g.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb get",
		.operands = OPERANDS,
		.example = "ddb get music Help --select year",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 3,
	};
	const char *table = parse_get(&g, &usage, argc, argv);
	int code;

	if (g.many.on && wait_ms != WAIT_UNSET && wait_ms > 0)
		opt_fail(&usage, "--wait is for one key, not for --stdin");
	code = open_get(&g, table);
	if (code != 0)
		return close_get(&g, code);
	output_select(&g.out, select, &g.words.names);
	if (select != NULL && (code = put_projection(&g, select)) != 0)
		return close_get(&g, code);
	words_end(&g.words, &g.w);
	json_put_bool(&g.w, "ConsistentRead", consistent || !eventual);
	g.many.action = KEYED_GET;
	g.many.fixed = buf_view(&g.fixed);
	g.many.prints = true;
	return close_get(&g, g.many.on ? keyed_run(&g.d, &g.out, &g.many) : get_item(&g, wait_ms));
}

/* --- ddb del */

static int delete_item(struct get *g, bool want)
{
	bool found = true;
	int code = call_with_key(g, "DeleteItem");

	if (code == 0 && want)
		code = output_member(&g->out, "Attributes", &found);
	if (code != 0 || found)
		return code;
	if (!g->d.answer.repeated)
		return DDB_EXIT_NEGATIVE;
	log_err("%s: the item is gone; an earlier attempt, whose response was lost, may have deleted it", g->d.table);
	return DDB_EXIT_UNAVAILABLE;
}

int get_del_run(int argc, char **argv)
{
	struct get g = GET_INIT;
	struct opt_list conditions = { .n = 0 };
	bool want = false;
	const struct opt opts[] = {
		OPT_LIST(0, "if", "CONDITION", "proceed only if the item meets this condition; else exit with 1",
		         &conditions),
		OPT_FLAG(0, "return", "print the deleted item; exit with 1 if there was none", &want),
		WORDS_OPTS(g.words),
		KEYED_OPTS(g.many),
		DATA_TYPED(g.d),
		DATA_OPTS(g.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb del",
		.operands = OPERANDS,
		.example = "ddb del music Help",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 3,
	};
	int code = open_get(&g, parse_get(&g, &usage, argc, argv));

	if (code == 0)
		code = words_put_conditions(&g.words, &g.w, "ConditionExpression", &conditions);
	if (code != 0)
		return close_get(&g, code);
	words_end(&g.words, &g.w);
	/* A --value without --if means a forgotten condition.  The server refuses that, but not in a batch. */
	g.many.action = want || g.fixed.n > 0 ? KEYED_DELETE_SINGLY : KEYED_DELETE;
	json_put_str(&g.w, "ReturnValues", want ? "ALL_OLD" : "NONE");
	g.many.fixed = buf_view(&g.fixed);
	g.many.prints = want;
	g.many.input.wary = true;
	return close_get(&g, g.many.on ? keyed_run(&g.d, &g.out, &g.many) : delete_item(&g, want));
}
