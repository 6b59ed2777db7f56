/* hot: what people are told of a partition that uses nearly all that it may, and is not split. */
#ifndef COMMON_PROTO_HOT_H
#define COMMON_PROTO_HOT_H

#include "proto/msg.h"

/* Append why a split would not help: "one item has 83 % of its load".  Nothing if it would, or if nobody knows. */
void hot_why(const struct msg_hot_group *m, struct buf *out);

#endif
