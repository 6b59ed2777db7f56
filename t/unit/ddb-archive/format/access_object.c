/* access_object: the archive's object with the users, roles and keys. */
#include "cmd/ddb-archive/format/access_object.h"

#include "t/unit/common/access/access_fixture.h"
#include "t/unit/ddb-archive/archive_bench.h"

#define GOLDEN "t/golden/archive-access-v7.bin"
#define NAME(version) "000102030405060708090a0b0c0d0e0f/access/000000000000000" #version

static void put_version(uint64_t version, const struct bytes *items)
{
	static char region[] = "here";
	struct row_list staged = { .n = 0 };
	struct access_set *set = access_set_new(NULL);

	bench.cluster.region = region;
	give_page(set, (struct msg_access_page){ .whole = true, .version = version, .fingerprint = BYTES_LIT("00112233aabbccdd") }, false, NULL, items);
	CHECK_INT(access_object_store(&bench, set, &staged), 0);
	row_list_fini(&staged);
	access_set_free(set);
}

static bool keep_first(void *first, const char *name, uint64_t bytes)
{
	(void)bytes;
	*(char **)first = mem_str(name);
	return false;
}

TEST(the_newest_counts_even_if_a_slow_writer_comes_later_or_it_is_damaged)
{
	struct access_object k;
	char *first = NULL;

	bench_open();
	CHECK(access_object_get(&bench, &k) == 0 && k.version == 0);
	put_version(5, ITEMS(user_item("app", ALLOW_ALL)));
	put_version(4, ITEMS(user_item("app", ALLOW_ALL), key_item("AKIA1", "app", 0)));
	CHECK(access_object_get(&bench, &k) == 0 && k.version == 5 && !k.damaged);
	CHECK_INT(repo_put(bench.repo, NAME(6), buf_view(&k.raw)), REPO_OK); /* under a wrong name */
	access_object_fini(&k);
	CHECK(access_object_get(&bench, &k) == 0 && k.version == 6 && k.damaged);
	access_object_fini(&k);
	CHECK_INT(access_object_delete_older(&bench, 5), 0);
	CHECK_INT(repo_list(bench.repo, bench.id, NULL, keep_first, &first), REPO_OK);
	CHECK_STR(first, NAME(5));
	free(first);
	bench_close();
}

TEST(the_object_of_level_7_is_read)
{
	char why[ACCESS_WHY_MAX];
	struct buf raw = { 0 }, secret = { 0 };
	struct access_record key;
	struct access_object k;
	struct cur c;

	bench_open();
	CHECK(file_read(GOLDEN, &raw) == 0 && repo_put(bench.repo, NAME(7), buf_view(&raw)) == REPO_OK);
	CHECK(access_object_get(&bench, &k) == 0 && !k.damaged);
	CHECK(bytes_is(k.fingerprint, "00112233aabbccdd") && bytes_is(k.account, "000000000000") && bytes_is(k.region, "here"));
	c = cur_of(buf_view(&k.records));
	CHECK(bytes_eq(cur_lenbytes(&c), user_item("app", ALLOW_ALL)) && bytes_eq(cur_lenbytes(&c), role_item("deploy", TRUST_ALL)));
	CHECK(access_record_decode(cur_lenbytes(&c), &key, why) && access_seal_get_secret(&fixture_seal, key.name, key.sealed, &secret));
	CHECK(bytes_is(buf_view(&secret), SECRET) && bytes_eq(cur_lenbytes(&c), mode_item("log")) && cur_done(&c));
	access_object_fini(&k);
	buf_fini(&raw);
	buf_fini(&secret);
	bench_close();
}

CHECK_MAIN(X(the_newest_counts_even_if_a_slow_writer_comes_later_or_it_is_damaged) X(the_object_of_level_7_is_read))
