#include "mapping/checkpoint.h"

#include <inttypes.h>
#include <libdeflate.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"

#define MAGIC "ddb-trigger"
#define VERSION "1"
#define DAMAGED "it is damaged"

static const char *const places[] = {
	[SHARDS_OLDEST] = "oldest", [SHARDS_SINCE] = "since", [SHARDS_AT] = "at",
	[SHARDS_AFTER] = "after",   [SHARDS_DONE] = "done",
};

static bool has_number(enum shards_place place)
{
	return place != SHARDS_OLDEST && place != SHARDS_DONE;
}

void checkpoint_write(struct buf *out, const struct shards *s, uint64_t wall_ms)
{
	buf_fmt(out, MAGIC " " VERSION "\nstream %s\nwritten %" PRIu64 "\n", s->arn, wall_ms);
	for (size_t i = 0; i < s->n; i++) {
		const struct shard *x = s->v[i];
		struct shards_position p = tasks_resume_at(x);

		buf_fmt(out, "shard %s %s %s", x->id, x->parent_id != NULL ? x->parent_id : "-", places[p.place]);
		if (has_number(p.place))
			buf_fmt(out, " %s", p.number);
		buf_str(out, "\n");
	}
	buf_fmt(out, "crc32 %08" PRIx32 "\n", libdeflate_crc32(0, out->p, out->n));
}

struct reading {
	struct bytes rest, line; /* line: its words that were not taken yet */
	uint32_t crc;            /* of the lines so far, with their ends as they were written */
};

static struct bytes next_word(struct reading *r)
{
	const uint8_t *space = r->line.n > 0 ? memchr(r->line.p, ' ', r->line.n) : NULL;
	struct bytes word = { r->line.p, space != NULL ? (size_t)(space - r->line.p) : r->line.n };

	r->line = space != NULL ? (struct bytes){ space + 1, r->line.n - word.n - 1 } : BYTES_NONE;
	return word;
}

/* Take the next line if it begins with this word. */
static bool next_line(struct reading *r, const char *word)
{
	struct reading after = *r;

	if (r->rest.n == 0)
		return false;
	after.line = text_line(&after.rest);
	if (after.line.n > 0)
		after.crc = libdeflate_crc32(libdeflate_crc32(r->crc, after.line.p, after.line.n), "\n", 1);
	if (!bytes_is(next_word(&after), word))
		return false;
	*r = after;
	return true;
}

static bool read_number(struct bytes word, char out[CLIENT_STREAM_SEQUENCE_MAX + 1])
{
	if (!shards_is_word(word) || word.n > CLIENT_STREAM_SEQUENCE_MAX)
		return false;
	snprintf(out, CLIENT_STREAM_SEQUENCE_MAX + 1, "%.*s", BYTES_ARG(word));
	return true;
}

static bool read_shard(struct reading *r, struct shards *s)
{
	struct bytes id = next_word(r), parent = next_word(r), place = next_word(r);
	struct shards_position p = { .place = SHARDS_OLDEST };
	bool root = bytes_is(parent, "-");
	struct shard *x;

	while (!bytes_is(place, places[p.place]))
		if (p.place++ == SHARDS_DONE)
			return false;
	if (!shards_is_word(id) || (!root && !shards_is_word(parent)) ||
	    !(has_number(p.place) ? read_number(r->line, p.number) : r->line.n == 0))
		return false;
	x = shards_add(s, id, root ? BYTES_NONE : parent);
	if (x != NULL)
		x->unread = p;
	return x != NULL;
}

static const char *read_lines(struct reading *r, struct shards *s, uint64_t *wall_ms)
{
	char number[CLIENT_STREAM_SEQUENCE_MAX + 1];

	if (!next_line(r, MAGIC))
		return "it is damaged, or is not a ddb-trigger checkpoint";
	if (!bytes_is(r->line, VERSION))
		return "it was written by a newer ddb-trigger";
	if (!next_line(r, "stream") || !shards_is_word(r->line))
		return DAMAGED;
	s->arn = mem_copy(r->line.p, r->line.n);
	if (!next_line(r, "written") || !read_number(r->line, number) || !opt_u64(number, wall_ms))
		return DAMAGED;
	while (next_line(r, "shard"))
		if (!read_shard(r, s))
			return DAMAGED;
	snprintf(number, sizeof number, "%08" PRIx32, r->crc);
	return next_line(r, "crc32") && bytes_is(r->line, number) && r->rest.n == 0 ? NULL : DAMAGED;
}

const char *checkpoint_read(struct bytes text, struct shards *s, uint64_t *wall_ms)
{
	const char *why = read_lines(&(struct reading){ .rest = text }, s, wall_ms);

	if (why != NULL)
		shards_clear(s);
	shards_link(s);
	return why;
}
