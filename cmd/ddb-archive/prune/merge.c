#include "prune/merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/object.h"
#include "prune/sweep.h"

#define SMALL_BYTES (64u << 10)  /* of a segment as it is stored */
#define FULL_BYTES (4u << 20)    /* of the entries of a merged segment */
#define INLINE_BYTES (16u << 10) /* the same for one without an object */
#define UNFIT_MAX 32             /* among the candidates; more show that two chains of format 1 overlap there */

struct run { /* consecutive segments */
	const struct segment *v;
	size_t n;
};

struct merge {
	struct segment_log log;
	struct cron *cron;
	const struct row_list *expiring;
	struct row_list staged; /* the merged segments */
	struct run *replaced;   /* what each of them replaces */
	size_t replaceds;

	/* The run that is being collected: */
	struct run run;
	uint64_t key_id;
	struct buf entries, first, last; /* first, last: the heads of these segments */
};

/* --- the commit --------------------------------------------------------------------------------------------------- */

static bool is_same_row(const struct manifest_row *x, const struct manifest_row *y)
{
	if (strcmp(x->key, y->key) != 0 || !bytes_eq(x->head, y->head))
		return false;
	return x->object != NULL && y->object != NULL ? strcmp(x->object, y->object) == 0 : x->object == y->object;
}

/* Another prune, a repair or a rewrite may have changed the rows.  The upload is then left to the sweep. */
static int replace_run(struct archive *a, const struct merge *m, struct run run)
{
	struct rows r = rows_begin(a, "%s", "");
	struct manifest_row merged;
	size_t same = 0;
	int code;

	rows_start_at(&r, "%s", run.v->row.key);
	while (same < run.n && rows_next(&r) && is_same_row(&r.row, &run.v[same].row))
		same++;
	code = rows_end(&r);
	if (code != 0 || same < run.n || !row_list_find(&m->staged, run.v->row.key, &merged))
		return code;
	for (size_t k = 0; k < run.n && code == 0; k++)
		code = sweep_expire(a, &run.v[k].row, clock_wall_us(), true);
	return code != 0 ? code : merged.object != NULL ? upload_enter(a, &merged) : rows_put(a, &merged);
}

static int replace_runs(struct archive *a, void *arg)
{
	const struct merge *m = arg;
	int code = 0;

	for (size_t k = 0; k < m->replaceds && code == 0; k++)
		code = replace_run(a, m, m->replaced[k]);
	return code;
}

/* --- a run -------------------------------------------------------------------------------------------------------- */

static void build_head(const struct merge *m, struct item_build *head)
{
	static const char *const of_first[] = { "First", "FirstTime" }, *const of_last[] = { "Last", "LastTime",
		                                                                             "Whole", "Quiet" };

	item_build_item(head);
	attr_put_u64(head, "Table", m->log.table);
	attr_put_u64(head, "Group", m->log.group);
	for (size_t k = 0; k < ARRAY_LEN(of_first); k++)
		attr_copy(head, buf_view(&m->first), of_first[k]);
	for (size_t k = 0; k < ARRAY_LEN(of_last); k++)
		attr_copy(head, buf_view(&m->last), of_last[k]);
	if (m->run.v->row.object == NULL)
		item_build_name(head, BYTES_LIT("Entries")), item_build_b(head, buf_view(&m->entries));
	item_build_close(head);
}

/* The object is read back, because it is about to become the only copy of these entries. */
static int upload_run(struct merge *m, const struct item_build *head)
{
	const char *key = m->run.v->row.key;
	struct manifest_row row;
	struct buf raw = { 0 };
	enum repo_result r;
	int code;

	object_make_as(OBJECT_ZSTD, head, buf_view(&m->entries), &raw);
	code = upload_store(m->log.a, &(struct upload){ key, item_build_view(head), buf_view(&raw), m->key_id },
	                    &m->staged);
	if (code == 0 && row_list_find(&m->staged, key, &row) && (r = upload_get(m->log.a, &row, &raw)) != REPO_OK)
		code = archive_failed(m->log.a, row.object, r);
	buf_fini(&raw);
	return code;
}

static bool is_full(const struct merge *m)
{
	return m->run.n > 1 && m->entries.n >= (m->run.v->row.object != NULL ? FULL_BYTES : INLINE_BYTES);
}

static int end_run(struct merge *m)
{
	struct item_build head;
	int code = 0;

	item_build_init(&head);
	if (m->run.n >= MERGE_SEGMENTS_MIN || is_full(m)) {
		build_head(m, &head);
		if (m->run.v->row.object != NULL)
			code = upload_run(m, &head);
		else
			row_list_put(&m->staged,
			             &(struct manifest_row){ m->run.v->row.key, .head = item_build_view(&head) });
		log_info("partition %" PRIu64 ": merging %zu segments", m->log.group, m->run.n);
		MEM_PUSH(m->replaced, m->replaceds, m->run);
	}
	m->run.n = 0;
	buf_clear(&m->entries);
	item_build_fini(&head);
	return code;
}

/* The row of a segment from format 1 does not have the id of its key.  Returns KEYRING_UNKNOWN if nothing tells it. */
static uint64_t key_of(const struct merge *m, const struct segment_reader *r)
{
	struct repo *repo = m->log.a->repo;
	uint64_t key_id = r->segment.row.key_id;

	if (key_id != KEYRING_UNKNOWN)
		return key_id;
	if (r->segment.row.bytes == r->raw.n)
		return KEYRING_NONE;
	if (repo_key_at(repo, 1) == KEYRING_NONE)
		return repo_key(repo);
	return repo_key_of(repo, r->name, r->segment.row.bytes, &key_id) == REPO_OK ? key_id : KEYRING_UNKNOWN;
}

/* Once the archive has a key, no plain object can be stored. */
static bool can_store(const struct merge *m, uint64_t key_id)
{
	return key_id == KEYRING_NONE ? repo_key(m->log.a->repo) == KEYRING_NONE : repo_has_key(m->log.a->repo, key_id);
}

/*
 * May a segment with this key join the run that begins with `first`?  A restore that reads any segment of a run also
 * reads the first, so merging them gives it no need for another key.
 */
static bool shares_key(const struct segment *first, uint64_t first_key_id, const struct segment *s, uint64_t key_id)
{
	return s->row.object == NULL || (first->row.object != NULL && first_key_id == key_id);
}

/* s: the segment that r has just read.  *unfit counts those that continue no run. */
static int add_to_run(struct merge *m, const struct segment *s, const struct segment_reader *r, unsigned *unfit)
{
	uint64_t key_id = r->result == REPO_OK ? key_of(m, r) : KEYRING_UNKNOWN;
	bool is_fit = r->result == REPO_OK && !r->segment.is_gap && (s->row.object == NULL || can_store(m, key_id));
	int code = 0;

	if (!is_fit || (m->run.n > 0 && (attr_number(buf_view(&m->last), "Last") + 1 != s->first ||
	                                 !shares_key(m->run.v, m->key_id, s, key_id)))) {
		++*unfit;
		code = end_run(m);
	}
	if (code != 0 || !is_fit)
		return code;
	if (m->run.n++ == 0) {
		m->run.v = s;
		m->key_id = key_id;
		buf_set(&m->first, r->head);
	}
	buf_set(&m->last, r->head);
	buf_bytes(&m->entries, r->entries);
	return is_full(m) ? end_run(m) : 0;
}

/* Merge what fits of these candidates.  If the reader gives another row, another process has changed the log. */
static int merge_candidates(struct merge *m, struct run candidates)
{
	const struct segment *s = candidates.v;
	struct segment_reader r;
	unsigned unfit = 0;
	int code = 0;

	segment_reader_init(&r, m->log, candidates.v, 0, candidates.n);
	while (code == 0 && unfit < UNFIT_MAX && segment_reader_next(&r) && is_same_row(&r.segment.row, &s->row))
		if (r.result == REPO_UNAVAILABLE || r.result == REPO_REFUSED || r.result == REPO_FAILED)
			code = segment_reader_check(&r);
		else
			code = cron_must_stop(m->cron) ? DDB_EXIT_INCOMPLETE : add_to_run(m, s++, &r, &unfit);
	segment_reader_fini(&r);
	return code == 0 ? end_run(m) : code;
}

/* --- choosing by the rows, which takes no request ----------------------------------------------------------------- */

static bool is_candidate(const struct merge *m, const struct segment *first, const struct segment *s)
{
	const struct manifest_row *row = &s->row;

	if (s->is_gap || row->bytes > SMALL_BYTES || row->head.n >= INLINE_BYTES ||
	    row_list_find(m->expiring, row->key, NULL))
		return false;
	if (row->object != NULL && row->key_id != KEYRING_UNKNOWN && !can_store(m, row->key_id))
		return false;
	return s == first || (shares_key(first, first->row.key_id, s, row->key_id) &&
	                      (!s[-1].has_head || s[-1].last + 1 == s->first));
}

/*
 * The candidates end at the next snapshot, where retention may cut the log, and before the segment that writers extend.
 */
static struct run find_candidates(const struct merge *m, const struct inventory_group *g, size_t begin)
{
	struct run run = { &g->segment[begin], 0 };
	uint64_t snapshot = UINT64_MAX;

	for (size_t s = g->snapshots; s > 0 && g->snapshot[s - 1].slot > run.v->first; s--)
		snapshot = g->snapshot[s - 1].slot;
	while (begin + run.n + 1 < g->segments && run.v[run.n].first < snapshot &&
	       is_candidate(m, run.v, &run.v[run.n]))
		run.n++;
	return run;
}

int merge_table(struct archive *a, struct cron *cron, const struct inventory *i, const struct row_list *expiring)
{
	struct merge m = { .cron = cron, .expiring = expiring };
	int code = 0;

	for (const struct inventory_group *g = i->group; g < i->group + i->groups; g++) {
		m.log = inventory_log(a, i, g);
		for (size_t begin = 0; begin < g->segments && code == 0;) {
			struct run candidates = find_candidates(&m, g, begin);

			if (candidates.n >= MERGE_SEGMENTS_MIN)
				code = merge_candidates(&m, candidates);
			begin += candidates.n > 0 ? candidates.n : 1;
		}
	}
	if (code == 0 && m.replaceds > 0)
		code = folder_commit(a, replace_runs, &m);
	row_list_fini(&m.staged);
	free(m.replaced);
	buf_fini(&m.entries);
	buf_fini(&m.first);
	buf_fini(&m.last);
	return code;
}
