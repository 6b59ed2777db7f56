/*
 * rules: decides what a request does to a global table, or why it is refused.
 * Source: cmd/ddb-autoadmin/global/DESIGN, Global tables.
 * Does not: change anything, or look at the format level and the quotas.
 */
#ifndef AUTOADMIN_RULES_H
#define AUTOADMIN_RULES_H

#include "catalogue/state.h"
#include "global/offer.h"

#define RULES_IN_USE "The resource which you are attempting to change is in use."
#define RULES_PROTECTION "DisassociationProtectionEnabled" /* only global tables have it; missing: true */

struct rules_case {
	struct bytes name;               /* of the table */
	const struct autoadmin_table *t; /* NULL: there is none */
	struct bytes region;             /* this one */
	uint64_t wall_us;
	uint64_t new_id; /* for a table that becomes global */
};

enum rules_effect {
	RULES_NOTHING,
	RULES_CREATE, /* `item` is the definition for tables_make */
	RULES_UPDATE, /* `item` is the change for tables_update */
	RULES_DELETE,
};

struct rules_verdict {
	enum rules_effect effect;
	struct item_build item;
	struct buf why;       /* of a refusal */
	struct global global; /* the members afterwards */
	struct buf misfits;   /* names of indexes that are deleted, because they conflict with older ones */
	bool overflows;       /* a peer's settings were left out, because ours would exceed SHARED_BYTES_MAX */
	struct shared shared;
	struct offer offer;
};

/*
 * *v points into c and e, and needs rules_fini whatever the result.  The body of e is empty, or has passed item_check.
 */
enum result rules_edit(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v);
/* DeleteTable of c->t, which is global. */
enum result rules_delete(const struct rules_case *c, struct rules_verdict *v);
/*
 * A client's change would give c->t, which is global, the definition `new`.  With RULES_UPDATE, `item` is that change
 * with new versions of the shared settings.
 */
enum result rules_update(const struct rules_case *c, struct bytes change, struct bytes new, struct rules_verdict *v);
void rules_fini(struct rules_verdict *v);

enum table_status rules_status(const struct global *g); /* as far as the members decide it */
bool rules_owns(struct bytes attribute);                /* no client sets this attribute of a definition */

#endif
