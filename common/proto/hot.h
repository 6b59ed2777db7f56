/* hot: explains to users why a hot partition is not split. */
#ifndef COMMON_PROTO_HOT_H
#define COMMON_PROTO_HOT_H

#include "proto/msg.h"

#define HOT_REMARKABLE_HEAT (MSG_PRESSURE_FULL / 5 * 2) /* users are told why such a partition is not split */

/*
 * Append why a split would not help: "one item has 83 % of its load".  Appends nothing if it would help, or if that is
 * unknown.
 */
void hot_why(const struct msg_hot_group *m, struct buf *out);

#endif
