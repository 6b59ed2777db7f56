/*
 * archive_copy: adds backups to the archive of a running cluster, by copying the records of its finished backups.  A
 * backup is only its record, so a copy is a backup as of the same time.  t/bench/archive-bucket uses it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cmd/ddb-archive/folder/folder.h"
#include "cmd/ddb-archive/folder/rows.h"
#include "cmd/ddb-archive/format/backup.h"
#include "cmd/ddb-archive/timeline/timeline.h"

struct copies {
	struct records all;
	uint64_t total;
};

/* The id ends the ARN, and all ids have the same length. */
static int put_copy(struct archive *a, const struct rows *from, const char *id)
{
	struct item_build b;
	struct bytes name;
	struct value v;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	for (struct item_iter it = item_iter(from->row.head); item_next_pair(&it, &name, &v);) {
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
	code = rows_put_head(a, item_build_view(&b), BACKUP_KIND "/%s/%s", id, rows_rest(from));
	item_build_fini(&b);
	return code;
}

static int copy_backups(struct archive *a, void *arg)
{
	const struct copies *c = arg;
	int code = 0;

	for (size_t i = c->all.n; i < c->total && code == 0; i++) {
		struct rows r = rows_begin(a, BACKUP_KIND "/%s/", c->all.v[i % c->all.n].id);
		char id[JOB_STATE_ID_MAX];

		job_state_id(id);
		while (rows_next(&r))
			r.code = put_copy(a, &r, id);
		code = rows_end(&r);
	}
	return code;
}

int main(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct copies c = { .total = 0 };
	struct archive a;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_U64(0, "total", "N", "copy until there are so many backups", &c.total, 1, UINT32_MAX),
		OPT_END,
	};
	const struct opt_usage usage = { .program = "archive_copy", .what = "copy backups", .opts = opts };
	int code;

	log_open_tool(usage.program);
	opt_parse(&usage, argc, argv);
	code = timeline_open(&a, &o);
	if (code == 0)
		code = backup_list(&a, &c.all);
	if (code == 0 && c.all.n == 0)
		opt_fail(&usage, "there is no backup to copy");
	if (code == 0)
		code = folder_commit(&a, copy_backups, &c);
	records_fini(&c.all);
	timeline_close(&a);
	return code;
}
