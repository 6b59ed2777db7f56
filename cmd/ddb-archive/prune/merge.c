#include "prune/merge.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/chain.h"

#define SMALL_BYTES (64u << 10) /* of a segment as it is stored */
#define FULL_BYTES (4u << 20)   /* of the entries of a merged segment */
#define UNFIT_MAX 32            /* between two snapshots; more show that two chains overlap there */

struct merge { /* of one partition */
	struct segment_log log;
	struct erase *erase;
	const struct inventory_group *g;
	const struct retention *keep;

	/* The run that is being collected: */
	const struct segment *run;
	size_t n;
	struct buf entries;
	struct buf first, last, sum; /* the heads of its first and last segment, and the checksum of the last */
};

/* --- deleting ----------------------------------------------------------------------------------------------------- */

/* A merged segment is absent if another prune has deleted it. */
static int check_merged(const struct merge *m, const struct segment *merged, bool *sound)
{
	char *name = segment_name(&m->log, merged);
	struct buf raw = { 0 }, entries = { 0 };
	enum repo_result r = repo_get(m->log.a->repo, name, &raw);
	int code = r == REPO_OK || r == REPO_ABSENT || r == REPO_DAMAGED ? 0 : archive_failed(m->log.a, name, r);
	struct bytes head;

	*sound = r == REPO_OK && object_open(buf_view(&raw), &head, &entries) &&
	         segment_has_head(&m->log, merged, head) && chain_entries_match(head, buf_view(&entries));
	if (code == 0 && r != REPO_ABSENT && !*sound)
		log_warn("prune: %s is damaged, so the segments that it replaces stay; run `ddb-archive mend`", name);
	buf_fini(&raw);
	buf_fini(&entries);
	free(name);
	return code;
}

static int delete_superseded(const struct merge *m, const struct segment *merged, const struct segment *v, size_t n)
{
	size_t done = 0;
	char **name;
	bool sound;
	int code = check_merged(m, merged, &sound);

	if (code != 0 || !sound)
		return code;
	name = mem_new(n * sizeof *name);
	for (size_t k = 0; k < n; k++)
		name[k] = segment_name(&m->log, &v[k]);
	code = erase_objects(m->log.a, m->erase, name, n, &done);
	for (size_t k = 0; k < n; k++)
		free(name[k]);
	free(name);
	return code;
}

/* A merge that was killed, a second merge, or a writer that was behind has left these. */
static int delete_leftovers(const struct merge *m)
{
	const struct segment *v = m->g->segment + m->g->segments;
	size_t left = m->g->superseded;
	int code = 0;

	for (size_t s = 0; s < m->g->segments && code == 0; s++) {
		size_t n = 0;

		while (n < left && segment_is_within(&v[n], &m->g->segment[s]))
			n++;
		if (n > 0)
			code = delete_superseded(m, &m->g->segment[s], v, n);
		v += n;
		left -= n;
	}
	return code;
}

/* --- a run -------------------------------------------------------------------------------------------------------- */

static void copy_attributes(struct item_build *to, struct bytes from, const char *const *names)
{
	for (; *names != NULL; names++)
		attr_copy(to, from, *names);
}

static int put_merged(const struct merge *m, const struct segment *merged)
{
	static const char *const of_first[] = { "Table", "Group", "First", "FirstTime", "Before", NULL };
	static const char *const of_last[] = { "Last", "LastTime", "Whole", "Number", "Quiet", NULL };
	char *name = segment_name(&m->log, merged);
	struct item_build head;
	enum repo_result r;
	int code;

	item_build_init(&head);
	item_build_item(&head);
	copy_attributes(&head, buf_view(&m->first), of_first);
	copy_attributes(&head, buf_view(&m->last), of_last);
	item_build_name(&head, BYTES_LIT("LastSum")), item_build_b(&head, buf_view(&m->sum));
	r = archive_put(m->log.a, name, &head, buf_view(&m->entries));
	code = r == REPO_OK || r == REPO_EXISTS ? 0 : archive_failed(m->log.a, name, r);
	free(name);
	return code;
}

static int merge_run(const struct merge *m)
{
	struct segment merged = { .first = m->run->first, .last = attr_number(buf_view(&m->last), "Last") };
	int code = put_merged(m, &merged);

	if (code != 0)
		return code;
	log_info("partition %" PRIu64 ": merged %zu segments", m->log.group, m->n);
	return delete_superseded(m, &merged, m->run, m->n);
}

static int end_run(struct merge *m)
{
	int code = m->n >= MERGE_SEGMENTS_MIN || m->entries.n >= FULL_BYTES ? merge_run(m) : 0;

	m->n = 0;
	buf_clear(&m->entries);
	return code;
}

/* A segment that does not continue the run begins a new one, so that verify still sees the break. */
static int add_to_run(struct merge *m, const struct segment *s, struct bytes raw, struct bytes head,
                      struct bytes entries)
{
	int code = bytes_eq(object_bytes(head, "Before"), buf_view(&m->sum)) ? 0 : end_run(m);

	if (m->n++ == 0) {
		m->run = s;
		buf_set(&m->first, head);
	}
	buf_set(&m->last, head);
	buf_set(&m->sum, object_sum(raw));
	buf_bytes(&m->entries, entries);
	return code == 0 && m->entries.n >= FULL_BYTES ? end_run(m) : code;
}

/* s[1] is the next segment that was listed. */
static bool is_fit(const struct merge *m, const struct segment *s, struct bytes head, struct bytes entries)
{
	return segment_has_head(&m->log, s, head) && attr_number(head, "Last") + 1 == s[1].first &&
	       !chain_is_gap(head) && entries.n < FULL_BYTES && chain_entries_match(head, entries);
}

/* Merge what fits of these candidates.  If one has been merged since the listing, another prune is at work here. */
static int merge_candidates(struct merge *m, size_t begin, size_t end)
{
	struct buf entries = { 0 };
	struct segment_reader r;
	unsigned unfit = 0;
	int code = 0;

	segment_reader_init(&r, m->log, m->g->segment, begin, end);
	for (const struct segment *s = m->g->segment + begin;
	     code == 0 && unfit < UNFIT_MAX && segment_reader_next(&r) && !segment_is_merged(&r.segment); s++) {
		struct bytes head;

		buf_clear(&entries);
		if (r.result != REPO_OK && r.result != REPO_ABSENT && r.result != REPO_DAMAGED) {
			code = archive_failed(m->log.a, r.name, r.result);
		} else if (cron_must_stop(m->erase->cron)) {
			code = DDB_EXIT_INCOMPLETE;
		} else if (object_open(buf_view(&r.raw), &head, &entries) && is_fit(m, s, head, buf_view(&entries))) {
			code = add_to_run(m, s, buf_view(&r.raw), head, buf_view(&entries));
		} else {
			unfit++;
			code = end_run(m);
		}
	}
	segment_reader_fini(&r);
	buf_fini(&entries);
	return code == 0 ? end_run(m) : code;
}

/* --- choosing by names and sizes ---------------------------------------------------------------------------------- */

static bool is_candidate(const struct merge *m, size_t k)
{
	const struct segment *s = &m->g->segment[k];

	return k + 1 < m->g->segments && !segment_is_merged(s) && s->bytes <= SMALL_BYTES &&
	       retention_of(m->keep, m->log.group, s->first) != NULL;
}

/* The candidates end at the next snapshot, because retention begins at a snapshot. */
static size_t end_of_candidates(const struct merge *m, size_t begin)
{
	uint64_t snapshot = UINT64_MAX;
	size_t end = begin;

	for (size_t s = m->g->snapshots; s > 0 && m->g->snapshot[s - 1].slot > m->g->segment[begin].first; s--)
		snapshot = m->g->snapshot[s - 1].slot;
	while (is_candidate(m, end) && m->g->segment[end].first < snapshot)
		end++;
	return end;
}

static int merge_group(struct merge *m)
{
	int code = delete_leftovers(m);

	for (size_t begin = 0; begin < m->g->segments && code == 0;) {
		size_t end = end_of_candidates(m, begin);

		if (end - begin >= MERGE_SEGMENTS_MIN)
			code = merge_candidates(m, begin, end);
		begin = end > begin ? end : begin + 1;
	}
	buf_fini(&m->entries);
	buf_fini(&m->first);
	buf_fini(&m->last);
	buf_fini(&m->sum);
	return code;
}

int merge_table(struct archive *a, struct erase *e, const struct inventory *i, const struct retention *keep)
{
	int code = 0;

	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = merge_group(&(struct merge){
			.log = inventory_log(a, i, &i->group[g]), .erase = e, .g = &i->group[g], .keep = keep });
	return code;
}
