/* A search of rows with the keys 0 to 255, in partitions that split, pause and fail. */
#include "cmd/ddb-router/op/vector/op_search_fanout.h"

#include "base/prng.h"
#include "t/unit/ddb-router/api_fixture.h"

#define KEYS 256u

struct world {
	struct fixture f;
	struct op_search_fanout fanout;
	bool begins[KEYS]; /* a partition begins at this key; its group is the key + 10 */
	unsigned searched[KEYS], ended;
};

static double score_of(unsigned key)
{
	return (double)(key * 7 % 50); /* five keys have each score */
}

static unsigned end_of(const struct world *w, unsigned key)
{
	while (++key < KEYS && !w->begins[key])
		continue;
	return key;
}

static void put_part(const struct world *w, unsigned low, struct buf *out)
{
	uint8_t from = (uint8_t)low, to = (uint8_t)end_of(w, low);
	struct buf members = { 0 };

	for (uint32_t i = 1; i <= NODES; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, 1 }), MSG_VERSION);
	msg_put_partition(out, &(struct msg_partition){ .group = low + 10, .ballot = 5, .leader = 1, .members = buf_view(&members),
	                                                .low = { &from, from > 0 }, .high = { &to, to > 0 } }, MSG_VERSION);
	buf_fini(&members);
}

static void on_done(void *arg)
{
	((struct world *)arg)->ended++;
}

static void on_fetched(void *arg, enum result result, struct route_table *t)
{
	CHECK_INT(result, RESULT_OK);
	((struct world *)arg)->fanout.rows = route_hold(t);
}

/* The router knows all partitions when the search begins. */
static void begin(struct world *w, unsigned partitions, enum vector_distance distance, uint32_t top_k)
{
	struct buf part = { 0 };

	memset(w, 0, sizeof *w);
	setup(&w->f, 0);
	w->fanout = (struct op_search_fanout){ .r = &w->f.r, .search = { .distance = distance, .top_k = top_k },
	                                       .deadline_ms = clock_ms() + 60000, .done = on_done, .arg = w };
	route_fetch(&w->f.r, BYTES_LIT("tab"), BYTES_NONE, on_fetched, w);
	memds_answers();
	for (unsigned low = KEYS; low > 0;) {
		low -= KEYS / partitions;
		w->begins[low] = true;
		buf_clear(&part);
		put_part(w, low, &part);
		route_learn(&w->f.r, w->fanout.rows, buf_view(&part));
	}
	buf_fini(&part);
	op_search_fanout_start(&w->fanout);
}

static void end(struct world *w)
{
	op_search_fanout_fini(&w->fanout);
	CHECK_INT(w->f.r.held_bytes, 0);
	teardown(&w->f);
}

static void add_row(struct world *w, unsigned key, struct buf *hits)
{
	uint8_t byte = (uint8_t)key;
	double score = score_of(key);
	struct msg_search_hit hit = { .key = { &byte, 1 }, .item = ITEM_EMPTY };

	memcpy(&hit.score, &score, sizeof score);
	MSG_LIST_PUT(hits, search_hit, &hit, MSG_VERSION);
	w->searched[key]++;
}

/* A node answers with at most `rows` rows, or tells of its child. */
static void node_searches(struct world *w, struct sent *s, unsigned rows)
{
	struct buf out = { 0 }, hits = { 0 }, child = { 0 };
	struct msg_search_found found = { .result = RESULT_OK };
	struct msg_search m;
	unsigned key, to, high;
	uint8_t paused;

	CHECK(msg_get_search(buf_view(&s->body), &m, MSG_VERSION));
	key = m.from.n > 0 ? m.from.p[0] : 0;
	to = m.to.n > 0 ? m.to.p[0] : KEYS;
	high = end_of(w, (unsigned)m.group - 10);
	CHECK(key >= m.group - 10 && key < to);
	if (to > high) {
		found.result = RESULT_NO_GROUP;
		put_part(w, high, &child);
	}
	for (; to <= high && key < to && found.read_bytes < rows; key++, found.read_bytes++)
		add_row(w, key, &hits);
	paused = (uint8_t)key;
	found.paused = (struct bytes){ &paused, to <= high && key < to };
	found.hits = buf_view(&hits);
	found.partition = buf_view(&child);
	msg_put_search_found(&out, &found, MSG_VERSION);
	buf_fini(&hits);
	buf_fini(&child);
	sent_end(s, NET_ANSWERED, MSG_search_found, &out);
}

/* memds tells of the partition with that key, and of no other. */
static void memds_tells(const struct world *w, struct sent *s)
{
	struct buf out = { 0 }, list = { 0 };
	struct msg_lookup m;
	size_t mark = msg_list_begin(&list);
	unsigned low;

	CHECK(msg_get_lookup(buf_view(&s->body), &m, MSG_VERSION));
	for (low = m.key.n > 0 ? m.key.p[0] : 0; !w->begins[low]; low--)
		continue;
	put_part(w, low, &list);
	msg_list_end(&list, mark);
	msg_put_route(&out, &(struct msg_route){ .map_version = 1, .nodes_version = 1, .table_version = 1,
	                                         .definition = w->fanout.rows->table.definition, .partitions = buf_view(&list) }, MSG_VERSION);
	buf_fini(&list);
	sent_end(s, NET_ANSWERED, MSG_route, &out);
}

static bool is_asked(void)
{
	return cluster.n > 0;
}

static void check_best(const struct world *w, bool greatest)
{
	size_t n = 0;

	for (unsigned rank = 0; rank < 50; rank++)
		for (unsigned key = 0; key < KEYS && n < w->fanout.search.top_k; key++)
			if (score_of(key) == (greatest ? 49 - rank : rank))
				CHECK(n < w->fanout.n && w->fanout.hit[n++].key.p[0] == key);
	CHECK_INT(w->fanout.n, n);
}

TEST(each_key_is_searched_once_and_ties_go_by_key_whatever_splits_pauses_or_is_lost)
{
	for (uint64_t seed = 1; seed <= 12; seed++) {
		uint64_t dice = prng_seed(seed);
		struct world w;

		begin(&w, 1u << seed % 7, seed % 2 ? VECTOR_DOT_PRODUCT : VECTOR_COSINE, seed % 3 ? 13 : OP_SEARCH_TOP_MAX);
		while (w.ended == 0 && run_until(&w.f, is_asked)) {
			struct sent *s = &cluster.sent[prng_below(&dice, cluster.n)];
			uint64_t fate = prng_below(&dice, 8);

			CHECK(w.fanout.calls <= OP_SEARCH_CALLS_MAX);
			if (fate < 2)
				w.begins[prng_below(&dice, KEYS)] = true;
			if (fate == 2)
				sent_end(s, NET_LOST, 0, NULL);
			else if (s->type == MSG_lookup)
				memds_tells(&w, s);
			else
				node_searches(&w, s, fate == 3 ? 3 : KEYS);
		}
		CHECK(w.ended == 1 && w.fanout.result == RESULT_OK && w.fanout.read_bytes == KEYS);
		for (unsigned key = 0; key < KEYS; key++)
			CHECK_INT(w.searched[key], 1);
		check_best(&w, seed % 2);
		end(&w);
	}
}

TEST(a_refusal_starts_no_more_calls_and_ends_the_search_when_the_others_have_answered)
{
	struct buf out = { 0 };
	struct world w;

	begin(&w, 64, VECTOR_COSINE, 5);
	CHECK_INT(cluster.n, OP_SEARCH_CALLS_MAX);
	msg_put_search_found(&out, &(struct msg_search_found){ .result = RESULT_INVALID, .text = BYTES_LIT("no") }, MSG_VERSION);
	sent_end(&cluster.sent[3], NET_ANSWERED, MSG_search_found, &out);
	for (unsigned left = OP_SEARCH_CALLS_MAX - 1; left > 0; left--) {
		CHECK(w.ended == 0 && cluster.n == left);
		node_searches(&w, &cluster.sent[0], KEYS);
	}
	CHECK(w.ended == 1 && w.fanout.result == RESULT_INVALID && bytes_is(buf_view(&w.fanout.text), "no"));
	end(&w);
}

CHECK_MAIN(X(each_key_is_searched_once_and_ties_go_by_key_whatever_splits_pauses_or_is_lost)
           X(a_refusal_starts_no_more_calls_and_ends_the_search_when_the_others_have_answered))
