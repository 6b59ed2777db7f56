#include "sync_batch.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "core/sync_answer.h"
#include "sync_owner.h"

#define LOOKUP_KEYS_MAX 100 /* of BatchGetItem */
#define COPY_KEYS_MAX 10    /* these items have just changed, so they may be larger than any before */
#define BATCH_BYTES ((size_t)256 << 10)
#define REQUESTS_A_SECOND 8 /* at least, under a limit of read units, so that the reads are even */
#define REFUSALS_SHOWN 20
#define WAKE_WRITES (SYNC_WRITES_MAX / 16) /* the records of own writes must be read before these are forgotten */

struct step {
	struct sync *s;
	struct sync_items *items;
	size_t *starts, n; /* job i has the items from starts[i] to starts[i + 1], all of one table */
	enum sync_side side;
	bool looks, keys_only, keeps_json, writes;
};

/* --- writes */

static bool refuse(struct sync_worker *w, struct sync_item *item)
{
	if (item->key == NULL && sync_item_parse(bytes_str(item->json), &w->build))
		item->key = sync_item_key(item->table, item_build_view(&w->build));
	item->refusal = mem_str(w->answer.message);
	return item->key != NULL || sync_worker_malformed(w, SYNC_SOURCE, "Scan");
}

/* Send w->batch until each of its items is written or refused. */
static bool send_batch(struct sync_worker *w, struct sync *s, struct sync_item *const *v)
{
	enum batch_result result = BATCH_NEXT;

	while (result != BATCH_DONE) {
		const struct batch_line *refused = NULL;
		size_t written = 0;
		bool again;

		if (!sync_owner_hold_lease(w, s, v[0]->table))
			return false;
		sync_worker_begin(w);
		batch_write(&w->batch, &w->w, v[0]->table->name[SYNC_TARGET]);
		if (!sync_worker_write(w, v[0]->table, "BatchWriteItem", &again))
			return false;
		if (again)
			continue;
		if (w->answer.status == 200)
			result = batch_answered(&w->batch, buf_view(&w->answer.body), &written);
		else if (batch_blames_item(&w->answer))
			result = batch_refused(&w->batch, &refused);
		else
			return sync_worker_refused(w, SYNC_TARGET, v[0]->table);
		if (result == BATCH_NONSENSE)
			return sync_worker_malformed(w, SYNC_TARGET, "BatchWriteItem");
		if (refused != NULL && !refuse(w, v[refused->number]))
			return false;
		if (written > 0 || result != BATCH_PAUSE)
			sync_worker_served(w);
		if (result == BATCH_PAUSE &&
		    !sync_worker_throttled(w, SYNC_TARGET, v[0]->table, wait_jitter(batch_pause_ms(&w->batch))))
			return false;
	}
	return true;
}

/* Write items of one table, and free their JSON. */
static bool write_items(struct sync_worker *w, struct sync *s, struct sync_item *const *v, size_t n)
{
	bool ok = true;

	for (size_t from = 0, to = 0; ok && from < n; from = to) {
		batch_clear(&w->batch);
		for (; to < n && w->batch.n < BATCH_LINES_MAX && w->batch.items.n < BATCH_BYTES; to++) {
			if (v[to]->json != NULL)
				batch_add(&w->batch, to, 0, BYTES_NONE, bytes_str(v[to]->json));
			else
				batch_delete(&w->batch, to, 0, BYTES_NONE, bytes_str(v[to]->key));
		}
		ok = send_batch(w, s, v);
	}
	for (size_t i = 0; i < n; i++) {
		free(v[i]->json);
		v[i]->json = NULL;
	}
	return ok;
}

/* Fill v with the items of job i, and return their number. */
static size_t items_of(const struct step *step, size_t i, struct sync_item *v[LOOKUP_KEYS_MAX])
{
	size_t n = step->starts[i + 1] - step->starts[i];

	for (size_t k = 0; k < n; k++)
		v[k] = &step->items->v[step->starts[i] + k];
	return n;
}

static bool write_job(struct sync_worker *w, size_t i, void *arg)
{
	const struct step *step = arg;
	struct sync_item *v[LOOKUP_KEYS_MAX];

	return write_items(w, step->s, v, items_of(step, i, v));
}

/* --- lookups */

struct lookup { /* one request */
	struct sync_worker *w;
	const struct step *step;
	struct sync_item **v;
	size_t n;
	size_t answered; /* the keys that were left unprocessed are moved behind these */
	uint64_t now_ms;
};

static void put_projection(struct json_write *w, const struct key_schema *key)
{
	json_put_str(w, "ProjectionExpression", key->n > 1 ? "#p,#s" : "#p");
	json_put_object(w, "ExpressionAttributeNames");
	for (size_t i = 0; i < key->n; i++)
		json_put_string(w, i == 0 ? "#p" : "#s", key->part[i].name);
	json_write_object_end(w);
}

static void put_request(const struct lookup *l)
{
	const struct sync_table *t = l->v[0]->table;
	struct json_write *w = &l->w->w;

	sync_worker_begin(l->w);
	json_put_object(w, "RequestItems");
	json_write_key(w, bytes_str(t->name[l->step->side]));
	json_write_object(w);
	json_put_bool(w, "ConsistentRead", true);
	if (l->step->keys_only)
		put_projection(w, &t->schema[SYNC_SOURCE].key);
	json_put_array(w, "Keys");
	for (size_t i = 0; i < l->n; i++) {
		json_write_raw(w, bytes_str(l->v[i]->key));
		l->v[i]->image[l->step->side] = (struct sync_image){ .exists = false };
	}
	json_write_array_end(w);
	json_write_object_end(w);
	json_write_object_end(w);
}

/* Read an item or a key into the worker's builder.  Returns its place in the request, or NULL. */
static struct sync_item **read_asked(struct lookup *l, struct json_read *r)
{
	char *key = sync_item_read(r, &l->w->build) ? sync_item_key(l->v[0]->table, item_build_view(&l->w->build))
	                                            : NULL;
	struct sync_item **found = NULL;

	for (size_t i = 0; key != NULL && found == NULL && i < l->answered; i++)
		if (strcmp(l->v[i]->key, key) == 0 && !l->v[i]->image[l->step->side].exists)
			found = &l->v[i];
	free(key);
	return found;
}

static bool on_item(struct json_read *r, void *arg)
{
	struct lookup *l = arg;
	size_t from = json_read_where(r);
	struct sync_item **found = read_asked(l, r), *item;

	if (found == NULL)
		return false;
	item = *found;
	item->bytes = MAX(item->bytes, json_read_text(r, from).n);
	if (!l->step->keys_only)
		sync_table_note_size(item->table, json_read_text(r, from).n);
	item->image[l->step->side] = sync_item_image(item->table, item_build_view(&l->w->build), l->now_ms);
	if (l->step->keeps_json)
		item->json = sync_item_json(json_read_text(r, from), &l->w->build);
	return !l->step->keeps_json || item->json != NULL;
}

static bool on_unprocessed(struct json_read *r, void *arg)
{
	struct lookup *l = arg;
	struct sync_item **found = read_asked(l, r), *item;

	if (found == NULL)
		return false;
	item = *found;
	*found = l->v[--l->answered];
	l->v[l->answered] = item;
	return true;
}

static uint64_t expected_units(const struct sync_item *item)
{
	return (item->bytes > 0 ? item->bytes : item->table->item_bytes) / SYNC_UNIT_BYTES + 1;
}

static bool ask(struct lookup *l)
{
	struct sync_answer a = { on_item, on_unprocessed, .arg = l };
	struct sync_table *t = l->v[0]->table;
	enum sync_side side = l->step->side;
	uint64_t units = 0;

	for (size_t i = 0; i < l->n; i++)
		units += expected_units(l->v[i]);
	put_request(l);
	if (!sync_worker_read(l->w, side, t, "BatchGetItem", units))
		return false;
	l->answered = l->n;
	l->now_ms = sync_wall_ms();
	if (!sync_answer_batch(&a, buf_view(&l->w->answer.body), l->n))
		return sync_worker_malformed(l->w, side, "BatchGetItem");
	if (side == SYNC_SOURCE)
		sync_worker_spend(l->w, t, a.units);
	return true;
}

static bool lookup_job(struct sync_worker *w, size_t i, void *arg)
{
	const struct step *step = arg;
	struct sync_item *v[LOOKUP_KEYS_MAX];
	size_t n = items_of(step, i, v);
	unsigned tries = 0;

	for (size_t done = 0; done < n;) {
		struct lookup l = { w, step, v + done, .n = n - done };

		if (!ask(&l))
			return false;
		if (l.answered > 0)
			sync_worker_served(w);
		if (step->writes && !write_items(w, step->s, l.v, l.answered))
			return false;
		done += l.answered;
		tries = l.answered > 0 ? 0 : tries + 1;
		if (l.answered < l.n &&
		    !sync_worker_throttled(w, step->side, v[0]->table,
		                           wait_jitter(wait_backoff(BATCH_PAUSE_MS, BATCH_PAUSE_MS_MAX, tries))))
			return false;
	}
	return true;
}

/* --- steps */

/* An answer of BatchGetItem may have 16 MB, and each worker would hold one. */
static size_t expected_bytes(const struct step *step, const struct sync_item *item)
{
	if (item->bytes > 0 && !step->keys_only)
		return item->bytes;
	return step->looks && !step->keys_only ? (size_t)item->table->item_bytes : 0;
}

static void divide(const struct sync *s, struct step *step, size_t most)
{
	bool limited = step->looks && step->side == SYNC_SOURCE && s->o.read_units > 0;
	const struct sync_item *v = step->items->v;
	uint64_t bytes = 0, units = 0;

	step->starts = mem_new((step->items->n + 1) * sizeof *step->starts);
	for (size_t i = 0; i < step->items->n; i++) {
		if (i == 0 || v[i].table != v[i - 1].table || i - step->starts[step->n - 1] == most ||
		    bytes >= BATCH_BYTES || (limited && units * REQUESTS_A_SECOND >= s->o.read_units)) {
			step->starts[step->n++] = i;
			bytes = units = 0;
		}
		bytes += expected_bytes(step, &v[i]);
		units += expected_units(&v[i]);
	}
	step->starts[step->n] = step->items->n;
}

static void note_refusal(struct sync *s, const struct sync_item *item)
{
	struct buf key = { 0 };

	item->table->refused++;
	sync_files_add_key(&s->files, &s->state, item);
	if (++s->refusals <= REFUSALS_SHOWN) {
		sync_item_put_key(&key, item);
		log_warn("%s: the target rejects the item %.*s: %s", item->table->name[SYNC_TARGET], BYTES_ARG(key),
		         item->refusal);
	}
	if (s->refusals == REFUSALS_SHOWN)
		log_warn("further rejected items are counted, but not shown; see --status");
	buf_fini(&key);
}

static void note_write(struct sync *s, const struct sync_item *item)
{
	sync_writes_add(&s->watch.own, item);
	if (++s->watch.written % WAKE_WRITES == 0)
		shards_wake(&item->table->stream[SYNC_TARGET].shards);
}

static int run_step(struct sync *s, struct step step, size_t most, bool (*job)(struct sync_worker *, size_t, void *))
{
	int code;

	step.s = s;
	divide(s, &step, most);
	code = sync_workers_run(s->workers, step.n, job, &step);
	for (size_t i = 0; code == 0 && step.writes && i < step.items->n; i++) {
		if (step.items->v[i].refusal != NULL)
			note_refusal(s, &step.items->v[i]);
		else if (sync_state_is_watching(&s->state))
			note_write(s, &step.items->v[i]);
	}
	if (sync_workers_doubt(s->workers))
		sync_note_change(s, NULL, SYNC_TARGET);
	free(step.starts);
	return code;
}

int sync_batch_write(struct sync *s, struct sync_items *items)
{
	return run_step(s, (struct step){ .items = items, .writes = true }, BATCH_LINES_MAX, write_job);
}

int sync_batch_copy(struct sync *s, struct sync_items *items)
{
	return run_step(
		s,
		(struct step){ .items = items, .side = SYNC_SOURCE, .looks = true, .keeps_json = true, .writes = true },
		COPY_KEYS_MAX, lookup_job);
}

int sync_batch_fetch(struct sync *s, struct sync_items *items)
{
	return run_step(s, (struct step){ .items = items, .side = SYNC_TARGET, .looks = true, .keeps_json = true },
	                LOOKUP_KEYS_MAX, lookup_job);
}

int sync_batch_look(struct sync *s, struct sync_items *items, enum sync_side side, bool keys_only)
{
	return run_step(s, (struct step){ .items = items, .side = side, .looks = true, .keys_only = keys_only },
	                LOOKUP_KEYS_MAX, lookup_job);
}
