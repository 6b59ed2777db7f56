#include "timeline/succession.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/backup.h"
#include "format/predecessor.h"
#include "timeline/claim.h"
#include "timeline/guard.h"
#include "folder/folder.h"

#define WATCH_PACE WAIT_EVERY(500)

static int read_newest(struct archive *view, struct heartbeat *out)
{
	enum repo_result r = folder_heartbeat(view, out);

	/* The serial number tells enough of a folder whose key is missing. */
	return r == REPO_OK || r == REPO_NO_KEY ? 0 : archive_failed(view, view->id, r);
}

int succession_state(struct archive *a, const char *folder, enum succession_state *out)
{
	struct archive view = predecessor_view(a, folder);
	struct heartbeat newest = { .serial = 0 };
	bool has;
	int code = folder_exists(&view, &has);

	if (code == 0)
		code = read_newest(&view, &newest);
	*out = has ? SUCCESSION_INHERITED : SUCCESSION_ABSENT;
	if (code == 0 && strcmp(newest.successor, a->id) == 0)
		*out = SUCCESSION_TAKEN;
	return code;
}

/* --- taking over -------------------------------------------------------------------------------------------------- */

struct signs {
	struct heartbeat newest;
	uint64_t written; /* only for a version without heartbeats, which shows nothing else */
};

/* Each round of such a version replaces reach/TIME by a higher name, even while its clock is far behind. */
static bool add_round(void *written, const char *name, uint64_t bytes)
{
	uint64_t time;

	(void)bytes;
	if (archive_number(name, &time))
		*(uint64_t *)written += time;
	return true;
}

static int read_signs(struct archive *view, struct signs *out)
{
	int code = read_newest(view, &out->newest);

	out->written = 0;
	if (code != 0 || out->newest.serial > 0)
		return code;
	if ((code = folder_refresh(view)) == 0)
		code = predecessor_last_written(view, &out->written);
	return code == 0 ? archive_list(view, add_round, &out->written, "%s/reach/", view->id) : code;
}

int succession_watch(struct archive *view, enum succession_life *out)
{
	struct signs first, now;
	uint64_t ms;
	struct wait w;
	int code = read_signs(view, &first);

	*out = code == 0 && first.newest.serial > 0 ? SUCCESSION_SILENT : SUCCESSION_UNKNOWN;
	if (code != 0 || (*out == SUCCESSION_UNKNOWN && first.written == 0))
		return code;
	ms = first.newest.interval_ms;
	ms = claim_silence_ms(ms > 0 ? MIN(ms, HEARTBEAT_INTERVAL_MS_MAX) : HEARTBEAT_INTERVAL_MS_MAX);
	log_info("watching the archive for %.0f s, to see whether other hosts still write to it", (double)ms / 1000);
	w = wait_begin(ms, WATCH_PACE);
	while (*out != SUCCESSION_ALIVE && rpc_retry(view->link, &w) && (code = read_signs(view, &now)) == 0)
		if (now.newest.serial != first.newest.serial || now.written != first.written)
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
	        "this one; stop that cluster for good, or give --force",
	        folder);
	return DDB_EXIT_NEGATIVE;
}

/* was: the heartbeat by which the take-over was decided. */
static int take_over(struct archive *view, void *was)
{
	struct folder_info now;
	int code = folder_info(view, &now);

	if (code != 0 || strcmp(now.head.heartbeat.successor, view->timeline) == 0)
		return code;
	if (strcmp(now.head.heartbeat.successor, ((const struct heartbeat *)was)->successor) != 0)
		return archive_error(view, DDB_EXIT_NEGATIVE, "%s: another cluster has just taken it over", view->id);
	folder_take_over(view);
	return 0;
}

int succession_take_over(struct archive *a, const char *folder, bool force)
{
	struct archive view = predecessor_view(a, folder);
	struct heartbeat h;
	int code = read_newest(&view, &h);

	if (code != 0 || strcmp(h.successor, a->id) == 0)
		return code;
	if (!force)
		code = check_owner_is_gone(a, folder, h.successor[0] != '\0' ? h.successor : folder);
	return code == 0 ? folder_commit(&view, take_over, &h) : code;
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
