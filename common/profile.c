#include "profile.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "file.h"
#include "mem.h"

/* --- the text */

static bool is_blank(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

static struct bytes behind(struct bytes v, size_t n)
{
	return (struct bytes){ v.p + n, v.n - n };
}

static struct bytes trim(struct bytes v)
{
	while (v.n > 0 && is_blank(v.p[0]))
		v = behind(v, 1);
	while (v.n > 0 && is_blank(v.p[v.n - 1]))
		v.n--;
	return v;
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
	return name.n == wanted.n && name.n > 0 && strncasecmp((const char *)name.p, (const char *)wanted.p, name.n) == 0;
}

/* line begins with "[". */
static bool is_section(struct bytes line, const char *kind, const char *name)
{
	struct bytes whole = trim((struct bytes){ line.p + 1, span(line, "]") - 1 }), first = { whole.p, span(whole, " \t") };
	struct bytes rest = trim(behind(whole, first.n));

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
	size_t depth = SIZE_MAX;                         /* of the last setting; a line that is indented further belongs to it */
	bool here = false, within = false;

	if (bytes_starts(text, BYTES_LIT("\xef\xbb\xbf")))
		text = behind(text, 3);
	while (text.n > 0) {
		struct bytes raw = { text.p, span(text, "\n") }, line = trim(raw), left = trim((struct bytes){ line.p, span(line, "=:") });
		size_t indent = (size_t)(line.p - raw.p), sign = span(line, "=:");
		bool wanted = false;

		text = behind(text, raw.n + (raw.n < text.n));
		if (line.n == 0 || line.p[0] == '#' || line.p[0] == ';')
			continue;
		if (indent > depth) {
			wanted = within && dot != NULL && is_named(left, bytes_str(dot + 1));
		} else if (line.p[0] == '[') {
			here = is_section(line, kind, name);
			depth = SIZE_MAX;
		} else {
			depth = indent;
			within = here && is_named(left, outer);
			wanted = within && dot == NULL;
		}
		if (wanted && sign < line.n)
			found = trim(behind(line, sign + 1));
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
	const char *path = profile_env(file == PROFILE_CONFIG ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE"), *home = profile_env("HOME");

	if (path != NULL)
		return home != NULL && strncmp(path, "~/", 2) == 0 ? mem_fmt("%s%s", home, path + 1) : mem_str(path);
	return home != NULL ? mem_fmt("%s/.aws/%s", home, file == PROFILE_CONFIG ? "config" : "credentials") : NULL;
}

int profile_read(enum profile_file file, struct buf *text)
{
	char *path = profile_path(file);
	int rc, error;

	buf_init(text, PROFILE_FILE_BYTES_MAX);
	rc = path != NULL ? file_read(path, text) : -1;
	error = path != NULL ? errno : ENOENT;
	free(path);
	if (rc != 0)
		buf_clear(text);
	errno = error;
	return rc;
}

void profile_forget(struct buf *text)
{
	if (text->p != NULL)
		explicit_bzero(text->p, text->cap);
	buf_fini(text);
}

/* A file that cannot be read has no settings. */
static char *get(enum profile_file file, const char *kind, const char *name, const char *setting)
{
	struct buf text;
	struct bytes v = profile_read(file, &text) == 0 ? profile_find(buf_view(&text), kind, name, setting) : BYTES_NONE;
	char *value = v.n > 0 ? mem_copy(v.p, v.n) : NULL;

	profile_forget(&text);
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
	char *section = profile_get(given, "services"), *value = section != NULL ? get(PROFILE_CONFIG, "services", section, setting) : NULL;

	free(section);
	return value;
}
