#include "settings/settings_msg.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

/* --- documents */

void settings_msg_fini(struct settings_doc *d)
{
	settings_list_fini(&d->list);
	d->stamp = 0;
}

void settings_msg_unset_all(struct settings_doc *d, const char *prefix)
{
	for (size_t i = d->list.n; i-- > 0;)
		if (settings_msg_after(d->list.v[i].name, prefix) != NULL)
			settings_list_unset(&d->list, d->list.v[i].name);
}

const char *settings_msg_after(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : NULL;
}

bool settings_msg_is_setting(const char *name)
{
	return settings_msg_after(name, SETTINGS_DOC_FILE) == NULL &&
	       settings_msg_after(name, SETTINGS_DOC_SEALED) == NULL &&
	       settings_msg_after(name, SETTINGS_DOC_KEPT) == NULL;
}

static const char *const marks[SETTINGS_PARTS] = { SETTINGS_DOC_KEPT "archive", SETTINGS_DOC_KEPT "peers",
	                                           SETTINGS_DOC_KEPT "root-keys" };

const char *settings_msg_part_name(enum settings_part part)
{
	return marks[part] + strlen(SETTINGS_DOC_KEPT);
}

bool settings_msg_keeps(const struct settings_doc *d, enum settings_part part)
{
	return settings_list_find(&d->list, marks[part]) != NULL;
}

bool settings_msg_demands_key(const struct settings_doc *d)
{
	const struct bytes *value = settings_list_find(&d->list, settings_info(SETTING_ENCRYPTION)->name);

	return value != NULL && bytes_is(*value, "on");
}

void settings_msg_keep(struct settings_doc *d, enum settings_part part)
{
	settings_list_put(&d->list, marks[part], BYTES_LIT(""));
}

void settings_msg_put_doc(struct buf *b, const struct settings_doc *d)
{
	msg_put_settings_doc(b, &(struct msg_settings_doc){ d->list.version, d->stamp, BYTES_NONE }, MSG_VERSION);
	for (size_t i = 0; i < d->list.n; i++) {
		buf_lenbytes(b, bytes_str(d->list.v[i].name));
		buf_lenbytes(b, d->list.v[i].whole);
	}
}

static bool is_line(struct bytes v)
{
	return text_is_printable(v) && bytes_utf8(v);
}

bool settings_msg_is_name(struct bytes name)
{
	return text_is_word(name, "_-.", SETTINGS_NAME_BYTES_MAX);
}

/* Hosts make files of some names, so none may lead out of a directory. */
static bool is_pair(const char *name, struct bytes value)
{
	if (settings_msg_is_setting(name))
		return is_line(value);
	return strchr(name, '.')[1] != '.' && strchr(name, '.')[1] != '\0';
}

bool settings_msg_get_doc(struct bytes body, struct settings_doc *out)
{
	struct msg_settings_doc m;
	bool ok = msg_get_settings_doc(body, &m, MSG_VERSION) && body.n <= SETTINGS_DOC_BYTES_MAX;
	struct cur c = cur_of(m.pairs);

	*out = (struct settings_doc){ .list.version = m.version, .stamp = m.stamp };
	while (ok && cur_rest(&c).n > 0) {
		struct bytes name = cur_lenbytes(&c), value = cur_lenbytes(&c);
		char *key = mem_copy(name.p, name.n);

		ok = out->list.n < SETTINGS_DOC_PAIRS_MAX && settings_msg_is_name(name) && is_pair(key, value) &&
		     (out->list.n == 0 || strcmp(out->list.v[out->list.n - 1].name, key) < 0);
		settings_list_put(&out->list, key, value);
		free(key);
	}
	if (ok && cur_done(&c))
		return true;
	settings_msg_fini(out);
	return false;
}

/* --- reports and changes */

/* Paths may have any length and encoding, but events are JSON. */
struct bytes settings_msg_text(struct bytes raw, uint8_t room[SETTINGS_TEXT_MAX])
{
	size_t n = raw.n < SETTINGS_TEXT_MAX ? raw.n : SETTINGS_TEXT_MAX;
	bool utf8 = bytes_utf8((struct bytes){ raw.p, n });

	for (size_t i = 0; i < n; i++)
		room[i] = raw.p[i] < ' ' || raw.p[i] == 0x7f || (raw.p[i] > 0x7f && !utf8) ? '?' : raw.p[i];
	return (struct bytes){ room, n };
}

bool settings_msg_is_text(struct bytes text)
{
	return text.n <= SETTINGS_TEXT_MAX && is_line(text);
}

bool settings_msg_is_report(const struct msg_settings_report *r)
{
	return r->source.n > 0 && settings_msg_is_text(r->source) && settings_msg_is_text(r->process) &&
	       settings_msg_is_text(r->host) && settings_msg_is_text(r->problem);
}
