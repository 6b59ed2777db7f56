/* cmd/ddb-autoadmin/hosts/host_size.c: the steps towards a host's number of nodes, and what refuses them. */
#include "cmd/ddb-autoadmin/hosts/host_size.h"

#include "check.h"
#include "cmd/ddb-autoadmin/catalogue/changes.h"
#include "cmd/ddb-autoadmin/control/level.h"
#include "cmd/ddb-autoadmin/events/troubles.h"
#include "cmd/ddb-autoadmin/hosts/hosts.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "cmd/ddb-autoadmin/nodes/replicas.h"
#include "ddb-autoadmin/fake_host.h"

#define GB ((uint64_t)1 << 30)

static const struct hosts_row joined = { .number = 2, .key = { 7 }, .routers = 1, .memds = 1 };
static struct fake_host host;
static struct autoadmin *a;
static struct msg_host_size wish;
static struct msg_host_sized answer;

static struct autoadmin_node *node(const char *name)
{
	return nodes_by_name(a, bytes_str(name));
}

static void start(const char *zones)
{
	a = fake_start(&host, zones);
	fake_activate(&host, 1);
	a->changes->counters.incarnation = a->nodes->n;
	wish = (struct msg_host_size){ .routers = 1, .memds = 1 };
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		n->known = true;
		n->pressure.answers = 1;
		n->pressure.answered_at = host.now;
		n->pressure.disk_bytes = n->pressure.free_bytes = GB;
	}
}

static void add_host(const char *name)
{
	uint32_t number = (uint32_t)++a->changes->counters.incarnation;
	struct autoadmin_node like = { .number = number, .incarnation = number, .name = mem_str(name), .zone = mem_str("z"), .addr = mem_fmt("tls:h%u:7001", number) };

	nodes_add(a, &like);
	nodes_free_names(&like);
}

static void start_joined(const char *name)
{
	start("a");
	add_host(name);
	hosts_set_row(a, &joined);
	wish.key = (struct bytes){ joined.key, sizeof joined.key };
	a->level->current = FORMAT_LEVEL_SIBLINGS;
}

static enum result step(uint32_t nodes, const char *removable)
{
	wish.nodes = nodes;
	host_size_request(a, 1, 1, &(struct msg_admin){ .name = bytes_str(removable) }, &wish);
	for (const struct fake_call *c; (c = fake_call_of(&host, MSG_write)) != NULL;)
		FAKE_ANSWER(&host, c, written, .result = RESULT_OK);
	CHECK(host.result != RESULT_OK || admin_host_size_answer(buf_view(&host.body), &answer));
	return host.result;
}

static enum result resize(uint32_t nodes)
{
	while (step(nodes, "") == RESULT_OK && answer.changed)
		;
	return host.result;
}

TEST(uneven_zones_get_the_same_number_and_the_oldest_stay)
{
	start("xxxy");
	CHECK(resize(0) == RESULT_OK && a->nodes->n == 4 && !answer.draining);
	CHECK_INT(resize(2), RESULT_OK);
	CHECK(node("c")->surplus && !node("b")->surplus && bytes_is(answer.drained, "c"));
	CHECK_STR(node("y2")->addr, "unix:run/node-y2.sock");
	CHECK(step(2, "b") == RESULT_OK && node("b") != NULL);
	CHECK(step(2, "c") == RESULT_OK && node("c") == NULL && !answer.draining);
	CHECK(step(2, "c") == RESULT_OK && !answer.changed);
	fake_stop(&host);
}

TEST(a_node_is_removed_only_if_it_is_known_to_be_empty_and_is_still_unwanted)
{
	start("xx");
	CHECK_INT(resize(1), RESULT_OK);
	node("b")->nreports = 1;
	CHECK(step(1, "b") == RESULT_OK && !answer.changed && answer.drained.n == 0);
	node("b")->nreports = 0;
	CHECK(step(2, "b") == RESULT_OK && !answer.changed);
	core_peer_down(a, 2, host.now);
	CHECK(step(1, "b") == RESULT_OK && !answer.changed && answer.draining);
	CHECK(resize(0) == RESULT_OK && node("b")->wanted == NODE_ACTIVE && !answer.draining);
	fake_stop(&host);
}

TEST(an_operators_drain_is_left_alone)
{
	start("xx");
	node("b")->wanted = NODE_DRAINING;
	CHECK_INT(resize(2), RESULT_OK);
	CHECK_INT(resize(3), RESULT_IN_USE);
	CHECK_INT(resize(1), RESULT_IN_USE);
	CHECK(step(1, "b") == RESULT_OK && a->nodes->n == 2 && node("b")->wanted == NODE_DRAINING && a->troubles->list == NULL);
	fake_stop(&host);
}

TEST(a_change_without_room_is_a_trouble_until_it_is_taken_back)
{
	struct replica_report large = { .bytes = 2 * GB };

	start("xx");
	CHECK_INT(resize(11), RESULT_DISK_FULL);
	LIST_INSERT_HEAD(&node("b")->reports, &large, of_node);
	CHECK_INT(resize(1), RESULT_DISK_FULL);
	LIST_REMOVE(&large, of_node);
	CHECK(strstr(host.why, "needs 2049 MB on the disk of node a") != NULL && a->troubles->list != NULL);
	CHECK(a->nodes->n == 2 && !node("b")->surplus);
	CHECK(resize(2) == RESULT_OK && a->troubles->list == NULL);
	fake_stop(&host);
}

TEST(growth_beyond_1000_nodes_does_not_begin)
{
	start_joined("b");
	while (a->nodes->n < CLUSTER_NODES_MAX - 2) {
		char *name = mem_fmt("n%zu", a->nodes->n);

		add_host(name);
		free(name);
	}
	CHECK(resize(4) == RESULT_LIMIT && a->nodes->n == 998);
	CHECK(strstr(host.why, "would have 1001 nodes") != NULL);
	CHECK(step(3, "") == RESULT_OK && a->nodes->n == 1000);
	CHECK(node("b.3")->number == 1000 && node("b.3")->incarnation == 1000 && a->changes->counters.incarnation == 1000);
	fake_stop(&host);
}

TEST(a_joined_host_waits_for_the_level_and_leaves_out_the_names_of_others)
{
	start_joined("b");
	add_host("b.2");
	a->level->current = a->level->born = FORMAT_LEVEL_SIBLINGS - 1;
	CHECK_INT(resize(1), RESULT_OK);
	CHECK_INT(resize(2), RESULT_NOT_SUPPORTED);
	wish.routers = 24;
	CHECK(resize(1) == RESULT_NOT_SUPPORTED && a->troubles->list == NULL);
	a->level->current = FORMAT_LEVEL_SIBLINGS;
	CHECK(resize(2) == RESULT_OK && a->hosts->v[0].routers == 24);
	CHECK_STR(node("b.3")->addr, "tls:h2:7001/3");
	fake_stop(&host);
}

TEST(bad_requests_change_nothing)
{
	char longest[59] = "";

	start_joined(memset(longest, 'b', sizeof longest - 1));
	CHECK_INT(resize(2), RESULT_LIMIT);
	CHECK_INT(resize(65), RESULT_INVALID);
	wish.key.n = 5;
	CHECK_INT(resize(2), RESULT_INVALID);
	wish.key.n = 0;
	CHECK_INT(resize(2), RESULT_ACCESS_DENIED);
	hosts_clear(a);
	CHECK(resize(2) == RESULT_LIMIT && strstr(host.why, "given by hand") != NULL);
	wish.routers = 0;
	CHECK(resize(1) == RESULT_INVALID && a->nodes->n == 2);
	fake_stop(&host);
}

CHECK_MAIN(X(uneven_zones_get_the_same_number_and_the_oldest_stay) X(an_operators_drain_is_left_alone)
           X(a_node_is_removed_only_if_it_is_known_to_be_empty_and_is_still_unwanted) X(bad_requests_change_nothing)
           X(a_change_without_room_is_a_trouble_until_it_is_taken_back) X(growth_beyond_1000_nodes_does_not_begin)
           X(a_joined_host_waits_for_the_level_and_leaves_out_the_names_of_others))
