/*
 * reply: responses to clients.  conn 0 stands for a change that autoadmin began itself: nothing is sent.
 *
 * The response to a command waits until the command's events are in the catalogue.  Handlers need not know that, and
 * may record an event before or after they respond.  dispatch announces each request that may change something
 * (reply_expect), and its response is then kept until the end of the turn (reply_flush).  If any event was recorded
 * between the request's arrival and that moment, the response is kept until all those events are written.  For example,
 * DeleteTable responds after two writes: that of the change, and that of the event "deleted: table music".
 *
 * The change itself has succeeded by then, so a catalogue that has just lost its quorum must not withhold the response.
 * Nothing waits for an event that is older than REPLY_EVENTS_MS.
 */
#ifndef AUTOADMIN_REPLY_H
#define AUTOADMIN_REPLY_H

#include <sys/queue.h>

#include "env/autoadmin.h"
#include "proto/result.h"

#define REPLY_EVENTS_MS 2000
#define REPLY_BYTES_MAX ((18u << 20) - 1024) /* of a body: what fits into a frame */
#define REPLY_CLIENTS_MAX 16384              /* NET_CONNS_MAX: no more processes can be connected */

struct replies {
	TAILQ_HEAD(, reply_request) requests; /* in the order of their arrival */
	/* The module events keeps these up to date. */
	uint64_t recorded;    /* the number of events so far */
	uint64_t recorded_at; /* the time of the last one */
	uint64_t written;     /* so many of the first ones no longer wait for the catalogue */
};

void reply_init(struct autoadmin *a);
void reply_expect(struct autoadmin *a, uint64_t conn, uint64_t rid); /* exactly one reply_admin must follow */
/* Call resume with a copy of `saved` when all events that are recorded by the end of this turn are written. */
void reply_after_events(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes saved,
                        void (*resume)(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes saved));
/* End of a turn: send the responses that may leave.  True: a client waits for events, so they should be written now. */
bool reply_flush(struct autoadmin *a);
/* No more events will be written: send all responses that wait for them. */
void reply_stop_waiting(struct autoadmin *a);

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
