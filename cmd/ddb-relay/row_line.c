#include "row_line.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/opt.h"
#include "base/timestamp.h"

#define SCALAR_MAX 64 /* characters of a time or a number */

/* --- printing ----------------------------------------------------------------------------------------------------- */

static struct json_write open_line(struct buf *out, const char *member, const struct table *t)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_string(&w, member, t->name);
	return w;
}

static void close_line(struct json_write *w)
{
	json_write_object_end(w);
	buf_u8(w->b, '\n');
}

void row_line_put_begin(struct buf *out, const struct table *t, const struct global *g)
{
	struct json_write w = open_line(out, "begin", t);

	json_put_string(&w, "region", g->region);
	close_line(&w);
}

static void put_time(struct json_write *w, const char *member, uint64_t us)
{
	struct buf time = { 0 };

	timestamp_print(&time, us);
	json_put_string(w, member, buf_view(&time));
	buf_fini(&time);
}

bool row_line_put_row(struct buf *out, const struct table *t, const struct global *g, struct bytes key,
                      struct bytes item, struct item_version version, uint64_t written)
{
	size_t before = out->n;
	struct json_write w = open_line(out, "table", t);

	json_write_name(&w, "key");
	if (!global_json_key(&w, &t->key, key, true) || (item.n > 0 && !item_check(item))) {
		out->n = before;
		return false;
	}
	global_json_row(&w, g, item, version);
	if (item.n == 0 && written > version.time)
		put_time(&w, "written", written);
	close_line(&w);
	return true;
}

void row_line_put_end(struct buf *out, const struct table *t, uint64_t rows, uint64_t until)
{
	struct json_write w = open_line(out, "end", t);

	json_put_u64(&w, "rows", rows);
	put_time(&w, "until", until);
	close_line(&w);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

void row_line_init(struct row_line *l)
{
	*l = (struct row_line){ .hasher = key_hasher_new() };
	item_build_init(&l->key_build);
	item_build_init(&l->item_build);
}

void row_line_fini(struct row_line *l)
{
	item_build_fini(&l->key_build);
	item_build_fini(&l->item_build);
	key_hasher_free(l->hasher);
}

__attribute__((format(printf, 2, 3))) static bool refuse_line(struct row_line *l, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(l->message, sizeof l->message, fmt, ap);
	va_end(ap);
	return false;
}

/* The string or number at r, as a C string. */
static bool get_scalar(const struct json_read *r, char out[SCALAR_MAX + 1])
{
	if ((r->token != JSON_STRING && r->token != JSON_NUMBER) || r->str.n == 0 || r->str.n > SCALAR_MAX)
		return false;
	snprintf(out, SCALAR_MAX + 1, "%.*s", BYTES_ARG(r->str));
	return strlen(out) == r->str.n;
}

static bool read_time(struct row_line *l, const struct json_read *r, const char *what, uint64_t *us)
{
	char text[SCALAR_MAX + 1];

	/* A line means the same whenever it is read, so there is no "now". */
	if (!get_scalar(r, text) || !timestamp_parse(text, 0, us) || *us == 0)
		return refuse_line(l, "%s must be like \"2026-12-23T16:00:00.000000Z\"", what);
	return true;
}

static bool read_region(struct row_line *l, const struct json_read *r)
{
	char text[SCALAR_MAX + 1];
	uint64_t id = UINT64_MAX;

	if (get_scalar(r, text) && r->token == JSON_STRING)
		id = global_region_id(r->str);
	else if (get_scalar(r, text))
		opt_u64(text, &id);
	l->version.region = (uint32_t)id;
	return id <= UINT32_MAX ||
	       refuse_line(l, "the region of the version must be a name, or the number that pull printed");
}

static bool read_version(struct row_line *l, struct json_read *r)
{
	bool is_object = r->token == JSON_OBJECT, has_region = false, ok = true;

	while (is_object && ok && json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str;

		json_read_next(r);
		has_region |= bytes_is(name, "region");
		ok = bytes_is(name, "time")     ? read_time(l, r, "the time of the version", &l->version.time)
		     : bytes_is(name, "region") ? read_region(l, r)
		                                : json_read_skip(r);
	}
	return ok &&
	       ((has_region && l->version.time > 0) || refuse_line(l, "\"version\" must have \"time\" and \"region\""));
}

static bool read_table(struct row_line *l, const struct json_read *r)
{
	if (r->token != JSON_STRING || !table_name_ok(r->str))
		return refuse_line(l, "a table's name has 3 to 255 letters, digits and . - _");
	snprintf(l->table, sizeof l->table, "%.*s", BYTES_ARG(r->str));
	return true;
}

static bool read_attributes(struct row_line *l, struct json_read *r, const char *member, struct item_build *b)
{
	char why[INPUT_JSON_MESSAGE_MAX];
	bool located;

	return input_json_item(r, true, b, why, &located) ||
	       refuse_line(l, "\"%s\" is not valid DynamoDB JSON: %s", member, why);
}

/* Members that this version does not know are skipped. */
static bool read_member(struct row_line *l, struct json_read *r, struct bytes name, enum row_line_kind *kind)
{
	if (bytes_is(name, "table") || bytes_is(name, "begin") || bytes_is(name, "end")) {
		if (*kind != ROW_LINE_BAD)
			return refuse_line(l, "a line has only one of \"table\", \"begin\" and \"end\"");
		*kind = bytes_is(name, "table")   ? ROW_LINE_ROW
		        : bytes_is(name, "begin") ? ROW_LINE_BEGIN
		                                  : ROW_LINE_END;
		return read_table(l, r);
	}
	if (bytes_is(name, "key")) {
		l->has_key = true;
		return read_attributes(l, r, "key", &l->key_build);
	}
	if (bytes_is(name, "item")) {
		if (!read_attributes(l, r, "item", &l->item_build))
			return false;
		l->item = item_build_view(&l->item_build);
		return true;
	}
	if (bytes_is(name, "deleted")) {
		l->version.deleted = r->token == JSON_TRUE;
		return l->version.deleted || r->token == JSON_FALSE ||
		       refuse_line(l, "\"deleted\" must be true or false");
	}
	if (bytes_is(name, "written"))
		return read_time(l, r, "\"written\"", &l->written);
	return bytes_is(name, "version") ? read_version(l, r) : json_read_skip(r);
}

static bool is_whole(struct row_line *l, enum row_line_kind kind)
{
	if (kind == ROW_LINE_BAD)
		return refuse_line(l, "\"table\" is missing; push reads what `ddb-relay pull` prints");
	if (kind != ROW_LINE_ROW)
		return true;
	if (l->version.time == 0)
		return refuse_line(l, "\"version\" is missing");
	if (l->version.deleted == (l->item.n > 0))
		return refuse_line(l, "a row has either \"item\" or \"deleted\": true");
	return !l->version.deleted || l->has_key || refuse_line(l, "\"key\" is missing");
}

static bool is_blank(struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] != ' ' && text.p[i] != '\t' && text.p[i] != '\r' && text.p[i] != '\n')
			return false;
	return true;
}

enum row_line_kind row_line_read(struct row_line *l, struct bytes text)
{
	enum row_line_kind kind = ROW_LINE_BAD;
	struct json_read r;
	bool ok;

	if (is_blank(text))
		return ROW_LINE_BLANK;
	l->item = BYTES_NONE;
	l->version = (struct item_version){ .time = 0 };
	l->written = 0;
	l->has_key = false;
	json_read_init(&r, text, INPUT_JSON_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT || refuse_line(l, "a line must be a JSON object");
	while (ok && json_read_next(&r) == JSON_KEY) {
		struct bytes name = r.str;

		json_read_next(&r);
		ok = read_member(l, &r, name, &kind);
	}
	if (!json_read_finish(&r)) /* that explains any other error */
		ok = refuse_line(l, "not JSON at byte %zu: %s", r.error_at + 1, r.error);
	json_read_fini(&r);
	return ok && is_whole(l, kind) ? kind : ROW_LINE_BAD;
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

static bool key_of(struct row_line *l, const struct key_schema *schema, bool of_item, struct buf *out)
{
	const char *member = of_item ? "item" : "key";
	size_t part = 0;
	enum key_result result = of_item ? key_of_item(out, l->hasher, schema, l->item, &part)
	                                 : key_of_exact(out, l->hasher, schema, item_build_view(&l->key_build), &part);

	if (result == KEY_OK)
		return true;
	if (part >= schema->n)
		return refuse_line(l, "\"%s\" has other attributes than those of the table's key", member);
	return refuse_line(l, "\"%s\" must have the key attribute %.*s, of type %s, neither empty nor too long", member,
	                   BYTES_ARG(schema->part[part].name), item_type_name(schema->part[part].tag));
}

bool row_line_key(struct row_line *l, const struct key_schema *schema, struct buf *out)
{
	struct buf key = { 0 }, other = { 0 };
	bool ok = key_of(l, schema, !l->version.deleted, &key);

	if (ok && !l->version.deleted && l->has_key)
		ok = key_of(l, schema, false, &other) && (bytes_eq(buf_view(&key), buf_view(&other)) ||
		                                          refuse_line(l, "\"key\" is not the key of \"item\""));
	if (ok)
		buf_bytes(out, buf_view(&key));
	buf_fini(&key);
	buf_fini(&other);
	return ok;
}
