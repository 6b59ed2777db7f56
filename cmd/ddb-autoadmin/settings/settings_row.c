#include "settings/settings_row.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "catalogue/state.h"
#include "control/level.h"
#include "env/reply.h"
#include "events/events.h"
#include "proto/format_level.h"

bool settings_row_load(struct autoadmin *a, struct bytes row)
{
	settings_row_clear(a);
	return settings_msg_get_doc(attr_body(row, "document", ITEM_B), &a->settings_row->doc);
}

void settings_row_clear(struct autoadmin *a)
{
	settings_msg_fini(&a->settings_row->doc);
}

bool settings_row_archives_all(const struct autoadmin *a)
{
	const struct bytes *line = settings_list_find(&a->settings_row->doc.list, SETTINGS_DOC_ARCHIVE);

	if (!settings_msg_keeps(&a->settings_row->doc, SETTINGS_PART_ARCHIVE))
		return a->state->archives_all || cluster_archives_all(a->options.cluster);
	return line != NULL && (bytes_starts(*line, BYTES_LIT("s3:")) || bytes_starts(*line, BYTES_LIT("\"s3:")));
}

struct changing {
	uint64_t conn, rid, expect;
	struct settings_doc doc;
	char *event;
};

/* Returns false, for build_change. */
static bool answer(struct autoadmin *a, struct changing *c, enum result r, const char *text)
{
	reply_result(a, c->conn, c->rid, r, text);
	settings_msg_fini(&c->doc);
	free(c->event);
	free(c);
	return false;
}

static bool build_change(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	const struct settings_doc *now = &a->settings_row->doc;
	struct changing *c = arg;
	struct buf raw = { 0 };
	struct item_build *b;

	if (c->doc.stamp == now->stamp)
		return answer(a, c, RESULT_OK, NULL); /* the request was repeated */
	if (c->expect != now->stamp || c->doc.list.version != now->list.version + 1)
		return answer(a, c, RESULT_CONDITION_FAILED, "another command has changed the settings; try again");
	if (settings_msg_demands_key(now) && !settings_msg_demands_key(&c->doc))
		return answer(a, c, RESULT_INVALID, "encryption cannot be turned off");
	settings_msg_put_doc(&raw, &c->doc);
	b = catalogue_row(a, "settings", BYTES_LIT("cluster"));
	item_build_name(b, BYTES_LIT("document")), item_build_b(b, buf_view(&raw));
	catalogue_put(a, w, NULL);
	buf_fini(&raw);
	return true;
}

static void on_changed(struct autoadmin *a, void *arg, enum result r)
{
	struct changing *c = arg;

	if (r == RESULT_OK) {
		settings_row_clear(a);
		a->settings_row->doc = c->doc;
		c->doc = (struct settings_doc){ 0 };
		events_say(a, "settings", NULL, "changed: %s", c->event);
	}
	answer(a, c, r, r == RESULT_OK ? NULL : "the change could not be written to the catalogue; try again");
}

void settings_row_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                                 const struct msg_settings_change *q)
{
	struct changing *c = mem_copy(&(struct changing){ .conn = conn, .rid = rid }, sizeof *c);
	struct buf why = { 0 };
	enum result r;

	if (m->body.n > 0 &&
	    (!settings_msg_is_text(q->event) || !settings_msg_get_doc(q->doc, &c->doc) || c->doc.stamp == 0)) {
		answer(a, c, RESULT_INVALID, "the new settings are malformed, or larger than 256 KB");
		return;
	}
	c->expect = q->expect;
	c->event = mem_copy(q->event.p, q->event.n);
	r = level_need(a, FORMAT_LEVEL_SETTINGS, "settings of the cluster", &why);
	buf_u8(&why, 0);
	if (r != RESULT_OK || m->body.n == 0)
		answer(a, c, r, (const char *)why.p);
	else if (!changes_queue(a, &(struct change){ .build = build_change, .done = on_changed, .arg = c }))
		answer(a, c, RESULT_OVERLOADED, "too many changes are queued; try again");
	buf_fini(&why);
}
