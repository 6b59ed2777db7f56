#include "tables/tables_stream.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/timestamp.h"
#include "catalogue/catalogue.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "data/namespace.h"
#include "env/reply.h"

struct stream {
	uint64_t label, ended; /* label 0: there is no stream; ended 0: it is enabled */
	uint64_t first_split;  /* 0: not known */
	struct bytes view;
	bool ids_in_ms;
};

/* The one that a definition has enabled. */
static struct stream enabled_stream(struct bytes definition)
{
	struct value spec, label, view;
	struct stream s = { 0 };
	char text[64];
	uint64_t us;

	if (!item_get(definition, BYTES_LIT("StreamSpecification"), &spec) || spec.tag != ITEM_M ||
	    !item_get(definition, BYTES_LIT("LatestStreamLabel"), &label) || label.tag != ITEM_S ||
	    label.body.n >= sizeof text - 1)
		return s;
	snprintf(text, sizeof text, "%.*sZ", BYTES_ARG(label.body));
	if (!timestamp_parse(text, 0, &us))
		return s;
	s.label = us / 1000;
	if (item_get(spec.body, BYTES_LIT("StreamViewType"), &view) && view.tag == ITEM_S)
		s.view = view.body;
	return s;
}

static bool next_stream(struct item_iter *it, struct stream *s)
{
	struct value v, view;

	*s = (struct stream){ 0 };
	if (!item_next_value(it, &v) || v.tag != ITEM_M || !catalogue_u64(v.body, "Label", &s->label))
		return false;
	if (!catalogue_u64(v.body, "Ended", &s->ended))
		s->ended = 0;
	if (!catalogue_u64(v.body, "FirstSplit", &s->first_split))
		s->first_split = 0;
	if (item_get(v.body, BYTES_LIT("View"), &view) && view.tag == ITEM_S)
		s->view = view.body;
	s->ids_in_ms = attr_has(v.body, "IdsInMs");
	return true;
}

static struct stream newest_stream(struct bytes definition)
{
	struct item_iter it = attr_iter(definition, "Streams");
	struct stream s, last = { 0 };

	while (next_stream(&it, &s))
		last = s;
	return last;
}

static void put_stream(struct item_build *b, const struct stream *s)
{
	item_build_open(b, ITEM_M);
	attr_put_u64(b, "Label", s->label);
	attr_put_s(b, "View", s->view);
	if (s->ended > 0)
		attr_put_u64(b, "Ended", s->ended);
	if (s->first_split > 0)
		attr_put_u64(b, "FirstSplit", s->first_split);
	if (s->ids_in_ms)
		attr_put_bool(b, "IdsInMs", true);
	item_build_close(b);
}

bool tables_stream_any(struct bytes definition)
{
	return enabled_stream(definition).label > 0 || newest_stream(definition).label > 0;
}

bool tables_stream_is_due(struct bytes definition)
{
	uint64_t label = enabled_stream(definition).label;

	return label > 0 && label != newest_stream(definition).label;
}

bool tables_stream_is_enabling(struct bytes definition)
{
	return attr_has(definition, TABLE_STREAM_ENABLING);
}

unsigned tables_stream_level(struct bytes definition)
{
	return newest_stream(definition).ids_in_ms ? FORMAT_LEVEL_SHARD_MS : FORMAT_LEVEL_FIRST;
}

/* A label is by a router's clock, and a split by a group's.  A stream ends after both, whatever our clock shows. */
static uint64_t end_ms(const struct stream *s, struct bytes definition, uint64_t now_ms)
{
	struct item_iter it = lineage_begin(definition);
	uint64_t ms = now_ms > s->label ? now_ms : s->label + 1;
	struct lineage l;

	while (lineage_next(&it, &l))
		if (l.time / 1000 >= ms)
			ms = l.time / 1000 + 1;
	return ms;
}

static uint64_t count_splits(struct bytes definition)
{
	struct item_iter it = lineage_begin(definition);
	struct lineage l;
	uint64_t n = 0;

	while (lineage_next(&it, &l))
		n++;
	return n;
}

bool tables_stream_list(struct item_build *b, struct bytes definition, struct bytes old, unsigned level,
                        uint64_t wall_ms)
{
	struct stream now = enabled_stream(definition), s;
	struct item_iter it = attr_iter(old, "Streams");
	bool changed = false, found = false;

	attr_put_open(b, "Streams", ITEM_L);
	while (next_stream(&it, &s)) {
		found |= s.label == now.label;
		if (s.ended == 0 && s.label != now.label) {
			s.ended = end_ms(&s, old, wall_ms);
			changed = true;
		}
		if (s.ended == 0 || s.ended + CORE_STREAM_MS_MAX > wall_ms)
			put_stream(b, &s);
	}
	if (now.label > 0 && !found) {
		now.first_split = count_splits(old) + 1;
		now.ids_in_ms = level >= FORMAT_LEVEL_SHARD_MS;
		put_stream(b, &now);
		changed = true;
	}
	item_build_close(b);
	if (now.label > 0 && (found ? tables_stream_is_enabling(definition) : old.n > 0))
		attr_put_bool(b, TABLE_STREAM_ENABLING, true);
	return changed;
}

void tables_stream_for_groups(struct bytes definition, struct item_build *b)
{
	struct stream s = newest_stream(definition);

	if (s.label == 0)
		return;
	attr_put_u64(b, "Stream", s.label);
	if (s.ended > 0)
		attr_put_bool(b, "StreamEnded", true);
	if (state_deleted_name(definition).n > 0)
		attr_put_bool(b, "Deleted", true);
}

static uint64_t readable_until(const struct autoadmin *a, const struct autoadmin_table *t, const struct stream *s)
{
	return s->ended == 0 ? UINT64_MAX : s->ended + (t->deleted ? a->options.stream_ms : CORE_STREAM_MS_MAX);
}

uint64_t tables_stream_until(const struct autoadmin *a, const struct autoadmin_table *t)
{
	struct stream s = newest_stream(t->t.definition);

	return s.label > 0 ? readable_until(a, t, &s) : 0;
}

bool tables_stream_has(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t label)
{
	struct item_iter it = attr_iter(t->t.definition, "Streams");
	struct stream s;

	while (next_stream(&it, &s))
		if (s.label == label)
			return readable_until(a, t, &s) > autoadmin_wall_ms(a);
	return false;
}

/* --- those of all tables ------------------------------------------------------------------------------------------ */

#define LIST_MAX 100

struct found {
	uint64_t label;
	struct bytes table; /* its name */
};

static int newest_first(const void *a, const void *b)
{
	const struct found *x = a, *y = b;

	return x->label != y->label ? (x->label < y->label) - (x->label > y->label) : bytes_cmp(x->table, y->table);
}

/* The streams of the table `name`; if name is only a namespace, those of all its tables.  The caller frees them. */
static struct found *collect_streams(const struct autoadmin *a, struct bytes name, size_t *n)
{
	struct bytes ns = namespace_of(name);
	uint64_t ms = autoadmin_wall_ms(a);
	struct found *v = NULL;
	struct stream s;

	*n = 0;
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		struct item_iter it = attr_iter(t->t.definition, "Streams");
		struct bytes its = t->deleted ? state_deleted_name(t->t.definition) : t->t.name;
		bool wanted = name.n == ns.n ? namespace_has(ns, its) : bytes_eq(its, name);

		while (wanted && !state_is_hidden(its) && next_stream(&it, &s))
			if (readable_until(a, t, &s) > ms)
				MEM_PUSH(v, *n, (struct found){ s.label, namespace_within(ns, its) });
	}
	if (*n > 0)
		qsort(v, *n, sizeof *v, newest_first);
	return v;
}

void tables_stream_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_streams_ask *q)
{
	struct found last = { .label = q->label, .table = q->table }, *v;
	uint32_t left = m->limit > 0 && m->limit < LIST_MAX ? m->limit : LIST_MAX;
	struct buf out = { 0 };
	size_t n;

	v = collect_streams(a, m->name, &n);
	for (size_t i = 0; i < n && left > 0; i++) {
		if (m->body.n > 0 && newest_first(&v[i], &last) <= 0)
			continue;
		msg_put_listed_stream(&out, &(struct msg_listed_stream){ v[i].label, .table = v[i].table },
		                      MSG_VERSION);
		left--;
	}
	reply_ok(a, conn, rid, buf_view(&out));
	buf_fini(&out);
	free(v);
}
