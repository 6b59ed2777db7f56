#include "api/api_namespace.h"

#include <string.h>

void api_namespace_set(struct api_req *q, struct bytes key, struct bytes region)
{
	if (q->r->sharing == ROUTER_SHARED)
		q->ns = BYTES_NONE;
	else if (q->r->sharing == ROUTER_ONE_NAMESPACE)
		q->ns = namespace_shared(&q->ns_text);
	else
		q->ns = namespace_make(&q->ns_text, key, region.n > 0 ? region : bytes_str(q->r->region));
}

struct route_table *api_namespace_cached(const struct api_req *q, struct bytes name)
{
	struct namespace_name room;

	return route_cached(q->r, namespace_qualify(&room, q->ns, name));
}

void api_namespace_fetch(const struct api_req *q, struct bytes name, struct bytes key,
                         void (*done)(void *arg, enum result, struct route_table *t), void *arg)
{
	struct namespace_name room;

	route_fetch(q->r, namespace_qualify(&room, q->ns, name), key, done, arg);
}

/* --- messages of autoadmin and ddb-archive ------------------------------------------------------------------------ */

void api_namespace_put_text(struct buf *out, struct bytes ns, struct bytes text)
{
	const uint8_t *at;

	while (text.n > 0 && (at = memmem(text.p, text.n, ns.p, ns.n)) != NULL) {
		size_t before = (size_t)(at - text.p);

		buf_put(out, text.p, before);
		text = (struct bytes){ at + ns.n, text.n - before - ns.n };
	}
	buf_bytes(out, text);
}

enum direction { INWARD, OUTWARD };

/* Returns false, and appends nothing, if the attribute is to stay as it is. */
static bool put_string(struct buf *out, struct bytes ns, enum direction d, struct bytes name, struct bytes value)
{
	bool is_table = bytes_is(name, "TableName") || bytes_is(name, "Source");

	if (d == INWARD && is_table) {
		buf_bytes(out, ns);
		buf_bytes(out, value);
	} else if (d == OUTWARD && (is_table || bytes_is(name, "FailureMessage") || bytes_is(name, "Lost"))) {
		api_namespace_put_text(out, ns, value);
	} else {
		return false;
	}
	return true;
}

static void put_item(struct buf *out, struct bytes ns, enum direction d, struct bytes item)
{
	struct buf value = { 0 };
	struct item_build b;
	struct bytes name;
	struct value v;

	if (item.n == 0 || !item_check(item)) {
		buf_bytes(out, item);
		return;
	}
	item_build_init(&b);
	item_build_item(&b);
	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v); buf_clear(&value)) {
		item_build_name(&b, name);
		if (v.tag == ITEM_B && bytes_is(name, "Definition")) {
			put_item(&value, ns, d, v.body);
			item_build_b(&b, buf_view(&value));
		} else if (v.tag == ITEM_S && put_string(&value, ns, d, name, v.body)) {
			item_build_s(&b, buf_view(&value));
		} else {
			item_build_raw(&b, v.raw);
		}
	}
	item_build_close(&b);
	if (item_build_ok(&b)) /* else the empty body is refused as malformed */
		buf_bytes(out, item_build_view(&b));
	item_build_fini(&b);
	buf_fini(&value);
}

void api_namespace_put_request(struct buf *out, struct bytes ns, struct bytes body)
{
	put_item(out, ns, INWARD, body);
}

void api_namespace_put_answer(struct buf *out, struct bytes ns, enum admin_verb verb, struct bytes body)
{
	struct buf one = { 0 };
	struct bytes item;

	if (admin_info(verb)->answer.form != ADMIN_ITEMS) {
		put_item(out, ns, OUTWARD, body);
		return;
	}
	for (; msg_list_next(&body, &item); buf_clear(&one)) {
		put_item(&one, ns, OUTWARD, item);
		buf_lenbytes(out, buf_view(&one));
	}
	buf_fini(&one);
}
