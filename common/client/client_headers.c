#include "client/client_headers.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"

size_t client_headers_add(char *line, size_t one, size_t n, void *headers)
{
	struct client_headers *h = headers;
	struct bytes rest = { (const uint8_t *)line, one * n };

	h->bytes += rest.n;
	if (h->bytes > CLIENT_HEADERS_BYTES_MAX)
		return 0;
	while (rest.n > 0 && (rest.p[rest.n - 1] == '\n' || rest.p[rest.n - 1] == '\r'))
		rest.n--;
	if (rest.n == 0) {
		h->in_head = false;
	} else if (!h->in_head && bytes_starts(rest, BYTES_LIT("HTTP/"))) {
		h->in_head = true;
		buf_clear(&h->pairs);
	} else if (h->in_head && memchr(rest.p, ':', rest.n) != NULL && memchr(rest.p, '\0', rest.n) == NULL) {
		buf_bytes(&h->pairs, text_take_until(&rest, ':'));
		buf_u8(&h->pairs, '\0');
		buf_bytes(&h->pairs, text_trim(rest));
		buf_u8(&h->pairs, '\0');
	}
	return one * n;
}

const char *client_headers_get(const struct client_headers *h, const char *name)
{
	for (struct bytes rest = buf_view(&h->pairs); rest.n > 0;) {
		const char *found = (const char *)text_take_until(&rest, '\0').p;
		const char *value = (const char *)text_take_until(&rest, '\0').p;

		if (strcasecmp(found, name) == 0)
			return value;
	}
	return NULL;
}

void client_headers_fini(struct client_headers *h)
{
	buf_fini(&h->pairs);
	*h = (struct client_headers){ .bytes = 0 };
}
