/* Sums up what the processes have told, by host and for the cluster.  A host may have any number of each kind. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "daemon/host_watch.h"
#include "status/status.h"

static void add_traffic(struct status_traffic *t, const struct msg_process_state *m)
{
	struct bytes rest = m->recent_times, part;
	struct msg_process_times times;
	double seconds = (double)m->recent_ms / 1000;

	if (m->recent_ms == 0)
		return;
	t->routers++;
	t->requests += (double)m->recent_requests / seconds;
	t->failed += (double)m->recent_failed / seconds;
	t->throttled += (double)m->recent_throttled / seconds;
	t->refusals += m->recent_refused;
	t->refused += (double)m->recent_refused / seconds;
	while (msg_list_next(&rest, &part) && msg_get_process_times(part, &times, MSG_VERSION))
		t->times.step[MIN(times.step, METRICS_PARSE_STEPS - 1)] += (double)times.count;
}

uint64_t status_sum_latency_us(const struct status_traffic *t, double quantile)
{
	return (uint64_t)(1000 * metrics_parse_times_at(&t->times, NULL, quantile));
}

static bool has_host_key(const struct msg_process_state *m)
{
	struct bytes rest = m->keys, part;
	struct msg_process_key k;

	while (msg_list_next(&rest, &part) && msg_get_process_key(part, &k, MSG_VERSION))
		if (k.use == PROCESS_KEY_WRITES && k.key != KEYRING_NONE)
			return true;
	return m->keys_counting != 0; /* only a node with a key counts, and it names the key afterwards */
}

static void add_jobs(struct status *s, const struct status_host *h, struct bytes rest)
{
	struct msg_process_job m;
	struct bytes part;

	while (msg_list_next(&rest, &part) && msg_get_process_job(part, &m, MSG_VERSION) && m.job < PROCESS_JOBS) {
		struct status_job *j = &s->jobs[m.job];

		j->done_s = MIN(j->done_s, m.done_s);
		if (m.ran_s < j->ran_s)
			*j = (struct status_job){ .done_s = j->done_s,
				                  .ran_s = m.ran_s,
				                  .host = h,
				                  .code = m.code,
				                  .failed = m.code != DDB_EXIT_DONE && m.code != DDB_EXIT_INCOMPLETE };
	}
}

static void add_host_facts(struct status *s, struct status_host *h, struct bytes facts)
{
	struct msg_process_host m;

	if (!msg_get_process_host(facts, &m, MSG_VERSION))
		return;
	if (h->nodes_told++ == 0)
		h->told = m;
	h->told.files_max = MIN(h->told.files_max, m.files_max);
	h->told.memory_bytes = MIN(h->told.memory_bytes, m.memory_bytes);
	h->told.has_agent |= m.has_agent;
	if (m.manager <= PROCESS_BY_KUBERNETES && m.manager > s->manager)
		s->manager = m.manager;
	s->archive_lag_s = MIN(s->archive_lag_s, m.archive_lag_s);
	s->age_s = MAX(s->age_s, m.age_s != PROCESS_NEVER ? m.age_s : 0);
	add_jobs(s, h, m.jobs);
}

static void add_node_facts(struct status *s, struct status_host *h, const struct status_process *p)
{
	const struct msg_process_state *m = &p->told;
	unsigned used = m->disk_bytes > m->disk_free_bytes
	                        ? 100 - (unsigned)(100.0 * (double)m->disk_free_bytes / (double)m->disk_bytes)
	                        : 0;
	double ahead_s = (double)(int64_t)m->clock_ahead_us / 1e6;

	if (h->nodes_up++ == 0 || used > h->used_percent) {
		h->used_percent = used;
		h->free_bytes = m->disk_free_bytes;
		h->disk_bytes = m->disk_bytes;
	}
	if (m->sync_us > h->sync_us) {
		h->sync_us = m->sync_us;
		h->slowest = p->name;
	}
	if (fabs(ahead_s) > fabs(h->clock_ahead_s))
		h->clock_ahead_s = ahead_s;
	h->clock_spread_us = MAX(h->clock_spread_us, m->clock_spread_us);
	h->disk_low |= m->disk_low.n > 0;
	h->nodes_keyed += has_host_key(m);
	add_host_facts(s, h, m->host);
}

static void add_to_host(struct status *s, struct status_host *h, const struct status_process *p)
{
	h->processes++;
	h->up += p->up;
	h->resident_bytes += p->told.resident_bytes;
	if (!p->up)
		h->absence = p->absence;
	if (p->node != NULL && h->nodes++ == 0)
		h->zone = p->node->zone;
	if (p->node != NULL && p->up)
		add_node_facts(s, h, p);
	if (strcmp(p->kind, "router") == 0) {
		h->routers++;
		h->routers_up += p->up;
		h->routers_tls += p->told.serves_tls != 0;
		h->any_key |= p->told.any_key != 0;
		add_traffic(&h->traffic, &p->told);
	}
	h->known = h->nodes > 0 && h->nodes_told == h->nodes;
}

/* A process at a Unix socket belongs to the host of the node that is here.  If there is none, it has no host. */
static struct status_host *host_of_process(struct status *s, const struct status_process *p)
{
	const char *addr = p->host != NULL ? p->host : s->local.addr;
	struct status_host *h = s->hosts;

	for (; h < s->hosts + s->hosts_n; h++)
		if (addr == NULL || h->addr == NULL ? addr == h->addr : status_hosts_is_same(addr, h->addr))
			return h;
	if (p->host == NULL && p->node == NULL)
		return NULL;
	s->hosts_n++;
	h->addr = addr;
	h->name = addr != NULL ? host_watch_name(&s->cluster, addr) : mem_str("localhost");
	return h;
}

void status_sum(struct status *s)
{
	s->hosts = mem_new((s->processes_n + 1) * sizeof *s->hosts);
	s->archive_lag_s = PROCESS_NEVER;
	for (size_t i = 0; i < PROCESS_JOBS; i++)
		s->jobs[i] = (struct status_job){ .done_s = PROCESS_NEVER, .ran_s = PROCESS_NEVER };
	for (size_t i = 0; i < s->processes_n; i++) /* the hosts get the order of their nodes */
		if (s->processes[i].node != NULL)
			host_of_process(s, &s->processes[i]);
	for (struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		struct status_host *h = host_of_process(s, p);

		p->runs_on = h;
		if (h != NULL)
			add_to_host(s, h, p);
		add_traffic(&s->traffic, &p->told);
		s->routers += strcmp(p->kind, "router") == 0;
		s->routers_are_local |= strcmp(p->kind, "router") == 0 && p->host == NULL;
	}
	s->routers_are_local |= s->routers == 0;
	s->all_known = true;
	for (size_t i = 0; i < s->hosts_n; i++)
		s->all_known &= s->hosts[i].known;
}

void status_sum_fini(struct status *s)
{
	while (s->hosts_n > 0)
		free(s->hosts[--s->hosts_n].name);
	free(s->hosts);
}

bool status_sum_has_archive(const struct status *s)
{
	return s->cluster.archive.url != NULL || (s->hosts_n > 0 && s->hosts[0].addr == NULL);
}

/* Only nodes report agents, and one may run beside a router on a host without a node. */
static bool has_node_beside(const struct status *s, const struct status_process *p)
{
	for (size_t i = 0; p->host != NULL && i < s->cluster.nodes_n; i++)
		if (status_hosts_is_same(p->host, s->cluster.nodes[i].addr))
			return true;
	return p->host == NULL;
}

bool status_sum_lacks_agent(const struct status *s)
{
	struct msg_process_host m;

	if (s->cluster.archive.url == NULL)
		return false;
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		if (strcmp(p->kind, "archive") == 0 || (strcmp(p->kind, "router") == 0 && !has_node_beside(s, p)))
			return false;
		if (p->node != NULL &&
		    (!msg_get_process_host(p->told.host, &m, MSG_VERSION) || m.has_agent || m.starting))
			return false;
	}
	return true;
}

const char *status_sum_state(const struct status_host *h)
{
	if (h->up > 0)
		return h->up == h->processes ? "up" : "partial";
	return h->absence == STATUS_HANGS ? "hangs" : h->absence == STATUS_FOREIGN ? "foreign" : "down";
}
