#include "service/vector/vector_record.h"

#include <math.h>
#include <string.h>

#include "data/vector.h"
#include "proto/msg.h"
#include "service/vector/vector_kernel.h"

#define ALIGNMENT 16u /* so that no load of a kernel spans two cache lines */
/* A record is whole if its other attributes take no more than so many bytes, plus this part of the vector's. */
#define WHOLE_BYTES 64u
#define WHOLE_PART 8u

double vector_record_unpack(struct bytes packed, float *out)
{
	size_t n = packed.n / VECTOR_FLOAT_BYTES, padded = vector_kernel_padded(n);

	memcpy(out, packed.p, packed.n);
	if (__BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__)
		for (size_t i = 0; i < n; i++)
			memcpy(out + i, &(uint32_t){ load_u32(out + i) }, sizeof *out);
	memset(out + n, 0, (padded - n) * sizeof *out);
	return vector_kernel_square(out, padded);
}

static bool is_listed(struct bytes list, struct bytes name)
{
	struct bytes listed;

	while (msg_list_next(&list, &listed))
		if (bytes_eq(listed, name))
			return true;
	return false;
}

/* Append an item: the attributes whose names are in the list `only`, if that is given, and are not `except`. */
static void put_attributes(struct buf *out, struct bytes item, const struct bytes *only, struct bytes except)
{
	struct item_iter it = item_iter(item);
	size_t start = out->n, count = 0;
	struct bytes name;
	struct value v;

	while (item_next_pair(&it, &name, &v))
		if (!bytes_eq(name, except) && (only == NULL || is_listed(*only, name))) {
			buf_lenbytes(out, name);
			buf_bytes(out, v.raw);
			count++;
		}
	item_build_front(out, start, 0, ITEM_NONE, count);
}

void vector_record_strip(struct buf *out, struct bytes item, struct bytes attribute)
{
	put_attributes(out, item, NULL, attribute);
}

bool vector_record_put(struct buf *records, const struct vector_shape *shape, struct bytes key, struct bytes item)
{
	static const uint8_t zeros[ALIGNMENT];
	size_t start = records->n, padded = vector_kernel_padded(shape->dimensions);
	size_t head = sizeof(struct vector_record) + padded * sizeof(float), mark;
	struct vector_record *r;
	struct value v;
	bool whole;

	if (!item_get(item, shape->attribute, &v) || v.tag != ITEM_B ||
	    v.body.n != shape->dimensions * VECTOR_FLOAT_BYTES)
		return false;
	whole = item.n - v.raw.n <= WHOLE_BYTES + v.body.n / WHOLE_PART;
	r = (struct vector_record *)buf_room(records, head);
	*r = (struct vector_record){ .whole = whole, .padded = (uint16_t)padded, .key_n = (uint16_t)key.n };
	r->square = vector_record_unpack(v.body, r->vector);
	if (!isfinite(r->square))
		return false;
	records->n += head;
	buf_bytes(records, key);
	mark = msg_list_begin(records);
	put_attributes(records, item, whole ? NULL : &shape->filterable, shape->attribute);
	msg_list_end(records, mark);
	buf_put(records, zeros, -records->n % ALIGNMENT);
	((struct vector_record *)(records->p + start))->size = (uint32_t)(records->n - start);
	return true;
}

struct bytes vector_record_attributes(const struct vector_record *r)
{
	struct bytes key = vector_record_key(r);
	struct cur c = { .p = key.p + key.n, .end = (const uint8_t *)r + r->size };

	return cur_lenbytes(&c);
}
