#include "grammar/target.h"

#include <stdlib.h>
#include <string.h>

#include "admin/startup.h"
#include "aws/profile.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "client/client_find.h"
#include "grammar/command.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "provider/service_config.h"
#include "settings/settings_file.h"

/* From the flags of the last start, or from the stored settings.  To be freed; may be NULL. */
static char *start_setting(const char *home, const char *name)
{
	static const char *const files[] = { SETTINGS_FILE_FLAGS, SETTINGS_FILE_HOST };
	struct settings_list list;
	char *value = NULL;

	for (size_t i = 0; value == NULL && i < ARRAY_LEN(files); i++) {
		if (settings_file_load(home, files[i], &list) == 0)
			value = mem_str_or_null(settings_list_get(&list, name));
		settings_list_fini(&list);
	}
	return value;
}

/* Does url reach a server of this machine that listens there?  listen may be NULL. */
static bool reaches(const char *url, const char *listen)
{
	char *own = listen != NULL ? mem_fmt("http://%s", listen) : NULL;
	bool does = service_url_is_same(own, url);
	struct service_url named = { 0 };
	struct endpoint at;

	if (!does && listen != NULL && endpoint_parse(listen, &at) && service_url_init(&named, url) &&
	    at.port == atoi(named.port) && endpoint_is_address(at.host) &&
	    strcmp(endpoint_local(at.host), at.host) != 0) {
		char *place = endpoint_text(named.host, at.port), *addr = mem_fmt("tcp:%s", place);

		does = here_has_addr("/", addr); /* the server listens at every address */
		free(addr);
		free(place);
	}
	service_url_fini(&named);
	free(own);
	return does;
}

bool target_is_router(const char *home, const char *url)
{
	char *running = home_endpoint(home), *port = start_setting(home, "port");
	char *listen = start_setting(home, "listen"), *https = start_setting(home, "tls-listen");
	bool is;

	if (listen == NULL && running == NULL)
		listen = endpoint_text("localhost", port != NULL ? atoi(port) : STARTUP_PORT);
	is = service_url_is_same(running, url) || reaches(url, listen) || reaches(url, https);
	free(port);
	free(https);
	free(listen);
	free(running);
	return is;
}

/* The router of the first region forwards to the others, so it counts for all.  So does the server of the archive. */
static bool is_of_home(const struct target *t, const char *url)
{
	const char *region = home_region_wanted(t->region);
	bool starts_home = t->listen != NULL && !t->temporary;
	char *home = starts_home ? home_choose(t->home) : home_memory_or_usual(t->home), *first, *its;
	struct cluster c = { 0 };
	bool is;

	if (home == NULL)
		exit(DDB_EXIT_USAGE);
	first = home_region_first(home);
	its = region != NULL ? home_region_of(home, region) : NULL;
	is = (!starts_home || home_supervisor(first, true, &(pid_t){ 0 }) != PIDFILE_FREE) &&
	     (client_find_is_router(its != NULL ? its : home, url) || target_is_router(first, url));
	is = is || (cluster_load(home, &c) == 0 && service_url_is_same(c.archive.endpoint, url));
	cluster_fini(&c);
	free(its);
	free(first);
	free(home);
	return is;
}

static void check_url(const struct opt_usage *usage, const struct target *t, const char *option, const char *url)
{
	struct service_url parts;

	if (!service_url_init(&parts, url))
		opt_fail(usage, "%s: \"%s\" is not of the form http://host:port or https://host", option, url);
	service_url_fini(&parts);
	if (service_url_is_same(t->endpoint, url) || reaches(url, t->listen) || reaches(url, t->tls_listen) ||
	    is_of_home(t, url))
		return;
	opt_fail(usage, "%s names another server, %s, but this command works on a home of this machine; %s", option,
	         url,
	         t->listen != NULL ? "leave the option out, or make the cluster listen there"
	                           : "run it on a host of that cluster, and name the home with --home");
}

/* A profile that is mistyped, or cannot be read, may stand for another server. */
static void check_profile(const struct opt_usage *usage, const struct target *t, const char *profile)
{
	char *url = service_config_of_profile(&(struct service_config){ .profile = profile }, SERVICE_DYNAMODB), *fault;

	if (url != NULL)
		check_url(usage, t, "--profile", url);
	else if ((fault = profile_fault(profile)) != NULL || (fault = profile_missing(profile)) != NULL ||
	         (fault = profile_stray(profile)) != NULL)
		opt_fail(usage, "--profile: %s", fault);
	else
		log_warn("the profile %s has no endpoint in effect, so it does not select a cluster; this command "
		         "works on a home of this machine (see --home)",
		         profile);
	free(url);
}

const char *target_global(const struct opt_usage *usage, const char *option, const char *variable)
{
	const char *given = profile_env(CLIENT_FIND_OPTIONS);

	if (given == NULL || strstr(given, option) == NULL)
		return NULL;
	if (profile_env(variable) == NULL)
		opt_fail(usage, "%s is empty; give it a value, or leave it out", option);
	return profile_env(variable);
}

static void check_options(const struct opt_usage *usage, const struct target *t, const char *url, const char *profile)
{
	if (url != NULL)
		check_url(usage, t, "--endpoint", url);
	if (profile != NULL)
		check_profile(usage, t, profile);
}

void target_check(const struct opt_usage *usage, const struct target *t)
{
	const char *url = target_global(usage, "--endpoint", "AWS_ENDPOINT_URL_DYNAMODB");

	check_options(usage, t, url, target_global(usage, "--profile", "AWS_PROFILE"));
}

/* What follows the last such option of another program.  NULL: it is not given. */
static const char *peek(char **argv, const char *option)
{
	const char *value = NULL;

	for (size_t n = strlen(option); *argv != NULL && strcmp(*argv, "--") != 0; argv++)
		if (strncmp(*argv, option, n) == 0 && strcspn(*argv, "=") == n)
			value = (*argv)[n] == '=' ? *argv + n + 1 : argv[1] != NULL ? argv[1] : "";
	return value;
}

static bool is_bucket(const char *repo)
{
	return repo != NULL && bytes_starts(bytes_str(repo), BYTES_LIT("s3://"));
}

/* The archive's own two options are for a bucket.  Without one, they can only be meant as the global ones. */
static void check_archive_options(const struct opt_usage *usage, char **argv)
{
	const char *repo = peek(argv, "--repo"), *url = peek(argv, "--endpoint"), *profile = peek(argv, "--profile");
	const struct target t = { .home = peek(argv, "--home") };
	char *home = url != NULL || profile != NULL ? home_path(t.home) : NULL;
	struct cluster c = { 0 };

	if (home != NULL && cluster_load(home, &c) == 0 && !is_bucket(repo != NULL ? repo : c.archive.url))
		check_options(usage, &t, url, profile);
	cluster_fini(&c);
	free(home);
}

void target_check_program(char **argv)
{
	static const char *const names[] = { COMMAND_HOME_PROGRAMS };
	struct target t = { peek(argv, "--home"), peek(argv, "--region"), .endpoint = peek(argv, "--endpoint") };
	const char *repo = peek(argv, "--repo");
	char *program, *s3 = NULL;

	if (peek(argv, "--help") != NULL || peek(argv, "-h") != NULL || peek(argv, "--version") != NULL ||
	    (strcmp(argv[0], "canary") == 0 && argv[1] != NULL && strcmp(argv[1], "check") == 0))
		return;
	if (t.endpoint == NULL)
		t.endpoint = peek(argv, "-e"); /* of ddb-canary */
	if (t.endpoint == NULL && is_bucket(repo))
		t.endpoint = s3 = service_config_url(&(struct service_config){ .profile = peek(argv, "--profile") },
		                                     SERVICE_S3, NULL);
	program = mem_fmt("ddb %s", argv[0]);
	if (bytes_among(bytes_str(argv[0]), names, ARRAY_LEN(names)))
		target_check(&(struct opt_usage){ .program = program }, &t);
	if (strcmp(argv[0], "archive") == 0)
		check_archive_options(&(struct opt_usage){ .program = program }, argv);
	free(program);
	free(s3);
}
