/* trigger_checkpoint: any bytes, also with a right checksum, are refused, or give shards that are written and read again alike. */
#include <assert.h>
#include <libdeflate.h>

#include "cmd/ddb-trigger/mapping/checkpoint.h"

static bool copy(struct bytes text, struct buf *out)
{
	static const struct queue_rules rules = { .batch_size = 1, .lanes = 1 };
	struct shards s = tasks_shards(&rules);
	uint64_t ms;

	if (checkpoint_read(text, &s, &ms) != NULL)
		return false;
	checkpoint_write(out, &s, ms);
	s.listed.ever = true;
	tasks_next(&s, &(size_t){ 0 }, 0);
	shards_merge(&s, &(struct client_stream_listing){ 0 }, 0);
	shards_clear(&s);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf sealed = { 0 }, first = { 0 }, second = { 0 };

	buf_put(&sealed, data, n);
	buf_fmt(&sealed, "crc32 %08x\n", (unsigned)libdeflate_crc32(0, data, n));
	if (copy((struct bytes){ data, n }, &first) || copy(buf_view(&sealed), &first)) {
		bool is_read = copy(buf_view(&first), &second);

		assert(is_read && bytes_eq(buf_view(&first), buf_view(&second)));
	}
	buf_fini(&sealed);
	buf_fini(&first);
	buf_fini(&second);
	return 0;
}
