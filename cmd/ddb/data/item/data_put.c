/* data_put: ddb put. */
#include <inttypes.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/core/data.h"
#include "data/core/data_input.h"
#include "data/core/data_words.h"
#include "data/item/commands.h"
#include "grammar/command.h"
#include "json/djson.h"

struct put {
	struct data d;
	struct data_input in;
	struct data_input_opts form;
	struct bytes fixed; /* the members that all requests share */
	uint64_t done, refused;
	bool unknown; /* a refused item may have been put */
};

static int put_one(struct put *p)
{
	struct data *d = &p->d;
	uint64_t line = p->in.line;
	int code;

	data_begin(d);
	json_write_name(&d->w, "Item");
	djson_write_item(&d->w, item_build_view(&d->build));
	if (p->fixed.n > 0)
		json_write_raw(&d->w, p->fixed);
	if (data_try(d, "PutItem") == 200) {
		p->done++;
		return 0;
	}
	if (strcmp(d->answer.type, "ConditionalCheckFailedException") == 0) {
		log_err("%s: %s: line %" PRIu64 ": %s%s", d->table, p->in.name, line, d->answer.message,
		        d->answer.unknown ? " (an earlier attempt may have put it)" : "");
		p->refused++;
		p->unknown |= d->answer.unknown;
		return 0;
	}
	code = data_fail(d);
	if (p->in.fd >= 0)
		log_err("%s: %s: line %" PRIu64 " %s", d->table, p->in.name, line,
		        d->answer.unknown ? "may have been put; what follows was not put"
		                          : "and what follows were not put");
	return code;
}

static int put_all(struct put *p)
{
	int code = 0;

	if (data_input_has_rows(&p->in))
		code = data_describe(&p->d);
	if (code == 0)
		code = data_input_begin(&p->in, &p->d.schema, p->d.table, p->d.typed);
	while (code == 0) {
		switch (data_input_next(&p->in, &p->d.build)) {
		case DATA_INPUT_END:
			data_input_remarks(&p->in);
			return p->unknown ? DDB_EXIT_UNAVAILABLE : p->refused > 0 ? DDB_EXIT_NEGATIVE : 0;
		case DATA_INPUT_FAILED:
		case DATA_INPUT_STOPPED:
			return DDB_EXIT_IO;
		case DATA_INPUT_REFUSED:
			log_err("%s: %s: line %" PRIu64 ": %s", p->d.table, p->in.name, p->in.where, p->in.message);
			return DDB_EXIT_USAGE;
		case DATA_INPUT_ITEM:
			code = put_one(p);
		}
	}
	return code;
}

int data_put_run(int argc, char **argv)
{
	struct put p = { .d = DATA_INIT };
	struct data_words words = { 0 };
	const char *condition = NULL, *from;
	const struct opt opts[] = {
		OPT_STR(0, "if", "CONDITION", "only if the existing item matches; exit 1 if not", &condition),
		DATA_WORDS_OPTS(words),
		DATA_INPUT_OPTS(p.form),
		DATA_TYPED(p.d),
		DATA_OPTS(p.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb put",
		.operands = "TABLE [FILE | - | JSON]",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;
	struct buf fixed = { 0 };
	struct json_write w = { .b = &fixed };

	from = argc - i > 1 ? argv[i + 1] : "-";
	if (from[0] == '{' || from[0] == '[')
		data_input_text(&p.in, bytes_str(from));
	else if ((code = data_input_open(&p.in, from, &p.form)) != 0)
		return code;
	code = data_open(&p.d, argv[i]);
	if (code == 0)
		code = data_words_begin(&words, p.d.typed);
	if (code == 0)
		code = data_words_put(&words, &w, "ConditionExpression", DATA_EXPR_CONDITION, condition);
	if (code == 0) {
		data_words_end(&words, &w);
		p.fixed = buf_view(&fixed);
		code = put_all(&p);
	}
	data_input_close(&p.in);
	data_words_fini(&words);
	buf_fini(&fixed);
	return data_close(&p.d, code);
}
