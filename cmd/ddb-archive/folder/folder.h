/*
 * folder: reads and changes the manifest of the folder a->id.  See DESIGN.
 *
 * A process has one current manifest of each folder, which all its threads read through rows.h.  It is loaded at its
 * first use, and moves on only with folder_refresh or a commit.  So a command sees a consistent archive, and a process
 * that waits for another one, or runs for long, has to refresh.
 *
 *	static int rename_backup(struct archive *a, void *arg)
 *	{
 *		... rows_get(a, ...), rows_put(a, ...) ...
 *	}
 *	code = folder_commit(a, rename_backup, &names);
 *
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FOLDER_FOLDER_H
#define ARCHIVE_FOLDER_FOLDER_H

#include "format/archive.h"
#include "manifest/manifest.h"

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct folder_info {
	struct manifest_head head;
	uint64_t newest; /* the serial number of the newest commit; above head.serial if that one is not in use */
	uint64_t key_id; /* of the key that encrypts the manifest */
	bool is_legacy;  /* the folder has format 1, or is empty; of the head only the heartbeat is set */
	bool lacks_key;  /* the newest commit's key is missing, so head is the last commit without encryption */
};

int folder_info(struct archive *a, struct folder_info *out); /* within an edit, of the manifest that it changes */
/*
 * Move to the newest commit that is intact.  This takes one request, and another if this home has not made that commit.
 */
int folder_refresh(struct archive *a);
enum repo_result folder_try_refresh(struct archive *a); /* the same; only repo_why tells of a failure */
/* The same, but without a request if the commit with this heartbeat is at hand.  It must be the cluster's last. */
int folder_refresh_to(struct archive *a, const struct heartbeat *last);
/* Has a process of this home drawn this heartbeat, and not yet returned from its folder_commit? */
bool folder_is_storing(const struct archive *a, const struct heartbeat *h);
/* For the agent: keep the cached pages in the home, so that after its next start no listing waits for the bucket. */
void folder_save_pages(const struct archive *a);
void folder_load_pages(const struct archive *a);
/*
 * Move to the newest intact commit whose serial number is at most this one, and stay there whatever is refreshed.
 * Returns DDB_EXIT_NEGATIVE, without logging, if there is none.  With 0, return to the newest commit.  No other thread
 * may use the folder meanwhile.
 */
int folder_pin(struct archive *a, uint64_t serial);
/* Is a copy of each page of the current manifest among these names?  It must be loaded, and not of format 1. */
bool folder_has_pages(const struct archive *a, const struct row_list *objects);
int folder_exists(const struct archive *a, bool *exists); /* does it have an object that is not a foreign file? */
/* The heartbeat of the newest commit, which needs no key.  Only repo_why tells of a failure. */
enum repo_result folder_heartbeat(struct archive *a, struct heartbeat *out);

struct folder_damage {
	size_t objects;    /* the newest commit and the copies of its pages, as far as they are missing or unreadable */
	size_t lost_pages; /* both copies are missing or damaged */
};

/* Refresh, read these objects from the repository, and log each that fails.  folder_renew replaces them. */
int folder_check(struct archive *a, struct folder_damage *out);

/* --- changing ----------------------------------------------------------------------------------------------------- */

/*
 * Apply `edit` to the newest manifest, and store the result durably, completely or not at all.  The edit reads and
 * writes rows through the archive that it is given.  If it returns an exit code, its changes are discarded, and that
 * code is returned.  If it changes nothing, no commit is made.  With a NULL edit the commit is only a heartbeat.
 *
 * The edit runs again whenever another writer was faster, and perhaps on another thread, because the edits of
 * concurrent callers share a commit.  So it must be quick, and reset whatever it reports through arg.  If the outcome
 * of a commit is unknown, it may also find its own result, and must then succeed.
 * An edit that fails or changes nothing may have seen a manifest that was listed up to a second before the call.
 * Within an edit of the same folder this only calls `edit`.
 *
 * In a folder of format 1 the rows are stored one by one (legacy/DESIGN).  Once the cluster has FORMAT_LEVEL_MANIFEST,
 * the next commit converts the folder.
 */
int folder_commit(struct archive *a, int (*edit)(struct archive *a, void *arg), void *arg);
bool folder_is_full(struct archive *a); /* the last commit of this process has failed with REPO_FULL */

/* These four are for edits. */
void folder_set_swept(struct archive *a, uint64_t serial); /* see struct manifest_head; it never goes back */
void folder_take_over(struct archive *a);                  /* makes a->timeline the owner */
enum folder_renewal {
	FOLDER_NEW_PAGES = 1, /* write all pages again */
	FOLDER_NEW_KEY = 2,   /* the same, and encrypt the manifest with the current key from now on */
	FOLDER_DROP_LOST = 4, /* the same, and give up the rows of pages of which both copies are missing or damaged */
};
void folder_renew(struct archive *a, unsigned how);
void folder_set_key(struct archive *a, uint64_t key_id); /* FOLDER_NEW_KEY with any key of the key file */

/* --- ownership ---------------------------------------------------------------------------------------------------- */

enum folder_verdict {
	FOLDER_COMMIT,       /* store the changes with the heartbeat `next` */
	FOLDER_COMMIT_EMPTY, /* first store that heartbeat without any change, and ask again */
	FOLDER_LOOK_AGAIN,   /* another process is probably committing */
};

struct folder_attempt {
	struct heartbeat base; /* of the newest commit, which was read before the question */
	bool is_empty;         /* the folder has nothing */
	struct heartbeat next; /* at first that of the base, or of folder_take_over */
	enum folder_verdict verdict;
	uint64_t series, drawn, awaited; /* for the guard; they last for all attempts of one commit */
};

struct folder_guard {
	/* Called before each attempt to store a commit, after its contents were read.  Sets verdict and next. */
	enum repo_result (*ask)(struct archive *a, struct folder_attempt *attempt);
	enum repo_result (*check)(struct archive *a); /* is the folder still this cluster's?  This only reads it */
	bool (*is_stopped)(struct archive *a);        /* nobody can be asked for the format level */
};

/* Without a guard every commit is allowed, and repeats the heartbeat of its base. */
void folder_set_guard(struct archive *a, const struct folder_guard *guard);

/* For archive_open and archive_close. */
struct folder_set *folder_set_new(void);
void folder_set_free(struct folder_set *s); /* NULL is fine */

#endif
