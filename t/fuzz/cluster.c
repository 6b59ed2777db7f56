/* cluster: any text as the file `cluster` of a home is refused with the reason, or comes out the same when printed and read again. */
#include "home/cluster.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf why = { 0 }, once = { 0 }, twice = { 0 };
	struct cluster c = { 0 }, again = { 0 };

	if (cluster_parse((struct bytes){ data, n }, &c, &why)) {
		cluster_print(&c, &once);
		assert(cluster_parse(buf_view(&once), &again, &why));
		cluster_print(&again, &twice);
		assert(bytes_eq(buf_view(&once), buf_view(&twice)));
	} else {
		assert(why.n > 0 && c.nodes_n == 0);
	}
	cluster_fini(&c);
	cluster_fini(&again);
	buf_fini(&why);
	buf_fini(&once);
	buf_fini(&twice);
	return 0;
}
