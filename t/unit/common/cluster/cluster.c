/* cluster: the file that says which cluster a home belongs to. */
#include "home/cluster.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "base/file.h"
#include "golden.h"
#include "base/mem.h"
#include "t/lib/cluster_equal.h"

static const char good[] = "# a comment\n"
			   "format 1\n"
			   "\n"
			   "cluster 000102030405060708090a0b0c0d0e0f\n"
			   "region us-east-1\n"
			   "node 1 node-a zone a addr unix:run/node-a.sock incarnation 1\n"
			   "  node 2 node-b \t zone b addr tcp:127.0.0.1:7002 incarnation 5 \n"
			   "memds unix:run/memds.sock\n"
			   "autoadmin unix:run/autoadmin.sock\n"
			   "router unix:run/router.sock\n"
			   "memds unix:/elsewhere/memds.sock";          /* the last newline is optional */

TEST(reads_what_it_says)
{
	struct cluster c;
	struct buf why = { 0 };

	CHECK(cluster_parse(bytes_str(good), &c, &why));
	CHECK(why.n == 0 && c.id[15] == 15);
	CHECK_STR(c.region, "us-east-1");
	CHECK_INT(c.nodes_n, 2);
	CHECK(c.nodes[1].number == 2 && c.nodes[1].incarnation == 5);
	CHECK_STR(c.nodes[1].addr, "tcp:127.0.0.1:7002");
	CHECK(cluster_node(&c, "node-b") == &c.nodes[1] && cluster_node(&c, "node-c") == NULL);
	CHECK(c.memds.n == 2 && c.autoadmin.n == 1 && c.router.n == 1);
	CHECK_STR(c.memds.v[1], "unix:/elsewhere/memds.sock");
	cluster_fini(&c);
}

TEST(prints_what_it_reads)
{
	struct cluster c, again;
	struct buf why = { 0 }, text = { 0 }, twice = { 0 };

	CHECK(cluster_parse(bytes_str(good), &c, &why));
	cluster_print(&c, &text);
	CHECK(golden_same("t/golden/cluster-v1.txt", &text));
	CHECK(cluster_parse(buf_view(&text), &again, &why));
	cluster_print(&again, &twice);
	CHECK(bytes_eq(buf_view(&text), buf_view(&twice)));
	cluster_fini(&c);
	cluster_fini(&again);
	buf_fini(&text);
	buf_fini(&twice);
}

TEST(a_gac_is_optional)
{
	char *text = mem_fmt("%s\ngac unix:run/gac.sock\n", good);
	struct buf why = { 0 }, printed = { 0 };
	struct cluster c;

	CHECK(cluster_parse(bytes_str(good), &c, &why) && c.gac.n == 0);
	cluster_fini(&c);
	CHECK(cluster_parse(bytes_str(text), &c, &why) && c.gac.n == 1);
	cluster_print(&c, &printed);
	cluster_fini(&c);
	CHECK(cluster_parse(buf_view(&printed), &c, &why));
	CHECK_STR(c.gac.v[0], "unix:run/gac.sock");
	cluster_fini(&c);
	buf_fini(&printed);
	free(text);
}

TEST(says_where_the_archive_is)
{
	static const char line[] = "archive s3://bucket/ddb endpoint http://127.0.0.1:9000 region here profile backups cacert /etc/ca.pem role container "
		"sse aws:kms sse-kms-key-id alias/ddb path-style\n";
	char *text = mem_fmt("%s\n%s", good, line);
	struct buf why = { 0 }, printed = { 0 };
	struct cluster c;

	CHECK(cluster_parse(bytes_str(text), &c, &why));
	CHECK_STR(c.archive.url, "s3://bucket/ddb");
	CHECK_STR(c.archive.endpoint, "http://127.0.0.1:9000");
	CHECK_STR(c.archive.profile, "backups");
	CHECK_STR(c.archive.role, "container");
	CHECK(c.archive.path_style);
	cluster_print(&c, &printed);
	cluster_fini(&c);
	CHECK(cluster_parse(buf_view(&printed), &c, &why));
	CHECK_STR(c.archive.cacert, "/etc/ca.pem");
	CHECK_STR(c.archive.sse, "aws:kms");
	CHECK_STR(c.archive.sse_kms_key, "alias/ddb");
	CHECK_STR(c.archive.region, "here");
	cluster_fini(&c);
	buf_fini(&printed);
	free(text);
}

TEST(paths_of_the_archive_may_have_blanks)
{
	char *text = mem_fmt("format 1\ncluster %032d\narchive \"dir:/my backups #1\" cacert \"/it's\tthis\"\n", 0);
	struct buf why = { 0 }, printed = { 0 };
	struct cluster c;

	CHECK(cluster_parse(bytes_str(text), &c, &why));
	cluster_print(&c, &printed);
	cluster_fini(&c);
	CHECK(cluster_parse(buf_view(&printed), &c, &why));
	CHECK_STR(c.archive.url, "dir:/my backups #1");
	CHECK_STR(c.archive.cacert, "/it's\tthis");
	cluster_fini(&c);
	buf_fini(&printed);
	free(text);
}

TEST(says_which_line_is_wrong)
{
	static const struct {
		const char *text, *why;
	} bad[] = {
		{ "", "the file is empty, or has only comments" },
		{ "cluster 000102030405060708090a0b0c0d0e0f\n", "line 1: the first line that is not a comment must be \"format\" and a number" },
		{ "format 1\n", "no line gives the cluster's identity: \"cluster\" and 32 hexadecimal digits" },
		{ "format 99\nwhatever\n", "line 1: made by a newer version of ddb, whose format this one cannot read" },
		{ "format 1\nformat 1\n", "line 2: a second format" },
		{ "format 01\n", "line 1: format takes one number" },
		{ "format 1\ncluster 0001\n", "line 2: cluster takes 32 hexadecimal digits" },
		{ "format 7\nisolate\n", "line 2: the line isolate needs format 8" },
		{ "format 8\nisolate no\n", "line 2: isolate takes no further words" },
		{ "format 1\nregion a b\n", "line 2: region takes one name" },
		{ "format 1\n\nwhat 1\n", "line 3: a line must begin with format, cluster, region, account, isolate, host, node, memds, autoadmin, router, gac, archive or peer, and then a blank" },
		{ "format 1\r\n\r\nregion a\xc2\xa0\r\n", "line 3: region takes one name; column 9 has the byte 0xc2, which is not printable ASCII" },
		{ "format 1\narchive \"dir:a b\n", "line 2: a double quote is not closed" },
		{ "format 1\narchive s3:bucket\n", "line 2: archive takes dir:PATH or s3://BUCKET[/PREFIX]" },
		{ "format 1\narchive dir:x region a region b\n",
		  "line 2: after its URL, archive takes endpoint URL, region NAME, profile NAME, cacert FILE, role KIND, sse KIND, "
		  "sse-kms-key-id ID and path-style, once each" },
		{ "format 1\narchive s3://bucket sse rot13\n", "line 2: sse takes AES256, aws:kms or aws:kms:dsse" },
		{ "format 1\narchive s3://bucket sse AES256 sse-kms-key-id k\n", "line 2: sse-kms-key-id needs sse aws:kms or aws:kms:dsse" },
		{ "format 1\narchive s3://bucket role admin\n", "line 2: role takes web-identity, container or instance" },
		{ "format 1\nmemds run/memds.sock\n", "line 2: expected one address: unix:PATH, tcp:HOST:PORT or tls:HOST:PORT" },
		{ "format 1\nnode 0 n zone z addr unix:x incarnation 1\n",
		  "line 2: NUMBER and incarnation must be positive integers" },
		{ "format 1\nnode 4294967296 n zone z addr unix:x incarnation 1\n",
		  "line 2: NUMBER and incarnation must be positive integers" },
		{ "format 1\nnode 1 ../n zone z addr unix:x incarnation 1\n",
		  "line 2: a name has 1 to 64 letters, digits and . - _" },
		{ "format 1\nnode 1 n addr unix:x zone z incarnation 1\n",
		  "line 2: expected node NUMBER NAME zone ZONE addr ADDR incarnation N" },
		{ "format 1\nnode 1 a zone z addr unix:x incarnation 1\nnode 2 b zone z addr unix:y incarnation 1\n",
		  "line 3: another node has this number, name or incarnation" },
		{ "format 1\nnode 1 a zone z addr unix:x incarnation 1 2 3 4 5 6 7 8 9 10 11\n", "line 2: too many words" },
	};
	struct cluster c;
	struct buf why = { 0 };

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
		buf_clear(&why);
		CHECK(!cluster_parse(bytes_str(bad[i].text), &c, &why));
		buf_u8(&why, 0);
		CHECK_STR((char *)why.p, bad[i].why);
		CHECK(c.nodes_n == 0 && c.nodes == NULL);
	}
	buf_fini(&why);
}

TEST(loads_files_as_editors_save_them)
{
#define ID "cluster 000102030405060708090a0b0c0d0e0f"
	static const char *const forms[] = {
		"\xef\xbb\xbf" "format 1\n" ID "\narchive dir:a#b\n",
		"format 1\r\n" ID "\r\n\r\narchive dir:a#b\r\n",
		"format 1\r" ID "\rarchive dir:a#b\r",
		"format 1 # level\n" ID "\t#ours\narchive dir:a#b # the \"big disk\n",
		"# 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 words\nformat 1\n" ID "\narchive dir:a#b",
	};
	char home[] = "/tmp/ddb-cluster-XXXXXX", path[64];

	CHECK(mkdtemp(home) != NULL);
	snprintf(path, sizeof path, "%s/cluster", home);
	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		struct cluster c;

		CHECK_INT(file_replace(path, bytes_str(forms[i]), 0), 0);
		CHECK_INT(cluster_load(home, &c), 0);
		CHECK(c.id[15] == 15);
		CHECK_STR(c.archive.url, "dir:a#b");
		cluster_fini(&c);
	}
	CHECK(unlink(path) == 0 && rmdir(home) == 0);
}

TEST(saves_and_loads)
{
	char home[] = "/tmp/ddb-cluster-XXXXXX", path[64];
	struct cluster c = { .id = { 9 } }, again;

	CHECK(mkdtemp(home) != NULL);
	CHECK_INT(cluster_load(home, &again), 1);
	cluster_set_region(&c, "eu-west-1");
	cluster_add_node(&c, 3, "node-c", "c", "unix:run/node-c.sock", 3);
	cluster_add_addr(&c.memds, "unix:run/memds.sock");
	CHECK_INT(cluster_save(home, &c), 0);
	cluster_add_addr(&c.memds, "tcp:localhost:7");
	CHECK_INT(cluster_save(home, &c), 0);
	CHECK_INT(cluster_load(home, &again), 0);
	CHECK(again.id[0] == 9 && again.memds.n == 2 && again.nodes_n == 1);
	cluster_fini(&c);
	cluster_fini(&again);
	snprintf(path, sizeof path, "%s/cluster.new", home);
	CHECK(access(path, F_OK) != 0);
	snprintf(path, sizeof path, "%s/cluster", home);
	unlink(path);
	CHECK_INT(mkdir(path, 0700), 0);
	CHECK_INT(cluster_load(home, &again), -1);
	rmdir(path);
	rmdir(home);
	CHECK_INT(cluster_load(home, &again), 1);
	CHECK_INT(cluster_save(home, &c), -1);
}

TEST(relative_paths_begin_at_home)
{
	static const char *const pairs[][2] = {
		{ "unix:run/x.sock", "unix:/h/run/x.sock" },
		{ "unix:/run/x.sock", "unix:/run/x.sock" },
		{ "tcp:localhost:1", "tcp:localhost:1" },
	};

	for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
		char *addr = cluster_addr("/h", pairs[i][0]);

		CHECK_STR(addr, pairs[i][1]);
		free(addr);
	}
}

#define LEVEL_5 "format 5\ncluster 000102030405060708090a0b0c0d0e0f\n"
#define WITH_REGION LEVEL_5 "region us-east-1\n"

TEST(reads_and_prints_peers)
{
	static const char text[] = LEVEL_5
		"peer eu-west-1 https://a.example:8443,https://10.0.0.2,https://[fd00::2]:443/ cacert \"/etc/my ca.pem\" profile eu\n"
		"peer ap-south-1 http://127.0.0.1:8001,http://[::1],http://localhost:8002 cut delay 1500ms # for a test\n"
		"region us-east-1\nmemds unix:run/memds.sock\n";
	struct buf why = { 0 }, printed = { 0 };
	const struct cluster_peer *eu, *ap;
	struct cluster c;

	CHECK(cluster_parse(bytes_str(text), &c, &why));
	eu = cluster_peer(&c, "eu-west-1");
	ap = cluster_peer(&c, "ap-south-1");
	CHECK(c.peers_n == 2 && cluster_peer(&c, "us-east-1") == NULL);
	CHECK(eu->urls.n == 3 && !eu->cut && eu->delay_ms == 0);
	CHECK_STR(eu->urls.v[1], "https://10.0.0.2");
	CHECK_STR(eu->profile, "eu");
	CHECK_STR(eu->cacert, "/etc/my ca.pem");
	CHECK(ap->cut && ap->delay_ms == 1500 && ap->profile == NULL && ap->cacert == NULL);
	cluster_print(&c, &printed);
	CHECK(golden_same("t/golden/cluster-v5.txt", &printed));
	cluster_fini(&c);
	buf_fini(&printed);
}

TEST(says_what_is_wrong_with_a_peer)
{
	static const char *const cases[][2] = {
		{ "format 4\npeer a https://a\n", "line 2: peers need format level 5" },
		{ LEVEL_5 "peer a https://a\n", "a cluster with peers needs the line \"region NAME\"" },
		{ WITH_REGION "peer a\n", "line 4: peer takes a region and its URLs" },
		{ WITH_REGION "peer a_b https://a\n", "line 4: the name of a peer has" },
		{ WITH_REGION "peer us-east-1 https://a\n", "line 4: a peer has the name of this cluster's own region" },
		{ LEVEL_5 "peer a https://a\nregion a\n", "line 4: a peer has the name of this cluster's own region" },
		{ WITH_REGION "peer a https://a\npeer a https://b\n", "line 5: this region is a peer already" },
		{ WITH_REGION "peer r-liyvhl https://a\npeer r-hbdocd https://b\n", "line 5: the names of two regions have the same hash" },
		{ LEVEL_5 "region r-liyvhl\npeer r-hbdocd https://b\n", "line 4: the names of two regions have the same hash" },
		{ WITH_REGION "peer a https://a,https://a\n", "line 4: the peer has the same URL twice" },
		{ WITH_REGION "peer a http://10.0.0.2\n", "line 4: http:// is only for a peer on this host" },
		{ WITH_REGION "peer a http://127.0.0.1.example\n", "line 4: http:// is only for a peer on this host" },
		{ WITH_REGION "peer a https://a delay 6s\n", "line 4: delay takes a time of at most 5s" },
		{ WITH_REGION "peer a https://a delay soon\n", "line 4: delay takes a time" },
		{ WITH_REGION "peer a https://a cut cut\n", "line 4: after its URLs, peer takes" },
		{ WITH_REGION "peer a https://a profile \1u\n", "line 4: after its URLs, peer takes" },
		{ WITH_REGION "peer a https://a cacert a\"b\n", "line 4: after its URLs, peer takes" },
		{ WITH_REGION "peer a https://a profile\n", "line 4: after its URLs, peer takes" },
		{ WITH_REGION "peer a https://a https://b\n", "line 4: after its URLs, peer takes" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct buf why = { 0 };
		struct cluster c;

		CHECK(!cluster_parse(bytes_str(cases[i][0]), &c, &why));
		if (!bytes_starts(buf_view(&why), bytes_str(cases[i][1])))
			CHECK_STR(mem_copy(why.p, why.n), cases[i][1]);
		buf_fini(&why);
	}
}

TEST(adds_and_removes_peers)
{
	static const char *const malformed[] = {
		"", "a.example", "ftp://a", "https://", "https:///", "https://a/path", "https://a:0", "https://a:65536", "https://a:",
		"https://a,", "https://::1", "https://[a]:1", "https://u@a", "https://a?b", "http://a.example#.localhost", "https://a b",
	};
	struct buf why = { 0 };
	const char *wrong;
	struct cluster c;
	char name[16];

	CHECK(cluster_parse(BYTES_LIT(WITH_REGION), &c, &why));
	for (size_t i = 0; i < ARRAY_LEN(malformed); i++)
		CHECK(cluster_add_peer(&c, "a", malformed[i], &wrong) == NULL && strstr(wrong, "has the form") != NULL);
	for (int i = 0; i <= CLUSTER_PEERS_MAX; i++) {
		snprintf(name, sizeof name, "r%d", i);
		CHECK_INT(cluster_add_peer(&c, name, "https://a", &wrong) != NULL, i < CLUSTER_PEERS_MAX);
	}
	cluster_remove_peer(&c, "r1");
	CHECK(c.peers_n == CLUSTER_PEERS_MAX - 1 && cluster_peer(&c, "r1") == NULL && cluster_peer(&c, "r2") == &c.peers[1]);
	cluster_fini(&c);
}

#define LEVEL_7 "format 7\ncluster 000102030405060708090a0b0c0d0e0f\n"
#define KEY(x) x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x x

TEST(reads_and_writes_hosts)
{
	struct buf why = { 0 }, printed = { 0 };
	struct cluster c, again;
	uint8_t key[CLUSTER_KEY_BYTES];

	CHECK(cluster_parse(BYTES_LIT(LEVEL_7 "memds tls:[fd00::2]:7002\nhost a addr 10.77.0.1 key " KEY("0A") "\r\n"
	                                      "node 1 a zone a addr tls:10.77.0.1:7001 incarnation 1\nregion us-east-1\n"
	                                      "host b addr fd00::2 key " KEY("0b") " # the second\n"), &c, &why));
	memset(key, 0x0c, sizeof key);
	CHECK(cluster_host_with(&c, key) == NULL && cluster_add_host(&c, "c", "c.example", key) == NULL);
	CHECK(cluster_host_with(&c, key) == cluster_host(&c, "c") && cluster_host(&c, "c") == &c.hosts[2]);
	cluster_print(&c, &printed);
	CHECK(golden_same("t/golden/cluster-v7-hosts.txt", &printed));
	CHECK(cluster_parse(buf_view(&printed), &again, &why) && cluster_equal(&c, &again));
	cluster_remove_host(&again, "a");
	CHECK(!cluster_equal(&c, &again) && again.hosts_n == 2 && cluster_host(&again, "a") == NULL);
	CHECK(cluster_is_at(c.memds.v[0], "FD00::2") && cluster_is_at(c.nodes[0].addr, "10.77.0.1"));
	CHECK(!cluster_is_at("tls:10.77.0.11:1", "10.77.0.1") && !cluster_is_at("tcp:a:1", "a") && !cluster_is_at("tls:a", "a"));
	cluster_fini(&c);
	cluster_fini(&again);
	buf_fini(&printed);
}

TEST(says_what_is_wrong_with_a_host)
{
	static const char *const cases[][2] = {
		{ "format 6\nhost a addr a key " KEY("01"), "line 2: the line host needs format 7" },
		{ LEVEL_7 "host a addr a", "line 3: not of the form host NAME addr HOST key HEX" },
		{ LEVEL_7 "host a addr a key " KEY("01") " routers 2", "line 3: the numbers of a host's routers and memds need format 10" },
		{ "format 10\nhost a addr a key " KEY("01") " routers", "line 2: after its key, host takes routers N and memds N" },
		{ "format 10\nhost a addr a key " KEY("01") " memds 2 memds 2", "line 2: after its key, host takes" },
		{ "format 10\nhost a addr a key " KEY("01") " routers 0", "line 2: a host has 1 to 128 routers or memds" },
		{ "format 10\nhost a addr a key " KEY("01") " memds 129", "line 2: a host has 1 to 128 routers or memds" },
		{ LEVEL_7 "host a addr a key 01", "line 3: key takes 64 hexadecimal digits" },
		{ LEVEL_7 "host a addr a:7000 key " KEY("01"), "line 3: the address of a host is an IP address or a DNS name" },
		{ LEVEL_7 "host a addr a key " KEY("01") "\nhost a addr b key " KEY("02"), "line 4: another host has this name or key" },
		{ LEVEL_7 "host a addr a key " KEY("01") "\nhost b addr b key " KEY("01"), "line 4: another host has this name or key" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct buf why = { 0 };
		struct cluster c;

		CHECK(!cluster_parse(bytes_str(cases[i][0]), &c, &why));
		if (!bytes_starts(buf_view(&why), bytes_str(cases[i][1])))
			CHECK_STR(mem_copy(why.p, why.n), cases[i][1]);
		buf_fini(&why);
	}
}

static void check_level(const char *path, unsigned level)
{
	struct buf text = { 0 }, why = { 0 }, printed = { 0 };
	struct cluster c;

	CHECK(file_read(path, &text) == 0 && cluster_parse(buf_view(&text), &c, &why));
	CHECK(c.level == level && c.nodes_n == 1 && c.peers_n == 1);
	cluster_print(&c, &printed);
	CHECK(golden_same(path, &printed));
	cluster_fini(&c);
	buf_fini(&text);
	buf_fini(&printed);
}

TEST(reads_and_writes_level_9)
{
	check_level("t/golden/cluster-v9.txt", 9);
}

TEST(reads_and_writes_level_10)
{
	check_level("t/golden/cluster-v10.txt", 10);
}

CHECK_MAIN(X(reads_what_it_says) X(reads_and_prints_peers) X(says_what_is_wrong_with_a_peer) X(adds_and_removes_peers)
X(prints_what_it_reads)
X(a_gac_is_optional) X(says_where_the_archive_is)
X(paths_of_the_archive_may_have_blanks) X(says_which_line_is_wrong)
X(loads_files_as_editors_save_them) X(saves_and_loads)
X(relative_paths_begin_at_home)
	X(reads_and_writes_level_9) X(reads_and_writes_level_10) X(reads_and_writes_hosts) X(says_what_is_wrong_with_a_host))
