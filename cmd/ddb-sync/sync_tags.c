#include "sync_tags.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/table_settings.h"
#include "sync_tables.h"

#define COPY_TAG SCHEMA_SYNC_TAGS "copy-of" /* the source's TableId */
#define TAG SCHEMA_SYNC_TAGS "took-over"    /* the time of the cut-over in ms, a space, and the source's TableId */
#define WATCHED_TABLES 10                   /* at a time; DynamoDB allows so many requests for tags a second */
#define FENCED                                                                                                      \
	"the target has taken over from this source in a cut-over, so it may be in use, and a sync would undo its " \
	"changes; if that was only a rehearsal, remove its tag " TAG

static int do_without(const struct data *d, const char *consequence)
{
	const struct client_answer *a = &d->answer;

	if (strcmp(a->type, "AccessDeniedException") != 0 && client_exit(a) != DDB_EXIT_USAGE) /* it may pass */
		return a->status != 200 ? data_fail(d) : 0;
	log_warn("%s: %s: %s: %s", d->table, consequence, a->type, a->message);
	return 0;
}

/* --- setting */

static int tag_target(struct sync *s, const struct sync_table *t, const char *key, const char *value,
                      const char *consequence)
{
	struct data *d = sync_tables_control(s, t, SYNC_TARGET);
	char *arn = schema_text(buf_view(&t->schema[SYNC_TARGET].text), "TableArn");

	table_settings_begin(d, arn);
	json_put_array(&d->w, "Tags");
	json_write_object(&d->w);
	json_put_str(&d->w, "Key", key);
	json_put_str(&d->w, "Value", value);
	json_write_object_end(&d->w);
	json_write_array_end(&d->w);
	free(arn);
	return sync_tables_try(s, d, "TagResource") == 200 ? 0 : do_without(d, consequence);
}

int sync_tags_mark_copy(struct sync *s, const struct sync_table *t)
{
	return tag_target(s, t, COPY_TAG, t->id[SYNC_SOURCE],
	                  "the target is not tagged as a copy, so a new sync with swapped sides may be accepted");
}

int sync_tags_mark_in_use(struct sync *s, const struct sync_table *t)
{
	char *value = mem_fmt("%" PRIu64 " %s", s->state.ended_ms, t->id[SYNC_SOURCE]);
	int code =
		tag_target(s, t, TAG, value,
	                   "the target is not tagged as being in use, so make sure that no copy of the state resumes");

	free(value);
	return code;
}

/* --- reading */

/* To be freed; "" if there is no such tag. */
static char *value_of(struct json_list tags, const char *key)
{
	struct bytes tag;

	while (json_list_next(&tags, &tag))
		if (json_member_is(tag, "Key", key))
			return schema_text(tag, "Value");
	return mem_str("");
}

/* When the table with these tags has taken over from `other`; 0: it has not. */
static uint64_t took_over_ms(struct json_list tags, const struct schema *other)
{
	char *value = value_of(tags, TAG), *id = sync_tables_id(buf_view(&other->text));
	struct bytes rest = bytes_str(value);
	uint64_t ms;
	bool has = bytes_u64(text_take_until(&rest, ' '), UINT64_MAX, &ms) && bytes_is(rest, id);

	free(value);
	free(id);
	return has ? ms : 0;
}

static bool is_copy_of(struct json_list tags, const struct schema *other)
{
	char *value = value_of(tags, COPY_TAG), *id = sync_tables_id(buf_view(&other->text));
	bool is = value[0] != '\0' && strcmp(value, id) == 0;

	free(value);
	free(id);
	return is;
}

static bool has_later(const struct sync *s, const struct sync_table *t, struct json_list tags)
{
	return took_over_ms(tags, &t->schema[SYNC_SOURCE]) > s->state.ended_ms;
}

/* tags stays empty if the server or the key does not allow this. */
static int read_tags(struct sync *s, const struct sync_table *t, enum sync_side side, const char *consequence,
                     struct buf *tags)
{
	struct data *d = sync_tables_control(s, t, side);
	char *arn = schema_text(buf_view(&t->schema[side].text), "TableArn");
	bool ok = table_settings_try_tags(d, arn, tags);

	free(arn);
	if (ok)
		return 0;
	buf_clear(tags);
	return do_without(d, consequence);
}

int sync_tags_check_sides(struct sync *s, const struct sync_table *t)
{
	const struct schema *target = &t->schema[SYNC_TARGET];
	struct buf text = { 0 };
	int code = read_tags(s, t, SYNC_SOURCE, "the source's tags cannot show whether it is only a copy", &text);
	struct json_list tags = json_list_of(buf_view(&text));

	if (is_copy_of(tags, target) && took_over_ms(tags, target) == 0) {
		log_err("%s: the two may be swapped: the source is a copy of the target %s, and there has been no "
		        "cut-over; swap them, or else remove the source's tag " COPY_TAG,
		        t->name[SYNC_SOURCE], t->name[SYNC_TARGET]);
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&text);
	return code;
}

int sync_tags_check(struct sync *s, const struct sync_table *t)
{
	struct buf tags = { 0 };
	int code = read_tags(s, t, SYNC_TARGET, "the target's tags cannot show whether it is in use", &tags);

	if (has_later(s, t, json_list_of(buf_view(&tags)))) {
		log_err("%s: " FENCED, t->name[SYNC_TARGET]);
		code = DDB_EXIT_FENCED;
	}
	buf_fini(&tags);
	return code;
}

/* sync_tags_check has warned if the request is refused. */
static bool watch_job(struct sync_worker *w, size_t i, void *arg)
{
	const struct sync *s = arg;
	const struct sync_table *t = &s->state.tables[(s->watched + i) % s->state.tables_n];
	char *arn = schema_text(buf_view(&t->schema[SYNC_TARGET].text), "TableArn");

	sync_worker_begin(w);
	json_put_str(&w->w, "ResourceArn", arn);
	free(arn);
	return sync_worker_call(w, SYNC_TARGET, t, "ListTagsOfResource") &&
	       (!has_later(s, t, json_list_in(buf_view(&w->answer.body), "Tags")) ||
	        sync_worker_fail(w, DDB_EXIT_FENCED, "%s: " FENCED, t->name[SYNC_TARGET]));
}

/* Another state may cut over any one of the tables. */
int sync_tags_watch(struct sync *s)
{
	size_t n = s->state.tables_n < WATCHED_TABLES ? s->state.tables_n : WATCHED_TABLES;
	int code = sync_workers_run(s->workers, n, watch_job, s);

	s->watched += n;
	return code;
}
