/* agent_keys: has the bytes under each key of the archive counted and old keys replaced, and prints metrics. */
#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "crypto/host_keys.h"
#include "home/home.h"
#include "keys/key_usage.h"

#define COUNT_MS 3600000 /* between counts */
#define AGAIN_MS 3000    /* the same, while there is none for this key file */

static bool uses_keys(struct agent *g)
{
	repo_reload_keys(g->a.repo); /* the jobs report a key file that cannot be read */
	return repo_key(g->a.repo) != KEYRING_NONE || home_has(g->a.home, HOST_KEYS_FILE);
}

void agent_keys_count(struct agent *g)
{
	struct key_usage u;
	uint64_t pause_ms;

	if (!uses_keys(g) || key_usage_awaits_adoption(&g->a))
		return;
	pause_ms = !key_usage_load(&g->a, &u) ? AGAIN_MS : key_usage_is_settled(&u) ? COUNT_MS : KEY_USAGE_SETTLE_MS;
	if (g->counted_ms == 0 || clock_ms() >= g->counted_ms + pause_ms) {
		job_start(g->jobs, (const char *const[]){ "key", "--count", "--quiet", NULL });
		if (pause_ms == COUNT_MS && key_usage_has_old(&u))
			job_start(g->jobs, (const char *const[]){ "snapshot", "--old-keys", NULL });
		g->counted_ms = clock_ms();
	}
	key_usage_fini(&u);
}

void agent_keys_print_metrics(void *agent, struct buf *out, struct process_state *state)
{
	struct metrics_gauge one = { 1 }, began_s = { 0 };
	const struct metrics_row counting = METRICS_GAUGE("ddb_archive_key_counting", NULL,
	                                                  "there is no count for the present keys yet", &one);
	const struct metrics_row counted = METRICS_GAUGE("ddb_archive_key_counted_seconds", NULL,
	                                                 "when the last count began, since 1970", &began_s);
	struct agent *g = agent;
	struct key_usage u;
	bool known;

	if (!uses_keys(g))
		return;
	known = key_usage_load(&g->a, &u);
	metrics_set(&began_s, (int64_t)(u.began / 1000000));
	metrics_print(known ? &counted : &counting, 1, out);
	state->m.archive_counting = !known;
	state->m.keys_counted_s = known ? (uint64_t)began_s.v : 0;
	for (size_t i = 0; known && i < u.tally.n; i++)
		process_state_add_key(state, PROCESS_KEY_ARCHIVE, u.tally.v[i].key, u.tally.v[i].bytes);
	for (size_t i = 0; known && i < u.tally.n; i++)
		if (u.tally.v[i].key != KEYRING_NONE && !repo_has_key(g->a.repo, u.tally.v[i].key))
			process_state_add_key(state, PROCESS_KEY_ARCHIVE_MISSING, u.tally.v[i].key, 1);
	if (repo_key(g->a.repo) != KEYRING_NONE)
		process_state_add_key(state, PROCESS_KEY_ARCHIVE_WRITES, repo_key(g->a.repo), 1);
	key_usage_fini(&u);
}
