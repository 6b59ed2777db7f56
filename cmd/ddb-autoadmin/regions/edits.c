#include "regions/edits.h"

#include <stdlib.h>

#include "control/await.h"
#include "control/level.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "global/rules.h"
#include "regions/links.h"
#include "regions/progress.h"
#include "regions/relays.h"
#include "tables/deletion.h"
#include "tables/tables.h"
#include "tables/tables_create.h"
#include "tables/tables_delete.h"
#include "tables/tables_index.h"
#include "tables/tables_make.h"
#include "tables/tables_update.h"

/* A request that waits for its turn in the queue of changes.  It is decided when that has come. */
struct edit {
	uint64_t conn, rid;
	struct bytes name, body;  /* owned */
	struct msg_global_edit m; /* points into body */
	bool is_delete_table;     /* then m is unused */
	uint64_t id;              /* of the table that is meant; 0: whichever has the name */
	char *by;
	struct rules_verdict verdict;
	/* for the three effects */
	struct tables_new creating;
	struct tables_updating updating;
	struct tables_deleting deleting;
};

static void free_edit(struct edit *e)
{
	free(e->by);
	rules_fini(&e->verdict);
	tables_make_fini(&e->creating);
	tables_update_fini(&e->updating);
	tables_delete_fini(&e->deleting);
	free((void *)e->name.p);
	free((void *)e->body.p);
	free(e);
}

static struct rules_case case_of(const struct autoadmin *a, struct bytes name)
{
	const struct cluster *cluster = a->options.cluster;
	struct rules_case c = { name, state_table(a, name), bytes_str(cluster->region), a->env.wall_us(a->env.ctx), 0 };
	uint8_t unique[16];

	/* The cluster's id is random, and it gives out no version twice. */
	store_u64(unique, a->changes->counters.version);
	store_u64(unique + 8, c.wall_us);
	c.new_id = bytes_fnv(bytes_fnv(BYTES_FNV, (struct bytes){ cluster->id, 16 }), (struct bytes){ unique, 16 });
	c.new_id = bytes_fnv(bytes_fnv(c.new_id, c.region), name) | 1;
	return c;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

static void put_state(const struct autoadmin *a, const struct autoadmin_table *t, struct buf *out)
{
	struct msg_global_state m = { 0 };

	if (t != NULL)
		m = (struct msg_global_state){ t->t.definition, progress_of(a, t->t.id) };
	msg_put_global_state(out, &m, MSG_VERSION);
}

static void answer_state(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes name)
{
	struct buf body = { 0 };

	put_state(a, state_table(a, name), &body);
	reply_ok(a, conn, rid, buf_view(&body));
	buf_fini(&body);
}

/* Clients look at the table next, through any router.  Relays do not. */
static void answer_edit(struct autoadmin *a, const struct edit *e)
{
	struct autoadmin_table *t = state_table(a, e->name);
	bool of_client = e->m.action >= MSG_GLOBAL_ADD && e->m.action <= MSG_GLOBAL_LOST;
	struct buf body = { 0 };

	if (e->is_delete_table) {
		tables_describe(a, t, TABLE_DELETING, &a->build);
		buf_bytes(&body, item_build_view(&a->build));
	} else {
		put_state(a, t, &body);
	}
	if (t != NULL && (e->is_delete_table || of_client))
		await_table(a, e->conn, e->rid, buf_view(&body), t);
	else
		reply_ok(a, e->conn, e->rid, buf_view(&body));
	buf_fini(&body);
}

/* --- events ------------------------------------------------------------------------------------------------------- */

static bool has_failed(const struct global_member *was, const struct global_member *now)
{
	return was != NULL && was->state == GLOBAL_CREATING && now->state == GLOBAL_GONE;
}

static const char *news_of(const struct global_member *was, const struct global_member *now)
{
	switch (now->state) {
	case GLOBAL_CREATING:
		return "was added, and is being filled";
	case GLOBAL_ACTIVE:
		return "is active";
	case GLOBAL_DETACHING:
		return "is being disassociated";
	case GLOBAL_DELETING:
	case GLOBAL_DROPPED:
		return "is being deleted";
	default:
		return has_failed(was, now) ? "has failed" : "was removed";
	}
}

/* Why a replica has failed, if the request does not say. */
static struct bytes cause_of(const struct edit *e, const struct global_member *m)
{
	if (e->m.action == MSG_GLOBAL_LOST)
		return BYTES_LIT("it or its source was given up as lost");
	if (e->m.action != MSG_GLOBAL_MERGE)
		return BYTES_LIT("it was removed before it was filled");
	if (m == global_self(&e->verdict.global))
		return BYTES_LIT("the other regions have removed it, or their table is no longer global");
	return BYTES_LIT("another region has given it up; see `ddb events` there");
}

/* The body of a LOST has Loss if the member may have left with writes that no peer has. */
static void record_member(struct autoadmin *a, const struct edit *e, const struct global_member *m, const char *news,
                          struct bytes reason)
{
	bool is_loss = e->m.action == MSG_GLOBAL_LOST && bytes_eq(m->region, e->m.region) &&
	               attr_is(e->m.body, "Loss", ITEM_TRUE);
	char *text = mem_fmt("table %.*s: the replica in %.*s %s%s%.*s", BYTES_ARG(e->name), BYTES_ARG(m->region), news,
	                     reason.n > 0 ? ": " : "", BYTES_ARG(reason));

	events_add(a, &(struct event){ .kind = "region",
	                               .table = e->name,
	                               .region = m->region,
	                               .before = text,
	                               .lost = is_loss ? "items" : NULL });
	free(text);
}

static void record_put_back(struct autoadmin *a, const struct edit *e, const struct global *old)
{
	const struct global *g = &e->verdict.global;
	const struct event rest_is_old = {
		.kind = "region",
		.of = EVENTS_OF_TABLES,
		.table = e->name,
		.before = "this region runs from an older copy, and fetches the items of ",
		.behind = "; plain tables, keys, policies, streams and restores lack what came after the copy, so "
			  "repeat revocations; see ddb-regions(7)",
		.lost = "items",
	};

	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		const struct global_member *was = global_member(old, m->region);

		if (was == NULL || m->put_back <= was->put_back || global_is_put_back(was))
			continue;
		events_say(a, "region", NULL, "table %.*s: region %.*s was put back from an older copy",
		           BYTES_ARG(e->name), BYTES_ARG(m->region));
		if (m == global_self(g))
			events_add(a, &rest_is_old);
	}
}

/* old: the members before the edit; NULL: the table was not global. */
static void record_events(struct autoadmin *a, const struct edit *e, const struct global *old)
{
	const struct global *g = &e->verdict.global;
	struct bytes why = e->m.action == MSG_GLOBAL_LOST ? links_text(attr_string(e->m.body, "Why")) : BYTES_NONE;

	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		const struct global_member *was = old != NULL ? global_member(old, m->region) : NULL;
		struct bytes reason = why.n > 0 && bytes_eq(m->region, e->m.region) ? why : BYTES_LIT("");

		if (was != NULL ? was->joined == m->joined && was->state == m->state
		                : m->state == GLOBAL_GONE || (old == NULL && m->state != GLOBAL_CREATING))
			continue;
		if (reason.n == 0 && has_failed(was, m))
			reason = cause_of(e, m);
		record_member(a, e, m, news_of(was, m), reason);
	}
	if (old != NULL)
		record_put_back(a, e, old);
	if (e->verdict.misfits.n > 0)
		events_say(
			a, "region", NULL,
			"table %.*s: indexes that were created in several regions at once do not fit together, so the "
			"newer ones are deleted: %.*s",
			BYTES_ARG(e->name), BYTES_ARG(e->verdict.misfits));
	if (!global_is(g) && old != NULL && global_is_closed(old) && e->verdict.effect == RULES_UPDATE &&
	    e->m.action != MSG_GLOBAL_LEFT && e->m.action != MSG_GLOBAL_RETIRE)
		events_say(a, "region", NULL,
		           "table %.*s: this replica is not deleted, because it may be the last copy of its items",
		           BYTES_ARG(e->name));
	if (!global_is(g) && e->verdict.effect == RULES_UPDATE)
		events_say(a, "region", NULL, "table %.*s: it is a plain table from now on, and keeps its items",
		           BYTES_ARG(e->name));
}

/* --- the change --------------------------------------------------------------------------------------------------- */

static enum result check_level(struct autoadmin *a, enum msg_global_action action, struct rules_verdict *v)
{
	bool vectors = v->effect == RULES_CREATE && tables_index_any_vector(item_build_view(&v->item));
	unsigned level = vectors ? FORMAT_LEVEL_VECTOR_INDEXES : FORMAT_LEVEL_GLOBAL_TABLES;
	bool reaches = level_reach(a) >= level;

	if (action == MSG_GLOBAL_CHECK ? reaches : level_may(a, level))
		return RESULT_OK;
	if (reaches) {
		buf_fmt(&v->why, "Region %s is raising its format level for global tables. Try again in a moment",
		        a->options.cluster->region);
		return RESULT_UNAVAILABLE;
	}
	buf_fmt(&v->why,
	        "%s need format level %u, and region %s is at level %u. Upgrade all of its hosts, and then "
	        "run `ddb upgrade finish` there",
	        vectors ? "Vector indexes" : "Global tables", level, a->options.cluster->region, a->level->current);
	return action == MSG_GLOBAL_ADD ? RESULT_INVALID : RESULT_NOT_SUPPORTED;
}

static enum result write_effect(struct autoadmin *a, struct edit *e, const struct autoadmin_table *t,
                                struct catalogue_write *w)
{
	struct rules_verdict *v = &e->verdict;
	char *hold;

	if (v->effect == RULES_CREATE) {
		e->creating.splits = offer_splits(&v->offer);
		return tables_create_build(a, w, item_build_view(&v->item), &e->creating, &v->why);
	}
	if (!global_is(&v->global))
		progress_delete(a, w, t->t.id);
	if (v->effect == RULES_UPDATE)
		return tables_update_build(a, w, t, item_build_view(&v->item), &e->updating, &v->why);
	if (e->m.action == MSG_GLOBAL_RETIRE)
		state_table(a, e->name)->deletion.retired = deletion_id(t);
	hold = deletion_hold_on(a, t);
	if (hold != NULL) {
		buf_str(&v->why, hold);
		free(hold);
		return RESULT_IN_USE;
	}
	tables_delete_build(a, w, t, &e->deleting);
	return RESULT_OK;
}

/* CHECK builds the write that would create the table.  Like any that is refused, it is then taken back. */
static bool build_edit(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct edit *e = arg;
	struct rules_verdict *v = &e->verdict;
	const struct rules_case c = case_of(a, e->name);
	enum result r = RESULT_NOT_READY; /* for DeleteTable, if the table has become plain meanwhile: ask again */

	if (e->id != 0 && c.t != NULL && c.t->t.id != e->id)
		r = RESULT_NO_TABLE;
	else if (!e->is_delete_table)
		r = rules_edit(&c, &e->m, v);
	else if (c.t != NULL && c.t->global != NULL)
		r = rules_delete(&c, v);
	if (r == RESULT_OK && (v->effect == RULES_CREATE || e->m.action == MSG_GLOBAL_ADD))
		r = check_level(a, e->m.action, v);
	if (r == RESULT_OK && v->effect != RULES_NOTHING)
		r = write_effect(a, e, c.t, w);
	if (r == RESULT_OK && v->effect != RULES_NOTHING && e->m.action != MSG_GLOBAL_CHECK)
		return true;
	if (r == RESULT_OK)
		answer_edit(a, e);
	else
		reply_refusal(a, e->conn, e->rid, r, &v->why);
	free_edit(e);
	return false;
}

static void on_edited(struct autoadmin *a, void *arg, enum result r)
{
	struct edit *e = arg;
	struct rules_verdict *v = &e->verdict;
	struct autoadmin_table *t = state_table(a, e->name);

	if (r != RESULT_OK) {
		reply_result(a, e->conn, e->rid, r, NULL);
		free_edit(e);
		return;
	}
	if (v->effect == RULES_CREATE) {
		t = tables_create_done(a, e->name, &e->creating, e->by);
		v->global = *t->global;
		record_events(a, e, NULL);
	} else {
		record_events(a, e, t->global); /* first, because the verdict points into the old definition */
		if (!global_is(&v->global))
			progress_forget(a, t->t.id);
		if (v->effect == RULES_UPDATE) {
			events_changed(a, &t->t, &e->updating.new, e->by);
			tables_update_done(a, t, &e->updating);
			if (t->global != NULL && global_put_back(t->global) != NULL)
				links_report_resync(a);
		} else {
			tables_delete_done(a, t, &e->deleting, 0, 0, e->by);
		}
	}
	answer_edit(a, e);
	free_edit(e);
}

static void queue_edit(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       bool is_delete_table)
{
	struct edit *e = mem_new(sizeof *e);
	struct change job = { .build = build_edit, .done = on_edited, .arg = e };

	*e = (struct edit){ .conn = conn, .rid = rid, .name = bytes_copy(m->name), .body = bytes_copy(m->body) };
	e->id = m->table;
	e->by = events_by(m);
	e->is_delete_table = is_delete_table;
	if (!is_delete_table)
		msg_get_global_edit(e->body, &e->m, MSG_VERSION);
	job.about = e->name;
	job.places = state_table(a, e->name) == NULL;
	if (!changes_queue(a, &job))
		on_edited(a, e, RESULT_OVERLOADED);
}

void edits_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                   const struct msg_global_edit *edit)
{
	const struct rules_case c = case_of(a, m->name);
	struct rules_verdict v;
	enum result r;

	if (edit->body.n > TABLE_DEFINITION_MAX || (edit->body.n > 0 && !item_check(edit->body))) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	/* The cursors of a former relay are outdated, and look like those of a copy. */
	if ((edit->action == MSG_GLOBAL_RESYNC || edit->action == MSG_GLOBAL_SYNCED) &&
	    attr_number(edit->body, "Epoch") != a->relays->epoch) {
		reply_result(a, conn, rid, RESULT_FENCED, "another relay has the lease");
		return;
	}
	if (edit->action == MSG_GLOBAL_RETIRE && a->level->current < FORMAT_LEVEL_DELETING) {
		reply_result(a, conn, rid, RESULT_NOT_SUPPORTED, "the format level is too low");
		return;
	}
	/* What changes nothing need not wait for the catalogue. */
	r = rules_edit(&c, edit, &v);
	if (v.overflows)
		state_table(a, m->name)->overflow_at = a->now;
	if (r == RESULT_OK && edit->action == MSG_GLOBAL_CHECK)
		r = check_level(a, edit->action, &v);
	if (r != RESULT_OK) {
		reply_refusal(a, conn, rid, r, &v.why);
	} else if (v.effect == RULES_NOTHING) {
		answer_state(a, conn, rid, m->name);
	} else {
		if (edit->action == MSG_GLOBAL_ADD || edit->action == MSG_GLOBAL_MERGE)
			level_may(a, FORMAT_LEVEL_GLOBAL_TABLES); /* if the level has to rise, that is written first */
		if (edit->action == MSG_GLOBAL_MERGE)
			tables_index_prepare(a, edit->body);
		queue_edit(a, conn, rid, m, false);
	}
	rules_fini(&v);
}

void edits_delete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct autoadmin_table *t = state_table(a, m->name);

	if (t != NULL && t->global != NULL && m->body.n == 0)
		queue_edit(a, conn, rid, m, true);
	else
		tables_delete_request(a, conn, rid, m);
}
