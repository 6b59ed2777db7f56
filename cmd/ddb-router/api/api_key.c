#include "api/api_answer.h"
#include "api/api_key.h"

static void empty_message(struct buf *out, const struct key_part *part)
{
	buf_str(out, "One or more parameter values are not valid. ");
	buf_fmt(out, "The AttributeValue for a key attribute cannot contain an empty %s value. Key: ",
	        part->tag == ITEM_B ? "binary" : "string");
	buf_bytes(out, part->name);
}

void api_key_message(struct buf *out, const struct key_schema *s, enum key_result result, size_t part,
                     struct bytes item, bool exact)
{
	struct value v;

	switch (result) {
	case KEY_OK:
		return;
	case KEY_EMPTY:
		empty_message(out, &s->part[part]);
		return;
	case KEY_PARTITION_TOO_LARGE:
	case KEY_SORT_TOO_LARGE:
		buf_str(out, key_too_large(result == KEY_SORT_TOO_LARGE));
		return;
	case KEY_MISSING:
	case KEY_WRONG_TYPE:
	case KEY_EXTRA:
	case KEY_BAD_VECTOR:
	case KEY_ITEM_TOO_LARGE:
		break;
	}
	if (exact) {
		buf_str(out, "The provided key element does not match the schema");
	} else if (result == KEY_MISSING) {
		buf_str(out, DJSON_PREFIX "Missing the key ");
		buf_bytes(out, s->part[part].name);
		buf_str(out, " in the item");
	} else {
		item_get(item, s->part[part].name, &v);
		buf_str(out, DJSON_PREFIX "Type mismatch for key ");
		buf_bytes(out, s->part[part].name);
		buf_fmt(out, " expected: %s actual: %s", item_type_name(s->part[part].tag), item_type_name(v.tag));
	}
}

bool api_key(struct api_req *q, struct bytes item, bool exact)
{
	const struct key_schema *s = &q->table->table.key;
	enum key_result result;
	size_t part;

	buf_clear(&q->key);
	result = (exact ? key_of_exact : key_of_item)(&q->key, q->r->hasher, s, item, &part);
	if (result == KEY_OK)
		return true;
	buf_clear(&q->failed);
	api_key_message(&q->failed, s, result, part, item, exact);
	api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	return false;
}

static bool check_key_parts(const struct key_schema *s, size_t n, const char *what, struct bytes prog,
                            enum expr_kind kind, struct buf *err)
{
	for (size_t i = 0; i < n; i++)
		if (expr_within(prog, kind, s->part[i].name)) {
			buf_fmt(err,
			        "Key attributes must be scalars; list random access '[]' and map lookup '.' are not "
			        "allowed: %s: ",
			        what);
			buf_bytes(err, s->part[i].name);
			return false;
		}
	return true;
}

bool api_key_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err)
{
	bool ok;

	if (prog.n == 0 || !expr_within(prog, kind, BYTES_NONE))
		return true;
	ok = check_key_parts(&t->table.key, t->table.key.n, "Key", prog, kind, err);
	for (size_t i = 0; ok && i < t->indexes.n; i++)
		ok = check_key_parts(&t->indexes.v[i].key, t->indexes.v[i].own, "IndexKey", prog, kind, err);
	return ok;
}
