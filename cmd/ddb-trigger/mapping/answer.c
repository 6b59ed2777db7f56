#include "mapping/answer.h"

#include <stdlib.h>
#include <string.h>

#include "client/client_error.h"
#include "json/json_member.h"

bool answer_is_blank(struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if (memchr(" \t\r\n", text.p[i], 4) == NULL)
			return false;
	return true;
}

/* A list of failures without its object would pass for success, so only an empty list is accepted. */
static const char *check_form(struct bytes text)
{
	const char *why = NULL;
	struct json_read r;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	if (json_read_next(&r) == JSON_ARRAY && json_read_next(&r) != JSON_ARRAY_END)
		why = "its response is a list, not an object with batchItemFailures";
	if (!json_read_finish(&r))
		why = "its response is not one JSON value (a command must log to standard error)";
	json_read_fini(&r);
	return why;
}

/* The index of the record that a failure names, or b.n.  Failures tend to be in order, so begin at the last one. */
static size_t find_record(struct bytes failure, struct event_batch b, size_t last)
{
	char *sequence = json_member_text(failure, "itemIdentifier");
	size_t found = b.n;

	for (size_t i = 0; sequence != NULL && i < b.n && found == b.n; i++)
		if (strcmp(b.v[(last + i) % b.n]->sequence, sequence) == 0)
			found = (last + i) % b.n;
	free(sequence);
	return found;
}

static const char *read_failures(struct json_read *r, struct event_batch b, size_t *first)
{
	struct bytes failure;
	size_t at = 0;

	if (json_read_next(r) != JSON_ARRAY)
		return "batchItemFailures is not a list";
	for (size_t n = 0; json_read_next(r) != JSON_ARRAY_END && json_read_raw(r, &failure); n++) {
		if (n == EVENT_RECORDS_MAX)
			return "batchItemFailures is longer than any batch";
		at = find_record(failure, b, at);
		if (at == b.n)
			return "an itemIdentifier is missing, or is not the SequenceNumber of a record in the batch";
		if (at < *first)
			*first = at;
	}
	return NULL;
}

size_t answer_successes(struct bytes text, struct event_batch b, const char **why)
{
	struct json_read r;
	struct bytes list;
	size_t first = b.n;

	*why = answer_is_blank(text) ? NULL : check_form(text);
	if (*why == NULL && json_member(text, "batchItemFailures", &list)) {
		json_read_init(&r, list, JSON_DEPTH_MAX);
		*why = read_failures(&r, b, &first);
		json_read_fini(&r);
	}
	if (*why != NULL)
		return 0;
	if (first < b.n)
		*why = "it reported batchItemFailures";
	return first;
}

bool answer_is_error(struct bytes text)
{
	struct bytes raw;

	return json_member(text, "errorType", &raw) || client_error_says(text, CAUSE_TASK_TIMED_OUT);
}
