/*
 * A start in which some daemons do not become ready.  If the others may have a quorum, the probe asks them, and they
 * stay up.  The start still reports the exit code with which it would have given up.
 */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "home/home.h"
#include "up/up.h"

static bool is_missing(const struct up_child *c)
{
	return !c->ready && !c->removed;
}

static bool has_refused(const struct up_child *c)
{
	return is_missing(c) && c->refusal != 0;
}

static bool is_awaited(const struct up_child *c)
{
	return is_missing(c) && c->refusal == 0 && !c->up->impatient;
}

static const struct up_child *first_that(const struct up *u, bool (*matches)(const struct up_child *))
{
	for (size_t i = 0; i < u->children_n; i++)
		if (matches(&u->children[i]))
			return &u->children[i];
	return NULL;
}

/* The nodes of other hosts count as present. */
static bool has_quorum_of_zones(const struct up *u, bool (*is_absent)(const struct up_child *))
{
	size_t quorum = cluster_replicas(&u->cluster) / 2 + 1;
	const char *first = NULL;

	for (const struct cluster_node *n = u->cluster.nodes; n < u->cluster.nodes + u->cluster.nodes_n; n++) {
		bool absent = false;

		for (const struct up_child *c = u->children; c < u->children + u->children_n; c++)
			absent |= c->node != NULL && strcmp(c->node, n->name) == 0 && is_absent(c);
		if (absent)
			continue;
		if (quorum == 1 || (first != NULL && strcmp(first, n->zone) != 0))
			return true;
		first = n->zone;
	}
	return false;
}

static bool is_dispensable(const struct up_child *c)
{
	return c->phase == UP_NODE || c->phase == UP_ARCHIVE || c->phase == UP_RELAY || c->control == UP_CONTROL_GAC ||
	       strcmp(c->name, "exporter") == 0;
}

/* A home that has never served has no clients to lose, and its user expects the whole cluster. */
static bool may_serve_without(const struct up *u, bool (*is_absent)(const struct up_child *))
{
	bool useful = u->router;

	for (const struct up_child *c = u->children; c < u->children + u->children_n; c++) {
		if (is_absent(c) && !is_dispensable(c))
			return false;
		useful |= c->phase == UP_NODE && !is_absent(c);
	}
	return useful && u->role != UP_LEVEL_ONLY && home_has(u->home, "started") && has_quorum_of_zones(u, is_absent);
}

bool up_missing_holds_start(const struct up *u)
{
	return first_that(u, is_missing) != NULL &&
	       (first_that(u, is_awaited) != NULL || !may_serve_without(u, is_missing));
}

bool up_missing_ends_start(const struct up *u)
{
	return !may_serve_without(u, has_refused);
}

int up_missing_refusal(const struct up *u)
{
	const struct up_child *c = first_that(u, has_refused);

	return c != NULL ? c->refusal : 0;
}

int up_missing_code(const struct up *u)
{
	int refusal = up_missing_refusal(u);

	return refusal == 0 && u->impatient && first_that(u, is_missing) != NULL ? DDB_EXIT_UNAVAILABLE : refusal;
}

void up_missing_list(const struct up *u, struct buf *who)
{
	for (size_t i = 0; i < u->children_n; i++)
		if (is_missing(&u->children[i]))
			buf_fmt(who, "%s%s", who->n > 0 ? ", " : "", u->children[i].name);
}

/* The log of a refusal was shown at once. */
void up_missing_show_logs(const struct up *u)
{
	for (size_t i = 0; i < u->children_n; i++)
		if (is_missing(&u->children[i]) && !has_refused(&u->children[i]))
			up_child_show_log(&u->children[i]);
}

void up_missing_tell(const struct up *u)
{
	char *option = home_option(u->home);
	struct buf who = { 0 };

	up_missing_show_logs(u);
	up_missing_list(u, &who);
	log_err("%.*s did not start, but the other processes keep running.  The supervisor keeps trying, so fix the "
	        "cause, and then check `ddb status%s`",
	        BYTES_ARG(who), option);
	buf_fini(&who);
	free(option);
}
