/*
 * DynamoDB has two front ends, which refuse the same requests in different words.  The current one reads the
 * operations on items, and Query.  It hands a request to the older one if it cannot parse it.
 */
#include "api/api_answer.h"
#include "api/api_words.h"
#include "base/text.h"

#define CURRENT_DEPTH_MAX 127 /* JSON objects and arrays that the current front end can have open */

static bool writes_one(const struct api_req *q)
{
	return q->op->kind == API_OP_PUT || q->op->kind == API_OP_UPDATE || q->op->kind == API_OP_DELETE;
}

enum djson_words api_words(const struct api_req *q)
{
	enum api_op_kind kind = q->op->kind;
	bool current = writes_one(q) || kind == API_OP_GET || kind == API_OP_QUERY || kind == API_OP_GETS ||
	               kind == API_OP_WRITES;

	return current && q->json.deepest <= CURRENT_DEPTH_MAX ? DJSON_CURRENT : DJSON_OLDER;
}

bool api_words_counted(const struct api_req *q)
{
	return writes_one(q) && q->on_outcome == NULL && api_words(q) == DJSON_CURRENT;
}

void api_words_refuse(struct api_req *q, struct bytes text)
{
	struct buf whole = { 0 };

	/* An oversized item has the same message whether it is found while parsing or later. */
	if (api_words_counted(q) && !bytes_is(text, ITEM_TOO_LARGE))
		buf_str(&whole, API_ONE_ERROR);
	buf_bytes(&whole, text);
	api_fail(q, RESULT_INVALID, buf_view(&whole));
	buf_fini(&whole);
}

const uint16_t *api_words_order(const struct api_req *q)
{
	static const uint16_t put[] = { API_RETURN_VALUES,
		                        API_CONDITIONAL_OPERATOR,
		                        API_ITEM | API_REQUIRED,
		                        API_RETURN_VALUES_ON_FAILURE,
		                        API_RETURN_CONSUMED_CAPACITY,
		                        API_RETURN_COLLECTION_METRICS,
		                        API_TABLE_NAME | API_REQUIRED,
		                        API_NO_MEMBER },
			      update[] = { API_RETURN_CONSUMED_CAPACITY,
		                           API_TABLE_NAME | API_REQUIRED,
		                           API_RETURN_VALUES,
		                           API_CONDITIONAL_OPERATOR,
		                           API_RETURN_VALUES_ON_FAILURE,
		                           API_RETURN_COLLECTION_METRICS,
		                           API_KEY | API_REQUIRED,
		                           API_NO_MEMBER },
			      delete[] = {
				      API_RETURN_VALUES,
				      API_CONDITIONAL_OPERATOR,
				      API_RETURN_VALUES_ON_FAILURE,
				      API_RETURN_CONSUMED_CAPACITY,
				      API_RETURN_COLLECTION_METRICS,
				      API_KEY | API_REQUIRED,
				      API_TABLE_NAME | API_REQUIRED,
				      API_NO_MEMBER,
			      };

	if (q->op->kind == API_OP_UPDATE && !q->m[API_KEY].given)
		return update;
	if (!writes_one(q) || api_words(q) == DJSON_CURRENT)
		return NULL;
	return q->op->kind == API_OP_PUT ? put : q->op->kind == API_OP_UPDATE ? update : delete;
}

static bool is_neither(const struct api_req *q, enum api_member m, const char *a, const char *b)
{
	return q->m[m].given && !bytes_is(q->m[m].s, a) && !bytes_is(q->m[m].s, b);
}

const char *api_words_first(const struct api_req *q)
{
	if (q->op->kind == API_OP_QUERY && is_neither(q, API_CONDITIONAL_OPERATOR, "AND", "OR"))
		return "Failed to satisfy constraint: Member must satisfy enum value set: [ALL, OR]"; /* sic */
	if (q->op->kind == API_OP_DELETE && api_words(q) == DJSON_OLDER && q->constraints == 0 &&
	    is_neither(q, API_RETURN_VALUES, "ALL_OLD", "NONE"))
		return API_OLD_OR_NONE;
	return NULL;
}

size_t api_words_length(struct bytes name, enum api_length unit)
{
	size_t n = 0;

	for (size_t i = 0; i < name.n; i++) {
		n += (name.p[i] & 0xc0) != 0x80;
		n += unit == API_LENGTH_UTF16 && name.p[i] >= 0xf0;
	}
	return n;
}

int api_words_shown(struct bytes v, size_t max)
{
	return (int)text_cut(v, max).n;
}
