#include "partition.h"

#include <inttypes.h>
#include <stdlib.h>

#include "archive_copy.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "finding.h"
#include "judge.h"
#include "replicas.h"
#include "row_diff.h"
#include "store_check.h"

#define BARRIERS_MAX 4 /* attempts, while replicas cannot be compared because they move or restart */

struct checking {
	struct scrub *s;
	const struct unit *u;
	struct replicas c;
	const char *scope;
	bool archive, files;
	struct judge_finding finding[JUDGE_FINDINGS_MAX];
	size_t n, found;
	struct digest_bucket archived[DIGEST_BUCKETS];
};

static size_t count_away(const struct replicas *c)
{
	size_t there = 0;

	for (size_t i = 0; i < c->n; i++)
		there += !c->copy[i].away;
	return there < c->members ? c->members - there : 0;
}

/* Compares the replicas at one barrier. */
static int compare_once(struct checking *k)
{
	struct replicas *c = &k->c;
	const struct digest_bucket *archived = NULL;
	int code = replicas_barrier(c);

	if (code == 0)
		code = replicas_sum(c);
	if (code == 0 && k->archive) {
		code = archive_copy_sum(c, k->archived);
		if (code == 0)
			archived = k->archived;
		else if (code == DDB_EXIT_WINDOW)
			code = 0; /* the table is not archived */
	}
	k->n = code == 0 ? judge(c->sum, c->n, archived, k->finding) : 0;
	return code;
}

static int open_again(struct checking *k)
{
	replicas_close(&k->c);
	return replicas_open(&k->c, k->s, k->u->table, k->u->is.low);
}

/* Tries new barriers until all replicas take part, BARRIERS_MAX at most. */
static int compare_all(struct checking *k)
{
	int code = compare_once(k);

	for (int i = 1; i < BARRIERS_MAX && code == 0 && count_away(&k->c) > 0; i++) {
		code = open_again(k);
		if (code == 0)
			code = compare_once(k);
	}
	return code;
}

static int put_count(struct checking *k, size_t copy)
{
	const struct judge_copy *sum = &k->c.sum[copy];
	struct digest_bucket all = { 0 };
	struct buf values = { 0 };
	struct finding f = { .verdict = JUDGE_COUNT,
		             .scope = k->scope,
		             .table = k->u->table,
		             .partition = k->u->group,
		             .slot = k->c.slot,
		             .node = k->c.copy[copy].node };
	int code;

	for (unsigned b = 0; b < DIGEST_BUCKETS; b++)
		digest_add(&all, &sum->bucket[b]);
	buf_fmt(&values,
	        "[{\"counted_items\":%" PRIu64 ",\"counted_bytes\":%" PRIu64 ",\"items\":%" PRIu64 ",\"bytes\":%" PRIu64
	        "}]",
	        sum->items, sum->bytes, all.items, all.bytes);
	f.values = buf_view(&values);
	code = finding_put(k->s, &f);
	k->found++;
	buf_fini(&values);
	return code;
}

/* Turns differences between digests into findings about keys. */
static int explain(struct checking *k)
{
	int code = 0;

	for (size_t i = 0; i < k->n && code == 0; i++) {
		const struct judge_finding *f = &k->finding[i];
		size_t n = 0;

		if (f->verdict == JUDGE_COUNT)
			code = put_count(k, f->copy);
		else if (f->verdict == JUDGE_ARCHIVE)
			code = row_diff_archive(&k->c, k->scope, f, &n);
		else
			code = row_diff_replicas(&k->c, k->scope, f, &n);
		k->found += n;
	}
	return code;
}

/* If a replica cannot read its rows, a check of its files shows where the damage is. */
static int explain_damage(struct checking *k)
{
	int code = 0;

	for (size_t i = 0; i < k->c.n && code == 0; i++) {
		struct finding f = { .verdict = JUDGE_MEDIA,
			             .scope = k->scope,
			             .table = k->u->table,
			             .partition = k->u->group,
			             .slot = k->c.slot,
			             .node = k->c.copy[i].node };
		uint64_t bytes;
		size_t n = 0;

		if (!k->c.copy[i].damaged)
			continue;
		if (!k->files)
			code = store_check(k->s, f.node, &n, &bytes);
		if (code == 0)
			code = finding_put(k->s, &f);
		k->found += n + 1;
	}
	return code;
}

static int check_partition(struct checking *k)
{
	struct judge_finding before[JUDGE_FINDINGS_MAX];
	int code = compare_all(k);
	size_t nbefore = k->n;

	if (code == 0 && nbefore > 0) {
		for (size_t i = 0; i < nbefore; i++)
			before[i] = k->finding[i];
		log_info("%s: copies differ; comparing them again to confirm", k->scope);
		code = compare_once(k);
		k->n = judge_confirm(k->finding, k->n, before, nbefore);
		if (code == 0 && k->n == 0)
			log_warn("%s: copies differed in the first comparison, but not in the second", k->scope);
	}
	if (code == 0)
		code = explain(k);
	if (code == 0)
		code = explain_damage(k);
	return code;
}

int partition_check(struct scrub *s, const struct unit *u, bool archive, bool files, size_t *found, uint64_t *bytes)
{
	char *scope = mem_fmt("%s/%" PRIu64, u->table, u->group);
	struct checking *k = mem_new(sizeof *k);
	uint64_t since = clock_wall_us();
	int code;

	*k = (struct checking){ .s = s, .u = u, .scope = scope, .archive = archive, .files = files };
	code = replicas_open(&k->c, s, u->table, u->is.low);
	if (code == DDB_EXIT_NEGATIVE) {
		code = 0; /* the table is gone */
	} else if (code == 0) {
		code = check_partition(k);
		if (code == 0 && count_away(&k->c) > 0) {
			log_warn("%s: %zu of %zu replicas cannot be compared now", scope, count_away(&k->c),
			         k->c.members);
			code = DDB_EXIT_UNAVAILABLE;
		}
		if (code == 0)
			finding_resolve(s, scope, since);
	}
	*found = k->found;
	*bytes = k->c.bytes;
	replicas_close(&k->c);
	free(k);
	free(scope);
	return code;
}
