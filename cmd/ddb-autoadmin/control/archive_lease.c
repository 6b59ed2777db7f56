#include "control/archive_lease.h"

#include "env/reply.h"

#define TERM_MS_MAX 60000

void archive_lease_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct archive_lease *l = a->archive_lease;
	struct cur c = cur_of(m->body);
	uint64_t archive = cur_u64(&c), host = cur_u64(&c), term_ms = cur_u32(&c);

	if (c.bad || !cur_done(&c) || term_ms > TERM_MS_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	} else if (archive == l->archive && host != l->host && a->now < l->until) {
		reply_result(a, conn, rid, RESULT_CONFLICT, NULL);
	} else {
		*l = (struct archive_lease){ archive, host, a->now + term_ms };
		reply_ok(a, conn, rid, BYTES_NONE);
	}
}
