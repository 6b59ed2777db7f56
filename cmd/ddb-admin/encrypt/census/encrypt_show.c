#include "encrypt/census/encrypt_show.h"

#include "base/out.h"
#include "cli/report.h"
#include "encrypt/census/encrypt_verdict.h"

static void list_archive_keys(const struct encrypt_census *c, struct key_tally *out)
{
	key_tally_merge(out, &c->archive_writing);
	key_tally_merge(out, &c->archive);
}

/* --- for people */

/* Frees line. */
static void put_line(struct buf *out, struct buf *line)
{
	out_text(out, buf_view(line));
	buf_u8(out, '\n');
	buf_fini(line);
}

/* Only the secrets of this host are counted without its nodes. */
static struct report_value cell(const struct encrypt_census_host *h, enum encrypt_census_kind kind, uint64_t key)
{
	bool known = (h->unknown == NULL && !h->plain) || (h->home != NULL && kind == ENCRYPT_CENSUS_SECRETS);

	return (struct report_value){ encrypt_census_kind_name(kind), REPORT_BYTES,
		                      .number = key_tally_bytes(&h->bytes[kind], key), .shown = known ? NULL : "?" };
}

static void show_host(struct report *r, const struct encrypt_census_host *h)
{
	struct key_tally keys = { 0 };

	encrypt_census_keys_of(h, &keys);
	if (h->plain)
		key_tally_add(&keys, KEYRING_NONE, 0);
	if (keys.n == 0)
		REPORT_ROW(r, { "host", .text = h->name }, { "key", .text = "?" }, { "current", .text = "?" },
		           cell(h, ENCRYPT_CENSUS_LOG, 0), cell(h, ENCRYPT_CENSUS_STORE, 0),
		           cell(h, ENCRYPT_CENSUS_SECRETS, 0), cell(h, ENCRYPT_CENSUS_LEFTOVERS, 0));
	for (size_t i = 0; i < keys.n; i++) {
		uint64_t key = keys.v[i].key;
		struct keyring_name id = keyring_name(key);

		REPORT_ROW(r, { "host", .text = h->name, .colour = key == KEYRING_NONE ? "yellow" : NULL },
		           { "key", .text = id.text }, { "current", REPORT_BOOL, .number = key == h->key },
		           cell(h, ENCRYPT_CENSUS_LOG, key), cell(h, ENCRYPT_CENSUS_STORE, key),
		           cell(h, ENCRYPT_CENSUS_SECRETS, key), cell(h, ENCRYPT_CENSUS_LEFTOVERS, key));
	}
	key_tally_fini(&keys);
}

static void show_archive(const struct encrypt_census *c, struct buf *out)
{
	struct key_tally keys = { 0 };
	struct report r;

	list_archive_keys(c, &keys);
	if (keys.n == 0)
		return;
	buf_u8(out, '\n');
	report_begin(&r, false);
	for (const struct key_tally_entry *e = keys.v; e < keys.v + keys.n; e++) {
		struct keyring_name id = keyring_name(e->key);

		REPORT_ROW(&r, { "archive_key", .text = id.text, .colour = e->key == KEYRING_NONE ? "yellow" : NULL },
		           { "current", REPORT_BOOL, .number = key_tally_has(&c->archive_writing, e->key) },
		           { "objects", REPORT_BYTES, .number = e->bytes, .shown = c->archive_counts ? "?" : NULL },
		           { "counted", REPORT_TIME, .number = c->archive_counted_s * 1000000 });
	}
	report_end_in(&r, out);
	key_tally_fini(&keys);
}

void encrypt_show_keys(const struct encrypt_census *c, const struct key_tally *source, struct buf *out)
{
	struct key_tally keys = { 0 };

	encrypt_verdict_keys(c, source, &keys);
	for (size_t i = 0; i < keys.n; i++) {
		struct buf line = { 0 };

		buf_fmt(&line, "The key " KEYRING_ID " ", keys.v[i].key);
		if (encrypt_verdict_of_key(c, source, keys.v[i].key, &line) != ENCRYPT_VERDICT_CURRENT) {
			buf_u8(&line, '.');
			put_line(out, &line);
		}
		buf_fini(&line);
	}
	key_tally_fini(&keys);
}

void encrypt_show_text(const struct encrypt_census *c, const struct key_tally *source, struct buf *out)
{
	struct buf why = { 0 }, line = { 0 };
	enum encrypt_verdict_state state = encrypt_verdict_of_cluster(c, &why);
	struct report r;

	buf_fmt(&line, "encryption: %s; %.*s", encrypt_verdict_state_name(state), BYTES_ARG(why));
	put_line(out, &line);
	buf_fini(&why);
	if (state == ENCRYPT_VERDICT_OFF)
		return;
	report_begin(&r, false);
	for (size_t i = 0; i < c->hosts_n; i++)
		show_host(&r, &c->hosts[i]);
	report_end_in(&r, out);
	encrypt_show_keys(c, source, out);
	show_archive(c, out);
}

/* --- for machines */

static void put_key(struct json_write *w, uint64_t key)
{
	struct keyring_name id = keyring_name(key);

	json_put_str(w, "key", id.text);
}

static void write_host(struct json_write *w, const struct encrypt_census_host *h)
{
	json_write_object(w);
	json_put_str(w, "host", h->name);
	json_put_bool(w, "here", h->home != NULL);
	if (h->key != KEYRING_NONE || h->plain || h->home != NULL)
		put_key(w, h->key);
	else
		json_put_null(w, "key");
	json_put_optional(w, "unknown", h->unknown);
	json_put_array(w, "files");
	for (enum encrypt_census_kind k = 0; k < ENCRYPT_CENSUS_KINDS; k++)
		for (size_t i = 0; i < h->bytes[k].n; i++) {
			json_write_object(w);
			put_key(w, h->bytes[k].v[i].key);
			json_put_str(w, "kind", encrypt_census_kind_name(k));
			json_put_u64(w, "bytes", h->bytes[k].v[i].bytes);
			json_write_object_end(w);
		}
	json_write_array_end(w);
	json_write_object_end(w);
}

static void write_keys(struct json_write *w, const struct encrypt_census *c, const struct key_tally *source)
{
	struct key_tally keys = { 0 };
	struct buf why = { 0 };

	encrypt_verdict_keys(c, source, &keys);
	json_put_array(w, "keys");
	for (const struct key_tally_entry *e = keys.v; e < keys.v + keys.n; e++) {
		buf_clear(&why);
		json_write_object(w);
		put_key(w, e->key);
		json_put_str(w, "state", encrypt_verdict_use_name(encrypt_verdict_of_key(c, source, e->key, &why)));
		json_put_u64(w, "bytes", e->bytes);
		json_put_string(w, "reason", buf_view(&why));
		json_write_object_end(w);
	}
	json_write_array_end(w);
	buf_fini(&why);
	key_tally_fini(&keys);
}

static void write_archive(struct json_write *w, const struct encrypt_census *c)
{
	struct key_tally keys = { 0 };

	list_archive_keys(c, &keys);
	json_put_array(w, "archive");
	for (const struct key_tally_entry *e = keys.v; e < keys.v + keys.n; e++) {
		json_write_object(w);
		put_key(w, e->key);
		json_put_bool(w, "current", key_tally_has(&c->archive_writing, e->key));
		if (c->archive_counts)
			json_put_null(w, "bytes");
		else
			json_put_u64(w, "bytes", e->bytes);
		json_write_object_end(w);
	}
	json_write_array_end(w);
	key_tally_fini(&keys);
}

void encrypt_show_json(const struct encrypt_census *c, const struct key_tally *source, struct json_write *w)
{
	struct buf why = { 0 };

	json_write_object(w);
	json_put_str(w, "state", encrypt_verdict_state_name(encrypt_verdict_of_cluster(c, &why)));
	json_put_string(w, "reason", buf_view(&why));
	json_put_bool(w, "required", c->switches > 0);
	json_put_array(w, "hosts");
	for (size_t i = 0; i < c->hosts_n; i++)
		write_host(w, &c->hosts[i]);
	json_write_array_end(w);
	write_keys(w, c, source);
	write_archive(w, c);
	json_write_object_end(w);
	buf_fini(&why);
}
