#include "timeline/claim_row.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "home/home_timeline.h"
#include "run/cron.h"

#define COPY "claim"

static bool decode_row(const struct archive *a, struct bytes raw, struct claim_row *out)
{
	char cluster[HOME_TIMELINE_BYTES];
	struct msg_timeline m;

	home_timeline_first(&a->cluster, cluster);
	if (!msg_get_timeline(raw, &m, MSG_VERSION) || !claim_get(m.state, cluster, &out->claim))
		return false;
	out->version = m.version;
	out->epoch = m.epoch;
	out->now_ms = m.now_ms;
	snprintf(out->note, sizeof out->note, "%.*s", BYTES_ARG(m.note));
	snprintf(out->trouble, sizeof out->trouble, "%.*s", BYTES_ARG(m.trouble));
	return true;
}

void claim_row_read_copy(const struct archive *a, struct claim_row *out)
{
	char *path = mem_fmt("%s/" ARCHIVE_STATE_DIR "/" COPY, a->home);
	struct buf raw = { 0 };

	if (file_read(path, &raw) != 0 || !decode_row(a, buf_view(&raw), out))
		*out = (struct claim_row){ .version = 0 };
	buf_fini(&raw);
	free(path);
}

/* Answers may overtake each other.  But a catalogue that was put back has lower versions, in another epoch. */
static bool is_outdated(const struct archive *a, const struct claim_row *row, bool *is_kept)
{
	struct claim_row copy;

	claim_row_read_copy(a, &copy);
	*is_kept = copy.version == row->version && (row->version == 0 || copy.epoch == row->epoch);
	return copy.epoch == row->epoch && copy.version > row->version && copy.now_ms >= row->now_ms;
}

/* A copy that is behind only makes the commands of a stopped cluster refuse, so a failure is ignored. */
static void keep_copy(const struct archive *a, struct bytes raw, const struct claim_row *row)
{
	char timeline[HOME_TIMELINE_BYTES], *path;
	struct file_writer w;
	bool is_kept;

	home_timeline_get(a->home, &a->cluster, timeline);
	if (is_outdated(a, row, &is_kept) || (is_kept && strcmp(timeline, row->claim.timeline) == 0))
		return;
	path = archive_state_file(a, COPY);
	if (file_begin(&w, path, FILE_TURNS) == 0 && !is_outdated(a, row, &is_kept)) {
		if (strcmp(timeline, row->claim.timeline) != 0)
			home_timeline_set(a->home, row->claim.timeline);
		if (file_write_all(w.fd, raw) == 0)
			file_commit(&w);
	}
	file_abort(&w);
	free(path);
}

static enum result call(const struct archive *a, const struct msg_timeline *wanted, uint64_t patience_ms,
                        struct claim_row *out)
{
	const struct rpc_admin q = { .request = admin_timeline(wanted),
		                     .patience_ms = patience_ms,
		                     .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_call(a->link, &a->cluster, &q, &answer, &m);

	if (r == RESULT_OK || r == RESULT_CONDITION_FAILED) {
		if (decode_row(a, m.body, out))
			keep_copy(a, m.body, out);
		else
			r = RESULT_INTERNAL;
	}
	buf_fini(&answer);
	return r;
}

enum result claim_row_read(const struct archive *a, uint64_t patience_ms, struct claim_row *out)
{
	return call(a, NULL, patience_ms, out);
}

enum result claim_row_replace(const struct archive *a, struct claim_row *row)
{
	struct msg_timeline wanted = { row->version, .note = bytes_str(row->note), .trouble = bytes_str(row->trouble) };
	struct buf state = { 0 };
	enum result r;

	claim_put(&state, &row->claim);
	wanted.state = buf_view(&state);
	r = call(a, &wanted, RPC_ADMIN_PATIENCE_MS, row);
	buf_fini(&state);
	return r;
}
