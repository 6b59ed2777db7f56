#include "archive_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "child.h"

struct reading {
	struct replicas *c;
	struct digest_bucket *out;
	void (*each)(void *arg, struct bytes key, struct bytes item);
	void *arg;
	bool bad;
};

/* BUCKET ITEMS BYTES LOW HIGH */
static bool parse_digest_line(void *arg, char *line)
{
	struct reading *r = arg;
	struct digest_bucket b = { 0 };
	unsigned number;

	r->bad = sscanf(line, "%u %" SCNu64 " %" SCNu64 " %" SCNx64 " %" SCNx64, &number, &b.items, &b.bytes, &b.low,
	                &b.high) != 5 ||
	         number >= DIGEST_BUCKETS;
	if (!r->bad)
		r->out[number] = b;
	return !r->bad;
}

static bool get_hex(const char *text, struct buf *out)
{
	size_t n = strlen(text) / 2;
	uint8_t *room = buf_room(out, n);

	out->n += n;
	return room != NULL && bytes_hex(bytes_str(text), room, n);
}

/* KEY ITEM, in hexadecimal */
static bool parse_item_line(void *arg, char *line)
{
	struct reading *r = arg;
	struct buf key = { 0 }, item = { 0 };
	char *blank = strchr(line, ' ');

	r->bad = blank == NULL;
	if (!r->bad) {
		*blank = '\0';
		r->bad = !get_hex(line, &key) || !get_hex(blank + 1, &item);
	}
	if (!r->bad)
		r->each(r->arg, buf_view(&key), buf_view(&item));
	buf_fini(&key);
	buf_fini(&item);
	return !r->bad;
}

static void on_idle(void *arg)
{
	replicas_keep(((struct reading *)arg)->c);
}

static char *hex_of(struct bytes key)
{
	struct buf b = { 0 };
	char *text;

	buf_hex(&b, key);
	text = mem_fmt("%.*s", BYTES_ARG(b));
	buf_fini(&b);
	return text;
}

/* Runs `ddb-archive sums` for the items of one hash bucket; bucket < 0: for the digests of all. */
static int run_archive(struct reading *r, int bucket)
{
	struct replicas *c = r->c;
	char *value[] = { mem_fmt("%" PRIu64, c->part->group),
		          hex_of(c->low),
		          hex_of(c->high),
		          mem_fmt("%" PRIu64, c->time),
		          mem_fmt("%.*s", BYTES_ARG(c->location.table.name)),
		          mem_fmt("%d", bucket) };
	/* clang-format off */
	const char *args[] = {
		"ddb-archive", "sums",   "--home", c->s->home, "--partition", value[0], "--low",
		value[1],      "--high", value[2], "--time",   value[3],      value[4], bucket >= 0 ? "--bucket" : NULL,
		value[5],      NULL,
	};
	/* clang-format on */
	struct child child = { bucket >= 0 ? parse_item_line : parse_digest_line, on_idle, r };
	int code = child_run(c->s, args, &child);

	if (r->bad) {
		log_err("cannot parse the output of ddb-archive sums");
		code = DDB_EXIT_IO;
	}
	for (size_t i = 0; i < ARRAY_LEN(value); i++)
		free(value[i]);
	return code;
}

int archive_copy_sum(struct replicas *c, struct digest_bucket out[DIGEST_BUCKETS])
{
	struct reading r = { .c = c, .out = out };

	memset(out, 0, DIGEST_BUCKETS * sizeof *out);
	return run_archive(&r, -1);
}

int archive_copy_items(struct replicas *c, unsigned bucket,
                       void (*each)(void *arg, struct bytes key, struct bytes item), void *arg)
{
	struct reading r = { .c = c, .each = each, .arg = arg };

	return run_archive(&r, (int)bucket);
}
