/* cmd/ddb-autoadmin/events.c over a catalogue that is this file: what becomes one event, what stays, and what another autoadmin reads. */
#include "cmd/ddb-autoadmin/autoadmin.h"

#include <stdlib.h>

#include "check.h"
#include "golden.h"
#include "base/mem.h"
#include "cluster/trouble.h"

static uint64_t cpu_ms(void *ctx)
{
	(void)ctx;
	return 0;
}

static uint64_t wall_us(void *ctx)
{
	return 1798041600000000u + ((const struct aa *)ctx)->now * 1000;
}

/* --- the catalogue ------------------------------------------------------------------------------------------------------- */

static struct {
	struct bytes row[EVENTS_MAX + 10];       /* [sk] */
	struct {
		struct bytes v[CATALOGUE_OPS_MAX];
		size_t n;
	} writing;
	void (*done)(void *arg, enum result r);
	void *arg;
} cat;

void catalogue_begin(struct aa *a, struct catalogue_write *w, bool fenced)
{
	(void)a;
	CHECK(fenced);
	*w = (struct catalogue_write){ .n = 0 };
	cat.writing.n = 0;
}

struct item_build *catalogue_row(struct aa *a, const char *pk, struct bytes sk)
{
	item_build_reset(&a->build);
	item_build_item(&a->build);
	item_build_name(&a->build, BYTES_LIT("pk")), item_build_s(&a->build, bytes_str(pk));
	item_build_name(&a->build, BYTES_LIT("sk")), item_build_s(&a->build, sk);
	return &a->build;
}

void catalogue_put(struct aa *a, struct catalogue_write *w, const char *condition)
{
	(void)w;
	CHECK(condition == NULL && cat.writing.n < CATALOGUE_OPS_MAX);
	item_build_close(&a->build);
	cat.writing.v[cat.writing.n++] = bytes_copy(item_build_view(&a->build));
}

void catalogue_commit(struct aa *a, struct catalogue_write *w, void (*done)(void *arg, enum result r), void *arg)
{
	(void)a, (void)w;
	CHECK(cat.done == NULL);
	cat.done = done;
	cat.arg = arg;
}

void catalogue_delete(struct aa *a, struct catalogue_write *w, const char *pk, struct bytes sk)
{
	(void)a, (void)w, (void)pk, (void)sk;
	abort();
}

void catalogue_update(struct aa *a, const char *pk, const char *sk, const char *update, const char *condition, const struct catalogue_value *values,
                size_t n, void (*done)(void *arg, enum result r, struct bytes row), void *arg)
{
	(void)a, (void)pk, (void)sk, (void)update, (void)condition, (void)values, (void)n, (void)done, (void)arg;
	abort();
}

void catalogue_scan(struct aa *a, void (*each)(void *arg, struct bytes row), void (*done)(void *arg, enum result r), void *arg)
{
	(void)a, (void)each, (void)done, (void)arg;
	abort();
}

void catalogue_stop(struct aa *a)
{
	(void)a;
}

bool catalogue_u64(struct bytes row, const char *name, uint64_t *out)
{
	struct value v;
	struct num n;

	return item_get(row, bytes_str(name), &v) && item_value_num(v, &n) && num_to_u64(&n, out);
}

/* The write that is under way ends so; unless r is UNKNOWN and lost, it has the rows. */
static void answer(enum result r, bool written)
{
	void (*done)(void *arg, enum result r) = cat.done;

	CHECK(done != NULL);
	for (size_t i = 0; i < cat.writing.n; i++) {
		struct value sk;
		char *at;

		CHECK(item_get(cat.writing.v[i], BYTES_LIT("sk"), &sk));
		at = mem_copy(sk.body.p, sk.body.n);
		if (written) {
			free((void *)(uintptr_t)cat.row[atoi(at)].p);
			cat.row[atoi(at)] = cat.writing.v[i];
		} else {
			free((void *)(uintptr_t)cat.writing.v[i].p);
		}
		free(at);
	}
	cat.writing.n = 0;
	cat.done = NULL;
	done(cat.arg, r);
}

static void forget_all(void)
{
	for (size_t i = 0; i < EVENTS_MAX; i++) {
		free((void *)(uintptr_t)cat.row[i].p);
		cat.row[i] = BYTES_NONE;
	}
}

/* --- an autoadmin -------------------------------------------------------------------------------------------------------- */

static void begin(struct aa *a, uint64_t epoch)
{
	*a = (struct aa){ .active = true, .loaded = true, .until_ms = UINT64_MAX, .epoch = epoch, .now = 1000,
	                  .env = { .ctx = a, .wall_us = wall_us, .cpu_ms = cpu_ms } };
	item_build_init(&a->build);
	events_open(a);
	for (size_t i = 0; i < EVENTS_MAX; i++)
		CHECK(cat.row[i].n == 0 || events_load(a, cat.row[i]));
	events_loaded(a);
}

static void end(struct aa *a)
{
	troubles_clear(a);
	events_free(a);
	item_build_fini(&a->build);
}

static void write_all(struct aa *a)
{
	a->now += 1000;
	for (events_tick(a); cat.done != NULL; events_tick(a)) {
		answer(RESULT_OK, true);
		a->now += 1000;
	}
}

/* The last event; to be freed. */
static char *last(const struct aa *a)
{
	struct buf lines = { 0 };
	char *text;

	events_print(a, 0, 1, &lines);
	text = mem_copy(lines.p, lines.n);
	buf_fini(&lines);
	return text;
}

static void check_last(const struct aa *a, const char *part)
{
	char *text = last(a);

	if (strstr(text, part) == NULL)
		CHECK_STR(text, part);
	free(text);
}

static void leads(struct aa *a, uint64_t partition)
{
	events_add(a, &(struct event){ .kind = "leader", .node = "b", .of = EVENTS_OF_PARTITIONS, .partition = partition, .before = "node b leads ",
	                               .behind = " in place of node a" });
}

TEST(a_row_matches_the_golden_file)
{
	struct buf text = { 0 };
	struct aa a;

	begin(&a, 1);
	leads(&a, 5);
	leads(&a, 6);
	write_all(&a);
	golden_line(&text, "leader", cat.row[2]);
	CHECK(golden_same("t/golden/event-v1.txt", &text));
	buf_fini(&text);
	end(&a);
	forget_all();
}

TEST(events_of_many_partitions_are_one)
{
	struct aa a;

	begin(&a, 1);
	write_all(&a);
	check_last(&a, "\"number\":1,\"kind\":\"control\",\"text\":\"ddb-autoadmin " DDB_VERSION " is active, in epoch 1\"}");
	leads(&a, 5);
	write_all(&a);
	check_last(&a, "\"number\":2,\"kind\":\"leader\",\"node\":\"b\",\"partitions\":[5],\"text\":\"node b leads partition 5 in place of node a\"}");
	for (uint64_t i = 1; i <= 7; i++)
		leads(&a, i);
	write_all(&a);
	check_last(&a, "\"number\":3,\"kind\":\"leader\",\"node\":\"b\",\"partitions\":[1,2,3,4,5,6,7],"
	               "\"text\":\"node b leads 7 partitions (1, 2, 3, 4, 5, ...) in place of node a\"}");
	end(&a);
	forget_all();
}

TEST(a_write_without_an_answer_is_repeated_in_place)
{
	struct buf lines = { 0 };
	struct aa a;

	begin(&a, 1);
	write_all(&a);
	events_say(&a, "away", "a", "node a does not answer");
	a.now += 1000;
	events_tick(&a);
	answer(RESULT_UNKNOWN, true);
	events_say(&a, "back", "a", "node a answers again");
	write_all(&a);
	CHECK(!events_print(&a, 1, 0, &lines));
	buf_u8(&lines, 0);
	CHECK(strstr((char *)lines.p, "\"number\":2,\"kind\":\"away\"") != NULL);
	CHECK(strstr((char *)lines.p, "\"number\":3,\"kind\":\"back\"") != NULL);
	CHECK(cat.row[2].n > 0 && cat.row[3].n > 0 && cat.row[4].n == 0);
	buf_fini(&lines);
	end(&a);
	forget_all();
}

TEST(the_next_autoadmin_goes_on_where_this_one_ended)
{
	struct aa a;

	begin(&a, 1);
	for (int i = 0; i < 3; i++)
		events_say(&a, "node", "a", "event %d", i);
	write_all(&a);
	a.active = false;
	events_say(&a, "node", "a", "not noted: somebody else may be active");
	write_all(&a);
	end(&a);
	begin(&a, 5);
	check_last(&a, "\"number\":4,\"kind\":\"node\",\"node\":\"a\",\"text\":\"event 2\"}");
	write_all(&a);
	check_last(&a, "\"number\":5,\"kind\":\"control\",\"text\":\"ddb-autoadmin " DDB_VERSION " is active, in epoch 5\"}");
	end(&a);
	forget_all();
}

TEST(only_the_newest_stay)
{
	struct buf lines = { 0 };
	size_t n = 0, answers = 0;
	struct aa a;
	bool more = true;

	begin(&a, 1);
	for (unsigned i = 0; i < EVENTS_MAX + 20; i++) {
		events_say(&a, "node", NULL, "event %u", i);
		if (i % 500 == 0)
			write_all(&a);
	}
	write_all(&a);
	end(&a);
	begin(&a, 2);
	for (uint64_t after = 0; more; answers++) {
		buf_clear(&lines);
		more = events_print(&a, after, 0, &lines);
		for (size_t i = 0; i < lines.n; i++) {
			n += lines.p[i] == '\n';
			after += lines.p[i] == '\n';
		}
		if (answers == 0) {                      /* the oldest one has number 22 */
			buf_u8(&lines, 0);
			CHECK(strstr((char *)lines.p, "\"event 20\"") != NULL && strstr((char *)lines.p, "\"event 19\"") == NULL);
			after += 21;
		}
	}
	CHECK_INT(n, EVENTS_MAX);
	CHECK(answers > 1);
	check_last(&a, "\"number\":10021,\"kind\":\"node\",\"text\":\"event 10019\"}");
	buf_fini(&lines);
	end(&a);
	forget_all();
}

static void pass(struct aa *a, uint64_t ms)
{
	a->now += ms;
	troubles_tick(a);
	write_all(a);
}

TEST(a_trouble_has_one_beginning_and_one_end_whoever_is_active)
{
	const struct bytes here = BYTES_LIT("a:/ddb"), full = BYTES_LIT("it is full");
	struct aa a;

	begin(&a, 1);
	troubles_set(&a, TROUBLES_ARCHIVE, here, full);
	troubles_set(&a, TROUBLES_ARCHIVE, here, full);
	pass(&a, 0);
	check_last(&a, "\"number\":2,\"kind\":\"archive\",\"text\":\"it is full\"");
	end(&a);

	begin(&a, 2);                            /* it lasts, and is then over */
	troubles_set(&a, TROUBLES_ARCHIVE, here, full);
	troubles_set(&a, TROUBLES_ARCHIVE, here, BYTES_NONE);
	pass(&a, TROUBLE_KEPT_MS);
	check_last(&a, "\"number\":4,\"kind\":\"archive\",\"text\":\"the archive works again for a:/ddb\"");
	troubles_set(&a, TROUBLES_SCRUB, here, BYTES_LIT("damage"));
	pass(&a, 0);
	end(&a);

	begin(&a, 3);                            /* this one has ended while none was active */
	pass(&a, TROUBLE_KEPT_MS);
	check_last(&a, "\"number\":7,\"kind\":\"scrub\",\"text\":\"no longer reported: damage\"");
	troubles_set(&a, TROUBLES_ARCHIVE, here, full);  /* and its teller dies */
	pass(&a, TROUBLE_KEPT_MS);
	check_last(&a, "\"number\":9,\"kind\":\"archive\",\"text\":\"no longer reported: it is full\"");
	CHECK(a.troubles == NULL);
	end(&a);
	forget_all();
}

CHECK_MAIN(X(a_trouble_has_one_beginning_and_one_end_whoever_is_active)
X(a_row_matches_the_golden_file) X(events_of_many_partitions_are_one) X(a_write_without_an_answer_is_repeated_in_place)
X(the_next_autoadmin_goes_on_where_this_one_ended) X(only_the_newest_stay))
