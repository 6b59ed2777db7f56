/*
 * kit_text: a recovery kit, and its text, which ddb-kit(1) describes.
 * A message never quotes the input, because any part of it may be a secret.
 * Does not: do I/O, log, check the words of the archive.
 */
#ifndef ADMIN_KIT_KIT_TEXT_H
#define ADMIN_KIT_KIT_TEXT_H

#include "base/bytes.h"

#define KIT_TEXT_BYTES_MAX ((size_t)1 << 20)
#define KIT_FINGERPRINT_BYTES 16

enum kit_part {
	KIT_CLUSTER,
	KIT_REGION,
	KIT_ACCOUNT,
	KIT_ARCHIVE, /* the words of the setting, without those that the next three replace */
	KIT_BUCKET_KEY_ID,
	KIT_BUCKET_SECRET,
	KIT_CACERT,
	KIT_ARCHIVE_KEYS,
	KIT_ACCESS_KEY,
	KIT_CLUSTER_PARTS, /* the parts above describe the cluster; those below are kept from earlier kits */
	KIT_EARLIER_BUCKET_KEYS = KIT_CLUSTER_PARTS, /* an id, a blank and a secret */
	KIT_EARLIER_ACCESS_KEYS,
	KIT_PARTS,
};

struct kit {                        /* zeroed: empty */
	struct buf part[KIT_PARTS]; /* lines, each with its newline; empty if there is no such thing */
};

void kit_text_fini(struct kit *k);                                   /* wipes it */
struct bytes kit_text_line(const struct kit *k, enum kit_part part); /* the first, without its newline */

void kit_text_print(const struct kit *k, struct buf *out);
/* k is zeroed, and needs kit_text_fini in either case.  On failure why gets the reason. */
bool kit_text_parse(struct bytes text, struct kit *k, struct buf *why);

/* The number of lines of this part that `from` has and k does not. */
size_t kit_text_count_missing(const struct kit *k, const struct kit *from, enum kit_part part);
/*
 * Add to k every key of `earlier` that it does not have.  The keys of k stay the current ones.  only_access_keys leaves
 * out the keys of the archive and the bucket.  Returns false if there would be too many keys of one kind.
 */
bool kit_text_merge(struct kit *k, const struct kit *earlier, bool only_access_keys);

/* These two ignore the order of the archive's keys, because hosts may differ in it. */
/* The name of a line in which `saved` is out of date, or NULL.  Additional keys in `saved` do not count. */
const char *kit_text_difference(const struct kit *now, const struct kit *saved);
void kit_text_fingerprint(const struct kit *k, char out[KIT_FINGERPRINT_BYTES + 1]);

#endif
