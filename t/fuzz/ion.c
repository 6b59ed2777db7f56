/*
 * ion: any text is items or refused, the same however little of it is there at first, and what was read is written and read again as
 * the same item.
 */
#include "cmd/ddb-archive/export/export_ion.h"
#include "cmd/ddb-archive/import/import_ion.h"
#include "storable.h"

static void check_again(struct bytes item)
{
	struct import_ion x = { 0 };
	struct buf text = { 0 };
	struct item_build b;

	item_build_init(&b);
	buf_str(&text, "$ion_1_0 {Item:");
	export_ion_item(&text, item);
	buf_str(&text, "}\n");
	assert(import_ion_read(&x, buf_view(&text), true, &b) == IMPORT_ION_ITEM);
	assert(bytes_eq(item_build_view(&b), item));
	import_ion_fini(&x);
	item_build_fini(&b);
	buf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes rest = { data, n };
	struct import_ion x = { 0 }, early = { 0 };
	enum import_ion_result r;
	struct item_build b, other;

	item_build_init(&b);
	item_build_init(&other);
	while ((r = import_ion_read(&x, rest, true, &b)) == IMPORT_ION_ITEM || r == IMPORT_ION_BAD) {
		assert(x.length > 0 && x.length <= rest.n);
		for (size_t part = x.length > 6 ? x.length - 6 : 0; part < rest.n && part < x.length + 4; part++) {
			enum import_ion_result e = import_ion_read(&early, (struct bytes){ rest.p, part }, false, &other);

			assert(e == IMPORT_ION_MORE || (e == r && early.length == x.length));
			assert(e != IMPORT_ION_ITEM || bytes_eq(item_build_view(&b), item_build_view(&other)));
		}
		if (r == IMPORT_ION_ITEM) {
			assert_storable(item_build_view(&b));
			check_again(item_build_view(&b));
		}
		rest = (struct bytes){ rest.p + x.length, rest.n - x.length };
	}
	assert(r == IMPORT_ION_END);
	import_ion_fini(&x);
	import_ion_fini(&early);
	item_build_fini(&b);
	item_build_fini(&other);
	return 0;
}
