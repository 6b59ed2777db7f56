#include "grammar/target.h"

#include <stdlib.h>
#include <string.h>

#include "admin/startup.h"
#include "aws/profile.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "client/client_find.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "provider/service_config.h"
#include "settings/settings_file.h"

static const char *option_text(const struct opt_usage *usage, const char *name)
{
	const struct opt *o = opt_find(usage->opts, name);

	return o != NULL && o->type == OPT_TYPE_STR ? *o->to.str : NULL;
}

/* From this command line, from the flags of the last start, or from the stored settings.  To be freed; may be NULL. */
static char *start_setting(const struct opt_usage *usage, const char *home, const char *name)
{
	static const char *const files[] = { SETTINGS_FILE_FLAGS, SETTINGS_FILE_HOST };
	const struct opt *o = opt_find(usage->opts, name);
	char *value = mem_str_or_null(option_text(usage, name));
	struct settings_list list;

	if (o != NULL && o->type == OPT_TYPE_U64)
		return mem_fmt("%d", (int)*o->to.u64); /* the port of ddb local */
	for (size_t i = 0; value == NULL && i < ARRAY_LEN(files); i++) {
		if (settings_file_load(home, files[i], &list) == 0 && settings_list_get(&list, name) != NULL)
			value = mem_str(settings_list_get(&list, name));
		settings_list_fini(&list);
	}
	return value;
}

/* Does url reach a server of this machine that listens there?  listen may be NULL. */
static bool reaches(const char *url, const char *home, const char *listen)
{
	char *own = listen != NULL ? mem_fmt("http://%s", listen) : NULL;
	bool does = service_url_is_same(own, url);
	struct service_url named = { 0 };
	struct endpoint at;

	if (!does && listen != NULL && endpoint_parse(listen, &at) && service_url_init(&named, url) &&
	    at.port == atoi(named.port) && endpoint_is_address(at.host) &&
	    strcmp(endpoint_local(at.host), at.host) != 0) {
		char *place = endpoint_text(named.host, at.port), *addr = mem_fmt("tcp:%s", place);

		does = here_has_addr(home, addr); /* the server listens at every address */
		free(addr);
		free(place);
	}
	service_url_fini(&named);
	free(own);
	return does;
}

/* A home that is down, or is being started, has the address that a start gives it. */
static bool is_own_router(const struct opt_usage *usage, const char *home, const char *url)
{
	char *running = home_endpoint(home), *port = start_setting(usage, home, "port");
	char *listen = start_setting(usage, home, "listen"), *https = start_setting(usage, home, "tls-listen");
	bool is;

	if (listen == NULL && (running == NULL || opt_find(usage->opts, "port") != NULL))
		listen = endpoint_text("localhost", port != NULL ? atoi(port) : STARTUP_PORT);
	is = service_url_is_same(running, url) || reaches(url, home, listen) || reaches(url, home, https);
	free(port);
	free(https);
	free(listen);
	free(running);
	return is;
}

/* The router of the first region forwards to the others, so it counts for all. */
static void check_url(const struct opt_usage *usage, const char *option, const char *url)
{
	const char *region = home_region_wanted(option_text(usage, "region"));
	char *home = home_memory_or_usual(option_text(usage, "home")), *first, *its, *router;

	if (home == NULL)
		exit(DDB_EXIT_USAGE);
	first = home_region_first(home);
	its = region != NULL ? home_region_of(home, region) : NULL;
	router = home_endpoint(its != NULL ? its : home);
	if (!service_url_is_same(router, url) && !is_own_router(usage, first, url))
		opt_fail(usage,
		         "%s names another server, %s, but this command works on a home of this machine; leave the "
		         "option out, or run the command on a host of that cluster",
		         option, url);
	free(router);
	free(its);
	free(first);
	free(home);
}

/* A profile that is mistyped, or cannot be read, may stand for another server. */
static void check_profile(const struct opt_usage *usage, const char *profile)
{
	char *url = service_config_of_profile(&(struct service_config){ .profile = profile }, SERVICE_DYNAMODB), *fault;

	if (url != NULL)
		check_url(usage, "--profile", url);
	else if ((fault = profile_fault(profile)) != NULL || (fault = profile_missing(profile)) != NULL ||
	         (fault = profile_stray(profile)) != NULL)
		opt_fail(usage, "--profile: %s", fault);
	else
		log_warn("the profile %s has no endpoint in effect; this command works on a home of this machine",
		         profile);
	free(url);
}

int target_parse(const struct opt_usage *usage, int argc, char **argv)
{
	const char *given = profile_env(CLIENT_FIND_OPTIONS);
	const char *url = profile_env("AWS_ENDPOINT_URL_DYNAMODB"), *profile = profile_env("AWS_PROFILE");
	int first = opt_parse(usage, argc, argv);

	if (given != NULL && url != NULL && strstr(given, "--endpoint") != NULL)
		check_url(usage, "--endpoint", url);
	if (given != NULL && profile != NULL && strstr(given, "--profile") != NULL)
		check_profile(usage, profile);
	return first;
}
