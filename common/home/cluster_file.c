/* The part of cluster.h that reads, writes and locks HOME/cluster. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/cluster.h"
#include "home/home_owner.h"
#include "home/home_rescue.h"

int cluster_load(const char *home, struct cluster *c)
{
	char *path = mem_fmt("%s/cluster", home), *throttle = mem_fmt("%s/" CLUSTER_THROTTLE, home);
	struct buf text, why = { 0 };
	int rc = -1;

	*c = (struct cluster){ 0 };
	buf_init(&text, CLUSTER_FILE_BYTES_MAX + 4096);
	if (file_read_text(path, &text) != 0) {
		rc = errno == ENOENT ? 1 : -1;
		if (rc < 0 && !home_owner_say_closed(home))
			log_err("%s: %m", path);
	} else if (bytes_is(buf_view(&text), HOME_RESCUE_UNFINISHED)) {
		log_err("%s: a rescue was interrupted; run `ddb rescue` again to finish it", home);
	} else if (cluster_parse(buf_view(&text), c, &why)) {
		rc = 0;
		if (c->gac.n == 0 && access(throttle, F_OK) == 0)
			cluster_add_addr(&c->gac, CLUSTER_GAC);
	} else {
		log_err("%s: %.*s", path, BYTES_ARG(why));
	}
	buf_fini(&text);
	buf_fini(&why);
	free(path);
	free(throttle);
	return rc;
}

int cluster_save(const char *home, const struct cluster *c)
{
	char *path = mem_fmt("%s/cluster", home), *throttle = mem_fmt("%s/" CLUSTER_THROTTLE, home);
	struct cluster as = *c; /* a shallow copy */
	struct buf text = { 0 };
	int rc = 0;

	if (c->gac.n == 1 && strcmp(c->gac.v[0], CLUSTER_GAC) == 0) {
		as.gac.n = 0;
		rc = access(throttle, F_OK) == 0 ? 0 : file_replace(throttle, BYTES_NONE, FILE_DURABLE);
	}
	cluster_print(&as, &text);
	if (rc == 0)
		rc = file_replace(path, buf_view(&text), FILE_DURABLE);
	buf_fini(&text);
	free(path);
	free(throttle);
	return rc;
}

static int lock(const char *home, struct cluster *c, int how)
{
	int fd = open(home, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || flock(fd, how) != 0) {
		bool busy = errno == EWOULDBLOCK;

		if (!busy)
			log_err("%s: %m", home);
		if (fd >= 0)
			close(fd);
		return busy ? CLUSTER_BUSY : -1;
	}
	cluster_fini(c);
	if (cluster_load(home, c) == 0)
		return fd;
	close(fd);
	return -1;
}

int cluster_lock(const char *home, struct cluster *c)
{
	return lock(home, c, LOCK_EX);
}

int cluster_try_lock(const char *home, struct cluster *c)
{
	return lock(home, c, LOCK_EX | LOCK_NB);
}
