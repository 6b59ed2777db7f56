#include "access/access_record.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "access/access_seal.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/attr.h"
#include "item/item_build.h"
#include "os/entropy.h"

#define ID_PREFIX_BYTES 4
#define ID_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
#define NAME_MARKS "_+=,.@-"

const char *access_record_kind_name(enum access_kind kind)
{
	static const char *const names[] = {
		[ACCESS_USER] = "user",
		[ACCESS_ROLE] = "role",
		[ACCESS_KEY] = "key",
		[ACCESS_SETTING] = "setting",
	};

	return (size_t)kind < ARRAY_LEN(names) ? names[kind] : NULL;
}

enum access_kind access_record_kind_of(struct bytes name)
{
	for (enum access_kind kind = ACCESS_USER; kind <= ACCESS_SETTING; kind++)
		if (bytes_is(name, access_record_kind_name(kind)))
			return kind;
	return 0;
}

/* --- names and ids ------------------------------------------------------------------------------------------------ */

static bool is_word(struct bytes v, size_t min, size_t max, const char *marks)
{
	return v.n >= min && (v.n == 0 || text_is_word(v, marks, max));
}

const char *access_record_name_rule(enum access_kind kind, struct bytes name)
{
	if (kind != ACCESS_KEY)
		return is_word(name, 1, ACCESS_NAME_MAX, NAME_MARKS) ? NULL : "1 to 64 letters, digits and " NAME_MARKS;
	return is_word(name, ACCESS_KEY_ID_MIN, ACCESS_KEY_ID_MAX, "_.-") ? NULL : "3 to 128 letters, digits and _.-";
}

static const char *id_prefix(enum access_kind kind)
{
	return kind == ACCESS_USER ? "AIDA" : "AROA";
}

void access_record_new_id(enum access_kind kind, char id[ACCESS_ID_BYTES + 1])
{
	entropy_fill(id, ACCESS_ID_BYTES);
	for (size_t i = 0; i < ACCESS_ID_BYTES; i++)
		id[i] = ID_ALPHABET[id[i] & 31];
	memcpy(id, id_prefix(kind), ID_PREFIX_BYTES);
	id[ACCESS_ID_BYTES] = '\0';
}

/* --- the rules ---------------------------------------------------------------------------------------------------- */

static bool refuse(char *why, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static bool refuse(char *why, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, ACCESS_WHY_MAX, fmt, ap);
	va_end(ap);
	return false;
}

static bool is_tag_text(struct bytes v, size_t min, size_t max)
{
	return v.n >= min && v.n <= max && text_is_printable(v) && bytes_utf8(v);
}

static bool is_document(struct bytes v)
{
	return v.n > 0 && bytes_utf8(v);
}

static bool check_principal(const struct access_record *r, char *why)
{
	if (!is_word(r->id, ACCESS_ID_BYTES, ACCESS_ID_BYTES, "") ||
	    !bytes_starts(r->id, bytes_str(id_prefix(r->kind))))
		return refuse(why, "its unique id must be %s and 17 letters or digits", id_prefix(r->kind));
	for (size_t i = 0; i < r->ntags; i++)
		if (!is_tag_text(r->tags[i].name, 1, ACCESS_TAG_KEY_MAX) ||
		    !is_tag_text(r->tags[i].value, 0, ACCESS_TAG_VALUE_MAX))
			return refuse(why,
			              "a tag must have a key of 1 to %d bytes and a value of at most %d, in UTF-8 and "
			              "without control characters",
			              ACCESS_TAG_KEY_MAX, ACCESS_TAG_VALUE_MAX);
	for (size_t i = 0; i < r->npolicies; i++) {
		if (!is_word(r->policies[i].name, 1, ACCESS_POLICY_NAME_MAX, NAME_MARKS))
			return refuse(why, "the name of a policy must have 1 to %d letters, digits and " NAME_MARKS,
			              ACCESS_POLICY_NAME_MAX);
		if (!is_document(r->policies[i].value))
			return refuse(why, "policy %.*s is empty, or not UTF-8", BYTES_ARG(r->policies[i].name));
	}
	return true;
}

static bool check_role(const struct access_record *r, char *why)
{
	if (!is_document(r->trust))
		return refuse(why, "its trust policy is missing, or not UTF-8");
	if (r->session_s < ACCESS_SESSION_S_MIN || r->session_s > ACCESS_SESSION_S_MAX)
		return refuse(why, "its maximum session duration must be between 1 and 12 hours");
	return check_principal(r, why);
}

static bool check_key(const struct access_record *r, char *why)
{
	const char *rule = access_record_name_rule(ACCESS_USER, r->user);

	if (rule != NULL)
		return refuse(why, "the name of its user must have %s", rule);
	if (r->sealed.n <= ACCESS_SEAL_OVERHEAD || r->sealed.n > ACCESS_SEAL_OVERHEAD + ACCESS_SECRET_MAX)
		return refuse(why, "its secret must have 1 to %d bytes", ACCESS_SECRET_MAX);
	return true;
}

static bool check_setting(const struct access_record *r, char *why)
{
	if (!bytes_is(r->name, ACCESS_MODE))
		return refuse(why, "there is no such setting");
	if (!bytes_is(r->value, ACCESS_MODE_ENFORCE) && !bytes_is(r->value, ACCESS_MODE_LOG))
		return refuse(why, "its value must be " ACCESS_MODE_ENFORCE " or " ACCESS_MODE_LOG);
	return true;
}

static bool check_record(const struct access_record *r, char *why)
{
	const char *rule = access_record_name_rule(r->kind, r->name);

	if (rule != NULL)
		return refuse(why, "its name must have %s", rule);
	switch (r->kind) {
	case ACCESS_USER:
		return check_principal(r, why);
	case ACCESS_ROLE:
		return check_role(r, why);
	case ACCESS_KEY:
		return check_key(r, why);
	case ACCESS_SETTING:
		return check_setting(r, why);
	}
	return refuse(why, "it is of an unknown kind");
}

/* --- encoding ----------------------------------------------------------------------------------------------------- */

static void put_pairs(struct item_build *b, const char *name, const struct access_pair *v, size_t n)
{
	if (n == 0)
		return;
	attr_put_open(b, name, ITEM_M);
	for (size_t i = 0; i < n; i++)
		item_build_name(b, v[i].name), item_build_s(b, v[i].value);
	item_build_close(b);
}

static void put_record(struct item_build *b, const struct access_record *r)
{
	item_build_item(b);
	attr_put_str(b, "Kind", access_record_kind_name(r->kind));
	attr_put_s(b, "Name", r->name);
	attr_put_u64(b, "Version", r->version);
	attr_put_u64(b, "Created", r->created_ms);
	if (r->kind == ACCESS_USER || r->kind == ACCESS_ROLE) {
		attr_put_s(b, "Id", r->id);
		put_pairs(b, "Tags", r->tags, r->ntags);
		put_pairs(b, "Policies", r->policies, r->npolicies);
	}
	if (r->kind == ACCESS_ROLE) {
		attr_put_s(b, "Trust", r->trust);
		attr_put_u64(b, "Session", r->session_s);
	}
	if (r->kind == ACCESS_KEY) {
		attr_put_s(b, "User", r->user);
		item_build_name(b, BYTES_LIT("Secret")), item_build_b(b, r->sealed);
		if (r->expires_ms != 0)
			attr_put_u64(b, "Expires", r->expires_ms);
	}
	if (r->kind == ACCESS_SETTING)
		attr_put_s(b, "Value", r->value);
	item_build_close(b);
}

static bool refuse_size(char *why)
{
	return refuse(why, "with all its policies it may have at most %zu KB", ACCESS_RECORD_BYTES_MAX >> 10);
}

bool access_record_encode(const struct access_record *r, struct buf *out, char why[ACCESS_WHY_MAX])
{
	struct item_build b;
	bool ok = false;

	if (!check_record(r, why))
		return false;
	item_build_init(&b);
	put_record(&b, r);
	if (!item_build_ok(&b))
		refuse(why, "two of its tags or policies have the same name");
	else if (item_build_view(&b).n > ACCESS_RECORD_BYTES_MAX)
		refuse_size(why);
	else
		ok = true;
	if (ok)
		buf_bytes(out, item_build_view(&b));
	item_build_fini(&b);
	return ok;
}

/* --- decoding ----------------------------------------------------------------------------------------------------- */

/* An attribute that is missing or has another type reads as empty.  Then `taken` stays below the item's count. */
struct reading {
	struct bytes item;
	size_t taken;
};

static struct bytes take_body(struct reading *in, const char *name, uint8_t tag)
{
	struct value v;

	if (!item_get(in->item, bytes_str(name), &v) || v.tag != tag)
		return BYTES_NONE;
	in->taken++;
	return v.body;
}

static uint64_t take_number(struct reading *in, const char *name)
{
	struct value v;
	struct num n;
	uint64_t out;

	if (!item_get(in->item, bytes_str(name), &v) || !item_value_num(v, &n) || !num_to_u64(&n, &out))
		return 0;
	in->taken++;
	return out;
}

static bool take_pairs(struct reading *in, const char *name, struct access_pair *pairs, size_t *n, size_t max)
{
	struct bytes map = take_body(in, name, ITEM_M), key;
	struct value v;

	if (map.n == 0)
		return true;
	for (struct item_iter it = item_iter(map); item_next_pair(&it, &key, &v);) {
		if (*n == max || v.tag != ITEM_S)
			return false;
		pairs[(*n)++] = (struct access_pair){ key, v.body };
	}
	return true;
}

/* False: the item has an attribute that its kind does not have, or one of the wrong form. */
static bool take_record(struct bytes item, struct access_record *r)
{
	struct reading in = { item, 2 }; /* Kind and Name */

	r->version = take_number(&in, "Version");
	r->created_ms = take_number(&in, "Created");
	if (r->kind == ACCESS_USER || r->kind == ACCESS_ROLE) {
		r->id = take_body(&in, "Id", ITEM_S);
		if (!take_pairs(&in, "Tags", r->tags, &r->ntags, ACCESS_TAGS_MAX) ||
		    !take_pairs(&in, "Policies", r->policies, &r->npolicies, ACCESS_POLICIES_MAX))
			return false;
	}
	if (r->kind == ACCESS_ROLE) {
		r->trust = take_body(&in, "Trust", ITEM_S);
		r->session_s = take_number(&in, "Session");
	}
	if (r->kind == ACCESS_KEY) {
		r->user = take_body(&in, "User", ITEM_S);
		r->sealed = take_body(&in, "Secret", ITEM_B);
		r->expires_ms = take_number(&in, "Expires");
	}
	if (r->kind == ACCESS_SETTING)
		r->value = take_body(&in, "Value", ITEM_S);
	return in.taken == item_count(item);
}

bool access_record_identify(struct bytes item, enum access_kind *kind, struct bytes *name)
{
	struct reading in = { item, 0 };

	*kind = access_record_kind_of(take_body(&in, "Kind", ITEM_S));
	*name = take_body(&in, "Name", ITEM_S);
	if (*kind != 0 && access_record_name_rule(*kind, *name) == NULL)
		return true;
	*kind = 0;
	*name = BYTES_NONE;
	return false;
}

bool access_record_decode(struct bytes item, struct access_record *out, char why[ACCESS_WHY_MAX])
{
	*out = (struct access_record){ 0 };
	if (!access_record_identify(item, &out->kind, &out->name))
		return refuse(why, "it has no valid kind and name");
	if (item.n > ACCESS_RECORD_BYTES_MAX)
		return refuse_size(why);
	if (!item_check(item) || !take_record(item, out))
		return refuse(why, "it is malformed, or of a later version of ddb");
	return check_record(out, why);
}

/* --- tags and policies -------------------------------------------------------------------------------------------- */

static size_t position_of(const struct access_pair *v, size_t n, struct bytes name)
{
	size_t i = 0;

	while (i < n && !bytes_eq(v[i].name, name))
		i++;
	return i;
}

const struct access_pair *access_record_find(const struct access_pair *v, size_t n, struct bytes name)
{
	size_t i = position_of(v, n, name);

	return i < n ? &v[i] : NULL;
}

bool access_record_set(struct access_pair *v, size_t *n, size_t max, struct access_pair pair)
{
	size_t i = position_of(v, *n, pair.name);

	if (i == max)
		return false;
	v[i] = pair;
	*n += i == *n;
	return true;
}

bool access_record_unset(struct access_pair *v, size_t *n, struct bytes name)
{
	size_t i = position_of(v, *n, name);

	if (i == *n)
		return false;
	memmove(&v[i], &v[i + 1], (--*n - i) * sizeof *v);
	return true;
}
