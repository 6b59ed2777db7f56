#include "scaling/targets.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "data/namespace.h"

#define QUEUED_MAX 32 /* so that the queue of changes keeps room for clients */

static const char *const setting_names[] = { SCALABLE_SETTINGS };

/* --- reading ------------------------------------------------------------------------------------------------------ */

char *targets_name(const struct scalable_key *k)
{
	struct bytes ns = namespace_of(k->table);
	char id[SCALABLE_ID_BYTES];

	scalable_id(id, k);
	return mem_fmt("%.*s%s", (int)ns.n, ns.n > 0 ? (const char *)ns.p : "", id);
}

struct autoadmin_target *targets_find(const struct autoadmin *a, const char *name)
{
	struct autoadmin_target *x;

	HASH_FIND_STR(a->targets->all, name, x);
	return x;
}

struct autoadmin_table *targets_table(const struct autoadmin *a, struct bytes record)
{
	struct autoadmin_table *t = record.n > 0 ? state_table(a, attr_string(record, "TableName")) : NULL;

	return t != NULL && t->t.id == attr_number(record, "TableId") ? t : NULL;
}

static const char *find_capacity(const struct autoadmin *a, const struct scalable_key *k, struct targets_capacity *out)
{
	struct autoadmin_table *t = state_table(a, k->table);
	const struct index *x = t != NULL && k->index.n > 0 ? index_set_find(&t->indexes, k->index) : NULL;

	*out = (struct targets_capacity){ .t = t, .index = x };
	if (t == NULL)
		return "DynamoDB table does not exist";
	if (k->index.n > 0 && (x == NULL || x->local || x->status == INDEX_DELETING))
		return "DynamoDB global secondary index does not exist";
	if (t->t.billing != TABLE_PROVISIONED)
		return "PAY_PER_REQUEST table mode is not scalable";
	if (x != NULL)
		out->units = k->write ? x->write_units : x->read_units;
	else
		out->units = k->write ? t->t.write_units : t->t.read_units;
	return NULL;
}

bool targets_capacity(const struct autoadmin *a, const struct scalable_key *k, struct targets_capacity *out,
                      struct buf *why)
{
	const char *wrong = find_capacity(a, k, out);

	if (wrong != NULL && why != NULL) {
		buf_fmt(why, "%s: table/%.*s%s", wrong, BYTES_ARG(k->table), k->index.n > 0 ? "/index/" : "");
		buf_bytes(why, k->index);
	}
	return wrong == NULL;
}

static struct bytes finish_item(struct item_build *b)
{
	struct bytes item;

	item_build_close(b);
	item = item_count(item_build_view(b)) > 0 ? bytes_copy(item_build_view(b)) : BYTES_NONE;
	item_build_fini(b);
	return item;
}

struct bytes targets_settings(struct bytes item, struct bytes change)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	for (size_t i = 0; i < ARRAY_LEN(setting_names); i++)
		attr_copy(&b, attr_has(change, setting_names[i]) ? change : item, setting_names[i]);
	return finish_item(&b);
}

bool targets_same_settings(struct bytes x, struct bytes y)
{
	for (size_t i = 0; i < ARRAY_LEN(setting_names); i++)
		if (!attrs_same(x, y, setting_names[i]))
			return false;
	return true;
}

/* --- the copy in memory ------------------------------------------------------------------------------------------- */

static void forget(struct autoadmin *a, struct autoadmin_target *x)
{
	HASH_DEL(a->targets->all, x);
	free((void *)x->record.p);
	free(x->name);
	free(x);
}

/* False: the record is malformed. */
static bool keep(struct autoadmin *a, struct bytes record)
{
	struct autoadmin_target new = { .record = bytes_copy(record) }, *x;

	if (!item_check(record) || !scalable_key_read(&new.key, new.record) ||
	    !attr_s(new.record, "TableName", &new.key.table) || !namespace_name_ok(new.key.table) ||
	    !scalable_settings_read(&new.settings, new.record, NULL)) {
		free((void *)new.record.p);
		return false;
	}
	new.name = targets_name(&new.key);
	x = targets_find(a, new.name);
	if (x == NULL) {
		x = mem_copy(&new, sizeof new);
		HASH_ADD_KEYPTR(hh, a->targets->all, x->name, strlen(x->name), x);
		return true;
	}
	if (!attrs_same(x->record, new.record, "TableId"))
		x->minutes.n = 0;
	free(new.name);
	free((void *)x->record.p);
	x->record = new.record;
	x->key = new.key;
	x->settings = new.settings;
	x->retry_at = 0;
	return true;
}

bool targets_load(struct autoadmin *a, struct bytes row)
{
	struct bytes record;

	return catalogue_bytes(row, "record", ITEM_B, &record) && keep(a, record);
}

void targets_clear(struct autoadmin *a)
{
	struct autoadmin_target *x, *next;

	HASH_ITER(hh, a->targets->all, x, next)
		forget(a, x);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

void targets_begin(const struct autoadmin *a, struct targets_draft *d)
{
	const struct autoadmin_target *x = targets_find(a, d->name);

	d->record = x != NULL ? bytes_copy(x->record) : BYTES_NONE;
}

void targets_remove(struct targets_draft *d)
{
	free((void *)d->record.p);
	d->record = BYTES_NONE;
}

void targets_edit(struct targets_draft *d, struct bytes change)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attrs_merge(&b, d->record, change, NULL, 0);
	targets_remove(d);
	d->record = finish_item(&b);
}

static void put_registration(struct item_build *b, const struct scalable_key *k, const struct autoadmin_table *t)
{
	char id[SCALABLE_ID_BYTES];

	scalable_id(id, k);
	scalable_key_put(b, k);
	attr_put_str(b, "Id", id);
	attr_put_s(b, "TableName", k->table);
	attr_put_u64(b, "TableId", t->t.id);
}

enum result targets_set(struct autoadmin *a, struct targets_draft *d, const struct scalable_key *k,
                        struct bytes settings, struct buf *why)
{
	struct scalable_settings s;
	struct targets_capacity c;
	struct item_build *b = &a->build;

	if (!scalable_settings_read(&s, settings, why) || !targets_capacity(a, k, &c, why))
		return RESULT_INVALID;
	if (d->record.n == 0 && HASH_COUNT(a->targets->all) >= TARGETS_MAX) {
		buf_fmt(why, "A cluster has at most %d scalable targets. Deregister those of deleted tables",
		        TARGETS_MAX);
		return RESULT_LIMIT;
	}
	item_build_reset(b);
	item_build_item(b);
	put_registration(b, k, c.t);
	for (size_t i = 0; i < ARRAY_LEN(setting_names); i++)
		if (attr_has(settings, setting_names[i]))
			attr_copy(b, settings, setting_names[i]);
		else
			attr_put_null(b, setting_names[i]);
	if (d->record.n == 0)
		attr_put_time(b, "CreationTime", autoadmin_wall_ms(a));
	if (!attrs_same(d->record, settings, "PolicyName"))
		attr_put_time(b, "PolicyTime", autoadmin_wall_ms(a));
	attr_put_bool(b, "Adjust", tracking_bound(&s, c.units) != c.units);
	item_build_close(b);
	targets_edit(d, item_build_view(b));
	return RESULT_OK;
}

enum result targets_redefine(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                             struct bytes change, struct buf *why)
{
	enum result r = tables_update_build(a, w, state_table(a, d->table), change, &d->updating, why);

	d->redefines = r == RESULT_OK;
	return r;
}

void targets_put(struct autoadmin *a, struct catalogue_write *w, const struct targets_draft *d)
{
	struct item_build *b;

	if (d->record.n == 0) {
		catalogue_delete(a, w, "scaling", bytes_str(d->name));
		return;
	}
	b = catalogue_row(a, "scaling", bytes_str(d->name));
	item_build_name(b, BYTES_LIT("record")), item_build_b(b, d->record);
	catalogue_put(a, w, NULL);
}

void targets_done(struct autoadmin *a, struct targets_draft *d)
{
	struct autoadmin_target *x = targets_find(a, d->name);

	if (d->redefines)
		tables_update_done(a, state_table(a, d->table), &d->updating);
	if (d->record.n > 0)
		keep(a, d->record);
	else if (x != NULL)
		forget(a, x);
}

void targets_fini(struct targets_draft *d)
{
	tables_update_fini(&d->updating);
	targets_remove(d);
	free((void *)d->table.p);
	free(d->name);
}

/* --- changes by autoadmin itself ---------------------------------------------------------------------------------- */

struct job {
	struct targets_draft draft;
	struct scalable_key key; /* owns the index's name */
	struct bytes before;     /* owned */
	bool (*build)(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
	              const struct scalable_key *k);
	void (*done)(struct autoadmin *a, const struct targets_draft *d, struct bytes before);
};

/* After a failed write the next pass finds the same work again. */
static void end_job(struct autoadmin *a, void *arg, enum result r)
{
	struct job *j = arg;

	if (r == RESULT_OK)
		targets_done(a, &j->draft);
	if (r == RESULT_OK && j->done != NULL)
		j->done(a, &j->draft, j->before);
	a->targets->queued--;
	targets_fini(&j->draft);
	free((void *)j->key.index.p);
	free((void *)j->before.p);
	free(j);
}

static bool build_job(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct job *j = arg;

	targets_begin(a, &j->draft);
	j->before = bytes_copy(j->draft.record);
	if (!j->build(a, w, &j->draft, &j->key)) {
		end_job(a, j, RESULT_INVALID);
		return false;
	}
	targets_put(a, w, &j->draft);
	return true;
}

bool targets_queue(struct autoadmin *a, const struct scalable_key *k,
                   bool (*build)(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                                 const struct scalable_key *k),
                   void (*done)(struct autoadmin *a, const struct targets_draft *d, struct bytes before))
{
	struct job *j;

	if (a->targets->queued == QUEUED_MAX)
		return false;
	a->targets->queued++;
	j = mem_new(sizeof *j);
	*j = (struct job){ .draft = { .name = targets_name(k), .table = bytes_copy(k->table) },
		           .build = build,
		           .done = done };
	j->key = (struct scalable_key){ j->draft.table, bytes_copy(k->index), k->write };
	if (changes_queue(a, &(struct change){ .about = j->key.table, .build = build_job, .done = end_job, .arg = j }))
		return true;
	end_job(a, j, RESULT_OVERLOADED);
	return false;
}
