#include "host_facts.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log_file.h"
#include "base/mem.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/supervisor.h"
#include "os/descriptors.h"
#include "os/last_run.h"
#include "os/proc.h"
#include "os/resources.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"
#include "settings/sizing_home.h"

#define START_S_MAX 60 /* a host without a router never has the file `port` */

static uint64_t age_s(uint64_t time_s)
{
	uint64_t now_s = clock_wall_us() / 1000000;

	return time_s == 0 ? PROCESS_NEVER : now_s > time_s ? now_s - time_s : 0;
}

static uint64_t file_age_s(const char *home, const char *name)
{
	char *path = mem_fmt("%s/%s", home, name);
	struct stat st;
	uint64_t age = stat(path, &st) == 0 ? age_s((uint64_t)st.st_mtime) : PROCESS_NEVER;

	free(path);
	return age;
}

static void put_jobs(const char *home, struct buf *out)
{
	static const struct {
		const char *file;
		uint64_t per_second;
	} jobs[PROCESS_JOBS] = {
		[PROCESS_JOB_SCRUB] = { "scrub/last", 1000 },
		[PROCESS_JOB_VERIFY] = { "archive-state/verify", 1000000 },
		[PROCESS_JOB_DRILL] = { "archive-state/drill", 1000000 },
	};

	for (uint8_t i = 0; i < PROCESS_JOBS; i++) {
		struct msg_process_job m = { .job = i };
		struct last_run last;

		if (!last_run_read(home, jobs[i].file, &last))
			continue;
		m.code = (uint8_t)last.code;
		m.ran_s = age_s(last.ran / jobs[i].per_second);
		m.done_s = age_s(last.done / jobs[i].per_second);
		MSG_LIST_PUT(out, process_job, &m, MSG_VERSION);
	}
}

/* A desktop's terminal is a unit of systemd, too, so that variable alone means little. */
static enum process_manager find_manager(const char *home)
{
	if (getenv("KUBERNETES_SERVICE_HOST") != NULL)
		return PROCESS_BY_KUBERNETES;
	if (getenv("INVOCATION_ID") == NULL || strcmp(home, HOME_INSTALLED) != 0)
		return PROCESS_BY_HAND;
	return supervisor_level(home) > 0 ? PROCESS_BY_SYSTEMD : PROCESS_BY_UNITS;
}

static bool is_in_our_unit(void)
{
	pid_t self = getpid();

	return proc_cgroup_has(self, "/system.slice/") &&
	       (proc_cgroup_has(self, "/ddb.service\n") || proc_cgroup_has(self, "/ddb-node@"));
}

static bool is_enabled(const char *units)
{
	char *pattern = mem_fmt("/etc/systemd/system/*.wants/%s.service", units);
	glob_t found = { 0 };
	bool is = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;

	globfree(&found);
	free(pattern);
	return is;
}

/* Only a supervisor in the background gives its daemons log files.  Managers keep theirs in the foreground. */
static enum process_boot find_boot(const char *home, enum process_manager manager)
{
	bool in_unit = is_in_our_unit();

	if (manager == PROCESS_BY_KUBERNETES ||
	    ((in_unit || strcmp(home, HOME_INSTALLED) == 0) && (is_enabled("ddb") || is_enabled("ddb-node@*"))))
		return PROCESS_BOOT_STARTS;
	if (in_unit)
		return PROCESS_BOOT_DISABLED;
	return getenv(LOG_FILE_ENV) != NULL ? PROCESS_BOOT_BY_HAND : PROCESS_BOOT_UNKNOWN;
}

/* m points into text.  A setting takes effect at a start, so it counts as it was when this process began. */
static void read_start(const struct daemon *d, struct msg_process_host *m, struct buf *text)
{
	struct settings_list flags = { 0 };
	struct buf why = { 0 };

	if (m->manager != PROCESS_BY_UNITS)
		settings_file_read(d->home, SETTINGS_FILE_FLAGS, &flags, &why);
	m->serves_metrics = settings_list_find(&flags, settings_info(SETTING_METRICS_LISTEN)->name) != NULL ||
	                    settings_state_text(&d->settings, SETTING_METRICS_LISTEN) != NULL;
	settings_list_print(&flags, text);
	m->flags = buf_view(text);
	settings_list_fini(&flags);
	buf_fini(&why);
}

static void read_sizing(const struct daemon *d, struct msg_process_host *m)
{
	struct sizing_host h = sizing_home_facts(d->home, daemon_cluster(d), &d->settings);
	struct sizing automatic;

	m->cores = h.resources.cores;
	if (h.resources.memory_bytes < m->memory_bytes)
		m->memory_bytes = h.resources.memory_bytes;
	m->budget_bytes = sizing_derive(&h).total_bytes;
	h.routers = h.nodes = SIZING_AUTO;
	automatic = sizing_derive(&h);
	m->auto_routers = automatic.routers;
	m->auto_nodes = automatic.nodes * h.zones;
}

void host_facts_add(const struct daemon *d, struct process_state *state)
{
	struct msg_process_host m = {
		.home = bytes_str(d->home),
		.manager = (uint8_t)find_manager(d->home),
		.memory_bytes = resources_available("").memory_bytes,
		.files_max = descriptors_raise_limit(),
		.has_agent = home_has(d->home, &CLUSTER_ARCHIVE[strlen("unix:")]),
		.age_s = file_age_s(d->home, "started"),
		.archive_lag_s = file_age_s(d->home, SETTINGS_ARCHIVE_REACH_FILE),
	};
	struct buf jobs = { 0 }, flags = { 0 };

	if (m.age_s == PROCESS_NEVER) /* no supervisor has run the home */
		m.age_s = file_age_s(d->home, "cluster");
	m.boot = (uint8_t)find_boot(d->home, m.manager);
	m.starting = !home_has(d->home, "port") && file_age_s(d->home, "ddb.pid") < START_S_MAX;
	read_start(d, &m, &flags);
	read_sizing(d, &m);
	put_jobs(d->home, &jobs);
	m.jobs = buf_view(&jobs);
	msg_put_process_host(&state->host, &m, MSG_VERSION);
	buf_fini(&jobs);
	buf_fini(&flags);
}
