#include "legacy/legacy_times.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"

#define ATTEMPTS_MAX 16 /* another writer may replace an object between the listing and the get, or take a name */
#define MERGED_MAX 4    /* objects; if the key may not delete, there is one for each round */

void legacy_times_fini(struct legacy_times *t)
{
	row_list_fini(&t->objects);
	free(t->v);
	*t = (struct legacy_times){ .n = 0 };
}

struct legacy_time *legacy_times_find(const struct legacy_times *t, uint64_t table)
{
	for (struct legacy_time *e = t->v; e < t->v + t->n; e++)
		if (e->table == table)
			return e;
	return NULL;
}

static void add_times(struct legacy_times *t, struct bytes head, bool is_last)
{
	struct value v;

	for (struct item_iter it = attr_iter(head, "Tables"); item_next_value(&it, &v) && v.tag == ITEM_M;) {
		struct legacy_time e = { attr_number(v.body, "Table"), attr_number(v.body, "Time"),
			                 attr_number(v.body, "Slots"), attr_is(v.body, "Followed", ITEM_TRUE) };
		struct legacy_time *known = is_last ? NULL : legacy_times_find(t, e.table);

		if (is_last && e.table > 0)
			MEM_PUSH(t->v, t->n, e);
		else if (known != NULL && e.time > known->time)
			*known = (struct legacy_time){ e.table, e.time, e.slots, known->followed };
	}
}

static enum repo_result read_once(struct archive *a, struct legacy_times *out)
{
	struct buf head = { 0 };
	enum repo_result r = legacy_objects_list(a, "reach/", "", &out->objects);

	for (size_t i = 0; i < MIN(out->objects.n, MERGED_MAX) && r == REPO_OK; i++) {
		struct manifest_row object = row_list_at(&out->objects, out->objects.n - 1 - i);

		r = legacy_objects_read_head(a, &object, &head);
		if (r == REPO_OK)
			add_times(out, buf_view(&head), i == 0);
		else if (i > 0 && (r == REPO_DAMAGED || r == REPO_NO_KEY || r == REPO_COLD))
			r = REPO_OK;
	}
	buf_fini(&head);
	return r;
}

enum repo_result legacy_times_read(struct archive *a, struct legacy_times *out)
{
	enum repo_result r = REPO_ABSENT;

	*out = (struct legacy_times){ .n = 0 };
	for (unsigned i = 0; i < ATTEMPTS_MAX && r == REPO_ABSENT; i++) {
		legacy_times_fini(out);
		out->read_at = clock_wall_us();
		r = read_once(a, out);
	}
	out->is_unreadable = r == REPO_DAMAGED || (r == REPO_NO_KEY && strcmp(a->id, a->timeline) != 0);
	if (!out->is_unreadable)
		return r;
	log_warn("%s; the latest writes in this archive may not be restorable", repo_why(a->repo));
	return REPO_OK;
}

/*
 * The name tells when the cluster last wrote, so it is no earlier than the times.  It outbids the previous name, unless
 * that stems from a clock that was far ahead; such a name hides the new object only until it is deleted.  The clock was
 * read before the objects, so a writer that has stalled since does not outbid those who were faster.
 */
static uint64_t choose_name(const struct legacy_times *t)
{
	uint64_t time = t->read_at, taken;

	for (const struct legacy_time *e = t->v; e < t->v + t->n; e++)
		time = MAX(time, e->followed ? e->time : 0);
	for (size_t i = 0; i < t->objects.n; i++)
		if (archive_match(row_list_at(&t->objects, i).key, "reach/#", &taken) &&
		    !timestamp_is_ahead(taken, time))
			time = MAX(time, taken);
	return time + 1;
}

enum repo_result legacy_times_store(struct archive *a, const struct legacy_times *t)
{
	enum repo_result r = REPO_EXISTS;
	struct item_build head;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_open(&head, "Tables", ITEM_L);
	for (const struct legacy_time *e = t->v; e < t->v + t->n; e++) {
		if (e->time == 0)
			continue;
		item_build_open(&head, ITEM_M);
		attr_put_u64(&head, "Table", e->table);
		attr_put_u64(&head, "Time", e->time);
		attr_put_u64(&head, "Slots", e->slots);
		attr_put_bool(&head, "Followed", e->followed);
		item_build_close(&head);
	}
	item_build_close(&head);
	item_build_close(&head);
	for (unsigned i = 0; i < ATTEMPTS_MAX && r == REPO_EXISTS; i++) {
		char *name = mem_fmt("reach/%016" PRIx64, choose_name(t) + i);

		r = legacy_objects_put(a, name, item_build_view(&head), false);
		free(name);
	}
	for (size_t i = 0; i < t->objects.n && r == REPO_OK; i++)
		r = legacy_objects_delete(a, row_list_at(&t->objects, i).key);
	item_build_fini(&head);
	return r;
}
