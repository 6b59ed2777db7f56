/* index_file: any bytes as the agent's index, also under a sound checksum.  What opens is written in as many bytes. */
#include "cmd/ddb-archive/format/index_file.h"

#include <assert.h>

static void as_file(struct bytes raw)
{
	struct buf again = { 0 };
	struct index_file f;

	if (index_file_get(raw, &f)) {
		index_file_put(&again, &f);
		assert(again.n == raw.n);
	}
	for (size_t i = 0; i < f.records.n; i++)
		assert(records_find(&f.records, f.records.v[i].folder, f.records.v[i].id) != NULL);
	records_fini(&f.records);
	buf_fini(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf raw = { 0 };

	buf_put(&raw, data, n);
	as_file(buf_view(&raw));
	buf_u64(&raw, bytes_fnv(BYTES_FNV, buf_view(&raw)));
	as_file(buf_view(&raw));
	buf_fini(&raw);
	return 0;
}
