#include "format/lost_range.h"

#include <inttypes.h>

#include "base/timestamp.h"
#include "data/attr.h"
#include "format/job_state.h"
#include "format/object.h"

#define KIND "loss"

static void report_event(struct archive *a, struct bytes name, const struct lost_range *l)
{
	struct buf text = { 0 };

	buf_fmt(&text, "table %.*s, partition %" PRIu64 ": the archive is damaged, and the times from ",
	        BYTES_ARG(name), l->group);
	timestamp_print(&text, l->from);
	buf_str(&text, " to ");
	timestamp_print(&text, l->to);
	buf_str(&text, " are lost; a new snapshot restores later ones");
	archive_event(a, buf_view(&text));
	buf_fini(&text);
}

int lost_range_record(struct archive *a, struct bytes table_name, const struct lost_range *l)
{
	char id[JOB_STATE_ID_MAX];
	struct item_build b;
	int code;

	job_state_id(id);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Table", l->table);
	attr_put_u64(&b, "Group", l->group);
	attr_put_u64(&b, "From", l->from);
	attr_put_u64(&b, "To", l->to);
	item_build_name(&b, BYTES_LIT("Why")), item_build_b(&b, l->why);
	item_build_close(&b);
	code = job_state_create(a, KIND, id, &b);
	item_build_fini(&b);
	report_event(a, table_name, l);
	return code;
}

struct range_listing {
	struct archive *a;
	int (*each)(void *arg, const struct lost_range *l);
	void *arg;
	struct item_build one;
	int code;
};

static bool on_record(void *arg, const char *id)
{
	struct range_listing *l = arg;
	struct bytes is;

	l->code = job_state_get(l->a, KIND, id, &l->one);
	if (l->code != 0)
		return false;
	is = item_build_view(&l->one);
	l->code = l->each(l->arg, &(struct lost_range){ attr_number(is, "Table"), attr_number(is, "Group"),
	                                                attr_number(is, "From"), attr_number(is, "To"),
	                                                object_bytes(is, "Why") });
	return l->code == 0;
}

int lost_range_each(struct archive *a, int (*each)(void *arg, const struct lost_range *l), void *arg)
{
	struct range_listing l = { .a = a, .each = each, .arg = arg };
	int code;

	item_build_init(&l.one);
	code = job_state_list(a, KIND, on_record, &l);
	item_build_fini(&l.one);
	return code != 0 ? code : l.code;
}
