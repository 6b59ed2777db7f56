#include "auth/caller/session.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"

/* s->text has its whole room from the start, so a view stays valid while more is appended. */
static struct bytes text_since(const struct session *s, size_t start)
{
	assert(!s->text.over);
	return (struct bytes){ s->text.p + start, s->text.n - start };
}

static struct bytes keep(struct session *s, struct bytes v)
{
	size_t start = s->text.n;

	buf_bytes(&s->text, v);
	return text_since(s, start);
}

static void keep_names(struct session *s, const struct session_token *t)
{
	size_t start = s->text.n;

	buf_fmt(&s->text, "arn:aws:sts::%.*s:assumed-role/%.*s/%.*s", BYTES_ARG(s->iam.account), BYTES_ARG(t->role),
	        BYTES_ARG(t->name));
	s->iam.arn = text_since(s, start);
	start = s->text.n;
	buf_fmt(&s->text, "%.*s:%.*s", BYTES_ARG(t->role_id), BYTES_ARG(t->name));
	s->iam.id = text_since(s, start);
}

static void keep_tags(struct session *s, const struct session_token *t)
{
	struct iam_tag *tag = mem_new((t->tags_n + s->role->ntags) * sizeof *tag);

	s->iam.tag = tag;
	s->iam.tags_n = t->tags_n + s->role->ntags;
	for (size_t i = 0; i < t->tags_n; i++, tag++) {
		tag->key = keep(s, t->tag[i].key);
		tag->value = keep(s, t->tag[i].value);
	}
	for (size_t i = 0; i < s->role->ntags; i++)
		*tag++ = s->role->tags[i];
}

struct session *session_new(const struct session_token *t, struct bytes token, const struct principal *role,
                            struct bytes account)
{
	/* What is copied from t is less than the token, which has it all.  But two names have the session's. */
	size_t room = 2 * token.n + t->key_id.n + t->name.n + account.n + sizeof "arn:aws:sts:::assumed-role//:";
	struct iam_policy *policy = NULL;
	struct iam_policy_error e;
	struct session *s;

	if (t->policy.n > 0 && (policy = iam_policy_new(IAM_POLICY_SESSION, t->policy, &e)) == NULL)
		return NULL;
	s = mem_new(sizeof *s);
	*s = (struct session){
		.refs = 1,
		.role = principals_hold(role),
		.iam = { .type = IAM_CALLER_SESSION, .account = account, .role_arn = role->arn },
		.policy = policy,
		.origin = t->origin,
		.expires_s = t->expires_s,
	};
	buf_init(&s->text, room);
	buf_room(&s->text, room);
	s->key.id = keep(s, t->key_id);
	s->key.secret = keep(s, t->secret);
	s->key.token = keep(s, token);
	s->origin.key_id = keep(s, t->origin.key_id);
	s->iam.issued = keep(s, t->issued);
	keep_names(s, t);
	keep_tags(s, t);
	return s;
}

void session_hold(struct session *s)
{
	s->refs++;
}

void session_release(struct session *s)
{
	if (--s->refs > 0)
		return;
	principals_release(s->role);
	iam_policy_free(s->policy);
	free((void *)s->iam.tag);
	text_forget(&s->text);
	free(s);
}
