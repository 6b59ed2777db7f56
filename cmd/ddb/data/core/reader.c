#include "data/core/reader.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/core/reader_impl.h"
#include "input/input_buffer.h"
#include "input/input_dialect.h"
#include "json/pjson.h"

const char *const reader_formats[] = { "auto", "json", "csv", "tsv", "console", NULL };

static const struct reader_opts no_opts;

static int init_window(struct reader *in, struct bytes text, const struct reader_opts *opts)
{
	in->opts = opts;
	in->infer_types = opts->infer_types;
	in->separator = 0;
	columns_init(&in->columns);
	if (!input_window_init(&in->window, in->fd, text, opts->encoding)) {
		log_err("--encoding %s: unknown encoding; `iconv -l` lists them",
		        opts->encoding != NULL ? opts->encoding : "");
		return DDB_EXIT_USAGE;
	}
	return 0;
}

bool reader_can_separate(uint8_t c)
{
	return c < 0x80 && strchr("\"\r\n", c) == NULL;
}

uint8_t reader_separator(const char *s)
{
	if (strcmp(s, "tab") == 0 || strcmp(s, "\\t") == 0 || s[0] == '\t')
		return '\t';
	if (reader_can_separate((uint8_t)s[0]) && s[1] == '\0')
		return (uint8_t)s[0];
	log_err("--separator %s: expected one character, or the word tab", s);
	return 0;
}

static int read_separator(struct reader *in)
{
	if (in->opts->separator == NULL)
		return 0;
	in->separator = reader_separator(in->opts->separator);
	return in->separator != 0 ? 0 : DDB_EXIT_USAGE;
}

int reader_open(struct reader *in, const char *path, const struct reader_opts *opts)
{
	bool standard = path == NULL || strcmp(path, "-") == 0;
	int code;

	*in = (struct reader){ .fd = STDIN_FILENO, .own_fd = !standard };
	in->name = standard ? "standard input" : path;
	if (!standard)
		in->fd = open(path, O_RDONLY | O_CLOEXEC);
	code = in->fd >= 0 ? 0 : DDB_EXIT_USAGE;
	if (code != 0)
		log_err("%s: %m", path);
	input_json_init(&in->json, &in->window);
	if (init_window(in, BYTES_NONE, opts != NULL ? opts : &no_opts) != 0)
		code = DDB_EXIT_USAGE;
	if (in->opts->decimal_comma && in->opts->decimal_point) {
		log_err("give --decimal-comma or --decimal-point, not both");
		code = DDB_EXIT_USAGE;
	}
	return code == 0 ? read_separator(in) : code;
}

void reader_text(struct reader *in, struct bytes text)
{
	*in = (struct reader){ .fd = -1, .name = "the item" };
	input_json_init(&in->json, &in->window);
	init_window(in, text, &no_opts);
}

void reader_close(struct reader *in)
{
	if (in->own_fd && in->fd >= 0)
		close(in->fd);
	input_json_fini(&in->json);
	columns_fini(&in->columns);
	losses_fini(&in->buffers);
	losses_fini(&in->mixed);
	input_csv_fini(&in->row);
	input_window_fini(&in->window);
	free((void *)(uintptr_t)in->header.p);
	in->header = BYTES_NONE;
}

void reader_stop_at(struct reader *in, int fd)
{
	in->window.source.stop_fd = fd;
}

enum reader_result reader_end(struct reader *in)
{
	switch (in->window.state) {
	case INPUT_DECODE_STOPPED:
		return READER_STOPPED;
	case INPUT_DECODE_FAILED:
		in->line = in->window.line;
		log_err("%s: near line %" PRIu64 ": %s", in->name, in->window.line, in->window.source.message);
		return READER_FAILED;
	default:
		return READER_END;
	}
}

/* --- detecting the format ----------------------------------------------------------------------------------------- */

/* The rest from the first character that is not blank.  Whole blocks of blanks are skipped. */
static struct bytes first_text(struct reader *in)
{
	struct bytes rest;
	bool more = true;
	size_t n = 0;

	for (;;) {
		rest = input_window_rest(&in->window);
		while (n < rest.n && rest.p[n] != 0 && strchr(" \t\r\n", rest.p[n]) != NULL)
			n++;
		if (n < rest.n || !more)
			return (struct bytes){ rest.p + n, rest.n - n };
		if (n >= INPUT_DECODE_BLOCK) {
			input_window_skip(&in->window, n);
			n = 0;
		}
		more = input_window_more(&in->window);
	}
}

bool reader_is_json(struct bytes text)
{
	return text.n > 0 && (text.p[0] == '{' || text.p[0] == '[');
}

bool reader_has_rows(struct reader *in)
{
	struct bytes line;

	if (in->opts->format == READER_JSON)
		return false;
	if (in->opts->format != READER_AUTO || in->separator != 0)
		return true;
	if (reader_is_json(first_text(in)))
		return false;
	input_window_want_line(&in->window, in->window.max);
	return input_window_line(&in->window, &line) && line.n > 0;
}

struct bytes reader_head(struct reader *in)
{
	struct bytes text = first_text(in);

	return text.n > 0 && text.p[0] == '{' && input_json_peek(&in->json, &text) ? text
	                                                                           : input_window_rest(&in->window);
}

int reader_rest(struct reader *in, struct bytes *text)
{
	while (input_window_more(&in->window))
		continue;
	*text = input_window_rest(&in->window);
	in->line = in->window.line;
	if (in->window.state == INPUT_DECODE_FAILED) {
		log_err("%s: %s", in->name, in->window.source.message);
		return DDB_EXIT_IO;
	}
	in->needs_option = in->window.state == INPUT_DECODE_END && !bytes_utf8(*text);
	if (in->window.state == INPUT_DECODE_END)
		return 0;
	log_err("%s: more than %zu MB, too much for a file that describes tables", in->name,
	        INPUT_WINDOW_BYTES_MAX >> 20);
	return DDB_EXIT_USAGE;
}

bool reader_schema(struct reader *in, struct bytes *line, bool *typed)
{
	struct bytes text = first_text(in);

	*line = BYTES_NONE;
	*typed = false;
	if (in->opts->format > READER_JSON || !reader_is_json(text) || text.p[0] != '{' ||
	    !input_json_peek(&in->json, &text) || !schema_is_line(text, typed))
		return false;
	*line = bytes_copy(text);
	input_json_object(&in->json);
	return true;
}

int reader_begin(struct reader *in, const struct schema *schema, const char *table, bool typed)
{
	in->json.hints = (struct input_form_hints){ .typed = typed, .table = table };
	if (schema != NULL && schema->key.n > 0)
		in->json.hints.key = schema->key.part[0].name;
	in->columns.decimal = in->opts->decimal_comma ? INPUT_DECIMAL_COMMA : INPUT_DECIMAL_POINT;
	in->columns.grouped = in->opts->decimal_point;
	in->decided = in->opts->decimal_comma || in->opts->decimal_point;
	in->columns.short_rows = in->opts->short_rows;
	in->columns.formulas = in->opts->format != READER_TSV;
	in->columns.infer = in->infer_types || in->opts->format == READER_CONSOLE;
	in->columns.guess.console = in->opts->format == READER_CONSOLE;
	in->columns.guess.grouped = in->opts->decimal_point;
	in->columns.wary = in->opts->format == READER_AUTO;
	in->rows = reader_has_rows(in);
	return in->rows && first_text(in).n > 0 ? reader_rows_header(in, schema, table) : 0;
}

struct input_window *reader_begin_keys(struct reader *in, const struct schema *schema, const char *table, bool rows)
{
	struct bytes line;
	bool typed;

	in->rows = rows || reader_has_rows(in);
	if (in->rows)
		return &in->window;
	if (reader_schema(in, &line, &typed))
		free((void *)(uintptr_t)line.p);
	in->json.hints = (struct input_form_hints){ .table = table, .key = schema->key.part[0].name, .for_keys = true };
	return NULL;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static enum reader_result json_result(struct reader *in, enum input_json_result r)
{
	if (r == INPUT_JSON_END)
		return reader_end(in);
	in->text = in->json.text;
	in->line = in->json.line;
	in->where = in->json.where;
	if (r == INPUT_JSON_ITEM)
		return READER_ITEM;
	in->needs_option |= !bytes_utf8(in->text);
	snprintf(in->message, sizeof in->message, "%s", in->json.message);
	return READER_REFUSED;
}

/* In a plain item a Buffer may be meant as a map, so only an option converts it. */
static void handle_buffers(struct reader *in, struct item_build *b)
{
	struct bytes name;
	struct value v;

	if (!bytes_contains(item_build_view(b), BYTES_LIT("Buffer")))
		return;
	if (in->infer_types)
		input_buffer_convert(b, true);
	for (struct item_iter it = item_iter(item_build_view(b)); item_next_pair(&it, &name, &v);)
		if (input_buffer_within(v))
			losses_add(&in->buffers, name, NULL);
}

/* One plain value that jq has put into a typed item makes all of it plain. */
static void warn_if_mixed(struct reader *in, struct bytes plain)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(plain); item_next_pair(&it, &name, &v);)
		if (losses_looks_typed(v))
			losses_add(&in->mixed, name, NULL);
	losses_warn(&in->mixed, "an item has values without a type, so those with one are read as maps",
	            "give each value its type, as in {\"S\":\"a\"} or {\"N\":\"1\"}");
}

enum reader_result reader_next(struct reader *in, struct item_build *b)
{
	enum reader_result r = in->rows ? reader_rows_next(in, b) : json_result(in, input_json_next(&in->json, b));

	if (r == READER_ITEM && !in->rows && !in->json.typed && !in->json.hints.for_keys) {
		handle_buffers(in, b);
		warn_if_mixed(in, item_build_view(b));
	}
	return r;
}

enum reader_result reader_object(struct reader *in)
{
	return json_result(in, input_json_object(&in->json));
}

uint64_t reader_line_next(const struct reader *in)
{
	struct bytes rest = input_window_rest(&in->window);
	size_t n = 0;

	while (n < rest.n && (rest.p[n] == ' ' || rest.p[n] == '\t' || rest.p[n] == '\r' || rest.p[n] == ','))
		n++;
	return in->window.line + (in->window.column > 0 && n < rest.n && rest.p[n] == in->window.newline);
}

bool reader_position(const struct reader *in, uint64_t *at, uint64_t *size)
{
	return input_decode_position(&in->window.source, input_window_rest(&in->window).n, at, size);
}

bool reader_ready(const struct reader *in, int wait_ms)
{
	struct pollfd fds[2] = { { .fd = in->fd, .events = POLLIN },
		                 { .fd = in->window.source.stop_fd, .events = POLLIN } };
	struct bytes rest = input_window_rest(&in->window);
	const uint8_t *item = rest.n == 0 ? NULL : in->rows ? rest.p : memchr(rest.p, '{', rest.n);

	if (in->window.state != INPUT_DECODE_MORE)
		return true;
	if (item != NULL && (rest.n >= INPUT_DECODE_BLOCK ||
	                     memchr(item, in->window.newline, (size_t)(rest.p + rest.n - item)) != NULL))
		return true;
	return poll(fds, 2, wait_ms) != 0;
}

void reader_remarks(const struct reader *in)
{
	if (in->json.partial)
		log_warn("%s: this is the result of an incomplete scan or query: it contains LastEvaluatedKey or "
		         "NextToken, so items are missing",
		         in->name);
	reader_rows_remarks(in);
}

bool reader_item(struct reader *in, struct bytes text, bool typed, struct item_build *b)
{
	struct json_read *r = &in->json.read;
	bool located;

	if (input_dialect_rewrite(r, text, &in->json.rewritten) == INPUT_DIALECT_FOREIGN)
		text = buf_view(&in->json.rewritten);
	if (!typed)
		typed = input_form_glance(r, text) == INPUT_FORM_TYPED &&
		        input_form_of(r, text, &in->json.hints).kind == INPUT_FORM_TYPED;
	json_read_reset(r, text);
	json_read_next(r);
	if (!input_json_item(r, typed, b, in->json.message, &located)) {
		if (located)
			snprintf(in->message, sizeof in->message, PJSON_WHERE "%zu: %s", json_read_where(r),
			         in->json.message);
		else
			snprintf(in->message, sizeof in->message, "%s", in->json.message);
		return false;
	}
	if (!typed)
		warn_if_mixed(in, item_build_view(b));
	if (json_read_next(r) == JSON_END)
		return true;
	snprintf(in->message, sizeof in->message, PJSON_WHERE "%zu: text after the item", json_read_where(r));
	return false;
}
