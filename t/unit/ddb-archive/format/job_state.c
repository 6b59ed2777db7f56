/* cmd/ddb-archive/format/job_state.c and records.c: the rows of a job, with a manifest and in format 1. */
#include "cmd/ddb-archive/format/job_state.h"

#include "base/exit.h"
#include "cmd/ddb-archive/format/backup.h"
#include "cmd/ddb-archive/format/object.h"
#include "t/unit/ddb-archive/folder/folder_bench.h"

#define ID "00000000001000-0000abcd"

static const unsigned levels[] = { 10, 11 };

/* A process on a host of its own, so that no lock keeps it from running the job. */
struct host {
	struct archive a;
	struct job_state r;
};

static void host_begin(struct host *h, unsigned level, const char *name, const char *kind)
{
	struct archive own;

	h->a = process_begin(level);
	own = h->a;
	own.home = mem_fmt("%s/%s", bench_dir, name);
	CHECK_INT(in_folder("mkdir -p %s/run", own.home), 0);
	CHECK_INT(job_state_open(&own, kind, ID, &h->r), 0);
	h->r.a = &h->a;
	free(own.home);
}

static void host_end(struct host *h)
{
	job_state_close(&h->r);
	process_end(&h->a);
}

static void create(unsigned level, const char *kind, const char *text)
{
	struct archive a = process_begin(level);
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "Text", text);
	item_build_close(&b);
	CHECK_INT(job_state_create(&a, kind, ID, &b), 0);
	item_build_fini(&b);
	process_end(&a);
}

static int step(struct host *h, const char *text)
{
	attr_put_str(&h->r.head, "Text", text);
	return job_state_step(&h->r);
}

static int finish(struct host *h, const char *text)
{
	attr_put_str(&h->r.head, "Text", text);
	return job_state_done(&h->r, 0);
}

static bool has_attribute(unsigned level, const char *kind, const char *name, const char *value)
{
	struct archive a = process_begin(level);
	struct item_build b;
	bool has;

	item_build_init(&b);
	has = job_state_get(&a, kind, ID, &b) == 0 && bytes_is(object_bytes(item_build_view(&b), name), value);
	item_build_fini(&b);
	process_end(&a);
	return has;
}

TEST(of_two_hosts_the_first_to_store_a_step_goes_on)
{
	for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
		struct host first, second;

		bench_open();
		create(levels[i], "import", "asked");
		host_begin(&first, levels[i], "first", "import");
		host_begin(&second, levels[i], "second", "import");
		CHECK_INT(step(&first, "one"), 0);
		CHECK_INT(step(&second, "other"), DDB_EXIT_BUSY);
		CHECK_INT(step(&first, "two"), 0);
		CHECK_INT(step(&second, "other"), DDB_EXIT_BUSY);
		CHECK_INT(finish(&first, "won"), 0);
		CHECK_INT(step(&second, "other"), DDB_EXIT_BUSY);
		CHECK_INT(finish(&second, "lost"), DDB_EXIT_BUSY);
		CHECK(has_attribute(levels[i], "import", "Text", "won"));
		CHECK(has_attribute(levels[i], "import", "Status", "COMPLETED"));
		host_end(&first);
		host_end(&second);
		bench_close();
	}
}

TEST(a_step_whose_outcome_was_unknown_can_be_repeated)
{
	for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
		struct host h;

		bench_open();
		create(levels[i], "import", "asked");
		host_begin(&h, levels[i], "host", "import");
		CHECK_INT(step(&h, "one"), 0);
		h.r.steps--;
		CHECK_INT(step(&h, "one"), 0);
		host_end(&h);
		bench_close();
	}
}

/* The keys after two steps, and after a second process has finished the job. */
static void check_rows(unsigned level, const char *kind, const char *running, const char *finished)
{
	char *prefix = mem_fmt("%s/" ID "/", kind);
	struct host h;

	bench_open();
	create(level, kind, "asked");
	host_begin(&h, level, "host", kind);
	CHECK_INT(step(&h, "one"), 0);
	CHECK_INT(step(&h, "two"), 0);
	host_end(&h);
	CHECK_STR(keys_of(level, prefix), running);
	host_begin(&h, level, "host", kind);
	CHECK_INT(h.r.steps, 2);
	CHECK_INT(finish(&h, "end"), 0);
	host_end(&h);
	CHECK_STR(keys_of(level, prefix), finished);
	bench_close();
	free(prefix);
}

#define FIRST " step/0000000000000000"
#define SECOND " step/0000000000000001"

TEST(a_manifest_keeps_only_the_steps_that_are_needed)
{
	check_rows(11, "bulk", "asked" SECOND, "asked done");
	check_rows(11, "export", "asked" FIRST SECOND, "asked done");
	check_rows(10, "bulk", "asked" FIRST SECOND, "asked done" FIRST SECOND);
}

TEST(a_failure_does_not_undo_a_backup_that_another_host_has_finished)
{
	for (size_t i = 0; i < 2 * ARRAY_LEN(levels); i++) {
		bool discard = i % 2 == 1, is_made = false;
		struct host fast, slow;

		bench_open();
		create(levels[i / 2], BACKUP_KIND, "asked");
		host_begin(&fast, levels[i / 2], "fast", BACKUP_KIND);
		host_begin(&slow, levels[i / 2], "slow", BACKUP_KIND);
		CHECK_INT(finish(&fast, "end"), 0);
		CHECK_INT(backup_fail(&slow.a, ID, "why", discard, &is_made), 0);
		CHECK(is_made);
		CHECK(strstr(keys_of(levels[i / 2], BACKUP_KIND "/"), RECORDS_DONE) != NULL);
		CHECK_STR(keys_of(levels[i / 2], "lost/"), "");
		host_end(&slow);
		host_end(&fast);
		bench_close();
	}
}

TEST(a_deleted_backup_gets_no_step_result_or_mark)
{
	for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
		struct archive agent;
		struct host h;

		bench_open();
		agent = process_begin(levels[i]);
		create(levels[i], BACKUP_KIND, "asked");
		host_begin(&h, levels[i], "host", BACKUP_KIND);
		CHECK_INT(step(&h, "one"), 0);
		CHECK_INT(backup_mark_lost(&h.a, h.a.id, ID, "why"), 0);
		CHECK_INT(backup_delete(&agent, ID), 0);
		CHECK_INT(step(&h, "two"), DDB_EXIT_NEGATIVE);
		CHECK_INT(finish(&h, "end"), DDB_EXIT_NEGATIVE);
		CHECK_INT(backup_mark_lost(&h.a, h.a.id, ID, "why"), 0);
		CHECK_STR(keys_of(levels[i], BACKUP_KIND "/"), "");
		CHECK_STR(keys_of(levels[i], "lost/"), "");
		host_end(&h);
		process_end(&agent);
		bench_close();
	}
}

TEST(no_malformed_head_enters_the_manifest)
{
	struct archive a;

	bench_open();
	a = process_begin(11);
	create(11, "import", "caf\xe9");
	CHECK(has_attribute(11, "import", "Text", "caf?"));
	CHECK_INT(rows_put_head(&a, BYTES_LIT("\xff"), "import/other/asked"), DDB_EXIT_IO);
	CHECK_INT(rows_put_head(&a, BYTES_NONE, "import/other/asked"), DDB_EXIT_IO);
	CHECK_STR(keys_of(11, "import/"), ID "/asked");
	process_end(&a);
	bench_close();
}

CHECK_MAIN(X(of_two_hosts_the_first_to_store_a_step_goes_on) X(a_step_whose_outcome_was_unknown_can_be_repeated)
           X(a_manifest_keeps_only_the_steps_that_are_needed) X(a_deleted_backup_gets_no_step_result_or_mark)
	   X(a_failure_does_not_undo_a_backup_that_another_host_has_finished)
           X(no_malformed_head_enters_the_manifest))
