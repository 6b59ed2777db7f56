/* fuzz: any text as the vector of ddb search; what is taken is a JSON list of that many numbers, each of which a server takes. */
#include <assert.h>
#include <math.h>

#include "cmd/ddb/data/core/vector_text.h"
#include "data/vector.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char message[VECTOR_TEXT_MESSAGE_MAX] = "";
	struct buf out = { 0 };
	size_t dimensions = vector_text_write(&(struct json_write){ .b = &out }, (struct bytes){ data, n }, message), seen = 0;
	struct json_read r;
	struct num number;

	assert((dimensions == 0) == (message[0] != '\0') && dimensions <= VECTOR_DIMENSIONS_MAX);
	json_read_init(&r, buf_view(&out), JSON_DEPTH_MAX);
	while (dimensions > 0 && json_read_next(&r) != JSON_END) {
		assert(r.token != JSON_ERROR);
		if (r.token != JSON_STRING)
			continue;
		assert(num_parse(&number, r.str) == NUM_OK && isfinite(vector_float(&number)));
		seen++;
	}
	assert(seen == dimensions);
	json_read_fini(&r);
	buf_fini(&out);
	return 0;
}
