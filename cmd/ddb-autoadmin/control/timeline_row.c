#include "control/timeline_row.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "env/reply.h"
#include "events/troubles.h"

#define ROW_BYTES_MAX 16384

struct replacement {
	uint64_t conn, rid, expected;
	struct buf raw;
};

void timeline_row_clear(struct autoadmin *a)
{
	buf_fini(&a->timeline_row->raw);
	*a->timeline_row = (struct timeline_row){ .is.version = 0 };
}

static bool is_valid_row(struct bytes raw, const struct msg_timeline *row)
{
	return raw.n <= ROW_BYTES_MAX && bytes_utf8(row->note) && bytes_utf8(row->trouble);
}

static bool keep(struct autoadmin *a, struct bytes raw)
{
	buf_set(&a->timeline_row->raw, raw);
	if (msg_get_timeline(buf_view(&a->timeline_row->raw), &a->timeline_row->is, MSG_VERSION) &&
	    is_valid_row(raw, &a->timeline_row->is))
		return true;
	timeline_row_clear(a);
	return false;
}

bool timeline_row_load(struct autoadmin *a, struct bytes row)
{
	return keep(a, attr_body(row, "record", ITEM_B));
}

void timeline_row_tick(struct autoadmin *a)
{
	if (lease_active(a))
		troubles_set(a, TROUBLES_ARCHIVE, BYTES_LIT("its owner"), a->timeline_row->is.trouble);
}

static void answer(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r)
{
	struct msg_timeline m = a->timeline_row->is;
	struct buf body = { 0 };

	m.epoch = a->lease->epoch;
	m.now_ms = a->now;
	msg_put_timeline(&body, &m, MSG_VERSION);
	reply_admin(a, conn, rid, r, NULL, buf_view(&body), false);
	buf_fini(&body);
}

static void on_replaced(struct autoadmin *a, void *arg, enum result r)
{
	struct replacement *q = arg;

	if (r == RESULT_OK) {
		keep(a, buf_view(&q->raw));
		timeline_row_tick(a);
	}
	/* The version makes it safe to repeat a request whose outcome is unknown. */
	answer(a, q->conn, q->rid, r == RESULT_OK || r == RESULT_CONDITION_FAILED ? r : RESULT_UNAVAILABLE);
	buf_fini(&q->raw);
	free(q);
}

static bool build_replacement(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct replacement *q = arg;
	struct item_build *b;

	if (q->expected != a->timeline_row->is.version) {
		on_replaced(a, q, RESULT_CONDITION_FAILED);
		return false;
	}
	b = catalogue_row(a, "timeline", BYTES_LIT("cluster"));
	item_build_name(b, BYTES_LIT("record")), item_build_b(b, buf_view(&q->raw));
	catalogue_put(a, w, NULL);
	return true;
}

static void replace(struct autoadmin *a, uint64_t conn, uint64_t rid, struct msg_timeline wanted)
{
	struct replacement *q = mem_new(sizeof *q);

	*q = (struct replacement){ .conn = conn, .rid = rid, .expected = wanted.version++ };
	msg_put_timeline(&q->raw, &wanted, MSG_VERSION);
	if (!changes_queue(a, &(struct change){ .build = build_replacement, .done = on_replaced, .arg = q }))
		on_replaced(a, q, RESULT_OVERLOADED);
}

void timeline_row_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                          const struct msg_timeline *wanted)
{
	if (m->body.n == 0)
		answer(a, conn, rid, RESULT_OK);
	else if (is_valid_row(m->body, wanted))
		replace(a, conn, rid, *wanted);
	else
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
}
