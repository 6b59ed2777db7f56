#include "safety/safety.h"

#include <stddef.h>
#include <sys/param.h>

#define LAG_ENTRIES_MAX 10000u  /* a member that is further behind would keep writes waiting */
#define ENTRIES_PER_MS_MAX 100u /* by which a replica may seem to be behind, because its description is older */

/* Sets of replicas have a bit for each index. */
static bool is_in(unsigned set, unsigned replica)
{
	return (set >> replica & 1) != 0;
}

static unsigned count_of(unsigned set)
{
	return (unsigned)__builtin_popcount(set);
}

static unsigned members_of(const struct safety_partition *p)
{
	unsigned set = 0;

	for (unsigned i = 0; i < p->n; i++)
		if (p->replica[i].role != SAFETY_NON_MEMBER)
			set |= 1u << i;
	return set;
}

static unsigned accepting(const struct safety_partition *p, enum safety_service service)
{
	unsigned set = 0;

	for (unsigned i = 0; i < p->n; i++)
		if (p->replica[i].accepts >= service)
			set |= 1u << i;
	return set;
}

static unsigned running(const struct safety_partition *p)
{
	return accepting(p, SAFETY_READS);
}

/* --- what the partition serves ------------------------------------------------------------------------------------ */

/*
 * The highest slot that a replica reaches from `slot` on, with the entries in the logs of the replicas in `logs`.  It
 * may take several logs: that of a former member, say, and then that of a log replica.
 */
static uint64_t reach_by_logs(const struct safety_partition *p, unsigned logs, uint64_t slot)
{
	for (unsigned round = 0; round < p->n; round++)
		for (unsigned i = 0; i < p->n; i++)
			if (is_in(logs, i) && p->replica[i].log_begins <= slot + 1)
				slot = MAX(slot, p->replica[i].chosen);
	return slot;
}

static uint64_t newest_slot(const struct safety_partition *p, unsigned among)
{
	uint64_t slot = 0;

	for (unsigned i = 0; i < p->n; i++)
		if (is_in(among, i))
			slot = MAX(slot, p->replica[i].chosen);
	return slot;
}

/* A member that no log continues needs a snapshot before it can vote for new entries, however few it has missed. */
bool safety_keeps_up(const struct safety_partition *p, unsigned without, unsigned replica)
{
	unsigned logs = running(p) & members_of(p) & ~without;
	const struct safety_replica *r = &p->replica[replica];

	return is_in(running(p), replica) &&
	       r->chosen + LAG_ENTRIES_MAX + r->age_ms * ENTRIES_PER_MS_MAX >= newest_slot(p, ~0u) &&
	       reach_by_logs(p, logs, r->chosen) >= newest_slot(p, logs);
}

/* Has one of these replicas rows that their logs can bring up to date?  It need not be a member. */
static bool has_current_rows(const struct safety_partition *p, unsigned among)
{
	for (unsigned i = 0; i < p->n; i++)
		if (is_in(among, i) && !(p->replica[i].lacks & SAFETY_LACKS_ROWS) &&
		    reach_by_logs(p, among, p->replica[i].chosen) >= newest_slot(p, among))
			return true;
	return false;
}

static unsigned reached_by(const struct safety_partition *p, unsigned replica)
{
	unsigned set = ~p->replica[replica].cut_off;

	for (unsigned i = 0; i < p->n; i++)
		if (is_in(p->replica[i].cut_off, replica))
			set &= ~(1u << i);
	return set;
}

/* One of the voters must reach enough of the others to lead them. */
static bool has_quorum(const struct safety_partition *p, unsigned voters)
{
	for (unsigned i = 0; i < p->n; i++)
		if (is_in(voters, i) && count_of(voters & reached_by(p, i)) > count_of(members_of(p)) / 2)
			return true;
	return false;
}

/* A successor gets no entries before it is a member, so its lag says nothing. */
static enum safety_service service_without(const struct safety_partition *p, unsigned without, unsigned successor)
{
	enum safety_service service = has_current_rows(p, running(p) & ~without) ? SAFETY_ALL : SAFETY_NOTHING;
	unsigned voters = successor;

	for (unsigned i = 0; i < p->n; i++)
		if (is_in(members_of(p) & ~without, i) && safety_keeps_up(p, without, i))
			voters |= 1u << i;
	while (service > SAFETY_NOTHING && !has_quorum(p, voters & accepting(p, service)))
		service--;
	return service;
}

bool safety_recovers(const struct safety_partition *p)
{
	return has_current_rows(p, running(p)) && has_quorum(p, running(p) & members_of(p));
}

/* --- what the remaining members lack ------------------------------------------------------------------------------ */

struct lacking {
	unsigned lacks, replica;
};

/* Only the lacks in `matter` count.  What a replica that does not run has reported may be outdated. */
static struct lacking lacks_of(const struct safety_partition *p, unsigned replica, unsigned matter)
{
	unsigned lacks = is_in(running(p), replica) ? p->replica[replica].lacks : SAFETY_LACKS_ROWS;

	return (struct lacking){ lacks & matter, replica };
}

static struct lacking least_complete(const struct safety_partition *p, unsigned among, unsigned matter)
{
	struct lacking worst = { 0, SAFETY_NOBODY };

	for (unsigned i = 0; i < p->n; i++)
		if (is_in(among, i) && !p->replica[i].given_up && lacks_of(p, i, matter).lacks > worst.lacks)
			worst = lacks_of(p, i, matter);
	return worst;
}

static struct lacking most_complete(const struct safety_partition *p, unsigned among, unsigned matter)
{
	struct lacking best = { ~0u, SAFETY_NOBODY };

	for (unsigned i = 0; i < p->n; i++)
		if (is_in(among, i) && lacks_of(p, i, matter).lacks <= best.lacks)
			best = lacks_of(p, i, matter);
	return best;
}

/* Waiting does not bring back rows that are lost everywhere, so they keep no replica from being absent for a while. */
#define MATTER_FOR_A_WHILE (~(unsigned)(SAFETY_LACKS_FIRST_ENTRY | SAFETY_LACKS_LOST_ROWS))

/*
 * Replicas may stop unless the members that run depend on them.  That is so if one of them is more complete than each
 * of these members.  It is also so if all these members are repairing holes, because the holes may differ.
 */
static struct lacking blocks_stop(const struct safety_partition *p, unsigned without, unsigned staying)
{
	struct lacking stays = most_complete(p, staying & running(p), MATTER_FOR_A_WHILE);
	struct lacking stops = most_complete(p, without & running(p), MATTER_FOR_A_WHILE);

	if (stays.replica != SAFETY_NOBODY && stops.lacks < SAFETY_LACKS_ROWS &&
	    (stays.lacks > stops.lacks || (stays.lacks & SAFETY_LACKS_SOME_ROWS)))
		return stays;
	return (struct lacking){ 0, SAFETY_NOBODY };
}

/*
 * While a log replica stands in for a member, nobody keeps the log for that member, and the archive does not wait for
 * it.  So all other members must have rows, or the loss of one more disk could leave none that a log continues.  And
 * one of them must be complete, unless the member was given up: the others may be incomplete only because they are
 * waiting for it.
 */
static struct lacking blocks_stand_in(const struct safety_partition *p, unsigned without, unsigned staying)
{
	struct lacking worst = least_complete(p, staying, SAFETY_LACKS_ROWS);
	bool is_awaited = false;

	for (unsigned i = 0; i < p->n; i++)
		is_awaited |= is_in(without, i) && !p->replica[i].given_up;
	return worst.lacks != 0 || !is_awaited ? worst : most_complete(p, staying, MATTER_FOR_A_WHILE);
}

/*
 * A new member gets its change log from the others, and the archive reads from any member.  So a replica may go for
 * good only if all members that stay are complete, or its successor is if none stays.  That also holds for a replica
 * without rows, which may have change records or the only log of some entries.  Waiting for a node that was given up
 * would save nothing.  Rows that are lost everywhere keep only a non-member with an outdated copy of them, because a
 * rescue can use that.
 */
static struct lacking blocks_going(const struct safety_partition *p, struct safety_question q, unsigned staying)
{
	unsigned matter = 0;

	for (unsigned i = 0; i < p->n; i++) {
		const struct safety_replica *r = &p->replica[i];

		if (is_in(q.without, i) && !r->given_up)
			matter |= r->role == SAFETY_NON_MEMBER && r->has_older_rows ? ~0u
			                                                            : ~(unsigned)SAFETY_LACKS_LOST_ROWS;
	}
	if (q.absence == SAFETY_GOES_FORCED)
		matter &= ~(unsigned)SAFETY_LACKS_LOG;
	return least_complete(p, staying != 0 ? staying : q.successor, matter);
}

/* --- the verdict -------------------------------------------------------------------------------------------------- */

struct safety_verdict safety_without(const struct safety_partition *p, struct safety_question q)
{
	unsigned staying = members_of(p) & ~q.without;
	struct safety_verdict v = { .before = service_without(p, 0, 0),
		                    .after = service_without(p, q.without, q.successor) };
	struct lacking blocks = q.absence == SAFETY_STOPS      ? blocks_stop(p, q.without, staying)
	                        : q.absence == SAFETY_STOOD_IN ? blocks_stand_in(p, q.without, staying)
	                                                       : blocks_going(p, q, staying);
	bool takes_member = staying != members_of(p);

	v.lacks = blocks.replica != SAFETY_NOBODY ? blocks.lacks : 0;
	v.lacking = v.lacks != 0 ? blocks.replica : SAFETY_NOBODY;
	/* Where disks are full already, it is enough that the partition serves no less than before. */
	v.safe = v.lacks == 0 && v.after >= v.before && (v.after > SAFETY_NOTHING || !takes_member);
	return v;
}

const char *safety_lack_name(unsigned lacks)
{
	if (lacks & SAFETY_LACKS_ANY_ROWS)
		return "rows";
	if (lacks & (SAFETY_LACKS_CHANGE_LOG | SAFETY_LACKS_SYNC))
		return "change log";
	return lacks & SAFETY_LACKS_LOG ? "unarchived log" : NULL;
}
