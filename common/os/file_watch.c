#include "os/file_watch.h"

/* The ctime alone is not enough: it has the resolution of the kernel's tick. */
bool file_watch_has_changed(struct file_watch *w, const char *path)
{
	struct stat old = w->seen, *st = &w->seen;

	if (stat(path, st) != 0)
		*st = (struct stat){ 0 };
	return st->st_ino != old.st_ino || st->st_size != old.st_size || st->st_mode != old.st_mode ||
	       st->st_ctim.tv_sec != old.st_ctim.tv_sec || st->st_ctim.tv_nsec != old.st_ctim.tv_nsec;
}

bool file_watch_is_due(struct file_watch *w, const char *path, uint64_t now_ms)
{
	if (!file_watch_has_changed(w, path) && (w->retry_ms == 0 || now_ms < w->retry_ms))
		return false;
	w->retry_ms = 0;
	return true;
}

void file_watch_failed(struct file_watch *w, uint64_t now_ms)
{
	w->retry_ms = now_ms + FILE_WATCH_RETRY_MS;
}
