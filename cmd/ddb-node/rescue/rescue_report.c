/* The report of a rescue, for people and as JSON.  Source: ddb-rescue(1), THE REPORT. */
#include <stdlib.h>
#include <sys/param.h>

#include "access/access_record.h"
#include "aws/cred.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/index.h"
#include "home/here.h"
#include "home/home_rescue.h"
#include "home/home_secrets.h"
#include "json/item_json.h"
#include "rescue/rescue_impl.h"

#define LINES_MAX 20 /* of keys, and of each kind of transaction, for people */
#define REPORT_BYTES_MAX ((size_t)1 << 40)

static struct json_write begin_entry(struct rescue_list *l)
{
	struct json_write w = { .b = &l->json, .comma = l->n++ > 0 };

	l->json.max = REPORT_BYTES_MAX;
	json_write_object(&w);
	return w;
}

static void put_limited(struct rescue_list *l, const struct buf *line)
{
	if (l->n <= LINES_MAX)
		buf_bytes(&l->text, buf_view(line));
	else if (l->n == LINES_MAX + 1)
		buf_str(&l->text, "  and more, which the report in JSON has\n");
}

static void put_time(struct json_write *w, const char *name, uint64_t us, struct buf *line)
{
	size_t at = line->n;

	timestamp_print(line, us);
	json_put_string(w, name, (struct bytes){ line->p + at, line->n - at });
}

/* An empty bound is the beginning or the end of all keys. */
static void put_bound(struct json_write *w, const char *name, struct bytes key, const char *none, struct buf *line)
{
	size_t at = line->n;

	if (key.n == 0) {
		buf_str(line, none);
		json_put_null(w, name);
		return;
	}
	buf_hex(line, key);
	json_put_string(w, name, (struct bytes){ line->p + at, line->n - at });
}

/* until: the range has all writes up to that time; 0: it is empty. */
static void put_lost(struct rescue_list *l, struct bytes table, struct hole range, uint64_t until)
{
	struct json_write w = begin_entry(l);

	json_put_string(&w, "table", table);
	buf_fmt(&l->text, "  table %.*s: the keys whose hashes are from ", BYTES_ARG(table));
	put_bound(&w, "low", range.from, "the beginning", &l->text);
	buf_str(&l->text, " to ");
	put_bound(&w, "high", range.until, "the end", &l->text);
	if (until != 0) {
		buf_str(&l->text, "; only writes after ");
		put_time(&w, "until", until, &l->text);
	}
	buf_u8(&l->text, '\n');
	json_write_object_end(&w);
}

/* A hole may reach beyond its partition's keys, or have only system rows. */
static void put_holes(struct rescue_list *l, struct bytes table, struct hole all, const struct holes *h, uint64_t until)
{
	for (size_t i = 0; h != NULL && i < h->n; i++) {
		struct hole part = all;

		if (holes_intersect(&part, h->v[i]))
			put_lost(l, table, part, until);
	}
}

static void put_left_out(struct rescue *r, struct bytes table, const struct rescue_group *g)
{
	struct rescue_list *l = &r->report.left_out;
	struct json_write w = begin_entry(l);

	json_put_string(&w, "table", table);
	json_put_u64(&w, "partition", g->id);
	json_put_u64(&w, "entries", g->left_out);
	json_write_object_end(&w);
	buf_fmt(&l->text, "  table %.*s, partition %llu: %llu entries\n", BYTES_ARG(table), (unsigned long long)g->id,
	        (unsigned long long)g->left_out);
}

void rescue_report_lost(struct rescue *r, struct bytes table, const struct rescue_range *p)
{
	const struct hole all = { p->low, p->high };

	if (p->from == NULL) {
		put_lost(&r->report.lost, table, all, 0);
		return;
	}
	put_holes(&r->report.lost, table, all, p->from->lost, 0);
	put_holes(&r->report.lost, table, all, p->from->outdated, p->from->time);
	if (p->from->left_out > 0)
		put_left_out(r, table, p->from);
}

static void report_indexes(struct json_write *w, const struct rescue_table *t, struct buf *line)
{
	const char *lead = "; indexes to be rebuilt:";
	struct index_set set;

	index_set_init(&set, t->t.definition);
	json_put_array(w, "rebuilt");
	for (const struct index *x = set.v; x < set.v + set.n; x++)
		if (!x->local && x->status != INDEX_DELETING) {
			json_write_string(w, x->name);
			buf_fmt(line, "%s %.*s", lead, BYTES_ARG(x->name));
			lead = ",";
		}
	json_write_array_end(w);
	index_set_fini(&set);
}

void rescue_report_table(struct rescue *r, const struct rescue_table *t)
{
	struct rescue_list *l = &r->report.tables;
	uint64_t items = 0, until = UINT64_MAX;
	size_t lost_before = r->report.lost.n;
	struct json_write w;
	bool whole;

	for (const struct rescue_range *p = t->range; p < t->range + t->nranges; p++) {
		rescue_report_lost(r, t->t.name, p);
		if (p->from == NULL)
			continue;
		items += group_stored(p->from->g)->rows;
		until = MIN(until, p->from->time);
	}
	if (t->kind != RESCUE_TABLE)
		return;
	whole = r->report.lost.n == lost_before;
	w = begin_entry(l);
	json_put_string(&w, "name", t->t.name);
	json_put_u64(&w, "items", items);
	json_put_bool(&w, "whole", whole);
	buf_fmt(&l->text, "  %.*s: %s%llu items", BYTES_ARG(t->t.name), whole ? "" : "INCOMPLETE, ",
	        (unsigned long long)items);
	if (until != UINT64_MAX) {
		buf_str(&l->text, ", may lack writes after ");
		put_time(&w, "until", until, &l->text);
	}
	report_indexes(&w, t, &l->text);
	buf_u8(&l->text, '\n');
	json_write_object_end(&w);
}

void rescue_report_unlisted(struct rescue *r, const struct rescue_group *g)
{
	struct rescue_list *l = &r->report.unlisted;
	struct json_write w = begin_entry(l);

	json_put_str(&w, "node", g->on->name);
	json_put_u64(&w, "partition", g->id);
	json_put_u64(&w, "items", group_stored(g->g)->rows);
	json_write_object_end(&w);
	buf_fmt(&l->text, "  partition %llu on node %s: %llu items\n", (unsigned long long)g->id, g->on->name,
	        (unsigned long long)group_stored(g->g)->rows);
}

static void put_file(struct rescue_list *l, const struct survivor *s, const char *file)
{
	struct json_write w = begin_entry(l);

	json_put_str(&w, "node", s->name);
	json_put_str(&w, "file", file);
	json_write_object_end(&w);
	buf_fmt(&l->text, "  node-%s/%s\n", s->name, file);
}

void rescue_report_damaged(void *rescue, const struct survivor *s, const char *file)
{
	put_file(&((struct rescue *)rescue)->report.damaged, s, file);
}

void rescue_report_lost_log(struct rescue *r, const struct survivor *s, const char *store)
{
	put_file(&r->report.lost_logs, s, store);
}

/* user.n = 0: root. */
static void put_key(struct rescue_list *l, struct bytes id, struct bytes user)
{
	struct json_write w = begin_entry(l);
	struct buf line = { 0 };

	json_put_string(&w, "access_key_id", id);
	if (user.n > 0)
		json_put_string(&w, "user", user);
	else
		json_put_null(&w, "user");
	json_write_object_end(&w);
	buf_fmt(&line, "  %.*s of %s", BYTES_ARG(id), user.n > 0 ? "user " : "root");
	buf_bytes(&line, user);
	buf_u8(&line, '\n');
	put_limited(l, &line);
	buf_fini(&line);
}

void rescue_report_root_keys(struct rescue *r)
{
	char *path = mem_fmt("%s/credentials", r->home), error[CRED_ERROR_MAX];
	struct cred *keys = cred_open(path, false, error);

	if (keys == NULL)
		log_warn("%s; the root keys are missing from the report", error);
	for (size_t i = 0; keys != NULL && i < cred_count(keys); i++)
		put_key(&r->report.keys, cred_at(keys, i)->id, BYTES_NONE);
	if (keys != NULL)
		cred_free(keys);
	free(path);
}

/* The routers refuse a record that cannot be decoded. */
void rescue_report_access(struct rescue *r, struct bytes record)
{
	char why[ACCESS_WHY_MAX];
	struct access_record a;

	if (access_record_decode(record, &a, why) && a.kind == ACCESS_KEY &&
	    (a.expires_ms == 0 || a.expires_ms > clock_wall_us() / 1000))
		put_key(&r->report.keys, a.name, a.user);
}

static void put_item(struct json_write *w, const struct rescue_item *i, struct buf *line)
{
	struct buf key = { 0 };
	struct item_build b;
	bool fits;

	item_build_init(&b);
	item_build_item(&b);
	fits = key_attributes(&b, &i->table->t.key, i->key) && item_build_close(&b);
	item_json_item(&(struct json_write){ .b = &key }, fits ? item_build_view(&b) : ITEM_EMPTY, true);
	json_write_object(w);
	json_put_string(w, "table", i->table->t.name);
	json_put_raw(w, "key", buf_view(&key));
	json_write_object_end(w);
	buf_fmt(line, "      %.*s %.*s\n", BYTES_ARG(i->table->t.name), BYTES_ARG(key));
	item_build_fini(&b);
	buf_fini(&key);
}

void rescue_report_tx(struct rescue_list *l, const char *state, struct bytes ledger_key, uint64_t time,
                      const struct rescue_item *items, size_t n)
{
	struct buf scratch = { 0 }, line = { 0 };
	struct json_write w = begin_entry(l);
	struct value token = { 0 };

	key_decode(ledger_key, &scratch, &token, 1);
	json_put_str(&w, "state", state);
	json_put_string(&w, "token", token.body);
	buf_fmt(&line, "  %.*s at ", BYTES_ARG(token.body));
	put_time(&w, "time", time, &line);
	buf_u8(&line, '\n');
	json_put_array(&w, "items");
	for (size_t i = 0; i < n; i++)
		put_item(&w, &items[i], &line);
	json_write_array_end(&w);
	json_write_object_end(&w);
	put_limited(l, &line);
	buf_fini(&scratch);
	buf_fini(&line);
}

static void put_entries(struct json_write *w, const struct rescue_list *l)
{
	if (l->n > 0)
		json_write_raw(w, buf_view(&l->json));
}

static void put_list(struct json_write *w, const char *name, const struct rescue_list *l)
{
	json_put_array(w, name);
	put_entries(w, l);
	json_write_array_end(w);
}

static void put_section(struct buf *text, const char *title, const struct rescue_list *l)
{
	if (l->n > 0)
		buf_fmt(text, "\n%s (%zu):\n%.*s", title, l->n, BYTES_ARG(l->text));
}

static void put_head(const struct rescue *r, struct json_write *w, struct buf *text)
{
	buf_str(text, "Cluster ");
	put_bound(w, "old_cluster", (struct bytes){ r->old.id, sizeof r->old.id }, "", text);
	buf_str(text, " becomes cluster ");
	put_bound(w, "cluster", (struct bytes){ r->new.id, sizeof r->new.id }, "", text);
	buf_str(text, ".\nSurviving nodes:");
	json_put_array(w, "nodes");
	for (size_t i = 0; i < r->nsurvivors; i++) {
		json_write_str(w, r->survivor[i].name);
		buf_fmt(text, " %s", r->survivor[i].name);
	}
	json_write_array_end(w);
	buf_str(text, ".  Their newest entry is of ");
	put_time(w, "time", r->time, text);
	buf_str(text, ".\nAcknowledged writes that only the other nodes had are lost.  No program can list them.\n");
	buf_str(text, "The catalogue is that of ");
	put_time(w, "catalogue_until", r->catalogue->time, text);
	buf_str(text,
	        ".  Later changes of tables, users, keys, policies and settings are undone:\n"
	        "a key that was revoked since then WORKS AGAIN.  Check keys, policies and settings before clients "
	        "connect.\n");
}

/* The operator confirms this, too: no program can stop a host that it has no link to. */
static void put_old_hosts(const struct rescue *r, struct json_write *w, struct buf *text)
{
	bool by_survivor = r->old.hosts_n > 0, by_archive = r->old.archive.url != NULL;

	if (!here_lacks_some(r->home, &r->old))
		return;
	json_put_array(w, "old_hosts_stopped_by");
	buf_str(text, "\nOLD HOSTS: wipe them, or keep them stopped.  If two of them run, they ACKNOWLEDGE WRITES that "
	              "the new cluster never gets.\n");
	if (by_survivor) {
		json_write_str(w, "survivor");
		buf_str(text, "  One that reaches this host stops within seconds, for good.\n");
	}
	if (by_archive) {
		json_write_str(w, "archive");
		buf_fmt(text, "  One that reaches the archive %s stops for good, if the rescue fences that.\n",
		        r->old.archive.url);
	} else {
		buf_str(text, "  The cluster has no shared archive that could tell them of the rescue.\n");
	}
	buf_fmt(text, "  Nothing can stop %s.\n", by_survivor || by_archive ? "any other one" : "them");
	json_write_array_end(w);
}

bool rescue_report_has_losses(const struct rescue_report *p)
{
	return p->lost.n + p->unlisted.n + p->left_out.n + p->lost_logs.n > 0;
}

/* Any node may have been a member of a partition, and a stopped host cannot be asked what it has. */
static void put_other_nodes(const struct rescue *r, struct json_write *w, struct buf *text)
{
	struct buf names = { 0 };

	json_put_array(w, "other_nodes");
	for (const struct cluster_node *n = r->old.nodes; n < r->old.nodes + r->old.nodes_n; n++)
		if (!here_has_addr(r->home, n->addr)) {
			json_write_str(w, n->name);
			buf_fmt(&names, " %s", n->name);
		}
	json_write_array_end(w);
	if (names.n > 0 && rescue_report_has_losses(&r->report)) {
		buf_fmt(text,
		        "\nOTHER HOSTS were not examined, and MAY HAVE WHAT IS LISTED AS LOST.  Their nodes:%.*s.\n"
		        "  If they can be started, do not go on: start all hosts, so that the replicas repair each "
		        "other.\n",
		        BYTES_ARG(names));
		log_warn("what is lost on this host may be intact on the nodes of other hosts:%.*s", BYTES_ARG(names));
	}
	buf_fini(&names);
}

bool rescue_report_save(const struct rescue *r)
{
	const struct rescue_report *p = &r->report;
	struct buf json = { .max = REPORT_BYTES_MAX }, text = { .max = REPORT_BYTES_MAX };
	struct json_write w = { .b = &json };
	bool ok;

	json_write_object(&w);
	put_head(r, &w, &text);
	put_list(&w, "tables", &p->tables);
	put_list(&w, "lost", &p->lost);
	put_list(&w, "unlisted", &p->unlisted);
	put_list(&w, "left_out", &p->left_out);
	put_list(&w, "lost_logs", &p->lost_logs);
	json_put_array(&w, "transactions");
	put_entries(&w, &p->torn);
	put_entries(&w, &p->unproven);
	put_entries(&w, &p->cancelled);
	json_write_array_end(&w);
	put_list(&w, "damaged", &p->damaged);
	put_list(&w, "keys", &p->keys);
	json_put_u64(&w, "committed", p->committed);
	put_section(&text, "Keys that will be valid; `ddb key revoke ID` revokes one", &p->keys);
	put_section(&text, "DAMAGED files; what no log and no other replica can replace is listed as LOST",
	            &p->damaged);
	put_section(&text, "Tables", &p->tables);
	put_section(&text, "LOST key ranges, of which no surviving node has the items", &p->lost);
	put_section(&text, "LOST partitions of tables that are newer than the surviving catalogue", &p->unlisted);
	put_section(&text, "LOST entries that only a log replica has, or that begin at a damaged one", &p->left_out);
	put_section(&text, "LOST logs: these stores lack all writes after their last checkpoint", &p->lost_logs);
	put_section(&text, "TORN transactions: only these of their items are written", &p->torn);
	put_section(&text, "Unproven transactions: these items are written, and others may be missing", &p->unproven);
	put_section(&text, "Cancelled transactions, which the lost nodes may have committed", &p->cancelled);
	buf_fmt(&text, "\nOpen transactions that are committed whole: %zu.\n", p->committed);
	if (p->damaged.n > 0 || r->has_lost_rows)
		buf_str(&text, "If records of a stream are damaged, and no log can replace them, they are LOST; "
		               "readers are told of the gap.\n");
	if (r->has_lost_rows || p->lost_logs.n > 0)
		buf_str(&text,
		        "`ddb-node --rows` prints the items that the old files still have; see ddb-rescue(1).\n");
	put_other_nodes(r, &w, &text);
	put_old_hosts(r, &w, &text);
	json_write_object_end(&w);
	buf_u8(&json, '\n');
	/* The report has keys of items. */
	ok = home_secrets_put(r->home, HOME_RESCUE "/" HOME_RESCUE_JSON, buf_view(&json)) &&
	     home_secrets_put(r->home, HOME_RESCUE "/" HOME_RESCUE_TEXT, buf_view(&text));
	buf_fini(&json);
	buf_fini(&text);
	return ok;
}

void rescue_report_fini(struct rescue_report *p)
{
	struct rescue_list *lists[] = { &p->tables,   &p->lost,      &p->unlisted, &p->left_out, &p->torn,
		                        &p->unproven, &p->cancelled, &p->damaged,  &p->keys,     &p->lost_logs };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		buf_fini(&lists[i]->json);
		buf_fini(&lists[i]->text);
	}
}
