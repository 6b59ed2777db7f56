/* cmd/ddb-router/route/traffic.c: counters for some tables, and what becomes of the others. */
#include "cmd/ddb-router/route/traffic.h"

#include "check.h"

static unsigned of(struct traffic *t, unsigned table, uint64_t now_ms)
{
	char name[16];

	snprintf(name, sizeof name, "table-%u", table);
	return traffic_of(t, bytes_str(name), now_ms);
}

static bool prints(const struct traffic *t, const char *line)
{
	struct buf out = { 0 };
	bool found;

	traffic_metrics(t, &out);
	buf_u8(&out, 0);
	found = strstr((const char *)out.p, line) != NULL;
	buf_fini(&out);
	return found;
}

TEST(counts_by_table_and_end)
{
	struct traffic *t = traffic_new();
	unsigned a = of(t, 1, 0), b = of(t, 2, 0);

	CHECK(a != b && a != TRAFFIC_OTHERS && b != TRAFFIC_OTHERS);
	CHECK_INT(of(t, 1, 5), a);
	traffic_ended(t, a, TRAFFIC_2XX, 1500);
	traffic_ended(t, a, TRAFFIC_2XX, 500);
	traffic_ended(t, b, TRAFFIC_THROTTLED, 10);
	CHECK(prints(t, "\nddb_table_requests_total{table=\"table-1\",status=\"2xx\"} 2\n"));
	CHECK(prints(t, "\nddb_table_requests_total{table=\"table-1\",status=\"5xx\"} 0\n"));
	CHECK(prints(t, "\nddb_table_requests_total{table=\"table-2\",status=\"throttled\"} 1\n"));
	CHECK(prints(t, "\nddb_table_request_seconds_total{table=\"table-1\"} 0.002000\n"));
	CHECK(prints(t, "\nddb_table_requests_total{table=\"(others)\",status=\"2xx\"} 0\n"));
	traffic_free(t);
}

TEST(only_so_many_tables_have_counters)
{
	struct traffic *t = traffic_new();

	for (unsigned i = 1; i <= TRAFFIC_TABLES; i++)
		CHECK_INT(of(t, i, 0), i);
	CHECK_INT(of(t, TRAFFIC_TABLES + 1, 0), TRAFFIC_OTHERS);
	traffic_ended(t, TRAFFIC_OTHERS, TRAFFIC_5XX, 1);
	CHECK(prints(t, "\nddb_table_requests_total{table=\"(others)\",status=\"5xx\"} 1\n"));
	CHECK(!prints(t, "table-1001"));
	traffic_free(t);
}

TEST(an_idle_table_makes_room)
{
	struct traffic *t = traffic_new();
	unsigned mine, given;

	for (unsigned i = 1; i <= TRAFFIC_TABLES; i++)
		mine = of(t, i, 0);
	traffic_ended(t, mine, TRAFFIC_2XX, 1);
	for (unsigned i = 1; i <= TRAFFIC_TABLES; i++)
		if (i != 7)
			of(t, i, TRAFFIC_IDLE_MS);
	given = TRAFFIC_OTHERS;
	for (unsigned tries = 0; given == TRAFFIC_OTHERS && tries < TRAFFIC_TABLES; tries++)
		given = of(t, 5000, TRAFFIC_IDLE_MS + 1);
	CHECK_INT(given, 7);
	CHECK(prints(t, "{table=\"table-5000\",status=\"2xx\"} 0\n"));
	CHECK(!prints(t, "{table=\"table-7\""));
	CHECK(prints(t, "{table=\"table-1000\",status=\"2xx\"} 1\n"));
	traffic_free(t);
}

CHECK_MAIN(X(counts_by_table_and_end) X(only_so_many_tables_have_counters) X(an_idle_table_makes_room))
