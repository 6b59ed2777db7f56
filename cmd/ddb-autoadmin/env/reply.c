#include "env/reply.h"

static void send_reply(struct autoadmin *a, uint64_t conn, uint64_t rid, unsigned type, struct buf *message)
{
	if (conn != 0 && !a->stopping)
		a->env.reply(a->env.ctx, conn, rid, type, buf_view(message));
	buf_fini(message);
}

void reply_admin(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text, struct bytes body,
                 bool more)
{
	const struct msg_admin_done m = { (uint16_t)r, text != NULL ? bytes_str(text) : BYTES_NONE, more, body };
	struct buf b = { 0 };

	msg_put_admin_done(&b, &m, MSG_VERSION);
	send_reply(a, conn, rid, MSG_admin_done, &b);
}

void reply_result(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text)
{
	reply_admin(a, conn, rid, r, text, BYTES_NONE, false);
}

void reply_refusal(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, struct buf *why)
{
	buf_u8(why, '\0');
	reply_result(a, conn, rid, r, (const char *)why->p);
}

void reply_ok(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	reply_admin(a, conn, rid, RESULT_OK, NULL, body, false);
}

void reply_join(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text, uint32_t incarnation)
{
	struct buf b = { 0 };

	msg_put_joined(&b, &(struct msg_joined){ (uint16_t)r, bytes_str(text), incarnation }, MSG_VERSION);
	send_reply(a, conn, rid, MSG_joined, &b);
}
