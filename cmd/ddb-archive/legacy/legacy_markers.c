#include "legacy/legacy_markers.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/attr.h"
#include "legacy/legacy_times.h"
#include "manifest/coverage.h"

#define HEX "%016" PRIx64
#define HEX_DIGITS 16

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

/* The floor of format 1 is the end of the last gap. */
static void list_table_markers(const struct coverage *c, bool has_own_time, struct row_list *out)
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
	if (c->time > 0 && has_own_time)
		add_time_marker(out, c, "reach", c->time);
}

/* Delete the markers in `dir` that are not wanted, up to the last one that begins with `last`. */
static enum repo_result delete_unwanted(struct archive *a, const char *dir, struct bytes last,
                                        const struct row_list *wanted)
{
	struct row_list found = { .n = 0 };
	enum repo_result r = legacy_objects_list(a, dir, "", &found);

	for (size_t i = found.n; i > 0 && r == REPO_OK; i--) {
		const char *name = row_list_at(&found, i - 1).key;

		if (strncmp(name, (const char *)last.p, last.n) <= 0 && !row_list_find(wanted, name, NULL))
			r = legacy_objects_delete(a, name);
	}
	row_list_fini(&found);
	return r;
}

/*
 * Concurrent writers leave several times, floors and gaps where one applies.  So the earlier ones go with the marker.
 * The later ones stay, because they are news, unless `all` is set.
 */
static enum repo_result delete_marker(struct archive *a, const char *name, bool all, const struct row_list *wanted)
{
	struct bytes whole = bytes_str(name);
	size_t dir_length;
	enum repo_result r;
	char *dir;

	if (bytes_starts(whole, BYTES_LIT("ahead/0000000000000000/"))) /* all tables share these */
		return REPO_OK;
	if (bytes_starts(whole, BYTES_LIT("gap/")))
		dir_length = strlen("gap/") + HEX_DIGITS + 1;
	else if (bytes_starts(whole, BYTES_LIT("t/")))
		dir_length = whole.n - HEX_DIGITS;
	else
		return legacy_objects_delete(a, name);
	dir = mem_copy(name, dir_length);
	r = delete_unwanted(a, dir, (struct bytes){ whole.p, all ? dir_length : dir_length + HEX_DIGITS }, wanted);
	free(dir);
	return r;
}

struct table_change {
	struct coverage old, now;
	struct manifest_row row;
};

static bool goes_back(const struct table_change *x)
{
	return x->now.time < x->old.time || x->row.is_deleted;
}

/*
 * The restorable time is stored before the floor, which earlier versions rely on.  The time of a followed table is in
 * the shared object.  But its first one gets a marker, too, because a concurrent writer may leave the table out there.
 */
static enum repo_result store_table(struct archive *a, const struct table_change *x)
{
	struct row_list had = { .n = 0 }, wanted = { .n = 0 };
	enum repo_result r = REPO_OK;

	list_table_markers(&x->old, !x->old.followed || goes_back(x), &had);
	list_table_markers(&x->now, !x->old.followed || !x->now.followed, &wanted);
	if (x->row.is_deleted) { /* the row of an expired table does not show these */
		add_time_marker(&had, &x->old, "floor", 0);
		add_time_marker(&had, &x->old, "reach", 0);
	}
	for (size_t i = wanted.n; i > 0 && r == REPO_OK; i--) {
		struct manifest_row marker = row_list_at(&wanted, i - 1);

		if (!row_list_find(&had, marker.key, NULL) &&
		    (r = legacy_objects_put(a, marker.key, marker.head, false)) == REPO_EXISTS)
			r = REPO_OK;
	}
	for (size_t i = 0; i < had.n && r == REPO_OK; i++)
		if (!row_list_find(&wanted, row_list_at(&had, i).key, NULL))
			r = delete_marker(a, row_list_at(&had, i).key, goes_back(x), &wanted);
	row_list_fini(&had);
	row_list_fini(&wanted);
	return r;
}

/* --- the shared times --------------------------------------------------------------------------------------------- */

static bool changes_shared_time(const struct table_change *x)
{
	return x->old.followed != x->now.followed || (x->now.followed && x->now.time != x->old.time) || goes_back(x);
}

/* Another writer may have stored a later time since the edit has read the row.  Only an edit that lowers it does so. */
static void change_shared_time(struct legacy_times *times, const struct table_change *x)
{
	struct legacy_time *e = legacy_times_find(times, x->now.table);

	if (e == NULL) {
		MEM_PUSH(times->v, times->n, (struct legacy_time){ .table = x->now.table });
		e = &times->v[times->n - 1];
	}
	if (x->now.time >= e->time || goes_back(x)) {
		e->time = x->now.time;
		e->slots = x->now.slots;
	}
	if (x->now.followed != x->old.followed)
		e->followed = x->now.followed;
}

static enum repo_result store_shared_times(struct archive *a, const struct table_change *v, size_t n)
{
	struct legacy_times times;
	enum repo_result r = legacy_times_read(a, &times);

	for (const struct table_change *x = v; x < v + n; x++)
		if (changes_shared_time(x))
			change_shared_time(&times, x);
	if (r == REPO_OK)
		r = legacy_times_store(a, &times);
	legacy_times_fini(&times);
	return r;
}

/* --- all changes -------------------------------------------------------------------------------------------------- */

static void read_row(struct legacy_tables *t, const char *key, uint64_t table, struct coverage *out)
{
	struct manifest_row row;

	*out = (struct coverage){ .table = table };
	pthread_mutex_lock(&t->lock);
	if (row_list_find(&t->rows, key, &row) && !row.is_deleted)
		coverage_decode(row.head, out);
	pthread_mutex_unlock(&t->lock);
}

static void note_row(struct legacy_tables *t, const struct manifest_row *row)
{
	pthread_mutex_lock(&t->lock);
	row_list_put(&t->rows, row);
	pthread_mutex_unlock(&t->lock);
}

static bool has_same_periods(const struct coverage *x, const struct coverage *y)
{
	bool is_same = x->floor == y->floor && x->ranges == y->ranges;

	for (size_t i = 0; i < x->ranges && is_same; i++)
		is_same = x->range[i].from == y->range[i].from && x->range[i].to == y->range[i].to &&
		          x->range[i].acknowledged == y->range[i].acknowledged;
	return is_same;
}

/*
 * Times and intents may be stored in any order.  But the markers of floors and gaps refer to each other, so an edit
 * that changes them must have seen the present ones.  If it has not, t gets those, and the result is REPO_EXISTS.
 * A dropped table is exempt.  It has no writers, and this very commit may just have stored that it has expired.
 */
static enum repo_result check_periods(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                      const struct table_change *v, size_t n)
{
	struct legacy_tables *fresh = legacy_tables_new();
	struct row_list rows = { .n = 0 };
	enum repo_result r = REPO_OK;
	bool is_outdated = false;

	for (size_t i = 0; i < n && r == REPO_OK; i++) {
		const struct table_change *x = &v[i];
		struct manifest_row row = { x->row.key, .is_deleted = true };
		struct coverage found;

		if (x->now.dropped > 0 || has_same_periods(&x->old, &x->now))
			continue;
		r = legacy_tables_list(a, fresh, heads, n > 1 ? 0 : x->now.table, &rows);
		read_row(fresh, row.key, x->now.table, &found);
		if (r == REPO_OK && !has_same_periods(&x->old, &found)) {
			row_list_find(&rows, row.key, &row);
			note_row(t, &row);
			is_outdated = true;
		}
		coverage_fini(&found);
	}
	row_list_fini(&rows);
	legacy_tables_release(fresh);
	return r == REPO_OK && is_outdated ? REPO_EXISTS : r;
}

enum repo_result legacy_markers_store(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                      const struct row_list *changes)
{
	struct table_change *v = NULL;
	enum repo_result r;
	bool shares = false;
	size_t n = 0;

	for (size_t i = row_list_seek(changes, COVERAGE_DIR); i < changes->n; i++) {
		struct table_change x = { .row = row_list_at(changes, i) };

		if (!archive_match(x.row.key, COVERAGE_DIR "#", &x.now.table))
			break;
		read_row(t, x.row.key, x.now.table, &x.old);
		if (!x.row.is_deleted)
			coverage_decode(x.row.head, &x.now);
		shares |= changes_shared_time(&x);
		MEM_PUSH(v, n, x);
	}
	r = check_periods(a, t, heads, v, n);
	if (r == REPO_OK && shares)
		r = store_shared_times(a, v, n);
	for (struct table_change *x = v; x < v + n; x++) {
		if (r == REPO_OK && (r = store_table(a, x)) == REPO_OK)
			note_row(t, &x->row);
		coverage_fini(&x->old);
		coverage_fini(&x->now);
	}
	free(v);
	return r;
}
