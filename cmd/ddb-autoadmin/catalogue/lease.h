/*
 * lease: elects the active autoadmin.  The lease is a row of the catalogue with holder, epoch and end.  Whoever
 * acquires it raises the epoch, and every write checks the epoch in the same log entry, so a former holder changes
 * nothing.
 * A process with the holder's number (core_options.owner) has replaced the holder, and need not wait.
 *
 * Wall clocks decide nothing.  Every renewal changes the row, and the others take over when they have seen the same row
 * for the length of a lease on their monotonic clocks.  The row has a wall time only because earlier versions go by it.
 */
#ifndef AUTOADMIN_LEASE_H
#define AUTOADMIN_LEASE_H

#include "catalogue/catalogue.h"

struct lease {
	void (*acquired)(struct autoadmin *a); /* the catalogue is to be read now */
	void (*lost)(struct autoadmin *a);     /* what was read from it is to be forgotten */
	uint64_t epoch, until_ms;
	bool held;          /* as far as we know; it may have run out */
	bool loaded;        /* the catalogue was read in this epoch ... */
	uint64_t loaded_at; /* ... at this time */
	bool asking;
	uint64_t asked_at, next_at; /* the last and the next attempt to acquire or renew it */
	struct other_lease {
		uint64_t epoch, until_ms;
		uint64_t over_at; /* by our clock, unless the row changes */
	} other;                  /* another autoadmin's, as last seen */
};

void lease_tick(struct autoadmin *a);
bool lease_active(const struct autoadmin *a);                  /* held, loaded, and not run out by our clock */
bool lease_is_held(const struct autoadmin *a, uint64_t epoch); /* still in this epoch */
void lease_lost(
	struct autoadmin *a); /* give it up: another autoadmin may have it, or our copy of the catalogue is in doubt */
void lease_doubt(struct autoadmin *a); /* renew it now, to learn whether it is still ours */

/* A write that is carried out only in our epoch.  Otherwise the lease is lost, and done gets RESULT_FENCED. */
void lease_begin_write(struct autoadmin *a, struct catalogue_write *w);
void lease_commit(struct autoadmin *a, struct catalogue_write *w, void (*done)(void *arg, enum result r), void *arg);

#endif
