#include "scaling/targets_list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "scaling/targets.h"

struct entry {
	char *position; /* owned */
	const struct autoadmin_target *target;
	struct bytes activity; /* empty: the entry is the target itself */
};

/* The first entries after a position.  One more than the limit shows that another page follows. */
struct page {
	struct bytes after;
	size_t limit, n;
	struct entry v[SCALABLE_PAGE_MAX + 2];
};

/* Takes ownership. */
static void offer(struct page *p, struct entry e)
{
	size_t at = p->n;

	if (bytes_cmp(bytes_str(e.position), p->after) <= 0) {
		free(e.position);
		return;
	}
	for (p->n++; at > 0 && strcmp(e.position, p->v[at - 1].position) < 0; at--)
		p->v[at] = p->v[at - 1];
	p->v[at] = e;
	if (p->n > p->limit + 1)
		free(p->v[--p->n].position);
}

/* An empty list, like a missing one, lets all pass. */
static bool is_listed(struct bytes filter, const char *list, struct bytes record, const char *name)
{
	struct item_iter it = attr_iter(filter, list);
	bool found = it.left == 0;
	struct value v;

	while (!found && item_next_value(&it, &v))
		found = attr_has(record, name) && bytes_eq(v.body, attr_string(record, name));
	return found;
}

static bool passes(struct bytes filter, struct bytes record)
{
	static const char *const exact[] = { "Id", "ScalableDimension", "TableName" };

	for (size_t i = 0; i < ARRAY_LEN(exact); i++)
		if (attr_has(filter, exact[i]) && !attrs_same(filter, record, exact[i]))
			return false;
	return is_listed(filter, "ResourceIds", record, "ResourceId") &&
	       is_listed(filter, "PolicyNames", record, "PolicyName");
}

/* Targets are in the order of their resources, and activities newest first. */
static void offer_target(struct page *p, const struct autoadmin_target *x, struct bytes ns, struct bytes of)
{
	struct bytes resource = attr_string(x->record, "ResourceId");
	const char *id = x->name + ns.n;
	struct value v;

	if (bytes_is(of, "activities")) {
		for (struct item_iter it = attr_iter(x->record, "Activities"); item_next_value(&it, &v);) {
			char *position = mem_fmt("%020" PRIu64 " %s", UINT64_MAX - attr_time(v.body, "Time"), id);

			offer(p, (struct entry){ position, x, v.body });
		}
	} else if (!bytes_is(of, "policies") || x->settings.policy.n > 0) {
		offer(p, (struct entry){ mem_fmt("%.*s %d %s", BYTES_ARG(resource), x->key.write, id), x, BYTES_NONE });
	}
}

/* NULL if the target has a provisioned capacity to act on. */
static const char *why_resting(const struct autoadmin *a, const struct autoadmin_target *x)
{
	const struct autoadmin_table *t = targets_table(a, x->record);
	struct targets_capacity ignored;

	if (t == NULL)
		return "table deleted";
	if (t->t.billing != TABLE_PROVISIONED)
		return "on demand";
	return targets_capacity(a, &x->key, &ignored, NULL) ? NULL : "index deleted";
}

static void put_entry(struct item_build *b, const struct autoadmin *a, const struct entry *e)
{
	static const char *const left_out[] = { "Activities" };
	const char *rests = why_resting(a, e->target);
	struct bytes record = e->target->record;

	item_build_reset(b);
	item_build_item(b);
	attr_put_str(b, "Position", e->position);
	if (e->activity.n > 0) {
		attrs_copy_all_but(b, e->activity, NULL, 0);
		attr_copy(b, record, "Id");
		scalable_key_put(b, &e->target->key);
	} else {
		attrs_copy_all_but(b, record, left_out, ARRAY_LEN(left_out));
		if (rests != NULL)
			attr_put_str(b, "Rests", rests);
	}
	item_build_close(b);
}

void targets_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct page p = { .limit = m->limit > 0 && m->limit < SCALABLE_PAGE_MAX ? m->limit : SCALABLE_PAGE_MAX };
	struct bytes ns = namespace_of(m->name);
	struct buf list = { 0 };

	p.after = attr_string(m->body, "After");
	for (const struct autoadmin_target *x = a->targets->all; x != NULL; x = x->hh.next)
		if (namespace_has(ns, x->key.table) && passes(m->body, x->record))
			offer_target(&p, x, ns, attr_string(m->body, "Of"));
	for (size_t i = 0; i < p.n; i++) {
		put_entry(&a->build, a, &p.v[i]);
		if (i < p.limit)
			buf_lenbytes(&list, item_build_view(&a->build));
		free(p.v[i].position);
	}
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&list), p.n > p.limit);
	buf_fini(&list);
}
