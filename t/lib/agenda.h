/* agenda: the events of a simulator, in order of time.  Those of one time keep the order in which they were put. */
#ifndef LIB_AGENDA_H
#define LIB_AGENDA_H

#include <stddef.h>
#include <stdint.h>

/* An event's place in the heap.  It is apart from the event, so that little moves when others come and go. */
struct agenda_due {
	uint64_t at, seq;
	uint32_t event;
};

struct agenda { /* zeroed but for event_bytes, it is empty */
	size_t event_bytes;
	struct agenda_due *heap; /* [0] is next */
	uint8_t *event;          /* theirs, and free ones */
	uint32_t *vacant;        /* places of the free ones: as many as cap - n */
	size_t n, cap;
	uint64_t seq;
};

void agenda_fini(struct agenda *a);
void agenda_put(struct agenda *a, uint64_t at, const void *event); /* copies event_bytes */
bool agenda_take(struct agenda *a, void *event);                   /* the next one.  False: there is none */

#endif
