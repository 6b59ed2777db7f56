#include "base/escape.h"

#include <string.h>

static size_t put_hex(char *out, char kind, size_t digits, uint8_t c)
{
	static const char hex[] = "0123456789abcdef";

	out[0] = '\\';
	out[1] = kind;
	memset(out + 2, '0', digits);
	out[digits] = hex[c >> 4];
	out[digits + 1] = hex[c & 15];
	return digits + 2;
}

size_t escape_next(struct bytes *text, char shown[ESCAPE_CHAR_MAX])
{
	static const char named[] = "\b\f\n\r\t", letter[] = "bfnrt";
	const uint8_t *p = text->p;
	size_t n = bytes_char(*text), used = n > 0 ? n : 1;
	const char *at = p[0] != 0 ? strchr(named, p[0]) : NULL;

	text->p += used;
	text->n -= used;
	if (n == 0)
		return put_hex(shown, 'x', 2, p[0]);
	if (at != NULL) {
		shown[0] = '\\';
		shown[1] = letter[at - named];
		return 2;
	}
	if (p[0] < 0x20 || p[0] == 0x7f)
		return put_hex(shown, 'u', 4, p[0]);
	if (p[0] == 0xc2 && p[1] < 0xa0) /* U+0080 to U+009F */
		return put_hex(shown, 'u', 4, p[1]);
	memcpy(shown, p, n);
	return n;
}

void escape_put(struct buf *out, struct bytes text, const char *keep)
{
	char shown[ESCAPE_CHAR_MAX];

	while (text.n > 0) {
		uint8_t c = text.p[0];
		size_t n = escape_next(&text, shown);

		if (c != 0 && c < 0x20 && strchr(keep, c) != NULL)
			buf_u8(out, c);
		else
			buf_put(out, shown, n);
	}
}
