#include "audit/audit_mark.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

/* The first free file becomes this router's, and later ones are cleared.  False: the file cannot be opened. */
static bool visit(struct audit_mark *m, const char *path)
{
	bool wanted = m->fd < 0;
	int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | (wanted ? O_CREAT : 0), 0600);

	if (fd < 0)
		return false;
	if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
		m->found_crash |= lseek(fd, 0, SEEK_END) > 0;
		if (ftruncate(fd, wanted ? 1 : 0) == 0 && wanted) {
			m->fd = fd;
			m->path = mem_str(path);
			return true;
		}
	}
	close(fd);
	return true;
}

void audit_mark_open(struct audit_mark *m, const char *home)
{
	char *dir = mem_fmt("%s/log", home);
	bool more = true;

	*m = (struct audit_mark){ .fd = -1 };
	mkdir(dir, 0700);
	for (int i = 1; more && i <= AUDIT_MARK_FILES_MAX; i++) {
		char *path = mem_fmt("%s/.audit-%d", dir, i);

		more = visit(m, path);
		free(path);
	}
	if (m->fd < 0)
		log_warn("cannot create a crash marker in %s: %m; the audit log will not report a crash of this router",
		         dir);
	free(dir);
}

void audit_mark_sync(const struct audit_mark *m)
{
	if (m->fd >= 0 && (file_sync_fd(m->fd) != 0 || file_sync_parent(m->path) != 0))
		log_warn("cannot sync crash marker %s: %m; a power cut may lose audit records unnoticed", m->path);
}

void audit_mark_close(struct audit_mark *m, bool all_written)
{
	if (m->fd < 0)
		return;
	if (all_written && ftruncate(m->fd, 0) != 0)
		log_warn("cannot clear crash marker %s: %m; the audit log will show this stop as a crash", m->path);
	close(m->fd);
	free(m->path);
}
