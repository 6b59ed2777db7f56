/* handover: the record of format 1, which every later version must read. */
#include "cmd/ddb-up/handover/handover.h"

#include <string.h>

#include "base/file.h"
#include "check.h"

#define GOLDEN "t/golden/handover-v1.bin"

TEST(format_1_is_read_and_written)
{
	struct buf golden = { 0 }, again = { 0 };
	struct handover h;

	CHECK(file_read(GOLDEN, &golden) == 0);
	CHECK(handover_get(buf_view(&golden), &h));
	CHECK(h.role == HANDOVER_REGION && strcmp(h.home, "/h") == 0 && h.port == 80 && h.routers == 2 && h.detach);
	CHECK(h.fd[HANDOVER_LOCK] == 3 && h.fd[HANDOVER_MEMORY_LOCK] == -1 && h.fd[HANDOVER_BOARD] == 11);
	CHECK(h.children_n == 1 && strcmp(h.children[0].dir, "/new") == 0 && h.children[0].theirs == 13);
	CHECK(h.sockets_n == 1 && h.sockets[0].fd == 14 && h.sockets[0].listens);
	CHECK(h.regions_n == 1 && strcmp(h.regions[0].host, "::1") == 0 && h.regions[0].pid == 101);
	handover_put(&h, &again);
	CHECK(bytes_eq(buf_view(&golden), buf_view(&again)));
	handover_fini(&h);
	buf_fini(&golden);
	buf_fini(&again);
}

static bool is_accepted(const struct buf *record, size_t n)
{
	struct handover h;
	bool accepted = handover_get((struct bytes){ record->p, n }, &h);

	handover_fini(&h);
	return accepted;
}

TEST(a_record_that_is_cut_or_longer_or_of_another_format_is_refused)
{
	struct buf record = { 0 };

	CHECK(file_read(GOLDEN, &record) == 0);
	for (size_t n = 0; n < record.n; n++)
		CHECK(!is_accepted(&record, n));
	buf_u8(&record, 0);
	CHECK(!is_accepted(&record, record.n));
	record.p[strlen("ddbH")]++;
	CHECK(!is_accepted(&record, record.n - 1));
	buf_fini(&record);
}

CHECK_MAIN(X(format_1_is_read_and_written) X(a_record_that_is_cut_or_longer_or_of_another_format_is_refused))
