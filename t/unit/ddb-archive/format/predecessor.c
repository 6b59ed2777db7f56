/* predecessor: the links to lost clusters.  Covers cmd/ddb-archive/format/predecessor.c. */
#include "t/unit/ddb-archive/archive_bench.h"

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

TEST(links_are_inherited_and_a_later_write_shows_that_a_cluster_runs)
{
	struct archive old, older;
	struct predecessor *v;
	enum predecessor_fate fate;
	size_t n;

	bench_open();
	old = predecessor_view(&bench, OLD);
	older = predecessor_view(&bench, OLDER);
	CHECK_INT(archive_put_marker(&bench, OLD "/reach/0000000000000010"), 0);
	CHECK_INT(predecessor_link(&old, &older), 0);
	CHECK_INT(predecessor_link(&bench, &old), 0);
	CHECK_INT(predecessor_list(&bench, &v, &n), 0);
	CHECK(n == 2 && strcmp(v[0].id, OLDER) == 0 && strcmp(v[1].id, OLD) == 0 && v[1].end == 16);
	CHECK(predecessor_read_fate(&bench, &v[1], &fate) == 0 && fate == PREDECESSOR_SILENT);
	CHECK_INT(archive_put_marker(&bench, OLD "/reach/0000000000000011"), 0);
	CHECK(predecessor_read_fate(&bench, &v[1], &fate) == 0 && fate == PREDECESSOR_WENT_ON);
	free(v);
	CHECK_INT(predecessor_link(&bench, &old), 0);
	CHECK(predecessor_list(&bench, &v, &n) == 0 && n == 2 && v[1].end == 17);
	free(v);
	bench_close();
}

CHECK_MAIN(X(a_name_is_a_link_only_in_its_exact_form)
	X(links_are_inherited_and_a_later_write_shows_that_a_cluster_runs))
