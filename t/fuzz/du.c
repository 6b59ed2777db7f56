/* What another host says of its home: the kinds add up, and the rows are UTF-8.  The same bytes also serve as autoadmin's report. */
#include <assert.h>
#include <stdlib.h>

#include "cmd/ddb-admin/du/du_show.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct du_node node = { .name = "a", .answered = true, .told = { .streams = n, .obsolete = 9, .log = 7, .lagging = 99 } };
	struct du_sum sum = { .node = &node, .nodes = 1 };
	struct bytes input = { data, n };
	struct msg_usage_home home;
	struct buf out = { 0 };

	if (msg_get_usage_home(input, &home, MSG_VERSION))
		du_sum_home(&sum, "host", home);
	for (size_t i = 0; i < sum.disks; i++) {
		uint64_t bytes = 0;

		for (size_t k = 0; k < DU_KINDS; k++)
			bytes += sum.disk[i].kind[k].bytes;
		assert(bytes == sum.disk[i].total);
		du_show_disk(&sum.disk[i], true, &out);
	}
	du_show_tables(input, true, &out);
	assert(bytes_utf8(buf_view(&out)));
	buf_fini(&out);
	free(sum.disk);
	return 0;
}
