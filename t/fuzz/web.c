/* web: lines with a path, a query, Host and Origin, and then a body, for all that ddb-web reads of a request or a child. */
#include <assert.h>

#include "base/text.h"
#include "cmd/ddb-web/backlog.h"
#include "cmd/ddb-web/guard.h"
#include "cmd/ddb-web/owners.h"
#include "cmd/ddb-web/read_only.h"
#include "cmd/ddb-web/allowed.h"

#define KEPT_BYTES 64

/* tail gets no option but --from, and at most one operand. */
static void check_query(struct bytes query)
{
	struct buf words = { 0 };
	struct upstream_owner owner;
	struct form f;

	if (form_init(&f, query, BYTES_NONE) == NULL &&
	    allowed_words(allowed_find(BYTES_LIT("feed/tail")), &f, NULL, BYTES_NONE, &words) == NULL) {
		struct bytes rest = bytes_from(buf_view(&words), sizeof "tail");

		if (bytes_skip(&rest, BYTES_LIT("--from=")))
			text_take_until(&rest, 0);
		if (bytes_skip(&rest, BYTES_LIT("--\0")))
			text_take_until(&rest, 0);
		assert(rest.n == 0);
	}
	if (owners_parse(form_take(&f, "as"), &owner))
		assert(text_is_printable(owner.key_id) && text_is_printable(owner.region));
	buf_fini(&words);
	form_fini(&f);
}

/* Each line is a string of JSON, or is counted as lost. */
static void check_output(struct bytes output)
{
	struct buf json = { 0 };
	struct json_write w = { .b = &json };
	struct json_read r;
	struct backlog b;
	uint64_t lines;

	backlog_init(&b, KEPT_BYTES);
	backlog_add(&b, output);
	json_write_array(&w);
	lines = backlog_write(&b, 0, &w);
	json_write_array_end(&w);
	json_read_init(&r, buf_view(&json), 1);
	json_read_next(&r);
	while (json_read_next(&r) == JSON_STRING)
		lines++;
	assert(r.token == JSON_ARRAY_END && lines == b.next && json.n <= 2 * KEPT_BYTES);
	json_read_fini(&r);
	backlog_fini(&b);
	buf_fini(&json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes rest = { data, n }, path;
	struct httpmsg m = { .headers = { { .name = BYTES_LIT("Host") }, { .name = BYTES_LIT("Origin") } },
		             .headers_n = 2 };

	check_output(rest);
	m.path = text_take_until(&rest, '\n');
	check_query(text_take_until(&rest, '\n'));
	m.headers[0].value = text_take_until(&rest, '\n');
	m.headers[1].value = text_take_until(&rest, '\n');
	if (guard_check(&m, "t", &path) == NULL)
		assert(bytes_is(m.path, "/t") || (bytes_starts(m.path, BYTES_LIT("/t/")) && path.n == m.path.n - 2));
	if (read_only_allows(BYTES_LIT("ExecuteStatement"), rest))
		assert(!bytes_contains(rest, BYTES_LIT("{\"Statement\":\"DELETE")));
	return 0;
}
