/*
 * resolve: proves that archived transactions are whole, and deletes or shortens their intents (manifest/coverage.h).
 * Source: cmd/ddb-archive/pitr/DESIGN, Clocks.  It asks the leaders only if there are intents, and has them append
 * nothing.  A leader that does not respond proves nothing, which is no error.  Functions return 0, or an exit code
 * after logging why.
 */
#ifndef ARCHIVE_PUSH_RESOLVE_H
#define ARCHIVE_PUSH_RESOLVE_H

#include "push/push.h"

struct resolve_table {
	uint64_t id;
	struct push *p; /* after push_begin; NULL: the table cannot be read now */
	uint64_t own;   /* private: its part of the transactions is archived up to this time */
};

struct resolve {
	struct resolve_table *table; /* borrowed */
	size_t tables;
	/* these are all followed tables.  Otherwise it is one, and the proof serves restores of it alone */
	bool across;

	/* private */
	uint64_t wanted;
	uint64_t *nonce; /* of the intents that were known before any leader was asked */
	size_t nonces;
};

/* The proof counts on what the pushes have staged, and includes the intents of that. */
int resolve_prove(struct archive *a, struct resolve *r);
int resolve_enter(struct archive *a, const struct resolve *r); /* for the edit that has entered those pushes */
void resolve_fini(struct resolve *r);

#endif
