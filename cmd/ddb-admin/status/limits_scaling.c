#include "status/limits_scaling.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/namespace.h"

#define PERCENT_DEFAULT 70
#define ANSWER_MS 2000

bool limits_scaling_parse(struct limits_scaling_wish *out, const char *text)
{
	struct bytes rest = bytes_str(text);

	*out = (struct limits_scaling_wish){ 0 };
	if (strcmp(text, "off") == 0)
		return true;
	if (!bytes_u64(text_take_until(&rest, ':'), SCALABLE_UNITS_MAX, &out->min) ||
	    !bytes_u64(text_take_until(&rest, ':'), SCALABLE_UNITS_MAX, &out->max) || out->min == 0 ||
	    out->max < out->min)
		return false;
	rest.n -= rest.n > 1 && rest.p[rest.n - 1] == '%';
	return rest.n == 0 ||
	       (bytes_u64(rest, SCALABLE_PERCENT_MAX, &out->percent) && out->percent >= SCALABLE_PERCENT_MIN);
}

static int compare_keys(const void *pa, const void *pb)
{
	const struct scalable_key *a = pa, *b = pb;
	int c = bytes_cmp(a->table, b->table);

	if (c == 0)
		c = bytes_cmp(a->index, b->index);
	return c != 0 ? c : a->write - b->write;
}

static void keep_target(struct limits_scaling *s, struct bytes record)
{
	struct limits_scaling_target x = { .record = bytes_copy(record) };

	scalable_key_read(&x.key, x.record);
	attr_s(x.record, "TableName", &x.key.table);
	MEM_PUSH(s->v, s->n, x);
}

static void sort_targets(struct limits_scaling *s)
{
	if (s->n > 0)
		qsort(s->v, s->n, sizeof *s->v, compare_keys);
}

static struct limits_scaling_target *find_target(const struct limits_scaling *s, const struct scalable_key *k)
{
	return s->n > 0 ? bsearch(k, s->v, s->n, sizeof *s->v, compare_keys) : NULL;
}

/* record is empty if the target was removed. */
static void replace_target(struct limits_scaling *s, const struct scalable_key *k, struct bytes record)
{
	struct limits_scaling_target *old = find_target(s, k);

	if (old != NULL) {
		free((void *)old->record.p);
		*old = s->v[--s->n];
	}
	if (record.n > 0 && item_check(record))
		keep_target(s, record);
	sort_targets(s);
}

void limits_scaling_fini(struct limits_scaling *s)
{
	while (s->n > 0)
		free((void *)s->v[--s->n].record.p);
	free(s->v);
	s->v = NULL;
}

int limits_scaling_read(struct limits_scaling *s, const char *table, uint64_t patience_ms)
{
	struct rpc_admin q = { .patience_ms = patience_ms, .answer_ms = ANSWER_MS };
	struct bytes record, after = BYTES_LIT("");
	struct msg_admin_done m = { .more = 1 };
	enum result r = RESULT_OK;
	struct buf answer = { 0 };
	struct item_build b;
	struct bytes ns = table != NULL ? namespace_of(bytes_str(table)) : BYTES_NONE;

	item_build_init(&b);
	while (r == RESULT_OK && m.more) {
		item_build_reset(&b);
		item_build_item(&b);
		attr_put_s(&b, "After", after);
		if (table != NULL)
			attr_put_str(&b, "TableName", table);
		item_build_close(&b);
		q.request = admin_scaling_list(ns, item_build_view(&b));
		r = rpc_admin_call(s->rpc, s->cluster, &q, &answer, &m);
		while (r == RESULT_OK && msg_list_next(&m.body, &record) && item_check(record)) {
			attr_s(record, "Position", &after);
			keep_target(s, record);
		}
	}
	item_build_fini(&b);
	buf_fini(&answer);
	sort_targets(s);
	if (r == RESULT_OK || r == RESULT_UNKNOWN_VERB) /* an earlier version has no targets */
		return 0;
	log_warn("the control plane does not respond, so the settings of auto scaling are unknown");
	return DDB_EXIT_UNAVAILABLE;
}

struct bytes limits_scaling_find(const struct limits_scaling *s, const struct scalable_key *k)
{
	const struct limits_scaling_target *x = find_target(s, k);

	return x != NULL ? x->record : BYTES_NONE;
}

/* What the command line cannot say stays as it is, so that Terraform still finds its policy. */
static void put_settings(struct item_build *b, const struct scalable_key *k, const struct limits_scaling_wish *wish,
                         struct bytes old)
{
	attr_put_u64(b, "MinCapacity", wish->min);
	attr_put_u64(b, "MaxCapacity", wish->max);
	attr_copy(b, old, "RoleARN");
	attr_copy(b, old, "PolicyName");
	if (!attr_has(old, "PolicyName"))
		scalable_put_policy_name(b, k);
	scalable_put_policy(b, attr_map(old, "Policy"),
	                    wish->percent > 0 || attr_has(old, "Policy") ? wish->percent : PERCENT_DEFAULT);
}

int limits_scaling_set(struct limits_scaling *s, const struct scalable_key *k, const struct limits_scaling_wish *wish)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	struct item_build b;
	enum result r;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "Action", "Set");
	scalable_key_put(&b, k);
	if (wish->min > 0)
		put_settings(&b, k, wish, limits_scaling_find(s, k));
	item_build_close(&b);
	r = rpc_admin_ask(s->rpc, s->cluster, admin_scaling_change(namespace_of(k->table), item_build_view(&b)),
	                  &answer, &m);
	if (r == RESULT_OK)
		replace_target(s, k, m.body);
	else if (r == RESULT_UNKNOWN_VERB)
		log_err("the active autoadmin is of a version without auto scaling; upgrade all hosts");
	else
		log_err("the auto scaling of %s is not set: %.*s", k->write ? "writes" : "reads",
		        BYTES_ARG(m.text.n > 0 ? m.text : BYTES_LIT("the control plane does not respond")));
	item_build_fini(&b);
	buf_fini(&answer);
	return r == RESULT_OK ? 0 : r == RESULT_INVALID || r == RESULT_LIMIT ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
}
