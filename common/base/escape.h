/*
 * escape: makes text from outside safe for a terminal.
 * Control characters (U+0000 to U+001F, U+007F to U+009F) move the cursor, hide text, or make the terminal answer in
 * the user's place.  They become what JSON writes for them: \n, \t, \u001b; so JSON stays JSON and means the same.
 * A byte that is no part of UTF-8 becomes \xff.
 * Does not: know what is a terminal (out.h does).
 */
#ifndef COMMON_BASE_ESCAPE_H
#define COMMON_BASE_ESCAPE_H

#include "base/bytes.h"

#define ESCAPE_CHAR_MAX 6

/*
 * Remove the first character from *text, which is not empty, and write its escaped form to shown.  Returns the length
 * of that form.
 */
size_t escape_next(struct bytes *text, char shown[ESCAPE_CHAR_MAX]);

/* Append text, escaped except for the characters in keep, such as "\n\t". */
void escape_put(struct buf *out, struct bytes text, const char *keep);

#endif
