/* store_runs: what crashes and errors leave.  They happen in a child, which the parent waits for. */
#include "cmd/ddb-node/disk/lsm/lsm.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/ddb-node/disk/run/manifest.h"
#include "base/prng.h"
#include "base/fault.h"
#include "seed.h"
#include "store_bench.h"

struct shared {
	volatile uint64_t applied, checkpointed;
};

static void overwrite(struct bench *b, uint64_t slot)
{
	struct store_batch *t = batch(G, slot);
	char key[32], value[32];

	/* Ten keys of each slot, some of which delete those of an earlier one. */
	snprintf(value, sizeof value, "%d", (int)slot);
	for (int i = 0; i < 10; i++) {
		snprintf(key, sizeof key, "k%03d", (int)(slot * 7 % 50) * 10 + i);
		put_row(t, key, slot % 3 == 0 && i % 2 == 0 ? NULL : value);
	}
	apply(b, t);
}

static void crash_child(struct bench *b, struct shared *m)
{
	uint64_t slot = meta_of(b, G).applied;

	for (;;) {
		for (int i = 0; i < 5; i++)
			overwrite(b, ++slot);
		if (slot % 35 == 0)
			b->store.ops->checkpoint(b->store.ctx, G);
		WAIT(b, b->slot == slot);
		m->applied = b->slot;
		m->checkpointed = b->checkpointed_slot;
	}
}

/* Counts what is there by looking. */
static void check_counts(struct bench *b)
{
	struct store_meta m = meta_of(b, G), pinned;
	struct store_cursor *c = b->store.ops->snapshot(b->store.ctx, G, &pinned);
	uint64_t rows = 0, bytes = 0, newest = 0;
	struct bytes key, row;

	while (c != NULL && b->store.ops->next(c, &key, &row)) {
		struct cur cur = cur_of(row);
		struct item_head h;

		CHECK(item_head_get(&cur, &h));
		newest = h.slot > newest ? h.slot : newest;
		rows++;
		bytes += store_row_worth(key, row).bytes;
	}
	b->store.ops->close(c);
	CHECK_INT(m.rows, rows);
	CHECK_INT(m.bytes, bytes);
	CHECK_INT(m.applied, pinned.applied);
	CHECK_INT(newest, m.applied);            /* every slot leaves at least one row */
	CHECK_INT(m.hash.b[0], m.applied & 255);
}

TEST(killed_while_applying)
{
	struct shared *m = mmap(NULL, sizeof *m, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	struct bench b;
	uint64_t before = 0;

	start(&b);
	for (int round = 0; round < 8; round++) {
		pid_t pid;
		int status;

		lsm_close(b.s);
		b.s = NULL;
		pid = fork();
		if (pid == 0) {
			if (!reopen_with(&b, &(struct lsm_options){ .flush_bytes = 3000, .wake_us = 1000 }))
				_exit(1);
			crash_child(&b, m);
		}
		while (m->applied < before + 60 + (uint64_t)round * 13)
			usleep(500);
		kill(pid, SIGKILL);
		CHECK_INT(waitpid(pid, &status, 0), pid);
		CHECK(WIFSIGNALED(status));
		CHECK(reopen(&b));
		CHECK(meta_of(&b, G).applied >= m->checkpointed);
		before = m->applied;
		check_counts(&b);
		CHECK_INT(files(&b, "-new"), 0);
	}
	munmap(m, sizeof *m);
	stop(&b);
}

/* Runs body in a child with a fault armed; returns its exit code, or minus the signal.  The store is closed before and after. */
static int in_child(struct bench *b, const char *fault, void (*body)(struct bench *b))
{
	int status;
	pid_t pid;

	lsm_close(b->s);
	b->s = NULL;
	fflush(stdout);
	pid = fork();
	if (pid == 0) {
		if (fault_arm(fault) != 0 || !reopen(b))
			_exit(1);
		body(b);
		_exit(0);
	}
	waitpid(pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static int with_fault(struct bench *b, const char *fault, void (*body)(struct bench *b))
{
	int code = in_child(b, fault, body);

	CHECK(reopen(b));
	return code;
}

static void body_checkpoint(struct bench *b)
{
	apply_one(b, G, 2, "b", "new");
	WAIT(b, b->applied == 1);
	b->store.ops->checkpoint(b->store.ctx, G);
	WAIT(b, b->checkpointed == 1);
}

static void body_install(struct bench *b)
{
	install(b, "z", "new", 40);
	WAIT(b, b->installed == 1);
}

static void body_get(struct bench *b)
{
	get(b, G, "a");
	await_salvage(b);
}

static void body_drop(struct bench *b)
{
	b->store.ops->drop(b->store.ctx, G);
	apply_one(b, H, meta_of(b, H).applied + 1, "x", "y");
	WAIT(b, b->applied == 1);
	b->store.ops->checkpoint(b->store.ctx, H);
	WAIT(b, b->checkpointed == 1);           /* the thread does one after the other */
}

TEST(errors_end_the_process)
{
	struct bench b;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	CHECK_INT(with_fault(&b, "store.commit:ENOSPC:1", body_checkpoint), 9);
	CHECK_STR(walk(&b, "", false), "a=old");
	CHECK_INT(with_fault(&b, "store.publish:EIO:1", body_checkpoint), 9);
	CHECK_INT(with_fault(&b, "store.publish:EIO:1", body_install), 9);
	CHECK_STR(walk(&b, "", false), "a=old");
	CHECK_INT(with_fault(&b, "store.open:EMFILE:1+", body_get), 9);
	CHECK_INT(with_fault(&b, "store.read:EIO:1+", body_get), 9);
	CHECK_INT(with_fault(&b, "", body_checkpoint), 0);
	CHECK_STR(walk(&b, "", false), "a=old b=new");
	stop(&b);
}

static void body_full_disk(struct bench *b)
{
	struct rlimit most = { 20 << 10, 20 << 10 };

	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &most);
	for (uint64_t slot = 2; slot < 600; slot++) {
		overwrite(b, slot);
		WAIT(b, b->slot == slot);
	}
	b->store.ops->checkpoint(b->store.ctx, G);
	WAIT(b, b->checkpointed > 0);
}

TEST(a_full_disk_ends_the_process_and_harms_nothing)
{
	struct bench b;

	start(&b);
	overwrite(&b, 1);
	WAIT(&b, b.applied == 1);
	CHECK_INT(with_fault(&b, "", body_full_disk), 9);
	CHECK_INT(meta_of(&b, G).applied, 1);
	check_counts(&b);
	stop(&b);
}

/* A page that the file does not have raises SIGBUS, as one does that the disk cannot read. */
static void body_short_file(struct bench *b)
{
	char path[512];

	file_name(b, ".run", path, sizeof path);
	get(b, G, "a");
	if (truncate(path, 0) != 0 || *get(b, G, "a") != '?')
		_exit(1);
	WAIT(b, b->holed == 1);
}

TEST(a_page_that_cannot_be_read_is_damage)
{
	struct bench b;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	CHECK_INT(with_fault(&b, "", body_short_file), 0);
	stop(&b);
}

TEST(killed_while_installing_or_dropping)
{
	struct bench b;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	CHECK_INT(with_fault(&b, "store.publish:kill:1", body_install), -SIGKILL);
	CHECK_INT(files(&b, "-new"), 0);
	CHECK_STR(walk(&b, "", false), "a=old");
	/* The run has its name, and the manifest does not know of it. */
	CHECK_INT(with_fault(&b, "store.commit:kill:1", body_install), -SIGKILL);
	CHECK_INT(files(&b, ".run"), 1);
	CHECK_STR(walk(&b, "", false), "a=old");
	/* The node's log says that the group is dropped, so it does that again. */
	CHECK_INT(with_fault(&b, "store.commit:kill:1", body_drop), -SIGKILL);
	CHECK_STR(walk(&b, "", false), "a=old");
	CHECK_INT(with_fault(&b, "", body_drop), 0);
	CHECK_STR(walk(&b, "", false), "");
	stop(&b);
}

/* --- changed bits ------------------------------------------------------------------------------------------------- */

static void fill(struct bench *b)
{
	for (uint64_t slot = 1; slot <= 60; slot++)
		overwrite(b, slot);
	WAIT(b, b->slot == 60);
}

static void fill_elsewhere(struct bench *b)
{
	struct store_batch *t = batch(H, 60);

	put_row(t, "a", "other");
	put_locked(t, "l", "locked", true);
	apply(b, t);
	WAIT(b, b->applied == 61);
}

static void add_lock(void *arg, struct bytes key, struct bytes row)
{
	(void)key, (void)row;
	++*(unsigned *)arg;
}

static bool is_damaged;

static void note_damaged(void *arg, uint64_t group, const struct store_meta *meta)
{
	(void)arg, (void)group;
	is_damaged |= meta->damaged;
}

static bool meets_damage(struct bench *b)
{
	struct store_cursor *c = b->store.ops->seek(b->store.ctx, G, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;
	bool met;

	while (b->store.ops->next(c, &key, &row))
		;
	met = b->store.ops->damaged(c);
	b->store.ops->close(c);
	return met || *get(b, H, "a") == '?' || !b->store.ops->locks(b->store.ctx, H, add_lock, &(unsigned){ 0 });
}

/* Everything is as it was, or the store says itself that it is not.  Exit codes: 9 damage was met, 2 wrong data were given out. */
static void body_look_at_all(struct bench *b)
{
	unsigned locks = 0;

	check_failures = 0;
	is_damaged = false;
	if (meets_damage(b))
		_exit(9);
	b->store.ops->scan_all(b->store.ctx, note_damaged, NULL);
	if (is_damaged || meta_of(b, H).applied == 0 || meta_of(b, G).applied == 0)
		_exit(3);                                /* without a group, the node compares the store with its log */
	check_counts(b);
	CHECK_STR(get(b, H, "a"), "other");
	b->store.ops->locks(b->store.ctx, H, add_lock, &locks);
	CHECK_INT(locks, 1);
	_exit(check_failures > 0 ? 2 : 0);
}

/* Not in the numbers that tell the format: another one is refused. */
static void flip(const char *path, uint64_t *dice)
{
	FILE *f = fopen(path, "r+");
	long size, at;
	int c;

	fseek(f, 0, SEEK_END);
	size = ftell(f);
	do
		at = (long)(prng_roll(dice) % (uint64_t)size);
	while (at >= 60 && at < 72);
	fseek(f, at, SEEK_SET);
	c = fgetc(f);
	fseek(f, at, SEEK_SET);
	fputc(c ^ (1 << prng_roll(dice) % 8), f);
	fclose(f);
}

static int copy_dir(const char *from, const char *to)
{
	char text[256];

	snprintf(text, sizeof text, "rm -rf %s && cp -r %s %s", to, from, to);
	return system(text);
}

TEST(changed_bits_are_never_served)
{
	const char *flips = getenv("FLIPS");
	unsigned n = CHECK_ROUNDS(flips != NULL ? (unsigned)atoi(flips) : 50), met = 0, wrong = 0;
	uint64_t seed = seed_get(), dice = seed;
	char path[512], copy[80];
	struct bench b;

	start(&b);
	fill(&b);
	fill_elsewhere(&b);
	CHECK(reopen(&b));
	lsm_close(b.s);
	b.s = NULL;
	snprintf(copy, sizeof copy, "%s-copy", b.dir);
	CHECK_INT(copy_dir(b.dir, copy), 0);
	for (unsigned i = 0; i < n && wrong == 0; i++) {
		int code;

		file_name(&b, i % 4 == 0 ? MANIFEST_FILE : ".run", path, sizeof path);
		flip(path, &dice);
		code = in_child(&b, "", body_look_at_all);
		met += code != 0;
		wrong += code != 0 && code != 3 && code != 9;
		CHECK_INT(copy_dir(copy, b.dir), 0);
	}
	CHECK_INT(wrong, 0);
	CHECK(met > 0);
	if (wrong > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	CHECK_INT(copy_dir("/dev/null", copy), 0);
	unlink(copy);
	stop(&b);
}

TEST(an_unwritable_directory_is_said)
{
	struct lsm_options o = { .dir = "/proc/nowhere/store", .notify = notify, .failed = end };

	CHECK(lsm_open(&o) == NULL);
	o.dir = "/dev/null";
	CHECK(lsm_open(&o) == NULL);
}

CHECK_MAIN(
	X(killed_while_applying) X(errors_end_the_process) X(a_full_disk_ends_the_process_and_harms_nothing)
	X(a_page_that_cannot_be_read_is_damage) X(killed_while_installing_or_dropping) X(changed_bits_are_never_served)
	X(an_unwritable_directory_is_said))
