#include "events/troubles.h"

#include <stdlib.h>
#include <string.h>

#include "catalogue/lease.h"
#include "calls/trouble.h"
#include "env/reply.h"
#include "events/events.h"
#include "json/json.h"
#include "nodes/nodes.h"

#define TROUBLES_MAX (4 * CLUSTER_NODES_MAX) /* one for each host of each reported kind */
#define SILENT "no longer reported: "
#define SETTLED "nothing is left to do about "
#define CAUSES 32

struct autoadmin_trouble {
	struct autoadmin_trouble *next;
	enum troubles_kind kind;
	char *source, *text;
	uint32_t causes;   /* a bit for each that has had its event */
	uint64_t until_ms; /* then it is forgotten, unless it is reported again */
};

static const struct {
	const char *name, *label;
	const char *over; /* the event at its end; the source follows */
} kinds[TROUBLES_KINDS] = {
	[TROUBLES_DISK] = { "disk", "kind=\"disk\"", "the disk no longer blocks node " },
	[TROUBLES_ARCHIVE] = { "archive", "kind=\"archive\"", "the archive works again for " },
	[TROUBLES_SCRUB] = { "scrub", "kind=\"scrub\"", "the scrub has no open finding any more in " },
	[TROUBLES_QUORUM] = { "quorum", "kind=\"quorum\"", "every partition has a leader again" },
	[TROUBLES_REGION] = { "region", "kind=\"region\"", "replication has recovered: " },
	[TROUBLES_REPLICAS] = { "replicas", "kind=\"replicas\"", "no partition waits for a replica any more" },
	[TROUBLES_ACCESS] = { "keys", "kind=\"keys\"", "all users, roles and keys can be used again in " },
	[TROUBLES_ROUTER] = { "router", "kind=\"router\"", "there is room for clients again in " },
	[TROUBLES_HISTORY] = { "history", "kind=\"history\"", "nothing is left to do about the old files of node " },
	[TROUBLES_STREAM] = { "stream", "kind=\"stream\"", "no lost record is missed any more in the stream of " },
	[TROUBLES_LINK] = { "link", "kind=\"link\"", "the links to other hosts work again for " },
	[TROUBLES_SETTINGS] = { "settings", "kind=\"settings\"", "the settings are in order again for " },
	[TROUBLES_BACKUP] = { "backup", "kind=\"backup\"", SETTLED },
	[TROUBLES_DAMAGE] = { "damage", "kind=\"damage\"", "no damaged items are left in " },
	[TROUBLES_SIZE] = { "size", "kind=\"size\"", "the setting nodes is no longer refused for " },
};

static void forget_trouble(struct autoadmin_trouble **at)
{
	struct autoadmin_trouble *t = *at;

	*at = t->next;
	free(t->source);
	free(t->text);
	free(t);
}

static void forget_recalled(struct autoadmin *a, enum troubles_kind kind)
{
	free(a->troubles->recalled[kind]);
	a->troubles->recalled[kind] = NULL;
}

static void record_end(struct autoadmin *a, enum troubles_kind kind, const char *before, const char *behind)
{
	events_add(a, &(struct event){ kinds[kind].name, .before = before, .behind = behind,
	                               .trouble = CATALOGUE_TROUBLE_ENDS });
}

void troubles_recall(struct autoadmin *a, const struct event *e)
{
	for (enum troubles_kind k = 0; k < TROUBLES_KINDS; k++) {
		if (e->trouble == CATALOGUE_NO_TROUBLE || strcmp(e->kind, kinds[k].name) != 0)
			continue;
		forget_recalled(a, k);
		if (e->trouble == CATALOGUE_TROUBLE_BEGINS)
			a->troubles->recalled[k] = mem_str(e->before);
		a->troubles->recalled_until = a->now + TROUBLE_KEPT_MS;
	}
}

void troubles_clear(struct autoadmin *a)
{
	for (enum troubles_kind k = 0; k < TROUBLES_KINDS; k++)
		forget_recalled(a, k);
	while (a->troubles->list != NULL)
		forget_trouble(&a->troubles->list);
}

static void end_trouble(struct autoadmin *a, struct autoadmin_trouble **at)
{
	enum troubles_kind kind = (*at)->kind;

	record_end(a, kind, ((*at)->causes & 1u << TROUBLE_LOSS) != 0 ? SETTLED : kinds[kind].over, (*at)->source);
	forget_recalled(a, kind);
	forget_trouble(at);
}

void troubles_end_others(struct autoadmin *a, enum troubles_kind kind)
{
	for (struct autoadmin_trouble **at = &a->troubles->list; *at != NULL;)
		if ((*at)->kind == kind && (*at)->until_ms < a->now + TROUBLE_KEPT_MS)
			end_trouble(a, at);
		else
			at = &(*at)->next;
}

void troubles_set_cause(struct autoadmin *a, enum troubles_kind kind, struct bytes source, struct bytes text,
                        unsigned cause)
{
	struct autoadmin_trouble **at = &a->troubles->list, *t;
	size_t before = 0;
	char *copy;

	for (; *at != NULL && ((*at)->kind != kind || !bytes_is(source, (*at)->source)); at = &(*at)->next)
		before++;
	t = *at;
	if (text.n == 0 && t != NULL)
		end_trouble(a, at);
	if (text.n == 0 || before >= TROUBLES_MAX)
		return;
	copy = mem_copy(text.p, text.n);
	if (t == NULL) {
		t = *at = mem_new(sizeof *t);
		t->kind = kind;
		t->source = mem_copy(source.p, source.n);
	}
	if ((t->causes & 1u << cause) == 0) {
		t->causes |= 1u << cause;
		if (a->troubles->recalled[kind] == NULL || !bytes_is(text, a->troubles->recalled[kind]))
			events_add(a, &(struct event){ kinds[kind].name, .before = copy,
			                               .trouble = CATALOGUE_TROUBLE_BEGINS });
	}
	forget_recalled(a, kind);
	free(t->text);
	t->text = copy;
	t->until_ms = a->now + TROUBLE_KEPT_MS;
}

void troubles_set(struct autoadmin *a, enum troubles_kind kind, struct bytes source, struct bytes text)
{
	troubles_set_cause(a, kind, source, text, 0);
}

const char *troubles_text(const struct autoadmin *a, enum troubles_kind kind)
{
	const struct autoadmin_trouble *t = a->troubles->list;

	while (t != NULL && t->kind != kind)
		t = t->next;
	return t != NULL ? t->text : NULL;
}

static bool is_trouble_text(struct bytes v)
{
	return v.n <= TROUBLE_TEXT_MAX && bytes_utf8(v) && (v.n == 0 || memchr(v.p, '\0', v.n) == NULL);
}

void troubles_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                      const struct msg_trouble *q)
{
	enum troubles_kind kind = 0;
	bool good;

	(void)m;
	while (kind < TROUBLES_KINDS && !bytes_is(q->kind, kinds[kind].name))
		kind++;
	good = kind < TROUBLES_KINDS && q->cause < CAUSES && is_trouble_text(q->source) && is_trouble_text(q->text);
	if (good)
		troubles_set_cause(a, kind, q->source, q->text, q->cause);
	reply_result(a, conn, rid, good ? RESULT_OK : RESULT_INVALID, good ? NULL : "malformed");
}

void troubles_tick(struct autoadmin *a)
{
	uint64_t now = a->now;

	if (now < a->troubles->expire_at)
		return;
	a->troubles->expire_at = now + TROUBLE_TELL_MS;
	for (struct autoadmin_trouble **at = &a->troubles->list; *at != NULL;) {
		if (now < (*at)->until_ms) {
			at = &(*at)->next;
			continue;
		}
		record_end(a, (*at)->kind, SILENT, (*at)->text);
		forget_trouble(at);
	}
	for (enum troubles_kind k = 0; k < TROUBLES_KINDS && now >= a->troubles->recalled_until; k++) {
		if (a->troubles->recalled[k] != NULL)
			record_end(a, k, SILENT, a->troubles->recalled[k]);
		forget_recalled(a, k);
	}
}

static bool disk_hangs(const struct autoadmin_node *n)
{
	return node_is_up(n) && n->sick && !node_is_suspended(n);
}

static void put_trouble(struct json_write *w, size_t *n, const char *kind, const char *source, const char *text)
{
	if ((*n)++ == 0)
		json_put_array(w, "troubles");
	json_write_object(w);
	json_put_str(w, "kind", kind);
	json_put_str(w, "source", source);
	json_put_str(w, "text", text);
	json_write_object_end(w);
}

static void put_leaderless(struct json_write *w, size_t *n, size_t partitions)
{
	char *text = mem_fmt("%zu %s no leader, so requests wait; elections end by themselves if most replicas of a "
	                     "partition are up",
	                     partitions, partitions > 1 ? "partitions have" : "partition has");

	put_trouble(w, n, kinds[TROUBLES_QUORUM].name, "", text);
	free(text);
}

void troubles_write(const struct autoadmin *a, size_t leaderless, struct json_write *w)
{
	bool has_lasted = false;
	size_t n = 0;

	for (const struct autoadmin_trouble *t = a->troubles->list; t != NULL; t = t->next) {
		put_trouble(w, &n, kinds[t->kind].name, t->source, t->text);
		has_lasted |= t->kind == TROUBLES_QUORUM;
	}
	for (size_t i = 0; i < a->nodes->n; i++)
		if (disk_hangs(a->nodes->v[i])) {
			char *text = mem_fmt("the disk of node %s hangs: its replicas take no writes; see the log of "
			                     "that host's kernel",
			                     a->nodes->v[i]->name);

			put_trouble(w, &n, "disk", a->nodes->v[i]->name, text);
			free(text);
		}
	if (leaderless > 0 && !has_lasted)
		put_leaderless(w, &n, leaderless);
	if (n > 0)
		json_write_array_end(w);
}

void troubles_metrics(const struct autoadmin *a, struct buf *out)
{
	struct metrics_gauge n[TROUBLES_KINDS] = { 0 }, active = { lease_active(a) };
	struct metrics_row rows[TROUBLES_KINDS + 1] = {
		METRICS_GAUGE("ddb_autoadmin_active", NULL, "1: this autoadmin holds the lease", &active),
	};

	for (const struct autoadmin_trouble *t = a->troubles->list; t != NULL; t = t->next)
		metrics_move(&n[t->kind], 1);
	for (size_t i = 0; i < a->nodes->n; i++)
		metrics_move(&n[TROUBLES_DISK], disk_hangs(a->nodes->v[i]));
	for (size_t k = 0; k < TROUBLES_KINDS; k++)
		rows[1 + k] = (struct metrics_row)METRICS_GAUGE("ddb_autoadmin_troubles", kinds[k].label,
		                                                k == 0 ? "current problems, by kind; see `ddb status`"
		                                                       : NULL,
		                                                &n[k]);
	metrics_print(rows, ARRAY_LEN(rows), out);
}
