#include "verify/findings.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "format/object.h"

#define STATE "state/verified"
#define DAMAGE "state/damage-"
#define DAMAGE_KEY DAMAGE "%s-%016" PRIx64
#define TEXTS_BYTES_MAX 400 /* after so much, the report only names the tables, */
#define NAMES_BYTES_MAX 600 /* and after so much it only counts them */

static void put_bytes(struct item_build *b, const char *name, const struct buf *value)
{
	item_build_name(b, bytes_str(name));
	item_build_b(b, buf_view(value));
}

/* --- damage ------------------------------------------------------------------------------------------------------- */

void findings_fini(struct finding *f)
{
	free(f->name);
	coverage_fini(&f->times);
	row_list_fini(&f->hidden);
	buf_fini(&f->text);
}

static void decode(struct bytes head, struct finding *out)
{
	struct bytes name = object_bytes(head, "TableName"), times = object_bytes(head, "Times");

	*out = (struct finding){ .table = attr_number(head, "Table"),
		                 .name = mem_copy(name.p, name.n),
		                 .objects = attr_number(head, "Objects"),
		                 .backups = attr_number(head, "Backups"),
		                 .acknowledged = !attr_is(head, "Acknowledged", ITEM_FALSE) };
	if (item_check(times))
		coverage_decode(times, &out->times);
	row_list_decode(object_bytes(head, "Hidden"), &out->hidden);
	buf_bytes(&out->text, object_bytes(head, "Text"));
}

static void encode(const struct finding *f, struct item_build *b)
{
	struct buf times = { 0 }, hidden = { 0 };

	coverage_encode(&f->times, &times);
	row_list_encode(&f->hidden, &hidden);
	item_build_init(b);
	item_build_item(b);
	attr_put_u64(b, "Table", f->table);
	attr_put_str(b, "TableName", f->name != NULL ? f->name : "");
	attr_put_u64(b, "Objects", f->objects);
	attr_put_u64(b, "Backups", f->backups);
	attr_put_bool(b, "Acknowledged", f->acknowledged);
	put_bytes(b, "Times", &times);
	put_bytes(b, "Hidden", &hidden);
	put_bytes(b, "Text", &f->text);
	item_build_close(b);
	buf_fini(&times);
	buf_fini(&hidden);
}

/* In format 1 a row may be damaged or have an unknown key.  It then counts as empty, and the next check replaces it. */
static struct bytes head_of(const struct rows *r)
{
	return r->row.head.n > 0 ? r->row.head : ITEM_EMPTY;
}

int findings_get(struct archive *own, const char *folder, uint64_t table, struct finding *out)
{
	struct rows r = rows_begin(own, DAMAGE_KEY, folder, table);

	decode(rows_next(&r) ? head_of(&r) : ITEM_EMPTY, out);
	return rows_end(&r);
}

int findings_put_new(struct archive *own, const char *folder, const struct finding *f)
{
	struct item_build b;
	int code;

	encode(f, &b);
	code = rows_put_head(own, item_build_view(&b), DAMAGE_KEY, folder, f->table);
	item_build_fini(&b);
	return code;
}

int findings_put(struct archive *own, const char *folder, const struct finding *f)
{
	struct rows r = rows_begin(own, DAMAGE_KEY, folder, f->table);
	bool exists = rows_next(&r), is_empty = f->objects == 0 && f->text.n == 0;
	struct item_build b;

	encode(f, &b);
	if (exists && is_empty)
		r.code = rows_delete(own, "%s", r.row.key);
	else if (r.code == 0 && !is_empty && !(exists && bytes_eq(r.row.head, item_build_view(&b))))
		r.code = rows_put_head(own, item_build_view(&b), DAMAGE_KEY, folder, f->table);
	item_build_fini(&b);
	return rows_end(&r);
}

int findings_tables(struct archive *own, const char *folder, uint64_t **v, size_t *n)
{
	struct rows r = rows_begin(own, DAMAGE "%s-", folder);
	uint64_t table;

	while (rows_next(&r))
		if (archive_match(rows_rest(&r), "#", &table) && table != FINDINGS_MANIFEST)
			MEM_PUSH(*v, *n, table);
	return rows_end(&r);
}

int findings_hash(struct archive *own, uint64_t *hash)
{
	struct rows r = rows_begin(own, DAMAGE);

	*hash = BYTES_FNV;
	while (rows_next(&r))
		*hash = bytes_fnv(*hash, r.row.head);
	return rows_end(&r);
}

int findings_acknowledge(struct archive *own, const char *name, uint64_t *n)
{
	struct rows r = rows_begin(own, DAMAGE);

	while (rows_next(&r)) {
		struct item_build b;
		struct finding f;

		decode(head_of(&r), &f);
		if (!f.acknowledged && (name == NULL || strcmp(name, f.name) == 0)) {
			f.acknowledged = true;
			encode(&f, &b);
			r.code = rows_put_head(own, item_build_view(&b), "%s", r.row.key);
			item_build_fini(&b);
			++*n;
		}
		findings_fini(&f);
	}
	return rows_end(&r);
}

int findings_sum(struct archive *own, struct findings_sum *out)
{
	struct rows r = rows_begin(own, DAMAGE);
	struct buf text = { 0 };
	uint64_t unnamed = 0;

	*out = (struct findings_sum){ .text = NULL };
	while (rows_next(&r)) {
		struct bytes head = head_of(&r), lost = object_bytes(head, "Text");

		out->objects += attr_number(head, "Objects");
		out->backups += attr_number(head, "Backups");
		if (lost.n == 0 || !attr_is(head, "Acknowledged", ITEM_FALSE))
			continue;
		if (out->alarms++ == 0 || text.n + lost.n < TEXTS_BYTES_MAX)
			buf_fmt(&text, "%.*s; ", BYTES_ARG(lost));
		else if (text.n < NAMES_BYTES_MAX && attr_string(head, "TableName").n > 0)
			buf_fmt(&text, "also table %.*s; ", BYTES_ARG(attr_string(head, "TableName")));
		else
			unnamed++;
	}
	if (unnamed > 0)
		buf_fmt(&text, "and %" PRIu64 " more; ", unnamed);
	if (out->alarms > 0)
		out->text =
			mem_fmt("the archive is damaged: %.*s`ddb-archive verify --quick` lists it all; restore the "
		                "objects from a copy and run `ddb-archive mend`, or accept the loss with "
		                "`ddb-archive acknowledge`",
		                BYTES_ARG(text));
	buf_fini(&text);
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
	buf_bytes(&out->inherited, object_bytes(head, "Inherited"));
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
	put_bytes(&b, "Inherited", &s->inherited);
	item_build_close(&b);
	code = rows_put_head(own, item_build_view(&b), STATE);
	item_build_fini(&b);
	return code;
}
