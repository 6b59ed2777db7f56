#include "replica/replica_state.h"

#include <assert.h>

#include "replica/replica_impl.h"

#define SERVES (STATE_LEADS | STATE_ANSWERS)
#define HAS_AND_SERVES (STATE_HAS_ROWS | SERVES)
#define TO(state) (1u << (state))

/* clang-format off */
static const struct {
	unsigned traits; /* unless its phase withholds them */
	unsigned next;   /* the rows that it can have next */
} rows_table[ROWS_STATES] = {
	[ROWS_LOADED]     = { STATE_APPLIES | HAS_AND_SERVES, TO(ROWS_UNLOADED) | TO(ROWS_LOG_ONLY) | TO(ROWS_DISCARDING) },
	[ROWS_UNLOADED]   = { STATE_APPLIES,                  TO(ROWS_LOADED) },
	[ROWS_UNBORN]     = { STATE_HAS_ROWS,                 TO(ROWS_LOADED) | TO(ROWS_UNLOADED) | TO(ROWS_MISSING) },
	[ROWS_MISSING]    = { STATE_ROWLESS,                  TO(ROWS_LOADED) },
	[ROWS_LOG_ONLY]   = { STATE_ROWLESS | STATE_LOG_ONLY, TO(ROWS_LOADED) },
	[ROWS_DISCARDING] = { STATE_ROWLESS | STATE_LOG_ONLY, TO(ROWS_DISCARDED) },
	[ROWS_DISCARDED]  = { STATE_ROWLESS | STATE_LOG_ONLY, TO(ROWS_LOG_ONLY) },
};

static const struct {
	unsigned withholds; /* these traits, whatever the rows are */
	enum replica_phase next;
} phase_table[PHASES] = {
	[PHASE_CREATING]   = { STATE_READY | STATE_VOTES | STATE_APPLIES | SERVES, PHASE_RUNNING },
	[PHASE_RUNNING]    = { 0,                                                  PHASE_INSTALLING },
	[PHASE_INSTALLING] = { STATE_VOTES | STATE_APPLIES | STATE_LEADS,          PHASE_RUNNING },
};
/* clang-format on */

/* A suspended node still applies what it knew to be chosen. */
static unsigned traits_of(const struct node *n, const struct replica_state *s)
{
	unsigned traits = (STATE_READY | STATE_VOTES | rows_table[s->rows].traits) & ~phase_table[s->phase].withholds;

	return standing_is_suspended(n) ? traits & ~(unsigned)(STATE_READY | STATE_VOTES | SERVES) : traits;
}

/* Whatever the configuration says, px must treat a replica that cannot read its rows as a log replica. */
static uint8_t role_of(const struct node *n, const struct group *g)
{
	if (!group_has_rows(g))
		return PX_LOG;
	for (uint32_t i = 0; i < g->config.n; i++)
		if (g->config.m[i].replica == n->self)
			return g->config.m[i].role;
	return PX_STORAGE;
}

void replica_state_refresh(const struct node *n, struct group *g)
{
	g->state.traits = traits_of(n, &g->state);
	g->px.role = role_of(n, g);
}

void replica_state_set_rows(const struct node *n, struct group *g, enum replica_rows rows)
{
	bool is_first = g->state.phase == PHASE_CREATING && g->state.rows == ROWS_LOADED;

	assert(is_first || rows == g->state.rows || (rows_table[g->state.rows].next & TO(rows)) != 0);
	g->state.rows = rows;
	replica_state_refresh(n, g);
}

void replica_state_set_phase(const struct node *n, struct group *g, enum replica_phase phase)
{
	assert(phase == phase_table[g->state.phase].next);
	g->state.phase = phase;
	replica_state_refresh(n, g);
}

void replica_state_check(const struct node *n, const struct group *g)
{
	const struct replica_state *s = &g->state;

	assert(s->traits == traits_of(n, s) && g->px.role == role_of(n, g));
	assert(group_is_log_only(g) == (g->log_only != NULL));
	assert(s->rows != ROWS_UNBORN || s->phase == PHASE_CREATING);
	assert(s->rows != ROWS_UNLOADED || g->repair != NULL);
	assert(s->rows != ROWS_DISCARDING || (g->log_only->end > 0 && g->install.transfer == 0));
	assert(s->phase != PHASE_INSTALLING || g->install.transfer != 0);
	assert(g->px.state != PX_LEADER || group_may_lead(g));
}
