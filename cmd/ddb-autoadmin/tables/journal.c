#include "tables/journal.h"

#include "catalogue/lease.h"
#include "env/reply.h"

void journal_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	(void)m;
	a->journal->changes++;
	reply_result(a, conn, rid, RESULT_OK, NULL);
}

/* An agent that finds another serial number, and no names that explain it, reads all records. */
void journal_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct msg_journal told = { a->lease->epoch, a->lease->epoch << 32 | a->journal->changes, BYTES_NONE };
	struct buf body = { 0 };

	(void)m;
	msg_put_journal(&body, &told, MSG_VERSION);
	reply_ok(a, conn, rid, buf_view(&body));
	buf_fini(&body);
}
