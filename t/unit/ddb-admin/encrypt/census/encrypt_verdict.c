/* encrypt_verdict: what the second of two hosts means for the cluster, and for an old key. */
#include "cmd/ddb-admin/encrypt/census/encrypt_verdict.h"

#include "base/mem.h"
#include "check.h"

enum { OLD = 1, NEW };

/* Both hosts have rewritten all their files.  Returns the second. */
static struct encrypt_census_host *begin(struct encrypt_census *c)
{
	*c = (struct encrypt_census){ .regions = 1, .switches = 1 };
	for (const char *name = "ab"; *name != '\0'; name++) {
		struct encrypt_census_host h = { .name = mem_copy(name, 1), .keyed = true, .key = NEW };

		key_tally_add(&h.writing, NEW, 0);
		key_tally_add(&h.bytes[ENCRYPT_CENSUS_LOG], NEW, 100);
		MEM_PUSH(c->hosts, c->hosts_n, h);
	}
	return &c->hosts[1];
}

/* Frees c. */
static const char *judge(struct encrypt_census *c)
{
	static char out[256];
	struct buf why = { 0 }, unused = { 0 };
	enum encrypt_verdict_state state = encrypt_verdict_of_cluster(c, &unused);

	encrypt_verdict_of_key(c, &(struct key_tally){ 0 }, OLD, &why);
	snprintf(out, sizeof out, "%s, %.*s", encrypt_verdict_state_name(state), BYTES_ARG(why));
	encrypt_census_fini(c);
	buf_fini(&why);
	buf_fini(&unused);
	return out;
}

#define MAY_GO "may go: no file of this cluster needs it"

TEST(the_state_is_complete_only_without_plain_bytes_and_with_the_switch)
{
	struct encrypt_census c;

	begin(&c);
	CHECK_STR(judge(&c), "complete, " MAY_GO);
	key_tally_add(&begin(&c)->bytes[ENCRYPT_CENSUS_STORE], KEYRING_NONE, 1);
	CHECK_STR(judge(&c), "incomplete, " MAY_GO);
	begin(&c);
	c.archive_trouble = mem_str("1 of the archive are not encrypted");
	CHECK_STR(judge(&c), "incomplete, " MAY_GO);
	begin(&c);
	c.archive_counts = true;
	CHECK_STR(judge(&c), "unknown, " MAY_GO);
	begin(&c)->plain = true;
	CHECK_STR(judge(&c), "partial, " MAY_GO);
	begin(&c);
	c.switches = 0;
	CHECK_STR(judge(&c), "partial, " MAY_GO);
}

TEST(a_key_stays_while_anything_may_need_it)
{
	struct encrypt_census c;

	begin(&c)->unknown = mem_str("node-b is still counting its files");
	CHECK_STR(judge(&c), "unknown, must stay for now: node-b is still counting its files");
	key_tally_add(&begin(&c)->bytes[ENCRYPT_CENSUS_LEFTOVERS], OLD, 2048);
	CHECK_STR(judge(&c), "incomplete, is still needed by 2.0K of the leftovers on host b");
	key_tally_add(&begin(&c)->bytes[ENCRYPT_CENSUS_LEFTOVERS], OLD, 246);
	CHECK_STR(judge(&c), "incomplete, is still needed by 246 bytes of the leftovers on host b");
	key_tally_add(&begin(&c)->listed, OLD, 0);
	CHECK_STR(judge(&c), "incomplete, is still needed by a node of host b");
	key_tally_add(&begin(&c)->writing, OLD, 0);
	CHECK_STR(judge(&c), "incomplete, is still needed by a node of host b");
	begin(&c)->key = OLD;
	CHECK_STR(judge(&c), "incomplete, encrypts the new files of host b");
}

CHECK_MAIN(X(the_state_is_complete_only_without_plain_bytes_and_with_the_switch)
                   X(a_key_stays_while_anything_may_need_it))
