/* cmd/ddb-router/route/consumers.c: rates, and who keeps a counter. */
#include "cmd/ddb-router/route/consumers.h"

#include "check.h"
#include "proto/msg.h"

static struct buf list;

static void request(struct consumers *c, const char *caller, uint64_t table, uint64_t units, uint64_t now_ms)
{
	struct consumers_key k = { "Scan", "user/", bytes_str(caller), table, BYTES_LIT("music") };

	consumers_requested(c, &k, now_ms);
	consumers_consumed(c, &k, &(struct traffic_cost){ .half_units = 2 * units, .scanned = 50, .returned = 1 }, now_ms);
}

/* Returns how many there are. */
static size_t heaviest(struct consumers *c, uint64_t now_ms, struct msg_process_consumer *out)
{
	struct msg_process_consumer m;
	struct bytes part;
	size_t n = 0;

	buf_clear(&list);
	consumers_print(c, now_ms, &list);
	*out = (struct msg_process_consumer){ 0 };
	for (struct bytes rest = buf_view(&list); msg_list_next(&rest, &part); n++)
		if (msg_get_process_consumer(part, &m, MSG_VERSION) && m.units > out->units)
			*out = m;
	return n;
}

TEST(a_steady_rate_is_exact_and_is_forgotten_after_two_periods)
{
	struct consumers *c = consumers_new(0);
	struct msg_process_consumer m;

	for (uint64_t ms = 0; ms < 35000; ms += 100)
		request(c, "a\033\xff", 1, 3, ms);
	CHECK_INT(heaviest(c, 35000, &m), 1);
	CHECK(bytes_is(m.caller, "user/a??") && bytes_is(m.op, "Scan") && bytes_is(m.table, "music"));
	CHECK(m.requests == 10000 && m.units == 30000 && m.scanned == 500000 && m.returned == 10000);
	CHECK_INT(heaviest(c, 50000, &m), 0);
	consumers_free(c);
}

TEST(a_heavy_consumer_outlasts_a_crowd_of_light_ones)
{
	struct consumers *c = consumers_new(0);
	struct msg_process_consumer m;
	char name[16];

	for (unsigned i = 0; i < 100 * 3000; i++) {
		snprintf(name, sizeof name, "light-%u", i / 3000);
		request(c, name, 1 + i % 3000, 1, 15000);
		if (i == 100000)
			request(c, "heavy", 7, 150, 15000);
	}
	CHECK_INT(heaviest(c, 15000, &m), CONSUMERS_SETS * CONSUMERS_WAYS);
	CHECK(bytes_is(m.caller, "user/heavy") && m.units == 10000);
	consumers_free(c);
}

CHECK_MAIN(X(a_steady_rate_is_exact_and_is_forgotten_after_two_periods) X(a_heavy_consumer_outlasts_a_crowd_of_light_ones))
