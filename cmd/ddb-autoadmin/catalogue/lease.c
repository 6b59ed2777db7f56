#include "catalogue/lease.h"

#include <stdlib.h>

#include "base/log.h"

#define RETRY_MS 100
#define READS_PER_LEASE 12 /* how often a standby reads the row in the length of a lease */
#define READ_MS_MAX 1000

void lease_lost(struct autoadmin *a)
{
	if (!a->lease->held)
		return;
	log_warn("this autoadmin is no longer active: its lease may have expired, or its catalogue copy may be stale");
	a->lease->held = false;
	a->lease->loaded = false;
	a->lease->lost(a);
}

void lease_doubt(struct autoadmin *a)
{
	a->lease->next_at = 0;
}

bool lease_active(const struct autoadmin *a)
{
	return a->lease->held && a->lease->loaded && a->now < a->lease->until_ms;
}

bool lease_is_held(const struct autoadmin *a, uint64_t epoch)
{
	return a->lease->held && a->lease->epoch == epoch;
}

/* The lease counts from the time of the request, which is not later than the time in the catalogue's row. */
static void extend_lease(struct autoadmin *a)
{
	a->lease->next_at = a->lease->asked_at + a->options.lease_ms / 3;
	a->lease->until_ms = a->lease->asked_at + a->options.lease_ms;
}

/* Somebody else has the lease. */
static void watch_other_lease(struct autoadmin *a, struct bytes row)
{
	uint64_t now = a->now, epoch, until, length, pause;

	if (!catalogue_u64(row, "epoch", &epoch) || !catalogue_u64(row, "until_ms", &until))
		return;
	if (!catalogue_u64(row, "length_ms", &length))
		length = a->options.lease_ms;
	if (epoch != a->lease->other.epoch || until != a->lease->other.until_ms)
		a->lease->other = (struct other_lease){ epoch, until, now + length };
	pause = length / READS_PER_LEASE < READ_MS_MAX ? length / READS_PER_LEASE : READ_MS_MAX;
	a->lease->next_at = now + pause < a->lease->other.over_at ? now + pause : a->lease->other.over_at;
}

static void on_acquired(void *arg, enum result r, struct bytes row)
{
	struct autoadmin *a = arg;
	uint64_t epoch;

	a->lease->asking = false;
	a->lease->next_at = a->now + RETRY_MS;
	if (r == RESULT_CONDITION_FAILED)
		watch_other_lease(a, row);
	if (r != RESULT_OK || !catalogue_u64(row, "epoch", &epoch))
		return;
	extend_lease(a);
	a->lease->held = true;
	a->lease->epoch = epoch;
	log_info("this autoadmin is now active, in epoch %llu", (unsigned long long)epoch);
	a->lease->acquired(a);
}

static void on_renewed(void *arg, enum result r, struct bytes row)
{
	struct autoadmin *a = arg;

	(void)row;
	a->lease->asking = false;
	a->lease->next_at = a->now + RETRY_MS;
	if (r == RESULT_OK) {
		extend_lease(a);
	} else if (r == RESULT_CONDITION_FAILED) {
		lease_lost(a);
	}
}

static void renew_lease(struct autoadmin *a, uint64_t until)
{
	const struct catalogue_value values[] = { { ":u", until }, { ":e", a->lease->epoch } };

	catalogue_update(a, "lease", "autoadmin", "SET until_ms = :u", "epoch = :e", values, 2, on_renewed, a);
}

/* No row has epoch 0. */
static void acquire_lease(struct autoadmin *a, uint64_t until)
{
	const struct catalogue_value values[] = { { ":o", a->options.owner },
		                                  { ":u", until },
		                                  { ":l", a->options.lease_ms },
		                                  { ":one", 1 },
		                                  { ":zero", 0 },
		                                  { ":e",
		                                    a->now >= a->lease->other.over_at ? a->lease->other.epoch : 0 },
		                                  { ":seen", a->lease->other.until_ms } };

	catalogue_update(a, "lease", "autoadmin",
	                 "SET holder = :o, epoch = if_not_exists(epoch, :zero) + :one, until_ms = :u, length_ms = :l",
	                 "attribute_not_exists(pk) OR holder = :o OR (epoch = :e AND until_ms = :seen)", values, 7,
	                 on_acquired, a);
}

void lease_tick(struct autoadmin *a)
{
	if (a->lease->asking || a->now < a->lease->next_at)
		return;
	a->lease->asking = true;
	a->lease->asked_at = a->now;
	if (a->lease->held)
		renew_lease(a, autoadmin_wall_ms(a) + a->options.lease_ms);
	else
		acquire_lease(a, autoadmin_wall_ms(a) + a->options.lease_ms);
}

/* --- fenced writes ------------------------------------------------------------------------------------------------ */

struct fenced_write {
	struct autoadmin *a;
	uint64_t epoch;
	void (*done)(void *arg, enum result r);
	void *arg;
};

void lease_begin_write(struct autoadmin *a, struct catalogue_write *w)
{
	catalogue_fence(a, w, "lease", "autoadmin", "epoch = :e", (struct catalogue_value){ ":e", a->lease->epoch });
}

static void on_fenced_write_ended(void *arg, enum result r)
{
	struct fenced_write *f = arg;

	if (r == RESULT_FENCED && lease_is_held(f->a, f->epoch))
		lease_lost(f->a);
	f->done(f->arg, r);
	free(f);
}

void lease_commit(struct autoadmin *a, struct catalogue_write *w, void (*done)(void *arg, enum result r), void *arg)
{
	struct fenced_write *f = mem_new(sizeof *f);

	*f = (struct fenced_write){ a, a->lease->epoch, done, arg };
	catalogue_commit(a, w, on_fenced_write_ended, f);
}
