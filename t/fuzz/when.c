/* fuzz: any text as a time; what is taken is a time that can be printed, and read again. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/timestamp.h"
#include "base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char *text = mem_new(n + 1);
	uint64_t us, again;
	struct buf b = { 0 };

	if (n > 0)
		memcpy(text, data, n);
	if (timestamp_parse(text, 1798041600000000u, &us)) {
		assert(us <= TIMESTAMP_MAX);
		timestamp_print(&b, us);
		buf_u8(&b, 0);
		assert(timestamp_parse((char *)b.p, 0, &again) && again == us);
	}
	buf_fini(&b);
	free(text);
	return 0;
}
