#include "encrypt/census/encrypt_verdict.h"

#include "cli/report.h"
#include "home/home_rescue.h"

const char *encrypt_verdict_state_name(enum encrypt_verdict_state state)
{
	static const char *const names[] = { "off", "partial", "unknown", "incomplete", "complete" };

	return names[state];
}

const char *encrypt_verdict_use_name(enum encrypt_verdict_use use)
{
	static const char *const names[] = { "current", "new", "needed", "unknown", "unused" };

	return names[use];
}

/* --- the cluster */

static bool lacks_key(const struct encrypt_census_host *h)
{
	return h->home != NULL ? h->key == KEYRING_NONE : h->plain;
}

static bool is_unknown(const struct encrypt_census_host *h)
{
	return h->unknown != NULL;
}

static bool is_rewriting(const struct encrypt_census_host *h)
{
	return !encrypt_census_is_rewritten(h);
}

static bool has_leftovers(const struct encrypt_census_host *h)
{
	return encrypt_census_left(h, ENCRYPT_CENSUS_LEFTOVERS) > 0;
}

static bool has_unknown_key(const struct encrypt_census_host *h)
{
	return key_tally_has(&h->bytes[ENCRYPT_CENSUS_LEFTOVERS], KEYRING_UNKNOWN) ||
	       key_tally_has(&h->bytes[ENCRYPT_CENSUS_SECRETS], KEYRING_UNKNOWN);
}

static bool host_has_key(const struct encrypt_census_host *h)
{
	return h->keyed || h->key != KEYRING_NONE;
}

static const struct encrypt_census_host *find(const struct encrypt_census *c,
                                              bool (*is)(const struct encrypt_census_host *h))
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (is(&c->hosts[i]))
			return &c->hosts[i];
	return NULL;
}

void encrypt_verdict_put_leftovers(const struct encrypt_census_host *h, struct buf *why)
{
	report_amount(why, encrypt_census_left(h, ENCRYPT_CENSUS_LEFTOVERS));
	buf_fmt(why, " of leftovers on host %s have an old key or none; delete ", h->name);
	if (h->removed != NULL)
		buf_fmt(why, "%s, whose node was removed, and any ", h->removed);
	buf_fmt(why, "%s/node-*/{lost-*," HOME_RESCUE_SAVED "*," HOME_RESCUE "}, once you no longer need them",
	        h->home != NULL ? h->home : "HOME");
}

static bool put_incomplete(const struct encrypt_census *c, struct buf *why)
{
	const struct encrypt_census_host *h;

	if ((h = find(c, is_rewriting)) != NULL) {
		buf_fmt(why,
		        "host %s has files with an old key or none; `ddb encrypt on` there waits for their rewrite",
		        h->name);
	} else if ((h = find(c, has_leftovers)) != NULL) {
		encrypt_verdict_put_leftovers(h, why);
	} else if (c->archive_trouble != NULL) {
		buf_str(why, c->archive_trouble);
	} else {
		return false;
	}
	return true;
}

enum encrypt_verdict_state encrypt_verdict_of_cluster(const struct encrypt_census *c, struct buf *why)
{
	const struct encrypt_census_host *h;

	if (c->switches == 0 && find(c, host_has_key) == NULL) {
		buf_str(why, "no host is known to have a key; see ddb-encryption(7)");
		return ENCRYPT_VERDICT_OFF;
	}
	if ((h = find(c, lacks_key)) != NULL) {
		buf_fmt(why, "host %s does not encrypt; run `ddb encrypt on` there", h->name);
		return ENCRYPT_VERDICT_PARTIAL;
	}
	if ((h = find(c, is_unknown)) != NULL) {
		buf_str(why, h->unknown);
		return ENCRYPT_VERDICT_UNKNOWN;
	}
	if (c->switches < c->regions) {
		buf_str(why, "every host has a key, but the cluster does not demand one yet; run `ddb encrypt on`");
		return ENCRYPT_VERDICT_PARTIAL;
	}
	if (put_incomplete(c, why))
		return ENCRYPT_VERDICT_INCOMPLETE;
	if (c->archive_counts || c->archive_away) {
		buf_fmt(why, "the archive's agent %s",
		        c->archive_away ? "does not answer" : "is still counting its objects");
		return ENCRYPT_VERDICT_UNKNOWN;
	}
	buf_str(why, "all files are encrypted with the current key of their host");
	return ENCRYPT_VERDICT_COMPLETE;
}

/* --- keys */

static bool put_need(const struct encrypt_census_host *h, uint64_t key, struct buf *why)
{
	for (enum encrypt_census_kind k = 0; k < ENCRYPT_CENSUS_KINDS; k++)
		if (key_tally_has(&h->bytes[k], key)) {
			buf_str(why, "is still needed by ");
			report_amount(why, key_tally_bytes(&h->bytes[k], key));
			buf_fmt(why, " of the %s on host %s", encrypt_census_kind_name(k), h->name);
			return true;
		}
	if (!key_tally_has(&h->writing, key) && !key_tally_has(&h->listed, key))
		return false;
	buf_fmt(why, "is still needed by a node of host %s", h->name);
	return true;
}

static bool is_behind(const struct encrypt_census *c, uint64_t key)
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (c->hosts[i].home != NULL && c->hosts[i].key != key)
			return true;
	return false;
}

enum encrypt_verdict_use encrypt_verdict_of_key(const struct encrypt_census *c, const struct key_tally *source,
                                                uint64_t key, struct buf *why)
{
	const struct encrypt_census_host *h;

	if (source->n > 0 && source->v[0].key == key && is_behind(c, key)) {
		buf_str(why, "is new; `ddb encrypt rotate` or the next start makes it current");
		return ENCRYPT_VERDICT_NEW;
	}
	for (h = c->hosts; h < c->hosts + c->hosts_n; h++)
		if (h->key == key) {
			buf_fmt(why, "encrypts the new files of host %s", h->name);
			return ENCRYPT_VERDICT_CURRENT;
		}
	for (h = c->hosts; h < c->hosts + c->hosts_n; h++)
		if (put_need(h, key, why))
			return ENCRYPT_VERDICT_NEEDED;
	if ((h = find(c, is_unknown)) != NULL) {
		buf_fmt(why, "must stay for now: %s", h->unknown);
		return ENCRYPT_VERDICT_UNSURE;
	}
	if ((h = find(c, has_unknown_key)) != NULL) {
		buf_fmt(why,
		        "must stay for now: host %s has leftovers without their identity, or secrets that cannot be "
		        "read, so their key is unknown",
		        h->name);
		return ENCRYPT_VERDICT_UNSURE;
	}
	buf_str(why, "may go: no file of this cluster needs it");
	return ENCRYPT_VERDICT_UNUSED;
}

void encrypt_verdict_keys(const struct encrypt_census *c, const struct key_tally *source, struct key_tally *out)
{
	struct key_tally all = { 0 };

	key_tally_merge(&all, source);
	for (size_t i = 0; i < c->hosts_n; i++)
		encrypt_census_keys_of(&c->hosts[i], &all);
	for (size_t i = 0; i < all.n; i++)
		if (all.v[i].key != KEYRING_NONE && all.v[i].key != KEYRING_UNKNOWN)
			key_tally_add(out, all.v[i].key, all.v[i].bytes);
	key_tally_fini(&all);
}
