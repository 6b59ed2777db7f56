#include "regions/relays.h"

#include <stdlib.h>

#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "data/attr.h"
#include "env/reply.h"
#include "regions/links.h"
#include "regions/progress.h"

#define NOBODY 0                   /* the stored holder of a lease that was released */
#define SAVES_BYTES_MAX (3u << 20) /* of one request; they must fit into a log entry */

/* A request that needs a write. */
struct sync {
	uint64_t conn, rid;
	uint64_t holder, epoch;
	bool release;
	struct buf saves; /* list of relay_progress */
};

bool relays_load(struct autoadmin *a, struct bytes row)
{
	if (!catalogue_u64(row, "epoch", &a->relays->epoch) || !catalogue_u64(row, "holder", &a->relays->holder))
		return false;
	a->relays->ended = a->relays->holder == NOBODY;
	return true;
}

void relays_clear(struct autoadmin *a)
{
	*a->relays = (struct relays){ 0 };
}

bool relays_active(const struct autoadmin *a)
{
	const struct relays *l = a->relays;
	uint64_t since = l->renewed_at > a->lease->loaded_at ? l->renewed_at : a->lease->loaded_at;

	return l->epoch != 0 && !l->ended && a->now < since + MSG_RELAY_LEASE_MS;
}

/* A lease that has run out can be renewed as long as no other relay has asked for it. */
static bool is_holder(const struct autoadmin *a, const struct sync *s)
{
	return s->epoch != 0 && s->epoch == a->relays->epoch && s->holder == a->relays->holder && !a->relays->ended;
}

static bool may_acquire(const struct autoadmin *a, const struct sync *s)
{
	return !s->release && (!relays_active(a) || s->holder == a->relays->holder);
}

static void finish_sync(struct autoadmin *a, struct sync *s, enum result r)
{
	struct buf tables = { 0 }, body = { 0 };
	bool holds = r == RESULT_OK && is_holder(a, s);

	if (holds && s->release) {
		a->relays->ended = true;
		holds = false;
	}
	if (holds)
		a->relays->renewed_at = a->now;
	for (const struct autoadmin_table *t = holds ? a->state->globals : NULL; t != NULL; t = t->of_globals.next)
		MSG_LIST_PUT(&tables, relay_table, (&(struct msg_relay_table){ t->t.id, t->t.version, t->t.name }),
		             MSG_VERSION);
	if (r == RESULT_OK)
		msg_put_relay_synced(&body, &(struct msg_relay_synced){ holds ? s->epoch : 0, buf_view(&tables) },
		                     MSG_VERSION);
	reply_admin(a, s->conn, s->rid, r, NULL, buf_view(&body), false);
	buf_fini(&tables);
	buf_fini(&body);
	buf_fini(&s->saves);
	free(s);
}

/* --- granting the lease ------------------------------------------------------------------------------------------- */

static void put_lease(struct autoadmin *a, struct catalogue_write *w, uint64_t epoch, uint64_t holder)
{
	struct item_build *b = catalogue_row(a, "relay", BYTES_LIT("lease"));

	attr_put_u64(b, "epoch", epoch);
	attr_put_u64(b, "holder", holder);
	catalogue_put(a, w, NULL);
}

static bool build_grant(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct sync *s = arg;

	if (!may_acquire(a, s)) {
		finish_sync(a, s, RESULT_OK);
		return false;
	}
	a->relays->ended = true;
	s->epoch = a->relays->epoch + 1;
	put_lease(a, w, s->epoch, s->holder);
	return true;
}

static void on_granted(struct autoadmin *a, void *arg, enum result r)
{
	struct sync *s = arg;

	if (r == RESULT_OK)
		*a->relays = (struct relays){ .epoch = s->epoch, .holder = s->holder };
	finish_sync(a, s, r);
}

/* --- saving ------------------------------------------------------------------------------------------------------- */

/* The next save of a global table that the catalogue does not have yet. */
static bool next_save(const struct autoadmin *a, struct bytes *rest, uint64_t *table, struct bytes *saved)
{
	struct msg_relay_progress m;

	while (msg_list_next(rest, saved))
		if (msg_get_relay_progress(*saved, &m, MSG_VERSION) && state_global(a, m.table) != NULL &&
		    !bytes_eq(*saved, progress_of(a, m.table))) {
			*table = m.table;
			return true;
		}
	return false;
}

static bool build_saves(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct sync *s = arg;
	struct bytes rest = buf_view(&s->saves), saved;
	size_t before = w->n;
	uint64_t table;

	while (is_holder(a, s) && next_save(a, &rest, &table, &saved))
		progress_put(a, w, table, saved);
	if (is_holder(a, s) && s->release)
		put_lease(a, w, s->epoch, NOBODY);
	if (w->n > before)
		return true;
	finish_sync(a, s, RESULT_OK);
	return false;
}

static void on_saved(struct autoadmin *a, void *arg, enum result r)
{
	struct sync *s = arg;
	struct bytes rest = buf_view(&s->saves), saved;
	uint64_t table;

	while (r == RESULT_OK && next_save(a, &rest, &table, &saved))
		progress_keep(a, table, saved);
	finish_sync(a, s, r);
}

/* One write cannot change a row twice. */
static bool are_valid_saves(struct bytes saves)
{
	uint64_t tables[MSG_RELAY_SAVES_MAX];
	struct msg_relay_progress m;
	struct bytes saved;

	if (saves.n > SAVES_BYTES_MAX)
		return false;
	for (size_t n = 0; msg_list_next(&saves, &saved); tables[n++] = m.table) {
		if (n == ARRAY_LEN(tables) || saved.n > PROGRESS_BYTES_MAX ||
		    !msg_get_relay_progress(saved, &m, MSG_VERSION))
			return false;
		for (size_t i = 0; i < n; i++)
			if (tables[i] == m.table)
				return false;
	}
	return true;
}

/* Either change has a write of its own, so no table changes between its two steps. */
void relays_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                    const struct msg_relay_sync *asked)
{
	struct change job = { 0 };
	struct sync *s;

	(void)m;
	if (!are_valid_saves(asked->saves)) {
		reply_result(a, conn, rid, RESULT_INVALID, "the progress of the relay is malformed, or too large");
		return;
	}
	s = mem_new(sizeof *s);
	*s = (struct sync){ conn, rid, asked->holder, asked->epoch, asked->release, { 0 } };
	if (is_holder(a, s)) {
		a->relays->renewed_at = a->now;
		links_report(a, asked->reports, asked->more);
		buf_bytes(&s->saves, asked->saves);
		if (asked->saves.n > 0 || s->release)
			job = (struct change){ .build = build_saves, .done = on_saved, .arg = s };
	} else if (may_acquire(a, s)) {
		job = (struct change){ .build = build_grant, .done = on_granted, .arg = s };
	}
	if (job.build == NULL)
		finish_sync(a, s, RESULT_OK);
	else if (!changes_queue(a, &job))
		finish_sync(a, s, RESULT_OVERLOADED);
}
