/* put: ddb put. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/core/mistyped.h"
#include "data/core/progress.h"
#include "data/core/reader.h"
#include "data/expr/words.h"
#include "grammar/command.h"
#include "json/djson.h"
#include "remote/data.h"

struct put {
	struct data d;
	struct reader in;
	struct reader_opts form;
	struct bytes fixed; /* the members that all requests share */
	struct progress progress;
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
		        d->answer.unknown ? "may have been put; the lines after it were not"
		                          : "and the lines after it were not put");
	return code;
}

static int put_all(struct put *p)
{
	int code = 0;

	if (reader_has_rows(&p->in))
		code = data_describe(&p->d);
	if (code == 0)
		code = reader_begin(&p->in, &p->d.schema, p->d.table, p->d.typed);
	while (code == 0) {
		switch (reader_next(&p->in, &p->d.build)) {
		case READER_END:
			reader_remarks(&p->in);
			return p->unknown ? DDB_EXIT_UNAVAILABLE : p->refused > 0 ? DDB_EXIT_NEGATIVE : 0;
		case READER_FAILED:
		case READER_STOPPED:
			return DDB_EXIT_IO;
		case READER_REFUSED:
			log_err("%s: %s: line %" PRIu64 ": %s", p->d.table, p->in.name, p->in.where, p->in.message);
			return DDB_EXIT_USAGE;
		case READER_ITEM:
			code = put_one(p);
			progress_show_input(&p->progress, p->done, &p->in);
		}
	}
	return code;
}

int put_run(int argc, char **argv)
{
	struct put p = { .d = DATA_INIT };
	struct words words = { 0 };
	struct opt_list conditions = { .n = 0 };
	const char *from;
	const struct opt opts[] = {
		OPT_LIST(0, "if", "CONDITION", "write only if the existing item meets this condition; else exit with 1",
		         &conditions),
		WORDS_OPTS(words),
		READER_OPTS(p.form),
		DATA_TYPED(p.d),
		DATA_OPTS(p.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb put",
		.operands = "TABLE [FILE | - | JSON]",
		.example = "ddb put music '{\"song\": \"Girl\", \"year\": 1965}'",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;
	struct buf fixed = { 0 };
	struct json_write w = { .b = &fixed };

	from = argc - i > 1 ? argv[i + 1] : "-";
	if (from[0] == '{' || from[0] == '[')
		reader_text(&p.in, bytes_str(from));
	else if ((code = reader_open(&p.in, from, &p.form)) != 0)
		return code;
	p.in.infer_types = p.form.infer_types;
	code = data_open(&p.d, argv[i]);
	if (code == 0)
		code = words_begin(&words, &p.d);
	if (code == 0)
		code = words_put_conditions(&words, &w, "ConditionExpression", &conditions);
	if (code == 0) {
		words_end(&words, &w);
		p.fixed = buf_view(&fixed);
		if (!isatty(p.in.fd))
			p.progress = progress_start(p.d.table, METER_LINE_QUIET_MS);
		code = put_all(&p);
		progress_end(&p.progress);
	}
	if (p.done > 0 || p.in.buffers.n > 0)
		mistyped_warn(&p.in, &p.d, code != DDB_EXIT_UNAVAILABLE, &(uint64_t){ 0 });
	reader_close(&p.in);
	words_fini(&words);
	buf_fini(&fixed);
	return data_close(&p.d, code);
}
