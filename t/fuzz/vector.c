/* vector: any bytes as a packed vector, and as a value: what is accepted survives unpacking and packing. */
#include "data/vector.h"

#include <assert.h>

/* -0 comes back as 0, so the lists are compared, not the packed forms. */
static void check_list(struct bytes raw)
{
	struct value list = item_value(raw);
	struct buf packed = { 0 };
	struct item_build b;
	size_t at;

	assert(item_check_value(raw) && vector_check(list, item_count(list.body), &at) == VECTOR_OK);
	item_build_init(&b);
	vector_pack(list, &packed);
	assert(vector_unpack(buf_view(&packed), &b) && bytes_eq(item_build_view(&b), raw));
	item_build_fini(&b);
	buf_fini(&packed);
}

static void check_packed(struct bytes packed, bool must)
{
	struct item_build b;

	item_build_init(&b);
	if (vector_unpack(packed, &b))
		check_list(item_build_view(&b));
	else
		assert(!must);
	item_build_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes raw = { data, n };
	struct value v = item_value(raw);
	struct buf packed = { 0 };
	size_t at;

	check_packed(raw, false);
	if (vector_check(v, item_count(v.body), &at) == VECTOR_OK) {
		vector_pack(v, &packed);
		check_packed(buf_view(&packed), true);
	}
	buf_fini(&packed);
	return 0;
}
