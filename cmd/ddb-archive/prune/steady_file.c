#include "prune/steady_file.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "data/attr.h"
#include "format/object.h"
#include "os/compat.h"
#include "prune/steady.h"

/* A failure is only logged, because prune must work on a full disk. */
static void save(const char *path, const struct steady *s, const char *boot, uint64_t uptime)
{
	struct item_build head;
	struct buf raw = { 0 };

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Time", s->time);
	attr_put_u64(&head, "Leap", s->leap);
	attr_put_u64(&head, "Waited", s->waited);
	attr_put_u64(&head, "Uptime", uptime);
	item_build_name(&head, BYTES_LIT("Boot")), item_build_b(&head, bytes_str(boot));
	item_build_close(&head);
	object_make(&head, BYTES_NONE, &raw);
	file_replace(path, buf_view(&raw), FILE_DURABLE);
	item_build_fini(&head);
	buf_fini(&raw);
}

uint64_t steady_file_advance(const struct archive *a, uint64_t wall, const struct prune_options *o)
{
	char *path = archive_state_file(a, "clock"), boot[CLOCK_BOOT_ID_MAX];
	uint64_t uptime = clock_us(), elapsed = 0;
	struct buf raw = { 0 };
	struct last_run last;
	struct bytes head;
	struct steady s;

	clock_boot_id(boot);
	if (o->trust_clock && !o->dry_run) {
		s = (struct steady){ .time = wall };
	} else if (file_read(path, &raw) == 0 && object_open(buf_view(&raw), &head, NULL)) {
		s = (struct steady){ attr_number(head, "Time"), attr_number(head, "Leap"),
			             attr_number(head, "Waited") };
		if (bytes_is(object_bytes(head, "Boot"), boot) && uptime > attr_number(head, "Uptime"))
			elapsed = uptime - attr_number(head, "Uptime");
	} else {
		/* Without the file, prune's last run gives the time.  If it is damaged, that run may follow a leap. */
		s = (struct steady){ .time = raw.n == 0 && cron_last(a, "prune", &last)
			                             ? last.ran
			                             : compat_birth_s(a->home) * 1000000 };
	}
	steady_advance(&s, wall, elapsed);
	save(path, &s, boot, uptime); /* also in a dry run, which counts as a last run */
	buf_fini(&raw);
	free(path);
	return o->trust_clock ? wall : s.time;
}
