/* access: any bytes as a record, as a change, as a sealed secret, and as a page for a router.  What is accepted can be written again. */
#include <assert.h>

#include "cmd/ddb-router/auth/caller/principals.h"

static const struct access_seal seal = { "0123456789abcdef0123456789abcde" };

static void as_record(struct bytes input)
{
	char why[ACCESS_WHY_MAX];
	struct access_record r, again;
	struct buf item = { 0 };

	if (!access_record_decode(input, &r, why))
		return;
	assert(access_record_encode(&r, &item, why) && access_record_decode(buf_view(&item), &again, why));
	assert(again.kind == r.kind && bytes_eq(again.name, r.name) && again.npolicies == r.npolicies && again.expires_ms == r.expires_ms);
	buf_fini(&item);
}

static void as_change(struct bytes input)
{
	struct access_change c;
	struct msg_access_change m;
	struct buf again = { 0 }, edits = { 0 };

	if (!access_msg_get_change(input, &c))
		return;
	m = access_msg_of_change(&c, &edits);
	msg_put_access_change(&again, &m, MSG_VERSION);
	buf_fini(&edits);
	assert(bytes_eq(buf_view(&again), input));
	for (size_t i = 0; i < c.n; i++)
		as_record(c.edits[i].record);
	buf_fini(&again);
}

static void as_page(struct bytes input)
{
	struct principals *p = principals_new("000000000000");
	struct access_set *set = principals_set(p);
	const struct principal *user;
	const struct cred_key *key;
	char why[ACCESS_WHY_MAX];

	principals_set_seal(p, &seal);
	if (access_set_take(set, input, true))
		assert(principals_count(p) == 0 && access_set_take(set, input, false));
	for (const struct access_entry *e = access_set_first(set); e != NULL; e = access_set_next(e))
		if (principals_key(p, e->name, 0, &key, &user) == PRINCIPALS_FOUND)
			assert(bytes_eq(key->id, e->name) && key->secret.n > 0 && user->kind == ACCESS_USER);
	assert(principals_broken(p, why) <= principals_count(p));
	principals_free(p);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes input = { data, n };
	struct buf secret = { 0 };

	as_record(input);
	as_change(input);
	as_page(input);
	assert(!access_seal_get_secret(&seal, BYTES_LIT("none"), input, &secret));
	buf_fini(&secret);
	return 0;
}
