/*
 * route_list: the input is an answer of memds, and then a list of partitions of five bytes each, which are learnt one by
 * one and page by page.  In whatever order they come, the lists stay ascending and disjoint.
 */
#include "proto/route_list.h"

#include <assert.h>

#include "item/item.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check_order(const struct route_list *l)
{
	for (size_t i = 0; i < l->n; i++) {
		const struct route_part *p = &l->part[i];

		assert(p->nmembers + p->nlogs <= PX_MEMBERS_MAX);
		assert(i + 1 == l->n || (bytes_cmp(p->low, p[1].low) < 0 && p->high.n > 0 && bytes_cmp(p->high, p[1].low) <= 0));
		assert(route_list_find(l, p->low) == (p->high.n == 0 || bytes_cmp(p->low, p->high) < 0 ? p : NULL));
	}
}

static void add_page(struct route_whole *w, const struct msg_route *m)
{
	enum route_list_page page = route_list_add_page(w, m);

	check_order(&w->parts);
	for (unsigned i = 0; page == ROUTE_LIST_WHOLE && i < 256; i += 15)
		assert(route_list_find(&w->parts, (struct bytes){ &(uint8_t){ (uint8_t)i }, 1 }) != NULL);
	if (page != ROUTE_LIST_MORE)
		route_list_whole_fini(w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes all = { data, n };
	struct buf members = { 0 }, page = { 0 };
	struct route_whole whole = { 0 };
	struct route_list cache = { 0 };
	struct msg_route m;

	if (msg_get_route(all, &m, MSG_VERSION))
		add_page(&whole, &m);
	route_list_addr(all, 1);
	for (size_t at = 0; at + 5 <= n && at < 1000; at += 5) {
		const uint8_t *b = data + at;
		struct msg_partition p = { .group = b[0] % 16, .low = { b + 1, b[1] > 32 }, .high = { b + 2, b[2] > 32 }, .ballot = b[3] % 4 };

		buf_clear(&members);
		for (uint32_t i = 0; i < b[4] % (2u * PX_MEMBERS_MAX); i++)
			MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, (uint8_t)(b[3] >> i % 8 & 3) }), MSG_VERSION);
		p.members = b[4] < 240 ? buf_view(&members) : all;
		assert(route_list_put(&cache, &p)->group == p.group && route_list_has(&cache, &p));
		check_order(&cache);
		if (b[0] >= 32)
			p.low = route_list_next_key(&whole);
		buf_clear(&page);
		MSG_LIST_PUT(&page, partition, &p, MSG_VERSION);
		add_page(&whole, &(struct msg_route){ .table_version = b[0] == 255, .definition = ITEM_EMPTY, .partitions = buf_view(&page) });
	}
	route_list_whole_fini(&whole);
	route_list_fini(&cache);
	buf_fini(&members);
	buf_fini(&page);
	return 0;
}
