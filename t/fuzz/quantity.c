/* Covers: common/base/quantity.c.  A size or duration that is accepted can be printed, and read again. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/opt.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void round_trip(enum opt_type type, const char *text)
{
	struct buf printed = { 0 };
	uint64_t v, again;

	if (!opt_number(type, text, &v))
		return;
	opt_put_number(&printed, type, v);
	buf_u8(&printed, 0);
	assert(opt_number(type, (const char *)printed.p, &again) && again == v);
	buf_fini(&printed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char *text = mem_copy(data, n);

	round_trip(OPT_TYPE_SIZE, text);
	round_trip(OPT_TYPE_MS, text);
	free(text);
	return 0;
}
