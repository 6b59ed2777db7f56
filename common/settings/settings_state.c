#include "settings/settings_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "settings/settings_file.h"

static const char *const files[] = {
	[SETTING_OF_CLUSTER] = SETTINGS_FILE_CLUSTER,
	[SETTING_OF_HOST] = SETTINGS_FILE_HOST,
};

void settings_state_fini(struct settings_state *s)
{
	for (size_t i = 0; i < SETTINGS_N; i++)
		free(s->v[i].text);
	for (size_t i = 0; i < ARRAY_LEN(s->stored); i++) {
		settings_list_fini(&s->stored[i].list);
		free(s->stored[i].path);
	}
	settings_list_fini(&s->flags);
	settings_list_fini(&s->defaults);
	settings_list_fini(&s->derived);
	free(s->home);
	*s = (struct settings_state){ .program = s->program };
}

/* --- values */

const char *settings_state_text(const struct settings_state *s, enum setting id)
{
	const char *text = s->v[id].text != NULL ? s->v[id].text
	                                         : settings_list_get(&s->defaults, settings_info(id)->name);

	if (text != NULL)
		return text;
	return id == SETTING_LOG_LEVEL && s->quiet ? "warn" : settings_info(id)->fallback;
}

uint64_t settings_state_number(const struct settings_state *s, enum setting id)
{
	return settings_number(settings_info(id), settings_state_text(s, id));
}

enum setting_source settings_state_source(const struct settings_state *s, enum setting id)
{
	return s->v[id].source;
}

const struct settings_list *settings_state_of_host(const struct settings_state *s)
{
	return &s->stored[SETTING_OF_HOST].list;
}

struct throughput_limits settings_state_limits(const struct settings_state *s)
{
	return (struct throughput_limits){
		.account_read = settings_state_number(s, SETTING_ACCOUNT_READ_UNITS),
		.account_write = settings_state_number(s, SETTING_ACCOUNT_WRITE_UNITS),
		.table_read = settings_state_number(s, SETTING_TABLE_READ_UNITS),
		.table_write = settings_state_number(s, SETTING_TABLE_WRITE_UNITS),
		.partition_read = settings_state_number(s, SETTING_PARTITION_READ_UNITS),
		.partition_write = settings_state_number(s, SETTING_PARTITION_WRITE_UNITS),
	};
}

/* The settings port and listen both say where the router listens, so a flag for one hides both stored values. */
static bool is_hidden(const struct settings_state *s, enum setting id)
{
	return (id == SETTING_PORT || id == SETTING_LISTEN) &&
	       settings_list_get(&s->flags, settings_info(id == SETTING_PORT ? SETTING_LISTEN : SETTING_PORT)->name) !=
	               NULL;
}

const char *settings_state_wanted(const struct settings_state *s, enum setting id, enum setting_source *source)
{
	const struct setting_info *info = settings_info(id);
	const char *text = settings_list_get(&s->flags, info->name);

	*source = SETTING_FROM_FLAG;
	if (text == NULL && !is_hidden(s, id)) {
		text = settings_list_get(&s->stored[info->scope].list, info->name);
		*source = info->scope == SETTING_OF_HOST ? SETTING_FROM_HOST : SETTING_FROM_CLUSTER;
	}
	if (text == NULL)
		*source = SETTING_FROM_DEFAULT;
	return text;
}

/* Put the wanted value in force.  True if it is another one. */
static bool take(struct settings_state *s, enum setting id)
{
	struct settings_value *v = &s->v[id];
	const char *text = settings_state_wanted(s, id, &v->source);

	if (text != NULL && v->text != NULL ? strcmp(text, v->text) == 0 : text == v->text)
		return false;
	free(v->text);
	v->text = mem_str_or_null(text);
	return true;
}

void settings_state_flag(struct settings_state *s, enum setting id, const char *canonical)
{
	if (canonical != NULL)
		settings_list_set(&s->flags, settings_info(id)->name, canonical);
	else
		settings_list_unset(&s->flags, settings_info(id)->name);
	take(s, id);
}

/* --- sources */

/* Replace the list of this scope by what suits it in `all`.  A later version may have stored values that do not. */
static void keep(struct settings_state *s, enum setting_scope scope, const struct settings_list *all)
{
	struct settings_list *kept = &s->stored[scope].list;

	settings_list_fini(kept);
	kept->version = all->version;
	for (const struct settings_pair *p = all->v; p < all->v + all->n; p++) {
		const struct setting_info *info = settings_find(bytes_str(p->name));
		struct buf text = { 0 }, why = { 0 };

		if (info == NULL || info->scope != scope || info->programs == SETTING_BY_NONE)
			continue;
		if (settings_check(bytes_str(p->name), bytes_str(p->value), &text, &why)) {
			buf_u8(&text, 0);
			settings_list_set(kept, p->name, (const char *)text.p);
		} else {
			log_warn("a stored setting is ignored: %.*s", BYTES_ARG(why));
		}
		buf_fini(&text);
		buf_fini(&why);
	}
}

void settings_state_assume(struct settings_state *s, const struct settings_list *stored)
{
	keep(s, SETTING_OF_HOST, stored);
	keep(s, SETTING_OF_CLUSTER, stored);
	for (enum setting id = 0; id < SETTINGS_N; id++)
		take(s, id);
}

static void inherit_flags(struct settings_state *s)
{
	const char *text = getenv(SETTINGS_STATE_ENV_FLAGS);
	struct settings_list flags = { 0 };
	struct buf why = { 0 };

	if (text != NULL && !settings_list_parse_host(bytes_str(text), &flags, &why))
		log_warn(SETTINGS_STATE_ENV_FLAGS " is ignored: %.*s", BYTES_ARG(why));
	for (size_t i = 0; i < flags.n; i++)
		settings_list_set(&s->flags, flags.v[i].name, flags.v[i].value);
	settings_list_fini(&flags);
	buf_fini(&why);
}

void settings_state_inherit(struct settings_state *s)
{
	const char *text = getenv(SETTINGS_STATE_ENV_STORED);
	struct settings_list passed = { 0 };
	struct buf why = { 0 };

	s->quiet = getenv(SETTINGS_STATE_ENV_QUIET) != NULL;
	s->inherited = text != NULL && settings_list_parse(bytes_str(text), &passed, &why);
	for (size_t i = 0; i < passed.n; i++) {
		const char *flag = settings_list_get(&s->flags, passed.v[i].name);

		if (flag != NULL && strcmp(flag, passed.v[i].value) == 0)
			settings_list_unset(&s->flags, passed.v[i].name);
	}
	inherit_flags(s);
	settings_state_assume(s, &passed);
	settings_list_fini(&passed);
	buf_fini(&why);
}

/* False after logging why.  A mistake is logged once, and not again at each retry. */
static bool load(struct settings_state *s, enum setting_scope scope, bool tell, const char *consequence)
{
	struct settings_stored *f = &s->stored[scope];
	struct settings_list all;
	struct buf why = { 0 };

	s->loads++;
	f->failed = settings_file_read(s->home, files[scope], &all, &why) < 0;
	if (f->failed && tell)
		log_err("%.*s%s", BYTES_ARG(why), consequence);
	if (f->failed)
		file_watch_failed(&f->watch, clock_ms());
	else
		keep(s, scope, &all);
	settings_list_fini(&all);
	buf_fini(&why);
	return !f->failed;
}

static void set_home(struct settings_state *s, const char *home)
{
	free(s->home);
	s->home = mem_str(home);
	if (s->defaults.n == 0)
		settings_file_load(home, SETTINGS_FILE_DEFAULTS, &s->defaults);
	for (size_t i = 0; i < ARRAY_LEN(s->stored); i++) {
		free(s->stored[i].path);
		s->stored[i].path = settings_file_path(home, files[i]);
		file_watch_has_changed(&s->stored[i].watch, s->stored[i].path);
	}
}

bool settings_state_open(struct settings_state *s, const char *home)
{
	const char *consequence = s->inherited ? "; the supervisor's values are used instead" : "";
	bool ok;

	set_home(s, home);
	ok = load(s, SETTING_OF_HOST, true, consequence);
	ok &= load(s, SETTING_OF_CLUSTER, true, consequence);
	for (enum setting id = 0; id < SETTINGS_N; id++)
		take(s, id);
	return ok || s->inherited;
}

static bool take_live(struct settings_state *s, bool tell)
{
	bool any = false;

	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct setting_info *info = settings_info(id);

		if (info->restart || !take(s, id) || (info->programs & s->program) == 0)
			continue;
		any = true;
		if (tell)
			log_info("the setting %s is now %s (%s)", info->name,
			         settings_state_text(s, id) != NULL ? settings_state_text(s, id) : "unset",
			         settings_state_source_name(s->v[id].source));
	}
	return any;
}

static bool reload(struct settings_state *s, bool in_any_case)
{
	bool any = false;

	for (size_t i = 0; s->home != NULL && i < ARRAY_LEN(s->stored); i++) {
		struct settings_stored *f = &s->stored[i];
		bool fresh = file_watch_has_changed(&f->watch, f->path) || in_any_case;

		if (fresh || (f->failed && file_watch_is_due(&f->watch, f->path, clock_ms())))
			any |= load(s, (enum setting_scope)i, fresh, "; the settings in force are kept");
	}
	return any;
}

void settings_state_move(struct settings_state *s, const char *home)
{
	set_home(s, home);
	reload(s, true);
	take_live(s, false);
}

bool settings_state_refresh(struct settings_state *s, bool in_any_case)
{
	return reload(s, in_any_case) && take_live(s, true);
}

/* --- reports */

const char *settings_state_source_name(enum setting_source source)
{
	static const char *const names[] = {
		[SETTING_FROM_DEFAULT] = "default",
		[SETTING_FROM_FLAG] = "flag",
		[SETTING_FROM_HOST] = "host",
		[SETTING_FROM_CLUSTER] = "cluster",
	};

	return names[source];
}

static void put_derived(const struct settings_state *s, struct process_state *state)
{
	for (size_t i = 0; i < s->derived.n; i++) {
		char *name = mem_fmt(SETTINGS_STATE_DERIVED "%s", s->derived.v[i].name);
		struct msg_process_setting m = { .name = bytes_str(name), .value = s->derived.v[i].whole };

		MSG_LIST_PUT(&state->settings, process_setting, &m, MSG_VERSION);
		free(name);
	}
}

void settings_state_metrics(const struct settings_state *s, struct buf *out, struct process_state *state)
{
	struct msg_process_setting m;
	bool first = true;

	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct settings_value *v = &s->v[id];

		if (v->text == NULL ||
		    ((settings_info(id)->programs & s->program) == 0 && v->source != SETTING_FROM_FLAG))
			continue;
		if (first)
			buf_str(out, "# HELP ddb_setting_info a setting that has a flag or a stored value, as it is in "
			             "force\n"
			             "# TYPE ddb_setting_info gauge\n");
		first = false;
		m = (struct msg_process_setting){ bytes_str(settings_info(id)->name), bytes_str(v->text),
			                          v->source == SETTING_FROM_FLAG };
		MSG_LIST_PUT(&state->settings, process_setting, &m, MSG_VERSION);
		buf_fmt(out, "ddb_setting_info{name=\"%s\",value=\"", settings_info(id)->name);
		for (const char *c = v->text; *c != '\0'; c++)
			buf_fmt(out, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
		buf_fmt(out, "\",source=\"%s\"} 1\n", settings_state_source_name(v->source));
	}
	buf_fmt(out,
	        "# HELP ddb_settings_version version of the cluster's settings that this process has read\n"
	        "# TYPE ddb_settings_version gauge\n"
	        "ddb_settings_version %" PRIu64 "\n",
	        s->stored[SETTING_OF_CLUSTER].list.version);
	put_derived(s, state);
	state->m.has_settings = 1;
}
