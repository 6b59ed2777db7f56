/* common/settings/settings_lines.c, settings_msg.c: the stored document, and the lines of the cluster file that it gives. */
#include "settings/settings_lines.h"

#include "base/file.h"
#include "check.h"

static void read_cluster(const char *lines, struct cluster *c)
{
	struct buf text = { 0 }, why = { 0 };

	buf_fmt(&text, "format 9\ncluster %032d\nregion us-east-1\n%s", 1, lines);
	CHECK(cluster_parse(buf_view(&text), c, &why));
	buf_fini(&text);
	buf_fini(&why);
}

TEST(the_stored_document_of_level_9_is_read_and_written_alike)
{
	struct buf raw = { 0 }, again = { 0 }, why = { 0 };
	struct settings_doc d;
	struct cluster c;

	read_cluster("archive dir:/old\npeer ap-south-1 https://old.example\n", &c);
	CHECK(file_read("t/golden/settings-document-v9.bin", &raw) == 0 && settings_msg_get_doc(buf_view(&raw), &d));
	CHECK(d.list.version == 7 && d.stamp == 0x1122334455667789 && !settings_msg_keeps(&d, SETTINGS_PART_ROOT_KEYS));
	CHECK(settings_lines_apply(&d, &c, &why) && c.peers_n == 1 && c.peers[0].cut && c.peers[0].urls.n == 2);
	CHECK_STR(c.archive.url, "dir:/mnt/my archive");
	CHECK(settings_lines_name_file(&c, "settings.d/ca-00112233445566aa.pem"));
	settings_lines_store(&d, &c, SETTINGS_PART_ARCHIVE);
	settings_lines_store(&d, &c, SETTINGS_PART_PEERS);
	settings_msg_put_doc(&again, &d);
	CHECK(bytes_eq(buf_view(&again), buf_view(&raw)));
	settings_msg_fini(&d);
	cluster_fini(&c);
	buf_fini(&raw);
	buf_fini(&again);
	buf_fini(&why);
}

TEST(a_line_counts_until_the_document_keeps_its_part)
{
	struct settings_doc d = { 0 };
	struct buf why = { 0 };
	struct cluster c;

	read_cluster("archive dir:/old\npeer ap-south-1 https://old.example\n", &c);
	CHECK(settings_lines_apply(&d, &c, &why) && c.archive.url != NULL && c.peers_n == 1);
	settings_msg_keep(&d, SETTINGS_PART_PEERS);
	settings_list_put(&d.list, "peer.us-east-1", BYTES_LIT("https://own.example"));
	CHECK(!settings_lines_apply(&d, &c, &why) && c.peers_n == 1 && bytes_starts(buf_view(&why), BYTES_LIT("a peer has")));
	settings_list_unset(&d.list, "peer.us-east-1");
	CHECK(settings_lines_apply(&d, &c, &why) && c.archive.url != NULL && c.peers_n == 0);
	settings_msg_fini(&d);
	cluster_fini(&c);
	buf_fini(&why);
}

TEST(a_document_cannot_name_other_files_or_add_lines)
{
	static const char *const bad[][2] = { { "file.../cluster", "x" }, { "file...", "x" }, { "sealed.", "x" }, { "", "x" },
		                              { "archive", "dir:/a\ngac unix:x" } };

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
		struct settings_doc d = { 0 }, read;
		struct buf raw = { 0 };

		settings_list_put(&d.list, bad[i][0], bytes_str(bad[i][1]));
		settings_msg_put_doc(&raw, &d);
		CHECK(!settings_msg_get_doc(buf_view(&raw), &read) && read.list.n == 0);
		settings_msg_fini(&d);
		buf_fini(&raw);
	}
}

TEST(hosts_that_reach_the_same_peers_in_other_ways_do_not_differ)
{
	struct cluster a, b, c;

	read_cluster("peer x https://1.example,https://2.example\npeer y https://3.example\n", &a);
	read_cluster("peer y https://3.example cacert y.pem\npeer x https://2.example,https://1.example profile p\n", &b);
	read_cluster("peer x https://1.example\npeer y https://2.example,https://3.example\n", &c);
	CHECK(settings_lines_peers_fingerprint(&a) == settings_lines_peers_fingerprint(&b));
	CHECK(settings_lines_peers_fingerprint(&a) != settings_lines_peers_fingerprint(&c));
	cluster_fini(&a);
	cluster_fini(&b);
	cluster_fini(&c);
}

CHECK_MAIN(X(the_stored_document_of_level_9_is_read_and_written_alike)
           X(a_line_counts_until_the_document_keeps_its_part)
           X(a_document_cannot_name_other_files_or_add_lines)
           X(hosts_that_reach_the_same_peers_in_other_ways_do_not_differ))
