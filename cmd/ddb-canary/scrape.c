#include "scrape.h"

#include <stdio.h>
#include <string.h>

#include "base/metrics.h"
#include "calls/metrics_merge.h"
#include "calls/metrics_page.h"

#define LABELS_BYTES (2 * CLUSTER_NAME_MAX + 16)

static const char *const verdicts[TALLY_VERDICTS] = { "ok", "failed", "wrong", "refused" };

static int64_t read_us(void *us)
{
	const uint64_t *value = us;

	return (int64_t)*value;
}

static void put_lags(struct canary *c, struct buf *out)
{
	uint64_t us[FAILOVER_REGIONS_MAX][FAILOVER_REGIONS_MAX];
	struct metrics_row row[FAILOVER_REGIONS_MAX * FAILOVER_REGIONS_MAX];
	char labels[ARRAY_LEN(row)][LABELS_BYTES];
	size_t rows = 0;

	pthread_mutex_lock(&c->lock);
	memcpy(us, c->lag_us, sizeof us);
	pthread_mutex_unlock(&c->lock);
	for (unsigned from = 0; from < c->regions; from++)
		for (unsigned to = 0; to < c->regions; to++) {
			if (from == to)
				continue;
			snprintf(labels[rows], sizeof labels[rows], "from=\"%s\",to=\"%s\"", c->o.regions->v[from].name,
			         c->o.regions->v[to].name);
			row[rows] = (struct metrics_row)METRICS_CALL_TIME("ddb_canary_replication_lag_seconds",
			                                                  labels[rows],
			                                                  "age of the newest beacon that has arrived",
			                                                  read_us, &us[from][to]);
			rows++;
		}
	metrics_print(row, rows, out);
}

static void put_region_metrics(struct canary *c, struct buf *out)
{
	struct metrics_count served[FAILOVER_REGIONS_MAX] = { 0 }, failovers = { 0 };
	struct metrics_gauge healthy[FAILOVER_REGIONS_MAX] = { 0 };
	struct metrics_row row[2 * FAILOVER_REGIONS_MAX + 1];
	char labels[FAILOVER_REGIONS_MAX][LABELS_BYTES];
	struct failover f;

	pthread_mutex_lock(&c->lock);
	f = c->failover;
	pthread_mutex_unlock(&c->lock);
	for (unsigned r = 0; r < f.n; r++) {
		snprintf(labels[r], sizeof labels[r], "region=\"%s\"", c->o.regions->v[r].name);
		metrics_add(&served[r], f.region[r].served);
		metrics_set(&healthy[r], failover_is_healthy(&f, r));
		row[r] = (struct metrics_row)METRICS_COUNT("ddb_canary_served_total", labels[r],
		                                           "requests that a region has served", &served[r]);
		row[f.n + r] = (struct metrics_row)METRICS_GAUGE("ddb_canary_region_healthy", labels[r],
		                                                 "1 if the region passes its health checks",
		                                                 &healthy[r]);
	}
	metrics_add(&failovers, f.failovers);
	row[2 * f.n] = (struct metrics_row)METRICS_COUNT("ddb_canary_failovers_total", NULL,
	                                                 "requests that one region served after another had not",
	                                                 &failovers);
	metrics_print(row, 2 * f.n + 1, out);
	put_lags(c, out);
}

void scrape_own(void *canary, struct buf *out, struct process_state *state)
{
	struct canary *c = canary;
	struct metrics_count n[TALLY_OPS][TALLY_VERDICTS], wrong = { 0 };
	struct metrics_gauge succeeded = { 0 };
	struct metrics_row row[TALLY_OPS * TALLY_VERDICTS + 2];
	char labels[TALLY_OPS][TALLY_VERDICTS][64];
	size_t rows = 0;

	(void)state;
	pthread_mutex_lock(&c->lock);
	for (int op = 0; op < TALLY_OPS; op++) {
		for (int v = 0; v < TALLY_VERDICTS; v++) {
			n[op][v] = (struct metrics_count){ 0 };
			metrics_add(&n[op][v], c->tally.total[op][v]);
			snprintf(labels[op][v], sizeof labels[op][v], "op=\"%s\",result=\"%s\"", tally_names[op],
			         verdicts[v]);
			row[rows++] = (struct metrics_row)METRICS_COUNT("ddb_canary_requests_total", labels[op][v],
			                                                "requests of the canary", &n[op][v]);
		}
		metrics_add(&wrong, c->tally.total[op][TALLY_WRONG]);
	}
	metrics_set(&succeeded, (int64_t)c->tally.succeeded_at);
	pthread_mutex_unlock(&c->lock);
	row[rows++] = (struct metrics_row)METRICS_COUNT("ddb_canary_wrong_total", NULL, "wrong answers", &wrong);
	row[rows++] = (struct metrics_row)METRICS_GAUGE("ddb_canary_last_success_time_seconds", NULL,
	                                                "when a request succeeded last", &succeeded);
	metrics_print(row, rows, out);
	if (c->regions > 1)
		put_region_metrics(c, out);
}

void scrape_all(void *scrape, struct buf *out)
{
	const struct scrape *g = scrape;
	struct metrics_merge *all = metrics_merge_new("instance");
	struct buf own = { 0 };
	char name[AVAILABILITY_NAME_BYTES + 8];
	struct cluster now = { 0 };
	bool follows = g->cluster->hosts_n > 0 && cluster_load(g->canary->o.home, &now) == 0;
	size_t n;

	metrics_merge_ask(all, g->canary->o.home, follows ? &now : g->cluster, METRICS_PAGE_WAIT_MS, &n);
	cluster_fini(&now);
	scrape_own(g->canary, &own, NULL);
	metrics_print_process(&own);
	snprintf(name, sizeof name, "canary-%s", g->canary->o.zone);
	metrics_merge_add(all, name, buf_view(&own));
	metrics_merge_print(all, out);
	buf_fini(&own);
	metrics_merge_free(all);
}
