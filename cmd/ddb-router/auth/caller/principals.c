#include "auth/caller/principals.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "iam/iam_policy.h"
#include "item/item.h"

/* What is made of the record of a user or a role.  It outlives the set's entry while requests hold it. */
struct compiled {
	struct principal who; /* first, so that a pointer to it is one to the whole */
	unsigned refs;
	struct bytes item; /* owned; who points into it */
	struct iam_tag *tags;
	struct iam_policy **policies, *trust;
	struct bytes *policy_names;
};

struct unsealed {
	struct cred_key key;
	struct bytes user; /* points into the entry */
	uint64_t expires_ms;
	struct buf secret;
	const struct principal *owner; /* the user, once it has been looked up; not held */
	uint64_t removals;             /* `owner` is valid only while this equals principals.removals */
};

/* An entry of the set whose `made` is NULL is broken. */
struct principals {
	char *account;
	struct access_set *set;
	enum principals_state state;
	bool only_log;
	bool has_seal;
	struct access_seal seal, session_seal;
	size_t broken;
	uint64_t removals; /* of entries, also of those that are replaced */
	void (*table_changed)(void *arg, struct bytes name, uint64_t version);
	void *table_arg;
};

/* --- users and roles ---------------------------------------------------------------------------------------------- */

const struct principal *principals_hold(const struct principal *who)
{
	if (who != NULL)
		((struct compiled *)who)->refs++;
	return who;
}

void principals_release(const struct principal *who)
{
	struct compiled *c = (struct compiled *)who;

	if (c == NULL || --c->refs > 0)
		return;
	for (size_t i = 0; i < who->npolicies; i++)
		iam_policy_free(c->policies[i]);
	iam_policy_free(c->trust);
	free(c->policies);
	free(c->policy_names);
	free(c->tags);
	free((void *)who->arn.p);
	free((void *)c->item.p);
	free(c);
}

static struct iam_policy *compile_policy(enum iam_policy_kind kind, struct bytes text, char *why)
{
	struct iam_policy_error e;
	struct iam_policy *p = iam_policy_new(kind, text, &e);

	if (p == NULL)
		snprintf(why, ACCESS_WHY_MAX, "a policy cannot be read: %.400s", e.message);
	return p;
}

static bool compile_policies(struct compiled *c, const struct access_record *r, char *why)
{
	c->policies = mem_new(r->npolicies * sizeof *c->policies);
	c->policy_names = mem_new(r->npolicies * sizeof *c->policy_names);
	for (size_t i = 0; i < r->npolicies; i++) {
		c->policies[i] = compile_policy(IAM_POLICY_IDENTITY, r->policies[i].value, why);
		if (c->policies[i] == NULL)
			return false;
		c->policy_names[c->who.npolicies++] = r->policies[i].name;
	}
	if (r->kind == ACCESS_ROLE)
		c->trust = compile_policy(IAM_POLICY_TRUST, r->trust, why);
	return r->kind != ACCESS_ROLE || c->trust != NULL;
}

static struct compiled *compile_principal(const struct principals *p, struct bytes item, char *why)
{
	struct compiled *c = mem_new(sizeof *c);
	struct access_record r;

	c->refs = 1;
	c->item = bytes_copy(item);
	if (!access_record_decode(c->item, &r, why) || !compile_policies(c, &r, why)) {
		principals_release(&c->who);
		return NULL;
	}
	c->tags = mem_new(r.ntags * sizeof *c->tags);
	for (size_t i = 0; i < r.ntags; i++)
		c->tags[i] = (struct iam_tag){ r.tags[i].name, r.tags[i].value };
	c->who = (struct principal){
		.kind = r.kind,
		.name = r.name,
		.id = r.id,
		.arn = bytes_str(mem_fmt("arn:aws:iam::%s:%s/%.*s", p->account, access_record_kind_name(r.kind),
		                         BYTES_ARG(r.name))),
		.tags = c->tags,
		.ntags = r.ntags,
		.policies = (const struct iam_policy *const *)c->policies,
		.policy_names = c->policy_names,
		.npolicies = r.npolicies,
		.trust = c->trust,
		.session_s = r.session_s,
	};
	return c;
}

const struct principal *principals_compile(const struct principals *p, struct bytes record)
{
	char why[ACCESS_WHY_MAX];

	return item_check(record) ? (const struct principal *)compile_principal(p, record, why) : NULL;
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

static struct unsealed *unseal_key(const struct principals *p, struct bytes item, char *why)
{
	struct access_record r;
	struct buf secret = { 0 };
	struct unsealed *u;

	if (!access_record_decode(item, &r, why))
		return NULL;
	if (!p->has_seal || !access_seal_get_secret(&p->seal, r.name, r.sealed, &secret)) {
		snprintf(why, ACCESS_WHY_MAX, "its secret cannot be unsealed with this host's " ACCESS_SEAL_FILE);
		buf_fini(&secret);
		return NULL;
	}
	u = mem_new(sizeof *u);
	*u = (struct unsealed){ .key = { .id = r.name, .secret = buf_view(&secret) },
		                .user = r.user,
		                .expires_ms = r.expires_ms,
		                .secret = secret };
	return u;
}

/* --- entries ------------------------------------------------------------------------------------------------------ */

/* NULL, with the reason, if the record is broken. */
static void *make(const struct principals *p, const struct access_entry *e, char *why)
{
	struct access_record r;

	if (e->kind == ACCESS_KEY)
		return unseal_key(p, e->item, why);
	if (e->kind != ACCESS_SETTING)
		return compile_principal(p, e->item, why);
	return access_record_decode(e->item, &r, why) ? mem_copy(r.value.p, r.value.n) : NULL;
}

static void unmake(enum access_kind kind, void *made)
{
	if (made != NULL && kind == ACCESS_KEY)
		text_forget(&((struct unsealed *)made)->secret);
	if (kind == ACCESS_USER || kind == ACCESS_ROLE)
		principals_release(made);
	else
		free(made);
}

static bool is_mode(const struct access_entry *e)
{
	return e->kind == ACCESS_SETTING && bytes_is(e->name, ACCESS_MODE);
}

static void on_added(void *arg, struct access_entry *e)
{
	struct principals *p = arg;
	char why[ACCESS_WHY_MAX];

	e->made = make(p, e, why);
	p->broken += e->made == NULL;
	if (is_mode(e))
		p->only_log = e->made != NULL && bytes_is(bytes_str(e->made), ACCESS_MODE_LOG);
}

static void on_removed(void *arg, struct access_entry *e)
{
	struct principals *p = arg;

	p->removals++;
	p->broken -= e->made == NULL;
	unmake(e->kind, e->made);
	if (is_mode(e))
		p->only_log = false;
}

static void on_table(void *arg, struct bytes name, uint64_t version)
{
	const struct principals *p = arg;

	if (p->table_changed != NULL)
		p->table_changed(p->table_arg, name, version);
}

/* --- the set ------------------------------------------------------------------------------------------------------ */

struct principals *principals_new(const char *account)
{
	struct principals *p = mem_new(sizeof *p);

	p->account = mem_str(account);
	p->set = access_set_new(&(struct access_set_hooks){ on_added, on_removed, on_table, p });
	return p;
}

void principals_free(struct principals *p)
{
	if (p == NULL)
		return;
	access_set_free(p->set);
	access_seal_wipe(&p->seal);
	access_seal_wipe(&p->session_seal);
	free(p->account);
	free(p);
}

void principals_on_table(struct principals *p, void (*changed)(void *arg, struct bytes name, uint64_t version),
                         void *arg)
{
	p->table_changed = changed;
	p->table_arg = arg;
}

struct access_set *principals_set(struct principals *p)
{
	return p->set;
}

void principals_set_state(struct principals *p, enum principals_state state)
{
	p->state = state;
}

void principals_set_seal(struct principals *p, const struct access_seal *file)
{
	p->has_seal = file != NULL;
	p->seal = file != NULL ? *file : (struct access_seal){ 0 };
	access_seal_derive(&p->seal, ACCESS_SEAL_SESSIONS, &p->session_seal);
	for (struct access_entry *e = access_set_first(p->set); e != NULL; e = access_set_next(e)) {
		if (e->kind != ACCESS_KEY)
			continue;
		on_removed(p, e);
		on_added(p, e);
	}
}

size_t principals_broken(const struct principals *p, char why[ACCESS_WHY_MAX])
{
	const struct access_entry *e = access_set_first(p->set);
	char flaw[ACCESS_WHY_MAX] = "";

	if (p->broken == 0)
		return 0;
	while (e->made != NULL)
		e = access_set_next(e);
	unmake(e->kind, make(p, e, flaw));
	snprintf(why, ACCESS_WHY_MAX, "%s %.*s: %.360s", access_record_kind_name(e->kind), BYTES_ARG(e->name), flaw);
	return p->broken;
}

/* --- lookups ------------------------------------------------------------------------------------------------------ */

enum principals_state principals_state(const struct principals *p)
{
	return p->state;
}

bool principals_only_log(const struct principals *p)
{
	return p->only_log;
}

size_t principals_count(const struct principals *p)
{
	return access_set_count(p->set);
}

const struct access_seal *principals_session_seal(const struct principals *p)
{
	return p->has_seal ? &p->session_seal : NULL;
}

enum principals_found principals_named(const struct principals *p, enum access_kind kind, struct bytes name,
                                       const struct principal **out)
{
	const struct access_entry *e = access_set_find(p->set, kind, name);

	*out = e != NULL ? e->made : NULL;
	return e == NULL ? PRINCIPALS_UNKNOWN : e->made == NULL ? PRINCIPALS_BROKEN : PRINCIPALS_FOUND;
}

bool principals_name_bucket(const struct principals *p, struct bytes bucket)
{
	for (const struct access_entry *e = access_set_first(p->set); e != NULL; e = access_set_next(e)) {
		const struct principal *who = e->made;

		if (e->kind != ACCESS_USER && e->kind != ACCESS_ROLE)
			continue;
		if (who == NULL)
			return true;
		for (size_t i = 0; i < who->npolicies; i++)
			if (iam_policy_names_bucket(who->policies[i], bucket))
				return true;
	}
	return false;
}

static bool find_owner(const struct principals *p, struct unsealed *u)
{
	if (u->owner == NULL || u->removals != p->removals)
		principals_named(p, ACCESS_USER, u->user, &u->owner);
	u->removals = p->removals;
	return u->owner != NULL;
}

enum principals_found principals_key(const struct principals *p, struct bytes id, uint64_t wall_ms,
                                     const struct cred_key **key, const struct principal **user)
{
	const struct access_entry *e = access_set_find(p->set, ACCESS_KEY, id);
	struct unsealed *u = e != NULL ? e->made : NULL;

	*key = NULL;
	*user = NULL;
	if (e == NULL || (u != NULL && u->expires_ms != 0 && wall_ms >= u->expires_ms))
		return PRINCIPALS_UNKNOWN;
	if (u == NULL || !find_owner(p, u))
		return PRINCIPALS_BROKEN;
	*key = &u->key;
	*user = u->owner;
	return PRINCIPALS_FOUND;
}
