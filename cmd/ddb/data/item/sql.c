/* sql: ddb sql. */
#include <errno.h>
#include <inttypes.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "client/client_error.h"
#include "data/core/output.h"
#include "data/expr/rewrite.h"
#include "data/item/bare_words.h"
#include "data/item/sql_advice.h"
#include "expr/partiql_lex.h"
#include "grammar/command.h"
#include "json/djson.h"
#include "json/json_member.h"
#include "remote/data.h"
#include "remote/isolation.h"

#define TEXT_MAX ((size_t)64 << 10) /* the server enforces a lower limit */
/* A bare or a quoted name, and then a comma or FROM. */
#define SELECTED_NAME "^[[:space:]]*(([[:alnum:]_]+)|\"([^\"]+)\")[[:space:]]*(,|from[[:space:]\"])"

struct sql {
	struct data d;
	struct buf text, parameters, token; /* parameters: a JSON array, or empty */
	bool eventual, consistent;          /* the options */
	bool strong;                        /* the ConsistentRead that is sent */
	bool count;
	uint64_t counted;
	struct output out;
};

static int read_text(struct sql *s, const char *text)
{
	if (strcmp(text, "-") != 0) {
		buf_str(&s->text, text);
		return 0;
	}
	if (file_read_text("/dev/stdin", &s->text) == 0)
		return 0;
	log_err("standard input: %m");
	return errno == EFBIG ? DDB_EXIT_USAGE : DDB_EXIT_IO;
}

static int read_parameters(struct sql *s, char **text, size_t n)
{
	struct json_write w = { .b = &s->parameters };
	struct rewrite x;
	bool ok = true;

	if (n == 0)
		return 0;
	rewrite_init(&x);
	json_write_array(&w);
	for (size_t i = 0; ok && i < n; i++)
		ok = rewrite_parameter(&x, bytes_str(text[i]), s->d.typed, &w);
	json_write_array_end(&w);
	if (!ok)
		log_err("%s", x.message);
	losses_warn_maps(&x.maps);
	rewrite_fini(&x);
	return ok ? 0 : DDB_EXIT_USAGE;
}

/* Is it a SELECT?  Only that takes ConsistentRead. */
static bool is_select(const struct sql *s)
{
	struct partiql_lex l;

	if (s->text.n == 0)
		return false;
	partiql_lex_init(&l, buf_view(&s->text));
	return partiql_lex_is(&l, "select");
}

static int execute_statement(struct sql *s)
{
	struct json_write *w = &s->d.w;

	data_begin(&s->d);
	json_put_string(w, "Statement", buf_view(&s->text));
	if (s->parameters.n > 0)
		json_put_raw(w, "Parameters", buf_view(&s->parameters));
	if (s->strong)
		json_put_bool(w, "ConsistentRead", true);
	if (s->token.n > 0)
		json_put_raw(w, "NextToken", buf_view(&s->token));
	return data_try(&s->d, "ExecuteStatement");
}

/* The plain names at the start of a SELECT are the first columns.  If it names nothing else, they are all columns. */
static void begin_rows(struct sql *s)
{
	char *text = mem_copy(s->text.p, s->text.n), *at = text;
	bool all = false;
	regmatch_t m[5];
	regex_t next;

	at += strspn(at, " \t\r\n");
	if (strncasecmp(at, "select", strlen("select")) == 0 &&
	    regcomp(&next, SELECTED_NAME, REG_EXTENDED | REG_ICASE) == 0) {
		at += strlen("select");
		for (; !all && regexec(&next, at, ARRAY_LEN(m), m, 0) == 0; at += m[0].rm_eo) {
			regmatch_t name = m[2].rm_so >= 0 ? m[2] : m[3];

			rows_column(&s->out.rows,
			            (struct bytes){ (uint8_t *)at + name.rm_so, (size_t)(name.rm_eo - name.rm_so) });
			all = at[m[4].rm_so] != ',';
		}
		regfree(&next);
	}
	s->out.rows.selected = all;
	free(text);
}

static bool has_enough(const struct sql *s)
{
	return s->count ? s->out.limit > 0 && s->counted == s->out.limit : output_is_full(&s->out);
}

/* The answer to a write need not have Items. */
static bool print_items(struct sql *s)
{
	struct json_read r;
	struct djson_error e;
	struct bytes items;
	bool ok = json_member(buf_view(&s->d.answer.body), "Items", &items);

	if (!ok) {
		json_read_init(&r, buf_view(&s->d.answer.body), DATA_DEPTH_MAX);
		ok = json_read_next(&r) == JSON_OBJECT && json_read_skip(&r);
		json_read_fini(&r);
		return ok;
	}
	json_read_init(&r, items, DATA_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_ARRAY;
	while (ok && json_read_next(&r) == JSON_OBJECT) {
		ok = djson_stored(&r, &s->d.build, &e) == DJSON_OK;
		if (ok && s->count)
			s->counted += !has_enough(s);
		else if (ok)
			output_item(&s->out, item_build_view(&s->d.build));
	}
	ok = ok && r.token == JSON_ARRAY_END;
	json_read_fini(&r);
	return ok;
}

/* Is there a hyphen in the name after FROM, INTO or UPDATE, without quotes around it? */
static bool has_bare_hyphen(const char *text)
{
	regex_t pattern;
	bool found;

	if (regcomp(&pattern, "(^|[[:space:]])(from|into|update)[[:space:]]+[[:alnum:]_]+-",
	            REG_EXTENDED | REG_ICASE | REG_NOSUB) != 0)
		return false;
	found = regexec(&pattern, text, 0, NULL, 0) == 0;
	regfree(&pattern);
	return found;
}

static void log_advice(const struct sql *s)
{
	struct buf advice = { 0 };

	sql_advice_put(buf_view(&s->text), bytes_str(s->d.answer.message), &advice);
	for (struct bytes rest = buf_view(&advice); rest.n > 0;) {
		struct bytes line = text_line(&rest);

		log_err("%.*s", BYTES_ARG(line));
	}
	buf_fini(&advice);
}

/* Log the error, and add a hint for common causes that DynamoDB's message does not name. */
static int fail(struct sql *s)
{
	char *text = mem_copy(s->text.p, s->text.n);
	bool malformed = client_error_is(&s->d.answer, CAUSE_MALFORMED_STATEMENT);
	int code = data_fail(&s->d);

	if (malformed &&
	    (strstr(text, "\u2018") != NULL || strstr(text, "\u2019") != NULL || strstr(text, "\u201c") != NULL))
		log_err("the statement has typographic quotes; write 'strings' and \"names\" with plain ones");
	else if (malformed && has_bare_hyphen(text))
		log_err("a table's name with a hyphen needs double quotes, as in FROM \"dev-orders\"");
	else if (s->parameters.n > 0 && !s->d.typed && client_error_is(&s->d.answer, CAUSE_KEY_TYPE_DIFFERS))
		log_err("a parameter that looks like a number is sent as a number; write '\"1\"' for the string");
	if (strcmp(s->d.answer.type, "ValidationException") == 0)
		log_advice(s);
	if (strcmp(s->d.answer.type, "ResourceNotFoundException") == 0)
		isolation_explain(s->d.client, "was used", NULL);
	free(text);
	return code;
}

static int read_all_pages(struct sql *s)
{
	struct bytes token;
	int code;

	if (output_has_columns(&s->out))
		begin_rows(s);
	do {
		code = execute_statement(s);
		/* A global index refuses consistent reads.  Unless the user asked for one, retry without. */
		if (code != 200 && s->strong && !s->consistent &&
		    client_error_is(&s->d.answer, CAUSE_INDEX_NOT_CONSISTENT)) {
			s->strong = false;
			code = execute_statement(s);
		}
		if (code != 200)
			return fail(s);
		if (!print_items(s)) {
			log_err("ExecuteStatement: malformed response from the server");
			return DDB_EXIT_UNAVAILABLE;
		}
		buf_clear(&s->token);
		if (json_member(buf_view(&s->d.answer.body), "NextToken", &token))
			buf_bytes(&s->token, token);
		code = output_page(&s->out);
	} while (code == 0 && s->token.n > 0 && !has_enough(s));
	if (code == 0 && s->count)
		buf_fmt(&s->d.out, "%" PRIu64 "\n", s->counted);
	return code;
}

static void warn_of_bare_words(struct bytes statement)
{
	struct buf words = { 0 };

	bare_words_find(statement, &words);
	for (struct cur c = cur_of(buf_view(&words)); cur_rest(&c).n > 0;) {
		struct bytes word = cur_lenbytes(&c);

		log_warn("%.*s is read as the name of an attribute; for a string, quote it: '%.*s'; for the attribute, "
		         "write \"%.*s\"",
		         BYTES_ARG(word), BYTES_ARG(word), BYTES_ARG(word));
	}
	buf_fini(&words);
}

int sql_run(int argc, char **argv)
{
	struct sql s = { .d = DATA_INIT, .text = { .max = TEXT_MAX }, .out = { .naming = "after SELECT" } };
	bool once = false;
	const struct opt opts[] = {
		OPT_U64('n', "limit", "N", "print at most N items", &s.out.limit, 1, UINT64_MAX),
		OPT_FLAG('c', "count", "print only the number of items that a SELECT finds", &s.count),
		OUTPUT_OPTS(s.out),
		OPT_FLAG(0, "eventual", "use eventually consistent reads, which cost half but may miss recent writes",
		         &s.eventual),
		OPT_FLAG(0, "consistent", "use strongly consistent reads (the default, except on a global index)",
		         &s.consistent),
		OPT_FLAG(0, "once", "do not retry, so that the write cannot be applied twice", &once),
		DATA_TYPED(s.d),
		DATA_OPTS(s.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb sql",
		.operands = "STATEMENT | - [PARAMETER...]",
		.example = "ddb sql 'SELECT song FROM music WHERE year = ?' 1965",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = output_begin(&s.out, &s.d);

	if (code == 0)
		code = read_text(&s, argv[i]);
	if (code == 0 && s.count && (!is_select(&s) || output_has_columns(&s.out)))
		opt_fail(&usage, "--count is for a SELECT, without --table, --csv or --tsv");
	if (code == 0)
		code = read_parameters(&s, argv + i + 1, (size_t)(argc - i - 1));
	if (code == 0)
		code = data_open(&s.d, NULL);
	if (code == 0 && s.text.n > 0)
		warn_of_bare_words(buf_view(&s.text));
	if (code == 0 && once)
		client_once(s.d.client);
	s.strong = is_select(&s) && (s.consistent || !s.eventual);
	if (code == 0)
		code = read_all_pages(&s);
	if (code == 0 && !is_select(&s))
		data_warn_if_repeated(&s.d);
	buf_fini(&s.text);
	buf_fini(&s.parameters);
	buf_fini(&s.token);
	return data_close(&s.d, output_end(&s.out, code));
}
