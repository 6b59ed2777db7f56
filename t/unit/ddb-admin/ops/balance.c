/* balance: autoadmin's plan as tables. */
#include "cmd/ddb-admin/ops/balance.h"

#include "check.h"

static const char busy[] =
	"{\"enabled\":true,\"mean\":48.1,\"new\":[{\"nodes\":1}],\"nodes\":["
	"{\"node\":\"a\",\"zone\":\"x\",\"pressure\":96.2,\"planned\":48.0,\"replicas\":12,\"leads\":3},"
	"{\"node\":\"b\",\"zone\":\"y\",\"replicas\":12,\"leads\":0}],\"steps\":["
	"{\"action\":\"lead\",\"table\":\"music\",\"index\":\"year\",\"leads\":true,"
	"\"partition\":5,\"from\":\"a\",\"to\":\"b\",\"reason\":\"heat\","
	"\"why\":\"a is hot\",\"state\":\"planned\"},"
	"{\"action\":\"move\",\"leads\":true,"
	"\"partition\":1,\"from\":\"a\",\"to\":\"d\",\"why\":\"a drains\",\"state\":\"under way\"}]}";

static void check_shown(const char *json, const char *wanted)
{
	struct buf out = { 0 };

	CHECK(balance_show(bytes_str(json), false, &out));
	buf_put(&out, "", 1);
	CHECK_STR((const char *)out.p, wanted);
	buf_fini(&out);
}

TEST(a_plan_has_pressure_by_node_and_each_step_with_its_reason)
{
	check_shown(busy, "NODE ZONE PRESSURE PLANNED REPLICAS LEADS\n"
	                  "a    x        96 %    48 %       12     3\n"
	                  "b    y           -       -       12     0\n"
	                  "\n"
	                  "STEP      TABLE      PARTITION FROM TO STATE     WHY\n"
	                  "lead      music/year         5 a    b  planned   a is hot\n"
	                  "move+lead -                  1 a    d  under way a drains\n"
	                  "\n"
	                  "The mean pressure is 48 %.\n");
}

TEST(an_empty_plan_says_so_and_that_balancing_is_off)
{
	check_shown("{\"enabled\":false,\"mean\":0,\"nodes\":[{\"node\":\"a\",\"zone\":\"x\"}],\"steps\":[]}",
	            "NODE ZONE PRESSURE PLANNED REPLICAS LEADS\n"
	            "a    x           -       -        0     0\n"
	            "\n"
	            "There is nothing to do.\n"
	            "Balancing is off; `ddb node balance on` switches it on.\n");
}

TEST(a_busy_node_without_a_step_is_named_with_the_reason)
{
	check_shown("{\"enabled\":true,\"mean\":50,\"nodes\":["
	            "{\"node\":\"a\",\"zone\":\"x\",\"pressure\":100,\"planned\":100}],\"steps\":[],\"unsplit\":["
	            "{\"table\":\"music\",\"index\":\"year\",\"partition\":5,\"heat\":97.2,\"why\":\"one item\"}]}",
	            "NODE ZONE PRESSURE PLANNED REPLICAS LEADS\n"
	            "a    x       100 %   100 %        0     0\n"
	            "\n"
	            "Node a stays at 100 %: the plan has no move that relieves it.\n"
	            "Partition 5 of music/year takes 97 % of a node.  A split would not help: one item.\n"
	            "The mean pressure is 50 %.\n");
}

TEST(json_that_is_cut_is_refused_and_shows_nothing)
{
	struct buf out = { 0 };

	for (size_t n = 0; busy[n] != '\0'; n++)
		CHECK(!balance_show((struct bytes){ (const uint8_t *)busy, n }, false, &out) && out.n == 0);
}

CHECK_MAIN(X(a_plan_has_pressure_by_node_and_each_step_with_its_reason)
           X(a_busy_node_without_a_step_is_named_with_the_reason)
           X(an_empty_plan_says_so_and_that_balancing_is_off) X(json_that_is_cut_is_refused_and_shows_nothing))
