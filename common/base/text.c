#include "base/text.h"

#include <iconv.h>
#include <string.h>

static void from_utf16(struct buf *text)
{
	iconv_t converter = iconv_open("UTF-8", "UTF-16");
	size_t left = text->n, most = text->n / 2 * 3, room = most;
	struct buf plain = { 0 };
	char *in = (char *)text->p, *out;

	if (converter == (iconv_t)-1)
		return;
	out = (char *)buf_room(&plain, most);
	if (out != NULL && iconv(converter, &in, &left, &out, &room) != (size_t)-1) {
		plain.n = most - room;
		text_forget(text);
		*text = plain;
	} else {
		text_forget(&plain);
	}
	iconv_close(converter);
}

void text_decode(struct buf *text)
{
	struct bytes v = buf_view(text);

	if (bytes_starts(v, BYTES_LIT("\xef\xbb\xbf")))
		buf_drop(text, 3);
	else if (bytes_starts(v, BYTES_LIT("\xff\xfe")) || bytes_starts(v, BYTES_LIT("\xfe\xff")))
		from_utf16(text);
}

struct bytes text_line(struct bytes *rest)
{
	struct bytes line = { rest->p, 0 };
	size_t used;

	while (line.n < rest->n && line.p[line.n] != '\n' && line.p[line.n] != '\r')
		line.n++;
	used = line.n;
	if (used < rest->n && rest->p[used] == '\r')
		used++;
	if (used < rest->n && rest->p[used] == '\n')
		used++;
	*rest = (struct bytes){ rest->p + used, rest->n - used };
	return line;
}

struct bytes text_take_until(struct bytes *rest, char separator)
{
	const uint8_t *at = rest->n > 0 ? memchr(rest->p, separator, rest->n) : NULL;
	struct bytes part = { rest->p, at != NULL ? (size_t)(at - rest->p) : rest->n };
	size_t used = part.n + (at != NULL);

	if (rest->n > 0)
		*rest = (struct bytes){ rest->p + used, rest->n - used };
	return part;
}

static inline struct bytes trim_class(struct bytes v, bool (*is_in)(uint8_t c))
{
	while (v.n > 0 && is_in(v.p[0]))
		v = (struct bytes){ v.p + 1, v.n - 1 };
	while (v.n > 0 && is_in(v.p[v.n - 1]))
		v.n--;
	return v;
}

struct bytes text_trim(struct bytes v)
{
	return trim_class(v, text_is_blank);
}

struct bytes text_trim_space(struct bytes v)
{
	return trim_class(v, text_is_space);
}

struct bytes text_trim_json_space(struct bytes v)
{
	return trim_class(v, text_is_json_space);
}

bool text_is_word(struct bytes v, const char *marks, size_t max)
{
	for (size_t i = 0; i < v.n; i++)
		if (!text_is_alnum(v.p[i]) && (v.p[i] == '\0' || strchr(marks, v.p[i]) == NULL))
			return false;
	return v.n > 0 && v.n <= max;
}

bool text_is_token(struct bytes v, size_t max)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] <= ' ' || v.p[i] > '~')
			return false;
	return v.n > 0 && v.n <= max;
}

bool text_is_printable(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] < ' ' || v.p[i] == 0x7f)
			return false;
	return true;
}

bool text_eq_any_case(struct bytes a, struct bytes b)
{
	for (size_t i = 0; a.n == b.n && i < a.n; i++)
		if (a.p[i] != b.p[i] && !(text_is_letter(a.p[i]) && (a.p[i] ^ 32) == b.p[i]))
			return false;
	return a.n == b.n;
}

size_t text_count_digits(struct bytes v)
{
	size_t n = 0;

	while (n < v.n && text_is_digit(v.p[n]))
		n++;
	return n;
}

struct bytes text_cut(struct bytes v, size_t max)
{
	if (v.n <= max)
		return v;
	while (max > 0 && (v.p[max] & 0xc0) == 0x80)
		max--;
	return (struct bytes){ v.p, max };
}

size_t text_put_char(uint8_t *out, uint32_t c)
{
	if (c < 0x80) {
		out[0] = (uint8_t)c;
		return 1;
	}
	if (c < 0x800) {
		out[0] = (uint8_t)(0xc0 | c >> 6);
		out[1] = (uint8_t)(0x80 | (c & 0x3f));
		return 2;
	}
	if (c < 0x10000) {
		out[0] = (uint8_t)(0xe0 | c >> 12);
		out[1] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
		out[2] = (uint8_t)(0x80 | (c & 0x3f));
		return 3;
	}
	out[0] = (uint8_t)(0xf0 | c >> 18);
	out[1] = (uint8_t)(0x80 | (c >> 12 & 0x3f));
	out[2] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
	out[3] = (uint8_t)(0x80 | (c & 0x3f));
	return 4;
}

bool text_to_string(struct bytes v, char *out, size_t size)
{
	if (v.n == 0 || v.n >= size || memchr(v.p, '\0', v.n) != NULL)
		return false;
	memcpy(out, v.p, v.n);
	out[v.n] = '\0';
	return true;
}

void text_forget(struct buf *text)
{
	if (text->p != NULL)
		explicit_bzero(text->p, text->cap);
	buf_fini(text);
}

unsigned text_distance(const char *a, const char *b)
{
	size_t an = strlen(a), bn = strlen(b);
	unsigned d[TEXT_DISTANCE_MAX + 1][TEXT_DISTANCE_MAX + 1];

	if (an > TEXT_DISTANCE_MAX || bn > TEXT_DISTANCE_MAX)
		return TEXT_DISTANCE_MAX;
	for (size_t i = 0; i <= an; i++)
		for (size_t j = 0; j <= bn; j++) {
			unsigned best;

			if (i == 0 || j == 0) {
				d[i][j] = (unsigned)(i + j);
				continue;
			}
			best = d[i - 1][j - 1] + (a[i - 1] != b[j - 1]);
			if (d[i - 1][j] + 1 < best)
				best = d[i - 1][j] + 1;
			if (d[i][j - 1] + 1 < best)
				best = d[i][j - 1] + 1;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] &&
			    d[i - 2][j - 2] + 1 < best)
				best = d[i - 2][j - 2] + 1;
			d[i][j] = best;
		}
	return d[an][bn];
}
