/* The overview of `ddb status`: one screen for a terminal, and the same facts as lines for a pipe and as JSON. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "cli/figure.h"
#include "cli/layout.h"
#include "json/json.h"
#include "status/status.h"

#define LABEL_COLUMNS 10
#define FIGURE_COLUMNS 46 /* of a host's row, after its name and zone */
#define ZONE_COLUMNS_MAX 16
#define HOSTS_SHOWN 12
#define FINDINGS_SHOWN 5 /* of each level */
#define SLOW_US 100000
#define FEW_REFUSALS 10 /* are no lead: a client that starts asks for tables that do not exist yet */

/* --- the cluster, a line for each subject.  A function that appends nothing has no line. */

static void tell_requests(const struct status *s, struct buf *out)
{
	if (s->traffic.routers == 0)
		buf_str(out, "unknown: no router reports them");
	else if (s->traffic.requests == 0)
		buf_str(out, "none in the last minute");
	else
		buf_fmt(out, "%s/s in the last minute", figure_rate(s->traffic.requests).text);
	if (s->traffic.routers > 0 && s->traffic.routers < s->routers)
		buf_fmt(out, ", at %zu of %zu routers", s->traffic.routers, s->routers);
	else if (s->traffic.routers > 0 && s->routers_are_local && s->hosts_n > 1)
		buf_str(out, ", at this host");
}

static void tell_errors(const struct status *s, struct buf *out)
{
	const struct status_traffic *t = &s->traffic;

	if (t->failed > 0)
		buf_fmt(out, "%s/s failed (see `ddb events`)", figure_rate(t->failed).text);
	if (t->throttled > 0)
		buf_fmt(out, "%s%s/s throttled (see `ddb top`)", out->n > 0 ? ", " : "",
		        figure_rate(t->throttled).text);
	if (t->refusals > 0 && t->refusals <= FEW_REFUSALS)
		buf_fmt(out, "%s%" PRIu64 " refused in the last minute", out->n > 0 ? ", " : "", t->refusals);
	else if (t->refusals > 0)
		buf_fmt(out, "%s%s/s refused (see `ddb trace --errors`)", out->n > 0 ? ", " : "",
		        figure_rate(t->refused).text);
	if (out->n == 0 && t->routers > 0)
		buf_str(out, "none");
}

static void tell_latency(const struct status *s, struct buf *out)
{
	uint64_t p99 = status_sum_latency_us(&s->traffic, 0.99);

	if (p99 > 0)
		buf_fmt(out, "p50 %s, p99 %s", figure_us(status_sum_latency_us(&s->traffic, 0.5)).text,
		        figure_us(p99).text);
	else if (s->traffic.routers > 0)
		buf_str(out, "-");
	if (p99 >= SLOW_US) /* the estimate may be up to twice too high */
		buf_fmt(out, " (`ddb trace --slow %dms` shows if it lasts)", SLOW_US / 2000);
}

static void tell_data(const struct status *s, struct buf *out)
{
	size_t n = 0;

	for (size_t i = 0; i < s->state.tables_n; i++)
		n += s->state.tables[i][0] != '#';
	if (s->state.active)
		buf_fmt(out, "%zu table%s", n, n == 1 ? "" : "s");
	if (s->state.active && s->local.demands_encryption)
		buf_str(out, ", encrypted at rest");
}

static void tell_archive(const struct status *s, struct buf *out)
{
	if (!status_sum_has_archive(s)) {
		buf_str(out, "none");
		return;
	}
	if (s->archive_lag_s != PROCESS_NEVER)
		buf_fmt(out, "%s behind", figure_seconds(s->archive_lag_s).text);
	else
		buf_str(out, s->all_known ? "follows no table" : "lag unknown");
	buf_fmt(out, ", in %s", s->cluster.archive.url != NULL ? s->cluster.archive.url : "the home");
}

static void tell_job(const struct status *s, enum process_job job, bool is_off, struct buf *out)
{
	const struct status_job *j = &s->jobs[job];

	if (j->ran_s == PROCESS_NEVER)
		buf_str(out, !s->all_known ? "unknown" : is_off ? "off" : "none yet");
	else
		buf_fmt(out, "%s %s ago",
		        j->failed      ? "failed"
		        : j->code != 0 ? "interrupted"
		                       : "passed",
		        figure_seconds(j->ran_s).text);
}

static void tell_verify(const struct status *s, struct buf *out)
{
	if (status_sum_has_archive(s))
		tell_job(s, PROCESS_JOB_VERIFY, false, out);
}

static void tell_scrub(const struct status *s, struct buf *out)
{
	tell_job(s, PROCESS_JOB_SCRUB, s->local.scrub_is_off, out);
}

static void tell_regions(const struct status *s, struct buf *out)
{
	if (s->regions_n > 0)
		buf_fmt(out, "this is %s", s->cluster.region);
	for (size_t i = 0; i < s->regions_n; i++)
		buf_fmt(out, "; %s is %s", s->regions[i].name, s->regions[i].state);
}

static const struct {
	const char *label;
	void (*tell)(const struct status *s, struct buf *out);
	bool in_pipe; /* the tables of a pipe lack it */
} subjects[] = {
	{ "requests", tell_requests, true },
	{ "errors", tell_errors, true },
	{ "latency", tell_latency, true },
	{ "data", tell_data, false },
	{ "archive", tell_archive, true },
	{ "verify", tell_verify, true },
	{ "scrub", tell_scrub, true },
	{ "regions", tell_regions, false },
	{ "endpoint", status_show_endpoint, false },
};

/* To be freed. */
static char *subject_text(const struct status *s, size_t i)
{
	struct buf text = { 0 };

	subjects[i].tell(s, &text);
	return buf_take_str(&text);
}

/* --- the table of hosts */

static enum layout_colour colour_of_host(const struct status_host *h)
{
	if (h->up < h->processes)
		return LAYOUT_RED;
	return h->disk_low || h->used_percent > CHECKS_USED_PERCENT_MAX || h->sync_us > CHECKS_SYNC_US_MAX
	               ? LAYOUT_YELLOW
	               : LAYOUT_PLAIN;
}

static unsigned urgency_of(const struct status_host *h)
{
	return (colour_of_host(h) == LAYOUT_RED ? 400 : colour_of_host(h) == LAYOUT_YELLOW ? 200 : 0) + h->used_percent;
}

static bool is_among_worst(const struct status *s, const struct status_host *h)
{
	size_t worse = 0;

	for (const struct status_host *x = s->hosts; x < s->hosts + s->hosts_n; x++)
		worse += urgency_of(x) > urgency_of(h) || (urgency_of(x) == urgency_of(h) && x < h);
	return worse < HOSTS_SHOWN;
}

struct host_columns {
	int name, zone; /* zone 0: the zones say nothing, and are left out */
};

static struct host_columns measure_hosts(const struct status *s)
{
	size_t name = strlen("HOST"), zone = strlen("ZONE");
	bool has_zones = false;

	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		has_zones |= h->addr != NULL && h->zone != NULL && strcmp(h->zone, h->name) != 0;
		zone = MAX(zone, h->zone != NULL ? strlen(h->zone) : 0);
		name = MAX(name, strlen(h->name));
	}
	zone = has_zones ? MIN(zone, ZONE_COLUMNS_MAX) + 2 : 0;
	return (struct host_columns){ (int)MIN(name < LABEL_COLUMNS ? LABEL_COLUMNS : name + 2,
		                               LAYOUT_COLUMNS - FIGURE_COLUMNS - zone),
		                      (int)zone };
}

/* Any part of a name may be what tells it from others, so a long one gets its own line.  Zones differ at the end. */
static void put_host_row(struct layout *p, struct host_columns c, enum layout_colour colour, const char *const cell[9])
{
	const char *name = cell[0], *zone = c.zone > 0 ? cell[1] : "";
	char *cut = strlen(zone) > ZONE_COLUMNS_MAX ? mem_fmt("..%s", zone + strlen(zone) - (ZONE_COLUMNS_MAX - 2))
	                                            : mem_str(zone),
	     *row;

	if (strlen(name) >= (size_t)c.name) {
		layout_text(p, name);
		name = "";
	}
	row = mem_fmt("%-*s%-*s%-7s %5s %5s %6s %5s %6s %6s", c.name, name, c.zone, cut, cell[2], cell[3], cell[4],
	              cell[5], cell[6], cell[7], cell[8]);
	layout_label(p, colour, row, 0);
	layout_text(p, "");
	free(row);
	free(cut);
}

static void put_host(struct layout *p, struct host_columns c, const struct status_host *h)
{
	const struct status_traffic *t = &h->traffic;
	uint64_t p99 = status_sum_latency_us(t, 0.99);
	char *used = mem_fmt("%u%%", h->used_percent);

	put_host_row(p, c, colour_of_host(h),
	             (const char *const[]){
			     h->name,
			     h->zone != NULL ? h->zone : "-",
			     status_sum_state(h),
			     h->nodes_up > 0 ? figure_bytes(h->free_bytes).text : "-",
			     h->disk_bytes > 0 ? used : "-",
			     h->sync_us > 0 ? figure_us(h->sync_us).text : "-",
			     t->routers > 0 ? figure_rate(t->requests).text : "-",
			     t->routers > 0 ? figure_rate(t->failed).text : "-",
			     p99 > 0 ? figure_us(p99).text : "-",
		     });
	free(used);
}

static void put_more(struct layout *p, size_t n, const char *what)
{
	char *text = mem_fmt("and %zu more%s; `ddb status -v` shows all", n, what);

	layout_label(p, LAYOUT_PLAIN, "", LABEL_COLUMNS);
	layout_text(p, text);
	free(text);
}

static void put_hosts(const struct status *s, bool all, struct layout *p)
{
	static const char *const titles[] = {
		"HOST", "ZONE", "STATE", "FREE", "USED", "SYNC", "REQ/S", "FAIL/S", "P99"
	};
	struct host_columns c = measure_hosts(s);

	put_host_row(p, c, LAYOUT_FAINT, titles);
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++)
		if (all || is_among_worst(s, h))
			put_host(p, c, h);
	if (!all && s->hosts_n > HOSTS_SHOWN)
		put_more(p, s->hosts_n - HOSTS_SHOWN, ", none of them worse");
}

/* --- the three forms */

static void put_findings(const struct status *s, enum checks_level level, bool all, struct layout *p)
{
	const char *label = level == CHECKS_PROBLEM ? "problem:" : level == CHECKS_WARNING ? "warning:" : "note:";
	enum layout_colour colour = level == CHECKS_PROBLEM   ? LAYOUT_RED
	                            : level == CHECKS_WARNING ? LAYOUT_YELLOW
	                                                      : LAYOUT_FAINT;
	size_t n = 0;

	for (size_t i = 0; i < s->findings_n; i++) {
		char *text;

		if (s->findings[i].level != level || (++n > FINDINGS_SHOWN && !all))
			continue;
		text = status_verdict_line(&s->findings[i]);
		layout_label(p, colour, label, strlen(label) + 1);
		layout_text(p, text);
		free(text);
	}
	if (n > FINDINGS_SHOWN && !all)
		put_more(p, n - FINDINGS_SHOWN, "");
}

void status_overview(const struct status *s, bool all, struct layout *p)
{
	char *text = mem_fmt("all %zu processes answer, %s", s->processes_n,
	                     checks_count(s, CHECKS_WARNING) > 0 ? "but something needs attention" : "no problems");

	if (status_verdict_is_healthy(s)) {
		layout_label(p, LAYOUT_GREEN, "healthy:", strlen("healthy: "));
		layout_text(p, text);
	}
	free(text);
	put_findings(s, CHECKS_PROBLEM, all, p);
	put_findings(s, CHECKS_WARNING, all, p);
	layout_text(p, "");
	put_hosts(s, all, p);
	layout_text(p, "");
	for (size_t i = 0; i < ARRAY_LEN(subjects); i++) {
		text = subject_text(s, i);
		if (text[0] != '\0') {
			layout_label(p, LAYOUT_FAINT, subjects[i].label, LABEL_COLUMNS);
			layout_text(p, text);
		}
		free(text);
	}
	layout_text(p, "");
	put_findings(s, CHECKS_NOTE, all, p);
	if (!all) {
		layout_label(p, LAYOUT_FAINT,
		             "more: ddb status -v, ddb top (load), ddb du (space), ddb doctor (set-up)", 0);
		layout_text(p, "");
	}
}

/* Each line begins with a word that no other has, so a script that looks for a process or a node finds what it did. */
void status_overview_lines(const struct status *s, struct buf *out)
{
	buf_str(out, "\n");
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++)
		if (h->disk_bytes > 0)
			buf_fmt(out, "summary: host %s: %s free, %u%% used, median sync %s\n", h->name,
			        figure_bytes(h->free_bytes).text, h->used_percent,
			        h->sync_us > 0 ? figure_us(h->sync_us).text : "-");
	for (size_t i = 0; i < ARRAY_LEN(subjects); i++) {
		char *text = subject_text(s, i);

		if (subjects[i].in_pipe && text[0] != '\0')
			buf_fmt(out, "summary: %s: %s\n", subjects[i].label, text);
		free(text);
	}
}

static void write_known(struct json_write *w, const char *name, bool known, double v, unsigned decimals)
{
	if (known)
		json_put_double(w, name, v, decimals);
	else
		json_put_null(w, name);
}

static void write_traffic(struct json_write *w, const struct status_traffic *t)
{
	uint64_t p50 = status_sum_latency_us(t, 0.5), p99 = status_sum_latency_us(t, 0.99);

	json_put_object(w, "requests");
	json_put_u64(w, "routers", t->routers);
	write_known(w, "per_second", t->routers > 0, t->requests, 2);
	write_known(w, "failed_per_second", t->routers > 0, t->failed, 2);
	write_known(w, "throttled_per_second", t->routers > 0, t->throttled, 2);
	write_known(w, "refused_per_second", t->routers > 0, t->refused, 2);
	write_known(w, "p50_ms", p99 > 0, (double)p50 / 1000, 3);
	write_known(w, "p99_ms", p99 > 0, (double)p99 / 1000, 3);
	json_write_object_end(w);
}

static void write_host(struct json_write *w, const struct status_host *h)
{
	json_write_object(w);
	json_put_str(w, "host", h->name);
	json_put_optional(w, "zone", h->addr != NULL ? h->zone : NULL);
	json_put_str(w, "state", status_sum_state(h));
	json_put_u64(w, "nodes", h->nodes);
	json_put_u64(w, "routers", h->routers);
	write_known(w, "cores", h->known, h->told.cores, 0);
	write_known(w, "free_bytes", h->nodes_up > 0, (double)h->free_bytes, 0);
	write_known(w, "disk_bytes", h->disk_bytes > 0, (double)h->disk_bytes, 0);
	write_known(w, "sync_ms", h->sync_us > 0, (double)h->sync_us / 1000, 3);
	write_known(w, "memory_bytes", h->known, (double)h->told.memory_bytes, 0);
	write_known(w, "open_files_max", h->known, (double)h->told.files_max, 0);
	write_traffic(w, &h->traffic);
	json_write_object_end(w);
}

static void write_job(struct json_write *w, const char *name, const struct status_job *j)
{
	json_put_object(w, name);
	write_known(w, "ran_seconds_ago", j->ran_s != PROCESS_NEVER, (double)j->ran_s, 0);
	write_known(w, "exit_code", j->ran_s != PROCESS_NEVER, j->code, 0);
	write_known(w, "passed_seconds_ago", j->done_s != PROCESS_NEVER, (double)j->done_s, 0);
	json_write_object_end(w);
}

static void write_findings(struct json_write *w, const char *name, const struct status *s, enum checks_level level)
{
	json_put_array(w, name);
	for (size_t i = 0; i < s->findings_n; i++)
		if (s->findings[i].level == level) {
			char *text = status_verdict_line(&s->findings[i]);

			json_write_str(w, text);
			free(text);
		}
	json_write_array_end(w);
}

void status_overview_json(const struct status *s, struct json_write *w)
{
	json_put_array(w, "hosts");
	for (size_t i = 0; i < s->hosts_n; i++)
		write_host(w, &s->hosts[i]);
	json_write_array_end(w);
	write_traffic(w, &s->traffic);
	json_put_object(w, "archive");
	json_put_optional(w, "url", s->cluster.archive.url);
	write_known(w, "lag_seconds", s->archive_lag_s != PROCESS_NEVER, (double)s->archive_lag_s, 0);
	json_write_object_end(w);
	write_job(w, "scrub", &s->jobs[PROCESS_JOB_SCRUB]);
	write_job(w, "verify", &s->jobs[PROCESS_JOB_VERIFY]);
	write_job(w, "drill", &s->jobs[PROCESS_JOB_DRILL]);
	write_findings(w, "warnings", s, CHECKS_WARNING);
	write_findings(w, "notes", s, CHECKS_NOTE);
}
