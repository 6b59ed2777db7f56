#include "sync_tables.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "json/json_member.h"
#include "remote/creation.h"
#include "remote/table_settings.h"

#define CALL_MS_MAX 30000

struct data *sync_tables_control(struct sync *s, const struct sync_table *t, enum sync_side side)
{
	struct data *d = &s->control[side];

	d->table = t->name[side];
	schema_fini(&d->schema);
	return d;
}

/* The messages of data/ do not know that there are two servers. */
static int blame(const struct sync *s, enum sync_side side, int code)
{
	const struct data *d = &s->control[side];

	if (code != 0 && d->client == NULL)
		log_err("the %s cannot be used because of the error above; check the --%s-* options",
		        sync_side_names[side], side == SYNC_SOURCE ? "from" : "to");
	else if (code != 0)
		log_err("that error came from the %s: %s at %s, in %s", sync_side_names[side], d->table,
		        client_endpoint(d->client), client_region(d->client));
	return code;
}

int sync_tables_connect(struct sync *s)
{
	int code = 0;

	for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES; side++) {
		const struct sync_server *server = &s->state.server[side];

		s->o.server[side] = s->control[side].where = (struct client_opts){
			.home = server->home,
			.endpoint = server->endpoint,
			.region = server->region,
			.profile = server->profile,
			.named_only = true,
			.timeout_ms = s->o.timeout_ms < CALL_MS_MAX ? s->o.timeout_ms : CALL_MS_MAX,
		};
		s->control[side].key_checked = true; /* its warning is about the environment */
		code = blame(s, side, data_open(&s->control[side], NULL));
	}
	return code;
}

/* --- descriptions */

static int read_description(struct data *d, struct schema *schema)
{
	struct bytes table;

	schema_fini(schema);
	if (json_member(buf_view(&d->answer.body), "Table", &table) && schema_read(schema, table))
		return 0;
	log_err("DescribeTable: malformed response from the server");
	return DDB_EXIT_UNAVAILABLE;
}

int sync_tables_describe(struct sync *s, struct sync_table *t, enum sync_side side, bool optional)
{
	struct data *d = sync_tables_control(s, t, side);
	struct schema *schema = &t->schema[side];
	struct bytes raw;
	int code;

	data_begin(d);
	if (data_try(d, "DescribeTable") != 200)
		return optional && strcmp(d->answer.type, "ResourceNotFoundException") == 0
		               ? 0
		               : blame(s, side, data_fail(d));
	code = read_description(d, schema);
	if (code == 0 && !schema_is(schema, "CREATING")) /* DynamoDB refuses the request until then */
		code = table_settings_ttl(d, &schema->ttl);
	t->global[side] = schema_replica(schema, 0, &raw) ||
	                  json_member(buf_view(&schema->text), "GlobalTableVersion", &raw);
	return blame(s, side, code);
}

/* Not every server has a TableId. */
char *sync_tables_id(struct bytes description)
{
	char *id = json_member_text(description, "TableId"), *arn, *created;

	if (id != NULL)
		return id;
	arn = schema_text(description, "TableArn");
	created = schema_text(description, "CreationDateTime");
	id = mem_fmt("%s@%s", arn, created);
	free(arn);
	free(created);
	return id;
}

char *sync_tables_stream_view(const struct schema *table)
{
	struct bytes text = buf_view(&table->text), stream = json_member_find(text, BYTES_LIT("StreamSpecification"));

	return schema_has_stream(text) ? json_member_text(stream, "StreamViewType") : NULL;
}

bool sync_tables_has_stream(const struct schema *table)
{
	char *view = sync_tables_stream_view(table);
	bool has = view != NULL;

	free(view);
	return has;
}

bool sync_tables_keeps_stream(const struct sync_table *t, enum sync_side side)
{
	char *arn = json_member_text(buf_view(&t->schema[side].text), "LatestStreamArn");
	bool same = arn != NULL && t->stream[side].view != NULL &&
	            client_stream_arn_cmp(arn, t->stream[side].shards.arn) == 0;

	free(arn);
	return same && sync_tables_has_stream(&t->schema[side]);
}

/* A page may be empty although the table is not. */
int sync_tables_count(struct sync *s, const struct sync_table *t, enum sync_side side, uint64_t most,
                      struct sync_count *count)
{
	struct data *d = sync_tables_control(s, t, side);
	struct bytes raw;
	char *after = NULL;
	int code;

	*count = (struct sync_count){ .items = 0 };
	do {
		data_begin(d);
		json_put_bool(&d->w, "ConsistentRead", true);
		json_put_u64(&d->w, "Limit", most);
		if (after != NULL)
			json_put_raw(&d->w, "ExclusiveStartKey", bytes_str(after));
		code = data_call(d, "Scan");
		if (code == 0 &&
		    !(json_member(buf_view(&d->answer.body), "Count", &raw) && bytes_u64(raw, most, &count->items))) {
			log_err("Scan: malformed response from the server");
			code = DDB_EXIT_UNAVAILABLE;
		}
		count->more = code == 0 && json_member(buf_view(&d->answer.body), "LastEvaluatedKey", &raw);
		free(after);
		after = count->more && count->items == 0 ? mem_copy(raw.p, raw.n) : NULL;
	} while (after != NULL);
	return blame(s, side, code);
}

int sync_tables_try_lookup(struct sync *s, const struct sync_table *t, enum sync_side side)
{
	const struct key_schema *key = &t->schema[side].key;
	struct data *d = sync_tables_control(s, t, side);

	data_begin_bare(d);
	json_put_object(&d->w, "RequestItems");
	json_put_object(&d->w, t->name[side]);
	json_put_array(&d->w, "Keys");
	json_write_object(&d->w);
	for (size_t i = 0; i < key->n; i++) {
		json_write_key(&d->w, key->part[i].name);
		json_write_object(&d->w);
		json_put_str(&d->w, item_type_name(key->part[i].tag), "0000"); /* a string, a number, and base64 */
		json_write_object_end(&d->w);
	}
	json_write_object_end(&d->w);
	json_write_array_end(&d->w);
	json_write_object_end(&d->w);
	json_write_object_end(&d->w);
	return blame(s, side, data_call(d, "BatchGetItem"));
}

/* --- changes */

/* After a lost answer the second request is refused.  The caller must find out whether the first has worked. */
static bool is_own_doing(const struct data *d)
{
	return d->answer.repeated && d->answer.status == 400;
}

int sync_tables_try(const struct sync *s, struct data *d, const char *op)
{
	struct wait w = wait_begin(s->o.timeout_ms, WAIT_API);

	data_try(d, op);
	while (strcmp(d->answer.type, "ResourceInUseException") == 0 && !is_own_doing(d) && wait_more(&w))
		client_call(d->client, op, buf_view(&d->body), &d->answer);
	return d->answer.status;
}

int sync_tables_change(struct sync *s, enum sync_side side, const char *op)
{
	struct data *d = &s->control[side];

	return sync_tables_try(s, d, op) == 200 || is_own_doing(d) ? 0 : blame(s, side, data_fail(d));
}

int sync_tables_await(struct sync *s, struct sync_table *t)
{
	int code = blame(s, SYNC_TARGET, creation_wait(sync_tables_control(s, t, SYNC_TARGET)));

	return code == 0 ? sync_tables_describe(s, t, SYNC_TARGET, false) : code;
}

int sync_tables_create(struct sync *s, struct sync_table *t)
{
	struct data *source = sync_tables_control(s, t, SYNC_SOURCE);
	struct buf line = { 0 };
	int code = blame(s, SYNC_SOURCE, table_settings_describe(source));

	if (code == 0) {
		free(source->schema.ttl);
		source->schema.ttl = NULL;
		source->schema.no_stream = source->schema.on_demand = true;
		t->on_demand = schema_is_provisioned(&source->schema);
		schema_line(&source->schema, true, &line);
		code = creation_from(sync_tables_control(s, t, SYNC_TARGET), buf_view(&line),
		                     &(struct creation_opts){ 0 });
		code = is_own_doing(&s->control[SYNC_TARGET]) ? 0 : blame(s, SYNC_TARGET, code);
	}
	buf_fini(&line);
	return code;
}

int sync_tables_set_stream(struct sync *s, const struct sync_table *t, enum sync_side side, const char *view)
{
	struct data *d = sync_tables_control(s, t, side);
	int code;

	data_begin(d);
	json_put_object(&d->w, "StreamSpecification");
	json_put_bool(&d->w, "StreamEnabled", view != NULL);
	json_put_optional(&d->w, "StreamViewType", view);
	json_write_object_end(&d->w);
	code = sync_tables_change(s, side, "UpdateTable");
	if (code != 0)
		return code;
	log_info("%s: the %s's stream is %s%s", t->name[side], sync_side_names[side],
	         view != NULL ? "enabled, with " : "disabled", view != NULL ? view : "");
	return 0;
}

/* Begin a request about the table's stream.  False: the description has none yet. */
static bool begin_stream_request(struct data *d, const struct schema *table)
{
	char *arn = json_member_text(buf_view(&table->text), "LatestStreamArn");
	bool has = arn != NULL && shards_is_word(bytes_str(arn)) && sync_tables_has_stream(table);

	data_begin_bare(d);
	json_put_optional(&d->w, "StreamArn", arn);
	free(arn);
	return has;
}

/* A stream that is ENABLING may not have every change yet. */
int sync_tables_await_stream(struct sync *s, struct sync_table *t, enum sync_side side)
{
	struct wait w = wait_begin(s->o.timeout_ms, WAIT_API);
	struct data *d = &s->control[side];
	struct bytes stream;

	do {
		int code = sync_tables_describe(s, t, side, false);

		if (code != 0)
			return code;
		if (!begin_stream_request(d, &t->schema[side]))
			continue;
		if (data_try(d, CLIENT_STREAM_OP("DescribeStream")) != 200 &&
		    client_exit(&d->answer) != DDB_EXIT_NEGATIVE)
			return blame(s, side, data_fail(d));
		if (json_member(buf_view(&d->answer.body), "StreamDescription", &stream) &&
		    json_member_is(stream, "StreamStatus", "ENABLED"))
			return 0;
	} while (wait_more(&w));
	log_err("%s: the stream of the %s is still not ENABLED", t->name[side], sync_side_names[side]);
	return DDB_EXIT_UNAVAILABLE;
}

int sync_tables_enable_stream(struct sync *s, const struct sync_table *t, enum sync_side side, const char *view)
{
	return sync_tables_has_stream(&t->schema[side]) ? 0 : sync_tables_set_stream(s, t, side, view);
}

/* --- identity */

bool sync_tables_fetch(struct sync_worker *w, const struct sync_table *t, enum sync_side side, struct schema *schema)
{
	struct bytes table;

	sync_worker_begin(w);
	json_put_str(&w->w, "TableName", t->name[side]);
	if (!sync_worker_call(w, side, t, "DescribeTable"))
		return false;
	if (w->answer.status != 200)
		return sync_worker_refused(w, side, t);
	if (!json_member(buf_view(&w->answer.body), "Table", &table))
		return sync_worker_malformed(w, side, "DescribeTable");
	schema_read(schema, table); /* a table that is being deleted may have no key */
	return true;
}

static bool check_table_id(struct sync_worker *w, size_t i, void *tables)
{
	const struct sync_table *t = (struct sync_table *)tables + i / SYNC_SIDES;
	enum sync_side side = (enum sync_side)(i % SYNC_SIDES);
	struct schema schema = { .ttl = NULL };
	bool same;
	char *id;

	if (!sync_tables_fetch(w, t, side, &schema))
		return false;
	id = sync_tables_id(buf_view(&schema.text));
	schema_fini(&schema);
	same = strcmp(id, t->id[side]) == 0;
	free(id);
	return same ||
	       sync_worker_fail(
		       w, DDB_EXIT_NEGATIVE,
		       "the %s %s was replaced by another table of that name; start again with another state file",
		       sync_side_names[side], t->name[side]);
}

int sync_tables_check_ids(struct sync *s)
{
	return sync_workers_run(s->workers, s->state.tables_n * SYNC_SIDES, check_table_id, s->state.tables);
}
