/*
 * The first line is the query of a reset, and the rest is its body: exactly one answer.  The rest is also the JSON of a traced request and of
 * its answer.
 */
#include "base/text.h"
#include "cmd/ddb-router/trace/trace_json.h"
#include "t/unit/ddb-router/op/testing/op_testing_fixture.h"

static bool is_json(struct bytes text)
{
	struct json_read r;
	bool ok;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	ok = json_read_finish(&r);
	json_read_fini(&r);
	return ok;
}

static void check_table(void *arg, struct bytes name)
{
	(void)arg;
	assert(bytes_utf8(name));
}

static void read_as_traced(struct bytes text)
{
	struct trace_json_request asked;
	struct trace_json_answer got;

	trace_json_request_init(&asked, text, check_table, NULL);
	trace_json_request_fini(&asked);
	trace_json_answer_init(&got, text);
	trace_json_answer_fini(&got);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct fixture f;
	struct bytes body = { data, n }, query = text_take_until(&body, '\n');
	struct http_req req;

	if (f.r.loop == NULL) {
		testing_setup(&f);
		unlink(f.path);
	}
	testing_reset(&f, &req, query, body);
	all_answer(); /* autoadmin refuses */
	assert(req.answers == 1 && req.status == 400 && is_json(buf_view(&req.body)));
	done(&req);
	read_as_traced(body);
	return 0;
}
