/* predecessor: the links to lost clusters.  Covers cmd/ddb-archive/format/predecessor.c. */
#include "t/unit/ddb-archive/archive_bench.h"

#include "cmd/ddb-archive/folder/tables.h"
#include "cmd/ddb-archive/format/predecessor.h"

#define OLD "0123456789abcdef0123456789abcdef"
#define OLDER "00000000000000000000000000000abc"

TEST(a_name_is_a_link_only_in_its_exact_form)
{
	struct predecessor_origin o;
	struct predecessor p;

	CHECK(predecessor_parse(OLD "-000000000000000a", &p) && strcmp(p.id, OLD) == 0 && p.end == 10);
	CHECK(!predecessor_parse(OLD, &p));
	CHECK(!predecessor_parse(OLD "-000000000000000a-", &p));
	CHECK(!predecessor_parse("0" OLD "-000000000000000a", &p));
	CHECK(predecessor_parse_origin("0000000000000005-" OLD "-0000000000000007", &o));
	CHECK(o.table == 5 && strcmp(o.id, OLD) == 0 && o.from == 7);
	CHECK(!predecessor_parse_origin("0000000000000005-" OLD, &o));
	CHECK(!predecessor_parse_origin("0000000000000005", &o));
}

static int put_time(struct archive *a, void *time)
{
	return tables_put(a, &(struct coverage){ TABLE, .floor = 1, .time = *(uint64_t *)time });
}

static void archive_until(struct archive *a, uint64_t time)
{
	CHECK_INT(folder_commit(a, put_time, &time), 0);
}

TEST(links_are_inherited_and_a_later_write_shows_that_a_cluster_runs)
{
	struct archive old, older;
	struct predecessor *v;
	enum predecessor_fate fate;
	size_t n;

	bench_open();
	old = predecessor_view(&bench, OLD);
	older = predecessor_view(&bench, OLDER);
	archive_until(&old, 16);
	CHECK_INT(predecessor_link(&old, &older, UINT64_MAX), 0);
	CHECK_INT(predecessor_link(&bench, &old, UINT64_MAX), 0);
	CHECK_INT(predecessor_list(&bench, &v, &n), 0);
	CHECK(n == 2 && strcmp(v[0].id, OLDER) == 0 && strcmp(v[1].id, OLD) == 0 && v[1].end == 16);
	CHECK(predecessor_read_fate(&bench, &v[1], &fate) == 0 && fate == PREDECESSOR_SILENT);
	archive_until(&old, 17);
	CHECK(predecessor_read_fate(&bench, &v[1], &fate) == 0 && fate == PREDECESSOR_WENT_ON);
	free(v);
	CHECK_INT(predecessor_link(&bench, &old, UINT64_MAX), 0);
	CHECK(predecessor_list(&bench, &v, &n) == 0 && n == 2 && v[1].end == 17);
	free(v);
	bench_close();
}

TEST(a_link_to_an_incomplete_copy_limits_its_times_until_it_is_linked_again)
{
	struct archive old;
	struct predecessor link;
	enum predecessor_fate fate;
	uint64_t time = 16;

	bench_open();
	old = predecessor_view(&bench, OLD);
	archive_until(&old, 16);
	CHECK_INT(predecessor_link(&bench, &old, 12), 0);
	CHECK(predecessor_limit(&bench, OLD, &time) == 0 && time == 12);
	CHECK(predecessor_find(&bench, OLD, &link) == 0 && link.is_partial);
	CHECK(predecessor_read_fate(&bench, &link, &fate) == 0 && fate == PREDECESSOR_SILENT);
	CHECK_INT(predecessor_link(&bench, &old, UINT64_MAX), 0);
	time = 16;
	CHECK(predecessor_limit(&bench, OLD, &time) == 0 && time == 16);
	bench_close();
}

TEST(a_partial_link_that_limits_no_time_is_replaced_too)
{
	struct archive old;
	struct predecessor link;

	bench_open();
	old = predecessor_view(&bench, OLD);
	archive_until(&old, 16);
	CHECK_INT(predecessor_link(&bench, &old, PREDECESSOR_INCOMPLETE), 0);
	CHECK(predecessor_find(&bench, OLD, &link) == 0 && link.is_partial && link.end == 16);
	CHECK_INT(predecessor_link(&bench, &old, PREDECESSOR_COMPLETE), 0);
	CHECK(predecessor_find(&bench, OLD, &link) == 0 && !link.is_partial && link.end == 16);
	bench_close();
}

TEST(an_origin_remembers_when_its_table_was_first_found_dropped)
{
	struct predecessor_origin *v = NULL;
	size_t n = 0;

	bench_open();
	CHECK_INT(predecessor_link_table(&bench, &(struct predecessor_origin){ 5, 7, .id = OLD }), 0);
	CHECK(predecessor_drop_table(&bench, 5, 30) == 0 && predecessor_drop_table(&bench, 5, 40) == 0);
	CHECK_INT(predecessor_drop_table(&bench, 6, 30), 0);
	CHECK(predecessor_origins(&bench, &v, &n) == 0 && n == 1 && v->from == 7 && v->dropped == 30);
	free(v);
	bench_close();
}

CHECK_MAIN(X(a_name_is_a_link_only_in_its_exact_form)
	X(a_link_to_an_incomplete_copy_limits_its_times_until_it_is_linked_again)
	X(a_partial_link_that_limits_no_time_is_replaced_too)
	X(an_origin_remembers_when_its_table_was_first_found_dropped)
	X(links_are_inherited_and_a_later_write_shows_that_a_cluster_runs))
