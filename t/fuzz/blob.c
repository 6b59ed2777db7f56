/* blob: any bytes are no reference and no list of blob files, or exactly what their encoders write. */
#include "cmd/ddb-node/disk/run/blob.h"

#include <assert.h>

#include "cmd/ddb-node/disk/run/blob_uses.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes raw = { data, n };
	struct blob_uses uses = { 0 };
	struct buf again = { 0 };
	struct blob_ref ref;

	if (blob_ref_get(raw, &ref)) {
		blob_ref_put(&again, &ref);
		assert(bytes_eq(buf_view(&again), raw) && blob_row_bytes(raw) == ref.n);
	}
	buf_clear(&again);
	if (blob_uses_get(raw, &uses)) {
		blob_uses_put(&again, &uses);
		assert(bytes_eq(buf_view(&again), raw));
		for (size_t i = 0; i < uses.n; i++)
			assert(blob_uses_of(&uses, uses.v[i].file) == uses.v[i].bytes);
	}
	blob_uses_fini(&uses);
	buf_fini(&again);
	return 0;
}
