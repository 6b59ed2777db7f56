#include "keys/key_outdated.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "format/chain.h"
#include "format/segment.h"

/* For each partition.  One with more objects from format 1 is busy, and gets a new snapshot within a day anyway. */
#define READS_MAX 4

struct partition {
	struct key_outdated found;
	uint64_t snapshot; /* the slot of the newest one */
	unsigned reads;
};

static bool has_old_key(struct rows *r, struct partition *p)
{
	uint64_t key_id = r->row.key_id;

	if (key_id == KEYRING_UNKNOWN && r->row.bytes > 0 && p->reads++ < READS_MAX) {
		char *name = mem_fmt("%s/%s", r->a->id, r->row.object);
		enum repo_result result = repo_key_of(r->a->repo, name, r->row.bytes, &key_id);

		if (result != REPO_OK && result != REPO_ABSENT)
			r->code = archive_failed(r->a, name, result);
		key_id = result == REPO_OK ? key_id : KEYRING_UNKNOWN;
		free(name);
	}
	return key_id != repo_key(r->a->repo) && repo_has_key(r->a->repo, key_id);
}

/* The loop goes backward, so it meets a partition's newest snapshot first, and its log last. */
int key_outdated_find(struct archive *a, uint64_t table, struct key_outdated **out, size_t *n)
{
	struct rows r = table > 0 ? rows_begin(a, "t/%016" PRIx64 "/", table) : rows_begin(a, "t/");
	struct partition p = { .reads = 0 };
	uint64_t v[ARCHIVE_MATCH_MAX]; /* table, group, slot */

	*out = NULL;
	*n = 0;
	while (repo_key(a->repo) != KEYRING_NONE && rows_previous(&r)) {
		bool is_end = archive_match(r.row.key, CHAIN_END_PATTERN, v);
		bool is_segment = !is_end && archive_match(r.row.key, SEGMENT_PATTERN, v);
		uint64_t slot;

		if (!is_end && !is_segment && !archive_match(r.row.key, CHAIN_PART_PATTERN, v))
			continue;
		if (v[0] != p.found.table || v[1] != p.found.group)
			p = (struct partition){ .found = { .table = v[0], .group = v[1] } };
		slot = is_segment && r.row.head.n > 0 ? attr_number(r.row.head, "Last") : v[2];
		if (is_end && p.snapshot == 0)
			p.snapshot = slot;
		if (is_end || r.row.object == NULL || slot < p.snapshot || slot <= p.found.slot || !has_old_key(&r, &p))
			continue;
		*n -= p.found.slot > 0; /* this entry replaces the partition's previous one */
		p.found.slot = slot;
		MEM_PUSH(*out, *n, p.found);
	}
	return rows_end(&r);
}
