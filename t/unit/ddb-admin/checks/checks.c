/* checks: each fault fails its point and no other.  The same facts show that the overview fits its columns. */
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"
#include "cli/layout.h"
#include "cmd/ddb-admin/status/status.h"
#include "os/endpoint.h"

#define HOSTS_MAX 39
#define GB ((uint64_t)1 << 30)
#define DAY_S 86400

/* A cluster as ddb-production(7) makes it.  A test changes it between begin and judge. */
static struct status s;
static struct host {
	struct status_process *node, *router;
	struct msg_process_host told;
	struct msg_process_job job; /* counts if ran_s is set */
} hosts[HOSTS_MAX], *const b = &hosts[1];

static void begin(size_t n, const char *addr_prefix, const char *addr_suffix)
{
	s = (struct status){ .home = mem_str("/h"), .processes_n = 2 * n, .knows_recovery = true };
	s.processes = mem_new(2 * n * sizeof *s.processes);
	s.local.kit = KIT_CURRENT;
	s.cluster.archive.url = mem_str("s3://backups/ddb");
	CHECK(cluster_state_parse(&s.state, BYTES_LIT("{\"active\":true}")));
	for (uint32_t i = 0; i < n; i++) {
		char *zone = mem_fmt("europe-southwest1-rack-%u", i),
		     *addr = mem_fmt("tls:%s%u%s:7001", addr_prefix, i, addr_suffix);

		cluster_add_node(&s.cluster, i + 1, zone, zone, addr, i + 1);
		free(zone);
		free(addr);
	}
	for (size_t i = 0; i < n; i++) {
		const struct cluster_node *node = &s.cluster.nodes[i];
		struct host *h = &hosts[i];

		*h = (struct host){ .node = &s.processes[2 * i], .router = &s.processes[2 * i + 1] };
		h->told = (struct msg_process_host){ .home = BYTES_LIT("/h"),
			                             .memory_bytes = 4 * GB,
			                             .files_max = 65536,
			                             .boot = PROCESS_BOOT_STARTS,
			                             .has_agent = 1,
			                             .serves_metrics = 1,
			                             .archive_lag_s = 9 };
		*h->node = (struct status_process){ mem_fmt("node-%zu", i), "node", node, mem_str(node->addr),
			                            .up = true };
		*h->router = (struct status_process){ mem_fmt("router-%zu", i), "router", NULL, mem_str(node->addr),
			                              .up = true };
		MSG_LIST_PUT(&h->router->answer, process_key, (&(struct msg_process_key){ PROCESS_KEY_WRITES, 7, 1 }),
		             MSG_VERSION);
		h->node->told = (struct msg_process_state){ .disk_bytes = 100 * GB,
			                                    .disk_free_bytes = 50 * GB,
			                                    .sync_us = 900,
			                                    .keys = buf_view(&h->router->answer) };
		h->router->told =
			(struct msg_process_state){ .serves_tls = 1, .recent_ms = 50000, .recent_requests = 5000 };
	}
}

static void stop(struct host *h)
{
	h->node->up = h->router->up = false;
	h->node->told = h->router->told = (struct msg_process_state){ 0 };
}

static void judge(void)
{
	for (struct host *h = hosts; h < hosts + s.processes_n / 2; h++) {
		struct buf jobs = { 0 };

		if (h->job.ran_s > 0)
			MSG_LIST_PUT(&jobs, process_job, &h->job, MSG_VERSION);
		h->told.jobs = buf_view(&jobs);
		if (h->node->up && h->told.home.n > 0)
			msg_put_process_host(&h->node->answer, &h->told, MSG_VERSION);
		h->node->told.host = buf_view(&h->node->answer);
		s.up += (size_t)h->node->up + h->router->up;
		buf_fini(&jobs);
	}
	status_sum(&s);
	checks_run(&s);
}

/* The points that are unknown ("?"), unfit ("-"), a warning ("~") or a problem ("!").  Ends the cluster. */
static const char *outcome(void)
{
	static char text[512];
	int n = 0;

	judge();
	text[1] = '\0';
	for (enum checks_point i = 0; i < CHECKS_POINTS; i++)
		if (checks_level_of(&s, i) >= CHECKS_UNKNOWN)
			n += snprintf(text + n, sizeof text - (size_t)n, " %c%s",
			              "?-~!"[checks_level_of(&s, i) - CHECKS_UNKNOWN], checks_point_name(i));
	status_fini(&s);
	return text + 1;
}

#define EXPECT(points, ...)             \
	do {                            \
		const char *got;        \
		begin(3, "h", "");      \
		__VA_ARGS__;            \
		got = outcome();        \
		CHECK_STR(got, points); \
	} while (0)

static void replace(char **text, const char *with)
{
	free(*text);
	*text = with != NULL ? mem_str(with) : NULL;
}

static void join(void)
{
	static const char *const names[] = { "h0", "h1", "h2" };

	s.cluster.level = FORMAT_LEVEL_SIBLINGS;
	for (uint8_t i = 0; i < 3; i++)
		CHECK(cluster_add_host(&s.cluster, names[i], names[i], (uint8_t[CLUSTER_KEY_BYTES]){ i }) == NULL);
}

TEST(each_fault_of_a_host_fails_one_point)
{
	EXPECT("", (void)0);
	EXPECT("-zones", replace(&s.cluster.nodes[1].zone, s.cluster.nodes[0].zone));
	EXPECT("-zones", replace(&b->node->host, "tls:h0:7011"), replace(&b->router->host, "tls:h0:7012"));
	EXPECT("", b->node->told.clock_ahead_us = 400000);
	EXPECT("-clocks", b->node->told.clock_ahead_us = (uint64_t)-600000);
	EXPECT("!clocks", b->node->told.clock_far = 1);
	EXPECT("-files", b->told.files_max = 4096);
	EXPECT("", b->told.auto_nodes = 13);
	EXPECT("", join(), b->told.auto_nodes = b->told.auto_routers = 2);
	EXPECT("-cores", join(), b->told.auto_nodes = 3);
	EXPECT("-cores", join(), b->told.auto_routers = 3);
	EXPECT("", b->told.budget_bytes = 4 * GB);
	EXPECT("-memory", b->told.budget_bytes = 5 * GB);
	EXPECT("-memory", b->told.memory_bytes = GB / 2);
	EXPECT("-memory", b->node->told.resident_bytes = b->router->told.resident_bytes = 2 * GB);
	EXPECT("", b->node->told.sync_us = CHECKS_SYNC_US_MAX);
	EXPECT("~sync", b->node->told.sync_us = CHECKS_SYNC_US_MAX + 1);
	EXPECT("-sync", s.in_memory = true);
	EXPECT("", b->node->told.disk_free_bytes = 20 * GB);
	EXPECT("-space", b->node->told.disk_free_bytes = 19 * GB);
	EXPECT("~space", b->node->told.disk_low = BYTES_LIT("/h"));
	EXPECT("!space", b->node->told.disk_full = MSG_ROOM_FOR_DELETES);
	EXPECT("-tls", b->router->told.serves_tls = 0);
	EXPECT("-tls", b->router->told.any_key = 1);
	EXPECT("-encryption", b->node->told.keys = BYTES_NONE);
	EXPECT("-metrics", b->told.serves_metrics = 0);
	EXPECT("-boot", b->told.boot = PROCESS_BOOT_BY_HAND);
	EXPECT("-boot", b->told.boot = PROCESS_BOOT_DISABLED);
	EXPECT("?boot", b->told.boot = PROCESS_BOOT_UNKNOWN);
	EXPECT("-version", b->router->version = mem_str("9.0.0"));
}

TEST(a_host_that_starts_fails_no_point)
{
	EXPECT("", b->node->told.keys = BYTES_NONE, b->node->told.keys_counting = 1);
	EXPECT("?metrics ?archive", b->told.starting = 1, b->told.serves_metrics = b->told.has_agent = 0);
	EXPECT("?archive", for (size_t i = 0; i < 3; i++) hosts[i].told.starting = 1, hosts[i].told.has_agent = 0);
}

TEST(the_archive_is_off_the_hosts_and_is_written)
{
	struct cluster_archive *a = &s.cluster.archive;

	EXPECT("-archive ?kit ?verify ?drill", replace(&a->url, NULL));
	EXPECT("", a->endpoint = mem_str("https://h10:9000"));
	EXPECT("-archive", a->endpoint = mem_str("https://h1:9000"));
	EXPECT("?archive", a->endpoint = mem_str("http://[::1]:9000"));
	EXPECT("", replace(&a->url, "dir:/a"), s.local.archive_file_system = mem_str("nfs4"));
	EXPECT("-archive", replace(&a->url, "dir:/a"), s.local.archive_file_system = mem_str("ext4"));
	EXPECT("?archive", replace(&a->url, "dir:/a"));
	EXPECT("-archive", b->told.has_agent = 0);
	EXPECT("!archive", hosts[0].told.has_agent = b->told.has_agent = hosts[2].told.has_agent = 0);
	EXPECT("", b->told.archive_lag_s = 900);
	EXPECT("~archive", b->told.archive_lag_s = 900,
	       hosts[0].told.archive_lag_s = hosts[2].told.archive_lag_s = PROCESS_NEVER);
	EXPECT("-kit", s.local.kit = KIT_STALE);
	EXPECT("?kit", s.local.kit = KIT_UNKNOWN);
	EXPECT("-recovery", MEM_PUSH(s.unprotected, s.unprotected_n, "notes"));
}

static void drilled(struct host *h, uint8_t code, uint64_t ran_days, uint64_t done_days)
{
	h->job = (struct msg_process_job){ PROCESS_JOB_DRILL, code, ran_days * DAY_S, done_days * DAY_S };
}

TEST(the_latest_job_of_any_host_counts)
{
	EXPECT("-verify -drill -scrub", b->told.age_s = 9 * DAY_S);
	EXPECT("-verify -scrub", b->told.age_s = 9 * DAY_S, drilled(hosts, 0, 7, 7));
	EXPECT("-drill", drilled(b, 0, 9, 9));
	EXPECT("-drill", drilled(b, 1, 1, 3), drilled(hosts, 0, 2, 2));
	EXPECT("", drilled(b, 1, 2, 3), drilled(hosts, 0, 1, 1));
	EXPECT("", drilled(b, 3, 1, 2));
	EXPECT("-drill", drilled(b, 3, 1, 9));
	EXPECT("-scrub", s.local.scrub_is_off = true);
}

TEST(what_is_not_reported_does_not_pass)
{
	EXPECT("!health ?boot ?version ?clocks ?files ?cores ?memory ?sync ?space ?tls ?encryption ?metrics ?verify ?drill ?scrub", stop(b));
	EXPECT("?boot ?clocks ?files ?cores ?memory ?sync ?space ?tls ?encryption ?metrics ?verify ?drill ?scrub",
	       b->told.home = BYTES_NONE, b->router->told.serves_tls = 0);
	EXPECT("?sync", b->node->told.sync_us = 0);
	EXPECT("?recovery", s.knows_recovery = false);
}

TEST(hosts_share_a_finding_if_they_share_its_command)
{
	struct buf all = { 0 };

	begin(3, "h", "");
	for (size_t i = 0; i < 3; i++) {
		hosts[i].router->told.serves_tls = 0;
		hosts[i].told.manager = i < 2 ? PROCESS_BY_SYSTEMD : PROCESS_BY_KUBERNETES;
	}
	judge();
	for (const struct checks_finding *f = s.findings; f < s.findings + s.findings_n; f++)
		if (f->level == CHECKS_UNFIT)
			buf_fmt(&all, "%zu %s\n", f->hosts_n, f->command);
	buf_u8(&all, 0);
	CHECK_STR((const char *)all.p, "2 ddb config set tls-listen 0.0.0.0:8443 --home /h && systemctl restart ddb\n"
	                               "1 helm upgrade RELEASE CHART --reuse-values --set tls.secretName=SECRET\n");
	buf_fini(&all);
	status_fini(&s);
}

static void expect_to_fit(const char *prefix, const char *suffix, bool all)
{
	struct buf out = { 0 };
	char *text;

	begin(30, prefix, suffix);
	for (size_t i = 20; i < 27; i++)
		stop(&hosts[i]);
	hosts[28].node->told.sync_us = 999499;
	hosts[28].router->told.recent_requests = hosts[28].router->told.recent_failed = 4000000000;
	hosts[29].node->told.disk_free_bytes = 1023 << 20;
	judge();
	status_overview(&s, all, &(struct layout){ .out = &out, .wraps = true });
	text = buf_take_str(&out);
	for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1)
		CHECK(strcspn(line, "\n") <= LAYOUT_COLUMNS);
	CHECK(strncmp(text, "problem: host", 13) == 0 && strstr(text, "`ddb top --home /h`") != NULL);
	CHECK(strstr(text, "1023M  100%") != NULL && strstr(text, "at 23 of 30 routers") != NULL);
	CHECK((strstr(text, "and 18 more") == NULL) == all);
	free(text);
	status_fini(&s);
}

TEST(the_overview_of_thirty_hosts_fits_and_has_the_worst)
{
	for (int all = 0; all < 2; all++) {
		expect_to_fit("h", "", all);
		expect_to_fit("[2001:db8:85a3:1234:5678:8a2e:1370:73", "]", all);
		expect_to_fit("payments-production-ddb-",
		              ".payments-production-ddb.databases-of-payments.svc.cluster.local", all);
	}
}

TEST(the_thirteen_nodes_of_a_host_share_their_findings)
{
	struct buf out = { 0 };
	char *text;

	begin(39, "h", "");
	join();
	for (unsigned i = 0; i < 2 * 39; i++) {
		char *first = mem_fmt("tls:h%u:700%u", i / 26, 1 + i % 2);

		free(s.processes[i].host);
		s.processes[i].host = endpoint_sibling(first, 1 + i % 26 / 2);
		free(first);
	}
	for (size_t i = 0; i < 13; i++) {
		stop(&hosts[i]);
		hosts[13 + i].node->told.disk_full = MSG_ROOM_FOR_DELETES;
		hosts[26 + i].node->told.clock_far = hosts[26 + i].router->told.keys_stale = 1;
	}
	judge();
	CHECK(s.hosts_n == 3 && checks_count(&s, CHECKS_PROBLEM) == 4);
	CHECK(strstr(s.findings[0].text, "(13 routers, 12 nodes)") != NULL);
	status_overview(&s, true, &(struct layout){ .out = &out, .wraps = true });
	text = buf_take_str(&out);
	for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1)
		CHECK(strcspn(line, "\n") <= LAYOUT_COLUMNS);
	CHECK(strstr(text, "(likewise") != NULL);
	free(text);
	status_fini(&s);
}

static bool advises_finishing(unsigned level, const char *replica, unsigned leaderless)
{
	struct cluster_state_replica r = { 0 };
	struct cluster_state_partition p = { .replicas = &r, .replicas_n = 1 };
	bool found = false;

	begin(3, "h", "");
	if (strcmp(replica, "whole") != 0)
		r.lacks = SAFETY_LACKS_ROWS;
	if (strcmp(replica, "damaged") == 0)
		r.lacks = SAFETY_LACKS_SOME_ROWS;
	s.state.level = level;
	s.state.leaderless = leaderless;
	s.state.partitions = &p;
	s.state.partitions_n = 1;
	judge();
	for (size_t i = 0; i < s.findings_n; i++)
		found |= strstr(s.findings[i].text, "repair does not end, run `ddb upgrade finish`") != NULL;
	s.state.partitions = NULL;
	s.state.partitions_n = 0;
	status_fini(&s);
	return found;
}

TEST(a_repair_that_may_need_a_higher_level_gets_advice)
{
	CHECK(advises_finishing(10, "damaged", 0));
	CHECK(advises_finishing(10, "empty", 1));
	CHECK(!advises_finishing(10, "empty", 0));
	CHECK(!advises_finishing(10, "whole", 1));
	CHECK(!advises_finishing(11, "damaged", 1));
}

int main(int argc, char **argv)
{
	X(each_fault_of_a_host_fails_one_point) X(a_host_that_starts_fails_no_point)
	X(the_archive_is_off_the_hosts_and_is_written)
	X(the_latest_job_of_any_host_counts)
	X(what_is_not_reported_does_not_pass)
	X(hosts_share_a_finding_if_they_share_its_command)
	X(the_overview_of_thirty_hosts_fits_and_has_the_worst)
	X(the_thirteen_nodes_of_a_host_share_their_findings)
	X(a_repair_that_may_need_a_higher_level_gets_advice)
	return check_failures > 0;
}
