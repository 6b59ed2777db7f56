/* fuzz: any text as a time; what is taken is a time that can be printed, and read again. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/when.h"
#include "base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char *text = mem_new(n + 1);
	uint64_t us, again;
	struct buf b = { 0 };

	if (n > 0)
		memcpy(text, data, n);
	if (when_parse(text, 1798041600000000u, &us)) {
		assert(us <= WHEN_MAX);
		when_print(&b, us);
		buf_u8(&b, 0);
		assert(when_parse((char *)b.p, 0, &again) && again == us);
	}
	buf_fini(&b);
	free(text);
	return 0;
}
