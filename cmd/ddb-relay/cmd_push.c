/* The sub-command push: writes the rows that pull has printed through the leaders of this region. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/out.h"
#include "cmd.h"
#include "row_line.h"
#include "tool.h"

#define BATCH_ROWS_MAX 1000

struct push {
	struct tool tool;
	bool repair, json;
	const char *input; /* its name, for messages */
	struct input_window window;
	struct row_line line;
	char table[TABLE_NAME_MAX + 1]; /* of `to` and the batch; empty: none yet */
	struct rpc_relay to;
	struct rpc_relay_row batch[BATCH_ROWS_MAX]; /* keys and items are owned; tag: the number of the line */
	size_t n;
	uint64_t lines;   /* that are not blank */
	uint64_t unended; /* pulls whose first line has come, but not their last */
	uint64_t applied, obsolete, refused;
};

static void refuse(struct push *p, uint64_t line, const char *why)
{
	log_err("%s, line %" PRIu64 ": %s", p->input, line, why);
	p->refused++;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static const char *obstacle(enum msg_row_outcome outcome)
{
	if (outcome == MSG_ROW_LOCKED)
		return "a transaction keeps the item locked; push the line again later";
	if (outcome == MSG_ROW_AHEAD)
		return "the version is too far ahead of this region's clocks";
	return "the item's partition is moving; push the line again later";
}

static int write_batch(struct push *p)
{
	int code = p->n > 0 ? tool_code(&p->tool, &p->to, rpc_relay_write(&p->to, p->batch, p->n, p->repair)) : 0;

	for (struct rpc_relay_row *r = p->batch; r < p->batch + p->n; r++) {
		if (r->outcome == MSG_ROW_APPLIED)
			p->applied++;
		else if (r->outcome == MSG_ROW_OBSOLETE)
			p->obsolete++;
		else if (code == 0)
			refuse(p, r->tag, obstacle(r->outcome));
		free((void *)r->row.key.p);
		free((void *)r->row.item.p);
	}
	p->n = 0;
	return code;
}

static int use_table(struct push *p, const char *table)
{
	int code;

	if (strcmp(p->table, table) == 0)
		return 0;
	code = write_batch(p);
	if (code != 0)
		return code;
	rpc_relay_fini(&p->to);
	memcpy(p->table, table, strlen(table) + 1);
	return tool_replica(&p->tool, NULL, p->table, &p->to);
}

static int add_row(struct push *p, uint64_t number)
{
	struct row_line *l = &p->line;
	struct buf key = { 0 };
	int code = use_table(p, l->table);

	if (code != 0)
		return code;
	if (!row_line_key(l, &p->to.table.key, &key)) {
		refuse(p, number, l->message);
		return 0;
	}
	p->batch[p->n++] = (struct rpc_relay_row){ .row = { .key = buf_view(&key),
		                                            .item = bytes_copy(l->item),
		                                            .time = l->version.time,
		                                            .region = l->version.region,
		                                            .written = MAX(l->written, l->version.time) },
		                                   .tag = number };
	return p->n == BATCH_ROWS_MAX ? write_batch(p) : 0;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static int take_line(struct push *p, struct bytes text)
{
	enum row_line_kind kind = row_line_read(&p->line, text);

	p->lines += kind != ROW_LINE_BLANK;
	if (kind == ROW_LINE_BAD)
		refuse(p, p->window.line, p->line.message);
	else if (kind == ROW_LINE_BEGIN)
		p->unended++;
	else if (kind == ROW_LINE_END && p->unended > 0)
		p->unended--;
	return kind == ROW_LINE_ROW ? add_row(p, p->window.line) : 0;
}

/* A batch is written before each read, because the next line of `pull --follow` may take long. */
static int take_lines(struct push *p)
{
	struct input_window *w = &p->window;
	struct bytes text;
	int code = 0;

	while (code == 0) {
		if (input_window_line(w, &text) && text.n > 0) {
			code = take_line(p, text);
			input_window_skip(w, text.n);
			continue;
		}
		code = write_batch(p);
		if (w->state != INPUT_DECODE_MORE || signals_asked(&p->tool.stop))
			break;
		if (code == 0 && !input_window_more(w) && w->state == INPUT_DECODE_MORE)
			input_window_give_up(w, "line %" PRIu64 " is too long", w->line);
	}
	return code;
}

static int judge_input(struct push *p)
{
	if (p->window.state == INPUT_DECODE_FAILED) {
		log_err("%s: %s", p->input, p->window.source.message);
		return DDB_EXIT_IO;
	}
	if (p->window.state != INPUT_DECODE_END)
		log_err("stopped by a signal, at line %" PRIu64 " of %s", p->window.line, p->input);
	else if (p->lines == 0)
		log_err("%s is empty, which means that `ddb-relay pull` failed", p->input);
	else if (p->unended > 0)
		log_err("%s is cut off: the last line of `ddb-relay pull` is missing; pull and push again", p->input);
	else
		return p->refused > 0 ? DDB_EXIT_LINES : 0;
	return DDB_EXIT_INCOMPLETE;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

static int print_counts(const struct push *p)
{
	struct buf out = { 0 };

	buf_fmt(&out,
	        p->json ? "{\"applied\":%" PRIu64 ",\"obsolete\":%" PRIu64 ",\"refused\":%" PRIu64 "}\n"
	                : "%" PRIu64 " applied, %" PRIu64 " obsolete, %" PRIu64 " refused\n",
	        p->applied, p->obsolete, p->refused);
	return out_finish(&out);
}

static int push(struct push *p, int fd)
{
	int code, printed;

	input_window_init(&p->window, fd, BYTES_NONE, NULL);
	p->window.source.stop_fd = p->tool.stop.fd;
	row_line_init(&p->line);
	code = take_lines(p);
	if (code == 0)
		code = judge_input(p);
	printed = print_counts(p);
	row_line_fini(&p->line);
	input_window_fini(&p->window);
	rpc_relay_fini(&p->to);
	return code != 0 ? code : printed;
}

int cmd_push(int argc, char **argv)
{
	struct push p = { .tool.patience_ms = TOOL_PATIENCE_MS, .input = "standard input" };
	const struct opt opts[] = {
		OPT_FLAG(0, "repair", "also write missing items that are old enough to have been deleted here",
		         &p.repair),
		OPT_FLAG('j', "json", "print the counts as JSON", &p.json),
		TOOL_OPTS(p.tool),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-relay push",
		.operands = "[FILE]",
		.what = "apply the output of `ddb-relay pull` to this region",
		.example = "ddb-relay push music.jsonl",
		.opts = opts,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), fd = STDIN_FILENO, code;

	if (i < argc && strcmp(argv[i], "-") != 0) {
		p.input = argv[i];
		fd = open(p.input, O_RDONLY | O_CLOEXEC);
	}
	if (fd < 0)
		return file_failed(p.input);
	code = tool_open(&p.tool);
	if (code == 0)
		code = push(&p, fd);
	tool_close(&p.tool);
	if (fd != STDIN_FILENO)
		close(fd);
	return code;
}
