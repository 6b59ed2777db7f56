#include "input/input_window.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool input_window_init(struct input_window *w, int fd, struct bytes text, const char *encoding)
{
	*w = (struct input_window){ .max = INPUT_WINDOW_BYTES_MAX, .line = 1 };
	buf_init(&w->buf, 5 * INPUT_WINDOW_BYTES_MAX / 4);
	buf_room(&w->buf, 1); /* C allows no offset from NULL, not even 0 */
	return input_decode_init(&w->source, fd, text, encoding);
}

void input_window_fini(struct input_window *w)
{
	input_decode_fini(&w->source);
	buf_fini(&w->buf);
}

struct bytes input_window_rest(const struct input_window *w)
{
	return (struct bytes){ w->buf.p + w->at, w->buf.n - w->at };
}

bool input_window_has_room(const struct input_window *w)
{
	return w->buf.n - w->at <= w->max;
}

void input_window_give_up(struct input_window *w, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(w->source.message, sizeof w->source.message, fmt, ap);
	va_end(ap);
	w->state = INPUT_DECODE_FAILED;
	w->at = w->buf.n;
}

/* Detect the line end from the start of a text.  A \r at its very end may be the first half of \r\n. */
static uint8_t newline_of(struct bytes text)
{
	return text.n > 1 && memchr(text.p, '\n', text.n) == NULL && memchr(text.p, '\r', text.n - 1) != NULL ? '\r'
	                                                                                                      : '\n';
}

bool input_window_more(struct input_window *w)
{
	bool first = w->newline == 0;

	if (w->state != INPUT_DECODE_MORE || !input_window_has_room(w))
		return false;
	buf_drop(&w->buf, w->at);
	w->at = 0;
	w->state = input_decode_read(&w->source, &w->buf);
	if (w->state != INPUT_DECODE_MORE)
		return false;
	/* Skip the byte order mark that some editors put in front of UTF-8. */
	if (first && bytes_starts(buf_view(&w->buf), BYTES_LIT("\xef\xbb\xbf")))
		buf_drop(&w->buf, 3);
	if (first)
		w->newline = newline_of(buf_view(&w->buf));
	return true;
}

bool input_window_line(const struct input_window *w, struct bytes *line)
{
	const uint8_t *end;

	*line = input_window_rest(w);
	end = line->n > 0 ? memchr(line->p, w->newline, line->n) : NULL;
	if (end != NULL)
		line->n = (size_t)(end - line->p) + 1;
	return end != NULL || w->state == INPUT_DECODE_END;
}

struct bytes input_window_want_line(struct input_window *w, size_t most)
{
	const uint8_t *end;
	struct bytes line;
	bool more = true;

	for (size_t seen = 0;; seen = line.n) {
		line = input_window_rest(w);
		if (line.n > most)
			line.n = most;
		end = line.n > seen ? memchr(line.p + seen, w->newline, line.n - seen) : NULL;
		if (end != NULL)
			return (struct bytes){ line.p, (size_t)(end - line.p) + 1 };
		if (line.n == most || !more)
			return line;
		more = input_window_more(w);
	}
}

void input_window_locate(const struct input_window *w, struct bytes text, size_t at, uint64_t *line, size_t *column)
{
	const uint8_t *p = text.p, *end = text.p + at, *found;

	*line = w->line;
	*column = w->column;
	while (p < end && (found = memchr(p, w->newline, (size_t)(end - p))) != NULL) {
		p = found + 1;
		++*line;
		*column = 0;
	}
	*column += (size_t)(end - p);
}

void input_window_tell_lines(const struct input_window *w, struct bytes text, char *message, size_t size)
{
	size_t used = strlen(message), column;
	uint64_t last;

	while (text.n > 0 && text.p[text.n - 1] <= ' ')
		text.n--;
	input_window_locate(w, text, text.n, &last, &column);
	if (last > w->line)
		snprintf(message + used, size - used, " (lines %" PRIu64 " to %" PRIu64 " are left out)", w->line,
		         last);
}

void input_window_skip(struct input_window *w, size_t n)
{
	input_window_locate(w, input_window_rest(w), n, &w->line, &w->column);
	w->at += n;
}
