/* Would the data come back after a loss?  The archive, the recovery kit, and the jobs that test the copies. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "checks/checks_impl.h"
#include "cli/figure.h"
#include "cli/quote.h"
#include "os/endpoint.h"

#define LAG_S_MAX 300
#define JOB_AGE_S_MAX (8 * 86400) /* the rarest timer is weekly */
#define BUCKET "s3://BUCKET/ddb"
#define START_AGENT "run `ddb-archive agent` beside each router, as `ddb up` and ddb-archive.service do"

/* The agent of a lone host is among its processes, and is missed there. */
void checks_agents(struct status *s)
{
	if (status_sum_lacks_agent(s)) {
		checks_add_trouble(s, "archive",
		                   "the cluster has an archive, but no host runs its agent, so nothing is archived and "
		                   "backups fail; " START_AGENT);
		return;
	}
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (s->cluster.archive.url == NULL || !h->known || h->routers_up == 0 || h->told.has_agent)
			continue;
		if (h->told.starting)
			checks_add(s, ABOUT(ARCHIVE, CHECKS_UNKNOWN, h), CHECKS_STARTING);
		else
			checks_add(s, ABOUT(ARCHIVE, CHECKS_UNFIT, h),
			           "no agent of the archive runs, so requests for backups fail there; " START_AGENT);
	}
}

static char *set_bucket(const struct status *s)
{
	if (s->manager == PROCESS_BY_KUBERNETES)
		return mem_str(HELM "archive.url=" BUCKET ",archive.secretName=SECRET");
	return checks_command(s, NULL, "ddb config set archive " BUCKET);
}

/* To be freed. */
static char *host_of_url(const char *url)
{
	const char *scheme_end = strstr(url, "://"), *host = scheme_end != NULL ? scheme_end + 3 : url;

	return host[0] == '[' ? mem_copy(host + 1, strcspn(host + 1, "]")) : mem_copy(host, strcspn(host, ":/"));
}

static void judge_bucket(struct status *s, const char *endpoint)
{
	char *server = host_of_url(endpoint);
	size_t i = 0;

	while (i < s->hosts_n && (s->hosts[i].addr == NULL || !cluster_is_at(s->hosts[i].addr, server)))
		i++;
	if (i < s->hosts_n)
		checks_add(s, ABOUT(ARCHIVE, CHECKS_UNFIT, .command = set_bucket(s)),
		           "the bucket's server is host %s of this cluster, so the archive is lost with it",
		           s->hosts[i].name);
	else if (endpoint_is_loopback(server))
		checks_add(s, ABOUT(ARCHIVE, CHECKS_UNKNOWN),
		           "the bucket is reached at %s, which does not show where it keeps its data", server);
	free(server);
}

static void judge_directory(struct status *s, const char *url)
{
	static const char *const remote[] = { "nfs",  "nfs4",   "cifs",           "smb3",
		                              "ceph", "lustre", "fuse.glusterfs", "fuse.sshfs" };
	const char *type = s->local.archive_file_system;

	if (type == NULL) {
		checks_add(s, ABOUT(ARCHIVE, CHECKS_UNKNOWN), "the file system of %s is not known", url);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(remote); i++)
		if (strcmp(type, remote[i]) == 0)
			return;
	checks_add(s, ABOUT(ARCHIVE, CHECKS_UNFIT, .command = set_bucket(s)),
	           "%s is on a file system of this host (%s), and is lost with it; a new archive begins empty", url,
	           type);
}

void checks_archive(struct status *s)
{
	const struct cluster_archive *a = &s->cluster.archive;

	if (s->archive_lag_s != PROCESS_NEVER && s->archive_lag_s > LAG_S_MAX)
		checks_add(s, ABOUT(ARCHIVE, CHECKS_WARNING, .command = checks_command(s, NULL, "ddb-archive status")),
		           "the archive lags by %s, so a recovery would lack the writes of that time",
		           figure_seconds(s->archive_lag_s).text);
	if (a->url == NULL) {
		checks_add(s, ABOUT(ARCHIVE, CHECKS_UNFIT, .command = set_bucket(s)), "%s",
		           status_sum_has_archive(s) ? "the archive is in the home, and is lost with it"
		                                     : "there is no archive, so there are no backups");
		return;
	}
	if (!cluster_archives_all(&s->cluster))
		judge_directory(s, a->url);
	else if (a->endpoint != NULL)
		judge_bucket(s, a->endpoint);
	if (!s->state.active || (s->archive_lag_s == PROCESS_NEVER && !s->all_known))
		checks_add(s, ABOUT(ARCHIVE, CHECKS_UNKNOWN),
		           "whether it works is not known, because some host does not report");
	if (s->archive_lag_s == PROCESS_NEVER) /* if there is a table to follow, its agent reports a trouble soon */
		checks_add(s, ABOUT(ARCHIVE, CHECKS_PENDING), "%s follows no table yet", a->url);
	checks_add(s, ABOUT(ARCHIVE, CHECKS_OK), "%s", a->url);
}

void checks_recovery(struct status *s)
{
	size_t n = s->unprotected_n;
	struct buf loop = { 0 };
	char *one;

	if (!s->knows_recovery) {
		checks_add(s, ABOUT(RECOVERY, CHECKS_UNKNOWN), "no autoadmin has listed the tables");
		return;
	}
	if (n == 0) {
		checks_add(s, ABOUT(RECOVERY, CHECKS_OK), "no table lacks point-in-time recovery");
		return;
	}
	buf_str(&loop, n > 1 ? "for t in" : "ddb recovery");
	for (size_t i = 0; i < n; i++) {
		buf_str(&loop, " ");
		quote_sh(&loop, s->unprotected[i]);
	}
	one = checks_command(s, NULL, n > 1 ? "; do ddb recovery $t on" : " on");
	buf_fmt(&loop, "%s%s", one, n > 1 ? "; done" : "");
	checks_add(s, ABOUT(RECOVERY, CHECKS_UNFIT, .command = buf_take_str(&loop)), "%zu %s point-in-time recovery", n,
	           n > 1 ? "tables lack" : "table lacks");
	free(one);
}

void checks_kit(struct status *s)
{
	if (s->cluster.archive.url == NULL)
		checks_add(s, ABOUT(KIT, CHECKS_UNKNOWN), "a recovery kit needs an archive outside the home");
	else if (s->local.kit == KIT_UNKNOWN)
		checks_add(s, ABOUT(KIT, CHECKS_UNKNOWN), "the keys of this host cannot be read");
	else if (s->local.kit == KIT_CURRENT)
		checks_add(s, ABOUT(KIT, CHECKS_OK), "the last recovery kit is up to date");
	else
		checks_add(s, ABOUT(KIT, CHECKS_UNFIT, .command = checks_command(s, NULL, "ddb kit save ddb.kit")),
		           "%s; save one, and keep it with any earlier ones, away from the hosts and the archive",
		           s->local.kit == KIT_STALE ? "the archive or a key has changed since the last recovery kit"
		                                     : "there is no recovery kit");
}

static void judge_job(struct status *s, enum process_job job, enum checks_point point, const char *command)
{
	const struct status_job *j = &s->jobs[job];
	struct checks_about about = { .point = point, .level = CHECKS_UNFIT };
	char *text;

	if (j->failed) {
		about.host = j->host;
		text = mem_fmt("the last run has failed %s ago, with exit status %u; another run says why",
		               figure_seconds(j->ran_s).text, j->code);
	} else if (j->done_s <= JOB_AGE_S_MAX) {
		about.level = CHECKS_OK;
		text = mem_fmt("passed %s ago", figure_seconds(j->done_s).text);
	} else if (!s->all_known) {
		about.level = CHECKS_UNKNOWN;
		text = mem_str("it may have run on a host that does not report");
	} else if (j->done_s == PROCESS_NEVER && s->age_s <= JOB_AGE_S_MAX) {
		about.level = CHECKS_PENDING;
		text = mem_fmt("none yet; the first is due within %s", figure_seconds(JOB_AGE_S_MAX - s->age_s).text);
	} else {
		text = mem_fmt("none has passed for %s; run one now, and %s",
		               figure_seconds(j->done_s != PROCESS_NEVER ? j->done_s : s->age_s).text,
		               job == PROCESS_JOB_VERIFY ? "see log/archive.log for why the agent's checks do not pass"
		                                         : "have a timer repeat it");
	}
	about.command = about.level == CHECKS_UNFIT ? checks_command(s, about.host, command) : NULL;
	checks_add(s, about, "%s", text);
	free(text);
}

void checks_jobs(struct status *s)
{
	if (s->local.scrub_is_off && s->jobs[PROCESS_JOB_SCRUB].done_s > JOB_AGE_S_MAX)
		checks_add(s, ABOUT(SCRUB, CHECKS_UNFIT, .command = checks_command(s, NULL, "ddb config unset scrub")),
		           "the scrub is off, so damage stays unnoticed");
	judge_job(s, PROCESS_JOB_SCRUB, CHECKS_SCRUB, "ddb-scrub run");
	if (status_sum_has_archive(s)) {
		judge_job(s, PROCESS_JOB_VERIFY, CHECKS_VERIFY, "ddb-archive verify");
		judge_job(s, PROCESS_JOB_DRILL, CHECKS_DRILL, "ddb-archive drill");
	} else {
		checks_add(s, ABOUT(VERIFY, CHECKS_UNKNOWN), "there is no archive");
		checks_add(s, ABOUT(DRILL, CHECKS_UNKNOWN), "there is no archive");
	}
}
