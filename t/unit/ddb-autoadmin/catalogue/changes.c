/* cmd/ddb-autoadmin/catalogue/changes.c: changes that wait at the same time share a write of the catalogue. */
#include "check.h"
#include "cmd/ddb-autoadmin/catalogue/changes.h"
#include "ddb-autoadmin/fake_host.h"

#define JOBS_MAX 64

static struct fake_host host;
static struct autoadmin *a;

struct test_change {
	const char *table;                       /* "": the change needs a write of its own */
	size_t ops;
	bool nothing;                            /* build finds that there is nothing to write */
	unsigned write;                          /* which write it was built into; 0: none */
	uint64_t version;                        /* that it was given */
	enum result result;
};

static void start(void)
{
	a = fake_start(&host, "");
	fake_activate(&host, 1);
	a->changes->counters.version = 10;
}

static void stop(void)
{
	fake_stop(&host);
}

/* Writes of the catalogue that have begun, the present one included. */
static unsigned writes(void)
{
	return (unsigned)a->catalogue->writes.v;
}

static bool build(struct autoadmin *x, void *arg, struct catalogue_write *w)
{
	struct test_change *c = arg;

	c->version = ++x->changes->next.version;
	for (size_t i = 0; i < c->ops; i++)
		catalogue_delete(x, w, "table", bytes_str(c->table));
	c->write = c->nothing ? 0 : writes() + 1;
	return !c->nothing;
}

static void done(struct autoadmin *x, void *arg, enum result r)
{
	(void)x;
	((struct test_change *)arg)->result = r;
}

static void ask(struct test_change *c, size_t n)
{
	for (size_t i = 0; i < n; i++)
		CHECK(changes_queue(a, &(struct change){ .about = bytes_str(c[i].table), .build = build, .done = done, .arg = &c[i] }));
}

/* No node is up, so a write ends only here. */
static void fail_write(void)
{
	catalogue_stop(a);
}

TEST(changes_that_wait_are_written_together)
{
	struct test_change c[] = { { .table = "one", .ops = 1 }, { .table = "two", .ops = 1 }, { .table = "three", .ops = 1 }, { .table = "four", .ops = 1 } };

	start();
	ask(c, 4);
	CHECK_INT(writes(), 1);
	CHECK(c[0].write == 1 && c[1].write == 0 && c[3].write == 0);
	fail_write();
	CHECK_INT(c[0].result, RESULT_UNAVAILABLE);
	CHECK(c[1].write == 2 && c[2].write == 2 && c[3].write == 2);
	/* The first one's version was not written, so it is free again. */
	CHECK(c[0].version == 11 && c[1].version == 11 && c[2].version == 12 && c[3].version == 13);
	stop();
}

TEST(of_two_changes_of_a_table_the_second_waits)
{
	struct test_change c[] = { { .table = "one", .ops = 1 }, { .table = "two", .ops = 1 }, { .table = "three", .ops = 1 }, { .table = "two", .ops = 1 }, { .table = "four", .ops = 1 } };

	start();
	ask(c, 5);
	fail_write();
	CHECK(c[1].write == 2 && c[2].write == 2 && c[3].write == 0 && c[4].write == 0);
	fail_write();
	CHECK(c[3].write == 3 && c[4].write == 3);
	stop();
}

TEST(a_change_of_a_node_is_written_alone)
{
	struct test_change c[] = { { .table = "one", .ops = 1 }, { .table = "two", .ops = 1 }, { .table = "", .ops = 1 }, { .table = "three", .ops = 1 } };

	start();
	ask(c, 4);
	fail_write();
	CHECK(c[1].write == 2 && c[2].write == 0);
	fail_write();
	CHECK(c[2].write == 3 && c[3].write == 0);
	fail_write();
	CHECK_INT(c[3].write, 4);
	stop();
}

TEST(a_change_without_a_write_leaves_no_trace)
{
	struct test_change c[] = { { .table = "one", .ops = 1 }, { .table = "two", .ops = 1 }, { .table = "three", .ops = 40, .nothing = true }, { .table = "four", .ops = 40 } };

	start();
	ask(c, 4);
	fail_write();
	CHECK(c[1].write == 2 && c[3].write == 2);
	CHECK(c[1].version == 11 && c[3].version == 12);
	stop();
}

TEST(a_write_has_room_for_every_change_in_it)
{
	struct test_change c[JOBS_MAX];
	char name[JOBS_MAX][8];

	start();
	for (size_t i = 0; i < JOBS_MAX; i++) {
		snprintf(name[i], sizeof name[i], "tab%zu", i);
		c[i] = (struct test_change){ .table = name[i], .ops = CHANGES_OPS_MAX };
	}
	ask(c, JOBS_MAX);
	for (size_t i = 0; i < JOBS_MAX; i++) {
		if (c[i].write == 0)
			fail_write();
		CHECK(c[i].write > 0);
	}
	/* The lease's check and the counters are operations, too. */
	size_t in_a_write = (CATALOGUE_OPS_MAX - 2) / CHANGES_OPS_MAX;
	CHECK_INT(writes(), 1 + (JOBS_MAX - 1 + in_a_write - 1) / in_a_write);
	stop();
}

#define TESTS(X)                                                                                                       \
	X(changes_that_wait_are_written_together) X(of_two_changes_of_a_table_the_second_waits)                        \
	X(a_change_of_a_node_is_written_alone) X(a_change_without_a_write_leaves_no_trace)                             \
	X(a_write_has_room_for_every_change_in_it)

CHECK_MAIN(TESTS(CHECK_ONE))
