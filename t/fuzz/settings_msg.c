/* settings_msg: any bytes as the cluster's settings, as a report, and a change.  What is accepted is written alike. */
#include <assert.h>

#include "common/settings/settings_lines.h"

static void as_doc(struct bytes input)
{
	struct buf again = { 0 }, why = { 0 };
	struct cluster c = { 0 };
	struct settings_doc d;

	if (!settings_msg_get_doc(input, &d))
		return;
	settings_msg_put_doc(&again, &d);
	assert(bytes_eq(buf_view(&again), input));
	cluster_set_region(&c, "us-east-1");
	if (settings_lines_apply(&d, &c, &why)) {
		settings_lines_store(&d, &c, SETTINGS_PART_ARCHIVE);
		settings_lines_store(&d, &c, SETTINGS_PART_PEERS);
	}
	cluster_fini(&c);
	settings_msg_fini(&d);
	buf_fini(&again);
	buf_fini(&why);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes input = { data, n };
	struct msg_settings_change change;
	struct msg_settings_report report;
	struct buf again = { 0 };
	uint8_t room[SETTINGS_TEXT_MAX];

	assert(settings_msg_is_text(settings_msg_text(input, room)));
	assert(!settings_msg_is_text(input) || bytes_eq(settings_msg_text(input, room), input));
	as_doc(input);
	if (msg_get_settings_change(input, &change, MSG_VERSION))
		as_doc(change.doc);
	if (msg_get_settings_report(input, &report, MSG_VERSION) && settings_msg_is_report(&report)) {
		msg_put_settings_report(&again, &report, MSG_VERSION);
		assert(bytes_eq(buf_view(&again), input));
	}
	buf_fini(&again);
	return 0;
}
