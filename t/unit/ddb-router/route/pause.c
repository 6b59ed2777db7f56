/* pause: a crowd of requests that wait for a leader makes few attempts. */
#include "cmd/ddb-router/route/pause.h"

#include "t/unit/ddb-router/api_fixture.h"

static struct fixture f;

TEST(the_rate_of_retries_does_not_grow_with_their_number)
{
	CHECK_INT(pause_stretch(100, PAUSE_CROWD - 1), 100);
	CHECK_INT(pause_stretch(0, 10 * PAUSE_CROWD), 0);
	for (unsigned n = 1; n <= 10 * PAUSE_CROWD; n++)
		CHECK(n * 1000 / pause_stretch(100, n) <= 10 * PAUSE_CROWD);
	CHECK_INT(pause_stretch(100, 1000000), PAUSE_STRETCHED_MS_MAX);
}

static int status_after_a_refusal(unsigned others, bool hung_up)
{
	struct http_req req;
	int status;

	setup(&f, 0);
	f.r.retrying = others;
	ask(&f, &req, "PutItem", "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}}}");
	memds_answers();
	req.hung_up = hung_up;
	node_answers(RESULT_NOT_LEADER, "", false);
	while (req.answers == 0) {
		uv_run(f.r.loop, UV_RUN_NOWAIT);
		all_answer();
	}
	status = f.r.retrying == others ? req.status : -1;
	done(&req);
	teardown(&f);
	return status;
}

TEST(a_client_that_has_hung_up_loses_its_retries_only_in_a_crowd)
{
	CHECK_INT(status_after_a_refusal(0, true), 200);
	CHECK_INT(status_after_a_refusal(PAUSE_CROWD, false), 200);
	CHECK_INT(status_after_a_refusal(PAUSE_CROWD, true), 503);
}

CHECK_MAIN(X(the_rate_of_retries_does_not_grow_with_their_number)
           X(a_client_that_has_hung_up_loses_its_retries_only_in_a_crowd))
