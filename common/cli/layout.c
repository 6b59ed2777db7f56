#include "cli/layout.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/mem.h"
#include "base/text.h"

#define CONTINUATION_COLUMNS 3 /* for " \" or " &&" */

struct layout layout_for_output(struct buf *out)
{
	bool is_terminal = isatty(STDOUT_FILENO);

	return (struct layout){ .out = out,
		                .wraps = is_terminal,
		                .colours = is_terminal && getenv("NO_COLOR") == NULL };
}

/* Bytes count as columns: no character of UTF-8 is wider than it is long. */
static void emit(struct layout *p, struct bytes v)
{
	buf_bytes(p->out, v);
	p->column += v.n;
}

static void pad_to(struct layout *p, size_t column)
{
	while (p->column < column)
		emit(p, BYTES_LIT(" "));
}

static void break_line(struct layout *p, size_t indent)
{
	buf_str(p->out, "\n");
	p->column = 0;
	pad_to(p, indent);
}

static bool has_room(const struct layout *p, size_t n)
{
	return !p->wraps || p->column + n <= LAYOUT_COLUMNS;
}

static void set_colour(struct layout *p, enum layout_colour colour)
{
	if (p->colours)
		buf_fmt(p->out, "\033[%dm", (int)colour);
}

/* Takes all up to the first blank that is not between a pair of these quotes, and that blank. */
static struct bytes take_word(struct bytes *rest, const char *quotes)
{
	struct bytes word = { rest->p, 0 };

	for (; word.n < rest->n && rest->p[word.n] != ' '; word.n++) {
		const uint8_t *at = rest->p + word.n, *end;

		if (*at == '\\' && word.n + 1 < rest->n)
			word.n++;
		else if (strchr(quotes, *at) != NULL && (end = memchr(at + 1, *at, rest->n - word.n - 1)) != NULL)
			word.n = (size_t)(end - rest->p);
	}
	*rest = (struct bytes){ rest->p + word.n, rest->n - word.n };
	bytes_skip(rest, BYTES_LIT(" "));
	return word;
}

/* The columns that a word needs.  An option stays with its value. */
static size_t room_for(struct bytes word, struct bytes rest)
{
	size_t value = bytes_starts(word, BYTES_LIT("--")) && rest.n > 0 ? 1 + take_word(&rest, "'\"").n : 0;

	return 1 + word.n + value + (rest.n > 0 ? CONTINUATION_COLUMNS : 0);
}

static void emit_command(struct layout *p, size_t indent, struct bytes rest)
{
	bool fits = has_room(p, rest.n);
	struct bytes word = take_word(&rest, "'\"");

	emit(p, word);
	while (rest.n > 0) {
		bool after_and = bytes_is(word, "&&");

		word = take_word(&rest, "'\"");
		if (!fits && after_and) {
			break_line(p, indent);
		} else if (fits || bytes_is(word, "&&") || has_room(p, room_for(word, rest))) {
			emit(p, BYTES_LIT(" "));
		} else {
			emit(p, BYTES_LIT(" \\"));
			break_line(p, indent + 2 + word.n + CONTINUATION_COLUMNS <= LAYOUT_COLUMNS ? indent + 2 : 0);
		}
		emit(p, word);
	}
}

static void emit_word(struct layout *p, size_t indent, struct bytes word)
{
	while (!has_room(p, word.n) && indent < LAYOUT_COLUMNS / 2) {
		struct bytes part = text_cut(word, LAYOUT_COLUMNS - indent);

		emit(p, part);
		bytes_skip(&word, part);
		break_line(p, indent);
	}
	emit(p, word);
}

void layout_label(struct layout *p, enum layout_colour colour, const char *label, size_t columns)
{
	size_t end = p->column + columns;
	struct buf safe = { 0 };

	escape_put(&safe, bytes_str(label), "");
	if (colour != LAYOUT_PLAIN)
		set_colour(p, colour);
	emit(p, buf_view(&safe));
	if (colour != LAYOUT_PLAIN)
		set_colour(p, LAYOUT_PLAIN);
	pad_to(p, end);
	buf_fini(&safe);
}

void layout_text(struct layout *p, const char *text)
{
	size_t indent = p->column;
	struct buf safe = { 0 };

	escape_put(&safe, bytes_str(text), "");
	for (struct bytes rest = buf_view(&safe); rest.n > 0;) {
		bool is_first = rest.n == safe.n;
		struct bytes word = take_word(&rest, "`");

		if (!is_first && has_room(p, 1 + word.n))
			emit(p, BYTES_LIT(" "));
		else if (!is_first)
			break_line(p, indent);
		if (memchr(word.p, '`', word.n) != NULL)
			emit_command(p, indent, word);
		else
			emit_word(p, indent, word);
	}
	break_line(p, 0);
	buf_fini(&safe);
}

void layout_line(struct buf *out, const char *label, const char *fmt, ...)
{
	struct layout p = layout_for_output(out);
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	layout_label(&p, LAYOUT_PLAIN, label, 0);
	layout_text(&p, text);
	free(text);
}

void layout_command(struct layout *p, size_t indent, const char *command)
{
	struct buf safe = { 0 };

	escape_put(&safe, bytes_str(command), "");
	pad_to(p, indent);
	set_colour(p, LAYOUT_BOLD);
	emit_command(p, indent, buf_view(&safe));
	set_colour(p, LAYOUT_PLAIN);
	break_line(p, 0);
	buf_fini(&safe);
}
