/*
 * shared: the settings that the regions of a global table share, each with the version of its last change.
 * Source: cmd/ddb-autoadmin/global/DESIGN, Global tables.  It is a map of last-writer-wins registers, so merging is
 * commutative, associative and idempotent.  Does not: know what the settings mean to a table (settings.h).
 *
 * They are the attribute Shared of a global table's definition.  It maps KIND[/INDEX][@REGION] to a list of the time,
 * the global_region_id, and the value.  With INDEX the setting belongs to that global index.  With REGION it overrides
 * the common one there.  A setting is dropped when the one that it depends on has a higher version: an override depends
 * on the common setting, and the settings of an index depend on its Index.
 * Regions are upgraded one by one, so a setting of an unknown kind is skipped.  Therefore the KIND of an Index that is
 * a vector index is written as Vector.
 */
#ifndef AUTOADMIN_SHARED_H
#define AUTOADMIN_SHARED_H

#include "item/item_build.h"

#define SHARED_ATTRIBUTE "Shared"
#define SHARED_BYTES_MAX (128u << 10)   /* half of a definition; the name of a deleted index keeps its room */
#define SHARED_UNITS_MAX 1000000000000u /* as in the API */
#define SHARED_TIME_MAX ((uint64_t)1 << 62)

enum shared_kind {
	SHARED_INDEX,      /* text: its shape (shape.h); empty: it is deleted */
	SHARED_READ,       /* provisioned units */
	SHARED_WRITE,      /* provisioned units */
	SHARED_MAX_READ,   /* on demand; 0: no limit */
	SHARED_MAX_WRITE,  /* on demand; 0: no limit */
	SHARED_WARM_READ,  /* It keeps the version of its index, or 0.  So the highest value wins */
	SHARED_WARM_WRITE, /* the same */
	SHARED_ON_DEMAND,  /* 0 or 1.  This and the following ones belong only to the table */
	SHARED_TTL,        /* text: the attribute; empty: items do not expire */
	SHARED_CLASS,      /* text; empty: it was never set */
	SHARED_ENCRYPTED,  /* 0 or 1: with a KMS key */
	SHARED_KEY,        /* text: the ARN of that key; only for a region */
	SHARED_KINDS,      /* those that a definition has, too.  The following ones are of scalable targets */
	SHARED_READ_SCALING = SHARED_KINDS, /* text: settings (data/scalable.h); empty: none.  Only for a region */
	SHARED_WRITE_SCALING,               /* the same, for all regions */
	SHARED_ALL_KINDS,
};

struct shared_version {
	uint64_t time;   /* microseconds since 1970, and above all that its region had seen */
	uint32_t region; /* global_region_id */
};

struct shared_value { /* a kind has either */
	uint64_t number;
	struct bytes text;
};

struct shared_name {
	enum shared_kind kind;
	struct bytes index, region; /* borrowed; may be empty */
};

struct shared_setting {
	struct shared_name name;
	struct shared_version version;
	struct shared_value value; /* the set owns its text */
};

struct shared {                   /* zeroed is empty */
	struct shared_setting *v; /* ascending by index, kind and region */
	size_t n;
};

/* The names in s point into definition, which has passed item_check.  False: Shared is malformed, and s is empty. */
bool shared_init(struct shared *s, struct bytes definition);
void shared_fini(struct shared *s);
void shared_put(struct item_build *b, const struct shared *s); /* add the attribute to an open item */
bool shared_fits(const struct shared *s);                      /* into SHARED_BYTES_MAX */
bool shared_is_valid(const struct shared *s);                  /* would shared_init accept each setting? */

const struct shared_setting *shared_find(const struct shared *s, struct shared_name name); /* NULL: it is not set */
/* The override for name.region, or else the common value; zeroed if there is neither. */
struct shared_value shared_value_of(const struct shared *s, struct shared_name name);
bool shared_value_eq(struct shared_value a, struct shared_value b);
int shared_version_cmp(struct shared_version a, struct shared_version b);
struct shared_version shared_next_version(const struct shared *s, uint64_t wall_us, struct bytes region);
/* The lowest version with which a setting of this index, or of the table, is not dropped. */
struct shared_version shared_lowest_version(const struct shared *s, struct bytes index);

/*
 * Enter a setting, unless s has a higher one.  Of equal versions the higher number wins, then the lower text.  s
 * borrows the name.  True: s has changed.
 */
bool shared_enter(struct shared *s, const struct shared_setting *x);
bool shared_merge(struct shared *s, const struct shared *other); /* enter all */

#endif
