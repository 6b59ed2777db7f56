/* The problems, each of which makes the cluster unhealthy. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "checks/checks_impl.h"
#include "daemon/host_watch.h"
#include "home/supervisor.h"

#define HOSTD_FAILS "ddb-hostd of this host does not answer (%s), so the cluster file may miss changes of hosts; "
#define HOSTD_STALLED_S_MAX 20 /* longer than it waits for hosts that hang */

void checks_processes(struct status *s)
{
	if (s->local.loss != NULL)
		checks_add(s, ABOUT(HEALTH, CHECKS_PROBLEM), "%s %s", s->home, s->local.loss);
	for (size_t i = 0; i < s->processes_n; i++) {
		const struct status_process *p = &s->processes[i];
		char *text = status_verdict_of_process(s, p);

		/* Each one that hangs here has its own command. */
		if (text != NULL && (s->local.loss == NULL || p->host != NULL))
			checks_add(s,
			           ABOUT(HEALTH, CHECKS_PROBLEM, .process = p->hangs == 0 ? p : NULL,
			                 .topic = p->absence == STATUS_HANGS ? "hangs" : "absent"),
			           "%s", text);
		free(text);
	}
	checks_add(s, ABOUT(HEALTH, CHECKS_OK), "all %zu processes answer", s->processes_n);
}

const struct status_process *checks_process_of(const struct status *s, const char *node)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->node != NULL && strcmp(p->node->name, node) == 0)
			return p;
	return NULL;
}

void checks_unheard(struct status *s)
{
	for (size_t i = 0; i < s->state.nodes_n; i++) {
		const struct status_process *p = checks_process_of(s, s->state.nodes[i].name);

		if (!s->state.nodes[i].up && (p == NULL || p->up))
			checks_add(s, ABOUT(HEALTH, CHECKS_PROBLEM, .process = p),
			           "autoadmin does not hear from node %s; see `ddb events`", s->state.nodes[i].name);
	}
	if (s->state.json.n == 0)
		checks_add(s, ABOUT(HEALTH, CHECKS_PROBLEM), "%.*s; see the log of ddb-autoadmin", BYTES_ARG(s->why));
	if (!status_verdict_all_answer(s) && s->local.disk_is_full)
		checks_add(s, ABOUT(SPACE, CHECKS_PROBLEM),
		           "%" PRIu64
		           " MB are left on the disk of %s: writes are refused, reads and deletes of tables go on",
		           s->local.free_bytes >> 20, s->home);
}

void checks_reported(struct status *s)
{
	for (size_t i = 0; i < s->state.troubles_n; i++) {
		const struct cluster_state_trouble *t = &s->state.troubles[i];

		/*
		 * This home's scrub findings are read from its files: autoadmin lags behind a run that has just ended.
		 * Links are known from the processes themselves.
		 */
		if (strcmp(t->kind, "disk") == 0)
			checks_add(s,
			           ABOUT(HEALTH, CHECKS_PROBLEM, .kind = "disk",
			                 .process = checks_process_of(s, t->source), .topic = "hung disk"),
			           "%s", t->text);
		else if (strcmp(t->kind, "link") != 0 &&
		         (strcmp(t->kind, "scrub") != 0 || strcmp(t->source, s->local.source) != 0))
			checks_add_trouble(s, t->kind, "%s", t->text);
	}
	if (s->local.scrub_trouble != NULL)
		checks_add_trouble(s, "scrub", "%s", s->local.scrub_trouble);
}

void checks_far_clocks(struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.clock_far)
			checks_add(s, TROUBLE_OF(p, CLOCKS, "clock"),
			           "the clock of %s agrees with no majority of the nodes: it is %+.1f s from the "
			           "cluster's time, "
			           "and the clocks are %.1f s apart; have NTP set the clocks of all hosts",
			           p->name, (double)(int64_t)p->told.clock_ahead_us / 1e6,
			           (double)p->told.clock_spread_us / 1e6);
}

void checks_stale_keys(struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.keys_stale)
			checks_add(s, TROUBLE_OF(p, HEALTH, "keys"),
			           "%s cannot use its changed credentials file, so root keys that were deleted there "
			           "still work; its log says what to correct",
			           p->name);
}

void checks_access(struct status *s)
{
	const uint64_t age_s_max = 15; /* longer than a failover of autoadmin */

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		if (p->told.access_records > 0 && p->told.access_age_s > age_s_max)
			checks_add(s, TROUBLE_OF(p, HEALTH, "keys"),
			           "%s has heard from no autoadmin for %.0f s, so it does not learn of revoked keys "
			           "and new policies; check ddb-autoadmin, and the network between them",
			           p->name, (double)p->told.access_age_s);
		if (p->told.audit_failing)
			checks_add(s, TROUBLE_OF(p, HEALTH, "audit"),
			           "%s cannot write the audit log, and loses its lines; check the directory log of "
			           "its home, and that disk",
			           p->name);
	}
}

/* autoadmin compares the archive, the peers and the root keys.  Each process tells its flags for other settings. */
static void find_overrides(struct status *s, const struct status_process *p, const struct settings_doc *doc)
{
	struct bytes rest = p->told.settings, part;
	struct msg_process_setting m;

	while (msg_list_next(&rest, &part) && msg_get_process_setting(part, &m, MSG_VERSION)) {
		char *name = mem_copy(m.name.p, m.name.n);
		const struct bytes *wanted = settings_list_find(&doc->list, name);

		if (m.from_flag && wanted != NULL && !bytes_eq(*wanted, m.value))
			checks_add(s, ABOUT(HEALTH, CHECKS_PROBLEM, .kind = "settings", .process = p, .topic = name),
			           "a flag gives %s the setting %s = %.*s, but the cluster's is %.*s; start it without "
			           "that flag, or run `ddb config set %s %.*s`",
			           p->name, name, BYTES_ARG(m.value), BYTES_ARG(*wanted), name, BYTES_ARG(m.value));
		free(name);
	}
}

void checks_settings(struct status *s)
{
	if (s->local.settings_fault.n > 0)
		checks_add_trouble(s, "settings", "this host would not start again until its settings are mended: %.*s",
		                   BYTES_ARG(s->local.settings_fault));
	for (size_t i = 0; i < s->processes_n; i++)
		find_overrides(s, &s->processes[i], &s->local.settings);
}

void checks_hostd(struct status *s)
{
	if (s->hostd.hangs != 0)
		checks_add_trouble(s, "hosts", HOSTD_FAILS "`kill -9 %d` restarts it", "it hangs", (int)s->hostd.hangs);
	else if (s->local.hostd_fault != NULL)
		checks_add_trouble(s, "hosts", HOSTD_FAILS "see %s/log/hostd.log", s->local.hostd_fault, s->home);
	else if (s->hostd.told.stalled_s > HOSTD_STALLED_S_MAX)
		checks_add_trouble(
			s, "hosts",
			"ddb-hostd of this host has not looked for changes of hosts for %.0f s, so the cluster file "
			"may miss them; restart ddb-hostd",
			(double)s->hostd.told.stalled_s);
}

static void find_supervisor(struct status *s)
{
	if (s->supervising.up || s->supervising.absence != STATUS_HANGS)
		return;
	checks_add_trouble(
		s, "process",
		"the supervisor of this host hangs, so it restarts no process that dies; send SIGCONT to the "
		"process in %s/ddb.pid, or else kill it and run `ddb up`",
		s->home);
}

/* The level of the supervisor on the host of p, if that is another host; with p NULL, on this one.  0: not known. */
static unsigned level_on(const struct status *s, const struct status_process *p)
{
	if (p == NULL)
		return s->local.supervisor_level;
	if (p->told.supervisor_level < 1 || p->host == NULL || p->here)
		return 0;
	return p->told.supervisor_level;
}

/* "the supervisor of host b", if its level is known and below this one; to be freed.  Else NULL. */
static char *supervisor_below(const struct status *s, size_t i, unsigned level)
{
	const struct status_process *p = i < s->processes_n ? &s->processes[i] : NULL;
	unsigned its = level_on(s, p);
	char *host, *name;

	if (its == 0 || its >= level)
		return NULL;
	host = p != NULL ? host_watch_name(&s->cluster, p->host) : NULL;
	name = host != NULL ? mem_fmt("the supervisor of host %s", host) : mem_str("the supervisor of this host");
	free(host);
	return name;
}

static void find_old_supervisors(struct status *s)
{
	for (size_t i = 0; i <= s->processes_n; i++) {
		char *name = supervisor_below(s, i, s->cluster.level);

		if (name != NULL)
			checks_add_trouble(
				s, "version",
				"%s is of an earlier version and cannot read the cluster file, so it starts no "
				"scrub, no new node and no relay; " SUPERVISOR_RESTART,
				name);
		free(name);
	}
}

static void note_old_supervisors(struct status *s)
{
	for (size_t i = 0; i <= s->processes_n && s->cluster.level <= SUPERVISOR_LEVEL_UNTOLD; i++) {
		char *name = supervisor_below(s, i, SUPERVISOR_LEVEL_UNTOLD + 1);

		if (name != NULL)
			checks_add(s, ABOUT(HEALTH, CHECKS_NOTE),
			           "%s is of an earlier version, which `ddb deploy` cannot replace; before `ddb "
			           "upgrade finish`, " SUPERVISOR_RESTART,
			           name);
		free(name);
	}
}

void checks_supervisors(struct status *s)
{
	find_supervisor(s);
	find_old_supervisors(s);
	note_old_supervisors(s);
}

/* Without a quorum autoadmin reports nothing, but this host's nodes may know why there is none. */
void checks_control(struct status *s)
{
	if (!s->state.active && s->local.notice != NULL)
		checks_add_trouble(s, "history", "%s", s->local.notice);
	if (s->state.json.n > 0 && !s->state.active)
		checks_add_trouble(
			s, "control",
			"no autoadmin is active, so no table is created, changed or repaired; a majority of the "
			"nodes must be up");
}

static void add_holder(struct buf *text, uint64_t bytes, const char *what)
{
	if (bytes >> 20 > 0)
		buf_fmt(text, "; %" PRIu64 " MB %s", bytes >> 20, what);
}

static void find_full_disk(struct status *s, const struct status_process *p)
{
	const struct msg_process_state *m = &p->told;
	struct buf text = { 0 };

	if (m->disk_full == MSG_ROOM_FOR_ALL && m->paused == 0)
		return;
	buf_fmt(&text, "%.0f MB are left on the disk of %s: ", (double)m->disk_free_bytes / (1 << 20), p->name);
	if (m->disk_full != MSG_ROOM_FOR_ALL)
		buf_fmt(&text,
		        "writes are refused unless two other replicas have room; reads and deletes of tables go on; ");
	if (m->paused > 0)
		buf_fmt(&text, "the node has paused %" PRIu32 " of its replicas until there is room; ", m->paused);
	buf_fmt(&text, "add space, or delete %s",
	        m->disk_full == MSG_ROOM_FOR_DELETES || m->paused > 0 ? "items or tables" : "tables");
	add_holder(&text, m->lacking_bytes, "more would probably let a snapshot fit");
	add_holder(&text, m->change_log_bytes,
	           "are changes of streams and global tables, which include deleted items: wait until they expire, or "
	           "lower the setting stream-bytes");
	add_holder(&text, m->lagging_log_bytes, "of log are kept for replicas that lag: bring their nodes back");
	add_holder(&text, m->unarchived_bytes,
	           "of log are kept for the archive: repair it (`ddb-archive status`), "
	           "or accept a gap in recovery and lower the setting keep-unarchived");
	checks_add(s,
	           ABOUT(SPACE, CHECKS_PROBLEM, .kind = "disk", .command = checks_command(s, NULL, "ddb du"),
	                 .process = p, .topic = "full disk"),
	           "%.*s", BYTES_ARG(buf_view(&text)));
	buf_fini(&text);
}

void checks_full_disks(struct status *s)
{
	for (size_t i = 0; i < s->processes_n; i++)
		find_full_disk(s, &s->processes[i]);
}
