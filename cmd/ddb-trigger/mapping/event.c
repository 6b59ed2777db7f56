#include "mapping/event.h"

#include <string.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "json/json_member.h"

/* A sum, because a server may name partition key and sort key in any order. */
static uint64_t hash_key(struct bytes change)
{
	struct json_read r;
	struct bytes value;
	uint64_t sum = 0;

	json_read_init(&r, json_member_find(change, BYTES_LIT("Keys")), JSON_DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT)
		while (json_read_next(&r) == JSON_KEY && json_read_next(&r) != JSON_ERROR && json_read_raw(&r, &value))
			sum += bytes_fnv(BYTES_FNV, value);
	json_read_fini(&r);
	return sum ^ sum >> 32;
}

static void copy_member(struct json_write *w, struct bytes object, const char *from, const char *to)
{
	struct bytes raw;

	if (!json_member(object, from, &raw))
		return;
	json_put_raw(w, to, raw);
}

static void write_identity(struct json_write *w, struct bytes identity)
{
	json_write_object(w);
	copy_member(w, identity, "Type", "type");
	copy_member(w, identity, "PrincipalId", "principalId");
	json_write_object_end(w);
}

/* Returns the hash of the item's key. */
static uint64_t write_record(struct json_write *w, struct bytes text, const char *stream_arn)
{
	struct json_read r;
	uint64_t item = 0;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	json_read_next(&r);
	json_write_object(w);
	while (json_read_next(&r) == JSON_KEY) {
		struct bytes name = r.str, value;

		json_read_next(&r);
		if (!json_read_raw(&r, &value) || bytes_is(name, "eventSourceARN"))
			continue;
		json_write_key(w, name);
		if (bytes_is(name, "userIdentity") && r.token == JSON_OBJECT_END)
			write_identity(w, value);
		else
			json_write_raw(w, value);
		if (bytes_is(name, "dynamodb"))
			item = hash_key(value);
	}
	json_put_str(w, "eventSourceARN", stream_arn);
	json_write_object_end(w);
	json_read_fini(&r);
	return item;
}

struct event_record *event_record_new(const struct client_stream_record *from, const char *stream_arn)
{
	struct buf text = { .max = 2 * BUF_BYTES_MAX }; /* more than any answer has */
	uint64_t item = write_record(&(struct json_write){ .b = &text }, from->text, stream_arn);
	struct event_record *e = mem_new(sizeof *e + text.n);

	e->text = (struct bytes){ memcpy(e + 1, text.p, text.n), text.n };
	e->item = item;
	if (from->time > 0 && from->time < (double)(TIMESTAMP_MAX / 1000000))
		e->time_ms = (uint64_t)(from->time * 1000);
	strcpy(e->sequence, from->sequence);
	buf_fini(&text);
	return e;
}

void event_write(struct buf *out, struct event_batch b)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_array(&w, "Records");
	for (size_t i = 0; i < b.n; i++)
		json_write_raw(&w, b.v[i]->text);
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}
