/* owner: two copies of a cluster and one folder.  Covers owner.c, claim.c, heartbeat.c, guard.c and succession.c. */
#include "t/unit/ddb-archive/archive_bench.h"

#include "cmd/ddb-archive/format/predecessor.h"
#include "cmd/ddb-archive/timeline/claim_row.h"
#include "cmd/ddb-archive/timeline/dispute.h"
#include "cmd/ddb-archive/timeline/guard.h"
#include "cmd/ddb-archive/timeline/owner.h"
#include "cmd/ddb-archive/timeline/succession.h"
#include "golden.h"

#define OWN "0123456789abcdef0123456789abcdef"
#define OTHER "00000000000000000000000000000abc"

/* It is below format level 10, so it refuses where it would fork. */
struct copy {
	struct archive a; /* first, so that the catalogue below finds its row */
	struct claim_row row;
	struct owner process;
	bool dies; /* after its next write to the catalogue */
};

enum result claim_row_read(const struct archive *a, uint64_t patience_ms, struct claim_row *out)
{
	(void)patience_ms;
	*out = ((const struct copy *)a)->row;
	return RESULT_OK;
}

enum result claim_row_replace(const struct archive *a, struct claim_row *row)
{
	struct copy *c = (struct copy *)a;

	CHECK_INT(row->version++, c->row.version);
	c->row = *row;
	return c->dies ? RESULT_UNAVAILABLE : RESULT_OK;
}

void claim_row_read_copy(const struct archive *a, struct claim_row *out)
{
	claim_row_read(a, 0, out);
}

static struct copy original(void)
{
	struct copy c = { .process.interval_ms = 12000, .row.epoch = 1 };

	bench_open();
	c.a = predecessor_view(&bench, OWN);
	c.a.cluster.level = 9;
	CHECK(claim_get(BYTES_NONE, OWN, &c.row.claim));
	return c;
}

static enum repo_result beat(struct copy *c)
{
	enum repo_result r = owner_beat(&c->a, &c->process);

	heartbeat_delete_old(&c->a, &c->process.old);
	return r;
}

TEST(only_one_copy_goes_on_wherever_it_was_made_and_however_far_behind_the_other_is)
{
	for (unsigned how = 0; how < 8; how++)
		for (unsigned ahead = 1; ahead < 8; ahead += 3) {
			struct copy winner = original(), loser;
			struct dispute d;

			if (how & 1)
				CHECK_INT(beat(&winner), REPO_OK);
			if (how & 2) {
				winner.dies = true;
				CHECK_INT(beat(&winner), REPO_UNAVAILABLE);
				winner.dies = false;
			}
			loser = winner;
			if (how & 4) /* it starts from its disk */
				loser.process.series = 0;
			for (unsigned i = 0; i < ahead; i++)
				CHECK_INT(beat(&winner), REPO_OK);
			CHECK_INT(beat(&loser), REPO_REFUSED);
			CHECK_INT(owner_check(&loser.a), REPO_REFUSED);
			CHECK_INT(owner_check_stopped(&loser.a), REPO_REFUSED);
			CHECK_INT(beat(&winner), REPO_OK);
			CHECK(dispute_find(&winner.a, &winner.row.claim, &d) == 0 && strcmp(d.folder, OWN) == 0);
			bench_close();
		}
}

TEST(a_start_delays_erasure_and_hides_who_the_original_is)
{
	struct copy c = original(), clone;
	struct heartbeat newest;

	CHECK_INT(beat(&c), REPO_OK);
	CHECK_INT(c.row.claim.series[0].erase_ms, 0);
	clone = c;
	CHECK_INT(beat(&c), REPO_OK);
	CHECK_INT(heartbeat_newest(&c.a, &newest), REPO_OK);
	claim_fork(&clone.row.claim, OTHER, &newest.is, 2);
	CHECK(claim_is_original(&c.row.claim, &clone.row.claim.fork));
	c.row.epoch = 2;
	c.row.now_ms = 500;
	c.process.interval_ms = 100; /* a rival still has the old one */
	CHECK_INT(beat(&c), REPO_OK);
	CHECK_INT(c.row.claim.series[0].erase_ms, 25500);
	CHECK(!claim_is_original(&c.row.claim, &clone.row.claim.fork));
	bench_close();
}

TEST(a_predecessor_is_only_read_until_it_is_taken_over)
{
	struct copy c = original();
	struct archive successor = predecessor_view(&bench, OTHER);
	enum succession_state state;
	char in_home[] = "";

	CHECK_INT(beat(&c), REPO_OK);
	CHECK_INT(archive_put_marker(&c.a, OWN "/backup/1/done"), 0);
	successor.dir = in_home;
	guard_open(&successor);
	CHECK(succession_state(&successor, OWN, &state) == 0 && state == SUCCESSION_INHERITED);
	CHECK_INT(repo_delete(successor.repo, OWN "/backup/1/done"), REPO_REFUSED);
	CHECK_INT(succession_take_over(&successor, OWN, true), 0);
	CHECK(succession_state(&successor, OWN, &state) == 0 && state == SUCCESSION_TAKEN);
	CHECK_INT(repo_delete(successor.repo, OWN "/backup/1/done"), REPO_OK);
	CHECK_INT(beat(&c), REPO_REFUSED);
	guard_close(&successor);
	bench_close();
}

static void add_head(struct buf *text, const char *name)
{
	struct buf raw = { 0 };
	struct bytes head;

	CHECK_INT(repo_get(bench.repo, name, &raw), REPO_OK);
	CHECK(object_open(buf_view(&raw), &head, NULL));
	golden_line(text, name, head);
	buf_fini(&raw);
}

TEST(the_formats_stay)
{
	const struct claim claim = { OWN, OTHER, { OWN, 1, 2, 3 }, 4, { { { 5, 6, 7, 8 }, 9, 10, 11, 12, 13, 14 } }, 1 };
	struct copy c = original();
	struct buf raw = { 0 }, text = { 0 };
	struct claim read;

	claim_put(&raw, &claim);
	golden_line(&text, "claim", buf_view(&raw));
	CHECK(claim_get(buf_view(&raw), OWN, &read) && read.n == 1 && read.series[0].erase_ms == 14);
	CHECK_STR(read.timeline, OTHER);
	CHECK(claim_get(buf_view(&raw), OTHER, &read) && read.n == 0); /* after a rescue */
	CHECK_INT(heartbeat_put(&c.a, &(struct heartbeat){ .is = claim.series[0].last }), REPO_OK);
	CHECK_INT(heartbeat_put(&c.a, &(struct heartbeat){ { .serial = ARCHIVE_TAKE_OVER }, OTHER }), REPO_OK);
	add_head(&text, OWN "/owner/0000000000000006");
	add_head(&text, OWN "/owner/8000000000000000");
	CHECK(golden_same("t/golden/archive-timeline-v10.txt", &text));
	buf_fini(&raw);
	buf_fini(&text);
	bench_close();
}

CHECK_MAIN(X(only_one_copy_goes_on_wherever_it_was_made_and_however_far_behind_the_other_is)
           X(a_start_delays_erasure_and_hides_who_the_original_is)
           X(a_predecessor_is_only_read_until_it_is_taken_over) X(the_formats_stay))
