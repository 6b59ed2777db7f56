/* inject_rule: any object is refused with a message, or is a rule that some request can match, and that is written as it is read. */
#include <assert.h>
#include <string.h>

#include "cmd/ddb-router/api_ops.h"
#include "cmd/ddb-router/inject/inject_rule.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

/* The door lets in only well-formed objects. */
static bool read_rule(struct bytes text, struct inject_rule *rule)
{
	struct buf why = { 0 };
	struct json_read r;
	bool ok;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT && json_read_finish(&r);
	if (ok) {
		json_read_reset(&r, text);
		json_read_next(&r);
		ok = inject_rule_read(rule, &r, &api_ops, &why);
		assert(ok == (why.n == 0));
	}
	json_read_fini(&r);
	buf_fini(&why);
	return ok;
}

static void check_matches(const struct inject_rule *rule)
{
	static struct inject_rules set;
	struct inject_rule *added = inject_rules_add(&set, rule, BYTES_LIT("k@r:"));
	struct bytes table = bytes_str(rule->table);

	for (size_t i = 0; i < api_ops.n; i++) {
		struct inject_target t = { .op = &api_ops.op[i], .table = &table, .tables = 1, .index = bytes_str(rule->index) };

		assert(inject_rules_fire(&set, rule->kind, &t) == NULL);
		t.ns = BYTES_LIT("k@r:");
		inject_rules_fire(&set, rule->kind, &t);
	}
	assert(added->matched > 0 && added->hits <= added->matched && (rule->count == 0 || added->hits <= rule->count));
	inject_rules_remove(&set, added);
}

/* Without the members that only answers have, the text is a rule again. */
static void check_written(const struct inject_rule *rule)
{
	const struct bytes head = BYTES_LIT("{\"Id\":0,"), tail = BYTES_LIT(",\"Matched\":0,\"Hits\":0}");
	struct buf text = { 0 };
	struct inject_rule again;

	inject_rule_write(&(struct json_write){ .b = &text }, rule);
	assert(bytes_starts(buf_view(&text), head));
	text.p[head.n - 1] = '{';
	text.p[text.n - tail.n] = '}';
	assert(read_rule((struct bytes){ text.p + head.n - 1, text.n - head.n - tail.n + 2 }, &again));
	assert(again.kind == rule->kind && again.op == rule->op && again.share == rule->share && again.ms == rule->ms);
	assert(again.count == rule->count && again.seed == rule->seed);
	assert(strcmp(again.table, rule->table) == 0 && strcmp(again.index, rule->index) == 0);
	buf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct inject_rule rule;

	if (read_rule((struct bytes){ data, n }, &rule)) {
		check_matches(&rule);
		check_written(&rule);
	}
	return 0;
}
