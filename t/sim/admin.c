/*
 * A small autoadmin without a catalogue.  It asks every node for its status, creates missing groups, replaces retired
 * incarnations by the machine's new one, moves replicas when told to, and has nodes leave the groups of which they are no members any more.
 */
#include <string.h>

#include "item/item_build.h"
#include "sim.h"

#define TICK_US (60 * MS)
#define LED_US (2 * SEC)                         /* after a leader's last report */
#define AGAIN_US (250 * MS)

enum asked { ASKED_STATUS, ASKED_CREATE, ASKED_CONFIG, ASKED_DROP, ASKED_LEAD, ASKED_TTL, ASKED_INDEXES, ASKED_BARRIER, ASKED_SPLIT,
             ASKED_PROPOSAL };

/* The first global index is there from the beginning or is created later, and it stays or is deleted. */
enum life { LIFE_STAYS, LIFE_COMES, LIFE_GOES, LIFE_COMES_AND_GOES, LIVES };
#define STEPS_COME 3000u
#define STEPS_GO 7000u

static uint64_t rid_of(enum asked what, unsigned group, uint32_t incarnation)
{
	return (uint64_t)what << 56 | (uint64_t)group << 32 | incarnation;
}

uint32_t admin_incarnation(struct sim *s, struct machine *m)
{
	uint32_t i = s->nincarnations++;

	if (i == SIM_INCARNATIONS_MAX)
		world_fail(s, "more incarnations than the simulator has room for");
	s->identity[i] = (struct identity){ .machine = m->index };
	return i;
}

static void put_config(struct buf *b, const struct px_config *c)
{
	struct entry_member m[PX_MEMBERS_MAX];

	for (uint32_t i = 0; i < c->n; i++)
		m[i] = (struct entry_member){ c->m[i].replica, c->m[i].role };
	entry_put_config(b, 0, m, c->n);
}

static void choose_members(struct sim *s, struct admin_group *g)
{
	uint32_t start = (uint32_t)world_below(s, s->nmachines);

	g->first.n = s->nmachines == 5 && world_chance(s, 700) ? 3 : s->nmachines;
	for (uint32_t i = 0; i < g->first.n; i++) {
		uint32_t incarnation = s->machine[(start + i) % s->nmachines].incarnation;

		g->first.m[i] = (struct px_member){ incarnation, PX_STORAGE };
	}
	g->config = g->first;
	g->leader = g->first.m[0].replica;
}

static enum life life(const struct sim *s)
{
	return (enum life)(world_lot(s, 201) % LIVES);
}

void admin_init(struct sim *s)
{
	s->admin.epoch = 1;
	s->admin.patience_us = 100 * MS + world_lot(s, 8) % SEC;
	for (uint32_t i = 0; i < s->ngroups; i++) {
		struct admin_group *g = &s->admin.group[i];
		struct model_group *model = &s->group[i];

		model->nconfigs = 1;
		model->born = i != s->late || s->late == 0;
		if (!model->born) {                      /* it gets its members by the split */
			model->ttl = s->group[i - 1].ttl;
			s->believed[i] = s->believed[i - 1];
			continue;
		}
		choose_members(s, g);
		model->config[0] = g->first;
		model->ttl = i < s->nbases && world_lot(s, 100 + i) % 3 == 0;
		s->believed[i] = s->identity[g->leader].machine;
	}
	s->admin.version = s->indexed;
	s->admin.first = life(s) == LIFE_STAYS || life(s) == LIFE_GOES;
}

/* --- creation ----------------------------------------------------------------------------------------------------- */

static void creation(const struct sim *s, unsigned i, uint32_t incarnation, const struct px_config *config,
		     uint64_t ballot, struct buf *b)
{
	struct buf c = { 0 };
	uint8_t letter[2] = { (uint8_t)('B' + i), (uint8_t)('C' + i) };
	struct bytes low = { &letter[0], 1 }, high = { &letter[1], 1 };

	/* Until autoadmin knows of the split.  Some replicas are made with this range, and get rows from behind the split. */
	if (s->late != 0 && i + 1 == s->late && !s->admin.parted)
		letter[1]++;
	if (i >= s->nbases)
		derive_range(s, i - s->nbases, &low, &high);
	put_config(&c, config);
	msg_put_group_create(b, &(struct msg_group_create){
		.epoch = s->admin.epoch, .group = i + 1, .table = world_table(s, i), .schema = 1,
		.low = low, .high = high,
		.incarnation = incarnation, .config_slot = config->slot, .config = buf_view(&c), .ballot = ballot,
	}, MSG_VERSION);
	buf_fini(&c);
}

static uint64_t first_ballot(const struct admin_group *g)
{
	return PX_BALLOT(1, g->first.m[0].replica);
}

/* Group 1 is the catalogue's: nobody creates it but the nodes themselves. */
void admin_bootstrap(struct machine *m)
{
	struct sim *s = m->s;
	const struct admin_group *g = &s->admin.group[0];
	struct buf b = { 0 };
	struct msg_group_create c;

	if (!px_is_member(&g->first, m->incarnation) || s->identity[m->incarnation].created[0] ||
	    turn_find(m->node, 1) != NULL)
		return;
	creation(s, 0, m->incarnation, &g->first, first_ballot(g), &b);
	if (!msg_get_group_create(buf_view(&b), &c, MSG_VERSION) || node_bootstrap(m->node, &c, machine_clock(m)) != 0)
		world_fail(s, "the first group is refused");
	buf_fini(&b);
}

static void create(struct sim *s, unsigned i, uint32_t incarnation, unsigned type)
{
	const struct admin_group *g = &s->admin.group[i];
	bool first = g->config.slot == 0 && !s->identity[incarnation].created[i] && px_is_member(&g->config, incarnation);
	struct buf b = { 0 };

	creation(s, i, incarnation, &g->config, first ? first_ballot(g) : 0, &b);
	post_request(s, s->identity[incarnation].machine, ADMIN_CONN, rid_of(ASKED_CREATE, i, incarnation),
		     type, buf_view(&b));
	buf_fini(&b);
}

static bool is_led(const struct sim *s, const struct admin_group *g)
{
	return s->now < g->led_at + LED_US;
}

static void leave(struct sim *s, unsigned i, uint32_t incarnation)
{
	struct buf b = { 0 };

	if (!is_led(s, &s->admin.group[i]))
		return;
	s->count.drops++;
	msg_put_group_leave(&b, &(struct msg_group_leave){ s->admin.epoch, i + 1, incarnation }, MSG_VERSION);
	post_request(s, s->identity[incarnation].machine, ADMIN_CONN, rid_of(ASKED_DROP, i, incarnation),
		     MSG_group_leave, buf_view(&b));
	buf_fini(&b);
}

/* A node forgets it when it stops, and is told again. */
static void settle_ttl(struct sim *s, uint32_t incarnation, const struct msg_group_state *m)
{
	struct bytes ttl = s->group[m->group - 1].ttl ? BYTES_LIT("t") : BYTES_NONE;
	struct buf b = { 0 };

	if (bytes_eq(m->ttl, ttl))
		return;
	msg_put_group_ttl(&b, &(struct msg_group_ttl){ s->admin.epoch, m->group, incarnation, ttl }, MSG_VERSION);
	post_request(s, s->identity[incarnation].machine, ADMIN_CONN, rid_of(ASKED_TTL, (unsigned)m->group - 1, incarnation),
		     MSG_group_ttl, buf_view(&b));
	buf_fini(&b);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

static void settle_indexes(struct sim *s, uint32_t incarnation, const struct msg_group_state *m)
{
	struct admin_group *g = &s->admin.group[m->group - 1];
	struct bytes ids = m->filled;
	struct buf b = { 0 };

	if (m->leading < 2 || m->group > s->nbases || !s->indexed)
		return;
	g->indexes = m->indexes > g->indexes ? m->indexes : g->indexes;
	for (; ids.n >= 4; ids.p += 4, ids.n -= 4)
		if (load_u32(ids.p) == 2) {
			derive_filled(s, (unsigned)m->group - 1);
			g->filled |= m->indexes == s->admin.version;
		}
	if (m->indexes >= s->admin.version)
		return;
	msg_put_group_indexes(&b, &(struct msg_group_indexes){ s->admin.epoch, m->group, s->admin.version,
		derive_definition(s, s->admin.version, s->admin.first, s->admin.creating) }, MSG_VERSION);
	post_request(s, s->identity[incarnation].machine, ADMIN_CONN, rid_of(ASKED_INDEXES, (unsigned)m->group - 1, incarnation),
		     MSG_group_indexes, buf_view(&b));
	buf_fini(&b);
}

static void change_indexes(struct sim *s, bool first, bool creating)
{
	s->admin.version++;
	s->admin.first = first;
	s->admin.creating = creating;
	for (uint32_t i = 0; i < s->nbases; i++)
		s->admin.group[i].filled = false;
	world_say(s, "--- indexes %llu: %s", U(s->admin.version), !first ? "the first global one goes" : creating ? "a new one" : "it is filled");
}

static bool all_have(const struct sim *s, uint64_t version)
{
	for (uint32_t i = 0; i < s->nbases; i++)
		if (s->admin.group[i].indexes < version)
			return false;
	return true;
}

static void review_indexes(struct sim *s)
{
	bool filled = s->admin.creating, come = s->steps > STEPS_COME + world_lot(s, 204) % STEPS_COME;
	bool go = s->steps > (life(s) == LIFE_GOES ? STEPS_COME : STEPS_GO) + world_lot(s, 205) % STEPS_COME;

	if (!s->indexed)
		return;
	s->serving |= all_have(s, 1);
	for (uint32_t i = 0; i < s->nbases; i++)
		filled &= s->admin.group[i].filled;
	if (!s->serving)
		return;
	if (filled)
		change_indexes(s, true, false);
	else if (come && s->admin.version == 1 && (life(s) == LIFE_COMES || life(s) == LIFE_COMES_AND_GOES))
		change_indexes(s, true, true);
	else if (go && s->admin.first && (life(s) == LIFE_GOES || life(s) == LIFE_COMES_AND_GOES))
		change_indexes(s, false, false);
}

bool admin_indexed(const struct sim *s)
{
	for (uint32_t i = 0; s->indexed && i < s->nbases; i++)
		if (derive_version(s, i) < s->admin.version)
			return false;
	return !s->admin.creating;
}

/* --- membership --------------------------------------------------------------------------------------------------- */

/* Is a replica to be moved?  The machine that is to have it gets a snapshot first, and is no member until then. */
static bool moving(const struct sim *s, const struct admin_group *g)
{
	return g->move_from != 0 && px_is_member(&g->config, g->move_from) && !s->identity[g->move_to].retired &&
	       !px_is_member(&g->config, g->move_to);
}

/* The configuration that the group should have; false if it has it. */
static bool wanted(const struct sim *s, const struct admin_group *g, struct px_config *c)
{
	*c = g->config;
	for (uint32_t i = 0; i < c->n; i++) {
		uint32_t old = c->m[i].replica;

		if (s->identity[old].retired) {
			c->m[i].replica = s->machine[s->identity[old].machine].incarnation;
			return true;
		}
	}
	if (logs_at(c) < c->n || !moving(s, g))
		return logs_wanted(s, g, c);
	for (uint32_t i = 0; i < c->n; i++)
		if (g->joined && c->m[i].replica == g->move_from) {
			c->m[i].replica = g->move_to;
			return true;
		}
	return false;
}

static void change(struct sim *s, unsigned i)
{
	struct admin_group *g = &s->admin.group[i];
	struct px_config c;
	struct buf b = { 0 }, config = { 0 };
	uint32_t helper;

	if (!wanted(s, g, &c)) {
		if (!moving(s, g))
			g->move_from = g->move_to = 0;
		g->helper = 0;
		return;
	}
	helper = logs_new(&g->config, &c);
	if (s->now < g->asked + AGAIN_US || machine_of(s, helper != 0 ? helper : g->leader) == NULL)
		return;
	if (helper != g->helper) {
		g->helper = helper;
		g->helps = false;
	}
	if (helper != 0 && !g->helps) {
		create(s, i, helper, MSG_group_log);
		return;
	}
	g->asked = s->now;
	put_config(&config, &c);
	msg_put_group_config(&b, &(struct msg_group_config){ s->admin.epoch, i + 1, g->config.slot, buf_view(&config) },
			     MSG_VERSION);
	post_request(s, s->identity[g->leader].machine, ADMIN_CONN, rid_of(ASKED_CONFIG, i, g->leader),
		     MSG_group_config, buf_view(&b));
	buf_fini(&b);
	buf_fini(&config);
}

void admin_move(struct sim *s, unsigned i)
{
	struct admin_group *g = &s->admin.group[i];
	uint32_t from = g->config.n > 0 ? g->config.m[world_below(s, g->config.n)].replica : 0;
	uint32_t to = s->machine[world_below(s, s->nmachines)].incarnation;
	struct px_config c;

	if (from == 0)
		return;
	if (wanted(s, g, &c) || g->move_from != 0 || px_is_member(&g->config, to))
		return;
	/* Never two replicas of a group on one machine. */
	for (uint32_t k = 0; k < g->config.n; k++)
		if (g->config.m[k].replica != from &&
		    s->identity[g->config.m[k].replica].machine == s->identity[to].machine)
			return;
	g->move_from = from;
	g->move_to = to;
	g->joined = false;
	s->count.moves++;
}

void admin_lead(struct sim *s, unsigned i)
{
	const struct admin_group *g = &s->admin.group[i];
	struct buf b = { 0 };
	uint32_t target;

	if (g->config.n == 0 || machine_of(s, g->leader) == NULL)
		return;
	s->count.handoffs++;
	target = g->config.m[world_below(s, g->config.n)].replica;
	msg_put_group_lead(&b, &(struct msg_group_lead){ s->admin.epoch, i + 1, target }, MSG_VERSION);
	post_request(s, s->identity[g->leader].machine, ADMIN_CONN, rid_of(ASKED_LEAD, i, g->leader), MSG_group_lead,
		     buf_view(&b));
	buf_fini(&b);
}

bool admin_settled(const struct sim *s)
{
	for (uint32_t i = 0; i < s->ngroups; i++) {
		const struct admin_group *g = &s->admin.group[i];
		struct px_config c;

		if (!s->group[i].born)
			continue;
		if (wanted(s, g, &c) || logs_at(&g->config) < g->config.n || moving(s, g) ||
		    g->config.slot != s->group[i].config[s->group[i].nconfigs - 1].slot)
			return false;
		for (uint32_t k = 0; k < g->config.n; k++)
			if (!s->identity[g->config.m[k].replica].created[i])
				return false;
	}
	return true;
}

/* --- the daily round ---------------------------------------------------------------------------------------------- */

/* In one seed of four somebody compares the replicas, now and then. */
static void ask_for_barrier(struct sim *s)
{
	unsigned i = s->admin.turn / 16 % s->ngroups;
	struct buf b = { 0 };

	if (!s->serving || s->admin.turn % 16 != 0 || world_lot(s, 5000) % 4 != 0)
		return;
	msg_put_barrier(&b, &(struct msg_barrier){ i + 1, world_table(s, i) }, MSG_VERSION);
	post_request(s, s->believed[i], ADMIN_CONN, rid_of(ASKED_BARRIER, i, 0), MSG_barrier, buf_view(&b));
	buf_fini(&b);
}

/* Again and again, also when it is done, until the answer has come. */
static void split(struct sim *s)
{
	const struct admin_group *g = &s->admin.group[s->late - 1];
	uint8_t letter = (uint8_t)('B' + s->late);
	struct buf b = { 0 };

	if (s->late == 0 || s->admin.parted || s->steps < 1500 + world_lot(s, 212) % 6000 || s->now < s->admin.split_asked + AGAIN_US ||
	    machine_of(s, g->leader) == NULL)
		return;
	s->admin.split_asked = s->now;
	msg_put_group_split(&b, &(struct msg_group_split){ s->admin.epoch, s->late, s->late + 1u, { &letter, 1 } }, MSG_VERSION);
	post_request(s, s->identity[g->leader].machine, ADMIN_CONN, rid_of(ASKED_SPLIT, s->late, 0), MSG_group_split, buf_view(&b));
	buf_fini(&b);
}

void admin_tick(struct sim *s)
{
	uint32_t i = s->admin.turn++ % s->nmachines;
	struct buf b = { 0 };

	logs_look(s);
	s->admin.epoch += world_chance(s, 5);
	msg_put_node_status(&b, &(struct msg_node_status){ s->admin.epoch }, MSG_VERSION);
	post_request(s, i, ADMIN_CONN, rid_of(ASKED_STATUS, 0, s->machine[i].incarnation), MSG_node_status,
		     buf_view(&b));
	buf_fini(&b);
	review_indexes(s);
	ask_for_barrier(s);
	split(s);
	for (unsigned g = 0; g < s->ngroups; g++)
		change(s, g);
	world_at(s, s->now + TICK_US + world_below(s, TICK_US), (struct sim_event){ .kind = SIM_ADMIN });
}

static struct px_config config_of(uint64_t slot, struct bytes members)
{
	struct bytes rest = members, part;
	struct msg_member member;
	struct px_config c = { .slot = slot };

	while (c.n < PX_MEMBERS_MAX && msg_list_next(&rest, &part) && msg_get_member(part, &member, MSG_VERSION))
		c.m[c.n++] = (struct px_member){ member.replica, member.role };
	return c;
}

/* The rule of ddb-autoadmin (moves.c). */
static bool can_join(const struct admin_group *g, uint32_t incarnation, const struct msg_group_state *m)
{
	struct px_config c = config_of(m->config_slot, m->members);
	bool knows_a_member = false;

	for (uint32_t i = 0; i < g->config.n; i++)
		knows_a_member |= px_is_member(&c, g->config.m[i].replica);
	return m->role == PX_STORAGE && (m->applied > 0 || (knows_a_member && !px_is_member(&c, incarnation)));
}

static void learn(struct sim *s, struct admin_group *g, uint32_t incarnation, const struct msg_group_state *m)
{
	struct px_config c = config_of(m->config_slot, m->members);

	if (c.slot > g->config.slot) {
		struct px_config before = g->config;

		g->config = c;
		logs_changed(s, g, &before);
	}
	if (m->leading > 0 && m->ballot >= g->leader_ballot) {
		g->leader = incarnation;
		g->led_at = s->now;
		g->leader_ballot = m->ballot;
	}
}

/* An election needs the members of a proposed configuration, too (cmd/ddb-autoadmin/proposed.c). */
static void ask_for_proposal(struct sim *s, uint32_t incarnation, const struct msg_group_state *m)
{
	struct buf b = { 0 };

	if (is_led(s, &s->admin.group[m->group - 1]))
		return;
	msg_put_group_proposal(&b, &(struct msg_group_proposal){ m->group }, MSG_VERSION);
	post_request(s, s->identity[incarnation].machine, ADMIN_CONN, rid_of(ASKED_PROPOSAL, (unsigned)m->group - 1, incarnation),
		     MSG_group_proposal, buf_view(&b));
	buf_fini(&b);
}

static void on_proposed(struct sim *s, const struct msg_group_proposed *m)
{
	const struct px_config *chosen = &s->admin.group[m->group - 1].config;
	struct px_config c = config_of(m->slot, m->members);

	for (uint32_t i = 0; i < c.n && c.slot > chosen->slot; i++)
		if (!px_is_member(chosen, c.m[i].replica) && !s->identity[c.m[i].replica].retired)
			create(s, (unsigned)m->group - 1, c.m[i].replica, c.m[i].role == PX_LOG ? MSG_group_log : MSG_group_create);
}

static void on_state(struct sim *s, const struct msg_node_state *m)
{
	struct bytes rest = m->groups, part;
	bool present[SIM_GROUPS_MAX] = { 0 };
	const struct machine *machine = machine_of(s, m->incarnation);

	if (machine == NULL)
		return;
	while (msg_list_next(&rest, &part)) {
		struct msg_group_state g;

		if (!msg_get_group_state(part, &g, MSG_VERSION) || g.group == 0 || g.group > s->ngroups)
			world_fail(s, "a status that cannot be read");
		present[g.group - 1] = true;
		s->identity[m->incarnation].created[g.group - 1] = true;
		learn(s, &s->admin.group[g.group - 1], m->incarnation, &g);
		ask_for_proposal(s, m->incarnation, &g);
		if (moving(s, &s->admin.group[g.group - 1]) && m->incarnation == s->admin.group[g.group - 1].move_to &&
		    can_join(&s->admin.group[g.group - 1], m->incarnation, &g))
			s->admin.group[g.group - 1].joined |= g.applied > 0;
		else if (m->incarnation == s->admin.group[g.group - 1].absent)
			continue;                        /* it is to be a member again */
		else if (m->incarnation == s->admin.group[g.group - 1].helper && g.role == PX_LOG)
			s->admin.group[g.group - 1].helps = true;
		else if (!px_is_member(&s->admin.group[g.group - 1].config, m->incarnation))
			leave(s, (unsigned)g.group - 1, m->incarnation);
		else
			settle_ttl(s, m->incarnation, &g);
		settle_indexes(s, m->incarnation, &g);
	}
	for (unsigned i = 0; i < s->ngroups; i++)
		if (!present[i] && moving(s, &s->admin.group[i]) && m->incarnation == s->admin.group[i].move_to)
			create(s, i, m->incarnation, MSG_group_create);
		else if (!present[i] && px_is_member(&s->admin.group[i].config, m->incarnation) &&
		    (i > 0 || s->admin.group[i].config.slot > 0 || s->identity[m->incarnation].created[i]))
			create(s, i, m->incarnation, MSG_group_create);
}

void admin_answer(struct sim *s, uint64_t rid, unsigned type, struct bytes body)
{
	struct msg_group_proposed proposed;
	struct msg_node_state state;
	struct msg_done done;

	if (type == MSG_node_state && msg_get_node_state(body, &state, MSG_VERSION)) {
		on_state(s, &state);
		return;
	}
	if (type == MSG_group_proposed && msg_get_group_proposed(body, &proposed, MSG_VERSION)) {
		on_proposed(s, &proposed);
		return;
	}
	if (type == MSG_barrier_done && rid >> 56 == ASKED_BARRIER) {
		s->count.barriers++;
		return;
	}
	if (type == MSG_group_parted) {
		s->admin.parted |= body.n > 1 && load_u16(body.p) == RESULT_OK;
		return;
	}
	if (type != MSG_done || !msg_get_done(body, &done, MSG_VERSION))
		world_fail(s, "autoadmin cannot read an answer");
	if (rid >> 56 == ASKED_CREATE && done.result == RESULT_OK)
		s->identity[(uint32_t)rid].created[rid >> 32 & 0xff] = true;
	if (done.result == RESULT_INTERNAL)
		world_fail(s, "autoadmin is answered: internal error");
}
