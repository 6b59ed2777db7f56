#include "settings/settings_opts.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"

struct settings_opts {
	struct given {
		const char *option; /* NULL: the program lacks it */
		char *help, *off_option;
		const char *text;
		bool on, off;
	} v[SETTINGS_N];
	struct opt *groups[SETTING_GROUPS];
	struct opt all[SETTING_GROUPS + 1];
};

static void add_rows(struct given *g, const struct setting_info *s, struct opt **rows, size_t *n)
{
	bool is_switch = s->type == SETTING_IS_SWITCH;
	char letter = s->id == SETTING_PORT ? 'p' : s->id == SETTING_LISTEN ? 'l' : 0;

	g->help = s->fallback != NULL && !is_switch ? mem_fmt("%s (default: %s)", s->help, s->fallback)
	                                            : mem_str(s->help);
	if (!is_switch) {
		MEM_PUSH(*rows, *n, (struct opt)OPT_LAST(letter, g->option, settings_type_word(s), g->help, &g->text));
		return;
	}
	g->off_option = mem_fmt("%s=off", g->option);
	MEM_PUSH(*rows, *n, (struct opt)OPT_FLAG(0, g->option, g->help, &g->on));
	MEM_PUSH(*rows, *n, (struct opt)OPT_FLAG(0, g->off_option, NULL, &g->off));
}

struct settings_opts *settings_opts_new(enum setting_program program)
{
	struct settings_opts *o = mem_new(sizeof *o);
	bool is_up = program == SETTING_BY_UP;

	for (enum setting_group group = 0; group < SETTING_GROUPS; group++) {
		size_t n = 0;

		for (enum setting id = 0; id < SETTINGS_N; id++) {
			const struct setting_info *s = settings_info(id);

			if (s->group != group || (s->programs & (is_up ? SETTING_BY_ALL : program)) == 0)
				continue;
			o->v[id].option = is_up || s->option == NULL ? s->name : s->option;
			add_rows(&o->v[id], s, &o->groups[group], &n);
		}
		MEM_PUSH(o->groups[group], n, (struct opt)OPT_END);
		o->all[group] = (struct opt)OPT_TABLE(o->groups[group]);
	}
	return o;
}

void settings_opts_free(struct settings_opts *o)
{
	if (o == NULL)
		return;
	for (size_t i = 0; i < SETTINGS_N; i++) {
		free(o->v[i].help);
		free(o->v[i].off_option);
	}
	for (size_t i = 0; i < SETTING_GROUPS; i++)
		free(o->groups[i]);
	free(o);
}

const struct opt *settings_opts_all(const struct settings_opts *o)
{
	return o->all;
}

const struct opt *settings_opts_group(const struct settings_opts *o, enum setting_group group)
{
	return o->groups[group];
}

/* Links stay, because tools that renew certificates replace them. */
bool settings_opts_check(const char *name, const char *text, struct buf *canonical, struct buf *why)
{
	const struct setting_info *s = settings_find(bytes_str(name));
	char cwd[PATH_MAX], *path;
	bool ok;

	if (s == NULL || s->type != SETTING_IS_FILE || text[0] == '/' || text[0] == '\0')
		return settings_check(bytes_str(name), bytes_str(text), canonical, why);
	if (getcwd(cwd, sizeof cwd) == NULL) {
		buf_fmt(why, "%s %s: the current directory: %s", name, text, strerror(errno));
		return false;
	}
	path = mem_fmt("%s/%s", cwd, text);
	ok = settings_check(bytes_str(name), bytes_str(path), canonical, why);
	free(path);
	return ok;
}

void settings_opts_take(const struct settings_opts *o, const struct opt_usage *usage, struct settings_state *s)
{
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct given *g = &o->v[id];
		const char *name = settings_info(id)->name, *text = g->on ? "on" : g->off ? "off" : g->text;
		struct buf canonical = { 0 }, why = { 0 };

		if (g->on && g->off)
			opt_fail(usage, "--%s cannot be combined with --%s", g->option, g->off_option);
		if (text == NULL)
			continue;
		if (!settings_opts_check(name, text, &canonical, &why))
			opt_fail(usage, "--%s%.*s", g->option, (int)(why.n - strlen(name)),
			         (const char *)why.p + strlen(name));
		buf_u8(&canonical, 0);
		settings_state_flag(s, id, (const char *)canonical.p);
		buf_fini(&canonical);
	}
}
