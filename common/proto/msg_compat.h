/*
 * msg_compat: translates messages for peers that speak an earlier version of the protocol.
 * net calls it for each frame of such a connection.  So every sender and every handler deals only with MSG_VERSION, and
 * no other module knows how earlier versions put facts into texts.
 * Does not: stand in for a message that the peer lacks.  Its sender looks at net_peer_version.
 */
#ifndef COMMON_PROTO_MSG_COMPAT_H
#define COMMON_PROTO_MSG_COMPAT_H

#include "data/catalogue_rows.h"
#include "proto/msg.h"

#define MSG_COMPAT_REGIONS 9u /* the version of messages between regions, which agree on none */

/*
 * Translate body up from `version` to MSG_VERSION, or down from MSG_VERSION to `version`.  The result lies in room,
 * which must be empty.  It is body itself if the versions encode this type alike, or if body is malformed.
 */
struct bytes msg_compat_up(unsigned type, struct bytes body, unsigned version, struct buf *room);
struct bytes msg_compat_down(unsigned type, struct bytes body, unsigned version, struct buf *room);

/* Is this the error of ddb 0.1.1945 for a reset that speaks of the seed?  That version loads none after a reset. */
bool msg_compat_reset_lacks_seed(const char *message);

/* Is this line of JSON an event about that replica, from a version that gave table and region only in the text? */
bool msg_compat_is_replica_event(struct bytes event, const char *table, const char *region);
/* What the row of an event lacks below format level 10, from its line of JSON. */
enum catalogue_trouble msg_compat_event_trouble(struct bytes event);
struct bytes msg_compat_event_version(struct bytes event); /* a view, or empty */

#endif
