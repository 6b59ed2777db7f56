/*
 * chain, past: several processes archive the same partition, begin and end at any moment, and take snapshots while the others store segments.
 * Whatever they leave, each time that the archive has all entries of can be restored.
 */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/cmd.h"
#include "base/prng.h"

#define WRITERS 3u
#define SLOTS_MAX 40u
#define TIMES 5u
#define ARCHIVES 50u
#define FIRST_SEED 270u                          /* what these leave includes the rarest cases */

struct writer {
	struct chain c;
	bool runs;
	uint64_t snapshot, value;                /* the slot of the one that it is taking, 0: none; the item as it was read for that */
};

struct taken {
	uint64_t slot, time;
};

static uint64_t seed, dice;
static uint64_t chosen;                          /* the last slot of the partition's log */
static bool stored[SLOTS_MAX];                   /* is the entry in a segment? */
static struct taken taken[SLOTS_MAX];
static size_t ntaken;

static uint64_t below(uint64_t n)
{
	return prng_below(&dice, n);
}

/* A writer that has been overtaken goes on at the end of the chain, which may leave out some slots. */
static void note_segment(uint64_t first)
{
	struct rows r = rows_begin(&bench, BENCH_LOG, TABLE, bench_group, first);

	if (rows_next(&r) && rows_load_head(&r) == REPO_OK)
		for (uint64_t slot = first; slot <= attr_number(r.row.head, "Last"); slot++)
			stored[slot] = true;
	CHECK_INT(rows_end(&r), 0);
}

/* All that is chosen, as push_part.c does it. */
static void push(struct writer *w)
{
	while (w->c.next <= chosen) {
		uint64_t first = w->c.next, last = first + below(4);
		struct buf list = { 0 };

		add_entries(&list, first, last < chosen ? last : chosen);
		CHECK_INT(chain_append(&bench, &w->c, buf_view(&list)), 0);
		note_segment(first);
		buf_fini(&list);
	}
}

static bool is_taken(uint64_t slot)
{
	for (size_t i = 0; i < ntaken; i++)
		if (taken[i].slot == slot)
			return true;
	return false;
}

/* The item is read first, and others write it and store segments before the snapshot is complete. */
static void begin_snapshot(struct writer *w)
{
	if (w->c.next == 0)
		w->c.next = w->c.whole = chosen + 1;
	push(w);
	w->snapshot = w->c.next;
	w->value = chosen;
}

static void end_snapshot(struct writer *w)
{
	uint64_t time = chosen * 1000 + 1 + below(900);

	push(w);
	if (!is_taken(w->snapshot)) {            /* another process was faster */
		bench_previous = w->c.snapshot;
		bench_begins = w->c.snapshot == 0 || w->c.whole > w->c.snapshot;
		put_snapshot(w->snapshot, time, "a", w->value);
		taken[ntaken++] = (struct taken){ w->snapshot, time };
	}
	w->c.snapshot = w->snapshot;
	w->snapshot = 0;
}

static void act(struct writer *w)
{
	if (!w->runs) {
		*w = (struct writer){ .c = chain_of_bench(), .runs = true };
	} else if (below(8) == 0) {
		w->runs = false;
	} else if (w->snapshot > 0 && below(2) == 0) {
		end_snapshot(w);
	} else if (w->snapshot == 0 && (w->c.snapshot == 0 || w->c.whole > w->c.snapshot || below(10) == 0)) {
		begin_snapshot(w);
	} else if (w->c.next > 0) {
		push(w);
	}
}

/* Is there a snapshot, and the log from it on?  The next entry must be there, too: else nobody knows that it is later. */
static bool is_whole(uint64_t time)
{
	uint64_t last = time / 1000 < chosen ? time / 1000 + 1 : chosen;

	for (size_t i = 0; i < ntaken; i++) {
		uint64_t slot = taken[i].slot;

		while (slot <= last && stored[slot])
			slot++;
		if (taken[i].time <= time && slot > last)
			return true;
	}
	return false;
}

static void check_time(uint64_t time)
{
	char wanted[30];

	snprintf(wanted, sizeof wanted, "a=%" PRIu64 " ", time / 1000);
	if (!is_whole(time) || strcmp(items_at(time), wanted) == 0)
		return;
	printf("# seed %" PRIu64 ": as of %" PRIu64 " there is %s, not %s\n", seed, time, items_at(time), wanted);
	check_failures++;
}

/* All is older than the limit.  What the newest snapshot needs must stay. */
static void prune(void)
{
	struct buf out = { 0 };
	struct taken newest = { .slot = 0 };

	for (size_t i = 0; i < ntaken; i++)
		newest = taken[i].slot > newest.slot ? taken[i] : newest;
	CHECK_INT(bench_run(cmd_prune, "--keep-within=1d", "--quiet", &out), 0);
	for (unsigned i = 0; i < TIMES && newest.slot > 0; i++)
		check_time(newest.time + below((chosen + 1) * 1000 - newest.time));
	buf_fini(&out);
}

TEST(whatever_processes_leave_can_be_restored)
{
	for (seed = FIRST_SEED; seed < FIRST_SEED + ARCHIVES; seed++) {
		struct writer w[WRITERS] = { { .runs = false } };

		dice = prng_seed(seed);
		chosen = 1;
		ntaken = 0;
		memset(stored, 0, sizeof stored);
		bench_open();
		while (chosen < SLOTS_MAX / 2) {
			chosen += below(3);
			act(&w[below(WRITERS)]);
			check_time(1000 + below(chosen * 1000));
		}
		prune();
		bench_close();
	}
}

CHECK_MAIN(X(whatever_processes_leave_can_be_restored))
