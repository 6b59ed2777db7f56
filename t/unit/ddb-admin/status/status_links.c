/* status_links and status_verdict: one fault gives one line.  Hosts a to d have a node and a router each. */
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-admin/status/status.h"
#include "proto/msg_compat.h"

#define DETOUR(to, via, s) NET_REPORT_FAULT "{to=\"tls:" to "\",state=\"detour\",via=\"tls:" via ":1\"} " s "\n"
#define FAULT(to, state, s) NET_REPORT_FAULT "{to=\"" to "\",state=\"" state "\"} " s "\n"
#define LOSS(to, ratio) NET_REPORT_LOSS "{to=\"tls:" to "\"} " ratio "\n"
#define ADVICE "; check the network and the firewalls, in both directions\n"

enum { NODE_A, ROUTER_A, NODE_B, ROUTER_B, NODE_C, ROUTER_C, NODE_D, ROUTER_D, PROCESSES };

static struct status s;
static struct status_process processes[PROCESSES];

static void begin(void)
{
	static char home[] = "/h";

	s = (struct status){ .home = home, .processes = processes, .processes_n = PROCESSES };
	for (int i = 0; i < PROCESSES; i++) {
		char host[] = { (char)('a' + i / 2), 0 };

		processes[i] = (struct status_process){ .name = mem_fmt("%s-%s", i % 2 ? "router" : "node", host),
			                                .host = mem_fmt("tls:%s:%d", host, 1 + i % 2), .up = true };
		if (i % 2 == 0)
			cluster_add_node(&s.cluster, (uint32_t)i + 1, host, host, processes[i].host, (uint32_t)i + 1);
	}
	for (int i = 0; i < PROCESSES; i += 2)
		processes[i].node = &s.cluster.nodes[i / 2];
}

static void says(int process, const char *metrics)
{
	struct buf old = { 0 }, room = { 0 };
	struct msg_process_state m;

	msg_put_metrics_text(&old, &(struct msg_metrics_text){ .text = bytes_str(metrics) }, 9);
	CHECK(process_state_get(MSG_metrics_text, msg_compat_up(MSG_metrics_text, buf_view(&old), 9, &room), &m));
	link_faults_read(&s.links, processes[process].name, m.links);
	buf_fini(&old), buf_fini(&room);
}

static void fails(int process, enum status_absence how)
{
	processes[process].up = false;
	processes[process].absence = how;
}

static void expect(const char *lines)
{
	struct buf out = { 0 };

	status_links_find(&s);
	for (int i = 0; i < PROCESSES; i++) {
		char *text = status_verdict_of_process(&s, &processes[i]);

		if (text != NULL)
			buf_fmt(&out, "%s\n", text);
		free(text);
	}
	for (size_t i = 0; i < s.findings_n; i++)
		buf_fmt(&out, "%s: %s\n", s.findings[i].kind, s.findings[i].text);
	buf_u8(&out, 0);
	CHECK_STR((const char *)out.p, lines);
	buf_fini(&out);
	for (int i = 0; i < PROCESSES; i++) {
		free(processes[i].name);
		free(processes[i].host);
	}
	checks_fini(&s);
	link_faults_fini(&s.links);
	cluster_fini(&s.cluster);
}

TEST(a_broken_link_is_one_line_that_names_the_carriers)
{
	begin();
	says(NODE_C, DETOUR("b:1", "a", "11"));
	says(NODE_B, DETOUR("c:1", "a", "12"));
	says(ROUTER_B, DETOUR("c:1", "a", "9"));
	CHECK(!status_links_are_doubtful(&s));
	expect("link: the link between hosts b and c is broken for 12 s; node a carries the traffic" ADVICE);
	begin();
	says(NODE_C, DETOUR("b:1", "d", "5"));
	says(NODE_B, DETOUR("c:1", "a", "5") FAULT("tls:c:2", "down", "5"));
	expect("link: the link between hosts b and c is broken for 5 s; nodes a, d carry a part of the traffic" ADVICE);
	begin();
	says(NODE_B, FAULT("tls:c:1", "silent", "3"));
	CHECK(status_links_are_doubtful(&s));
	expect("link: the link between hosts b and c is broken for 3 s; nothing carries the traffic" ADVICE);
}

TEST(links_with_a_host_in_common_share_a_line)
{
	begin();
	says(NODE_A, LOSS("c:1", "0.08") LOSS("c:2", "0.07"));
	says(NODE_B, LOSS("c:1", "0.16"));
	says(NODE_D, LOSS("c:1", "0.09") DETOUR("a:1", "b", "4"));
	expect("link: the link between hosts a and d is broken for 4 s; node b carries the traffic" ADVICE
	       "link: the links between host c and hosts a, b, d lose 10 % of their packets; requests are slower, so check the network\n");
}

static void finds(int process, const char *to, const char *via, enum net_path_fault fault)
{
	struct msg_process_link m = { bytes_str(to), bytes_str(via), NET_REPORT_DIRECT, .fault = (uint8_t)fault, .rtt_ms = 210 };
	struct buf list = { 0 };

	MSG_LIST_PUT(&list, process_link, &m, MSG_VERSION);
	link_faults_read(&s.links, processes[process].name, buf_view(&list));
	CHECK(link_faults_stalls(&s.links.v[s.links.n - 1]) == (fault != NET_PATH_SLOW));
	buf_fini(&list);
}

TEST(a_link_is_named_by_the_fault_that_explains_the_others)
{
	begin();
	finds(NODE_B, "tls:c:1", "tls:a:1", NET_PATH_FLAPPING);
	says(NODE_C, DETOUR("b:1", "a", "4"));
	finds(NODE_A, "tls:d:1", "", NET_PATH_SLOW);
	finds(NODE_B, "tls:d:1", "", NET_PATH_SLOW);
	expect("link: the link between hosts b and c flaps; node a carries the traffic; check the cables, switches and routes\n"
	       "link: the links between host d and hosts a, b are slow, with a round trip of 210 ms; no detour is in use; "
	       "check the routes, and the load of the network\n");
	begin();
	says(NODE_C, DETOUR("b:1", "a", "12"));
	finds(NODE_B, "tls:c:1", "tls:a:1", NET_PATH_FLAPPING);
	expect("link: the link between hosts b and c is broken for 12 s; node a carries the traffic" ADVICE);
	begin();
	finds(NODE_B, "tls:c:1", "tls:a:1", NET_PATH_BLACK_HOLE);
	finds(NODE_C, "tls:b:1", "tls:a:1", NET_PATH_FLAPPING);
	says(NODE_C, DETOUR("b:1", "a", "12"));
	expect("link: the link between hosts b and c drops large packets; node a carries the traffic; "
	       "check the MTU of each hop, and that ICMP passes\n");
}

TEST(short_faults_and_strangers_are_no_trouble)
{
	begin();
	says(NODE_B, DETOUR("c:1", "a", "2") FAULT("tls:a:1", "down", "0") FAULT("tls:gone:1", "silent", "900") FAULT("relay", "down", "2"));
	CHECK(!status_links_are_doubtful(&s));
	expect("");
}

TEST(the_links_to_a_process_that_does_not_answer_are_not_blamed)
{
	begin();
	fails(NODE_C, STATUS_HANGS);
	fails(ROUTER_D, STATUS_DOWN);
	says(NODE_B, FAULT("tls:c:1", "down", "20"));
	CHECK(!status_links_confirm_hangs(&s));
	says(NODE_A, FAULT("tls:c:1", "silent", "20") LOSS("c:1", "0.5"));
	CHECK(status_links_confirm_hangs(&s));
	CHECK(!status_links_are_doubtful(&s));
	expect("node-c does not answer at tls:c:1: it hangs; run `ddb status` on that host\n"
	       "router-d does not answer at tls:d:2: it does not run; run `ddb status` on that host\n");
}

TEST(a_host_whose_processes_all_fail_alike_is_one_line)
{
	begin();
	fails(NODE_B, STATUS_HANGS), fails(ROUTER_B, STATUS_HANGS);
	fails(NODE_C, STATUS_UNREACHABLE), fails(ROUTER_C, STATUS_UNREACHABLE);
	expect("host b hangs: node-b does not answer at tls:b:1, nor do its other processes (router-b); check that machine, or restart it\n"
	       "host c is down or cut off: node-c does not answer at tls:c:1, nor do its other processes (router-c); "
	       "check that machine and its network\n");
	begin();
	fails(NODE_A, STATUS_HANGS), fails(ROUTER_A, STATUS_DOWN);
	processes[NODE_A].here = processes[ROUTER_A].here = true;
	processes[NODE_A].hangs = 77;
	expect("node-a does not answer at tls:a:1: it hangs; `kill -9 77` restarts it\n"
	       "router-a does not answer at tls:a:2: it does not run; the reason is in /h/log, or on the terminal of `ddb up`\n");
}

TEST(processes_without_a_port_are_named_once_for_other_hosts)
{
	begin();
	processes[NODE_A].here = true;
	says(NODE_A, FAULT("archive", "silent", "9"));
	says(NODE_B, FAULT("relay", "down", "9") FAULT("supervisor", "silent", "9"));
	says(ROUTER_B, FAULT("supervisor", "silent", "8"));
	expect("process: relay on host b does not run; run `ddb status` on that host\n"
	       "process: supervisor on host b hangs; run `ddb status` on that host\n");
}

CHECK_MAIN(X(a_broken_link_is_one_line_that_names_the_carriers) X(links_with_a_host_in_common_share_a_line)
           X(a_link_is_named_by_the_fault_that_explains_the_others)
           X(short_faults_and_strangers_are_no_trouble) X(the_links_to_a_process_that_does_not_answer_are_not_blamed)
           X(a_host_whose_processes_all_fail_alike_is_one_line) X(processes_without_a_port_are_named_once_for_other_hosts))
