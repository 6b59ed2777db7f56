#include "control/level.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "nodes/nodes.h"

#define TELL_MS 2000

static void put_level_row(struct autoadmin *a, struct catalogue_write *w, unsigned level, unsigned born)
{
	struct item_build *b = catalogue_row(a, "level", BYTES_LIT("cluster"));

	attr_put_u64(b, "level", level);
	attr_put_u64(b, "born", born);
	catalogue_put(a, w, NULL);
}

void level_first(struct autoadmin *a, struct catalogue_write *w)
{
	a->level->current = MAX(a->options.cluster->level, FORMAT_LEVEL_FIRST);
	a->level->born = a->options.keeps_level ? a->level->current : FORMAT_LEVEL_LAST;
	put_level_row(a, w, a->level->current, a->level->born);
}

bool level_load(struct autoadmin *a, struct bytes row)
{
	uint64_t level, born;

	if (!catalogue_u64(row, "level", &level) || !catalogue_u64(row, "born", &born))
		return false;
	a->level->current = (unsigned)level;
	a->level->born = (unsigned)born;
	return true;
}

void level_clear(struct autoadmin *a)
{
	a->level->current = a->level->born = FORMAT_LEVEL_FIRST;
}

/* --- raising the level -------------------------------------------------------------------------------------------- */

struct raising {
	uint64_t conn, rid; /* who waits for an answer; 0: nobody */
	unsigned level;
	bool automatic; /* a feature needs it; nobody has asked to finish an upgrade */
};

static bool answer_raise(struct autoadmin *a, struct raising *r, enum result result, char *text)
{
	reply_result(a, r->conn, r->rid, result, text);
	free(text);
	free(r);
	return false;
}

static bool build_raise(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct raising *r = arg;

	if (r->level > FORMAT_LEVEL_LAST)
		return answer_raise(a, r, RESULT_IN_USE,
		                    mem_fmt("autoadmin supports only format level %u", FORMAT_LEVEL_LAST));
	if (r->automatic && r->level > a->level->current && r->level > a->level->born)
		return answer_raise(
			a, r, RESULT_IN_USE,
			mem_fmt("this cluster stays at format level %u, so that an earlier version can run it",
		                a->level->current));
	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];

		if (!node_is_up(n))
			return answer_raise(a, r, RESULT_IN_USE, mem_fmt("node %s does not answer", n->name));
		if (peer_version(n->peer) < r->level)
			return answer_raise(a, r, RESULT_IN_USE,
			                    mem_fmt("node %s supports only format level %u", n->name,
			                            peer_version(n->peer)));
	}
	if (r->level <= a->level->current)
		return answer_raise(a, r, RESULT_OK, NULL);
	put_level_row(a, w, r->level, a->level->born);
	return true;
}

static void on_raised(struct autoadmin *a, void *arg, enum result result)
{
	struct raising *r = arg;

	if (result == RESULT_OK) {
		a->level->current = r->level;
		log_info("the cluster is at format level %u from now on", a->level->current);
		for (size_t i = 0; i < a->nodes->n; i++)
			if (node_is_up(a->nodes->v[i]))
				level_tell(a, a->nodes->v[i]);
		if (!r->automatic)
			events_say(a, "version", NULL, "an upgrade was finished: the cluster is at format level %u",
			           a->level->current);
		else
			events_say(a, "version", NULL,
			           "the format level was raised to %u automatically, because a feature in use needs "
			           "it; there is no rollback to a version of a lower level",
			           a->level->current);
	}
	if (r->conn == 0)
		a->level->rising = false;
	answer_raise(a, r, result,
	             result == RESULT_OK ? NULL
	                                 : mem_str("the change could not be written to the catalogue; try again"));
}

void level_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct raising *r = mem_new(sizeof *r);
	uint64_t level, automatic;

	*r = (struct raising){ .conn = conn, .rid = rid };
	if (!catalogue_u64(m->body, "Level", &level)) {
		answer_raise(a, r, RESULT_INVALID, mem_str("malformed"));
		return;
	}
	r->level = level > UINT_MAX ? UINT_MAX : (unsigned)level;
	r->automatic = catalogue_u64(m->body, "Automatic", &automatic) && automatic != 0;
	if (!changes_queue(a, &(struct change){ .build = build_raise, .done = on_raised, .arg = r }))
		answer_raise(a, r, RESULT_OVERLOADED, mem_str("too many changes are queued; try again"));
}

static bool build_automatic_raise(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct raising *r = arg;

	if (r->level <= a->level->current) { /* somebody has finished an upgrade meanwhile */
		a->level->rising = false;
		free(r);
		return false;
	}
	put_level_row(a, w, r->level, a->level->born);
	return true;
}

unsigned level_reach(const struct autoadmin *a)
{
	unsigned level = a->level->born < FORMAT_LEVEL_LAST ? a->level->born : FORMAT_LEVEL_LAST;

	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_is_up(a->nodes->v[i]) && peer_version(a->nodes->v[i]->peer) < level)
			level = peer_version(a->nodes->v[i]->peer);
	return level > a->level->current ? level : a->level->current;
}

bool level_may(struct autoadmin *a, unsigned level)
{
	struct raising *r;

	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_is_up(a->nodes->v[i]) && peer_version(a->nodes->v[i]->peer) < level)
			return false;
	if (a->level->current >= level || a->level->born < level || a->level->rising)
		return a->level->current >= level;
	r = mem_new(sizeof *r);
	*r = (struct raising){ .level = level, .automatic = true };
	a->level->rising = true;
	if (!changes_queue(a, &(struct change){ .build = build_automatic_raise, .done = on_raised, .arg = r })) {
		a->level->rising = false;
		free(r);
	}
	return false;
}

enum result level_need(struct autoadmin *a, unsigned level, const char *feature, struct buf *why)
{
	if (level_may(a, level))
		return RESULT_OK;
	if (level_reach(a) >= level) {
		buf_fmt(why, "%s need format level %u, to which the cluster is rising; try again in a moment", feature,
		        level);
		return RESULT_UNAVAILABLE;
	}
	buf_fmt(why,
	        "%s need format level %u, and the cluster is at level %u; when every host has this version, run "
	        "`ddb upgrade finish`",
	        feature, level, a->level->current);
	return RESULT_NOT_SUPPORTED;
}

/* --- telling the nodes -------------------------------------------------------------------------------------------- */

static void on_level_noted(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_done m;

	if (outcome == CORE_ANSWERED && type == MSG_done && msg_get_done(body, &m, MSG_VERSION) &&
	    m.result == RESULT_OK)
		n->level.noted = n->level.sent;
	else
		n->level.sent = 0;
}

void level_tell(struct autoadmin *a, struct autoadmin_node *n)
{
	const struct msg_level m = { a->lease->epoch, a->level->current };

	if (a->level->current <= FORMAT_LEVEL_FIRST || n->level.sent == a->level->current ||
	    peer_version(n->peer) < a->level->current)
		return;
	if (PEER_CALL(n->peer, level, &m, TELL_MS, on_level_noted, n))
		n->level.sent = a->level->current;
}
