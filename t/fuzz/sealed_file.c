/* sealed_file: any bytes as a file, also under a sound checksum, and as contents.  Only what was sealed opens. */
#include "crypto/sealed_file.h"

#include <assert.h>
#include <libdeflate.h>

#include "crypto/host_keys.h"

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f" /* of the corpus */
#define PATH "/nowhere/file"

static void as_file(struct bytes input, bool mend_sum)
{
	struct buf raw = { 0 }, why = { 0 };
	bool plain = !bytes_starts(input, BYTES_LIT("ddb encrypted 1\n"));

	buf_bytes(&raw, input);
	if (mend_sum && raw.n >= SEALED_FILE_HEAD_BYTES)
		store_u32(raw.p + raw.n - 4, libdeflate_crc32(0, raw.p, raw.n - 4));
	if (sealed_file_open(PATH, &raw, &why))
		assert(plain ? raw.n == input.n : bytes_is(buf_view(&raw), "a secret\n"));
	else
		assert(!plain && why.n > 0);
	buf_fini(&raw);
	buf_fini(&why);
}

static void as_contents(struct bytes input, uint64_t key)
{
	struct buf raw = { 0 }, why = { 0 };

	sealed_file_put(&raw, key, input);
	assert(sealed_file_key(buf_view(&raw)) == key && sealed_file_open(PATH, &raw, &why));
	assert(bytes_eq(buf_view(&raw), input));
	buf_fini(&raw);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes input = { data, n };

	as_contents(input, host_keys_hold(BYTES_LIT(KEY)));
	as_file(input, false);
	as_file(input, true);
	return 0;
}
