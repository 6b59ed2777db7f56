/*
 * json_member: picks values out of a JSON text.  Each call reads the text again, as far as it must, so what follows the
 * value may be malformed.
 */
#ifndef COMMON_JSON_JSON_MEMBER_H
#define COMMON_JSON_JSON_MEMBER_H

#include "json/json.h"

/* The verbatim text of a member's value; empty if object is not one, or has no member of that name. */
struct bytes json_member_find(struct bytes object, struct bytes name);
bool json_member(struct bytes object, const char *name, struct bytes *raw); /* the same; null counts as missing */

char *json_member_decode(struct bytes raw);                    /* a JSON string, to be freed; NULL if raw is not one */
char *json_member_text(struct bytes object, const char *name); /* both steps */
bool json_member_is(struct bytes object, const char *name, const char *text); /* is the member that string? */

#endif
