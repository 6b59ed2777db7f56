/* The router judges a rule, so that a plain POST gets the same messages.  Here only the command line is checked. */

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/opt.h"
#include "base/quantity.h"
#include "cli/report.h"
#include "grammar/verb.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/data.h"
#include "remote/isolation.h"

#define UNSET UINT64_MAX

struct kind {
	const char *name;  /* of the option, and in the request */
	const char *share; /* its value, */
	const char *time;  /* or this one */
};

enum { THROTTLE, ERROR, UNAVAILABLE, LOSE_ANSWER, UNPROCESSED, CONFLICT, DELAY, STALE, KINDS };

struct job {
	struct data d;
	struct kind kind[KINDS];
	struct opt_list table, index, op; /* lists, so that a second value is noticed */
	const char *share;
	uint64_t count, seed;
	bool json;
};

/* --- the command line --------------------------------------------------------------------------------------------- */

static bool is_given(const struct kind *k)
{
	return k->share != NULL || k->time != NULL;
}

static const struct kind *only_kind(const struct opt_usage *usage, const struct job *j)
{
	const struct kind *found = NULL;

	for (const struct kind *k = j->kind; k < j->kind + KINDS; k++) {
		if (is_given(k) && found != NULL)
			opt_fail(usage, "--%s and --%s are two faults; add one after the other", found->name, k->name);
		if (is_given(k))
			found = k;
	}
	if (found == NULL)
		opt_fail(usage,
		         "no fault given; choose one, such as --throttle 0.2, --error 1 --count 2, or --delay 500ms");
	if (found->share != NULL && j->share != NULL)
		opt_fail(usage, "--share is for --delay and --stale; --%s takes the share as its own value",
		         found->name);
	if (j->table.n > 1 || j->index.n > 1 || j->op.n > 1)
		opt_fail(usage, "--table, --index and --op may each be given only once; add a fault for each value");
	return found;
}

static double share_of(const struct opt_usage *usage, const char *text)
{
	char *end;
	double share = strtod(text, &end);

	if (strcmp(end, "%") == 0)
		share /= 100;
	else if (*end != '\0')
		share = 0;
	if (!(share >= 0.000001 && share <= 1))
		opt_fail(usage,
		         "\"%s\" is not a share from 0.000001 to 1, such as 0.2 or 20%%; --count limits the number of "
		         "hits",
		         text);
	return share;
}

/* Elsewhere a bare number means seconds.  Here most people would mean milliseconds. */
static uint64_t ms_of(const struct opt_usage *usage, const struct kind *k)
{
	uint64_t ms = 0;

	if (k->time != NULL && (quantity_lacks_unit(k->time) || !quantity_duration(k->time, &ms) || ms == 0))
		opt_fail(usage, "--%s: \"%s\" is not a duration; give a number and its unit, such as 1500ms, 2s or 1m",
		         k->name, k->time);
	return ms;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

/* A member of a fault as text, or NULL.  It is valid until the report's next row. */
static const char *text_of(struct report *r, struct bytes fault, const char *name)
{
	struct bytes raw;

	if (!json_member(fault, name, &raw))
		return NULL;
	return raw.p[0] == '"' ? report_keep(r, json_member_decode(raw)) : report_fmt(r, "%.*s", BYTES_ARG(raw));
}

static struct report_value cell(struct report *r, struct bytes fault, const char *member, const char *name,
                                enum report_form form)
{
	const char *text = text_of(r, fault, member);

	return (struct report_value){ name, form, .text = text, .none = text == NULL };
}

static void add_row(struct report *r, struct bytes f)
{
	REPORT_ROW(r, cell(r, f, "Id", "id", REPORT_DIGITS), cell(r, f, "Kind", "kind", REPORT_TEXT),
	           cell(r, f, "Milliseconds", "ms", REPORT_DIGITS), cell(r, f, "TableName", "table", REPORT_TEXT),
	           cell(r, f, "IndexName", "index", REPORT_TEXT), cell(r, f, "Operation", "op", REPORT_TEXT),
	           cell(r, f, "Share", "share", REPORT_DIGITS), cell(r, f, "Seed", "seed", REPORT_DIGITS),
	           cell(r, f, "Count", "count", REPORT_DIGITS), cell(r, f, "Matched", "matched", REPORT_DIGITS),
	           cell(r, f, "Hits", "hits", REPORT_DIGITS));
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void put_number(struct json_write *w, const char *name, uint64_t v, uint64_t none)
{
	if (v == none)
		return;
	json_put_u64(w, name, v);
}

static int add(struct job *j, const struct kind *k, double share, uint64_t ms)
{
	struct json_write *w = &j->d.w;
	struct bytes fault, id, raw;
	int code;

	data_begin(&j->d);
	json_put_optional(w, "Kind", k->name);
	put_number(w, "Milliseconds", ms, 0);
	json_put_optional(w, "TableName", j->table.v[0]);
	json_put_optional(w, "IndexName", j->index.v[0]);
	json_put_optional(w, "Operation", j->op.v[0]);
	json_put_double(w, "Share", share, 6);
	put_number(w, "Seed", j->seed, UNSET);
	put_number(w, "Count", j->count, 0);
	code = data_call(&j->d, "ddb_Testing.AddFault");
	if (code != 0)
		return code;
	if (json_member(buf_view(&j->d.answer.body), "Fault", &fault) && json_member(fault, "Id", &id))
		buf_fmt(&j->d.out, "%.*s\n", BYTES_ARG(id));
	if (json_member(buf_view(&j->d.answer.body), "Warning", &raw)) {
		char *warning = json_member_decode(raw);

		if (warning != NULL)
			log_warn("%s", warning);
		free(warning);
	}
	isolation_note(j->d.client, "got this fault");
	return 0;
}

static int list(struct job *j)
{
	struct bytes faults, fault;
	struct report r;
	int code;

	data_begin(&j->d);
	code = data_call(&j->d, "ddb_Testing.ListFaults");
	if (code != 0 || !json_member(buf_view(&j->d.answer.body), "Faults", &faults))
		return code;
	report_begin(&r, j->json);
	for (struct json_list l = json_list_of(faults); json_list_next(&l, &fault);)
		add_row(&r, fault);
	return report_end(&r);
}

/* id 0: all. */
static int clear(struct job *j, uint64_t id)
{
	data_begin(&j->d);
	put_number(&j->d.w, "Id", id, 0);
	return data_call(&j->d, "ddb_Testing.ClearFaults");
}

#define FAULT_OPTIONS \
	"throttle error unavailable lose-answer unprocessed conflict delay stale share table index op count seed"

static const struct verb verbs[] = {
	{ "list", "no operands", 0, 0, "json", NULL },
	{ "add", "no operands", 0, 0, FAULT_OPTIONS, NULL },
	{ "clear", "at most the number of a fault", 0, 1, "", NULL },
	{ 0 },
};

static int run(struct job *j, const struct opt_usage *usage, const char *verb, const char *operand)
{
	bool adds = strcmp(verb, "add") == 0, clears = strcmp(verb, "clear") == 0;
	const struct kind *k = adds ? only_kind(usage, j) : NULL;
	double share = !adds ? 0 : share_of(usage, k->share != NULL ? k->share : j->share != NULL ? j->share : "1");
	uint64_t ms = adds ? ms_of(usage, k) : 0, id = 0;
	int code;

	if (operand != NULL && (!opt_u64(operand, &id) || id == 0))
		opt_fail(usage, "\"%s\": expected the number of a fault, as in `ddb fault clear 1`", operand);
	code = data_open(&j->d, NULL);
	if (code == 0)
		code = adds ? add(j, k, share, ms) : clears ? clear(j, id) : list(j);
	return data_close(&j->d, code);
}

int faults_run(int argc, char **argv)
{
	struct job j = {
		.d = DATA_INIT,
		.kind = { [THROTTLE] = { .name = "throttle" },
		          [ERROR] = { .name = "error" },
		          [UNAVAILABLE] = { .name = "unavailable" },
		          [LOSE_ANSWER] = { .name = "lose-answer" },
		          [UNPROCESSED] = { .name = "unprocessed" },
		          [CONFLICT] = { .name = "conflict" },
		          [DELAY] = { .name = "delay" },
		          [STALE] = { .name = "stale" } },
		.seed = UNSET,
	};
	const struct opt opts[] = {
		OPT_LAST(0, "throttle", "SHARE", "throttle this share of requests, such as 0.2, or 1 for all",
		         &j.kind[THROTTLE].share),
		OPT_LAST(0, "error", "SHARE", "respond with 500 InternalServerError", &j.kind[ERROR].share),
		OPT_LAST(0, "unavailable", "SHARE", "respond with 503 ServiceUnavailable", &j.kind[UNAVAILABLE].share),
		OPT_LAST(0, "lose-answer", "SHARE", "apply the write, then close the connection without a response",
		         &j.kind[LOSE_ANSWER].share),
		OPT_LAST(0, "unprocessed", "SHARE", "return this share of a batch's items as unprocessed",
		         &j.kind[UNPROCESSED].share),
		OPT_LAST(0, "conflict", "SHARE", "reject requests as if a transaction had locked the item",
		         &j.kind[CONFLICT].share),
		OPT_LAST(0, "delay", "TIME", "delay requests by this time, such as 500ms", &j.kind[DELAY].time),
		OPT_LAST(0, "stale", "TIME", "hide each write from eventually consistent reads for this long",
		         &j.kind[STALE].time),
		OPT_LAST(0, "share", "SHARE", "share of requests that --delay or --stale affects (default: 1)",
		         &j.share),
		OPT_LIST('t', "table", "NAME", "affect only requests for this table", &j.table),
		OPT_LIST('i', "index", "NAME", "affect only reads of this index", &j.index),
		OPT_LIST(0, "op", "NAME", "affect only this operation, such as PutItem (default: all item operations)",
		         &j.op),
		OPT_U64('n', "count", "N", "stop after affecting N requests", &j.count, 1, UINT32_MAX),
		OPT_U64(0, "seed", "N", "random seed; the same seed affects the same requests (default: 0)", &j.seed, 0,
		        UNSET - 1),
		OPT_FLAG('j', "json", "list: print one JSON object per line", &j.json),
		DATA_OPTS(j.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb fault",
		.operands = "[list | add | clear [ID]]",
		.example = "ddb fault add --table music --op PutItem --throttle 0.2",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	const struct verb *v = verb_parse(&usage, verbs, argc, argv, &line);

	return run(&j, &usage, v->name, line.operand[0]);
}
