#include "settings/settings_lines.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "proto/format_level.h"

#define SWAP(type, a, b)       \
	do {                   \
		type held = a; \
		a = b;         \
		b = held;      \
	} while (0)

static bool parse(const struct settings_doc *d, const struct cluster *c, struct cluster *out, struct buf *why)
{
	const struct cluster head = { .level = FORMAT_LEVEL_SETTINGS, .region = c->region, .isolated = c->isolated };
	struct buf text = { 0 }, said = { 0 };
	struct bytes reason;
	bool ok;

	cluster_print(&head, &text);
	for (const struct settings_pair *p = d->list.v; p < d->list.v + d->list.n; p++) {
		const char *region = settings_msg_after(p->name, SETTINGS_DOC_PEER);

		if (region != NULL)
			buf_fmt(&text, "peer %s %.*s\n", region, BYTES_ARG(p->whole));
		else if (strcmp(p->name, SETTINGS_DOC_ARCHIVE) == 0)
			buf_fmt(&text, "archive %.*s\n", BYTES_ARG(p->whole));
	}
	ok = cluster_parse(buf_view(&text), out, &said);
	reason = buf_view(&said);
	if (bytes_starts(reason, BYTES_LIT("line ")))
		text_take_until(&reason, ':');
	buf_bytes(why, text_trim(reason));
	buf_fini(&text);
	buf_fini(&said);
	return ok;
}

bool settings_lines_apply(const struct settings_doc *d, struct cluster *c, struct buf *why)
{
	struct cluster theirs;

	if (!parse(d, c, &theirs, why))
		return false;
	if (settings_msg_keeps(d, SETTINGS_PART_ARCHIVE))
		SWAP(struct cluster_archive, c->archive, theirs.archive);
	if (settings_msg_keeps(d, SETTINGS_PART_PEERS)) {
		SWAP(struct cluster_peer *, c->peers, theirs.peers);
		SWAP(size_t, c->peers_n, theirs.peers_n);
	}
	cluster_fini(&theirs);
	return true;
}

void settings_lines_store(struct settings_doc *d, const struct cluster *c, enum settings_part part)
{
	const struct cluster lines = { .archive = c->archive, .peers = c->peers, .peers_n = c->peers_n };
	struct buf text = { 0 };

	settings_msg_keep(d, part);
	if (part == SETTINGS_PART_ARCHIVE)
		settings_list_unset(&d->list, SETTINGS_DOC_ARCHIVE);
	else
		settings_msg_unset_all(d, SETTINGS_DOC_PEER);
	cluster_print(&lines, &text);
	for (struct bytes rest = buf_view(&text); rest.n > 0;) {
		struct bytes line = text_line(&rest), verb = text_take_until(&line, ' ');

		if (part == SETTINGS_PART_ARCHIVE && bytes_is(verb, "archive")) {
			settings_list_put(&d->list, SETTINGS_DOC_ARCHIVE, line);
		} else if (part == SETTINGS_PART_PEERS && bytes_is(verb, "peer")) {
			struct bytes region = text_take_until(&line, ' ');
			char *name = mem_fmt(SETTINGS_DOC_PEER "%.*s", BYTES_ARG(region));

			settings_list_put(&d->list, name, line);
			free(name);
		}
	}
	buf_fini(&text);
}

bool settings_lines_name_file(const struct cluster *c, const char *path)
{
	for (size_t i = 0; i < c->peers_n; i++)
		if (c->peers[i].cacert != NULL && strcmp(c->peers[i].cacert, path) == 0)
			return true;
	return c->archive.cacert != NULL && strcmp(c->archive.cacert, path) == 0;
}

/* --- fingerprints */

static uint64_t hash_pair(struct bytes a, struct bytes b)
{
	uint8_t sum[HASH_SHA256_BYTES];
	struct hash_sha256 h;

	hash_sha256_init(&h);
	hash_sha256_add(&h, a);
	hash_sha256_add(&h, BYTES_LIT("\n"));
	hash_sha256_add(&h, b);
	hash_sha256_end(&h, sum);
	return load_u64(sum);
}

uint64_t settings_lines_archive_fingerprint(const struct cluster *c)
{
	const struct cluster_archive *a = &c->archive;

	return a->url != NULL ? hash_pair(bytes_str(a->url), bytes_str(a->endpoint != NULL ? a->endpoint : "")) : 0;
}

uint64_t settings_lines_peers_fingerprint(const struct cluster *c)
{
	uint64_t sum = 0;

	for (const struct cluster_peer *p = c->peers; p < c->peers + c->peers_n; p++)
		for (size_t i = 0; i < p->urls.n; i++)
			sum += hash_pair(bytes_str(p->region), bytes_str(p->urls.v[i]));
	return sum;
}

uint64_t settings_lines_keys_fingerprint(const struct cred *keys, bool with_secrets)
{
	uint64_t sum = 0;

	for (size_t i = 0; keys != NULL && i < cred_count(keys); i++) {
		const struct cred_key *k = cred_at(keys, i);

		if (cred_find(keys, k->id) == k) /* two profiles may have one key */
			sum += hash_pair(k->id, with_secrets ? k->secret : BYTES_LIT(""));
	}
	return sum;
}
