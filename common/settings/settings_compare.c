#include "settings/settings_compare.h"

#include "base/mem.h"

static const struct {
	const char *subject, *difference;
} texts[SETTINGS_FINGERPRINTS] = {
	[SETTINGS_PART_ARCHIVE] = { "the archive",
	                            "differ in their archive; `ddb config set archive URL` gives all hosts the same" },
	[SETTINGS_PART_PEERS] = { "the peers", "differ in their peers; `ddb region add REGION URL`, on a host with the "
	                                       "right ones, gives them to all hosts" },
	[SETTINGS_PART_ROOT_KEYS] = { "the root keys", "differ in their root keys; `ddb key adopt`, on a host with the "
	                                               "right ones, gives them to all hosts" },
	[SETTINGS_OF_ARCHIVE_DIRECTORY] = { "the archive's directory",
	                                    "see different directories at the archive's path, so one lacks the backups "
	                                    "of the other; mount the same directory on all hosts, or run `ddb config "
	                                    "set "
	                                    "archive s3://BUCKET`" },
	[SETTINGS_OF_ARCHIVE_KEYS] = { "the archive's keys",
	                               "differ in their archive.key, so one cannot read what the other archives; `ddb "
	                               "key adopt --archive` adds the keys of the host where it runs to all hosts" },
};

const char *settings_compare_subject(unsigned which)
{
	return texts[which].subject;
}

static bool tells(const struct msg_settings_report *r, unsigned which)
{
	if (!(r->flags & SETTINGS_OF_ROUTER))
		return false;
	if (which == SETTINGS_OF_ARCHIVE_KEYS)
		return r->archive != 0;
	return which != SETTINGS_OF_ARCHIVE_DIRECTORY || r->archive_directory != 0;
}

static uint64_t fingerprint_in(const struct msg_settings_report *r, unsigned which)
{
	return (const uint64_t[]){ r->archive, r->peers, r->root_keys, r->archive_directory, r->archive_keys }[which];
}

/* The directory and the keys count only among hosts that name the same archive. */
static bool differ(const struct msg_settings_report *a, const struct msg_settings_report *b, unsigned which)
{
	if (which >= SETTINGS_PARTS && a->archive != b->archive)
		return false;
	return fingerprint_in(a, which) != fingerprint_in(b, which);
}

char *settings_compare(const struct msg_settings_report *v, size_t n, unsigned which)
{
	const struct msg_settings_report *first = NULL;

	for (size_t i = 0; i < n; i++) {
		if (!tells(&v[i], which))
			continue;
		if (first == NULL)
			first = &v[i];
		else if (differ(first, &v[i], which))
			return mem_fmt("hosts %.*s and %.*s %s", BYTES_ARG(first->host), BYTES_ARG(v[i].host),
			               texts[which].difference);
	}
	return NULL;
}
