/* A change of an item as a record of DynamoDB Streams. */
#include <inttypes.h>

#include "op/stream/op_stream.h"

/* The attributes of the item's key; returns their size. */
static uint64_t write_keys(const struct op_stream_writer *x, struct bytes item)
{
	uint64_t size = 0;

	json_put_object(x->w, "Keys");
	for (size_t i = 0; i < x->key->n; i++) {
		struct bytes name = x->key->part[i].name;
		struct value v;

		if (!item_get(item, name, &v))
			continue;
		json_write_key(x->w, name);
		djson_write_value(x->w, v);
		size += name.n + item_value_size(v);
	}
	json_write_object_end(x->w);
	return size;
}

static uint64_t write_image(const struct op_stream_writer *x, const char *name, struct bytes item, const char *view)
{
	if (item.n == 0 || !(bytes_is(x->view, view) || bytes_is(x->view, "NEW_AND_OLD_IMAGES")))
		return 0;
	json_write_name(x->w, name);
	djson_write_item(x->w, item);
	return item_size(item);
}

static void write_sequence(const struct op_stream_writer *x, const struct msg_change *c)
{
	struct buf text = { 0 };

	op_stream_sequence(&text, (struct op_stream_at){ c->time, c->n });
	json_put_string(x->w, "SequenceNumber", buf_view(&text));
	buf_fini(&text);
}

/* The eventID is unique, and the same for every reader. */
static void write_id(const struct op_stream_writer *x, const struct msg_change *c)
{
	struct buf text = { 0 };

	buf_fmt(&text, "%012" PRIx64 "%016" PRIx64 "%04x", x->group, c->time, (unsigned)c->n);
	json_put_string(x->w, "eventID", buf_view(&text));
	buf_fini(&text);
}

static void write_expiry(struct json_write *w)
{
	json_put_object(w, "userIdentity");
	json_put_str(w, "Type", "Service");
	json_put_str(w, "PrincipalId", "dynamodb.amazonaws.com");
	json_write_object_end(w);
}

uint64_t op_stream_record(const struct op_stream_writer *x, const struct msg_change *c)
{
	struct json_write *w = x->w;
	uint64_t size;

	json_write_object(w);
	write_id(x, c);
	json_put_str(w, "eventName",
	             c->kind == MSG_CHANGE_INSERT   ? "INSERT"
	             : c->kind == MSG_CHANGE_REMOVE ? "REMOVE"
	                                            : "MODIFY");
	json_put_str(w, "eventVersion", "1.1");
	json_put_str(w, "eventSource", "aws:dynamodb");
	json_put_str(w, "awsRegion", x->region);
	json_put_object(w, "dynamodb");
	json_put_u64(w, "ApproximateCreationDateTime", c->time / 1000000);
	size = write_keys(x, c->new.n > 0 ? c->new : c->old);
	size += write_image(x, "NewImage", c->new, "NEW_IMAGE");
	size += write_image(x, "OldImage", c->old, "OLD_IMAGE");
	write_sequence(x, c);
	json_put_u64(w, "SizeBytes", size);
	json_put_string(w, "StreamViewType", x->view);
	json_write_object_end(w);
	if (c->expired)
		write_expiry(w);
	json_write_object_end(w);
	return size;
}
