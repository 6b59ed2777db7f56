#include <stdlib.h>

#include "api/api_admin.h"
#include "base/clock.h"
#include "base/mem.h"
#include "op/stream/op_stream.h"

struct finding {
	struct op_stream_arn arn;
	op_stream_found *done;
	bool deleted; /* no existing table has the stream, so look for a deleted one */
};

void op_stream_deleted(struct api_req *q, const struct op_stream_arn *arn,
                       void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	api_admin(q, admin_stream(arn->table, &(struct msg_stream_ask){ arn->label_ms }), done);
}

/*
 * An autoadmin of an earlier version keeps no streams of deleted tables.  The verb changes nothing, so a lost answer is
 * not an unknown outcome.
 */
enum result op_stream_deleted_result(enum result result)
{
	return result == RESULT_UNKNOWN_VERB ? RESULT_NO_TABLE : result == RESULT_UNKNOWN ? RESULT_UNAVAILABLE : result;
}

static void finish(struct api_req *q, enum result result, const struct route_whole *t, const struct op_stream *s)
{
	op_stream_found *done = ((struct finding *)q->own)->done;

	free(q->own);
	q->own = NULL;
	q->own_free = NULL;
	done(q, result, t, s);
}

static void on_whole_table(void *arg, enum result result, const struct route_whole *t);

static void on_deleted_table_found(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK)
		route_whole(q->r, m->body, q->deadline_ms, on_whole_table, q);
	else
		finish(q, op_stream_deleted_result(result), NULL, NULL);
}

static void on_whole_table(void *arg, enum result result, const struct route_whole *t)
{
	struct api_req *q = arg;
	struct finding *x = q->own;
	struct op_stream s = { 0 };

	if (result == RESULT_OK && !op_stream_find(t->definition, x->arn.label_ms, clock_wall_us() / 1000, &s))
		result = RESULT_NO_TABLE;
	if (result != RESULT_NO_TABLE || x->deleted) {
		finish(q, result, t, &s);
		return;
	}
	x->deleted = true;
	op_stream_deleted(q, &x->arn, on_deleted_table_found);
}

void op_stream_table(struct api_req *q, const struct op_stream_arn *arn, op_stream_found *done)
{
	struct namespace_name room;

	q->own = mem_copy(&(struct finding){ .arn = *arn, .done = done }, sizeof(struct finding));
	q->own_free = free;
	route_whole(q->r, namespace_qualify(&room, q->ns, arn->table), q->deadline_ms, on_whole_table, q);
}
