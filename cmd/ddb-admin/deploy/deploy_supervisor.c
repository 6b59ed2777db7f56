#include "deploy/deploy_supervisor.h"

#include <stdlib.h>
#include <string.h>

#include "admin/children.h"
#include "admin/handover_socket.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/wait.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/home_region.h"

struct target {
	const char *name;
	char *home;
	bool all; /* it runs all regions */
};

/* Those that run from another directory than dir.  Returns their number; the caller frees their homes. */
static size_t find_targets(const char *home, const char *dir, struct target out[2])
{
	struct target both[] = { { "the supervisor", mem_str(home), false },
		                 { "the supervisor of all regions", home_region_first(home), true } };
	size_t n = 0;

	for (struct target *t = both; t < both + ARRAY_LEN(both); t++) {
		char *its = NULL;
		pid_t pid;

		if ((!t->all || home_has_regions(t->home)) && home_supervisor(t->home, t->all, &pid) == PIDFILE_HELD)
			its = children_dir(pid);
		if (its != NULL && strcmp(its, dir) != 0)
			out[n++] = *t;
		else
			free(t->home);
		free(its);
	}
	return n;
}

bool deploy_supervisor_runs_from(const char *home, const char *dir)
{
	struct target v[2];
	size_t n = find_targets(home, dir, v);

	for (size_t i = 0; i < n; i++)
		free(v[i].home);
	return n == 0;
}

bool deploy_supervisor_check(const char *home, const char *dir)
{
	struct target v[2];
	size_t n = find_targets(home, dir, v);
	struct buf why = { 0 };
	bool ok = true;

	for (size_t i = 0; i < n; i++) {
		if (ok && handover_socket_ask(v[i].home, v[i].all, dir, true, &why) == HANDOVER_REFUSED) {
			log_err("the program %s/ddb cannot take over as %s, so nothing was changed: %.*s", dir,
			        v[i].name, BYTES_ARG(why));
			log_err("fix the error above, or run `ddb down` and then `%s/ddb up`", dir);
			ok = false;
		}
		free(v[i].home);
	}
	buf_fini(&why);
	return ok;
}

static int tell(const struct target *t, const char *dir, enum handover_answer a, struct buf *why)
{
	char *option = home_option(t->home);
	int code = 0;

	if (a == HANDOVER_DONE) {
		buf_clear(why);
		buf_fmt(why, "%s now runs the programs in %s\n", t->name, dir);
		out_write(buf_view(why));
	} else if (a == HANDOVER_NOBODY && !t->all) {
		log_warn("the supervisor is of an earlier version, which cannot be replaced while it runs.  Before "
		         "`ddb upgrade finish`, restart its service, or run `ddb down%s` and then `%s/ddb up` with the "
		         "same options as before",
		         option, dir);
	} else if (a == HANDOVER_UNABLE && !t->all) {
		log_warn("the supervisor keeps its version, because the programs in %s are too old to take over from "
		         "it.  New processes still start from that directory",
		         dir);
	} else if (a == HANDOVER_UNABLE) {
		log_warn("%s keeps its version, too, and uses it for any region that it restarts", t->name);
	} else if (a != HANDOVER_NOBODY) {
		log_err("%s was not replaced: %.*s.  The other processes already run the programs in %s; fix the "
		        "error, and run `ddb deploy` again",
		        t->name, BYTES_ARG(*why), dir);
		code = DDB_EXIT_NEGATIVE;
	}
	free(option);
	return code;
}

/* After `ddb upgrade finish` the earlier version would refuse the home, at the next boot. */
static void warn_of_next_start(const char *home, const char *dir)
{
	const char *chosen = "/etc/alternatives/ddb";

	if (file_is_same(home, HOME_INSTALLED) && file_exists(chosen, "ddb") && !file_is_same(chosen, dir))
		log_warn("the next start of ddb.service will not run the programs just deployed; select the deployed "
		         "version with `update-alternatives --config ddb`");
}

int deploy_supervisor_replace(const char *home, const char *dir, uint64_t wait_ms)
{
	struct target v[2];
	size_t n = find_targets(home, dir, v);
	struct buf why = { 0 };
	int code = 0;

	for (size_t i = 0; i < n; i++) {
		struct wait w = wait_begin(wait_ms, WAIT_CLUSTER);
		enum handover_answer a;

		if (code == 0) {
			do
				a = handover_socket_ask(v[i].home, v[i].all, dir, false, &why);
			while (a == HANDOVER_AGAIN && wait_more(&w));
			code = tell(&v[i], dir, a, &why);
		}
		free(v[i].home);
	}
	if (code == 0)
		warn_of_next_start(home, dir);
	buf_fini(&why);
	return code;
}
