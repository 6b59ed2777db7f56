#include "data/item/sql_advice.h"

#include "base/mem.h"
#include "base/text.h"
#include "client/client_error.h"
#include "expr/partiql_lex.h"

/*
 * A pattern has alternatives between |, each a row of tokens.  ^ is the start of the statement, _ a name, and # a
 * number or a parameter, which replaces the # of the advice.  A word alone might be the name of an attribute.
 */
struct habit {
	const char *pattern, *advice;
};

#define LIMITS "limit # , #|limit #|select top #|select top ( #|fetch first #|fetch next #"
#define OFFSETS "offset #|limit # ,"

/* Of these only the first that matches is right. */
static const struct habit counting[] = {
	{ "group by",
	  "PartiQL does not support GROUP BY; to count each value, select that attribute, and add: | sort | uniq -c" },
	{ "count ( distinct",
	  "PartiQL does not support COUNT or DISTINCT; select the attribute, and add: | sort -u | grep -cvx '{}'" },
	{ "count ( _",
	  "PartiQL does not support COUNT; write SELECT * with the condition NAME IS NOT MISSING, and give --count" },
	{ "count (", "PartiQL does not support COUNT; write SELECT *, and give --count" },
	{ "select distinct|( distinct", "PartiQL does not support DISTINCT; leave that out, and add: | sort -u" },
};

static const struct habit habits[] = {
	{ OFFSETS, "PartiQL does not support OFFSET; leave that out, and add: | awk 'NR > #'" },
	{ "sum (|avg (|min (|max (", "PartiQL does not support SUM, AVG, MIN or MAX; select the attribute, and add: | "
	                             "jq -s 'map(.NAME) | add, add / length, min, max'" },
	{ "_ join _|( select", "a statement reads one table; for the items that an attribute refers to, add: | jq -r "
	                       ".NAME | ddb get OTHER --stdin=raw" },
	{ "union select|union all", "PartiQL does not support UNION; run ddb sql once for each SELECT" },
	{ "_ like|_ ilike",
	  "PartiQL does not support LIKE; write begins_with(NAME, 'text') or contains(NAME, 'text')" },
	{ "values (", "an INSERT takes one item, as in VALUE {'id': 'a', 'n': 1}; `ddb load TABLE FILE` writes many" },
	{ "^ show tables|^ list tables|^ . tables", "`ddb tables` lists the tables" },
	{ "^ describe|^ desc|^ show columns|^ show create|^ . schema", "`ddb desc TABLE` describes a table" },
	{ "^ create table", "`ddb create TABLE --key NAME` creates a table" },
	{ "^ drop table", "`ddb drop TABLE` deletes a table" },
	{ "^ create index|^ drop index|^ show index|^ show indexes",
	  "`ddb index TABLE` lists, adds and drops indexes" },
	{ "^ alter table",
	  "only keys are declared, so an item may have any attribute; `ddb index TABLE` changes indexes" },
	{ "^ truncate", "to delete all items: ddb scan TABLE --typed | ddb del TABLE --stdin" },
	{ "^ begin|^ start transaction|^ commit|^ rollback", "`ddb transact` writes several items in one transaction" },
};

static bool matches_token(const struct partiql_lex *l, struct bytes word)
{
	if (bytes_is(word, "#"))
		return l->token == PARTIQL_T_NUMBER || l->token == PARTIQL_T_PARAMETER;
	if (bytes_is(word, "_"))
		return l->token == PARTIQL_T_WORD || l->token == PARTIQL_T_QUOTED ||
		       (l->token == PARTIQL_T_KEYWORD && !partiql_lex_is(l, "select") && !partiql_lex_is(l, "where"));
	return l->token != PARTIQL_T_STRING && l->token != PARTIQL_T_QUOTED && text_eq_any_case(l->word, word);
}

static bool matches_here(struct partiql_lex l, struct bytes words, struct bytes *number)
{
	*number = BYTES_LIT("N");
	for (; words.n > 0; partiql_lex_next(&l)) {
		if (!matches_token(&l, text_take_until(&words, ' ')))
			return false;
		if (l.token == PARTIQL_T_NUMBER)
			*number = l.word;
	}
	return true;
}

static bool has_pattern(struct bytes statement, const char *pattern, struct bytes *number)
{
	for (struct bytes rest = bytes_str(pattern); rest.n > 0;) {
		struct bytes words = text_take_until(&rest, '|');
		bool anchored = bytes_skip(&words, BYTES_LIT("^ "));
		struct partiql_lex l;

		for (partiql_lex_init(&l, statement); l.token != PARTIQL_T_END && l.token != PARTIQL_T_BAD;
		     partiql_lex_next(&l)) {
			if (matches_here(l, words, number))
				return true;
			if (anchored)
				break;
		}
	}
	return false;
}

static bool advise_on(struct bytes statement, struct habit h, struct buf *out)
{
	struct bytes number;

	if (!has_pattern(statement, h.pattern, &number))
		return false;
	for (const char *c = h.advice; *c != '\0'; c++)
		buf_bytes(out, *c == '#' ? number : (struct bytes){ (const uint8_t *)c, 1 });
	buf_str(out, "\n");
	return true;
}

/* --limit cuts the items before they are counted, skipped or sorted, and SQL's LIMIT afterwards. */
static const char *limit_advice(struct bytes statement)
{
	struct bytes number;

	if (has_pattern(statement, OFFSETS "|group by|select distinct", &number))
		return "PartiQL does not support LIMIT or TOP; leave that out, and add at the end: | head -n #";
	if (has_pattern(statement, "^ delete|^ update|count (|sum (|avg (|min (|max (", &number))
		return "PartiQL does not support LIMIT or TOP; leave that out";
	return "PartiQL does not support LIMIT or TOP; leave that out, and give --limit #";
}

void sql_advice_put(struct bytes statement, struct bytes refusal, struct buf *out)
{
	struct bytes number;

	for (size_t i = 0; i < ARRAY_LEN(counting); i++)
		if (advise_on(statement, counting[i], out))
			break;
	for (size_t i = 0; i < ARRAY_LEN(habits); i++)
		advise_on(statement, habits[i], out);
	advise_on(statement, (struct habit){ LIMITS, limit_advice(statement) }, out);
	if (client_error_says(refusal, CAUSE_ORDER_NEEDS_KEY))
		buf_str(out, "ORDER BY sorts only by the key, within the partitions that WHERE names; for another "
		             "order, give no --limit, and add: | jq -sc 'sort_by(.NAME)[]'\n");
	if (!client_error_says(refusal, CAUSE_STATEMENT_LACKS_KEY))
		return;
	if (has_pattern(statement, "^ delete", &number))
		buf_str(out, "a DELETE names one item by its whole key; to delete many: ddb sql \"SELECT * FROM TABLE "
		             "WHERE ...\" --typed | ddb del TABLE --stdin\n");
	else
		buf_str(out, "an UPDATE names one item by its whole key; to change many, select their keys, and run "
		             "`ddb update TABLE KEY --set NAME=VALUE` for each\n");
}
