#include "row_diff.h"

#include <stdlib.h>
#include <uthash.h>

#include "archive_copy.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/global_json.h"
#include "finding.h"
#include "item/item.h"
#include "json/item_json.h"

struct row {
	UT_hash_handle hh;
	struct bytes key, value; /* owned */
	bool seen;
};

struct rows {
	struct row **v; /* in key order */
	size_t n, cap;
};

static void add_row(void *arg, struct bytes key, struct bytes value)
{
	struct rows *r = arg;

	MEM_GROW(r->v, r->n, r->cap, 64);
	r->v[r->n] = mem_new(sizeof **r->v);
	r->v[r->n]->key = bytes_copy(key);
	r->v[r->n++]->value = bytes_copy(value);
}

static void rows_fini(struct rows *r)
{
	for (size_t i = 0; i < r->n; i++) {
		free((void *)r->v[i]->key.p);
		free((void *)r->v[i]->value.p);
		free(r->v[i]);
	}
	free(r->v);
	*r = (struct rows){ 0 };
}

static bool read_bucket(struct replicas *c, size_t copy, unsigned bucket, enum digest_rows what, struct rows *out)
{
	uint8_t low[8], high[8];
	struct bytes from = digest_first_key(c->range, bucket, low);
	struct bytes to = bucket + 1 < DIGEST_BUCKETS ? digest_first_key(c->range, bucket + 1, high) : BYTES_NONE;

	return replicas_rows(c, copy, from, to, what, add_row, out);
}

/* --- what is said of a key ---------------------------------------------------------------------------------------- */

struct details {
	struct buf shown, values;
	struct json_write w;
};

static void show_key(const struct replicas *c, struct bytes key, struct buf *out)
{
	if (!key_is_system(key) && key_local(key) == 0 && c->location.table.key.n > 0)
		global_json_key(&(struct json_write){ .b = out }, &c->location.table.key, key, false);
}

static void begin_value(struct details *t, const char *name, const char *of)
{
	json_write_object(&t->w);
	json_put_str(&t->w, name, of);
}

static void put_item(struct details *t, struct bytes item)
{
	json_write_name(&t->w, "item");
	if (item.n > 0)
		item_json_item(&t->w, item, true);
	else
		json_write_null(&t->w);
}

static void put_row(void *arg, struct bytes key, struct bytes row)
{
	struct details *t = arg;
	struct cur c = cur_of(row);
	struct item_head head;
	struct buf hex = { 0 };
	struct bytes item;

	if (item_head_get(&c, &head)) {
		json_put_u64(&t->w, "slot", head.slot);
		json_put_u64(&t->w, "time_us", head.time_us);
		if (head.flags & ITEM_HEAD_VERSIONED) {
			json_put_u64(&t->w, "version_us", head.version_us);
			json_put_u64(&t->w, "region", head.region);
		}
	}
	if (digest_item(key, row, &item) && item_check(item)) {
		put_item(t, item);
		return;
	}
	buf_hex(&hex, row);
	json_put_string(&t->w, "row", buf_view(&hex));
	buf_fini(&hex);
}

/* What each replica has under key. */
static void put_replica_values(struct replicas *c, struct bytes key, struct details *t)
{
	struct buf behind = { 0 };

	buf_bytes(&behind, key);
	buf_u8(&behind, 0);
	for (size_t i = 0; i < c->n; i++) {
		if (c->copy[i].away || c->copy[i].damaged)
			continue;
		begin_value(t, "node", c->copy[i].node);
		replicas_rows(c, i, key, buf_view(&behind), DIGEST_WHOLE_ROWS, put_row, t);
		json_write_object_end(&t->w);
	}
	buf_fini(&behind);
}

static int add_finding(struct replicas *c, const char *scope, enum judge_verdict verdict, const char *node,
                       struct bytes key, const struct bytes *archived)
{
	char *table = mem_fmt("%.*s", BYTES_ARG(c->location.table.name));
	struct details t = { .w = { .b = NULL } };
	struct finding f = { .verdict = verdict,
		             .scope = scope,
		             .table = table[0] != '\0' ? table : REPLICAS_CATALOGUE,
		             .partition = c->part->group,
		             .slot = c->slot,
		             .node = node,
		             .key = key };
	int code;

	t.w.b = &t.values;
	show_key(c, key, &t.shown);
	json_write_array(&t.w);
	put_replica_values(c, key, &t);
	if (archived != NULL) {
		begin_value(&t, "node", "archive");
		put_item(&t, *archived);
		json_write_object_end(&t.w);
	}
	json_write_array_end(&t.w);
	f.shown = buf_view(&t.shown);
	f.values = buf_view(&t.values);
	code = finding_put(c->s, &f);
	buf_fini(&t.shown);
	buf_fini(&t.values);
	free(table);
	return code;
}

/* --- between replicas --------------------------------------------------------------------------------------------- */

/* The lowest key that is left in any of them; empty: none. */
static struct bytes lowest(const struct rows *r, const size_t *at, size_t n)
{
	struct bytes key = BYTES_NONE;

	for (size_t i = 0; i < n; i++)
		if (at[i] < r[i].n && (key.n == 0 || bytes_cmp(r[i].v[at[i]]->key, key) < 0))
			key = r[i].v[at[i]]->key;
	return key;
}

/* Does copy `of` differ from the majority of the others?  With `any`: does it differ from any of them? */
static bool differs(const struct replicas *c, const struct bytes *value, size_t of, bool any)
{
	size_t same = 0, others = 0;

	for (size_t i = 0; i < c->n; i++) {
		if (i == of || c->copy[i].away || c->copy[i].damaged)
			continue;
		others++;
		same += bytes_eq(value[i], value[of]);
	}
	return any ? same < others : same < others && 2 * same <= others;
}

static int compare_rows(struct replicas *c, const char *scope, const struct judge_finding *f, struct rows *r, size_t *n)
{
	size_t at[JUDGE_COPIES_MAX] = { 0 }, of = f->copy;
	bool any = f->verdict == JUDGE_UNCLEAR;
	struct bytes key;
	int code = 0;

	while (any && of + 1 < c->n && (c->copy[of].away || c->copy[of].damaged))
		of++;
	while (code == 0 && *n < ROW_DIFF_MAX && (key = lowest(r, at, c->n)).n > 0) {
		struct bytes value[JUDGE_COPIES_MAX] = { { NULL, 0 } };

		for (size_t i = 0; i < c->n; i++)
			if (at[i] < r[i].n && bytes_eq(r[i].v[at[i]]->key, key))
				value[i] = r[i].v[at[i]++]->value;
		if (!differs(c, value, of, any))
			continue;
		code = add_finding(c, scope, f->verdict, any ? NULL : c->copy[of].node, key, NULL);
		++*n;
	}
	return code;
}

int row_diff_replicas(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n)
{
	struct rows r[JUDGE_COPIES_MAX] = { { NULL, 0, 0 } };
	int code = 0;

	*n = 0;
	for (size_t i = 0; i < c->n; i++)
		if (!c->copy[i].away && !c->copy[i].damaged && !read_bucket(c, i, f->bucket, DIGEST_ROW_HASHES, &r[i]))
			code = DDB_EXIT_UNAVAILABLE;
	if (code == 0)
		code = compare_rows(c, scope, f, r, n);
	for (size_t i = 0; i < c->n; i++)
		rows_fini(&r[i]);
	return code;
}

/* --- with the archive --------------------------------------------------------------------------------------------- */

struct row_checking {
	struct replicas *c;
	const char *scope;
	struct row *rows; /* uthash by key */
	size_t *n;
	int code;
};

static void add_archive_finding(struct row_checking *k, struct bytes key, struct bytes archived)
{
	if (k->code == 0 && *k->n < ROW_DIFF_MAX) {
		k->code = add_finding(k->c, k->scope, JUDGE_ARCHIVE, NULL, key, &archived);
		++*k->n;
	}
}

static void check_item(void *arg, struct bytes key, struct bytes item)
{
	struct row_checking *k = arg;
	struct bytes ours;
	struct row *r;

	HASH_FIND(hh, k->rows, key.p, key.n, r);
	if (r != NULL)
		r->seen = true;
	if (r == NULL || !digest_item(key, r->value, &ours) || !bytes_eq(ours, item))
		add_archive_finding(k, key, item);
}

int row_diff_archive(struct replicas *c, const char *scope, const struct judge_finding *f, size_t *n)
{
	struct row_checking k = { .c = c, .scope = scope, .n = n };
	struct rows all = { 0 };
	size_t i = 0;
	struct bytes item;
	int code;

	*n = 0;
	while (i < c->n && (c->copy[i].away || c->copy[i].damaged))
		i++;
	if (i == c->n || !read_bucket(c, i, f->bucket, DIGEST_WHOLE_ROWS, &all)) {
		rows_fini(&all);
		return DDB_EXIT_UNAVAILABLE;
	}
	for (size_t at = 0; at < all.n; at++)
		HASH_ADD_KEYPTR(hh, k.rows, all.v[at]->key.p, all.v[at]->key.n, all.v[at]);
	code = archive_copy_items(c, f->bucket, check_item, &k);
	for (size_t at = 0; at < all.n && code == 0; at++)
		if (!all.v[at]->seen && digest_item(all.v[at]->key, all.v[at]->value, &item))
			add_archive_finding(&k, all.v[at]->key, BYTES_NONE);
	HASH_CLEAR(hh, k.rows);
	rows_fini(&all);
	return code != 0 ? code : k.code;
}
