/* tag: ddb tag and ddb ttl, small settings of a table. */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "base/out.h"
#include "grammar/command.h"
#include "grammar/verb.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/table_settings.h"

static void show_line(struct buf *out, const char *name, const char *between, const char *value)
{
	out_text(out, bytes_str(name));
	buf_str(out, between);
	out_text(out, bytes_str(value));
	buf_str(out, "\n");
}

/* --- ddb tag */

static int put_tags(struct data *d, const char *arn, char **pair, size_t n)
{
	table_settings_begin(d, arn);
	json_put_array(&d->w, "Tags");
	for (size_t i = 0; i < n; i++) {
		const char *equals = strchr(pair[i], '=');

		if (equals == NULL || equals == pair[i]) {
			log_err("\"%s\" is not KEY=VALUE", pair[i]);
			return DDB_EXIT_USAGE;
		}
		json_write_object(&d->w);
		json_put_string(&d->w, "Key", (struct bytes){ (const uint8_t *)pair[i], (size_t)(equals - pair[i]) });
		json_put_str(&d->w, "Value", equals + 1);
		json_write_object_end(&d->w);
	}
	json_write_array_end(&d->w);
	return data_call(d, "TagResource");
}

static int remove_tags(struct data *d, const char *arn, const struct opt_list *keys)
{
	table_settings_begin(d, arn);
	json_put_array(&d->w, "TagKeys");
	for (size_t i = 0; i < keys->n; i++)
		json_write_str(&d->w, keys->v[i]);
	json_write_array_end(&d->w);
	return data_call(d, "UntagResource");
}

static bool show_tags(struct data *d, struct bytes list, bool json)
{
	struct json_list l = json_list_of(list);
	struct bytes tag;
	bool ok = true;

	while (ok && json_list_next(&l, &tag)) {
		char *key = json_member_text(tag, "Key"), *value = json_member_text(tag, "Value");

		ok = key != NULL && value != NULL;
		if (ok && json)
			data_put_json(d, tag);
		else if (ok)
			show_line(&d->out, key, "=", value);
		free(key);
		free(value);
	}
	return l.whole;
}

static int list_tags(struct data *d, const char *arn, bool json)
{
	struct buf tags = { 0 };
	int code;

	code = table_settings_tags(d, arn, &tags);
	if (code == 0 && !show_tags(d, buf_view(&tags), json)) {
		log_err("ListTagsOfResource: malformed response from the server");
		code = DDB_EXIT_UNAVAILABLE;
	}
	buf_fini(&tags);
	return code;
}

int tag_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct opt_list removed = { 0 };
	bool json = false, stream = false;
	const struct opt opts[] = {
		OPT_LIST('r', "remove", "KEY", "remove this tag", &removed),
		OPT_FLAG(0, "stream", "use the tags of the table's latest stream instead", &stream),
		OPT_FLAG('j', "json", "list each tag as a line of JSON, also after a change", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb tag",
		.operands = "TABLE [list | [add] KEY=VALUE... | remove KEY...]",
		.example = "ddb tag music add team=web",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	int i = command_parse(&usage, argc, argv), code;
	const char *table = argv[i++], *verb = i < argc ? argv[i] : "";
	bool lists = verb_means(verb, "list"), removes = verb_means(verb, "remove");
	char *arn = NULL;

	if (lists && removed.n > 0)
		opt_fail(&usage, "--remove does not apply to list; leave out one of them");
	if (lists || removes || verb_means(verb, "add")) {
		if (lists != (++i == argc))
			opt_fail(&usage, "%s takes %s", verb,
			         lists     ? "no operands"
			         : removes ? "KEY..."
			                   : "KEY=VALUE...");
		for (; removes && i < argc; i++) {
			if (removed.n == OPT_LIST_MAX)
				opt_fail(&usage, "%s takes at most %d keys", verb, OPT_LIST_MAX);
			removed.v[removed.n++] = argv[i];
		}
	}
	code = data_open(&d, table);
	if (code == 0)
		arn = stream ? table_settings_stream_arn(&d, &code) : table_settings_arn(&d, &code);
	if (code == 0 && removed.n > 0)
		code = remove_tags(&d, arn, &removed);
	if (code == 0 && i < argc)
		code = put_tags(&d, arn, argv + i, (size_t)(argc - i));
	if (code == 0 && (json || lists || (removed.n == 0 && i == argc)))
		code = list_tags(&d, arn, json);
	free(arn);
	return data_close(&d, code);
}

/* --- ddb ttl */

#define TTL_TAKEN_FOR "the name of an attribute, and turns time to live ON; --off turns it off, and no operand shows it"

/* *on: time to live is on. */
static int show_ttl(struct data *d, bool json, bool *on)
{
	char *now = NULL;
	int code = table_settings_ttl(d, &now);

	if (code == 0 && json)
		data_put_json(d, json_member_find(buf_view(&d->answer.body), BYTES_LIT("TimeToLiveDescription")));
	else if (now != NULL)
		show_line(&d->out, now, "", "");
	*on = now != NULL;
	free(now);
	return code;
}

int tag_ttl_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	bool off = false, yes = false, json = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "off", "turn time to live off", &off),
		OPT_FLAG('y', "yes", "accept an ATTRIBUTE named like a keyword, such as off", &yes),
		OPT_FLAG('j', "json", "print the description as JSON, also after a change", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb ttl",
		.operands = "TABLE [ATTRIBUTE | --off]",
		.what = "ATTRIBUTE contains each item's expiry time, in seconds since 1970.",
		.example = "ddb ttl music expires",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;
	const char *attribute = argc - i > 1 ? argv[i + 1] : NULL;
	bool changes = off || attribute != NULL, on = true;
	char *now = NULL;

	if (off && attribute != NULL)
		opt_fail(&usage, "give ATTRIBUTE or --off, not both");
	if (attribute != NULL && !yes && !verb_confirm_name(attribute, TTL_TAKEN_FOR))
		return DDB_EXIT_NEGATIVE;
	code = data_open(&d, argv[i]);
	if (code == 0 && off)
		code = table_settings_ttl(&d, &now);
	if (code == 0 && (attribute != NULL || now != NULL))
		code = table_settings_set_ttl(&d, off ? now : attribute, !off);
	if (code == 0 && (json || !changes))
		code = show_ttl(&d, json, &on);
	free(now);
	return data_close(&d, code == 0 && !changes && !on ? DDB_EXIT_NEGATIVE : code);
}
