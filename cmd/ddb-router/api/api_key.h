/* api_key: computes the storage key of an item, and words the errors in keys. */
#ifndef ROUTER_API_API_KEY_H
#define ROUTER_API_API_KEY_H

#include "api/api_req.h"

/*
 * Key of an item (exact = false) or of a Key parameter (exact) into q->key.  False after refusing with the API's words.
 * api_key_message is the same for other places: the text that goes with a key_result, appended.
 */
bool api_key(struct api_req *q, struct bytes item, bool exact);
void api_key_message(struct buf *out, const struct key_schema *s, enum key_result result, size_t part,
                     struct bytes item, bool exact);

#endif
