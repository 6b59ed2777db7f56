/* common/join/join_list.c: addresses of hosts, and the lines that follow from a list of them. */
#include "join/join_list.h"

#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"
#include "check.h"
#include "golden.h"
#include "join/join_file.h"

/* Host i, from 1, is in the zone zones[i - 1]; '-' was removed. */
static void make_list(const char *zones, struct buf *out)
{
	for (uint32_t i = 1; i <= strlen(zones); i++) {
		char *name = mem_fmt("h%u", i), *addr = mem_fmt("tls:%s:7001", name);
		uint8_t key[CLUSTER_KEY_BYTES] = { (uint8_t)i, (uint8_t)(i >> 8) };
		const struct msg_host h = { i, i, bytes_str(name), { (const uint8_t *)zones + i - 1, 1 }, bytes_str(addr), { key, sizeof key }, BYTES_NONE };

		if (zones[i - 1] != '-')
			MSG_LIST_PUT(out, host, &h, MSG_VERSION);
		free(name);
		free(addr);
	}
}

static void check_autoadmins(const char *zones, const char *wanted)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	char got[JOIN_LIST_CONTROL_HOSTS + 1] = "";
	struct buf list = { 0 };

	make_list(zones, &list);
	CHECK(join_list_apply(buf_view(&list), &c));
	for (size_t i = 0; i < c.autoadmin.n && i < JOIN_LIST_CONTROL_HOSTS; i++)
		got[i] = c.autoadmin.v[i][strlen("tls:h")];
	CHECK_STR(got, wanted);
	CHECK(c.autoadmin.n == strlen(wanted) && c.memds.n == c.autoadmin.n && c.gac.n == c.autoadmin.n);
	CHECK(c.router.n == c.hosts_n && c.nodes_n == c.hosts_n);
	cluster_fini(&c);
	buf_fini(&list);
}

TEST(the_first_host_of_three_zones_has_the_roles_until_it_is_removed)
{
	check_autoadmins("a", "1");
	check_autoadmins("aab", "13");
	check_autoadmins("abcad", "123");
	check_autoadmins("-bcad", "234");
	check_autoadmins("a-cad", "135");
}

TEST(a_thousand_hosts_have_nodes_and_the_first_64_routers)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	char zones[CLUSTER_NODES_MAX + 2] = "";
	struct buf list = { 0 };

	for (size_t n = CLUSTER_NODES_MAX; n <= CLUSTER_NODES_MAX + 1; n++) {
		memset(zones, 'a', n);
		make_list(zones, &list);
		CHECK_INT(join_list_apply(buf_view(&list), &c), n == CLUSTER_NODES_MAX);
		CHECK(c.nodes_n == 1000 && c.router.n == 64);
		buf_fini(&list);
	}
	CHECK_STR(c.router.v[63], "tls:h64:7004");
	cluster_fini(&c);
}

TEST(a_bad_list_changes_nothing)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	struct buf list = { 0 };

	make_list("ab", &list);
	CHECK(join_list_apply(buf_view(&list), &c));
	CHECK(!join_list_apply(BYTES_NONE, &c));
	CHECK(!join_list_apply((struct bytes){ list.p, list.n - 1 }, &c));
	make_list("-b", &list);
	CHECK(!join_list_apply(buf_view(&list), &c));
	CHECK(c.hosts_n == 2 && c.nodes_n == 2);
	cluster_fini(&c);
	buf_fini(&list);
}

/* Returns how many hosts the cluster file has afterwards. */
static size_t update(const char *home, uint64_t version, const char *zones)
{
	struct buf hosts = { 0 }, list = { 0 };
	struct cluster c;
	size_t n;

	make_list(zones, &hosts);
	msg_put_host_list(&list, &(struct msg_host_list){ version, buf_view(&hosts) }, MSG_VERSION);
	CHECK(join_file_update(home, (uint8_t[CLUSTER_KEY_BYTES]){ 1 }, buf_view(&list)));
	CHECK_INT(cluster_load(home, &c), 0);
	n = c.hosts_n;
	cluster_fini(&c);
	buf_fini(&hosts);
	buf_fini(&list);
	return n;
}

TEST(a_late_list_does_not_bring_back_a_host_that_came_and_went)
{
	char home[] = "/tmp/ddb-list-XXXXXX", *remove = mem_fmt("rm -r %s", mkdtemp(home));

	CHECK_INT(cluster_save(home, &(struct cluster){ .level = FORMAT_LEVEL_HOSTS }), 0);
	CHECK_INT(update(home, 1, "ab"), 2);
	CHECK_INT(update(home, 3, "ab-"), 2);
	CHECK_INT(update(home, 2, "abc"), 2);
	CHECK_INT(update(home, 4, "ab-d"), 3);
	CHECK_INT(system(remove), 0);
	free(remove);
}

TEST(the_stored_list_of_level_7_is_read)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	struct msg_host_list list = { 0 };
	struct buf raw = { 0 };

	CHECK(file_read("t/golden/hosts-v7.bin", &raw) == 0 && msg_get_host_list(buf_view(&raw), &list, MSG_VERSION));
	CHECK(list.version == 9 && join_list_apply(list.hosts, &c) && c.hosts_n == 3 && c.gac.n == 2);
	CHECK_STR(c.router.v[1], "tls:a2.example:7104");
	CHECK_STR(c.gac.v[1], "tls:[fd00::2]:7005");
	CHECK(c.nodes[2].number == 4 && c.nodes[2].incarnation == 5);
	cluster_fini(&c);
	buf_fini(&raw);
}

TEST(the_stored_list_of_level_10_has_siblings)
{
	struct buf raw = { 0 }, text = { 0 }, again = { 0 }, why = { 0 };
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	struct msg_host_list list = { 0 };

	CHECK(file_read("t/golden/hosts-v10.bin", &raw) == 0 && msg_get_host_list(buf_view(&raw), &list, MSG_VERSION));
	CHECK(join_list_apply(list.hosts, &c));
	cluster_print(&c, &text);
	CHECK(golden_same("t/golden/cluster-v10-hosts.txt", &text));
	cluster_fini(&c);
	CHECK(cluster_parse(buf_view(&text), &c, &why));
	CHECK(cluster_host_of(&c, cluster_node(&c, "a.4")) == &c.hosts[0] && cluster_count_nodes(&c, &c.hosts[0]) == 3);
	CHECK(cluster_host_of(&c, cluster_node(&c, "b.2")) == &c.hosts[1] && cluster_count_nodes(&c, &c.hosts[1]) == 1);
	CHECK(cluster_host_at(&c, "tls:10.77.0.1:7004/24") == &c.hosts[0]);
	join_list_put(&again, &c, &c.hosts[0]);
	join_list_put(&again, &c, &c.hosts[1]);
	CHECK(bytes_eq(buf_view(&again), list.hosts));
	cluster_fini(&c);
	buf_fini(&raw);
	buf_fini(&text);
	buf_fini(&again);
}

static bool takes_sibling(const char *host, uint8_t routers, struct msg_host_node node)
{
	const uint8_t key[CLUSTER_KEY_BYTES] = { 9 };
	const struct msg_host h = { 2, 2, bytes_str(host), BYTES_LIT("b"), BYTES_LIT("tls:b:7001"), { key, sizeof key }, BYTES_NONE };
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	struct buf list = { 0 }, nodes = { 0 };
	bool taken;

	make_list("a", &list);
	MSG_LIST_PUT(&nodes, host_node, &node, MSG_VERSION);
	join_list_append(&list, h, &(struct msg_host_siblings){ routers, 1, buf_view(&nodes) });
	taken = join_list_apply(buf_view(&list), &c);
	CHECK_INT(c.level, taken ? FORMAT_LEVEL_SIBLINGS : FORMAT_LEVEL_HOSTS);
	cluster_fini(&c);
	buf_fini(&list);
	buf_fini(&nodes);
	return taken;
}

TEST(bad_siblings_are_refused)
{
	static const struct msg_host_node bad[] = { { 0, 3, 3 }, { 1, 3, 3 }, { 65, 3, 3 }, { 2, 1, 3 }, { 2, 3, 1 }, { 2, 0, 3 }, { 2, 3, 0 } };
	const struct msg_host_node good = { 64, 3, 3 };
	char longest[CLUSTER_NAME_MAX + 1] = "";

	CHECK(takes_sibling("b", 128, good));
	CHECK(!takes_sibling("b", 0, good) && !takes_sibling("b", 129, good));
	CHECK(!takes_sibling(memset(longest, 'b', CLUSTER_NAME_MAX), 1, good));
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		CHECK(!takes_sibling("b", 1, bad[i]));
}

TEST(addresses)
{
	static const char *const bad[] = { "", "0.0.0.0", "::", "10.0.0", "a b", "a:", "a:0", "a:65531", ":7000", "tls:a:7000", "-a" };
	struct endpoint e;

	CHECK(join_list_parse_addr(BYTES_LIT("fd00::2"), &e) && strcmp(e.host, "fd00::2") == 0 && e.port == 7000);
	CHECK(join_list_parse_addr(BYTES_LIT("[fd00::2]"), &e) && strcmp(e.host, "fd00::2") == 0 && e.port == 7000);
	CHECK(join_list_parse_addr(BYTES_LIT("b.example:65530"), &e) && e.port == 65530);
	CHECK(join_list_parse_addr(BYTES_LIT("localhost"), &e));
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		CHECK(!join_list_parse_addr(bytes_str(bad[i]), &e));
}

CHECK_MAIN(X(the_first_host_of_three_zones_has_the_roles_until_it_is_removed) X(a_bad_list_changes_nothing)
           X(a_thousand_hosts_have_nodes_and_the_first_64_routers) X(the_stored_list_of_level_10_has_siblings) X(bad_siblings_are_refused)
           X(the_stored_list_of_level_7_is_read) X(addresses) X(a_late_list_does_not_bring_back_a_host_that_came_and_went))
