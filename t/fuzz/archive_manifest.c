/* fuzz: any bytes as a manifest, a page, the row of a table, the end of a commit, or the name of an object. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "cmd/ddb-archive/folder/commit.h"
#include "cmd/ddb-archive/folder/upload.h"
#include "cmd/ddb-archive/legacy/legacy_objects.h"
#include "cmd/ddb-archive/manifest/coverage.h"
#include "item/item.h"

static void try_as_coverage(struct bytes head)
{
	struct coverage_period *v;
	struct coverage c;

	if (coverage_decode(head, &c)) {
		size_t n = coverage_periods(&c, COVERAGE_LOST, &v);

		for (size_t i = 0; i < n; i++)
			assert(c.floor <= v[i].from && v[i].from <= v[i].to && v[i].to <= c.time && (i == 0 || v[i - 1].to < v[i].from));
		free(v);
	}
	coverage_fini(&c);
}

/* What is accepted is the same when it is stored and read again. */
static void try_as_manifest(struct bytes raw)
{
	struct buf made = { 0 }, again = { 0 };
	struct manifest m;

	if (!manifest_decode(raw, &m))
		return;
	for (size_t i = 0; i < m.changes.n; i++)
		if (row_list_at(&m.changes, i).head.n > 0)
			try_as_coverage(row_list_at(&m.changes, i).head);
	manifest_weigh(&m);
	manifest_encode(&m, &made);
	manifest_fini(&m);
	assert(manifest_decode(buf_view(&made), &m));
	manifest_encode(&m, &again);
	assert(bytes_eq(buf_view(&made), buf_view(&again)));
	manifest_fini(&m);
	buf_fini(&made);
	buf_fini(&again);
}

/* prune decides by a name whether an object is ddb's, so no name may be of two kinds. */
static void try_as_name(struct bytes raw)
{
	char *name = mem_copy(raw.p, raw.n);
	uint64_t serial;

	assert(commit_parse(name, &serial) + upload_parse(name, &serial) + (legacy_objects_kind(name) != LEGACY_FOREIGN) <= 1);
	free(name);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes raw = { data, n };
	struct row_list page;

	try_as_manifest(raw);
	try_as_name(raw);
	if (item_check(raw))
		try_as_coverage(raw);
	if (row_list_decode(raw, &page))
		row_list_fini(&page);
	commit_heartbeat(raw);
	return 0;
}
