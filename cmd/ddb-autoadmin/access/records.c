#include "access/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"

#define PK "access"
#define STATE_SK "state"
#define KEY_BYTES (sizeof "setting/" + ACCESS_KEY_ID_MAX)

static struct bytes key_of(enum access_kind kind, struct bytes name, char out[KEY_BYTES])
{
	snprintf(out, KEY_BYTES, "%s/%.*s", access_record_kind_name(kind), BYTES_ARG(name));
	return bytes_str(out);
}

static struct autoadmin_record *find_record(const struct autoadmin *a, struct bytes key)
{
	struct autoadmin_record *r;

	HASH_FIND(hh, a->records->all, key.p, key.n, r);
	return r;
}

const struct autoadmin_record *records_find(const struct autoadmin *a, enum access_kind kind, struct bytes name)
{
	char key[KEY_BYTES];

	return find_record(a, key_of(kind, name, key));
}

const struct autoadmin_record *records_after(const struct autoadmin *a, uint64_t number)
{
	const struct autoadmin_record *all = a->records->all, *first = NULL;

	if (all == NULL || all->number > number)
		return all;
	for (const struct autoadmin_record *r = ELMT_FROM_HH(all->hh.tbl, all->hh.tbl->tail); r->number > number;
	     r = r->hh.prev)
		first = r;
	return first;
}

static void add_record(struct autoadmin *a, struct bytes key, struct bytes item)
{
	struct autoadmin_record *r = mem_new(sizeof *r + key.n + 1 + item.n);

	memcpy(r->key, key.p, key.n);
	r->item = (struct bytes){ memcpy(r->key + key.n + 1, item.p, item.n), item.n };
	access_record_identify(r->item, &r->kind, &r->name);
	r->user = attr_string(r->item, "User");
	r->version = attr_number(r->item, "Version");
	r->number = news_number(&a->records->news);
	HASH_ADD_KEYPTR(hh, a->records->all, r->key, key.n, r);
	a->records->bytes += item.n;
}

static void remove_record(struct autoadmin *a, struct autoadmin_record *r)
{
	a->records->bytes -= r->item.n;
	HASH_DEL(a->records->all, r);
	free(r);
}

void records_apply(struct autoadmin *a, enum access_kind kind, struct bytes name, struct bytes item)
{
	char room[KEY_BYTES];
	struct bytes key = key_of(kind, name, room);
	struct autoadmin_record *old = find_record(a, key);

	if (old != NULL)
		remove_record(a, old);
	if (item.n > 0)
		add_record(a, key, item);
	else if (old != NULL)
		news_add(&a->records->news, &(struct msg_access_note){ .kind = (uint8_t)kind, .name = name });
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

void records_write(struct autoadmin *a, struct catalogue_write *w, enum access_kind kind, struct bytes name,
                   struct bytes item)
{
	char room[KEY_BYTES];
	struct bytes key = key_of(kind, name, room);
	struct item_build *b;

	if (item.n == 0) {
		catalogue_delete(a, w, PK, key);
		return;
	}
	b = catalogue_row(a, PK, key);
	item_build_name(b, BYTES_LIT("record")), item_build_b(b, item);
	catalogue_put(a, w, NULL);
}

void records_write_state(struct autoadmin *a, struct catalogue_write *w, const struct records_state *state)
{
	struct item_build *b = catalogue_row(a, PK, BYTES_LIT(STATE_SK));
	struct buf tokens = { 0 };

	for (size_t i = 0; i < RECORDS_TOKENS_MAX && state->tokens[i] != 0; i++)
		buf_u64(&tokens, state->tokens[i]);
	attr_put_u64(b, "version", state->version);
	attr_put_str(b, "fingerprint", state->fingerprint);
	item_build_name(b, BYTES_LIT("tokens")), item_build_b(b, buf_view(&tokens));
	catalogue_put(a, w, NULL);
	buf_fini(&tokens);
}

static bool load_state(struct records_state *state, struct bytes row)
{
	struct cur tokens = cur_of(attr_body(row, "tokens", ITEM_B));
	struct bytes fingerprint;

	if (!catalogue_u64(row, "version", &state->version) ||
	    !catalogue_bytes(row, "fingerprint", ITEM_S, &fingerprint))
		return false;
	snprintf(state->fingerprint, sizeof state->fingerprint, "%.*s", BYTES_ARG(fingerprint));
	for (size_t i = 0; i < RECORDS_TOKENS_MAX; i++)
		state->tokens[i] = cur_u64(&tokens);
	return true;
}

/* A record that has a name is kept whatever else it has, so that routers refuse its principal and say why. */
bool records_load(struct autoadmin *a, struct bytes row)
{
	struct bytes item = attr_body(row, "record", ITEM_B), name;
	enum access_kind kind;

	if (bytes_is(attr_string(row, "sk"), STATE_SK))
		return load_state(&a->records->state, row);
	if (!access_record_identify(item, &kind, &name))
		return false;
	records_apply(a, kind, name, item);
	return true;
}

void records_clear(struct autoadmin *a)
{
	while (a->records->all != NULL)
		remove_record(a, a->records->all);
	news_fini(&a->records->news);
	*a->records = (struct records){ 0 };
}
