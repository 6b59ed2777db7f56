/* cmd/ddb-autoadmin/nodes/replicas.c: what nodes have reported, by node and by group. */
#include "check.h"
#include "base/clock.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "cmd/ddb-autoadmin/nodes/replicas.h"
#include "ddb-autoadmin/fake_host.h"
#include "base/mem.h"

static struct fake_host host;
static struct autoadmin *a;
static struct autoadmin_node node[3];

static void start(void)
{
	a = fake_start(&host, "");
	for (uint32_t i = 0; i < 3; i++)
		node[i] = (struct autoadmin_node){ .number = i + 1, .incarnation = i + 1, .poll.asked_at = 1, .a = a };
}

static void stop(void)
{
	for (size_t i = 0; i < 3; i++)
		replicas_forget(&node[i]);
	CHECK(a->replicas->by_group == NULL);
	fake_stop(&host);
}

/* A status of node i: its groups from `first` to `last`, all with this slot applied. */
static void reports(size_t i, uint64_t first, uint64_t last, uint64_t applied)
{
	struct buf groups = { 0 };

	for (uint64_t g = first; g <= last; g++)
		MSG_LIST_PUT(&groups, group_state, (&(struct msg_group_state){ .group = g, .applied = applied, .ttl = BYTES_LIT("until") }), MSG_VERSION);
	replicas_reported(&node[i], buf_view(&groups));
	buf_fini(&groups);
}

/* The numbers of the nodes that have the group. */
static uint32_t who(uint64_t group)
{
	uint32_t all = 0;

	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		all = 10 * all + s->node->number;
	return all;
}

TEST(a_group_has_its_replicas_in_the_order_of_nodes)
{
	start();
	reports(2, 1, 2, 30);
	reports(0, 1, 1, 10);
	reports(1, 1, 3, 20);
	CHECK_INT(who(1), 123);
	CHECK_INT(who(2), 23);
	CHECK_INT(who(3), 2);
	CHECK_INT(who(4), 0);
	CHECK_INT(replicas_on(&node[2], 2)->applied, 30);
	CHECK(replicas_on(&node[0], 2) == NULL);
	stop();
}

TEST(a_status_replaces_the_one_before)
{
	start();
	reports(0, 1, 3, 10);
	reports(1, 1, 3, 10);
	reports(0, 2, 4, 11);
	CHECK_INT(node[0].nreports, 3);
	CHECK_INT(who(1), 2);
	CHECK_INT(who(3), 12);
	CHECK_INT(who(4), 1);
	CHECK_INT(replicas_on(&node[0], 3)->applied, 11);
	CHECK_INT(replicas_on(&node[1], 3)->applied, 10);
	replicas_forget(&node[0]);
	CHECK_INT(who(3), 2);
	CHECK_INT(node[0].nreports, 0);
	stop();
}

TEST(the_answer_to_a_command_stays_until_a_status_that_was_asked_for_later)
{
	struct autoadmin_partition p = { .group = 7, .nmembers = 3, .member = { 1, 2, 3 } };

	start();
	node[0].poll.asked_at = a->now;
	replicas_told_new(&node[0], 9, &p, true);
	reports(0, 1, 1, 10);                    /* asked for before the group was there */
	CHECK_INT(who(7), 1);
	CHECK_INT(replicas_on(&node[0], 7)->leading, 2);
	node[0].poll.asked_at = a->now + 1;
	reports(0, 1, 1, 10);
	CHECK_INT(who(7), 0);
	replicas_told_dropped(&node[0], 1);
	replicas_told_dropped(&node[0], 1);
	CHECK_INT(who(1), 0);
	stop();
}

TEST(what_a_group_was_told_is_known_for_this_node_only)
{
	start();
	reports(0, 1, 1, 10);
	reports(1, 1, 1, 10);
	replicas_told_ttl(&node[1], 1, BYTES_LIT("end"));
	replicas_told_indexes(&node[1], 1, 5);
	replicas_told_indexes(&node[1], 1, 4);
	CHECK(bytes_is(replicas_on(&node[0], 1)->ttl, "until") && replicas_on(&node[0], 1)->indexes == 0);
	CHECK(bytes_is(replicas_on(&node[1], 1)->ttl, "end") && replicas_on(&node[1], 1)->indexes == 5);
	stop();
}

/* CPU time of many looks at groups of three replicas each, on so many nodes. */
static uint64_t looks_ms(uint32_t nodes)
{
	struct autoadmin_node *n = mem_new(nodes * sizeof *n);
	struct autoadmin_partition p = { .nmembers = 3 };
	uint64_t began, took;

	a = fake_start(&host, "");
	for (uint32_t i = 0; i < nodes; i++) {
		n[i] = (struct autoadmin_node){ .number = i + 1, .incarnation = i + 1, .a = a };
		a->nodes->v[a->nodes->n++] = &n[i];
	}
	for (p.group = 1; p.group <= 3000; p.group++)
		for (uint32_t i = 0; i < 3; i++)
			replicas_told_new(&n[(p.group + i) % nodes], 9, &p, false);
	began = clock_cpu_ms();
	for (size_t round = 0; round < 100; round++)
		for (uint64_t g = 1; g <= 3000; g++)
			CHECK(replicas_newest(a, g) != NULL && replicas_leader(a, g) == NULL);
	took = clock_cpu_ms() - began;
	for (uint32_t i = 0; i < nodes; i++)
		replicas_forget(&n[i]);
	a->nodes->n = 0;
	fake_stop(&host);
	free(n);
	return took;
}

TEST(a_look_at_a_group_costs_the_same_with_ten_nodes_and_with_a_thousand)
{
	uint64_t few = looks_ms(10), many = looks_ms(1000);

	if (many > 10 * few + 50)
		printf("# %llu ms with 10 nodes, %llu ms with 1000\n", (unsigned long long)few, (unsigned long long)many);
	CHECK(many <= 10 * few + 50);
}

#define TESTS(X)                                                                                                       \
	X(a_group_has_its_replicas_in_the_order_of_nodes) X(a_status_replaces_the_one_before)                          \
	X(the_answer_to_a_command_stays_until_a_status_that_was_asked_for_later)                                       \
	X(what_a_group_was_told_is_known_for_this_node_only)                                                           \
	X(a_look_at_a_group_costs_the_same_with_ten_nodes_and_with_a_thousand)

CHECK_MAIN(TESTS(CHECK_ONE))
