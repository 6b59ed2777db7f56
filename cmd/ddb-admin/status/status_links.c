/*
 * Turns what the processes say of their links into few troubles.  A process cannot tell a broken link from a peer that
 * hangs.  Here that is known: a link is to blame only if the process at its other end has answered `ddb status`.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "daemon/host_watch.h"
#include "status/status.h"

#define PAIRS_MAX 256 /* of each kind; more are not shown */
#define NAMES_MAX 8   /* in a line */
#define FLAP_S_MAX 10 /* a link that has been broken for so long is no longer said to flap */

/* Of several kinds that a pair has, the last explains the others.  Loss is told besides. */
enum pair_kind { PAIR_LOSSY, PAIR_SLOW, PAIR_BROKEN, PAIR_FLAPPING, PAIR_BLACK_HOLE };

struct names { /* distinct and sorted; not owned */
	const char *v[NAMES_MAX];
	size_t n;
	bool more;
};

struct pair { /* of hosts */
	char *a, *b;
	enum pair_kind kind;
	unsigned rtt_ms;
	double seconds;
	double loss; /* the sum of so many reports: one alone has few packets */
	unsigned reports;
	struct names carriers;
	bool uncarried; /* some process has no detour */
	bool told;
};

struct pairs {
	struct pair v[PAIRS_MAX];
	size_t n;
};

static void add_name(struct names *all, const char *name)
{
	size_t at = 0;

	while (at < all->n && strcmp(all->v[at], name) < 0)
		at++;
	if (at < all->n && strcmp(all->v[at], name) == 0)
		return;
	if (all->n == NAMES_MAX) {
		all->more = true;
		return;
	}
	memmove(&all->v[at + 1], &all->v[at], (all->n++ - at) * sizeof *all->v);
	all->v[at] = name;
}

static void put_names(struct buf *out, const struct names *all)
{
	for (size_t i = 0; i < all->n; i++)
		buf_fmt(out, "%s%s", i > 0 ? ", " : "", all->v[i]);
	buf_str(out, all->more ? " and more" : "");
}

/* --- reports */

static const struct status_process *process_at(const struct status *s, const char *addr)
{
	for (const struct status_process *p = s->processes; addr != NULL && p < s->processes + s->processes_n; p++)
		if (p->host != NULL && strcmp(p->host, addr) == 0)
			return p;
	return NULL;
}

/* NULL also if its host is not known.  Then a node of that host has the same links. */
static const struct status_process *reporter_of(const struct status *s, const struct link_fault *f)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (strcmp(p->name, f->from) == 0)
			return p->host != NULL ? p : NULL;
	return NULL;
}

static bool is_lasting(const struct link_fault *f)
{
	return f->state != NET_REPORT_DIRECT && f->seconds >= NET_REPORT_LASTING_S;
}

static bool is_link_to_blame(const struct status *s, const struct link_fault *f)
{
	const struct status_process *to = is_lasting(f) || f->loss > 0 || f->fault != NET_PATH_SOUND
	                                          ? process_at(s, f->to)
	                                          : NULL;

	return to != NULL && to->up && reporter_of(s, f) != NULL;
}

bool status_links_are_doubtful(const struct status *s)
{
	for (const struct link_fault *f = s->links.v; f < s->links.v + s->links.n; f++)
		if (is_lasting(f) && f->via == NULL && is_link_to_blame(s, f))
			return true;
	return false;
}

static bool is_host_silent(const struct status *s, const char *addr)
{
	for (const struct link_fault *f = s->links.v; f < s->links.v + s->links.n; f++)
		if (is_lasting(f) && f->state == NET_REPORT_SILENT && status_hosts_is_same(addr, f->to))
			return true;
	return false;
}

bool status_links_confirm_hangs(const struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (!p->up && p->absence == STATUS_HANGS && p->host != NULL && !is_host_silent(s, p->host))
			return false;
	return true;
}

/* --- pairs of hosts */

/* NULL if there are too many. */
static struct pair *pair_of(const struct status *s, struct pairs *all, const struct link_fault *f)
{
	char *from = host_watch_name(&s->cluster, reporter_of(s, f)->host), *to = host_watch_name(&s->cluster, f->to);
	struct pair new = { .a = strcmp(from, to) < 0 ? from : to, .b = strcmp(from, to) < 0 ? to : from };
	struct pair *p = all->v;

	while (p < all->v + all->n && (strcmp(p->a, new.a) != 0 || strcmp(p->b, new.b) != 0))
		p++;
	if (p == all->v + all->n && all->n < PAIRS_MAX) {
		all->v[all->n++] = new;
		return p;
	}
	free(from);
	free(to);
	return p < all->v + all->n ? p : NULL;
}

static enum pair_kind kind_of_fault(const struct link_fault *f)
{
	static const enum pair_kind kinds[] = {
		[NET_PATH_SOUND] = PAIR_BROKEN,
		[NET_PATH_FLAPPING] = PAIR_FLAPPING,
		[NET_PATH_SLOW] = PAIR_SLOW,
		[NET_PATH_BLACK_HOLE] = PAIR_BLACK_HOLE,
	};

	return f->loss > 0 ? PAIR_LOSSY : kinds[f->fault];
}

static void add_fault(const struct status *s, struct pairs *all, const struct link_fault *f)
{
	const struct status_process *carrier = process_at(s, f->via);
	struct pair *p = pair_of(s, all, f);

	if (p == NULL)
		return;
	p->seconds = f->seconds > p->seconds ? f->seconds : p->seconds;
	p->kind = MAX(p->kind, kind_of_fault(f));
	if (p->kind == PAIR_FLAPPING && p->seconds >= FLAP_S_MAX)
		p->kind = PAIR_BROKEN;
	p->rtt_ms = MAX(p->rtt_ms, f->rtt_ms);
	p->loss += f->loss;
	p->reports++;
	p->uncarried |= f->via == NULL;
	if (f->via != NULL)
		add_name(&p->carriers, carrier != NULL && carrier->node != NULL ? carrier->node->name : f->via);
}

/* The other host of a pair that is still to be told, if it has this one; else NULL. */
static const char *other_end(const struct pair *p, const char *host)
{
	return p->told ? NULL : strcmp(p->a, host) == 0 ? p->b : strcmp(p->b, host) == 0 ? p->a : NULL;
}

/* The host that has most of the pairs that are still to be told; NULL if there are none. */
static const char *most_suspect(const struct pairs *all)
{
	const char *suspect = NULL;
	size_t most = 0;

	for (size_t i = 0; i < 2 * all->n; i++) {
		const char *host = i % 2 == 0 ? all->v[i / 2].a : all->v[i / 2].b;
		size_t n = 0;

		for (size_t k = 0; k < all->n; k++)
			n += other_end(&all->v[k], host) != NULL;
		if (n > most)
			suspect = host, most = n;
	}
	return suspect;
}

/* Sum up the pairs of a host, and mark them as told. */
static struct pair take_pairs(struct pairs *all, const char *host, struct names *others)
{
	struct pair sum = { 0 };

	for (struct pair *p = all->v; p < all->v + all->n; p++) {
		if (other_end(p, host) == NULL)
			continue;
		add_name(others, other_end(p, host));
		p->told = true;
		sum.seconds = p->seconds > sum.seconds ? p->seconds : sum.seconds;
		sum.kind = p->kind;
		sum.rtt_ms = MAX(sum.rtt_ms, p->rtt_ms);
		sum.loss += p->loss;
		sum.reports += p->reports;
		sum.uncarried |= p->uncarried;
		for (size_t i = 0; i < p->carriers.n; i++)
			add_name(&sum.carriers, p->carriers.v[i]);
	}
	return sum;
}

static void put_carriers(struct buf *out, const struct pair *sum)
{
	if (sum->carriers.n == 0) {
		buf_str(out, sum->kind == PAIR_BROKEN ? "nothing carries the traffic" : "no detour is in use");
		return;
	}
	buf_str(out, sum->carriers.n == 1 ? "node " : "nodes ");
	put_names(out, &sum->carriers);
	buf_fmt(out, " %s %sthe traffic", sum->carriers.n > 1 ? "carry" : "carries",
	        sum->uncarried ? "a part of " : "");
}

static void put_fault(struct buf *out, const struct pair *sum, bool several)
{
	const char *is = several ? "are" : "is", *s = several ? "" : "s", *check = "";

	switch (sum->kind) {
	case PAIR_LOSSY:
		buf_fmt(out, " lose%s %.0f %% of %s packets; requests are slower, so check the network", s,
		        100 * sum->loss / sum->reports, several ? "their" : "its");
		return;
	case PAIR_SLOW:
		buf_fmt(out, " %s slow, with a round trip of %u ms; ", is, sum->rtt_ms);
		check = "the routes, and the load of the network";
		break;
	case PAIR_BROKEN:
		buf_fmt(out, " %s broken for %.0f s; ", is, sum->seconds);
		check = "the network and the firewalls, in both directions";
		break;
	case PAIR_FLAPPING:
		buf_fmt(out, " flap%s; ", s);
		check = "the cables, switches and routes";
		break;
	case PAIR_BLACK_HOLE:
		buf_fmt(out, " drop%s large packets; ", s);
		check = "the MTU of each hop, and that ICMP passes";
		break;
	}
	put_carriers(out, sum);
	buf_fmt(out, "; check %s", check);
}

static void tell_pairs(struct status *s, struct pairs *all, enum pair_kind kind)
{
	for (size_t i = 0; i < all->n; i++)
		all->v[i].told = all->v[i].kind != kind;
	for (const char *host; (host = most_suspect(all)) != NULL;) {
		struct names others = { 0 };
		struct pair sum = take_pairs(all, host, &others);
		struct buf line = { 0 };

		if (others.n == 1 && strcmp(host, others.v[0]) == 0) {
			buf_fmt(&line, "the link between the processes of host %s", host);
		} else {
			buf_fmt(&line,
			        others.n > 1 ? "the links between host %s and hosts "
			                     : "the link between hosts %s and ",
			        host);
			put_names(&line, &others);
		}
		put_fault(&line, &sum, others.n > 1);
		checks_add_trouble(s, "link", "%.*s", BYTES_ARG(line));
		buf_fini(&line);
	}
}

static void find_pairs(struct status *s, bool lossy)
{
	struct pairs *all = mem_new(sizeof *all);

	for (const struct link_fault *f = s->links.v; f < s->links.v + s->links.n; f++)
		if ((f->loss > 0) == lossy && is_link_to_blame(s, f))
			add_fault(s, all, f);
	for (int kind = PAIR_BLACK_HOLE; kind >= PAIR_LOSSY; kind--)
		tell_pairs(s, all, (enum pair_kind)kind);
	for (size_t i = 0; i < all->n; i++) {
		free(all->v[i].a);
		free(all->v[i].b);
	}
	free(all);
}

/* --- processes without a port */

static bool is_told(const struct status *s, const char *text)
{
	for (size_t i = 0; i < s->findings_n; i++)
		if (strcmp(s->findings[i].text, text) == 0)
			return true;
	return false;
}

/* Those of this host were asked directly. */
static void find_portless(struct status *s)
{
	for (const struct link_fault *f = s->links.v; f < s->links.v + s->links.n; f++) {
		const struct status_process *from = is_lasting(f) && strchr(f->to, ':') == NULL ? reporter_of(s, f)
		                                                                                : NULL;
		char *host, *text;

		if (from == NULL || from->here)
			continue;
		host = host_watch_name(&s->cluster, from->host);
		text = mem_fmt("%s on host %s %s; run `ddb status` on that host", f->to, host,
		               f->state == NET_REPORT_DOWN ? "does not run" : "hangs");
		if (!is_told(s, text))
			checks_add_trouble(s, "process", "%s", text);
		free(text);
		free(host);
	}
}

void status_links_find(struct status *s)
{
	find_pairs(s, false);
	find_pairs(s, true);
	find_portless(s);
}
