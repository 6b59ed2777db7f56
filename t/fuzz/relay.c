/*
 * relay: every call gets one answer, and no page of a peer harms the relay.  Input: a byte that says whether the rest is
 * a region_call, a region_pass, or the body of the peers' answers to cursors and fills, or to a listing.
 */
#include "ddb-relay/fake_host.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes rest = { data + 1, n - 1 };

	if (n == 0)
		return 0;
	fake_begin(GLOBAL_ACTIVE);
	if (data[0] % 3 == 2) {
		fake.noise = rest;
		fake.has['a'] = fake.listed_horizon = fake.peer[0].horizon = 1;
		if (data[0] >= 128)
			fake_put_back();
		fake_run(data[0] >= 128 ? 600 : 60);
	} else {
		relay_request(fake.relay, fake.now, 1, 1, data[0] % 3 == 0 ? MSG_region_call : MSG_region_pass, rest);
		while (fake.answers == 0 && fake.now < 5000)
			fake_run(5);
		assert(fake.answers == 1);
	}
	fake_end();
	return 0;
}
