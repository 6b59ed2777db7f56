/*
 * The cluster's own folder is refreshed for every listing, which usually needs no request.  A predecessor changes in
 * two ways.  Its owner may still run, and we want to show that soon, without promising when.  So it is refreshed after
 * a pause that grows with the cost of reading it.  Or this cluster has taken it over, and deletes its backups.  That
 * comes with commits in the own folder, so each of those also causes a refresh.
 *
 * The records of a folder are read again if a manifest has changed.  A folder of format 1 does not show that, and
 * reading thousands of its backups takes seconds.  But once the cluster has a manifest, it converts any folder that it
 * changes.  So a predecessor that still has format 1 is read only after the pause.
 */
#include "agent/listing.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/predecessor.h"
#include "timeline/timeline.h"

#define PAUSE_FACTOR 20 /* times the duration of the last reading */

struct listing_folder {
	char id[HOME_TIMELINE_BYTES];
	struct records records;
	uint64_t own_time; /* of the cluster's own commit at the last update */
	uint64_t due_ms;   /* when the pause ends; 0: the records are incomplete */
};

void listing_fini(struct listing *l)
{
	for (size_t i = 0; i < l->folders; i++)
		records_fini(&l->folder[i].records);
	free(l->folder);
	records_fini(&l->all);
}

static struct listing_folder *find_folder(struct listing *l, const char *id)
{
	for (size_t i = 0; i < l->folders; i++)
		if (strcmp(l->folder[i].id, id) == 0)
			return &l->folder[i];
	MEM_PUSH(l->folder, l->folders, (struct listing_folder){ .due_ms = 0 });
	strcpy(l->folder[l->folders - 1].id, id);
	return &l->folder[l->folders - 1];
}

/*
 * A predecessor that goes on may make a key that this cluster never gets, which must not fail all listings.  Nor
 * must the records that follow readable ones, because the recovery kit may be older than they are.  Any other key may
 * arrive at any time.  link: NULL for the own folder.
 */
static bool awaits_key(const struct predecessor *link, struct records *l)
{
	bool awaits = false, follows_readable = false;

	for (struct record *r = l->v; r < l->v + l->n; r++) {
		if (r->code == DDB_EXIT_REFUSED && link != NULL &&
		    (link->is_fork || follows_readable || predecessor_has_later_id(link, r->id))) {
			log_warn("backup or job %s of the timeline %s cannot be read, and is not listed", r->id,
			         r->folder);
			r->code = DDB_EXIT_IO;
		}
		awaits |= r->code == DDB_EXIT_REFUSED;
		follows_readable |= r->code == 0;
	}
	return awaits;
}

static int update_folder(struct listing_folder *f, struct archive *of, const struct predecessor *link, const char *kind,
                         const struct folder_info *own)
{
	uint64_t began_ms = clock_ms();
	bool is_due = link != NULL ? began_ms >= f->due_ms : f->due_ms == 0;
	struct folder_info info;
	int code;

	if (!is_due && !own->is_legacy && f->own_time == own->head.time)
		return 0;
	if ((link != NULL && (code = folder_refresh(of)) != 0) || (code = folder_info(of, &info)) != 0)
		return code;
	f->own_time = own->head.time;
	if (!is_due && link != NULL && info.is_legacy &&
	    (!own->is_legacy || strcmp(info.head.heartbeat.successor, of->timeline) != 0))
		return 0;
	records_fini(&f->records);
	code = strcmp(kind, BACKUP_KIND) == 0 ? backup_list(of, &f->records)
	                                      : records_read(of, kind, NULL, &f->records);
	f->due_ms = code != 0 || awaits_key(link, &f->records) ? 0
	                                                       : clock_ms() + PAUSE_FACTOR * (clock_ms() - began_ms);
	return code;
}

/* A whole manifest that cannot be read is treated as its records would be. */
static bool may_leave_out(struct archive *of, const struct predecessor *link, int code)
{
	struct heartbeat newest;

	if (code != DDB_EXIT_REFUSED || link->is_fork)
		return code == DDB_EXIT_IO || code == DDB_EXIT_REFUSED;
	return folder_heartbeat(of, &newest) == REPO_OK && newest.serial > link->serial;
}

static int add_folder(struct listing *l, struct archive *of, const struct predecessor *link, const char *kind,
                      const struct folder_info *own)
{
	struct listing_folder *f = find_folder(l, of->id);
	int code = update_folder(f, of, link, kind, own);

	records_add_all(&l->all, &f->records);
	if (code == 0 || link == NULL || !may_leave_out(of, link, code))
		return code;
	log_warn("the timeline %s cannot be read, so its backups and jobs are not listed", of->id);
	return 0;
}

static int add_folders(struct listing *l, struct archive *a, const char *kind)
{
	struct predecessor_walk w = predecessor_walk_begin(a);
	struct folder_info own;

	if (w.code == 0 && (w.code = folder_info(a, &own)) == 0)
		w.code = add_folder(l, a, NULL, kind, &own);
	while (predecessor_walk_next(&w))
		w.code = add_folder(l, &w.view, w.link, kind, &own);
	return predecessor_walk_end(&w);
}

/* Without predecessors only a commit changes the listing.  So the pages of a long one do not each copy all records. */
static bool is_unchanged(const struct listing *l, struct archive *a)
{
	struct folder_info own;

	return l->began_ms > 0 && l->folders == 1 && l->folder->due_ms > 0 && folder_info(a, &own) == 0 &&
	       !own.is_legacy && l->folder->own_time == own.head.time;
}

/* The marks are read first, because prune removes a mark after its backup. */
int listing_update(struct listing *l, struct archive *a, const char *kind, uint64_t since_ms)
{
	struct records hidden = { .n = 0 };
	uint64_t began_ms = clock_ms();
	int code;

	if (l->began_ms > since_ms)
		return 0;
	code = timeline_refresh(a);
	if (code == 0 && is_unchanged(l, a))
		return 0;
	records_fini(&l->all);
	if (code == 0 && strcmp(kind, BACKUP_KIND) == 0)
		code = backup_list_hidden(a, &hidden);
	if (code == 0)
		code = add_folders(l, a, kind);
	for (size_t i = 0; i < hidden.n; i++)
		records_remove(&l->all, hidden.v[i].folder, hidden.v[i].id);
	records_fini(&hidden);
	l->began_ms = code == 0 ? began_ms : 0;
	return code;
}
