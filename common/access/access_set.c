#include "access/access_set.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "access/access_seal.h"
#include "base/mem.h"

/* A record that changes while the pages are read comes twice. */
#define PENDING_BYTES_MAX (2 * ACCESS_BYTES_MAX)

struct entry {
	struct access_entry e; /* first, so that a pointer to it is one to the entry */
	UT_hash_handle hh;
	bool stale;    /* a whole reading has not brought it yet */
	uint8_t key[]; /* the kind, the name, and behind them the item */
};

struct access_set {
	struct access_set_hooks hooks;
	struct entry *entries;
	struct msg_access_read cursor;
	struct buf pending; /* the pages of a reading that has not ended, each with its length */
	char fingerprint[ACCESS_FINGERPRINT_BYTES + 1];
	uint64_t version;
};

struct access_set *access_set_new(const struct access_set_hooks *hooks)
{
	struct access_set *s = mem_new(sizeof *s);

	if (hooks != NULL)
		s->hooks = *hooks;
	buf_init(&s->pending, PENDING_BYTES_MAX);
	return s;
}

static void remove_entry(struct access_set *s, struct entry *e)
{
	if (s->hooks.removed != NULL)
		s->hooks.removed(s->hooks.arg, &e->e);
	HASH_DEL(s->entries, e);
	free(e);
}

void access_set_free(struct access_set *s)
{
	if (s == NULL)
		return;
	while (s->entries != NULL)
		remove_entry(s, s->entries);
	buf_fini(&s->pending);
	free(s);
}

static struct entry *find_entry(const struct access_set *s, enum access_kind kind, struct bytes name)
{
	uint8_t key[1 + ACCESS_KEY_ID_MAX];
	struct entry *e;

	if (name.n == 0 || name.n >= sizeof key)
		return NULL;
	key[0] = (uint8_t)kind;
	memcpy(key + 1, name.p, name.n);
	HASH_FIND(hh, s->entries, key, 1 + name.n, e);
	return e;
}

/* --- taking pages ------------------------------------------------------------------------------------------------- */

static void add_entry(struct access_set *s, enum access_kind kind, struct bytes name, struct bytes item)
{
	struct entry *e = mem_new(sizeof *e + 1 + name.n + item.n);

	e->key[0] = (uint8_t)kind;
	e->e.kind = kind;
	e->e.name = (struct bytes){ memcpy(e->key + 1, name.p, name.n), name.n };
	e->e.item = (struct bytes){ memcpy(e->key + 1 + name.n, item.p, item.n), item.n };
	HASH_ADD_KEYPTR(hh, s->entries, e->key, 1 + name.n, e);
	if (s->hooks.added != NULL)
		s->hooks.added(s->hooks.arg, &e->e);
}

/* A later version adds a kind that takes rights away only with a new format level.  So other kinds can be left out. */
static void add_record(struct access_set *s, struct bytes item)
{
	enum access_kind kind;
	struct bytes name;
	struct entry *old;

	if (!access_record_identify(item, &kind, &name))
		return;
	old = find_entry(s, kind, name);
	if (old != NULL && bytes_eq(old->e.item, item)) {
		old->stale = false;
		return;
	}
	if (old != NULL)
		remove_entry(s, old);
	add_entry(s, kind, name, item);
}

static void take_note(struct access_set *s, const struct msg_access_note *n)
{
	struct entry *e = find_entry(s, n->kind, n->name);

	if (e != NULL)
		remove_entry(s, e);
	if (n->kind == ACCESS_NOTE_TABLE && s->hooks.table != NULL)
		s->hooks.table(s->hooks.arg, n->name, n->version);
}

static void take_page(struct access_set *s, const struct msg_access_page *p)
{
	for (struct entry *e = s->entries; p->whole && e != NULL; e = e->hh.next)
		e->stale = true;
	for (struct msg_access_note note = { .next = p->notes }; msg_get_access_note(note.next, &note, MSG_VERSION);)
		take_note(s, &note);
	for (struct cur c = cur_of(p->records); cur_rest(&c).n > 0;)
		add_record(s, cur_lenbytes(&c));
	memset(s->fingerprint, 0, sizeof s->fingerprint);
	if (p->fingerprint.n > 0)
		memcpy(s->fingerprint, p->fingerprint.p, p->fingerprint.n);
	s->version = p->version;
}

static void take_pending(struct access_set *s)
{
	struct msg_access_page p;
	struct entry *e, *next;
	bool whole = false, first = s->version == 0;

	for (struct cur c = cur_of(buf_view(&s->pending)); access_msg_get_page(cur_lenbytes(&c), &p);) {
		take_page(s, &p);
		whole |= p.whole;
	}
	if ((whole || first) && s->version != 0 && s->hooks.table != NULL)
		s->hooks.table(s->hooks.arg, BYTES_NONE, 0);
	if (!whole)
		return;
	HASH_ITER(hh, s->entries, e, next)
		if (e->stale)
			remove_entry(s, e);
}

bool access_set_take(struct access_set *s, struct bytes page, bool more)
{
	struct msg_access_page p;
	bool ok = access_msg_get_page(page, &p);

	if (ok && p.whole)
		buf_clear(&s->pending);
	buf_lenbytes(&s->pending, page);
	ok = ok && !s->pending.over;
	s->cursor = ok ? (struct msg_access_read){ p.history, p.last_record, p.last_note, .wait = false }
	               : (struct msg_access_read){ 0 };
	if (ok && more)
		return true;
	if (ok)
		take_pending(s);
	buf_fini(&s->pending);
	buf_init(&s->pending, PENDING_BYTES_MAX);
	return ok;
}

/* --- looking ------------------------------------------------------------------------------------------------------ */

struct msg_access_read access_set_cursor(const struct access_set *s)
{
	return s->cursor;
}

struct bytes access_set_fingerprint(const struct access_set *s)
{
	return bytes_str(s->fingerprint);
}

uint64_t access_set_version(const struct access_set *s)
{
	return s->version;
}

size_t access_set_count(const struct access_set *s)
{
	return HASH_COUNT(s->entries);
}

struct access_entry *access_set_find(const struct access_set *s, enum access_kind kind, struct bytes name)
{
	return (struct access_entry *)find_entry(s, kind, name);
}

static int by_kind_and_name(const struct entry *a, const struct entry *b)
{
	return bytes_cmp((struct bytes){ a->key, 1 + a->e.name.n }, (struct bytes){ b->key, 1 + b->e.name.n });
}

void access_set_sort(struct access_set *s)
{
	HASH_SORT(s->entries, by_kind_and_name);
}

struct access_entry *access_set_first(const struct access_set *s)
{
	return (struct access_entry *)s->entries;
}

struct access_entry *access_set_next(const struct access_entry *e)
{
	return ((const struct entry *)e)->hh.next;
}
