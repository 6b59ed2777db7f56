#include "sync_target.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/table_settings.h"
#include "sync_shards.h"
#include "sync_tables.h"
#include "sync_tags.h"

#define WATCH_VIEW "NEW_AND_OLD_IMAGES" /* the target may get replicas, which need this one at DynamoDB */
#define REVIEW_MS 60000
#define REVIEW_SOON_MS 5000 /* while there is an obstacle */
#define NO_ATTRIBUTE SCHEMA_SYNC_TAGS "probe"

static bool lacks_ttl(const struct sync_table *t)
{
	return t->schema[SYNC_SOURCE].ttl != NULL && t->schema[SYNC_TARGET].ttl == NULL;
}

static bool lacks_capacity(const struct sync_table *t)
{
	return schema_is_provisioned(&t->schema[SYNC_SOURCE]) && !schema_is_provisioned(&t->schema[SYNC_TARGET]);
}

/* A stream that somebody else has enabled meanwhile is not sync's own. */
static int describe_targets(struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t) {
		int code = sync_tables_describe(s, t, SYNC_TARGET, false);

		if (code != 0)
			return code;
		if (t->stream[SYNC_TARGET].view != NULL && !sync_tables_keeps_stream(t, SYNC_TARGET)) {
			sync_table_forget_stream(t, SYNC_TARGET);
			t->own_stream = false;
			s->state.journal.incomplete = true;
		}
		t->own_stream |= !sync_tables_has_stream(&t->schema[SYNC_TARGET]);
	}
	return 0;
}

/* --- streams */

/* Take a position in each target that has none.  The streams of all tables become ENABLED at the same time. */
static int mark_targets(struct sync *s, bool before_verify)
{
	uint64_t began_ms = clock_ms();
	int code = 0;

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tables_enable_stream(s, t, SYNC_TARGET,
			                                 before_verify ? WATCH_VIEW : t->stream[SYNC_SOURCE].view);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && t->stream[SYNC_TARGET].view == NULL)
			code = sync_tables_await_stream(s, t, SYNC_TARGET);
	if (code == 0 && s->state.timing.enabling_ms == 0)
		s->state.timing.enabling_ms = clock_ms() - began_ms;
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && t->stream[SYNC_TARGET].view == NULL)
			code = sync_shards_mark(s, t, SYNC_TARGET, before_verify);
	sync_writes_fini(&s->watch.own);
	return code;
}

int sync_target_watch(struct sync *s)
{
	int code = describe_targets(s);

	SYNC_FOREACH_TABLE(s, t)
		sync_table_forget_stream(t, SYNC_TARGET);
	s->state.journal.incomplete = true;
	if (code == 0)
		code = sync_files_clear_keys(&s->files, &s->state);
	if (code != 0)
		return code;
	s->state.journal.incomplete = false;
	code = mark_targets(s, true);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && t->own_stream)
			code = sync_tags_mark_interim(s, t);
	if (code == DDB_EXIT_UNAVAILABLE || code == DDB_EXIT_IO)
		return code;
	if (code != 0) {
		log_warn("sync cannot see other clients' writes to the target, so a cut-over will verify everything; "
		         "fix the error above, and run --repair");
		s->state.journal.incomplete = true;
	}
	return sync_files_save(&s->files, &s->state);
}

/* DescribeTable is eventually consistent at DynamoDB. */
static int await_no_stream(struct sync *s, struct sync_table *t)
{
	struct wait w = wait_begin(s->o.timeout_ms, WAIT_API);
	int code;

	while ((code = sync_tables_describe(s, t, SYNC_TARGET, false)) == 0 &&
	       sync_tables_has_stream(&t->schema[SYNC_TARGET])) {
		if (!wait_more(&w)) {
			log_err("%s: the stream of the target is still enabled; try again", t->name[SYNC_TARGET]);
			return DDB_EXIT_UNAVAILABLE;
		}
	}
	return code;
}

static bool has_stream_to_replace(const struct sync_table *t)
{
	return t->own_stream && !t->global[SYNC_TARGET] && sync_tables_has_stream(&t->schema[SYNC_TARGET]);
}

/* The triggers of the new tables must not see sync's writes, on which the old triggers have acted. */
static int replace_streams(struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && has_stream_to_replace(t))
			code = sync_tables_set_stream(s, t, SYNC_TARGET, NULL);
	SYNC_FOREACH_TABLE(s, t) {
		if (has_stream_to_replace(t) || s->state.journal.incomplete)
			sync_table_forget_stream(t, SYNC_TARGET);
		if (code == 0 && has_stream_to_replace(t))
			code = await_no_stream(s, t);
		if (code == 0 && t->own_stream && t->global[SYNC_TARGET])
			log_warn("%s: a global table keeps its stream, which contains sync's own writes; start its "
			         "triggers at LATEST to skip them",
			         t->name[SYNC_TARGET]);
	}
	if (code == 0)
		code = sync_files_save(&s->files, &s->state);
	if (code == 0)
		code = mark_targets(s, false);
	return code == 0 ? sync_files_save(&s->files, &s->state) : code;
}

/* --- time to live and capacity */

/* With the source's attribute, the target deletes only what the source is about to delete. */
static int give_ttl(struct sync *s, struct sync_table *t)
{
	struct data *d = sync_tables_control(s, t, SYNC_TARGET);
	int code;

	data_begin(d);
	schema_put_ttl(&d->w, t->schema[SYNC_SOURCE].ttl, true);
	code = sync_tables_change(s, SYNC_TARGET, "UpdateTimeToLive");
	if (code == 0 && d->answer.status == 200)
		t->schema[SYNC_TARGET].ttl = mem_str(t->schema[SYNC_SOURCE].ttl);
	else if (code == 0 && (code = sync_tables_describe(s, t, SYNC_TARGET, false)) == 0 && lacks_ttl(t))
		code = DDB_EXIT_UNAVAILABLE;
	if (code == 0)
		log_info("%s: the target's time to live is on, with the attribute %s", t->name[SYNC_TARGET],
		         t->schema[SYNC_SOURCE].ttl);
	else
		log_err("%s: the target's time to live is still off; DynamoDB allows only one change per hour",
		        t->name[SYNC_TARGET]);
	return code;
}

static void put_units(struct json_write *w, struct bytes description)
{
	json_put_object(w, "ProvisionedThroughput");
	json_put_u64(w, "ReadCapacityUnits", schema_units(description, "ReadCapacityUnits"));
	json_put_u64(w, "WriteCapacityUnits", schema_units(description, "WriteCapacityUnits"));
	json_write_object_end(w);
}

/* An index that only the target has gets the units of the table. */
static void put_index_units(struct json_write *w, const struct sync_table *t)
{
	struct json_list l = json_list_in(buf_view(&t->schema[SYNC_TARGET].text), "GlobalSecondaryIndexes");
	const struct schema *source = &t->schema[SYNC_SOURCE];
	struct bytes index;
	size_t n = 0;

	while (json_list_next(&l, &index)) {
		char *name = schema_text(index, "IndexName");
		bool global;

		if (n++ == 0)
			json_put_array(w, "GlobalSecondaryIndexUpdates");
		json_write_object(w);
		json_put_object(w, "Update");
		json_put_str(w, "IndexName", name);
		put_units(w, schema_find(source, name, &index, &global) && global ? index : buf_view(&source->text));
		json_write_object_end(w);
		json_write_object_end(w);
		free(name);
	}
	if (n > 0)
		json_write_array_end(w);
}

/* A table on demand serves its application, too.  So a refusal does not stop the cut-over. */
static void give_capacity(struct sync *s, struct sync_table *t)
{
	struct data *d = sync_tables_control(s, t, SYNC_TARGET);
	struct bytes source = buf_view(&t->schema[SYNC_SOURCE].text);

	data_begin(d);
	json_put_str(&d->w, "BillingMode", "PROVISIONED");
	put_units(&d->w, source);
	put_index_units(&d->w, t);
	if (sync_tables_try(s, d, "UpdateTable") == 200)
		log_info("%s: the target has the source's %" PRIu64 " read and %" PRIu64
		         " write units; auto scaling is not copied",
		         d->table, schema_units(source, "ReadCapacityUnits"),
		         schema_units(source, "WriteCapacityUnits"));
	else
		log_warn("%s: the target may still be on demand, unlike the source: %s: %s; set its capacity with "
		         "UpdateTable",
		         d->table, d->answer.type, d->answer.message);
}

/* 72cd8ac3 has ended the direction before it turned time to live on. */
int sync_target_complete(struct sync *s)
{
	bool ended = s->state.phase >= SYNC_ENDED;
	int code = ended ? 0 : describe_targets(s);

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && lacks_ttl(t))
			code = give_ttl(s, t);
	if (code != 0 || ended)
		return code;
	code = replace_streams(s);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && t->on_demand && lacks_capacity(t))
			give_capacity(s, t);
	return code;
}

/* --- obstacles */

/* The request is one that no server carries out.  But a server that looks at policies first says if they deny it. */
static bool probe(struct sync_worker *w, const struct sync *s, struct sync_table *t, enum sync_side side,
                  const char *op)
{
	sync_worker_begin(w);
	json_put_str(&w->w, "TableName", t->name[side]);
	if (strcmp(op, "UpdateTimeToLive") == 0)
		schema_put_ttl(&w->w, NO_ATTRIBUTE, false);
	if (!sync_worker_call(w, side, t, op))
		return false;
	if (strcmp(w->answer.type, "AccessDeniedException") != 0)
		return true;
	if (t->obstacle == NULL)
		t->obstacle = mem_fmt("a cut-over needs %s at the %s; allow it for this key", op,
		                      sync_side_names[side]);
	return !s->o.cut_over || sync_worker_refused(w, side, t);
}

static void find_unready_index(struct sync_table *t, const struct schema *target)
{
	struct bytes index;
	bool global;

	for (size_t i = 0; t->obstacle == NULL && schema_index(target, i, &index, &global); i++) {
		char *name = schema_text(index, "IndexName");

		if (json_member_is(index, "IndexStatus", "CREATING"))
			t->obstacle = mem_fmt(
				"the target's index %s is still being built; a cut-over waits until it is ACTIVE",
				name);
		free(name);
	}
}

static bool review_job(struct sync_worker *w, size_t i, void *arg)
{
	const struct sync *s = arg;
	struct sync_table *t = &s->state.tables[i];
	bool probes = s->review_ms == 0 || t->obstacle != NULL, ok; /* each refusal is a line in the audit log */
	struct schema target = { .ttl = NULL };

	if (t->schema[SYNC_TARGET].key.n == 0) /* --check, before the target is created */
		return true;
	free(t->obstacle);
	t->obstacle = NULL;
	ok = sync_tables_fetch(w, t, SYNC_TARGET, &target);
	if (ok && probes && (t->own_stream || !sync_tables_has_stream(&target)))
		ok = probe(w, s, t, SYNC_TARGET, "UpdateTable");
	if (ok && probes && lacks_ttl(t))
		ok = probe(w, s, t, SYNC_TARGET, "UpdateTimeToLive");
	if (ok && probes && s->o.disable_stream)
		ok = probe(w, s, t, SYNC_SOURCE, "UpdateTable");
	if (ok)
		find_unready_index(t, &target);
	schema_fini(&target);
	return ok;
}

/* A start refuses this.  A process that runs has taken the target's expiries for harmless. */
static void review_ttl(struct sync *s, struct sync_table *t)
{
	char *source = NULL, *target = NULL;

	if (table_settings_try_ttl(sync_tables_control(s, t, SYNC_TARGET), &target) && target != NULL &&
	    table_settings_try_ttl(sync_tables_control(s, t, SYNC_SOURCE), &source) &&
	    (source == NULL || strcmp(source, target) != 0)) {
		free(t->obstacle);
		t->obstacle = mem_fmt("items of the target expire by %s, and those of the source do not; turn that "
		                      "off, and run --repair",
		                      target);
		s->state.journal.incomplete = true;
	}
	free(source);
	free(target);
}

const struct sync_table *sync_target_with_obstacle(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		if (t->obstacle != NULL)
			return t;
	return NULL;
}

int sync_target_review(struct sync *s)
{
	int code = sync_workers_run(s->workers, s->state.tables_n, review_job, s);

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && s->review_ms != 0)
			review_ttl(s, t);
	s->review_ms = clock_ms() + (sync_target_with_obstacle(s) != NULL ? REVIEW_SOON_MS : REVIEW_MS);
	return code;
}
