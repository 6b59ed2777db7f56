#include "regions.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "finding.h"
#include "region_keys.h"

#define SLICES_MAX 16            /* in one call to a peer */
#define SLICE_BYTES (256u << 10) /* of work, here */
/* A peer has tombstones and new items that we lack.  With more room it still answers for a slice at once. */
#define PEER_BYTES (2 * SLICE_BYTES)

/* As many rows as our leader has read for one request. */
struct slice {
	struct buf from, to;
	uint64_t sum[REGION_JUDGE_BUCKETS];
};

struct region_checking {
	struct region_set set;
	struct region_keys keys;
	struct slice slice[SLICES_MAX];
	size_t slices;
	struct rpc_relay_request ours, theirs[SLICES_MAX];
	struct buf next; /* where the next slice begins */
	bool at_end;
	uint64_t bytes;
};

static int ask(struct region_checking *c, size_t region, struct rpc_relay_request *q, struct bytes from,
               const struct msg_global_sums *m, struct msg_global_summed *out)
{
	int code;

	region_set_put_sums(q, from, m);
	code = region_set_ask(&c->set, region, q, 1);
	return code != 0 ? code : region_set_get_sums(&c->set, region, q, out);
}

static int add_sums(struct region_checking *c, size_t region, uint64_t *sum, const struct msg_global_summed *m)
{
	if (region_judge_add(sum, m->sums))
		return 0;
	return region_set_code(&c->set, region, rpc_relay_malformed(&c->set.replica[region]));
}

static int read_slice(struct region_checking *c, struct bytes high, struct slice *out)
{
	uint64_t began_us = clock_us();
	struct msg_global_summed m;
	int code = ask(c, 0, &c->ours, buf_view(&c->next), &(struct msg_global_sums){ high, SLICE_BYTES, 0 }, &m);

	if (code != 0)
		return code;
	*out = (struct slice){ .from = out->from, .to = out->to };
	buf_set(&out->from, buf_view(&c->next));
	buf_set(&out->to, region_judge_end(m.next_key, high));
	buf_set(&c->next, m.next_key);
	c->at_end = m.next_key.n == 0;
	c->bytes += m.bytes;
	scrub_throttle(c->set.s, began_us, m.bytes);
	return add_sums(c, 0, out->sum, &m);
}

/* Lists the rows of these buckets on both sides, and hands on the keys at which they differ. */
static int compare_keys(struct region_checking *c, size_t peer, const struct slice *s, uint32_t buckets,
                        struct rpc_relay_request *q)
{
	struct msg_global_sums listing = { buf_view(&s->to), PEER_BYTES, buckets };
	struct msg_global_summed ours, theirs;
	struct buf from = { 0 };
	struct bytes key;
	int code;

	buf_set(&from, buf_view(&s->from));
	do {
		code = ask(c, peer, q, buf_view(&from), &listing, &theirs);
		if (code == 0)
			code = ask(c, 0, &c->ours, buf_view(&from), &listing, &ours);
		if (code == 0)
			buf_set(&from, region_judge_end(ours.next_key, theirs.next_key));
		while (code == 0 && region_judge_next(&ours.marks, &theirs.marks, buf_view(&from), &key))
			code = region_keys_add(&c->keys, key);
	} while (code == 0 && from.n > 0);
	buf_fini(&from);
	return code;
}

/* q has the peer's first answer for the slice.  There is a rest if a partition of the peer ends in it. */
static int compare_slice(struct region_checking *c, size_t peer, const struct slice *s, struct rpc_relay_request *q)
{
	uint64_t sum[REGION_JUDGE_BUCKETS] = { 0 };
	struct msg_global_summed m;
	int code = region_set_get_sums(&c->set, peer, q, &m);
	uint32_t buckets;

	/* The key is copied before the answer that it points into is replaced. */
	while (code == 0 && (code = add_sums(c, peer, sum, &m)) == 0 && m.next_key.n > 0)
		code = ask(c, peer, q, m.next_key, &(struct msg_global_sums){ buf_view(&s->to), PEER_BYTES, 0 }, &m);
	buckets = region_judge_buckets(s->sum, sum);
	return code == 0 && buckets != 0 ? compare_keys(c, peer, s, buckets, q) : code;
}

static int compare_slices(struct region_checking *c, size_t peer)
{
	int code;

	for (size_t i = 0; i < c->slices; i++)
		region_set_put_sums(&c->theirs[i], buf_view(&c->slice[i].from),
		                    &(struct msg_global_sums){ buf_view(&c->slice[i].to), PEER_BYTES, 0 });
	code = region_set_ask(&c->set, peer, c->theirs, c->slices);
	for (size_t i = 0; i < c->slices && code == 0; i++)
		code = compare_slice(c, peer, &c->slice[i], &c->theirs[i]);
	return code;
}

/* More findings would say nothing new. */
static bool has_enough(const struct region_checking *c)
{
	return !c->keys.repair && c->keys.open >= JUDGE_FINDINGS_MAX;
}

static int compare(struct region_checking *c, const struct state_part *range)
{
	int code = 0;

	buf_set(&c->next, range->low);
	while (code == 0 && !c->at_end && !has_enough(c)) {
		for (c->slices = 0; c->slices < SLICES_MAX && code == 0 && !c->at_end; c->slices++)
			code = read_slice(c, range->high, &c->slice[c->slices]);
		for (size_t peer = 1; peer < c->set.n && code == 0; peer++)
			code = compare_slices(c, peer);
	}
	return code != 0 ? code : region_keys_examine(&c->keys);
}

static void report(const struct region_checking *c, const struct unit *u, int code)
{
	const struct region_keys *k = &c->keys;

	if (k->repaired > 0)
		log_warn("table %s, partition %" PRIu64 ": %zu difference%s repaired", u->table, u->group, k->repaired,
		         k->repaired == 1 ? " is" : "s are");
	if (k->deleted > 0)
		log_warn("table %s, partition %" PRIu64
		         ": %zu of these repairs deleted an item, because region %s does not have it",
		         u->table, u->group, k->deleted, k->trusted);
	if (k->doubtful > 0)
		log_err("table %s, partition %" PRIu64
		        ": --repair cannot know whether %zu item%s deleted or lost, because the tombstones of that "
		        "time are gone; see `ddb-scrub findings`, and name the region whose data is correct with "
		        "--trust REGION; items missing from that region are then deleted",
		        u->table, u->group, k->doubtful, k->doubtful == 1 ? " was" : "s were");
	if (k->open > JUDGE_FINDINGS_MAX)
		log_err("table %s, partition %" PRIu64
		        ": there are %zu differences or more; only the first ones are recorded as findings",
		        u->table, u->group, k->open);
	if (code == DDB_EXIT_UNAVAILABLE)
		log_warn("table %s is not verified against its other regions: %s", u->table, c->set.why);
	if (code == 0)
		log_info("table %s, partition %" PRIu64 ": other regions have sent %" PRIu64 " bytes", u->table,
		         u->group, c->set.received);
}

static void checking_free(struct region_checking *c)
{
	for (size_t i = 0; i < SLICES_MAX; i++) {
		buf_fini(&c->slice[i].from);
		buf_fini(&c->slice[i].to);
		rpc_relay_request_fini(&c->theirs[i]);
	}
	rpc_relay_request_fini(&c->ours);
	buf_fini(&c->next);
	region_keys_fini(&c->keys);
	region_set_close(&c->set);
	free(c);
}

int regions_check(struct scrub *s, const struct unit *u, struct regions_repair repair, size_t *found, uint64_t *bytes,
                  bool *blocked)
{
	char *scope = mem_fmt(REGIONS_SCOPE "%s", u->table);
	struct region_checking *c = mem_new(sizeof *c);
	uint64_t since = clock_wall_us();
	int code = region_set_open(&c->set, s, u->table);

	c->keys.set = &c->set;
	c->keys.scope = scope;
	c->keys.partition = u->group;
	c->keys.repair = repair.on;
	c->keys.trusted = repair.trusted;
	if (code == DDB_EXIT_NEGATIVE) {
		code = 0; /* there is nothing to compare any more */
	} else {
		code = code != 0 ? code : compare(c, &u->is);
		report(c, u, code);
		/* Beyond the limit, a difference that is still there has not renewed its finding. */
		if (code == 0 && c->keys.open < JUDGE_FINDINGS_MAX)
			finding_resolve_range(s, scope, u->is.low, u->is.high, since);
	}
	*found = c->keys.open;
	*bytes = c->bytes;
	*blocked = code == DDB_EXIT_UNAVAILABLE && !c->set.only_here;
	checking_free(c);
	free(scope);
	return code;
}
