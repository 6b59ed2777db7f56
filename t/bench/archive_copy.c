/*
 * archive_copy: adds backups to the archive of a running cluster, by copying the records of its finished backups.  A
 * backup is only its record, so a copy is a backup as of the same time.  t/bench/archive-bucket uses it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cmd/ddb-archive/format/backup.h"
#include "cmd/ddb-archive/format/object.h"
#include "cmd/ddb-archive/format/workers.h"

#define AT_ONCE 32

/* The id ends the ARN, and all ids have the same length. */
static void change_id(struct bytes head, const char *id, struct buf *out)
{
	struct item_build b;
	struct bytes name;
	struct value v;

	item_build_init(&b);
	item_build_item(&b);
	for (struct item_iter it = item_iter(head); item_next_pair(&it, &name, &v);) {
		item_build_name(&b, name);
		if (bytes_is(name, "BackupArn")) {
			char *arn = mem_fmt("%.*s%s", (int)(v.body.n - strlen(id)), (const char *)v.body.p, id);

			item_build_s(&b, bytes_str(arn));
			free(arn);
		} else {
			item_build_raw(&b, v.raw);
		}
	}
	item_build_close(&b);
	object_make(&b, BYTES_NONE, out);
	item_build_fini(&b);
}

static int copy_object(struct archive *a, const char *from_id, const char *to_id, const char *which)
{
	char *from = mem_fmt("%s/" BACKUP_KIND "/%s/%s", a->id, from_id, which);
	char *to = mem_fmt("%s/" BACKUP_KIND "/%s/%s", a->id, to_id, which);
	struct buf raw = { 0 }, copy = { 0 };
	enum repo_result r = repo_get(a->repo, from, &raw);
	struct bytes head;
	int code;

	if (r == REPO_OK && !object_open(buf_view(&raw), &head, NULL))
		r = repo_fail(a->repo, REPO_DAMAGED, "it is damaged");
	if (r == REPO_OK) {
		change_id(head, to_id, &copy);
		r = repo_put(a->repo, to, buf_view(&copy));
	}
	code = r == REPO_OK ? 0 : archive_failed(a, from, r);
	buf_fini(&raw);
	buf_fini(&copy);
	free(from);
	free(to);
	return code;
}

/* The request comes last, so no agent sees an unfinished job. */
static int copy_backup(struct archive *own, size_t i, void *arg)
{
	static const char *const objects[] = { "step/0000000000000000", JOB_STATE_DONE, JOB_STATE_ASKED };
	const struct records *all = arg;
	char id[JOB_STATE_ID_MAX];
	int code = 0;

	job_state_id(id);
	for (size_t k = 0; k < ARRAY_LEN(objects) && code == 0; k++)
		code = copy_object(own, all->v[i % all->n].id, id, objects[k]);
	return code;
}

int main(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct records all = { 0 };
	struct archive a;
	uint64_t total = 0;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_U64(0, "total", "N", "copy until there are so many backups", &total, 1, UINT32_MAX),
		OPT_END,
	};
	const struct opt_usage usage = { .program = "archive_copy", .what = "copy backups", .opts = opts };
	int code;

	log_open_tool(usage.program);
	opt_parse(&usage, argc, argv);
	code = archive_open(&a, &o);
	if (code == 0)
		code = backup_list(&a, &all);
	if (code == 0 && all.n == 0)
		opt_fail(&usage, "there is no backup to copy");
	if (code == 0 && total > all.n) {
		code = workers_run(&a, total - all.n, AT_ONCE, copy_backup, &all);
		job_notice_changed(&a, NULL, NULL);
	}
	records_fini(&all);
	archive_close(&a);
	return code;
}
