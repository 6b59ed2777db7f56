/* Settles the open transactions, and finds those that may be torn.  Source: cmd/ddb-node/rescue/DESIGN. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/ledger.h"
#include "item/item_edit.h"
#include "rescue/rescue_impl.h"
#include "rescue/rescue_verdict.h"
#include "store/system_row.h"

struct part { /* an item that a transaction has locked */
	struct rescue_item item;
	const struct rescue_group *group;
	bool open; /* it is locked still */
};

struct tx {
	UT_hash_handle hh;
	uint8_t id[TX_LOCK_TXID_N];
	struct bytes ledger_key; /* owned, as the keys of the parts are */
	struct part *part;
	size_t nparts;
	struct rescue_verdict_tx is;
};

struct held { /* a lock, at the entry that is being read */
	UT_hash_handle hh;
	struct tx *tx;
	struct buf name; /* the table's id, and the item's key */
};

struct settling {
	struct rescue *r;
	struct tx *txs;
	struct held *held;
	uint64_t logs_begin; /* the logs of all tables have every entry from this time on */
};

static struct tx *tx_of(struct settling *s, struct bytes id)
{
	struct tx *t;

	HASH_FIND(hh, s->txs, id.p, id.n, t);
	if (t == NULL) {
		t = mem_new(sizeof *t);
		memcpy(t->id, id.p, sizeof t->id);
		HASH_ADD(hh, s->txs, id, sizeof t->id, t);
	}
	return t;
}

static struct tx *note_lock(struct settling *s, struct part p, const struct tx_lock *l, uint64_t time)
{
	struct tx *t = tx_of(s, l->txid);
	size_t i = 0;

	if (t->ledger_key.n == 0)
		t->ledger_key = bytes_copy(l->ledger_key);
	t->is.prepared = MAX(t->is.prepared, time);
	while (i < t->nparts && (t->part[i].item.table != p.item.table || !bytes_eq(t->part[i].item.key, p.item.key)))
		i++;
	if (i == t->nparts) {
		p.item.key = bytes_copy(p.item.key);
		MEM_PUSH(t->part, t->nparts, p);
	}
	t->part[i].group = p.group;
	t->part[i].open = p.open;
	return t;
}

static bool is_ledger_row(struct bytes row, const char *state, struct value *id)
{
	struct bytes is;

	return row.n > 0 && attr_s(row, LEDGER_STATE, &is) && bytes_is(is, state) &&
	       item_get(row, BYTES_LIT(LEDGER_ID), id) && id->body.n == TX_LOCK_TXID_N;
}

static void note_ledger_row(struct settling *s, struct bytes row)
{
	struct value id;
	struct tx *t;
	uint64_t commit;

	if (!is_ledger_row(row, LEDGER_COMMITTED, &id))
		return;
	t = tx_of(s, id.body);
	t->is.committed = true;
	if (attr_u64(row, LEDGER_COMMIT, UINT64_MAX, &commit) && commit > 0)
		t->is.commit = commit;
}

/* --- the logs */

static void release(struct settling *s, struct held *h)
{
	HASH_DEL(s->held, h);
	buf_fini(&h->name);
	free(h);
}

/* The entry that removes a lock has a commit timestamp only if the transaction is committed. */
static void read_item_row(struct settling *s, struct part p, const struct entry *e, const struct entry_row *row)
{
	struct buf name = { 0 };
	struct tx_lock l;
	struct held *h;

	buf_u64(&name, p.item.table->t.id);
	buf_bytes(&name, row->key);
	HASH_FIND(hh, s->held, name.p, name.n, h);
	if (h != NULL && row->lock.n == 0 && e->commit > h->tx->is.prepared) {
		h->tx->is.committed = true;
		h->tx->is.commit = e->commit;
	}
	if (h != NULL)
		release(s, h);
	if (row->lock.n == 0 || !tx_lock_get(row->lock, &l)) {
		buf_fini(&name);
		return;
	}
	p.item.key = row->key;
	h = mem_copy(&(struct held){ .tx = note_lock(s, p, &l, e->timestamp), .name = name }, sizeof *h);
	HASH_ADD_KEYPTR(hh, s->held, h->name.p, h->name.n, h);
}

static bool read_log(struct settling *s, const struct rescue_table *t, const struct rescue_group *g)
{
	uint64_t first = group_log_begins(g->g), slot;
	struct buf scratch = { 0 };
	struct entry_row row;
	struct bytes raw;
	struct entry e;

	for (slot = first; group_entry(g->on->node, g->g, slot, &scratch, &raw) && entry_get(raw, &e); slot++) {
		if (slot == first && first > 1 && t->kind == RESCUE_TABLE)
			s->logs_begin = MAX(s->logs_begin, e.timestamp);
		for (struct bytes rest = e.rows; e.type == ENTRY_WRITE && entry_row_next(&rest, &row);)
			if (t->kind == RESCUE_LEDGER && entry_row_is_item(&row))
				note_ledger_row(s, row.image);
			else if (entry_row_is_item(&row))
				read_item_row(s, (struct part){ .item.table = t, .group = g }, &e, &row);
	}
	buf_fini(&scratch);
	return slot > group_chosen(g->g) || survivor_unreadable(g->on, g->g, "an entry of its log");
}

static bool read_locks(struct settling *s, const struct rescue_table *t, const struct rescue_group *g)
{
	bool ok = true;

	for (const struct lock_table_key *k = group_locks(g->g)->keys; ok && k != NULL; k = k->hh.next) {
		const struct part p = { { t, { k->key, k->n } }, g, true };
		struct image im = { 0 };

		ok = survivor_get(g->on, g->g, p.item.key, &im);
		if (ok && im.locked)
			note_lock(s, p, &im.lock, im.time);
		buf_fini(&im.row);
	}
	return ok;
}

/* In the order of their ids, so the log of a parent is read before that of its child. */
static bool read_groups(struct settling *s)
{
	const struct rescue *r = s->r;

	for (const struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		for (const struct rescue_table *t = r->table; g->kept && t < r->table + r->ntables; t++)
			if (t->t.id == group_table(g->g) && t->kind != RESCUE_STREAM &&
			    !(read_log(s, t, g) && read_locks(s, t, g)))
				return false;
	return true;
}

/* --- settling */

static const struct rescue_group *ledger_group(const struct rescue *r, struct bytes key)
{
	for (const struct rescue_table *t = r->table; t < r->table + r->ntables; t++)
		for (size_t i = 0; t->kind == RESCUE_LEDGER && i < t->nranges; i++)
			if (t->range[i].from != NULL && group_in_range(t->range[i].from->g, key))
				return t->range[i].from;
	return NULL;
}

/* A row that still says P would let the client's retry apply the transaction a second time. */
static bool consult_ledger(struct settling *s, struct tx *t)
{
	const struct rescue_group *g = ledger_group(s->r, t->ledger_key);
	const struct item_step step = { .name = BYTES_LIT(LEDGER_STATE) };
	struct image im = { 0 };
	bool ok = g == NULL || survivor_get(g->on, g->g, t->ledger_key, &im);
	struct bytes row = ok && im.found ? im.item : BYTES_NONE;
	struct buf state = { 0 }, new = { 0 };
	struct value id;

	note_ledger_row(s, row);
	if (t->is.committed && is_ledger_row(row, LEDGER_PENDING, &id) && memcmp(id.body.p, t->id, sizeof t->id) == 0) {
		buf_u8(&state, ITEM_S);
		buf_lenbytes(&state, BYTES_LIT(LEDGER_COMMITTED));
		item_edit(&new, row, &(struct item_edit){ &step, 1, buf_view(&state) }, 1);
		ok = survivor_write(g->on, g->g,
		                    &(struct entry_row){
					    .flags = ENTRY_ROW_PUT, .key = t->ledger_key, .image = buf_view(&new) });
	}
	buf_fini(&im.row);
	buf_fini(&state);
	buf_fini(&new);
	return ok;
}

/* A commit changes local indexes, and damage may have taken their definition.  Autoadmin tells the rest later. */
static bool define_local_indexes(const struct rescue_group *g, struct bytes table)
{
	const struct system_key key = system_row_indexes();
	struct index_set set;
	struct item_build b;
	bool ok = survivor_indexes(g->on, g->g, &set), is_defined = set.definition.n > 0;

	index_set_fini(&set);
	if (!ok || is_defined || !attr_has(table, "LocalSecondaryIndexes"))
		return ok;
	item_build_init(&b);
	item_build_item(&b);
	attr_copy(&b, table, "KeySchema");
	attr_copy(&b, table, "AttributeDefinitions");
	attr_copy(&b, table, "IndexVersion");
	attr_copy(&b, table, "LocalSecondaryIndexes");
	item_build_close(&b);
	ok = survivor_write(g->on, g->g,
	                    &(struct entry_row){ .flags = ENTRY_ROW_PUT,
	                                         .key = system_row_view(&key),
	                                         .image = item_build_view(&b) });
	item_build_fini(&b);
	return ok;
}

static bool finish(const struct tx *t, const struct part *p)
{
	struct buf keys = { 0 }, request = { 0 };
	bool ok;

	buf_lenbytes(&keys, p->item.key);
	msg_put_tx_finish(&request,
	                  &(struct msg_tx_finish){ .group = p->group->id,
	                                           .table = p->item.table->t.id,
	                                           .txid = { t->id, sizeof t->id },
	                                           .commit = t->is.committed,
	                                           .keys = buf_view(&keys),
	                                           .time = t->is.commit },
	                  MSG_VERSION);
	ok = survivor_ask(p->group->on, MSG_tx_finish, buf_view(&request));
	buf_fini(&keys);
	buf_fini(&request);
	return ok;
}

static bool takes_part(const struct tx *t, const struct rescue_group *g)
{
	for (size_t i = 0; i < t->nparts; i++)
		if (t->part[i].group == g)
			return true;
	return false;
}

static bool may_lack_part(const struct rescue *r, const struct tx *t)
{
	for (const struct rescue_table *x = r->table; x < r->table + r->ntables; x++)
		for (const struct rescue_range *p = x->range; x->kind == RESCUE_TABLE && p < x->range + x->nranges; p++)
			if (p->from == NULL || rescue_group_is_damaged(p->from) ||
			    (rescue_verdict_may_lack(&t->is, p->from->time) && !takes_part(t, p->from)))
				return true;
	return false;
}

static void list(struct rescue_list *l, const char *state, const struct tx *t)
{
	struct rescue_item *items = mem_new(t->nparts * sizeof *items);

	for (size_t i = 0; i < t->nparts; i++)
		items[i] = t->part[i].item;
	rescue_report_tx(l, state, t->ledger_key, t->is.commit != 0 ? t->is.commit : t->is.prepared, items, t->nparts);
	free(items);
}

static void judge(struct settling *s, const struct tx *t)
{
	struct rescue_report *report = &s->r->report;
	enum rescue_verdict v = rescue_verdict_judge(&t->is, may_lack_part(s->r, t), s->logs_begin, s->r->time);

	if (v == RESCUE_VERDICT_TORN)
		list(&report->torn, "torn", t);
	else if (v == RESCUE_VERDICT_UNPROVEN)
		list(&report->unproven, "unproven", t);
	else if (v == RESCUE_VERDICT_CANCELLED)
		list(&report->cancelled, "cancelled", t);
	report->committed += v == RESCUE_VERDICT_WHOLE;
}

static bool settle(struct settling *s, struct tx *t)
{
	bool ok = consult_ledger(s, t);

	for (const struct part *p = t->part; ok && p < t->part + t->nparts; p++) {
		t->is.open |= p->open;
		ok = !p->open || (define_local_indexes(p->group, p->item.table->t.definition) && finish(t, p));
	}
	judge(s, t);
	return ok;
}

bool rescue_tx_settle(struct rescue *r)
{
	struct settling s = { .r = r };
	struct tx *t, *next;
	bool ok = read_groups(&s);

	while (s.held != NULL)
		release(&s, s.held);
	for (t = s.txs; ok && t != NULL; t = t->hh.next)
		ok = t->nparts == 0 || settle(&s, t);
	HASH_ITER(hh, s.txs, t, next) {
		HASH_DEL(s.txs, t);
		for (size_t i = 0; i < t->nparts; i++)
			free((void *)t->part[i].item.key.p);
		free(t->part);
		free((void *)t->ledger_key.p);
		free(t);
	}
	return ok;
}
