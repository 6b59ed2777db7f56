#include "cmd/ddb-node/leisure.h"

#include "check.h"
#include "proto/msg.h"

#define NOW 5000000u

static enum wal_disk_offer turn(struct leisure *l, unsigned requests, unsigned type, uint64_t now_us)
{
	for (unsigned i = 0; i < requests; i++)
		leisure_request(l, type);
	return leisure_turn_ends(l, 0, now_us);
}

TEST(a_node_that_only_writes_has_time_for_any_batch)
{
	struct leisure l = { 0 };

	CHECK_INT(turn(&l, 0, 0, NOW), WAL_DISK_ANY_BATCH);
	CHECK_INT(turn(&l, 100, MSG_write, NOW), WAL_DISK_ANY_BATCH);
	CHECK_INT(turn(&l, 100, MSG_tx_prepare, NOW), WAL_DISK_ANY_BATCH);
}

TEST(reads_do_not_wait_for_the_syncs_of_many_writers)
{
	static const unsigned reads[] = { MSG_get, MSG_scan, MSG_tx_get, MSG_changes };

	for (size_t i = 0; i < sizeof reads / sizeof *reads; i++) {
		struct leisure l = { 0 };

		CHECK_INT(turn(&l, 1, reads[i], NOW), WAL_DISK_UNSHARED_BATCH);
		CHECK_INT(turn(&l, LEISURE_FEW_REQUESTS + 1, MSG_write, NOW + 1), WAL_DISK_NO_BATCH);
		CHECK_INT(turn(&l, LEISURE_FEW_REQUESTS, MSG_write, NOW + LEISURE_READS_US - 1), WAL_DISK_UNSHARED_BATCH);
		CHECK_INT(turn(&l, 100, MSG_write, NOW + LEISURE_READS_US), WAL_DISK_ANY_BATCH);
	}
}

TEST(queued_requests_never_wait_for_a_sync)
{
	struct leisure l = { 0 };

	CHECK_INT(leisure_turn_ends(&l, 1, NOW), WAL_DISK_NO_BATCH);
}

int main(int argc, char **argv)
{
	X(a_node_that_only_writes_has_time_for_any_batch)
	X(reads_do_not_wait_for_the_syncs_of_many_writers)
	X(queued_requests_never_wait_for_a_sync)
	return check_failures > 0;
}
