/* cluster_state: autoadmin's status JSON as a struct. */
#include "admin/cluster_state.h"

#include "check.h"

static const char whole[] =
	"{\"active\":true,\"level\":3,\"new\":{\"nodes\":[{}]},"
	"\"nodes\":[{\"name\":\"a\",\"zone\":\"z\",\"up\":true,\"groups\":5,\"leading\":2,\"wanted\":\"draining\","
	"\"to_move\":4,\"level\":4},7,{\"name\":\"b\",\"zone\":[1],\"up\":false}],"
	"\"catalogue\":{\"replicas\":[{\"node\":\"a\",\"up\":true,\"committed\":9}]},"
	"\"tables\":[{\"name\":\"t\",\"partitions\":[{\"replicas\":[]}],"
	"\"global_indexes\":[{\"name\":\"i\",\"partitions\":[{\"replicas\":[{\"node\":\"a\"},{\"node\":\"b\"}]}]}]}],"
	"\"troubles\":[{\"kind\":\"disk\",\"source\":\"s\",\"text\":\"full\"}]}";

TEST(nodes_partitions_and_troubles_are_read)
{
	struct cluster_state s = { 0 };
	const struct cluster_state_node *a;

	CHECK(cluster_state_parse(&s, bytes_str(whole)));
	CHECK(s.active && s.level == 3 && bytes_is(buf_view(&s.json), whole));
	CHECK(s.nodes_n == 2 && s.partitions_n == 3 && s.troubles_n == 1);
	a = cluster_state_node(&s, "a");
	CHECK(a->up && a->replicas == 5 && a->leaders == 2 && a->to_move == 4 && a->level == 4);
	CHECK_STR(a->wanted, "draining");
	CHECK_STR(cluster_state_node(&s, "b")->zone, "-");
	CHECK(cluster_state_node(&s, "c") == NULL);
	CHECK(s.partitions[0].replicas[0].up && s.partitions[0].replicas[0].committed == 9);
	CHECK(s.partitions[1].replicas_n == 0);
	CHECK_STR(s.partitions[2].replicas[1].node, "b");
	CHECK_STR(s.troubles[0].text, "full");
	CHECK(s.tables_n == 1);
	CHECK_STR(s.tables[0], "t");
	cluster_state_fini(&s);
}

TEST(balancing_is_on_unless_autoadmin_says_otherwise)
{
	struct cluster_state s = { 0 };

	CHECK(cluster_state_parse(&s, bytes_str(whole)) && s.balancing);
	CHECK(cluster_state_parse(&s, BYTES_LIT("{\"balancing\":false}")) && !s.balancing);
	cluster_state_fini(&s);
}

TEST(json_that_is_cut_is_refused_and_leaves_nothing)
{
	struct cluster_state s = { 0 };

	for (size_t n = 0; whole[n] != '\0'; n++) {
		CHECK(cluster_state_parse(&s, bytes_str(whole)));
		CHECK(!cluster_state_parse(&s, (struct bytes){ (const uint8_t *)whole, n }));
		CHECK(!s.active && s.nodes_n == 0 && s.partitions_n == 0 && s.json.n == 0);
	}
	CHECK(!cluster_state_parse(&s, BYTES_LIT("[]")));
}

CHECK_MAIN(X(nodes_partitions_and_troubles_are_read) X(balancing_is_on_unless_autoadmin_says_otherwise)
           X(json_that_is_cut_is_refused_and_leaves_nothing))
