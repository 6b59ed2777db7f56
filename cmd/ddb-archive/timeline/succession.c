#include "timeline/succession.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/backup.h"
#include "format/predecessor.h"
#include "timeline/guard.h"
#include "timeline/heartbeat.h"

#define WATCH_PACE WAIT_EVERY(500)

static int read_newest(const struct archive *view, struct heartbeat *out)
{
	enum repo_result r = heartbeat_newest(view, out);

	/* The serial number tells enough of a folder whose key is missing. */
	return r == REPO_OK || r == REPO_NO_KEY ? 0 : archive_failed(view, view->id, r);
}

int succession_state(struct archive *a, const char *folder, enum succession_state *out)
{
	struct archive view = predecessor_view(a, folder);
	struct heartbeat newest = { .is.serial = 0 };
	bool has;
	int code = archive_has_folder(&view, &has);

	if (code == 0)
		code = read_newest(&view, &newest);
	*out = has ? SUCCESSION_INHERITED : SUCCESSION_ABSENT;
	if (code == 0 && strcmp(newest.successor, a->id) == 0) {
		*out = SUCCESSION_TAKEN;
		guard_allow(a, folder);
	}
	return code;
}

/* --- taking over -------------------------------------------------------------------------------------------------- */

struct signs {
	struct heartbeat newest;
	uint64_t written; /* an earlier version shows only this */
};

static int read_signs(struct archive *view, struct signs *out)
{
	int code = read_newest(view, &out->newest);

	return code == 0 ? predecessor_last_written(view, &out->written) : code;
}

int succession_watch(struct archive *view, enum succession_life *out)
{
	struct signs first, now;
	uint64_t ms;
	struct wait w;
	int code = read_signs(view, &first);

	*out = code == 0 && first.newest.is.serial > 0 ? SUCCESSION_SILENT : SUCCESSION_UNKNOWN;
	if (code != 0 || (*out == SUCCESSION_UNKNOWN && first.written == 0))
		return code;
	ms = first.newest.is.interval_ms;
	ms = claim_silence_ms(ms > 0 ? MIN(ms, HEARTBEAT_INTERVAL_MS_MAX) : HEARTBEAT_INTERVAL_MS_MAX);
	log_info("watching the archive for %.0f s, to see whether other hosts still write to it", (double)ms / 1000);
	w = wait_begin(ms, WATCH_PACE);
	while (*out != SUCCESSION_ALIVE && rpc_retry(view->link, &w) && (code = read_signs(view, &now)) == 0)
		if (now.newest.is.serial != first.newest.is.serial || now.written != first.written)
			*out = SUCCESSION_ALIVE;
	return code;
}

/* owner: the timeline that owns the folder. */
static int check_owner_is_gone(struct archive *a, const char *folder, const char *owner)
{
	struct archive view = predecessor_view(a, owner);
	enum succession_life life;
	int code = succession_watch(&view, &life);

	if (code != 0 || life != SUCCESSION_ALIVE)
		return code;
	log_err("nothing has changed: the cluster that owns the archive %s still runs, and would lose its backups to "
	        "this one; stop it for good, or give --force",
	        folder);
	return DDB_EXIT_NEGATIVE;
}

int succession_take_over(struct archive *a, const char *folder, bool force)
{
	struct archive view = predecessor_view(a, folder);
	struct heartbeat h;
	enum repo_result r;
	int code = read_newest(&view, &h);

	if (code != 0 || strcmp(h.successor, a->id) == 0)
		return code;
	if (!force)
		code = check_owner_is_gone(a, folder, h.successor[0] != '\0' ? h.successor : folder);
	if (code == 0)
		code = guard_beat(a);
	if (code != 0)
		return code;
	h.is.serial = MAX(h.is.serial + 1, ARCHIVE_TAKE_OVER);
	memcpy(h.successor, a->id, sizeof h.successor);
	r = heartbeat_put(&view, &h);
	if (r == REPO_EXISTS)
		repo_fail(a->repo, r, "another cluster has just taken it over");
	return r == REPO_OK ? 0 : archive_failed(a, folder, r);
}

/* --- hidden backups ----------------------------------------------------------------------------------------------- */

int succession_inherit_hidden(struct archive *a, struct archive *old)
{
	struct records hidden = { .n = 0 };
	int code = backup_list_hidden(old, &hidden);

	for (size_t i = 0; i < hidden.n && code == 0; i++) {
		struct archive of = predecessor_view(old, hidden.v[i].folder);
		struct heartbeat newest;

		code = read_newest(&of, &newest);
		if (code == 0 && strcmp(of.id, a->id) != 0 &&
		    strcmp(newest.successor[0] != '\0' ? newest.successor : of.id, old->id) == 0)
			code = backup_hide(a, of.id, hidden.v[i].id);
	}
	records_fini(&hidden);
	return code;
}

int succession_erase_hidden(struct archive *a)
{
	enum succession_state state = SUCCESSION_ABSENT;
	struct records hidden = { .n = 0 };
	int code = backup_list_hidden(a, &hidden);

	for (size_t i = 0; i < hidden.n && code == 0; i++) {
		struct archive of = predecessor_view(a, hidden.v[i].folder);

		if (!predecessor_is_view(&of))
			state = SUCCESSION_TAKEN;
		else if (i == 0 || strcmp(of.id, hidden.v[i - 1].folder) != 0)
			code = succession_state(a, of.id, &state);
		if (code == 0 && state == SUCCESSION_TAKEN && (code = backup_delete(&of, hidden.v[i].id)) == 0)
			code = backup_unhide(a, of.id, hidden.v[i].id);
	}
	records_fini(&hidden);
	return code;
}
