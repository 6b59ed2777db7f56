/* trigger_answer: any answer of a function names a part of its batch, and has a reason unless that is all of it. */
#include <assert.h>

#include "cmd/ddb-trigger/mapping/answer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const struct event_record r[] = { { .sequence = "1" }, { .sequence = "2" }, { .sequence = "3" } };
	const struct event_record *v[] = { &r[0], &r[1], &r[2] };
	const char *why;
	size_t successes = answer_successes((struct bytes){ data, n }, (struct event_batch){ v, 3 }, &why);

	assert(successes <= 3 && (successes == 3) == (why == NULL));
	answer_is_error((struct bytes){ data, n });
	return 0;
}
