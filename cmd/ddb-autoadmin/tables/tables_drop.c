#include "tables/tables_drop.h"

#include <stdio.h>

#include "catalogue/split_rows.h"
#include "control/push.h"

void tables_drop_add(struct autoadmin *a, struct catalogue_write *w, struct autoadmin_drop *d,
                     const struct autoadmin_table *t)
{
	d->group = mem_resize(d->group, (d->n + t->nparts) * sizeof *d->group);
	for (size_t i = 0; i < t->nparts; i++)
		d->group[d->n++] = t->part[i].group;
	split_rows_drop(a, w, d, t);
}

void tables_drop_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_drop *d)
{
	struct item_build *b;
	uint8_t *groups;
	char sk[24];

	snprintf(sk, sizeof sk, "%llu", (unsigned long long)d->table);
	b = catalogue_row(a, "drop", bytes_str(sk));
	item_build_name(b, BYTES_LIT("groups"));
	groups = item_build_b_room(b, 8 * d->n);
	for (size_t i = 0; i < d->n; i++)
		store_u64(groups + 8 * i, d->group[i]);
	catalogue_put(a, w, NULL);
}

void tables_drop_forget(struct autoadmin *a, struct bytes name)
{
	struct autoadmin_table *t = state_table(a, name);

	if (t == NULL)
		return;
	push_table(a, t, true);
	split_rows_forget(a, t);
	state_remove_table(a, t);
}
