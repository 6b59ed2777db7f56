#include "scaling/mirror.h"

#include <stdlib.h>

#include "catalogue/lease.h"
#include "data/global.h"

#define RETRY_MS 1000

/* The regions share one setting for writes, and each has its own for reads. */
static struct shared_name name_of(const struct scalable_key *k, struct bytes region)
{
	return (struct shared_name){ k->write ? SHARED_WRITE_SCALING : SHARED_READ_SCALING, k->index,
		                     k->write ? BYTES_NONE : region };
}

void mirror_enter(struct shared *shared, const struct scalable_key *k, struct bytes region,
                  struct shared_version version, struct bytes item)
{
	struct shared_setting x = { name_of(k, region), version, { .text = targets_settings(item, BYTES_NONE) } };

	shared_enter(shared, &x);
	free((void *)x.value.text.p);
}

enum result mirror_put_change(struct item_build *b, const struct shared *shared, struct buf *why)
{
	if (!shared_fits(shared) || !shared_is_valid(shared)) {
		buf_str(why, "Subscriber limit exceeded: the settings of the global table would be too large. "
		             "Use shorter names of policies");
		return RESULT_LIMIT;
	}
	item_build_item(b);
	shared_put(b, shared);
	item_build_close(b);
	return RESULT_OK;
}

static enum result share(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                         const struct autoadmin_table *t, const struct scalable_key *k, bool is_new, struct buf *why)
{
	struct bytes region = t->global->region;
	enum result r = RESULT_OK;
	struct item_build change;
	struct shared shared;

	item_build_init(&change);
	shared_init(&shared, t->t.definition);
	if (!targets_same_settings(shared_value_of(&shared, name_of(k, region)).text, d->record)) {
		struct shared_version version = is_new ? shared_next_version(&shared, a->env.wall_us(a->env.ctx),
		                                                             region)
		                                       : shared_lowest_version(&shared, k->index);

		mirror_enter(&shared, k, region, version, d->record);
		r = mirror_put_change(&change, &shared, why);
		if (r == RESULT_OK)
			r = targets_redefine(a, w, d, item_build_view(&change), why);
	}
	shared_fini(&shared);
	item_build_fini(&change);
	return r;
}

enum result mirror_share(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                         const struct autoadmin_table *t, const struct scalable_key *k, struct buf *why)
{
	return t != NULL && t->global != NULL ? share(a, w, d, t, k, true, why) : RESULT_OK;
}

/* --- following the shared settings -------------------------------------------------------------------------------- */

enum work { NOTHING, SHARE, REMOVE, SET };

static enum work work_for(const struct autoadmin *a, const struct autoadmin_table *t, const struct shared *shared,
                          const struct scalable_key *k, struct bytes record)
{
	const struct shared_setting *x = shared_find(shared, name_of(k, t->global->region));
	bool is_registered = targets_table(a, record) == t;
	struct targets_capacity c;

	if (x == NULL) /* the table had the target before it became global */
		return is_registered ? SHARE : NOTHING;
	if (x->value.text.n == 0)
		return is_registered ? REMOVE : NOTHING;
	if (is_registered && targets_same_settings(record, x->value.text))
		return NOTHING;
	return targets_capacity(a, k, &c, NULL) ? SET : NOTHING;
}

static bool build_work(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                       const struct scalable_key *k)
{
	const struct autoadmin_table *t = state_table(a, k->table);
	enum result r = RESULT_OK;
	struct buf why = { 0 };
	struct shared shared;
	enum work work;

	if (t == NULL || t->global == NULL)
		return false;
	shared_init(&shared, t->t.definition);
	work = work_for(a, t, &shared, k, d->record);
	if (work == SHARE)
		r = share(a, w, d, t, k, false, &why);
	else if (work == REMOVE)
		targets_remove(d);
	else if (work == SET)
		r = targets_set(a, d, k, shared_value_of(&shared, name_of(k, t->global->region)).text, &why);
	shared_fini(&shared);
	buf_fini(&why);
	return work != NOTHING && r == RESULT_OK;
}

/* Returns true if there is any. */
static bool queue_work(struct autoadmin *a, const struct autoadmin_table *t, const struct shared *shared,
                       struct bytes index)
{
	bool any = false;

	for (int write = 0; write < 2; write++) {
		const struct scalable_key k = { t->t.name, index, write };
		char *name = targets_name(&k);
		const struct autoadmin_target *x = targets_find(a, name);

		free(name);
		if (work_for(a, t, shared, &k, x != NULL ? x->record : BYTES_NONE) == NOTHING)
			continue;
		any = true;
		targets_queue(a, &k, build_work, NULL);
	}
	return any;
}

static void follow_table(struct autoadmin *a, struct autoadmin_table *t)
{
	struct shared shared;
	bool any;

	shared_init(&shared, t->t.definition);
	any = queue_work(a, t, &shared, BYTES_NONE);
	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++)
		if (!x->local && x->status != INDEX_DELETING)
			any |= queue_work(a, t, &shared, x->name);
	shared_fini(&shared);
	t->mirror.version = any ? 0 : t->t.version;
	t->mirror.at = any ? a->now + RETRY_MS : 0;
}

void mirror_tick(struct autoadmin *a)
{
	for (struct autoadmin_table *t = lease_active(a) ? a->state->globals : NULL; t != NULL; t = t->of_globals.next)
		if (t->mirror.version != t->t.version && a->now >= t->mirror.at && t->serving)
			follow_table(a, t);
}
