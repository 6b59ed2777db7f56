#include "replica/awake.h"

#include "replica/replica_impl.h"

void awake_add(struct node *n, struct group *g)
{
	if (g->awake)
		return;
	g->awake = true;
	n->awake_n++;
	TAILQ_INSERT_TAIL(&n->awake, g, awake_next);
}

void awake_add_all(struct node *n)
{
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		awake_add(n, g);
}

void awake_remove(struct node *n, struct group *g)
{
	if (!g->awake)
		return;
	g->awake = false;
	n->awake_n--;
	TAILQ_REMOVE(&n->awake, g, awake_next);
}

struct group *awake_next(const struct node *n, const struct group *g)
{
	return g == NULL ? TAILQ_FIRST(&n->awake) : TAILQ_NEXT(g, awake_next);
}

struct group *awake_take(struct node *n)
{
	struct group *g = TAILQ_FIRST(&n->awake);

	if (n->awake_left == 0 && n->awake_taken == 0)
		n->awake_left = n->awake_n; /* a new round */
	if (g == NULL || n->awake_left == 0 || n->awake_taken == AWAKE_TICK_MAX)
		return NULL;
	n->awake_left--;
	n->awake_taken++;
	TAILQ_REMOVE(&n->awake, g, awake_next);
	TAILQ_INSERT_TAIL(&n->awake, g, awake_next);
	return g;
}

bool awake_end(struct node *n)
{
	n->awake_taken = 0;
	if (n->awake_n == 0)
		n->awake_left = 0;
	return n->awake_left == 0;
}
