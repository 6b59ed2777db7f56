#include "core/exchange.h"

#include "core/replication.h"
#include "data/attr.h"

#define STEADY_MS 1000
#define CHANGING_MS 100 /* somebody waits for a replica to come or go */

static void check_agreement(struct exchange *x)
{
	x->source->agrees = x->indexes != 0 && x->members == x->replication->members;
	if (x->source->agrees)
		x->source->indexes = x->indexes;
}

/* --- in this region ----------------------------------------------------------------------------------------------- */

/* The new definition may end the link, and x with it. */
static void on_edited(void *arg, const struct msg_global_told *told)
{
	struct exchange *x = arg;
	struct replication *r = x->replication;

	if (told->result == RESULT_OK) {
		x->merged = x->merging;
		retry_clear(&x->retry);
	} else {
		retry_refused(&x->retry, sink_now(&r->sink), "cannot take over the settings of", x->source->region,
		              told);
	}
	replication_take_state(r, told);
}

/* why: for the event; empty if the member has left in the ordinary way.  is_loss: `ddb status` repeats it. */
static void give_up(struct exchange *x, struct bytes why, bool is_loss)
{
	struct msg_global_edit edit = { MSG_GLOBAL_LOST, x->source->region, x->source->joined, BYTES_NONE };
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	if (why.n > 0 && bytes_utf8(why))
		attr_put_s(&b, "Why", why);
	if (is_loss)
		attr_put_bool(&b, "Loss", true);
	item_build_close(&b);
	edit.body = item_build_view(&b);
	x->merging = 0;
	replication_edit(x->replication, &x->here, &edit);
	item_build_fini(&b);
}

/* --- the peer's answer -------------------------------------------------------------------------------------------- */

static bool take_state(struct exchange *x, const struct msg_global_state *m)
{
	struct global g;

	if (!item_check(m->definition) || !global_init(&g, m->definition) || g.id != x->replication->global.id ||
	    !bytes_eq(g.region, x->source->region) || !attr_u64(m->definition, "Version", UINT64_MAX, &x->merging))
		return false;
	x->members = global_digest(&g);
	x->stays = global_stays(&g);
	x->resync = g.resync;
	if (!global_is(&g) || !attr_u64(m->definition, "IndexVersion", UINT64_MAX, &x->indexes))
		x->indexes = 0;
	check_agreement(x);
	buf_set(&x->progress, m->progress);
	if (x->merging == x->merged && x->source->agrees)
		retry_clear(&x->retry);
	else
		replication_edit(x->replication, &x->here,
		                 &(struct msg_global_edit){ .action = MSG_GLOBAL_MERGE, .body = m->definition });
	return true;
}

/* A region that has lost its replica may be recovering it, so only an operator may give it up. */
static void miss_replica(struct exchange *x, enum global_state state)
{
	const struct replication *r = x->replication;

	if ((state == GLOBAL_DELETING || state == GLOBAL_DROPPED) && x->source->earlier_until != 0)
		give_up(x,
		        BYTES_LIT("its programs were from before format level 9, so writes that it took during its "
		                  "removal may be lost"),
		        true);
	else if (state > GLOBAL_ACTIVE || global_self(&r->global)->state > GLOBAL_ACTIVE)
		give_up(x, BYTES_NONE, false);
	else
		retry_fail(&x->retry, sink_now(&r->sink),
		           "region %.*s no longer has its replica of the table; if it was put back from an older copy, "
		           "run `ddb replica %.*s remove %.*s --lost`, and add the replica again",
		           BYTES_ARG(x->source->region), BYTES_ARG(r->name), BYTES_ARG(x->source->region));
}

/* We became ACTIVE when the peer knew us.  So a plain table that has never heard of us is a copy from before that. */
static bool has_forgotten_us(const struct exchange *x, struct bytes definition)
{
	const struct global_member *self = global_self(&x->replication->global), *said;
	struct global g;

	if (self->state != GLOBAL_ACTIVE || !item_check(definition) || !global_init(&g, definition) || g.n == 0 ||
	    global_is(&g))
		return false;
	said = global_member(&g, self->region);
	return global_self(&g)->state != GLOBAL_GONE && (said == NULL || said->joined < self->joined);
}

static bool is_for_good(enum result result)
{
	return result == RESULT_TABLE_EXISTS || result == RESULT_LIMIT || result == RESULT_NOT_SUPPORTED ||
	       result == RESULT_INVALID;
}

static void on_answer(void *arg, const struct msg_global_told *told)
{
	struct exchange *x = arg;
	struct replication *r = x->replication;
	enum global_state state = global_member(&r->global, x->source->region)->state;
	struct msg_global_state m;
	bool ok = told->result == RESULT_OK && admin_global_answer(told->body, &m);

	sink_wake(&r->sink);
	if (told->result == RESULT_NO_TABLE || (ok && (m.definition.n == 0 || has_forgotten_us(x, m.definition))))
		miss_replica(x, state);
	else if (state == GLOBAL_CREATING && is_for_good(told->result))
		give_up(x, told->text, false);
	else if (!ok || !take_state(x, &m))
		retry_refused(&x->retry, sink_now(&r->sink), "cannot exchange the table's settings with",
		              x->source->region, told);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void exchange_init(struct exchange *x, struct replication *r, struct source *source)
{
	*x = (struct exchange){
		.replication = r,
		.source = source,
		.there = { .done = on_answer, .arg = x },
		.here = { .done = on_edited, .arg = x },
	};
}

void exchange_fini(struct exchange *x)
{
	ask_cancel(&x->there);
	ask_cancel(&x->here);
	retry_clear(&x->retry);
	buf_fini(&x->progress);
}

void exchange_redefined(struct exchange *x)
{
	check_agreement(x);
	x->retry.at = 0;
}

void exchange_step(struct exchange *x)
{
	struct sink *sink = x->source->sink;
	struct msg_global_edit edit = { .action = MSG_GLOBAL_MERGE, .body = sink->table.definition };
	struct msg_region_request m = { .name = sink->table.name, .type = MSG_global_edit };
	struct buf body = { 0 };

	if (ask_is_open(&x->there) || ask_is_open(&x->here) || !sink_reached(sink, x->retry.at))
		return;
	x->retry.at = sink_next_beat(sink, replication_is_changing(x->replication) ? CHANGING_MS : STEADY_MS);
	msg_put_global_edit(&body, &edit, MSG_VERSION);
	m.body = buf_view(&body);
	peers_ask(sink->shared->peers, &x->there, x->source->region, &m, 0);
	buf_fini(&body);
}
