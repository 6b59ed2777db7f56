#include "access/access_home.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "home/here.h"
#include "home/home_region.h"

/* The regions of one home share the file, so that a session of one is valid in the others. */
static bool share_seal(const char *home)
{
	char *ours = mem_fmt("%s/" ACCESS_SEAL_FILE, home);
	struct home_regions regions = { 0 };
	bool shared = false;

	home_region_list(home, &regions);
	for (size_t i = 0; i < regions.n && !shared; i++) {
		char *theirs = mem_fmt("%s/" ACCESS_SEAL_FILE, regions.v[i].home);

		shared = link(theirs, ours) == 0 && file_sync_parent(ours) == 0;
		free(theirs);
	}
	home_region_fini(&regions);
	free(ours);
	return shared;
}

static int create_seal(const char *home, const struct cluster *c)
{
	char why[ACCESS_WHY_MAX];
	int created = share_seal(home) ? 1 : access_seal_create(home, why);

	if (created < 0) {
		log_err("%s", why);
		return DDB_EXIT_IO;
	}
	if (created > 0 && here_lacks_some(home, c))
		log_warn("created %s/" ACCESS_SEAL_FILE ": copy it into the home of each other host (`scp -p`); until "
		         "then their routers accept only root keys%s",
		         home,
		         home_has(home, HOST_KEYS_FILE) ? ".  It is encrypted, so copy what `ddb encrypt cat` prints"
		                                        : "");
	return 0;
}

int access_home_seal(const char *home, const struct cluster *c, struct bytes fingerprint, struct access_seal *out)
{
	char why[ACCESS_WHY_MAX];
	int code = fingerprint.n == 0 && !home_has(home, ACCESS_SEAL_FILE) ? create_seal(home, c) : 0;

	if (code != 0 || access_seal_read_for(home, fingerprint, out, why) == 1)
		return code;
	log_err("%s", why);
	return DDB_EXIT_USAGE;
}
