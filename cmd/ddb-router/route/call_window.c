#include "route/call_window.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

struct call_window {
	struct fair_window window;
	struct congestion congestion;
	uint32_t incarnation;
	UT_hash_handle hh;
};

/* The window of a former incarnation stays: each costs some hundred bytes, and calls may still point to it. */
static struct call_window *windows_of(struct router *r, uint32_t incarnation)
{
	struct call_window *w;

	HASH_FIND_BYHASHVALUE(hh, r->windows, &incarnation, sizeof incarnation, incarnation, w);
	if (w == NULL) {
		w = mem_new(sizeof *w);
		w->incarnation = incarnation;
		fair_window_init(&w->window, CALL_WINDOW_BYTES, CALL_WINDOW_STUCK_US);
		HASH_ADD_BYHASHVALUE(hh, r->windows, incarnation, sizeof incarnation, incarnation, w);
	}
	return w;
}

struct fair_window *call_window_of(struct router *r, uint32_t incarnation)
{
	return &windows_of(r, incarnation)->window;
}

struct congestion *call_window_congestion(struct router *r, uint32_t incarnation)
{
	return &windows_of(r, incarnation)->congestion;
}

void call_window_free_all(struct router *r)
{
	struct call_window *w = r->windows, *next;

	HASH_CLEAR(hh, r->windows);
	for (; w != NULL; w = next) {
		next = w->hh.next;
		fair_window_fini(&w->window);
		free(w);
	}
}
