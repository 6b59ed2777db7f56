/* regions: the list of regions that the options and the cluster file make. */
#include "cmd/ddb-canary/regions.h"

#include "check.h"

static const char cluster_file[] = "format 5\ncluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604\nregion here\n"
                                   "node 1 a zone a addr unix:a incarnation 1\nmemds unix:m\nautoadmin unix:aa\nrouter unix:r\n"
                                   "peer east https://e1,https://e2 profile theirs cacert east.pem\npeer west https://w\n";

/* Each region as NAME(URL.. PROFILE CACERT), or why the options are refused. */
static void check_list(struct regions_options o, const char *wanted)
{
	struct cluster cluster = { 0 };
	struct buf text = { 0 };
	struct regions r;
	bool good;

	o.home = "/home";
	CHECK(cluster_parse(bytes_str(cluster_file), &cluster, &text));
	good = regions_init(&r, &o, &cluster, &text);
	for (const struct regions_one *one = r.v; good && one < r.v + r.n; one++) {
		buf_fmt(&text, "%s(", one->name);
		for (size_t i = 0; i < one->urls.n; i++)
			buf_fmt(&text, "%s ", one->urls.v[i]);
		buf_fmt(&text, "%s %s)", one->profile != NULL ? one->profile : "-", one->cacert != NULL ? one->cacert : "-");
	}
	buf_u8(&text, 0);
	CHECK_STR((char *)text.p, wanted);
	regions_fini(&r);
	cluster_fini(&cluster);
	buf_fini(&text);
}

TEST(peers_are_asked_only_on_request)
{
	check_list((struct regions_options){ 0 }, "here(- -)");
}

TEST(peers_follow_the_regions_that_are_named)
{
	check_list((struct regions_options){ .profile = "mine", .others = { .v = { "west" }, .n = 1 }, .peers = true },
	           "here(mine -)west(https://w mine -)east(https://e1 https://e2 theirs /home/east.pem)");
}

TEST(a_region_with_urls_need_not_be_a_peer)
{
	check_list((struct regions_options){ .region = "west", .endpoints = { .v = { "http://w" }, .n = 1 },
	                                     .others = { .v = { "north=http://n1,http://n2" }, .n = 1 } },
	           "west(http://w - -)north(http://n1 http://n2 - -)");
}

TEST(mistakes_are_named)
{
	check_list((struct regions_options){ .others = { .v = { "north" }, .n = 1 } },
	           "--failover: north is not a remote region of this cluster; give its router's URL, as in north=URL");
	check_list((struct regions_options){ .others = { .v = { "http://n" }, .n = 1 } },
	           "--failover: \"http://n\" is not of the form REGION or REGION=URL");
	check_list((struct regions_options){ .others = { .v = { "here=http://h" }, .n = 1 } }, "--failover: the canary already probes here");
	check_list((struct regions_options){ .others = { .v = { "a=x", "b=x", "c=x", "d=x", "e=x", "f=x" }, .n = 6 }, .peers = true },
	           "a canary can probe at most 8 regions; choose some with --failover");
}

CHECK_MAIN(X(peers_are_asked_only_on_request) X(peers_follow_the_regions_that_are_named)
           X(a_region_with_urls_need_not_be_a_peer) X(mistakes_are_named))
