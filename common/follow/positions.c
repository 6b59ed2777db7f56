#include "follow/positions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json/json_list.h"
#include "json/json_member.h"

void positions_set_time(struct shard *x, uint64_t wall_ms)
{
	x->unread.place = wall_ms > 0 ? SHARDS_SINCE : SHARDS_OLDEST;
	snprintf(x->unread.number, sizeof x->unread.number, "%" PRIu64 ".%03u", wall_ms / 1000,
	         (unsigned)(wall_ms % 1000));
}

/* The checkpoint of ddb-trigger may have whole seconds. */
uint64_t positions_time(const struct shards_position *p)
{
	size_t point = strcspn(p->number, ".");
	uint64_t seconds = 0, ms = 0;

	bytes_u64((struct bytes){ (const uint8_t *)p->number, point }, UINT64_MAX, &seconds);
	if (p->number[point] == '.')
		bytes_u64(bytes_str(p->number + point + 1), 999, &ms);
	return seconds * 1000 + ms;
}

bool positions_set_number(struct shards_position *p, enum shards_place place, const char *number)
{
	if (!shards_is_word(bytes_str(number)) || strlen(number) >= sizeof p->number)
		return false;
	p->place = place;
	strcpy(p->number, number);
	return true;
}

void positions_write(struct json_write *w, const struct shards *s,
                     struct shards_position (*resume_at)(const struct shard *x))
{
	json_put_str(w, "StreamArn", s->arn);
	json_put_array(w, "Shards");
	for (size_t i = 0; i < s->n; i++) {
		const struct shard *x = s->v[i];
		struct shards_position p = resume_at != NULL ? resume_at(x) : x->unread;

		json_write_object(w);
		json_put_str(w, "ShardId", x->id);
		json_put_optional(w, "ParentShardId", x->parent_id);
		if (p.place == SHARDS_DONE)
			json_put_bool(w, "Done", true);
		else if (p.place == SHARDS_AFTER)
			json_put_str(w, "SequenceNumber", p.number);
		else if (p.place == SHARDS_AT)
			json_put_str(w, "AtSequenceNumber", p.number);
		else if (p.place == SHARDS_SINCE)
			json_put_u64(w, "Timestamp", positions_time(&p));
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

/* *word: the member, to be freed, or NULL.  False: it is there, and is no word. */
static bool read_word(struct bytes object, const char *name, char **word)
{
	struct bytes raw;

	*word = NULL;
	if (!json_member(object, name, &raw))
		return true;
	*word = json_member_decode(raw);
	return *word != NULL && shards_is_word(bytes_str(*word));
}

static bool read_number(struct shard *x, struct bytes object, const char *name, enum shards_place place)
{
	char *number;
	bool ok = read_word(object, name, &number) &&
	          (number == NULL || positions_set_number(&x->unread, place, number));

	free(number);
	return ok;
}

static bool read_position(struct shard *x, struct bytes object)
{
	struct bytes raw;
	uint64_t ms = 0;

	if (json_member(object, "Timestamp", &raw) && !bytes_u64(raw, UINT64_MAX, &ms))
		return false;
	positions_set_time(x, ms);
	if (!read_number(x, object, "AtSequenceNumber", SHARDS_AT) ||
	    !read_number(x, object, "SequenceNumber", SHARDS_AFTER))
		return false;
	if (json_member(object, "Done", &raw) && bytes_is(raw, "true"))
		x->unread.place = SHARDS_DONE;
	return true;
}

static bool read_shard(struct shards *s, struct bytes object)
{
	char *id, *parent = NULL;
	struct shard *x = NULL;

	if (read_word(object, "ShardId", &id) && id != NULL && read_word(object, "ParentShardId", &parent))
		x = shards_add(s, bytes_str(id), parent != NULL ? bytes_str(parent) : BYTES_NONE);
	free(id);
	free(parent);
	return x != NULL && read_position(x, object);
}

bool positions_read(struct shards *s, struct bytes object)
{
	struct json_list l = json_list_in(object, "Shards");
	bool ok = read_word(object, "StreamArn", &s->arn) && s->arn != NULL;
	struct bytes shard;

	while (ok && json_list_next(&l, &shard))
		ok = read_shard(s, shard);
	ok = ok && l.whole;
	if (!ok)
		shards_clear(s);
	shards_link(s);
	return ok;
}
