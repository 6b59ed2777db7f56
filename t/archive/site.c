/* site: the model of one copy of the cluster: its homes, tables, logs and clients. */
#include <assert.h>
#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>

#include "archive.h"
#include "base/file.h"
#include "data/attr.h"
#include "data/tx_lock.h"
#include "proto/entry.h"
#include "timeline/claim.h"

#define CLUSTER_ID "01000000000000000000000000000000"

struct bytes site_key[KEYS];
static char name_of_key[KEYS][2];

/* --- keys and items ----------------------------------------------------------------------------------------------- */

void site_item(struct item_build *b, unsigned key, uint64_t value)
{
	item_build_reset(b);
	item_build_item(b);
	attr_put_str(b, "pk", name_of_key[key]);
	attr_put_u64(b, "v", value);
	item_build_close(b);
}

bool site_parse_item(struct bytes item, unsigned *key, uint64_t *value)
{
	*value = attr_number(item, "v");
	for (*key = 0; *key < KEYS; ++*key)
		if (bytes_is(attr_body(item, "pk", ITEM_S), name_of_key[*key]))
			return *value > 0;
	return false;
}

void site_init_keys(void)
{
	const struct key_schema schema = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 };
	struct key_hasher *hasher = key_hasher_new();
	struct item_build b;

	item_build_init(&b);
	for (unsigned n = 0; n < KEYS; n++) {
		struct buf key = { 0 };
		size_t part, i = n;

		name_of_key[n][0] = (char)('a' + n);
		site_item(&b, n, 1);
		key_of_item(&key, hasher, &schema, item_build_view(&b), &part);
		for (; i > 0 && bytes_cmp(site_key[i - 1], buf_view(&key)) > 0; i--) {
			site_key[i] = site_key[i - 1];
			name_of_key[i][0] = name_of_key[i - 1][0];
		}
		site_key[i] = buf_view(&key);
		name_of_key[i][0] = (char)('a' + n);
	}
	item_build_fini(&b);
	key_hasher_free(hasher);
}

void site_items_at(const struct model_table *t, uint64_t time, uint64_t value[KEYS])
{
	memset(value, 0, KEYS * sizeof *value);
	for (const struct change *c = t->change; c < t->change + t->changes && c->time <= time; c++)
		value[c->key] = c->value;
}

/* --- homes and copies --------------------------------------------------------------------------------------------- */

char *site_make_home(const char *name, uint8_t cluster, const char *url, unsigned level)
{
	struct cluster c = { .level = level, .id = { cluster }, .archive.url = mem_str(url) };
	char *home = mem_fmt("%s/%s", world.dir, name);

	cluster_set_region(&c, "here");
	cluster_add_node(&c, 1, "a", "a", "unix:/node", 1); /* as far as ddb-archive knows, on another host */
	cluster_add_addr(&c.memds, "unix:memds");
	cluster_add_addr(&c.autoadmin, "unix:autoadmin");
	cluster_add_addr(&c.router, "unix:router");
	if (!file_make_dir(world.dir, name) || !file_make_dir(home, "run") || cluster_save(home, &c) != 0)
		world_fail("setup: cannot create %s", home);
	cluster_fini(&c);
	return home;
}

struct site *site_new(unsigned level)
{
	struct site *s = &world.site[world.sites++];

	*s = (struct site){ .level = level, .next_id = 5 };
	for (unsigned host = 0; host < HOSTS; host++)
		s->home[host] = site_make_home(mem_fmt("0-%u", host), 1, "s3://bucket", level);
	return s;
}

static void copy_directory(const char *from, const char *to)
{
	DIR *dir = opendir(from);

	mkdir(to, 0700);
	for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
		char *source = mem_fmt("%s/%s", from, e->d_name), *target = mem_fmt("%s/%s", to, e->d_name);
		struct buf data = { 0 };

		if (file_read(source, &data) == 0)
			file_replace(target, buf_view(&data), 0);
		else if (e->d_name[0] != '.')
			copy_directory(source, target);
		buf_fini(&data);
		free(source);
		free(target);
	}
	closedir(dir);
}

static void *copy_array(const void *v, size_t bytes)
{
	return bytes > 0 ? mem_copy(v, bytes) : NULL;
}

struct site *site_copy(const struct site *s)
{
	struct site *copy = &world.site[world.sites];

	*copy = *s;
	copy->number = (unsigned)world.sites++;
	copy->is_up = false;
	copy->judged[0] = '\0';
	for (unsigned host = 0; host < HOSTS; host++) {
		copy->home[host] = mem_fmt("%s/%u-%u", world.dir, copy->number, host);
		copy_directory(s->home[host], copy->home[host]);
	}
	for (struct model_table *t = copy->table; t < copy->table + copy->tables; t++) {
		t->change = copy_array(t->change, t->changes * sizeof *t->change);
		t->offered = NULL;
		t->offers = 0;
		for (struct partition *p = t->part; p < t->part + t->parts; p++)
			p->entry = copy_array(p->entry, p->entries * sizeof *p->entry);
	}
	world_say("site %u is a copy of site %u", copy->number, s->number);
	return copy;
}

void site_start(struct site *s)
{
	world_say("site %u starts", s->number);
	s->is_up = true;
	s->claim.epoch = dice_roll(&world.dice) | 1;
}

void site_timeline(const struct site *s, char id[HOME_TIMELINE_BYTES])
{
	struct claim c;

	if (!claim_get(s->claim.state, CLUSTER_ID, &c))
		world_fail("claim: it is malformed");
	memcpy(id, c.timeline, HOME_TIMELINE_BYTES);
}

/* --- tables and logs ---------------------------------------------------------------------------------------------- */

static uint64_t next_timestamp(void)
{
	world_advance(world.now + 1);
	return world.now;
}

struct model_table *site_table(struct site *s, uint64_t id)
{
	for (struct model_table *t = s->table; t < s->table + s->tables; t++)
		if (t->id == id)
			return t;
	return NULL;
}

struct model_table *site_any_table(struct site *s)
{
	struct model_table *t;

	do
		t = &s->table[world_below(s->tables)];
	while (t->dropped > 0);
	return t;
}

static void append(struct partition *p, struct bytes entry)
{
	MEM_PUSH(p->entry, p->entries, entry);
	p->newest = world.now;
}

void site_append_noop(struct partition *p, uint64_t earliest)
{
	struct buf e = { 0 };

	world_advance(earliest);
	entry_put_noop(&e, next_timestamp());
	append(p, buf_view(&e));
}

void site_create_table(struct site *s, const char *name)
{
	struct model_table *t = &s->table[s->tables++];

	*t = (struct model_table){ s->next_id++, 1, world.now, .days = world_chance(500) ? 1 : 35, .parts = 1 + world_below(2) };
	snprintf(t->name, sizeof t->name, "%s", name);
	for (unsigned i = 0; i < t->parts; i++) {
		t->part[i] = (struct partition){ s->next_id++, i * KEYS / t->parts, .high = (i + 1) * KEYS / t->parts };
		site_append_noop(&t->part[i], 0);
	}
	world_say("site %u creates the table %s, %" PRIu64, s->number, name, t->id);
}

void site_split(struct site *s, struct model_table *t)
{
	struct partition *p = &t->part[world_below(t->parts)], child = { .low = (p->low + p->high) / 2, .high = p->high };
	struct buf e = { 0 };

	if (t->parts == PARTITIONS_MAX || child.low == p->low)
		return;
	child.group = s->next_id++;
	entry_put_split(&e, next_timestamp(), child.group, site_key[child.low], child.high < KEYS ? site_key[child.high] : BYTES_NONE,
	                &(struct entry_member){ 1, 1 }, 1);
	append(p, buf_view(&e));
	child.base = child.trimmed = p->base + p->entries;
	t->split[t->splits++] = (struct lineage){ child.group, p->group, world.now, child.base, 0 };
	site_append_noop(&child, 0);
	p->high = child.low;
	memmove(p + 2, p + 1, (size_t)(t->part + t->parts++ - (p + 1)) * sizeof *p);
	p[1] = child;
	t->version++;
	world.count.splits++;
	world_say("site %u splits %" PRIu64 " from %" PRIu64 " at slot %" PRIu64, s->number, child.group, p->group, child.base);
}

void site_trim(struct site *s, bool unarchived)
{
	struct model_table *t = site_any_table(s);

	for (struct partition *p = t->part; p < t->part + t->parts; p++) {
		uint64_t slot = unarchived && world_chance(600) ? p->base + p->entries - world_below(2) : MAX(p->released, 1) - 1;

		if (slot <= p->trimmed)
			continue;
		p->trimmed = slot;
		world.count.trims++;
		world_say("site %u trims the log of %" PRIu64 " up to slot %" PRIu64, s->number, p->group, slot);
	}
}

/* --- clients ------------------------------------------------------------------------------------------------------ */

/* Append an entry that leaves the item as t has it now.  A row without an item may still hold a lock. */
static void log_item(struct model_table *t, unsigned key, struct bytes lock, uint64_t commit)
{
	struct entry_row row = { .flags = t->value[key] > 0 || lock.n > 0 ? ENTRY_ROW_PUT : ENTRY_ROW_DELETE, .key = site_key[key], .lock = lock };
	struct partition *p = t->part;
	struct item_build b;
	struct buf e = { 0 };

	while (p->high <= key)
		p++;
	item_build_init(&b);
	site_item(&b, key, t->value[key]);
	row.image = t->value[key] > 0 ? item_build_view(&b) : lock.n > 0 ? ITEM_EMPTY : BYTES_NONE;
	row.flags |= lock.n > 0 ? ENTRY_ROW_LOCK : 0;
	while (e.n < ENTRY_WRITE_ROOM)
		buf_u8(&e, 0);
	entry_put_row(&e, &row);
	append(p, entry_write_around(&e, next_timestamp(), commit, 1));
	item_build_fini(&b);
	world_say("log %" PRIu64 ", slot %" PRIu64 ": key %u = %" PRIu64 "%s", p->group, p->base + p->entries, key, t->value[key],
	          lock.n > 0 ? ", locked" : commit > 0 ? ", committed" : "");
}

static uint64_t draw_value(void)
{
	return world_chance(200) ? 0 : 1 + world_below(1000000);
}

static void write_item(struct site *s)
{
	struct model_table *t = site_any_table(s);
	unsigned key = (unsigned)world_below(KEYS);

	if (t->locked[key] > 0)
		return;
	t->value[key] = draw_value();
	log_item(t, key, BYTES_NONE, 0);
	MEM_PUSH(t->change, t->changes, (struct change){ world.now, key, t->value[key] });
	t->acknowledged = world.now;
	world.count.writes++;
}

static void lock_item(struct site *s, struct transaction *x)
{
	struct model_table *t = site_any_table(s);
	struct transaction_item it = { (unsigned)(t - s->table), (unsigned)world_below(KEYS), draw_value() };
	uint8_t id[TX_LOCK_TXID_N] = { 0 };
	struct item_build b;
	struct buf lock = { 0 };

	if (t->locked[it.key] > 0) { /* the transaction is cancelled */
		x->state = TRANSACTION_RELEASING;
		return;
	}
	memcpy(id, &x->id, sizeof x->id);
	item_build_init(&b);
	site_item(&b, it.key, it.value);
	tx_lock_put(&lock, &(struct tx_lock){ { id, sizeof id }, 1, BYTES_LIT("ledger"), x->id, it.value > 0 ? TX_LOCK_PUT : TX_LOCK_DELETE,
	                                      t->value[it.key] > 0, it.value > 0 ? item_build_view(&b) : BYTES_NONE });
	log_item(t, it.key, buf_view(&lock), 0);
	t->locked[it.key] = world.now;
	x->item[x->locks++] = it;
	item_build_fini(&b);
	buf_fini(&lock);
}

static void decide(struct site *s, struct transaction *x)
{
	x->state = TRANSACTION_RELEASING;
	if (world_chance(150))
		return;
	x->commit = next_timestamp();
	world_say("site %u commits a transaction", s->number);
	for (const struct transaction_item *it = x->item; it < x->item + x->locks; it++)
		MEM_PUSH(s->table[it->table].change, s->table[it->table].changes, (struct change){ x->commit, it->key, it->value });
	world.count.transactions++;
}

static void release_item(struct site *s, struct transaction *x)
{
	const struct transaction_item *it = &x->item[x->releases++];
	struct model_table *t = &s->table[it->table];

	if (x->commit > 0)
		t->value[it->key] = it->value;
	t->locked[it->key] = 0;
	log_item(t, it->key, BYTES_NONE, x->commit);
}

static void step_transaction(struct site *s, struct transaction *x)
{
	if (x->state == TRANSACTION_NONE)
		*x = (struct transaction){ .state = TRANSACTION_LOCKING, .id = next_timestamp() };
	if (x->state == TRANSACTION_LOCKING && x->locks < TRANSACTION_ITEMS) {
		lock_item(s, x);
	} else if (x->state == TRANSACTION_LOCKING) {
		decide(s, x);
	} else if (x->releases < x->locks) {
		release_item(s, x);
	} else {
		for (const struct transaction_item *it = x->item; it < x->item + x->locks; it++)
			s->table[it->table].acknowledged = MAX(s->table[it->table].acknowledged, x->commit);
		x->state = TRANSACTION_NONE;
	}
}

void site_advance_transactions(struct site *s)
{
	for (struct transaction *x = s->transaction; x < s->transaction + TRANSACTIONS_MAX; x++)
		while (x->state != TRANSACTION_NONE)
			step_transaction(s, x);
}

void site_serve_client(struct site *s)
{
	for (struct transaction *x = s->transaction; x < s->transaction + TRANSACTIONS_MAX; x++)
		if (x->state != TRANSACTION_NONE || world_chance(40))
			do
				step_transaction(s, x);
			while (x->state != TRANSACTION_NONE && world_chance(500));
	if (world_chance(500))
		write_item(s);
}
