#include "provider/provider.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aws/profile.h"
#include "base/clock.h"
#include "base/mem.h"
#include "provider/provider_process.h"
#include "provider/provider_role.h"

#define RENEW_EARLY_MS 600000
#define FILES_MS 60000
#define RETRY_MS 10000 /* after a search that found no key, or an expired one */
#define PROCESS_MS_MAX 30000

struct provider {
	char *profile, *role, *region, *cacert, *router, *credentials; /* as in provider_opts */
	const char *session, *opt_in;
	struct cred *cred; /* NULL: none was found so far */
	uint64_t due_ms;   /* when to search again; monotonic, because the wall clock may step */
	enum provider_result trouble;
	char why[CRED_ERROR_MAX];
	pthread_mutex_t mutex; /* of provider_update */
	atomic_uint sharers;
};

static char *copy_or_null(const char *s)
{
	return s != NULL ? mem_str(s) : NULL;
}

struct provider *provider_new(const struct provider_opts *o)
{
	struct provider *k = mem_new(sizeof *k);

	*k = (struct provider){ .profile = copy_or_null(o->profile),
		                .role = copy_or_null(o->role),
		                .region = copy_or_null(o->region),
		                .cacert = copy_or_null(o->cacert),
		                .session = o->session,
		                .credentials = copy_or_null(o->credentials),
		                .opt_in = o->opt_in,
		                .router = copy_or_null(o->router) };
	pthread_mutex_init(&k->mutex, NULL);
	return k;
}

struct provider *provider_share(struct provider *k)
{
	atomic_fetch_add(&k->sharers, 1);
	return k;
}

void provider_free(struct provider *k)
{
	if (k == NULL || atomic_fetch_sub(&k->sharers, 1) > 0)
		return;
	pthread_mutex_destroy(&k->mutex);
	cred_free(k->cred);
	free(k->profile);
	free(k->role);
	free(k->region);
	free(k->cacert);
	free(k->router);
	free(k->credentials);
	free(k);
}

static bool profile_has(const struct provider *k, const char *setting)
{
	char *value = profile_get(k->profile, setting);
	bool there = value != NULL;

	free(value);
	return there;
}

/* The profile has no key.  If it names a provider that is opt-in or unsupported, tell the user what to do. */
static void explain_missing_key(struct provider *k)
{
	const char *name = profile_name(k->profile);

	if (k->opt_in != NULL &&
	    (profile_has(k, "web_identity_token_file") || profile_env("AWS_WEB_IDENTITY_TOKEN_FILE") != NULL))
		snprintf(k->why, sizeof k->why, "the profile %.100s has no key; a web identity is used only if %s",
		         name, k->opt_in);
	else if (profile_has(k, "role_arn") || profile_has(k, "sso_session") || profile_has(k, "sso_start_url"))
		snprintf(k->why, sizeof k->why,
		         "the profile %.100s needs AssumeRole or single sign-on; name another profile that has: "
		         "credential_process = aws configure export-credentials --profile %.100s",
		         name, name);
}

/* *lasts_ms: how long to use a key that has no expiry time. */
static enum provider_result search_providers(struct provider *k, struct provider_grant *g, uint64_t *lasts_ms)
{
	char *command, unused[CRED_ERROR_MAX];
	enum provider_result result;

	if (k->role != NULL)
		return provider_role_fetch(&(struct provider_opts){ .profile = k->profile,
		                                                    .role = k->role,
		                                                    .region = k->region,
		                                                    .cacert = k->cacert,
		                                                    .router = k->router,
		                                                    .session = k->session },
		                           g, k->why);
	g->cred = k->credentials != NULL ? cred_open(k->credentials, true, k->why) : cred_client(k->profile, k->why);
	if (g->cred != NULL || k->credentials != NULL || cred_is_in_env(k->profile))
		return g->cred != NULL ? PROVIDER_OK : PROVIDER_REFUSED;
	command = profile_get(k->profile, "credential_process");
	if (command != NULL) {
		*lasts_ms = UINT64_MAX / 2;
		result = provider_process_run(profile_name(k->profile), command, PROCESS_MS_MAX, g, k->why);
		free(command);
		return result;
	}
	g->cred = cred_from(PROFILE_CONFIG, k->profile, unused);
	if (g->cred == NULL)
		explain_missing_key(k);
	return g->cred != NULL ? PROVIDER_OK : PROVIDER_REFUSED;
}

static bool is_same(const struct cred_key *a, const struct cred_key *b)
{
	return bytes_eq(a->id, b->id) && bytes_eq(a->secret, b->secret) && bytes_eq(a->token, b->token);
}

bool provider_renew(struct provider *k, uint64_t wall_us)
{
	struct provider_grant g = { .cred = NULL };
	uint64_t lasts_ms = FILES_MS, began_ms = clock_ms();
	bool other;

	k->trouble = search_providers(k, &g, &lasts_ms);
	if (k->trouble != PROVIDER_OK) {
		k->due_ms = clock_ms() + RETRY_MS;
		return false;
	}
	if (g.expires_us > wall_us) {
		uint64_t life_ms = (g.expires_us - wall_us) / 1000;

		lasts_ms = life_ms - (life_ms / 2 < RENEW_EARLY_MS ? life_ms / 2 : RENEW_EARLY_MS);
	} else if (g.expires_us > 0) {
		lasts_ms = RETRY_MS;
	}
	k->due_ms = began_ms + lasts_ms;
	other = k->cred == NULL || !is_same(cred_first(k->cred), cred_first(g.cred));
	cred_free(k->cred);
	k->cred = g.cred;
	return other;
}

const struct cred_key *provider_get(struct provider *k, uint64_t wall_us)
{
	if (k->cred == NULL || clock_ms() >= k->due_ms)
		provider_renew(k, wall_us);
	return k->cred != NULL ? cred_first(k->cred) : NULL;
}

enum provider_result provider_error(const struct provider *k, const char **why)
{
	*why = k->why;
	return k->trouble;
}

enum provider_result provider_update(struct provider *k, struct cred **own, bool refused, bool *changed, char *why)
{
	uint64_t wall_us = clock_wall_us();
	enum provider_result result;
	const struct cred_key *key;

	pthread_mutex_lock(&k->mutex);
	/* If the keys differ, another thread has met the refusal first. */
	if (refused && is_same(cred_first(*own), cred_first(k->cred))) {
		provider_renew(k, wall_us);
		key = cred_first(k->cred);
	} else {
		key = provider_get(k, wall_us);
	}
	*changed = key != NULL && (*own == NULL || !is_same(cred_first(*own), key));
	if (*changed) {
		cred_free(*own);
		*own = cred_of(*key);
	}
	result = k->trouble;
	if (result != PROVIDER_OK)
		strcpy(why, k->why);
	pthread_mutex_unlock(&k->mutex);
	return result;
}
