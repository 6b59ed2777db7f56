/* limit_list: the limits in an answer of ddb-gac, sorted for lookups. */
#ifndef COMMON_PROTO_LIMIT_LIST_H
#define COMMON_PROTO_LIMIT_LIST_H

#include "proto/msg.h"

struct limit_list {          /* zeroed is empty */
	struct msg_limit *v; /* the caller frees it; the names point into the answer */
	size_t n;
};

struct limit_list limit_list_of(struct bytes limits);
/* NULL: ddb-gac has forgotten it, because nobody uses it.  index 0: the table's own. */
const struct msg_limit *limit_list_find(const struct limit_list *l, uint64_t table, uint32_t index, bool write);

#endif
