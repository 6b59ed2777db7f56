/* djson_repeat: formats the members of a string set or binary set for the message about duplicates. */
#ifndef COMMON_JSON_DJSON_REPEAT_H
#define COMMON_JSON_DJSON_REPEAT_H

#include "json/djson.h"

#define DJSON_REPEAT_BYTES_MAX (DJSON_MESSAGE_MAX - 128) /* leaves room for the words around the list */

/*
 * Append the members, without brackets.  "..." stands for those that do not fit DJSON_REPEAT_BYTES_MAX.
 *   set  a JSON array of strings; for a binary set they are valid base64
 * DJSON_OLDER lists them as sent.  DJSON_CURRENT quotes them, and sorts those before the first repeat by their bytes.
 */
void djson_repeat_list(struct buf *out, struct bytes set, bool binary, enum djson_words words);

#endif
