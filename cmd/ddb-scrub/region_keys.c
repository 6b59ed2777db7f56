#include "region_keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/global_json.h"
#include "finding.h"

#define ROUNDS_MAX 3 /* waits for the links.  After the first, nothing older can arrive, so two should do */

enum remedy {
	REMEDY_SEND, /* the highest version */
	/* For an item that a region may have deleted: */
	REMEDY_NONE,
	REMEDY_REVIVE, /* the trusted region has it */
	REMEDY_DELETE, /* the trusted region lacks it */
};

/* One key at which one region is behind. */
struct difference {
	struct bytes key;
	size_t region, source; /* source: the region with the highest version */
	struct region_mark due;
	enum judge_verdict verdict;
	enum remedy remedy;
};

static void drop_keys(struct region_keys *k)
{
	while (k->n > 0)
		free((void *)k->key[--k->n].p);
}

void region_keys_fini(struct region_keys *k)
{
	drop_keys(k);
}

/* --- findings ----------------------------------------------------------------------------------------------------- */

/* What each region has under the key, as a JSON list. */
static int put_values(struct region_set *r, struct bytes key, struct buf *out)
{
	struct json_write w = { .b = out };
	struct msg_global_row row;
	int code = 0;

	json_write_array(&w);
	for (size_t i = 0; i < r->n && (code = region_set_read(r, i, key, &r->request[0], &row)) == 0; i++) {
		json_write_object(&w);
		json_put_str(&w, "region", r->name[i]);
		if (row.time > 0)
			global_json_row(&w, &r->replica[0].global, row.item, rpc_relay_version(&row));
		else
			json_put_null(&w, "item");
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	return code;
}

static struct finding finding_of(const struct region_keys *k, const struct difference *d)
{
	return (struct finding){ .verdict = d->verdict,
		                 .scope = k->scope,
		                 .table = k->set->replica[0].name,
		                 .partition = k->partition,
		                 .region = k->set->name[d->region],
		                 .key = d->key };
}

static int record(struct region_keys *k, const struct difference *d)
{
	struct finding f = finding_of(k, d);
	struct buf shown = { 0 }, values = { 0 };
	int code = put_values(k->set, d->key, &values);

	if (code == 0) {
		global_json_key(&(struct json_write){ .b = &shown }, &k->set->replica[0].table.key, d->key, false);
		f.shown = buf_view(&shown);
		f.values = buf_view(&values);
		code = finding_put(k->set->s, &f);
		k->recorded++;
	}
	buf_fini(&shown);
	buf_fini(&values);
	return code;
}

/* --- repair ------------------------------------------------------------------------------------------------------- */

static void say_refused(const struct region_set *r, size_t i, enum msg_row_outcome outcome)
{
	static const char *const why[] = {
		[MSG_ROW_APPLIED] = "it does not have the item afterwards",
		[MSG_ROW_OBSOLETE] =
			"it may have deleted the item; if not, name a region that has it with --trust REGION",
		[MSG_ROW_LOCKED] = "a transaction keeps the item locked",
		[MSG_ROW_AHEAD] = "the version is too far ahead of its clocks",
	};

	log_err("table %s: region %s did not apply a repair: %s", r->replica[0].name, r->name[i],
	        why[outcome < ARRAY_LEN(why) ? outcome : MSG_ROW_APPLIED]);
}

/* A region that has no row, and whose horizon has passed the item, may have swept the item's tombstone. */
static int choose_remedy(struct region_keys *k, struct difference *d)
{
	struct region_set *r = k->set;
	enum remedy trusted = REMEDY_NONE;
	bool in_doubt = false;

	for (size_t i = 0; i < r->n && !d->due.version.deleted; i++) {
		struct msg_global_row has;
		int code = region_set_read(r, i, d->key, &r->request[0], &has);

		if (code != 0)
			return code;
		in_doubt |= has.time == 0 && r->request[0].horizon >= d->due.version.time;
		if (k->trusted != NULL && strcmp(k->trusted, r->name[i]) == 0)
			trusted = has.item.n > 0 ? REMEDY_REVIVE : REMEDY_DELETE;
	}
	/* A node of an earlier version tells no horizon, but refuses such an item unless it is to be revived. */
	d->remedy = in_doubt || trusted == REMEDY_REVIVE ? trusted : REMEDY_SEND;
	k->doubtful += d->remedy == REMEDY_NONE;
	return 0;
}

/* The tombstone has the version of the item, so it replaces nothing newer. */
static int delete_everywhere(struct region_set *r, const struct difference *d, bool *done)
{
	struct item_version v = d->due.version;

	for (size_t i = 0; i < r->n; i++) {
		struct rpc_relay_row sent = { .row = { d->key, BYTES_NONE, v.time, v.region, v.time } };
		int code = region_set_code(r, i, rpc_relay_write(&r->replica[i], &sent, 1, false));

		if (code != 0)
			return code;
		if (sent.outcome != MSG_ROW_APPLIED && sent.outcome != MSG_ROW_OBSOLETE) {
			say_refused(r, i, sent.outcome);
			return 0;
		}
	}
	*done = true;
	return 0;
}

/* Sends what the source has now, and checks that the region has it. */
static int repair(struct region_keys *k, const struct difference *d, bool *done)
{
	struct region_set *r = k->set;
	struct rpc_relay_row sent = { .tag = 0 };
	struct msg_global_row has;
	int code = region_set_read(r, d->source, d->key, &r->request[0], &sent.row), order;

	if (code != 0)
		return code;
	if (sent.row.time == 0) { /* only a tombstone vanishes */
		sent.row.time = sent.row.written = d->due.version.time;
		sent.row.region = d->due.version.region;
	}
	code = region_set_code(r, d->region,
	                       rpc_relay_write(&r->replica[d->region], &sent, 1, d->remedy == REMEDY_REVIVE));
	if (code == 0)
		code = region_set_read(r, d->region, d->key, &r->request[1], &has);
	if (code != 0)
		return code;
	order = item_version_cmp(rpc_relay_version(&has), rpc_relay_version(&sent.row));
	*done = order > 0 || (bytes_eq(has.item, sent.row.item) && (order == 0 || has.item.n == 0));
	if (!*done)
		say_refused(r, d->region, sent.outcome);
	return 0;
}

static int settle(struct region_keys *k, const struct difference *d)
{
	bool repairs = k->repair && d->verdict != JUDGE_CONFLICT && d->remedy != REMEDY_NONE, done = false;
	bool records = (repairs ? k->recorded : k->open) < JUDGE_FINDINGS_MAX;
	struct finding f = finding_of(k, d);
	int code = records ? record(k, d) : 0;

	if (code != 0)
		return code;
	if (repairs)
		code = d->remedy == REMEDY_DELETE ? delete_everywhere(k->set, d, &done) : repair(k, d, &done);
	else if (k->repair && records && d->verdict == JUDGE_CONFLICT)
		log_err("table %s: --repair cannot choose between two different items with the same version; write the "
		        "correct item in any region",
		        f.table);
	if (done)
		finding_close(k->set->s, &f);
	else if (code == 0 && !records && k->open < JUDGE_FINDINGS_MAX)
		code = record(k, d); /* repaired ones have used up the limit, but this one stays open */
	k->repaired += done;
	k->deleted += done && d->remedy == REMEDY_DELETE;
	k->open += !done;
	return code;
}

/* --- two looks ---------------------------------------------------------------------------------------------------- */

/* Sorts the keys.  Several peers may have named the same one. */
static void sort_keys(struct region_keys *k)
{
	size_t kept = 0;

	qsort(k->key, k->n, sizeof *k->key, bytes_order);
	for (size_t i = 0; i < k->n; i++)
		if (kept > 0 && bytes_eq(k->key[kept - 1], k->key[i]))
			free((void *)k->key[i].p);
		else
			k->key[kept++] = k->key[i];
	k->n = kept;
}

/* Drops the keys whose marks agree, and their marks. */
static void drop_agreed(struct region_keys *k, struct region_mark *mark)
{
	size_t kept = 0, regions = k->set->n;

	for (size_t i = 0; i < k->n; i++) {
		if (region_judge_agree(&mark[i * regions], regions)) {
			free((void *)k->key[i].p);
			continue;
		}
		memmove(&mark[kept * regions], &mark[i * regions], regions * sizeof *mark);
		k->key[kept++] = k->key[i];
	}
	k->n = kept;
}

static bool is_unsure(const struct region_mark *before, const struct region_mark *after, size_t regions)
{
	enum judge_verdict ignored;

	for (size_t i = 0; i < regions; i++)
		if (region_judge(before, after, regions, i, &ignored) == REGION_JUDGE_UNSURE)
			return true;
	return false;
}

/* Judges one key, and zeroes its marks in `after`, so that it is dropped.  A key that needs another round is left. */
static int judge_key(struct region_keys *k, struct bytes key, const struct region_mark *before,
                     struct region_mark *after)
{
	size_t regions = k->set->n;
	struct difference d = { .key = key, .source = region_judge_newest(before, regions) };
	int code = 0;

	if (is_unsure(before, after, regions))
		return 0;
	d.due = before[d.source];
	if (k->repair && !region_judge_agree(after, regions))
		code = choose_remedy(k, &d);
	for (d.region = 0; d.region < regions && code == 0; d.region++)
		if (region_judge(before, after, regions, d.region, &d.verdict) == REGION_JUDGE_DIFFERS)
			code = settle(k, &d);
	memset(after, 0, regions * sizeof *after);
	return code;
}

/* `before` has a look at the keys.  Afterwards only the keys that need another round are left, with a newer look. */
static int one_round(struct region_keys *k, struct region_mark *before)
{
	size_t regions = k->set->n;
	struct region_mark *after = mem_new(k->n * regions * sizeof *after);
	int code = region_set_catch_up(k->set, k->key, k->n);

	if (code == 0)
		code = region_set_look(k->set, k->key, k->n, after);
	for (size_t i = 0; i < k->n && code == 0; i++)
		code = judge_key(k, k->key[i], &before[i * regions], &after[i * regions]);
	memcpy(before, after, k->n * regions * sizeof *after);
	free(after);
	return code;
}

int region_keys_examine(struct region_keys *k)
{
	struct region_mark *mark = mem_new(k->n * k->set->n * sizeof *mark);
	int code;

	sort_keys(k);
	code = region_set_look(k->set, k->key, k->n, mark);
	for (int round = 0; code == 0; round++) {
		drop_agreed(k, mark);
		if (k->n == 0)
			break;
		log_info("table %s: %zu keys differ; waiting for the writes under way to reach all regions",
		         k->set->replica[0].name, k->n);
		code = round < ROUNDS_MAX ? one_round(k, mark)
		                          : region_set_fail(k->set, "%zu items keep changing, and still differ", k->n);
	}
	drop_keys(k);
	free(mark);
	return code;
}

int region_keys_add(struct region_keys *k, struct bytes key)
{
	k->key[k->n++] = bytes_copy(key);
	return k->n == REGION_KEYS_MAX ? region_keys_examine(k) : 0;
}
