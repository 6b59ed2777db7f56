#include "auth/caller/caller.h"

#include "auth/caller/principals.h"
#include "auth/caller/session.h"

struct bytes caller_first_key(const struct caller *c)
{
	return c->session != NULL ? c->session->origin.key_id : c->key_id;
}

void caller_hold(const struct caller *c)
{
	if (c->user != NULL)
		principals_hold(c->user);
	if (c->session != NULL)
		session_hold(c->session);
}

void caller_release(struct caller *c)
{
	if (c->user != NULL)
		principals_release(c->user);
	if (c->session != NULL)
		session_release(c->session);
	c->user = NULL;
	c->session = NULL;
}
