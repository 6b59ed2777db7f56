/*
 * text: small text files that people edit, in the forms in which their editors save them.
 * Also the edit distance of two words.
 * Does not: read a file, guess an encoding that has no byte order mark.
 */
#ifndef COMMON_BASE_TEXT_H
#define COMMON_BASE_TEXT_H

#include "base/bytes.h"

/*
 * Removes a byte order mark.  If it says UTF-16, as in what PowerShell writes, the text becomes UTF-8.  Text that is
 * not what its mark says stays as it is.  Memory that is given up is wiped, so the text may be a secret.
 */
void text_decode(struct buf *text);
/* Takes the first line from *rest, which is not empty, and returns it without its end: LF, CR LF or CR. */
struct bytes text_line(struct bytes *rest);
/* Takes what precedes the first separator from *rest, and the separator; or else all of it. */
struct bytes text_take_until(struct bytes *rest, char separator);
struct bytes text_trim(struct bytes v); /* without spaces and tabs at its ends */
void text_forget(struct buf *text);     /* wipes and frees */

#define TEXT_DISTANCE_MAX 32

/*
 * For "did you mean": the number of edits (insert, remove, replace, swap neighbours) from a to b.  TEXT_DISTANCE_MAX if
 * one of them is longer than that.
 */
unsigned text_distance(const char *a, const char *b);

#endif
