#include "bulk/bulk_report.h"

#include <stdlib.h>

#include "base/escape.h"
#include "base/mem.h"
#include "data/attr.h"
#include "json/djson.h"

#define NUMBER_DIGITS 5

static const struct {
	const char *type, *folder;
} kinds[BULK_REPORT_KINDS] = {
	[BULK_REPORT_ERRORS] = { "ERROR", "errors" },
	[BULK_REPORT_CONDITIONS] = { "CONDITION_CHECK_FAILURE", "condition-check-failures" },
};

static bool is_requested(struct bytes output, size_t kind)
{
	struct value v;

	for (struct item_iter it = attr_iter(output, "Types"); item_next_value(&it, &v);)
		if (bytes_is(v.body, kinds[kind].type))
			return true;
	return false;
}

int bulk_report_open(struct bulk_report *p, struct job_state *r, const struct archive_options *o, bool resumed)
{
	char *folder = mem_fmt(IMPORT_SOURCE_REPORTS "%s:%s", cluster_account(&r->a->cluster), r->id);
	struct bytes output = attr_map(r->asked, "Output");
	int code = export_target_begin(r, o, output, folder, &p->bucket);

	p->r = r;
	p->manifest = mem_fmt("%s/manifest-files.json", p->bucket.folder);
	if (code == 0 && resumed)
		code = export_target_check(r, p->bucket.repo, repo_delete(p->bucket.repo, p->manifest));
	for (size_t k = 0; k < BULK_REPORT_KINDS && code == 0; k++) {
		char *stem = mem_fmt("%s-0/output/%s/output-", p->bucket.folder, kinds[k].folder);

		p->wanted[k] = is_requested(output, k);
		p->of[k] = (struct export_file){ p->bucket.repo, stem, "json.gz", NUMBER_DIGITS,
			                         .files = p->of[k].files };
		if (resumed)
			code = export_target_check(r, p->bucket.repo, export_file_clean(&p->of[k]));
	}
	free(folder);
	return code;
}

void bulk_report_close(struct bulk_report *p)
{
	for (size_t k = 0; k < BULK_REPORT_KINDS; k++)
		export_file_fini(&p->of[k]);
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

void bulk_report_add(struct bulk_report *p, enum bulk_report_kind kind, const struct bulk_report_record *x)
{
	struct json_write w;

	if (!p->wanted[kind])
		return;
	w = begin_line(&p->of[kind].text, x->file);
	json_put_u64(&w, "line", x->line);
	if (x->why.n > 0)
		write_text(&w, "errorMessage", x->why);
	if (x->item.n > 0)
		json_write_name(&w, "Item"), djson_write_item(&w, x->item);
	if (x->existing.n > 0)
		json_write_name(&w, "ExistingItem"), djson_write_item(&w, x->existing);
	end_line(&w);
}

bool bulk_report_is_full(const struct bulk_report *p)
{
	return p->of[BULK_REPORT_ERRORS].text.n + p->of[BULK_REPORT_CONDITIONS].text.n >= BULK_REPORT_BYTES;
}

/* --- files -------------------------------------------------------------------------------------------------------- */

static enum repo_result write_files(struct bulk_report *p)
{
	enum repo_result r = REPO_OK;

	for (size_t k = 0; k < BULK_REPORT_KINDS && r == REPO_OK; k++)
		if (p->of[k].text.n > 0)
			r = export_file_write(&p->of[k]);
	return r;
}

int bulk_report_flush(struct bulk_report *p)
{
	return export_target_check(p->r, p->bucket.repo, write_files(p));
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
		char *name = export_file_name(&p->of[kind], i);
		struct json_write w = begin_line(out, name);

		json_put_str(&w, "outputType", kinds[kind].type);
		end_line(&w);
		free(name);
	}
}

enum repo_result bulk_report_end(struct bulk_report *p, const struct import_sources *from, const uint64_t *lines)
{
	enum repo_result r = write_files(p);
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
