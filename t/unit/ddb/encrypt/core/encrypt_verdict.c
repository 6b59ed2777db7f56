/* encrypt_verdict: what the metrics of two hosts mean for the cluster and for an old key. */
#include "cmd/ddb/encrypt/core/encrypt_verdict.h"

#include "check.h"

#define OLD 1
#define KEY "ddb_encryption_key{key=\"0000000000000002\"} 1\n"
#define BYTES(key, kind) "ddb_encrypted_bytes{key=\"" key "\",kind=\"" kind "\"} 2048\n"
#define DONE KEY BYTES("0000000000000002", "log")
#define NOWHERE "/nonexistent"

/* Both hosts are others than ours: their addresses are reserved for examples.  NULL: that node does not answer. */
static const char *judge(const char *a, const char *b)
{
	static char out[256];
	const char *metrics[] = { a, b };
	struct cluster_node nodes[] = { { 1, 1, "a", "a", "tls:192.0.2.1:7001" }, { 2, 2, "b", "b", "tls:192.0.2.2:7001" } };
	struct rpc_fanout asks[] = { { .name = "node-a" }, { .name = "node-b" } };
	struct encrypt_census c = { .switches = 1 };
	struct buf why = { 0 }, unused = { 0 };
	enum encrypt_verdict_state state;

	for (size_t i = 0; i < ARRAY_LEN(asks); i++) {
		asks[i].kind = "node";
		asks[i].node = &nodes[i];
		asks[i].addr = nodes[i].addr;
		asks[i].answered = metrics[i] != NULL;
		asks[i].answer_type = MSG_metrics_text;
		if (metrics[i] != NULL)
			msg_put_metrics_text(&asks[i].answer, &(struct msg_metrics_text){ bytes_str(metrics[i]) }, MSG_VERSION);
	}
	encrypt_census_add(&c, &(struct home_region){ NULL, NOWHERE }, &(struct cluster){ .nodes = nodes, .nodes_n = 2 },
	                   &(struct cluster_state){ 0 }, asks, ARRAY_LEN(asks));
	state = encrypt_verdict_of_cluster(&c, &unused);
	encrypt_verdict_of_key(&c, &(struct key_tally){ 0 }, OLD, &why);
	snprintf(out, sizeof out, "%s, %.*s", encrypt_verdict_state_name(state), BYTES_ARG(why));
	encrypt_census_fini(&c);
	buf_fini(&asks[0].answer);
	buf_fini(&asks[1].answer);
	buf_fini(&why);
	buf_fini(&unused);
	return out;
}

TEST(a_key_may_go_when_every_node_has_counted_none_of_it)
{
	CHECK_STR(judge(DONE, DONE), "complete, may go: no file of this cluster needs it");
	CHECK_STR(judge(DONE, DONE BYTES("none", "store")), "incomplete, may go: no file of this cluster needs it");
	CHECK_STR(judge(DONE, "other_metric 1\n"), "partial, may go: no file of this cluster needs it");
}

TEST(a_node_that_is_away_or_counts_keeps_every_key)
{
	CHECK_STR(judge(DONE, NULL), "unknown, must stay for now: node-b does not answer");
	CHECK_STR(judge("ddb_encryption_counting 1\n", DONE), "unknown, must stay for now: node-a is still counting its files");
}

TEST(any_file_keeps_its_key)
{
	CHECK_STR(judge(DONE, DONE BYTES("0000000000000001", "leftovers")),
	          "incomplete, is still needed by 2K of the leftovers on host 192.0.2.2");
	CHECK_STR(judge(DONE BYTES("0000000000000001", "of-a-later-version"), NULL),
	          "unknown, is still needed by 2K of the store on host 192.0.2.1");
	CHECK_STR(judge(DONE, "ddb_encryption_key{key=\"0000000000000001\"} 1\n"),
	          "complete, encrypts the new files of host 192.0.2.2");
}

CHECK_MAIN(X(a_key_may_go_when_every_node_has_counted_none_of_it) X(a_node_that_is_away_or_counts_keeps_every_key)
           X(any_file_keeps_its_key))
