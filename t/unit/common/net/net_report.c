/* net_report: what a process says of its links. */
#include "net_ways.h"

#define reports(...) has_metric(mem_fmt(__VA_ARGS__))

static bool has_metric(char *line)
{
	struct buf text = { 0 };
	bool has;

	net_metrics(t.client.net, &text);
	has = memmem(text.p, text.n, line, strlen(line)) != NULL;
	buf_fini(&text);
	free(line);
	return has;
}

#define LINKS(state, n) reports("ddb_net_links{state=\"%s\"} %s\n", state, n)

TEST(a_link_is_reported_once_as_silent_down_or_direct)
{
	begin(true);
	dial_servers(1, NET_STAY);
	net_dial(t.client.net, t.server[0].addr, NULL, NULL);
	UNTIL(LINKS("direct", "1"));
	CHECK(!reports(NET_REPORT_FAULT "{"));
	t.server[0].hangs = true;
	UNTIL(reports(NET_REPORT_FAULT "{to=\"%s\",state=\"%s\"} 1\n", t.server[0].addr, "silent"));
	CHECK(LINKS("silent", "1") && LINKS("direct", "0"));
	end_process(&t.server[0]);
	UNTIL(LINKS("down", "1"));
	t.server[0].hangs = false;
	start_server(0);
	UNTIL(LINKS("direct", "1"));
	end();
}

TEST(a_mended_link_is_reported_while_its_detour_is_still_in_use)
{
	begin_with_detours();
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(reports("{to=\"%s\",state=\"detour\",via=\"%s\"} ", t.server[0].addr, t.server[1].addr));
	path()->breaks = NET_PATH_FLAPS - 1;
	path()->broken = true;
	path()->broken_ms = clock_ms();
	t.cut.s_addr = 0;
	UNTIL(LINKS("direct", "1"));
	CHECK(is_detoured());
	path()->breaks = 0;
	UNTIL(net_is_up(t.peer) && !is_detoured());
	end();
}

TEST(an_idle_process_of_this_host_is_reported_by_its_name)
{
	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	CHECK(LINKS("direct", "0"));
	net_report_as(t.peer, "relay", true);
	t.server[0].hangs = true;
	UNTIL(reports("{to=\"%s\",state=\"%s\"} ", "relay", "silent"));
	end_process(&t.server[0]);
	UNTIL(LINKS("silent", "0"));
	CHECK(LINKS("down", "0"));
	end();
}

CHECK_MAIN(
	X(a_link_is_reported_once_as_silent_down_or_direct) X(a_mended_link_is_reported_while_its_detour_is_still_in_use)
	X(an_idle_process_of_this_host_is_reported_by_its_name) wait_for_all();)
