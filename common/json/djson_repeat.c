#include "json/djson_repeat.h"

#include <stdlib.h>

#include "base/mem.h"

struct member {
	struct bytes text, bytes; /* as sent, and decoded */
	size_t at;                /* its position in the request */
};

static int by_position(const void *x, const void *y)
{
	const struct member *a = x, *b = y;

	return (a->at > b->at) - (a->at < b->at);
}

static int by_bytes(const void *x, const void *y)
{
	const struct member *a = x, *b = y;
	int c = bytes_cmp(a->bytes, b->bytes);

	return c != 0 ? c : by_position(a, b);
}

static void sort_before_repeat(struct member *m, size_t n)
{
	size_t repeat = n;

	qsort(m, n, sizeof *m, by_bytes);
	for (size_t i = 1; i < n; i++)
		if (m[i].at < repeat && bytes_eq(m[i].bytes, m[i - 1].bytes))
			repeat = m[i].at;
	qsort(m, n, sizeof *m, by_position);
	qsort(m, repeat, sizeof *m, by_bytes);
}

/* The members, to be freed.  Binary ones are decoded into room; NULL: they are strings. */
static struct member *read_members(struct json_read *r, uint8_t *room, size_t *n)
{
	size_t cap = 8;
	struct member *m = mem_new(cap * sizeof *m);

	json_read_next(r);
	for (*n = 0; json_read_next(r) == JSON_STRING; ++*n) {
		struct bytes bytes = r->str;

		if (room != NULL && json_base64_decode(r->str, room, &bytes.n)) {
			bytes.p = room;
			room += bytes.n;
		}
		if (*n == cap) {
			cap *= 2;
			m = mem_resize(m, cap * sizeof *m);
		}
		m[*n] = (struct member){ r->str, bytes, *n };
	}
	return m;
}

void djson_repeat_list(struct buf *out, struct bytes set, bool binary, enum djson_words words)
{
	uint8_t *room = binary ? mem_new(set.n) : NULL;
	struct json_read r;
	struct member *m;
	size_t n;

	json_read_init(&r, set, 1);
	m = read_members(&r, room, &n);
	if (words == DJSON_CURRENT)
		sort_before_repeat(m, n);
	for (size_t i = 0; i < n; i++) {
		size_t before;

		if (i > 0)
			buf_str(out, binary && words == DJSON_CURRENT ? "," : ", ");
		before = out->n;
		if (words == DJSON_CURRENT)
			json_write_string(&(struct json_write){ .b = out }, m[i].text);
		else
			buf_bytes(out, m[i].text);
		if (out->n > DJSON_REPEAT_BYTES_MAX) {
			out->n = before;
			buf_str(out, "...");
			break;
		}
	}
	json_read_fini(&r);
	free(m);
	free(room);
}
