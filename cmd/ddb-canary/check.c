#include "check.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "acked.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/wait.h"
#include "client/client.h"
#include "home/home.h"
#include "json/json.h"

struct check {
	struct client *client;
	struct acked acked; /* of the zone that is being checked */
	struct client_answer answer;
	struct buf out;
	bool json;
	struct wait lag;      /* how long writes of other regions may still arrive */
	unsigned items, lost; /* of all zones */
};

/* "paris/7"; the pair has the items a and b */
static void put_id(struct buf *out, const struct check *c, unsigned key, char half)
{
	if (key == ACKED_PAIR)
		buf_fmt(out, "%s/%c", c->acked.zone, half);
	else
		buf_fmt(out, "%s/%u", c->acked.zone, key);
}

static void add_lost(struct check *c, unsigned key, char half, uint64_t found)
{
	unsigned long long acked = c->acked.number[key];
	struct buf id = { 0 };

	put_id(&id, c, key, half);
	if (c->json) {
		struct json_write w = { .b = &c->out };

		json_write_object(&w);
		json_put_str(&w, "table", c->acked.table);
		json_put_string(&w, "item", buf_view(&id));
		json_put_u64(&w, "acknowledged", acked);
		json_put_u64(&w, "found", found);
		json_write_object_end(&w);
		buf_str(&c->out, "\n");
	} else if (found == 0) {
		buf_fmt(&c->out, "%.*s: %llu was acknowledged, and the item is gone\n", BYTES_ARG(id), acked);
	} else {
		buf_fmt(&c->out, "%.*s: %llu was acknowledged, and the item has the older number %llu\n", BYTES_ARG(id),
		        acked, (unsigned long long)found);
	}
	buf_fini(&id);
}

/* 0, or an exit code after saying why. */
static int read_item(struct check *c, unsigned key, char half, uint64_t *found)
{
	struct buf body = { 0 };
	size_t at = 0;
	int status;

	buf_fmt(&body, "{\"TableName\":\"%s\",\"ConsistentRead\":true,\"Key\":{\"id\":{\"S\":\"", c->acked.table);
	put_id(&body, c, key, half);
	buf_str(&body, "\"}}}");
	status = client_call(c->client, "GetItem", buf_view(&body), &c->answer);
	buf_fini(&body);
	*found = status == 200 ? probe_number(buf_view(&c->answer.body), &at) : 0;
	if (status == 200 || strcmp(c->answer.type, "ResourceNotFoundException") == 0) /* the whole table is gone */
		return 0;
	return client_fail(c->client, &c->answer);
}

static bool is_of_other_region(const struct check *c)
{
	const char *at = strchr(c->acked.zone, '@');

	return at != NULL && strcmp(at + 1, client_region(c->client)) != 0;
}

static int check_item(struct check *c, unsigned key, char half)
{
	uint64_t found;
	int code;

	do
		code = read_item(c, key, half, &found);
	while (code == 0 && found < c->acked.number[key] && is_of_other_region(c) && wait_more(&c->lag));
	if (code != 0)
		return code;
	c->items++;
	if (found < c->acked.number[key]) {
		c->lost++;
		add_lost(c, key, half, found);
	}
	return 0;
}

static int check_zone(struct check *c, const char *home, const char *zone)
{
	char *path = acked_path(home, zone);
	int code = acked_read(path, &c->acked) == 0 ? 0 : DDB_EXIT_USAGE;

	free(path);
	for (unsigned key = 0; code == 0 && key < ACKED_KEYS; key++) {
		if (c->acked.number[key] == 0)
			continue;
		code = check_item(c, key, 'a');
		if (code == 0 && key == ACKED_PAIR)
			code = check_item(c, key, 'b');
	}
	return code;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int is_zone(const struct dirent *d)
{
	size_t n = strlen(d->d_name);

	/* file_replace was interrupted */
	return d->d_name[0] != '.' && (n < 4 || strcmp(d->d_name + n - 4, ".new") != 0);
}

/* A canary that fails over has a file ZONE@REGION for each region. */
static bool is_of_zone(const char *file, const char *zone)
{
	return zone == NULL || strcmp(file, zone) == 0 ||
	       (strncmp(file, zone, strlen(zone)) == 0 && file[strlen(zone)] == '@');
}

static int check_zones(struct check *c, const char *home, const char *zone)
{
	char *dir = acked_path(home, NULL);
	struct dirent **list = NULL;
	int n = scandir(dir, &list, is_zone, by_name), files = 0, code = 0;

	for (int i = 0; i < n; i++) {
		if (code == 0 && is_of_zone(list[i]->d_name, zone)) {
			code = check_zone(c, home, list[i]->d_name);
			files++;
		}
		free(list[i]);
	}
	free(list);
	free(dir);
	if (files > 0)
		return code;
	if (zone != NULL)
		return check_zone(c, home, zone); /* it says why the file cannot be read */
	log_err("%s: nothing to check, because no canary has run with --ledger", home);
	return DDB_EXIT_USAGE;
}

static int print_result(struct check *c, int code)
{
	int written = out_write(buf_view(&c->out));

	if (code == 0 && c->lost > 0)
		log_err("%u of %u items are older than what was acknowledged: writes were lost", c->lost, c->items);
	else if (code == 0)
		log_info("%u items checked; no acknowledged write was lost", c->items);
	if (code != 0)
		return code;
	return written != 0 ? written : c->lost > 0 ? DDB_EXIT_NEGATIVE : DDB_EXIT_DONE;
}

int check_run(int argc, char **argv)
{
	struct client_opts o = CLIENT_OPTS_INIT;
	struct check c = { 0 };
	const char *zone = NULL;
	const struct opt opts[] = {
		OPT_STR('z', "zone", "NAME", "check only the writes of this zone's canary (default: all zones)", &zone),
		OPT_FLAG('j', "json", "print a JSON object for each item that lost a write", &c.json),
		CLIENT_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-canary check",
		.what = "check whether any acknowledged write of a canary has been lost",
		.example = "ddb-canary check --zone a",
		.opts = opts,
	};
	char *home;
	int code;

	opt_parse(&usage, argc, argv);
	if (zone != NULL && (zone[0] == '\0' || zone[0] == '.' || strchr(zone, '/') != NULL))
		opt_fail(&usage, "--zone: \"%s\" is not the name of a zone", zone);
	home = home_find(o.home);
	if (home == NULL)
		return DDB_EXIT_USAGE;
	c.lag = wait_begin(o.timeout_ms, WAIT_API);
	code = client_open(&o, &c.client);
	if (code == 0)
		code = print_result(&c, check_zones(&c, home, zone));
	client_close(c.client);
	client_answer_fini(&c.answer);
	buf_fini(&c.out);
	free(home);
	return code;
}
