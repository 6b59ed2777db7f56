#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_validate.h"
#include "api/api_words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/table.h"

#define CONSTRAINTS_MAX 10 /* DynamoDB reports no more either */
#define NAME_PATTERN "[a-zA-Z0-9_.-]+"

struct rule {
	enum api_member member;
	int64_t min, max; /* of a length or a value; max 0: none */
	bool name;        /* matches NAME_PATTERN */
	const char *set;  /* "[A, B]" */
};

static const struct rule rules[] = {
	{ API_BACKUP_ARN, 37, 1024, false, NULL },
	{ API_BACKUP_NAME, 3, 255, true, NULL },
	{ API_BACKUP_TYPE, 0, 0, false, "[USER, SYSTEM, AWS_BACKUP, ALL]" },
	{ API_BILLING_MODE, 0, 0, false, "[PROVISIONED, PAY_PER_REQUEST]" },
	{ API_BILLING_OVERRIDE, 0, 0, false, "[PROVISIONED, PAY_PER_REQUEST]" },
	{ API_BULK_ARN, 37, 1024, false, NULL },
	{ API_BULK_UNITS, 1024, 0, false, NULL },
	{ API_CLIENT_REQUEST_TOKEN, 1, 36, false, NULL },
	{ API_CLIENT_TOKEN, 0, 2048, false, NULL }, /* the model has no bound */
	{ API_CONDITIONAL_OPERATOR, 0, 0, false, "[OR, AND]" },
	{ API_DELIMITER, 1, 1, false, NULL },
	{ API_EXCLUSIVE_START_BACKUP, 37, 1024, false, NULL },
	{ API_EXCLUSIVE_START_TABLE_NAME, 3, 255, true, NULL },
	{ API_EXPECTED_REVISION, 1, 255, false, NULL },
	{ API_EXPORT_ARN, 37, 1024, false, NULL },
	{ API_EXPORT_FORMAT, 0, 0, false, "[ION, DYNAMODB_JSON]" },
	{ API_EXPORT_TYPE, 0, 0, false, "[FULL_EXPORT, INCREMENTAL_EXPORT]" },
	{ API_EXPORT_VIEW, 0, 0, false, "[NEW_AND_OLD_IMAGES, NEW_IMAGE]" },
	{ API_GLOBAL_TABLE_NAME, 3, 255, true, NULL },
	{ API_IMPORT_ARN, 37, 1024, false, NULL },
	{ API_INDEX_NAME, 3, 255, true, NULL },
	{ API_INPUT_COMPRESSION, 0, 0, false, "[GZIP, ZSTD, NONE]" },
	{ API_INPUT_FORMAT, 0, 0, false, "[DYNAMODB_JSON, ION, CSV]" },
	{ API_INSIGHTS_ACTION, 0, 0, false, "[ENABLE, DISABLE]" },
	{ API_INSIGHTS_MODE, 0, 0, false, "[ACCESSED_AND_THROTTLED_KEYS, THROTTLED_KEYS]" },
	{ API_LIMIT, 1, 0, false, NULL },
	{ API_MAX_RESULTS, 1, 25, false, NULL },
	{ API_MULTI_REGION, 0, 0, false, "[EVENTUAL, STRONG]" },
	{ API_PAGE_SIZE, 1, 25, false, NULL },
	{ API_PERFORMANCE_TIER, 0, 0, false, "[STANDARD, ACCELERATED]" },
	{ API_RETURN_CONSUMED_CAPACITY, 0, 0, false, "[INDEXES, TOTAL, NONE]" },
	{ API_RETURN_COLLECTION_METRICS, 0, 0, false, "[SIZE, NONE]" },
	{ API_RETURN_VALUES, 0, 0, false, "[ALL_NEW, UPDATED_OLD, ALL_OLD, NONE, UPDATED_NEW]" },
	{ API_RETURN_VALUES_ON_FAILURE, 0, 0, false, "[ALL_OLD, NONE]" },
	{ API_S3_ALGORITHM, 0, 0, false, "[AES256, KMS]" },
	{ API_S3_BUCKET, 0, 255, false, NULL },
	{ API_S3_KEY, 1, 2048, false, NULL },
	{ API_S3_KEY_PREFIX, 0, 1024, false, NULL },
	{ API_S3_PREFIX, 0, 1024, false, NULL },
	{ API_SEGMENT, 0, 999999, false, NULL },
	{ API_SELECT, 0, 0, false, "[SPECIFIC_ATTRIBUTES, COUNT, ALL_ATTRIBUTES, ALL_PROJECTED_ATTRIBUTES]" },
	{ API_SHARD_ID, 28, 65, false, NULL },
	{ API_SHARD_ITERATOR_TYPE, 0, 0, false,
	  "[AFTER_SEQUENCE_NUMBER, LATEST, AT_TIMESTAMP, AT_SEQUENCE_NUMBER, TRIM_HORIZON]" },
	{ API_SOURCE_ARN, 1, 1024, false, NULL },
	{ API_SOURCE_NAME, 3, 255, true, NULL },
	{ API_TABLE_ARN, 1, 1024, false, NULL },
	{ API_TABLE_CLASS, 0, 0, false, "[STANDARD, STANDARD_INFREQUENT_ACCESS]" },
	{ API_TABLE_NAME, TABLE_NAME_MIN, TABLE_NAME_MAX, true, NULL },
	{ API_TARGET_TABLE, 3, 255, true, NULL },
	{ API_TOTAL_SEGMENTS, 1, 1000000, false, NULL },
};

void api_constraint(struct api_req *q, const char *where, struct bytes value, const char *what)
{
	if (q->constraints == CONSTRAINTS_MAX)
		return;
	buf_str(&q->failed, q->constraints++ > 0 ? "; Value" : "Value");
	if (q->op->kind == API_OP_STREAMS)
		value = BYTES_NONE;
	else if (value.p == NULL)
		buf_str(&q->failed, " null");
	else
		buf_fmt(&q->failed, " '%.*s'", api_words_shown(value, API_VALUE_SHOWN_MAX), (const char *)value.p);
	buf_fmt(&q->failed, " at '%s%s' failed to satisfy constraint: %s", q->within != NULL ? q->within : "", where,
	        what);
}

void api_invalid(struct api_req *q, const char *fmt, ...)
{
	char text[DJSON_MESSAGE_MAX + API_VALUE_SHOWN_MAX + 128];
	va_list ap;

	if (q->invalid.n > 0)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_str(&q->invalid, text);
}

/* "TableName" is 'tableName' in these messages. */
static const char *path_of(enum api_member m, char out[64])
{
	snprintf(out, 64, "%s", api_members[m].name);
	out[0] = (char)(out[0] | 0x20);
	return out;
}

static bool in_set(const char *set, struct bytes v)
{
	const char *p = set + 1, *end;

	for (; *p != '\0'; p = end + strspn(end, ", ]")) {
		end = p + strcspn(p, ",]");
		if ((size_t)(end - p) == v.n && memcmp(p, v.p, v.n) == 0)
			return true;
	}
	return false;
}

static void check_range(struct api_req *q, const struct rule *rule, int64_t n, struct bytes value, const char *what)
{
	bool small = n < rule->min;
	char where[64], text[96];

	if (!small && (rule->max == 0 || n <= rule->max))
		return;
	snprintf(text, sizeof text, "Member must have %s %s than or equal to %lld", what, small ? "greater" : "less",
	         (long long)(small ? rule->min : rule->max));
	api_constraint(q, path_of(rule->member, where), value, text);
}

/*
 * A valid name is ASCII, so the unit of length matters only for the message.  The other maxima protect memory, and
 * count bytes.
 */
static size_t length_of(const struct rule *rule, struct bytes v, bool misspelt)
{
	bool characters = rule->member == API_INDEX_NAME || rule->member == API_EXCLUSIVE_START_TABLE_NAME;

	return !misspelt ? v.n : api_words_length(v, characters ? API_LENGTH_CHARACTERS : API_LENGTH_UTF16);
}

static void check_rule(struct api_req *q, const struct rule *rule)
{
	const struct api_value *v = &q->m[rule->member];
	bool misspelt = rule->name && v->s.n > 0 && !table_name_like(v->s);
	char where[64], text[160];

	if (api_members[rule->member].kind == API_KIND_INT) {
		int n = snprintf(text, sizeof text, "%lld", (long long)v->i);

		check_range(q, rule, v->i, (struct bytes){ (uint8_t *)text, (size_t)n }, "value");
		return;
	}
	if (rule->set != NULL && !in_set(rule->set, v->s)) {
		snprintf(text, sizeof text, "Member must satisfy enum value set: %s", rule->set);
		api_constraint(q, path_of(rule->member, where), v->s, text);
	}
	if (rule->max > 0)
		check_range(q, rule, (int64_t)length_of(rule, v->s, misspelt), v->s.p != NULL ? v->s : BYTES_LIT(""),
		            "length");
	if (misspelt)
		api_constraint(q, path_of(rule->member, where), v->s,
		               "Member must satisfy regular expression pattern: " NAME_PATTERN);
}

/* Make this the request's only error. */
static void replace_errors(struct api_req *q, enum result result, struct bytes text)
{
	if (q->invalid_as != RESULT_OK)
		return;
	q->invalid_as = result;
	q->constraints = 0;
	buf_clear(&q->failed);
	buf_set(&q->invalid, text);
}

bool api_arn_ok(struct api_req *q, struct bytes name)
{
	struct buf text = { 0 };
	enum result r = api_arn_table(name, q->op->name, api_arn_accepted(q), &text);

	if (r != RESULT_OK)
		replace_errors(q, r, buf_view(&text));
	buf_fini(&text);
	return r == RESULT_OK;
}

static bool is_required(const struct api_op *op, enum api_member m)
{
	const uint16_t *p = op->members;

	while (*p != API_NO_MEMBER && *p != (m | API_REQUIRED))
		p++;
	return *p != API_NO_MEMBER;
}

/*
 * An empty or invalid table name is reported alone.  Operations that do not mark the name as required have a different
 * message.
 */
static bool table_name_bad(struct api_req *q)
{
	struct rule rule = { API_TABLE_NAME, TABLE_NAME_MIN, TABLE_NAME_MAX, true, NULL };
	bool required = is_required(q->op, API_TABLE_NAME);
	struct api_value *v = &q->m[API_TABLE_NAME];

	if (!v->given && (required || q->op->kind == API_OP_LIST || q->op->kind == API_OP_STREAMS))
		return false;
	if (!v->given) {
		buf_clear(&q->invalid);
		api_invalid(q, "The parameter 'TableName' is required but was not present in the request");
		return true;
	}
	if (!api_arn_ok(q, v->s))
		return true;
	v->s = api_table_name(v->s);
	if (required && v->s.n == 0)
		rule.min = 1;
	check_rule(q, &rule);
	return q->constraints > 0;
}

void api_names_check(struct api_req *q, const struct bytes *names, size_t n)
{
	struct bytes sorted[API_NAMES_MAX];

	if (n == 0)
		return;
	memcpy(sorted, names, n * sizeof *sorted);
	qsort(sorted, n, sizeof *sorted, bytes_order);
	for (size_t i = 0; i < n; i++) {
		struct bytes name = sorted[i];

		if (name.n == 0)
			api_invalid(q, ITEM_NAME_EMPTY);
		else if (name.n > ITEM_NAME_MAX)
			api_invalid(q, ITEM_NAME_TOO_LARGE);
		else if (i > 0 && bytes_eq(name, sorted[i - 1]))
			api_invalid(q, DJSON_PREFIX "Duplicate value in attribute name: %.*s",
			            api_words_shown(name, API_VALUE_SHOWN_MAX), (const char *)name.p);
	}
}

static void check_members(struct api_req *q, const uint16_t *list)
{
	char where[64];

	for (const uint16_t *p = list; *p != API_NO_MEMBER; p++) {
		enum api_member m = (enum api_member)(*p & ~API_REQUIRED);

		if (!q->m[m].given && (*p & API_REQUIRED) != 0)
			api_constraint(q, path_of(m, where), BYTES_NONE, "Member must not be null");
		if (!q->m[m].given)
			continue;
		if (m == API_TABLE_NAME && q->within == NULL) { /* table_name_bad checks the rest */
			if (q->m[m].s.n == 0)
				api_constraint(q, "tableName", BYTES_LIT(""),
				               "Member must have length greater than or equal to 1");
			continue;
		}
		if (m == API_LIMIT && q->op->kind == API_OP_QUERY)
			continue; /* Query has its own message for Limit */
		if (m == API_MAX_RESULTS && api_action(q) == IAM_LIST_CONTRIBUTOR_INSIGHTS) {
			check_rule(q, &(struct rule){ .member = m, .max = 100 });
			continue;
		}
		for (size_t i = 0; i < ARRAY_LEN(rules); i++)
			if (rules[i].member == m)
				check_rule(q, &rules[i]);
	}
}

void api_validate_inner(struct api_req *q, const char *where, const uint16_t *list, void (*more)(struct api_req *q))
{
	q->within = where;
	check_members(q, list);
	if (more != NULL)
		more(q);
	q->within = NULL;
}

void api_validate(struct api_req *q)
{
	const uint16_t *order = api_words_order(q);
	const char *first;

	if (order != NULL)
		check_members(q, order);
	if (order != NULL && q->constraints > 0)
		return;
	if (api_op_takes(q->op, API_TABLE_NAME) && table_name_bad(q))
		return;
	check_members(q, q->op->members);
	if (q->op->validate != NULL)
		q->op->validate(q);
	first = api_words_first(q);
	if (first != NULL)
		replace_errors(q, RESULT_INVALID, bytes_str(first));
}

bool api_valid_or_refuse(struct api_req *q)
{
	struct bytes text;

	if (q->constraints > 0) {
		text = buf_view(&q->failed);
		api_refuse(q, RESULT_INVALID, "%u validation error%s detected: %.*s", q->constraints,
		           q->constraints > 1 ? "s" : "", BYTES_ARG(text));
		return false;
	}
	if (q->invalid.n == 0)
		return true;
	if (q->invalid_as != RESULT_OK)
		api_fail(q, q->invalid_as, buf_view(&q->invalid));
	else
		api_words_refuse(q, buf_view(&q->invalid));
	return false;
}
