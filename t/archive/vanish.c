/* vanish: the bucket is emptied, or replaced by an older copy.  Later the lost objects are copied over the new ones. */
#include <unistd.h>

#include "archive.h"
#include "folder/folder.h"
#include "timeline/timeline.h"

static struct storage older, lost;

static void copy_all(struct storage *to, const struct storage *from)
{
	for (size_t i = 0; i < from->n; i++)
		storage_put(to, &from->v[i]);
}

/* The agents' idle heartbeats.  They give each home a recent commit, by which it notices the loss. */
static void beat_on_all_hosts(void)
{
	world.visited = world.site;
	for (unsigned host = 0; host < HOSTS; host++) {
		struct archive a;

		if (timeline_open(&a, &(struct archive_options){ .home = world.site->home[host] }) != 0 ||
		    folder_commit(&a, NULL, NULL) != 0)
			world_fail("progress: a heartbeat fails: %s", a.why);
		timeline_close(&a);
	}
}

static void put_back(void)
{
	world_say("the lost objects are copied back");
	copy_all(&world.bucket, &lost);
}

void vanish_delete_notices(void)
{
	for (unsigned host = 0; host < HOSTS; host++) {
		struct archive a;

		archive_open(&a, &(struct archive_options){ .home = world.site->home[host] });
		unlink(archive_state_path(&a, "vanished"));
		archive_close(&a);
	}
}

bool vanish_end(void)
{
	if (world.count.vanishings == 0)
		return false;
	put_back();
	vanish_delete_notices();
	return true;
}

void vanish_act(void)
{
	if (world.count.vanishings > 0) {
		put_back();
	} else if (world_chance(400)) {
		world_say("the bucket is copied, to replace it later");
		older.n = 0;
		copy_all(&older, &world.bucket);
	} else {
		storage_land_late_requests(UINT64_MAX); /* a late DELETE would damage the older copy */
		beat_on_all_hosts();
		world_say("the bucket is replaced by one with %zu objects", older.n);
		world.count.vanishings++;
		world.damaged = world.now; /* uploads that are not committed yet vanish, too */
		copy_all(&lost, &world.bucket);
		world.bucket.n = 0;
		copy_all(&world.bucket, &older);
		beat_on_all_hosts();
	}
}
