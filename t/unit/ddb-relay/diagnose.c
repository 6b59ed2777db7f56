/* diagnose: each cause of a failed call has its result, and a message that names the region and says what to do. */
#include "cmd/ddb-relay/diagnose.h"

#include "base/mem.h"
#include "check.h"
#include "proto/msg.h"

#define ERROR(type, message) "{\"__type\":\"com.amazon.coral.service#" type "\",\"message\":\"" message "\"}"

static void check_says(struct buf *why, const char *part)
{
	buf_u8(why, 0);
	if (strstr((const char *)why->p, part) == NULL)
		CHECK_STR((const char *)why->p, part);
	buf_fini(why);
}

static struct client_async_answer answer(int status, struct bytes body)
{
	return (struct client_async_answer){ .end = CLIENT_HTTP_ANSWERED, .url = "https://b", .status = status, .body = body };
}

TEST(errors_of_the_peers_router)
{
	static const struct {
		int status;
		const char *body;
		enum result result;
		const char *says;
	} cases[] = {
		{ 400, "{\"__type\":\"x#UnknownOperationException\"}", RESULT_NOT_SUPPORTED, "in region B (https://b) is too old" },
		{ 400, ERROR("UnrecognizedClientException", "The security token"), RESULT_ACCESS_DENIED, "region B refuses the access key AKIA1" },
		{ 400, ERROR("InvalidSignatureException", "The request signature"), RESULT_ACCESS_DENIED, "region B refuses the access key AKIA1" },
		{ 400, ERROR("InvalidSignatureException", "Signature expired: 2"), RESULT_ACCESS_DENIED, "clocks of regions A and B" },
		{ 400, ERROR("InvalidSignatureException", "Signature not yet current: 2"), RESULT_ACCESS_DENIED, "clocks of regions A and B" },
		{ 400, ERROR("InvalidSignatureException", "Credential should be scoped to a valid region, not 'B'. "), RESULT_INVALID,
		  "https://b is not a router of region B" },
		{ 403, ERROR("AccessDeniedException", "Refused a request for the host name"), RESULT_ACCESS_DENIED, "for the host name" },
		{ 502, "<html>", RESULT_UNAVAILABLE, "HTTP status 502" },
		{ 200, "<html>", RESULT_INVALID, "https://b does not answer like ddb" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct client_async_answer a = answer(cases[i].status, bytes_str(cases[i].body));
		struct buf why = { 0 };

		CHECK_INT(diagnose_answer("A", "B", "AKIA1", &a, &why), cases[i].result);
		check_says(&why, cases[i].says);
	}
}

TEST(no_answer)
{
	struct client_async_answer a = { .end = CLIENT_HTTP_UNSENT, .why = "https://b: no" };
	struct buf why = { 0 };

	CHECK_INT(diagnose_answer("A", "B", "", &a, &why), RESULT_UNAVAILABLE);
	check_says(&why, "region B is unreachable (https://b: no)");
	a.certificate = true;
	CHECK_INT(diagnose_answer("A", "B", "", &a, &why), RESULT_INTERNAL);
	check_says(&why, "the certificate of region B is not trusted (https://b: no)");
}

TEST(only_a_router_without_its_relay_is_unfit)
{
	static const enum result results[] = { RESULT_OK, RESULT_ACCESS_DENIED, RESULT_UNAVAILABLE };

	for (size_t i = 0; i < ARRAY_LEN(results); i++) {
		struct buf body = { 0 }, why = { 0 };
		struct client_async_answer a;

		msg_put_region_answer(&body, &(struct msg_region_answer){ .result = results[i] }, MSG_VERSION);
		a = answer(200, buf_view(&body));
		CHECK(diagnose_answer("A", "B", "", &a, &why) == RESULT_OK && why.n == 0);
		CHECK_INT(diagnose_is_unfit(&a), results[i] == RESULT_UNAVAILABLE);
		buf_fini(&body);
	}
}

TEST(only_peers_whose_link_is_whole_talk)
{
	struct cluster_peer line = { .region = (char[]){ "B" } };
	struct bytes a = BYTES_LIT("A"), b = BYTES_LIT("B");
	struct buf why = { 0 };

	CHECK(diagnose_callee("A", b, &line, &why) == RESULT_OK && diagnose_caller("A", b, a, &line, &why) == RESULT_OK);
	CHECK_INT(why.n, 0);
	CHECK_INT(diagnose_callee("A", b, NULL, &why), RESULT_INVALID);
	check_says(&why, "run `ddb region add B URL` in A");
	CHECK_INT(diagnose_caller("A", b, a, NULL, &why), RESULT_NOT_PEER);
	check_says(&why, "run `ddb region add B URL` in A");
	CHECK_INT(diagnose_caller("A", b, BYTES_LIT("C"), &line, &why), RESULT_INVALID);
	check_says(&why, "a call for region C has reached region A");
	line.cut = true;
	CHECK_INT(diagnose_callee("A", b, &line, &why), RESULT_UNAVAILABLE);
	check_says(&why, "run `ddb region mend B` in A");
	CHECK_INT(diagnose_caller("A", b, a, &line, &why), RESULT_UNAVAILABLE);
	check_says(&why, "run `ddb region mend B` in A");
}

CHECK_MAIN(X(errors_of_the_peers_router) X(no_answer) X(only_a_router_without_its_relay_is_unfit) X(only_peers_whose_link_is_whole_talk))
