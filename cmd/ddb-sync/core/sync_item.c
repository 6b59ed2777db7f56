#include "core/sync_item.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "json/djson.h"
#include "json/json_member.h"
#include "json/pjson.h"
#include "remote/data.h"

#define REPLICATION "aws:rep:" /* global tables of version 2017.11.29 add such attributes to each item */
#define EXPIRY_AGE_S_MAX ((uint64_t)5 * 365 * 86400) /* time to live ignores older times */

/* --- lists */

void sync_item_fini(struct sync_item *item)
{
	free(item->key);
	free(item->json);
	free(item->refusal);
	*item = (struct sync_item){ .key = NULL };
}

void sync_items_fini(struct sync_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		sync_item_fini(&items->v[i]);
	free(items->v);
	*items = (struct sync_items){ .n = 0 };
}

static size_t size_of(const struct sync_item *item)
{
	return sizeof *item + (item->key != NULL ? strlen(item->key) : 0) +
	       (item->json != NULL ? strlen(item->json) : 0);
}

void sync_items_add(struct sync_items *items, struct sync_item item)
{
	MEM_GROW(items->v, items->n, items->cap, 16);
	items->bytes += size_of(&item);
	items->v[items->n++] = item;
}

void sync_items_take(struct sync_items *items, struct sync_item *item)
{
	sync_items_add(items, *item);
	*item = (struct sync_item){ .key = NULL };
}

void sync_items_take_all(struct sync_items *items, struct sync_items *from)
{
	for (size_t i = 0; i < from->n; i++)
		sync_items_take(items, &from->v[i]);
	sync_items_fini(from);
}

static int by_key(const void *pa, const void *pb)
{
	const struct sync_item *a = pa, *b = pb;

	return a->table != b->table ? (a->table < b->table ? -1 : 1) : strcmp(a->key, b->key);
}

static int by_key_and_order(const void *pa, const void *pb)
{
	const struct sync_item *a = pa, *b = pb;
	int order = by_key(a, b);

	return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

void sync_items_sort(struct sync_items *items)
{
	size_t n = 0;

	for (size_t i = 0; i < items->n; i++)
		items->v[i].order = i;
	if (items->n > 1)
		qsort(items->v, items->n, sizeof *items->v, by_key_and_order);
	items->bytes = 0;
	for (size_t i = 0; i < items->n; i++) {
		if (i + 1 < items->n && by_key(&items->v[i], &items->v[i + 1]) == 0) {
			sync_item_fini(&items->v[i]);
		} else {
			items->bytes += size_of(&items->v[i]);
			items->v[n++] = items->v[i];
		}
	}
	items->n = n;
}

struct sync_item *sync_items_find(const struct sync_items *sorted, const struct sync_item *like)
{
	return sorted->n > 0 ? bsearch(like, sorted->v, sorted->n, sizeof *like, by_key) : NULL;
}

/* --- one item */

static bool may_be_replicated(struct bytes text)
{
	return memmem(text.p, text.n, REPLICATION, sizeof REPLICATION - 1) != NULL;
}

static void drop_replication(struct item_build *b)
{
	struct bytes view = item_build_view(b), name;
	uint8_t *item = mem_copy(view.p, view.n);
	struct item_iter it = item_iter((struct bytes){ item, view.n });
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v)) {
		if (!bytes_starts(name, BYTES_LIT(REPLICATION))) {
			item_build_name(b, name);
			item_build_raw(b, v.raw);
		}
	}
	item_build_close(b);
	free(item);
}

bool sync_item_read(struct json_read *r, struct item_build *b)
{
	if (r->token != JSON_OBJECT || djson_stored(r, b, &(struct djson_error){ .result = DJSON_OK }) != DJSON_OK)
		return false;
	if (may_be_replicated(item_build_view(b)))
		drop_replication(b);
	return true;
}

bool sync_item_parse(struct bytes json, struct item_build *b)
{
	struct json_read r;
	bool ok;

	json_read_init(&r, json, DATA_DEPTH_MAX);
	json_read_next(&r);
	ok = sync_item_read(&r, b) && json_read_finish(&r);
	json_read_fini(&r);
	return ok;
}

char *sync_item_json(struct bytes json, struct item_build *scratch)
{
	struct buf text = { 0 };

	if (!may_be_replicated(json))
		return mem_copy(json.p, json.n);
	if (!sync_item_parse(json, scratch))
		return NULL;
	djson_write_item(&(struct json_write){ .b = &text }, item_build_view(scratch));
	return buf_take_str(&text);
}

char *sync_item_key(const struct sync_table *t, struct bytes item)
{
	const struct key_schema *key = &t->schema[SYNC_SOURCE].key;
	struct buf text = { 0 };
	struct json_write w = { .b = &text };
	struct value v;

	json_write_object(&w);
	for (size_t i = 0; i < key->n; i++) {
		if (!item_get(item, key->part[i].name, &v) || v.tag != key->part[i].tag) {
			buf_fini(&text);
			return NULL;
		}
		json_write_key(&w, key->part[i].name);
		djson_write_value(&w, v);
	}
	json_write_object_end(&w);
	return buf_take_str(&text);
}

static bool has_expired(struct bytes item, const char *attribute, uint64_t now_s)
{
	struct num when, now = num_of_u64(now_s);
	struct num oldest = num_of_u64(now_s > EXPIRY_AGE_S_MAX ? now_s - EXPIRY_AGE_S_MAX : 0);
	struct value v;

	if (attribute == NULL || !item_get(item, bytes_str(attribute), &v) || !item_value_num(v, &when))
		return false;
	return num_cmp(&when, &now) <= 0 && num_cmp(&when, &oldest) > 0;
}

/* The binary form has numbers by value, and sets and maps sorted. */
struct sync_image sync_item_image(const struct sync_table *t, struct bytes item, uint64_t now_ms)
{
	const char *ttl = t->schema[t->schema[SYNC_SOURCE].ttl != NULL ? SYNC_SOURCE : SYNC_TARGET].ttl;
	struct sync_image image = { .exists = true, .expired = has_expired(item, ttl, now_ms / 1000) };
	uint8_t digest[HASH_SHA256_BYTES];

	hash_sha256(item, digest);
	memcpy(image.digest, digest, sizeof image.digest);
	return image;
}

/* --- records */

/*
 * Only an expiry by the source's attribute is harmless.  A global table has a userIdentity only in the region that has
 * deleted the item first.
 */
static enum sync_change kind_of_removal(const struct sync_table *t, enum sync_side side, struct bytes record,
                                        struct bytes change, uint64_t now_ms, struct item_build *b)
{
	const char *ttl = t->schema[SYNC_SOURCE].ttl;
	struct bytes raw;
	bool by_service = json_member(record, "userIdentity", &raw) && !bytes_is(raw, "null");

	if (by_service && side == SYNC_SOURCE)
		return SYNC_EXPIRY;
	if (ttl == NULL || t->schema[side].ttl == NULL || !(by_service || t->global[side]))
		return SYNC_DELETE;
	if (!json_member(change, "OldImage", &raw) || !sync_item_parse(raw, b))
		return by_service ? SYNC_EXPIRY : SYNC_DELETE_OR_EXPIRY;
	return has_expired(item_build_view(b), ttl, (now_ms + SHARDS_CLOCKS_MS) / 1000) ? SYNC_EXPIRY : SYNC_DELETE;
}

bool sync_items_add_record(struct sync_items *records, struct sync_table *t, enum sync_side side, struct bytes record,
                           uint64_t now_ms, struct item_build *scratch)
{
	bool removed = json_member_is(record, "eventName", "REMOVE"),
	     has_image = !removed && sync_table_has_images(t, side);
	struct sync_item item = { .table = t };
	struct bytes change, raw;

	if (!json_member(record, "dynamodb", &change) || !json_member(change, has_image ? "NewImage" : "Keys", &raw) ||
	    !sync_item_parse(raw, scratch) || (item.key = sync_item_key(t, item_build_view(scratch))) == NULL)
		return false;
	if (removed)
		item.change = kind_of_removal(t, side, record, change, now_ms, scratch);
	if (has_image) {
		item.image[side] = sync_item_image(t, item_build_view(scratch), now_ms);
		item.json = side == SYNC_SOURCE ? sync_item_json(raw, scratch) : NULL;
		item.bytes = raw.n;
		sync_table_note_size(t, raw.n);
	}
	sync_items_add(records, item);
	return true;
}

/* --- differences */

bool sync_image_eq(const struct sync_image *a, const struct sync_image *b)
{
	return a->exists == b->exists && memcmp(a->digest, b->digest, sizeof a->digest) == 0;
}

bool sync_item_differs(const struct sync_item *item)
{
	return !sync_image_eq(&item->image[SYNC_SOURCE], &item->image[SYNC_TARGET]);
}

bool sync_item_has_expired(const struct sync_item *item)
{
	const struct sync_image *source = &item->image[SYNC_SOURCE], *target = &item->image[SYNC_TARGET];

	return (source->expired || !source->exists) && (target->expired || !target->exists);
}

const char *sync_item_difference(const struct sync_item *item)
{
	return !item->image[SYNC_TARGET].exists ? "missing" : !item->image[SYNC_SOURCE].exists ? "extra" : "changed";
}

void sync_item_put_key(struct buf *out, const struct sync_item *item)
{
	struct item_build b;

	item_build_init(&b);
	if (sync_item_parse(bytes_str(item->key), &b))
		pjson_write_item(&(struct json_write){ .b = out }, item_build_view(&b));
	item_build_fini(&b);
}
