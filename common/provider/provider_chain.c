#include "provider/provider_chain.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/opt.h"
#include "provider/provider_process.h"
#include "provider/provider_role.h"
#include "provider/provider_sts.h"

#define PROCESS_MS_MAX 30000

struct search {
	const struct provider_opts *o;
	uint64_t wall_us;
	char *error;
	const char *path[PROFILE_CHAIN_MAX]; /* the profiles whose roles wait for a key */
	size_t depth;
};

struct role { /* the settings of a profile; each may be NULL */
	char *arn, *source_profile, *credential_source, *token_file, *session, *external_id, *duration_s;
};

static enum provider_result search_profile(struct search *s, const char *name, struct provider_grant *out);

static enum provider_result refuse(struct search *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static enum provider_result refuse(struct search *s, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(s->error, CRED_ERROR_MAX, fmt, ap);
	va_end(ap);
	return PROVIDER_REFUSED;
}

static enum provider_result refuse_unsupported(struct search *s, const char *name, const char *needs)
{
	return refuse(s,
	              "the profile %.100s needs %s, which ddb leaves to the AWS CLI; name another profile that has: "
	              "credential_process = aws configure export-credentials --profile %.100s",
	              name, needs, s->depth > 0 ? s->path[0] : name);
}

static enum provider_result take(struct cred *cred, struct provider_grant *out)
{
	*out = (struct provider_grant){ .cred = cred, .stored = true };
	return cred != NULL ? PROVIDER_OK : PROVIDER_REFUSED;
}

/* --- roles */

static struct role read_role(const char *name)
{
	return (struct role){ profile_get(name, "role_arn"),          profile_get(name, "source_profile"),
		              profile_get(name, "credential_source"), profile_get(name, "web_identity_token_file"),
		              profile_get(name, "role_session_name"), profile_get(name, "external_id"),
		              profile_get(name, "duration_seconds") };
}

static void free_role(struct role *r)
{
	free(r->arn);
	free(r->source_profile);
	free(r->credential_source);
	free(r->token_file);
	free(r->session);
	free(r->external_id);
	free(r->duration_s);
}

/* key: NULL for a web identity. */
static enum provider_result ask_sts(struct search *s, const struct role *r, const struct cred_key *key,
                                    struct provider_grant *out)
{
	struct provider_sts_role role = { r->arn, r->session, r->external_id, r->duration_s, key, r->token_file };

	return provider_sts_assume(s->o, &role, s->wall_us, out, s->error);
}

/* The role that the user has opted into, for the profile `name`. */
static enum provider_result fetch_role(struct search *s, const char *name, const char *kind, struct provider_grant *out)
{
	struct role r;
	enum provider_result result;

	if (strcmp(kind, "web-identity") != 0)
		return provider_role_fetch(kind, name, s->o->cacert, out, s->error);
	r = (struct role){ .arn = profile_env_or("AWS_ROLE_ARN", name, "role_arn"),
		           .token_file = profile_env_or("AWS_WEB_IDENTITY_TOKEN_FILE", name, "web_identity_token_file"),
		           .session = profile_env_or("AWS_ROLE_SESSION_NAME", name, "role_session_name"),
		           .duration_s = profile_get(name, "duration_seconds") };
	if (r.arn != NULL && r.token_file != NULL)
		result = ask_sts(s, &r, NULL, out);
	else
		result = refuse(s, "role web-identity: set AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or "
		                   "web_identity_token_file and role_arn in the profile");
	free_role(&r);
	return result;
}

/* The kind of role that this profile opts into, or NULL; to be freed.  The variable stands for the first profile. */
static char *opted_role(const struct search *s, const char *name)
{
	bool first = s->o->profile == NULL && strcmp(name, provider_profile(s->o)) == 0;

	return s->o->role_in_profile ? profile_env_or(first ? "DDB_AWS_ROLE" : NULL, name, "ddb_aws_role") : NULL;
}

static bool opts_into(const struct search *s, const char *name, const char *kind)
{
	char *opted = opted_role(s, name);
	bool is = opted != NULL && strcmp(opted, kind) == 0;

	free(opted);
	return is;
}

/* The kind of role that a credential_source stands for, or NULL. */
static const char *kind_of_source(const char *source)
{
	if (source != NULL && strcasecmp(source, "Ec2InstanceMetadata") == 0)
		return "instance";
	return source != NULL && strcasecmp(source, "EcsContainer") == 0 ? "container" : NULL;
}

static enum provider_result use_credential_source(struct search *s, const char *name, const char *source,
                                                  struct provider_grant *out)
{
	const char *kind = kind_of_source(source);

	if (strcasecmp(source, "Environment") == 0 && !cred_is_in_env(NULL))
		return refuse(
			s, "the profile %.100s has credential_source = Environment, but AWS_ACCESS_KEY_ID is not set",
			name);
	if (strcasecmp(source, "Environment") == 0)
		return take(cred_stored(NULL, s->error), out);
	if (kind == NULL)
		return refuse(s,
		              "the profile %.100s: credential_source must be Environment, EcsContainer or "
		              "Ec2InstanceMetadata, not \"%.100s\"",
		              name, source);
	if ((s->o->role != NULL && strcmp(s->o->role, kind) == 0) || opts_into(s, name, kind) ||
	    opts_into(s, provider_profile(s->o), kind))
		return fetch_role(s, name, kind, out);
	return refuse(s, "the profile %.100s has credential_source = %s; a metadata address is asked only if %s %s",
	              name, source, s->o->opt_in, kind);
}

/* --- a profile's own key */

static bool is_missing(const char *name)
{
	char *missing = profile_missing(name);
	bool is = missing != NULL;

	free(missing);
	return is;
}

/* s->error says that no key is stored.  If the profile tries another way, say what that lacks. */
static enum provider_result explain_missing_key(struct search *s, const char *name)
{
	if (profile_has(name, "sso_session") || profile_has(name, "sso_start_url") ||
	    profile_has(name, "sso_account_id"))
		return refuse_unsupported(s, name, "single sign-on");
	if (profile_has(name, "login_session"))
		return refuse_unsupported(s, name, "the session of `aws login`");
	if (profile_has(name, "role_arn") && !profile_has(name, "source_profile"))
		return refuse(s,
		              "the profile %.100s has role_arn, but neither source_profile, credential_source nor "
		              "web_identity_token_file",
		              name);
	if (!profile_has(name, "role_arn") &&
	    (profile_has(name, "source_profile") || profile_has(name, "credential_source") ||
	     profile_has(name, "web_identity_token_file")))
		return refuse(s, "the profile %.100s has the source of a role, but no role_arn", name);
	if (s->depth == 0 && profile_env("AWS_WEB_IDENTITY_TOKEN_FILE") != NULL && !is_missing(name))
		return refuse(
			s, "the profile %.100s has no key; AWS_WEB_IDENTITY_TOKEN_FILE is used only if %s web-identity",
			name, s->o->opt_in);
	return PROVIDER_REFUSED;
}

/* Steps 3 to 6. */
static enum provider_result search_own_key(struct search *s, const char *name, struct provider_grant *out)
{
	char *kind = opted_role(s, name), *command = profile_get(name, "credential_process");
	enum provider_result result =
		take(kind != NULL ? cred_from(PROFILE_CREDENTIALS, name, s->error) : cred_stored(name, s->error), out);

	if (result != PROVIDER_OK && kind != NULL)
		result = fetch_role(s, name, kind, out);
	else if (result != PROVIDER_OK && command != NULL)
		result = provider_process_run(name, command, PROCESS_MS_MAX, out, s->error);
	else if (result != PROVIDER_OK)
		result = explain_missing_key(s, name);
	free(kind);
	free(command);
	return result;
}

/* --- role_arn */

static enum provider_result refuse_loop(struct search *s, const char *again)
{
	struct buf names = { 0 };

	for (size_t i = 0; i < s->depth; i++)
		buf_fmt(&names, "%.40s -> ", s->path[i]);
	refuse(s, "source_profile forms a loop that has no key: %.*s%.40s", BYTES_ARG(names), again);
	buf_fini(&names);
	return PROVIDER_REFUSED;
}

static enum provider_result use_source_profile(struct search *s, const char *source, struct provider_grant *out)
{
	bool itself = strcmp(source, s->path[s->depth - 1]) == 0;

	if (take(cred_stored(source, s->error), out) == PROVIDER_OK)
		return PROVIDER_OK;
	if (itself && (profile_has(source, "credential_process") || profile_has(source, "ddb_aws_role")))
		return search_own_key(s, source, out);
	for (size_t i = 0; i < s->depth; i++)
		if (strcmp(s->path[i], source) == 0)
			return refuse_loop(s, source);
	return search_profile(s, source, out);
}

/* Tools that ask for the code store the role's session under the profile's name. */
static enum provider_result use_mfa_session(struct search *s, const char *name, struct provider_grant *out)
{
	struct cred *cred = cred_stored(name, s->error);

	if (cred != NULL && cred_first(cred)->token.n > 0)
		return take(cred, out);
	cred_free(cred);
	return refuse_unsupported(s, name, "the code of an MFA device (mfa_serial)");
}

static enum provider_result assume_role(struct search *s, const char *name, const struct role *r,
                                        struct provider_grant *out)
{
	struct provider_grant source = { 0 };
	enum provider_result result;
	uint64_t seconds;

	if (r->source_profile != NULL && r->credential_source != NULL)
		return refuse(s, "the profile %.100s has both source_profile and credential_source; remove one", name);
	if (r->duration_s != NULL && !opt_u64(r->duration_s, &seconds))
		return refuse(s, "the profile %.100s: duration_seconds must be a number, not \"%.40s\"", name,
		              r->duration_s);
	if (r->source_profile == NULL && r->credential_source == NULL)
		return ask_sts(s, r, NULL, out);
	if (profile_has(name, "mfa_serial"))
		return use_mfa_session(s, name, out);
	if (s->depth == PROFILE_CHAIN_MAX)
		return refuse(s, "the profile %.100s leads through more than %d roles", s->path[0], PROFILE_CHAIN_MAX);
	s->path[s->depth++] = name;
	result = r->source_profile != NULL ? use_source_profile(s, r->source_profile, &source)
	                                   : use_credential_source(s, name, r->credential_source, &source);
	s->depth--;
	if (result == PROVIDER_OK)
		result = ask_sts(s, r, cred_first(source.cred), out);
	cred_free(source.cred);
	return result;
}

static enum provider_result search_profile(struct search *s, const char *name, struct provider_grant *out)
{
	struct role r = read_role(name);
	/* With the opt-in, the environment's variables of a web identity come before the profile's. */
	bool has_source = r.source_profile != NULL || r.credential_source != NULL ||
	                  (r.token_file != NULL && !opts_into(s, name, "web-identity"));
	enum provider_result result = r.arn != NULL && has_source ? assume_role(s, name, &r, out)
	                                                          : search_own_key(s, name, out);

	free_role(&r);
	return result;
}

/* Is the role of the options only the first link of the profile's chain? */
static bool role_is_source(const char *kind, const char *name)
{
	char *source = profile_credential_source(name);
	bool is = kind_of_source(source) != NULL && strcmp(kind_of_source(source), kind) == 0;

	free(source);
	return is;
}

/* The environment's key comes before the profile, unless the user has named one that makes a role's key from it. */
static bool uses_env_key(const struct provider_opts *o)
{
	return cred_is_in_env(o->profile) &&
	       (o->named_only || profile_named() == NULL || !profile_needs_env_key(profile_named()));
}

enum provider_result provider_chain_search(const struct provider_opts *o, uint64_t wall_us, struct provider_grant *out,
                                           char *error)
{
	struct search s = { .o = o, .wall_us = wall_us, .error = error };
	const char *name = provider_profile(o);

	if (o->role != NULL)
		return role_is_source(o->role, name) ? search_profile(&s, name, out)
		                                     : fetch_role(&s, name, o->role, out);
	if (o->credentials != NULL)
		return take(cred_open(o->credentials, true, error), out);
	if (uses_env_key(o))
		return take(cred_stored(NULL, error), out);
	return search_profile(&s, name, out);
}
