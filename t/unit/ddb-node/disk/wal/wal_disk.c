#include "wal_disk_bench.h"

TEST(written_comes_back_and_segments_are_recycled)
{
	static const uint8_t body[1024] = "hello";
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;
	uint64_t last = 0;

	fresh();
	w = begin(&d, &v);
	CHECK(w != NULL && v == WAL_CLEAN);
	for (uint64_t i = 1; i <= 20000; i++) {
		last = wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, i, (struct bytes){ body, sizeof body });
		if (i % 200 == 0)
			CHECK(settle(d, w));
		if (i % 4000 == 0)
			wal_trim(w, last);
	}
	CHECK(settle(d, w));
	CHECK(wal_durable(w) > last);
	CHECK(wal_disk_healthy(d, clock_us() + 1000000, 1000));
	CHECK(wal_disk_metrics(d)->syncs.v >= 100);
	CHECK(metrics_hist_n(&wal_disk_metrics(d)->sync_us) == wal_disk_metrics(d)->syncs.v);
	end(d, w);
	CHECK(count(".seg") <= 4);
	CHECK(count(".spare") >= 1 && count(".spare") <= WAL_DISK_SPARES);
	w = begin(&d, &v);
	CHECK(w != NULL && v == WAL_CLEAN);
	CHECK(seen_last == 20000 && seen > 0 && seen < 9000);
	CHECK(wal_durable(w) > last);
	end(d, w);
}

static uint64_t segment_bytes(uint64_t seq)
{
	char name[WAL_DISK_NAME_BYTES], path[160];
	struct stat st;

	wal_disk_segment_name(name, seq);
	snprintf(path, sizeof path, "%s/%s", dir, name);
	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

TEST(restarts_leave_no_unused_space_behind)
{
	const uint64_t starts = 6;
	struct wal_disk *d;
	enum wal_verdict v;

	fresh();
	for (uint64_t i = 0; i < starts; i++) {
		struct wal *w = begin(&d, &v);

		CHECK(v == WAL_CLEAN && seen == i);
		wal_append(w, WAL_SEGMENT_NODE, 1, 1, i, BYTES_LIT("start"));
		CHECK(settle(d, w));
		end(d, w);
	}
	for (uint64_t seq = 1; seq <= starts - 2; seq++)
		CHECK(segment_bytes(seq) == WAL_SEGMENT_HEADER_BYTES + WAL_SEGMENT_BLOCK);
	CHECK(segment_bytes(starts - 1) >= options.first_bytes);
}

TEST(a_start_without_a_prepared_file_frees_the_rest_of_the_last_segment)
{
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;
	char next[160];

	fresh();
	snprintf(next, sizeof next, "%s/000000000002.seg", dir);
	w = begin(&d, &v);
	wal_append(w, WAL_SEGMENT_NODE, 1, 1, 0, BYTES_LIT("start"));
	CHECK(settle(d, w));
	end(d, w);
	options.disk_low = true;
	for (int i = 0; i < 3; i++) { /* none of these starts writes a header */
		if (i == 0)
			fclose(fopen(next, "a"));
		else
			unlink(next);
		w = begin(&d, &v);
		CHECK(v == WAL_CLEAN && seen == 1 && !wal_was_torn(w) && wal_damaged_files(w) == 0);
		end(d, w);
		CHECK_INT(segment_bytes(1), i == 0 ? options.first_bytes : WAL_SEGMENT_HEADER_BYTES + WAL_SEGMENT_BLOCK);
	}
	options.disk_low = false;
}

TEST(a_fresh_log_is_ready_at_once)
{
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;
	uint64_t start = clock_us();

	fresh();
	w = begin(&d, &v);
	wal_append(w, WAL_SEGMENT_NODE, 0, 0, 0, BYTES_LIT("x"));
	CHECK(settle(d, w));
	printf("# first record durable after %llu us\n", (unsigned long long)(clock_us() - start));
	/* As `figure` in t/bash/helpers.bash judges times: exactly with SOAK=1, for the machine may be slow. */
	CHECK(clock_us() - start < (getenv("SOAK") != NULL ? 1000000 : 50000000));
	end(d, w);
}

/* The n-th fault of each kind ends it: failed is called, nothing is reported as written. */
static bool fault_ends(const char *name, int nth)
{
	static const uint8_t body[4096];
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;
	uint64_t durable = 0;
	char spec[64];
	bool good = true;

	fresh();
	snprintf(spec, sizeof spec, "%s:EIO:%d", name, nth);
	fault_arm(spec);
	w = begin(&d, &v);
	if (w == NULL) {
		good = false;
		goto done;
	}
	for (uint64_t i = 1; i < 10000 && good; i++) {
		wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, i, (struct bytes){ body, sizeof body });
		if (i % 50 == 0)
			good = settle(d, w);
		if (i % 1000 == 0)
			wal_trim(w, wal_durable(w));
	}
	durable = wal_durable(w);
	wal_flush(w);
	wal_disk_poll(d, w);
	CHECK_INT(wal_durable(w), durable);
	end(d, w);
done:
	fault_arm(NULL);
	w = begin(&d, &v);
	CHECK(w != NULL && v == WAL_CLEAN);
	CHECK(w == NULL || wal_durable(w) >= durable);
	end(d, w);
	return !good;
}

/* Every one of the first operations of a kind, then some later ones. */
TEST(every_disk_error_is_final)
{
	static const struct { const char *name; int first, some; } faults[] = {
		{ "wal.write", 12, 60 }, { "wal.sync", 12, 60 }, { "wal.rename", 3, 5 }, { "wal.dirsync", 4, 6 }, { "wal.create", 2, 2 },
		{ "wal.allocate", 2, 2 },
	};

	for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
		for (int n = 1; n <= faults[i].first; n++)
			CHECK(fault_ends(faults[i].name, n));
		for (int n = faults[i].first; n <= faults[i].some; n += 16)
			CHECK(fault_ends(faults[i].name, n));
	}
}

/* The second segment finds no room at first. */
TEST(a_full_disk_is_waited_for)
{
	static const uint8_t body[4096];
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;

	fresh();
	fault_arm("wal.allocate:ENOSPC:2");
	w = begin(&d, &v);
	CHECK(w != NULL && v == WAL_CLEAN);
	for (uint64_t i = 1; i <= 2000; i++) {
		wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, i, (struct bytes){ body, sizeof body });
		if (i % 50 == 0)
			CHECK(settle(d, w));
	}
	end(d, w);
	fault_arm(NULL);
	w = begin(&d, &v);
	CHECK(w != NULL && v == WAL_CLEAN);
	CHECK_INT(seen_last, 2000);
	end(d, w);
}

TEST(a_slow_disk_is_not_healthy)
{
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;
	uint64_t start;

	fresh();
	/* So long that it still lasts if this thread gets no processor for a while. */
	fault_arm("wal.sync:delay=1s");
	w = begin(&d, &v);
	wal_append(w, WAL_SEGMENT_NODE, 0, 0, 0, BYTES_LIT("x"));
	start = clock_us();
	wal_flush(w);
	CHECK(!wal_disk_healthy(d, clock_us() + 60000000, 30000));
	CHECK(wal_disk_healthy(d, start, 40000));
	CHECK(settle(d, w));
	CHECK(wal_disk_healthy(d, clock_us() + 60000000, 30000));
	end(d, w);
	fault_arm(NULL);
}

static void append(struct wal *w, int records)
{
	for (int i = 0; i < records; i++)
		wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, 1, BYTES_LIT("x"));
}

static void await_asleep(struct wal_disk *d)
{
	for (bool asleep = false; !asleep; sched_yield()) {
		pthread_mutex_lock(&d->lock);
		asleep = d->asleep && d->prepare_seq == 0;
		pthread_mutex_unlock(&d->lock);
	}
}

/* A log that has a first batch, an idle thread, and the history of a fast disk, whatever this disk is like. */
static struct wal *begin_quick(struct wal_disk **d)
{
	enum wal_verdict v;
	struct wal *w;

	fresh();
	w = begin(d, &v);
	append(w, 1);
	CHECK(settle(*d, w));
	await_asleep(*d);
	(*d)->pace = (struct wal_pace){ 0 };
	wal_pace_note(&(*d)->pace, 1, 100, clock_us());
	return w;
}

static bool next_is_left(struct wal_disk *d, struct wal *w)
{
	await_asleep(d);
	append(w, 1);
	wal_flush(w);
	return wal_disk_is_left(d);
}

TEST(a_lone_writer_gets_no_pause_and_many_writers_get_one)
{
	struct wal_disk *d;
	struct wal *w = begin_quick(&d);
	uint64_t start;

	for (int i = 0; i < 20; i++) {
		append(w, 1);
		wal_flush(w);
		CHECK_INT(wal_in_flight(w), 1);
		CHECK(settle(d, w));
	}
	append(w, 100);
	CHECK(settle(d, w));
	await_asleep(d);
	fault_arm("wal.sync:delay=5ms:1");
	start = clock_us();
	for (int i = 0; i < 2; i++) {
		append(w, 100);
		CHECK(settle(d, w));
	}
	CHECK(clock_us() - start >= 5000 + WAL_DISK_REST_US_MAX);
	end(d, w);
	fault_arm(NULL);
}

TEST(the_loop_writes_a_batch_only_if_it_has_offered_to)
{
	struct wal_disk *d;
	struct wal *w = begin_quick(&d);
	uint64_t syncs = wal_disk_metrics(d)->syncs.v;
	enum wal_verdict v;

	wal_disk_offer(d, WAL_DISK_UNSHARED_BATCH);
	CHECK(next_is_left(d, w) && !wal_idle(w));
	wal_disk_write(d, w);
	CHECK(wal_idle(w) && wal_disk_metrics(d)->syncs.v == syncs + 1);
	wal_disk_offer(d, WAL_DISK_NO_BATCH);
	CHECK(!next_is_left(d, w) && settle(d, w));
	end(d, w);
	w = begin(&d, &v);
	CHECK(v == WAL_CLEAN && seen == 3);
	end(d, w);
}

TEST(a_shared_batch_needs_a_wider_offer)
{
	struct wal_disk *d;
	struct wal *w = begin_quick(&d);

	wal_pace_note(&d->pace, 1000, 100, clock_us());
	wal_disk_offer(d, WAL_DISK_ANY_BATCH);
	CHECK(next_is_left(d, w) && settle(d, w));
	wal_disk_offer(d, WAL_DISK_UNSHARED_BATCH);
	CHECK(!next_is_left(d, w) && settle(d, w));
	end(d, w);
}

TEST(a_disk_that_stalls_holds_up_the_loop_once)
{
	struct wal_disk *d;
	struct wal *w = begin_quick(&d);

	wal_disk_offer(d, WAL_DISK_UNSHARED_BATCH);
	fault_arm("wal.sync:delay=500ms:1");
	CHECK(next_is_left(d, w));
	CHECK(wal_disk_write(d, w) >= 500000);
	for (int i = 0; i < 3; i++)
		CHECK(!next_is_left(d, w) && settle(d, w));
	end(d, w);
	fault_arm(NULL);
}

TEST(an_error_on_the_loop_is_final)
{
	static const char *const faults[] = { "wal.write:EIO:1", "wal.sync:EIO:1" };

	for (size_t i = 0; i < ARRAY_LEN(faults); i++) {
		struct wal_disk *d;
		struct wal *w = begin_quick(&d);
		uint64_t durable = wal_durable(w);

		wal_disk_offer(d, WAL_DISK_UNSHARED_BATCH);
		fault_arm(faults[i]);
		CHECK(next_is_left(d, w));
		wal_disk_write(d, w);
		while (event() != 'f')
			;
		CHECK(!next_is_left(d, w));
		CHECK_INT(wal_durable(w), durable);
		end(d, w);
		fault_arm(NULL);
	}
}

static uint64_t key_number(uint8_t i)
{
	return keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ i });
}

static int files_of_kind_with(const char *suffix, const void *p, size_t n)
{
	DIR *d = opendir(dir);
	struct dirent *e;
	int files = 0;

	while ((e = readdir(d)) != NULL) {
		char *path = mem_fmt("%s/%s", dir, e->d_name);
		struct buf all = { 0 };

		files += file_has_ending(e->d_name, suffix) && file_read(path, &all) == 0 && all.n > 0 && memmem(all.p, all.n, p, n) != NULL;
		buf_fini(&all);
		free(path);
	}
	closedir(d);
	return files;
}

static int files_with(const void *p, size_t n)
{
	return files_of_kind_with("", p, n);
}

static bool is_tallied(struct wal_disk *d, const struct wal *w, uint64_t key)
{
	struct key_tally t = { 0 };
	bool is;

	wal_disk_tally_keys(d, w, &t);
	is = key_tally_bytes(&t, key) > 0;
	key_tally_fini(&t);
	return is;
}

#define MARKED "a marked body"
#define TRACE_BYTES 12

/* Leaves spares, and a next segment that is a recycled file.  trace: bytes that each of these files has. */
static struct wal *begin_with_old_files(struct wal_disk **d, uint8_t trace[TRACE_BYTES])
{
	static const uint8_t body[16384] = MARKED;
	enum wal_verdict v;
	struct wal *w;

	fresh();
	w = begin(d, &v);
	for (uint64_t i = 1; i <= 320; i++) {
		wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, i, (struct bytes){ body, sizeof body });
		if (i % 20 == 0)
			CHECK(settle(*d, w));
		if (i == 260)
			wal_trim(w, wal_durable(w));
	}
	await_asleep(*d);
	CHECK((*d)->shown.reused.seq != 0 && (*d)->shown.nspares > 0);
	memset(trace, 0, TRACE_BYTES);
	if (options.key == KEYRING_NONE)
		memcpy(trace, MARKED, TRACE_BYTES);
	else
		store_u64(trace, options.key);
	return w;
}

/* old: the key of the log so far.  live: it changes while the log is open, and not at a start. */
static void change_key(uint64_t old, uint64_t new, bool live)
{
	size_t trace_n = old == KEYRING_NONE ? TRACE_BYTES : sizeof old;
	uint8_t trace[TRACE_BYTES];
	struct buf got = { 0 };
	struct wal_disk *d;
	enum wal_verdict v;
	uint64_t at, upto;
	struct wal *w;

	options.key = old;
	fault_arm("wal.dirsync:delay=20ms");
	w = begin_with_old_files(&d, trace);
	CHECK(files_of_kind_with(".seg", trace, trace_n) == count(".seg") && files_of_kind_with(".spare", trace, trace_n) == count(".spare"));
	options.key = new;
	if (live) {
		wal_set_key(w, new);
	} else {
		end(d, w);
		w = begin(&d, &v);
	}
	at = wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, 1, BYTES_LIT(MARKED));
	CHECK(settle(d, w) && is_tallied(d, w, old) && wal_has_unfit_segments(w, &upto));
	CHECK(wal_read(w, at, 1, 1, &got) && bytes_is(buf_view(&got), MARKED));
	wal_trim(w, upto);
	while (is_tallied(d, w, old))
		sched_yield();
	CHECK_INT(files_with(trace, trace_n), 0);
	await_asleep(d);
	CHECK(is_tallied(d, w, new) && !is_tallied(d, w, KEYRING_NONE) && files_with(MARKED, strlen(MARKED)) == 0);
	end(d, w);
	w = begin(&d, &v);
	CHECK(v == WAL_CLEAN && seen == 1 && !is_tallied(d, w, KEYRING_NONE));
	end(d, w);
	fault_arm(NULL);
	buf_fini(&got);
}

TEST(a_key_is_tallied_until_no_file_has_its_bytes)
{
	const struct wal_options before = options;

	options.segment_bytes = options.first_bytes;
	for (int live = 0; live <= 1; live++) {
		change_key(KEYRING_NONE, key_number(1), live);
		change_key(key_number(1), key_number(2), live);
	}
	options = before;
}

/* It must run after the others but the next: the process never syncs again. */
TEST(a_log_that_is_never_synced_removes_the_files_of_other_keys)
{
	const struct wal_options before = options;
	uint8_t trace[TRACE_BYTES];
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;

	options.segment_bytes = options.first_bytes;
	w = begin_with_old_files(&d, trace);
	end(d, w);
	file_stop_syncing();
	w = begin(&d, &v);
	wal_set_key(w, key_number(1));
	wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, 1, BYTES_LIT(MARKED));
	CHECK(settle(d, w));
	wal_trim(w, wal_durable(w));
	while (is_tallied(d, w, KEYRING_NONE))
		sched_yield();
	CHECK_INT(files_with(trace, sizeof trace), 0);
	end(d, w);
	options = before;
}

/* It must run last, for the same reason. */
TEST(a_log_that_is_never_synced_takes_only_the_space_of_its_batches)
{
	struct wal_disk *d;
	enum wal_verdict v;
	char path[128];
	struct stat st;
	struct wal *w;

	file_stop_syncing();
	fault_arm("wal.sync:EIO,wal.dirsync:EIO,wal.allocate:EIO");
	w = begin_quick(&d);
	CHECK(next_is_left(d, w) && settle(d, w));
	snprintf(path, sizeof path, "%s/000000000001.seg", dir);
	CHECK(stat(path, &st) == 0 && st.st_size == WAL_SEGMENT_HEADER_BYTES + 2 * WAL_SEGMENT_BLOCK);
	for (int i = 0; i < 300; i++) {
		append(w, 1);
		CHECK(settle(d, w));
	}
	CHECK_INT(count(".seg"), 2);
	end(d, w);
	w = begin(&d, &v);
	CHECK(v == WAL_CLEAN && seen == 302);
	append(w, 1);
	CHECK(settle(d, w));
	wal_trim(w, wal_durable(w));
	end(d, w);
	CHECK(count(".seg") == 1 && count(".spare") == 0);
	fault_arm(NULL);
}

TEST(an_unusable_directory_is_refused)
{
	char keep[sizeof dir];

	memcpy(keep, dir, sizeof dir);
	snprintf(dir, sizeof dir, "/proc/none/wal");
	CHECK(wal_disk_open(dir, notify, failed, NULL) == NULL);
	memcpy(dir, keep, sizeof dir);
}

/* Not a test: what this disk gives.  wal_disk speed [records a batch] */
static void speed(int per_batch)
{
	static const uint8_t body[1024] = "hello";
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal_io io;
	struct wal *w;
	uint64_t start, n = 0, last = 0;
	struct wal_options o = options;

	fresh();
	o.segment_bytes = 16 << 20;
	d = wal_disk_open(dir, notify, failed, NULL);
	io = wal_disk_io(d);
	w = wal_open(&io, &o, visit, NULL, &v);
	start = clock_us();
	while (clock_us() - start < 5000000) {
		for (int i = 0; i < per_batch; i++, n++)
			last = wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, n, (struct bytes){ body, sizeof body });
		settle(d, w);
		if (n % (per_batch * 200) == 0)
			wal_trim(w, last > (20 << 20) ? last - (20 << 20) : 0);
	}
	printf("# batches of %d: %.0f appends/s, %.0f syncs/s, p50 %llu us, p99 %llu us, p99.9 %llu us, zeroed %llu MB of %llu\n",
	       per_batch, (double)n * 1e6 / (double)(clock_us() - start),
	       (double)wal_disk_metrics(d)->syncs.v * 1e6 / (double)(clock_us() - start),
	       (unsigned long long)metrics_hist_at(&wal_disk_metrics(d)->sync_us, 0.5),
	       (unsigned long long)metrics_hist_at(&wal_disk_metrics(d)->sync_us, 0.99),
	       (unsigned long long)metrics_hist_at(&wal_disk_metrics(d)->sync_us, 0.999),
	       (unsigned long long)wal_disk_metrics(d)->zeroed.v >> 20,
	       (unsigned long long)wal_disk_metrics(d)->bytes.v >> 20);
	end(d, w);
}

int main(int argc, char **argv)
{
	make_home();
	if (argc > 1 && strcmp(argv[1], "speed") == 0)
		speed(argc > 2 ? atoi(argv[2]) : 64);
	else {
		X(written_comes_back_and_segments_are_recycled)
		X(restarts_leave_no_unused_space_behind)
		X(a_start_without_a_prepared_file_frees_the_rest_of_the_last_segment)
		X(a_fresh_log_is_ready_at_once)
		X(every_disk_error_is_final)
		X(a_full_disk_is_waited_for)
		X(a_slow_disk_is_not_healthy)
		X(a_lone_writer_gets_no_pause_and_many_writers_get_one)
		X(the_loop_writes_a_batch_only_if_it_has_offered_to)
		X(a_shared_batch_needs_a_wider_offer)
		X(a_disk_that_stalls_holds_up_the_loop_once)
		X(an_error_on_the_loop_is_final)
		X(an_unusable_directory_is_refused)
		X(a_key_is_tallied_until_no_file_has_its_bytes)
		X(a_log_that_is_never_synced_removes_the_files_of_other_keys)
		X(a_log_that_is_never_synced_takes_only_the_space_of_its_batches)
	}
	fresh();
	rmdir(home);
	return check_failures > 0;
}
