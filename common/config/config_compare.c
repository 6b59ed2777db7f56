#include "config/config_compare.h"

#include "base/mem.h"

static const struct {
	const char *subject, *difference;
} texts[CONFIG_FINGERPRINTS] = {
	[CONFIG_PART_ARCHIVE] = { "the archive",
	                          "differ in their archive; `ddb config set archive URL` gives all hosts the same" },
	[CONFIG_PART_PEERS] = { "the peers", "differ in their peers; `ddb region add REGION URL`, on a host with the "
	                                     "right ones, gives them to all hosts" },
	[CONFIG_PART_ROOT_KEYS] = { "the root keys", "differ in their root keys; `ddb key adopt`, on a host with the "
	                                             "right ones, gives them to all hosts" },
	[CONFIG_OF_ARCHIVE_DIRECTORY] = { "the archive's directory",
	                                  "see different directories at the archive's path, so one lacks the backups "
	                                  "of the other; mount the same directory on all hosts, or run `ddb config set "
	                                  "archive s3://BUCKET`" },
	[CONFIG_OF_ARCHIVE_KEYS] = { "the archive's keys",
	                             "differ in their archive.key, so one cannot read what the other archives; `ddb "
	                             "key adopt --archive` adds the keys of the host where it runs to all hosts" },
};

const char *config_compare_subject(unsigned which)
{
	return texts[which].subject;
}

static bool tells(const struct config_report *r, unsigned which)
{
	if (!(r->flags & CONFIG_ROUTER))
		return false;
	if (which == CONFIG_OF_ARCHIVE_KEYS)
		return r->fingerprints[CONFIG_PART_ARCHIVE] != 0;
	return which != CONFIG_OF_ARCHIVE_DIRECTORY || r->fingerprints[which] != 0;
}

/* The directory and the keys count only among hosts that name the same archive. */
static bool differ(const struct config_report *a, const struct config_report *b, unsigned which)
{
	if (which >= CONFIG_PARTS && a->fingerprints[CONFIG_PART_ARCHIVE] != b->fingerprints[CONFIG_PART_ARCHIVE])
		return false;
	return a->fingerprints[which] != b->fingerprints[which];
}

char *config_compare(const struct config_report *v, size_t n, unsigned which)
{
	const struct config_report *first = NULL;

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
