/* client_headers: which lines of an answer count. */
#include "client/client_headers.h"

#include <string.h>

#include "check.h"

static bool add(struct client_headers *h, const char *lines)
{
	for (size_t n; *lines != '\0'; lines += n) {
		n = strcspn(lines, "\n") + 1;
		if (client_headers_add((char *)lines, 1, n, h) != n)
			return false;
	}
	return true;
}

TEST(finds_the_first_value_of_a_name_in_any_case)
{
	struct client_headers h = { 0 };

	CHECK(client_headers_get(&h, "date") == NULL);
	CHECK(add(&h, "HTTP/1.1 200 OK\r\nEmpty:\r\nA: date\nDATE: \t12:00 \r\nDate: 13:00\r\n Folded: 1\r\n\r\n"));
	CHECK_STR(client_headers_get(&h, "date"), "12:00");
	CHECK_STR(client_headers_get(&h, "empty"), "");
	CHECK(client_headers_get(&h, "dat") == NULL && client_headers_get(&h, "folded") == NULL);
	client_headers_fini(&h);
}

TEST(leaves_out_earlier_heads_and_trailers)
{
	struct client_headers h = { 0 };

	CHECK(add(&h, "HTTP/1.1 100 Continue\r\nA: 1\r\n\r\nHTTP/1.1 200 OK\r\nB: 2\r\n\r\nC: 3\r\n"));
	CHECK(client_headers_get(&h, "a") == NULL && client_headers_get(&h, "c") == NULL);
	CHECK_STR(client_headers_get(&h, "b"), "2");
	client_headers_fini(&h);
}

TEST(ends_an_endless_series_of_heads)
{
	static const char head[] = "HTTP/1.1 100 Continue\r\n\r\n";
	struct client_headers h = { 0 };

	for (size_t i = 0; i < CLIENT_HEADERS_BYTES_MAX / strlen(head); i++)
		CHECK(add(&h, head));
	CHECK(!add(&h, head));
	client_headers_fini(&h);
}

CHECK_MAIN(X(finds_the_first_value_of_a_name_in_any_case) X(leaves_out_earlier_heads_and_trailers) X(ends_an_endless_series_of_heads))
