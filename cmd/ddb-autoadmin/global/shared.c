#include "global/shared.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/scalable.h"
#include "data/table.h"
#include "global/shape.h"

#define KEY_ARN_MAX 4096
#define SCALING_BYTES_MAX 4096
#define VECTOR_KIND "Vector"
#define SETTING_BYTES 64 /* the most that an encoded setting takes beside its names and its text */

enum owners { OF_TABLE = 1, OF_INDEX = 2, COMMON = 4, REGIONAL = 8 };

/* clang-format off */
static const struct {
	const char *name;
	uint8_t tag;  /* of the value */
	uint64_t max; /* of a number, or of a text's length */
	unsigned owners;
} kinds[SHARED_ALL_KINDS] = {
	[SHARED_INDEX]      = { "Index",     ITEM_B, TABLE_DEFINITION_MAX, OF_INDEX | COMMON },
	[SHARED_READ]       = { "Read",      ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON | REGIONAL },
	[SHARED_WRITE]      = { "Write",     ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON },
	[SHARED_MAX_READ]   = { "MaxRead",   ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON | REGIONAL },
	[SHARED_MAX_WRITE]  = { "MaxWrite",  ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON },
	[SHARED_WARM_READ]  = { "WarmRead",  ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON },
	[SHARED_WARM_WRITE] = { "WarmWrite", ITEM_N, SHARED_UNITS_MAX,     OF_TABLE | OF_INDEX | COMMON },
	[SHARED_ON_DEMAND]  = { "OnDemand",  ITEM_N, 1,                    OF_TABLE | COMMON },
	[SHARED_TTL]        = { "Ttl",       ITEM_S, TABLE_TTL_MAX,        OF_TABLE | COMMON },
	[SHARED_CLASS]      = { "Class",     ITEM_S, UINT8_MAX,            OF_TABLE | COMMON | REGIONAL },
	[SHARED_ENCRYPTED]  = { "Encrypted", ITEM_N, 1,                    OF_TABLE | COMMON },
	[SHARED_KEY]        = { "Key",       ITEM_S, KEY_ARN_MAX,          OF_TABLE | REGIONAL },

	[SHARED_READ_SCALING]  = { "ReadScaling",  ITEM_B, SCALING_BYTES_MAX, OF_TABLE | OF_INDEX | REGIONAL },
	[SHARED_WRITE_SCALING] = { "WriteScaling", ITEM_B, SCALING_BYTES_MAX, OF_TABLE | OF_INDEX | COMMON },
};
/* clang-format on */

/* --- order -------------------------------------------------------------------------------------------------------- */

static int compare_numbers(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int compare_names(const struct shared_name *a, const struct shared_name *b)
{
	int c = bytes_cmp(a->index, b->index);

	return c != 0 ? c : a->kind != b->kind ? compare_numbers(a->kind, b->kind) : bytes_cmp(a->region, b->region);
}

int shared_version_cmp(struct shared_version a, struct shared_version b)
{
	return a.time != b.time ? compare_numbers(a.time, b.time) : compare_numbers(a.region, b.region);
}

static bool wins_over(const struct shared_setting *a, const struct shared_setting *b)
{
	int c = shared_version_cmp(a->version, b->version);

	if (c == 0)
		c = compare_numbers(a->value.number, b->value.number);
	return (c != 0 ? c : bytes_cmp(b->value.text, a->value.text)) > 0;
}

static bool makes_obsolete(const struct shared_setting *x, const struct shared_setting *other)
{
	bool depends = x->name.kind == SHARED_INDEX || (x->name.kind == other->name.kind && x->name.region.n == 0);

	return depends && shared_version_cmp(x->version, other->version) > 0;
}

/* The position of the first setting that is not before name. */
static size_t position_of(const struct shared *s, const struct shared_name *name)
{
	size_t i;

	ARRAY_BISECT(i, s->n, compare_names(&s->v[i].name, name) < 0);
	return i;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

const struct shared_setting *shared_find(const struct shared *s, struct shared_name name)
{
	size_t at = position_of(s, &name);

	return at < s->n && compare_names(&s->v[at].name, &name) == 0 ? &s->v[at] : NULL;
}

struct shared_value shared_value_of(const struct shared *s, struct shared_name name)
{
	const struct shared_setting *x = shared_find(s, name);

	if (x == NULL)
		x = shared_find(s, (struct shared_name){ name.kind, name.index, BYTES_NONE });
	return x != NULL ? x->value : (struct shared_value){ 0 };
}

bool shared_value_eq(struct shared_value a, struct shared_value b)
{
	return a.number == b.number && bytes_eq(a.text, b.text);
}

struct shared_version shared_next_version(const struct shared *s, uint64_t wall_us, struct bytes region)
{
	struct shared_version next = { wall_us, global_region_id(region) };

	for (size_t i = 0; i < s->n; i++)
		if (s->v[i].version.time >= next.time)
			next.time = s->v[i].version.time + 1;
	return next;
}

struct shared_version shared_lowest_version(const struct shared *s, struct bytes index)
{
	const struct shared_setting *x = shared_find(s, (struct shared_name){ SHARED_INDEX, index, BYTES_NONE });

	return x != NULL ? x->version : (struct shared_version){ 0 };
}

/* --- changing ----------------------------------------------------------------------------------------------------- */

static void remove_setting(struct shared *s, size_t at)
{
	free((void *)s->v[at].value.text.p);
	memmove(s->v + at, s->v + at + 1, (--s->n - at) * sizeof *s->v);
}

bool shared_enter(struct shared *s, const struct shared_setting *x)
{
	const struct shared_setting *same = shared_find(s, x->name);
	struct shared_setting new = *x;
	size_t first = position_of(s, &(struct shared_name){ .index = x->name.index }), at;

	if (same != NULL && !wins_over(x, same))
		return false;
	for (at = first; at < s->n && bytes_eq(s->v[at].name.index, x->name.index); at++)
		if (makes_obsolete(&s->v[at], x))
			return false;
	new.value.text = bytes_copy(x->value.text);
	while (at-- > first)
		if (&s->v[at] == same || makes_obsolete(&new, &s->v[at]))
			remove_setting(s, at);
	at = position_of(s, &new.name);
	s->v = mem_resize(s->v, (s->n + 1) * sizeof *s->v);
	memmove(s->v + at + 1, s->v + at, (s->n++ - at) * sizeof *s->v);
	s->v[at] = new;
	return true;
}

bool shared_merge(struct shared *s, const struct shared *other)
{
	bool changed = false;

	for (size_t i = 0; i < other->n; i++)
		changed |= shared_enter(s, &other->v[i]);
	return changed;
}

void shared_fini(struct shared *s)
{
	while (s->n > 0)
		remove_setting(s, s->n - 1);
	free(s->v);
	s->v = NULL;
}

/* --- in definitions ----------------------------------------------------------------------------------------------- */

static bool is_valid_setting(const struct shared_setting *x)
{
	const struct shared_name *name = &x->name;
	unsigned owners = (name->index.n > 0 ? OF_INDEX : OF_TABLE) | (name->region.n > 0 ? REGIONAL : COMMON);
	struct bytes text = x->value.text;
	struct scalable_settings scaling;
	struct shape shape;

	if ((kinds[name->kind].owners & owners) != owners || (name->index.n > 0 && !table_name_ok(name->index)) ||
	    name->region.n > GLOBAL_REGION_MAX || x->version.time > SHARED_TIME_MAX ||
	    x->value.number > kinds[name->kind].max || text.n > kinds[name->kind].max)
		return false;
	if (name->kind == SHARED_CLASS && text.n > 0)
		return bytes_is(text, "STANDARD") || bytes_is(text, "STANDARD_INFREQUENT_ACCESS");
	if (name->kind >= SHARED_KINDS && text.n > 0)
		return item_check(text) && scalable_settings_read(&scaling, text, NULL);
	return name->kind != SHARED_INDEX || text.n == 0 || shape_of_item(&shape, text);
}

bool shared_fits(const struct shared *s)
{
	size_t bytes = 0;

	for (size_t i = 0; i < s->n; i++)
		bytes += SETTING_BYTES + s->v[i].name.index.n + s->v[i].name.region.n + s->v[i].value.text.n;
	return bytes <= SHARED_BYTES_MAX;
}

bool shared_is_valid(const struct shared *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (!is_valid_setting(&s->v[i]))
			return false;
	return true;
}

/* Cuts *text at the first `mark`, and returns what follows that. */
static struct bytes cut_at(struct bytes *text, int mark)
{
	const uint8_t *p = text->n > 0 ? memchr(text->p, mark, text->n) : NULL;
	struct bytes rest = BYTES_NONE;

	if (p != NULL) {
		rest = (struct bytes){ p + 1, (size_t)(text->p + text->n - p - 1) };
		text->n = (size_t)(p - text->p);
	}
	return rest;
}

static bool read_number(struct value v, uint64_t *out)
{
	struct num n;

	return item_value_num(v, &n) && num_to_u64(&n, out);
}

/* False: the kind is one of a later version. */
static bool read_name(struct bytes text, struct shared_name *name)
{
	*name = (struct shared_name){ .region = cut_at(&text, '@') };
	name->index = cut_at(&text, '/');
	if (bytes_is(text, VECTOR_KIND))
		text = bytes_str(kinds[SHARED_INDEX].name);
	while (name->kind < SHARED_ALL_KINDS && !bytes_is(text, kinds[name->kind].name))
		name->kind++;
	return name->kind < SHARED_ALL_KINDS;
}

static bool read_setting(struct value list, struct shared_setting *x)
{
	struct item_iter it = item_iter(list.body);
	struct value time, region, value;
	uint64_t id;

	if (list.tag != ITEM_L || it.left != 3 || !item_next_value(&it, &time) || !item_next_value(&it, &region) ||
	    !item_next_value(&it, &value) || value.tag != kinds[x->name.kind].tag ||
	    !read_number(time, &x->version.time) || !read_number(region, &id) || id > UINT32_MAX)
		return false;
	x->version.region = (uint32_t)id;
	if (value.tag != ITEM_N)
		x->value.text = value.body;
	return (value.tag != ITEM_N || read_number(value, &x->value.number)) && is_valid_setting(x);
}

bool shared_init(struct shared *s, struct bytes definition)
{
	struct bytes map = attr_body(definition, SHARED_ATTRIBUTE, ITEM_M), name;
	bool ok = map.n > 0 ? map.n <= SHARED_BYTES_MAX : !attr_has(definition, SHARED_ATTRIBUTE);
	struct value v;

	*s = (struct shared){ 0 };
	for (struct item_iter it = item_iter(map); ok && item_next_pair(&it, &name, &v);) {
		struct shared_setting x = { 0 };

		if (!read_name(name, &x.name))
			continue;
		ok = read_setting(v, &x);
		if (ok)
			shared_enter(s, &x);
	}
	if (!ok)
		shared_fini(s);
	return ok;
}

static void put_setting(struct item_build *b, const struct shared_setting *x)
{
	bool vector = x->name.kind == SHARED_INDEX && attr_has(x->value.text, "Dimensions");
	struct buf name = { 0 };

	buf_str(&name, vector ? VECTOR_KIND : kinds[x->name.kind].name);
	buf_str(&name, x->name.index.n > 0 ? "/" : "");
	buf_bytes(&name, x->name.index);
	buf_str(&name, x->name.region.n > 0 ? "@" : "");
	buf_bytes(&name, x->name.region);
	item_build_name(b, buf_view(&name)), item_build_open(b, ITEM_L);
	item_build_u64(b, x->version.time);
	item_build_u64(b, x->version.region);
	if (kinds[x->name.kind].tag == ITEM_N)
		item_build_u64(b, x->value.number);
	else if (kinds[x->name.kind].tag == ITEM_S)
		item_build_s(b, x->value.text);
	else
		item_build_b(b, x->value.text);
	item_build_close(b);
	buf_fini(&name);
}

void shared_put(struct item_build *b, const struct shared *s)
{
	attr_put_open(b, SHARED_ATTRIBUTE, ITEM_M);
	for (size_t i = 0; i < s->n; i++)
		put_setting(b, &s->v[i]);
	item_build_close(b);
}
