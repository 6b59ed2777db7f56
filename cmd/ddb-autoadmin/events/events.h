/*
 * events: the cluster's history for ddb-events(1), as rows of the catalogue.  They form a ring: event number n is in
 * row n modulo EVENTS_MAX.
 *
 * New events are written at the end of the turn if a client waits for them: the one whose command has caused them, or
 * one that reads the events (env/reply.h).  Otherwise they are collected for half a second.  That merges the events of
 * a node's many partitions, which would else push all older events out of the ring.
 */
#ifndef AUTOADMIN_EVENTS_H
#define AUTOADMIN_EVENTS_H

#include "data/catalogue_rows.h"
#include "data/table.h"
#include "env/autoadmin.h"
#include "events/difference.h"

#define EVENTS_MAX CATALOGUE_EVENTS_MAX

enum events_of { EVENTS_OF_NOTHING, EVENTS_OF_PARTITIONS, EVENTS_OF_TABLES };

/* Events that differ only in the table or partition are merged.  The names stand between `before` and `behind`. */
struct event {
	const char *kind; /* a literal, as ddb-events(1) lists them */
	const char *node; /* or NULL */
	enum events_of of;
	struct bytes table;
	struct bytes region; /* not empty: the event is about the replica of `table` there */
	uint64_t partition;
	const char *before, *behind; /* behind may be NULL */
	const char *by;              /* from events_by, or NULL */
	const char *lost;            /* a literal: "records" or "items", if the event reports their loss; else NULL */
	const char *version;         /* that the node runs from now on, or NULL */
	enum catalogue_trouble trouble;
};

void events_open(struct autoadmin *a);
void events_free(struct autoadmin *a);
void events_tick(struct autoadmin *a, unsigned format_level);
bool events_flush(struct autoadmin *a, unsigned format_level); /* write at once; true while some are not written */

/* Who has asked for a change, as text that the caller frees; NULL if the request does not say. */
char *events_by(const struct msg_admin *m);
char *events_restored_by(struct bytes definition); /* the same for a table that a restore or an import fills */
/* Record who changes a table, unless by is NULL, and what they change in its definition. */
void events_changed(struct autoadmin *a, const struct table *old, const struct table *new, const char *by);
/* Record how the two versions of a record differ, if they do. */
void events_difference(struct autoadmin *a, struct bytes subject, enum difference_of of, struct bytes old,
                       struct bytes new);

/* Nothing is recorded while another autoadmin is active, or for a hidden table. */
void events_add(struct autoadmin *a, const struct event *e);
void events_say(struct autoadmin *a, const char *kind, const char *node, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

bool events_load(struct autoadmin *a, struct bytes row);
/*
 * All rows are read: call recall with each, oldest first, and record that this autoadmin is active.  A recalled event
 * has kind, node, version and trouble, and its whole text in `before`.
 */
void events_loaded(struct autoadmin *a, void (*recall)(struct autoadmin *a, const struct event *e));
void events_clear(struct autoadmin *a); /* forget what was read; events that are yet to be written stay */

/*
 * Append lines of JSON for the events after number `after`, or the newest `most` of them (0: all).  True: more follow.
 */
bool events_print(const struct autoadmin *a, uint64_t after, uint64_t most, struct buf *lines);
size_t events_losses(const struct autoadmin *a, const char **newest); /* within a day; sets *newest to a line, if any */

void events_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                    const struct msg_events_ask *q);
void events_record_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
