#include "home/home_owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/home_region.h"
#include "os/privilege.h"
#include "os/unix_socket.h"

/* A daemon answers only its own user, and would seem to hang.  A mount may fake the owners of files. */
static bool is_foreign_socket(const char *dir, const char *name)
{
	char *path = mem_fmt("%s/%s", dir, name);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct ucred peer;
	bool is = unix_socket_connect(fd, path) != 0
	                  ? errno == EACCES
	                  : getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof peer }) == 0 &&
	                            peer.uid != geteuid();

	close(fd);
	free(path);
	return is;
}

static bool has_foreign_daemon(const char *home)
{
	char *run = mem_fmt("%s/run", home);
	DIR *dir = opendir(run);
	bool has = dir == NULL && errno == EACCES;

	for (const struct dirent *e; dir != NULL && !has && (e = readdir(dir)) != NULL;)
		has = file_has_ending(e->d_name, ".sock") && is_foreign_socket(run, e->d_name);
	if (dir != NULL)
		closedir(dir);
	free(run);
	return has;
}

bool home_owner_say_closed(const char *home)
{
	int error = errno;
	char *cluster = mem_fmt("%s/cluster", home);
	struct privilege_user owner = { .name = "another user" };
	bool is_foreign = privilege_find_owner(home, &owner) ? owner.uid != geteuid() : errno == EACCES;
	bool is_closed = is_foreign &&
	                 (access(cluster, R_OK) != 0 ? errno == EACCES : geteuid() != 0 && has_foreign_daemon(home));

	if (is_closed)
		log_err("%s: Permission denied: this home belongs to %s; run this command %sas that user", home,
		        owner.name, privilege_caller() != 0 ? "with sudo, or " : "");
	free(cluster);
	errno = error;
	return is_closed;
}

/* The home of a further region lies in the first one, whose owner could make it a link to any place. */
static bool become_owner(char **home)
{
	bool was_root = geteuid() == 0, ok;
	struct privilege turn = privilege_for_file(*home);
	char *first = home_region_first(*home), path[PATH_MAX];
	const char *real = realpath(first, path);

	privilege_end(&turn);
	ok = privilege_become_owner(real);
	if (real != NULL && access(first, F_OK) != 0) { /* root has named it through a directory of its own */
		char *direct = mem_fmt("%s%s", real, *home + strlen(first));

		free(*home);
		*home = direct;
	}
	if (was_root && geteuid() != 0)
		setenv("DDB_HOME", *home, 1); /* because HOME has changed */
	free(first);
	return ok;
}

char *home_owner_enter(char *home)
{
	if ((privilege_caller() != 0 || become_owner(&home)) && !home_owner_say_closed(home))
		return home;
	free(home);
	return NULL;
}

/* Then the directory's owner has put nothing there that ddb would read.  A failed start may have left root's files. */
static bool has_only_roots_files(const char *home)
{
	DIR *dir = opendir(home);
	bool has = dir != NULL;
	struct stat st;

	for (const struct dirent *e; has && (e = readdir(dir)) != NULL;)
		has = e->d_name[0] == '.' ||
		      (fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_uid == 0);
	if (dir != NULL)
		closedir(dir);
	return has;
}

static bool is_closed_to_owner(const char *home, const char *path)
{
	bool exists = access(path, F_OK) == 0, is;
	char *whole = home_path(path);
	struct privilege turn = privilege_as_owner(home);

	is = exists && whole != NULL && turn.taken && access(whole, R_OK) != 0;
	privilege_end(&turn);
	free(whole);
	return is;
}

void home_owner_choose(const char *wanted, const char *const *needed, size_t n)
{
	char *home = geteuid() == 0 ? home_path(wanted) : NULL;
	bool is_open = home != NULL && !file_is_same(home, HOME_INSTALLED) && has_only_roots_files(home);

	for (size_t i = 0; is_open && i < n; i++)
		if (needed[i] != NULL && is_closed_to_owner(home, needed[i])) {
			log_warn(
				"the new cluster in %s will belong to root, because the owner of that directory cannot "
				"read %s",
				home, needed[i]);
			privilege_stay_root();
			break;
		}
	free(home);
}
