/*
 * Marks the ledger's rows of answered transactions as done.  No client waits for that, so the marks are gathered, and
 * those of one partition share a write.  A lone client's next request then does not queue behind a sync.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "op/tx/op_tx.h"
#include "proto/entry.h"
#include "route/call.h"
#include "route/pause.h"

#define GATHER_MS 20

struct marks { /* of one write */
	size_t n;
	struct op_tx *tx[ENTRY_OPS_MAX];
};

static struct bytes row_key(const struct op_tx *tx)
{
	return buf_view(&tx->ledger.key);
}

static bool has_all_rows(void *arg, const struct route_part *p)
{
	const struct marks *m = arg;

	return bytes_within(row_key(m->tx[m->n - 1]), p->low, p->high);
}

static void encode_marks(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct marks *m = arg;

	op_tx_ledger_encode(m->tx, m->n, t, p, out);
}

/* One row that has changed refuses the whole write.  So after any failure each mark is repeated by itself. */
static void on_marks_written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct marks *m = arg;

	for (size_t i = 0; i < m->n; i++)
		if (result == RESULT_OK || m->n == 1)
			op_tx_ledger_answered(m->tx[i], result, t, body);
		else
			op_tx_ledger_answered(m->tx[i], RESULT_UNKNOWN, t, BYTES_NONE);
	free(m);
}

/* Sends the marks of the first partition; tx is sorted by key.  Returns how many these are. */
static size_t send_marks(struct op_tx **tx, size_t n)
{
	const struct route_part *p = route_part(tx[0]->ledger.route, row_key(tx[0]));
	struct marks *m = mem_new(sizeof *m);
	uint64_t deadline_ms;
	size_t taken = 0;

	do {
		deadline_ms = op_tx_ledger_attempt(tx[taken]);
		m->tx[m->n++] = tx[taken++];
	} while (taken < n && taken < ENTRY_OPS_MAX && p != NULL && bytes_within(row_key(tx[taken]), p->low, p->high));
	call_start(tx[0]->r, tx[0]->ledger.route,
	           &(struct call_request){ .kind = CALL_WRITE,
	                                   .type = MSG_write,
	                                   .key = row_key(tx[0]),
	                                   .deadline_ms = deadline_ms,
	                                   .encode = encode_marks,
	                                   .whole = taken > 1 ? has_all_rows : NULL,
	                                   .done = on_marks_written,
	                                   .arg = m });
	return taken;
}

static int by_row_key(const void *a, const void *b)
{
	return bytes_cmp(row_key(*(struct op_tx *const *)a), row_key(*(struct op_tx *const *)b));
}

static void on_gathered(void *router)
{
	struct router *r = router;
	struct op_tx **tx = r->tx_gathered;
	size_t n = r->tx_gathered_n;

	r->tx_gathered = NULL;
	r->tx_gathered_n = 0;
	qsort(tx, n, sizeof *tx, by_row_key);
	for (size_t i = 0; i < n;)
		i += send_marks(tx + i, n - i);
	free(tx);
}

void op_tx_done_add(struct op_tx *tx)
{
	struct router *r = tx->r;

	if (r->tx_gathered_n == 0)
		pause_for(r->loop, GATHER_MS, on_gathered, r);
	MEM_PUSH(r->tx_gathered, r->tx_gathered_n, tx);
}
