/*
 * partiql_grammar: random statements with their parameters, for t/fuzz/partiql_grammar.c and t/tools/statements.c.
 *
 * They are meant for a table with the key pk (S), sk (N) and the indexes "global" (g S, h N), "local" (pk, l B) and "several"
 * (g and h, then l and sk).  An attribute's name tells its usual type.  Half of the statements keep to these types and to the grammar, so
 * that they reach the nodes.  The others go wrong here and there, and some repeat or nest a part until it is near a limit or far beyond.
 */
#ifndef T_PARTIQL_GRAMMAR_H
#define T_PARTIQL_GRAMMAR_H

#include <string.h>

#include "cmd/ddb-router/partiql/partiql.h"
#include "base/prng.h"
#include "expr/expr_prog.h"

#define GRAMMAR_HASHES 6                         /* the usual keys: 'p0' .. and 0 .. */
#define GRAMMAR_SORTS 4
#define GRAMMAR_LARGE_BYTES_MAX ((size_t)6 << 20)        /* of a statement's parameters: more than a program takes */
#define GRAMMAR_COUNT(array) (sizeof (array) / sizeof (array)[0])
#define ONE_OF(g, ...) one_of(g, (const char *const[]){ __VA_ARGS__ }, GRAMMAR_COUNT(((const char *const[]){ __VA_ARGS__ })))

enum grammar_use {
	GRAMMAR_ALONE,                           /* all of its request */
	GRAMMAR_MEMBER,                          /* of a list: a SELECT names one item, and few are wrong, so that some transactions run */
	GRAMMAR_HEAVY,                           /* the same, but always near a limit */
};

/* Begin with dice and table set, and the rest zero. */
struct grammar {
	uint64_t dice;
	const char *table;
	size_t row;                              /* of a member: its sort key, so that it is the only one on its item */
	enum grammar_use use;
	struct buf text;                         /* UTF-8; may be longer than a statement may */
	struct buf values;                       /* the parameters, encoded, each behind its length */
	unsigned wrong;                          /* percent of the choices that ignore the rules */
	unsigned edges;                          /* parts that are still to go near a limit */
	bool large;                              /* a parameter may be as large as an item */
};

/* --- dice --------------------------------------------------------------------------------------------------------- */

static size_t below(struct grammar *g, size_t n)
{
	return (size_t)prng_below(&g->dice, n);
}

static bool chance(struct grammar *g, unsigned percent)
{
	return below(g, 100) < percent;
}

static const char *one_of(struct grammar *g, const char *const *words, size_t n)
{
	return words[below(g, n)];
}

static bool wrong(struct grammar *g)
{
	return chance(g, g->wrong);
}

static bool edge(struct grammar *g, unsigned percent)
{
	if (g->edges == 0 || !chance(g, percent))
		return false;
	g->edges--;
	return true;
}

static size_t near(struct grammar *g, size_t limit)
{
	return chance(g, 70) ? limit - 2 + below(g, 5) : 1 + below(g, limit * (chance(g, 50) ? 2 : 12));
}

/* --- text --------------------------------------------------------------------------------------------------------- */

static void put(struct grammar *g, const char *text)
{
	buf_str(&g->text, text);
}

/* A token or a few, unless another is written or none. */
static void say(struct grammar *g, const char *text)
{
	if (wrong(g) && chance(g, 15))
		text = ONE_OF(g, "", "(", ")", "[", "]", "{", "}", "<<", ">>", ",", ".", ":", ";", "*", "?", "'", "\"", "-", "||", "/*", "--", " IS ",
		              " NOT ", " LIKE ", " SELECT ", " FROM ", " AS x ", " LIMIT 1 ", "\xf0\x9f\x8e\xbb", "\r\n", "1e", "`1`");
	put(g, text);
}

/* Loops end before the text is too long, so that what they repeat is read. */
static bool has_room(const struct grammar *g)
{
	return g->text.n < PARTIQL_TEXT_MAX - 200;
}

static size_t repeat(struct grammar *g, const char *text, size_t n)
{
	size_t i = 0;

	for (; i < n && g->text.n + i < PARTIQL_TEXT_MAX - 200; i++)     /* leaves room to close each */
		put(g, text);
	return i;
}

static void close_all(struct grammar *g, const char *text, size_t n)
{
	while (n-- > 0)
		put(g, text);
}

/* --- parameters --------------------------------------------------------------------------------------------------- */

static uint8_t any_tag(struct grammar *g)
{
	return (uint8_t)(ITEM_S + below(g, ITEM_M));
}

static const char *number_text(struct grammar *g)
{
	if (chance(g, 90))
		return ONE_OF(g, "0", "1", "2", "3");
	return ONE_OF(g, "-1", ".5", "2.50", "-.52e1", "1e125", "-1E-130", "99999999999999999999999999999999999999");
}

static void build_bytes(struct grammar *g, struct item_build *b, uint8_t tag)
{
	static uint8_t letters[ITEM_BYTES_MAX + 2];
	struct bytes v = bytes_str(wrong(g) ? "" : ONE_OF(g, "a", "ab", "b", "\xc3\xa4"));

	if (g->large && g->values.n + b->out.n < GRAMMAR_LARGE_BYTES_MAX && b->out.n < ITEM_ENCODED_MAX / 2)
		v = (struct bytes){ letters, ITEM_BYTES_MAX + 2 - below(g, chance(g, 50) ? 200 : ITEM_BYTES_MAX) };
	else if (edge(g, 10))
		v = (struct bytes){ letters, near(g, chance(g, 50) ? 1024 : 2048) };     /* of keys */
	if (v.p == letters)
		memset(letters, 'x', v.n);
	(tag == ITEM_S ? item_build_s : item_build_b)(b, v);
}

static void build_set(struct grammar *g, struct item_build *b, uint8_t tag)
{
	item_build_open(b, tag);
	for (size_t i = below(g, 3), end = i + 1 + below(g, 3); i < end; i++) {
		uint8_t element[NUM_BYTES_MAX] = { (uint8_t)('a' + i) };
		struct num n = num_of_u64(i);

		item_build_element(b, (struct bytes){ element, tag == ITEM_NS ? num_encode(element, &n) : 1 });
	}
	item_build_close(b);
}

static void build_value(struct grammar *g, struct item_build *b, uint8_t tag)
{
	struct num n;

	if (tag == ITEM_S || tag == ITEM_B) {
		build_bytes(g, b, tag);
	} else if (tag == ITEM_N) {
		num_parse(&n, bytes_str(number_text(g)));
		item_build_n(b, &n);
	} else if (tag >= ITEM_SS && tag <= ITEM_BS) {
		build_set(g, b, tag);
	} else if (tag == ITEM_TRUE || tag == ITEM_FALSE) {
		item_build_bool(b, tag == ITEM_TRUE);
	} else if (tag == ITEM_NULL || b->depth >= ITEM_DEPTH_MAX) {
		item_build_null(b);
	} else {
		item_build_open(b, tag);
		for (size_t i = below(g, 3); i > 0; i--) {
			if (tag == ITEM_M)
				item_build_name(b, bytes_str(i == 1 ? "n" : "s"));
			build_value(g, b, any_tag(g));
		}
		item_build_close(b);
	}
}

/* A value of this type inside depth lists; the innermost of them has n such values. */
static void parameter(struct grammar *g, uint8_t tag, size_t depth, size_t n)
{
	struct item_build b;

	item_build_init(&b);
	for (size_t i = 0; i < depth; i++)
		item_build_open(&b, ITEM_L);
	for (size_t i = 0; i < n; i++)
		build_value(g, &b, tag);
	for (size_t i = 0; i < depth; i++)
		item_build_close(&b);
	buf_lenbytes(&g->values, item_build_view(&b));
	item_build_fini(&b);
	put(g, "?");
}

/* --- literals and paths ------------------------------------------------------------------------------------------- */

static void value(struct grammar *g, uint8_t tag);

static void elements(struct grammar *g, uint8_t tag, size_t n)
{
	for (size_t i = 0; i < n && has_room(g); i++) {
		say(g, i > 0 ? "," : "");
		value(g, tag != ITEM_NONE ? tag : any_tag(g));
	}
}

static void deep_value(struct grammar *g)
{
	bool maps = chance(g, 30);
	size_t n = repeat(g, maps ? "{'m':" : "[", chance(g, 70) ? near(g, ITEM_DEPTH_MAX) : below(g, 3));

	if (chance(g, 50))
		parameter(g, any_tag(g), chance(g, 50) ? ITEM_DEPTH_MAX - below(g, 4) : below(g, 3), 1);
	else
		value(g, any_tag(g));
	close_all(g, maps ? "}" : "]", n);
}

static void literal(struct grammar *g, uint8_t tag)
{
	if (tag == ITEM_S) {
		say(g, ONE_OF(g, "'a'", "'ab'", "'b'", "'it''s'", "'\xc3\xa4'"));
	} else if (tag == ITEM_N) {
		say(g, !wrong(g) ? number_text(g) : ONE_OF(g, "1e126", "1e-131", "1e2147483647", "1e2147483648", ".1e-2147483647", "0e999", "+1.",
		                                           "1.00000000000000000000000000000000000001"));
	} else if (tag == ITEM_SS || tag == ITEM_NS) {
		say(g, "<<");
		if (wrong(g))
			elements(g, chance(g, 50) ? ITEM_NONE : (uint8_t)(ITEM_S + below(g, 3)), below(g, 4));
		else
			say(g, tag == ITEM_SS ? ONE_OF(g, "'a'", "'b', 'a'") : ONE_OF(g, "1", "2, 1"));
		say(g, ">>");
	} else if (tag == ITEM_L) {
		say(g, "[");
		elements(g, g->large ? ITEM_S : ITEM_NONE, below(g, g->large ? 16 : 3));
		say(g, "]");
	} else if (tag == ITEM_M) {
		say(g, !wrong(g) ? "{'n': " : ONE_OF(g, "{'': ", "{'n': 1, 'n': ", "{n: "));
		value(g, any_tag(g));
		say(g, "}");
	} else {
		say(g, tag == ITEM_NULL ? "NULL" : tag == ITEM_TRUE ? "true" : "FALSE");
	}
}

static void value(struct grammar *g, uint8_t tag)
{
	if (wrong(g))
		tag = any_tag(g);
	if (edge(g, 10))
		deep_value(g);
	else if (tag == ITEM_B || tag == ITEM_BS || chance(g, g->large && tag != ITEM_L ? 90 : 30))
		parameter(g, tag, 0, 1);
	else
		literal(g, tag);
}

static const struct attribute {
	const char *path;
	uint8_t tag;
} attributes[] = {
	{ "n", ITEM_N }, { "s", ITEM_S }, { "g", ITEM_S }, { "h", ITEM_N }, { "l", ITEM_B }, { "li", ITEM_L }, { "m", ITEM_M },
	{ "ss", ITEM_SS }, { "ns", ITEM_NS }, { "\"a \"\"b\"", ITEM_TRUE }, { "m.n", ITEM_N }, { "li[1]", ITEM_S }, { "m.\"m\"[0].s", ITEM_S },
	{ "pk", ITEM_S }, { "sk", ITEM_N },
};
#define WHOLE_ATTRIBUTES 10                      /* the first ones: no key, and no part of another */

static void path_to(struct grammar *g, const struct attribute *a)
{
	if (edge(g, 3)) {
		put(g, "\"");
		repeat(g, ONE_OF(g, "x", "\xf0\x9f\x8e\xbb", "\"\""), near(g, chance(g, 50) ? 255 : 4096));
		put(g, "\"");
		return;
	}
	say(g, a->path);
	if (edge(g, 8))
		repeat(g, ONE_OF(g, ".m", "[0]"), near(g, EXPR_PATH_STEPS_MAX - 1));
	else if (wrong(g))
		say(g, ONE_OF(g, "[2147483647]", "[2147483648]", "[4294967295]", "[99999999999999999999]", "[-1]", "[1.5]", "[?]", ".\"\"", ".size"));
}

/* Returns the usual type. */
static uint8_t path(struct grammar *g)
{
	const struct attribute *a = &attributes[below(g, GRAMMAR_COUNT(attributes))];

	path_to(g, a);
	return a->tag;
}

/* --- conditions --------------------------------------------------------------------------------------------------- */

static void condition(struct grammar *g, unsigned depth);
static void operand(struct grammar *g, uint8_t tag);

/* Any function, with any arguments. */
static void call(struct grammar *g)
{
	const char *name = ONE_OF(g, "size(", "contains(", "begins_with(", "attribute_type(", "attribute_exists(", "ATTRIBUTE_NOT_EXISTS(",
	                          "list_append(", "set_add(", "set_delete(", "if_not_exists(", "count(", "exists(", "f(");
	size_t open = repeat(g, name, edge(g, 30) ? near(g, PARTIQL_DEPTH_MAX) : 1);

	for (size_t i = 0, n = below(g, 4); i < n && has_room(g); i++) {
		say(g, i > 0 ? ", " : "");
		operand(g, any_tag(g));
	}
	close_all(g, ")", open);
}

static void operand(struct grammar *g, uint8_t tag)
{
	if (!has_room(g) || !wrong(g)) {
		if (chance(g, 90))
			value(g, tag);
		else
			path(g);
	} else if (chance(g, 50)) {
		call(g);
	} else {
		say(g, "(");
		condition(g, 0);
		say(g, ")");
	}
}

static void in_list(struct grammar *g, uint8_t tag, size_t n)
{
	bool brackets = chance(g, 50);

	say(g, chance(g, 10) ? " NOT IN " : " IN ");
	if (chance(g, 30)) {
		parameter(g, tag, 1, n);
		return;
	}
	say(g, brackets ? "[" : "(");
	elements(g, tag, n);
	say(g, brackets ? "]" : ")");
}

/* What follows the left side of a test. */
static void predicate(struct grammar *g, uint8_t tag)
{
	size_t kind = below(g, 10);

	if (kind == 0) {
		in_list(g, tag, edge(g, 50) ? near(g, EXPR_IN_MAX) : 1 + below(g, 3));
	} else if (kind == 1 && (tag == ITEM_N || wrong(g))) {
		say(g, ONE_OF(g, " BETWEEN 0 AND ", " NOT BETWEEN -9 AND "));
		operand(g, tag);
	} else {
		say(g, tag <= ITEM_B || wrong(g) ? ONE_OF(g, " = ", " <> ", " < ", " <= ", " > ", " >= ") : ONE_OF(g, "=", "!="));
		operand(g, tag);
	}
}

static void test(struct grammar *g)
{
	size_t kind = below(g, 10);

	if (wrong(g)) {
		operand(g, any_tag(g));
		predicate(g, any_tag(g));
	} else if (kind == 0) {
		path(g);
		say(g, ONE_OF(g, " IS MISSING", " IS NOT MISSING", " IS NULL", " IS BAG", " IS NOT LIST", " IS DECIMAL"));
	} else if (kind == 1) {
		say(g, ONE_OF(g, "attribute_exists(", "attribute_not_exists("));
		path(g);
		say(g, ONE_OF(g, ")", ")", ") = true", ") <> true"));
	} else if (kind == 2) {
		say(g, ONE_OF(g, "begins_with(", "contains("));
		path(g);
		say(g, ", ");
		operand(g, ITEM_S);
		say(g, ")");
	} else if (kind == 3) {
		say(g, "attribute_type(");
		path(g);
		say(g, ONE_OF(g, ", 'S')", ", 'BOOL')", ", 'NS')"));
	} else if (kind == 4) {
		say(g, "size(");
		path(g);
		say(g, ")");
		predicate(g, ITEM_N);
	} else {
		predicate(g, path(g));
	}
}

/* Many short tests of one form. */
static void chain(struct grammar *g)
{
	const char *join = ONE_OF(g, " OR ", " AND ");
	size_t kind = below(g, 4), n = g->large ? below(g, 30) + 1 : near(g, EXPR_OPERATORS_MAX / 2);

	for (size_t i = 0; i < n && has_room(g); i++) {
		put(g, i > 0 ? join : "");
		put(g, g->large ? "s=" : kind == 0 ? "n IN " : kind == 1 ? "ss IS BAG" : kind == 2 ? "sk=" : "");
		if (g->large)
			parameter(g, ITEM_S, 0, 1);
		else if (kind == 0)
			parameter(g, ITEM_NULL, 1, EXPR_IN_MAX);
		else if (kind == 2)
			buf_fmt(&g->text, "%zu", i);
		else if (kind == 3)
			test(g);
	}
}

static void condition(struct grammar *g, unsigned depth)
{
	if (edge(g, 25)) {
		const char *open = ONE_OF(g, "(", "NOT(", "n=1 OR(");
		size_t n = repeat(g, open, near(g, chance(g, 50) ? PARTIQL_DEPTH_MAX : ITEM_DEPTH_MAX));

		condition(g, depth);
		close_all(g, ")", n);
	} else if (edge(g, 30)) {
		chain(g);
	} else if (depth == 0 || !has_room(g) || chance(g, 45)) {
		test(g);
	} else {
		say(g, chance(g, 20) ? "NOT (" : "(");
		condition(g, depth - 1);
		say(g, ONE_OF(g, " AND ", " OR "));
		condition(g, depth - 1);
		say(g, ")");
	}
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

static void key_value(struct grammar *g, bool hash)
{
	if (wrong(g) || edge(g, 3))
		value(g, hash ? ITEM_S : ITEM_N);
	else if (hash)
		buf_fmt(&g->text, "'p%zu'", below(g, GRAMMAR_HASHES));
	else
		buf_fmt(&g->text, "%zu", g->use == GRAMMAR_ALONE ? below(g, GRAMMAR_SORTS) : g->row);
}

static void key_list(struct grammar *g, bool hash)
{
	size_t n = !edge(g, 50) ? 1 + below(g, 3) : near(g, hash ? PARTIQL_HASHES_MAX : PARTIQL_READS_MAX / PARTIQL_HASHES_MAX);

	say(g, hash ? "pk IN [" : " AND sk IN [");
	for (size_t i = 0; i < n; i++)
		buf_fmt(&g->text, hash ? "%s'p%zu'" : "%s%zu", i > 0 ? "," : "", i);
	say(g, "]");
}

static void whole_key(struct grammar *g)
{
	say(g, "pk = ");
	key_value(g, true);
	say(g, " AND sk = ");
	key_value(g, false);
}

/* Some partitions of the table or of an index, and some rows of them. */
static void key_ranges(struct grammar *g, const char *index)
{
	if (index[0] == 'g' || index[0] == 's') {
		say(g, "g = ");
		value(g, ITEM_S);
		say(g, index[0] == 's' ? " AND h = 1" : "");
	} else if (chance(g, 30)) {
		key_list(g, true);
	} else {
		say(g, "pk = ");
		key_value(g, true);
	}
	if (index[0] == '\0' && chance(g, 20)) {
		key_list(g, false);
	} else if (chance(g, 50)) {
		say(g, index[0] == '\0' ? " AND sk" : index[0] == 'g' ? " AND h" : " AND l");
		predicate(g, index[0] == '\0' || index[0] == 'g' ? ITEM_N : ITEM_B);
	}
}

/* index NULL: of one item. */
static void where(struct grammar *g, const char *index, bool more)
{
	say(g, " WHERE ");
	if (index == NULL && !wrong(g))
		whole_key(g);
	else if (index == NULL || chance(g, 15))
		condition(g, 3);
	else
		key_ranges(g, index);
	while (index != NULL && chance(g, 15)) {
		say(g, " OR ");
		key_ranges(g, index);
	}
	if (more || (g->edges > 0 && (index != NULL || chance(g, 75)))) {
		say(g, " AND (");
		condition(g, 3);
		say(g, ")");
	}
}

/* --- statements --------------------------------------------------------------------------------------------------- */

static void table(struct grammar *g, const char *index)
{
	buf_fmt(&g->text, "\"%s\"", !wrong(g) ? g->table : ONE_OF(g, "", "x", "no-such-table", "\xc3\xa4\"\"", "arn:aws:dynamodb:x"));
	if (wrong(g))
		index = ONE_OF(g, "global", "none", "\xc3\xa4", "global\".\"local");
	if (index != NULL && index[0] != '\0')
		buf_fmt(&g->text, ".\"%s\"", index);
}

/* As many different names as fit, or n, each before this text. */
static void many_names(struct grammar *g, size_t n, const char *each)
{
	static const char letters[] = "cdefghjklmpqrsuvwxzCDEFGHJKLMPQRSUVWXZ_$0123456789BY";
	size_t kinds = sizeof letters - 1;

	for (size_t i = 0; i < n && i < 40 * kinds && has_room(g); i++)
		buf_fmt(&g->text, "%s%c%c%s", i > 0 ? "," : "", letters[i / kinds], letters[i % kinds], each);
}

static void columns(struct grammar *g)
{
	if (edge(g, 10)) {
		many_names(g, near(g, EXPR_PROG_ACTIONS_MAX), ONE_OF(g, "", "[0]"));
	} else if (wrong(g)) {
		call(g);
	} else if (chance(g, 50)) {
		say(g, "*");
	} else {
		path(g);
		for (size_t i = below(g, 3); i > 0; i--) {
			say(g, ", ");
			path(g);
		}
	}
}

static void select_statement(struct grammar *g, bool one, bool more)
{
	const char *index = one ? NULL : ONE_OF(g, "", "", "", "global", "local", "several");

	say(g, "SELECT ");
	columns(g);
	say(g, " FROM ");
	table(g, index);
	if (one || chance(g, 95))
		where(g, index, more);
	if (!one && chance(g, 15))
		say(g, ONE_OF(g, " ORDER BY sk DESC", " ORDER BY pk, sk DESC", " ORDER BY pk DESC", " ORDER BY h", " ORDER BY l ASC"));
}

static void assignment(struct grammar *g, const struct attribute *a)
{
	path_to(g, a);
	say(g, " = ");
	if (a->tag == ITEM_N && chance(g, 50)) {
		operand(g, ITEM_N);
		if (edge(g, 50))
			repeat(g, "+1", near(g, EXPR_OPERATORS_MAX));
		say(g, ONE_OF(g, " + ", " - "));
		operand(g, ITEM_N);
	} else if (a->tag >= ITEM_SS && a->tag <= ITEM_L && chance(g, 50)) {
		say(g, a->tag == ITEM_L ? "list_append(" : ONE_OF(g, "set_add(", "SET_DELETE("));
		path_to(g, a);
		say(g, ", ");
		operand(g, a->tag);
		say(g, ")");
	} else {
		operand(g, a->tag);
	}
}

static void changes(struct grammar *g)
{
	size_t first = below(g, GRAMMAR_COUNT(attributes) - 2);

	for (size_t i = 0, n = 1 + below(g, g->large ? 12 : 3); i < n; i++) {
		const struct attribute *a = &attributes[(first + i) % (GRAMMAR_COUNT(attributes) - (wrong(g) ? 0 : 2))];
		bool set = chance(g, 85);

		say(g, set ? " SET " : " REMOVE ");
		if (edge(g, 15))
			many_names(g, near(g, EXPR_PROG_ACTIONS_MAX), set ? ONE_OF(g, "=1", "=s", "=li") : "");
		else if (set)
			assignment(g, a);
		else
			path_to(g, a);
	}
}

static void insert_statement(struct grammar *g)
{
	say(g, "INSERT INTO ");
	table(g, NULL);
	say(g, " VALUE ");
	if (wrong(g)) {
		operand(g, ITEM_M);
		return;
	}
	say(g, "{'pk': ");
	key_value(g, true);
	say(g, ", 'sk': ");
	key_value(g, false);
	for (size_t i = 0; i < WHOLE_ATTRIBUTES; i++)
		if (chance(g, 80)) {
			buf_fmt(&g->text, ", '%s': ", attributes[i].path);
			value(g, attributes[i].tag);
		}
	say(g, "}");
}

static void update_statement(struct grammar *g)
{
	bool from = chance(g, 25);

	say(g, from ? "FROM " : "UPDATE ");
	table(g, NULL);
	if (!from)
		changes(g);
	where(g, NULL, chance(g, 30));
	if (from)
		changes(g);
}

/* The next statement, in g->text and g->values. */
static void grammar_statement(struct grammar *g, enum partiql_kind kind, enum grammar_use use)
{
	bool alone = use == GRAMMAR_ALONE;

	g->use = use;
	buf_clear(&g->text);
	buf_clear(&g->values);
	g->wrong = chance(g, alone ? 40 : 8) ? 1 + (unsigned)below(g, 15) : 0;
	g->edges = use == GRAMMAR_HEAVY || chance(g, alone ? 12 : 1) ? 1 + (unsigned)below(g, 3) : 0;
	g->large = g->edges > 0 && chance(g, use == GRAMMAR_HEAVY ? 10 : 2);
	if (kind == PARTIQL_SELECT) {
		select_statement(g, !alone && !wrong(g), chance(g, alone ? 50 : 5));
	} else if (kind == PARTIQL_EXISTS) {
		say(g, "EXISTS(");
		select_statement(g, true, !wrong(g));
		say(g, ")");
	} else if (kind == PARTIQL_INSERT) {
		insert_statement(g);
	} else if (kind == PARTIQL_UPDATE) {
		update_statement(g);
	} else {
		say(g, "DELETE FROM ");
		table(g, NULL);
		where(g, NULL, chance(g, 60));
	}
	if ((kind == PARTIQL_UPDATE && alone && chance(g, 50)) || wrong(g))
		say(g, ONE_OF(g, " RETURNING ALL OLD *", " RETURNING ALL NEW *", " RETURNING MODIFIED OLD *", " RETURNING MODIFIED NEW *"));
}

static enum partiql_kind grammar_write(struct grammar *g)
{
	return chance(g, 55) ? PARTIQL_UPDATE : chance(g, 55) ? PARTIQL_INSERT : chance(g, 65) ? PARTIQL_DELETE : PARTIQL_EXISTS;
}

static void grammar_fini(struct grammar *g)
{
	buf_fini(&g->text);
	buf_fini(&g->values);
}

#endif
