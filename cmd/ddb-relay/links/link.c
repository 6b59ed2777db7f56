#include "links/link.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/timestamp.h"
#include "data/global.h"

void link_init(struct link *l, struct sink *sink, const struct msg_relay_link *saved)
{
	l->source = (struct source){ .sink = sink, .region = bytes_copy(saved->region), .joined = saved->joined };
	cursors_init(&l->cursors, &l->source, saved->cursors);
	fill_init(&l->fill, &l->source);
	if (saved->filling)
		fill_begin(&l->fill, (struct fill_need){ saved->origin, saved->since }, saved->from);
	else if (!cursors_state(&l->cursors).started)
		fill_begin(&l->fill, (struct fill_need){ global_region_id(saved->region), saved->applied }, BYTES_NONE);
}

void link_fini(struct link *l)
{
	fill_fini(&l->fill);
	cursors_fini(&l->cursors);
	buf_fini(&l->ahead_until);
	free((void *)l->source.region.p);
}

/* Cursors that have not started say nothing; a fill is due then, and knows what is missing. */
struct fill_need link_need(const struct link *l)
{
	struct cursors_state s = cursors_state(&l->cursors);
	struct fill_need own = { global_region_id(l->source.region), s.started ? s.earliest : UINT64_MAX };

	return l->fill.due ? fill_need_both(own, l->fill.need) : own;
}

/* The lost changes may be of keys that have moved to other partitions since, so all cursors begin again. */
void link_bridge_gap(struct link *l)
{
	static const char *const causes[] = {
		[CURSORS_TRIMMED] = "no longer has changes that this region needs",
		[CURSORS_FORKED] = "was restored from an older copy",
		[CURSORS_OUTDATED] = "shows that this region was restored from an older copy",
	};

	log_warn("table %.*s: region %.*s %s; scanning its whole replica to catch up",
	         BYTES_ARG(l->source.sink->table.name), BYTES_ARG(l->source.region), causes[l->cursors.gap]);
	fill_begin(&l->fill, link_need(l), BYTES_NONE);
	cursors_restart(&l->cursors);
}

void link_step(struct link *l, bool may_fill)
{
	cursors_step(&l->cursors);
	if (l->fill.due)
		fill_step(&l->fill, may_fill && l->source.agrees && cursors_state(&l->cursors).started);
}

void link_save(const struct link *l, struct buf *list)
{
	struct msg_relay_link m = { .region = l->source.region,
		                    .joined = l->source.joined,
		                    .applied = link_need(l).since };
	struct buf cursors = { 0 }, witnesses = { 0 };

	if (l->fill.due) {
		m.filling = 1;
		m.origin = l->fill.need.origin;
		m.since = l->fill.need.since;
		m.from = l->fill.pipeline.done.key;
	}
	cursors_save(&l->cursors, &cursors);
	m.cursors = buf_view(&cursors);
	MSG_LIST_PUT(list, relay_link, &m, MSG_VERSION);
	if (cursors_save_witnesses(&l->cursors, &witnesses)) {
		m = (struct msg_relay_link){
			.region = m.region, .joined = m.joined, .applied = m.applied, .from = buf_view(&witnesses)
		};
		MSG_LIST_PUT(list, relay_link, &m, MSG_VERSION);
	}
	buf_fini(&cursors);
	buf_fini(&witnesses);
}

bool link_report(struct link *l, struct msg_relay_report *out)
{
	const struct sink *sink = l->source.sink;
	struct cursors_state s = cursors_state(&l->cursors);
	struct msg_relay_report m = { .table = sink->table.id, .region = l->source.region, .lag_ms = s.lag_ms };
	const char *trouble = s.trouble;

	if (trouble == NULL && l->fill.due)
		trouble = retry_trouble(&l->fill.pipeline.retry, sink_now(sink));
	if (trouble != NULL) {
		m.state = MSG_LINK_FAILING;
		m.text = bytes_str(trouble);
	} else if (l->fill.due) {
		m.state = MSG_LINK_FILLING;
		m.percent = (uint8_t)fill_percent(&l->fill);
	} else if (s.ahead) {
		buf_clear(&l->ahead_until);
		timestamp_print_seconds(&l->ahead_until, s.latest < TIMESTAMP_MAX ? s.latest : TIMESTAMP_MAX);
		m.text = buf_view(&l->ahead_until);
	}
	if (m.state == MSG_LINK_FOLLOWING && l->source.earlier_until != 0)
		m.hint = MSG_LINK_EARLIER;
	*out = m;
	return !s.inherited;
}
