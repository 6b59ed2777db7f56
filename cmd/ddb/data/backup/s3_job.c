#include "data/backup/s3_job.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/wait.h"
#include "cli/meter_line.h"
#include "cli/report.h"
#include "json/json_list.h"
#include "json/json_member.h"

bool s3_job_is_meant(int argc, char **argv)
{
	static const char *const words[] = { "-l", "-lj", "-jl", "--list", "-h", "--help", "--version" };

	for (int i = 1; i < argc; i++) {
		if (strncasecmp(argv[i], "s3:", 3) == 0 || strncmp(argv[i], "arn:", 4) == 0)
			return true;
		for (size_t k = 0; k < ARRAY_LEN(words); k++)
			if (strcmp(argv[i], words[k]) == 0)
				return true;
	}
	return argc == 1;
}

bool s3_job_peek(const struct opt_usage *usage, int argc, char **argv, char *operand[2])
{
	char **copy = mem_copy(argv, ((size_t)argc + 1) * sizeof *argv);
	struct buf say = { 0 };
	int i = opt_read(usage, argc, copy, &say);
	bool is = i > 0 && argc - i == 2;

	if (is) {
		memcpy(operand, copy + i, 2 * sizeof *operand);
		opt_warn(&say);
	}
	buf_fini(&say);
	free(copy);
	return is;
}

int s3_job_locally(const struct data *d, int (*run)(int argc, char **argv), const char *table, const char *path,
                   const char *separator)
{
	char timeout[32];
	/* clang-format off */
	const char *words[][2] = {
		{ "--home", d->where.home },     { "--endpoint", d->where.endpoint },
		{ "--region", d->where.region }, { "--profile", d->where.profile },
		{ "--timeout", timeout },        { "--separator", separator },
		{ "--", table },
	};
	/* clang-format on */
	const char *argv[2 * ARRAY_LEN(words) + 3] = { "ddb" };
	int argc = 1;

	snprintf(timeout, sizeof timeout, "%" PRIu64 "ms", d->where.timeout_ms);
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (words[i][1] != NULL)
			argv[argc++] = words[i][0], argv[argc++] = words[i][1];
	argv[argc++] = path;
	return run(argc, (char **)argv);
}

const char *s3_job_format(const char *text)
{
	if (strcasecmp(text, "json") == 0 || strcasecmp(text, "DYNAMODB_JSON") == 0)
		return "DYNAMODB_JSON";
	return strcasecmp(text, "ion") == 0 ? "ION" : strcasecmp(text, "csv") == 0 ? "CSV" : NULL;
}

const char *s3_job_compression(const struct opt_usage *usage, const char *text)
{
	static const char *const compressions[] = { "NONE", "GZIP", "ZSTD" };

	for (size_t i = 0; text != NULL && i < ARRAY_LEN(compressions); i++)
		if (strcasecmp(text, compressions[i]) == 0)
			return compressions[i];
	if (text != NULL)
		opt_fail(usage, "--compression %s: expected gzip, zstd or none", text);
	return NULL;
}

static bool cut_suffix(struct bytes *name, const char *suffix)
{
	size_t n = strlen(suffix);
	bool has = name->n >= n && strncasecmp((const char *)name->p + name->n - n, suffix, n) == 0;

	name->n -= has ? n : 0;
	return has;
}

/* Does the prefix end with this suffix, before that of a compression? */
static bool has_suffix(const struct s3_job_place *p, const char *suffix)
{
	struct bytes name = bytes_str(p->prefix);

	if (!cut_suffix(&name, ".gz"))
		cut_suffix(&name, ".zst");
	return cut_suffix(&name, suffix);
}

const char *s3_job_infer(struct s3_job_place *p, const char **compression)
{
	struct bytes name = bytes_str(p->prefix);

	if (cut_suffix(&name, "/manifest-summary.json"))
		strcpy(p->prefix + name.n, "/data/");
	name = bytes_str(p->prefix);
	*compression = cut_suffix(&name, ".gz") || strstr(p->prefix, "AWSDynamoDB/") != NULL ? "GZIP"
	               : cut_suffix(&name, ".zst")                                           ? "ZSTD"
	                                                                                     : "NONE";
	return has_suffix(p, ".csv") || s3_job_is_tsv(p) ? "CSV" : has_suffix(p, ".ion") ? "ION" : "DYNAMODB_JSON";
}

bool s3_job_is_tsv(const struct s3_job_place *p)
{
	return has_suffix(p, ".tsv");
}

void s3_job_place_init(const struct opt_usage *usage, struct s3_job_place *p, const char *url)
{
	bool is = strncmp(url, S3_JOB_S3, strlen(S3_JOB_S3)) == 0 && bytes_utf8(bytes_str(url));
	const char *bucket = is ? url + strlen(S3_JOB_S3) : "";
	size_t n = strcspn(bucket, "/");

	if (n == 0)
		opt_fail(usage, "\"%s\" is not s3://BUCKET or s3://BUCKET/PREFIX", url);
	p->bucket = mem_copy(bucket, n);
	p->prefix = mem_str(bucket + n + (bucket[n] == '/'));
}

static bool is_arn(const struct s3_job_kind *k, const char *text)
{
	return strncmp(text, "arn:", 4) == 0 && strstr(text, k->mark) != NULL;
}

void s3_job_operands(const struct opt_usage *usage, const struct s3_job_kind *k, bool list, int n, char **operand,
                     struct s3_job_place *place)
{
	*place = (struct s3_job_place){ .bucket = NULL };
	if (list && n > 1)
		opt_fail(usage, "--list takes a table or nothing");
	if (list || (n == 1 && is_arn(k, operand[0])))
		return;
	if (n < 2 || strncmp(operand[0], S3_JOB_S3, strlen(S3_JOB_S3)) == 0)
		opt_fail(usage, "give a table and then s3://BUCKET/PREFIX, or the ARN of %s %s; --list shows them",
		         strchr("aeiou", k->name[0]) != NULL ? "an" : "a", k->name);
	s3_job_place_init(usage, place, operand[1]);
}

void s3_job_place_fini(struct s3_job_place *p)
{
	free(p->bucket);
	free(p->prefix);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

void s3_job_put(struct data *d, const char *name, const char *text)
{
	if (text != NULL && text[0] != '\0')
		json_put_str(&d->w, name, text);
}

void s3_job_begin(struct data *d)
{
	char *token = mem_fmt("ddb-%" PRIu64 "-%d", clock_wall_us(), (int)getpid());

	data_begin(d);
	s3_job_put(d, "ClientToken", token);
	free(token);
}

int s3_job_describe(struct data *d, const struct s3_job_kind *k, const char *arn)
{
	data_begin(d);
	s3_job_put(d, k->arn, arn);
	return data_call(d, k->describe);
}

struct bytes s3_job_description(const struct data *d, const struct s3_job_kind *k)
{
	struct bytes description;

	return json_member(buf_view(&d->answer.body), k->description, &description) ? description : BYTES_LIT("{}");
}

/* --- waiting ------------------------------------------------------------------------------------------------------ */

/* COMPLETED_WITH_ERRORS counts as COMPLETED. */
static bool has_status(const struct data *d, const struct s3_job_kind *k, const char *status)
{
	char *text = schema_text(s3_job_description(d, k), k->status);
	bool has = strncmp(text, status, strlen(status)) == 0;

	free(text);
	return has;
}

static bool is_running(const struct data *d, const struct s3_job_kind *k)
{
	return has_status(d, k, "IN_PROGRESS") || has_status(d, k, "CANCELLING");
}

/* DynamoDB has a total only for a bulk put.  The member Progress is ddb's own. */
static void show_job(struct meter_line *line, const struct s3_job_kind *k, struct bytes job, uint64_t seconds)
{
	uint64_t done = schema_number(job, "ProcessedInputBytes"), total = schema_number(job, "TotalInputBytes");
	struct bytes progress, items;
	struct buf text = { 0 };

	if (json_member(job, "Progress", &progress)) {
		done = schema_number(progress, "Done");
		total = schema_number(progress, "Total");
	}
	buf_fmt(&text, "%s in progress: %" PRIu64 " s", k->name, seconds);
	if (json_member(job, k->items, &items))
		buf_fmt(&text, ", %.*s items", BYTES_ARG(items));
	if (total > 0)
		meter_line_show(line, done, total, "%.*s, ", BYTES_ARG(text));
	else
		log_progress("%.*s", BYTES_ARG(text));
	buf_fini(&text);
}

static int wait_for_job(struct data *d, const struct s3_job_kind *k, const char *arn)
{
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_API);
	struct meter_line line = meter_line_begin(k->unit, 0);
	uint64_t start_ms = clock_ms();
	int code = 0;

	while (code == 0 && is_running(d, k)) {
		show_job(&line, k, s3_job_description(d, k), (clock_ms() - start_ms) / 1000);
		wait_more(&w);
		code = s3_job_describe(d, k, arn);
	}
	log_progress("%s", "");
	if (code != 0)
		log_err("the %s may still be in progress; `ddb %s %s` waits for it again", k->name, k->command, arn);
	return code;
}

static int log_job_failure(const struct s3_job_kind *k, struct bytes description)
{
	char *code = schema_text(description, "FailureCode"), *message = schema_text(description, "FailureMessage");
	char *status = schema_text(description, k->status);

	if (code[0] != '\0')
		log_err("the %s has failed: %s: %s", k->name, code, message);
	else
		log_err("the %s has not completed; its status is \"%s\"", k->name, status);
	free(code);
	free(message);
	free(status);
	return DDB_EXIT_NEGATIVE;
}

int s3_job_follow(struct data *d, const struct s3_job_kind *k, bool wait, bool json, const char *goal, bool *completed)
{
	char *arn = schema_text(s3_job_description(d, k), k->arn);
	int code = wait ? wait_for_job(d, k, arn) : 0;
	bool goes_on = code == 0 && is_running(d, k);

	*completed = code == 0 && has_status(d, k, goal);
	if (code == 0 && (json || goes_on)) {
		out_text(&d->out, json ? s3_job_description(d, k) : bytes_str(arn));
		buf_str(&d->out, "\n");
	}
	if (code == 0 && !goes_on && !*completed)
		code = log_job_failure(k, s3_job_description(d, k));
	free(arn);
	return code;
}

/* --- lists -------------------------------------------------------------------------------------------------------- */

struct listing {
	const struct s3_job_kind *kind;
	const char *table;
	struct report *report; /* NULL: print the server's JSON */
	char *token;           /* of the next page; NULL: there is none */
};

/* The summary of an export names neither table nor time.  The table is a part of the ARN, except for a bulk put. */
static void add_summary(struct data *d, const struct listing *l, struct bytes summary)
{
	char *arn = schema_text(summary, l->kind->arn);
	const char *name = strchr(arn, '/') != NULL ? strchr(arn, '/') + 1 : "";
	struct bytes table = { (const uint8_t *)name, strcspn(name, "/") };
	bool wanted = l->table == NULL || bytes_is(table, l->table);

	if (l->report != NULL && strstr(arn, ":table/") == NULL) {
		REPORT_ROW(l->report,
		           { "status", .text = report_keep(l->report, schema_text(summary, l->kind->status)) },
		           { "arn", .text = arn });
	} else if (wanted && l->report != NULL) {
		REPORT_ROW(l->report, { "table", .text = report_fmt(l->report, "%.*s", BYTES_ARG(table)) },
		           { "status", .text = report_keep(l->report, schema_text(summary, l->kind->status)) },
		           { "arn", .text = arn });
	} else if (wanted) {
		out_text(&d->out, summary);
		buf_str(&d->out, "\n");
	}
	free(arn);
}

static int list_jobs_page(struct data *d, struct listing *l)
{
	struct bytes raw, summary;
	int code;

	data_begin(d);
	s3_job_put(d, "NextToken", l->token);
	free(l->token);
	l->token = NULL;
	code = data_call(d, l->kind->list);
	if (code != 0 || !json_member(buf_view(&d->answer.body), l->kind->summaries, &raw))
		return code;
	for (struct json_list all = json_list_of(raw); json_list_next(&all, &summary);)
		add_summary(d, l, summary);
	l->token = json_member_text(buf_view(&d->answer.body), "NextToken");
	return 0;
}

int s3_job_list(struct data *d, const struct s3_job_kind *k, const char *table, bool json)
{
	struct report r;
	struct listing l = { k, table, json ? NULL : &r, NULL };
	int code;

	report_begin(&r, false);
	do {
		code = list_jobs_page(d, &l);
	} while (l.token != NULL);
	report_end_in(&r, &d->out);
	return code;
}
