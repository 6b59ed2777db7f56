/*
 * A shard's id is "shardId-", its start time in 20 digits, "-", and at least 8 hex digits.  If the time is in
 * milliseconds, the first 3 hex digits are its microseconds, because a partition may split twice in a millisecond.  The
 * other hex digits are the group.  A sequence number has 24 digits: 1, the time in 18 digits, and the index within the
 * log entry in 5.  common/follow/sequence.c knows both forms.
 * An iterator is the ARN, "|1|" and 57 bytes in hex.  Its checksum is in the upper bits of its issue time, so that
 * routers of earlier versions can read it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <zlib.h>

#include "api/api_arn.h"
#include "base/timestamp.h"
#include "data/table.h"
#include "op/stream/op_stream.h"

#define LABEL_BYTES 23
#define STREAM "/stream/"
#define SHARD "shardId-"
#define SHARD_TIME 20 /* digits */
#define SHARD_SUFFIX_MIN 8
#define SHARD_MICROS 3
#define SHARD_GROUP_MAX 16
#define SEQUENCE_TIME 18
#define SEQUENCE_INDEX 5
#define MARK "|1|"
#define ITERATOR_BYTES 57
#define ISSUED_BITS 44 /* enough until the year 2527 */
#define ISSUED_MASK (((uint64_t)1 << ISSUED_BITS) - 1)
#define CHECKSUM_MAX (UINT64_MAX >> ISSUED_BITS)
/* Partitions learn that the stream has ended a little late.  What they record until then belongs to the stream. */
#define ENDING_US 1000000u

/* Digits alone: no sign, no blank. */
static bool read_number(struct bytes text, unsigned base, uint64_t *out)
{
	static const char digits[] = "0123456789abcdef";

	*out = 0;
	for (size_t i = 0; i < text.n; i++) {
		const char *at = text.p[i] != '\0' ? strchr(digits, text.p[i]) : NULL;
		uint64_t digit = at != NULL ? (uint64_t)(at - digits) : base;

		if (digit >= base || *out > (UINT64_MAX - digit) / base)
			return false;
		*out = *out * base + digit;
	}
	return text.n > 0;
}

static struct bytes slice(struct bytes v, size_t from, size_t n)
{
	return (struct bytes){ v.p + from, n };
}

/* --- ARNs --------------------------------------------------------------------------------------------------------- */

static bool read_label(struct bytes label, uint64_t *ms)
{
	char text[LABEL_BYTES + 2];
	uint64_t us;

	if (label.n != LABEL_BYTES)
		return false;
	memcpy(text, label.p, label.n);
	strcpy(text + label.n, "Z");
	if (!timestamp_parse(text, 0, &us))
		return false;
	*ms = us / 1000;
	return true;
}

bool op_stream_arn_read(struct bytes text, struct api_arn_scope scope, struct op_stream_arn *out)
{
	const size_t end = sizeof STREAM - 1 + LABEL_BYTES; /* a table may be named "stream", too */
	struct buf why = { 0 };
	struct bytes table;
	bool ok;

	if (text.n <= end || !bytes_starts(text, BYTES_LIT("arn:")) ||
	    !bytes_starts(slice(text, text.n - end, end), BYTES_LIT(STREAM)))
		return false;
	table = slice(text, 0, text.n - end);
	ok = api_arn_table(table, "DescribeStream", scope, &why) == RESULT_OK;
	buf_fini(&why);
	out->table = api_table_name(table);
	return ok && read_label(slice(text, text.n - LABEL_BYTES, LABEL_BYTES), &out->label_ms);
}

void op_stream_label(struct buf *out, uint64_t ms)
{
	time_t seconds = (time_t)(ms / 1000);
	char text[32];
	struct tm tm;

	strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &tm));
	buf_fmt(out, "%s.%03u", text, (unsigned)(ms % 1000));
}

void op_stream_arn(struct buf *out, struct api_arn_scope scope, struct bytes table, uint64_t label_ms)
{
	table_arn(out, api_arn_stream_region(scope), scope.account, table);
	buf_str(out, STREAM);
	op_stream_label(out, label_ms);
}

/* --- shards ------------------------------------------------------------------------------------------------------- */

void op_stream_id(struct buf *out, const struct op_stream *s, uint64_t after, uint64_t group)
{
	if (s->ids_in_ms)
		buf_fmt(out, SHARD "%0*" PRIu64 "-%0*x%0*" PRIx64, SHARD_TIME, after / 1000, SHARD_MICROS,
		        (unsigned)(after % 1000), SHARD_SUFFIX_MIN - SHARD_MICROS, group);
	else
		buf_fmt(out, SHARD "%0*" PRIu64 "-%0*" PRIx64, SHARD_TIME, after, SHARD_SUFFIX_MIN, group);
}

bool op_stream_id_read(struct bytes id, const struct op_stream *s, uint64_t *after, uint64_t *group)
{
	size_t head = sizeof SHARD - 1, suffix = head + SHARD_TIME + 1,
	       rest = suffix + (s->ids_in_ms ? SHARD_MICROS : 0);
	uint64_t micros;

	if (!bytes_starts(id, BYTES_LIT(SHARD)) || id.n < suffix + SHARD_SUFFIX_MIN || id.n > rest + SHARD_GROUP_MAX ||
	    id.p[suffix - 1] != '-' || !read_number(slice(id, head, SHARD_TIME), 10, after) ||
	    !read_number(slice(id, rest, id.n - rest), 16, group))
		return false;
	if (!s->ids_in_ms)
		return true;
	if (!read_number(slice(id, suffix, SHARD_MICROS), 16, &micros) || micros >= 1000 || *after >= UINT64_MAX / 1000)
		return false;
	*after = *after * 1000 + micros;
	return true;
}

/* --- sequence numbers --------------------------------------------------------------------------------------------- */

void op_stream_sequence(struct buf *out, struct op_stream_at at)
{
	buf_fmt(out, "1%0*" PRIu64 "%0*u", SEQUENCE_TIME, at.time, SEQUENCE_INDEX, (unsigned)at.n);
}

bool op_stream_sequence_read(struct bytes text, struct op_stream_at *out)
{
	uint64_t n;

	if (text.n != 1 + SEQUENCE_TIME + SEQUENCE_INDEX || text.p[0] != '1' ||
	    !read_number(slice(text, 1, SEQUENCE_TIME), 10, &out->time) ||
	    !read_number(slice(text, 1 + SEQUENCE_TIME, SEQUENCE_INDEX), 10, &n) || n > OP_STREAM_LAST)
		return false;
	out->n = (uint16_t)n;
	return true;
}

bool op_stream_is_before(struct op_stream_at a, struct op_stream_at b)
{
	return a.time != b.time ? a.time < b.time : a.n < b.n;
}

struct op_stream_at op_stream_before(struct op_stream_at at)
{
	if (at.n > 0)
		return (struct op_stream_at){ at.time, (uint16_t)(at.n - 1) };
	return at.time > 0 ? (struct op_stream_at){ at.time - 1, OP_STREAM_LAST } : at;
}

/* A partition that is older than the stream records changes from whenever it learned of the stream. */
struct op_stream_at op_stream_start(uint64_t after, const struct op_stream *s)
{
	return after == s->label_ms * 1000 ? (struct op_stream_at){ 0, 0 }
	                                   : (struct op_stream_at){ after, OP_STREAM_LAST };
}

struct op_stream_at op_stream_first(uint64_t after, const struct op_stream *s)
{
	return (struct op_stream_at){ after == s->label_ms * 1000 ? after : after + 1, 0 };
}

struct op_stream_at op_stream_last(uint64_t upto, const struct op_stream *s)
{
	return (struct op_stream_at){ upto + (upto == s->ended_ms * 1000 ? ENDING_US : 0), OP_STREAM_LAST };
}

/* --- iterators ---------------------------------------------------------------------------------------------------- */

static void put_fields(struct buf *b, const struct op_stream_iterator *i, uint64_t checksum)
{
	buf_u64(b, i->after);
	buf_u64(b, i->group);
	buf_u64(b, i->at.time);
	buf_u16(b, i->at.n);
	buf_u64(b, checksum << ISSUED_BITS | (i->issued_ms & ISSUED_MASK));
	buf_u32(b, i->range);
	buf_u8(b, i->oldest);
	buf_u8(b, i->key_n);
	buf_put(b, i->key, sizeof i->key);
}

/* 1 to CHECKSUM_MAX. */
static uint64_t checksum_of(const struct op_stream_iterator *i)
{
	struct buf b = { 0 };
	uint64_t sum;

	buf_bytes(&b, i->arn);
	put_fields(&b, i, 0);
	sum = crc32(0, b.p, (uInt)b.n);
	buf_fini(&b);
	return 1 + sum % CHECKSUM_MAX;
}

void op_stream_iterator_put(struct buf *out, const struct op_stream_iterator *i)
{
	struct buf b = { 0 };

	put_fields(&b, i, checksum_of(i));
	buf_bytes(out, i->arn);
	buf_str(out, MARK);
	buf_hex(out, buf_view(&b));
	buf_fini(&b);
}

bool op_stream_iterator_read(struct bytes text, struct op_stream_iterator *out)
{
	size_t tail = sizeof MARK - 1 + 2 * ITERATOR_BYTES;
	uint8_t raw[ITERATOR_BYTES];
	struct cur c = cur_of((struct bytes){ raw, sizeof raw });
	uint64_t issued, checksum;
	struct bytes key;
	uint8_t oldest;

	if (text.n <= tail || memcmp(text.p + text.n - tail, MARK, sizeof MARK - 1) != 0 ||
	    !bytes_hex(slice(text, text.n - 2 * ITERATOR_BYTES, 2 * ITERATOR_BYTES), raw, sizeof raw))
		return false;
	*out = (struct op_stream_iterator){ .arn = slice(text, 0, text.n - tail) };
	out->after = cur_u64(&c);
	out->group = cur_u64(&c);
	out->at.time = cur_u64(&c);
	out->at.n = cur_u16(&c);
	issued = cur_u64(&c);
	out->range = cur_u32(&c);
	oldest = cur_u8(&c);
	out->key_n = cur_u8(&c);
	key = cur_bytes(&c, sizeof out->key);
	if (!cur_done(&c) || oldest > 1 || out->key_n > sizeof out->key || out->at.time > OP_STREAM_END.time)
		return false;
	memcpy(out->key, key.p, key.n);
	out->oldest = oldest == 1;
	out->issued_ms = issued & ISSUED_MASK;
	checksum = issued >> ISSUED_BITS;
	out->checked = checksum != 0;
	return !out->checked || checksum == checksum_of(out);
}

uint32_t op_stream_range(struct bytes high, bool open)
{
	uint32_t sum = (uint32_t)crc32(0, high.n > 0 ? high.p : (const uint8_t *)"", (uInt)high.n);

	return open ? sum : ~sum;
}

void op_stream_key(struct bytes low, struct op_stream_iterator *i)
{
	i->key_n = (uint8_t)(low.n < KEY_HASH_N ? low.n : KEY_HASH_N);
	memcpy(i->key, low.p != NULL ? low.p : (const uint8_t *)"", i->key_n);
	/* After all items whose partition key has this hash, and before those of the next hash. */
	if (low.n > KEY_HASH_N)
		i->key[i->key_n++] = 0xff;
}
