/* handover: any bytes as the record of a supervisor.  One that is accepted is written again as it was. */
#include <assert.h>

#include "cmd/ddb-up/handover/handover.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes input = { data, n };
	struct buf again = { 0 };
	struct handover h;

	if (handover_get(input, &h)) {
		handover_put(&h, &again);
		assert(bytes_eq(buf_view(&again), input));
	}
	handover_fini(&h);
	buf_fini(&again);
	return 0;
}
