#include "access/document.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "iam/iam_review.h"
#include "json/json_member.h"
#include "os/privilege.h"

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
	rc = strcmp(path, "-") == 0 ? file_read_fd(STDIN_FILENO, out) : privilege_read(path, out);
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

static bool is_json(struct bytes text)
{
	struct json_read r;
	bool is;

	json_read_init(&r, text, DOCUMENT_DEPTH_MAX);
	is = json_read_next(&r) == JSON_OBJECT && json_read_finish(&r);
	json_read_fini(&r);
	return is;
}

/* IAM's API gives a policy as a percent-encoded string, and DynamoDB's as a plain one. */
static void put_decoded(struct buf *out, struct bytes s)
{
	for (size_t i = 0; i < s.n; i++) {
		uint8_t c;
		bool encoded = s.p[0] == '%' && s.p[i] == '%' && s.n - i > 2 &&
		               bytes_hex((struct bytes){ s.p + i + 1, 2 }, &c, 1);

		buf_u8(out, encoded ? c : s.p[i]);
		i += encoded ? 2 : 0;
	}
}

/* Leaves only the policy of what an `aws` command has printed.  Its lines keep their numbers. */
static void unwrap(struct buf *text)
{
	static const char *const wrappers[] = {
		"PolicyVersion", "Document", "PolicyDocument", "Role", "AssumeRolePolicyDocument", "Policy"
	};
	struct bytes inner = buf_view(text), raw;
	struct buf policy = { 0 };
	char *string;

	if (!is_json(inner) || json_member(inner, "Statement", &raw))
		return;
	for (size_t i = 0; i < ARRAY_LEN(wrappers); i++)
		if (json_member(inner, wrappers[i], &raw))
			inner = raw;
	for (const uint8_t *p = text->p; p < inner.p; p++)
		if (*p == '\n')
			buf_u8(&policy, '\n');
	string = json_member_decode(inner);
	put_decoded(&policy, string != NULL ? bytes_str(string) : inner);
	free(string);
	buf_fini(text);
	*text = policy;
}

static bool check_size(const char *path, struct bytes policy)
{
	struct buf compact = { 0 };
	size_t n;

	document_compact(&compact, policy);
	n = compact.n;
	buf_fini(&compact);
	if (n > IAM_POLICY_BYTES_MAX)
		log_err("%s: the policy has %zu bytes without white space, but the limit is %d; use wildcards, or "
		        "several policies",
		        document_name(path), n, IAM_POLICY_BYTES_MAX);
	return n <= IAM_POLICY_BYTES_MAX;
}

int document_read(const char *path, enum iam_policy_kind kind, struct buf *out)
{
	struct iam_policy_error error;
	struct iam_policy *p;
	int code;

	if (path[0] == '{') {
		log_err("give a policy as the name of a file, or as - for standard input");
		return DDB_EXIT_USAGE;
	}
	code = document_read_text(path, POLICY_FILE_BYTES_MAX, out);
	if (code != 0)
		return code;
	unwrap(out);
	if (!check_size(path, buf_view(out)))
		return DDB_EXIT_USAGE;
	p = iam_policy_draft(kind, buf_view(out), &error);
	if (p == NULL || !iam_policy_check(p, NULL, NULL, &error)) {
		log_err("%s: %s", document_name(path), error.message);
		code = DDB_EXIT_USAGE;
	} else if (iam_policy_misspelling(p) != NULL) {
		log_err("%s: %s", document_name(path), iam_policy_misspelling(p));
		code = DDB_EXIT_USAGE;
	} else {
		for (struct bytes rest = iam_policy_warnings(p); rest.n > 0;) {
			struct bytes line = text_line(&rest);

			log_warn("warning: %s is accepted, but may not do what you intend: %.*s", document_name(path),
			         BYTES_ARG(line));
		}
	}
	iam_policy_free(p);
	return code;
}

bool document_equal(enum iam_policy_kind kind, struct bytes a, struct bytes b)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_draft(kind, a, &error), *q = iam_policy_draft(kind, b, &error);
	bool equal = p != NULL && q != NULL && bytes_eq(iam_policy_canonical(p), iam_policy_canonical(q));

	iam_policy_free(p);
	iam_policy_free(q);
	return equal;
}

static void warn(const char *label, struct bytes lines)
{
	while (lines.n > 0) {
		struct bytes line = text_line(&lines);

		log_warn("warning: %s%.*s", label, BYTES_ARG(line));
	}
}

/* A policy may name a peer's region, for the actions of replicas. */
static void review(const struct iam_policy *p, const struct cluster *c, const char *holder, const char *label)
{
	struct iam_review_site site = { .account = c != NULL ? cluster_account(c) : NULL,
		                        .holder = holder,
		                        .now_us = clock_wall_us() };
	const char **regions = NULL;
	struct buf lines = { 0 };

	for (size_t i = 0; c != NULL && i <= c->peers_n; i++)
		MEM_PUSH(regions, site.regions_n, i == 0 ? c->region : c->peers[i - 1].region);
	site.region = regions;
	iam_review(p, &site, &lines);
	warn(label, buf_view(&lines));
	buf_fini(&lines);
	free(regions);
}

void document_finish(struct buf *policy, enum iam_policy_kind kind, const struct cluster *c, const char *holder)
{
	struct iam_policy_error error;
	struct iam_policy *p = policy->n > 0 ? iam_policy_draft(kind, buf_view(policy), &error) : NULL;
	struct buf compact = { 0 };

	if (p == NULL)
		return;
	review(p, c, holder, "");
	iam_policy_free(p);
	document_compact(&compact, buf_view(policy));
	buf_fini(policy);
	*policy = compact;
}

static void review_stored(struct access_pair policy, enum iam_policy_kind kind, const struct cluster *c,
                          const char *holder)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_draft(kind, policy.value, &error);
	char *label = mem_fmt("%s, policy %.*s: ", holder, BYTES_ARG(policy.name));

	if (p != NULL) {
		warn(label, iam_policy_warnings(p));
		review(p, c, holder, label);
	}
	iam_policy_free(p);
	free(label);
}

void document_review_all(const struct access_record *h, const struct cluster *c)
{
	char *holder = document_holder(h->kind, h->name);

	for (size_t i = 0; i < h->npolicies; i++)
		review_stored(h->policies[i], IAM_POLICY_IDENTITY, c, holder);
	if (h->trust.n > 0)
		review_stored((struct access_pair){ BYTES_LIT("of trust"), h->trust }, IAM_POLICY_TRUST, c, holder);
	free(holder);
}

char *document_holder(enum access_kind kind, struct bytes name)
{
	return mem_fmt("%s/%.*s", access_record_kind_name(kind), BYTES_ARG(name));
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
