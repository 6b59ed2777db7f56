#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "op/stream/op_stream.h"

/* --- streams ------------------------------------------------------------------------------------------------------ */

struct item_iter op_stream_all(struct bytes definition)
{
	struct bytes list;

	return item_iter(attr_list(definition, "Streams", &list) && list.n > 0 ? list : ITEM_EMPTY);
}

bool op_stream_next(struct item_iter *it, uint64_t now_ms, struct op_stream *out)
{
	struct value v;

	while (item_next_value(it, &v)) {
		if (v.tag != ITEM_M || !attr_u64(v.body, "Label", UINT64_MAX / 1000, &out->label_ms) ||
		    out->label_ms == 0 || !attr_s(v.body, "View", &out->view) ||
		    !attr_u64(v.body, "Ended", UINT64_MAX / 1000, &out->ended_ms) ||
		    !attr_u64(v.body, "FirstSplit", UINT64_MAX, &out->first_split))
			return false;
		out->ids_in_ms = attr_has(v.body, "IdsInMs");
		if (out->ended_ms == 0 || out->ended_ms + OP_STREAM_KEPT_MS >= now_ms)
			return true;
	}
	return false;
}

bool op_stream_find(struct bytes definition, uint64_t label_ms, uint64_t now_ms, struct op_stream *out)
{
	struct item_iter it = op_stream_all(definition);

	while (op_stream_next(&it, now_ms, out))
		if (out->label_ms == label_ms)
			return true;
	return false;
}

/* --- shards ------------------------------------------------------------------------------------------------------- */

struct splits {
	struct lineage *v; /* owned */
	size_t n;
	uint64_t begun, ended; /* of the stream, in microseconds; ended 0: not yet */
};

static struct splits splits_of(struct bytes definition, const struct op_stream *s)
{
	struct splits x = { .begun = s->label_ms * 1000, .ended = s->ended_ms * 1000 };
	struct item_iter it = lineage_begin(definition);
	struct lineage one;

	for (uint64_t number = 1; lineage_next(&it, &one); number++) {
		/* The label comes from a router's clock, which may have been ahead of the partitions' clocks. */
		bool later = one.time > x.begun ||
		             (one.time < x.begun && s->first_split > 0 && number >= s->first_split);

		if (!later || (x.ended > 0 && one.time >= x.ended))
			continue; /* the split happened before or after the stream */
		MEM_PUSH(x.v, x.n, one);
	}
	return x;
}

/* The time of this group's first split after `after`, or of the stream's end; 0: neither has happened. */
static uint64_t end_of(const struct splits *x, uint64_t group, uint64_t after)
{
	uint64_t first = x->ended;

	for (size_t i = 0; i < x->n; i++)
		if (x->v[i].parent == group && (x->v[i].time > after || after == x->begun) &&
		    (first == 0 || x->v[i].time < first))
			first = x->v[i].time;
	return first;
}

/* The split that made the group; NULL: it is older than the stream. */
static const struct lineage *birth_of(const struct splits *x, uint64_t group)
{
	for (size_t i = 0; i < x->n; i++)
		if (x->v[i].group == group)
			return &x->v[i];
	return NULL;
}

/* The start time of this group's shard that ended at `upto`. */
static uint64_t start_of(const struct splits *x, uint64_t group, uint64_t upto)
{
	const struct lineage *birth = birth_of(x, group);
	uint64_t last = birth != NULL ? birth->time : x->begun;

	for (size_t i = 0; i < x->n; i++)
		if (x->v[i].parent == group && x->v[i].time < upto && (x->v[i].time > last || last == x->begun))
			last = x->v[i].time;
	return last;
}

static void add_shard(struct op_stream_shards *out, const struct op_stream_shard *s)
{
	MEM_PUSH(out->v, out->n, *s);
}

/* All shards that a group has had. */
static void add_group(const struct splits *x, const struct route_part *p, uint64_t now_ms, struct op_stream_shards *out)
{
	const struct lineage *birth = birth_of(x, p->group);
	struct op_stream_shard s = {
		.after = birth != NULL ? birth->time : x->begun,
		.group = p->group,
		.low = p->low,
		.high = p->high,
	};

	if (birth != NULL) {
		s.parent_group = birth->parent;
		s.parent_after = start_of(x, birth->parent, birth->time);
	}
	for (;;) {
		s.upto = end_of(x, p->group, s.after);
		if (s.upto == 0 || s.upto / 1000 + OP_STREAM_KEPT_MS >= now_ms)
			add_shard(out, &s);
		if (s.upto == x->ended)
			return;
		s.parent_group = p->group;
		s.parent_after = s.after;
		s.after = s.upto;
	}
}

static int by_id(const void *a, const void *b)
{
	const struct op_stream_shard *x = a, *y = b;

	return x->after != y->after ? (x->after > y->after) - (x->after < y->after)
	                            : (x->group > y->group) - (x->group < y->group);
}

void op_stream_shards(const struct route_whole *t, const struct op_stream *s, uint64_t now_ms,
                      struct op_stream_shards *out)
{
	struct splits x = splits_of(t->definition, s);

	*out = (struct op_stream_shards){ 0 };
	for (size_t i = 0; i < t->parts.n; i++) {
		struct lineage born;

		/* A group that was made after the end of the stream has no shard of it. */
		if (x.ended == 0 || !lineage_of(t->definition, t->parts.part[i].group, &born) || born.time < x.ended)
			add_group(&x, &t->parts.part[i], now_ms, out);
	}
	if (out->n > 0)
		qsort(out->v, out->n, sizeof *out->v, by_id);
	free(x.v);
}

void op_stream_shards_fini(struct op_stream_shards *s)
{
	free(s->v);
	*s = (struct op_stream_shards){ 0 };
}

uint64_t op_stream_closed(struct bytes definition, const struct op_stream *s, uint64_t group, uint64_t after)
{
	struct splits x = splits_of(definition, s);
	uint64_t at = end_of(&x, group, after);

	free(x.v);
	return at;
}

bool op_stream_begins(struct bytes definition, const struct op_stream *s, uint64_t group, uint64_t after)
{
	struct splits x = splits_of(definition, s);
	bool found = after == x.begun && birth_of(&x, group) == NULL;

	for (size_t i = 0; i < x.n; i++)
		found |= x.v[i].time == after && (x.v[i].parent == group || x.v[i].group == group);
	free(x.v);
	return found;
}
