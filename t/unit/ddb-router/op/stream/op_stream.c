/* Shards, positions and iterators: cmd/ddb-router/op/stream/op_stream_shards.c and op_stream_at.c. */
#include "cmd/ddb-router/op/stream/op_stream.h"

#include <inttypes.h>
#include <stdlib.h>

#include "check.h"
#include "base/prng.h"
#include "base/mem.h"
#include "seed.h"

#define MS 1000u                                 /* in microseconds */
#define GROUPS_MAX 64
#define SPLITS_MAX 40

/* A table whose partitions split, and everything that is known of them. */
struct fixture {
	struct item_build b;
	struct route_whole t;
	struct { uint64_t group, parent, time; } split[SPLITS_MAX];
	size_t nsplits;
	struct op_stream stream;
	struct op_stream_shards shards;
};

static void begin(struct fixture *f, uint64_t label_ms, uint64_t ended_ms)
{
	*f = (struct fixture){ .stream = { .label_ms = label_ms, .ended_ms = ended_ms, .view = BYTES_LIT("KEYS_ONLY") } };
	item_build_init(&f->b);
	f->t.parts.part = mem_new(GROUPS_MAX * sizeof *f->t.parts.part);
}

static void group(struct fixture *f, uint64_t id)
{
	f->t.parts.part[f->t.parts.n++] = (struct route_part){ .group = id };
}

static void split(struct fixture *f, uint64_t parent, uint64_t child, uint64_t time)
{
	f->split[f->nsplits].group = child;
	f->split[f->nsplits].parent = parent;
	f->split[f->nsplits++].time = time;
	group(f, child);
}

static void look(struct fixture *f, uint64_t now_ms)
{
	item_build_reset(&f->b);
	item_build_item(&f->b);
	item_build_name(&f->b, BYTES_LIT("Splits")), item_build_open(&f->b, ITEM_L);
	for (size_t i = 0; i < f->nsplits; i++) {
		item_build_open(&f->b, ITEM_M);
		item_build_name(&f->b, BYTES_LIT("Group")), item_build_u64(&f->b, f->split[i].group);
		item_build_name(&f->b, BYTES_LIT("Parent")), item_build_u64(&f->b, f->split[i].parent);
		item_build_name(&f->b, BYTES_LIT("Time")), item_build_u64(&f->b, f->split[i].time);
		item_build_close(&f->b);
	}
	item_build_close(&f->b);
	CHECK(item_build_close(&f->b));
	f->t.definition = item_build_view(&f->b);
	op_stream_shards_fini(&f->shards);
	op_stream_shards(&f->t, &f->stream, now_ms, &f->shards);
}

static void end(struct fixture *f)
{
	op_stream_shards_fini(&f->shards);
	item_build_fini(&f->b);
	free(f->t.parts.part);
}

/* "after-upto group<parent_after parent_group", joined by commas; until the next call. */
static const char *text(const struct fixture *f)
{
	static char out[2048];
	size_t n = 0;

	out[0] = '\0';
	for (size_t i = 0; i < f->shards.n; i++) {
		const struct op_stream_shard *s = &f->shards.v[i];

		n += (size_t)snprintf(out + n, sizeof out - n, "%s%" PRIu64 "-%" PRIu64 " %" PRIu64, i > 0 ? ", " : "", s->after / MS, s->upto / MS,
		                      s->group);
		if (s->parent_group > 0)
			n += (size_t)snprintf(out + n, sizeof out - n, "<%" PRIu64 " %" PRIu64, s->parent_after / MS, s->parent_group);
	}
	return out;
}

TEST(a_new_stream_has_a_shard_for_each_partition)
{
	struct fixture f;

	begin(&f, 100, 0);
	group(&f, 7);
	group(&f, 5);
	look(&f, 200);
	CHECK_STR(text(&f), "100-0 5, 100-0 7");
	f.stream.ended_ms = 150;
	look(&f, 200);
	CHECK_STR(text(&f), "100-150 5, 100-150 7");
	end(&f);
}

TEST(a_split_closes_the_parent_and_begins_two)
{
	struct fixture f;

	begin(&f, 100, 0);
	group(&f, 5);
	split(&f, 5, 6, 200 * MS);
	look(&f, 250);
	CHECK_STR(text(&f), "100-200 5, 200-0 5<100 5, 200-0 6<100 5");
	split(&f, 6, 8, 300 * MS);
	split(&f, 5, 9, 400 * MS);
	look(&f, 450);
	CHECK_STR(text(&f), "100-200 5, 200-400 5<100 5, 200-300 6<100 5, 300-0 6<200 6, 300-0 8<200 6, 400-0 5<200 5, 400-0 9<200 5");
	end(&f);
}

TEST(a_stream_sees_later_splits_although_its_label_is_ahead_of_them)
{
	struct fixture f;

	begin(&f, 500, 0);
	group(&f, 5);
	split(&f, 5, 6, 50 * MS);
	f.stream.first_split = 2;
	split(&f, 5, 8, 200 * MS);
	split(&f, 5, 9, 300 * MS);
	look(&f, 600);
	CHECK_STR(text(&f), "200-300 5<500 5, 200-0 8<500 5, 300-0 5<200 5, 300-0 9<200 5, 500-200 5, 500-0 6");
	CHECK_INT(op_stream_closed(f.t.definition, &f.stream, 5, 500 * MS), 200 * MS);
	end(&f);
}

TEST(splits_before_and_after_a_stream_do_not_concern_it)
{
	struct fixture f;

	begin(&f, 100, 300);
	group(&f, 5);
	split(&f, 5, 6, 50 * MS);
	split(&f, 5, 8, 400 * MS);
	look(&f, 450);
	CHECK_STR(text(&f), "100-300 5, 100-300 6");
	end(&f);
}

/* KCL stops if it meets a closed shard without children, or a child whose parent is there but open. */
TEST(a_closed_shard_goes_after_a_day_and_before_its_children)
{
	uint64_t day = OP_STREAM_KEPT_MS;
	struct fixture f;

	begin(&f, 100, 0);
	group(&f, 5);
	split(&f, 5, 6, 200 * MS);
	look(&f, 200 + day);
	CHECK_STR(text(&f), "100-200 5, 200-0 5<100 5, 200-0 6<100 5");
	look(&f, 201 + day);
	CHECK_STR(text(&f), "200-0 5<100 5, 200-0 6<100 5");
	end(&f);
}

/* The shards of a group, one behind the other, cover all of its time in the stream. */
static void check_cover(const struct fixture *f, uint64_t born[GROUPS_MAX])
{
	for (size_t i = 0; i < f->t.parts.n; i++) {
		uint64_t at = born[f->t.parts.part[i].group], begun = f->stream.label_ms * MS, last = 1;

		at = at > begun ? at : begun;
		for (size_t k = 0; k < f->shards.n; k++) {
			const struct op_stream_shard *s = &f->shards.v[k];

			if (s->group != f->t.parts.part[i].group)
				continue;
			CHECK(s->after == at && last != 0);
			at = last = s->upto;
		}
		CHECK_INT(last, 0);
	}
}

static void check_family(const struct fixture *f)
{
	for (size_t i = 0; i < f->shards.n; i++) {
		const struct op_stream_shard *s = &f->shards.v[i];
		size_t children = 0, parents = 0;

		for (size_t k = 0; k < f->shards.n; k++) {
			const struct op_stream_shard *o = &f->shards.v[k];

			children += o->parent_group == s->group && o->parent_after == s->after;
			if (o->group != s->parent_group || o->after != s->parent_after)
				continue;
			parents++;
			CHECK(o->upto == s->after && k < i);
		}
		CHECK_INT(children, s->upto > 0 ? 2 : 0);
		CHECK_INT(parents, s->parent_group > 0 ? 1 : 0);
		CHECK(s->parent_group > 0 || s->after == f->stream.label_ms * MS);
	}
}

TEST(random_splits_leave_no_gap)
{
	uint64_t seed = seed_get(), dice = prng_seed(seed);

	for (unsigned round = 0; round < CHECK_ROUNDS(500); round++) {
		uint64_t born[GROUPS_MAX] = { 0 }, time = MS, next = 1;
		int before = check_failures;
		struct fixture f;

		begin(&f, 1 + prng_below(&dice, 40), 0);
		for (uint64_t n = 1 + prng_below(&dice, 4); n > 0; n--)
			group(&f, next++);
		for (uint64_t n = prng_below(&dice, SPLITS_MAX); n > 0; n--) {
			time += 1 + prng_below(&dice, 3 * MS);
			born[next] = time;
			split(&f, f.t.parts.part[prng_below(&dice, f.t.parts.n)].group, next, time);
			next++;
		}
		look(&f, time / MS + 1);
		check_cover(&f, born);
		check_family(&f);
		end(&f);
		if (check_failures > before) {
			printf("# SEED=%" PRIu64 ", round %u\n", seed, round);
			return;
		}
	}
}

/* --- positions ---------------------------------------------------------------------------------------------------- */

TEST(sequence_numbers_sort_as_text_and_as_numbers)
{
	static const struct op_stream_at at[] = { { 0, 0 }, { 5, 1 }, { 5, 2 }, { 5, 65535 }, { 6, 0 }, { 1798041600123456, 1 },
						  { 1798041600123456, 10 }, { 999999999999999999, 65535 } };
	struct buf last = { 0 };

	for (size_t i = 0; i < sizeof at / sizeof *at; i++) {
		struct buf b = { 0 };
		struct op_stream_at back;

		op_stream_sequence(&b, at[i]);
		CHECK_INT(b.n, 24);
		CHECK(i == 0 || bytes_cmp(buf_view(&last), buf_view(&b)) < 0);
		CHECK(op_stream_sequence_read(buf_view(&b), &back) && back.time == at[i].time && back.n == at[i].n);
		buf_fini(&last);
		last = b;
	}
	buf_fini(&last);
}

TEST(other_numbers_are_refused)
{
	static const char *const bad[] = { "", "1", "123456789012345678901", "200000000000000000000001", "10000000000000000000000x",
					   "100000000000000000199999", "1-0000000000000000000001", "1000000000000000000000010" };
	struct op_stream_at at;

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(!op_stream_sequence_read(bytes_str(bad[i]), &at));
}

TEST(the_position_before_a_change)
{
	struct op_stream_at at = op_stream_before((struct op_stream_at){ 9, 3 });

	CHECK(at.time == 9 && at.n == 2);
	at = op_stream_before((struct op_stream_at){ 9, 0 });
	CHECK(at.time == 8 && at.n == OP_STREAM_LAST);
	at = op_stream_before((struct op_stream_at){ 0, 0 });
	CHECK(at.time == 0 && at.n == 0);
}

static void check_id(const struct op_stream *s, uint64_t after, uint64_t group, const char *want)
{
	uint64_t back_after, back_group;
	struct buf b = { 0 };

	op_stream_id(&b, s, after, group);
	CHECK(op_stream_id_read(buf_view(&b), s, &back_after, &back_group) && back_after == after && back_group == group);
	buf_u8(&b, 0);
	CHECK_STR((const char *)b.p, want);
	buf_fini(&b);
}

TEST(ids_of_shards_have_milliseconds_unless_the_stream_is_older_than_that)
{
	const struct op_stream old = { .ids_in_ms = false }, new = { .ids_in_ms = true };

	check_id(&old, 1798041600123456, 0xa1, "shardId-00001798041600123456-000000a1");
	check_id(&new, 1798041600123000, 0xa1, "shardId-00000001798041600123-000000a1");
	check_id(&new, 1798041600123456, 0xa1, "shardId-00000001798041600123-1c8000a1");
	check_id(&new, 1798041600123999, UINT64_MAX, "shardId-00000001798041600123-3e7ffffffffffffffff");
}

TEST(other_ids_are_refused)
{
	static const char *const bad[] = { "", "shardId-00000001798041600123-000000a", "shardId-00000001798041600123-000000A1",
					   "shardId-00000001798041600123+000000a1", "shardId-99999999999999999999-000000a1",
					   "shardId-00000001798041600123-0000ffffffffffffffff" };
	const struct op_stream old = { .ids_in_ms = false }, new = { .ids_in_ms = true };
	uint64_t after, group;

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(!op_stream_id_read(bytes_str(bad[i]), &old, &after, &group) && !op_stream_id_read(bytes_str(bad[i]), &new, &after, &group));
	CHECK(!op_stream_id_read(BYTES_LIT("shardId-00000001798041600123-3e8000a1"), &new, &after, &group));
	CHECK(!op_stream_id_read(BYTES_LIT("shardId-00018446744073709552-000000a1"), &new, &after, &group));
}

#define ARN "arn:aws:dynamodb:us-east-1:000000000000:table/music/stream/2026-12-23T16:00:00.123"

TEST(arns_name_table_and_stream)
{
	static const char *const bad[] = { "", "short", "arn:aws:dynamodb:us-east-1:000000000000:table/music",
					   "arn:aws:dynamodb:us-east-1:000000000000:table/music/stream/yesterday",
					   "arn:aws:dynamodb:us-east-2:000000000000:table/music/stream/2026-12-23T16:00:00.123",
					   "arn:aws:s3:us-east-1:000000000000:table/music/stream/2026-12-23T16:00:00.123" };
	struct op_stream_arn arn;
	struct buf b = { 0 };

	CHECK(op_stream_arn_read(BYTES_LIT(ARN), (struct api_arn_scope){ "us-east-1", CLUSTER_ACCOUNT, NULL, false }, &arn) && bytes_is(arn.table, "music") && arn.label_ms == 1798041600123);
	op_stream_arn(&b, (struct api_arn_scope){ "us-east-1", CLUSTER_ACCOUNT, NULL, false }, arn.table, arn.label_ms);
	CHECK(bytes_is(buf_view(&b), ARN));
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(!op_stream_arn_read(bytes_str(bad[i]), (struct api_arn_scope){ "us-east-1", CLUSTER_ACCOUNT, NULL, false }, &arn));
	CHECK(op_stream_arn_read(bytes_str(bad[4]), (struct api_arn_scope){ NULL, CLUSTER_ACCOUNT, NULL, false }, &arn));
	CHECK(op_stream_arn_read(BYTES_LIT("arn:aws:dynamodb:us-east-1:000000000000:table/stream/stream/2026-12-23T16:00:00.123"), (struct api_arn_scope){ NULL, CLUSTER_ACCOUNT, NULL, false }, &arn));
	CHECK(bytes_is(arn.table, "stream"));
	buf_fini(&b);
}

TEST(iterators_come_back_as_they_were)
{
	struct op_stream_iterator i = { .arn = BYTES_LIT(ARN), .after = 5, .group = 6, .at = { 7, 8 }, .issued_ms = 9, .range = 10, .oldest = true },
				  back;
	struct buf b = { 0 };

	op_stream_key(BYTES_LIT("0123456789abcdefghi"), &i);
	CHECK(i.key_n == 17 && i.key[15] == 'f' && i.key[16] == 0xff);
	op_stream_iterator_put(&b, &i);
	CHECK(op_stream_iterator_read(buf_view(&b), &back));
	CHECK(bytes_is(back.arn, ARN) && back.after == 5 && back.group == 6 && back.at.time == 7 && back.at.n == 8 && back.issued_ms == 9 &&
	      back.range == 10 && back.oldest && back.key_n == 17 && memcmp(back.key, i.key, 17) == 0);
	for (size_t n = 0; n < b.n; n++)
		CHECK(!op_stream_iterator_read((struct bytes){ b.p, n }, &back));
	buf_fini(&b);
}

TEST(an_iterator_with_any_digit_changed_is_refused)
{
	struct op_stream_iterator i = { .arn = BYTES_LIT(ARN), .after = 5, .group = 6, .at = { 7, 8 }, .issued_ms = 1798041600123 }, back;
	struct buf b = { 0 };

	op_stream_iterator_put(&b, &i);
	for (size_t at = 0; at < b.n; at++) {
		uint8_t was = b.p[at];

		for (const char *digit = "0123456789abcdef"; *digit != '\0'; digit++) {
			b.p[at] = (uint8_t)*digit;
			CHECK_INT(op_stream_iterator_read(buf_view(&b), &back), b.p[at] == was);
		}
		b.p[at] = was;
	}
	buf_fini(&b);
}

CHECK_MAIN(X(an_iterator_with_any_digit_changed_is_refused)
           X(a_new_stream_has_a_shard_for_each_partition) X(a_split_closes_the_parent_and_begins_two)
           X(a_stream_sees_later_splits_although_its_label_is_ahead_of_them)
	X(splits_before_and_after_a_stream_do_not_concern_it) X(a_closed_shard_goes_after_a_day_and_before_its_children)
           X(random_splits_leave_no_gap) X(sequence_numbers_sort_as_text_and_as_numbers) X(other_numbers_are_refused)
           X(the_position_before_a_change) X(ids_of_shards_have_milliseconds_unless_the_stream_is_older_than_that)
           X(other_ids_are_refused) X(arns_name_table_and_stream)
           X(iterators_come_back_as_they_were))
