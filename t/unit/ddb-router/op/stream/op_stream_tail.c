/* cmd/ddb-router/op/stream/op_stream_tail.c: what several readers of a shard share. */
#include "cmd/ddb-router/op/stream/op_stream_tail.h"

#include <stdio.h>
#include <string.h>

#include "check.h"

static struct op_stream_at at(uint64_t time)
{
	return (struct op_stream_at){ time, 1 };
}

/* Somebody has read the changes behind `from`, up to `upto`: one at each time, of 10 bytes. */
static void read_some(struct op_stream_tail *t, uint64_t from, uint64_t upto)
{
	char text[32];

	op_stream_tail_begin(t, at(from));
	for (uint64_t time = from + 1; time <= upto; time++) {
		snprintf(text, sizeof text, "%llu", (unsigned long long)time);
		op_stream_tail_add(t, at(time), bytes_str(text), 10);
	}
	op_stream_tail_end(t, at(upto));
}

/* What the tail has behind that time; NULL: it cannot tell. */
static const char *behind(const struct op_stream_tail *t, uint64_t time, unsigned limit, size_t bytes_max)
{
	static char text[256];
	struct op_stream_part p;

	if (!op_stream_tail_read(t, at(time), limit, bytes_max, &p))
		return NULL;
	snprintf(text, sizeof text, "%.*s%s", (int)p.text.n, (const char *)p.text.p, p.more ? " .." : "");
	return text;
}

TEST(readers_get_what_one_has_read)
{
	struct op_stream_tails *all = op_stream_tails_new();
	struct op_stream_tail *t = op_stream_tail(all, 1, 2, 0);

	read_some(t, 10, 14);
	CHECK_STR(behind(t, 10, 100, 1000), "11,12,13,14");
	CHECK_STR(behind(t, 12, 100, 1000), "13,14");
	CHECK_STR(behind(t, 10, 2, 1000), "11,12 ..");
	CHECK_STR(behind(t, 10, 100, 25), "11,12 ..");
	CHECK_STR(behind(t, 10, 100, 1), "11 ..");       /* the first one always fits */
	CHECK(behind(t, 9, 100, 1000) == NULL);
	CHECK(behind(t, 14, 100, 1000) == NULL);
	CHECK(behind(t, 20, 100, 1000) == NULL);
	CHECK(bytes_is(op_stream_tail_find(t, at(11)), "11") && bytes_is(op_stream_tail_find(t, at(14)), "14"));
	CHECK_INT(op_stream_tail_find(t, at(10)).n, 0);
	CHECK_INT(op_stream_tail_find(t, (struct op_stream_at){ 12, 2 }).n, 0);
	CHECK_INT(op_stream_tail_find(t, at(15)).n, 0);
	CHECK(op_stream_tail(all, 1, 2, 0) == t && op_stream_tail(all, 1, 3, 0) != t && op_stream_tail(all, 2, 2, 0) != t);
	op_stream_tails_free(all);
}

TEST(readers_at_other_places_add_what_is_missing)
{
	struct op_stream_tails *all = op_stream_tails_new();
	struct op_stream_tail *t = op_stream_tail(all, 1, 2, 0);

	read_some(t, 10, 12);
	read_some(t, 11, 14);
	read_some(t, 5, 13);
	CHECK_STR(behind(t, 10, 100, 1000), "11,12,13,14");
	CHECK(behind(t, 9, 100, 1000) == NULL);
	read_some(t, 5, 15);
	CHECK_STR(behind(t, 10, 100, 1000), "11,12,13,14,15");
	op_stream_tails_free(all);
}

TEST(a_gap_begins_a_tail_anew)
{
	struct op_stream_tails *all = op_stream_tails_new();
	struct op_stream_tail *t = op_stream_tail(all, 1, 2, 0);

	read_some(t, 10, 12);
	read_some(t, 13, 14);
	CHECK(behind(t, 11, 100, 1000) == NULL);
	CHECK_STR(behind(t, 13, 100, 1000), "14");
	/* Nothing has changed up to 20, so there is no gap. */
	op_stream_tail_end(t, at(20));
	read_some(t, 20, 21);
	CHECK_STR(behind(t, 13, 100, 1000), "14,21");
	op_stream_tails_free(all);
}

TEST(tails_share_their_room)
{
	static char text[OP_STREAM_TAILS_BYTES / 16];
	struct op_stream_tails *all = op_stream_tails_new();
	struct op_stream_tail *t = op_stream_tail(all, 1, 2, 0);
	struct op_stream_part p;

	memset(text, 'x', sizeof text);
	op_stream_tail(all, 1, 3, 0);
	op_stream_tail_begin(t, at(0));
	for (uint64_t time = 1; time <= 100; time++)
		op_stream_tail_add(t, at(time), (struct bytes){ (const uint8_t *)text, sizeof text }, 1);
	for (uint64_t time = 0; time < 90; time++)
		CHECK(!op_stream_tail_read(t, at(time), 100, 1000, &p));
	CHECK(op_stream_tail_read(t, at(97), 100, 1000, &p));
	CHECK_INT(p.n, 3);
	CHECK_INT(p.text.n, 3 * sizeof text + 2);
	op_stream_tails_free(all);
}

TEST(a_new_tail_takes_its_room_from_the_others_and_keeps_no_record_beyond_its_share)
{
	static const uint8_t text[OP_STREAM_TAILS_BYTES / 2];
	struct op_stream_tails *all = op_stream_tails_new();
	struct op_stream_tail *t = op_stream_tail(all, 1, 2, 0);

	op_stream_tail_begin(t, at(0));
	op_stream_tail_add(t, at(1), (struct bytes){ text, sizeof text }, 1);
	CHECK_INT(op_stream_tail_find(t, at(1)).n, sizeof text);
	op_stream_tail(all, 1, 3, 0);
	CHECK_INT(op_stream_tail_find(t, at(1)).n, 0);
	op_stream_tail_add(t, at(2), (struct bytes){ text, sizeof text }, 1);
	read_some(t, 2, 4);
	CHECK(behind(t, 1, 100, 1000) == NULL);
	CHECK_STR(behind(t, 2, 100, 1000), "3,4");
	op_stream_tails_free(all);
}

TEST(shards_beyond_the_limit_have_no_tail)
{
	struct op_stream_tails *all = op_stream_tails_new();

	for (uint64_t group = 1; group <= OP_STREAM_TAILS_MAX; group++)
		CHECK(op_stream_tail(all, 1, group, 0) != NULL);
	CHECK(op_stream_tail(all, 2, 1, 0) == NULL && op_stream_tail(all, 1, 1, 0) != NULL);
	op_stream_tails_free(all);
}

TEST(tails_that_nobody_reads_go)
{
	struct op_stream_tails *all = op_stream_tails_new();

	read_some(op_stream_tail(all, 1, 2, 0), 10, 12);
	read_some(op_stream_tail(all, 1, 3, 5000), 10, 12);
	op_stream_tails_tick(all, OP_STREAM_TAIL_IDLE_MS);
	CHECK(behind(op_stream_tail(all, 1, 2, 0), 10, 100, 1000) == NULL);
	CHECK_STR(behind(op_stream_tail(all, 1, 3, 0), 10, 100, 1000), "11,12");
	op_stream_tails_free(all);
}

TEST(without_tails_nothing_is_kept)
{
	struct op_stream_tail *t = op_stream_tail(NULL, 1, 2, 0);

	CHECK(t == NULL);
	CHECK_INT(op_stream_tail_find(t, at(11)).n, 0);
	read_some(t, 10, 12);
	CHECK(behind(t, 10, 100, 1000) == NULL);
	op_stream_tails_free(NULL);
}

CHECK_MAIN(X(readers_get_what_one_has_read) X(readers_at_other_places_add_what_is_missing) X(a_gap_begins_a_tail_anew)
           X(tails_share_their_room) X(tails_that_nobody_reads_go) X(without_tails_nothing_is_kept)
           X(a_new_tail_takes_its_room_from_the_others_and_keeps_no_record_beyond_its_share) X(shards_beyond_the_limit_have_no_tail))
