#include "data/core/losses.h"

#include "base/escape.h"
#include "base/log.h"
#include "base/text.h"
#include "input/input_dialect.h"

void losses_fini(struct losses *l)
{
	buf_fini(&l->text);
}

static void put_short_name(struct buf *out, struct bytes name)
{
	struct buf shown = { 0 };

	escape_put(&shown, name, "");
	buf_bytes(out, text_cut(buf_view(&shown), LOSSES_NAME_BYTES_MAX));
	buf_str(out, shown.n > LOSSES_NAME_BYTES_MAX ? "..." : "");
	buf_fini(&shown);
}

void losses_add(struct losses *l, struct bytes name, const char *what)
{
	uint64_t hash;

	if (l->more || l->told)
		return;
	hash = bytes_fnv(BYTES_FNV, name);
	for (size_t i = 0; i < l->n; i++)
		if (l->hash[i] == hash)
			return;
	l->more = l->n == LOSSES_NAMED_MAX;
	if (l->more) {
		buf_str(&l->text, " and others");
		return;
	}
	buf_str(&l->text, l->n > 0 ? ", " : "");
	put_short_name(&l->text, name);
	if (what != NULL)
		buf_fmt(&l->text, " (%s)", what);
	l->hash[l->n++] = hash;
}

void losses_warn(struct losses *l, const char *before, const char *after)
{
	if (l->n == 0 || l->told)
		return;
	log_warn("%s: %.*s; %s", before, BYTES_ARG(l->text), after);
	l->told = true;
}

/* --- plain JSON --------------------------------------------------------------------------------------------------- */

const char *losses_in_plain(struct value v)
{
	const char *type = NULL;
	struct item_iter it;
	struct value inner;
	struct bytes name;

	if (v.tag == ITEM_B || v.tag == ITEM_SS || v.tag == ITEM_NS || v.tag == ITEM_BS)
		return item_type_name(v.tag);
	if (v.tag != ITEM_L && v.tag != ITEM_M)
		return NULL;
	it = item_iter(v.body);
	while (type == NULL && (v.tag == ITEM_L ? item_next_value(&it, &inner) : item_next_pair(&it, &name, &inner)))
		type = losses_in_plain(inner);
	return type;
}

void losses_add_plain(struct losses *l, struct bytes item)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(item); !l->told && item_next_pair(&it, &name, &v);) {
		const char *type = losses_in_plain(v);

		if (type != NULL)
			losses_add(l, name, type);
	}
}

void losses_warn_plain(struct losses *l, bool by_option)
{
	losses_warn(l, "plain JSON turns sets into lists and binary into strings, as in",
	            by_option ? "omit --plain to keep the types" : "--typed keeps the types");
}

bool losses_looks_typed(struct value v)
{
	static const uint8_t content[] = {
		[ITEM_S] = ITEM_S,       [ITEM_N] = ITEM_S,  [ITEM_B] = ITEM_S,  [ITEM_NULL] = ITEM_TRUE,
		[ITEM_TRUE] = ITEM_TRUE, [ITEM_SS] = ITEM_L, [ITEM_NS] = ITEM_L, [ITEM_BS] = ITEM_L,
		[ITEM_L] = ITEM_L,       [ITEM_M] = ITEM_M,
	};
	struct item_iter it;
	struct value inner;
	struct bytes name;
	uint8_t tag;

	if (v.tag != ITEM_M || item_count(v.body) != 1)
		return false;
	it = item_iter(v.body);
	tag = item_next_pair(&it, &name, &inner) ? input_dialect_type(name) : ITEM_NONE;
	return tag != ITEM_NONE && bytes_is(name, item_type_name(tag)) &&
	       content[tag] == (inner.tag == ITEM_FALSE ? ITEM_TRUE : inner.tag);
}

void losses_warn_maps(struct losses *l)
{
	losses_warn(l, "a value in plain JSON has no type, so this is read as a map",
	            "--typed reads the types of values that stand outside the expression");
}
