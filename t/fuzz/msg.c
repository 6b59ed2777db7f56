/* msg: whatever decodes, encodes to the same bytes; everything prints.  Input: u8 index of the type, message. */
#include <assert.h>

#include "proto/msg_compat.h"
#include "t/unit/common/proto/msg_fill.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf again = { 0 }, text = { 0 };
	struct bytes raw = { data + 1, n - 1 };
	unsigned type;

	if (n == 0)
		return 0;
	type = fill_all[data[0] % FILL_COUNT].type;
	if (fill_again(type, raw, MSG_VERSION, &again))
		assert(bytes_eq(raw, buf_view(&again)));
	msg_print(type, raw, MSG_VERSION, &text);
	assert(text.n > 0 && !text.over);
	for (unsigned version = MSG_VERSION_MIN; version < MSG_VERSION; version++) {
		buf_clear(&again), buf_clear(&text);
		msg_compat_down(type, msg_compat_up(type, raw, version, &again), version, &text);
	}
	assert(msg_compat_event_trouble(raw) <= CATALOGUE_TROUBLE_ENDS && msg_compat_event_version(raw).n <= raw.n);
	buf_fini(&again);
	buf_fini(&text);
	return 0;
}
