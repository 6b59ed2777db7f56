#include "regions/follow.h"

#include <stdlib.h>
#include <string.h>

#include "catalogue/lease.h"
#include "events/events.h"
#include "global/settings_change.h"
#include "tables/tables_update.h"

#define RETRY_MS 5000
#define TABLES_A_TICK 32

struct following {
	struct bytes name; /* owned */
	struct tables_updating updating;
	struct buf replaced; /* names of indexes that give way to others of the same name; each ends with a NUL */
};

static void free_following(struct following *f)
{
	tables_update_fini(&f->updating);
	buf_fini(&f->replaced);
	free((void *)f->name.p);
	free(f);
}

static void find_replaced(struct bytes definition, const struct settings *wanted, struct buf *names)
{
	struct settings have;

	settings_of_definition(&have, definition);
	for (const struct settings_part *p = have.part + 1; p < have.part + have.n; p++) {
		const struct settings_part *same = settings_part(wanted, p->index);

		if (same != NULL && !shape_eq(&p->shape, &same->shape))
			buf_bytes(names, p->index), buf_u8(names, 0);
	}
}

/* False: there is nothing to change now. */
static bool next_change(const struct autoadmin *a, const struct autoadmin_table *t, bool may_grow,
                        struct item_build *change, struct buf *replaced)
{
	struct settings wanted;
	struct shared shared;
	bool changes;

	shared_init(&shared, t->t.definition);
	settings_of_shared(&wanted, &shared, t->t.definition, t->global->region);
	find_replaced(t->t.definition, &wanted, replaced);
	if (!may_grow)
		settings_change_no_growth(&wanted, t->t.definition);
	item_build_reset(change);
	item_build_item(change);
	changes = shared.n > 0 &&
	          settings_change_next(change, t->t.definition, &wanted, t->global->region, autoadmin_wall_ms(a));
	item_build_close(change);
	shared_fini(&shared);
	return changes;
}

/* After a refusal, the next attempt is for the changes that need no room.  Then the two kinds take turns. */
static bool write_change(struct autoadmin *a, struct autoadmin_table *t, struct following *f, struct catalogue_write *w)
{
	bool may_grow = !t->follow.modestly, changes, refused;
	struct item_build change;
	struct buf why = { 0 };

	item_build_init(&change);
	changes = next_change(a, t, may_grow, &change, &f->replaced);
	refused = changes && tables_update_build(a, w, t, item_build_view(&change), &f->updating, &why) != RESULT_OK;
	if (may_grow) {
		free(t->follow.refusal);
		t->follow.refusal = refused ? mem_copy(why.p, why.n) : NULL;
		t->follow.version = changes ? 0 : t->t.version;
		t->follow.modestly = refused;
		t->follow.at = 0;
	} else {
		t->follow.modestly = false;
		t->follow.at = a->now + RETRY_MS;
	}
	buf_fini(&why);
	item_build_fini(&change);
	return changes && !refused;
}

static bool build_follow(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct following *f = arg;
	struct autoadmin_table *t = state_table(a, f->name);

	if (t != NULL && t->global != NULL && write_change(a, t, f, w))
		return true;
	free_following(f);
	return false;
}

/* If the write has failed, a later tick tries again. */
static void on_followed(struct autoadmin *a, void *arg, enum result r)
{
	struct following *f = arg;

	if (r == RESULT_OK) {
		struct autoadmin_table *t = state_table(a, f->name);

		events_changed(a, &t->t, &f->updating.new, NULL);
		tables_update_done(a, t, &f->updating);
	}
	for (size_t at = 0; r == RESULT_OK && at < f->replaced.n; at += strlen((char *)f->replaced.p + at) + 1)
		events_say(a, "region", NULL,
		           "table %.*s: the index %s is replaced by a later one of that name from another region",
		           BYTES_ARG(f->name), (char *)f->replaced.p + at);
	free_following(f);
}

void follow_tick(struct autoadmin *a)
{
	unsigned begun = 0;

	for (struct autoadmin_table *t = lease_active(a) ? a->state->globals : NULL; t != NULL && begun < TABLES_A_TICK;
	     t = t->of_globals.next) {
		struct following *f;

		if (t->follow.version == t->t.version || a->now < t->follow.at || !t->serving)
			continue;
		begun++;
		t->follow.at = a->now + RETRY_MS;
		f = mem_new(sizeof *f);
		f->name = bytes_copy(t->t.name);
		if (!changes_queue(a, &(struct change){ .about = f->name,
		                                        .places = true,
		                                        .build = build_follow,
		                                        .done = on_followed,
		                                        .arg = f }))
			free_following(f);
	}
}
