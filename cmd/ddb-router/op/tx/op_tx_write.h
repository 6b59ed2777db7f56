/*
 * op_tx_write: what the files of TransactWriteItems share.  op_tx_write.c starts attempts and answers the client; an
 * attempt takes one phase (op_tx_one_phase.c) or two (op_tx_two_phases.c).
 */
#ifndef ROUTER_OP_TX_OP_TX_WRITE_H
#define ROUTER_OP_TX_OP_TX_WRITE_H

#include "op/tx/op_tx.h"

/* --- op_tx_write.c ------------------------------------------------------------------------------------------------ */

void op_tx_write_attempt(struct op_tx *tx); /* begin a new one */
void op_tx_write_restart(struct op_tx *tx); /* the same, after finding the tables again */
/* A test can stop the coordinator between two steps, as if it had died.  True: this has answered the client. */
bool op_tx_write_is_stopped(struct op_tx *tx, const char *fault);
void op_tx_write_ops(const struct op_tx_participant *s, struct buf *out); /* appends a list of op */
/* Take the items' results from a tx_prepared.  Returns the participant's result. */
enum result op_tx_write_results(struct op_tx_participant *s, enum result result, struct bytes body);
/* Go on after the ledger has not taken the attempt's row.  The attempt has changed nothing, and holds no locks. */
void op_tx_write_not_begun(struct op_tx *tx, unsigned fate);

/*
 * The answers.  OP_TX_DONE is then written to the ledger, unless too many such writes are under way, and `then` gets
 * its fate; it must call op_tx_free.  then = NULL: there is no such step.
 */
void op_tx_write_committed(struct op_tx *tx, void (*then)(struct op_tx *tx, unsigned fate));
/* An earlier request has executed the transaction, and this one is charged as a read. */
void op_tx_write_repeated(struct op_tx *tx, void (*then)(struct op_tx *tx, unsigned fate));
/* The attempt is certainly cancelled.  The client gets tx->failed, unless items have cancellation reasons. */
void op_tx_write_cancelled(struct op_tx *tx);
void op_tx_write_unknown(struct op_tx *tx);
void op_tx_write_in_progress(struct op_tx *tx);

/* --- op_tx_one_phase.c -------------------------------------------------------------------------------------------- */

bool op_tx_one_phase_begin(struct op_tx *tx);  /* false: this attempt needs two phases */
void op_tx_one_phase_repeat(struct op_tx *tx); /* after OP_TX_DEFERRED */

/* --- op_tx_two_phases.c ------------------------------------------------------------------------------------------- */

void op_tx_two_phases_begin(struct op_tx *tx);
void op_tx_two_phases_repeat(struct op_tx *tx); /* after OP_TX_REPEATED: do what is left */

#endif
