/* Only the active autoadmin answers.  If a standby autoadmin refuses, or none is reachable, the request is retried. */
#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "route/pause.h"

#define RETRY_MS 25
#define ARCHIVE_MS 2000 /* time that ddb-archive may need to restart */

struct admin {
	struct api_req *q;
	struct net_peer *peer;
	uint64_t by_ms;         /* deadline for retries */
	const char *missing;    /* error text if the peer never answers; NULL: the default text */
	enum result unanswered; /* result if the peer never answers */
	const char *verb;
	struct bytes name, body; /* owned */
	uint32_t limit;
	void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m);
};

static void send_request(void *admin);

static void finish(struct admin *x, enum result result, const struct msg_admin_done *m)
{
	struct msg_admin_done none = { .result = (uint16_t)result };

	if (result == x->unanswered && x->missing != NULL)
		none.text = bytes_str(x->missing);
	x->done(x->q, result, m != NULL ? m : &none);
	free((void *)x->name.p);
	free((void *)x->body.p);
	free(x);
}

static void retry_or_give_up(struct admin *x)
{
	if (clock_ms() + RETRY_MS >= x->by_ms)
		finish(x, x->unanswered, NULL);
	else
		pause_for(x->q->r->loop, RETRY_MS, send_request, x);
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct admin *x = arg;
	struct msg_admin_done m;

	if (outcome == NET_LOST) {
		finish(x, RESULT_UNKNOWN, NULL);
	} else if (outcome == NET_UNSENT) {
		retry_or_give_up(x);
	} else if (type != MSG_admin_done || !msg_get_admin_done(body, &m, MSG_VERSION)) {
		finish(x, RESULT_INTERNAL, NULL);
	} else if (m.result == RESULT_NOT_READY) {
		net_elsewhere(x->peer); /* another autoadmin may be the active one */
		retry_or_give_up(x);
	} else {
		finish(x, m.result < RESULT_COUNT ? (enum result)m.result : RESULT_INTERNAL, &m);
	}
}

static void send_request(void *admin)
{
	struct admin *x = admin;
	struct buf *b = net_request(x->peer, MSG_admin, x->q->deadline_ms, on_answer, x);

	if (b == NULL) {
		retry_or_give_up(x);
		return;
	}
	msg_put_admin(b, &(struct msg_admin){ bytes_str(x->verb), x->name, x->body, x->limit }, MSG_VERSION);
	net_requested(x->peer);
}

static struct admin *admin_new(struct api_req *q, const char *verb, struct bytes name, struct bytes body,
                               uint32_t limit,
                               void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct admin *x = mem_new(sizeof *x);

	x->q = q;
	x->peer = q->r->autoadmin;
	x->by_ms = q->deadline_ms;
	x->unanswered = RESULT_UNAVAILABLE;
	x->verb = verb;
	x->name = bytes_copy(name);
	x->body = bytes_copy(body);
	x->limit = limit;
	x->done = done;
	return x;
}

void api_admin(struct api_req *q, const char *verb, struct bytes name, struct bytes body, uint32_t limit,
               void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	send_request(admin_new(q, verb, name, body, limit, done));
}

void api_archive(struct api_req *q, const char *verb, struct bytes name, struct bytes body, uint32_t limit,
                 void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct admin *x = admin_new(q, verb, name, body, limit, done);
	uint64_t by_ms = clock_ms() + ARCHIVE_MS;

	x->peer = q->r->archive;
	x->by_ms = by_ms < q->deadline_ms ? by_ms : q->deadline_ms;
	x->missing = "Backups, restores, exports and imports are unavailable, because ddb-archive does not answer. "
		     "Its log, log/archive.log in the home, says why";
	if (q->r->no_archive) {
		x->by_ms = 0;
		x->unanswered = RESULT_NO_BACKUPS;
		x->missing = "This cluster has no archive for backups, restores, exports and imports. On several hosts "
			     "it needs a bucket: add the line "
			     "\"archive s3://BUCKET\" to the cluster file of each host, and start ddb again; see "
			     "ddb-cluster(7)";
	}
	send_request(x);
}

uint64_t api_admin_u64(struct bytes item, const char *name)
{
	uint64_t v;

	return item.n > 0 && attr_u64(item, name, UINT64_MAX, &v) ? v : 0;
}

struct bytes api_admin_string(struct bytes item, const char *name)
{
	struct bytes v;

	return item.n > 0 && attr_s(item, name, &v) ? v : BYTES_NONE;
}

bool api_archive_ok(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	bool given = result == RESULT_OK && item_check(m->body);

	if (!given)
		api_fail(q, result == RESULT_OK ? RESULT_INTERNAL : result, m->text);
	return given;
}
