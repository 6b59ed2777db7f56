/* What is worth knowing, and no problem. */
#include <string.h>

#include "checks/checks_impl.h"
#include "cli/report.h"
#include "data/ledger.h"

#define NOTE ABOUT(HEALTH, CHECKS_NOTE)
#define NOTE_OF(p) ABOUT(HEALTH, CHECKS_NOTE, .process = (p))

static void note_crashes(struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		if (p->told.audit_after_crash)
			checks_add(s, NOTE_OF(p),
			           "the audit log may lack the last lines before the start of %s, because a router had "
			           "ended abruptly; see LIMITS in ddb-audit(5)",
			           p->name);
		if (p->told.torn_tail)
			checks_add(s, NOTE_OF(p),
			           "%s has cut a torn tail off its log, which is harmless after a power cut; if its "
			           "disk has damaged that tail, the last writes may be lost; see ddb-wal(1)",
			           p->name);
	}
}

static void note_faults(struct status *s)
{
	struct buf names = { 0 };

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.faults)
			buf_fmt(&names, ", %s", p->name);
	if (s->hostd.told.faults)
		buf_str(&names, ", hostd");
	if (names.n > 0)
		checks_add(
			s, NOTE,
			"DDB_FAULT injects faults into %.*s; unless this is a test, restart them without that variable",
			(int)names.n - 2, (const char *)names.p + 2);
	buf_fini(&names);
}

/* Such a partition may need a snapshot with holes, or entries from other logs. */
static bool has_hard_repair(const struct cluster_state *c)
{
	for (const struct cluster_state_partition *p = c->partitions; p < c->partitions + c->partitions_n; p++)
		for (const struct cluster_state_replica *r = p->replicas; r < p->replicas + p->replicas_n; r++)
			if (r->lacks & (c->leaderless > 0 ? SAFETY_LACKS_ANY_ROWS : SAFETY_LACKS_HOLES))
				return true;
	return false;
}

/* The first transaction creates the ledger. */
static void note_level(struct status *s)
{
	if (s->state.level < FORMAT_LEVEL_OLDER_ENTRIES && has_hard_repair(&s->state))
		checks_add(s, NOTE,
		           "below format level %u, a partition cannot recover from older copies, or from a damaged "
		           "replica; if its repair does not end, run `ddb upgrade finish`",
		           FORMAT_LEVEL_OLDER_ENTRIES);
	for (size_t i = 0; s->state.level < FORMAT_LEVEL_COMMIT_TIMES && i < s->state.tables_n; i++)
		if (strcmp(s->state.tables[i], LEDGER_TABLE) == 0)
			checks_add(s, NOTE,
			           "below format level %u, restores of several tables to one time may have only a part "
			           "of a transaction; run `ddb upgrade finish`",
			           FORMAT_LEVEL_COMMIT_TIMES);
}

static void note_leftovers(struct status *s)
{
	struct buf size = { 0 };

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		report_amount(&size, p->told.leftover_bytes);
		if (p->told.leftover_bytes > 0)
			checks_add(s, NOTE_OF(p),
			           "%s has set %.*s of old files aside, as lost-* or *rescue* in its directory or in "
			           "its mounts; delete them when the cluster is healthy and you miss no data; see "
			           "FILES in ddb-node(8)",
			           p->name, BYTES_ARG(size));
		buf_clear(&size);
	}
	for (size_t i = 0; i < s->local.leftovers_n; i++) {
		report_amount(&size, s->local.leftovers[i].bytes);
		checks_add(s, NOTE, "%s has %.*s of a node that is not in the cluster; delete it if you miss no data",
		           s->local.leftovers[i].dir, BYTES_ARG(size));
		buf_clear(&size);
	}
	buf_fini(&size);
}

void checks_notes(struct status *s)
{
	if (s->state.active && !s->state.balancing)
		checks_add(s, NOTE, "balancing is off; `ddb node balance on` switches it on");
	if (s->state.policy_mode != NULL && strcmp(s->state.policy_mode, "log") == 0)
		checks_add(s, NOTE, "policies are not enforced, only logged; `ddb policy mode enforce` enforces them");
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.audit_lost > 0)
			checks_add(s, NOTE_OF(p),
			           "%s has lost %" PRIu64
			           " of its lines for audit logs since it started; see LIMITS in ddb-audit(5)",
			           p->name, p->told.audit_lost);
	note_crashes(s);
	note_faults(s);
	note_leftovers(s);
	note_level(s);
	if (s->state.archive_note != NULL)
		checks_add(s, NOTE, "%s", s->state.archive_note);
	if (s->state.redundancy != NULL && !s->in_memory)
		checks_add(s, NOTE, "%s", s->state.redundancy);
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.unused_definitions > 0)
			checks_add(s, NOTE_OF(p),
			           "requests had unused attribute definitions, which DynamoDB would refuse; the "
			           "warnings are in %s/log/%s.log, or on the terminal of `ddb local`",
			           s->home, p->name);
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.index_gaps > 0)
			checks_add(s, NOTE_OF(p),
			           "a global index has missed changes since %s started, whose log names the partition; "
			           "if its table refuses writes, delete the index and create it again",
			           p->name);
	if (s->state.loss != NULL && s->state.losses > 1)
		checks_add(s, NOTE, "the latest loss of %llu within a day in `ddb events`, at %.19sZ: %s",
		           (unsigned long long)s->state.losses, s->state.loss_time, s->state.loss);
	else if (s->state.loss != NULL)
		checks_add(s, NOTE, "the latest loss in `ddb events`, at %.19sZ: %s", s->state.loss_time,
		           s->state.loss);
	for (size_t i = 0; i < s->state.stalled_n; i++)
		checks_add(s,
		           ABOUT(HEALTH, CHECKS_NOTE, .process = checks_process_of(s, s->state.stalled[i].node),
		                 .topic = s->state.stalled[i].why),
		           "the drain of node %s waits: %s", s->state.stalled[i].node, s->state.stalled[i].why);
	for (size_t i = 0; i < s->gone_n; i++)
		checks_add(s, NOTE, "%s was removed from the cluster; its line in %s/cluster can be deleted",
		           s->gone[i], s->home);
}
