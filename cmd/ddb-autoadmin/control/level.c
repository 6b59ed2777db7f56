/*
 * The cluster's level (common/proto/format_level.h): which formats may be written.  `ddb upgrade finish` raises it,
 * once every node can read them.  The nodes are told, and note it in their hosts' cluster files: from then on earlier
 * versions of ddb refuse to start there.  A new cluster is at level 1, too.  But there is no upgrade that somebody
 * could finish: the level rises by itself when a format of the version that made the cluster is needed.
 */
#include <limits.h>
#include <stdlib.h>

#include "autoadmin.h"
#include "base/log.h"
#include "base/mem.h"

#define TELL_MS 2000

static void put_level_row(struct aa *a, struct catalogue_write *w, unsigned level, unsigned born)
{
	struct item_build *b = catalogue_row(a, "level", BYTES_LIT("cluster"));

	item_build_name(b, BYTES_LIT("level")), item_build_u64(b, level);
	item_build_name(b, BYTES_LIT("born")), item_build_u64(b, born);
	catalogue_put(a, w, NULL);
}

void level_first(struct aa *a, struct catalogue_write *w)
{
	a->born = FORMAT_LEVEL_LAST;
	put_level_row(a, w, a->level, a->born);
}

bool level_load(struct aa *a, struct bytes row)
{
	uint64_t level, born;

	if (!catalogue_u64(row, "level", &level) || !catalogue_u64(row, "born", &born))
		return false;
	a->level = (unsigned)level;
	a->born = (unsigned)born;
	return true;
}

/* --- raising it --------------------------------------------------------------------------------------------------- */

struct raising {
	uint64_t conn, rid; /* who waits for an answer; 0: nobody */
	unsigned level;
};

static bool answer_raise(struct aa *a, struct raising *r, enum result result, char *text)
{
	reply_admin(a, r->conn, r->rid, result, text, BYTES_NONE, false);
	free(text);
	free(r);
	return false;
}

static bool build_raise(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct raising *r = arg;

	if (r->level > FORMAT_LEVEL_LAST)
		return answer_raise(a, r, RESULT_IN_USE, mem_fmt("autoadmin can do level %u only", FORMAT_LEVEL_LAST));
	for (size_t i = 0; i < a->nnodes; i++) {
		const struct aa_node *n = a->node[i];

		if (!node_is_up(n))
			return answer_raise(a, r, RESULT_IN_USE, mem_fmt("node %s does not answer", n->name));
		if (peer_version(n->peer) < r->level)
			return answer_raise(a, r, RESULT_IN_USE,
			                    mem_fmt("node %s can do level %u only", n->name, peer_version(n->peer)));
	}
	if (r->level <= a->level)
		return answer_raise(a, r, RESULT_OK, NULL);
	put_level_row(a, w, r->level, a->born);
	return true;
}

static void on_raised(struct aa *a, void *arg, enum result result)
{
	struct raising *r = arg;

	if (result == RESULT_OK) {
		a->level = r->level;
		log_info("the cluster is at level %u from now on", a->level);
		for (size_t i = 0; i < a->nnodes; i++)
			if (node_is_up(a->node[i]))
				level_tell(a, a->node[i]);
		if (r->conn != 0)
			events_say(a, "version", NULL, "an upgrade was finished: the cluster is at level %u", a->level);
		else
			events_say(a, "version", NULL,
			           "the cluster went to level %u by itself, because it needs formats of that level",
			           a->level);
	}
	if (r->conn == 0)
		a->rising = false;
	answer_raise(a, r, result, result == RESULT_OK ? NULL : mem_str("the catalogue did not take it"));
}

void level_request(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct raising *r = mem_new(sizeof *r);
	uint64_t level;

	*r = (struct raising){ .conn = conn, .rid = rid };
	if (!item_check(body) || !catalogue_u64(body, "Level", &level)) {
		answer_raise(a, r, RESULT_INVALID, mem_str("malformed"));
		return;
	}
	r->level = level > UINT_MAX ? UINT_MAX : (unsigned)level;
	if (!changes_queue(a, &(struct change){ .build = build_raise, .done = on_raised, .arg = r }))
		answer_raise(a, r, RESULT_OVERLOADED, mem_str("too many changes wait"));
}

static bool build_automatic_raise(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct raising *r = arg;

	if (r->level <= a->level) { /* somebody has finished an upgrade meanwhile */
		a->rising = false;
		free(r);
		return false;
	}
	put_level_row(a, w, r->level, a->born);
	return true;
}

unsigned level_reach(const struct aa *a)
{
	unsigned level = a->born < FORMAT_LEVEL_LAST ? a->born : FORMAT_LEVEL_LAST;

	for (size_t i = 0; i < a->nnodes; i++)
		if (node_is_up(a->node[i]) && peer_version(a->node[i]->peer) < level)
			level = peer_version(a->node[i]->peer);
	return level > a->level ? level : a->level;
}

bool level_may(struct aa *a, unsigned level)
{
	struct raising *r;

	for (size_t i = 0; i < a->nnodes; i++)
		if (node_is_up(a->node[i]) && peer_version(a->node[i]->peer) < level)
			return false;
	if (a->level >= level || a->born < level || a->rising)
		return a->level >= level;
	r = mem_new(sizeof *r);
	*r = (struct raising){ .level = level };
	a->rising = true;
	if (!changes_queue(a, &(struct change){ .build = build_automatic_raise, .done = on_raised, .arg = r })) {
		a->rising = false;
		free(r);
	}
	return false;
}

/* --- nodes learn of it -------------------------------------------------------------------------------------------- */

static void on_level_noted(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct aa_node *n = arg;
	struct msg_done m;

	if (outcome == CORE_ANSWERED && type == MSG_done && msg_get_done(body, &m, MSG_VERSION) &&
	    m.result == RESULT_OK)
		n->noted_level = n->told_level;
	else
		n->told_level = 0;
}

void level_tell(struct aa *a, struct aa_node *n)
{
	const struct msg_level m = { a->epoch, a->level };

	if (a->level <= FORMAT_LEVEL_FIRST || n->told_level == a->level || peer_version(n->peer) < a->level)
		return;
	if (PEER_CALL(n->peer, level, &m, TELL_MS, on_level_noted, n))
		n->told_level = a->level;
}
