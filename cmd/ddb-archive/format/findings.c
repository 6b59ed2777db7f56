#include "format/findings.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "format/object.h"
#include "format/predecessor.h"

#define STATE "state/verified"
#define DAMAGE_KEY FINDINGS_DIR "%s-%016" PRIx64

static void put_bytes(struct item_build *b, const char *name, const struct buf *value)
{
	item_build_name(b, bytes_str(name));
	item_build_b(b, buf_view(value));
}

/* --- damage ------------------------------------------------------------------------------------------------------- */

void findings_fini(struct finding *f)
{
	free(f->key);
	buf_fini(&f->stored);
	free(f->name);
	coverage_fini(&f->times);
	row_list_fini(&f->hidden);
	buf_fini(&f->text);
}

/* In format 1 a row may be damaged or have an unknown key.  It then counts as empty, and the next check replaces it. */
static struct bytes head_of(const struct rows *r)
{
	return r->row.head.n > 0 ? r->row.head : ITEM_EMPTY;
}

/* Takes ownership of the key.  `stored` is empty if there is no such row. */
static void decode(char *key, struct bytes stored, struct finding *out)
{
	struct bytes head = stored.n > 0 ? stored : ITEM_EMPTY;
	struct bytes name = object_bytes(head, "TableName"), times = object_bytes(head, "Times");

	*out = (struct finding){ .key = key,
		                 .table = attr_number(head, "Table"),
		                 .name = mem_copy(name.p, name.n),
		                 .objects = attr_number(head, "Objects"),
		                 .backups = attr_number(head, "Backups"),
		                 .acknowledged = !attr_is(head, "Acknowledged", ITEM_FALSE) };
	buf_bytes(&out->stored, stored);
	if (item_check(times))
		coverage_decode(times, &out->times);
	row_list_decode(object_bytes(head, "Hidden"), &out->hidden);
	buf_bytes(&out->text, object_bytes(head, "Text"));
}

int findings_get(struct archive *own, const char *folder, uint64_t table, struct finding *out)
{
	struct rows r = rows_begin(own, DAMAGE_KEY, folder, table);

	decode(mem_fmt(DAMAGE_KEY, folder, table), rows_next(&r) ? head_of(&r) : BYTES_NONE, out);
	return rows_end(&r);
}

int findings_replace(struct archive *own, const struct finding *old, const struct finding *now)
{
	struct buf times = { 0 }, hidden = { 0 };
	struct item_build b;
	int code = 0;

	if (now->objects == 0 && now->text.n == 0)
		return old->stored.n > 0 ? rows_delete(own, "%s", old->key) : 0;
	coverage_encode(&now->times, &times);
	row_list_encode(&now->hidden, &hidden);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Table", now->table);
	attr_put_str(&b, "TableName", now->name != NULL ? now->name : "");
	attr_put_u64(&b, "Objects", now->objects);
	attr_put_u64(&b, "Backups", now->backups);
	attr_put_bool(&b, "Acknowledged", now->acknowledged);
	put_bytes(&b, "Times", &times);
	put_bytes(&b, "Hidden", &hidden);
	put_bytes(&b, "Text", &now->text);
	item_build_close(&b);
	if (!bytes_eq(buf_view(&old->stored), item_build_view(&b)))
		code = rows_put_head(own, item_build_view(&b), "%s", old->key);
	item_build_fini(&b);
	buf_fini(&times);
	buf_fini(&hidden);
	return code;
}

int findings_put_lost_pages(struct archive *own, const char *folder)
{
	struct finding f = { .key = mem_fmt(DAMAGE_KEY, folder, FINDINGS_PAGES), .table = FINDINGS_PAGES };
	int code;

	buf_fmt(&f.text,
	        "the folder %s lacks both copies of a page of its manifest, so backups and tables may be missing from "
	        "it",
	        folder);
	code = findings_replace(own, &f, &f);
	findings_fini(&f);
	return code;
}

int findings_exclude(const struct archive *view, struct coverage *c)
{
	struct archive own = predecessor_view(view, view->timeline);
	struct finding f = { .key = NULL };
	int code = predecessor_is_view(view) ? findings_get(&own, view->id, c->table, &f) : 0;

	for (size_t k = 0; k < f.times.ranges; k++)
		coverage_exclude(c, &f.times.range[k]);
	findings_fini(&f);
	return code;
}

int findings_hash(struct archive *own, uint64_t *hash)
{
	struct rows r = rows_begin(own, FINDINGS_DIR);

	*hash = BYTES_FNV;
	while (rows_next(&r))
		*hash = bytes_fnv(*hash, r.row.head);
	return rows_end(&r);
}

int findings_acknowledge(struct archive *own, const char *name, uint64_t *n)
{
	struct rows r = rows_begin(own, FINDINGS_DIR);

	while (rows_next(&r)) {
		struct finding f;

		decode(mem_str(r.row.key), head_of(&r), &f);
		if (!f.acknowledged && (name == NULL || strcmp(name, f.name) == 0)) {
			f.acknowledged = true;
			r.code = findings_replace(own, &f, &f);
			++*n;
		}
		findings_fini(&f);
	}
	return rows_end(&r);
}

/* --- the checks --------------------------------------------------------------------------------------------------- */

int findings_get_state(struct archive *own, struct findings_state *out)
{
	struct rows r = rows_begin(own, STATE);
	struct bytes head = rows_next(&r) ? head_of(&r) : ITEM_EMPTY;

	*out = (struct findings_state){ .listed = attr_number(head, "Listed"),
		                        .read = attr_number(head, "Read"),
		                        .pass_began = attr_number(head, "PassBegan"),
		                        .place = attr_number(head, "Place") % FINDINGS_PLACES,
		                        .renewed = attr_number(head, "Renewed"),
		                        .mended = attr_number(head, "Mended"),
		                        .missing_key = attr_number(head, "MissingKey") };
	return rows_end(&r);
}

int findings_put_state(struct archive *own, const struct findings_state *s)
{
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Listed", s->listed);
	attr_put_u64(&b, "Read", s->read);
	attr_put_u64(&b, "PassBegan", s->pass_began);
	attr_put_u64(&b, "Place", s->place);
	attr_put_u64(&b, "Renewed", s->renewed);
	attr_put_u64(&b, "Mended", s->mended);
	attr_put_u64(&b, "MissingKey", s->missing_key);
	item_build_close(&b);
	code = rows_put_head(own, item_build_view(&b), STATE);
	item_build_fini(&b);
	return code;
}
