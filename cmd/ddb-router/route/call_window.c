#include "route/call_window.h"

#include <stdlib.h>

#include "base/mem.h"

/* The window of a former incarnation stays: each costs some hundred bytes, and calls may still point to it. */
struct call_window *call_window_of(struct router *r, uint32_t incarnation)
{
	struct call_window *w;

	HASH_FIND_BYHASHVALUE(hh, r->windows, &incarnation, sizeof incarnation, incarnation, w);
	if (w == NULL) {
		w = mem_new(sizeof *w);
		w->incarnation = incarnation;
		fair_window_init(&w->writes, CALL_WINDOW_BYTES, CALL_WINDOW_STUCK_US);
		HASH_ADD_BYHASHVALUE(hh, r->windows, incarnation, sizeof incarnation, incarnation, w);
	}
	return w;
}

void call_window_free_all(struct router *r)
{
	struct call_window *w = r->windows, *next;

	HASH_CLEAR(hh, r->windows);
	for (; w != NULL; w = next) {
		next = w->hh.next;
		fair_window_fini(&w->writes);
		free(w);
	}
}
