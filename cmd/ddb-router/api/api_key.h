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

/*
 * Keys of a table and of its indexes are scalars.  If the program has a path into one, such as key.b, append DynamoDB's
 * message to err and return false.  Do not call this for the condition of a write: DynamoDB accepts such paths there.
 */
bool api_key_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err);

#endif
