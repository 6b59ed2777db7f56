/* agent_records: finds one record, and lists records. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent_impl.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "export/export.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "import/import.h"

#define LIST_MAX 100

const char *const agent_kind_names[AGENT_KINDS] = { BACKUP_KIND, EXPORT_KIND, IMPORT_KIND, JOB_STATE_BULK };

bool agent_may_see(struct bytes name, struct bytes record)
{
	return namespace_has(namespace_of(name), object_bytes(record, "TableName"));
}

/* Extract the id from an ARN that ends with /KIND/ID, or with AGENT_BULK_MARK and the id.  NULL: no such ARN. */
static const char *id_of(struct bytes arn, const char *kind, char id[JOB_STATE_ID_MAX])
{
	char *mark = strcmp(kind, JOB_STATE_BULK) == 0 ? mem_str(AGENT_BULK_MARK) : mem_fmt("/%s/", kind);
	size_t n = 0, m = strlen(mark);
	bool is;

	while (n < arn.n && arn.p[arn.n - n - 1] != '/')
		n++;
	is = n > 0 && n < JOB_STATE_ID_MAX && arn.n >= n + m && memcmp(arn.p + arn.n - n - m, mark, m) == 0;
	free(mark);
	if (!is)
		return NULL;
	snprintf(id, JOB_STATE_ID_MAX, "%.*s", (int)n, (const char *)arn.p + arn.n - n);
	return job_state_is_id(id) ? id : NULL;
}

void agent_copy_without(struct agent_request *q, struct bytes record, const char *attribute)
{
	struct bytes name;
	struct value v;

	item_build_reset(&q->build);
	item_build_item(&q->build);
	for (struct item_iter it = item_iter(record); item_next_pair(&it, &name, &v);)
		if (!bytes_is(name, attribute))
			item_build_name(&q->build, name), item_build_raw(&q->build, v.raw);
}

/* --- one record --------------------------------------------------------------------------------------------------- */

/* A predecessor that cannot be read matters only if no other has the record. */
static int get_from_any(struct agent_request *q, struct archive *of)
{
	struct predecessor_walk w = { .view = *q->a };
	int code = q->kind->get(q, q->a);

	if (code == DDB_EXIT_NEGATIVE)
		w = predecessor_walk_begin(q->a);
	while (code != 0 && predecessor_walk_next(&w)) {
		int found = folder_refresh(&w.view);

		found = found == 0 ? q->kind->get(q, &w.view) : found;
		code = found != DDB_EXIT_NEGATIVE ? found : code;
	}
	*of = w.view;
	return predecessor_walk_end(&w) != 0 ? w.code : code;
}

bool agent_find(struct agent_request *q, struct bytes arn, struct archive *of)
{
	int code = id_of(arn, q->kind->name, q->id) != NULL ? get_from_any(q, of) : DDB_EXIT_NEGATIVE;

	if (code == 0 && bytes_eq(object_bytes(item_build_view(&q->build), q->kind->arn), arn) &&
	    agent_may_see(q->m.name, item_build_view(&q->build)))
		return true;
	if (code == 0 || code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, q->kind->none, q->kind->not_found, arn);
	else
		agent_fail(q, code);
	return false;
}

/* --- lists -------------------------------------------------------------------------------------------------------- */

const struct records *agent_listing(struct agent_request *q)
{
	size_t i = 0;
	int code;

	while (strcmp(agent_kind_names[i], q->kind->name) != 0)
		i++;
	code = listing_update(&q->g->listing[i], q->a, q->kind->name, q->came_ms);
	if (code != 0)
		agent_fail(q, code);
	return code == 0 ? &q->g->listing[i].all : NULL;
}

/* A damaged record is left out.  If this host lacks a key, the whole request fails. */
static void put_page(struct agent_request *q)
{
	const struct records *all = agent_listing(q);
	uint32_t left = q->m.limit > 0 && q->m.limit < LIST_MAX ? q->m.limit : LIST_MAX;
	const struct agent_kind *k = q->kind;

	for (size_t n = 0; all != NULL && n < all->n && !q->more && q->result == RESULT_OK; n++) {
		size_t i = k->newest_first ? all->n - 1 - n : n;
		const struct record *r = &all->v[i];

		if (q->id[0] != '\0' && (k->newest_first ? strcmp(r->id, q->id) >= 0 : strcmp(r->id, q->id) <= 0))
			continue;
		if (r->code == DDB_EXIT_REFUSED)
			agent_fail_for(q, r->code, r->why);
		if (r->code != 0 || !agent_may_see(q->m.name, r->item) || !k->select(q, all, i))
			continue;
		q->more = left-- == 0;
		if (!q->more)
			buf_lenbytes(&q->body, item_build_view(&q->build));
	}
}

void agent_list(struct agent_request *q)
{
	id_of(q->m.name, q->kind->name, q->id); /* the last record of the previous page */
	agent_defer(q, AGENT_LISTINGS, put_page, agent_finish);
}
