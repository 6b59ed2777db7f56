/* principals, and the access_set below it: what a router makes of autoadmin's pages. */
#include "cmd/ddb-router/auth/caller/principals.h"

#include "t/unit/common/access/access_fixture.h"

static const struct msg_access_page whole = { 1, 1, 1, .whole = true, .version = 1 }, later = { 1, 2, 2, .version = 2 };
static struct principals *p;
static struct access_set *set;

static void begin(void)
{
	p = principals_new("123456789012");
	set = principals_set(p);
	principals_set_seal(p, &fixture_seal);
	give_page(set, whole, false, NULL, ITEMS(key_item("AKIA1", "app", 5000), user_item("app", ALLOW_ALL), role_item("app", TRUST_ALL)));
}

static enum principals_found find_key(const char *id, uint64_t wall_ms)
{
	const struct principal *user;
	const struct cred_key *key;
	enum principals_found found = principals_key(p, bytes_str(id), wall_ms, &key, &user);

	CHECK(found == PRINCIPALS_FOUND ? bytes_is(key->secret, SECRET) && user->kind == ACCESS_USER : key == NULL && user == NULL);
	return found;
}

static const struct principal *named(enum access_kind kind, const char *name)
{
	const struct principal *who;

	principals_named(p, kind, bytes_str(name), &who);
	return who;
}

TEST(a_key_is_found_until_it_expires_or_is_revoked)
{
	begin();
	CHECK(bytes_is(named(ACCESS_USER, "app")->arn, "arn:aws:iam::123456789012:user/app"));
	CHECK(named(ACCESS_ROLE, "app")->trust != NULL && named(ACCESS_ROLE, "app")->session_s == 7200);
	CHECK_INT(find_key("AKIA1", 4999), PRINCIPALS_FOUND);
	CHECK_INT(find_key("AKIA1", 5000), PRINCIPALS_UNKNOWN);
	CHECK_INT(find_key("app", 0), PRINCIPALS_UNKNOWN);
	give_page(set, later, false, &(struct msg_access_note){ ACCESS_KEY, BYTES_LIT("AKIA1"), 0, BYTES_NONE }, NO_ITEMS);
	CHECK_INT(find_key("AKIA1", 0), PRINCIPALS_UNKNOWN);
	principals_free(p);
}

TEST(a_whole_reading_counts_with_its_last_page_and_keeps_what_is_unchanged)
{
	const struct principal *user;

	begin();
	user = named(ACCESS_USER, "app");
	give_page(set, whole, true, NULL, ITEMS(key_item("AKIA3", "app", 0)));
	give_page(set, whole, true, NULL, ITEMS(key_item("AKIA2", "app", 0))); /* another autoadmin begins anew */
	CHECK(find_key("AKIA1", 0) == PRINCIPALS_FOUND && find_key("AKIA2", 0) == PRINCIPALS_UNKNOWN);
	give_page(set, later, false, NULL, ITEMS(user_item("app", ALLOW_ALL)));
	CHECK(find_key("AKIA1", 0) == PRINCIPALS_UNKNOWN && find_key("AKIA2", 0) == PRINCIPALS_FOUND);
	CHECK(principals_count(p) == 2 && named(ACCESS_USER, "app") == user);
	principals_free(p);
}

TEST(a_malformed_page_changes_nothing_and_all_is_read_again)
{
	begin();
	CHECK(!access_set_take(set, BYTES_LIT("nonsense"), false));
	CHECK(principals_count(p) == 3 && access_set_cursor(set).history == 0);
	principals_free(p);
}

TEST(a_held_principal_outlives_its_record)
{
	const struct principal *user;

	begin();
	user = principals_hold(named(ACCESS_USER, "app"));
	principals_free(p);
	CHECK(bytes_is(user->name, "app") && bytes_is(user->tags[0].value, "blue") && bytes_is(user->policy_names[0], "default"));
	CHECK(iam_policy_canonical(user->policies[0]).n > 0);
	principals_release(user);
}

TEST(a_policy_that_cannot_be_parsed_fails_closed)
{
	char why[ACCESS_WHY_MAX];

	begin();
	CHECK_INT(find_key("AKIA1", 0), PRINCIPALS_FOUND); /* the key now knows its user */
	give_page(set, later, false, NULL, ITEMS(user_item("app", UNKNOWN_OPERATOR)));
	CHECK_INT(find_key("AKIA1", 0), PRINCIPALS_BROKEN);
	CHECK(principals_broken(p, why) == 1 && strstr(why, "user app: a policy cannot be read") != NULL);
	give_page(set, later, false, NULL, ITEMS(user_item("app", ALLOW_ALL)));
	CHECK(find_key("AKIA1", 0) == PRINCIPALS_FOUND && principals_broken(p, why) == 0);
	principals_free(p);
}

TEST(keys_fail_closed_until_the_right_seal_is_there)
{
	char why[ACCESS_WHY_MAX];

	begin();
	principals_set_seal(p, NULL);
	CHECK(find_key("AKIA1", 0) == PRINCIPALS_BROKEN && principals_session_seal(p) == NULL);
	principals_set_seal(p, &other_seal);
	CHECK(principals_broken(p, why) == 1 && strstr(why, "key AKIA1: its secret cannot be unsealed") != NULL);
	principals_set_seal(p, &fixture_seal);
	CHECK(find_key("AKIA1", 0) == PRINCIPALS_FOUND && principals_broken(p, why) == 0);
	principals_free(p);
}

TEST(the_mode_is_enforce_unless_a_record_says_log)
{
	begin();
	CHECK(!principals_only_log(p));
	give_page(set, later, false, NULL, ITEMS(mode_item(ACCESS_MODE_LOG)));
	CHECK(principals_only_log(p));
	give_page(set, whole, false, NULL, NO_ITEMS);
	CHECK(!principals_only_log(p));
	principals_free(p);
}

static void on_table(void *told, struct bytes name, uint64_t version)
{
	buf_fmt(told, "[%.*s %d]", (int)name.n, name.n > 0 ? (const char *)name.p : "", (int)version);
}

TEST(all_tables_are_renewed_with_the_first_record_and_after_a_gap)
{
	struct buf told = { 0 };

	p = principals_new("123456789012");
	set = principals_set(p);
	principals_on_table(p, on_table, &told);
	give_page(set, (struct msg_access_page){ .whole = true }, false, NULL, NO_ITEMS);
	CHECK_INT(told.n, 0);
	give_page(set, later, false, NULL, ITEMS(user_item("app", ALLOW_ALL)));
	give_page(set, later, false, &(struct msg_access_note){ ACCESS_NOTE_TABLE, BYTES_LIT("app"), 9, BYTES_NONE }, NO_ITEMS);
	CHECK_INT(principals_count(p), 1);
	give_page(set, whole, false, NULL, NO_ITEMS);
	CHECK(bytes_is(buf_view(&told), "[ 0][app 9][ 0]"));
	buf_fini(&told);
	principals_free(p);
}

CHECK_MAIN(X(a_key_is_found_until_it_expires_or_is_revoked) X(a_whole_reading_counts_with_its_last_page_and_keeps_what_is_unchanged)
           X(a_malformed_page_changes_nothing_and_all_is_read_again) X(a_held_principal_outlives_its_record)
           X(a_policy_that_cannot_be_parsed_fails_closed) X(keys_fail_closed_until_the_right_seal_is_there)
           X(the_mode_is_enforce_unless_a_record_says_log) X(all_tables_are_renewed_with_the_first_record_and_after_a_gap))
