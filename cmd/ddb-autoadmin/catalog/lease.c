/*
 * Decides which autoadmin is active.  The lease is a row in the catalogue with owner, epoch and end.  Whoever takes the
 * lease raises the epoch, and every write of the active autoadmin checks the epoch.  The owner is the address at which
 * autoadmin listens.  A process that listens at the same address replaces the old one, and need not wait for the end of
 * the lease.
 *
 * Wall clocks decide nothing.  Every renewal changes the row, and the others take the lease when they have seen the
 * same row for the length of a lease, by their monotonic clocks.  The end in the row is a time of the wall clock
 * because earlier versions go by it.
 */
#include "autoadmin.h"
#include "base/log.h"

#define RETRY_MS 100
#define LOOKS 12 /* at the row in the length of a lease, while somebody else is active */
#define LOOK_MS_MAX 1000

void lease_lost(struct aa *a)
{
	if (!a->active)
		return;
	log_warn("no longer active: the lease or the view of the catalogue is in doubt");
	a->active = false;
	state_clear(a);
	changes_abandon(a);
}

void lease_doubt(struct aa *a)
{
	a->lease_at = 0;
}

bool lease_active(const struct aa *a)
{
	return a->active && a->loaded && a->now < a->until_ms;
}

/* The lease counts from the time of the request, which is not later than the time in the catalogue's row. */
static void extend_lease(struct aa *a)
{
	a->lease_at = a->lease_asked + a->options.lease_ms / 3;
	a->until_ms = a->lease_asked + a->options.lease_ms;
}

/* Somebody else has the lease. */
static void watch_other_lease(struct aa *a, struct bytes row)
{
	uint64_t now = a->now, epoch, until, length, pause;

	if (!catalogue_u64(row, "epoch", &epoch) || !catalogue_u64(row, "until_ms", &until))
		return;
	if (!catalogue_u64(row, "length_ms", &length))
		length = a->options.lease_ms;
	if (epoch != a->other.epoch || until != a->other.until_ms)
		a->other = (struct aa_other_lease){ epoch, until, now + length };
	pause = length / LOOKS < LOOK_MS_MAX ? length / LOOKS : LOOK_MS_MAX;
	a->lease_at = now + pause < a->other.over_at ? now + pause : a->other.over_at;
}

static void on_acquired(void *arg, enum result r, struct bytes row)
{
	struct aa *a = arg;
	uint64_t epoch;

	a->asking = false;
	a->lease_at = a->now + RETRY_MS;
	if (r == RESULT_CONDITION_FAILED)
		watch_other_lease(a, row);
	if (r != RESULT_OK || !catalogue_u64(row, "epoch", &epoch))
		return;
	extend_lease(a);
	a->active = true;
	a->epoch = epoch;
	log_info("active, in epoch %llu", (unsigned long long)epoch);
	state_load(a);
}

static void on_renewed(void *arg, enum result r, struct bytes row)
{
	struct aa *a = arg;

	(void)row;
	a->asking = false;
	a->lease_at = a->now + RETRY_MS;
	if (r == RESULT_OK) {
		extend_lease(a);
	} else if (r == RESULT_CONDITION_FAILED) {
		lease_lost(a);
	}
}

static void renew_lease(struct aa *a, uint64_t until)
{
	const struct catalogue_value values[] = { { ":u", until }, { ":e", a->epoch } };

	catalogue_update(a, "lease", "autoadmin", "SET until_ms = :u", "epoch = :e", values, 2, on_renewed, a);
}

/* No row has epoch 0. */
static void acquire_lease(struct aa *a, uint64_t until)
{
	const struct catalogue_value values[] = { { ":o", a->options.owner },
		                                  { ":u", until },
		                                  { ":l", a->options.lease_ms },
		                                  { ":one", 1 },
		                                  { ":zero", 0 },
		                                  { ":e", a->now >= a->other.over_at ? a->other.epoch : 0 },
		                                  { ":seen", a->other.until_ms } };

	catalogue_update(a, "lease", "autoadmin",
	                 "SET holder = :o, epoch = if_not_exists(epoch, :zero) + :one, until_ms = :u, length_ms = :l",
	                 "attribute_not_exists(pk) OR holder = :o OR (epoch = :e AND until_ms = :seen)", values, 7,
	                 on_acquired, a);
}

void lease_tick(struct aa *a)
{
	if (a->asking || a->now < a->lease_at)
		return;
	a->asking = true;
	a->lease_asked = a->now;
	if (a->active)
		renew_lease(a, aa_wall_ms(a) + a->options.lease_ms);
	else
		acquire_lease(a, aa_wall_ms(a) + a->options.lease_ms);
}
