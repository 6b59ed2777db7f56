#include "audit/audit.h"

#include <stdlib.h>

#include "audit/audit_limit.h"
#include "audit/audit_writer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/metrics.h"

struct audit {
	struct audit_writer *writer;
	struct audit_limit strangers, callers;
	uint64_t untold; /* refusals that were left out since the last line that said so */
	uint64_t unsent;
	struct buf text;
	struct metrics_count lines, omitted;
};

struct audit *audit_open(const char *home)
{
	struct audit *a = mem_new(sizeof *a);

	a->writer = audit_writer_open(home);
	if (audit_writer_follows_crash(a->writer))
		audit_add(a, &(struct audit_line){ .kind = AUDIT_GAP, .outcome = BYTES_LIT("crash") });
	return a;
}

void audit_close(struct audit *a)
{
	if (a == NULL)
		return;
	audit_tick(a);
	audit_writer_close(a->writer);
	buf_fini(&a->text);
	free(a);
}

/* Strangers can vary all else for free, so only their address counts. */
static bool admits(struct audit *a, const struct audit_line *line)
{
	const struct bytes parts[] = { line->key, line->operation, line->action, line->resources, line->outcome };
	uint64_t hash = bytes_fnv(BYTES_FNV, line->source);

	if (line->caller.n == 0)
		return audit_limit_admits(&a->strangers, hash, clock_ms());
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		hash = bytes_fnv(hash, parts[i]);
	return audit_limit_admits(&a->callers, hash, clock_ms());
}

void audit_add(struct audit *a, const struct audit_line *line)
{
	if (a == NULL)
		return;
	if (line->kind == AUDIT_REFUSAL && !admits(a, line)) {
		metrics_add(&a->omitted, 1);
		a->untold++;
		return;
	}
	metrics_add(&a->lines, 1);
	buf_clear(&a->text);
	audit_line_put(&a->text, line, clock_wall_us());
	audit_writer_put(a->writer, line->kind, buf_view(&a->text));
}

void audit_tick(struct audit *a)
{
	if (a->untold > 0)
		audit_add(a, &(struct audit_line){
				     .kind = AUDIT_GAP, .outcome = BYTES_LIT("omitted"), .count = a->untold });
	a->untold = 0;
	if (audit_writer_is_failing(a->writer))
		audit_writer_retry(a->writer);
}

void audit_count_unsent(struct audit *a)
{
	a->unsent++;
}

void audit_metrics(struct audit *a, struct buf *out, struct process_state *state)
{
	const struct metrics_count lost = { audit_writer_lost(a->writer) + a->unsent };
	const struct metrics_gauge failing = { audit_writer_is_failing(a->writer) };
	const struct metrics_gauge crash = { audit_writer_follows_crash(a->writer) };
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_router_audit_lines_total", NULL, "lines for the audit log", &a->lines),
		METRICS_COUNT("ddb_router_audit_lost_total", NULL,
		              "lines that could not be written, or given to a peer", &lost),
		METRICS_GAUGE("ddb_router_audit_failing", NULL, "1: the audit log loses lines now", &failing),
		METRICS_GAUGE("ddb_router_audit_after_crash", NULL,
		              "1: the audit log may lack the last lines of an earlier router", &crash),
		METRICS_COUNT("ddb_router_audit_omitted_total", NULL, "refusals beyond the audit log's rate",
		              &a->omitted),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	state->m.audit_failing = failing.v != 0;
	state->m.audit_after_crash = crash.v != 0;
	state->m.audit_lost = lost.v;
}
