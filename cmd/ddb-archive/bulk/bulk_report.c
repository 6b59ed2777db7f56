#include "bulk/bulk_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/escape.h"
#include "base/mem.h"
#include "data/attr.h"
#include "export/export_file.h"
#include "format/object.h"
#include "json/djson.h"

static const struct {
	const char *type, *folder;
} kinds[BULK_REPORT_KINDS] = {
	[BULK_REPORT_ERRORS] = { "ERROR", "errors" },
	[BULK_REPORT_CONDITIONS] = { "CONDITION_CHECK_FAILURE", "condition-check-failures" },
};

static char *folder_of(const struct bulk_report *p, size_t kind)
{
	return mem_fmt("%s-0/output/%s/", p->stem, kinds[kind].folder);
}

static char *name_of(const struct bulk_report *p, size_t kind, uint64_t number)
{
	char *folder = folder_of(p, kind), *name = mem_fmt("%soutput-%05" PRIu64 ".json.gz", folder, number);

	free(folder);
	return name;
}

struct leftovers {
	struct repo *bucket;
	uint64_t from; /* the number of the first */
	enum repo_result result;
};

static bool delete_leftover(void *arg, const char *name, uint64_t bytes)
{
	struct leftovers *l = arg;

	(void)bytes;
	if (strtoull(strrchr(name, '-') + 1, NULL, 10) >= l->from)
		l->result = repo_delete(l->bucket, name);
	return l->result == REPO_OK;
}

/* Delete what an earlier process has written after its last step. */
static enum repo_result delete_leftovers(const struct bulk_report *p)
{
	enum repo_result r = repo_delete(p->bucket.repo, p->manifest);

	for (size_t k = 0; k < BULK_REPORT_KINDS && r == REPO_OK; k++) {
		struct leftovers l = { p->bucket.repo, p->of[k].files, REPO_OK };
		char *folder = folder_of(p, k);

		r = repo_list(p->bucket.repo, folder, NULL, delete_leftover, &l);
		r = r != REPO_OK ? r : l.result;
		free(folder);
	}
	return r;
}

int bulk_report_open(struct bulk_report *p, struct job_state *r, const struct archive_options *o, bool resumed)
{
	struct bytes output = attr_map(r->asked, "Output"), prefix = object_bytes(output, "Prefix");
	struct value types, v;
	enum repo_result result;
	char *started;
	int code;

	if (item_get(output, BYTES_LIT("Types"), &types) && types.tag == ITEM_L)
		for (struct item_iter it = item_iter(types.body); item_next_value(&it, &v);)
			for (size_t k = 0; k < BULK_REPORT_KINDS; k++)
				p->of[k].wanted |= bytes_is(v.body, kinds[k].type);
	while (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
		prefix.n--;
	p->stem = mem_fmt("%.*s%s" IMPORT_SOURCE_REPORTS "%s:%s", BYTES_ARG(prefix), prefix.n > 0 ? "/" : "",
	                  cluster_account(&r->a->cluster), strrchr(r->dir, '/') + 1);
	p->manifest = mem_fmt("%s/manifest-files.json", p->stem);
	started = mem_fmt("%s/_started", p->stem);
	code = export_target_open(r, o, output, started, true, &p->bucket);
	if (code == 0)
		code = export_file_put(r, p->bucket.repo, started, BYTES_NONE);
	if (code == 0 && resumed && (result = delete_leftovers(p)) != REPO_OK)
		code = export_target_failed(r, p->bucket.repo, result);
	free(started);
	return code;
}

void bulk_report_close(struct bulk_report *p)
{
	for (size_t k = 0; k < BULK_REPORT_KINDS; k++)
		buf_fini(&p->of[k].text);
	free(p->stem);
	free(p->manifest);
	export_target_close(&p->bucket);
}

/* --- lines -------------------------------------------------------------------------------------------------------- */

/* The name of a file, or a message that was cut, may not be UTF-8. */
static void write_text(struct json_write *w, const char *name, struct bytes text)
{
	struct buf escaped = { 0 };

	escape_put(&escaped, text, "");
	json_put_string(w, name, buf_view(&escaped));
	buf_fini(&escaped);
}

static struct json_write begin_line(struct buf *out, const char *file)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	write_text(&w, "s3Key", bytes_str(file));
	return w;
}

static void end_line(struct json_write *w)
{
	json_write_object_end(w);
	buf_u8(w->b, '\n');
}

static void add_report_line(struct bulk_report_lines *to, const struct bulk_report_record *x, struct bytes why,
                            struct bytes existing)
{
	struct json_write w;

	if (!to->wanted)
		return;
	w = begin_line(&to->text, x->file);
	json_put_u64(&w, "line", x->line);
	if (why.n > 0)
		write_text(&w, "errorMessage", why);
	if (x->item.n > 0)
		json_write_name(&w, "Item"), djson_write_item(&w, x->item);
	if (existing.n > 0)
		json_write_name(&w, "ExistingItem"), djson_write_item(&w, existing);
	end_line(&w);
}

void bulk_report_error(struct bulk_report *p, const struct bulk_report_record *x, struct bytes why)
{
	add_report_line(&p->of[BULK_REPORT_ERRORS], x, why, BYTES_NONE);
}

void bulk_report_condition(struct bulk_report *p, const struct bulk_report_record *x, struct bytes existing)
{
	add_report_line(&p->of[BULK_REPORT_CONDITIONS], x, BYTES_NONE, existing);
}

bool bulk_report_is_full(const struct bulk_report *p)
{
	return p->of[BULK_REPORT_ERRORS].text.n + p->of[BULK_REPORT_CONDITIONS].text.n >= BULK_REPORT_BYTES;
}

/* --- files -------------------------------------------------------------------------------------------------------- */

static enum repo_result flush_kind(struct bulk_report *p, size_t kind)
{
	struct bulk_report_lines *l = &p->of[kind];
	struct buf zipped = { 0 };
	enum repo_result r;
	char *name;

	if (l->text.n == 0)
		return REPO_OK;
	name = name_of(p, kind, l->files);
	export_file_gzip(buf_view(&l->text), &zipped);
	r = repo_put(p->bucket.repo, name, buf_view(&zipped));
	if (r == REPO_OK) {
		l->files++;
		buf_clear(&l->text);
	}
	buf_fini(&zipped);
	free(name);
	return r;
}

enum repo_result bulk_report_flush(struct bulk_report *p)
{
	enum repo_result r = flush_kind(p, BULK_REPORT_ERRORS);

	return r == REPO_OK ? flush_kind(p, BULK_REPORT_CONDITIONS) : r;
}

static void list_source(struct buf *out, const struct import_source *s, uint64_t lines)
{
	struct json_write w = begin_line(out, s->name);

	json_put_str(&w, "status",
	             lines == BULK_REPORT_ALL ? "PROCESSED"
	             : lines > 0              ? "PARTIALLY_PROCESSED"
	                                      : "NOT_PROCESSED");
	if (lines > 0 && lines < BULK_REPORT_ALL) {
		json_put_array(&w, "processedRanges");
		json_write_object(&w);
		json_put_u64(&w, "firstLine", 1);
		json_put_u64(&w, "lastLine", lines);
		json_write_object_end(&w);
		json_write_array_end(&w);
	}
	end_line(&w);
}

static void list_outputs(struct buf *out, const struct bulk_report *p, size_t kind)
{
	for (uint64_t i = 0; i < p->of[kind].files; i++) {
		char *name = name_of(p, kind, i);
		struct json_write w = begin_line(out, name);

		json_put_str(&w, "outputType", kinds[kind].type);
		end_line(&w);
		free(name);
	}
}

enum repo_result bulk_report_end(struct bulk_report *p, const struct import_sources *from, const uint64_t *lines)
{
	enum repo_result r = bulk_report_flush(p);
	struct buf text = { 0 };

	if (r != REPO_OK)
		return r;
	for (size_t i = 0; i < from->n; i++)
		list_source(&text, &from->v[i], lines[i]);
	for (size_t k = 0; k < BULK_REPORT_KINDS; k++)
		list_outputs(&text, p, k);
	r = repo_put(p->bucket.repo, p->manifest, buf_view(&text));
	buf_fini(&text);
	return r;
}
