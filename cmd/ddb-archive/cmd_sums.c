/* ddb-archive sums: prints the digest of an archived partition, which ddb-scrub(8) compares with the replicas. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cmd.h"
#include "data/digest.h"
#include "data/key.h"
#include "pitr/history.h"
#include "pitr/pitr.h"
#include "push/push.h"
#include "timeline/timeline.h"

#define OUT_BYTES (256u << 10)

struct summing {
	struct archive a;
	struct pitr pitr;
	struct key_hasher *keys;
	struct digest_hasher *sums;
	struct digest_range range;
	struct digest_bucket bucket[DIGEST_BUCKETS];
	uint64_t wanted; /* the hash bucket whose items to print; DIGEST_BUCKETS: none */
	struct buf key, out;
};

static int add_item(void *arg, struct bytes item)
{
	struct summing *s = arg;
	unsigned number;
	size_t part;

	buf_clear(&s->key);
	if (key_of_item(&s->key, s->keys, &s->pitr.table.key, item, &part) != KEY_OK) {
		log_err("an archived item is missing its table's primary key");
		return DDB_EXIT_NEGATIVE;
	}
	number = digest_bucket_of(s->range, buf_view(&s->key));
	digest_add_item(s->sums, &s->bucket[number], buf_view(&s->key), item);
	if (number != s->wanted)
		return 0;
	buf_hex(&s->out, buf_view(&s->key));
	buf_str(&s->out, " ");
	buf_hex(&s->out, item);
	buf_str(&s->out, "\n");
	return s->out.n > OUT_BYTES ? out_finish(&s->out) : 0;
}

static int print_digest(struct summing *s)
{
	for (unsigned i = 0; i < DIGEST_BUCKETS && s->wanted == DIGEST_BUCKETS; i++) {
		const struct digest_bucket *b = &s->bucket[i];

		if (b->items > 0)
			buf_fmt(&s->out, "%u %" PRIu64 " %" PRIu64 " %016" PRIx64 " %016" PRIx64 "\n", i, b->items,
			        b->bytes, b->low, b->high);
	}
	return out_finish(&s->out);
}

/*
 * The latest writes may not be archived yet.  The barrier of an idle partition is as old as its last write, and older
 * than its snapshots.  The items are then the same now, so *time becomes the present.
 */
static int push_up_to(struct archive *a, const char *table, uint64_t partition, uint64_t *time)
{
	struct push p = { .restorable_time = 0 };
	int code = push_begin(a, table, &p);

	if (code == 0)
		code = push_finalize(a, &p, time);
	for (size_t i = 0; code == 0 && i < p.location.parts; i++)
		if (p.chain[i].group == partition && p.chain[i].time == *time)
			*time = p.confirmed;
	push_end(&p);
	if (code == 0)
		return 0;
	log_err("table %s: cannot archive its writes up to the time given with --time; see `ddb status`", table);
	return DDB_EXIT_UNAVAILABLE;
}

/* The archive may have only an earlier table of that name. */
static int open_history(struct archive *a, const char *name, struct pitr *out)
{
	struct location at;
	int code;

	if (locate_table(a->link, &a->cluster, name, &at) != RESULT_OK)
		return pitr_find(a, name, out);
	code = pitr_table(a, at.table.id, out);
	locate_fini(&at);
	return code;
}

static int digest_partition(struct summing *s, const char *table, uint64_t partition, uint64_t time)
{
	uint64_t begins;
	size_t i = 0;
	int code = open_history(&s->a, table, &s->pitr);

	if (code == DDB_EXIT_NEGATIVE)
		return DDB_EXIT_WINDOW; /* the table is not archived */
	pitr_fini(&s->pitr);
	if (code == 0)
		code = push_up_to(&s->a, table, partition, &time);
	if (code == 0)
		code = open_history(&s->a, table, &s->pitr); /* its partitions may have split since */
	begins = history_window(&s->pitr.coverage).from;
	if (code == 0 && (begins == 0 || begins > time))
		return DDB_EXIT_WINDOW; /* the table's first snapshot is later */
	s->pitr.alone = true;
	while (code == 0 && i < s->pitr.groups && s->pitr.group[i] != partition)
		i++;
	if (code == 0 && i == s->pitr.groups)
		return DDB_EXIT_WINDOW;
	return code == 0 ? pitr_items(&s->a, &s->pitr, i, time, add_item, s) : code;
}

static bool parse_key(const char *hex, uint8_t out[8], struct bytes *key)
{
	size_t n = strlen(hex) / 2;

	n = n < 8 ? n : 8;
	*key = (struct bytes){ out, n };
	return bytes_hex((struct bytes){ (const uint8_t *)hex, 2 * n }, out, n);
}

int cmd_sums(int argc, char **argv)
{
	struct summing *s = mem_new(sizeof *s);
	struct archive_options o = { .home = NULL };
	const char *low = "", *high = "";
	uint64_t partition = 0, time = 0;
	uint8_t first[8], last[8];
	struct bytes from, until;
	const struct opt opts[] = {
		OPT_ID(0, "partition", "N", "the partition", &partition, 1, UINT64_MAX),
		OPT_STR(0, "low", "KEY", "start of its key range, in hexadecimal", &low),
		OPT_STR(0, "high", "KEY", "end of its key range", &high),
		OPT_ID(0, "time", "N", "the time, in microseconds since 1970", &time, 1, UINT64_MAX),
		OPT_ID(0, "bucket", "N", "print the keys and items of one hash bucket, in hexadecimal", &s->wanted, 0,
		       DIGEST_BUCKETS - 1),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive sums",
		.operands = "TABLE",
		.what = "print the digest of an archived partition",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i, code;

	s->wanted = DIGEST_BUCKETS;
	i = opt_parse(&usage, argc, argv);
	if (partition == 0 || time == 0)
		opt_fail(&usage, "give --partition and --time");
	if (!parse_key(low, first, &from) || !parse_key(high, last, &until))
		opt_fail(&usage, "--low and --high must be hexadecimal");
	s->range = digest_range(from, until);
	s->keys = key_hasher_new();
	s->sums = digest_hasher_new();
	code = timeline_open(&s->a, &o);
	if (code == 0)
		code = digest_partition(s, argv[i], partition, time);
	if (code == 0)
		code = print_digest(s);
	key_hasher_free(s->keys);
	digest_hasher_free(s->sums);
	pitr_fini(&s->pitr);
	timeline_close(&s->a);
	buf_fini(&s->key);
	buf_fini(&s->out);
	free(s);
	return code;
}
