/*
 * The oracle.  It follows the entries that are chosen in each region, and knows from them every write, where it has
 * arrived, and the table's definition.  It shares no decision with relay or node.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "cmd/ddb-node/store/system_row.h"
#include "data/attr.h"
#include "data/catalogue.h"
#include "regions.h"

#define GROUPS_MAX 128 /* above the ids of all groups of a region */

#define WRONG(check, at, fmt, ...) \
	world_fail(check ": key %u in %s: " fmt, (at)->key, (at)->copy->region->name, ##__VA_ARGS__)

struct group_history {
	uint64_t seen;    /* slots up to here */
	uint64_t indexes; /* its IndexVersion */
	bool is_global;
};

struct history {
	struct group_history group[REGIONS][GROUPS_MAX];
	struct buf table_key; /* of the table's row in a catalogue */
	struct {
		struct group_history group[GROUPS_MAX];
		struct cell cell[KEYS];
		struct buf definition;
	} copied;
};

/* A row of an item, and where it is chosen. */
struct place {
	struct world *w;
	struct copy *copy;
	const struct group_history *group;
	unsigned key;
	struct cell *cell;
	const struct entry *entry;
	const struct entry_row *row;
};

void history_init(struct world *w)
{
	w->history = mem_new(sizeof *w->history);
}

void history_fini(struct world *w)
{
	for (unsigned i = 0; i < KEYS; i++)
		for (struct write *x; (x = w->writes[i]) != NULL;) {
			w->writes[i] = x->earlier;
			free((void *)x->item.p);
			free(x);
		}
	for (unsigned i = 0; i < w->copies; i++) {
		table_fini(&w->copy[i]->table);
		free(w->copy[i]);
	}
	buf_fini(&w->history->table_key);
	buf_fini(&w->history->copied.definition);
	free(w->history);
}

static struct item_version version_of(const struct write *x)
{
	return x != NULL ? x->version : (struct item_version){ 0 };
}

static bool is_above(struct item_version v, const struct write *x)
{
	return item_version_cmp(v, version_of(x)) > 0;
}

/* --- members ------------------------------------------------------------------------------------------------------ */

static bool lists(const struct global *g, const struct copy *c)
{
	const struct global_member *m = global_member(g, bytes_str(c->region->name));

	return m != NULL && m->joined == c->joined && m->state != GLOBAL_GONE;
}

bool history_is_member(const struct world *w, const struct copy *c)
{
	return c != NULL && (c == w->anchor || lists(&w->anchor->global, c));
}

bool history_is_active(const struct copy *c)
{
	return c->global.id == 0 || global_self(&c->global)->state == GLOBAL_ACTIVE;
}

static struct copy *add_copy(struct world *w, struct region *r)
{
	struct copy *c = mem_new(sizeof *c);

	if (w->copies == REPLICAS_MAX)
		world_fail("members: %s creates its replica again and again", r->name);
	for (unsigned i = 0; i < w->copies; i++)
		if (w->copy[i]->region == r) {
			w->count.readded++;
			break;
		}
	c->region = r;
	c->index = w->copies;
	c->bit = 1u << w->copies;
	w->copy[w->copies++] = c;
	if (w->anchor == NULL)
		w->anchor = c;
	c->source = w->anchor;
	for (unsigned key = 0; key < KEYS; key++)
		c->due[key] = c->source->cell[key].top;
	return c;
}

static void note_gone(const struct world *w, struct copy *c)
{
	for (unsigned i = 0; i < w->copies; i++) {
		const struct copy *other = w->copy[i];
		const struct global_member *m = global_member(&c->global, bytes_str(other->region->name));

		if (c->gone_since[i] == 0 && m != NULL && m->joined >= other->joined && !lists(&c->global, other))
			attr_u64(c->table.definition, "IndexVersion", UINT64_MAX, &c->gone_since[i]);
	}
}

static void check_filled(const struct copy *c)
{
	if (!lists(&c->global, c->source) || !lists(&c->source->global, c))
		return;
	for (unsigned key = 0; key < KEYS; key++)
		if (history_item(c->due[key]).n > 0 && c->due[key] == c->source->cell[key].top &&
		    is_above(c->due[key]->version, c->cell[key].top))
			world_fail("fill: key %u in %s: the replica is ACTIVE without it", key, c->region->name);
}

static void change_state(struct world *w, const struct copy *c, enum global_state was, enum global_state is)
{
	if (was == is)
		return;
	if (was == GLOBAL_CREATING && is == GLOBAL_ACTIVE) {
		w->count.added++;
		check_filled(c);
	}
	w->count.detached += was == GLOBAL_DETACHING && is == GLOBAL_GONE;
	w->count.returned += c->lost && is == GLOBAL_GONE;
	w->count.last_copies += w->all_leave && was == GLOBAL_DELETING && is == GLOBAL_GONE;
	if (is == GLOBAL_GONE && c == w->anchor && !w->all_leave)
		world_fail("members: %s is GONE, and nobody has asked for that", c->region->name);
}

/* A peer that has not heard of its removal creates a CREATING replica again, which has then lost its history, too. */
static bool was_created_twice(struct world *w, const struct global_member *m)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->copies; i++)
		n += w->copy[i]->region == world_region(w, m->region) && w->copy[i]->joined == m->joined;
	return n > 1;
}

static void check_accused(struct world *w, const struct copy *c)
{
	const struct global_member *m = global_put_back(&c->global);
	const struct copy *accused = m != NULL ? world_region(w, m->region)->copy : NULL;

	if (m != NULL && (accused == NULL || !accused->put_back) && !was_created_twice(w, m))
		world_fail("accused: %s takes %.*s for a copy", c->region->name, BYTES_ARG(m->region));
}

static void redefine(struct world *w, struct region *r, struct bytes definition)
{
	struct copy *c = r->copy;
	enum global_state was;
	struct table t;

	if (!table_init(&t, definition))
		world_fail("%s: the catalogue has a malformed definition", r->name);
	if (c == NULL || c->table.id != t.id)
		c = r->copy = add_copy(w, r);
	was = c->global.id != 0 ? global_self(&c->global)->state : GLOBAL_ACTIVE;
	if (t.version != c->table.version)
		w->changed_at = w->now;
	table_fini(&c->table);
	c->table = t;
	if (!global_init(&c->global, t.definition))
		world_fail("%s: the catalogue has malformed members", r->name);
	if (c->global.id == 0)
		return;
	if (c->joined == 0 || c == w->anchor)
		c->joined = global_self(&c->global)->joined;
	for (const struct global_member *m = c->global.member; m < c->global.member + c->global.n; m++)
		world_say(w, "%s: version %" PRIu64 " has %.*s as %s, joined %" PRIu64, r->name, t.version,
		          BYTES_ARG(m->region), global_state_name(m->state), m->joined);
	change_state(w, c, was, global_self(&c->global)->state);
	note_gone(w, c);
	check_accused(w, c);
}

/* A write that the peer has since replaced need not have come: a fill would not bring it. */
static void check_arrived(const char *check, const struct copy *here, const struct copy *peer, uint64_t until)
{
	for (unsigned key = 0; key < KEYS; key++) {
		const struct cell *there = &peer->cell[key];
		const struct write *have = here->cell[key].top;

		if (there->made_at != 0 && there->made_at <= until &&
		    there->top->version.time > ITEM_VERSION_OLDEST && is_above(there->top->version, have) &&
		    (there->top->item.n > 0 || history_item(have).n > 0))
			world_fail("%s: key %u in %s: a write of %s is missing", check,
			           key, here->region->name, peer->region->name);
	}
}

/* c is deleted.  Every member that remains must have all its writes, and no transaction may be left to commit. */
static void check_left(const struct world *w, const struct copy *c)
{
	if (c->lost || !history_is_member(w, c) || !global_is_closed(&c->global))
		return;
	for (unsigned key = 0; key < KEYS; key++)
		if (c->cell[key].locked)
			world_fail("left: key %u in %s: the replica is deleted with a lock", key, c->region->name);
	for (const struct region *r = w->region; r < w->region + REGIONS; r++)
		if (r != c->region && history_is_member(w, r->copy) && !r->copy->lost && lists(&c->global, r->copy) &&
		    lists(&r->copy->global, c) && global_self(&r->copy->global)->state < GLOBAL_DROPPED)
			check_arrived("left", r->copy, c, UINT64_MAX);
}

static void replace_anchor(struct world *w)
{
	if (!w->all_leave)
		world_fail("members: %s deletes its table, and nobody has asked for that", w->anchor->region->name);
	for (const struct region *r = w->region; r < w->region + REGIONS; r++)
		if (r->copy != w->anchor && history_is_member(w, r->copy) &&
		    global_self(&r->copy->global)->state != GLOBAL_CREATING) {
			w->anchor = r->copy;
			return;
		}
	world_fail("last: %s deletes the last copy of the table", w->anchor->region->name);
}

static void follow_catalogue(struct world *w, struct region *r, const struct entry_row *row)
{
	struct buf *table_key = &w->history->table_key;
	struct bytes kind, name;
	struct value definition;

	if (row->image.n == 0) {
		if (!bytes_eq(row->key, buf_view(table_key)) || r->copy == NULL)
			return;
		if (r->copy == w->anchor)
			replace_anchor(w);
		check_left(w, r->copy);
		world_say(w, "%s: the table is deleted", r->name);
		w->count.deleted += global_is(&r->copy->global);
		w->changed_at = w->now;
		r->copy = NULL;
	} else if (!key_is_system(row->key) && attr_s(row->image, "pk", &kind) && bytes_is(kind, "table") &&
	           attr_s(row->image, "sk", &name) && bytes_is(name, TABLE) &&
	           item_get(row->image, BYTES_LIT("definition"), &definition)) {
		buf_clear(table_key);
		buf_bytes(table_key, row->key);
		redefine(w, r, definition.body);
	}
}

/* --- items -------------------------------------------------------------------------------------------------------- */

/* Plain tables give all writes one version, so a void write may look like one that counts. */
static struct write *find_write(const struct place *at, struct item_version v)
{
	struct write *found = NULL;

	for (struct write *x = at->w->writes[at->key]; x != NULL && (found == NULL || found->is_void); x = x->earlier)
		if (item_version_cmp(x->version, v) == 0 && bytes_eq(x->item, at->row->image))
			found = x;
	return found;
}

static struct write *add_write(const struct place *at, struct item_version v, struct bytes item)
{
	struct write *x = mem_new(sizeof *x), **latest = &at->w->writes[at->key];

	*x = (struct write){ .earlier = *latest, .version = v, .item = bytes_copy(item), .time = at->entry->timestamp };
	return *latest = x;
}

static void take(const struct place *at, struct write *x, bool is_own)
{
	struct copy *c = at->copy;

	world_say(at->w, "%s: key %u %s %s %" PRIu64 " of %08x at %" PRIu64, c->region->name, at->key,
	          is_own ? "makes" : "gets", x->version.deleted ? "delete" : "put", x->version.time, x->version.region,
	          at->entry->timestamp);
	*at->cell = (struct cell){ x, is_own ? at->entry->timestamp : 0, false, x->version.deleted };
	x->reached |= c->bit;
	at->w->count.fetched_back += !is_own && (x->forgotten & x->made & c->bit);
	x->forgotten &= ~c->bit;
	if (!is_own)
		return;
	x->made |= c->bit;
	x->owed |= history_is_active(c) || global_is_closed(&c->global) ? c->bit : 0;
	if (history_is_member(at->w, c))
		at->w->changed_at = at->w->now;
}

/* While the anchor is plain, it is the only member.  What it writes then replaces all that was before. */
static void plain_write(const struct place *at, struct bytes item)
{
	struct write *x;

	if (at->row->flags & ENTRY_ROW_VERSIONED)
		WRONG("plain", at, "a table that is not global takes a write with a version");
	for (x = at->w->writes[at->key]; x != NULL && at->copy == at->w->anchor; x = x->earlier)
		x->is_void = true;
	x = add_write(at, (struct item_version){ ITEM_VERSION_OLDEST, 0, item.n == 0 }, item);
	x->is_void = at->copy != at->w->anchor || x->version.deleted;
	at->w->count.plain_writes++;
	take(at, x, true);
	if (x->version.deleted)
		*at->cell = (struct cell){ 0 };
}

static void client_write(const struct place *at, struct item_version v)
{
	struct item_version own = { at->entry->timestamp, global_region_id(bytes_str(at->copy->region->name)),
		                    at->row->image.n == 0 };
	struct counts *count = &at->w->count;
	struct write *again = find_write(at, v); /* an entry that a copy has may be chosen twice */

	if (item_version_cmp(v, own) != 0)
		WRONG("version", at, "a client's write does not have the time of its entry, and its region");
	if (!is_above(v, at->cell->top))
		WRONG("version", at, "a client's write has a lower version than what it replaces");
	count->deletes += v.deleted;
	count->puts += !v.deleted;
	count->equal_puts += !v.deleted && bytes_eq(at->row->image, history_item(at->cell->top));
	count->commits += at->cell->locked;
	take(at, again != NULL ? again : add_write(at, v, at->row->image), true);
}

static void expiry(const struct place *at, struct item_version v)
{
	struct item_version of_item = version_of(at->cell->top);
	struct write *x = find_write(at, v);

	if (v.time != of_item.time || v.region != of_item.region || of_item.deleted)
		WRONG("expiry", at,
		      "the tombstone does not have the version of the item, so it may beat a newer write");
	at->w->count.expiries++;
	at->w->count.shared_expiries += x != NULL;
	take(at, x != NULL && !x->is_void ? x : add_write(at, v, at->row->image), true);
}

/* The replicas that this group knows to be GONE. */
static uint32_t known_as_gone(const struct place *at)
{
	uint32_t bits = 0;

	for (unsigned i = 0; i < at->w->copies; i++)
		if (at->copy->gone_since[i] != 0 && at->copy->gone_since[i] <= at->group->indexes)
			bits |= 1u << i;
	return bits;
}

/* Has the only far clock made this version, beyond what any other region may take, and is it still wrong? */
static bool is_from_far_clock(const struct world *w, struct item_version v)
{
	for (const struct region *r = w->region; r < w->region + REGIONS; r++) {
		bool is_origin = global_region_id(bytes_str(r->name)) == v.region;

		if (is_origin ? w->now >= r->far_until : r->far_us > 0 || v.time <= r->wall_max_us + AHEAD_US + MS)
			return false;
	}
	return true;
}

/* A region that was put back may drop an item if a later delete has lost its tombstone.  NULL: this is no such row. */
static struct write *find_purge(const struct place *at, struct item_version v)
{
	struct write *x = at->w->writes[at->key];

	while (x != NULL && !(x->swept && item_version_cmp(x->version, v) > 0))
		x = x->earlier;
	if (x == NULL || !v.deleted || !at->copy->put_back)
		return NULL;
	x = add_write(at, v, BYTES_NONE);
	x->made = x->reached = at->copy->bit;
	return x;
}

static void replicated_write(const struct place *at, struct item_version v)
{
	struct write *x = find_write(at, v);
	uint32_t gone = known_as_gone(at);

	if (x == NULL && (x = find_purge(at, v)) == NULL)
		WRONG("forged", at, "it gets an item, or a version, that no region has written");
	if (at->cell->locked)
		WRONG("lock", at, "a replicated write replaces an item that a transaction has locked");
	if (!is_above(v, at->cell->top))
		WRONG("order", at, "%s",
		      version_of(at->cell->top).deleted && !v.deleted ? "the item returns after its delete"
		                                                      : "it goes back to a lower version");
	if (v.time > at->copy->region->wall_max_us + AHEAD_US && is_from_far_clock(at->w, v))
		WRONG("clock", at, "it takes a write of a region whose clocks are far ahead");
	if ((x->reached & ~gone) == 0)
		WRONG("fence", at, "it takes a write from a region that it knows to be GONE");
	at->w->count.replicated++;
	at->w->count.overruled += at->cell->made_at != 0;
	at->w->count.rescued += (x->made & ~gone) == 0 && history_is_active(at->copy);
	take(at, x, false);
}

static void sweep(const struct place *at)
{
	struct world *w = at->w;
	struct write *x = at->cell->top;

	world_say(w, "%s: key %u loses its tombstone", at->copy->region->name, at->key);
	if (!at->cell->tombstone || at->cell->locked)
		WRONG("sweep", at, "a row goes that is not a mere tombstone");
	at->cell->tombstone = false;
	w->count.swept++;
	if (at->copy != w->anchor && (!at->group->is_global || !history_is_member(w, at->copy) || at->copy->lost))
		return;
	x->swept = true;
	for (const struct region *r = w->region; r < w->region + REGIONS; r++)
		if (history_is_member(w, r->copy) && lists(&at->copy->global, r->copy) && !r->copy->lost &&
		    !r->copy->leaving && !r->copy->put_back && history_item(r->copy->cell[at->key].top).n > 0 &&
		    is_above(x->version, r->copy->cell[at->key].top))
			WRONG("sweep", at, "the tombstone goes while %s still has the item", r->name);
}

/* In a plain table a lock takes the item's version away, as every write does. */
static void lock(const struct place *at)
{
	if (!at->group->is_global)
		plain_write(at, history_item(at->cell->top));
	at->cell->locked = true;
}

/* A transaction that is cancelled writes the row as it was. */
static bool is_cancel(const struct place *at, struct item_version v)
{
	const struct cell *cell = at->cell;
	struct item_version had = version_of(cell->top);

	if (!cell->locked || !bytes_eq(at->row->image, history_item(cell->top)))
		return false;
	if (v.time != 0)
		return item_version_cmp(v, had) == 0;
	return at->entry->commit == 0 && (had.time <= ITEM_VERSION_OLDEST || (had.deleted && !cell->tombstone));
}

static void follow_item(const struct place *at)
{
	struct item_version v = entry_row_version(at->entry, at->row);

	if (at->row->flags & ENTRY_ROW_LOCK)
		lock(at);
	else if (at->row->flags & ENTRY_ROW_SWEPT)
		sweep(at);
	else if (!at->group->is_global)
		plain_write(at, at->row->image);
	else if (is_cancel(at, v))
		at->cell->locked = false;
	else if (at->row->flags & ENTRY_ROW_EXPIRED)
		expiry(at, v);
	else if (at->row->version_us == 0)
		client_write(at, v);
	else
		replicated_write(at, v);
}

/* --- entries ------------------------------------------------------------------------------------------------------ */

static struct group_history *group_of(const struct world *w, const struct region *r, uint64_t id)
{
	if (id >= GROUPS_MAX)
		world_fail("%s has more groups than the oracle has room for", r->name);
	return &w->history->group[r->index][id];
}

static void follow_table(struct world *w, struct copy *c, struct group_history *h, const struct entry *e)
{
	struct entry_row row;
	struct value ignored;
	uint64_t of;

	if (e->timestamp > w->latest_time)
		w->latest_time = e->timestamp;
	for (struct bytes rest = e->rows; e->type == ENTRY_WRITE && entry_row_next(&rest, &row);) {
		if (system_row_kind(row.key, &of) == SYSTEM_ROW_INDEXES) {
			attr_u64(row.image, "IndexVersion", UINT64_MAX, &h->indexes);
			attr_u64(row.image, "Stream", UINT64_MAX, &c->stream);
			h->is_global = item_get(row.image, BYTES_LIT("Region"), &ignored);
		}
		for (unsigned key = 0; key < KEYS && !key_is_system(row.key); key++)
			if (bytes_eq(row.key, buf_view(&w->key[key])))
				follow_item(&(struct place){ w, c, h, key, &c->cell[key], e, &row });
	}
}

static void follow_entry(struct world *w, struct region *r, const struct group *g, const struct entry *e)
{
	struct group_history *h = group_of(w, r, group_id(g));
	struct entry_row row;

	if (r->copy != NULL && group_table(g) == r->copy->table.id)
		follow_table(w, r->copy, h, e);
	for (struct bytes rest = e->rows; group_id(g) == CATALOGUE_GROUP && entry_row_next(&rest, &row);)
		follow_catalogue(w, r, &row);
	if (e->type == ENTRY_SPLIT) {
		world_say(w, "%s: group %" PRIu64 " is split at %" PRIu64, r->name, group_id(g), e->timestamp);
		*group_of(w, r, e->child) = *h;
		w->count.splits++;
	}
}

void history_follow(struct process *node)
{
	struct node *n = node_host_core(node);
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e;

	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;)
		for (struct group_history *h = group_of(node->w, node->region, group_id(g));
		     h->seen < group_chosen(g);) {
			if (!group_entry(n, g, ++h->seen, &scratch, &raw) || !entry_get(raw, &e))
				world_fail("%s: slot %" PRIu64 " of group %" PRIu64 " is chosen, and cannot be read",
				           node->region->name, h->seen, group_id(g));
			follow_entry(node->w, node->region, g, &e);
		}
	buf_fini(&scratch);
}

/* --- a region that is put back ------------------------------------------------------------------------------------ */

void history_copy(struct world *w, const struct copy *c)
{
	struct history *h = w->history;

	memcpy(h->copied.group, h->group[c->region->index], sizeof h->copied.group);
	memcpy(h->copied.cell, c->cell, sizeof c->cell);
	buf_bytes(&h->copied.definition, c->table.definition);
	for (unsigned key = 0; key < KEYS; key++)
		for (struct write *x = w->writes[key]; x != NULL; x = x->earlier)
			x->copied = x->reached & c->bit;
}

void history_put_back(struct world *w, struct copy *c)
{
	struct history *h = w->history;

	c->put_back = true;
	memcpy(h->group[c->region->index], h->copied.group, sizeof h->copied.group);
	memcpy(c->cell, h->copied.cell, sizeof c->cell);
	redefine(w, c->region, buf_view(&h->copied.definition));
	for (unsigned key = 0; key < KEYS; key++)
		for (struct write *x = w->writes[key]; x != NULL; x = x->earlier)
			x->forgotten = x->reached & c->bit & ~x->copied;
}

/* --- what others say ---------------------------------------------------------------------------------------------- */

uint64_t history_global_since(const struct world *w, const struct region *r, uint64_t group)
{
	const struct group_history *h = group_of(w, r, group);

	return h->is_global && r->copy != NULL && global_is(&r->copy->global) ? h->indexes : 0;
}

void history_acknowledged(struct world *w, const struct copy *c, unsigned key, uint64_t time)
{
	const struct write *x = w->writes[key];

	while (x != NULL && !(x->time == time && (x->made & c->bit)))
		x = x->earlier;
	if (x == NULL && c == c->region->copy)
		world_fail("version: key %u in %s: a write is acknowledged that no entry has", key, c->region->name);
}

void history_saved(struct world *w, const struct region *r, const struct msg_relay_progress *m)
{
	const struct copy *here = r->copy;
	struct msg_relay_link link;
	struct bytes raw;

	if (here == NULL || here->table.id != m->table || global_digest(&here->global) != m->members)
		return;
	for (struct bytes rest = m->links; msg_list_next(&rest, &raw) && msg_get_relay_link(raw, &link, MSG_VERSION);) {
		const struct copy *peer = world_region(w, link.region)->copy;

		/* A peer that has given this replica up keeps no tombstones for it. */
		if (peer != NULL && peer->joined == link.joined && lists(&peer->global, here) && !here->put_back &&
		    !peer->put_back) {
			w->count.watermarks++;
			check_arrived("watermark", here, peer, link.applied);
		}
	}
}

/*
 * A write must survive if a member has got it, or if its replica has left in good order.  A replica that was given up
 * as lost may have taken the write along.
 */
const struct write *history_winner(const struct world *w, unsigned key)
{
	uint32_t members = 0, lost = 0;
	const struct write *winner = NULL;

	for (unsigned i = 0; i < w->copies; i++) {
		members |= w->copy[i] == w->copy[i]->region->copy && history_is_member(w, w->copy[i]) ? 1u << i : 0;
		lost |= w->copy[i]->lost ? 1u << i : 0;
	}
	for (const struct write *x = w->writes[key]; x != NULL; x = x->earlier)
		if (!x->is_void && ((x->reached & ~x->forgotten & members) || (x->owed & ~x->forgotten & ~lost) || x->swept) &&
		    is_above(x->version, winner))
			winner = x;
	return winner;
}
