#include "calls/trouble.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "home/home.h"
#include "home/supervisor.h"

#define ASK_MS 5000
#define FINDING ".json" /* the suffix of a finding's file (cmd/ddb-scrub/finding.h) */

char *trouble_source(const char *home)
{
	char host[HOST_NAME_MAX + 1] = "", real[PATH_MAX];

	gethostname(host, sizeof host - 1);
	return mem_fmt("%s:%s", host, realpath(home, real) != NULL ? real : home);
}

uint64_t trouble_source_hash(const char *home)
{
	char *source = trouble_source(home);
	uint64_t hash = bytes_fnv(BYTES_FNV, bytes_str(source));

	free(source);
	return hash;
}

static char *scrub_failure(const char *home)
{
	char how[200], *source, *text;

	if (!home_read_line(home, SUPERVISOR_SCRUB_FAILED, how, sizeof how))
		return NULL;
	source = trouble_source(home);
	text = mem_fmt("no data is verified: ddb-scrub %s in %s; see log/scrub.log there, or the output of `ddb up`",
	               how, source);
	free(source);
	return text;
}

static bool is_unrepaired(const char *dir, const char *name)
{
	char *mark = mem_fmt("%.*s" TROUBLE_REPAIRED, (int)strcspn(name, "."), name);
	bool is = file_has_ending(name, FINDING) && !file_exists(dir, mark);

	free(mark);
	return is;
}

static char *scrub_findings(const char *home)
{
	char *path = mem_fmt("%s/scrub/findings", home), *source, *text;
	DIR *d = opendir(path);
	struct dirent *e;
	size_t n = 0;

	while (d != NULL && (e = readdir(d)) != NULL)
		n += is_unrepaired(path, e->d_name);
	if (d != NULL)
		closedir(d);
	free(path);
	if (n == 0)
		return NULL;
	source = trouble_source(home);
	text = mem_fmt(
		"the scrub has %zu open finding%s in %s: some data is damaged, or differs between nodes or regions; "
		"see `ddb-scrub findings`; `ddb-scrub run` closes those that are over; after a repair from another "
		"region, run `ddb-scrub --level regions` here",
		n, n == 1 ? "" : "s", source);
	free(source);
	return text;
}

char *trouble_of_scrub(const char *home)
{
	char *findings = scrub_findings(home);

	return findings != NULL ? findings : scrub_failure(home);
}

static void on_told(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct trouble *t = arg;

	(void)result;
	t->asking = false;
	if (m != NULL && t->ending)
		t->known = false;
}

/* Paths and the answers of servers may have any length and encoding, but events are JSON. */
static struct bytes printable(const char *text, uint8_t copy[TROUBLE_TEXT_MAX])
{
	size_t n = strnlen(text, TROUBLE_TEXT_MAX);
	bool utf8 = bytes_utf8((struct bytes){ memcpy(copy, text, n), n });

	for (size_t i = 0; i < n; i++)
		if (copy[i] < ' ' || (copy[i] > '~' && !utf8))
			copy[i] = '?';
	return (struct bytes){ copy, n };
}

static char *source_of(const struct trouble *t)
{
	char *home, *source;

	if (t->source != NULL)
		return mem_str(t->source);
	home = trouble_source(t->home);
	if (t->process == NULL)
		return home;
	source = mem_fmt("%s of %s", t->process, home);
	free(home);
	return source;
}

void trouble_tell(struct trouble *t, struct net_peer *autoadmin, const char *text)
{
	uint8_t source_copy[TROUBLE_TEXT_MAX], text_copy[TROUBLE_TEXT_MAX];
	struct msg_trouble m = { .kind = bytes_str(t->kind), .cause = t->cause };
	char *source;

	if (t->asking || (text == NULL && !t->known))
		return;
	if (!net_is_up(autoadmin))
		return;
	t->asking = t->known = true;
	t->ending = text == NULL;
	source = source_of(t);
	m.source = printable(source, source_copy);
	m.text = printable(text != NULL ? text : "", text_copy);
	rpc_admin_send(&(struct rpc_admin_async){ .peer = autoadmin,
	                                          .request = admin_trouble(&m),
	                                          .deadline_ms = clock_ms() + ASK_MS },
	               on_told, t);
	free(source);
}
