/* cmd/ddb-autoadmin/hosts: which hosts are admitted, and what that costs their tokens. */
#include "cmd/ddb-autoadmin/hosts/hosts.h"

#include "check.h"
#include "cmd/ddb-autoadmin/catalogue/changes.h"
#include "cmd/ddb-autoadmin/hosts/tokens.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "ddb-autoadmin/fake_host.h"

#define HOUR_MS 3600000

static struct fake_host host;
static struct autoadmin *a;

static void start(void)
{
	a = fake_start(&host, "a");
	host.cluster.hosts_n = 1; /* only counted from here on */
	fake_activate(&host, 1);
	a->changes->counters.incarnation = 1;
	fake_pass(&host, 10000);
}

/* Carry out the writes to the catalogue.  Returns the result of the last request. */
static enum result settle(void)
{
	for (const struct fake_call *c; (c = fake_call_of(&host, MSG_write)) != NULL;)
		FAKE_ANSWER(&host, c, written, .result = RESULT_OK);
	return host.result;
}

/* Valid until the next call. */
static const struct msg_admin *naming(unsigned token)
{
	static char id[JOIN_TOKEN_ID_DIGITS + 1];
	static struct msg_admin m;

	snprintf(id, sizeof id, "%012u", token);
	m.name = bytes_str(id);
	return &m;
}

static enum result add_token(unsigned token, uint32_t uses, uint64_t lifetime_ms)
{
	static const uint8_t verifier[JOIN_TOKEN_VERIFIER_BYTES];

	tokens_add_request(a, 1, 1, naming(token), &(struct msg_token_add){ { verifier, sizeof verifier }, uses, lifetime_ms });
	return settle();
}

static enum result revoke_token(unsigned token)
{
	tokens_revoke_request(a, 1, 1, naming(token));
	return settle();
}

static void begin_join(unsigned token, uint8_t key_byte, const char *name, const char *addr)
{
	const uint8_t key[CLUSTER_KEY_BYTES] = { key_byte };

	hosts_add_request(a, 1, 1, naming(token), &(struct msg_host){ 0, 0, bytes_str(name), BYTES_LIT("b"), bytes_str(addr), { key, sizeof key }, BYTES_NONE });
}

static enum result join(unsigned token, uint8_t key_byte, const char *name, const char *addr)
{
	begin_join(token, key_byte, name, addr);
	return settle();
}

TEST(of_two_joins_at_once_one_gets_the_last_use)
{
	start();
	CHECK_INT(add_token(1, 1, HOUR_MS), RESULT_OK);
	begin_join(1, 1, "", "tls:x:7001");
	begin_join(1, 2, "", "tls:y:7001");
	CHECK_INT(settle(), RESULT_ACCESS_DENIED);
	CHECK(strstr(host.why, "used up") != NULL && a->hosts->n == 1 && a->nodes->n == 2);
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_OK);
	CHECK_INT(a->tokens->v[0].used, 1);
	fake_pass(&host, HOUR_MS);
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_ACCESS_DENIED);
	fake_stop(&host);
}

TEST(the_1001st_node_is_refused_and_costs_no_use)
{
	start();
	CHECK_INT(add_token(1, 2, 0), RESULT_OK);
	for (uint32_t i = 2; i < CLUSTER_NODES_MAX; i++) {
		char *name = mem_fmt("n%u", i), *addr = mem_fmt("tls:n%u:7001", i);

		nodes_add(a, &(struct autoadmin_node){ .number = i, .incarnation = i, .name = name, .zone = name, .addr = addr });
		free(name);
		free(addr);
	}
	a->changes->counters.incarnation = CLUSTER_NODES_MAX;
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_OK);
	CHECK_INT(join(1, 2, "", "tls:y:7001"), RESULT_LIMIT);
	CHECK(strstr(host.why, "which is 1000; remove one") != NULL && a->nodes->n == 1000 && a->tokens->v[0].used == 1);
	CHECK_INT(join(1, 3, "b", "tls:x:7001"), RESULT_OK); /* after the loss of its disk */
	fake_stop(&host);
}

TEST(a_write_that_fails_uses_nothing)
{
	start();
	CHECK_INT(add_token(1, 1, 0), RESULT_OK);
	begin_join(1, 1, "", "tls:x:7001");
	FAKE_ANSWER(&host, fake_call_of(&host, MSG_write), written, .result = RESULT_DISK_FULL);
	CHECK(host.result != RESULT_OK && a->hosts->n == 0 && a->tokens->v[0].used == 0);
	fake_stop(&host);
}

TEST(a_host_gets_a_new_key_only_while_its_node_is_down)
{
	const struct autoadmin_node *b;

	start();
	CHECK_INT(add_token(1, 0, 0), RESULT_OK);
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_OK);
	b = nodes_by_name(a, BYTES_LIT("b"));
	core_peer_up(a, 2, b->incarnation, MSG_VERSION, host.now);
	CHECK_INT(join(1, 2, "b", "tls:x:7001"), RESULT_NOT_READY);
	core_peer_down(a, 2, host.now);
	CHECK_INT(join(1, 2, "b", "tls:y:7001"), RESULT_IN_USE);
	CHECK_INT(join(1, 2, "c", "tls:X:7001"), RESULT_IN_USE);
	CHECK_INT(join(1, 2, "b\n", "tls:x:7001"), RESULT_INVALID);
	CHECK_INT(a->hosts->v[0].key[0], 1);
	CHECK_INT(join(1, 2, "", "tls:x:7001"), RESULT_OK);
	CHECK(a->hosts->n == 1 && a->hosts->v[0].key[0] == 2 && a->nodes->n == 2);
	CHECK_INT(join(1, 3, "", "tls:y:7001"), RESULT_OK);
	CHECK(nodes_by_name(a, BYTES_LIT("b2")) != NULL);
	fake_stop(&host);
}

TEST(only_an_invalid_token_makes_room)
{
	start();
	for (unsigned i = 0; i < TOKENS_MAX; i++)
		CHECK_INT(add_token(i, 1, HOUR_MS), RESULT_OK);
	CHECK_INT(add_token(7, 1, HOUR_MS), RESULT_OK);
	CHECK_INT(add_token(TOKENS_MAX, 1, HOUR_MS), RESULT_LIMIT);
	CHECK_INT(revoke_token(7), RESULT_OK);
	CHECK_INT(add_token(7, 1, HOUR_MS), RESULT_IN_USE);
	CHECK_INT(add_token(TOKENS_MAX, 1, HOUR_MS), RESULT_OK);
	CHECK_INT(revoke_token(7), RESULT_NO_GROUP);
	CHECK_INT(join(7, 1, "", "tls:x:7001"), RESULT_ACCESS_DENIED);
	CHECK_INT(a->tokens->n, TOKENS_MAX);
	fake_stop(&host);
}

TEST(a_removal_revokes_the_earlier_tokens_that_expire)
{
	start();
	CHECK_INT(add_token(1, 0, HOUR_MS), RESULT_OK);
	CHECK_INT(add_token(2, 0, 0), RESULT_OK);
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_OK);
	nodes_remove(a, nodes_by_name(a, BYTES_LIT("b")));
	CHECK_INT(join(1, 1, "", "tls:x:7001"), RESULT_ACCESS_DENIED);
	CHECK(strstr(host.why, "revoked, because a host was removed") != NULL);
	CHECK_INT(join(2, 2, "", "tls:y:7001"), RESULT_OK);
	CHECK_INT(add_token(3, 0, HOUR_MS), RESULT_OK);
	CHECK_INT(join(3, 3, "", "tls:z:7001"), RESULT_OK);
	fake_stop(&host);
}

CHECK_MAIN(X(of_two_joins_at_once_one_gets_the_last_use) X(a_write_that_fails_uses_nothing)
           X(a_host_gets_a_new_key_only_while_its_node_is_down) X(only_an_invalid_token_makes_room)
           X(a_removal_revokes_the_earlier_tokens_that_expire) X(the_1001st_node_is_refused_and_costs_no_use))
