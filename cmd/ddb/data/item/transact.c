/* transact: ddb transact. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/core/output.h"
#include "data/core/reader.h"
#include "data/expr/words.h"
#include "grammar/command.h"
#include "json/djson.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/data.h"

#define ACTIONS_MAX 100 /* DynamoDB's limit */
#define TOKEN_BYTES 16

enum verb { PUT, UPDATE, DELETE, CHECK, GET, VERBS };

static const struct {
	const char *word, *action; /* in a line, and in the API */
} verbs[VERBS] = {
	[PUT] = { "put", "Put" },          [UPDATE] = { "update", "Update" },
	[DELETE] = { "delete", "Delete" }, [CHECK] = { "check", "ConditionCheck" },
	[GET] = { "get", "Get" },
};

/* One line of the input. */
struct action {
	enum verb verb;                                /* VERBS: nothing yet */
	char *table, *condition, *expression, *select; /* owned */
	struct bytes item, key, values;                /* raw JSON, in the line */
};

struct transact {
	struct data d;
	struct reader in;
	struct output out;
	struct words words;
	uint64_t line[ACTIONS_MAX]; /* where each action began */
	size_t n, gets;
};

static int refuse_line(const struct transact *t, const char *what)
{
	log_err("%s: line %" PRIu64 ": %s", t->in.name, t->in.line, what);
	return DDB_EXIT_USAGE;
}

/* --- one line */

static bool read_json_text(struct json_read *r, char **out)
{
	if (r->token != JSON_STRING || *out != NULL)
		return false;
	*out = mem_copy(r->str.p, r->str.n);
	return true;
}

static bool read_object(struct json_read *r, struct bytes *raw)
{
	return r->token == JSON_OBJECT && json_read_raw(r, raw);
}

static bool read_member(struct json_read *r, struct action *a)
{
	struct {
		const char *name;
		char **text;
		struct bytes *object;
	} members[] = {
		{ "item", NULL, &a->item },
		{ "key", NULL, &a->key },
		{ "values", NULL, &a->values },
		{ "if", &a->condition, NULL },
		{ "expression", &a->expression, NULL },
		{ "select", &a->select, NULL },
	};

	for (enum verb v = PUT; v < VERBS; v++)
		if (bytes_is(r->str, verbs[v].word)) {
			a->verb = v; /* a second verb fails, because table is already set */
			json_read_next(r);
			return read_json_text(r, &a->table);
		}
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (bytes_is(r->str, members[i].name)) {
			json_read_next(r);
			return members[i].text != NULL ? read_json_text(r, members[i].text)
			                               : read_object(r, members[i].object);
		}
	return false;
}

static const char *validate_action(const struct action *a)
{
	bool item = a->item.p != NULL, key = a->key.p != NULL;

	if (a->verb == VERBS)
		return "the action must be put, update, delete, check or get";
	if (item != (a->verb == PUT) || key == item)
		return a->verb == PUT ? "put needs an \"item\", and no \"key\""
		                      : "this action needs a \"key\", and no \"item\"";
	if ((a->expression != NULL) != (a->verb == UPDATE))
		return a->verb == UPDATE ? "update needs an \"expression\"" : "only update has an \"expression\"";
	if (a->verb == CHECK && a->condition == NULL)
		return "check needs an \"if\"";
	if (a->verb == GET ? a->condition != NULL : a->select != NULL)
		return a->verb == GET ? "get does not take an \"if\"" : "only get has a \"select\"";
	return NULL;
}

static int read_action(struct transact *t, struct bytes text, struct action *a)
{
	struct json_read *r = &t->in.json.read;
	const char *fault;
	bool ok;

	json_read_reset(r, text);
	ok = json_read_next(r) == JSON_OBJECT;
	while (ok && json_read_next(r) == JSON_KEY)
		ok = read_member(r, a);
	ok = ok && json_read_next(r) == JSON_END;
	if (r->token == JSON_ERROR)
		return refuse_line(t, r->error);
	if (!ok)
		return refuse_line(
			t, "not {\"put\", \"update\", \"delete\", \"check\" or \"get\": TABLE, \"item\" or \"key\": "
			   "{...}, ...}");
	fault = validate_action(a);
	return fault != NULL ? refuse_line(t, fault) : 0;
}

/* {":t":{"SS":["a"]},..}, as --value of other commands has them one by one. */
static int put_values(struct transact *t, struct bytes values)
{
	struct json_read r;
	struct bytes raw;
	int code = 0;

	if (values.p == NULL)
		return 0;
	json_read_init(&r, values, DATA_DEPTH_MAX);
	json_read_next(&r);
	while (code == 0 && json_read_next(&r) == JSON_KEY) {
		struct buf text = { 0 };

		buf_bytes(&text, r.str);
		buf_str(&text, "=");
		json_read_next(&r);
		if (json_read_raw(&r, &raw))
			buf_bytes(&text, raw);
		if (!rewrite_user_value(&t->words.x, buf_view(&text), t->d.typed))
			code = refuse_line(t, t->words.x.message);
		buf_fini(&text);
	}
	json_read_fini(&r);
	return code;
}

static int write_action(struct transact *t, const struct action *a)
{
	struct json_write *w = &t->d.w;
	char *place;
	int code;

	if (!reader_item(&t->in, a->verb == PUT ? a->item : a->key, t->d.typed, &t->d.build))
		return refuse_line(t, t->in.message);
	json_write_object(w);
	json_put_object(w, verbs[a->verb].action);
	json_put_str(w, "TableName", a->table);
	json_write_name(w, a->verb == PUT ? "Item" : "Key");
	djson_write_item(w, item_build_view(&t->d.build));
	t->words.place = place = mem_fmt("%s: line %" PRIu64 ": ", t->in.name, t->in.line);
	code = put_values(t, a->values);
	if (code == 0)
		code = words_put(&t->words, w, "UpdateExpression", REWRITE_UPDATE, a->expression);
	if (code == 0)
		code = words_put(&t->words, w, "ConditionExpression", REWRITE_CONDITION, a->condition);
	if (code == 0)
		code = words_put(&t->words, w, "ProjectionExpression", REWRITE_PATHS, a->select);
	words_end(&t->words, w);
	t->words.place = "";
	free(place);
	json_write_object_end(w);
	json_write_object_end(w);
	return code;
}

static int add_line(struct transact *t, struct bytes text)
{
	struct action a = { .verb = VERBS };
	int code;

	if (t->n == ACTIONS_MAX)
		return refuse_line(t, "more than 100 actions");
	code = read_action(t, text, &a);
	if (code == 0 && t->n > 0 && (a.verb == GET) != (t->gets > 0))
		code = refuse_line(t, "a transaction reads or writes, not both");
	t->line[t->n] = t->in.line;
	if (code == 0)
		code = write_action(t, &a);
	if (code == 0) {
		t->n++;
		t->gets += a.verb == GET;
	}
	free(a.table);
	free(a.condition);
	free(a.expression);
	free(a.select);
	return code;
}

static int read_all(struct transact *t)
{
	int code = 0;

	while (code == 0) {
		switch (reader_object(&t->in)) {
		case READER_END:
			if (t->n > 0)
				return 0;
			log_err("%s: no actions", t->in.name);
			return DDB_EXIT_USAGE;
		case READER_FAILED:
		case READER_STOPPED:
			return DDB_EXIT_IO;
		case READER_REFUSED:
			return refuse_line(t, t->in.message);
		case READER_ITEM:
			code = add_line(t, t->in.text);
		}
	}
	return code;
}

/* --- the answer */

/* Print the lines that made the transaction fail.  The reasons come in the order of the actions. */
static void show_reasons(const struct transact *t)
{
	struct json_list l = json_list_in(buf_view(&t->d.answer.body), "CancellationReasons");
	struct bytes reason;

	for (size_t i = 0; i < t->n && json_list_next(&l, &reason); i++) {
		char *why = json_member_text(reason, "Code");
		char *message = json_member_text(reason, "Message");

		if (why != NULL && strcmp(why, "None") != 0)
			log_err("%s: line %" PRIu64 ": %s%s%s", t->in.name, t->line[i], why,
			        message != NULL ? ": " : "", message != NULL ? message : "");
		free(why);
		free(message);
	}
}

/* An item a line, null where there is none. */
static int show_items(struct transact *t)
{
	struct json_list l = json_list_in(buf_view(&t->d.answer.body), "Responses");
	struct bytes response, raw;
	bool ok = true;
	size_t n = 0;

	for (; ok && json_list_next(&l, &response); n++) {
		if (!json_member(response, "Item", &raw))
			buf_str(&t->d.out, "null\n");
		else if ((ok = data_decode(&t->d, raw)))
			output_item(&t->out, item_build_view(&t->d.build));
	}
	if (ok && n == t->n)
		return 0;
	log_err("TransactGetItems: malformed response from the server");
	return DDB_EXIT_UNAVAILABLE;
}

static int send_transaction(struct transact *t, const char *token)
{
	struct data *d = &t->d;
	uint8_t dice[TOKEN_BYTES];
	struct buf hex = { 0 };
	int code;

	json_write_array_end(&d->w);
	if (t->gets > 0) {
		if (token != NULL) {
			log_err("--token applies only to transactions that write");
			return DDB_EXIT_USAGE;
		}
		code = data_call(d, "TransactGetItems");
		return code == 0 ? show_items(t) : code;
	}
	/* Always send a token, so that a second attempt after a lost answer does not write twice. */
	if (token == NULL && getrandom(dice, sizeof dice, 0) == (ssize_t)sizeof dice)
		buf_hex(&hex, (struct bytes){ dice, sizeof dice });
	if (token != NULL || hex.n > 0)
		json_put_string(&d->w, "ClientRequestToken", token != NULL ? bytes_str(token) : buf_view(&hex));
	buf_fini(&hex);
	code = data_call(d, "TransactWriteItems");
	if (code != 0)
		show_reasons(t);
	return code;
}

int transact_run(int argc, char **argv)
{
	struct transact t = { .d = DATA_INIT };
	const char *token = NULL;
	const struct opt opts[] = {
		OPT_LAST(0, "token", "TEXT",
		         "idempotency token; repeating the transaction within ten minutes has no effect", &token),
		DATA_TYPED(t.d),
		DATA_OPTS(t.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb transact",
		.operands = "[FILE | -]",
		.what = "The input has up to 100 actions, one per line: put, update, delete, check or get.",
		.example = "echo '{\"put\": \"music\", \"item\": {\"song\": \"Girl\"}}' | ddb transact",
		.opts = opts,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = reader_open(&t.in, argc > i ? argv[i] : "-", NULL);

	if (code == 0)
		code = data_open(&t.d, NULL);
	if (code == 0)
		code = output_begin(&t.out, &t.d);
	if (code == 0)
		code = words_begin(&t.words, &t.d);
	data_begin(&t.d);
	json_put_array(&t.d.w, "TransactItems");
	if (code == 0)
		code = read_all(&t);
	if (code == 0)
		code = send_transaction(&t, token);
	reader_close(&t.in);
	words_fini(&t.words);
	return data_close(&t.d, output_end(&t.out, code));
}
