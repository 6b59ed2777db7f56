/* client_headers: no lines change a header that came before them in its head, or hide one that comes after them. */
#include "client/client_headers.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"

static void add(struct client_headers *h, struct bytes line)
{
	client_headers_add((char *)line.p, 1, line.n, h);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct client_headers h = { 0 };
	struct bytes rest = { data, n };

	add(&h, BYTES_LIT("HTTP/1.1 200 OK\r\n"));
	add(&h, BYTES_LIT("First: 1\r\n"));
	while (rest.n > 0 && h.in_head)
		add(&h, text_take_until(&rest, '\n'));
	add(&h, BYTES_LIT("Last: 2\r\n"));
	assert(strcmp(client_headers_get(&h, "first"), "1") == 0);
	assert(client_headers_get(&h, "last") != NULL || !h.in_head || h.bytes > CLIENT_HEADERS_BYTES_MAX);
	client_headers_fini(&h);
	return 0;
}
