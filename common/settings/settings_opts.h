/*
 * settings_opts: the settings of a program as rows of base/opt.h.
 * `ddb up` takes the settings of all programs, by their names.  A switch also has the unlisted form --NAME=off.
 */
#ifndef COMMON_SETTINGS_SETTINGS_OPTS_H
#define COMMON_SETTINGS_SETTINGS_OPTS_H

#include "base/opt.h"
#include "settings/settings_state.h"

struct settings_opts;

struct settings_opts *settings_opts_new(enum setting_program program);
void settings_opts_free(struct settings_opts *o);

/* Tables for OPT_TABLE, which belong to o. */
const struct opt *settings_opts_all(const struct settings_opts *o);
const struct opt *settings_opts_group(const struct settings_opts *o, enum setting_group group);

/* After opt_parse: make the options that were given flags of s.  A bad value ends in opt_fail. */
void settings_opts_take(const struct settings_opts *o, const struct opt_usage *usage, struct settings_state *s);

/* As settings_check, for a command line: a relative path becomes absolute. */
bool settings_opts_check(const char *name, const char *text, struct buf *canonical, struct buf *why);

#endif
