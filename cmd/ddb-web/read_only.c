#include "read_only.h"

#include "base/mem.h"
#include "base/text.h"
#include "expr/partiql_lex.h"
#include "json/json.h"

/* clang-format off */
static const char *const table_reads[] = {
	"BatchGetItem", "DescribeBackup", "DescribeBulkOperation", "DescribeContinuousBackups",
	"DescribeContributorInsights", "DescribeEndpoints", "DescribeExport", "DescribeGlobalTable",
	"DescribeGlobalTableSettings", "DescribeImport", "DescribeKinesisStreamingDestination", "DescribeLimits",
	"DescribeTable", "DescribeTableReplicaAutoScaling", "DescribeTimeToLive", "GetItem", "GetResourcePolicy",
	"ListBackups", "ListBulkOperations", "ListContributorInsights", "ListExports", "ListGlobalTables",
	"ListImports", "ListTables", "ListTagsOfResource", "Query", "Scan", "SearchVectors", "TransactGetItems",
};
/* clang-format on */
static const char *const stream_reads[] = { "DescribeStream", "GetRecords", "GetShardIterator", "ListStreams" };
static const char *const with_statements[] = { "BatchExecuteStatement", "ExecuteStatement", "ExecuteTransaction" };

/* Servers differ in whether comments nest, and whether CR ends one.  Such a comment could hide the true first word. */
static bool has_doubtful_comment(struct bytes blanks)
{
	bool is_open = false;

	for (; blanks.n > 0; blanks = bytes_from(blanks, 1)) {
		bool opens = bytes_starts(blanks, BYTES_LIT("/*"));

		if ((opens && is_open) || bytes_starts(blanks, BYTES_LIT("/*/")) ||
		    (blanks.p[0] == '\r' && !bytes_starts(blanks, BYTES_LIT("\r\n"))))
			return true;
		is_open = opens || (is_open && !bytes_starts(blanks, BYTES_LIT("*/")));
	}
	return false;
}

/*
 * A malformed SELECT passes, so that the user gets the server's explanation.  But after the fault another server may
 * see other quotes, so no semicolon may follow it.
 */
static bool is_one_select(struct bytes statement)
{
	struct partiql_lex l;

	partiql_lex_init(&l, statement);
	if (!partiql_lex_is(&l, "select") || has_doubtful_comment((struct bytes){ statement.p, l.start }))
		return false;
	while (l.token != PARTIQL_T_END && l.token != PARTIQL_T_SEMICOLON && l.token != PARTIQL_T_BAD)
		partiql_lex_next(&l);
	if (l.token == PARTIQL_T_BAD)
		return !bytes_contains(bytes_from(statement, l.start), BYTES_LIT(";"));
	partiql_lex_next(&l);
	return l.token == PARTIQL_T_END;
}

/*
 * A member counts wherever it is, and in any case, because some servers read names so.  An attribute of that name in a
 * parameter has an object as its value.  The reader refuses a member that is given twice.
 */
static bool has_only_selects(struct bytes body)
{
	struct json_read r;
	size_t statements = 0, selects = 0;
	bool is_named = false, is_whole;

	json_read_init(&r, body, JSON_DEPTH_MAX);
	while (json_read_next(&r) != JSON_END && r.token != JSON_ERROR) {
		if (is_named && r.token != JSON_OBJECT) {
			statements++;
			selects += r.token == JSON_STRING && is_one_select(r.str);
		}
		is_named = r.token == JSON_KEY && text_eq_any_case(r.str, BYTES_LIT("Statement"));
	}
	is_whole = r.token == JSON_END;
	json_read_fini(&r);
	return is_whole && selects > 0 && selects == statements;
}

bool read_only_allows(struct bytes op, struct bytes body)
{
	if (bytes_skip(&op, BYTES_LIT("DynamoDBStreams_20120810.")))
		return bytes_among(op, stream_reads, ARRAY_LEN(stream_reads));
	if (bytes_among(op, with_statements, ARRAY_LEN(with_statements)))
		return has_only_selects(body);
	return bytes_among(op, table_reads, ARRAY_LEN(table_reads));
}
