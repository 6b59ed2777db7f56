#include "data/namespace.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"

#define HASH_DIGITS 16

/* Append as much of part as a namespace can have, and clear *exact unless that is part itself. */
static uint8_t *put_part(uint8_t *p, struct bytes part, bool *exact)
{
	*exact &= part.n <= NAMESPACE_PART_MAX;
	for (size_t i = 0; i < part.n && i < NAMESPACE_PART_MAX; i++) {
		bool ok = table_name_like((struct bytes){ part.p + i, 1 });

		*p++ = ok ? part.p[i] : '_';
		*exact &= ok;
	}
	return p;
}

static uint64_t hash_of_access_key(struct bytes key, struct bytes region)
{
	uint8_t n[8], sum[HASH_SHA256_BYTES];
	struct hash_sha256 sha;

	store_u64(n, key.n);
	hash_sha256_init(&sha);
	hash_sha256_add(&sha, (struct bytes){ n, sizeof n });
	hash_sha256_add(&sha, key);
	hash_sha256_add(&sha, region);
	hash_sha256_end(&sha, sum);
	return load_be64(sum);
}

struct bytes namespace_make(struct namespace_text *room, struct bytes key, struct bytes region)
{
	bool exact = true;
	uint8_t *p = put_part(room->v, key, &exact);

	*p++ = '@';
	p = put_part(p, region, &exact);
	if (!exact)
		p += snprintf((char *)p, HASH_DIGITS + 2, "+%0*" PRIx64, HASH_DIGITS, hash_of_access_key(key, region));
	*p++ = ':';
	return (struct bytes){ room->v, (size_t)(p - room->v) };
}

/* No request has an empty region. */
struct bytes namespace_shared(struct namespace_text *room)
{
	return namespace_make(room, BYTES_LIT("sharedDb"), BYTES_NONE);
}

struct bytes namespace_qualify(struct namespace_name *room, struct bytes ns, struct bytes name)
{
	if (ns.n == 0)
		return name;
	if (name.n == 0 || name.n > TABLE_NAME_MAX)
		return ns;
	assert(ns.n <= NAMESPACE_MAX);
	memcpy(room->v, ns.p, ns.n);
	memcpy(room->v + ns.n, name.p, name.n);
	return (struct bytes){ room->v, ns.n + name.n };
}

bool namespace_split(struct bytes ns, struct bytes *key, struct bytes *region)
{
	struct bytes rest = text_take_until(&ns, ':');

	*key = text_take_until(&rest, '@');
	*region = text_take_until(&rest, '+');
	return rest.n == 0;
}

struct bytes namespace_of(struct bytes name)
{
	size_t n = 0, ats = 0;

	for (; n < name.n && n < NAMESPACE_MAX; n++) {
		ats += name.p[n] == '@';
		if (name.p[n] == ':')
			return ats == 1 ? (struct bytes){ name.p, n + 1 } : BYTES_NONE;
		if (name.p[n] != '@' && name.p[n] != '+' && !table_name_like((struct bytes){ name.p + n, 1 }))
			break;
	}
	return BYTES_NONE;
}

struct bytes namespace_strip(struct bytes name)
{
	size_t n = namespace_of(name).n;

	return n > 0 ? (struct bytes){ name.p + n, name.n - n } : name;
}

bool namespace_has(struct bytes ns, struct bytes name)
{
	return ns.n == 0 || bytes_starts(name, ns);
}

struct bytes namespace_within(struct bytes ns, struct bytes name)
{
	return ns.n > 0 ? namespace_strip(name) : name;
}

bool namespace_name_ok(struct bytes name)
{
	return table_name_ok(namespace_strip(name));
}
