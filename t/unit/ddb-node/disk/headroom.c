/* Nodes that share a disk agree on whether it is full.  They use real locks, and a disk whose figures the test sets. */
#include "cmd/ddb-node/disk/headroom.h"

#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/file.h"
#include "check.h"
#include "cmd/ddb-node/disk/room.h"

#define MB ((uint64_t)1 << 20)
#define NODES 3

static char home[32];
static struct room node[NODES];
static struct room_needs needs[NODES];
static uint64_t free_mb;

/* Replaces that of the C library.  A disk of this size has a floor of 256 MB, and takes puts again at 320 MB. */
int statvfs(const char *path, struct statvfs *fs)
{
	(void)path;
	*fs = (struct statvfs){ .f_frsize = MB, .f_blocks = 10000, .f_bfree = free_mb, .f_bavail = free_mb };
	return 0;
}

static void open_node(unsigned i)
{
	needs[i] = (struct room_needs){ 0 };
	room_open(&node[i], home, "/"); /* the directory only selects the device */
}

static void begin(void)
{
	file_stop_syncing(); /* so there is no reserve */
	strcpy(home, "/tmp/ddb-headroom-XXXXXX");
	CHECK(mkdtemp(home) != NULL);
	free_mb = 5000;
	for (unsigned i = 0; i < NODES; i++)
		open_node(i);
}

static void end(void)
{
	for (unsigned i = 0; i < NODES; i++)
		room_close(&node[i]);
	CHECK(rmdir(home) == 0);
}

static bool is_full(unsigned i, uint64_t mb)
{
	free_mb = mb;
	room_check(&node[i], &needs[i], 0);
	return node[i].is.takes != MSG_ROOM_FOR_ALL;
}

/* The number of nodes that find the disk full when each has checked twice. */
static unsigned full_nodes(uint64_t mb)
{
	unsigned n = 0;

	for (unsigned i = 0; i < 2 * NODES; i++)
		n += is_full(i % NODES, mb) && i >= NODES;
	return n;
}

TEST(a_dip_that_one_node_has_seen_counts_for_all)
{
	begin();
	CHECK_INT(full_nodes(300), 0);
	CHECK(is_full(2, 250));
	CHECK_INT(full_nodes(300), NODES);
	CHECK_INT(full_nodes(319), NODES);
	CHECK_INT(full_nodes(320), 0);
	CHECK_INT(full_nodes(300), 0);
	end();
}

TEST(so_do_the_unflushed_writes_of_one_node)
{
	begin();
	needs[2].unflushed_bytes = 30 * MB;
	CHECK_INT(full_nodes(346), 0);
	CHECK_INT(full_nodes(345), NODES);
	CHECK_INT(full_nodes(409), NODES);
	needs[2].unflushed_bytes = 0;
	CHECK_INT(full_nodes(409), 0);
	end();
}

TEST(and_a_segment_for_which_one_node_has_no_room)
{
	begin();
	needs[1].lacks_segment = true;
	CHECK_INT(full_nodes(400), NODES);
	needs[1].lacks_segment = false;
	CHECK_INT(full_nodes(400), 0);
	end();
}

TEST(a_node_that_restarts_learns_that_the_disk_is_full)
{
	begin();
	CHECK_INT(full_nodes(250), NODES);
	free_mb = 300;
	for (unsigned i = 0; i < NODES; i++) {
		room_close(&node[i]);
		open_node(i);
		CHECK(is_full(i, 300));
		CHECK_INT(full_nodes(300), NODES);
	}
	end();
}

TEST(a_node_that_hangs_does_not_keep_a_disk_full_that_has_room)
{
	begin();
	CHECK_INT(full_nodes(250), NODES);
	CHECK(!is_full(0, 320));
	CHECK(!is_full(1, 320));
	end();
}

TEST(headroom_concerns_only_the_others_on_its_device_and_ends_with_its_owner)
{
	struct headroom mine, beside, before, after;

	begin();
	headroom_open(&mine, home, UINT32_MAX - 1);
	headroom_open(&beside, home, UINT32_MAX - 1);
	headroom_open(&before, home, UINT32_MAX - 2);
	headroom_open(&after, home, UINT32_MAX);
	headroom_set(&mine, UINT64_MAX);
	CHECK(headroom_of_others_exceeds(&beside, MB << 20));
	CHECK(!headroom_of_others_exceeds(&mine, 0));
	CHECK(!headroom_of_others_exceeds(&before, UINT64_MAX));
	CHECK(!headroom_of_others_exceeds(&after, 0));
	headroom_set(&mine, MB);
	CHECK(headroom_of_others_exceeds(&beside, MB - 1));
	CHECK(!headroom_of_others_exceeds(&beside, MB));
	headroom_close(&mine);
	CHECK(!headroom_of_others_exceeds(&beside, 0));
	headroom_close(&beside);
	headroom_close(&before);
	headroom_close(&after);
	end();
}

CHECK_MAIN(X(a_dip_that_one_node_has_seen_counts_for_all) X(so_do_the_unflushed_writes_of_one_node)
                   X(and_a_segment_for_which_one_node_has_no_room) X(a_node_that_restarts_learns_that_the_disk_is_full)
                           X(a_node_that_hangs_does_not_keep_a_disk_full_that_has_room)
                                   X(headroom_concerns_only_the_others_on_its_device_and_ends_with_its_owner))
