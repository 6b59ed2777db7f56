#include "data/table/replica.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "cli/meter_line.h"
#include "cli/report.h"
#include "client/client_error.h"
#include "data/table/links.h"
#include "grammar/verb.h"
#include "json/json_member.h"
#include "remote/creation.h"

#define WAIT_MS_MAX 86400000 /* a large table takes hours to fill */
#define BEGIN_MS_MAX 60000   /* AWS lists a new replica after some seconds; other servers never do */
#define EMPTY_MS_MAX 60000   /* for the replica of an empty table; its region may be down */
#define PACE WAIT_PACE(20, 500)

static int describe_again(struct data *d)
{
	schema_fini(&d->schema);
	return data_describe(d);
}

static bool find_replica(const struct schema *s, const char *region, struct bytes *replica)
{
	for (size_t i = 0; schema_replica(s, i, replica); i++)
		if (json_member_is(*replica, "RegionName", region))
			return true;
	return false;
}

/* Connect to the table's replica in another region: the same server, or AWS's endpoint of that region. */
static int open_region(struct data *there, const struct data *here, const char *region)
{
	*there = (struct data)DATA_INIT;
	there->where = here->where;
	there->where.region = region;
	return data_open(there, here->table);
}

/* --- the list */

/* Takes ownership of region and status.  link is empty if nothing is known about it. */
static void add_replica_row(struct report *r, char *region, char *status, bool local, struct bytes link)
{
	const char *state = report_keep(r, schema_text(link, "state")),
		   *lag = report_keep(r, schema_text(link, "lag_ms")),
		   *percent = report_keep(r, schema_text(link, "percent")),
		   *error = report_keep(r, schema_text(link, "error"));
	bool timed = lag[0] != '\0' && strcmp(lag, "null") != 0;
	const char *shown = local                ? "this region"
	                    : percent[0] != '\0' ? report_fmt(r, "%s, %s%%", state, percent)
	                    : error[0] != '\0'   ? report_fmt(r, "%s: %s", state, error)
	                                         : NULL;

	REPORT_ROW(r, { "region", .text = report_keep(r, region) },
	           { "status", .text = report_keep(r, status),
	             .colour = error[0] != '\0'                ? "red"
	                       : strcmp(status, "ACTIVE") != 0 ? "yellow"
	                                                       : NULL },
	           { "local", REPORT_BOOL, .number = local, .hidden = true },
	           { "lag_ms", REPORT_DIGITS, .text = lag, .none = !timed, .title = "LAG",
	             .shown = timed ? report_fmt(r, "%.1fs", strtod(lag, NULL) / 1000) : NULL },
	           { "link", .text = state, .none = state[0] == '\0', .shown = shown },
	           { "percent", REPORT_DIGITS, .text = percent, .absent = percent[0] == '\0', .hidden = true },
	           { "error", .text = error, .absent = error[0] == '\0', .hidden = true });
}

static int list_replicas(struct data *d, bool json)
{
	const char *here = client_region(d->client);
	struct bytes replica, link;
	struct links links;
	struct report r;
	int code = data_describe(d);

	if (code != 0)
		return code;
	links_open(&links, d, here);
	links_fetch(&links);
	report_begin(&r, json);
	add_replica_row(&r, mem_str(here), schema_text(buf_view(&d->schema.text), "TableStatus"), true, BYTES_NONE);
	for (size_t i = 0; schema_replica(&d->schema, i, &replica); i++) {
		char *region = schema_text(replica, "RegionName");

		add_replica_row(&r, region, schema_text(replica, "ReplicaStatus"), false,
		                links_find(&links, region, &link) ? link : BYTES_NONE);
	}
	links_close(&links);
	return report_end(&r);
}

/* --- waiting */

/* links: those of the replica's region, which is the one that pulls. */
static void show_replica_progress(const struct data *d, const char *region, struct bytes replica, struct links *links,
                                  struct meter_line *line)
{
	char *status = schema_text(replica, "ReplicaStatus"), *error;
	uint64_t size = schema_number(buf_view(&d->schema.text), "TableSizeBytes");
	struct bytes link, percent;

	links_fetch(links);
	if (!links_find(links, client_region(d->client), &link))
		link = BYTES_NONE;
	error = schema_text(link, "error");
	if (error[0] == '\0' && size > 0 && json_member(link, "percent", &percent))
		meter_line_show(line, size * schema_number(link, "percent") / 100, size, "%s in %s: %s, ", d->table,
		                region, status);
	else
		log_progress("%s in %s: %s%s%s", d->table, region, status, error[0] != '\0' ? "; " : "", error);
	free(status);
	free(error);
}

static int fail_vanished(const struct data *d, const char *region)
{
	struct links links;
	char *why;

	links_open(&links, d, client_region(d->client));
	why = links_event(&links, region);
	log_err("%s: the replica in %s was not created: %s", d->table, region,
	        why != NULL ? why : "`ddb events` on a host of this region says why");
	free(why);
	links_close(&links);
	return DDB_EXIT_NEGATIVE;
}

/*
 * Wait until d's region lists the replica as ACTIVE, or, if gone is true, no longer lists it.
 *   listed  the replica is known to have been listed
 */
static int wait_for_replica(struct data *d, const char *region, bool gone, bool listed, uint64_t limit_ms)
{
	struct wait w = wait_begin(WAIT_FOREVER, PACE);
	uint64_t start = clock_ms();
	struct meter_line line = meter_line_begin(NULL, 0);
	bool explained = false;
	struct links links;
	struct bytes replica;
	int code;

	links_open(&links, d, region);
	while ((code = describe_again(d)) == 0) {
		bool there = find_replica(&d->schema, region, &replica);

		if (gone ? !there : there && json_member_is(replica, "ReplicaStatus", "ACTIVE"))
			break;
		if (there ? json_member_is(replica, "ReplicaStatus", "CREATION_FAILED") && !gone : listed) {
			code = fail_vanished(d, region);
			break;
		}
		listed |= there;
		if (clock_ms() - start >= (listed ? limit_ms : BEGIN_MS_MAX)) {
			log_err("%s: the replica in %s is still not %s", d->table, region, gone ? "gone" : "active");
			code = DDB_EXIT_UNAVAILABLE;
			break;
		}
		if (gone && !explained && clock_ms() - start >= CREATION_QUIET_MS) {
			links_explain_wait(d);
			explained = true;
		}
		if (line.on && there)
			show_replica_progress(d, region, replica, &links, &line);
		wait_more(&w);
	}
	log_progress("%s", "");
	links_close(&links);
	return code;
}

static bool is_creating(struct data *d)
{
	struct bytes table;

	data_begin(d);
	return data_try(d, "DescribeTable") == 200 && json_member(buf_view(&d->answer.body), "Table", &table) &&
	       json_member_is(table, "TableStatus", "CREATING");
}

/* The new replica's routers may hear of it last.  A refusal ends the wait: our key need not be valid there. */
static int wait_until_served(const struct data *d, const char *region)
{
	struct wait w = wait_begin(BEGIN_MS_MAX, PACE);
	struct data there;
	int code = open_region(&there, d, region);

	while (code == 0 && is_creating(&there) && wait_more(&w))
		;
	return data_close(&there, code);
}

/* --- changes */

static void put_update(struct data *d, const char *action, const char *region)
{
	data_begin(d);
	json_put_array(&d->w, "ReplicaUpdates");
	json_write_object(&d->w);
	json_put_object(&d->w, action);
	json_put_str(&d->w, "RegionName", region);
	if (strcmp(action, "Disassociate") == 0)
		json_put_str(&d->w, "DisassociationMode", "WAIT_FOR_REPLICATION");
	json_write_object_end(&d->w);
	json_write_object_end(&d->w);
	json_write_array_end(&d->w);
}

static int update_replica(struct data *d, const char *action, const char *region)
{
	put_update(d, action, region);
	return data_call(d, "UpdateTable");
}

/* The service's refusal names neither the region nor a remedy. */
static void explain_existing(struct data *d, const char *region)
{
	struct bytes replica;

	if (!client_error_is(&d->answer, CAUSE_REPLICA_EXISTS) || strcmp(region, client_region(d->client)) == 0 ||
	    data_describe(d) != 0)
		return;
	if (find_replica(&d->schema, region, &replica))
		log_info("%s: region %s already has a replica; if that region has lost the table, run `ddb replica %s "
		         "remove %s --lost`, and add it again",
		         d->table, region, d->table, region);
	else
		log_info("%s: region %s has a table with the same name; save its items if you need them, run `ddb "
		         "--region %s drop %s`, and add the replica again",
		         d->table, region, region, d->table);
}

/* Does the answer of UpdateTable have the replica? */
static bool is_listed(struct data *d, const char *region)
{
	struct bytes table, replica;

	return json_member(buf_view(&d->answer.body), "TableDescription", &table) && schema_read(&d->schema, table) &&
	       find_replica(&d->schema, region, &replica);
}

static int wait_until_usable(struct data *d, const char *region, bool listed, uint64_t limit_ms)
{
	int code = wait_for_replica(d, region, false, listed, limit_ms);

	return code == 0 ? wait_until_served(d, region) : code;
}

static int add_replica(struct data *d, const char *region, bool wait)
{
	int code = update_replica(d, "Create", region);

	if (code != 0)
		explain_existing(d, region);
	return code == 0 && wait ? wait_until_usable(d, region, is_listed(d, region), WAIT_MS_MAX) : code;
}

static int delete_replica(struct data *d, const char *region, bool wait)
{
	int code;

	links_warn_of_earlier(d, region);
	code = update_replica(d, "Delete", region);
	if (code != 0 || !wait)
		return code;
	code = wait_for_replica(d, region, true, true, WAIT_MS_MAX);
	if (code != 0 && strcmp(d->answer.type, "ResourceNotFoundException") == 0)
		log_info("%s: the replica in %s was deleted meanwhile, so the one in %s may stay as the last copy; see "
		         "`ddb events` there",
		         d->table, client_region(d->client), region);
	return code;
}

/* d is connected to the replica's own region. */
static int disassociate(struct data *d, const char *region, bool wait)
{
	struct bytes replica;
	int code;

	data_begin(d);
	json_put_bool(&d->w, "DisassociationProtectionEnabled", false);
	code = data_call(d, "UpdateTable");
	if (code == 0 && (code = update_replica(d, "Disassociate", region)) != 0)
		log_info("%s: DisassociationProtectionEnabled stays off in %s; UpdateTable turns it on again", d->table,
		         region);
	while (code == 0 && wait && (code = describe_again(d)) == 0 && schema_replica(&d->schema, 0, &replica)) {
		char *other = schema_text(replica, "RegionName");

		code = wait_for_replica(d, other, true, true, WAIT_MS_MAX);
		free(other);
	}
	return code;
}

static int keep_replica(struct data *d, const char *region, bool wait)
{
	struct bytes replica;
	struct data there;
	int code;

	if (strcmp(region, client_region(d->client)) == 0)
		return disassociate(d, region, wait);
	code = data_describe(d);
	if (code != 0)
		return code;
	if (!find_replica(&d->schema, region, &replica)) { /* a table of that name there may be another one */
		log_err("%s: there is no replica in %s", d->table, region);
		return DDB_EXIT_NEGATIVE;
	}
	code = open_region(&there, d, region);
	code = data_close(&there, code == 0 ? disassociate(&there, region, wait) : code);
	return code == 0 && wait ? wait_for_replica(d, region, true, true, WAIT_MS_MAX) : code;
}

static int lose_replica(const struct data *d, const char *region)
{
	struct links links;
	int code;

	links_open(&links, d, client_region(d->client));
	code = links_lose(&links, region);
	links_close(&links);
	return code;
}

static int refuse_own_region(const struct data *d, const char *region)
{
	log_err("%s: this command is connected to region %s; delete its replica with `ddb drop %s`, or connect to "
	        "another region",
	        d->table, region, d->table);
	return DDB_EXIT_USAGE;
}

/* --- from a template */

/* A server without that region says so, or has no replicas at all, and then does not name the region. */
static bool lacks_region(const struct client_answer *a, const char *region)
{
	if (strcmp(a->type, "ValidationException") != 0 || client_error_is(a, CAUSE_REPLICA_EXISTS))
		return false;
	return client_error_is(a, CAUSE_NOT_SUPPORTED) || !client_error_names(a, region);
}

static int create_replica(struct data *d, const struct template_replica *r)
{
	int status, code;

	if (client_is_aws(d->client)) {
		log_warn("%s: the replica in %s was not created, because AWS charges for it; `ddb replica %s add %s` "
		         "adds it",
		         d->table, r->region, d->table, r->region);
		return 0;
	}
	code = creation_wait(d);
	if (code != 0)
		return code;
	put_update(d, "Create", r->region);
	status = data_try(d, "UpdateTable");
	if (status == 200 ? !is_listed(d, r->region) : lacks_region(&d->answer, r->region)) {
		log_warn("%s: the replica in %s was not created: %s; see ddb-regions(7)", d->table, r->region,
		         status == 200 || client_error_is(&d->answer, CAUSE_NOT_SUPPORTED)
		                 ? "the cluster has no such region"
		                 : d->answer.message);
		return 0;
	}
	code = status == 200 ? wait_until_usable(d, r->region, true, EMPTY_MS_MAX) : data_fail(d);
	if (status != 200)
		explain_existing(d, r->region);
	if (code == 0 && r->settings != NULL)
		log_warn("%s: the replica in %s was created without its own %s", d->table, r->region, r->settings);
	else if (code == 0)
		log_info("%s: the replica in %s was created", d->table, r->region);
	return code;
}

void replica_create(struct data *d, const struct definitions_table *table)
{
	for (size_t i = 0; i < table->replicas_n; i++) {
		const struct template_replica *r = &table->replicas[i];

		if (strcmp(r->region, client_region(d->client)) != 0 && create_replica(d, r) != 0)
			log_warn("%s: the table was created, but has no usable replica in %s; use `ddb replica %s` to "
			         "list or add replicas",
			         d->table, r->region, d->table);
	}
}

/* --- the command */

static const struct verb replica_verbs[] = {
	{ "list", "no operands", 0, 0, "", NULL },
	{ "add", "REGION", 1, 1, "", NULL },
	{ "remove", "REGION", 1, 1, "keep lost", NULL },
	{ 0 },
};

int replica_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	bool no_wait = false, json = false, lost = false, keep = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "keep", "remove: keep the replica and its items as a regular table", &keep),
		OPT_FLAG(0, "lost", "remove: the region is permanently lost; do not wait for its last writes", &lost),
		OPT_FLAG(0, "no-wait", "do not wait for the change to finish", &no_wait),
		OPT_FLAG('j', "json", "list each replica as a line of JSON", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb replica",
		.operands = "TABLE [list | add REGION | remove REGION]",
		.example = "ddb replica music add eu-west-1",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	struct verb_line line;
	const char *verb = verb_parse_after_table(&usage, replica_verbs, argc, argv, &line)->name,
		   *region = line.operand[0];
	bool adds = strcmp(verb, "add") == 0, removes = strcmp(verb, "remove") == 0;
	int code;

	if (keep && lost)
		opt_fail(&usage, "--keep cannot be combined with --lost");
	code = data_open(&d, line.table);
	if (code == 0 && removes && !keep && strcmp(region, client_region(d.client)) == 0)
		code = refuse_own_region(&d, region);
	if (code == 0 && adds)
		code = add_replica(&d, region, !no_wait);
	else if (code == 0 && lost)
		code = lose_replica(&d, region);
	else if (code == 0 && removes)
		code = keep ? keep_replica(&d, region, !no_wait) : delete_replica(&d, region, !no_wait);
	if (code == 0 && (region == NULL || json))
		code = list_replicas(&d, json);
	return data_close(&d, code);
}
