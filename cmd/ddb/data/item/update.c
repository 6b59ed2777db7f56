/* update: ddb update. */
#include "base/exit.h"
#include "base/log.h"
#include "data/core/output.h"
#include "data/expr/review.h"
#include "data/expr/words.h"
#include "grammar/command.h"
#include "remote/data.h"

/* The actions of --set, with commas between. */
static bool put_sets(struct words *words, const struct opt_list *sets, bool typed, struct buf *out)
{
	for (size_t i = 0; i < sets->n; i++) {
		buf_str(out, i > 0 ? ", " : "");
		if (!rewrite_assign(&words->x, bytes_str(sets->v[i]), typed, out)) {
			log_err("%s", words->x.message);
			return false;
		}
		if (review_looks_like_expression(bytes_str(sets->v[i])))
			log_warn("--set %s stores the text after = as a string; for an expression, give the operand "
			         "\"SET %s\"; if you mean the string, put it in JSON's double quotes",
			         sets->v[i], sets->v[i]);
	}
	return true;
}

/* Join the two into one expression, in which SET may stand only once. */
static int put_expression(struct words *words, struct data *d, const char *text, const struct opt_list *sets)
{
	struct buf own = { 0 }, more = { 0 }, all = { 0 };
	bool ok = text == NULL || (text[0] == '\0' && sets->n > 0) ||
	          words_translate(words, REWRITE_UPDATE, text, &own) == 0;
	size_t at = text != NULL ? words->x.set_at : 0;

	ok = ok && put_sets(words, sets, d->typed, &more);
	if (sets->n == 0) {
		buf_bytes(&all, buf_view(&own));
	} else if (at > 0) {
		buf_put(&all, own.p, at);
		buf_str(&all, " ");
		buf_bytes(&all, buf_view(&more));
		buf_str(&all, ",");
		buf_put(&all, own.p + at, own.n - at);
	} else {
		buf_str(&all, "SET ");
		buf_bytes(&all, buf_view(&more));
		buf_str(&all, " ");
		buf_bytes(&all, buf_view(&own));
	}
	if (ok)
		json_put_string(&d->w, "UpdateExpression", buf_view(&all));
	buf_fini(&own);
	buf_fini(&more);
	buf_fini(&all);
	return ok ? 0 : DDB_EXIT_USAGE;
}

int update_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct output out = { 0 };
	struct words words = { 0 };
	struct opt_list sets = { .n = 0 };
	struct opt_list conditions = { .n = 0 };
	const char *text = NULL;
	bool want = false, once = false, found;
	const struct opt opts[] = {
		OPT_LIST(0, "set", "ATTR=VALUE", "set an attribute; VALUE is JSON, or else a string", &sets),
		OPT_LIST(0, "if", "CONDITION", "proceed only if the item meets this condition; else exit with 1",
		         &conditions),
		OPT_FLAG(0, "return", "print the updated item", &want),
		OPT_FLAG(0, "once", "do not retry, so that the write cannot be applied twice", &once),
		WORDS_OPTS(words),
		DATA_TYPED(d),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb update",
		.operands = "TABLE KEY [SORT] [EXPRESSION]",
		.example = "ddb update music Help --set plays=1 --return",
		.opts = opts,
		.operands_min = 2,
		.operands_max = 4,
	};
	int i = command_parse(&usage, argc, argv), operands;
	int code = data_open(&d, argv[i]);

	if (code == 0)
		code = output_begin(&out, &d);
	if (code == 0)
		code = words_begin(&words, &d);
	if (code == 0)
		code = data_describe(&d);
	data_begin(&d);
	operands = argc - i - 1;
	if (code == 0 && operands == d.schema.key.n + 1)
		text = argv[i + 1 + --operands];
	if (code == 0 && text == NULL && sets.n == 0) {
		log_err("nothing to change: give --set or an expression");
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = data_put_key(&d, argv + i + 1, (size_t)operands);
	if (code == 0)
		code = put_expression(&words, &d, text, &sets);
	if (code == 0)
		code = words_put_conditions(&words, &d.w, "ConditionExpression", &conditions);
	if (code == 0) {
		words_end(&words, &d.w);
		json_put_str(&d.w, "ReturnValues", want ? "ALL_NEW" : "NONE");
		if (once)
			client_once(d.client);
		code = data_call(&d, "UpdateItem");
	}
	if (code == 0 && text != NULL)
		data_warn_if_repeated(&d);
	if (code == 0 && want)
		code = output_member(&out, "Attributes", &found);
	words_fini(&words);
	return data_close(&d, output_end(&out, code));
}
