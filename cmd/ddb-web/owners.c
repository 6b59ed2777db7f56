#include "owners.h"

#include "aws/sigv4.h"
#include "base/text.h"
#include "data/namespace.h"
#include "json/json.h"
#include "proto/msg.h"

bool owners_parse(struct bytes text, struct upstream_owner *out)
{
	out->key_id = text_take_until(&text, '/');
	out->region = text;
	return text_is_word(out->key_id, "-_.+=@:", CRED_ID_BYTES_MAX) &&
	       text_is_word(out->region, "-_.", SIGV4_SCOPE_BYTES_MAX);
}

static void write_owner(struct json_write *w, struct bytes ns, uint64_t tables, struct upstream_owner user)
{
	struct namespace_text room;
	struct upstream_owner o;
	bool is_own = bytes_eq(ns, namespace_make(&room, user.key_id, user.region));
	bool is_exact = namespace_split(ns, &o.key_id, &o.region);

	if (o.region.n == 0) /* the tables of -sharedDb, which are not served now */
		return;
	if (is_own)
		o = user;
	json_write_object(w);
	json_put_string(w, "access_key", o.key_id);
	json_put_string(w, "region", o.region);
	json_put_u64(w, "tables", tables);
	json_put_bool(w, "exact", is_exact || is_own);
	json_put_bool(w, "own", is_own);
	json_write_object_end(w);
}

void owners_write(struct bytes tables, struct upstream_owner user, struct buf *json)
{
	struct json_write w = { .b = json };
	struct bytes name;
	bool more = msg_list_next(&tables, &name);

	json_write_array(&w);
	while (more) {
		struct bytes ns = namespace_of(name);
		uint64_t n = 0;

		for (; more && bytes_eq(namespace_of(name), ns); more = msg_list_next(&tables, &name))
			n++;
		write_owner(&w, ns, n, user);
	}
	json_write_array_end(&w);
}
