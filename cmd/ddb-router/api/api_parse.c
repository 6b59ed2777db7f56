/*
 * The service deserialises the whole request first, then tests the constraints of its model and reports
 * all that fail together, then looks at values; so here.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "api/api_impl.h"
#include "api/legacy.h"
#include "base/mem.h"
#include "data/table.h"

#define CONSTRAINTS_MAX 10 /* the service stops there too */
#define VALUE_SHOWN_MAX 4096

static const struct {
	const char *name;
	size_t n;
	enum api_kind kind;
} members[] = { [API_NO_MEMBER] = { "", 0, API_KIND_OWN },
#define M(id, name, kind) [API_##id] = { name, sizeof name - 1, API_KIND_##kind },
	        API_MEMBERS(M)
#undef M
};

const char *api_member_name(enum api_member m)
{
	return members[m].name;
}

static enum api_member find(struct bytes name)
{
	size_t lo = 1, hi = API_MEMBERS_N;

	while (lo < hi) {
		size_t mid = lo + (hi - lo) / 2;
		int c = bytes_cmp((struct bytes){ (const uint8_t *)members[mid].name, members[mid].n }, name);

		if (c == 0)
			return (enum api_member)mid;
		if (c < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	return API_NO_MEMBER;
}

static bool is_among(const uint8_t *list, enum api_member m)
{
	while (*list != API_NO_MEMBER && (*list & ~API_REQUIRED) != (int)m)
		list++;
	return *list != API_NO_MEMBER;
}

bool api_op_takes(const struct api_op *op, enum api_member m)
{
	return is_among(op->members, m);
}

static bool requires(const struct api_op *op, enum api_member m)
{
	return strchr((const char *)op->members, (int)m | API_REQUIRED) != NULL;
}

bool api_is(const struct api_req *q, enum api_member m, const char *value)
{
	return q->m[m].given && bytes_is(q->m[m].s, value);
}

bool api_true(const struct api_req *q, enum api_member m, bool otherwise)
{
	return q->m[m].given ? q->m[m].i != 0 : otherwise;
}

/* --- values ------------------------------------------------------------------------------------------------------- */

static enum djson_result syntax(struct djson_error *e)
{
	*e = (struct djson_error){ .result = DJSON_SYNTAX };
	return DJSON_SYNTAX;
}

enum djson_result api_read_string(struct json_read *r, struct bytes *out, bool *given, struct djson_error *e)
{
	*given = r->token == JSON_STRING;
	if (*given)
		*out = r->str;
	else if (r->token != JSON_NULL)
		return djson_mismatch(e, r->token, JSON_STRING);
	return DJSON_OK;
}

enum djson_result api_read_bool(struct json_read *r, bool *out, bool *given, struct djson_error *e)
{
	*given = r->token != JSON_NULL;
	return *given ? djson_bool(r, out, e) : DJSON_OK;
}

/* Fractions are cut off, and numbers that are too large become the largest of the type, as in the service. */
static int64_t integer(struct bytes digits)
{
	char text[64];
	size_t n = digits.n < sizeof text ? digits.n : sizeof text - 1;
	double v;

	memcpy(text, digits.p, n);
	text[n] = '\0';
	if (strpbrk(text, ".eE") == NULL)
		return strtoll(text, NULL, 10);
	v = strtod(text, NULL);
	return v >= 9.2e18 ? INT64_MAX : v <= -9.2e18 ? INT64_MIN : (int64_t)v;
}

enum djson_result api_read_int(struct json_read *r, const char *type, int64_t *out, bool *given, struct djson_error *e)
{
	*given = r->token == JSON_NUMBER;
	if (*given)
		*out = integer(r->str);
	else if (r->token != JSON_NULL)
		return djson_mismatch_number(e, r->token, type);
	return DJSON_OK;
}

enum djson_result api_read_time(struct json_read *r, int64_t *us, bool *given, struct djson_error *e)
{
	char text[64];
	double v;

	*given = r->token == JSON_NUMBER;
	if (!*given)
		return r->token == JSON_NULL ? DJSON_OK : djson_mismatch_number(e, r->token, "Date");
	snprintf(text, sizeof text, "%.*s", (int)(r->str.n < sizeof text ? r->str.n : sizeof text - 1),
	         (const char *)r->str.p);
	v = strtod(text, NULL) * 1e6;
	*us = v >= 9.2e18 ? INT64_MAX : v <= 0 ? 0 : (int64_t)(v + 0.5);
	return DJSON_OK;
}

enum djson_result api_read_names(struct api_req *q, struct json_read *r, struct expr_subst *s, struct djson_error *e)
{
	if (r->token == JSON_NULL)
		return DJSON_OK;
	if (r->token != JSON_OBJECT)
		return djson_mismatch(e, r->token, JSON_KEY);
	while (json_read_next(r) == JSON_KEY) {
		struct bytes alias = r->str, name = BYTES_NONE;
		bool given;

		json_read_next(r);
		if (api_read_string(r, &name, &given, e) != DJSON_OK)
			return e->result;
		expr_subst_name(s, alias, name);
	}
	if (r->token == JSON_OBJECT_END && s->names_n == 0)
		api_invalid(q, "ExpressionAttributeNames must not be empty");
	return r->token == JSON_ERROR ? syntax(e) : DJSON_OK;
}

/* The buffer may move while it grows, so the views hold offsets until all values are there. */
enum djson_result api_read_values(struct api_req *q, struct json_read *r, struct expr_subst *s, struct buf *values,
                                  struct djson_error *e)
{
	struct item_build *b;

	if (r->token == JSON_NULL)
		return DJSON_OK;
	if (r->token != JSON_OBJECT)
		return djson_mismatch(e, r->token, JSON_KEY);
	b = &q->value;
	while (json_read_next(r) == JSON_KEY) {
		struct bytes alias = r->str, value = BYTES_NONE;

		json_read_next(r);
		switch (djson_value_as(api_words(q), r, b, e)) {
		case DJSON_SYNTAX:
		case DJSON_SERIALIZATION:
			return e->result;
		case DJSON_VALIDATION:
			if (api_words(q) == DJSON_CURRENT)
				api_invalid(q, "%s", e->message);
			else
				api_invalid(q, "ExpressionAttributeValues contains invalid value: %s for key %.*s",
				            e->message, api_words_shown(alias, VALUE_SHOWN_MAX), (const char *)alias.p);
			break;
		case DJSON_OK:
			value = item_build_view(b);
			break;
		}
		expr_subst_value(s, alias, (struct bytes){ (const uint8_t *)(uintptr_t)values->n, value.n });
		buf_bytes(values, value);
	}
	for (size_t i = 0; i < s->values_n; i++)
		s->values[i].to.p = values->p + (uintptr_t)s->values[i].to.p;
	if (r->token == JSON_OBJECT_END && s->values_n == 0)
		api_invalid(q, "ExpressionAttributeValues must not be empty");
	return r->token == JSON_ERROR ? syntax(e) : DJSON_OK;
}

static int by_bytes(const void *x, const void *y)
{
	return bytes_cmp(*(const struct bytes *)x, *(const struct bytes *)y);
}

void api_names_check(struct api_req *q, const struct bytes *names, size_t n)
{
	struct bytes sorted[API_NAMES_MAX];

	if (n == 0)
		return;
	memcpy(sorted, names, n * sizeof *sorted);
	qsort(sorted, n, sizeof *sorted, by_bytes);
	for (size_t i = 0; i < n; i++) {
		struct bytes name = sorted[i];

		if (name.n == 0)
			api_invalid(q, ITEM_NAME_EMPTY);
		else if (name.n > ITEM_NAME_MAX)
			api_invalid(q, ITEM_NAME_TOO_LARGE);
		else if (i > 0 && bytes_eq(name, sorted[i - 1]))
			api_invalid(q, DJSON_PREFIX "Duplicate value in attribute name: %.*s",
			            api_words_shown(name, VALUE_SHOWN_MAX), (const char *)name.p);
	}
}

static enum djson_result read_strings(struct api_req *q, struct json_read *r, struct djson_error *e)
{
	bool too_many = false;

	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	if (q->names == NULL)
		q->names = mem_new(API_NAMES_MAX * sizeof *q->names);
	while (json_read_next(r) != JSON_ARRAY_END) {
		struct bytes s = BYTES_NONE;
		bool given;

		if (api_read_string(r, &s, &given, e) != DJSON_OK)
			return e->result;
		if (q->names_n < API_NAMES_MAX)
			q->names[q->names_n++] = s;
		else
			too_many = true;
	}
	if (too_many)
		api_constraint(q, "attributesToGet", BYTES_LIT("[...]"),
		               "Member must have length less than or equal to 255");
	else if (q->names_n == 0)
		api_constraint(q, "attributesToGet", BYTES_LIT("[]"),
		               "Member must have length greater than or equal to 1");
	api_names_check(q, q->names, q->names_n);
	return DJSON_OK;
}

static enum djson_result read_item(struct api_req *q, struct json_read *r, struct bytes *out, struct djson_error *e)
{
	enum djson_result result = djson_item_as(api_words(q), r, &q->item, e);

	if (result == DJSON_VALIDATION)
		api_invalid(q, "%s", e->message);
	else if (result != DJSON_OK)
		return result;
	else
		*out = item_build_view(&q->item);
	return DJSON_OK;
}

static enum djson_result read_member(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	struct api_value *v = &q->m[m];
	bool b = false;
	enum djson_result result;

	if (r->token == JSON_NULL)
		return DJSON_OK;
	v->given = true;
	switch (members[m].kind) {
	case API_KIND_STRING:
		return api_read_string(r, &v->s, &v->given, e);
	case API_KIND_BOOL:
		result = api_read_bool(r, &b, &v->given, e);
		v->i = b;
		return result;
	case API_KIND_INT:
		return api_read_int(r, "Integer", &v->i, &v->given, e);
	case API_KIND_TIME:
		return api_read_time(r, &v->i, &v->given, e);
	case API_KIND_ITEM:
		return read_item(q, r, &v->s, e);
	case API_KIND_NAMES:
		return api_read_names(q, r, &q->subst, e);
	case API_KIND_VALUES:
		return api_read_values(q, r, &q->subst, &q->values, e);
	case API_KIND_STRINGS:
		return read_strings(q, r, e);
	case API_KIND_OWN:
		return q->op->read(q, m, r, e);
	case API_KIND_LEGACY:
		return legacy_read(q, m, r, e);
	}
	return syntax(e);
}

enum djson_result api_read_inner(struct api_req *q, const uint8_t *list, struct json_read *r, struct djson_error *e)
{
	if (r->token != JSON_OBJECT)
		return djson_mismatch(e, r->token, JSON_OBJECT);
	while (json_read_next(r) == JSON_KEY) {
		enum api_member m = find(r->str);

		json_read_next(r);
		if (m == API_NO_MEMBER || !is_among(list, m)) {
			if (!json_read_skip(r))
				return syntax(e);
		} else if (read_member(q, m, r, e) != DJSON_OK) {
			return e->result;
		}
	}
	return r->token == JSON_OBJECT_END ? DJSON_OK : syntax(e);
}

/* --- constraints -------------------------------------------------------------------------------------------------- */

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
	{ API_CLIENT_REQUEST_TOKEN, 1, 36, false, NULL },
	{ API_CLIENT_TOKEN, 0, 2048, false, NULL }, /* the model has no bound */
	{ API_CONDITIONAL_OPERATOR, 0, 0, false, "[OR, AND]" },
	{ API_DELIMITER, 1, 1, false, NULL },
	{ API_EXCLUSIVE_START_BACKUP, 37, 1024, false, NULL },
	{ API_EXCLUSIVE_START_TABLE_NAME, 3, 255, true, NULL },
	{ API_EXPORT_ARN, 37, 1024, false, NULL },
	{ API_EXPORT_FORMAT, 0, 0, false, "[ION, DYNAMODB_JSON]" },
	{ API_EXPORT_TYPE, 0, 0, false, "[FULL_EXPORT, INCREMENTAL_EXPORT]" },
	{ API_EXPORT_VIEW, 0, 0, false, "[NEW_AND_OLD_IMAGES, NEW_IMAGE]" },
	{ API_IMPORT_ARN, 37, 1024, false, NULL },
	{ API_INDEX_NAME, 3, 255, true, NULL },
	{ API_INPUT_COMPRESSION, 0, 0, false, "[GZIP, ZSTD, NONE]" },
	{ API_INPUT_FORMAT, 0, 0, false, "[DYNAMODB_JSON, ION, CSV]" },
	{ API_LIMIT, 1, 0, false, NULL },
	{ API_MAX_RESULTS, 1, 25, false, NULL },
	{ API_PAGE_SIZE, 1, 25, false, NULL },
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
		buf_fmt(&q->failed, " '%.*s'", api_words_shown(value, VALUE_SHOWN_MAX), (const char *)value.p);
	buf_fmt(&q->failed, " at '%s%s' failed to satisfy constraint: %s", q->within != NULL ? q->within : "", where,
	        what);
}

void api_invalid(struct api_req *q, const char *fmt, ...)
{
	char text[DJSON_MESSAGE_MAX + VALUE_SHOWN_MAX + 128];
	va_list ap;

	if (q->invalid.n > 0)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_str(&q->invalid, text);
}

/* "TableName" is 'tableName' in these messages. */
static const char *where_of(enum api_member m, char out[64])
{
	snprintf(out, 64, "%s", members[m].name);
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

static void test_range(struct api_req *q, const struct rule *rule, int64_t n, struct bytes value, const char *what)
{
	bool small = n < rule->min;
	char where[64], text[96];

	if (!small && (rule->max == 0 || n <= rule->max))
		return;
	snprintf(text, sizeof text, "Member must have %s %s than or equal to %lld", what, small ? "greater" : "less",
	         (long long)(small ? rule->min : rule->max));
	api_constraint(q, where_of(rule->member, where), value, text);
}

/*
 * A name that passes is ASCII, so the unit matters only for the message.  The other maxima guard memory, and are bytes.
 */
static size_t length_of(const struct rule *rule, struct bytes v, bool misspelt)
{
	bool characters = rule->member == API_INDEX_NAME || rule->member == API_EXCLUSIVE_START_TABLE_NAME;

	return !misspelt ? v.n : api_words_length(v, characters ? API_LENGTH_CHARACTERS : API_LENGTH_UTF16);
}

static void test(struct api_req *q, const struct rule *rule)
{
	const struct api_value *v = &q->m[rule->member];
	bool misspelt = rule->name && v->s.n > 0 && !table_name_like(v->s);
	char where[64], text[160];

	if (members[rule->member].kind == API_KIND_INT) {
		int n = snprintf(text, sizeof text, "%lld", (long long)v->i);

		test_range(q, rule, v->i, (struct bytes){ (uint8_t *)text, (size_t)n }, "value");
		return;
	}
	if (rule->set != NULL && !in_set(rule->set, v->s)) {
		snprintf(text, sizeof text, "Member must satisfy enum value set: %s", rule->set);
		api_constraint(q, where_of(rule->member, where), v->s, text);
	}
	if (rule->max > 0)
		test_range(q, rule, (int64_t)length_of(rule, v->s, misspelt), v->s.p != NULL ? v->s : BYTES_LIT(""),
		           "length");
	if (misspelt)
		api_constraint(q, where_of(rule->member, where), v->s,
		               "Member must satisfy regular expression pattern: " NAME_PATTERN);
}

/* This is the answer, in place of all that was found so far. */
static void outrank(struct api_req *q, enum result result, struct bytes text)
{
	if (q->invalid_as != RESULT_OK)
		return;
	q->invalid_as = result;
	q->constraints = 0;
	buf_clear(&q->failed);
	buf_clear(&q->invalid);
	buf_bytes(&q->invalid, text);
}

bool api_arn_ok(struct api_req *q, struct bytes name)
{
	struct buf text = { 0 };
	enum result r = api_arn_table(name, q->op->name, api_arn_region(q), &text);

	if (r != RESULT_OK)
		outrank(q, r, buf_view(&text));
	buf_fini(&text);
	return r == RESULT_OK;
}

/*
 * An empty or bad table name is reported alone.  Operations that do not mark the name as required have another message.
 */
static bool table_name_bad(struct api_req *q)
{
	struct rule rule = { API_TABLE_NAME, TABLE_NAME_MIN, TABLE_NAME_MAX, true, NULL };
	bool required = requires(q->op, API_TABLE_NAME);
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
	test(q, &rule);
	return q->constraints > 0;
}

static void test_members(struct api_req *q, const uint8_t *list)
{
	char where[64];

	for (const uint8_t *p = list; *p != API_NO_MEMBER; p++) {
		enum api_member m = (enum api_member)(*p & ~API_REQUIRED);

		if (!q->m[m].given && (*p & API_REQUIRED) != 0)
			api_constraint(q, where_of(m, where), BYTES_NONE, "Member must not be null");
		if (!q->m[m].given)
			continue;
		if (m == API_TABLE_NAME && q->within == NULL) { /* the rest is for table_name_bad */
			if (q->m[m].s.n == 0)
				api_constraint(q, "tableName", BYTES_LIT(""),
				               "Member must have length greater than or equal to 1");
			continue;
		}
		if (m == API_LIMIT && q->op->kind == API_OP_QUERY)
			continue; /* it has words of its own for that */
		for (size_t i = 0; i < ARRAY_LEN(rules); i++)
			if (rules[i].member == m)
				test(q, &rules[i]);
	}
}

void api_test_inner(struct api_req *q, const char *where, const uint8_t *list, void (*more)(struct api_req *q))
{
	q->within = where;
	test_members(q, list);
	if (more != NULL)
		more(q);
	q->within = NULL;
}

static void test_all(struct api_req *q)
{
	const uint8_t *order = api_words_order(q);
	const char *first;

	if (order != NULL)
		test_members(q, order);
	if (order != NULL && q->constraints > 0)
		return;
	if (api_op_takes(q->op, API_TABLE_NAME) && table_name_bad(q))
		return;
	test_members(q, q->op->members);
	if (q->op->test != NULL)
		q->op->test(q);
	first = api_words_first(q);
	if (first != NULL)
		outrank(q, RESULT_INVALID, bytes_str(first));
}

bool api_settled(struct api_req *q)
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

/* --- the whole ---------------------------------------------------------------------------------------------------- */

bool api_parse(struct api_req *q, struct bytes body)
{
	struct json_read *r = &q->json;
	struct djson_error e = { .result = DJSON_OK };
	bool ok;

	json_read_reset(r, body);
	json_read_next(r);
	ok = api_read_inner(q, q->op->members, r, &e) == DJSON_OK && json_read_next(r) == JSON_END;
	if (!ok) {
		/* A syntax error further on outranks what is wrong with a value: the service parses first. */
		bool told = e.result == DJSON_SERIALIZATION && json_read_finish(r);

		api_error(q, 400, "SerializationException", told ? e.message : NULL);
		return false;
	}
	test_all(q);
	return (q->constraints > 0 || q->invalid_as != RESULT_OK || api_unmixed(q)) && api_settled(q);
}
