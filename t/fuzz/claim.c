/* fuzz: any bytes as the catalogue's row about the timeline, or as its claim; a claim that is accepted can be used. */
#include <assert.h>

#include "cmd/ddb-archive/timeline/claim.h"
#include "proto/admin.h"

#define CLUSTER "0123456789abcdef0123456789abcdef"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct claim_now now = { .epoch = 1, .interval_ms = 100, .random = 7 };
	struct bytes raw = { data, n };
	struct buf again = { 0 };
	struct msg_timeline m;
	struct claim c, read;

	if (!claim_get(msg_get_timeline(raw, &m, MSG_VERSION) ? m.state : raw, CLUSTER, &c))
		return 0;
	claim_advance(&c, claim_begin(&c, &now, false), &now);
	assert(claim_owns(&c, &c.series[0].last));
	claim_put(&again, &c);
	assert(claim_get(buf_view(&again), CLUSTER, &read) && read.n == c.n);
	buf_fini(&again);
	return 0;
}
