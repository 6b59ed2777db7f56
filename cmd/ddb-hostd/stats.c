#include "stats.h"

#include <sys/mman.h>

#include "base/log.h"

struct stats *stats_new(void)
{
	struct stats *s = mmap(NULL, sizeof *s, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (s != MAP_FAILED)
		return s;
	log_err("cannot share memory between processes: %m");
	return NULL;
}

void stats_free(struct stats *s)
{
	if (s != NULL)
		munmap(s, sizeof *s);
}

/* Calls are counted instead of reading a clock, so time in which the whole host stood still does not count. */
void stats_second(struct stats *s)
{
	uint64_t rounds = s->rounds.v;

	metrics_set(&s->stalled_s, rounds == s->rounds_seen ? s->stalled_s.v + 1 : 0);
	s->rounds_seen = rounds;
}

void stats_print(void *arg, struct buf *out, struct process_state *state)
{
	const struct stats *s = arg;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_hostd_connections_total", "result=\"served\"", "connections to its port",
		              &s->served),
		METRICS_COUNT("ddb_hostd_connections_total", "result=\"closed\"", NULL, &s->turned_away),
		METRICS_GAUGE("ddb_hostd_connections", NULL, "connections that are being served", &s->clients),
		METRICS_COUNT("ddb_hostd_joins_total", "result=\"admitted\"", "requests to join", &s->admitted),
		METRICS_COUNT("ddb_hostd_joins_total", "result=\"refused\"", NULL, &s->refused),
		METRICS_GAUGE("ddb_hostd_hosts", NULL, "hosts in the cluster file", &s->hosts),
		METRICS_COUNT("ddb_hostd_polls_total", "result=\"answered\"",
		              "requests to autoadmin for the list of hosts", &s->answered),
		METRICS_COUNT("ddb_hostd_polls_total", "result=\"unanswered\"", NULL, &s->unanswered),
		METRICS_GAUGE("ddb_hostd_stalled_seconds", NULL,
		              "time since it last began to look for changes of hosts", &s->stalled_s),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	state->m.stalled_s = (uint64_t)s->stalled_s.v;
}
