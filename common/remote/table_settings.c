#include "remote/table_settings.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "json/json_fields.h"
#include "json/json_list.h"
#include "json/json_member.h"

/* Log why the request in d failed, and return the exit code. */
static int fail(const struct data *d, const char *op)
{
	if (d->answer.status != 200)
		return data_fail(d);
	log_err("%s: malformed response from the server", op);
	return DDB_EXIT_UNAVAILABLE;
}

/* --- time to live */

bool table_settings_try_ttl(struct data *d, char **attribute)
{
	struct bytes ttl, raw;
	char *status;

	*attribute = NULL;
	data_begin(d);
	if (data_try_description(d, "DescribeTimeToLive") != 200 ||
	    !json_member(buf_view(&d->answer.body), "TimeToLiveDescription", &ttl))
		return false;
	status = schema_text(ttl, "TimeToLiveStatus");
	if ((strcmp(status, "ENABLED") == 0 || strcmp(status, "ENABLING") == 0) &&
	    json_member(ttl, "AttributeName", &raw))
		*attribute = json_member_decode(raw);
	free(status);
	return true;
}

int table_settings_ttl(struct data *d, char **attribute)
{
	return table_settings_try_ttl(d, attribute) ? 0 : fail(d, "DescribeTimeToLive");
}

int table_settings_set_ttl(struct data *d, const char *attribute, bool on)
{
	data_begin(d);
	schema_put_ttl(&d->w, attribute, on);
	return data_call(d, "UpdateTimeToLive");
}

/* --- tags */

char *table_settings_arn(struct data *d, int *code)
{
	struct bytes raw;
	char *arn = NULL;

	*code = data_describe(d);
	if (*code == 0 && json_member(buf_view(&d->schema.text), "TableArn", &raw))
		arn = json_member_decode(raw);
	if (*code == 0 && arn == NULL) {
		log_err("DescribeTable: no TableArn in the response");
		*code = DDB_EXIT_UNAVAILABLE;
	}
	return arn;
}

char *table_settings_stream_arn(struct data *d, int *code)
{
	char *arn;

	*code = data_describe(d);
	arn = *code == 0 ? json_member_text(buf_view(&d->schema.text), "LatestStreamArn") : NULL;
	if (*code == 0 && arn == NULL) {
		log_err("%s has no stream; enable one with `ddb tail --enable`", d->table);
		*code = DDB_EXIT_NEGATIVE;
	}
	return arn;
}

void table_settings_begin(struct data *d, const char *arn)
{
	data_begin_bare(d);
	json_put_str(&d->w, "ResourceArn", arn);
}

static bool read_tags(const struct data *d, struct buf *tags)
{
	struct bytes answer = buf_view(&d->answer.body), tag;
	struct json_list l = json_list_in(answer, "Tags");

	if (!json_member(answer, "Tags", &tag))
		return json_fields_parse(answer, NULL, 0);
	while (json_list_next(&l, &tag)) {
		buf_str(tags, tags->p[tags->n - 1] != '[' ? "," : "");
		buf_bytes(tags, tag);
	}
	return l.whole;
}

bool table_settings_try_tags(struct data *d, const char *arn, struct buf *tags)
{
	struct bytes raw;
	char *next = NULL;
	bool ok;

	buf_str(tags, "[");
	do {
		table_settings_begin(d, arn);
		json_put_optional(&d->w, "NextToken", next);
		free(next);
		next = NULL;
		ok = data_try_description(d, "ListTagsOfResource") == 200 && read_tags(d, tags);
		if (ok && json_member(buf_view(&d->answer.body), "NextToken", &raw) && !bytes_is(raw, "\"\""))
			next = json_member_decode(raw);
	} while (next != NULL);
	buf_str(tags, "]");
	return ok;
}

int table_settings_tags(struct data *d, const char *arn, struct buf *tags)
{
	if (table_settings_try_tags(d, arn, tags))
		return 0;
	/* A server whose streams have no tags refuses their ARNs. */
	if (strstr(arn, "/stream/") != NULL && strcmp(d->answer.type, "ValidationException") == 0)
		return 0;
	return fail(d, "ListTagsOfResource");
}

/* --- both */

/* If the server refuses the request, leave the setting out.  If it does not answer, the command ends. */
static int skip_setting(const struct data *d, const char *what)
{
	const struct client_answer *a = &d->answer;

	if (a->status == 0 || a->status >= 500)
		return client_fail(d->client, a);
	log_warn("%s: continuing without its %s, which cannot be read: %s%s%s", d->table, what, a->type,
	         a->type[0] != '\0' ? ": " : "", a->status == 200 ? "malformed response from the server" : a->message);
	return 0;
}

int table_settings_describe(struct data *d)
{
	char *arn;
	int code = data_describe(d);

	if (code == 0 && !table_settings_try_ttl(d, &d->schema.ttl))
		code = skip_setting(d, "time to live");
	if (code != 0)
		return code;
	arn = schema_text(buf_view(&d->schema.text), "TableArn");
	if (arn[0] != '\0' && !table_settings_try_tags(d, arn, &d->schema.tags)) {
		buf_clear(&d->schema.tags);
		code = skip_setting(d, "tags");
	}
	free(arn);
	d->schema.warm = !client_is_aws(d->client);
	return code;
}
