#include "access/keyfile.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "access/document.h"
#include "aws/profile.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "input/input_csv.h"

#define EXPORT_MARK "ddb_access"
#define EXPORT_VERSION "1"
#define CSV_ID "Access key ID"
#define CSV_SECRET "Secret access key"
#define CSV_USER "User name"
#define NO_COLUMN SIZE_MAX

struct reading {
	const struct keyfile_reader *reader;
	struct keyfile_entry entry; /* the one that is being read */
	size_t taken;
	char *why;
};

__attribute__((format(printf, 2, 3))) static bool fail(struct reading *g, const char *fmt, ...)
{
	int n = g->entry.line > 0 ? snprintf(g->why, ACCESS_WHY_MAX, "line %u: ", g->entry.line) : 0;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(g->why + n, ACCESS_WHY_MAX - (size_t)n, fmt, ap);
	va_end(ap);
	return false;
}

static bool take(struct reading *g)
{
	g->taken++;
	return g->reader->take(g->reader->arg, &g->entry);
}

static bool take_key(struct reading *g)
{
	const char *rule = access_record_name_rule(ACCESS_KEY, g->entry.record.name);

	g->entry.record.kind = ACCESS_KEY;
	if (rule != NULL)
		return fail(g, "the access key id is missing or wrong: it must have %s", rule);
	if (!text_is_token(g->entry.secret, ACCESS_SECRET_MAX))
		return fail(g,
		            "the secret access key is missing or wrong: it must have 1 to %d ASCII characters and no "
		            "blanks",
		            ACCESS_SECRET_MAX);
	return take(g);
}

/* --- AWS's credentials file */

/* A section without a key, such as one with role_arn, is skipped. */
static bool end_section(struct reading *g, bool has_token)
{
	const struct keyfile_entry *e = &g->entry;
	const char *wanted = g->reader->section;

	if ((e->record.name.n == 0 && e->secret.n == 0) || (wanted != NULL && !bytes_is(e->record.user, wanted)))
		return true;
	if (has_token)
		return fail(g, "this key is temporary, because it has a session token; choose another with --section");
	return take_key(g);
}

static bool read_credentials(struct reading *g, struct bytes text)
{
	struct keyfile_entry *e = &g->entry;
	bool has_token = false, in_command = false;

	for (struct profile_lines l = profile_lines(text); profile_next(&l);) {
		if (in_command && l.kind == PROFILE_NESTED)
			continue;
		in_command = profile_is(&l, "credential_process");
		if (!l.whole) {
			e->line = l.number;
			return fail(g, "this is neither a [section] nor NAME = VALUE");
		}
		if (l.kind == PROFILE_SECTION) {
			if (!end_section(g, has_token))
				return false;
			*e = (struct keyfile_entry){ .line = l.number, .record.user = l.name };
			has_token = false;
		} else if (profile_is(&l, "aws_access_key_id")) {
			e->record.name = l.value;
		} else if (profile_is(&l, "aws_secret_access_key")) {
			e->secret = l.value;
		} else if (profile_is(&l, "aws_session_token") || profile_is(&l, "aws_security_token")) {
			has_token = l.value.n > 0;
		}
	}
	return end_section(g, has_token);
}

/* --- the CSV of AWS's console */

static size_t find_column(const struct input_csv_row *header, const char *name)
{
	for (size_t i = 0; i < header->n; i++)
		if (text_eq_any_case(input_csv_cell(header, i), bytes_str(name)))
			return i;
	return NO_COLUMN;
}

/* Spreadsheets save with other separators, too.  Returns the one with which the header names a key, or 0. */
static uint8_t read_header(struct input_csv_row *header, struct bytes text)
{
	for (const char *separator = ",;\t"; *separator != '\0'; separator++)
		if (input_csv_read(header, text, true, (uint8_t)*separator, INPUT_CSV_QUOTES) == INPUT_CSV_ROW &&
		    find_column(header, CSV_ID) != NO_COLUMN)
			return (uint8_t)*separator;
	return 0;
}

static struct bytes cell(const struct input_csv_row *row, size_t column)
{
	return column < row->n ? input_csv_cell(row, column) : BYTES_NONE;
}

/* A row without a key is that of a user who has only a password. */
static bool read_csv(struct reading *g, struct bytes text)
{
	struct input_csv_row row = { 0 };
	uint8_t separator = read_header(&row, text);
	size_t id = find_column(&row, CSV_ID), secret = find_column(&row, CSV_SECRET);
	size_t user = find_column(&row, CSV_USER);
	bool ok = secret != NO_COLUMN || fail(g, "there is no column \"" CSV_SECRET "\"");

	for (unsigned line = 2; ok && row.length < text.n; line++) {
		text = (struct bytes){ text.p + row.length, text.n - row.length };
		g->entry = (struct keyfile_entry){ .line = line };
		if (input_csv_read(&row, text, true, separator, INPUT_CSV_QUOTES) != INPUT_CSV_ROW) {
			ok = fail(g, "%s", row.error);
			break;
		}
		g->entry.record.name = cell(&row, id);
		g->entry.record.user = cell(&row, user);
		g->entry.secret = cell(&row, secret);
		ok = (g->entry.record.name.n == 0 && g->entry.secret.n == 0) || take_key(g);
	}
	text_forget(&row.text);
	input_csv_fini(&row);
	return ok;
}

/* --- JSON.  Each function reads the value that follows a member's name. */

static bool read_string(struct json_read *r, struct bytes *out)
{
	if (json_read_next(r) != JSON_STRING)
		return false;
	*out = r->str;
	return true;
}

static bool read_number(struct json_read *r, uint64_t *out)
{
	return json_read_next(r) == JSON_NUMBER && bytes_u64(r->str, UINT64_MAX, out);
}

/* Only a time in UTC, or null.  0 stands for null, so no time may come to that. */
static bool read_time(struct json_read *r, uint64_t *ms)
{
	char *text = json_read_next(r) == JSON_STRING ? mem_copy(r->str.p, r->str.n) : NULL;
	uint64_t us = 0;
	bool ok = text != NULL && r->str.n > 0 && text[r->str.n - 1] == 'Z' && strlen(text) == r->str.n &&
	          timestamp_parse(text, 0, &us) && us >= 1000;

	*ms = us / 1000;
	free(text);
	return ok || r->token == JSON_NULL;
}

static bool read_document(struct json_read *r, struct bytes *out)
{
	return json_read_next(r) == JSON_OBJECT && json_read_raw(r, out);
}

static bool read_pairs(struct json_read *r, bool (*read_value)(struct json_read *r, struct bytes *out),
                       struct access_pair *v, size_t *n, size_t max)
{
	if (json_read_next(r) != JSON_OBJECT)
		return false;
	while (json_read_next(r) == JSON_KEY) {
		struct access_pair pair = { .name = r->str };

		if (!read_value(r, &pair.value) || !access_record_set(v, n, max, pair))
			return false;
	}
	return r->token == JSON_OBJECT_END;
}

/* --- the answer of `aws iam create-access-key` */

static bool read_iam_member(struct json_read *r, struct keyfile_entry *e)
{
	if (bytes_is(r->str, "AccessKeyId"))
		return read_string(r, &e->record.name);
	if (bytes_is(r->str, "SecretAccessKey"))
		return read_string(r, &e->secret);
	if (bytes_is(r->str, "UserName"))
		return read_string(r, &e->record.user);
	json_read_next(r);
	return json_read_skip(r);
}

static bool read_iam(struct reading *g, struct bytes text)
{
	struct json_read r;
	bool ok;

	g->entry.line = 1;
	json_read_init(&r, text, DOCUMENT_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT && json_read_next(&r) == JSON_KEY && json_read_next(&r) == JSON_OBJECT;
	while (ok && json_read_next(&r) == JSON_KEY)
		ok = read_iam_member(&r, &g->entry);
	if (ok && json_read_finish(&r))
		ok = take_key(g);
	else
		ok = fail(g, "this is not what `aws iam create-access-key` prints");
	json_read_fini(&r);
	return ok;
}

/* --- an export */

struct export_line {
	struct bytes user, role;
	uint64_t end;
	bool is_key, is_end;
};

/* An unknown member is refused, because it might take a right away. */
static bool read_member(struct json_read *r, struct keyfile_entry *e, struct export_line *l)
{
	struct access_record *record = &e->record;
	struct bytes name = r->str;

	if (bytes_is(name, "user"))
		return read_string(r, &l->user);
	if (bytes_is(name, "role"))
		return read_string(r, &l->role);
	if (bytes_is(name, "access_key_id"))
		return l->is_key = read_string(r, &record->name);
	if (bytes_is(name, "secret_access_key"))
		return read_string(r, &e->secret);
	if (bytes_is(name, "id"))
		return read_string(r, &record->id);
	if (bytes_is(name, "created"))
		return read_time(r, &record->created_ms);
	if (bytes_is(name, "expires"))
		return read_time(r, &record->expires_ms);
	if (bytes_is(name, "tags"))
		return read_pairs(r, read_string, record->tags, &record->ntags, ACCESS_TAGS_MAX);
	if (bytes_is(name, "policies"))
		return read_pairs(r, read_document, record->policies, &record->npolicies, ACCESS_POLICIES_MAX);
	if (bytes_is(name, "trust_policy"))
		return read_document(r, &record->trust);
	if (bytes_is(name, "max_session_s"))
		return read_number(r, &record->session_s);
	return l->is_end = bytes_is(name, "end") && read_number(r, &l->end);
}

static bool check_policy(struct reading *g, enum iam_policy_kind kind, struct bytes name, struct bytes text)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_new(kind, text, &error);
	const char *flaw = p != NULL ? iam_policy_misspelling(p) : error.message;
	bool ok = flaw == NULL || fail(g, "policy %.*s: %s", BYTES_ARG(name), flaw);

	iam_policy_free(p);
	return ok;
}

static bool take_holder(struct reading *g, const struct export_line *l)
{
	struct access_record *h = &g->entry.record;
	char why[ACCESS_WHY_MAX];
	struct buf item = { 0 };
	bool ok;

	h->kind = l->role.n > 0 ? ACCESS_ROLE : ACCESS_USER;
	h->name = l->role.n > 0 ? l->role : l->user;
	ok = access_record_encode(h, &item, why) || fail(g, "%s", why);
	buf_fini(&item);
	for (size_t i = 0; ok && i < h->npolicies; i++)
		ok = check_policy(g, IAM_POLICY_IDENTITY, h->policies[i].name, h->policies[i].value);
	if (ok && h->kind == ACCESS_ROLE)
		ok = check_policy(g, IAM_POLICY_TRUST, BYTES_LIT("of trust"), h->trust);
	return ok && take(g);
}

static bool members_fit(const struct keyfile_entry *e, const struct export_line *l)
{
	const struct access_record *r = &e->record;
	bool of_role = l->role.n > 0 || r->trust.n > 0 || r->session_s > 0;
	bool of_holder = r->id.n > 0 || r->ntags > 0 || r->npolicies > 0;
	bool of_key = l->is_key || e->secret.n > 0 || r->expires_ms > 0;

	if (l->is_end)
		return !of_role && !of_holder && !of_key && l->user.n == 0;
	if (l->is_key)
		return !of_role && !of_holder && access_record_name_rule(ACCESS_USER, l->user) == NULL;
	return !of_key && (l->user.n > 0) != of_role;
}

static bool read_line(struct reading *g, struct bytes text, bool *ended)
{
	struct export_line l = { 0 };
	struct json_read r;
	bool ok;

	json_read_init(&r, text, DOCUMENT_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT;
	while (ok && json_read_next(&r) == JSON_KEY)
		ok = read_member(&r, &g->entry, &l);
	if (!ok || !json_read_finish(&r) || !members_fit(&g->entry, &l)) {
		ok = fail(g, "this is not a user, role or key as `ddb key export` writes it");
	} else if (l.is_end) {
		*ended = true;
		ok = l.end == g->taken || fail(g, "the export had %llu users, roles and keys, but %zu are here",
		                               (unsigned long long)l.end, g->taken);
	} else if (l.is_key) {
		g->entry.record.user = l.user;
		ok = take_key(g);
	} else {
		ok = take_holder(g, &l);
	}
	json_read_fini(&r);
	return ok;
}

static bool read_export(struct reading *g, struct bytes text)
{
	bool ended = false;

	if (!bytes_is(text_trim(text_line(&text)), "{\"" EXPORT_MARK "\":" EXPORT_VERSION "}"))
		return fail(g, "the first line is not that of an export of this version of ddb");
	for (unsigned number = 2; text.n > 0; number++) {
		struct bytes line = text_trim(text_line(&text));

		g->entry = (struct keyfile_entry){ .line = number };
		if (line.n > 0 && ended)
			return fail(g, "there is more after the end of the export");
		if (line.n > 0 && !read_line(g, line, &ended))
			return false;
	}
	return ended || fail(g, "the export is cut off here");
}

/* --- any of them */

static enum keyfile_form json_form(struct bytes text)
{
	enum keyfile_form form = KEYFILE_UNKNOWN;
	struct json_read r;

	json_read_init(&r, text, DOCUMENT_DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT && json_read_next(&r) == JSON_KEY)
		form = bytes_is(r.str, EXPORT_MARK)   ? KEYFILE_EXPORT
		       : bytes_is(r.str, "AccessKey") ? KEYFILE_IAM
		                                      : form;
	json_read_fini(&r);
	return form;
}

enum keyfile_form keyfile_form(struct bytes text)
{
	struct profile_lines l = profile_lines(text);
	struct input_csv_row header = { 0 };
	bool is_csv;

	if (!profile_next(&l))
		return KEYFILE_UNKNOWN;
	if (l.kind == PROFILE_SECTION)
		return KEYFILE_CREDENTIALS;
	is_csv = read_header(&header, text) != 0;
	input_csv_fini(&header);
	return is_csv ? KEYFILE_CSV : json_form(text);
}

bool keyfile_read(struct bytes text, const struct keyfile_reader *reader, char why[ACCESS_WHY_MAX])
{
	static bool (*const read[])(struct reading *g, struct bytes text) = {
		[KEYFILE_CREDENTIALS] = read_credentials,
		[KEYFILE_CSV] = read_csv,
		[KEYFILE_IAM] = read_iam,
		[KEYFILE_EXPORT] = read_export,
	};
	struct reading g = { .reader = reader, .why = why };
	enum keyfile_form form = keyfile_form(text);

	why[0] = '\0';
	if (text.n == 0)
		return fail(&g, "it is empty");
	if (form == KEYFILE_UNKNOWN)
		return fail(&g, "this is not a credentials file, an AWS access key in CSV or JSON, or an export; see "
		                "ddb-key(1)");
	if (!read[form](&g, text))
		return false;
	g.entry.line = 0;
	if (g.taken > 0 || form == KEYFILE_EXPORT)
		return true;
	if (reader->section != NULL)
		return fail(&g, "there is no section [%s] with a key", reader->section);
	return fail(&g, "there is no key in it");
}

/* --- writing */

static void write_string(struct buf *out, const char *before, struct bytes s)
{
	buf_str(out, before);
	json_write_string(&(struct json_write){ .b = out }, s);
}

static void write_time(struct buf *out, const char *name, uint64_t ms)
{
	buf_fmt(out, ",\"%s\":%s", name, ms > 0 ? "\"" : "null");
	if (ms > 0) {
		timestamp_print(out, ms * 1000);
		buf_str(out, "\"");
	}
}

void keyfile_write_begin(struct buf *out)
{
	buf_str(out, "{\"" EXPORT_MARK "\":" EXPORT_VERSION "}\n");
}

void keyfile_write(struct buf *out, const struct access_record *r, struct bytes secret)
{
	if (r->kind == ACCESS_KEY) {
		write_string(out, "{\"access_key_id\":", r->name);
		write_string(out, ",\"secret_access_key\":", secret);
		write_string(out, ",\"user\":", r->user);
		write_time(out, "created", r->created_ms);
		write_time(out, "expires", r->expires_ms);
	} else {
		write_string(out, r->kind == ACCESS_USER ? "{\"user\":" : "{\"role\":", r->name);
		write_string(out, ",\"id\":", r->id);
		write_time(out, "created", r->created_ms);
		buf_str(out, ",\"tags\":");
		document_tags(out, r);
		buf_str(out, ",\"policies\":");
		document_policies(out, r);
	}
	if (r->kind == ACCESS_ROLE) {
		buf_fmt(out, ",\"max_session_s\":%u,\"trust_policy\":", (unsigned)r->session_s);
		document_compact(out, r->trust);
	}
	buf_str(out, "}\n");
}

void keyfile_write_end(struct buf *out, size_t records)
{
	buf_fmt(out, "{\"end\":%zu}\n", records);
}
