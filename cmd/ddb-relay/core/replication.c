#include "core/replication.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"

#define SAVE_MS 1000
/* Progress is one row.  For a larger one autoadmin would refuse the whole request, with the saves of other tables. */
#define SAVE_BYTES_MAX (ITEM_BYTES_MAX / 16 * 15)
#define UNSAVABLE "the relay cannot save its progress, because the peers have too many partitions; remove a replica"

/* --- peers -------------------------------------------------------------------------------------------------------- */

static struct replication_peer *add_peer(struct replication *r, const struct msg_relay_link *saved)
{
	struct replication_peer *p = mem_new(sizeof *p);

	link_init(&p->link, &r->sink, saved);
	exchange_init(&p->exchange, r, &p->link.source);
	orphans_init(&p->orphans, &p->link.source);
	LIST_INSERT_HEAD(&r->peers, p, next);
	return p;
}

static void free_peer(struct replication_peer *p)
{
	LIST_REMOVE(p, next);
	exchange_fini(&p->exchange);
	orphans_fini(&p->orphans);
	link_fini(&p->link);
	free(p);
}

static bool has_peer(const struct replication *r, struct bytes region)
{
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		if (bytes_eq(p->link.source.region, region))
			return true;
	return false;
}

static void load_peers(struct replication *r, struct bytes progress)
{
	struct replication_peer *last = NULL;
	struct msg_relay_progress m;
	struct msg_relay_link link;
	struct bytes raw;

	buf_bytes(&r->saved, progress);
	if (!msg_get_relay_progress(progress, &m, MSG_VERSION))
		return;
	while (msg_list_next(&m.links, &raw)) {
		if (!msg_get_relay_link(raw, &link, MSG_VERSION))
			continue;
		if (!has_peer(r, link.region))
			last = add_peer(r, &link);
		else if (last != NULL && bytes_eq(link.region, last->link.source.region))
			cursors_load_witnesses(&last->link.cursors, link.from);
	}
}

static bool is_member(const struct replication *r, const struct source *s)
{
	const struct global_member *m = global_member(&r->global, s->region);

	return global_is(&r->global) && m != NULL && m->joined == s->joined && global_is_peer(&r->global, m);
}

/* Close the links of former members.  False: there are none.  *need: what they have not brought. */
static bool close_links(struct replication *r, struct fill_need *need)
{
	bool any = false;

	for (struct replication_peer *p = LIST_FIRST(&r->peers), *next; p != NULL; p = next) {
		next = LIST_NEXT(p, next);
		if (is_member(r, &p->link.source))
			continue;
		log_info("table %.*s: no longer replicating from region %.*s", BYTES_ARG(r->name),
		         BYTES_ARG(p->link.source.region));
		*need = any ? fill_need_both(*need, link_need(&p->link)) : link_need(&p->link);
		any = true;
		free_peer(p);
	}
	return any;
}

/* We have no link for m.  But a later member becomes ACTIVE only after the earlier ones have saved one. */
static bool has_forgotten(const struct replication *r, const struct global_member *m)
{
	const struct global_member *self = global_self(&r->global);

	return m->state == GLOBAL_ACTIVE && self->state == GLOBAL_ACTIVE && m->joined > self->joined;
}

static void open_links(struct replication *r)
{
	for (const struct global_member *m = r->global.member; m < r->global.member + r->global.n; m++) {
		struct replication_peer *p;

		if (!global_is_peer(&r->global, m) || has_peer(r, m->region))
			continue;
		log_info("table %.*s: replicating from region %.*s", BYTES_ARG(r->name), BYTES_ARG(m->region));
		p = add_peer(r, &(struct msg_relay_link){ .region = m->region, .joined = m->joined });
		if (global_self(&r->global)->state == GLOBAL_CREATING)
			fill_begin(&p->link.fill, (struct fill_need){ .origin = 0, .since = 0 }, BYTES_NONE);
		else if (has_forgotten(r, m))
			p->link.cursors.gap = CURSORS_OUTDATED;
	}
}

/* What a former member has not brought us, another peer may have got. */
static void follow_members(struct replication *r)
{
	struct fill_need need;
	bool closed = close_links(r, &need);

	if (global_is(&r->global))
		open_links(r);
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (closed)
			fill_begin(&p->link.fill, need, BYTES_NONE);
		exchange_redefined(&p->exchange);
	}
}

/* --- the definition ----------------------------------------------------------------------------------------------- */

/* Links and IndexVersion change together, so no write of a former member goes out under the new version. */
static void adopt(struct replication *r, const struct table *t)
{
	table_fini(&r->sink.table);
	r->sink.table = *t;
	attr_u64(t->definition, "IndexVersion", UINT64_MAX, &r->sink.indexes);
	global_init(&r->global, t->definition);
	r->members = global_digest(&r->global);
	r->sink.joined = global_is(&r->global) ? global_self(&r->global)->joined : 0;
	follow_members(r);
}

bool replication_take_state(struct replication *r, const struct msg_global_told *told)
{
	struct msg_global_state m;
	struct table t;

	sink_wake(&r->sink);
	if (told->result != RESULT_OK || !admin_global_answer(told->body, &m))
		return false;
	if (!table_init(&t, m.definition)) /* the table is gone, and the next list will not have it */
		return true;
	if (t.id != r->id || t.version <= r->sink.table.version) {
		table_fini(&t);
		return true;
	}
	if (r->sink.table.version == 0)
		load_peers(r, m.progress);
	adopt(r, &t);
	return true;
}

void replication_edit(struct replication *r, struct ask *a, const struct msg_global_edit *edit)
{
	struct msg_region_request m = { .name = r->name, .type = MSG_global_edit };
	struct buf body = { 0 };

	msg_put_global_edit(&body, edit, MSG_VERSION);
	m.body = buf_view(&body);
	local_ask(r->sink.shared->local, a, &m);
	buf_fini(&body);
}

static void on_described(void *arg, const struct msg_global_told *told)
{
	struct replication *r = arg;

	if (replication_take_state(r, told) && r->sink.table.version >= r->wanted)
		retry_clear(&r->retry);
	else
		retry_fail(&r->retry, sink_now(&r->sink), "autoadmin does not describe the table");
}

void replication_want(struct replication *r, uint64_t version)
{
	r->wanted = version;
	if (version > r->sink.table.version)
		sink_wake(&r->sink);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

struct replication *replication_new(struct sink_shared *shared, uint64_t id, struct bytes name)
{
	struct replication *r = mem_new(sizeof *r);

	r->id = id;
	r->name = bytes_copy(name);
	r->describe = (struct ask){ .done = on_described, .arg = r };
	r->sink = (struct sink){ .shared = shared, .due = UINT64_MAX };
	membership_init(&r->membership, r);
	resync_init(&r->resync, r);
	return r;
}

void replication_free(struct replication *r)
{
	while (!LIST_EMPTY(&r->peers))
		free_peer(LIST_FIRST(&r->peers));
	membership_fini(&r->membership);
	resync_fini(&r->resync);
	ask_cancel(&r->describe);
	retry_clear(&r->retry);
	table_fini(&r->sink.table);
	buf_fini(&r->saved);
	buf_fini(&r->saving);
	free((void *)r->name.p);
	free(r);
}

void replication_step(struct replication *r)
{
	bool may_fill;

	r->sink.due = UINT64_MAX;
	if (r->wanted > r->sink.table.version && !ask_is_open(&r->describe) && sink_reached(&r->sink, r->retry.at))
		replication_edit(r, &r->describe, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE });
	if (!global_is(&r->global))
		return;
	may_fill = membership_may_fill(&r->membership);
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		exchange_step(&p->exchange);
		link_step(&p->link, may_fill);
	}
	resync_step(&r->resync);
	membership_step(&r->membership);
}

bool replication_is_changing(const struct replication *r)
{
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		if (retry_trouble(&p->exchange.retry, sink_now(&r->sink)) != NULL)
			return false;
	for (size_t i = 0; i < r->global.n; i++)
		if (r->global.member[i].state != GLOBAL_ACTIVE && r->global.member[i].state != GLOBAL_GONE)
			return true;
	return false;
}

/* --- for autoadmin ------------------------------------------------------------------------------------------------ */

bool replication_save(struct replication *r, struct buf *list, bool at_once)
{
	struct buf links = { 0 };

	buf_clear(&r->saving);
	if (!global_is(&r->global) || (!at_once && sink_now(&r->sink) < r->save_at))
		return false;
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		link_save(&p->link, &links);
	msg_put_relay_progress(&r->saving, &(struct msg_relay_progress){ r->id, r->members, buf_view(&links) },
	                       MSG_VERSION);
	buf_fini(&links);
	r->unsavable = r->saving.n > SAVE_BYTES_MAX;
	if (r->unsavable || bytes_eq(buf_view(&r->saving), buf_view(&r->saved))) {
		buf_clear(&r->saving);
		return false;
	}
	r->save_at = sink_now(&r->sink) + SAVE_MS;
	buf_lenbytes(list, buf_view(&r->saving));
	return true;
}

void replication_saved(struct replication *r, bool durable)
{
	if (r->saving.n > 0 && durable) {
		buf_set(&r->saved, buf_view(&r->saving));
		sink_wake(&r->sink);
	}
	buf_clear(&r->saving);
}

static void log_change(const struct replication *r, struct replication_peer *p, const struct msg_relay_report *m)
{
	bool failing = m->state == MSG_LINK_FAILING;

	if (failing && !p->failing)
		log_warn("table %.*s: %.*s", BYTES_ARG(r->name), BYTES_ARG(m->text));
	else if (!failing && p->failing)
		log_info("table %.*s: the link from region %.*s works again", BYTES_ARG(r->name), BYTES_ARG(m->region));
	p->failing = failing;
}

void replication_report(struct replication *r, struct buf *list)
{
	uint64_t now = sink_now(&r->sink);

	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		const char *trouble = retry_trouble(&p->exchange.retry, now);
		struct msg_relay_report m;
		bool is_known = link_report(&p->link, &m);

		if (trouble != NULL && p->exchange.retry.silent)
			m.hint = MSG_LINK_SILENT;
		if (trouble == NULL && m.state != MSG_LINK_FAILING)
			trouble = resync_trouble(&r->resync);
		if (trouble == NULL && m.state != MSG_LINK_FAILING)
			trouble = membership_trouble(&r->membership);
		if (trouble == NULL && r->unsavable)
			trouble = UNSAVABLE;
		if (trouble != NULL) {
			m.state = MSG_LINK_FAILING;
			m.text = bytes_str(trouble);
		}
		if (!is_known && m.state != MSG_LINK_FAILING)
			continue;
		log_change(r, p, &m);
		MSG_LIST_PUT(list, relay_report, &m, MSG_VERSION);
	}
}
