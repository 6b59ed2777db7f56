#include "calls/timeline_msg.h"

void timeline_msg_put(struct buf *out, const struct timeline_msg *m)
{
	buf_u64(out, m->version);
	buf_u64(out, m->epoch);
	buf_u64(out, m->now_ms);
	buf_lenbytes(out, m->state);
	buf_lenbytes(out, m->note);
	buf_lenbytes(out, m->trouble);
}

bool timeline_msg_get(struct bytes raw, struct timeline_msg *out)
{
	struct cur c = cur_of(raw);

	out->version = cur_u64(&c);
	out->epoch = cur_u64(&c);
	out->now_ms = cur_u64(&c);
	out->state = cur_lenbytes(&c);
	out->note = cur_lenbytes(&c);
	out->trouble = cur_lenbytes(&c);
	return !c.bad && cur_done(&c) && raw.n <= TIMELINE_MSG_BYTES_MAX && bytes_utf8(out->note) &&
	       bytes_utf8(out->trouble);
}
