#include "control/timeline_row.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "env/reply.h"
#include "events/troubles.h"

struct replacement {
	uint64_t conn, rid, expected;
	struct buf raw;
};

void timeline_row_clear(struct autoadmin *a)
{
	buf_fini(&a->timeline_row->raw);
	*a->timeline_row = (struct timeline_row){ .is.version = 0 };
}

static bool keep(struct autoadmin *a, struct bytes raw)
{
	buf_set(&a->timeline_row->raw, raw);
	if (timeline_msg_get(buf_view(&a->timeline_row->raw), &a->timeline_row->is))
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
	struct timeline_msg m = a->timeline_row->is;
	struct buf body = { 0 };

	m.epoch = a->lease->epoch;
	m.now_ms = a->now;
	timeline_msg_put(&body, &m);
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

static void replace(struct autoadmin *a, uint64_t conn, uint64_t rid, struct timeline_msg wanted)
{
	struct replacement *q = mem_new(sizeof *q);

	*q = (struct replacement){ .conn = conn, .rid = rid, .expected = wanted.version++ };
	timeline_msg_put(&q->raw, &wanted);
	if (!changes_queue(a, &(struct change){ .build = build_replacement, .done = on_replaced, .arg = q }))
		on_replaced(a, q, RESULT_OVERLOADED);
}

void timeline_row_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct timeline_msg wanted;

	if (m->body.n == 0)
		answer(a, conn, rid, RESULT_OK);
	else if (timeline_msg_get(m->body, &wanted))
		replace(a, conn, rid, wanted);
	else
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
}
