/*
 * join: any bytes as a token, as addresses, as a request to ddb-hostd, as a list of hosts and as their moves.
 * A token that is accepted can be printed again, and a list that is accepted gives a cluster file that can be read.
 */
#include <assert.h>
#include <string.h>

#include "join/join_list.h"
#include "join/join_moves.h"
#include "join/join_token.h"
#include "t/lib/cluster_equal.h"

static void as_token(struct bytes input)
{
	static const uint8_t pin[JOIN_TOKEN_PIN_BYTES] = { 1 }, secret[JOIN_TOKEN_SECRET_BYTES] = { 2 };
	struct join_token_addrs addrs = { .n = 0 };
	struct buf text = { 0 };
	struct join_token t;

	if (join_token_parse(input, &t) == NULL)
		assert(t.addrs.n > 0 && join_token_is_id(bytes_str(t.id)));
	if (join_token_parse_addrs(input, &addrs) != NULL)
		return;
	join_token_print(pin, secret, &addrs, &text);
	assert(join_token_parse(buf_view(&text), &t) == NULL && t.addrs.n == addrs.n);
	for (size_t i = 0; i < addrs.n; i++)
		assert(strcmp(t.addrs.v[i].host, addrs.v[i].host) == 0 && t.addrs.v[i].port == addrs.v[i].port);
	buf_fini(&text);
}

static void as_hosts(struct bytes hosts, bool must_fit)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS }, again;
	struct buf text = { 0 }, why = { 0 };

	if (!join_list_apply(hosts, &c)) {
		assert(!must_fit && c.hosts_n == 0 && c.nodes_n == 0);
		return;
	}
	cluster_print(&c, &text);
	assert(cluster_parse(buf_view(&text), &again, &why) && cluster_equal(&c, &again));
	assert(c.autoadmin.n >= 1 && c.autoadmin.n <= JOIN_LIST_CONTROL_HOSTS && join_list_has(hosts, c.hosts[0].key));
	cluster_fini(&again);
	cluster_fini(&c);
	buf_fini(&text);
}

/* A host that autoadmin admits must never spoil the list for the others. */
static void as_request(struct bytes input)
{
	static const uint8_t key[CLUSTER_KEY_BYTES] = { 3 }, verifier[JOIN_TOKEN_VERIFIER_BYTES] = { 4 };
	struct buf hosts = { 0 };
	struct msg_admit m;
	struct msg_host h;

	if (!msg_get_admit(input, &m, MSG_VERSION) || !join_token_is_id(m.token))
		return;
	assert(!join_token_is_signed((struct bytes){ verifier, sizeof verifier }, &(struct join_token_ends){ 0 }, m.signature));
	h = (struct msg_host){ 1, 1, m.name.n > 0 ? m.name : m.zone, m.zone, m.addr, { key, sizeof key }, BYTES_NONE };
	MSG_LIST_PUT(&hosts, host, &h, MSG_VERSION);
	as_hosts(buf_view(&hosts), join_list_is_host(&h));
	buf_fini(&hosts);
}

static void as_moves(struct bytes input)
{
	struct join_moves m = { 0 }, again = { 0 };
	struct buf text = { 0 };

	if (!join_moves_parse(input, &m))
		return;
	join_moves_print(&m, &text);
	assert(join_moves_parse(buf_view(&text), &again) && again.n == m.n);
	join_moves_fini(&again);
	join_moves_fini(&m);
	buf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes input = { data, n };
	struct msg_host_list list;

	as_token(input);
	as_request(input);
	as_moves(input);
	if (msg_get_host_list(input, &list, MSG_VERSION))
		as_hosts(list.hosts, false);
	return 0;
}
