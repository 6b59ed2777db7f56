#include "timeline/timeline.h"

#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "calls/rpc_admin.h"
#include "folder/folder.h"
#include "format/predecessor.h"
#include "home/home_timeline.h"
#include "run/job.h"
#include "timeline/claim_row.h"
#include "timeline/dispute.h"
#include "timeline/guard.h"
#include "timeline/owner.h"

#define OPENS_MAX 3 /* the home may be behind the catalogue, and that behind the archive */
#define REPLACES_MAX 64

int timeline_open(struct archive *a, const struct archive_options *o)
{
	int code = archive_open(a, o);

	if (code == 0)
		guard_open(a);
	return code;
}

void timeline_close(struct archive *a)
{
	guard_close(a);
	archive_close(a);
}

bool timeline_has_changed(const struct archive *a)
{
	char id[HOME_TIMELINE_BYTES];

	home_timeline_get(a->home, &a->cluster, id);
	return strcmp(id, a->timeline) != 0;
}

/* This does not wait for a quorum. */
static bool catalogue_answers(struct archive *a, struct claim_row *row)
{
	return !guard_is_stopped(a) && claim_row_read(a, 0, row) == RESULT_OK;
}

int timeline_enter(struct archive *a, const struct archive_options *o)
{
	struct claim_fork fork;
	struct claim_row row;
	enum repo_result r;
	int code = timeline_open(a, o);

	if (code != 0 || job_is_child() || !guard_has_heartbeats(a) || !catalogue_answers(a, &row))
		return code;
	for (unsigned i = 1; (r = owner_check(a)) != REPO_OK; i++) {
		if (i == OPENS_MAX || !timeline_has_changed(a))
			return archive_failed(a, "heartbeat", r);
		timeline_close(a);
		if ((code = timeline_open(a, o)) != 0)
			return code;
	}
	timeline_link_parent(a, &fork); /* the agent repeats that, and a restore needs no right to write */
	return 0;
}

/* Each commit has a heartbeat that the claim got before it was stored.  A directory is quicker than the catalogue. */
int timeline_refresh(struct archive *a)
{
	struct heartbeat wanted;
	struct claim_row row;

	if (a->dir != NULL || predecessor_is_view(a) || !catalogue_answers(a, &row) || row.claim.n == 0)
		return folder_refresh(a);
	wanted = row.claim.series[0].last;
	if (folder_is_storing(a, &wanted)) {
		wanted.serial--;
		wanted.value = row.claim.series[0].prior_value;
	}
	return folder_refresh_to(a, &wanted);
}

int timeline_confirm(struct archive *a)
{
	enum repo_result r;

	if (predecessor_is_view(a))
		return 0;
	if (guard_has_diverged(a) || timeline_has_changed(a))
		return archive_error(
			a, DDB_EXIT_UNAVAILABLE,
			"the archive %s does not match this cluster's history; try again, or see `ddb status`", a->id);
	if (!guard_has_heartbeats(a))
		return 0;
	if (guard_is_stopped(a)) {
		if (owner_check_stopped(a, NULL) != REPO_OK)
			log_warn("%s", repo_why(a->repo));
		return 0;
	}
	r = owner_check(a);
	return r == REPO_OK ? 0 : archive_failed(a, "heartbeat", r);
}

int timeline_leave(struct archive *a)
{
	/* Heartbeats come first, because they tell when the histories parted. */
	enum repo_result r = guard_has_heartbeats(a) ? owner_check(a) : REPO_OK;

	guard_note_divergence(a);
	if (r == REPO_OK)
		r = owner_leave(a);
	return archive_error(a, repo_general(a->repo, r) == REPO_UNAVAILABLE ? DDB_EXIT_UNAVAILABLE : DDB_EXIT_NEGATIVE,
	                     "%s", repo_why(a->repo));
}

static int no_catalogue(const struct archive *a, enum result r)
{
	return archive_error(a, DDB_EXIT_UNAVAILABLE,
	                     "the timeline cannot be linked to its parent: autoadmin returned %s",
	                     result_info(r)->name);
}

static bool is_unlinked(const struct archive *a, const struct claim *c)
{
	return c->fork.parent[0] != '\0' && strcmp(c->timeline, a->id) == 0;
}

int timeline_link_parent(struct archive *a, struct claim_fork *out)
{
	struct claim_row row;
	struct archive parent;
	enum result r = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	int code;

	*out = (struct claim_fork){ .end = 0 };
	if (r != RESULT_OK)
		return no_catalogue(a, r);
	if (!is_unlinked(a, &row.claim))
		return 0;
	*out = row.claim.fork;
	parent = predecessor_view(a, out->parent);
	code = dispute_object(a, &row.claim);
	if (code == 0)
		code = predecessor_link_fork(a, &parent, out->end);
	if (code == 0)
		code = dispute_link_relatives(a, out->parent);
	return code;
}

int timeline_finish_fork(struct archive *a)
{
	struct claim_row row;
	enum result r = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);

	for (unsigned i = 0; i < REPLACES_MAX && (r == RESULT_OK || r == RESULT_CONDITION_FAILED); i++) {
		if (!is_unlinked(a, &row.claim))
			return 0;
		row.claim.fork = (struct claim_fork){ .end = 0 };
		r = claim_row_replace(a, &row);
	}
	return no_catalogue(a, r);
}
