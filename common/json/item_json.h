/*
 * item_json: writes items and values as JSON, in either of two forms.
 *   typed  DynamoDB's own: {"S":"x"}, with numbers as strings
 *   plain  strings, numbers, true, null.  Sets become arrays and binary becomes base64, so these lose their types
 * Does not: read JSON (djson.h and pjson.h do).
 */
#ifndef COMMON_JSON_ITEM_JSON_H
#define COMMON_JSON_ITEM_JSON_H

#include "item/item.h"
#include "json/json.h"

void item_json_item(struct json_write *w, struct bytes item, bool typed);
void item_json_value(struct json_write *w, struct value v, bool typed);

#endif
