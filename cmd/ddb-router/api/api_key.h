/* api_key: computes the storage key of an item, and has DynamoDB's messages for invalid keys. */
#ifndef ROUTER_API_API_KEY_H
#define ROUTER_API_API_KEY_H

#include "api/api_req.h"

/*
 * Put the key of an Item (exact false) or of a Key parameter (exact true) into q->key.  False after refusing.
 * api_key_message appends the message for a key_result, for callers that compute keys themselves.
 */
bool api_key(struct api_req *q, struct bytes item, bool exact);
void api_key_message(struct buf *out, const struct key_schema *s, enum key_result result, size_t part,
                     struct bytes item, bool exact);

#endif
