/* The lists of settings.h, and their text form. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"
#include "settings/settings.h"
#include "settings/settings_unit.h"

#define VERSION "version"

/* The index of the first pair whose name is not below this one. */
static size_t place_of(const struct settings_list *l, const char *name)
{
	size_t i;

	ARRAY_BISECT(i, l->n, strcmp(l->v[i].name, name) < 0);
	return i;
}

static void free_pair(struct settings_pair *p)
{
	explicit_bzero(p->value, p->whole.n);
	free(p->value);
	free(p->name);
}

const struct bytes *settings_list_find(const struct settings_list *l, const char *name)
{
	size_t i = place_of(l, name);

	return i < l->n && strcmp(l->v[i].name, name) == 0 ? &l->v[i].whole : NULL;
}

const char *settings_list_get(const struct settings_list *l, const char *name)
{
	const struct bytes *value = settings_list_find(l, name);

	return value != NULL ? (const char *)value->p : NULL;
}

void settings_list_set(struct settings_list *l, const char *name, const char *value)
{
	settings_list_put(l, name, bytes_str(value));
}

void settings_list_put(struct settings_list *l, const char *name, struct bytes value)
{
	void *copy = mem_copy(value.p, value.n);
	struct settings_pair pair = { mem_str(name), copy, { copy, value.n } };
	size_t i;

	settings_list_unset(l, pair.name);
	i = place_of(l, pair.name);
	l->v = mem_resize(l->v, (l->n + 1) * sizeof *l->v);
	memmove(l->v + i + 1, l->v + i, (l->n++ - i) * sizeof *l->v);
	l->v[i] = pair;
}

bool settings_list_unset(struct settings_list *l, const char *name)
{
	size_t i = place_of(l, name);

	if (settings_list_get(l, name) == NULL)
		return false;
	free_pair(&l->v[i]);
	memmove(l->v + i, l->v + i + 1, (--l->n - i) * sizeof *l->v);
	return true;
}

void settings_list_fini(struct settings_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		free_pair(&l->v[i]);
	free(l->v);
	*l = (struct settings_list){ 0 };
}

/* --- the text */

/* "NAME = VALUE", or "NAME VALUE".  False for a comment and for an empty line. */
static bool split(struct bytes line, struct bytes *name, struct bytes *value)
{
	size_t n = 0;

	line = text_trim(line);
	if (line.n == 0 || line.p[0] == '#')
		return false;
	while (n < line.n && !text_is_blank(line.p[n]) && line.p[n] != '=')
		n++;
	*name = (struct bytes){ line.p, n };
	*value = text_trim((struct bytes){ line.p + n, line.n - n });
	if (bytes_starts(*value, BYTES_LIT("=")))
		*value = text_trim((struct bytes){ value->p + 1, value->n - 1 });
	return true;
}

/* Takes quotes and a comment from a value that people have written.  Returns the comment, with the blanks before it. */
static struct bytes strip(struct bytes *value)
{
	const uint8_t *p = value->p, *end = p + value->n;
	const uint8_t *quote = value->n > 1 && (p[0] == '"' || p[0] == '\'') ? memchr(p + 1, p[0], value->n - 1) : NULL;
	const uint8_t *stop = quote != NULL ? quote + 1 : p;

	while (stop < end && !(*stop == '#' && (stop == p || text_is_blank(stop[-1]))))
		stop++;
	while (stop > p && text_is_blank(stop[-1]))
		stop--;
	*value = quote != NULL && stop == quote + 1 ? (struct bytes){ p + 1, (size_t)(quote - p) - 1 }
	                                            : (struct bytes){ p, (size_t)(stop - p) };
	return (struct bytes){ stop, (size_t)(end - stop) };
}

static bool check_of_host(struct bytes name, struct bytes value, struct buf *canonical, struct buf *why)
{
	const struct setting_info *s = settings_find(name);

	if (s != NULL && s->scope != SETTING_OF_HOST) {
		buf_fmt(why, "%.*s is a setting of the whole cluster; remove the line, and use `ddb config set`",
		        BYTES_ARG(name));
		return false;
	}
	strip(&value);
	return settings_check(name, value, canonical, why) && s != NULL && settings_unit_check(s, value, why);
}

static bool add_line(struct settings_list *l, struct bytes name, struct bytes value, bool of_host, struct buf *why)
{
	char *key = mem_copy(name.p, name.n);
	struct buf text = { 0 };
	bool ok = false;

	if (name.n == 0 || name.n > SETTINGS_NAME_BYTES_MAX || strlen(key) != name.n ||
	    memchr(value.p, 0, value.n) != NULL)
		buf_str(why, "not of the form NAME = VALUE");
	else if (settings_list_get(l, key) != NULL)
		buf_fmt(why, "%s is set twice", key);
	else if (l->n == SETTINGS_PAIRS_MAX)
		buf_fmt(why, "more than %d settings", SETTINGS_PAIRS_MAX);
	else
		ok = !of_host || check_of_host(name, value, &text, why);
	if (!of_host)
		buf_bytes(&text, value);
	buf_u8(&text, 0);
	if (ok && strcmp(key, VERSION) != 0) {
		settings_list_set(l, key, (const char *)text.p);
	} else if (ok && !opt_u64((const char *)text.p, &l->version)) {
		buf_str(why, "the version is not a number");
		ok = false;
	}
	text_forget(&text);
	free(key);
	return ok;
}

static bool parse_list(struct bytes text, bool of_host, struct settings_list *out, struct buf *why)
{
	struct buf mistake = { 0 };
	struct bytes name, value;
	unsigned line = 0;
	bool ok = true;

	*out = (struct settings_list){ 0 };
	while (ok && text.n > 0) {
		line++;
		ok = !split(text_line(&text), &name, &value) || add_line(out, name, value, of_host, &mistake);
	}
	if (!ok) {
		buf_fmt(why, "line %u: %.*s", line, BYTES_ARG(mistake));
		settings_list_fini(out);
	}
	buf_fini(&mistake);
	return ok;
}

bool settings_list_parse(struct bytes text, struct settings_list *out, struct buf *why)
{
	return parse_list(text, false, out, why);
}

bool settings_list_parse_host(struct bytes text, struct settings_list *out, struct buf *why)
{
	return parse_list(text, true, out, why);
}

void settings_list_print(const struct settings_list *l, struct buf *out)
{
	if (l->version > 0)
		buf_fmt(out, VERSION " = %" PRIu64 "\n", l->version);
	for (size_t i = 0; i < l->n; i++)
		buf_fmt(out, "%s = %s\n", l->v[i].name, l->v[i].value);
}

static void put_line(const char *name, const char *value, struct bytes comment, struct buf *out)
{
	const char *quote = strchr(value, '#') == NULL ? "" : strchr(value, '"') == NULL ? "\"" : "'";

	buf_fmt(out, "%s = %s%s%s%s", name, quote, value, quote, bytes_starts(comment, BYTES_LIT("#")) ? " " : "");
	buf_bytes(out, comment);
	buf_u8(out, '\n');
}

bool settings_list_edit(struct bytes text, const char *name, const char *value, struct buf *out)
{
	bool found = false;

	while (text.n > 0) {
		struct bytes line = text_line(&text), its, old;

		if (!split(line, &its, &old) || !bytes_is(its, name)) {
			buf_bytes(out, line);
			buf_u8(out, '\n');
			continue;
		}
		if (value != NULL && !found)
			put_line(name, value, strip(&old), out);
		found = true;
	}
	if (value != NULL && !found)
		put_line(name, value, BYTES_NONE, out);
	return found;
}
