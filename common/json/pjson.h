/*
 * pjson: plain JSON to items and back, for people and pipes.
 *
 *   string S, number N (verbatim, never through a double), true false BOOL, null NULL, array L, object M
 *
 * On output, sets become arrays and binary becomes base64 strings, so these lose their types; `ddb --typed` (djson.h)
 * is lossless.  Numbers are printed as canonical plain digits.
 */
#ifndef COMMON_JSON_PJSON_H
#define COMMON_JSON_PJSON_H

#include "item/item.h"
#include "item/item_build.h"
#include "json/json.h"

#define PJSON_MESSAGE_MAX 256
#define PJSON_WHERE "byte "

/*
 * Read the object (pjson_item) or value (pjson_value) that r->token starts into b, which is reset first.
 * False with a message for people: malformed JSON, a number out of range, nesting too deep, no object.  It begins with
 * PJSON_WHERE, the byte that json_read_where(r) says, and a colon.
 */
bool pjson_item(struct json_read *r, struct item_build *b, char message[PJSON_MESSAGE_MAX]);
bool pjson_value(struct json_read *r, struct item_build *b, char message[PJSON_MESSAGE_MAX]);

void pjson_write_item(struct json_write *w, struct bytes item);
void pjson_write_value(struct json_write *w, struct value v);
/* The item's member `from`, under the name `as`; nothing if it has none. */
void pjson_write_member(struct json_write *w, struct bytes item, const char *from, const char *as);

#endif
