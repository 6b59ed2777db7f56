/* access_record: what a record may have, and that its bytes stay. */
#include "golden.h"
#include "item/item_build.h"
#include "t/unit/common/access/access_fixture.h"

static void check_refused(const struct access_record *r, const char *part)
{
	char why[ACCESS_WHY_MAX] = "";
	struct buf item = { 0 };

	CHECK(!access_record_encode(r, &item, why) && item.n == 0);
	CHECK_STR(strstr(why, part) != NULL ? part : why, part);
}

TEST(a_role_comes_back_as_it_was)
{
	char why[ACCESS_WHY_MAX];
	struct access_record r;

	CHECK(access_record_decode(role_item("deploy", TRUST_ALL), &r, why));
	CHECK(r.kind == ACCESS_ROLE && bytes_is(r.name, "deploy") && bytes_is(r.trust, TRUST_ALL) && r.session_s == 7200);
	CHECK(r.ntags == 1 && bytes_is(r.tags[0].value, "blue") && r.npolicies == 1 && bytes_is(r.policies[0].value, ALLOW_ALL));
	CHECK(bytes_eq(item_of_record(&r), role_item("deploy", TRUST_ALL)));
}

TEST(bad_members_are_refused_with_the_rule)
{
	static char large[ACCESS_RECORD_BYTES_MAX + 1];
	const struct access_record good = user_record("app", ALLOW_ALL);
	struct access_record r;

	r = good, r.name = BYTES_LIT("a/b"), check_refused(&r, "its name must have 1 to 64");
	r = good, r.name = BYTES_LIT("a\0b"), check_refused(&r, "its name must have");
	r = good, r.id = BYTES_LIT("AROAAAAAAAAAAAAAAAAAA"), check_refused(&r, "must be AIDA");
	r = good, r.tags[0].value = BYTES_LIT("a\nb"), check_refused(&r, "without control characters");
	r = good, r.tags[r.ntags++] = good.tags[0], check_refused(&r, "the same name");
	r = good, r.policies[0].value = BYTES_LIT("\xff"), check_refused(&r, "not UTF-8");
	r = good, r.kind = ACCESS_ROLE, check_refused(&r, "trust policy is missing");
	r.trust = BYTES_LIT(TRUST_ALL), r.session_s = ACCESS_SESSION_S_MAX + 1, check_refused(&r, "1 and 12 hours");
	r = good, r.kind = ACCESS_KEY, r.user = good.name, check_refused(&r, "its secret must have");
	r = good, r.kind = ACCESS_SETTING, check_refused(&r, "no such setting");
	r.name = BYTES_LIT(ACCESS_MODE), check_refused(&r, "enforce or log");
	memset(large, ' ', sizeof large - 1);
	r = user_record("app", large), check_refused(&r, "at most 128 KB");
}

/* Is the key still read if it has this string, too? */
static bool decodes_with(const char *attribute)
{
	char why[ACCESS_WHY_MAX];
	struct access_record r;
	struct item_build b;
	struct bytes name;
	struct value v;
	bool ok;

	item_build_init(&b);
	item_build_item(&b);
	for (struct item_iter it = item_iter(key_item("AKIA1", "app", 0)); item_next_pair(&it, &name, &v);)
		item_build_name(&b, name), item_build_raw(&b, v.raw);
	if (attribute != NULL)
		item_build_name(&b, bytes_str(attribute)), item_build_s(&b, BYTES_LIT("1"));
	CHECK(item_build_close(&b));
	ok = access_record_decode(item_build_view(&b), &r, why);
	CHECK(r.kind == ACCESS_KEY && bytes_is(r.name, "AKIA1"));
	item_build_fini(&b);
	return ok;
}

TEST(an_attribute_that_might_take_a_right_away_is_not_ignored)
{
	CHECK(decodes_with(NULL));
	CHECK(!decodes_with("Disabled"));
	CHECK(!decodes_with("Expires")); /* of the wrong type */
}

TEST(new_ids_are_valid_and_differ)
{
	char a[ACCESS_ID_BYTES + 1], b[ACCESS_ID_BYTES + 1];
	struct access_record r = user_record("app", ALLOW_ALL);

	access_record_new_id(ACCESS_USER, a);
	access_record_new_id(ACCESS_USER, b);
	r.id = bytes_str(a);
	CHECK(item_of_record(&r).n > 0 && strcmp(a, b) != 0);
}

TEST(pairs_are_replaced_added_and_removed)
{
	struct access_pair v[2];
	size_t n = 0;

	CHECK(access_record_set(v, &n, 2, (struct access_pair){ BYTES_LIT("a"), BYTES_LIT("1") }));
	CHECK(access_record_set(v, &n, 2, (struct access_pair){ BYTES_LIT("b"), BYTES_LIT("2") }));
	CHECK(access_record_set(v, &n, 2, (struct access_pair){ BYTES_LIT("b"), BYTES_LIT("3") }));
	CHECK(!access_record_set(v, &n, 2, (struct access_pair){ BYTES_LIT("c"), BYTES_LIT("4") }));
	CHECK(access_record_unset(v, &n, BYTES_LIT("a")) && !access_record_unset(v, &n, BYTES_LIT("a")));
	CHECK(n == 1 && bytes_is(access_record_find(v, n, BYTES_LIT("b"))->value, "3"));
}

TEST(the_format_stays)
{
	const struct access_record key = { .kind = ACCESS_KEY, .name = BYTES_LIT("AKIA1"), .version = 7, .user = BYTES_LIT("app"),
		                           .sealed = BYTES_LIT("\1" "nonce.nonce." "text" "tag.tag.tag.tag."), .expires_ms = 1798041600000 };
	struct buf text = { 0 };

	golden_line(&text, "user", user_item("app", ALLOW_ALL));
	golden_line(&text, "role", role_item("deploy", TRUST_ALL));
	golden_line(&text, "key", item_of_record(&key));
	golden_line(&text, "setting", mode_item(ACCESS_MODE_LOG));
	CHECK(golden_same("t/golden/access_record-v7.txt", &text));
	buf_fini(&text);
}

CHECK_MAIN(X(a_role_comes_back_as_it_was) X(bad_members_are_refused_with_the_rule) X(an_attribute_that_might_take_a_right_away_is_not_ignored)
           X(new_ids_are_valid_and_differ) X(pairs_are_replaced_added_and_removed) X(the_format_stays))
