#include "import/import.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "cli/meter_line.h"
#include "data/attr.h"
#include "data/index.h"
#include "format/object.h"
#include "import/import_file.h"
#include "import/import_manifest.h"
#include "import/import_source.h"
#include "pitr/last_version.h"
#include "restore/table_fill.h"
#include "restore/restore.h"
#include "restore/restore_schema.h"

#define PIECE_BYTES ((size_t)8 << 20)
#define LOGGED_MAX 100 /* rejected items that are logged */

struct import {
	struct job_state *r;
	struct import_sources from;
	struct import_format format;
	char *encoding;
	struct location to;
	struct index_set indexes;
	struct key_hasher *hasher;
	struct item_build item;
	struct buf key, why;

	/* The current piece: keys and items, each with a length prefix. */
	struct buf piece;
	struct last_version *newest;
	uint64_t number;

	/* The progress, as stored in a step. */
	size_t file;      /* files that are finished */
	uint64_t records; /* records read from the current file */
	uint64_t read, errors, bytes;
	bool over;        /* all items are written */
	struct buf first; /* describes the first rejected item */

	uint64_t done, total; /* bytes of the files as they are stored */
	struct meter_line line;
};

/* --- the bucket --------------------------------------------------------------------------------------------------- */

static int find_sources(struct import *m, const struct archive_options *o)
{
	int code = import_source_open(m->r, o, m->r->asked, &m->from);

	if (code != 0)
		return code;
	/* ImportTable creates an empty table instead. */
	if (m->from.n == 0 && attr_has(m->r->asked, "FilesNeeded"))
		return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "S3NoSuchKey",
		                      "the bucket has no files whose names begin with \"%s\"", m->from.prefix);
	return m->r->steps == 0 ? import_manifest_check(m->r, &m->from.bucket, m->from.prefix) : 0;
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

static enum result ask_admin(struct import *m, struct admin_request request, struct buf *answer,
                             struct msg_admin_done *done)
{
	return rpc_admin_ask(m->r->a->link, &m->r->a->cluster, request, answer, done);
}

/* RESULT_OK: the table is closed, and belongs to this import.  Else `otherwise`, or RESULT_UNAVAILABLE. */
static enum result check_ours(struct import *m, enum result otherwise)
{
	char id[JOB_STATE_ID_MAX];

	if (import_of(m->r->a, m->r->table, id) != 0)
		return RESULT_UNAVAILABLE;
	return strcmp(id, m->r->id) == 0 ? RESULT_OK : otherwise;
}

static int make_table(struct import *m)
{
	struct buf answer = { 0 };
	struct msg_admin_done done = { 0 };
	struct item_build b;
	enum result result;
	int code = 0;

	item_build_init(&b);
	restore_schema_for_import(&b, object_bytes(m->r->asked, "Definition"), m->r->id, BYTES_NONE);
	result = ask_admin(m, admin_create(bytes_str(m->r->table), item_build_view(&b)), &answer, &done);
	if (result == RESULT_IN_USE)
		result = check_ours(m, result);
	if (result == RESULT_UNAVAILABLE || result == RESULT_UNKNOWN || result == RESULT_NOT_READY)
		code = DDB_EXIT_UNAVAILABLE;
	else if (result != RESULT_OK)
		code = job_state_fail(m->r, DDB_EXIT_NEGATIVE,
		                      result == RESULT_IN_USE ? "TableAlreadyExists" : "ValidationError",
		                      "table %s cannot be created: %.*s", m->r->table, BYTES_ARG(done.text));
	item_build_fini(&b);
	buf_fini(&answer);
	if (code == 0 && locate_table(m->r->a->link, &m->r->a->cluster, m->r->table, &m->to) != RESULT_OK)
		code = DDB_EXIT_UNAVAILABLE;
	if (code == DDB_EXIT_UNAVAILABLE)
		archive_error(m->r->a, code, "table %s: the cluster does not answer", m->r->table);
	return code;
}

/* Open the table to clients, if it exists.  An earlier attempt may have done that already. */
static int open_table(struct import *m)
{
	struct buf answer = { 0 };
	struct msg_admin_done done;
	struct item_build change;
	enum result result = check_ours(m, RESULT_NO_TABLE);

	item_build_init(&change);
	item_build_item(&change);
	attr_put_null(&change, "Restore");
	item_build_close(&change);
	if (result == RESULT_OK) {
		result = ask_admin(m, admin_update(bytes_str(m->r->table), item_build_view(&change)), &answer, &done);
		m->over = true;
	}
	if ((result == RESULT_OK || result == RESULT_NO_TABLE) && m->over &&
	    ask_admin(m, admin_describe(bytes_str(m->r->table)), &answer, &done) == RESULT_OK)
		item_build_name(&m->r->head, BYTES_LIT("Definition")), item_build_b(&m->r->head, done.body);
	item_build_fini(&change);
	buf_fini(&answer);
	if (result == RESULT_OK || result == RESULT_NO_TABLE)
		return 0;
	return archive_error(m->r->a, DDB_EXIT_UNAVAILABLE, "table %s: %s", m->r->table, result_info(result)->name);
}

/* --- steps -------------------------------------------------------------------------------------------------------- */

static int load_step(struct import *m)
{
	int code = job_state_load_step(m->r, m->r->steps);
	struct bytes step = m->r->step;

	m->file = attr_number(step, "Files");
	m->records = attr_number(step, "Records");
	m->read = attr_number(step, "Read");
	m->errors = attr_number(step, "Errors");
	m->bytes = attr_number(step, "Bytes");
	m->over = attr_number(step, "Over") > 0;
	buf_set(&m->first, object_bytes(step, "First"));
	return code;
}

static void put_counters(const struct import *m, struct item_build *b)
{
	attr_put_u64(b, "Read", m->read);
	attr_put_u64(b, "Items", m->read - m->errors);
	attr_put_u64(b, "Errors", m->errors);
	attr_put_u64(b, "Bytes", m->bytes);
}

static int put_step(struct import *m)
{
	struct item_build *b = &m->r->head;

	put_counters(m, b);
	attr_put_u64(b, "Files", m->file);
	attr_put_u64(b, "Records", m->records);
	attr_put_u64(b, "Over", m->over);
	job_state_put_progress(m->r, m->done, m->total);
	if (m->first.n > 0)
		attr_put_s(b, "First", buf_view(&m->first));
	return job_state_step(m->r);
}

/* --- items -------------------------------------------------------------------------------------------------------- */

static int write_piece(struct import *m)
{
	struct table_fill *f = table_fill_begin(m->r->a, &m->to);
	struct cur c = cur_of(buf_view(&m->piece));
	int code = 0;

	for (uint64_t i = 1; !cur_done(&c) && code == 0; i++) {
		struct bytes key = cur_lenbytes(&c), item = cur_lenbytes(&c);

		if (last_version_of(m->newest, key) == i)
			code = table_fill_item(f, item);
	}
	code = table_fill_end(f, code);
	last_version_free(m->newest);
	m->newest = last_version_new();
	m->number = 0;
	buf_clear(&m->piece);
	return code == 0 && (m->over || clock_ms() >= m->r->pause_until_ms) ? put_step(m) : code;
}

bool import_key(struct buf *key, struct key_hasher *h, const struct key_schema *s, struct bytes item, struct buf *why)
{
	size_t part;
	enum key_result r = key_of_item(key, h, s, item, &part);

	if (r != KEY_OK)
		buf_fmt(why, "the key %.*s %s", BYTES_ARG(s->part[part].name),
		        r == KEY_MISSING      ? "is missing"
		        : r == KEY_WRONG_TYPE ? "has another type"
		        : r == KEY_EMPTY      ? "is empty"
		                              : "is too long");
	return r == KEY_OK;
}

/* Returns why the table cannot hold the item, or NULL with its key in m->key. */
static const char *check_item(struct import *m, struct bytes item)
{
	buf_clear(&m->key);
	buf_clear(&m->why);
	if (import_key(&m->key, m->hasher, &m->to.table.key, item, &m->why) && index_check(&m->indexes, item, &m->why))
		return NULL;
	buf_u8(&m->why, 0);
	return (const char *)m->why.p;
}

/* A file name or a truncated message may not be UTF-8, which the strings of a step must be. */
static void reject_item(struct import *m, const char *file, uint64_t line, const char *why)
{
	char *text = mem_fmt("%s, line %" PRIu64 ": %s", file, line, why);

	if (m->first.n == 0)
		escape_put(&m->first, bytes_str(text), "");
	if (m->errors++ < LOGGED_MAX)
		log_err("%s", text);
	if (m->errors == LOGGED_MAX + 1)
		log_err("further rejected items are not shown");
	free(text);
}

static int add_item(struct import *m)
{
	struct bytes item = item_build_view(&m->item);

	fault_hit("import.item");
	last_version_set(m->newest, buf_view(&m->key), ++m->number);
	buf_lenbytes(&m->piece, buf_view(&m->key));
	buf_lenbytes(&m->piece, item);
	return m->piece.n >= PIECE_BYTES ? write_piece(m) : 0;
}

static int read_file(struct import *m, const struct import_source *s)
{
	struct import_download d = { .bucket = m->from.bucket.repo, .source = s, .result = REPO_OK };
	uint64_t seen = 0, skip = m->records, before = m->done;
	enum import_file_result r;
	struct import_file f;
	const char *why;
	int code = 0;

	if (!import_file_open(&f, &m->format, import_source_read, &d))
		code = job_state_fail(m->r, DDB_EXIT_USAGE, "ValidationError", "iconv does not support the encoding %s",
		                      m->encoding);
	while (code == 0 && ((r = import_file_next(&f, &m->item)) == IMPORT_FILE_ITEM || r == IMPORT_FILE_REFUSED)) {
		if (seen++ < skip)
			continue; /* an earlier attempt has imported it */
		m->records++;
		why = r == IMPORT_FILE_REFUSED ? f.message : check_item(m, item_build_view(&m->item));
		m->read++;
		m->done = before + import_source_offset(&d);
		meter_line_show(&m->line, m->done, m->total, "%" PRIu64 " items, ", m->read);
		if (why != NULL)
			reject_item(m, s->name, f.line, why);
		else
			code = add_item(m);
	}
	if (code == 0 && r == IMPORT_FILE_FAILED && d.result != REPO_OK) {
		code = export_target_check(m->r, m->from.bucket.repo, d.result);
	} else if (code == 0 && r == IMPORT_FILE_FAILED) {
		m->read++;
		reject_item(m, s->name, f.line, f.message); /* counts for the rest of the file */
	}
	if (f.doubtful > 0)
		log_warn("%s, line %" PRIu64
		         ": a numeric key attribute like 1.200 is imported as 1.2, as in DynamoDB; if the point is a "
		         "thousands separator, use ddb load --decimal-comma",
		         s->name, f.doubtful);
	if (code == 0) /* else the next attempt reads the file from its beginning */
		m->bytes += import_file_bytes(&f);
	m->done = before + s->bytes;
	import_file_close(&f);
	buf_fini(&d.part);
	return code;
}

static int read_all(struct import *m)
{
	int code = 0;

	m->newest = last_version_new();
	m->done = import_source_bytes(&m->from, m->file);
	m->total = import_source_bytes(&m->from, m->from.n);
	m->line = meter_line_begin(NULL, METER_LINE_QUIET_MS);
	for (; m->file < m->from.n && code == 0; m->file += code == 0) {
		code = read_file(m, &m->from.v[m->file]);
		if (code == 0)
			m->records = 0;
	}
	meter_line_end(&m->line);
	m->over = true;
	return code == 0 ? write_piece(m) : code;
}

int import_of(struct archive *a, const char *table, char id[JOB_STATE_ID_MAX])
{
	struct buf answer = { 0 };
	struct msg_admin_done done;
	enum result r = rpc_admin_ask(a->link, &a->cluster, admin_describe(bytes_str(table)), &answer, &done);

	if (r != RESULT_OK ||
	    !text_to_string(attr_string(attr_map(done.body, "Restore"), "Import"), id, JOB_STATE_ID_MAX))
		id[0] = '\0';
	buf_fini(&answer);
	if (r == RESULT_OK || r == RESULT_NO_TABLE || r == RESULT_INVALID)
		return 0;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "table %s: the cluster does not answer", table);
}

/* --- the whole import --------------------------------------------------------------------------------------------- */

static bool read_request(struct import *m)
{
	struct bytes asked = m->r->asked, separator = object_bytes(asked, "Delimiter"),
		     form = object_bytes(asked, "Format"), encoding = object_bytes(asked, "Encoding");
	struct value v;

	m->encoding = encoding.n > 0 ? mem_copy(encoding.p, encoding.n) : NULL;
	m->format = (struct import_format){ .encoding = m->encoding,
		                            .separator = separator.n > 0 ? separator.p[0] : ',',
		                            .headers = ITEM_EMPTY,
		                            .form = bytes_is(form, "CSV")   ? IMPORT_CSV
		                                    : bytes_is(form, "ION") ? IMPORT_ION
		                                                            : IMPORT_JSON };
	if (item_get(asked, BYTES_LIT("Headers"), &v) && v.tag == ITEM_L)
		m->format.headers = v.body;
	return item_check(object_bytes(asked, "Definition")) && m->r->table[0] != '\0';
}

static int run_import(struct import *m, const struct archive_options *o)
{
	struct value types;
	int code = job_notice_claim(m->r->a, bytes_str(m->r->table));

	if (code == 0)
		code = load_step(m);
	if (code != 0 || m->over)
		return code;
	code = find_sources(m, o);
	/* The agent has created the table in advance. */
	if (code != 0 && code != DDB_EXIT_UNAVAILABLE && restore_end_import(m->r) != 0)
		code = DDB_EXIT_UNAVAILABLE;
	if (code == 0)
		code = make_table(m);
	if (code != 0)
		return code;
	if (!index_set_init(&m->indexes, m->to.table.definition) ||
	    !item_get(m->to.table.definition, BYTES_LIT("AttributeDefinitions"), &types))
		return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "InternalError", "table %s: its definition is malformed",
		                      m->r->table);
	m->format.types = types.body;
	m->format.key = &m->to.table.key;
	return read_all(m);
}

int import_run(struct job_state *r, const struct archive_options *o)
{
	struct import m = { .r = r, .hasher = key_hasher_new() };
	int code, opened;

	item_build_init(&m.item);
	code = read_request(&m)
	               ? run_import(&m, o)
	               : job_state_fail(r, DDB_EXIT_USAGE, "ValidationError", "the table's definition is malformed");
	if (code == 0 && m.errors > 0)
		code = job_state_fail(r, DDB_EXIT_LINES, "ItemValidationError",
		                      "%" PRIu64 " of %" PRIu64 " items were refused; the first: %.*s", m.errors,
		                      m.read, BYTES_ARG(m.first));
	if (!job_state_is_transient(code)) {
		opened = open_table(&m);
		code = opened != 0 ? opened : code;
	}
	put_counters(&m, &r->head);
	code = job_state_done(r, code);
	import_source_close(&m.from);
	index_set_fini(&m.indexes);
	locate_fini(&m.to);
	key_hasher_free(m.hasher);
	last_version_free(m.newest);
	item_build_fini(&m.item);
	buf_fini(&m.key);
	buf_fini(&m.why);
	buf_fini(&m.piece);
	free(m.encoding);
	buf_fini(&m.first);
	return code;
}
