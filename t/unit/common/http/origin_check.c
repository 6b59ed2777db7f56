/* guard, endpoint: whom --any-key lets in, and where a router listens. */
#include "http/origin_check.h"

#include <stdlib.h>

#include "check.h"

TEST(endpoints)
{
	static const char *const bad[] = { "", ":", ":80", "localhost", "localhost:", "localhost:x", "127.0.0.1:65536", "127.0.0.1:-1" };
	struct sockaddr_storage addr;
	struct endpoint e;
	char *text;

	CHECK(endpoint_parse("127.0.0.1:8000", &e) && e.port == 8000 && endpoint_addr(&e, &addr) > 0);
	CHECK_STR(e.host, "127.0.0.1");
	CHECK(endpoint_parse("tcp:[::1]:0", &e) && e.port == 0 && endpoint_addr(&e, &addr) > 0 && addr.ss_family == AF_INET6);
	CHECK_STR(e.host, "::1");
	text = endpoint_text(e.host, 80);
	CHECK_STR(text, "[::1]:80");
	free(text);
	CHECK(endpoint_parse("localhost:1", &e) && endpoint_addr(&e, &addr) > 0 && addr.ss_family == AF_INET);
	CHECK(endpoint_parse("example.com:1", &e) && endpoint_addr(&e, &addr) == 0);
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(!endpoint_parse(bad[i], &e));
}

TEST(what_is_loopback)
{
	static const char *const ours[] = { "localhost", "LocalHost", "a.localhost", "127.0.0.1", "127.9.9.9", "::1" };
	static const char *const others[] = { "", "0.0.0.0", "::", "10.0.0.1", "notlocalhost", "localhost.example", "127.0.0.1.example", "::2" };

	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		CHECK(endpoint_is_loopback(ours[i]));
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		CHECK(!endpoint_is_loopback(others[i]));
	CHECK_STR(endpoint_local("0.0.0.0"), "127.0.0.1");
	CHECK_STR(endpoint_local("::"), "127.0.0.1");
	CHECK_STR(endpoint_local("::1"), "::1");
}

TEST(names_of_the_server)
{
	static const struct origin_check g = { .any_key = true, .names = { { "db", "dynamo.test" }, 2 } };
	static const char *const in[] = { "localhost", "localhost:8000", "LOCALHOST.", "127.0.0.1:8000", "192.168.1.7", "[::1]:8000", "[fe80::1]",
		"db", "DB:80", "dynamo.test.:1" };
	static const char *const out[] = { "", ":", ":80", "evil.example", "localhost.evil.example:8000", "127.0.0.1.evil.example", "db.evil",
		"x.db", "[::1", "[::1]x", "localhost:80x", "localhost:8000@evil.example" };

	for (size_t i = 0; i < sizeof in / sizeof *in; i++)
		if (!origin_check_name_ok(&g, bytes_str(in[i])))
			CHECK_STR(in[i], "let in");
	for (size_t i = 0; i < sizeof out / sizeof *out; i++)
		if (origin_check_name_ok(&g, bytes_str(out[i])))
			CHECK_STR(out[i], "refused");
}

TEST(private_names_are_hosts_but_no_origins)
{
	static const struct origin_check g = { .any_key = true };
	static const char *const in[] = { "dynamodb-local:8000", "shop_db_1", "3f2a9c1b7d0e", "host.docker.internal:8000", "DB.Internal.", "db.test.svc",
		"db.test.svc.cluster.local:8000", "db.test.svc.cluster.local.:8000" };
	static const char *const out[] = { "ai.", "ai.:8000", "internal.example", "db.internal.example", "db.xinternal", ".internal", "db.svc.example",
		"cluster.local", "db.xcluster.local", "db.local", "db.internal..", "[db]", "[db.svc]", "d b", "a@db", "a.example/.svc", "db:80.svc" };
	char origin[100];

	for (size_t i = 0; i < sizeof in / sizeof *in; i++) {
		if (!origin_check_name_ok(&g, bytes_str(in[i])))
			CHECK_STR(in[i], "let in");
		snprintf(origin, sizeof origin, "http://%s", in[i]);
		if (origin_check_origin_ok(&g, bytes_str(origin)))
			CHECK_STR(origin, "refused");
	}
	CHECK(origin_check_name_ok(&g, BYTES_LIT("db.localhost:8000")));
	for (size_t i = 0; i < sizeof out / sizeof *out; i++)
		if (origin_check_name_ok(&g, bytes_str(out[i])))
			CHECK_STR(out[i], "refused");
}

TEST(origins_of_pages)
{
	static const struct origin_check g = { .any_key = true, .origins = { { "https://app.test", "http://app.test:3000" }, 2 } };
	static const char *const in[] = { "http://localhost", "https://localhost:3000", "http://127.0.0.1:5173", "http://[::1]:80",
		"http://shop.localhost:3000", "https://app.test", "http://app.test:3000" };
	static const char *const out[] = { "", "null", "http://", "localhost", "https://evil.example", "http://localhost.evil.example", "http://10.0.0.1",
		"http://app.test", "https://app.test:3000", "https://app.test.evil", "file://localhost", "http://localhost@evil.example",
		"http://localhost:80/evil" };

	for (size_t i = 0; i < sizeof in / sizeof *in; i++)
		if (!origin_check_origin_ok(&g, bytes_str(in[i])))
			CHECK_STR(in[i], "let in");
	for (size_t i = 0; i < sizeof out / sizeof *out; i++)
		if (origin_check_origin_ok(&g, bytes_str(out[i])))
			CHECK_STR(out[i], "refused");
}

/* "" if the options go together, else why not. */
static const char *check(struct origin_check g, const char *at)
{
	static char text[512];
	struct buf why = { 0 };
	struct endpoint e;
	bool ok;

	if (at != NULL)
		CHECK(endpoint_parse(at, &e));
	ok = origin_check_validate(&g, at != NULL ? &e : NULL, &why);
	CHECK(ok == (why.n == 0));
	snprintf(text, sizeof text, "%.*s", (int)why.n, why.n > 0 ? (const char *)why.p : "");
	buf_fini(&why);
	return text;
}

TEST(options_that_go_together)
{
	static const char *const origins[] = { "*", "null", "app.test", "https://app.test/", "https://", "https://*.test", "ftp://app.test" };
	static const char *const names[] = { "", "*", "db:80", "http://db", ".test", "a b" };

	CHECK_STR(check((struct origin_check){ 0 }, "0.0.0.0:80"), "");
	CHECK_STR(check((struct origin_check){ .open = true }, "0.0.0.0:80"), "");
	CHECK_STR(check((struct origin_check){ .any_key = true }, "127.0.0.1:80"), "");
	CHECK_STR(check((struct origin_check){ .any_key = true }, "localhost:80"), "");
	CHECK_STR(check((struct origin_check){ .any_key = true }, NULL), "");
	CHECK_STR(check((struct origin_check){ .any_key = true, .open = true }, "0.0.0.0:80"), "");
	CHECK(strstr(check((struct origin_check){ .any_key = true }, "0.0.0.0:80"), "--open-to-network") != NULL);
	CHECK(strstr(check((struct origin_check){ .any_key = true }, "[::]:80"), "--open-to-network") != NULL);
	CHECK(strstr(check((struct origin_check){ .any_key = true }, "192.168.1.7:80"), "--open-to-network") != NULL);
	CHECK(strstr(check((struct origin_check){ .origins = { { "https://app.test" }, 1 } }, NULL), "--any-key") != NULL);
	CHECK(strstr(check((struct origin_check){ .names = { { "db" }, 1 } }, NULL), "--any-key") != NULL);
	CHECK_STR(check((struct origin_check){ .any_origin = true }, NULL), "--any-origin needs --any-key");
	CHECK_STR(check((struct origin_check){ .like_local = true }, NULL), "--like-local needs --any-key");
	for (size_t i = 0; i < sizeof origins / sizeof *origins; i++)
		CHECK(strstr(check((struct origin_check){ .any_key = true, .origins = { { origins[i] }, 1 } }, NULL), "not of the form") != NULL);
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		CHECK(strstr(check((struct origin_check){ .any_key = true, .names = { { names[i] }, 1 } }, NULL), "not the name") != NULL);
}

#define TESTS(X) X(endpoints) X(what_is_loopback) X(names_of_the_server) X(private_names_are_hosts_but_no_origins) \
	X(origins_of_pages) X(options_that_go_together)

CHECK_MAIN(TESTS(CHECK_ONE))
