/* fuzz: any bytes under a right checksum as an object of an archive; what is accepted is the same when it is made again. */
#include <assert.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "cmd/ddb-archive/format/object.h"
#include "cmd/ddb-archive/format/predecessor.h"
#include "cmd/ddb-archive/format/segment.h"
#include "cmd/ddb-archive/keys/key_usage.h"

/* The key of a segment or of a link has its facts. */
static void try_as_name(const uint8_t *data, size_t n)
{
	char *name = mem_copy(data, n);
	struct segment s;
	struct predecessor p;
	struct predecessor_origin o;

	if (segment_of_row(&(struct manifest_row){ .key = name }, &s))
		assert(!s.has_head && strstr(name, "/log/") != NULL);
	if (predecessor_parse(name, &p))
		assert(strlen(p.id) == PREDECESSOR_ID_DIGITS);
	if (predecessor_parse_origin(name, &o))
		assert(strlen(o.id) == PREDECESSOR_ID_DIGITS);
	free(name);
}

static void try_as_count(struct bytes raw)
{
	struct key_usage u, again;
	struct buf made = { 0 };

	if (!key_usage_get(raw, &u))
		return;
	key_usage_put(&made, &u);
	assert(key_usage_get(buf_view(&made), &again) && again.key == u.key && again.tally.n == u.tally.n);
	key_usage_fini(&again);
	key_usage_fini(&u);
	buf_fini(&made);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf raw = { 0 }, inside = { 0 }, again = { 0 }, back = { 0 };
	struct bytes head, head_again;
	uint8_t sum[EVP_MAX_MD_SIZE];
	struct item_build b;

	object_open((struct bytes){ data, n }, &head, NULL);
	try_as_name(data, n);
	buf_put(&raw, data, n);
	assert(EVP_Digest(data, n, sum, NULL, EVP_sha256(), NULL) == 1);
	buf_put(&raw, sum, OBJECT_SUM_BYTES);
	try_as_count(buf_view(&raw));
	if (object_open(buf_view(&raw), &head, &inside)) {
		struct item_iter it = item_iter(head);
		struct bytes name;
		struct value v;

		item_build_init(&b);
		item_build_item(&b);
		while (item_next_pair(&it, &name, &v))
			item_build_name(&b, name), item_build_raw(&b, v.raw);
		item_build_close(&b);
		object_make_as(n % 2 ? OBJECT_ZSTD : OBJECT_ZLIB, &b, buf_view(&inside), &again);
		assert(object_open(buf_view(&again), &head_again, &back));
		assert(bytes_eq(head, head_again) && bytes_eq(buf_view(&inside), buf_view(&back)));
		item_build_fini(&b);
	}
	buf_fini(&raw);
	buf_fini(&inside);
	buf_fini(&again);
	buf_fini(&back);
	return 0;
}
