/* route_list: members, and the pages of a whole table.  t/unit/ddb-router/route/route.c has the splits. */
#include "proto/route_list.h"

#include "base/mem.h"
#include "check.h"
#include "item/item.h"

static struct route_whole whole;

/* bounds: "-f-m" is the partitions up to f, and from f to m; "m-" the one from m on. */
static enum route_list_page add(uint64_t version, const char *bounds)
{
	struct buf list = { 0 };
	enum route_list_page page;

	for (const char *at = bounds; *at != '\0'; at++) {
		const struct msg_partition p = { .low = { (const uint8_t *)at - (at > bounds), at > bounds },
			                         .high = { (const uint8_t *)at + 1, *at == '-' && at[1] != '\0' } };

		if (*at == '-')
			MSG_LIST_PUT(&list, partition, &p, MSG_VERSION);
	}
	page = route_list_add_page(&whole, &(struct msg_route){ .table_version = version, .definition = ITEM_EMPTY, .partitions = buf_view(&list) });
	buf_fini(&list);
	return page;
}

TEST(pages_follow_each_other_to_the_end)
{
	CHECK(add(1, "-f-m") == ROUTE_LIST_MORE && bytes_is(route_list_next_key(&whole), "m"));
	CHECK(add(1, "m-") == ROUTE_LIST_WHOLE && whole.parts.n == 3 && whole.version == 1);
	CHECK(route_list_find(&whole.parts, BYTES_LIT("f")) == &whole.parts.part[1]);
	route_list_whole_fini(&whole);
}

TEST(a_page_of_another_version_empties_the_list)
{
	CHECK_INT(add(1, "-m"), ROUTE_LIST_MORE);
	CHECK(add(2, "m-") == ROUTE_LIST_CHANGED && whole.parts.n == 0 && route_list_next_key(&whole).n == 0);
	CHECK(add(2, "-") == ROUTE_LIST_WHOLE && whole.version == 2);
	route_list_whole_fini(&whole);
}

TEST(pages_that_leave_a_gap_or_would_never_end_are_malformed)
{
	static const char *const second[] = { "", "n-", "f-", "m-m", "m-a", "-m" };

	for (size_t i = 0; i < ARRAY_LEN(second); i++) {
		CHECK_INT(add(1, "-m"), ROUTE_LIST_MORE);
		CHECK_INT(add(1, second[i]), ROUTE_LIST_MALFORMED);
		route_list_whole_fini(&whole);
	}
	CHECK_INT(route_list_add_page(&whole, &(struct msg_route){ .definition = BYTES_LIT("\xff") }), ROUTE_LIST_MALFORMED);
}

TEST(log_replicas_follow_the_others_and_only_newer_members_count)
{
	struct msg_partition m = { .group = 1, .ballot = 5, .leader = 2, .config_slot = 9 };
	struct route_list l = { 0 };
	struct buf members = { 0 };
	const struct route_part *p;

	for (uint32_t id = 1; id <= 3; id++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ id, id == 1 ? PX_LOG : PX_STORAGE }), MSG_VERSION);
	m.members = buf_view(&members);
	p = route_list_put(&l, &m);
	CHECK(p->nmembers == 2 && p->nlogs == 1 && p->member[0] == 2 && p->member[1] == 3 && p->member[2] == 1);
	CHECK_INT(route_list_put(&l, &(struct msg_partition){ .group = 1, .ballot = 6, .leader = 3, .config_slot = 8 })->leader, 2);
	m.ballot = 6;
	m.leader = 3;
	CHECK(route_list_put(&l, &m)->leader == 3 && l.n == 1 && route_list_has(&l, &m));
	CHECK(!route_list_has(&l, &(struct msg_partition){ .group = 2 }));
	route_list_fini(&l);
	buf_fini(&members);
}

CHECK_MAIN(X(pages_follow_each_other_to_the_end) X(a_page_of_another_version_empties_the_list)
	X(pages_that_leave_a_gap_or_would_never_end_are_malformed) X(log_replicas_follow_the_others_and_only_newer_members_count))
