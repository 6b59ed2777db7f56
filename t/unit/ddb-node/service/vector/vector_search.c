/* vector_search, with its cache: results are those of a plain computation, whatever is cached, written or split meanwhile. */
#include <math.h>

#include "base/prng.h"
#include "data/vector.h"
#include "expr/expr.h"
#include "t/unit/ddb-node/node_world.h"

#define CHILD 40u
#define ROWS 600
#define DIMENSIONS 301 /* some 50 rows are a page, and 200 a slice */
#define FOREVER 100000

static struct row {
	bool there;
	bool touched; /* since the search began */
	char colour[2];
	float v[DIMENSIONS];
	struct buf key;
} rows[ROWS];

static uint64_t dice;
static float query[DIMENSIONS];
static struct buf filter, filterable;
static struct buf found; /* the answer to the last search */
static unsigned answers, refusals;

static unsigned roll(unsigned n)
{
	return (unsigned)prng_below(&dice, n);
}

/* Small whole numbers: all sums are exact, in any order. */
static void draw(float *v)
{
	for (size_t i = 0; i < DIMENSIONS; i++)
		v[i] = (float)roll(7) - 3;
}

static struct bytes packed(const float *v)
{
	return (struct bytes){ (const uint8_t *)v, DIMENSIONS * sizeof *v };
}

static const char *name_of(unsigned i)
{
	static char name[16];

	snprintf(name, sizeof name, "%u", i);
	return name;
}

/* --- writes -------------------------------------------------------------------------------------------------------- */

static uint64_t group_of(unsigned i)
{
	return group_in_range(replica_find(leader(BASE)->n, BASE), buf_view(&rows[i].key)) ? BASE : CHILD;
}

static void add_row(struct buf *ops, unsigned i, struct bytes vector, size_t filler)
{
	struct item_build *b = &w.build;
	struct msg_op op = { .kind = vector.n > 0 ? MSG_OP_PUT : MSG_OP_DELETE, .key = buf_view(&rows[i].key) };

	item_build_reset(b);
	item_build_item(b);
	put_s(b, "pk", name_of(i));
	put_s(b, "colour", rows[i].colour);
	item_build_name(b, BYTES_LIT("v")), item_build_b(b, vector);
	item_build_name(b, BYTES_LIT("filler")), memset(item_build_b_room(b, filler), 'f', filler);
	item_build_close(b);
	op.item = vector.n > 0 ? item_build_view(b) : BYTES_NONE;
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	rows[i].touched = true;
}

/* The node runs no slice of a search meanwhile.  In a group of one the write is then chosen. */
static void propose(uint64_t group, struct buf *ops)
{
	struct peer *p = leader(group);
	struct buf b = { 0 };

	w.type = 0;
	msg_put_write(&b, &(struct msg_write){ group, TABLE, 1, buf_view(ops), 0, 0 }, MSG_VERSION);
	node_request(p->n, 1, 1, MSG_write, buf_view(&b), w.now);
	for (node_flush_early(p->n, w.now); fake_step(&p->disk, replica_wal(p->n)); node_flush_early(p->n, w.now))
		node_written(p->n, w.now);
	buf_fini(&b);
	buf_fini(ops);
}

static void write_row(unsigned i, struct bytes vector, size_t filler)
{
	struct buf ops = { 0 };

	add_row(&ops, i, vector, filler);
	propose(group_of(i), &ops);
	CHECK_INT(answered(), RESULT_OK);
}

static void store_row(unsigned i)
{
	write_row(i, rows[i].there ? packed(rows[i].v) : BYTES_NONE,
	          i % 2 * 500); /* only small items are cached whole */
}

static void change(unsigned i, bool there)
{
	rows[i].there = there;
	rows[i].colour[0] = "rgb"[roll(3)];
	if (roll(10) == 0) /* ties */
		memmove(rows[i].v, rows[roll(ROWS)].v, sizeof rows[i].v);
	else
		draw(rows[i].v);
	store_row(i);
}

/* --- searches ------------------------------------------------------------------------------------------------------ */

static struct msg_search plain(uint32_t top_k)
{
	return (struct msg_search){ .group = BASE,
		                    .table = TABLE,
		                    .schema = 1,
		                    .attribute = BYTES_LIT("v"),
		                    .distance = VECTOR_EUCLIDEAN,
		                    .vector = packed(query),
		                    .top_k = top_k,
		                    .filterable = buf_view(&filterable) };
}

static void note_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	if (type != MSG_search_found) {
		env_answer(ctx, conn, rid, type, body);
		return;
	}
	answers++;
	refusals += load_u16(body.p) != RESULT_OK;
	buf_clear(&found);
	buf_bytes(&found, body);
}

static void ask(struct peer *p, const struct msg_search *m)
{
	struct buf b = { 0 };

	for (unsigned i = 0; i < ROWS; i++)
		rows[i].touched = false;
	buf_clear(&found);
	p->n->env.answer = note_answer;
	msg_put_search(&b, m, MSG_VERSION);
	node_request(p->n, 1, 2, MSG_search, buf_view(&b), w.now);
	buf_fini(&b);
}

static void slices(struct peer *p, unsigned n)
{
	for (unsigned i = 0; i < n && node_queued(p->n) > 0; i++) {
		turn_begin(p->n, w.now);
		vector_search_run(p->n, 1);
	}
}

static struct msg_search_found finish(struct peer *p)
{
	struct msg_search_found f = { .result = RESULT_UNKNOWN };

	for (unsigned i = 0; i < FOREVER && node_queued(p->n) > 0; i++)
		turn(p);
	CHECK(msg_get_search_found(buf_view(&found), &f, MSG_VERSION));
	return f;
}

static struct msg_search_found search(struct peer *p, struct msg_search m)
{
	ask(p, &m);
	return finish(p);
}

static double score_of(const struct msg_search *m, const struct row *r)
{
	double dot = 0, gap = 0, a = 0, b = 0;

	for (size_t i = 0; i < DIMENSIONS; i++) {
		double x = query[i], y = r->v[i];

		dot += x * y, gap += (x - y) * (x - y), a += x * x, b += y * y;
	}
	if (m->distance == VECTOR_COSINE)
		return a * b == 0 ? 1 : 1 - dot / sqrt(a * b);
	return m->distance == VECTOR_EUCLIDEAN ? sqrt(gap) : dot;
}

static bool is_before(const struct msg_search *m, double a, struct bytes a_key, double b, struct bytes b_key)
{
	return a == b ? bytes_cmp(a_key, b_key) < 0 : (a < b) == (m->distance != VECTOR_DOT_PRODUCT);
}

static bool in_range(const struct msg_search *m, const struct row *r)
{
	return r->there && bytes_cmp(buf_view(&r->key), m->from) >= 0 && vector_cache_below(buf_view(&r->key), m->to);
}

static bool is_wanted(const struct msg_search *m, const struct row *r)
{
	return in_range(m, r) && (m->filter.n == 0 || r->colour[0] == 'r');
}

static unsigned row_of(struct bytes item)
{
	struct value pk;
	unsigned i = 0;

	CHECK(item_check(item) && item_get(item, BYTES_LIT("pk"), &pk));
	for (size_t k = 0; k < pk.body.n; k++)
		i = 10 * i + (unsigned)(pk.body.p[k] - '0');
	return i;
}

/* The hits are in order, and no untouched row is wrong or missing.  If none was touched, only one answer passes.  Returns their number. */
static unsigned check_found(const struct msg_search *m, struct msg_search_found f)
{
	bool seen[ROWS] = { false }, quiet = true;
	struct msg_search_hit h = { 0 };
	struct bytes part, last_key = BYTES_NONE;
	unsigned n = 0, looked_at = 0;
	double last = 0, score;

	CHECK_INT(f.result, RESULT_OK);
	for (; msg_list_next(&f.hits, &part); n++, last = score, last_key = h.key) {
		unsigned i;
		struct value v;

		CHECK(msg_get_search_hit(part, &h, MSG_VERSION));
		memcpy(&score, &h.score, sizeof score);
		i = row_of(h.item);
		CHECK(!seen[i] && bytes_eq(h.key, buf_view(&rows[i].key)) &&
		      item_get(h.item, BYTES_LIT("v"), &v) == m->with_vector);
		CHECK(rows[i].touched || (is_wanted(m, &rows[i]) && score == score_of(m, &rows[i])));
		CHECK(m->projection.n > 0 || item_get(h.item, BYTES_LIT("filler"), &v));
		CHECK(n == 0 || is_before(m, last, last_key, score, h.key));
		seen[i] = true;
	}
	CHECK(n <= m->top_k);
	for (unsigned i = 0; i < ROWS; i++) {
		quiet &= !rows[i].touched;
		looked_at += in_range(m, &rows[i]);
		if (!seen[i] && !rows[i].touched && is_wanted(m, &rows[i]))
			CHECK(n == m->top_k &&
			      is_before(m, last, last_key, score_of(m, &rows[i]), buf_view(&rows[i].key)));
	}
	CHECK(!quiet || f.read_bytes == looked_at * sizeof query);
	return n;
}

static unsigned check_search(struct peer *p, struct msg_search m)
{
	return check_found(&m, search(p, m));
}

/* Within the group's range. */
static struct msg_search any_search(uint64_t group)
{
	const struct group *g = replica_find(leader(group)->n, group);
	struct msg_search m = plain(roll(4) == 0 ? 100 : 1 + roll(10));
	struct bytes a = buf_view(&rows[roll(ROWS)].key), b = buf_view(&rows[roll(ROWS)].key);

	draw(query);
	m.group = group;
	m.distance = (uint8_t)roll(3);
	m.with_vector = (uint8_t)roll(2);
	m.filter = roll(3) == 0 ? buf_view(&filter) : BYTES_NONE;
	m.from = roll(2) == 0 && group_in_range(g, a) ? a : group_low(g);
	m.to = roll(2) == 0 && group_in_range(g, b) ? b : group_high(g);
	return m;
}

static unsigned best_row(struct msg_search_found f)
{
	struct msg_search_hit h = { 0 };
	struct bytes part;

	CHECK(msg_list_next(&f.hits, &part) && msg_get_search_hit(part, &h, MSG_VERSION));
	return row_of(h.item);
}

/* --- the world ----------------------------------------------------------------------------------------------------- */

static uint64_t from_store(struct peer *p)
{
	return service_metrics(p->n)->vector_read[0].v;
}

static void set_memory(struct peer *p, uint64_t bytes)
{
	vector_cache_drop(p->n, replica_find(p->n, BASE));
	service_of(p->n)->opt.vector_bytes = bytes;
}

static void split(void)
{
	struct buf b = { 0 };

	msg_put_group_split(&b, &(struct msg_group_split){ 1, BASE, CHILD, HALF }, MSG_VERSION);
	node_request(leader(BASE)->n, 1, 1, MSG_group_split, buf_view(&b), w.now);
	buf_fini(&b);
	leader(CHILD);
}

static struct peer *begin(unsigned nodes, unsigned filled)
{
	struct expr_subst s = { 0 };
	struct buf why = { 0 };

	start(nodes);
	dice = prng_seed(1);
	answers = refusals = 0;
	expr_subst_value(&s, BYTES_LIT(":r"), BYTES_LIT("\x01\x01r"));
	CHECK(expr_subst_seal(&s, &why) && expr_compile_condition(BYTES_LIT("colour = :r"), &s, &filter, &why));
	expr_subst_fini(&s);
	buf_fini(&why);
	buf_lenbytes(&filterable, BYTES_LIT("size"));
	buf_lenbytes(&filterable, BYTES_LIT("colour"));
	for (unsigned i = 0; i < ROWS; i++) {
		rows[i] = (struct row){ .there = false };
		key_begin(&rows[i].key, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(name_of(i)) });
	}
	for (unsigned i = 0; i < filled; i++)
		change(i, true);
	draw(query);
	return leader(BASE);
}

static void end(void)
{
	stop();
	for (unsigned i = 0; i < ROWS; i++)
		buf_fini(&rows[i].key);
	buf_fini(&filter);
	buf_fini(&filterable);
	buf_fini(&found);
}

/* --- tests --------------------------------------------------------------------------------------------------------- */

TEST(results_are_right_with_any_cache_under_writes_deletes_evictions_and_a_split)
{
	static const uint64_t memories[] = { 0, 200000, 1u << 30 };

	for (size_t k = 0; k < ARRAY_LEN(memories); k++) {
		struct peer *p = begin(1, 100);
		unsigned rounds = CHECK_ROUNDS(200);

		set_memory(p, memories[k]);
		service_of(p->n)->opt.vector_kernel = vector_kernel_find(k == 1 ? "plain" : NULL);
		for (unsigned round = 0; round < rounds; round++) {
			struct msg_search m;

			if (round == rounds / 2)
				split();
			if (roll(20) == 0)
				run(VECTOR_CACHE_KEEP_US);
			for (unsigned i = roll(5) == 0 ? 100 : roll(4); i > 0; i--)
				change(roll(ROWS), roll(4) > 0);
			m = any_search(round >= rounds / 2 && roll(2) == 0 ? CHILD : BASE);
			check_search(p, m);
			for (ask(p, &m); node_queued(p->n) > 0; slices(p, 1))
				change(roll(ROWS), roll(2) > 0);
			check_found(&m, finish(p));
			CHECK(service_vector_bytes(p->n) <= memories[k]);
		}
		CHECK((service_metrics(p->n)->vector_read[1].v > 0) == (k > 0));
		CHECK((service_metrics(p->n)->vector_unkept.v > 0) == (k < 2));
		end();
	}
}

TEST(writes_update_the_cache_of_leader_and_follower)
{
	uint64_t read[3];

	begin(3, 200);
	for (unsigned round = 0; round < 2; round++) {
		run(20 * STEP_US);
		for (uint32_t id = 1; id <= 3; id++) {
			if (search(up(id), plain(1)).result == RESULT_BEHIND) /* it now asks how fresh it is */
				run(4 * STEP_US);
			CHECK_INT(check_search(up(id), plain(100)), 100);
			CHECK(round == 0 ? from_store(up(id)) > 0 : from_store(up(id)) == read[id - 1]);
			read[id - 1] = from_store(up(id));
		}
		for (unsigned i = 150; i < 250; i++)
			change(i, i % 3 > 0);
	}
	end();
}

static enum fate lose_all(const struct packet *p)
{
	(void)p;
	return LOSE;
}

static enum fate isolate_first(const struct packet *p)
{
	return p->from == 1 || p->to == 1 ? LOSE : DELIVER;
}

static void check_follower(struct peer *p)
{
	run(2000000);
	search(p, plain(1));
	run(4 * STEP_US);
	check_search(p, plain(100));
}

TEST(a_write_that_is_not_chosen_is_never_found)
{
	struct peer *p = begin(3, 20);
	struct buf ops = { 0 };

	check_search(p, plain(5));
	w.fate = lose_all;
	add_row(&ops, 30, packed(query), 0);
	propose(BASE, &ops);
	check_search(p, plain(5));
	w.fate = isolate_first;
	run(3000000);
	change(31, true);
	w.fate = NULL;
	check_follower(p);
	end();
}

TEST(a_snapshot_replaces_what_is_cached)
{
	struct peer *p = begin(3, 20);

	for (uint32_t id = 1; id <= 3; id++)
		up(id)->n->opt.trim_bytes = up(id)->n->opt.watermark_bytes = 1;
	check_search(p, plain(5));
	w.fate = isolate_first;
	run(3000000);
	for (unsigned i = 0; i < 40; i++) {
		draw(rows[i].v);
		rows[i].there = true;
		write_row(i, packed(rows[i].v), 100000);
	}
	run(3000000);
	w.fate = NULL;
	run(5000000);
	CHECK_INT(replica_metrics(p->n)->snapshots_got.v, 1);
	check_follower(p);
	end();
}

TEST(a_cache_that_is_too_small_keeps_its_pages_until_they_are_idle)
{
	struct peer *p = begin(1, ROWS);
	struct msg_search low = plain(5), high = plain(5);
	uint64_t whole, read;

	low.to = high.from = HALF;
	set_memory(p, 500000);
	check_search(p, low);
	check_search(p, high);
	whole = from_store(p);
	check_search(p, low);
	CHECK_INT(from_store(p), whole);
	check_search(p, high);
	CHECK(from_store(p) > whole && service_metrics(p->n)->vector_unkept.v > 0);
	run(VECTOR_CACHE_KEEP_US);
	check_search(p, high);
	read = from_store(p);
	check_search(p, high);
	CHECK_INT(from_store(p), read);
	w.now += VECTOR_CACHE_IDLE_US;
	run(1000000);
	CHECK_INT(service_vector_bytes(p->n), 0);
	end();
}

TEST(hits_that_change_before_their_items_are_read_take_their_new_places)
{
	struct peer *p = begin(1, ROWS);
	struct msg_search m = plain(3);
	struct msg_search_found f;
	unsigned best;

	m.to = BYTES_LIT("\x10"); /* one page, which the first slice reads from the store */
	m.with_vector = 1;        /* so the items are not taken from the page */
	set_memory(p, 0);
	best = best_row(search(p, m));

	ask(p, &m);
	slices(p, 1);
	memcpy(rows[best].v, query, sizeof query);
	store_row(best);
	rows[best].touched = false; /* its new score is wanted */
	CHECK_INT(check_found(&m, finish(p)), 3);

	ask(p, &m);
	slices(p, 1);
	change(best, false);
	f = finish(p);
	CHECK(check_found(&m, f) == 3 && best_row(f) != best);

	ask(p, &m);
	slices(p, 1);
	for (unsigned i = 0; i < ROWS; i++)
		if (in_range(&m, &rows[i]))
			change(i, false);
	CHECK_INT(finish(p).result, RESULT_OVERLOADED);
	CHECK_INT(check_search(p, m), 0);
	end();
}

TEST(a_long_search_pauses_and_another_one_goes_on)
{
	struct peer *p = begin(1, ROWS);
	struct msg_search m = plain(10);
	struct msg_search_found f;
	struct bytes paused;

	ask(p, &m);
	slices(p, 3);
	w.now += VECTOR_SEARCH_PAUSE_US;
	f = finish(p);
	CHECK(f.paused.n > 0);
	m.to = paused = bytes_copy(f.paused);
	CHECK_INT(check_found(&m, f), 10);
	m.from = paused, m.to = BYTES_NONE;
	f = search(p, m);
	CHECK(f.paused.n == 0 && check_found(&m, f) == 10);
	free((void *)paused.p);
	end();
}

TEST(a_search_is_refused_when_its_group_is_split_or_dropped_meanwhile)
{
	struct peer *p = begin(1, ROWS);
	struct msg_search m = plain(10);
	struct msg_partition child;
	struct msg_search_found f;

	set_memory(p, 0);
	for (unsigned i = 0; i < 50; i++)
		ask(p, &m);
	slices(p, 50);
	split();
	f = finish(p);
	CHECK(refusals == 50 && f.result == RESULT_NOT_LEADER);
	CHECK(msg_get_partition(f.partition, &child, MSG_VERSION) && child.group == CHILD);
	CHECK_INT(search(p, m).result, RESULT_NOT_LEADER);

	set_memory(p, 1u << 30);
	m.to = group_high(replica_find(p->n, BASE));
	ask(p, &m);
	slices(p, 2);
	CHECK(service_vector_bytes(p->n) > 0);
	drop_group(p->n, replica_find(p->n, BASE));
	CHECK_INT(finish(p).result, RESULT_NO_GROUP);
	CHECK_INT(service_vector_bytes(p->n), 0);
	end();
}

TEST(searches_in_progress_are_bounded_and_a_node_that_stops_refuses_them)
{
	struct peer *p = begin(1, ROWS);
	struct msg_search m = plain(10);

	set_memory(p, 0);
	for (unsigned i = 0; i <= VECTOR_SEARCH_RUNNING_MAX; i++)
		ask(p, &m);
	CHECK(answers == 1 && load_u16(found.p) == RESULT_OVERLOADED);
	node_stop(p->n, w.now);
	for (unsigned i = 0; i < 1000 && !node_stopped(p->n); i++)
		run(STEP_US);
	CHECK(node_queued(p->n) == 0 && refusals == VECTOR_SEARCH_RUNNING_MAX + 1);
	end();
}

TEST(only_the_leader_answers_a_strongly_consistent_search)
{
	struct peer *p = begin(3, 20);
	struct msg_search m = plain(10);

	m.consistent = MSG_READ_STRONG;
	CHECK_INT(check_search(p, m), 10);
	CHECK_INT(search(up(2), m).result, RESULT_NOT_LEADER);
	end();
}

TEST(zeros_and_huge_values_have_finite_scores_and_rows_without_a_vector_are_passed_over)
{
	struct peer *p = begin(1, 6);
	struct msg_search m = plain(100);
	float bad[DIMENSIONS] = { 1, NAN };

	for (size_t i = 0; i < DIMENSIONS; i++)
		rows[0].v[i] = 0, rows[1].v[i] = 0x1p127f, rows[2].v[i] = -0x1p127f, rows[3].v[i] = 0x1p-149f;
	for (unsigned i = 0; i < 4; i++)
		store_row(i);
	write_row(10, packed(bad), 0);
	bad[1] = INFINITY;
	write_row(11, packed(bad), 0);
	write_row(12, BYTES_LIT("four"), 0);
	put("no vector", "a", NULL);
	for (unsigned i = 0; i < 5; i++) {
		memcpy(query, rows[i].v, sizeof query);
		for (m.distance = 0; m.distance <= VECTOR_DOT_PRODUCT; m.distance++)
			CHECK_INT(check_search(p, m), 6);
	}
	end();
}

TEST(items_are_projected_and_bounded_in_size)
{
	struct peer *p = begin(1, 50);
	struct msg_search m = plain(50);
	struct buf projection = { 0 };

	for (unsigned i = 0; i < 50; i++)
		write_row(i, packed(rows[i].v), 390000);
	CHECK_INT(search(p, m).result, RESULT_INVALID);
	CHECK(expr_projection_of(&BYTES_LIT("pk"), 1, &projection) == NULL);
	m.projection = buf_view(&projection);
	CHECK_INT(check_search(p, m), 50);
	CHECK(found.n < 50 * 100 && service_of(p->n)->searches.held_bytes == 0);
	buf_fini(&projection);
	end();
}

TEST(a_filter_sees_the_attributes_that_this_search_names)
{
	struct peer *p = begin(1, 50);
	struct msg_search m = plain(50);
	struct msg_search_found f;

	m.filter = buf_view(&filter);
	m.filterable = BYTES_NONE;
	for (unsigned i = 0; i < 50; i++)
		write_row(i, packed(rows[i].v), 500);
	f = search(p, m);
	CHECK(f.result == RESULT_OK && f.hits.n == 0);
	m.filterable = buf_view(&filterable);
	CHECK(check_search(p, m) > 0);
	end();
}

TEST(a_search_waits_for_rows_that_miss_and_is_refused_if_they_never_come)
{
	struct peer *p = begin(1, 200);
	uint64_t blocking = store_mem_reads(p->store)->blocking;
	struct msg_search m = plain(40);

	run(10 * STEP_US);
	store_mem_miss(p->store, 1000, 1);
	ask(p, &m);
	for (slices(p, FOREVER); store_mem_fetch(p->store); slices(p, FOREVER))
		CHECK_INT(found.n, 0);
	CHECK_INT(check_found(&m, finish(p)), 40);
	CHECK_INT(service_metrics(p->n)->disk_waited.v, 1);

	p->fetches_hang = true;
	ask(p, &m);
	run(DISK_QUEUE_WAIT_US_MAX / 2);
	CHECK(found.n == 0 && service_waiting_for_disk(p->n) == 1);
	run(DISK_QUEUE_WAIT_US_MAX);
	CHECK_INT(finish(p).result, RESULT_NOT_READY);
	CHECK(store_mem_reads(p->store)->waits == 0 && store_mem_reads(p->store)->blocking == blocking);
	end();
}

TEST(malformed_requests_are_refused)
{
	static const float zeros[VECTOR_DIMENSIONS_MAX + 1], infinite = INFINITY;
	struct peer *p = begin(1, 1);
	struct msg_search m[9];

	for (size_t i = 0; i < ARRAY_LEN(m); i++)
		m[i] = plain(1);
	m[0].top_k = 0;
	m[1].top_k = VECTOR_SEARCH_TOP_K_MAX + 1;
	m[2].distance = VECTOR_DOT_PRODUCT + 1;
	m[3].vector.n = 0;
	m[4].vector.n = 7;
	m[5].vector = (struct bytes){ (const uint8_t *)zeros, sizeof zeros };
	m[6].vector = (struct bytes){ (const uint8_t *)&infinite, sizeof infinite };
	m[7].filter = m[8].projection = BYTES_LIT("nonsense");
	for (size_t i = 0; i < ARRAY_LEN(m); i++)
		CHECK_INT(search(p, m[i]).result, RESULT_INTERNAL);
	node_request(p->n, 1, 2, MSG_search, BYTES_LIT("short"), w.now);
	CHECK_INT(refusals, ARRAY_LEN(m) + 1);
	end();
}

CHECK_MAIN(
	X(results_are_right_with_any_cache_under_writes_deletes_evictions_and_a_split) X(
		writes_update_the_cache_of_leader_and_follower) X(a_write_that_is_not_chosen_is_never_found)
		X(a_snapshot_replaces_what_is_cached) X(a_cache_that_is_too_small_keeps_its_pages_until_they_are_idle) X(
			hits_that_change_before_their_items_are_read_take_their_new_places)
			X(a_long_search_pauses_and_another_one_goes_on) X(
				a_search_is_refused_when_its_group_is_split_or_dropped_meanwhile)
				X(searches_in_progress_are_bounded_and_a_node_that_stops_refuses_them) X(
					only_the_leader_answers_a_strongly_consistent_search)
					X(zeros_and_huge_values_have_finite_scores_and_rows_without_a_vector_are_passed_over)
						X(items_are_projected_and_bounded_in_size) X(
							a_filter_sees_the_attributes_that_this_search_names)
							X(a_search_waits_for_rows_that_miss_and_is_refused_if_they_never_come)
								X(malformed_requests_are_refused))
