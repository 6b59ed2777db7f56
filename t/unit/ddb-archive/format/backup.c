/* cmd/ddb-archive/format/backup.c: the dates of backups after a wrong clock.  Times are days. */
#include "cmd/ddb-archive/format/backup.h"

#include "check.h"
#include "data/attr.h"

#define DAY_MS UINT64_C(86400000)
#define NOW_MS (500 * DAY_MS)

static void add(struct records *all, uint64_t created, uint64_t time)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Created", created * DAY_MS);
	attr_put_u64(&b, "Time", time * DAY_MS * 1000);
	item_build_close(&b);
	records_add(all, &(struct record){ .item = item_build_view(&b) });
	item_build_fini(&b);
}

static uint64_t made(uint64_t created, uint64_t time)
{
	struct records all = { 0 };
	uint64_t ms;

	add(&all, created, time);
	ms = backup_made_ms(&all, 0, NOW_MS);
	records_fini(&all);
	return ms / DAY_MS;
}

TEST(one_right_clock_is_enough_for_the_expiry)
{
	CHECK_INT(made(100, 490), 490);
	CHECK_INT(made(900, 490), 490);
	CHECK_INT(made(490, 100), 490);
	CHECK_INT(made(490, 900), 490);
	CHECK_INT(made(900, 0), 900);
}

TEST(a_backup_from_the_future_gets_the_date_of_the_next)
{
	struct records all = { 0 };

	add(&all, 900, 900);
	add(&all, 901, 901);
	CHECK_INT(backup_made_ms(&all, 0, NOW_MS), 900 * DAY_MS);
	add(&all, 480, 480);
	add(&all, 490, 490);
	CHECK_INT(backup_created_ms(&all, 0, NOW_MS), 480 * DAY_MS);
	CHECK_INT(backup_made_ms(&all, 0, NOW_MS), 480 * DAY_MS);
	records_fini(&all);
}

CHECK_MAIN(X(one_right_clock_is_enough_for_the_expiry) X(a_backup_from_the_future_gets_the_date_of_the_next))
