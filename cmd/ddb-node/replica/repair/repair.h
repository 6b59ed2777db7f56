/*
 * repair: fills the holes that damage has left in the store of a replica.  Source: cmd/ddb-node/replica/repair/DESIGN.
 * Does not: find damage, or know files.
 */
#ifndef NODE_REPLICA_REPAIR_REPAIR_H
#define NODE_REPLICA_REPAIR_REPAIR_H

#include "proto/msg.h"

struct node;
struct group;
struct change_log_segment;

/* --- for service/ */
enum msg_damage repair_state(const struct group *g);
bool repair_is_hopeless(const struct group *g); /* its system rows are lost, and it knows of no leader */
size_t repair_count(const struct node *n);      /* replicas whose state is not MSG_DAMAGE_NONE */
/* A request has met damage in the store with this id.  True: no replica has these rows. */
bool repair_met(struct node *n, uint64_t store);
/* The store has damage of unknown extent, so no replica may count as complete. */
void repair_set_unexamined(struct node *n, bool yes);
void repair_on_ask(struct node *n, struct bytes body); /* within an attempt */

/* --- for replica/ */
/* g may have new holes, or other keys.  Answers to earlier questions no longer count. */
void repair_begin(struct node *n, struct group *g);
void repair_sources_changed(struct node *n, struct group *g); /* rows that count as lost are sought again */
void repair_run(struct node *n, struct group *g); /* if g->repair: before its next batch, and with each tick */
void repair_on_answer(struct node *n, struct bytes body);
void repair_installed(struct node *n, struct group *g); /* a snapshot has replaced all rows, and may have holes */
bool repair_is_stuck(const struct node *n, const struct group *g); /* no source supplies the rows of its holes now */
/*
 * May its holes still be filled?  Rows that count as lost may be, if a former member returns; the only replica has
 * none.  The group then keeps its log, and does not split: a child could use none of the older copies of its parent.
 */
bool repair_is_open(const struct group *g);
void repair_free(struct node *n, struct group *g);
/* True: g applies nothing, because a snapshot of any slot from submitted.slot on is to replace its rows. */
bool repair_awaits_snapshot(const struct node *n, const struct group *g);
bool repair_holds_entries(const struct node *n, const struct group *g); /* if g->repair: g applies nothing for now */
bool repair_holds_split(const struct node *n, const struct group *g);   /* g does not apply its last split for now */

/* A source has sent so many bytes of records for a hole in that segment. */
void repair_changes_received(struct node *n, struct group *g, struct change_log_segment *c, size_t bytes);
/* The entry after `submitted` needs an old image for its change record, and has met damage. */
void repair_changes_stalled(struct node *n, struct group *g);
/* True: another replica has said which record has this key.  row->n = 0: none has. */
bool repair_changes_borrowed(const struct group *g, struct bytes key, struct bytes *row);

/* The replica has lost its rows, and its log could continue rows as of that slot. */
bool repair_can_resume(void *node, uint64_t group, uint64_t applied);

#endif
