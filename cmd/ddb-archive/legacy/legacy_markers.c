#include "legacy/legacy_markers.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "manifest/coverage.h"

#define HEX "%016" PRIx64

/* --- the markers of one table ------------------------------------------------------------------------------------- */

/* Takes ownership of the name.  head: an open item, which this frees; NULL: the name says all. */
static void add_marker(struct row_list *out, char *name, struct item_build *head)
{
	if (head != NULL)
		item_build_close(head);
	row_list_put(out, &(struct manifest_row){ name, .head = head != NULL ? item_build_view(head) : ITEM_EMPTY });
	if (head != NULL)
		item_build_fini(head);
	free(name);
}

static void begin_head(struct item_build *head, const struct coverage *c)
{
	item_build_init(head);
	item_build_item(head);
	attr_put_u64(head, "Table", c->table);
}

static void add_time_marker(struct row_list *out, const struct coverage *c, const char *kind, uint64_t time)
{
	struct item_build head;

	begin_head(&head, c);
	attr_put_u64(&head, "Time", time);
	attr_put_u64(&head, "Slots", c->slots);
	attr_put_open(&head, "Partitions", ITEM_L);
	item_build_close(&head);
	add_marker(out, mem_fmt("t/" HEX "/%s/" HEX, c->table, kind, time), &head);
}

static void add_loss_marker(struct row_list *out, const struct coverage *c, const struct coverage_range *r)
{
	uint64_t hash = (c->table * BYTES_FNV ^ r->group) * BYTES_FNV ^ r->to ^ r->acknowledged;
	struct item_build head;

	begin_head(&head, c);
	attr_put_u64(&head, "Group", r->group);
	attr_put_u64(&head, "From", r->from);
	attr_put_u64(&head, "To", r->to);
	item_build_name(&head, BYTES_LIT("Why")), item_build_b(&head, bytes_str(r->why));
	if (!r->acknowledged)
		attr_put_bool(&head, "Reported", true);
	add_marker(out, mem_fmt("loss/%014" PRIu64 "-%08" PRIx32 "/asked", r->from / 1000, (uint32_t)hash), &head);
}

/* The floor of format 1 is the end of the last gap.  The time of a followed table is in the shared object. */
static void list_table_markers(const struct coverage *c, struct row_list *out)
{
	uint64_t floor = c->floor;

	for (const struct coverage_range *r = c->range; r < c->range + c->ranges; r++)
		if (r->kind == COVERAGE_GAP) {
			add_marker(out,
			           mem_fmt("gap/" HEX "-" HEX "-" HEX "%s", c->table, floor, MAX(floor, r->from),
			                   r->acknowledged ? "-ack" : ""),
			           NULL);
			floor = r->to != COVERAGE_OPEN ? MAX(floor, r->to) : floor;
		} else if (r->kind == COVERAGE_DAMAGE) {
			add_loss_marker(out, c, r);
		} else {
			uint64_t table = r->kind == COVERAGE_TORN ? 0 : c->table;

			add_marker(out, mem_fmt("ahead/" HEX "/" HEX "/" HEX, table, r->from, r->to), NULL);
		}
	for (const struct coverage_intent *i = c->intent; i < c->intent + c->intents; i++)
		add_marker(out,
		           mem_fmt("intent/" HEX "-" HEX "-" HEX "-" HEX "-" HEX, c->table, i->common, i->own, i->last,
		                   i->nonce),
		           NULL);
	if (c->dropped > 0)
		add_marker(out, mem_fmt("dropped/" HEX "-" HEX, c->table, c->dropped), NULL);
	if (floor > 0)
		add_time_marker(out, c, "floor", floor);
	if (c->time > 0 && !c->followed)
		add_time_marker(out, c, "reach", c->time);
}

/* Delete the markers with this prefix that are not wanted.  Concurrent writers leave several where one applies. */
static enum repo_result delete_unwanted(struct archive *a, struct bytes prefix, const struct row_list *wanted)
{
	char *dir = mem_copy(prefix.p, prefix.n);
	struct row_list found = { .n = 0 };
	enum repo_result r = legacy_objects_list(a, dir, "", &found);

	for (size_t i = found.n; i > 0 && r == REPO_OK; i--)
		if (!row_list_find(wanted, row_list_at(&found, i - 1).key, NULL))
			r = legacy_objects_delete(a, row_list_at(&found, i - 1).key);
	row_list_fini(&found);
	free(dir);
	return r;
}

static enum repo_result delete_marker(struct archive *a, const char *name, const struct row_list *wanted)
{
	struct bytes whole = bytes_str(name);

	if (bytes_starts(whole, BYTES_LIT("ahead/0000000000000000/"))) /* all tables share these */
		return REPO_OK;
	if (bytes_starts(whole, BYTES_LIT("gap/"))) /* all that have its table and floor */
		return delete_unwanted(a, (struct bytes){ whole.p, strlen("gap/") + 2 * 17 }, wanted);
	return legacy_objects_delete(a, name);
}

/* The restorable time is stored before the floor, which earlier versions rely on. */
static enum repo_result store_table(struct archive *a, const struct coverage *old, const struct coverage *now,
                                    bool is_deleted)
{
	char *reach = mem_fmt("t/" HEX "/reach/", now->table), *floor = mem_fmt("t/" HEX "/floor/", now->table);
	struct row_list had = { .n = 0 }, wanted = { .n = 0 };
	enum repo_result r = REPO_OK;

	list_table_markers(old, &had);
	list_table_markers(now, &wanted);
	for (size_t i = wanted.n; i > 0 && (r == REPO_OK || r == REPO_EXISTS); i--)
		if (!row_list_find(&had, row_list_at(&wanted, i - 1).key, NULL))
			r = legacy_objects_put(a, row_list_at(&wanted, i - 1).key, row_list_at(&wanted, i - 1).head,
			                       false);
	r = r == REPO_EXISTS ? REPO_OK : r;
	for (size_t i = 0; i < had.n && r == REPO_OK; i++)
		if (!row_list_find(&wanted, row_list_at(&had, i).key, NULL))
			r = delete_marker(a, row_list_at(&had, i).key, &wanted);
	if (r == REPO_OK && (is_deleted || now->time < old->time))
		r = delete_unwanted(a, bytes_str(reach), &wanted);
	if (r == REPO_OK && is_deleted)
		r = delete_unwanted(a, bytes_str(floor), &wanted);
	row_list_fini(&had);
	row_list_fini(&wanted);
	free(reach);
	free(floor);
	return r;
}

/* --- the shared times --------------------------------------------------------------------------------------------- */

struct table_change {
	struct coverage old, now;
	bool is_deleted;
};

static bool changes_shared_time(const struct table_change *x)
{
	return x->old.followed != x->now.followed || (x->now.followed && x->now.time != x->old.time) ||
	       x->now.time < x->old.time;
}

static int by_table(const void *table, const void *change)
{
	return mem_order_u64(table, &((const struct table_change *)change)->now.table);
}

/* Returns the latest time of a followed table. */
static uint64_t build_times(struct item_build *b, struct bytes before, const struct table_change *v, size_t n)
{
	uint64_t latest = 0;
	struct value one;

	item_build_item(b);
	attr_put_open(b, "Tables", ITEM_L);
	for (struct item_iter it = attr_iter(before, "Tables"); item_next_value(&it, &one);) {
		const struct table_change *x = bsearch(&(uint64_t){ attr_number(one.body, "Table") }, v, n, sizeof *v,
		                                       by_table);

		if (x == NULL || !changes_shared_time(x))
			item_build_raw(b, one.raw);
	}
	for (const struct table_change *x = v; x < v + n; x++) {
		if (!changes_shared_time(x) || x->now.time == 0)
			continue;
		item_build_open(b, ITEM_M);
		attr_put_u64(b, "Table", x->now.table);
		attr_put_u64(b, "Time", x->now.time);
		attr_put_u64(b, "Slots", x->now.slots);
		attr_put_bool(b, "Followed", x->now.followed);
		item_build_close(b);
		latest = MAX(latest, x->now.followed ? x->now.time : 0);
	}
	item_build_close(b);
	item_build_close(b);
	return latest;
}

/*
 * The name tells when the cluster last wrote, so it is no earlier than the times.  It outbids the previous name, unless
 * that stems from a clock that was far ahead; such a name hides the new object only until it is deleted here.
 */
static enum repo_result store_shared_times(struct archive *a, const struct table_change *v, size_t n)
{
	struct row_list old = { .n = 0 };
	enum repo_result r = legacy_tables_read_times(a, &old);
	struct bytes before = old.n > 0 ? row_list_at(&old, old.n - 1).head : BYTES_NONE;
	struct item_build head;
	uint64_t time, taken;
	char *name;

	item_build_init(&head);
	time = build_times(&head, before.n > 0 ? before : ITEM_EMPTY, v, n);
	time = MAX(time, clock_wall_us());
	for (size_t i = 0; i < old.n; i++)
		if (archive_match(row_list_at(&old, i).key, "reach/#", &taken) && !timestamp_is_ahead(taken, time))
			time = MAX(time, taken);
	name = mem_fmt("reach/" HEX, time + 1);
	if (r == REPO_OK)
		r = legacy_objects_put(a, name, item_build_view(&head), false);
	for (size_t i = 0; i < old.n && r == REPO_OK; i++)
		r = legacy_objects_delete(a, row_list_at(&old, i).key);
	item_build_fini(&head);
	row_list_fini(&old);
	free(name);
	return r;
}

/* --- all changes -------------------------------------------------------------------------------------------------- */

static struct table_change change_of(struct legacy_tables *t, const struct manifest_row *row, uint64_t table)
{
	struct table_change x = { .old.table = table, .now.table = table, .is_deleted = row->is_deleted };
	struct manifest_row old;

	pthread_mutex_lock(&t->lock);
	if (row_list_find(&t->rows, row->key, &old) && !old.is_deleted)
		coverage_decode(old.head, &x.old);
	pthread_mutex_unlock(&t->lock);
	if (!row->is_deleted)
		coverage_decode(row->head, &x.now);
	return x;
}

enum repo_result legacy_markers_store(struct archive *a, struct legacy_tables *t, const struct row_list *changes)
{
	size_t first = row_list_seek(changes, COVERAGE_DIR), n = 0;
	struct table_change *v = NULL;
	enum repo_result r = REPO_OK;
	bool shares = false;
	uint64_t table;

	while (first + n < changes->n && archive_match(row_list_at(changes, first + n).key, COVERAGE_DIR "#", &table)) {
		struct manifest_row row = row_list_at(changes, first + n);

		MEM_PUSH(v, n, change_of(t, &row, table));
		shares |= changes_shared_time(&v[n - 1]);
	}
	if (shares)
		r = store_shared_times(a, v, n);
	for (size_t i = 0; i < n; i++) {
		struct manifest_row row = row_list_at(changes, first + i);

		if (r == REPO_OK && (r = store_table(a, &v[i].old, &v[i].now, v[i].is_deleted)) == REPO_OK) {
			pthread_mutex_lock(&t->lock);
			row_list_put(&t->rows, &row);
			pthread_mutex_unlock(&t->lock);
		}
		coverage_fini(&v[i].old);
		coverage_fini(&v[i].now);
	}
	free(v);
	return r;
}
