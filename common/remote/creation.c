#include "remote/creation.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "client/client_error.h"
#include "json/json_member.h"
#include "remote/table_settings.h"

#define WAIT_MS_MAX 600000 /* AWS takes seconds, and minutes with many indexes */
#define NEW_MS 10000
#define RECOVERY_MS_MAX 60000

static bool is_missing(const struct data *d)
{
	return strcmp(d->answer.type, "ResourceNotFoundException") == 0;
}

static bool read_answer(struct data *d)
{
	struct bytes table;

	return json_member(buf_view(&d->answer.body), "Table", &table) && schema_read(&d->schema, table);
}

/* Can the table be read and written?  It can also while an index is created or deleted. */
static bool is_usable(struct data *d)
{
	return read_answer(d) && (schema_is(&d->schema, "ACTIVE") || schema_is(&d->schema, "UPDATING"));
}

static bool is_leaving(struct data *d)
{
	struct bytes replica;

	return read_answer(d) && schema_is(&d->schema, "DELETING") && schema_replica(&d->schema, 0, &replica);
}

/* Until new_until_ms the table may be too new for DescribeTable, which is eventually consistent at AWS. */
static int wait_usable(struct data *d, uint64_t new_until_ms)
{
	struct wait w = wait_begin(WAIT_MS_MAX, WAIT_API);

	do {
		data_begin(d);
		if (data_try(d, "DescribeTable") != 200 && !(is_missing(d) && clock_ms() < new_until_ms))
			return data_fail(d);
		if (d->answer.status == 200 && is_usable(d))
			return 0;
	} while (wait_more(&w));
	log_err("%s: still not active after %d s", d->table, WAIT_MS_MAX / 1000);
	return DDB_EXIT_UNAVAILABLE;
}

int creation_wait(struct data *d)
{
	return wait_usable(d, 0);
}

struct gone_wait {
	void (*explain)(const struct data *d);
	char *id;   /* the TableId of the deleted table; empty if the server has none */
	char *said; /* what the server last said that it waits for */
	uint64_t explain_at;
	bool was_leaving;
};

/* Only ddb says which backup a deletion waits for, and later why that backup is delayed. */
static void explain_wait(struct data *d, struct gone_wait *g)
{
	char *now = schema_text(buf_view(&d->answer.body), "DeletionWaitsFor");

	if (g->said == NULL)
		g->explain(d);
	if (now[0] != '\0' && (g->said == NULL || strcmp(now, g->said) != 0))
		log_info("%s", now);
	free(g->said);
	g->said = now;
}

static bool is_another_table(const struct data *d, const struct gone_wait *g)
{
	char *id = schema_text(buf_view(&d->schema.text), "TableId");
	bool differs = g->id[0] != '\0' && id[0] != '\0' && strcmp(id, g->id) != 0;

	free(id);
	return differs;
}

static int wait_gone(struct data *d, struct gone_wait *g)
{
	struct wait w = wait_begin(WAIT_MS_MAX, WAIT_API);

	do {
		data_begin(d);
		if (data_try(d, "DescribeTable") != 200)
			return is_missing(d) ? 0 : data_fail(d);
		if (g->was_leaving && is_usable(d)) {
			log_err("%s: the table is in use again: either ddb kept it as the last copy of a global table, "
			        "or somebody has created it again; see `ddb events`",
			        d->table);
			return DDB_EXIT_NEGATIVE;
		}
		g->was_leaving |= is_leaving(d);
		if (read_answer(d) && is_another_table(d, g))
			return 0;
		if (clock_ms() >= g->explain_at && read_answer(d))
			explain_wait(d, g);
	} while (wait_more(&w));
	log_err("%s: still not deleted after %d s; the deletion continues on the server", d->table, WAIT_MS_MAX / 1000);
	return DDB_EXIT_UNAVAILABLE;
}

int creation_wait_gone(struct data *d, void (*explain)(const struct data *d))
{
	struct gone_wait g = { .explain = explain, .explain_at = clock_ms() + CREATION_QUIET_MS };
	struct bytes table;
	int code;

	g.id = json_member(buf_view(&d->answer.body), "TableDescription", &table) ? schema_text(table, "TableId")
	                                                                          : mem_str("");
	code = wait_gone(d, &g);
	free(g.id);
	free(g.said);
	return code;
}

int creation_ready(struct data *d)
{
	return is_usable(d) ? 0 : creation_wait(d);
}

void creation_put_warm(struct json_write *w, uint64_t read, uint64_t write)
{
	json_put_object(w, "WarmThroughput");
	if (read > 0)
		json_put_u64(w, "ReadUnitsPerSecond", read);
	if (write > 0)
		json_put_u64(w, "WriteUnitsPerSecond", write);
	json_write_object_end(w);
}

void creation_put_throughput(struct data *d, const struct creation_opts *o, bool has_own)
{
	if (o->units != NULL || !has_own)
		json_put_str(&d->w, "BillingMode", o->units != NULL ? "PROVISIONED" : "PAY_PER_REQUEST");
	if (o->units != NULL)
		json_write_raw(&d->w, bytes_str(o->units));
	if (o->warm_read > 0 || o->warm_write > 0)
		creation_put_warm(&d->w, o->warm_read, o->warm_write);
}

int creation_send(struct data *d, bool wait)
{
	int code = data_call(d, "CreateTable");

	return code == 0 && wait ? wait_usable(d, clock_ms() + NEW_MS) : code;
}

/* --- from a schema */

static bool wants_recovery(struct bytes line, struct bytes *specification)
{
	struct bytes on;

	return json_member(line, SCHEMA_RECOVERY, specification) &&
	       json_member(*specification, "PointInTimeRecoveryEnabled", &on) && bytes_is(on, "true");
}

/* AWS refuses this for some seconds after a table has become ACTIVE. */
static int set_recovery(struct data *d, struct bytes specification)
{
	struct wait w = wait_begin(RECOVERY_MS_MAX, WAIT_API);

	for (;;) {
		data_begin(d);
		json_put_raw(&d->w, SCHEMA_RECOVERY, specification);
		if (data_try(d, "UpdateContinuousBackups") == 200)
			return 0;
		if (!client_error_is(&d->answer, CAUSE_RETRY_LATER) || !wait_more(&w))
			return data_fail(d);
	}
}

/* Not every server has tags for streams, and the table can be used without them. */
static void tag_stream(struct data *d, struct bytes tags)
{
	int code;
	char *arn = table_settings_stream_arn(d, &code);

	if (code == 0) {
		table_settings_begin(d, arn);
		json_put_raw(&d->w, "Tags", tags);
		code = data_call(d, "TagResource");
	}
	if (code != 0)
		log_warn("%s: the stream's tags were not set; set them with `ddb tag --stream`", d->table);
	free(arn);
}

/* Time to live, recovery and the stream's tags can be set only once the table is ACTIVE.  ttl may be NULL. */
static int set_later(struct data *d, struct bytes line, const char *ttl)
{
	struct bytes specification, tags;
	bool recovery = wants_recovery(line, &specification);
	int code = ttl != NULL ? table_settings_set_ttl(d, ttl, true) : 0;

	if (code != 0)
		log_err("%s: the table was created, but without time to live%s", d->table,
		        recovery ? " and point-in-time recovery" : "");
	if (code == 0 && recovery && set_recovery(d, specification) != 0) {
		log_err("%s: the table was created, but without point-in-time recovery", d->table);
		code = DDB_EXIT_INCOMPLETE;
	}
	if (json_member(line, SCHEMA_STREAM_TAGS, &tags))
		tag_stream(d, tags);
	return code;
}

int creation_from(struct data *d, struct bytes line, const struct creation_opts *o)
{
	char message[SCHEMA_MESSAGE_MAX], *ttl;
	struct bytes specification, tags;
	int code;

	data_begin(d);
	if (!schema_members(&d->w, line, o->units, o->warm_read + o->warm_write > 0, message)) {
		log_err("%s: the schema: %s", d->table, message);
		return DDB_EXIT_USAGE;
	}
	creation_put_throughput(d, o, true);
	ttl = schema_line_ttl(line);
	code = creation_send(d, !o->no_wait || ttl != NULL || wants_recovery(line, &specification) ||
	                                json_member(line, SCHEMA_STREAM_TAGS, &tags));
	if (code == 0)
		code = set_later(d, line, ttl);
	free(ttl);
	return code;
}

int creation_finish(struct data *d, struct bytes line)
{
	char *ttl = schema_line_ttl(line), *has = NULL;
	int code = creation_wait(d);

	if (code == 0 && ttl != NULL)
		code = table_settings_ttl(d, &has);
	if (code == 0)
		code = set_later(d, line, has == NULL ? ttl : NULL);
	free(has);
	free(ttl);
	return code;
}
