#include "service/tx/tx_session.h"

#include "proto/msg_compat.h"
#include "service/mutation.h"
#include "store/system_row.h"

#define SLICE_ROWS 64u
#define ROW_VERSION 1u /* of the protocol, in which a row has its tx_attempt */

bool tx_session_get(struct node *n, struct group *g, uint64_t session, struct tx_session *out)
{
	struct system_key key = system_row_session(session);

	*out = (struct tx_session){ .last.attempt = 0 };
	return image_get(n, g, system_row_view(&key), OVERLAY_NEWEST, &out->row) &&
	       (!out->row.found ||
	        msg_get_tx_attempt(msg_compat_up(MSG_tx_attempt, out->row.item, ROW_VERSION, &out->room), &out->last,
	                           MSG_VERSION));
}

void tx_session_fini(struct tx_session *s)
{
	buf_fini(&s->row.row);
	buf_fini(&s->room);
}

void tx_session_put(struct mutation *c, uint64_t session, const struct msg_tx_attempt *last)
{
	struct system_key key = system_row_session(session);
	struct buf row = { 0 }, room = { 0 };

	msg_put_tx_attempt(&row, last, MSG_VERSION);
	mutation_row(c, system_row_view(&key), msg_compat_down(MSG_tx_attempt, buf_view(&row), ROW_VERSION, &room));
	buf_fini(&row);
	buf_fini(&room);
}

/*
 * Sessions are random numbers, so the keys of items may lie among theirs.  Such a key ends the slice, and the next one
 * begins behind all keys with its first bytes.  False: the pass has reached its end.
 */
static bool sweep_slice(struct mutation *c, struct tx_session_sweep *s)
{
	struct system_key from = system_row_session(s->from), last = system_row_session(UINT64_MAX);
	struct row_iter m;
	unsigned rows = 0;
	bool more = false;

	row_iter_open(&m, c->n, c->g, system_row_view(&from), BYTES_NONE, false, OVERLAY_NEWEST);
	while (!more && row_iter_next_or_tombstone(&m) && bytes_cmp(m.key, system_row_view(&last)) <= 0) {
		uint64_t session;

		if (system_row_kind(m.key, &session) != SYSTEM_ROW_SESSION) {
			more = m.key.n > from.n;
			s->from = more ? load_be64(m.key.p + 2) + 1 : s->from;
			continue;
		}
		s->from = session;
		more = rows++ == SLICE_ROWS;
		if (!more && !m.deleted && m.image.version <= s->slot)
			mutation_row(c, m.key, BYTES_NONE);
	}
	row_iter_close(&m);
	return more;
}

/* Rows whose deletes could not be proposed stay until the next pass. */
void tx_session_sweep(struct node *n, struct group *g)
{
	struct tx_session_sweep *s = &service_group(g)->sessions;
	struct attempt *a = &service_group(g)->sweeping_sessions;
	uint64_t slot, from = s->from;
	struct mutation c;
	bool more;

	if (s->at == 0)
		*s = (struct tx_session_sweep){ .at = turn_now(n) + TX_SESSION_KEEP_US, .slot = group_chosen(g) };
	if (turn_now(n) < s->at || !attempt_begin(n, a, ATTEMPT_BACKGROUND))
		return;
	mutation_begin(&c, n, g);
	more = sweep_slice(&c, s);
	if (attempt_end_slice(n, a, g)) {
		if (!more)
			s->at = 0;
		if (mutation_any(&c))
			mutation_propose(&c, 0, &slot);
	} else {
		s->from = from;
	}
	mutation_fini(&c);
}
