#include "encrypt/census/encrypt_archive.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "home/here.h"
#include "home/home.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"

#define OPEN_DIRS_MAX 16

bool encrypt_archive_lacks_key(const char *home, const struct cluster *c)
{
	return settings_file_is_on(home, SETTING_ENCRYPTION) && !home_has(home, SETTINGS_ARCHIVE_KEY_FILE) &&
	       (c->archive.url != NULL || !here_lacks_some(home, c));
}

/* The objects lie in the directories of clusters.  The files at the top are markers. */
static int stop_at_plain(const char *path, const struct stat *st, int type, struct FTW *at)
{
	char head[sizeof SETTINGS_ARCHIVE_ENCRYPTED - 1];
	int fd = type == FTW_F && at->level > 1 && st->st_size > 0 ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
	bool plain = fd >= 0 && (read(fd, head, sizeof head) != sizeof head ||
	                         memcmp(head, SETTINGS_ARCHIVE_ENCRYPTED, sizeof head) != 0);

	if (fd >= 0)
		close(fd);
	return plain;
}

static bool is_in_use(const char *dir, const char *url)
{
	return url == NULL || (strncmp(url, "dir:", 4) == 0 && file_is_same(dir, url + 4));
}

bool encrypt_archive_has_left_plain(const char *home, const struct cluster *c)
{
	char *dir = mem_fmt("%s/archive", home);
	bool has = !is_in_use(dir, c->archive.url) && nftw(dir, stop_at_plain, OPEN_DIRS_MAX, FTW_PHYS) == 1;

	free(dir);
	return has;
}
