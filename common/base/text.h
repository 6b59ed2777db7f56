/*
 * text: small text files that people edit, in the forms in which their editors save them.
 * Also classes of characters and words, and the edit distance of two words.  No function depends on the locale.
 * Does not: read a file, guess an encoding that has no byte order mark.
 */
#ifndef COMMON_BASE_TEXT_H
#define COMMON_BASE_TEXT_H

#include "base/bytes.h"

static inline bool text_is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

static inline bool text_is_letter(uint8_t c)
{
	return (c | 32) >= 'a' && (c | 32) <= 'z';
}

static inline bool text_is_alnum(uint8_t c)
{
	return text_is_letter(c) || text_is_digit(c);
}

static inline bool text_is_blank(uint8_t c)
{
	return c == ' ' || c == '\t';
}

static inline bool text_is_json_space(uint8_t c)
{
	return text_is_blank(c) || c == '\n' || c == '\r';
}

static inline bool text_is_space(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

/* Its value, or -1. */
static inline int text_hex_digit(uint8_t c)
{
	return text_is_digit(c) ? c - '0' : (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : -1;
}

bool text_is_word(struct bytes v, const char *marks, size_t max); /* 1 to max letters, digits and marks */
bool text_is_token(struct bytes v, size_t max);                   /* 1 to max visible ASCII characters */
bool text_is_printable(struct bytes v);                           /* it has no control character of ASCII */
bool text_eq_any_case(struct bytes a, struct bytes b);
size_t text_count_digits(struct bytes v);                    /* at its beginning */
struct bytes text_cut(struct bytes v, size_t max);           /* its first whole characters that fit into max bytes */
bool text_to_string(struct bytes v, char *out, size_t size); /* false: v is empty, has a NUL, or does not fit */

#define TEXT_CHAR_BYTES_MAX 4
size_t text_put_char(uint8_t *out, uint32_t c); /* writes a code point as UTF-8, and returns its length */

/*
 * Removes a byte order mark.  If it says UTF-16, as in what PowerShell writes, the text becomes UTF-8.  Text that is
 * not what its mark says stays as it is.  Memory that is given up is wiped, so the text may be a secret.
 */
void text_decode(struct buf *text);
/* Takes the first line from *rest, which is not empty, and returns it without its end: LF, CR LF or CR. */
struct bytes text_line(struct bytes *rest);
/* Takes what precedes the first separator from *rest, and the separator; or else all of it. */
struct bytes text_take_until(struct bytes *rest, char separator);
struct bytes text_trim(struct bytes v);            /* without spaces and tabs at its ends */
struct bytes text_trim_space(struct bytes v);      /* without any white space there */
struct bytes text_trim_json_space(struct bytes v); /* the same, but \v and \f stay */
void text_forget(struct buf *text);                /* wipes and frees */

#define TEXT_DISTANCE_MAX 32

/*
 * For "did you mean": the number of edits (insert, remove, replace, swap neighbours) from a to b.  TEXT_DISTANCE_MAX if
 * one of them is longer than that.
 */
unsigned text_distance(const char *a, const char *b);

#endif
