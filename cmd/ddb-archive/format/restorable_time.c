#include "format/restorable_time.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"
#include "format/predecessor.h"

struct restorable_time *restorable_time_entry(struct restorable_time **v, size_t *n, uint64_t table)
{
	for (size_t i = 0; i < *n; i++)
		if ((*v)[i].table == table)
			return &(*v)[i];
	MEM_PUSH(*v, *n, (struct restorable_time){ .table = table });
	return &(*v)[*n - 1];
}

/* The name tells when the cluster last wrote, so a clock that is behind must not make it earlier than the times. */
int restorable_time_replace(struct archive *a, const struct restorable_time *r, size_t n,
                            const struct latest_names *old, uint64_t *time)
{
	struct item_build head;
	struct buf raw = { 0 };
	int code;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_open(&head, "Tables", ITEM_L);
	for (size_t i = 0; i < n; i++) {
		item_build_open(&head, ITEM_M);
		attr_put_u64(&head, "Table", r[i].table);
		attr_put_u64(&head, "Time", r[i].time);
		attr_put_u64(&head, "Slots", r[i].slots);
		attr_put_bool(&head, "Followed", r[i].followed);
		item_build_close(&head);
		if (r[i].followed && r[i].time > *time)
			*time = r[i].time;
	}
	item_build_close(&head);
	item_build_close(&head);
	object_make(&head, BYTES_NONE, &raw);
	code = latest_replace(a, RESTORABLE_TIME_KIND, old, time, buf_view(&raw));
	item_build_fini(&head);
	buf_fini(&raw);
	return code;
}

int restorable_time_put(struct archive *a, const struct restorable_time *r, size_t n)
{
	struct latest_names old;
	int code = latest_list(a, RESTORABLE_TIME_KIND, &old);

	if (code == 0)
		code = restorable_time_replace(a, r, n, &old, &(uint64_t){ clock_wall_us() });
	free(old.v);
	return code;
}

int restorable_time_get(struct archive *a, struct restorable_time **out, size_t *n)
{
	struct buf raw = { 0 };
	struct item_iter it;
	struct value list, v;
	struct bytes head;
	int code = latest_get(a, RESTORABLE_TIME_KIND, &raw);

	*out = NULL;
	*n = 0;
	if (code == 0 && object_open(buf_view(&raw), &head, NULL) && item_get(head, BYTES_LIT("Tables"), &list) &&
	    list.tag == ITEM_L) {
		*out = mem_new(item_count(list.body) * sizeof **out + 1);
		for (it = item_iter(list.body); item_next_value(&it, &v);)
			if (v.tag == ITEM_M) {
				bool followed = item_get(v.body, BYTES_LIT("Followed"), &list) && list.tag == ITEM_TRUE;

				(*out)[(*n)++] = (struct restorable_time){ attr_number(v.body, "Table"),
					                                   attr_number(v.body, "Time"), followed,
					                                   attr_number(v.body, "Slots") };
			}
	}
	buf_fini(&raw);
	return code;
}

int restorable_time_lower(struct archive *a, uint64_t table, uint64_t time)
{
	struct restorable_time *all;
	size_t n;
	int code = restorable_time_get(a, &all, &n);
	bool lowered = false;

	for (size_t i = 0; i < n; i++) {
		if (all[i].table == table && all[i].time > time) {
			all[i].time = time;
			lowered = true;
		}
	}
	if (lowered)
		code = restorable_time_put(a, all, n);
	free(all);
	return code;
}

static bool parse_time(void *arg, const char *name, uint64_t bytes)
{
	(void)bytes;
	archive_number(name, arg);
	return true;
}

/* The time in the name of the newest object CLUSTER/t/TABLE/what/TIME; 0: there is none. */
static int newest_time(struct archive *a, uint64_t table, const char *what, uint64_t *time)
{
	char *dir = archive_table(a, table);
	int code;

	*time = 0;
	code = archive_list(a, parse_time, time, "%s/%s/", dir, what);
	free(dir);
	return code;
}

int restorable_time_floor(struct archive *a, uint64_t table, uint64_t *time)
{
	return newest_time(a, table, "floor", time);
}

int restorable_time_pruned(struct archive *a, uint64_t table, uint64_t *time)
{
	return newest_time(a, table, "pruned", time);
}

int restorable_time_next(struct archive *a, uint64_t table, uint64_t group, uint64_t *slot)
{
	uint64_t time;
	int code = newest_time(a, table, "reach", &time);
	char *dir = archive_table(a, table), *name = mem_fmt("%s/reach/%016" PRIx64, dir, time);
	struct buf raw = { 0 };
	enum repo_result r = code == 0 && time > 0 ? repo_get(a->repo, name, &raw) : REPO_ABSENT;
	struct value parts, one;
	struct bytes head;

	*slot = 0;
	if (r != REPO_OK && r != REPO_ABSENT && r != REPO_DAMAGED && !predecessor_has_foreign_key(a, r))
		code = archive_failed(a, name, r);
	if (r == REPO_OK && object_open(buf_view(&raw), &head, NULL) &&
	    item_get(head, BYTES_LIT("Partitions"), &parts) && parts.tag == ITEM_L)
		for (struct item_iter it = item_iter(parts.body); item_next_value(&it, &one);)
			if (one.tag == ITEM_M && attr_number(one.body, "Group") == group)
				*slot = attr_number(one.body, "Next");
	buf_fini(&raw);
	free(name);
	free(dir);
	return code;
}

int restorable_time_of(struct archive *a, uint64_t table, uint64_t *time)
{
	struct restorable_time *all;
	size_t n;
	int code = newest_time(a, table, "reach", time);

	if (code == 0) {
		code = restorable_time_get(a, &all, &n);
		for (size_t i = 0; i < n; i++)
			if (all[i].table == table && all[i].time > *time)
				*time = all[i].time;
		free(all);
	}
	return code;
}
