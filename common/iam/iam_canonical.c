#include "iam/iam_canonical.h"

#include "base/mem.h"
#include "iam/iam_principal.h"

static void print_string(struct json_write *w, struct bytes text, bool principal)
{
	struct buf arn = { 0 };

	if (principal && iam_principal_is_account(text)) {
		buf_fmt(&arn, "arn:aws:iam::%.*s:root", BYTES_ARG(text));
		text = buf_view(&arn);
	}
	json_write_string(w, text);
	buf_fini(&arn);
}

/* principal: the member is, or is inside, Principal or NotPrincipal */
static void print_member(struct json_write *w, const struct iam_node *member, bool principal)
{
	bool list = iam_source_count(member) > 1;

	json_write_key(w, member->name);
	if (member->token == JSON_OBJECT) {
		json_write_object(w);
		for (const struct iam_node *m = member->first; m != NULL; m = m->next)
			print_member(w, m, principal);
		json_write_object_end(w);
		return;
	}
	if (list)
		json_write_array(w);
	for (const struct iam_node *v = iam_source_first(member); v != NULL; v = iam_source_next(member, v))
		print_string(w, v->text, principal);
	if (list)
		json_write_array_end(w);
}

static void print_statement(struct json_write *w, const struct iam_node *statement)
{
	static const char *const order[] = { "Sid",       "Effect",   "Principal",   "NotPrincipal", "Action",
		                             "NotAction", "Resource", "NotResource", "Condition" };

	json_write_object(w);
	for (size_t i = 0; i < ARRAY_LEN(order); i++) {
		const struct iam_node *m = iam_source_member(statement, order[i]);

		if (m != NULL)
			print_member(w, m, bytes_is(m->name, "Principal") || bytes_is(m->name, "NotPrincipal"));
	}
	json_write_object_end(w);
}

void iam_canonical_print(struct buf *out, const struct iam_node *document)
{
	const struct iam_node *version = iam_source_member(document, "Version"),
			      *id = iam_source_member(document, "Id");
	const struct iam_node *list = iam_source_member(document, "Statement");
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_string(&w, "Version", version != NULL ? version->text : BYTES_LIT("2008-10-17"));
	if (id != NULL)
		print_member(&w, id, false);
	json_put_array(&w, "Statement");
	for (const struct iam_node *v = iam_source_first(list); v != NULL; v = iam_source_next(list, v))
		print_statement(&w, v);
	json_write_array_end(&w);
	json_write_object_end(&w);
}
