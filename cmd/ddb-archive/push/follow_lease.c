#include "push/follow_lease.h"

#include "base/clock.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "run/job.h"

#define TERM_MS 15000 /* longer than the pause between two rounds */
#define ANSWER_MS 1000

/* The lease is the home's, so a process that follows a killed one need not wait. */
void follow_lease_init(struct follow_lease *l, const struct archive *a)
{
	l->host = a->dir == NULL && job_is_child() ? trouble_source_hash(a->home) | 1 : 0;
	l->held = l->host == 0;
	l->asked_ms = 0;
}

static void ask(struct follow_lease *l, struct archive *a, uint32_t term_ms)
{
	const struct msg_archive_lease lease = { bytes_fnv(a->repo_hash, bytes_str(a->id)), l->host, term_ms };
	const struct rpc_admin q = { .request = admin_archive_lease(&lease), .answer_ms = ANSWER_MS };
	enum result r;

	if (l->host == 0)
		return;
	l->asked_ms = clock_ms();
	r = rpc_admin_tell(a->link, &a->cluster, &q);
	if (r != RESULT_UNAVAILABLE && r != RESULT_NOT_READY) /* an earlier version refuses the verb: all archive */
		l->held = term_ms > 0 && r != RESULT_CONFLICT;
}

bool follow_lease_take(struct follow_lease *l, struct archive *a)
{
	ask(l, a, TERM_MS);
	return l->held;
}

void follow_lease_extend(struct follow_lease *l, struct archive *a)
{
	if (l->held && clock_ms() >= l->asked_ms + FOLLOW_LEASE_ASK_MS)
		ask(l, a, TERM_MS);
}

void follow_lease_release(struct follow_lease *l, struct archive *a)
{
	if (l->held)
		ask(l, a, 0);
}
