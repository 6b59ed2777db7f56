#include "agent/index_task.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/index_file.h"
#include "format/predecessor.h"
#include "format/workers.h"

#define LISTINGS_AT_ONCE 32

void index_task_free(struct index_task *t)
{
	records_fini(&t->in);
	records_fini(&t->out);
	free(t->why);
	free(t);
}

void index_task_load(struct pool_task *t, struct archive *a)
{
	struct index_task *x = (struct index_task *)t;
	struct index_file f;

	x->code = index_file_load(a, x->kind, &f) && strcmp(f.folder, a->id) == 0 ? 0 : DDB_EXIT_NEGATIVE;
	x->serial = x->code == 0 ? f.serial : 0;
	x->out = f.records;
}

void index_task_store(struct pool_task *t, struct archive *a)
{
	const struct index_task *x = (struct index_task *)t;

	index_file_store(a, x->kind, x->serial, &x->in);
}

/* One listing for each folder, or for each folder and id. */
struct reading {
	const struct index_task *x;
	bool all;
	struct predecessor *older;
	size_t olders;
	struct records *found; /* of each listing */
};

static bool is_of_backups(const struct index_task *x)
{
	return strcmp(x->kind, BACKUP_KIND) == 0;
}

/* A predecessor that goes on may make a key that this cluster never gets.  That must not fail all listings. */
static void drop_refused(const struct predecessor *link, struct records *found)
{
	for (size_t i = found->n; i > 0; i--) {
		const struct record r = found->v[i - 1];

		if (r.code != DDB_EXIT_REFUSED || !(link->is_fork || predecessor_has_later_id(link, r.id)))
			continue;
		log_warn("%s of the timeline %s cannot be read, and is not listed", r.id, r.folder);
		records_remove(found, r.folder, r.id);
	}
}

static int read_part(struct archive *a, size_t i, void *arg)
{
	const struct reading *r = arg;
	size_t folder = i % (r->olders + 1);
	struct archive of = folder < r->olders ? predecessor_view(a, r->older[folder].id) : *a;
	int code = folder_refresh(&of);

	if (code == 0)
		code = is_of_backups(r->x) ? backup_list(&of, &r->found[i])
		                           : records_read(&of, r->x->kind, NULL, &r->found[i]);
	if (folder < r->olders)
		drop_refused(&r->older[folder], &r->found[i]);
	return code;
}

static int remove_hidden(struct archive *a, struct records *backups)
{
	struct records hidden;
	int code = backup_list_hidden(a, &hidden);

	for (size_t i = 0; i < hidden.n; i++)
		records_remove(backups, hidden.v[i].folder, hidden.v[i].id);
	records_fini(&hidden);
	return code;
}

static void read_records(struct index_task *x, struct archive *a, bool all)
{
	struct reading r = { .x = x, .all = all };
	int code = predecessor_list(a, &r.older, &r.olders);
	size_t parts = (r.olders + 1) * 1;

	r.found = mem_new(parts * sizeof *r.found);
	if (code == 0)
		code = workers_run(a, parts, LISTINGS_AT_ONCE, read_part, &r);
	for (size_t i = 0; i < parts; i++) {
		records_add_all(&x->out, &r.found[i]);
		records_fini(&r.found[i]);
	}
	if (code == 0 && x->out.n > 0 && is_of_backups(x))
		code = remove_hidden(a, &x->out);
	x->code = code;
	x->why = mem_str(archive_why(a, code));
	free(r.found);
	free(r.older);
}

void index_task_scan(struct pool_task *t, struct archive *a)
{
	read_records((struct index_task *)t, a, true);
}

void index_task_reread(struct pool_task *t, struct archive *a)
{
	read_records((struct index_task *)t, a, false);
}
