/* Source: DynamoDB's model, for patterns. */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_validate.h"
#include "op/backup/op_job.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "data/attr.h"
#include "json/pjson.h"
#include "op/backup/op_backup.h"

#define LIST_MAX 25
#define TOKEN_WORD 8 /* tokens have 16 hexadecimal digits for so many bytes */
#define TOKEN_BYTES_MIN 56
#define TOKEN_BYTES_MAX 512

/* --- descriptions ------------------------------------------------------------------------------------------------- */

void op_job_write(struct json_write *w, struct bytes job, const struct op_job_member *m, size_t n)
{
	struct value v;

	for (; n > 0; n--, m++) {
		if (!item_get(job, bytes_str(m->from), &v))
			continue;
		if (m->kind == OP_JOB_VALUE) {
			json_write_name(w, m->as);
			pjson_write_value(w, v);
		} else {
			api_answer_time(w, m->as, attr_number(job, m->from) * (m->kind == OP_JOB_MS ? 1000 : 1));
		}
	}
}

void op_job_write_table(struct json_write *w, struct bytes arn)
{
	json_put_string(w, "TableArn", op_recovery_table_arn(arn));
}

void op_job_put(struct api_req *q, struct item_build *b, enum api_member m, const char *name)
{
	if (q->m[m].given)
		attr_put_s(b, name, q->m[m].s);
}

void op_job_put_time(struct api_req *q, struct item_build *b, enum api_member m, const char *name)
{
	if (q->m[m].given)
		attr_put_u64(b, name, (uint64_t)q->m[m].i);
}

/* --- constraints -------------------------------------------------------------------------------------------------- */

bool op_job_arn_ok(struct api_req *q, struct bytes arn, const char *kind, const char *title)
{
	size_t table = op_recovery_table_arn(arn).n;
	char mark[16];

	snprintf(mark, sizeof mark, "/%s/", kind);
	if (bytes_starts(arn, BYTES_LIT("arn:")) &&
	    bytes_starts((struct bytes){ arn.p + table, arn.n - table }, bytes_str(mark)))
		return true;
	api_refuse(q, RESULT_INVALID, "Invalid %s ARN: it must be the ARN of a table, followed by %s and an id", title,
	           mark);
	return false;
}

static bool is_bucket(struct bytes v)
{
	return v.n >= 2 && text_is_word(v, ".-_", SIZE_MAX) && text_is_alnum(v.p[0]) && text_is_alnum(v.p[v.n - 1]);
}

static bool is_account(struct bytes v)
{
	return v.n == 12 && text_count_digits(v) == v.n;
}

void op_job_validate_bucket(struct api_req *q)
{
	if (q->m[API_S3_BUCKET].given && !is_bucket(q->m[API_S3_BUCKET].s))
		api_constraint(q, "s3Bucket", q->m[API_S3_BUCKET].s,
		               "Member must satisfy regular expression pattern: "
		               "^[a-z0-9A-Z]+[\\.\\-\\w]*[a-z0-9A-Z]+$");
	if (q->m[API_S3_OWNER].given && !is_account(q->m[API_S3_OWNER].s))
		api_constraint(q, "s3BucketOwner", q->m[API_S3_OWNER].s,
		               "Member must satisfy regular expression pattern: [0-9]{12}");
}

void op_job_validate_token(struct api_req *q)
{
	struct bytes v = q->m[API_CLIENT_TOKEN].s;

	if (q->m[API_CLIENT_TOKEN].given && (v.n == 0 || memchr(v.p, '$', v.n) != NULL))
		api_constraint(q, "clientToken", v, "Member must satisfy regular expression pattern: ^[^\\$]+$");
}

/* --- lists -------------------------------------------------------------------------------------------------------- */

/* The token of a page is the last ARN of the page before, in the form that DynamoDB's model wants. */
static void put_token(struct buf *out, struct bytes arn)
{
	buf_hex(out, arn);
	for (size_t n = arn.n; n < TOKEN_BYTES_MIN || n % TOKEN_WORD != 0; n++)
		buf_str(out, "00");
}

static bool get_token(struct bytes token, uint8_t arn[TOKEN_BYTES_MAX], size_t *n)
{
	*n = token.n / 2;
	if (*n < TOKEN_BYTES_MIN || *n > TOKEN_BYTES_MAX || *n % TOKEN_WORD != 0 || !bytes_hex(token, arn, *n))
		return false;
	while (*n > 0 && arn[*n - 1] == 0)
		--*n;
	return bytes_starts((struct bytes){ arn, *n }, BYTES_LIT("arn:"));
}

bool op_job_list_ok(struct api_req *q)
{
	enum result r = RESULT_OK;
	uint8_t arn[TOKEN_BYTES_MAX];
	size_t n = 0;

	if (q->m[API_NEXT_TOKEN].given && !get_token(q->m[API_NEXT_TOKEN].s, arn, &n)) {
		buf_fmt(&q->failed, "Invalid Request: Provided nextToken is invalid: %.*s",
		        BYTES_ARG(q->m[API_NEXT_TOKEN].s));
		r = RESULT_INVALID;
	} else if (q->m[API_TABLE_ARN].given) {
		r = api_arn_resource(q->m[API_TABLE_ARN].s, q->op->name, api_arn_accepted(q), &q->failed);
	}
	if (r != RESULT_OK)
		api_fail(q, r, buf_view(&q->failed));
	return r == RESULT_OK;
}

void op_job_list(struct api_req *q, struct admin_request (*verb)(struct bytes after, struct bytes filter),
                 enum api_member limit, struct bytes table_id,
                 void (*listed)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct item_build *b = &q->item;
	uint8_t arn[TOKEN_BYTES_MAX];
	size_t n = 0;

	if (q->m[API_NEXT_TOKEN].given)
		get_token(q->m[API_NEXT_TOKEN].s, arn, &n);
	item_build_reset(b);
	item_build_item(b);
	if (q->m[API_TABLE_ARN].given)
		attr_put_s(b, "TableName", api_table_name(q->m[API_TABLE_ARN].s));
	if (table_id.n > 0)
		attr_put_s(b, "TableId", table_id);
	item_build_close(b);
	api_archive(q,
	            admin_limited(verb((struct bytes){ arn, n }, item_build_view(b)),
	                          q->m[limit].given ? (uint32_t)q->m[limit].i : LIST_MAX),
	            listed);
}

struct bytes op_job_write_list(struct json_write *w, const char *name, struct bytes list, const char *arn,
                               void (*each)(struct json_write *w, struct bytes job))
{
	struct cur c = cur_of(list);
	struct bytes last = BYTES_NONE;

	json_put_array(w, name);
	while (!cur_done(&c)) {
		struct bytes job = cur_lenbytes(&c);

		if (c.bad || !item_check(job))
			break;
		json_write_object(w);
		each(w, job);
		json_write_object_end(w);
		last = attr_string(job, arn);
	}
	json_write_array_end(w);
	return last;
}

void op_job_listed(struct api_req *q, enum result result, const struct msg_admin_done *m, const char *name,
                   const char *arn, void (*each)(struct json_write *w, struct bytes job))
{
	struct buf token = { 0 };
	struct bytes last;
	struct json_write *w;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	w = api_begin(q);
	last = op_job_write_list(w, name, m->body, arn, each);
	if (m->more && last.n > 0) {
		put_token(&token, last);
		json_put_string(w, "NextToken", buf_view(&token));
		buf_fini(&token);
	}
	api_end(q);
}
