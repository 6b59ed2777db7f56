#include "access/document.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define INDENT 2
#define POLICY_FILE_BYTES_MAX ((size_t)1 << 20) /* iam_policy has the exact limit */

/* --- reading */

const char *document_name(const char *path)
{
	return strcmp(path, "-") == 0 ? "standard input" : path;
}

int document_read_text(const char *path, size_t bytes_max, struct buf *out)
{
	int rc;

	buf_init(out, 2 * bytes_max); /* UTF-16 may grow when it is decoded */
	rc = strcmp(path, "-") == 0 ? file_read_fd(STDIN_FILENO, out) : file_read(path, out);
	if (out->n > bytes_max) {
		log_err("%s has more than %zu MB; is it the right file?", document_name(path), bytes_max >> 20);
		return DDB_EXIT_USAGE;
	}
	if (rc != 0) {
		log_err("%s: %m", document_name(path));
		return DDB_EXIT_USAGE;
	}
	text_decode(out);
	return 0;
}

int document_read(const char *path, enum iam_policy_kind kind, struct buf *out)
{
	struct iam_policy_error error;
	struct iam_policy *p;
	int code;

	if (path[0] == '{') {
		log_err("a policy is given as the name of a file, or as - for standard input");
		return DDB_EXIT_USAGE;
	}
	code = document_read_text(path, POLICY_FILE_BYTES_MAX, out);
	if (code != 0)
		return code;
	p = iam_policy_new(kind, buf_view(out), &error);
	if (p == NULL || !iam_policy_check(p, NULL, NULL, &error)) {
		log_err("%s: %s", document_name(path), error.message);
		code = DDB_EXIT_USAGE;
	} else if (iam_policy_misspelling(p) != NULL) {
		log_err("%s: %s", document_name(path), iam_policy_misspelling(p));
		code = DDB_EXIT_USAGE;
	} else if (iam_policy_warning(p) != NULL) {
		log_warn("warning: %s is accepted, but may not do what is meant: %s", document_name(path),
		         iam_policy_warning(p));
	}
	iam_policy_free(p);
	return code;
}

bool document_equal(enum iam_policy_kind kind, struct bytes a, struct bytes b)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_new(kind, a, &error), *q = iam_policy_new(kind, b, &error);
	bool equal = p != NULL && q != NULL && bytes_eq(iam_policy_canonical(p), iam_policy_canonical(q));

	iam_policy_free(p);
	iam_policy_free(q);
	return equal;
}

/* --- resources that match nothing */

enum arn_field { ARN_PREFIX, ARN_PARTITION, ARN_SERVICE, ARN_REGION, ARN_ACCOUNT, ARN_RESOURCE, ARN_FIELDS };

static bool fits(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, 0) == 0;
}

/* A policy may name a peer's region, for the actions of replicas.  The ARN of a global table has none. */
static bool fits_region(const char *pattern, const struct cluster *c)
{
	for (size_t i = 0; i < c->peers_n; i++)
		if (fits(pattern, c->peers[i].region))
			return true;
	return fits(pattern, c->region) || fits(pattern, "");
}

static bool may_begin_with(const char *pattern, const char *prefix)
{
	size_t plain = strcspn(pattern, "*?$"), n = strlen(prefix);

	return strncmp(pattern, prefix, plain < n && pattern[plain] != '\0' ? plain : n) == 0;
}

/* Leaves `why` empty if the ARN may match, or is meant for a service that ddb does not have. */
static void explain_stray(struct bytes arn, const struct cluster *c, struct buf *why)
{
	char *copy = mem_copy(arn.p, arn.n), *rest = copy;
	const char *field[ARN_FIELDS];
	bool of_dynamodb;

	for (enum arn_field f = ARN_PREFIX; f < ARN_FIELDS; f++)
		field[f] = rest != NULL ? strsep(&rest, ":") : "*";
	of_dynamodb = strcmp(field[ARN_SERVICE], "dynamodb") == 0;
	if ((of_dynamodb || fits(field[ARN_SERVICE], "iam")) && !fits(field[ARN_ACCOUNT], cluster_account(c)))
		buf_fmt(why, "this cluster's account is %s", cluster_account(c));
	else if (of_dynamodb && !fits_region(field[ARN_REGION], c))
		buf_fmt(why, "this cluster's region is %s", c->region);
	else if (of_dynamodb && !may_begin_with(field[ARN_RESOURCE], "table/") &&
	         !may_begin_with(field[ARN_RESOURCE], "global-table/"))
		buf_str(why, "its last field must begin with table/");
	free(copy);
}

void document_warn_of_strays(struct bytes policy, const struct cluster *c)
{
	struct buf why = { 0 };
	bool of_resources = false;
	struct json_read r;

	json_read_init(&r, policy, DOCUMENT_DEPTH_MAX);
	while (why.n == 0 && json_read_next(&r) != JSON_END && r.token != JSON_ERROR) {
		if (r.token == JSON_KEY)
			of_resources = bytes_is(r.str, "Resource") || bytes_is(r.str, "NotResource");
		else if (r.token == JSON_STRING && of_resources)
			explain_stray(r.str, c, &why);
	}
	if (why.n > 0)
		log_warn("warning: the resource \"%.*s\" matches nothing here: %.*s", BYTES_ARG(r.str), BYTES_ARG(why));
	json_read_fini(&r);
	buf_fini(&why);
}

/* --- printing */

/* lines: one member or element a line, after `margin` blanks; else no blanks at all. */
static void reformat(struct buf *out, struct bytes json, bool lines, unsigned margin)
{
	enum json_token last = JSON_END, token;
	struct json_read r;

	json_read_init(&r, json, DOCUMENT_DEPTH_MAX);
	for (; (token = json_read_next(&r)) != JSON_END && token != JSON_ERROR; last = token) {
		bool opens = token == JSON_OBJECT || token == JSON_ARRAY;
		bool closes = token == JSON_OBJECT_END || token == JSON_ARRAY_END;
		bool is_first = last == JSON_END || last == JSON_OBJECT || last == JSON_ARRAY;

		if (last == JSON_KEY) {
			buf_str(out, lines ? ": " : ":");
		} else {
			if (!is_first && !closes)
				buf_str(out, ",");
			if (lines && !(is_first && closes))
				buf_fmt(out, "%s%*s", last == JSON_END ? "" : "\n",
				        (int)(margin + INDENT * (r.depth - opens)), "");
		}
		if (token == JSON_KEY || token == JSON_STRING)
			json_write_string(&(struct json_write){ .b = out }, r.str);
		else
			buf_bytes(out, json_read_text(&r, json_read_where(&r)));
	}
	json_read_fini(&r);
}

void document_compact(struct buf *out, struct bytes json)
{
	reformat(out, json, false, 0);
}

void document_indent(struct buf *out, struct bytes json, unsigned margin)
{
	reformat(out, json, true, margin);
	buf_str(out, "\n");
}

void document_tags(struct buf *out, const struct access_record *holder)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	for (size_t i = 0; i < holder->ntags; i++) {
		json_write_key(&w, holder->tags[i].name);
		json_write_string(&w, holder->tags[i].value);
	}
	json_write_object_end(&w);
}

void document_policies(struct buf *out, const struct access_record *holder)
{
	struct json_write w = { .b = out };
	struct buf compact = { 0 };

	json_write_object(&w);
	for (size_t i = 0; i < holder->npolicies; i++) {
		buf_clear(&compact);
		document_compact(&compact, holder->policies[i].value);
		json_write_key(&w, holder->policies[i].name);
		json_write_raw(&w, buf_view(&compact));
	}
	json_write_object_end(&w);
	buf_fini(&compact);
}
