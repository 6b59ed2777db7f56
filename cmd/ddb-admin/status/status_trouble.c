/* Finds troubles: what is wrong although the processes answer. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "admin/children.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "daemon/host_watch.h"
#include "home/here.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "home/supervisor.h"
#include "join/join_link.h"
#include "join/join_list.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_file.h"
#include "status/status.h"

#define HOSTD_FAILS "ddb-hostd of this host does not answer (%s), so the cluster file may miss changes of hosts; "
#define HOSTD_STALLED_S_MAX 20 /* longer than it waits for hosts that hang */

void status_trouble(struct status *s, const char *kind, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	MEM_PUSH(s->troubles, s->troubles_n, (struct status_trouble){ mem_str(kind), text });
}

static void copy_troubles(struct status *s)
{
	char *here = trouble_source(s->home);

	for (size_t i = 0; i < s->state.troubles_n; i++) {
		const struct cluster_state_trouble *t = &s->state.troubles[i];

		/*
		 * This home's scrub findings are read from its files: autoadmin lags behind a run that has just ended.
		 * Links are known from the processes themselves.
		 */
		if (strcmp(t->kind, "link") != 0 && (strcmp(t->kind, "scrub") != 0 || strcmp(t->source, here) != 0))
			status_trouble(s, t->kind, "%s", t->text);
	}
	free(here);
}

static void find_clocks(struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.clock_far)
			status_trouble(s, "clock",
			               "the clock of %s agrees with no majority of the nodes: it is %+.1f s from the "
			               "cluster's time, "
			               "and the clocks are %.1f s apart; have NTP set the clocks of all hosts",
			               p->name, (double)(int64_t)p->told.clock_ahead_us / 1e6,
			               (double)p->told.clock_spread_us / 1e6);
}

static void find_stale_keys(struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.keys_stale)
			status_trouble(
				s, "keys",
				"%s cannot use its changed credentials file, so root keys that were deleted there "
				"still work; its log says what to correct",
				p->name);
}

static void find_access(struct status *s)
{
	const uint64_t age_s_max = 15; /* longer than a failover of autoadmin */

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		if (p->told.access_records > 0 && p->told.access_age_s > age_s_max)
			status_trouble(
				s, "keys",
				"%s has heard from no autoadmin for %.0f s, so it does not learn of revoked keys "
				"and new policies; check ddb-autoadmin, and the network between them",
				p->name, (double)p->told.access_age_s);
		if (p->told.audit_failing)
			status_trouble(s, "audit",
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
			status_trouble(
				s, "settings",
				"a flag gives %s the setting %s = %.*s, but the cluster's is %.*s; start it without "
				"that flag, or run `ddb config set %s %.*s`",
				p->name, name, BYTES_ARG(m.value), BYTES_ARG(*wanted), name, BYTES_ARG(m.value));
		free(name);
	}
}

static void find_settings(struct status *s)
{
	struct settings_list of_host;
	struct buf why = { 0 };
	struct settings_doc doc;

	if (settings_file_read(s->home, SETTINGS_FILE_HOST, &of_host, &why) < 0)
		status_trouble(s, "settings", "this host would not start again until its settings are mended: %.*s",
		               BYTES_ARG(why));
	settings_list_fini(&of_host);
	buf_fini(&why);
	settings_copy_load(s->home, &doc);
	for (size_t i = 0; i < s->processes_n; i++)
		find_overrides(s, &s->processes[i], &doc);
	settings_msg_fini(&doc);
}

/* The ddb-hostd of an earlier version has no socket.  A handshake shows that it serves. */
static void try_hostd_port(struct status *s)
{
	const struct cluster_host *self = host_cert_self(s->home, &s->cluster);
	const struct cluster_node *node = self != NULL ? cluster_node(&s->cluster, self->name) : NULL;
	struct join_link l;
	struct tls_ctx *tls;
	struct endpoint at;

	if (node == NULL || !join_list_host_of(bytes_str(node->addr), &at) || (tls = join_link_ctx(s->home)) == NULL)
		return;
	if (!join_link_dial(&l, tls, &at))
		status_trouble(s, "hosts", HOSTD_FAILS "see %s/log/hostd.log", l.why, s->home);
	join_link_close(&l);
	tls_ctx_free(tls);
}

static void find_hostd(struct status *s)
{
	if (s->hostd.hangs != 0)
		status_trouble(s, "hosts", HOSTD_FAILS "`kill -9 %d` restarts it", "it hangs", (int)s->hostd.hangs);
	else if (!s->hostd.up)
		try_hostd_port(s);
	else if (s->hostd.told.stalled_s > HOSTD_STALLED_S_MAX)
		status_trouble(
			s, "hosts",
			"ddb-hostd of this host has not looked for changes of hosts for %.0f s, so the cluster file "
			"may miss them; restart ddb-hostd",
			(double)s->hostd.told.stalled_s);
}

static void find_supervisor(struct status *s)
{
	if (s->supervising.up || s->supervising.absence != STATUS_HANGS)
		return;
	status_trouble(s, "process",
	               "the supervisor of this host hangs, so it restarts no process that dies; send SIGCONT to the "
	               "process in %s/ddb.pid, or else kill it and run `ddb up`",
	               s->home);
}

/* A supervisor tells its level before it starts a daemon.  So one that has no daemon yet is not old. */
static unsigned level_here(const struct status *s)
{
	unsigned level = s->up > 0 ? supervisor_level(s->home) : 0;
	struct children all;

	if (level != SUPERVISOR_LEVEL_UNTOLD || s->supervisor == 0 || !children_are_visible(s->supervisor))
		return level;
	children_list(s->supervisor, &all);
	level = all.n > 0 ? level : 0;
	children_fini(&all);
	return level;
}

/* The level of the supervisor on the host of p, if that is another host; with p NULL, on this one.  0: not known. */
static unsigned level_on(const struct status *s, const struct status_process *p)
{
	if (p == NULL)
		return level_here(s);
	if (p->told.supervisor_level < 1 || p->host == NULL || here_has_addr(s->home, p->host))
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
			status_trouble(s, "version",
			               "%s is of an earlier version and cannot read the cluster file, so it starts no "
			               "scrub, no new node and no relay; " SUPERVISOR_RESTART,
			               name);
		free(name);
	}
}

void status_note_supervisors(const struct status *s)
{
	for (size_t i = 0; i <= s->processes_n && s->cluster.level <= SUPERVISOR_LEVEL_UNTOLD; i++) {
		char *name = supervisor_below(s, i, SUPERVISOR_LEVEL_UNTOLD + 1);

		if (name != NULL)
			log_info("note: %s is of an earlier version, which `ddb deploy` cannot replace; before `ddb "
			         "upgrade finish`, " SUPERVISOR_RESTART,
			         name);
		free(name);
	}
}

/* Without a quorum autoadmin reports nothing, but this host's nodes may know why there is none. */
static void find_notice(struct status *s)
{
	char *notice = s->state.active ? NULL : home_notice(s->home, &s->cluster);

	if (notice != NULL)
		status_trouble(s, "history", "%s", notice);
	free(notice);
}

static void add_holder(struct buf *text, uint64_t bytes, const char *what)
{
	if (bytes >> 20 > 0)
		buf_fmt(text, "; %" PRIu64 " MB %s", bytes >> 20, what);
}

static void find_full_disk(struct status *s, const char *name, const struct msg_process_state *m)
{
	struct buf text = { 0 };

	if (m->disk_full == MSG_ROOM_FOR_ALL && m->paused == 0)
		return;
	buf_fmt(&text, "%.0f MB are left on the disk of %s: ", (double)m->disk_free_bytes / (1 << 20), name);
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
	status_trouble(s, "disk", "%.*s", BYTES_ARG(buf_view(&text)));
	buf_fini(&text);
}

void status_find_troubles(struct status *s)
{
	char *findings = trouble_of_scrub(s->home);

	status_links_find(s);
	find_notice(s);
	if (s->state.json.n > 0 && !s->state.active)
		status_trouble(s, "control",
		               "no autoadmin is active, so no table is created, changed or repaired; a majority of the "
		               "nodes must be up");
	for (size_t i = 0; i < s->processes_n; i++)
		find_full_disk(s, s->processes[i].name, &s->processes[i].told);
	find_clocks(s);
	find_stale_keys(s);
	find_access(s);
	find_settings(s);
	status_encryption_find(s);
	find_hostd(s);
	find_supervisor(s);
	find_old_supervisors(s);
	copy_troubles(s);
	if (findings != NULL)
		status_trouble(s, "scrub", "%s", findings);
	free(findings);
}

void status_free_troubles(struct status *s)
{
	for (size_t i = 0; i < s->troubles_n; i++) {
		free(s->troubles[i].kind);
		free(s->troubles[i].text);
	}
	free(s->troubles);
}
