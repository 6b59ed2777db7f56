#include "format/retention.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"
#include "format/restorable_time.h"

void retention_fini(struct retention *k)
{
	free(k->v);
	*k = (struct retention){ .n = 0 };
}

static int by_group_and_slot(const void *pa, const void *pb)
{
	const struct retention_range *a = pa, *b = pb;

	if (a->group != b->group)
		return a->group < b->group ? -1 : 1;
	return a->from < b->from ? -1 : a->from > b->from;
}

void retention_add(struct retention *k, uint64_t group, uint64_t from, uint64_t next)
{
	size_t n = 0;

	MEM_PUSH(k->v, k->n, (struct retention_range){ group, from, next });
	qsort(k->v, k->n, sizeof *k->v, by_group_and_slot);
	for (size_t i = 1; i < k->n; i++) {
		struct retention_range *last = &k->v[n], *r = &k->v[i];

		if (r->group != last->group || (last->next > 0 && r->from > last->next))
			k->v[++n] = *r;
		else if (last->next > 0 && (r->next == 0 || r->next > last->next))
			last->next = r->next;
	}
	k->n = n + 1;
}

bool retention_any(const struct retention *k, uint64_t group)
{
	for (size_t i = 0; i < k->n; i++)
		if (k->v[i].group == group)
			return true;
	return false;
}

const struct retention_range *retention_of(const struct retention *k, uint64_t group, uint64_t slot)
{
	for (size_t i = 0; i < k->n; i++)
		if (k->v[i].group == group && k->v[i].from <= slot &&
		    (k->v[i].next == 0 || slot < k->v[i].next || slot == k->v[i].from))
			return &k->v[i];
	return NULL;
}

const struct retention_range *retention_of_segment(const struct retention *k, uint64_t group, const struct segment *s)
{
	for (size_t i = k->n; i > 0 && segment_is_merged(s); i--)
		if (k->v[i - 1].group == group && s->first < k->v[i - 1].from && k->v[i - 1].from <= s->last)
			return &k->v[i - 1];
	return retention_of(k, group, s->first);
}

static int by_time(const void *pa, const void *pb)
{
	const struct retention_backup *a = pa, *b = pb;

	return a->time < b->time ? -1 : a->time > b->time;
}

int retention_backups(const struct records *all, uint64_t table, struct retention_backup **out, size_t *n)
{
	int code = 0;

	*out = NULL;
	*n = 0;
	for (size_t i = 0; i < all->n; i++) {
		struct bytes is = all->v[i].item;
		uint64_t time;

		if (all->v[i].code != 0)
			code = all->v[i].code;
		else if (attr_number(is, "Table") == table && (time = attr_number(is, "Time")) > 0)
			MEM_PUSH(*out, *n, (struct retention_backup){ time, MAX(time, attr_number(is, "Finished")) });
	}
	if (*n > 1)
		qsort(*out, *n, sizeof **out, by_time);
	return code;
}

static char *name_of_retention(const struct archive *a, uint64_t table, uint64_t time)
{
	return mem_fmt("%s/t/%016" PRIx64 "/pruned/%016" PRIx64, a->id, table, time);
}

int retention_load(struct archive *a, uint64_t table, uint64_t time, struct retention *out)
{
	char *name = name_of_retention(a, table, time);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	struct bytes head;
	struct value v, one;
	int code = r == REPO_OK ? 0 : archive_failed(a, name, r);

	*out = (struct retention){ .n = 0 };
	if (code == 0 && (!object_open(buf_view(&raw), &head, NULL) || attr_number(head, "Table") != table ||
	                  !item_get(head, BYTES_LIT("Kept"), &v) || v.tag != ITEM_L))
		code = archive_error(a, DDB_EXIT_NEGATIVE, "%s is damaged", name);
	if (code == 0)
		for (struct item_iter it = item_iter(v.body); item_next_value(&it, &one);)
			retention_add(out, attr_number(one.body, "Group"), attr_number(one.body, "From"),
			              attr_number(one.body, "Next"));
	buf_fini(&raw);
	free(name);
	return code;
}

int retention_is_pruned(struct archive *a, uint64_t table, uint64_t group, uint64_t slot, bool *pruned)
{
	struct retention k = { .n = 0 };
	const struct retention_range *range;
	uint64_t time;
	int code = restorable_time_pruned(a, table, &time);

	if (code == 0 && time > 0)
		code = retention_load(a, table, time, &k);
	range = retention_of(&k, group, slot);
	/* A range may hold only a snapshot. */
	*pruned = retention_any(&k, group) && (range == NULL || range->next == slot);
	retention_fini(&k);
	return code;
}

int retention_save(struct archive *a, uint64_t table, uint64_t time, const struct retention *k)
{
	char *name = name_of_retention(a, table, time);
	struct item_build head;
	enum repo_result r;
	int code;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Table", table);
	attr_put_open(&head, "Kept", ITEM_L);
	for (size_t i = 0; i < k->n; i++) {
		item_build_open(&head, ITEM_M);
		attr_put_u64(&head, "Group", k->v[i].group);
		attr_put_u64(&head, "From", k->v[i].from);
		attr_put_u64(&head, "Next", k->v[i].next);
		item_build_close(&head);
	}
	item_build_close(&head);
	r = archive_put(a, name, &head, BYTES_NONE);
	code = r == REPO_OK ? 0 : archive_failed(a, name, r);
	free(name);
	return code;
}
