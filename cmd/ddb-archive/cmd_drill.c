/* ddb-archive drill: tests a restore against a second implementation.  It writes nothing to the cluster. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/prng.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "format/clusters.h"
#include "format/inventory.h"
#include "os/entropy.h"
#include "pitr/history.h"
#include "pitr/pitr.h"
#include "run/cron.h"
#include "timeline/timeline.h"
#include "verify/naive_restore.h"

struct drill {
	struct archive a;
	struct cron cron;
	uint64_t seed, prng;
	size_t tables;  /* restorable tables seen so far */
	uint64_t table; /* the chosen one */
	struct coverage_period window;
	uint64_t time;
	struct hash_hmac secret;
	struct naive_restore_tally restored;
};

/* Reservoir sampling: each restorable table is equally likely. */
static int sample_table(void *arg, struct inventory *i)
{
	struct drill *d = arg;
	struct coverage_period window = history_window(&i->coverage);

	if (window.from == 0 || prng_roll(&d->prng) % ++d->tables != 0)
		return 0;
	d->table = i->table;
	d->window = window;
	return 0;
}

static int tally_item(void *arg, struct bytes item)
{
	struct drill *d = arg;

	naive_restore_tally_item(&d->restored, &d->secret, item);
	cron_progress(&d->cron, "drill: %" PRIu64 " items", d->restored.items);
	return cron_must_stop(&d->cron) ? DDB_EXIT_INCOMPLETE : 0;
}

static int compare(struct drill *d, const struct inventory *i, const struct pitr *p)
{
	struct naive_restore_tally wanted;
	uint8_t key[HASH_SHA256_BYTES];
	struct buf when = { 0 };
	int code = 0;

	entropy_fill(key, sizeof key);
	hash_hmac_init(&d->secret, (struct bytes){ key, sizeof key });
	for (size_t g = 0; g < p->groups && code == 0; g++)
		code = pitr_items(&d->a, p, g, d->time, tally_item, d);
	if (code == 0)
		code = naive_restore_tally(&d->a, i, p, d->time, &d->secret, &wanted);
	timestamp_print(&when, d->time);
	if (code == 0 && memcmp(&wanted, &d->restored, sizeof wanted) != 0) {
		log_err("drill: table %s as of %.*s: a restore gives %" PRIu64
		        " items, but replaying the log gives %" PRIu64 "%s (--seed %" PRIu64 ")",
		        i->name, BYTES_ARG(when), d->restored.items, wanted.items,
		        wanted.items == d->restored.items ? " with different contents" : "", d->seed);
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0) {
		log_info("drill: table %s as of %.*s: %" PRIu64 " items", i->name, BYTES_ARG(when), wanted.items);
	} else if (code != DDB_EXIT_INCOMPLETE) {
		log_err("drill: table %s cannot be restored as of %.*s (--seed %" PRIu64 ")", i->name, BYTES_ARG(when),
		        d->seed);
	}
	buf_fini(&when);
	return code;
}

static int run_drill(struct drill *d, char *const *tables, size_t n)
{
	int code = inventory_each(&d->a, tables, n, sample_table, d);
	struct pitr p = { .groups = 0 };
	struct inventory i = { .table = 0 };

	if (code != 0 || d->tables == 0)
		return code; /* nothing is archived, so nothing can be wrong */
	d->time = d->window.from + prng_roll(&d->prng) % (d->window.to - d->window.from + 1);
	code = inventory_read(&d->a, d->table, &i);
	if (code == 0)
		code = pitr_table(&d->a, d->table, &p);
	if (code == 0)
		code = compare(d, &i, &p);
	pitr_fini(&p);
	inventory_fini(&i);
	return code;
}

int cmd_drill(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cron_options when = { .jitter_ms = 0 };
	struct drill d = { .cron.lock = -1 };
	const struct opt opts[] = {
		OPT_U64(0, "seed", "N", "repeat the random choices of the run that printed this seed", &d.seed, 0,
		        UINT64_MAX),
		CRON_OPTS(when),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive drill",
		.operands = "[TABLE...]",
		.what = "test a restore of a random table to a random time",
		.example = "ddb-archive drill music --verbose",
		.opts = opts,
		.operands_max = -1,
	};
	int i, code;

	entropy_fill(&d.seed, 4);
	i = opt_parse(&usage, argc, argv);
	d.prng = prng_seed(d.seed);
	code = timeline_open(&d.a, &o);
	if (code == 0)
		code = cron_begin(&d.cron, &d.a, "drill", CRON_READ, &when);
	if (code == 0)
		code = clusters_need_own(&d.a, &o);
	if (code == 0)
		code = run_drill(&d, argv + i, (size_t)(argc - i));
	code = cron_end(&d.cron, code);
	timeline_close(&d.a);
	return code;
}
