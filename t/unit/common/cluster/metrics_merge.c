/* Metrics of several processes in one text, endpoints from URLs, words for shells. */
#include <stdlib.h>

#include "check.h"
#include "aws/service_url.h"
#include "calls/metrics_merge.h"
#include "cli/quote.h"

static const char *text_of(struct buf *b)
{
	buf_u8(b, 0);
	return (const char *)b->p;
}

TEST(labels)
{
	struct metrics_merge *c = metrics_merge_new("instance");
	struct buf b = { 0 };

	metrics_merge_add(c, "x", BYTES_LIT("# HELP a_total about a\n# TYPE a_total counter\na_total 1\na_total{op=\"G\"} 2\na_total{} 3\n"));
	metrics_merge_print(c, &b);
	CHECK_STR(text_of(&b), "# HELP a_total about a\n# TYPE a_total counter\n"
	          "a_total{instance=\"x\"} 1\na_total{instance=\"x\",op=\"G\"} 2\na_total{instance=\"x\"} 3\n");
	buf_fini(&b);
	metrics_merge_free(c);
}

TEST(families_once)
{
	struct metrics_merge *c = metrics_merge_new("instance");
	struct buf b = { 0 };

	metrics_merge_add(c, "x", BYTES_LIT("# HELP h time\n# TYPE h histogram\nh_bucket{le=\"1\"} 1\nh_sum 1\n# HELP g now\n# TYPE g gauge\ng 1\n"));
	metrics_merge_add(c, "y", BYTES_LIT("# HELP g now\n# TYPE g gauge\ng 2\n# HELP h time\n# TYPE h histogram\nh_sum 7"));
	metrics_merge_print(c, &b);
	CHECK_STR(text_of(&b), "# HELP h time\n# TYPE h histogram\n"
	          "h_bucket{instance=\"x\",le=\"1\"} 1\nh_sum{instance=\"x\"} 1\nh_sum{instance=\"y\"} 7\n"
	          "# HELP g now\n# TYPE g gauge\ng{instance=\"x\"} 1\ng{instance=\"y\"} 2\n");
	buf_fini(&b);
	metrics_merge_free(c);
}

TEST(strange_texts)
{
	static const char *const texts[] = { "", "\n", "x 1\n", "# HELP", "# HELP \n", "# HELP a\n{", "# HELP a b\na{", "# TYPE a\n a" };

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		struct metrics_merge *c = metrics_merge_new("instance");
		struct buf b = { 0 };

		metrics_merge_add(c, "x", bytes_str(texts[i]));
		metrics_merge_print(c, &b);
		CHECK(!b.over);
		buf_fini(&b);
		metrics_merge_free(c);
	}
}

TEST(urls)
{
	static const struct {
		const char *url, *host, *port, *authority, *clean, *path;
		bool https;
	} good[] = {
		{ "http://localhost", "localhost", "80", "localhost", "http://localhost", "/", false },
		{ "http://127.0.0.1:8000/", "127.0.0.1", "8000", "127.0.0.1:8000", "http://127.0.0.1:8000", "/", false },
		{ "HTTPS://h.example", "h.example", "443", "h.example", "HTTPS://h.example", "/", true },
		{ "http://[::1]:99", "::1", "99", "[::1]:99", "http://[::1]:99", "/", false },
		{ "https://[fe80::1]", "fe80::1", "443", "[fe80::1]", "https://[fe80::1]", "/", true },
		{ "http://a:1/some/path", "a", "1", "a:1", "http://a:1/some/path", "/some/path", false },
		{ "http://a/x/", "a", "80", "a", "http://a/x/", "/x/", false },
	};
	static const char *const bad[] = { "", "http:", "http://", "http:///", "http://:80", "http://a:", "http://a:x", "http://a:0",
		"http://a:65536", "http://a/x?y", "http://a/x#y", "http://a/x y", "http://a/x\r\nX: y", "http://a?x", "http://u@a", "http://[", "http://[]", "http://[::1", "http://[::1]9",
		"http://a b", "http://a\r\nX: y", "ftp://a", "a:80", "http://a:+1", "http://a:8000000000000000000000" };

	for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
		struct service_url p = { 0 };

		CHECK(service_url_init(&p, good[i].url));
		CHECK_STR(p.host, good[i].host);
		CHECK_STR(p.port, good[i].port);
		CHECK_STR(p.authority, good[i].authority);
		CHECK_STR(p.url, good[i].clean);
		CHECK_STR(p.path, good[i].path);
		CHECK(p.https == good[i].https);
		service_url_fini(&p);
	}
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
		struct service_url p = { 0 };

		if (service_url_init(&p, bad[i])) {
			printf("# taken: %s\n", bad[i]);
			CHECK(false);
		}
		service_url_fini(&p);
	}
}

TEST(words)
{
	struct buf b = { 0 };

	quote_sh(&b, "/a/b-c_1.d");
	buf_str(&b, " ");
	quote_sh(&b, "a b");
	buf_str(&b, " ");
	quote_sh(&b, "it's");
	buf_str(&b, " ");
	quote_sh(&b, "");
	buf_str(&b, " ");
	quote_sh(&b, "$x`y`");
	buf_str(&b, " ");
	quote_fish_always(&b, "it's \\x");
	CHECK_STR(text_of(&b), "/a/b-c_1.d 'a b' 'it'\\''s' '' '$x`y`' 'it\\'s \\\\x'");
	buf_fini(&b);
}

CHECK_MAIN(X(labels) X(families_once) X(strange_texts) X(urls) X(words))
