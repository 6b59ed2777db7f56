#include "iam/iam_condition.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "iam/iam_condition_impl.h"

#define SCALAR_BYTES_MAX 64 /* of a date or an address, as text */

#define EXACT IAM_PATTERN_VARIABLES
#define LIKE (IAM_PATTERN_VARIABLES | IAM_PATTERN_WILDCARDS)

/* clang-format off */
static const struct operation operations[] = {
	{ "StringEquals",              STRING,  EXACT,                        false },
	{ "StringNotEquals",           STRING,  EXACT,                        true },
	{ "StringEqualsIgnoreCase",    STRING,  EXACT | IAM_PATTERN_ANY_CASE, false },
	{ "StringNotEqualsIgnoreCase", STRING,  EXACT | IAM_PATTERN_ANY_CASE, true },
	{ "StringLike",                STRING,  LIKE,                         false },
	{ "StringNotLike",             STRING,  LIKE,                         true },
	{ "ArnEquals",                 ARN,     LIKE | IAM_PATTERN_ARN,       false },
	{ "ArnNotEquals",              ARN,     LIKE | IAM_PATTERN_ARN,       true },
	{ "ArnLike",                   ARN,     LIKE | IAM_PATTERN_ARN,       false },
	{ "ArnNotLike",                ARN,     LIKE | IAM_PATTERN_ARN,       true },
	{ "NumericEquals",             NUMERIC, EQUAL,                        false },
	{ "NumericNotEquals",          NUMERIC, EQUAL,                        true },
	{ "NumericLessThan",           NUMERIC, LESS,                         false },
	{ "NumericLessThanEquals",     NUMERIC, LESS | EQUAL,                 false },
	{ "NumericGreaterThan",        NUMERIC, GREATER,                      false },
	{ "NumericGreaterThanEquals",  NUMERIC, GREATER | EQUAL,              false },
	{ "DateEquals",                DATE,    EQUAL,                        false },
	{ "DateNotEquals",             DATE,    EQUAL,                        true },
	{ "DateLessThan",              DATE,    LESS,                         false },
	{ "DateLessThanEquals",        DATE,    LESS | EQUAL,                 false },
	{ "DateGreaterThan",           DATE,    GREATER,                      false },
	{ "DateGreaterThanEquals",     DATE,    GREATER | EQUAL,              false },
	{ "Bool",                      BOOL,    0,                            false },
	{ "BinaryEquals",              BINARY,  0,                            false },
	{ "IpAddress",                 ADDRESS, 0,                            false },
	{ "NotIpAddress",              ADDRESS, 0,                            true },
	{ "Null",                      ABSENCE, 0,                            false },
};
/* clang-format on */

/* At most `digits` of them, and nothing else. */
static bool read_digits(const char *s, size_t digits, uint64_t *out)
{
	return bytes_u64(bytes_str(s), UINT64_MAX, out) && strlen(s) <= digits;
}

/* Seconds since 1970, or ISO 8601.  A time without an offset is UTC, so that all hosts agree. */
static bool read_date(struct num *out, struct bytes v)
{
	char text[SCALAR_BYTES_MAX], utc[SCALAR_BYTES_MAX + 1];
	uint64_t t;

	if (!text_to_string(v, text, sizeof text))
		return false;
	if (read_digits(text, 12, &t)) {
		*out = num_of_u64(t * MICROSECONDS);
		return true;
	}
	memcpy(utc, text, v.n);
	memcpy(utc + v.n, "Z", 2);
	if (v.n < 5 || text[4] != '-' || (!timestamp_parse(utc, 0, &t) && !timestamp_parse(text, 0, &t)))
		return false;
	*out = num_of_u64(t);
	return true;
}

/* An IPv4 address in IPv6 form, as a socket for both reports it, is that IPv4 address. */
static bool read_network(struct network *out, struct bytes v)
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };
	char text[SCALAR_BYTES_MAX], *slash;
	uint64_t bits, bits_max;

	if (!text_to_string(v, text, sizeof text))
		return false;
	*out = (struct network){ .v6 = strchr(text, ':') != NULL };
	bits = bits_max = out->v6 ? 128 : 32;
	if ((slash = strchr(text, '/')) != NULL) {
		*slash = '\0';
		if (!read_digits(slash + 1, 3, &bits) || bits > bits_max)
			return false;
	}
	if (inet_pton(out->v6 ? AF_INET6 : AF_INET, text, out->address) != 1)
		return false;
	out->bits = (unsigned)bits;
	if (bits >= 8 * sizeof mapped && memcmp(out->address, mapped, sizeof mapped) == 0) {
		memmove(out->address, out->address + sizeof mapped, ADDRESS_BYTES - sizeof mapped);
		out->bits -= 8 * sizeof mapped;
		out->v6 = false;
	}
	return true;
}

bool iam_condition_contains(const struct network *net, const struct network *host)
{
	unsigned whole = net->bits / 8, rest = net->bits % 8;

	return net->v6 == host->v6 && host->bits >= net->bits && memcmp(net->address, host->address, whole) == 0 &&
	       (rest == 0 || (net->address[whole] ^ host->address[whole]) >> (8 - rest) == 0);
}

bool iam_condition_read(union value *out, enum type type, struct bytes text)
{
	switch (type) {
	case NUMERIC:
		return num_parse(&out->number, text) == NUM_OK;
	case DATE:
		return read_date(&out->number, text);
	case ADDRESS:
		return read_network(&out->network, text);
	case BOOL:
	case ABSENCE:
		out->truth = iam_pattern_alike(text, BYTES_LIT("true"));
		return out->truth || iam_pattern_alike(text, BYTES_LIT("false"));
	default:
		out->subject.text = text;
		out->subject.last_field = type == ARN ? iam_pattern_last_field(text) : 0;
		return type != ARN || out->subject.last_field > 0;
	}
}

/* --- compiling --- */

static bool read_operator(struct iam_condition *k, struct bytes name)
{
	k->quantifier = bytes_skip(&name, BYTES_LIT("ForAllValues:"))  ? FOR_ALL_VALUES
	                : bytes_skip(&name, BYTES_LIT("ForAnyValue:")) ? FOR_ANY_VALUE
	                                                               : PLAIN;
	for (k->op = operations; k->op < operations + ARRAY_LEN(operations); k->op++) {
		struct bytes suffix = name;

		if (bytes_skip(&suffix, bytes_str(k->op->name)) && (suffix.n == 0 || bytes_is(suffix, "IfExists"))) {
			k->if_exists = suffix.n > 0;
			return k->op->type != ABSENCE || (!k->if_exists && k->quantifier == PLAIN);
		}
	}
	return false;
}

/* Strict base64 has one text for each value, so binaries are compared as text. */
static bool is_base64(struct iam_source *s, struct bytes text)
{
	size_t n;

	return json_base64_decode(text, iam_source_new(s, json_base64_size(text)), &n);
}

static bool compile_value(union value *out, const struct operation *op, struct iam_source *s, const struct iam_node *v)
{
	static const char *const wanted[] = {
		[BINARY] = "base64",
		[BOOL] = "true or false",
		[ABSENCE] = "true or false",
		[NUMERIC] = "a number of at most 38 digits",
		[DATE] = "a time such as 2026-12-23T16:00:00Z",
		[ADDRESS] = "an address or a network such as 10.0.0.0/8",
	};

	if (op->type == STRING || op->type == ARN || (op->type == BINARY && is_base64(s, v->text)))
		return iam_pattern_compile(&out->pattern, s, v, op->how);
	if (op->type != BINARY && iam_condition_read(out, op->type, v->text))
		return true;
	return iam_source_fail(s, v, "%s needs %s, not %s", op->name, wanted[op->type], iam_source_quote(s, v->text));
}

/* One text, the ARNs of one account, or a network of at most one organisation. */
static bool is_fixed(const union value *v, enum type type)
{
	const struct iam_pattern *p = &v->pattern;

	if (type == ADDRESS)
		return v->network.bits >= (v->network.v6 ? 32 : 8);
	return (type == STRING || type == ARN) && p->part < p->end && p->part->kind == IAM_PART_TEXT &&
	       (p->part + 1 == p->end || iam_pattern_last_field(p->part->text) > 0);
}

/* Source: DynamoDB Developer Guide, "Blocking public access with resource-based policies". */
static bool confines(const struct iam_condition *k, struct bytes key)
{
	static const char *const keys[] = {
		"aws:PrincipalAccount", "aws:PrincipalArn", "aws:PrincipalOrgID", "aws:PrincipalOrgPaths",
		"aws:SourceAccount",    "aws:SourceArn",    "aws:SourceIp",       "aws:SourceVpc",
		"aws:SourceVpce",       "aws:userid",       "aws:username",       "aws:PrincipalServiceName",
	};

	if (k->op->negated || k->if_exists || k->quantifier == FOR_ALL_VALUES)
		return false;
	for (size_t i = 0; i < k->values_n; i++)
		if (!is_fixed(&k->value[i], k->op->type))
			return false;
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (iam_pattern_alike(key, bytes_str(keys[i])))
			return true;
	return false;
}

static int compare_texts(const void *a, const void *b)
{
	return bytes_cmp(((const union value *)a)->pattern.part->text, ((const union value *)b)->pattern.part->text);
}

static void sort_texts(struct iam_condition *k)
{
	for (size_t i = 0; i < k->values_n; i++) {
		union value v = k->value[i];

		if (v.pattern.end - v.pattern.part == 1 && v.pattern.part->kind == IAM_PART_TEXT &&
		    !v.pattern.any_case) {
			k->value[i] = k->value[k->sorted_n];
			k->value[k->sorted_n++] = v;
		}
	}
	qsort(k->value, k->sorted_n, sizeof *k->value, compare_texts);
}

static bool compile_key(struct iam_condition *k, struct iam_source *s, const struct iam_node *key)
{
	if (!iam_source_strings(s, key, true))
		return false;
	k->key = iam_source_key(s, key, key->name);
	k->value = iam_source_new(s, iam_source_count(key) * sizeof *k->value);
	for (const struct iam_node *v = iam_source_first(key); v != NULL; v = iam_source_next(key, v))
		if (!compile_value(&k->value[k->values_n++], k->op, s, v))
			return false;
	if (k->op->type == STRING)
		sort_texts(k);
	k->confines = confines(k, key->name);
	if (k->quantifier == PLAIN && k->op->type != ABSENCE && (IAM_KEY_BIT(k->key.id) & IAM_KEYS_MULTIVALUED))
		iam_source_warn(s, key, "%s never matches a value of %s; write ForAllValues:%s or ForAnyValue:%s",
		                k->op->name, iam_key_name(k->key.id), k->op->name, k->op->name);
	return true;
}

bool iam_condition_compile(const struct iam_condition **list, struct iam_source *s, const struct iam_node *element)
{
	*list = NULL;
	if (element->token != JSON_OBJECT)
		return iam_source_fail(s, element, "Condition must be an object: {OPERATOR: {KEY: VALUES}}");
	for (const struct iam_node *block = element->first; block != NULL; block = block->next) {
		struct iam_condition model = { 0 };

		if (!read_operator(&model, block->name))
			return iam_source_fail(s, block,
			                       "unknown condition operator %s; ddb-policy(5) lists the operators",
			                       iam_source_quote(s, block->name));
		if (block->token != JSON_OBJECT || block->n == 0)
			return iam_source_fail(s, block, "%s must be an object with at least one condition key",
			                       iam_source_quote(s, block->name));
		for (const struct iam_node *key = block->first; key != NULL; key = key->next) {
			struct iam_condition *k = iam_source_new(s, sizeof *k);

			*k = model;
			if (!compile_key(k, s, key))
				return false;
			*list = k;
			list = &k->next;
		}
	}
	return true;
}

bool iam_condition_confines(const struct iam_condition *list)
{
	while (list != NULL && !list->confines)
		list = list->next;
	return list != NULL;
}

/* --- evaluating --- */

bool iam_condition_matches(const struct operation *op, const union value *wanted, const union value *given,
                           struct iam_context *c)
{
	int order;

	c->steps += IAM_CONTEXT_CALL_STEPS;
	switch (op->type) {
	case NUMERIC:
	case DATE:
		order = num_cmp(&given->number, &wanted->number);
		return (op->how & (order < 0 ? LESS : order > 0 ? GREATER : EQUAL)) != 0;
	case ADDRESS:
		return iam_condition_contains(&wanted->network, &given->network);
	case BOOL:
	case ABSENCE:
		return wanted->truth == given->truth;
	default:
		return iam_pattern_matches(&wanted->pattern, c, given->subject.text, given->subject.last_field);
	}
}

static bool is_among_sorted(const struct iam_condition *k, struct bytes text, struct iam_context *c)
{
	for (size_t low = 0, high = k->sorted_n; low < high;) {
		size_t middle = (low + high) / 2;
		struct bytes known = k->value[middle].pattern.part->text;
		int order = bytes_cmp(text, known);

		c->steps += IAM_CONTEXT_CALL_STEPS + (known.n < text.n ? known.n : text.n);
		if (order == 0)
			return true;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return false;
}

/* A text that is no value of the operator's type matches none. */
static bool holds_for(const struct iam_condition *k, struct bytes text, struct iam_context *c)
{
	union value given;

	c->steps += IAM_CONTEXT_CALL_STEPS + text.n;
	if (is_among_sorted(k, text, c))
		return !k->op->negated;
	if (iam_condition_read(&given, k->op->type, text))
		for (size_t i = k->sorted_n; i < k->values_n && !iam_context_is_spent(c); i++)
			if (iam_condition_matches(k->op, &k->value[i], &given, c))
				return !k->op->negated;
	return k->op->negated;
}

bool iam_condition_holds_if_absent(const struct iam_condition *k, struct iam_context *c)
{
	if (k->op->type == ABSENCE)
		return holds_for(k, BYTES_LIT("true"), c);
	return k->if_exists || k->quantifier == FOR_ALL_VALUES || (k->quantifier == PLAIN && k->op->negated);
}

static bool holds(const struct iam_condition *k, struct iam_context *c)
{
	struct iam_values given = iam_context_values(c, &k->key);
	bool all = k->quantifier == FOR_ALL_VALUES;

	if (given.n == 0)
		return iam_condition_holds_if_absent(k, c);
	if (k->op->type == ABSENCE)
		return holds_for(k, BYTES_LIT("false"), c);
	if (k->quantifier == PLAIN && (IAM_KEY_BIT(k->key.id) & IAM_KEYS_MULTIVALUED))
		return false;
	for (size_t i = 0; i < given.n && !iam_context_is_spent(c); i++)
		if (holds_for(k, given.v[i], c) != all)
			return !all;
	return all;
}

bool iam_condition_holds(const struct iam_condition *list, struct iam_context *c, bool in_doubt)
{
	for (const struct iam_condition *k = list; k != NULL; k = k->next) {
		bool result;

		c->undetermined = false;
		result = holds(k, c);
		if (!(c->undetermined ? in_doubt : result))
			return false;
	}
	return true;
}
