#include "aws/profile.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"

/* --- the text */

static struct bytes skip_bytes(struct bytes v, size_t n)
{
	return (struct bytes){ v.p + n, v.n - n };
}

/* How many bytes come before the first of these characters. */
static size_t span(struct bytes v, const char *stops)
{
	size_t n = 0;

	while (n < v.n && (v.p[n] == '\0' || strchr(stops, v.p[n]) == NULL))
		n++;
	return n;
}

static bool is_named(struct bytes name, struct bytes wanted)
{
	return name.n == wanted.n && name.n > 0 &&
	       strncasecmp((const char *)name.p, (const char *)wanted.p, name.n) == 0;
}

struct profile_lines profile_lines(struct bytes text)
{
	return (struct profile_lines){ .rest = text, .depth = SIZE_MAX };
}

bool profile_next(struct profile_lines *l)
{
	struct bytes raw, line;
	size_t indent, stop;

	do {
		if (l->rest.n == 0)
			return false;
		raw = text_line(&l->rest);
		line = text_trim(raw);
		l->number++;
	} while (line.n == 0 || line.p[0] == '#' || line.p[0] == ';');
	indent = (size_t)(line.p - raw.p);
	if (indent <= l->depth && line.p[0] == '[') {
		stop = span(line, "]");
		l->kind = PROFILE_SECTION;
		l->name = text_trim((struct bytes){ line.p + 1, stop - 1 });
		l->depth = SIZE_MAX;
	} else {
		stop = span(line, "=:");
		l->kind = indent > l->depth ? PROFILE_NESTED : PROFILE_SETTING;
		l->name = text_trim((struct bytes){ line.p, stop });
		l->depth = indent > l->depth ? l->depth : indent;
	}
	l->whole = stop < line.n;
	l->value = l->whole ? text_trim(skip_bytes(line, stop + 1)) : BYTES_NONE;
	return true;
}

bool profile_is(const struct profile_lines *l, const char *setting)
{
	return l->kind == PROFILE_SETTING && is_named(l->name, bytes_str(setting));
}

static bool is_section(struct bytes whole, const char *kind, const char *name)
{
	struct bytes first = { whole.p, span(whole, " \t") }, rest = text_trim(skip_bytes(whole, first.n));

	if (rest.n >= 2 && (rest.p[0] == '"' || rest.p[0] == '\'') && rest.p[rest.n - 1] == rest.p[0])
		rest = (struct bytes){ rest.p + 1, rest.n - 2 };
	if (kind[0] != '\0' && bytes_is(first, kind) && bytes_is(rest, name))
		return true;
	return strcmp(kind, "services") != 0 && bytes_is(whole, name);
}

struct bytes profile_find(struct bytes text, const char *kind, const char *name, const char *setting)
{
	const char *dot = strchr(setting, '.');
	struct bytes outer = { (const uint8_t *)setting, strcspn(setting, ".") }, found = BYTES_NONE;
	bool here = false, within = false;

	for (struct profile_lines l = profile_lines(text); profile_next(&l);) {
		bool wanted = false;

		if (l.kind == PROFILE_SECTION) {
			here = is_section(l.name, kind, name);
		} else if (l.kind == PROFILE_SETTING) {
			within = here && is_named(l.name, outer);
			wanted = within && dot == NULL;
		} else {
			wanted = within && dot != NULL && is_named(l.name, bytes_str(dot + 1));
		}
		if (wanted && l.whole)
			found = l.value;
	}
	return found;
}

/* --- the files */

const char *profile_env(const char *name)
{
	const char *v = getenv(name);

	return v != NULL && v[0] != '\0' ? v : NULL;
}

const char *profile_name(const char *given)
{
	return given != NULL ? given : profile_env("AWS_PROFILE") != NULL ? profile_env("AWS_PROFILE") : "default";
}

char *profile_path(enum profile_file file)
{
	const char *path = profile_env(file == PROFILE_CONFIG ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE"),
		   *home = profile_env("HOME");

	if (path != NULL)
		return home != NULL && strncmp(path, "~/", 2) == 0 ? mem_fmt("%s%s", home, path + 1) : mem_str(path);
	return home != NULL ? mem_fmt("%s/.aws/%s", home, file == PROFILE_CONFIG ? "config" : "credentials") : NULL;
}

int profile_read(enum profile_file file, struct buf *text)
{
	char *path = profile_path(file);
	int rc, error;

	buf_init(text, PROFILE_FILE_BYTES_MAX);
	rc = path != NULL ? file_read_text(path, text) : -1;
	error = path != NULL ? errno : ENOENT;
	free(path);
	if (rc != 0)
		buf_clear(text);
	errno = error;
	return rc;
}

/* A file that cannot be read has no settings. */
static char *get(enum profile_file file, const char *kind, const char *name, const char *setting)
{
	struct buf text;
	struct bytes v = profile_read(file, &text) == 0 ? profile_find(buf_view(&text), kind, name, setting)
	                                                : BYTES_NONE;
	char *value = v.n > 0 ? mem_copy(v.p, v.n) : NULL;

	text_forget(&text);
	return value;
}

char *profile_get(const char *given, const char *setting)
{
	char *value = get(PROFILE_CREDENTIALS, "", profile_name(given), setting);

	return value != NULL ? value : get(PROFILE_CONFIG, "profile", profile_name(given), setting);
}

char *profile_env_or(const char *variable, const char *given, const char *setting)
{
	return profile_env(variable) != NULL ? mem_str(profile_env(variable)) : profile_get(given, setting);
}

char *profile_service(const char *given, const char *setting)
{
	char *section = profile_get(given, "services"),
	     *value = section != NULL ? get(PROFILE_CONFIG, "services", section, setting) : NULL;

	free(section);
	return value;
}
