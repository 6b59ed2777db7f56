#include "access/denies.h"

#include <string.h>

#include "access/document.h"
#include "base/exit.h"
#include "base/log.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define VERSION_WITH_VARIABLES "2012-10-17"
#define VERSION_WITHOUT_VARIABLES "2008-10-17"

struct merger {
	struct buf texts[OPT_LIST_MAX]; /* of the files, compact, so that equal strings have equal bytes */
	struct bytes statements[IAM_POLICY_STATEMENTS_MAX];
	struct denies_origin origins[IAM_POLICY_STATEMENTS_MAX];
	size_t n;
	bool overflows;
	const char *with_variables, *with_plain_text; /* a file in whose statements ${...} means that */
};

static bool names_file(const struct opt_list *files, size_t from, const char *path)
{
	for (size_t i = from; i < files->n; i++)
		if (strcmp(files->v[i], path) == 0)
			return true;
	return false;
}

bool denies_reads_stdin(const struct opt_list *files)
{
	return names_file(files, 0, "-");
}

/* --- collecting */

static void keep_statement(struct merger *m, struct bytes policy, struct bytes statement, struct denies_origin origin)
{
	if (m->n == IAM_POLICY_STATEMENTS_MAX) {
		m->overflows = true;
		return;
	}
	m->origins[m->n] = origin;
	m->statements[m->n++] = statement;
	if (memmem(statement.p, statement.n, "${", 2) == NULL)
		return;
	if (json_member_is(policy, "Version", VERSION_WITH_VARIABLES))
		m->with_variables = origin.path;
	else
		m->with_plain_text = origin.path;
}

static void collect_statements(struct merger *m, const struct opt_list *files, size_t i, struct bytes text)
{
	struct denies_origin origin = { .path = files->v[i] };
	struct bytes statement;
	struct json_list list;

	document_compact(&m->texts[i], text);
	statement = json_member_find(buf_view(&m->texts[i]), BYTES_LIT("Statement"));
	list = json_list_of(statement);
	/* A single statement may stand in place of the list. */
	for (bool single = statement.p[0] == '{'; single || json_list_next(&list, &statement); single = false) {
		origin.statement++;
		if (i + 1 == files->n || json_member_is(statement, "Effect", "Deny"))
			keep_statement(m, buf_view(&m->texts[i]), statement, origin);
	}
}

static int collect_earlier(struct merger *m, const struct opt_list *files, size_t i, enum iam_policy_kind kind)
{
	size_t last = files->n - 1;
	struct buf text = { 0 };
	int code = document_read(files->v[i], kind, &text);

	if (code == 0 && !document_equal(kind, buf_view(&text), buf_view(&m->texts[last]))) {
		log_warn("warning: %s is repeated: only the Deny statements of %s apply; the Allow statements come "
		         "from %s",
		         kind == IAM_POLICY_TRUST ? "--trust-policy" : "--policy", document_name(files->v[i]),
		         document_name(files->v[last]));
		collect_statements(m, files, i, buf_view(&text));
	}
	buf_fini(&text);
	return code;
}

/* --- writing */

static bool is_sid_taken(const struct merger *m, size_t i)
{
	struct bytes sid = json_member_find(m->statements[i], BYTES_LIT("Sid"));

	while (sid.n > 0 && i-- > 0)
		if (bytes_eq(sid, json_member_find(m->statements[i], BYTES_LIT("Sid"))))
			return true;
	return false;
}

static void write_without_sid(struct json_write *w, struct bytes statement)
{
	struct json_read r;
	struct bytes value;

	json_read_init(&r, statement, DOCUMENT_DEPTH_MAX);
	json_read_next(&r);
	json_write_object(w);
	while (json_read_next(&r) == JSON_KEY) {
		bool stays = !bytes_is(r.str, "Sid");

		if (stays)
			json_write_key(w, r.str);
		json_read_next(&r);
		if (json_read_raw(&r, &value) && stays)
			json_write_raw(w, value);
	}
	json_write_object_end(w);
	json_read_fini(&r);
}

static void write_merged(const struct merger *m, struct bytes last, struct buf *out)
{
	struct json_write w = { .b = out };
	struct bytes id;

	json_write_object(&w);
	json_put_str(&w, "Version", m->with_plain_text != NULL ? VERSION_WITHOUT_VARIABLES : VERSION_WITH_VARIABLES);
	if (json_member(last, "Id", &id)) {
		json_write_name(&w, "Id");
		json_write_raw(&w, id);
	}
	json_put_array(&w, "Statement");
	for (size_t i = 0; i < m->n; i++)
		if (is_sid_taken(m, i))
			write_without_sid(&w, m->statements[i]);
		else
			json_write_raw(&w, m->statements[i]);
	json_write_array_end(&w);
	json_write_object_end(&w);
}

static int replace_with_merged(const struct merger *m, struct bytes last, struct buf *out)
{
	if (m->with_variables != NULL && m->with_plain_text != NULL) {
		log_err("${...} is a variable in %s, but plain text in %s; give both policies the same Version",
		        document_name(m->with_variables), document_name(m->with_plain_text));
		return DDB_EXIT_USAGE;
	}
	buf_clear(out);
	write_merged(m, last, out);
	if (!m->overflows && out->n <= IAM_POLICY_BYTES_MAX)
		return 0;
	log_err("together these files exceed a policy's %d bytes or %d statements; use wildcards, or add them as "
	        "separate policies",
	        IAM_POLICY_BYTES_MAX, IAM_POLICY_STATEMENTS_MAX);
	return DDB_EXIT_USAGE;
}

int denies_read(const struct opt_list *files, enum iam_policy_kind kind, struct buf *out, struct denies_origin *origins)
{
	struct merger m = { .n = 0 };
	size_t last = files->n - 1, own;
	int code = document_read(files->v[last], kind, out);

	if (code != 0)
		return code;
	collect_statements(&m, files, last, buf_view(out));
	own = m.n;
	for (size_t i = 0; code == 0 && i < last; i++)
		if (!names_file(files, i + 1, files->v[i])) /* standard input can be read only once */
			code = collect_earlier(&m, files, i, kind);
	if (code == 0 && (m.n > own || m.overflows))
		code = replace_with_merged(&m, buf_view(&m.texts[last]), out);
	if (origins != NULL)
		memcpy(origins, m.origins, sizeof m.origins);
	for (size_t i = 0; i < files->n; i++)
		buf_fini(&m.texts[i]);
	return code;
}
