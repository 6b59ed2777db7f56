#include "format/retention.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/backup.h"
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

struct times {
	struct archive *a;
	uint64_t table;
	struct retention_backup *v;
	size_t n;
	struct item_build one;
	int code;
};

static bool collect_backup(void *arg, const char *id)
{
	struct times *t = arg;
	int code = backup_get(t->a, id, false, &t->one);
	uint64_t time = code == 0 ? object_u64(item_build_view(&t->one), "Time") : 0;

	if (code != 0 && code != DDB_EXIT_NEGATIVE)
		t->code = code;
	if (time > 0 && object_u64(item_build_view(&t->one), "Table") == t->table) {
		uint64_t finished = object_u64(item_build_view(&t->one), "Finished");

		MEM_PUSH(t->v, t->n, (struct retention_backup){ time, finished > time ? finished : time });
	}
	return t->code == 0;
}

static int by_time(const void *pa, const void *pb)
{
	const struct retention_backup *a = pa, *b = pb;

	return a->time < b->time ? -1 : a->time > b->time;
}

int retention_backups(struct archive *a, uint64_t table, struct retention_backup **out, size_t *n)
{
	struct times t = { .a = a, .table = table };
	int code;

	item_build_init(&t.one);
	code = job_state_list(a, BACKUP_KIND, collect_backup, &t);
	item_build_fini(&t.one);
	if (t.n > 1)
		qsort(t.v, t.n, sizeof *t.v, by_time);
	*out = t.v;
	*n = t.n;
	return code != 0 ? code : t.code;
}

static char *name_of(const struct archive *a, uint64_t table, uint64_t time)
{
	return mem_fmt("%s/t/%016" PRIx64 "/pruned/%016" PRIx64, a->id, table, time);
}

int retention_load(struct archive *a, uint64_t table, uint64_t time, struct retention *out)
{
	char *name = name_of(a, table, time);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	struct bytes head;
	struct value v, one;
	int code = r == REPO_OK ? 0 : archive_failed(a, name, r);

	*out = (struct retention){ .n = 0 };
	if (code == 0 && (!object_open(buf_view(&raw), &head, NULL) || object_u64(head, "Table") != table ||
	                  !item_get(head, BYTES_LIT("Kept"), &v) || v.tag != ITEM_L)) {
		log_err("%s is damaged", name);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		for (struct item_iter it = item_iter(v.body); item_next_value(&it, &one);)
			retention_add(out, object_u64(one.body, "Group"), object_u64(one.body, "From"),
			              object_u64(one.body, "Next"));
	buf_fini(&raw);
	free(name);
	return code;
}

bool retention_is_pruned(struct archive *a, uint64_t table, uint64_t group, uint64_t slot)
{
	struct retention k = { .n = 0 };
	const struct retention_range *range;
	uint64_t time;
	bool pruned = restorable_time_pruned(a, table, &time) == 0 && time > 0 &&
	              retention_load(a, table, time, &k) == 0 && retention_any(&k, group);

	range = retention_of(&k, group, slot);
	pruned &= range == NULL || range->next == slot; /* a range may hold only a snapshot */
	retention_fini(&k);
	return pruned;
}

int retention_save(struct archive *a, uint64_t table, uint64_t time, const struct retention *k)
{
	char *name = name_of(a, table, time);
	struct item_build head;
	struct buf raw = { 0 };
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
	item_build_close(&head);
	object_make(&head, BYTES_NONE, &raw);
	r = repo_put(a->repo, name, buf_view(&raw));
	code = r == REPO_OK ? 0 : archive_failed(a, name, r);
	item_build_fini(&head);
	buf_fini(&raw);
	free(name);
	return code;
}
