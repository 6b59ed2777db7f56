#include "control/archive_lease.h"

#include "env/reply.h"

#define TERM_MS_MAX 60000

void archive_lease_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_archive_lease *q)
{
	struct archive_lease *l = a->archive_lease;

	(void)m;
	if (q->term_ms > TERM_MS_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	} else if (q->archive == l->archive && q->host != l->host && a->now < l->until) {
		reply_result(a, conn, rid, RESULT_CONFLICT, NULL);
	} else {
		*l = (struct archive_lease){ q->archive, q->host, a->now + q->term_ms };
		reply_ok(a, conn, rid, BYTES_NONE);
	}
}
