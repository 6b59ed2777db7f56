#include "service/vector/vector_record.h"

#include <math.h>
#include <string.h>

#include "data/vector.h"
#include "proto/msg.h"
#include "service/vector/vector_kernel.h"

#define ALIGNMENT 16u /* so that no load of a kernel spans two cache lines */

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

static void put_attributes(struct buf *out, struct bytes names, struct bytes item)
{
	struct item_iter it = item_iter(item);
	size_t mark = msg_list_begin(out), start = out->n, count = 0;
	struct bytes name;
	struct value v;

	while (names.n > 0 && item_next_pair(&it, &name, &v))
		if (is_listed(names, name)) {
			buf_lenbytes(out, name);
			buf_bytes(out, v.raw);
			count++;
		}
	item_build_front(out, start, 0, ITEM_NONE, count);
	msg_list_end(out, mark);
}

bool vector_record_put(struct buf *records, const struct vector_shape *shape, struct bytes key, struct bytes item)
{
	static const uint8_t zeros[ALIGNMENT];
	size_t start = records->n, padded = vector_kernel_padded(shape->dimensions);
	size_t head = sizeof(struct vector_record) + padded * sizeof(float);
	struct vector_record *r;
	struct value v;

	if (!item_get(item, shape->attribute, &v) || v.tag != ITEM_B ||
	    v.body.n != shape->dimensions * VECTOR_FLOAT_BYTES)
		return false;
	r = (struct vector_record *)buf_room(records, head);
	*r = (struct vector_record){ .padded = (uint16_t)padded, .key_n = (uint16_t)key.n };
	r->square = vector_record_unpack(v.body, r->vector);
	if (!isfinite(r->square))
		return false;
	records->n += head;
	buf_bytes(records, key);
	put_attributes(records, shape->filterable, item);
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
