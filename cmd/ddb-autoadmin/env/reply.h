/* reply: answers to clients.  conn 0 stands for a change that autoadmin began itself: nothing is sent. */
#ifndef AUTOADMIN_REPLY_H
#define AUTOADMIN_REPLY_H

#include "env/autoadmin.h"
#include "proto/result.h"

/* Answer MSG_admin.  text: for people, or NULL.  more: the client should ask again for the rest. */
void reply_admin(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text, struct bytes body,
                 bool more);
void reply_result(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r,
                  const char *text); /* without a body */
void reply_refusal(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r,
                   struct buf *why); /* ends why with a 0 */
void reply_ok(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body);

/* Answer MSG_join. */
void reply_join(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text,
                uint32_t incarnation);

#endif
