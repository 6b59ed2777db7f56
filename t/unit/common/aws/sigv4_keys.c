/* common/aws/sigv4: which key a request names, and the cache of signing keys. */
#include "sigv4_fixture.h"

TEST(the_key_of_unchecked_requests)
{
	static const struct {
		const char *auth, *query, *id;
	} cases[] = {
		{ "AWS4-HMAC-SHA256 Credential=AKIA1/20010101/eu-west-1/dynamodb/aws4_request, Signature=00", "", "AKIA1" },
		{ "", "X-Amz-Credential=a.b%2F20010101%2Fus-east-2%2Fdynamodb%2Faws4_request", "a.b" },
		{ "Credential=a", "", "" }, { "Credential=/b/c/d", "", "" }, { "Credential=a\"b/c/d/e", "", "" }, { "", "", "" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct httpmsg_header h = { B("Authorization"), B(cases[i].auth) };
		struct sigv4_req r = { .query = B(cases[i].query), .headers = &h, .headers_n = h.value.n > 0 };

		CHECK(bytes_is(sigv4_credential(&r).id, cases[i].id));
	}
}

TEST(a_key_that_comes_back_with_another_secret)
{
	struct fixture f;

	setup(&f);
	for (int round = 0; round < 4; round++) {
		cred_free(f.keys);
		f.keys = cred_of((struct cred_key){ .id = B("AKIA1"), .secret = B(round % 2 ? "odd" : "even") });
		resign(&f, "AKIA1", round % 2 ? "even" : "odd", NOW);
		CHECK_INT(verify(&f, NOW), SIGV4_MISMATCH);
		resign(&f, "AKIA1", round % 2 ? "odd" : "even", NOW);
		CHECK_INT(verify(&f, NOW), SIGV4_OK);
	}
	teardown(&f);
}

TEST(more_signing_keys_than_the_cache_holds)
{
	struct fixture f;

	setup(&f);
	cred_free(f.keys);
	f.keys = cred_of((struct cred_key){ .id = B("AKIA1"), .secret = B("secret") });
	for (int i = 0; i < SIGV4_SIGNING_KEYS_MAX + 20; i++) {
		char region[16];

		snprintf(region, sizeof region, "r-%d", i % (SIGV4_SIGNING_KEYS_MAX + 10));
		f.scope.region = B(region);
		resign(&f, "AKIA1", "secret", NOW);
		CHECK_INT(verify(&f, NOW), SIGV4_OK);
	}
	teardown(&f);
}

CHECK_MAIN(X(the_key_of_unchecked_requests) X(a_key_that_comes_back_with_another_secret) X(more_signing_keys_than_the_cache_holds))
