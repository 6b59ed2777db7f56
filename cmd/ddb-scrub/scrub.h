/* scrub: what all sub-commands share: the cluster, the saved state, the lock, and the reasons to stop a run early. */
#ifndef SCRUB_SCRUB_H
#define SCRUB_SCRUB_H

#include "base/opt.h"
#include "base/signals.h"
#include "home/cluster.h"
#include "home/home_region.h"
#include "calls/rpc.h"
#include "state.h"

struct scrub_options {
	struct home_opts where;
	bool quiet, verbose;
	int level; /* enum scrub_level */
};

enum scrub_level { SCRUB_SUMS, SCRUB_DISK, SCRUB_REFERENCE, SCRUB_REGIONS };
extern const char *const scrub_levels[]; /* for OPT_CHOICE */

#define SCRUB_OPTS(o)                                                                  \
	HOME_OPTS((o).where), OPT_FLAG('q', "quiet", "print only errors", &(o).quiet), \
		OPT_FLAG('v', "verbose", "log each step", &(o).verbose)

struct scrub {
	char *home, *dir; /* dir: HOME/scrub */
	char *bin;        /* where ddb's programs are */
	struct cluster cluster;
	struct rpc *link;
	struct state state;
	enum scrub_level level; /* those after SCRUB_DISK have state files of their own */
	struct buf salt;        /* of the ids of findings, on an encrypting host; read when it is needed */
	struct signals stop;
	int lock;             /* -1: not taken */
	uint64_t began_us;    /* of this run, since 1970 */
	uint64_t end_ms;      /* 0: no limit */
	uint64_t bytes_per_s; /* 0: no limit */
};

/* 0, or an exit code after saying why.  scrub_close is to be called in either case. */
int scrub_open(struct scrub *s, const struct scrub_options *o);
void scrub_close(struct scrub *s);
int scrub_file_failure(void); /* the exit code for errno, after a function of sealed_file.h has failed */

/* Takes the lock for a run, and begins to watch for signals.  DDB_EXIT_BUSY: another run has the lock. */
int scrub_lock(struct scrub *s);
bool scrub_must_stop(struct scrub *s); /* a signal came, or --max-time has passed */
/* Pauses after a request that has read so many bytes, to leave most of the nodes' time to clients. */
void scrub_throttle(struct scrub *s, uint64_t began_us, uint64_t bytes);

int scrub_save(const struct scrub *s); /* the state */
/* Times are milliseconds since 1970.  *until = 0: until `ddb-scrub resume`. */
bool scrub_paused(const struct scrub *s, uint64_t now, uint64_t *until);

/* The name of the node that has this address, or the address. */
const char *scrub_node(const struct scrub *s, const char *addr);

#endif
