#include "catalogue/loader.h"

#include <stdlib.h>

#include "base/log.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"

/* One reading of the catalogue.  The lease may be lost and won again meanwhile; then its rows are ignored. */
struct loading {
	struct autoadmin *a;
	uint64_t epoch;
	const struct row_kind *kinds;
	void (*loaded)(struct autoadmin *a);
};

static bool load_row(const struct loading *l, struct bytes row)
{
	struct bytes pk;

	if (!catalogue_bytes(row, "pk", ITEM_S, &pk))
		return false;
	for (const struct row_kind *k = l->kinds; k->pk != NULL; k++)
		if (bytes_is(pk, k->pk))
			return k->load(l->a, row);
	return true;
}

static void on_row(void *arg, struct bytes row)
{
	const struct loading *l = arg;

	if (lease_is_held(l->a, l->epoch) && !load_row(l, row))
		log_err("a row of the catalogue is malformed, and is ignored");
}

static void finish_loading(struct loading *l, enum result r)
{
	struct autoadmin *a = l->a;

	if (r == RESULT_OK) {
		a->lease->loaded = true;
		a->lease->loaded_at = a->now;
		l->loaded(a);
	} else {
		lease_lost(a); /* and begin again */
	}
	free(l);
}

static bool build_first_rows(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	const struct loading *l = arg;

	for (const struct row_kind *k = l->kinds; k->pk != NULL; k++)
		if (k->first != NULL)
			k->first(a, w);
	return true;
}

static void on_scanned(void *arg, enum result r);

/* The first rows of a large cluster take several writes.  Until the last one, the catalogue counts as empty. */
static void on_first_rows_written(struct autoadmin *a, void *arg, enum result r)
{
	if (r == RESULT_OK && a->changes->counters.incarnation == 0)
		catalogue_scan(a, on_row, on_scanned, arg);
	else
		finish_loading(arg, r);
}

static void on_scanned(void *arg, enum result r)
{
	struct loading *l = arg;
	struct autoadmin *a = l->a;

	if (!lease_is_held(a, l->epoch)) {
		free(l);
		return;
	}
	if (r != RESULT_OK)
		log_warn("the catalogue cannot be read: %s", result_info(r)->name);
	if (r == RESULT_OK && a->changes->counters.incarnation == 0)
		changes_write_first(a, &(struct change){
					       .build = build_first_rows, .done = on_first_rows_written, .arg = l });
	else
		finish_loading(l, r);
}

void loader_start(struct autoadmin *a, const struct row_kind *kinds, void (*loaded)(struct autoadmin *a))
{
	struct loading *l = mem_new(sizeof *l);

	*l = (struct loading){ a, a->lease->epoch, kinds, loaded };
	catalogue_scan(a, on_row, on_scanned, l);
}

void loader_clear(struct autoadmin *a, const struct row_kind *kinds)
{
	for (const struct row_kind *k = kinds; k->pk != NULL; k++)
		if (k->clear != NULL)
			k->clear(a);
}
