#include "backlog.h"

#include <stdlib.h>

#include "base/escape.h"
#include "base/text.h"

void backlog_init(struct backlog *b, size_t bytes_max)
{
	*b = (struct backlog){ .bytes_max = bytes_max, .partial.max = bytes_max };
}

static void drop_oldest(struct backlog *b)
{
	struct bytes line = b->lines[b->first++ % BACKLOG_LINES_MAX];

	b->bytes -= line.n;
	free((void *)line.p);
}

void backlog_fini(struct backlog *b)
{
	while (b->first < b->next)
		drop_oldest(b);
	buf_fini(&b->partial);
}

/* To be freed; empty if it would have more than bytes_max. */
static struct bytes quote_line(struct bytes line, size_t bytes_max)
{
	struct buf escaped = { .max = bytes_max }, json = { 0 };
	struct bytes quoted = BYTES_NONE;

	if (!bytes_utf8(line)) {
		escape_put(&escaped, line, "");
		line = buf_view(&escaped);
	}
	json_write_string(&(struct json_write){ .b = &json }, line);
	if (!escaped.over && !json.over && json.n <= bytes_max)
		quoted = bytes_copy(buf_view(&json));
	buf_fini(&json);
	buf_fini(&escaped);
	return quoted;
}

static void end_line(struct backlog *b)
{
	struct bytes line = b->partial.over ? BYTES_NONE : quote_line(buf_view(&b->partial), b->bytes_max);

	while (b->next - b->first == BACKLOG_LINES_MAX || line.n > b->bytes_max - b->bytes)
		drop_oldest(b);
	b->lines[b->next++ % BACKLOG_LINES_MAX] = line;
	b->bytes += line.n;
	buf_clear(&b->partial);
}

void backlog_add(struct backlog *b, struct bytes output)
{
	while (output.n > 0) {
		size_t all = output.n;
		struct bytes piece = text_take_until(&output, '\n');

		buf_bytes(&b->partial, piece);
		if (piece.n < all)
			end_line(b);
	}
}

uint64_t backlog_write(const struct backlog *b, uint64_t from, struct json_write *w)
{
	uint64_t lost = from < b->first ? b->first - from : 0;

	for (uint64_t i = from + lost; i < b->next; i++) {
		struct bytes line = b->lines[i % BACKLOG_LINES_MAX];

		if (line.n > 0)
			json_write_raw(w, line);
		else
			lost++;
	}
	return lost;
}
