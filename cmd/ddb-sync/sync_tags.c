#include "sync_tags.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "json/json_member.h"
#include "remote/table_settings.h"
#include "sync_tables.h"

#define COPY_TAG SCHEMA_SYNC_TAGS "copy-of"    /* the source's TableId */
#define INTERIM_TAG SCHEMA_SYNC_TAGS "interim" /* see interim_value */

static int do_without(const struct data *d, const char *consequence)
{
	const struct client_answer *a = &d->answer;

	if (strcmp(a->type, "AccessDeniedException") != 0 && client_exit(a) != DDB_EXIT_USAGE) /* it may pass */
		return a->status != 200 ? data_fail(d) : 0;
	if (consequence != NULL)
		log_warn("%s: %s: %s: %s", d->table, consequence, a->type, a->message);
	return 0;
}

/* --- setting */

int sync_tags_set(struct sync *s, const struct sync_table *t, const char *key, const char *value,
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
	return sync_tags_set(s, t, COPY_TAG, t->id[SYNC_SOURCE],
	                     "the target is not tagged as a copy, so a new sync with swapped sides may be accepted");
}

/* --- reading */

char *sync_tags_value(struct json_list tags, const char *key)
{
	struct bytes tag;

	while (json_list_next(&tags, &tag))
		if (json_member_is(tag, "Key", key))
			return schema_text(tag, "Value");
	return mem_str("");
}

uint64_t sync_tags_took_over_ms(struct json_list tags, const struct schema *other)
{
	char *value = sync_tags_value(tags, SYNC_TAGS_TOOK_OVER), *id = sync_tables_id(buf_view(&other->text));
	struct bytes rest = bytes_str(value);
	uint64_t ms;
	bool has = bytes_u64(text_take_until(&rest, ' '), UINT64_MAX, &ms) && bytes_is(rest, id);

	free(value);
	free(id);
	return has ? ms : 0;
}

static bool is_copy_of(struct json_list tags, const struct schema *other)
{
	char *value = sync_tags_value(tags, COPY_TAG), *id = sync_tables_id(buf_view(&other->text));
	bool is = value[0] != '\0' && strcmp(value, id) == 0;

	free(value);
	free(id);
	return is;
}

int sync_tags_read(struct sync *s, const struct sync_table *t, enum sync_side side, const char *consequence,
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
	int code = sync_tags_read(s, t, SYNC_SOURCE, "the source's tags cannot show whether it is only a copy", &text);
	struct json_list tags = json_list_of(buf_view(&text));

	if (is_copy_of(tags, target) && sync_tags_took_over_ms(tags, target) == 0) {
		log_err("%s: source and target may be swapped: the source is a copy of the target %s, and there has "
		        "been no cut-over; swap them, or else remove the source's tag " COPY_TAG,
		        t->name[SYNC_SOURCE], t->name[SYNC_TARGET]);
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&text);
	return code;
}

/* --- settings that last until the cut-over */

/* The value names the present stream, so it stops counting when a cut-over replaces that.  To be freed. */
static char *interim_value(const struct sync_table *t, bool on_demand)
{
	char *label = schema_text(buf_view(&t->schema[SYNC_TARGET].text), "LatestStreamLabel");
	char *value = mem_fmt("%sstream=%s", on_demand ? "on-demand " : "", label);

	free(label);
	return value;
}

int sync_tags_mark_interim(struct sync *s, const struct sync_table *t)
{
	char *value = interim_value(t, t->on_demand);
	int code = sync_tags_set(s, t, INTERIM_TAG, value, NULL);

	free(value);
	return code;
}

int sync_tags_read_interim(struct sync *s, struct sync_table *t)
{
	struct buf tags = { 0 };
	int code = sync_tags_read(s, t, SYNC_TARGET, NULL, &tags);
	char *value = sync_tags_value(json_list_of(buf_view(&tags)), INTERIM_TAG);
	char *both = interim_value(t, true), *stream = interim_value(t, false);

	t->on_demand = strcmp(value, both) == 0;
	t->own_stream = (t->on_demand || strcmp(value, stream) == 0) && sync_tables_has_stream(&t->schema[SYNC_TARGET]);
	free(value);
	free(both);
	free(stream);
	buf_fini(&tags);
	return code;
}
