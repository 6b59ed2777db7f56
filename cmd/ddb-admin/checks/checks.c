#include "checks/checks.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "checks/checks_impl.h"
#include "cli/quote.h"

/* The first problem is the verdict, so likely causes come first. */
static void (*const table[])(struct status *s) = {
	checks_processes,   status_links_find, checks_control,  checks_full_disks, checks_far_clocks,
	checks_stale_keys,  checks_access,     checks_settings, checks_encryption, checks_hostd,
	checks_supervisors, checks_reported,   checks_agents,   checks_unheard,    checks_zones,
	checks_boot,        checks_version,    checks_clocks,   checks_files,      checks_cores,
	checks_memory,      checks_sync,       checks_space,    checks_tls,        checks_metrics,
	checks_archive,     checks_recovery,   checks_kit,      checks_jobs,       checks_notes,
};

static const struct {
	const char *name;
	const char *kind; /* of the troubles that fail this point; the other kinds fail the first */
} points[CHECKS_POINTS] = {
	[CHECKS_HEALTH] = { "health", "" },
	[CHECKS_ZONES] = { "zones", "" },
	[CHECKS_BOOT] = { "boot", "" },
	[CHECKS_VERSION] = { "version", "version" },
	[CHECKS_CLOCKS] = { "clocks", "clock" },
	[CHECKS_FILES] = { "files", "" },
	[CHECKS_CORES] = { "cores", "" },
	[CHECKS_MEMORY] = { "memory", "" },
	[CHECKS_SYNC] = { "sync", "" },
	[CHECKS_SPACE] = { "space", "" },
	[CHECKS_TLS] = { "tls", "" },
	[CHECKS_ENCRYPTION] = { "encryption", "encryption" },
	[CHECKS_METRICS] = { "metrics", "" },
	[CHECKS_ARCHIVE] = { "archive", "archive" },
	[CHECKS_RECOVERY] = { "recovery", "" },
	[CHECKS_KIT] = { "kit", "" },
	[CHECKS_VERIFY] = { "verify", "" },
	[CHECKS_DRILL] = { "drill", "" },
	[CHECKS_SCRUB] = { "scrub", "scrub" },
};

void checks_run(struct status *s)
{
	for (size_t i = 0; i < ARRAY_LEN(table); i++)
		table[i](s);
	for (size_t i = 0; i < s->findings_n; i++) {
		struct checks_finding *f = &s->findings[i];
		char *first = f->text;

		if (f->alike == 0)
			continue;
		f->text = mem_fmt("%s (likewise %zu more of its host)", first, f->alike);
		free(first);
	}
}

static void free_finding(struct checks_finding *f)
{
	free(f->kind);
	free(f->topic);
	free(f->text);
	free(f->command);
	free(f->hosts);
}

void checks_fini(struct status *s)
{
	while (s->findings_n > 0)
		free_finding(&s->findings[--s->findings_n]);
	free(s->findings);
	s->findings = NULL;
}

/* --- adding findings */

static bool says_the_same(const struct checks_finding *x, const struct checks_finding *y)
{
	return x->point == y->point && strcmp(x->text, y->text) == 0 &&
	       strcmp(x->command != NULL ? x->command : "", y->command != NULL ? y->command : "") == 0;
}

static bool joins_finding(struct status *s, const struct status_process *p, const char *topic)
{
	for (size_t i = 0; p != NULL && p->host != NULL && s->cluster.hosts_n > 0 && i < s->findings_n; i++) {
		struct checks_finding *f = &s->findings[i];

		if (f->process != NULL && status_hosts_are_siblings(p, f->process) && strcmp(f->topic, topic) == 0) {
			f->alike++;
			return true;
		}
	}
	return false;
}

void checks_add(struct status *s, struct checks_about about, const char *fmt, ...)
{
	struct checks_finding f = { .point = about.point, .level = about.level, .command = about.command };
	size_t i = about.host != NULL ? 0 : s->findings_n;
	va_list ap;

	f.process = about.process;
	f.topic = mem_str(about.topic != NULL ? about.topic : fmt);
	if (joins_finding(s, f.process, f.topic)) {
		free_finding(&f);
		return;
	}
	va_start(ap, fmt);
	f.text = mem_vfmt(fmt, ap);
	va_end(ap);
	f.kind = about.kind != NULL ? mem_str(about.kind) : NULL;
	while (i < s->findings_n && !says_the_same(&s->findings[i], &f))
		i++;
	if (i == s->findings_n)
		MEM_PUSH(s->findings, s->findings_n, f);
	else
		free_finding(&f);
	if (about.host != NULL && about.host->addr != NULL)
		MEM_PUSH(s->findings[i].hosts, s->findings[i].hosts_n, about.host->name);
}

void checks_add_trouble(struct status *s, const char *kind, const char *fmt, ...)
{
	enum checks_point point = 0;
	va_list ap;
	char *text;

	while (point < CHECKS_POINTS && strcmp(points[point].kind, kind) != 0)
		point++;
	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	checks_add(s,
	           (struct checks_about){ point < CHECKS_POINTS ? point : CHECKS_HEALTH, CHECKS_PROBLEM, .kind = kind },
	           "%s", text);
	free(text);
}

char *checks_command(const struct status *s, const struct status_host *h, const char *command)
{
	bool is_other = h != NULL && h->known && !bytes_is(h->told.home, s->home);
	char *home = is_other ? mem_copy(h->told.home.p, h->told.home.n) : mem_str(s->home);
	struct buf line = { 0 };

	buf_str(&line, command);
	if (is_other || !s->local.is_default) {
		buf_str(&line, " --home ");
		quote_sh(&line, home);
	}
	free(home);
	return buf_take_str(&line);
}

/* --- reading them */

const char *checks_point_name(enum checks_point point)
{
	return points[point].name;
}

enum checks_level checks_level_of(const struct status *s, enum checks_point point)
{
	enum checks_level worst = CHECKS_NOTE;

	for (size_t i = 0; i < s->findings_n; i++)
		if (s->findings[i].point == point)
			worst = MAX(worst, s->findings[i].level);
	return worst > CHECKS_NOTE ? worst : CHECKS_UNKNOWN;
}

size_t checks_count(const struct status *s, enum checks_level level)
{
	size_t n = 0;

	for (size_t i = 0; i < s->findings_n; i++)
		n += s->findings[i].level == level;
	return n;
}

char *checks_text(const struct checks_finding *f)
{
	struct buf text = { 0 };

	for (size_t i = 0; i < MIN(f->hosts_n, CHECKS_NAMES_MAX); i++)
		buf_fmt(&text, "%s %s", i > 0 ? "," : f->hosts_n > 1 ? "hosts" : "host", f->hosts[i]);
	if (f->hosts_n > CHECKS_NAMES_MAX)
		buf_fmt(&text, " and %zu more", f->hosts_n - CHECKS_NAMES_MAX);
	buf_fmt(&text, "%s%s", f->hosts_n > 0 ? ": " : "", f->text);
	return buf_take_str(&text);
}
