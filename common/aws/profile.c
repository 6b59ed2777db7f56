#include "aws/profile.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/sealed_file.h"

/* --- the text */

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

/* The position of the "]" that matches a line's first "[", or else of its first "]". */
static size_t section_name_end(struct bytes line)
{
	size_t open = 0;

	for (size_t i = 0; i < line.n; i++)
		if (line.p[i] == '[')
			open++;
		else if (line.p[i] == ']' && --open == 0)
			return i;
	return span(line, "]");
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
		stop = section_name_end(line);
		l->kind = PROFILE_SECTION;
		l->name = text_trim((struct bytes){ line.p + 1, stop - 1 });
		l->depth = SIZE_MAX;
	} else {
		stop = span(line, "=:");
		l->kind = indent > l->depth ? PROFILE_NESTED : PROFILE_SETTING;
		l->name = text_trim((struct bytes){ line.p, stop });
		l->depth = indent > l->depth ? l->depth : indent;
	}
	l->line = line;
	l->whole = stop < line.n;
	l->value = l->whole ? text_trim(bytes_from(line, stop + 1)) : BYTES_NONE;
	return true;
}

bool profile_is(const struct profile_lines *l, const char *setting)
{
	return l->kind == PROFILE_SETTING && is_named(l->name, bytes_str(setting));
}

static bool is_section(struct bytes whole, const char *kind, const char *name)
{
	struct bytes first = { whole.p, span(whole, " \t") }, rest = text_trim(bytes_from(whole, first.n));

	if (rest.n >= 2 && (rest.p[0] == '"' || rest.p[0] == '\'') && rest.p[rest.n - 1] == rest.p[0])
		rest = (struct bytes){ rest.p + 1, rest.n - 2 };
	if (kind[0] != '\0' && bytes_is(first, kind) && bytes_is(rest, name))
		return true;
	return strcmp(kind, "services") != 0 && bytes_is(whole, name);
}

static bool has_section(struct bytes text, const char *kind, const char *name)
{
	for (struct profile_lines l = profile_lines(text); profile_next(&l);)
		if (l.kind == PROFILE_SECTION && is_section(l.name, kind, name))
			return true;
	return false;
}

/* Sets *found to the last line that has the setting.  False: the section has no setting of the name before the dot. */
static bool find_in_section(struct bytes text, const char *kind, const char *name, const char *setting,
                            struct profile_lines *found)
{
	const char *dot = strchr(setting, '.');
	struct bytes outer = { (const uint8_t *)setting, strcspn(setting, ".") };
	bool here = false, within = false, has = false;

	for (struct profile_lines l = profile_lines(text); profile_next(&l);) {
		bool wanted = false;

		if (l.kind == PROFILE_SECTION) {
			here = is_section(l.name, kind, name);
		} else if (l.kind == PROFILE_SETTING) {
			within = here && is_named(l.name, outer);
			wanted = within && dot == NULL;
			has |= within;
		} else {
			wanted = within && dot != NULL && is_named(l.name, bytes_str(dot + 1));
		}
		if (wanted && l.whole)
			*found = l;
	}
	return has;
}

/* Zeroed if there is none. */
static struct profile_lines find_line(struct bytes text, const char *kind, const char *name, const char *setting)
{
	struct profile_lines found = { 0 };

	if (!find_in_section(text, kind, name, setting, &found) && has_section(text, kind, name))
		find_in_section(text, "", "DEFAULT", setting, &found);
	return found;
}

struct bytes profile_find(struct bytes text, const char *kind, const char *name, const char *setting)
{
	return find_line(text, kind, name, setting).value;
}

/*
 * Only a command can have several lines.  Below any other value a nested line is indented by mistake, and so is
 * "region = x" below a command.  Without a blank at the "=" that is an argument.
 */
static bool continues(const struct profile_lines *setting, const struct profile_lines *nested)
{
	struct bytes between = bytes_from(nested->line, nested->name.n);
	bool is_setting;

	between.n -= nested->value.n;
	is_setting = text_is_word(nested->name, "_", SIZE_MAX) && between.n > 1 && bytes_is(text_trim(between), "=");

	return profile_is(setting, "credential_process") && !is_setting;
}

char *profile_value(struct bytes text, const char *kind, const char *name, const char *setting)
{
	const struct profile_lines first = find_line(text, kind, name, setting);
	struct buf value = { 0 };
	char *copy;

	buf_bytes(&value, first.value);
	for (struct profile_lines l = first; profile_next(&l) && l.kind == PROFILE_NESTED;)
		if (continues(&first, &l))
			buf_fmt(&value, "%s%.*s", value.n > 0 ? "\n" : "", BYTES_ARG(l.line));
	copy = value.n > 0 ? mem_copy(value.p, value.n) : NULL;
	text_forget(&value);
	return copy;
}

static bool seems_endpoint(const struct profile_lines *l)
{
	struct bytes start = { l->name.p, l->name.n < strlen("endpoint") ? l->name.n : strlen("endpoint") };

	return is_named(start, BYTES_LIT("endpoint")) && !is_named(l->name, BYTES_LIT("endpoint_discovery_enabled")) &&
	       (l->value.n > 0 || !l->whole);
}

unsigned profile_find_stray(struct bytes text, const char *kind, const char *name)
{
	bool here = false, of_services = strcmp(kind, "services") == 0;
	struct profile_lines outer = { 0 };

	for (struct profile_lines l = profile_lines(text); profile_next(&l);) {
		bool exact = l.whole && is_named(l.name, BYTES_LIT("endpoint_url")), stray = false;

		if (l.kind == PROFILE_SECTION) {
			here = is_section(l.name, kind, name);
		} else if (l.kind == PROFILE_SETTING) {
			outer = l;
			stray = (seems_endpoint(&l) && (of_services || !exact)) ||
			        (profile_is(&l, "dynamodb") && l.value.n > 0);
		} else if (continues(&outer, &l)) {
			stray = exact || (l.whole && is_named(l.name, BYTES_LIT("services")));
		} else if (outer.value.n > 0) { /* indented by mistake */
			stray = seems_endpoint(&l) || is_named(l.name, BYTES_LIT("services"));
		} else {
			stray = profile_is(&outer, "dynamodb") && seems_endpoint(&l) && (!of_services || !exact);
		}
		if (here && stray)
			return l.number;
	}
	return 0;
}

/* --- the files */

const char *profile_env(const char *name)
{
	const char *v = getenv(name);

	return v != NULL && v[0] != '\0' ? v : NULL;
}

const char *profile_named(void)
{
	return profile_env("AWS_PROFILE") != NULL ? profile_env("AWS_PROFILE") : profile_env("AWS_DEFAULT_PROFILE");
}

const char *profile_name(const char *given)
{
	return given != NULL ? given : profile_named() != NULL ? profile_named() : "default";
}

/* Root that acts as the owner of a home keeps its own ~/.aws, if it has one. */
static const char *user_dir(void)
{
	const char *dir = privilege_caller_dir();
	struct privilege turn = privilege_for_file(dir);
	bool has = dir != NULL && file_exists(dir, ".aws");

	privilege_end(&turn);
	return has ? dir : profile_env("HOME");
}

struct privilege profile_turn(void)
{
	char *config = profile_path(PROFILE_CONFIG), *credentials = profile_path(PROFILE_CREDENTIALS);
	bool is_roots = privilege_is_callers(config) && privilege_is_callers(credentials);

	free(config);
	free(credentials);
	return is_roots ? privilege_as_caller() : (struct privilege){ 0 };
}

char *profile_path(enum profile_file file)
{
	const char *path = profile_env(file == PROFILE_CONFIG ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE"),
		   *home = user_dir();

	if (path != NULL)
		return home != NULL && strncmp(path, "~/", 2) == 0 ? mem_fmt("%s%s", home, path + 1) : mem_str(path);
	return home != NULL ? mem_fmt("%s/.aws/%s", home, file == PROFILE_CONFIG ? "config" : "credentials") : NULL;
}

int profile_read_why(enum profile_file file, struct buf *text, struct buf *why)
{
	char *path = profile_path(file);
	struct privilege turn = privilege_for_file(path);
	int found, error;

	buf_init(text, PROFILE_FILE_BYTES_MAX);
	found = path != NULL ? sealed_file_read(path, text, why) : 0;
	error = path != NULL ? errno : ENOENT;
	privilege_end(&turn);
	free(path);
	if (found == 1)
		text_decode(text);
	else
		buf_clear(text);
	errno = error;
	return found == 1 ? 0 : -1;
}

int profile_read(enum profile_file file, struct buf *text)
{
	struct buf why = { 0 };
	int rc = profile_read_why(file, text, &why), error = errno;

	buf_fini(&why);
	errno = error;
	return rc;
}

/* A file that cannot be read has no settings. */
static char *get(enum profile_file file, const char *kind, const char *name, const char *setting)
{
	struct buf text;
	char *value = profile_read(file, &text) == 0 ? profile_value(buf_view(&text), kind, name, setting) : NULL;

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
	const char *value = variable != NULL ? profile_env(variable) : NULL;

	return value != NULL ? mem_str(value) : profile_get(given, setting);
}

char *profile_service(const char *given, const char *setting)
{
	char *section = profile_get(given, "services"),
	     *value = section != NULL ? get(PROFILE_CONFIG, "services", section, setting) : NULL;

	free(section);
	return value;
}

char *profile_credential_source(const char *given)
{
	char *name = mem_str(profile_name(given)), *source = NULL;

	for (int i = 0; i < PROFILE_CHAIN_MAX && name != NULL && source == NULL && profile_has(name, "role_arn"); i++) {
		char *next = profile_get(name, "source_profile");

		source = profile_get(name, "credential_source");
		free(name);
		name = next;
	}
	free(name);
	return source;
}

char *profile_region(const char *given)
{
	const char *variable = profile_env("AWS_REGION") != NULL ? "AWS_REGION" : "AWS_DEFAULT_REGION";
	char *region = profile_env_or(variable, given, "region");

	return region != NULL ? region : mem_str("us-east-1");
}

bool profile_has(const char *given, const char *setting)
{
	char *value = profile_get(given, setting);
	bool there = value != NULL;

	free(value);
	return there;
}

/* Takes ownership of value, which may be NULL. */
static bool is_word(char *value, const char *word)
{
	bool is = value != NULL && strcasecmp(value, word) == 0;

	free(value);
	return is;
}

bool profile_says(const char *variable, const char *given, const char *setting, const char *word)
{
	return is_word(profile_env_or(variable, given, setting), word);
}

bool profile_needs_env_key(const char *given)
{
	return is_word(profile_credential_source(given), "Environment");
}

/* --- faults */

char *profile_fault(const char *given)
{
	char *path = profile_path(PROFILE_CONFIG), *section = profile_get(given, "services"), *fault = NULL;
	struct buf text;

	if (profile_read(PROFILE_CONFIG, &text) != 0 && errno != ENOENT && errno != ENOTDIR)
		fault = mem_fmt("%s: %s", path, strerror(errno));
	else if (section != NULL && !has_section(buf_view(&text), "services", section))
		fault = mem_fmt("the profile %s has services = %s, but %s has no section [services %s]",
		                profile_name(given), section, path != NULL ? path : "the config file", section);
	text_forget(&text);
	free(section);
	free(path);
	return fault;
}

char *profile_files(void)
{
	char *config = profile_path(PROFILE_CONFIG), *credentials = profile_path(PROFILE_CREDENTIALS);
	char *both = mem_fmt("%s or %s", config != NULL ? config : "~/.aws/config",
	                     credentials != NULL ? credentials : "~/.aws/credentials");

	free(config);
	free(credentials);
	return both;
}

static bool may_have(enum profile_file file, const char *kind, const char *name)
{
	struct buf text;
	bool may = profile_read(file, &text) == 0 ? has_section(buf_view(&text), kind, name)
	                                          : errno != ENOENT && errno != ENOTDIR;

	text_forget(&text);
	return may;
}

char *profile_missing(const char *given)
{
	const char *name = profile_name(given);
	char *files, *line;

	if (strcmp(name, "default") == 0 || may_have(PROFILE_CONFIG, "profile", name) ||
	    may_have(PROFILE_CREDENTIALS, "", name))
		return NULL;
	files = profile_files();
	line = mem_fmt("there is no profile [%.100s] in %s", name, files);
	free(files);
	return line;
}

static char *stray_in(enum profile_file file, const char *kind, const char *name)
{
	char *path = profile_path(file), *line = NULL;
	struct buf text;
	unsigned number = profile_read(file, &text) == 0 ? profile_find_stray(buf_view(&text), kind, name) : 0;

	if (number > 0)
		line = mem_fmt("%s:%u: this endpoint is ignored; write %s", path, number,
		               strcmp(kind, "services") == 0
		                       ? "\"dynamodb =\", and \"endpoint_url = URL\" indented below it"
		                       : "\"endpoint_url = URL\", indented like the profile's other settings");
	text_forget(&text);
	free(path);
	return line;
}

char *profile_stray(const char *given)
{
	char *section = profile_get(given, "services"),
	     *line = stray_in(PROFILE_CONFIG, "profile", profile_name(given));

	if (line == NULL)
		line = stray_in(PROFILE_CREDENTIALS, "", profile_name(given));
	if (line == NULL && section != NULL)
		line = stray_in(PROFILE_CONFIG, "services", section);
	free(section);
	return line;
}
