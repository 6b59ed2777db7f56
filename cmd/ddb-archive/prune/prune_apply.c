#include "prune/prune_apply.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "data/attr.h"
#include "format/gap.h"
#include "format/object.h"

/* Store the ranges that stay and the new floor, and delete their predecessors. */
static int save_retention(const struct prune_plan *p)
{
	char *dir = archive_table(p->a, p->i->table), *floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->floor);
	char *old_floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->i->floor),
	     *old = mem_fmt("%s/pruned/%016" PRIx64, dir, p->i->pruned);
	int code = retention_save(p->a, p->i->table, p->now, &p->keep);
	struct item_build head;
	enum repo_result r;

	if (code == 0)
		code = gap_trim(p->a, p->i->table, p->expired ? UINT64_MAX : p->floor);
	if (code == 0 && p->floor > p->i->floor) {
		item_build_init(&head);
		item_build_item(&head);
		attr_put_u64(&head, "Table", p->i->table);
		attr_put_u64(&head, "Time", p->floor);
		r = archive_put(p->a, floor, &head, BYTES_NONE);
		if (r == REPO_OK && p->i->floor > 0)
			r = repo_delete(p->a->repo, old_floor);
		code = r == REPO_OK ? 0 : archive_failed(p->a, floor, r);
	}
	if (code == 0 && p->i->pruned > 0) {
		r = repo_delete(p->a->repo, old);
		code = r == REPO_OK ? 0 : archive_failed(p->a, old, r);
	}
	free(dir);
	free(floor);
	free(old_floor);
	free(old);
	return code;
}

struct left {
	char **name; /* sorted */
	size_t names, there;
};

static bool count_left(void *arg, const char *name, uint64_t bytes)
{
	struct left *l = arg;

	(void)bytes;
	l->there += bsearch(&name, l->name, l->names, sizeof *l->name, mem_order_str) != NULL;
	return true;
}

/* Check that the objects are gone: a bucket may keep them, or its listing may lag. */
static int check_deleted(const struct prune_plan *p, size_t deleted)
{
	char *dir = archive_table(p->a, p->i->table);
	struct left left = { p->name, deleted, 0 };
	int code;

	qsort(p->name, deleted, sizeof *p->name, mem_order_str);
	code = archive_list(p->a, count_left, &left, "%s/", dir);
	if (code == 0 && left.there > 0) {
		log_err("table %s: %zu objects were deleted, and are still there", p->i->name, left.there);
		code = DDB_EXIT_IO;
	}
	free(dir);
	return code;
}

static int print_result(const struct prune_plan *p, bool dry, size_t deleted, uint64_t bytes)
{
	struct buf line = { 0 };
	int code;

	if (dry)
		for (size_t k = 0; k < p->names; k++)
			buf_fmt(&line, "%s\n", p->name[k]);
	buf_fmt(&line, "%s: %zu objects %s, ", p->i->name, deleted, dry ? "would be deleted" : "deleted");
	report_bytes(&line, bytes);
	buf_str(&line, dry ? " would be free\n" : " freed\n");
	flockfile(stdout); /* other tables are pruned meanwhile */
	code = out_write(buf_view(&line));
	funlockfile(stdout);
	buf_fini(&line);
	return code;
}

int prune_apply_dry(const struct prune_plan *p)
{
	return print_result(p, true, p->names, p->bytes);
}

/* Returns their number. */
static size_t move_ends_first(char **name, size_t n)
{
	size_t ends = 0;

	for (size_t k = 0; k < n; k++) {
		char *one = name[k];

		if (strcmp(strrchr(one, '/'), "/end") == 0) {
			name[k] = name[ends];
			name[ends++] = one;
		}
	}
	return ends;
}

/*
 * The end of a snapshot goes before its parts and the log after it.  Then whatever a crash leaves is either usable, or
 * deleted by the next run.
 */
static int delete_in_order(struct prune_plan *p, struct erase *e, size_t *done)
{
	int code = erase_objects(p->a, e, p->name, move_ends_first(p->name, p->of_groups), done);

	for (size_t end = p->of_groups; end <= p->names && code == 0; end++)
		code = erase_objects(p->a, e, p->name, end, done);
	return code;
}

/* kept: repo_kept before the deletions.  Versions that the bucket keeps are not free. */
static int print_freed(const struct prune_plan *p, size_t deleted, uint64_t kept)
{
	struct inventory after;
	int code = inventory_read(p->a, p->i->table, &after);
	bool freed = p->i->bytes > after.bytes && repo_kept(p->a->repo, NULL) == kept;

	if (code == 0)
		code = print_result(p, false, deleted, freed ? p->i->bytes - after.bytes : 0);
	inventory_fini(&after);
	return code;
}

int prune_apply(struct prune_plan *p, struct erase *e, bool quiet)
{
	uint64_t kept = repo_kept(p->a->repo, NULL);
	size_t n = 0;
	int code = save_retention(p), looked;

	if (code == 0)
		code = delete_in_order(p, e, &n);
	if (code == DDB_EXIT_INCOMPLETE)
		log_warn("prune: table %s: %zu of %zu objects are deleted; the next run continues", p->i->name, n,
		         p->names);
	else if (code != 0)
		return code;
	looked = check_deleted(p, n);
	if (looked == 0 && !quiet)
		looked = print_freed(p, n, kept);
	return looked != 0 ? looked : code;
}
