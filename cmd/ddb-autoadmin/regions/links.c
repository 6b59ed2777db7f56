#include "regions/links.h"

#include <stdarg.h>
#include <stdlib.h>

#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "calls/trouble.h"
#include "events/troubles.h"
#include "global/shared.h"
#include "json/json.h"

#define TEXT_MAX 400
#define METRICS_LINKS_MAX 16384 /* with the longest names these take 12 MB of a frame */
#define NO_RELAY "no relay is active"

struct link {
	uint64_t table;
	struct bytes region, text; /* owned in struct links */
	enum msg_link_state state;
	uint64_t lag_ms;
	unsigned percent;
	enum msg_link_hint hint;
	uint64_t failing_since;
	bool renewed; /* by a page of the present report */
};

/* --- reports ------------------------------------------------------------------------------------------------------ */

struct bytes links_text(struct bytes text)
{
	size_t n = 0, next;

	while (n < text.n && n < TEXT_MAX && text.p[n] >= ' ' &&
	       (next = bytes_char((struct bytes){ text.p + n, text.n - n })) > 0)
		n += next;
	return n > 0 ? (struct bytes){ text.p, n } : BYTES_LIT("");
}

static int compare_links(const void *pa, const void *pb)
{
	const struct link *x = pa, *y = pb;

	return x->table != y->table ? (x->table > y->table) - (x->table < y->table) : bytes_cmp(x->region, y->region);
}

static struct link *find_link(const struct links *l, uint64_t table, struct bytes region)
{
	const struct link key = { .table = table, .region = region };

	return l->n > 0 ? bsearch(&key, l->v, l->n, sizeof *l->v, compare_links) : NULL;
}

static void link_fini(struct link *l)
{
	free((void *)l->region.p);
	free((void *)l->text.p);
}

void links_clear(struct autoadmin *a)
{
	for (size_t i = 0; i < a->links->n; i++)
		link_fini(&a->links->v[i]);
	free(a->links->v);
	*a->links = (struct links){ 0 };
}

static void forget_unreported(struct links *l)
{
	size_t kept = 0;

	for (size_t i = 0; i < l->n; i++) {
		if (!l->v[i].renewed) {
			link_fini(&l->v[i]);
			continue;
		}
		l->v[i].renewed = false;
		l->v[kept++] = l->v[i];
	}
	l->n = kept;
}

void links_report(struct autoadmin *a, struct bytes reports, bool more)
{
	struct links *l = a->links;
	struct msg_relay_report m;
	struct bytes part;
	size_t all = l->n;

	while (msg_list_next(&reports, &part)) {
		struct link *x;

		if (!msg_get_relay_report(part, &m, MSG_VERSION) || m.state > MSG_LINK_FAILING ||
		    state_global(a, m.table) == NULL)
			continue;
		x = find_link(l, m.table, m.region);
		if (x == NULL) {
			MEM_PUSH(l->v, all, (struct link){ 0 });
			x = &l->v[all - 1];
		}
		link_fini(x);
		*x = (struct link){ m.table,
			            bytes_copy(m.region),
			            bytes_copy(links_text(m.text)),
			            m.state,
			            m.lag_ms,
			            m.percent,
			            m.hint,
			            x->state == MSG_LINK_FAILING ? x->failing_since : a->now,
			            true };
	}
	if (all > l->n)
		qsort(l->v, all, sizeof *l->v, compare_links);
	l->n = all;
	l->reported_at = a->now;
	if (!more)
		forget_unreported(l);
}

bool links_are_current(const struct autoadmin *a, const struct autoadmin_table *t)
{
	for (const struct global_member *m = t->global->member; m < t->global->member + t->global->n; m++) {
		const struct link *l = find_link(a->links, t->t.id, m->region);

		if (global_is_peer(t->global, m) &&
		    (l == NULL || l->state != MSG_LINK_FOLLOWING || l->lag_ms > LINKS_BEHIND_MS))
			return false;
	}
	return a->now < a->links->reported_at + LINKS_PATIENCE_MS;
}

/* Walks through the links of all global tables. */
struct walk {
	const struct autoadmin *a;
	bool relayed;
	bool all;      /* also those that the active relay has not reported yet */
	bool reported; /* link was */
	const struct autoadmin_table *t;
	size_t member; /* the next one */
	struct link link;
};

static struct walk begin_walk(const struct autoadmin *a, bool relayed)
{
	return (struct walk){ .a = a, .relayed = relayed, .t = a->state->globals };
}

static bool look_at(struct walk *w, const struct global_member *m)
{
	const struct links *l = w->a->links;
	const struct link *reported = find_link(l, w->t->t.id, m->region);

	if (!global_is_peer(w->t->global, m) || (w->relayed && reported == NULL && !w->all))
		return false;
	w->reported = reported != NULL;
	w->link = reported != NULL ? *reported : (struct link){ .region = m->region };
	if (!w->relayed) {
		w->link.state = MSG_LINK_FAILING;
		w->link.text = BYTES_LIT(NO_RELAY);
		w->link.hint = MSG_LINK_NO_HINT;
		w->link.lag_ms += w->a->now - (reported != NULL ? l->reported_at : l->relayed_at);
	}
	return true;
}

static bool next_link(struct walk *w)
{
	for (; w->t != NULL; w->t = w->t->of_globals.next, w->member = 0)
		while (w->member < w->t->global->n)
			if (look_at(w, &w->t->global->member[w->member++]))
				return true;
	return false;
}

/* --- troubles ----------------------------------------------------------------------------------------------------- */

/* A region that is down fails the links of all tables, and that is one trouble. */
struct troubled_peer {
	struct link first;
	struct bytes table; /* of first */
	size_t tables;
};

static bool is_troubled(const struct autoadmin *a, const struct link *l)
{
	if (l->state == MSG_LINK_FAILING)
		return a->now >= l->failing_since + LINKS_PATIENCE_MS || l->lag_ms > LINKS_BEHIND_MS;
	return l->state == MSG_LINK_FOLLOWING && l->lag_ms > LINKS_BEHIND_MS;
}

/* The trouble's source is `what`, followed by the name. */
__attribute__((format(printf, 4, 5))) static void set_trouble(struct autoadmin *a, const char *what, struct bytes name,
                                                              const char *fmt, ...)
{
	char *source = mem_fmt("%s %.*s", what, BYTES_ARG(name)), *text;
	va_list ap;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	troubles_set(a, TROUBLES_REGION, bytes_str(source), bytes_str(text));
	free(source);
	free(text);
}

static void report_peer(struct autoadmin *a, const struct troubled_peer *p)
{
	struct bytes region = p->first.region;
	struct buf text = { 0 };

	buf_fmt(&text, "replication from %.*s ", BYTES_ARG(region));
	if (p->first.state == MSG_LINK_FAILING)
		buf_str(&text, "fails");
	else
		buf_fmt(&text, "is more than %d s behind", LINKS_BEHIND_MS / 1000);
	buf_fmt(&text, " for table %.*s", BYTES_ARG(p->table));
	if (p->tables > 1)
		buf_fmt(&text, " and %zu more", p->tables - 1);
	if (p->first.state == MSG_LINK_FAILING && p->first.hint != MSG_LINK_SILENT)
		buf_fmt(&text, ": %.*s; tombstones are kept meanwhile", BYTES_ARG(p->first.text));
	else if (p->first.state == MSG_LINK_FAILING)
		buf_fmt(&text,
		        ": %.*s; tombstones are kept meanwhile; if that region is lost for good, run `ddb replica %.*s "
		        "remove %.*s --lost`",
		        BYTES_ARG(p->first.text), BYTES_ARG(p->table), BYTES_ARG(region));
	else
		buf_str(&text,
		        "; tombstones are kept meanwhile; see `ddb top` in both regions, and the log of ddb-relay");
	set_trouble(a, "the links from", region, "%.*s", BYTES_ARG(buf_view(&text)));
	buf_fini(&text);
}

static void report_peers(struct autoadmin *a)
{
	struct troubled_peer *peers = NULL;
	size_t n = 0;

	for (struct walk w = begin_walk(a, true); next_link(&w);) {
		size_t i = 0;

		if (!is_troubled(a, &w.link))
			continue;
		while (i < n && !bytes_eq(peers[i].first.region, w.link.region))
			i++;
		if (i == n)
			MEM_PUSH(peers, n, (struct troubled_peer){ w.link, w.t->t.name, 0 });
		peers[i].tables++;
	}
	for (size_t i = 0; i < n; i++)
		report_peer(a, &peers[i]);
	free(peers);
}

/* One clock drags the versions of many tables along, and that is one trouble.  It names the table that is furthest. */
static void report_versions(struct autoadmin *a)
{
	struct bytes table = BYTES_NONE, until = BYTES_NONE;

	for (struct walk w = begin_walk(a, true); next_link(&w);)
		if (w.link.state == MSG_LINK_FOLLOWING && bytes_cmp(w.link.text, until) > 0) {
			table = w.t->t.name;
			until = w.link.text;
		}
	if (until.n > 0)
		set_trouble(a, "the versions of", BYTES_LIT("global tables"),
		            "the versions of table %.*s are ahead of the clocks until %.*s, because a region's clocks "
		            "were ahead, or are behind now; replication goes on, but of two writes to an item that "
		            "cross between regions the earlier may win; if all clocks are right, this ends by itself",
		            BYTES_ARG(table), BYTES_ARG(until));
}

/* A copy of a region has many tables, and that is one trouble. */
void links_report_resync(struct autoadmin *a)
{
	for (const struct autoadmin_table *t = a->state->globals; t != NULL; t = t->of_globals.next) {
		const struct global_member *copy = global_put_back(t->global);
		const struct global_member *m = copy != NULL ? copy : global_unsynced(t->global);

		if (m == NULL)
			continue;
		set_trouble(
			a, "the items of", BYTES_LIT("global tables"),
			"the regions may differ in table %.*s until region %.*s%s has fetched what it lacks; if this "
			"lasts, "
			"see `ddb status` there: it must reach all other regions, and have programs of format level 9",
			BYTES_ARG(t->t.name), BYTES_ARG(m->region),
			copy != NULL ? ", which was put back from an older copy," : "");
		return;
	}
}

static void report_settings(struct autoadmin *a, const struct autoadmin_table *t)
{
	if (t->follow.refusal != NULL)
		set_trouble(a, "the settings of table", t->t.name,
		            "this region cannot give table %.*s the settings of the other regions: %s; make room here, "
		            "or undo the change there",
		            BYTES_ARG(t->t.name), t->follow.refusal);
	if (t->overflow_at != 0 && a->now < t->overflow_at + LINKS_PATIENCE_MS) /* peers send every second */
		set_trouble(a, "the size of the settings of table", t->t.name,
		            "this region ignores another region's settings of table %.*s, because together with its "
		            "own they would exceed %u KB; delete indexes that are not needed, or else remove this "
		            "replica and add it again",
		            BYTES_ARG(t->t.name), SHARED_BYTES_MAX >> 10);
}

void links_tick(struct autoadmin *a, bool relayed)
{
	struct links *l = a->links;

	if (!lease_active(a))
		return;
	if (relayed || a->state->globals == NULL || l->relayed_at == 0)
		l->relayed_at = a->now;
	if (a->now < l->judged_at + TROUBLE_TELL_MS)
		return;
	l->judged_at = a->now;
	if (a->now >= l->relayed_at + LINKS_PATIENCE_MS)
		troubles_set(a, TROUBLES_REGION, BYTES_LIT("the relays"),
		             BYTES_LIT(NO_RELAY
		                       ", so the writes of other regions do not arrive; see `ddb region list`, "
		                       "and the log of ddb-relay on the hosts that have a router"));
	report_peers(a); /* without a relay, its last reports stand */
	report_versions(a);
	links_report_resync(a);
	for (const struct autoadmin_table *t = a->state->globals; t != NULL; t = t->of_globals.next)
		report_settings(a, t);
	troubles_end_others(a, TROUBLES_REGION);
}

/* --- status and metrics ------------------------------------------------------------------------------------------- */

static void write_links_of(struct json_write *w, struct walk x)
{
	static const char *const states[] = { "following", "filling", "failing" };

	for (; x.member < x.t->global->n; x.member++) {
		if (!look_at(&x, &x.t->global->member[x.member]))
			continue;
		json_write_object(w);
		json_put_string(w, "table", x.t->t.name);
		json_put_string(w, "from", x.link.region);
		json_put_str(w, "state", x.relayed && !x.reported ? "unknown" : states[x.link.state]);
		json_write_name(w, "lag_ms");
		if (x.reported)
			json_write_u64(w, x.link.lag_ms);
		else
			json_write_null(w);
		if (x.link.state == MSG_LINK_FILLING)
			json_put_u64(w, "percent", x.link.percent);
		if (x.link.state == MSG_LINK_FAILING)
			json_put_string(w, "error", x.link.text);
		if (x.link.hint == MSG_LINK_SILENT || x.link.hint == MSG_LINK_EARLIER)
			json_put_bool(w, x.link.hint == MSG_LINK_SILENT ? "silent" : "earlier", true);
		json_write_object_end(w);
	}
}

void links_write(const struct autoadmin *a, struct json_write *w, bool relayed,
                 const struct autoadmin_table *const *tables, size_t n)
{
	if (a->state->globals == NULL)
		return;
	json_put_bool(w, "relay", relayed);
	json_put_array(w, "links");
	for (size_t i = 0; i < n; i++)
		if (state_global(a, tables[i]->t.id) != NULL)
			write_links_of(w, (struct walk){ .a = a, .relayed = relayed, .all = true, .t = tables[i] });
	json_write_array_end(w);
}

static int64_t lag_us(void *link)
{
	uint64_t ms = ((const struct link *)link)->lag_ms;

	return ms < INT64_MAX / 1000 ? (int64_t)ms * 1000 : INT64_MAX;
}

static int64_t is_failing(void *link)
{
	return ((const struct link *)link)->state == MSG_LINK_FAILING;
}

void links_metrics(const struct autoadmin *a, struct buf *out, bool relayed)
{
	struct labelled {
		struct link link;
		char *labels;
	} *v = NULL;
	struct metrics_row *rows;
	size_t n = 0;

	for (int troubled = 1; troubled >= 0; troubled--)
		for (struct walk w = begin_walk(a, relayed); n < METRICS_LINKS_MAX && next_link(&w);)
			if (is_troubled(a, &w.link) == troubled)
				MEM_PUSH(v, n,
				         (struct labelled){ w.link, mem_fmt("table=\"%.*s\",from=\"%.*s\"",
				                                            BYTES_ARG(w.t->t.name),
				                                            BYTES_ARG(w.link.region)) });
	rows = mem_new(2 * n * sizeof *rows);
	for (size_t i = 0; i < n; i++) {
		rows[i] = (struct metrics_row)METRICS_CALL_TIME(
			"ddb_replication_lag_seconds", v[i].labels,
			"this region has all that the peer had applied so long ago", lag_us, &v[i].link);
		rows[n + i] = (struct metrics_row)METRICS_CALL("ddb_replication_failing", v[i].labels,
		                                               "1: the link fails; see `ddb status`", is_failing,
		                                               &v[i].link);
	}
	metrics_print(rows, 2 * n, out);
	for (size_t i = 0; i < n; i++)
		free(v[i].labels);
	free(rows);
	free(v);
}
