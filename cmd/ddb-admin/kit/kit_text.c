#include "kit/kit_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "aws/cred.h"
#include "base/hash.h"
#include "base/text.h"
#include "crypto/key_list.h"

#define FORMAT "ddb-kit"
#define VERSION "1"
#define END "end"
#define EARLIER "#earlier-" /* versions that do not know these lines skip them as comments */
#define WORD_BYTES_MAX CRED_SECRET_BYTES_MAX

/* clang-format off */
static const struct part {
	const char *name;
	enum { WORD, TEXT, KEY } type;
	enum { ONCE, OPTIONAL, MANY } count;
} parts[KIT_PARTS] = {
	[KIT_CLUSTER]       = { "cluster",       WORD, ONCE },
	[KIT_REGION]        = { "region",        WORD, ONCE },
	[KIT_ACCOUNT]       = { "account",       WORD, ONCE },
	[KIT_ARCHIVE]       = { "archive",       TEXT, ONCE },
	[KIT_BUCKET_KEY_ID] = { "bucket-key-id", WORD, OPTIONAL },
	[KIT_BUCKET_SECRET] = { "bucket-secret", WORD, OPTIONAL },
	[KIT_CACERT]        = { "cacert",        TEXT, MANY },
	[KIT_ARCHIVE_KEYS]  = { "archive-key",   KEY,  MANY },
	[KIT_ACCESS_KEY]    = { "access-key",    KEY,  OPTIONAL },

	[KIT_EARLIER_BUCKET_KEYS] = { EARLIER "bucket-key", TEXT, MANY },
	[KIT_EARLIER_ACCESS_KEYS] = { EARLIER "access-key", KEY,  MANY },
};
/* clang-format on */

void kit_text_fini(struct kit *k)
{
	for (enum kit_part p = 0; p < KIT_PARTS; p++)
		text_forget(&k->part[p]);
}

struct bytes kit_text_line(const struct kit *k, enum kit_part part)
{
	struct bytes rest = buf_view(&k->part[part]);

	return rest.n > 0 ? text_line(&rest) : BYTES_LIT("");
}

static uint64_t hash_of(struct bytes text)
{
	uint8_t sum[HASH_SHA256_BYTES];

	hash_sha256(text, sum);
	return load_be64(sum);
}

/* key: in hexadecimal, of either case. */
static uint32_t checksum_of(struct bytes key)
{
	uint8_t raw[CIPHER_KEY_BYTES];
	uint64_t hash = bytes_hex(key, raw, sizeof raw) ? hash_of((struct bytes){ raw, sizeof raw }) : 0;

	explicit_bzero(raw, sizeof raw);
	return (uint32_t)(hash >> 32);
}

void kit_text_print(const struct kit *k, struct buf *out)
{
	buf_str(out, "# The recovery kit of a ddb cluster.  It opens all data, so keep it secret.  See ddb-kit(1).\n");
	buf_str(out, FORMAT " " VERSION "\n");
	for (enum kit_part p = 0; p < KIT_PARTS; p++)
		for (struct bytes rest = buf_view(&k->part[p]); rest.n > 0;) {
			struct bytes line = text_line(&rest);

			buf_fmt(out, "%s %.*s", parts[p].name, BYTES_ARG(line));
			if (parts[p].type == KEY)
				buf_fmt(out, " %08" PRIx32, checksum_of(line));
			buf_str(out, "\n");
		}
	buf_str(out, END "\n");
}

/* --- parsing */

struct reader {
	struct bytes rest, name, value;
	unsigned line;
};

static bool next_line(struct reader *r)
{
	while (r->rest.n > 0) {
		struct bytes line = text_trim(text_line(&r->rest));

		r->line++;
		if (line.n > 0 && (line.p[0] != '#' || bytes_starts(line, BYTES_LIT(EARLIER)))) {
			r->name = text_take_until(&line, ' ');
			r->value = text_trim(line);
			return true;
		}
	}
	return false;
}

/* This and the next function return what is wrong with the line, or NULL. */
static const char *take_key(struct buf *keys, struct bytes value)
{
	struct bytes key = text_take_until(&value, ' ');
	uint8_t sum[sizeof(uint64_t)] = { 0 };

	if (!key_list_add(keys, key))
		return "does not have a key of 64 hexadecimal digits, or has too many keys";
	if (!bytes_hex(text_trim(value), sum, sizeof(uint32_t)) || load_be64(sum) >> 32 != checksum_of(key))
		return "has a key that does not match the checksum after it; compare it with the original";
	return NULL;
}

static const char *take_line(struct kit *k, const struct reader *r)
{
	enum kit_part p = 0;

	while (p < KIT_PARTS && !bytes_is(r->name, parts[p].name))
		p++;
	if (p == KIT_PARTS)
		return "begins with an unknown word";
	if (parts[p].count != MANY && k->part[p].n > 0)
		return "repeats an earlier one";
	if (r->value.n == 0 || !text_is_printable(r->value) ||
	    (parts[p].type == WORD && !text_is_token(r->value, WORD_BYTES_MAX)))
		return "has a malformed value";
	if (parts[p].type == KEY)
		return take_key(&k->part[p], r->value);
	buf_fmt(&k->part[p], "%.*s\n", BYTES_ARG(r->value));
	return NULL;
}

static bool is_complete(const struct kit *k, struct buf *why)
{
	bool has_bucket_key = k->part[KIT_BUCKET_KEY_ID].n + k->part[KIT_BUCKET_SECRET].n > 0;

	for (enum kit_part p = 0; p < KIT_PARTS; p++) {
		bool needed = parts[p].count == ONCE ||
		              (has_bucket_key && (p == KIT_BUCKET_KEY_ID || p == KIT_BUCKET_SECRET));

		if (needed && k->part[p].n == 0) {
			buf_fmt(why, "the line `%s` is missing", parts[p].name);
			return false;
		}
	}
	return true;
}

bool kit_text_parse(struct bytes text, struct kit *k, struct buf *why)
{
	struct reader r = { .rest = text };
	const char *fault = NULL;

	if (!next_line(&r) || !bytes_is(r.name, FORMAT)) {
		buf_str(why, "this is not what `ddb kit save` writes");
		return false;
	}
	if (!bytes_is(r.value, VERSION)) {
		buf_str(why, "this kit needs a later version of ddb");
		return false;
	}
	while (fault == NULL && next_line(&r) && !bytes_is(r.name, END))
		fault = take_line(k, &r);
	if (fault == NULL && !bytes_is(r.name, END))
		fault = "is the last one, so the kit is cut off";
	else if (fault == NULL && (r.value.n > 0 || next_line(&r)))
		fault = "has text after the end of the kit";
	if (fault != NULL)
		buf_fmt(why, "line %u %s", r.line, fault);
	return fault == NULL && is_complete(k, why);
}

/* --- merging */

static bool has_line(const struct kit *k, enum kit_part part, struct bytes line)
{
	for (struct bytes rest = buf_view(&k->part[part]); rest.n > 0;)
		if (bytes_eq(text_line(&rest), line))
			return true;
	return false;
}

size_t kit_text_count_missing(const struct kit *k, const struct kit *from, enum kit_part part)
{
	size_t n = 0;

	for (struct bytes rest = buf_view(&from->part[part]); rest.n > 0;)
		n += !has_line(k, part, text_line(&rest));
	return n;
}

/* Appends the bucket's key in the form of KIT_EARLIER_BUCKET_KEYS, if the kit has one. */
static void put_bucket_key(const struct kit *k, struct buf *out)
{
	struct bytes id = kit_text_line(k, KIT_BUCKET_KEY_ID), secret = kit_text_line(k, KIT_BUCKET_SECRET);

	if (id.n > 0)
		buf_fmt(out, "%.*s %.*s\n", BYTES_ARG(id), BYTES_ARG(secret));
}

static void merge_bucket_keys(struct kit *k, const struct kit *earlier)
{
	struct buf current = { 0 }, offered = { 0 };
	struct bytes in_use;

	put_bucket_key(k, &current);
	in_use = (struct bytes){ current.p, current.n > 0 ? current.n - 1 : 0 };
	put_bucket_key(earlier, &offered);
	buf_bytes(&offered, buf_view(&earlier->part[KIT_EARLIER_BUCKET_KEYS]));
	for (struct bytes rest = buf_view(&offered); rest.n > 0;) {
		struct bytes line = text_line(&rest);

		if (!bytes_eq(line, in_use) && !has_line(k, KIT_EARLIER_BUCKET_KEYS, line))
			buf_fmt(&k->part[KIT_EARLIER_BUCKET_KEYS], "%.*s\n", BYTES_ARG(line));
	}
	text_forget(&current);
	text_forget(&offered);
}

/* If k has no access key, the first of these becomes it, because the host may only have lost its file. */
static bool merge_access_keys(struct kit *k, struct bytes keys)
{
	bool ok = true;

	while (ok && keys.n > 0) {
		struct bytes key = text_line(&keys);

		if (k->part[KIT_ACCESS_KEY].n == 0)
			ok = key_list_add(&k->part[KIT_ACCESS_KEY], key);
		else if (!has_line(k, KIT_ACCESS_KEY, key))
			ok = key_list_add(&k->part[KIT_EARLIER_ACCESS_KEYS], key);
	}
	return ok;
}

bool kit_text_merge(struct kit *k, const struct kit *earlier, bool only_access_keys)
{
	bool ok = merge_access_keys(k, buf_view(&earlier->part[KIT_ACCESS_KEY])) &&
	          merge_access_keys(k, buf_view(&earlier->part[KIT_EARLIER_ACCESS_KEYS]));

	if (!ok || only_access_keys)
		return ok;
	merge_bucket_keys(k, earlier);
	return key_list_add(&k->part[KIT_ARCHIVE_KEYS], buf_view(&earlier->part[KIT_ARCHIVE_KEYS]));
}

/* --- comparing */

static uint64_t hash_part(const struct kit *k, enum kit_part p)
{
	struct bytes rest = buf_view(&k->part[p]);
	uint64_t sum = 0;

	if (p != KIT_ARCHIVE_KEYS && rest.n > 0)
		return hash_of(rest);
	while (rest.n > 0)
		sum += hash_of(text_line(&rest));
	return sum;
}

const char *kit_text_difference(const struct kit *now, const struct kit *saved)
{
	for (enum kit_part p = 0; p < KIT_CLUSTER_PARTS; p++)
		if (parts[p].type == KEY ? kit_text_count_missing(saved, now, p) > 0
		                         : hash_part(now, p) != hash_part(saved, p))
			return parts[p].name;
	return NULL;
}

/* A kit with the secret of a bucket also has the random access key, so the fingerprint does not help to guess it. */
void kit_text_fingerprint(const struct kit *k, char out[KIT_FINGERPRINT_BYTES + 1])
{
	struct buf all = { 0 };

	for (enum kit_part p = 0; p < KIT_CLUSTER_PARTS; p++)
		buf_u64(&all, hash_part(k, p));
	snprintf(out, KIT_FINGERPRINT_BYTES + 1, "%016" PRIx64, hash_of(buf_view(&all)));
	text_forget(&all);
}
