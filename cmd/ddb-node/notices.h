/*
 * notices: the files `notice`, `resume` and `diverged-N` in a node's directory, by which it and the operator speak of
 * its standing (replica/copies/standing.h).  See FILES in ddb-node(8).
 */
#ifndef NODE_NOTICES_H
#define NODE_NOTICES_H

#include "node.h"

struct notices {
	const char *dir; /* HOME/node-NAME */
	const char *name;
	const char *written; /* the text of `notice`; NULL: there is no such file */
	uint64_t look_at;
};

void notices_open(struct notices *s, const char *dir, const char *name, struct node *n); /* borrows dir and name */
void notices_tick(struct notices *s, struct node *n, uint64_t now);
/* Durably notes that the files of this incarnation have another history.  0, or -1 after logging why. */
int notices_note_diverged(const char *dir, uint32_t incarnation);

#endif
