/* The verbs access-change and access-read, over a catalogue in this file. */
#include "cmd/ddb-autoadmin/access/records_change.h"

#include "cmd/ddb-autoadmin/access/readers.h"
#include "cmd/ddb-autoadmin/access/records.h"
#include "cmd/ddb-autoadmin/catalogue/changes.h"
#include "cmd/ddb-autoadmin/control/level.h"
#include "ddb-autoadmin/fake_host.h"
#include "t/unit/common/access/access_fixture.h"

#define FINGERPRINT "00112233aabbccdd"
#define CLIENT 1
#define ROUTER 2
#define NO_ANSWER RESULT_COUNT

static struct fake_host host;
static struct access_set *set; /* a reader's */
static struct access_change change;
static uint64_t tokens;

/* --- the catalogue ------------------------------------------------------------------------------------------------ */

static struct row {
	UT_hash_handle hh;
	struct bytes key, item;
} *rows;

static void delete_row(struct row *r)
{
	HASH_DEL(rows, r);
	free((void *)r->key.p);
	free((void *)r->item.p);
	free(r);
}

static void apply_op(const struct msg_op *op)
{
	struct row *r;

	HASH_FIND(hh, rows, op->key.p, op->key.n, r);
	if (r != NULL)
		delete_row(r);
	if (op->kind != MSG_OP_PUT)
		return;
	r = mem_new(sizeof *r);
	r->key = bytes_copy(op->key);
	r->item = bytes_copy(op->item);
	HASH_ADD_KEYPTR(hh, rows, r->key.p, r->key.n, r);
}

static void carry_out(bool answered)
{
	const struct fake_call *c;
	struct msg_write m = { 0 };
	struct bytes part;
	struct msg_op op;

	while ((c = fake_call_of(&host, MSG_write)) != NULL) {
		CHECK(msg_get_write(c->body, &m, MSG_VERSION));
		while (msg_list_next(&m.ops, &part) && msg_get_op(part, &op, MSG_VERSION))
			apply_op(&op);
		if (answered)
			FAKE_ANSWER(&host, c, written, .result = RESULT_OK);
		else
			fake_end_call(&host, c, CORE_LOST, 0, BYTES_NONE);
	}
}

/* --- an autoadmin and its clients --------------------------------------------------------------------------------- */

static void activate(uint64_t epoch)
{
	struct autoadmin *a = fake_start(&host, "A");
	struct bytes pk;

	fake_activate(&host, epoch);
	a->level->born = FORMAT_LEVEL_LAST;
	for (const struct row *r = rows; r != NULL; r = r->hh.next) {
		CHECK(catalogue_bytes(r->item, "pk", ITEM_S, &pk));
		CHECK(bytes_is(pk, "access") ? records_load(a, r->item) : bytes_is(pk, "level") ? level_load(a, r->item) : changes_load(a, r->item));
	}
}

static void begin(void)
{
	set = access_set_new(NULL);
	activate(1);
}

static void fail_over(void)
{
	uint64_t epoch = host.a->lease->epoch;

	fake_stop(&host);
	activate(epoch + 1);
}

static void end(void)
{
	fake_stop(&host);
	access_set_free(set);
	while (rows != NULL)
		delete_row(rows);
}

static void new_change(void)
{
	change = (struct access_change){ .token = ++tokens, .by = BYTES_LIT("ann@a"), .fingerprint = BYTES_LIT(FINGERPRINT) };
}

static void put(struct bytes item, uint64_t expect)
{
	struct access_edit *e = &change.edits[change.n++];

	*e = (struct access_edit){ .expect = expect, .record = item };
	CHECK(access_record_identify(item, &e->kind, &e->name));
}

static void drop(enum access_kind kind, const char *name)
{
	change.edits[change.n++] = (struct access_edit){ kind, bytes_str(name), ACCESS_EXPECT_ANY, BYTES_NONE };
}

static void send_change(void)
{
	struct buf body = { 0 }, edits = { 0 };
	const struct msg_access_change m = access_msg_of_change(&change, &edits);

	host.result = NO_ANSWER;
	msg_put_access_change(&body, &m, MSG_VERSION);
	records_change_request(host.a, CLIENT, 1, &(struct msg_admin){ .body = buf_view(&body) }, &m);
	buf_fini(&edits);
	buf_fini(&body);
}

static enum result commit(void)
{
	send_change();
	carry_out(true);
	readers_flush(host.a);
	new_change();
	return host.result;
}

static void check_refused(enum result wanted, const char *part)
{
	CHECK_INT(commit(), wanted);
	CHECK_STR(strstr(host.why, part) != NULL ? part : host.why, part);
}

static void send_read(bool wait)
{
	struct msg_access_read m = access_set_cursor(set);

	host.result = NO_ANSWER;
	m.wait = wait;
	readers_request(host.a, ROUTER, 1, &(struct msg_admin){ 0 }, &m);
}

static struct msg_access_page take_answer(void)
{
	struct msg_access_page p = { 0 };

	CHECK(host.result == RESULT_OK && access_msg_get_page(buf_view(&host.body), &p) && access_set_take(set, buf_view(&host.body), host.more));
	return p;
}

/* Returns the last page. */
static struct msg_access_page read_all(void)
{
	struct msg_access_page p;

	do {
		send_read(false);
		p = take_answer();
	} while (host.more);
	CHECK_INT(access_set_count(set), HASH_COUNT(host.a->records->all));
	for (const struct autoadmin_record *r = host.a->records->all; r != NULL; r = r->hh.next)
		CHECK(access_set_find(set, r->kind, r->name) != NULL && bytes_eq(access_set_find(set, r->kind, r->name)->item, r->item));
	return p;
}

static void begin_with_a_key(void)
{
	begin();
	new_change();
	put(key_item("AKIA1", "app", 0), ACCESS_EXPECT_ABSENT);
	put(user_item("app", ALLOW_ALL), ACCESS_EXPECT_ABSENT);
	CHECK_INT(commit(), RESULT_OK);
}

static void put_or_drop_many(unsigned n, bool dropping)
{
	static char names[ACCESS_EDITS_MAX][16];

	for (unsigned i = 0; i < n; i++) {
		char *name = names[change.n];

		snprintf(name, sizeof names[0], "MANY%u", i);
		if (dropping)
			drop(ACCESS_KEY, name);
		else
			put(key_item(name, "app", 0), ACCESS_EXPECT_ABSENT);
		if (change.n == ACCESS_EDITS_MAX || i == n - 1)
			CHECK_INT(commit(), RESULT_OK);
	}
}

/* --- tests -------------------------------------------------------------------------------------------------------- */

TEST(a_new_cluster_rises_to_the_level_and_an_upgraded_one_refuses)
{
	begin();
	host.a->level->born = FORMAT_LEVEL_ACCESS - 1;
	new_change();
	put(user_item("app", ALLOW_ALL), ACCESS_EXPECT_ABSENT);
	check_refused(RESULT_NOT_SUPPORTED, "run `ddb upgrade finish`");
	CHECK(rows == NULL && read_all().version == 0);
	end();
	begin_with_a_key();
	CHECK_INT(host.a->level->current, FORMAT_LEVEL_ACCESS);
	end();
}

TEST(a_refused_change_changes_nothing)
{
	uint64_t version;

	begin_with_a_key();
	version = read_all().version;
	put(mode_item("log"), 0), put(user_item("app", ALLOW_ALL), 0), check_refused(RESULT_CONDITION_FAILED, "user app: it exists already");
	put(user_item("app", ALLOW_ALL), version + 1), check_refused(RESULT_CONDITION_FAILED, "changed it meanwhile");
	put(user_item("web", UNKNOWN_OPERATOR), 0), check_refused(RESULT_INVALID, "user web: policy default: ");
	put(role_item("web", ALLOW_ALL), 0), check_refused(RESULT_INVALID, "role web: trust policy: ");
	put(mode_item("log"), 0), put(mode_item("log"), 0), check_refused(RESULT_INVALID, "named twice");
	put(mode_item("log"), 0), change.edits[0].name = BYTES_LIT("other"), check_refused(RESULT_INVALID, "another name");
	put(key_item("AKIA2", "web", 0), 0), check_refused(RESULT_INVALID, "its user does not exist");
	drop(ACCESS_USER, "app"), check_refused(RESULT_IN_USE, "it still has keys");
	put(key_item("AKIA2", "app", 0), 0), change.fingerprint = BYTES_NONE, check_refused(RESULT_INVALID, "lacks the fingerprint");
	change.token = 0, check_refused(RESULT_INVALID, "malformed");
	host.a->records->bytes += ACCESS_BYTES_MAX;
	put(mode_item("log"), 0), check_refused(RESULT_LIMIT, "32 MB in all");
	CHECK_INT(read_all().version, version);
	put(user_item("app", ALLOW_ALL), version), drop(ACCESS_KEY, "AKIA1");
	CHECK_INT(commit(), RESULT_OK);
	end();
}

TEST(another_seal_is_taken_only_when_no_key_is_left)
{
	const struct bytes other = BYTES_LIT("ffffffffffffffff");

	begin_with_a_key();
	fail_over();
	change.fingerprint = other, check_refused(RESULT_INVALID, "not " FINGERPRINT);
	change.fingerprint = other, change.flags = ACCESS_CHANGE_NEW_SEAL, check_refused(RESULT_IN_USE, "key AKIA1 is sealed with the former");
	change.fingerprint = other, change.flags = ACCESS_CHANGE_NEW_SEAL, drop(ACCESS_KEY, "AKIA1");
	CHECK(commit() == RESULT_OK && bytes_eq(read_all().fingerprint, other));
	end();
}

TEST(a_change_whose_answer_was_lost_is_made_once_even_after_a_failover)
{
	struct access_change first;

	begin_with_a_key();
	put(key_item("AKIA2", "app", 0), ACCESS_EXPECT_ABSENT);
	first = change;
	send_change();
	carry_out(false);
	CHECK_INT(host.result, RESULT_UNKNOWN);
	fail_over();
	CHECK_INT(commit(), RESULT_OK);
	drop(ACCESS_KEY, "AKIA2");
	CHECK_INT(commit(), RESULT_OK);
	change = first;
	CHECK(commit() == RESULT_OK && records_find(host.a, ACCESS_KEY, BYTES_LIT("AKIA2")) == NULL);
	end();
}

TEST(a_reader_gets_only_the_news_and_after_a_failover_everything)
{
	struct msg_access_page p;

	begin_with_a_key();
	CHECK(read_all().whole);
	drop(ACCESS_KEY, "AKIA1"), commit();
	put(key_item("AKIA1", "app", 7), 0), commit();
	readers_note_table(host.a, BYTES_LIT("orders"), 5);
	CHECK(!read_all().whole);
	p = read_all();
	CHECK(p.notes.n == 0 && p.records.n == 0);
	drop(ACCESS_KEY, "AKIA1"), commit();
	fail_over();
	CHECK(read_all().whole && access_set_count(set) == 1);
	end();
}

TEST(ten_thousand_keys_come_in_pages_while_they_change)
{
	begin_with_a_key();
	put_or_drop_many(10000, false);
	send_read(false);
	CHECK(take_answer().whole && host.more);
	drop(ACCESS_KEY, "MANY0"), drop(ACCESS_KEY, "MANY9999"), put(key_item("MANY1", "app", 7), ACCESS_EXPECT_ANY), commit();
	CHECK(!read_all().whole && access_set_count(set) == 10000);
	put_or_drop_many(10000, true); /* more deletions than autoadmin remembers */
	CHECK(read_all().whole && access_set_count(set) == 2);
	end();
}

TEST(a_change_is_answered_when_the_router_has_it_or_after_a_second)
{
	begin_with_a_key();
	read_all();
	send_read(true);
	CHECK_INT(host.result, NO_ANSWER);
	drop(ACCESS_KEY, "AKIA1"), commit();
	CHECK(take_answer().notes.n > 0); /* the last reply is the router's */
	send_read(true);
	readers_flush(host.a);
	CHECK(host.result == RESULT_OK && host.body.n == 0);

	put(mode_item("log"), 0), commit();
	host.result = NO_ANSWER;
	fake_pass(&host, READERS_LAG_MS - 1), readers_tick(host.a);
	CHECK_INT(host.result, NO_ANSWER);
	fake_pass(&host, 1), readers_tick(host.a);
	CHECK(host.result == RESULT_OK && host.a->readers->n == 0);
	end();
}

TEST(a_waiting_read_is_confirmed_only_while_the_lease_lasts)
{
	begin_with_a_key();
	read_all();
	send_read(true);
	fake_pass(&host, ACCESS_WAIT_MS), readers_tick(host.a);
	CHECK_INT(take_answer().records.n, 0);
	send_read(true);
	host.a->lease->until_ms = host.now + 1;
	fake_pass(&host, ACCESS_WAIT_MS), readers_tick(host.a);
	CHECK_INT(host.result, RESULT_NOT_READY);
	end();
}

CHECK_MAIN(X(a_new_cluster_rises_to_the_level_and_an_upgraded_one_refuses) X(a_refused_change_changes_nothing)
           X(another_seal_is_taken_only_when_no_key_is_left) X(a_change_whose_answer_was_lost_is_made_once_even_after_a_failover)
           X(a_reader_gets_only_the_news_and_after_a_failover_everything) X(ten_thousand_keys_come_in_pages_while_they_change)
           X(a_change_is_answered_when_the_router_has_it_or_after_a_second) X(a_waiting_read_is_confirmed_only_while_the_lease_lasts))
