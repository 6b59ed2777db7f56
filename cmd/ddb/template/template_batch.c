#include "template/template_batch.h"

#include <string.h>

#include "json/json.h"
#include "template/template_items.h"
#include "template/template_reader.h"

struct batch {
	struct template_reader r;
	struct json_read json;
	struct bytes object;
	size_t counted; /* the byte of object that at.line is the line of */
	struct template_node at;
};

static bool is_wrapper(struct bytes name, enum json_token value)
{
	return value == JSON_OBJECT && (bytes_is(name, "RequestItems") || bytes_is(name, "UnprocessedItems"));
}

/* Is it one of the other members of a request, or of an answer? */
static bool is_beside(struct bytes name)
{
	return bytes_is(name, "ReturnConsumedCapacity") || bytes_is(name, "ReturnItemCollectionMetrics") ||
	       bytes_is(name, "ConsumedCapacity") || bytes_is(name, "ItemCollectionMetrics");
}

/* --- recognizing */

/* r is at the beginning of a list, and goes to its end. */
static bool begins_with_request(struct json_read *r)
{
	unsigned depth = r->depth;
	bool is = json_read_next(r) == JSON_OBJECT && json_read_next(r) == JSON_KEY &&
	          (bytes_is(r->str, "PutRequest") || bytes_is(r->str, "DeleteRequest"));

	while (r->token != JSON_ERROR && r->depth >= depth)
		json_read_next(r);
	return is;
}

/* An item has a key, and that is no list. */
bool template_batch_recognize(struct bytes head)
{
	bool found = false, lists;
	struct json_read r;

	json_read_init(&r, head, JSON_DEPTH_MAX);
	if (json_read_next(&r) == JSON_ARRAY)
		json_read_next(&r);
	for (lists = r.token == JSON_OBJECT; lists && json_read_next(&r) == JSON_KEY;) {
		struct bytes name = r.str;

		json_read_next(&r);
		if (is_beside(name))
			json_read_skip(&r);
		else if (r.token == JSON_ARRAY)
			found |= begins_with_request(&r);
		else
			lists = r.token == JSON_ERROR || is_wrapper(name, r.token);
	}
	json_read_fini(&r);
	return lists && found;
}

/* --- reading */

static const struct template_node *locate(struct batch *b, size_t byte)
{
	for (; b->counted < byte && b->counted < b->object.n; b->counted++)
		b->at.line += b->object.p[b->counted] == '\n';
	return &b->at;
}

/* The API takes an ARN in place of a name. */
static struct bytes table_name(struct bytes name)
{
	static const char mark[] = ":table/";
	const uint8_t *at = bytes_starts(name, BYTES_LIT("arn:")) ? memmem(name.p, name.n, mark, strlen(mark)) : NULL;
	size_t skip = at != NULL ? (size_t)(at - name.p) + strlen(mark) : 0;

	return skip > 0 ? (struct bytes){ name.p + skip, name.n - skip } : name;
}

static void add_list(struct batch *b, struct bytes name)
{
	struct template_node at = *locate(b, json_read_where(&b->json));
	const struct template_node *text = template_node_scalar(&b->r.tree, &at, TEMPLATE_STRING, table_name(name));
	struct template_table *table = template_reader_find(&b->r, text);
	struct bytes list;

	if (!json_read_raw(&b->json, &list) || !template_node_spend(&b->r.tree, &at, list.n))
		return;
	if (table == NULL) {
		table = template_reader_add_table(&b->r, &at, NULL, text);
		table->items.max = TEMPLATE_BUDGET_BYTES_MAX;
	}
	template_items_go_to(&b->r.tree, &at, table);
	buf_bytes(&table->items, list);
	table->items_newlines += locate(b, json_read_done(&b->json))->line - at.line;
}

/* The reader is at the beginning of an object. */
static void read_lists(struct batch *b, bool outermost)
{
	while (b->r.tree.error == NULL && json_read_next(&b->json) == JSON_KEY) {
		struct bytes name = b->json.str;
		enum json_token value = json_read_next(&b->json);

		if (outermost && is_wrapper(name, value))
			read_lists(b, false);
		else if (outermost && is_beside(name))
			json_read_skip(&b->json);
		else if (value == JSON_ARRAY)
			add_list(b, name);
		else if (value != JSON_ERROR)
			template_node_fail(&b->r.tree, locate(b, json_read_where(&b->json)),
			                   "%.*s is not a list of requests", BYTES_ARG(name));
	}
}

bool template_batch_read(struct template *t, const char *file,
                         bool (*next)(void *arg, struct bytes *object, unsigned *line), void *arg)
{
	struct batch b = { .r = { .out = t, .first = t->n }, .at = { .file = file, .text = "" } };

	json_read_init(&b.json, BYTES_LIT(""), JSON_DEPTH_MAX);
	while (b.r.tree.error == NULL && next(arg, &b.object, &b.at.line)) {
		b.counted = 0;
		json_read_reset(&b.json, b.object);
		if (json_read_next(&b.json) == JSON_OBJECT)
			read_lists(&b, true);
		else
			template_node_fail(&b.r.tree, &b.at, "expected an object of table names and request lists");
		if (!json_read_finish(&b.json))
			template_node_fail(&b.r.tree, locate(&b, json_read_where(&b.json)), "malformed JSON: %s",
			                   b.json.error);
	}
	json_read_fini(&b.json);
	return template_reader_finish(&b.r);
}
