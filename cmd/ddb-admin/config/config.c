/* config: `ddb config`, which shows and changes the settings.  See ddb-config(1). */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "config/config_cluster.h"
#include "config/config_event.h"
#include "config/config_home.h"
#include "config/config_running.h"
#include "config/config_sizing.h"
#include "grammar/verb.h"
#include "home/home_installed.h"
#include "home/home_region.h"
#include "settings/settings_file.h"
#include "settings/settings_opts.h"
#include "settings/settings_unit.h"
#include "settings/sizing_home.h"

struct job {
	struct home_opts where;
	bool json, force;
	struct verb_line line;
	char *home;
	struct cluster loaded;
	const struct cluster *cluster;  /* NULL before the first start */
	struct settings_list stored[2]; /* by scope */
	struct settings_list of_lines;  /* from the cluster file, for what the catalogue does not keep yet */
	struct config_running running;
	struct settings_state next_start;      /* has the defaults of the home, and what a start would derive */
	struct config_home_changes changes[2]; /* by scope */
};

/* --- showing */

struct row {
	const char *name;
	const struct setting_info *info;
	const char *value, *source; /* a flag, else the stored value, else the default, else NULL */
	const char *stored, *flag;
	const char *derived;                 /* by the sizing, if the value leaves it open; else NULL */
	const struct config_process *behind; /* NULL: all have the value */
	const char *running;                 /* what that process has */
};

static const char *scope_name(const struct setting_info *s)
{
	return s->scope == SETTING_OF_HOST ? "host" : "cluster";
}

static void read_lines(struct job *j, const struct cluster *c)
{
	if (c->archive.url != NULL)
		settings_list_set(&j->of_lines, settings_info(SETTING_ARCHIVE)->name, c->archive.url);
	for (size_t i = 0; i < c->peers_n; i++) {
		char *name = mem_fmt("%s%s", settings_info(SETTING_PEER)->name, c->peers[i].region);

		settings_list_set(&j->of_lines, name, c->peers[i].urls.n > 0 ? c->peers[i].urls.v[0] : "");
		free(name);
	}
}

static int read_scope(struct job *j, enum setting_scope scope)
{
	if (scope == SETTING_OF_HOST)
		return settings_file_load(j->home, SETTINGS_FILE_HOST, &j->stored[scope]) >= 0 ? 0 : DDB_EXIT_USAGE;
	return j->cluster != NULL ? config_cluster_read(j->home, j->cluster, &j->stored[scope]) : 0;
}

static void derive_for_next_start(struct job *j)
{
	struct sizing_host host;

	settings_file_load(j->home, SETTINGS_FILE_DEFAULTS, &j->next_start.defaults);
	settings_state_assume(&j->next_start, &j->stored[SETTING_OF_HOST]);
	host = sizing_home_facts(j->home, j->cluster, &j->next_start);
	if (j->cluster != NULL)
		sizing_home_note(&host, &j->next_start);
}

/* The processes know better than this command, which may be in another control group. */
static const char *derived_value(const struct job *j, const struct row *r)
{
	const char *value = config_running_derived(&j->running, r->info);

	if ((r->flag != NULL || r->stored != NULL) && !settings_is_auto(r->value))
		return NULL;
	if (j->running.n == 0)
		value = settings_list_get(&j->next_start.derived, r->name);
	return value != NULL && r->value != NULL && strcmp(value, r->value) == 0 ? NULL : value;
}

static void ask_processes(struct job *j)
{
	derive_for_next_start(j);
	if (j->cluster != NULL)
		config_running_ask(j->home, j->cluster, &j->running);
}

static struct row row_of(const struct job *j, const char *name, const struct setting_info *s)
{
	struct row r = { .name = name, .info = s, .stored = settings_list_get(&j->stored[s->scope], name) };

	r.flag = config_running_flag(&j->running, s);
	r.value = r.flag != NULL ? r.flag : r.stored != NULL ? r.stored : settings_state_text(&j->next_start, s->id);
	r.source = r.flag != NULL ? "flag" : r.stored != NULL ? scope_name(s) : "default";
	if (r.value == NULL && (r.value = settings_list_get(&j->of_lines, name)) != NULL)
		r.source = "home";
	if (r.flag == NULL)
		r.behind = config_running_behind(&j->running, s, r.stored, &r.running);
	r.derived = derived_value(j, &r);
	return r;
}

static const char *applies_to(const struct setting_info *s)
{
	if (s->programs == SETTING_BY_UP)
		return s->id == SETTING_NODES ? "in each zone of this host" : "on this host";
	return s->programs == SETTING_BY_NODE ? "for each node" : "for each router";
}

/* What is special about the value; to be freed.  NULL: nothing. */
static char *note_of(const struct row *r)
{
	if (r->behind != NULL)
		return mem_fmt("%s; %s still has %s", r->info->restart ? "waits for a restart" : "is on its way",
		               r->behind->name, r->running != NULL ? r->running : "the default");
	if (r->flag != NULL && r->stored != NULL && strcmp(r->flag, r->stored) != 0)
		return mem_fmt("the flag --%s overrides the stored %s until a restart without it", r->name, r->stored);
	return r->derived != NULL ? mem_fmt("%s %s", r->derived, applies_to(r->info)) : NULL;
}

static const char *bound_text(struct report *out, const struct setting_info *s, uint64_t bound)
{
	struct buf text = { 0 };

	if (s->type != SETTING_IS_NUMBER && s->type != SETTING_IS_TIME && s->type != SETTING_IS_SIZE)
		return NULL;
	settings_put_number(s, bound, &text);
	buf_u8(&text, 0);
	return report_keep(out, (char *)text.p);
}

#define TEXT_OR_NONE(name, text_) name, .text = (text_), .none = (text_) == NULL

static void put_row(struct report *out, const struct row *r)
{
	const char *note = report_keep(out, note_of(r));
	const char *running = r->behind != NULL ? r->running : r->derived != NULL ? r->derived : r->value;
	const char *min = bound_text(out, r->info, r->info->min), *max = bound_text(out, r->info, r->info->max);

	REPORT_ROW(out, { "name", .text = r->name }, { TEXT_OR_NONE("value", r->value) },
	           { "source", .text = r->source }, { "scope", .text = scope_name(r->info) },
	           { "restart", REPORT_BOOL, .number = r->info->restart, .title = "CHANGE",
	             .shown = r->info->restart ? "restart" : "live" },
	           { NULL, .title = "NOTE", .text = note != NULL ? note : "" },
	           { "pending", REPORT_BOOL, .number = r->behind != NULL, .hidden = true },
	           { TEXT_OR_NONE("in_force", running), .hidden = true },
	           { TEXT_OR_NONE("stored", r->stored), .hidden = true },
	           { TEXT_OR_NONE("default", r->info->fallback), .hidden = true },
	           { TEXT_OR_NONE("min", min), .hidden = true }, { TEXT_OR_NONE("max", max), .hidden = true });
}

static int list(struct job *j)
{
	const struct settings_list *of_cluster = &j->stored[SETTING_OF_CLUSTER];
	int code = read_scope(j, SETTING_OF_HOST);
	struct settings_list names = { 0 };
	struct report out;

	if (code == 0)
		code = read_scope(j, SETTING_OF_CLUSTER);
	if (code != 0)
		return code;
	ask_processes(j);
	for (enum setting id = 0; id < SETTINGS_N; id++)
		settings_list_set(&names, settings_info(id)->name, "");
	for (size_t i = 0; i < of_cluster->n; i++)
		settings_list_set(&names, of_cluster->v[i].name, "");
	for (size_t i = 0; i < j->of_lines.n; i++)
		settings_list_set(&names, j->of_lines.v[i].name, "");
	report_begin(&out, j->json);
	for (size_t i = 0; i < names.n; i++) {
		const struct setting_info *s = settings_find(bytes_str(names.v[i].name));

		if (s != NULL) { /* not the bare name of a family, or a setting of a later version */
			struct row r = row_of(j, names.v[i].name, s);

			put_row(&out, &r);
		}
	}
	settings_list_fini(&names);
	return report_end(&out);
}

/* NULL after logging that there is none. */
static const struct setting_info *find(const char *name)
{
	const struct setting_info *s = settings_find(bytes_str(name));
	struct buf why = { 0 };

	if (s == NULL) {
		settings_put_unknown(bytes_str(name), &why);
		log_err("%.*s", BYTES_ARG(why));
	}
	buf_fini(&why);
	return s;
}

/* A script gets the bare value. */
static int print_value(const struct row *r)
{
	struct buf line = { 0 };

	if (r->value == NULL) {
		log_info("%s has no value", r->name);
		return DDB_EXIT_NEGATIVE;
	}
	buf_str(&line, r->value);
	if (isatty(STDOUT_FILENO))
		buf_fmt(&line, "  (%s)", r->source);
	buf_u8(&line, '\n');
	return out_finish(&line);
}

static void tell_note(const struct row *r)
{
	char *note = note_of(r);

	if (note != NULL)
		log_info("%s: %s", r->name, note);
	free(note);
}

static int get(struct job *j)
{
	const char *name = j->line.operand[0];
	const struct setting_info *s = find(name);
	int code = s != NULL ? read_scope(j, s->scope) : DDB_EXIT_USAGE;
	struct report out;
	struct row r;

	if (code != 0)
		return code;
	ask_processes(j);
	r = row_of(j, name, s);
	if (!j->json && r.value == NULL && r.derived != NULL && r.behind == NULL) {
		log_info("%s is not set, so it is derived: %s %s", name, r.derived, applies_to(s));
		return DDB_EXIT_NEGATIVE;
	}
	if (!j->json) {
		tell_note(&r);
		return print_value(&r);
	}
	report_begin(&out, true);
	put_row(&out, &r);
	return report_end(&out);
}

/* --- changing */

static int add_value(struct job *j, const char *name, const char *text)
{
	const struct setting_info *s = find(name);
	struct buf canonical = { 0 }, why = { 0 };
	bool ok = s != NULL && settings_opts_check(name, text, &canonical, &why) &&
	          settings_unit_check(s, bytes_str(text), &why);

	if (ok && settings_list_get(&j->changes[s->scope].set, name) != NULL) {
		buf_fmt(&why, "%s is given twice", name);
		ok = false;
	}
	if (ok && s->type == SETTING_IS_SIZE && settings_unit_is_missing(bytes_str(text)))
		log_warn("%s: %s means bytes; for a larger unit, add K, M or G", name, text);
	buf_u8(&canonical, 0);
	if (ok)
		settings_list_set(&j->changes[s->scope].set, name, (const char *)canonical.p);
	else if (s != NULL)
		log_err("%.*s", BYTES_ARG(why));
	buf_fini(&canonical);
	buf_fini(&why);
	return ok ? 0 : DDB_EXIT_USAGE;
}

/* NAME VALUE or NAME=VALUE, any number of times.  A setting whose value has several words takes all that follow. */
static int read_pairs(struct job *j)
{
	int code = 0;

	for (char **word = j->line.operand; code == 0 && *word != NULL;) {
		const char *first = *word++, *equals = strchr(first, '=');
		char *name = mem_copy(first, strcspn(first, "="));
		const struct setting_info *s = settings_find(bytes_str(name));
		struct buf value = { 0 };

		buf_str(&value, equals != NULL ? equals + 1 : *word != NULL ? *word++ : "");
		while (s != NULL && s->type == SETTING_IS_TEXT && *word != NULL)
			buf_fmt(&value, " %s", *word++);
		buf_u8(&value, 0);
		code = add_value(j, name, (const char *)value.p);
		buf_fini(&value);
		free(name);
	}
	return code;
}

/* A line of HOME/settings can be removed even if it is a mistake. */
static int read_names(struct job *j)
{
	for (char **name = j->line.operand; *name != NULL; name++) {
		bool has_line = config_home_has_line(j->home, *name);
		const struct setting_info *s = has_line ? NULL : find(*name);

		if (!has_line && s == NULL)
			return DDB_EXIT_USAGE;
		settings_list_set(&j->changes[has_line ? SETTING_OF_HOST : s->scope].unset, *name, "");
	}
	return 0;
}

/* Say which of the changes are not in force yet. */
static int show_changed(struct job *j, const struct settings_list *const names[2])
{
	bool waits[2] = { false, false }; /* by scope */
	bool sizes = false;
	struct report out;
	int code = 0;

	for (enum setting_scope scope = SETTING_OF_CLUSTER; scope <= SETTING_OF_HOST && code == 0; scope++)
		code = names[scope]->n > 0 ? read_scope(j, scope) : 0;
	if (code != 0)
		return code;
	ask_processes(j);
	report_begin(&out, true);
	for (enum setting_scope scope = SETTING_OF_CLUSTER; scope <= SETTING_OF_HOST; scope++)
		for (const struct settings_pair *p = names[scope]->v; p < names[scope]->v + names[scope]->n; p++) {
			const struct setting_info *s = settings_find(bytes_str(p->name));
			struct row r = s != NULL ? row_of(j, p->name, s) : (struct row){ 0 };

			if (s != NULL && j->json)
				put_row(&out, &r);
			else if (s != NULL)
				tell_note(&r);
			waits[scope] |= s != NULL && s->restart && r.behind != NULL;
			sizes |= s != NULL && sizing_home_reads(s->id);
		}
	if (!j->json && sizes && j->cluster != NULL)
		config_sizing_tell(j->home, j->cluster, &j->running, &j->next_start);
	if (!j->json && j->running.restart != NULL && (waits[SETTING_OF_HOST] || waits[SETTING_OF_CLUSTER]))
		log_info("%s: %s",
		         waits[SETTING_OF_CLUSTER] && j->cluster->hosts_n > 1
		                 ? "restart each host in turn; this one with"
		                 : "to restart this host",
		         j->running.restart);
	return report_end(&out);
}

/* The cluster's come first, because only they can fail after the checks. */
static int change(struct job *j, bool sets)
{
	const struct config_home_changes *host = &j->changes[SETTING_OF_HOST], *all = &j->changes[SETTING_OF_CLUSTER];
	const struct settings_list *const names[2] = { [SETTING_OF_CLUSTER] = sets ? &all->set : &all->unset,
		                                       [SETTING_OF_HOST] = sets ? &host->set : &host->unset };
	const struct settings_list *of_cluster = names[SETTING_OF_CLUSTER];
	bool has_host = names[SETTING_OF_HOST]->n > 0;
	int code = has_host ? config_home_check(j->home, j->cluster, host) : 0;

	if (code == 0 && of_cluster->n > 0 && j->cluster == NULL) {
		log_err("%s is a setting of the cluster, and is kept in its catalogue; start the cluster of %s first",
		        of_cluster->v[0].name, j->home);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && j->cluster != NULL)
		code = config_home_raise_level(j->home, &j->loaded, &host->set);
	for (size_t i = 0; code == 0 && i < of_cluster->n; i++) {
		code = config_cluster_change(j->home, j->cluster, of_cluster->v[i].name,
		                             sets ? of_cluster->v[i].value : NULL, j->force);
		if (code != 0 && (has_host || of_cluster->n > 1))
			log_err("changing the setting %s failed, so any remaining changes were skipped; `ddb config "
			        "list` shows what is set",
			        of_cluster->v[i].name);
	}
	if (code == 0 && has_host)
		code = config_home_change(j->home, j->cluster, host);
	if (code == 0 && has_host && j->cluster != NULL)
		config_event_record(j->home, j->cluster, host);
	return code == 0 ? show_changed(j, names) : code;
}

/* --- the command */

static int run_verb(struct job *j, const char *verb)
{
	bool sets = strcmp(verb, "set") == 0;
	int code;

	if (j->cluster != NULL && !sets && strcmp(verb, "unset") != 0)
		read_lines(j, j->cluster);
	if (strcmp(verb, "list") == 0)
		return list(j);
	if (strcmp(verb, "get") == 0)
		return get(j);
	code = sets ? read_pairs(j) : read_names(j);
	return code == 0 ? change(j, sets) : code;
}

int config_run(int argc, char **argv)
{
	static const struct verb verbs[] = {
		{ .name = "list", .operands = "no operands", .options = "json" },
		{ .name = "get", .operands = "NAME", .operands_min = 1, .operands_max = 1, .options = "json" },
		{ .name = "set",
		  .operands = "NAME VALUE",
		  .operands_min = 1,
		  .operands_max = SIZE_MAX,
		  .options = "json force" },
		{ .name = "unset",
		  .operands = "NAME",
		  .operands_min = 1,
		  .operands_max = SIZE_MAX,
		  .options = "json force" },
		{ 0 },
	};
	struct job j = { 0 };
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "print one JSON object for each setting", &j.json),
		OPT_FLAG(0, "force", "set, unset: change the archive even if tables depend on it", &j.force),
		HOME_OPTS(j.where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb config",
		.operands = "[list | get NAME | set NAME VALUE ... | unset NAME ...]",
		.example = "ddb config set log-level debug",
		.opts = opts,
		.operands_max = -1,
	};
	const struct verb *verb = verb_parse(&usage, verbs, argc, argv, &j.line);
	int code = DDB_EXIT_USAGE, rc;

	umask(077);
	j.home = home_region_find(&j.where);
	rc = j.home != NULL ? cluster_load(j.home, &j.loaded) : -1;
	j.cluster = rc == 0 ? &j.loaded : NULL;
	if (rc == 1)
		home_installed_warn_of(j.home);
	if (rc >= 0)
		code = run_verb(&j, verb->name);
	for (size_t i = 0; i < ARRAY_LEN(j.stored); i++) {
		settings_list_fini(&j.stored[i]);
		settings_list_fini(&j.changes[i].set);
		settings_list_fini(&j.changes[i].unset);
	}
	settings_list_fini(&j.of_lines);
	settings_state_fini(&j.next_start);
	config_running_fini(&j.running);
	cluster_fini(&j.loaded);
	free(j.home);
	return code;
}
