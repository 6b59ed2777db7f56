#include "balance/lost_streams.h"

#include "balance/group_view.h"
#include "events/troubles.h"

/* One member has found no other with the records, and none says that it has them. */
static bool has_lost_records(const struct group_view *g)
{
	bool lost = false;

	for (uint32_t i = 0; i < g->n; i++) {
		const struct replica_report *s = g->node[i] != NULL ? replicas_on(g->node[i], g->p->group) : NULL;

		if (s == NULL || s->applied == 0 || s->role == PX_LOG)
			continue;
		if (s->history == MSG_HISTORY_WHOLE)
			return false;
		lost |= s->stream_lost;
	}
	return lost;
}

static void report_group(struct aa *a, void *arg, struct group_view *g)
{
	struct buf text = { 0 };

	(void)arg;
	if (g->t == NULL || !has_lost_records(g))
		return;
	buf_fmt(&text,
	        "the stream of table %.*s has lost records, because no replica has the whole change log; readers that "
	        "have missed them must read the table again",
	        BYTES_ARG(g->t->t.name));
	troubles_set(a, TROUBLES_STREAM, g->t->t.name, buf_view(&text));
	buf_fini(&text);
}

void lost_streams_report(struct aa *a)
{
	group_view_each(a, report_group, NULL);
	troubles_end_others(a, TROUBLES_STREAM);
}
