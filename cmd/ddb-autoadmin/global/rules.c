#include "global/rules.h"

#include "catalogue/attrs.h"
#include "data/attr.h"
#include "global/members.h"
#include "global/overrides.h"
#include "global/settings_change.h"

#define INVALID "One or more parameter values were invalid: "

static enum result refuse(struct rules_verdict *v, enum result r, const char *text)
{
	buf_str(&v->why, text);
	return r;
}

static enum result refuse_existing(const struct rules_case *c, struct rules_verdict *v, enum result r)
{
	buf_fmt(&v->why,
	        "Failed to create a the new replica of table with name: ‘%.*s’ because one or more replicas already "
	        "existed as tables.",
	        BYTES_ARG(c->name));
	return r;
}

static enum result refuse_missing(const struct rules_case *c, struct rules_verdict *v)
{
	buf_fmt(&v->why, "Requested resource not found: Table: %.*s not found", BYTES_ARG(c->name));
	return RESULT_NO_TABLE;
}

/* DynamoDB has another text for a table without replicas.  Terraform relies on it when it destroys such a table. */
static enum result refuse_stranger(const struct rules_case *c, struct bytes region, struct rules_verdict *v)
{
	if (c->t->global == NULL)
		return refuse(v, RESULT_INVALID,
		              "Replica specified in the Replica Update or Replica Delete action of the request was not "
		              "found.");
	buf_fmt(&v->why,
	        "Update global table operation failed because one or more replicas were not part of the global table. "
	        "Please retry the request without these replicas: [%.*s].",
	        BYTES_ARG(region));
	return RESULT_INVALID;
}

static void begin_verdict(const struct rules_case *c, struct rules_verdict *v)
{
	*v = (struct rules_verdict){ .effect = RULES_NOTHING };
	item_build_init(&v->item);
	if (c->t != NULL)
		global_init(&v->global, c->t->t.definition);
}

void rules_fini(struct rules_verdict *v)
{
	item_build_fini(&v->item);
	buf_fini(&v->why);
	buf_fini(&v->misfits);
	shared_fini(&v->shared);
	offer_fini(&v->offer);
}

/* --- the change --------------------------------------------------------------------------------------------------- */

static enum result put_shared(struct rules_verdict *v)
{
	if (!shared_fits(&v->shared))
		return refuse(v, RESULT_LIMIT,
		              "Subscriber limit exceeded: the global table has too many overrides and names of deleted "
		              "indexes. Use the name of a deleted index again");
	if (!shared_is_valid(&v->shared))
		return refuse(v, RESULT_INVALID, INVALID "a setting of the replica is outside of its valid range");
	shared_put(&v->item, &v->shared);
	return RESULT_OK;
}

static void delete_unless_protected(const struct rules_case *c, struct rules_verdict *v)
{
	if (!attr_is(c->t->t.definition, "DeletionProtectionEnabled", ITEM_TRUE))
		v->effect = RULES_DELETE;
}

/* A replica that a peer has removed stays as a plain table, too: only LEFT shows that its items are elsewhere. */
static void end_membership(const struct rules_case *c, struct rules_verdict *v)
{
	enum global_state was = global_self(c->t->global)->state;

	if (global_self(&v->global)->state != GLOBAL_ACTIVE)
		members_advance(&v->global, c->region, GLOBAL_GONE);
	if (was == GLOBAL_CREATING || was == GLOBAL_DROPPED)
		delete_unless_protected(c, v);
	attr_put_null(&v->item, SHARED_ATTRIBUTE);
	attr_put_null(&v->item, RULES_PROTECTION);
}

/* Turns v->global into the effect, and v->shared if it is not empty. */
static enum result conclude(const struct rules_case *c, struct rules_verdict *v)
{
	const struct autoadmin_table *t = c->t;
	enum result r = RESULT_OK;

	if (t->global != NULL && members_eq(t->global, &v->global) && v->shared.n == 0)
		return RESULT_OK;
	v->effect = RULES_UPDATE;
	item_build_item(&v->item);
	if (!global_is(&v->global))
		end_membership(c, v);
	else if (v->shared.n > 0)
		r = put_shared(v);
	if (t->global == NULL && !attr_has(t->t.definition, "StreamSpecification"))
		settings_change_stream(&v->item, t->t.definition, BYTES_LIT("NEW_AND_OLD_IMAGES"), c->wall_us / 1000);
	global_put(&v->item, &v->global);
	item_build_close(&v->item);
	return r;
}

static enum result advance(const struct rules_case *c, struct rules_verdict *v, struct bytes region,
                           enum global_state state)
{
	members_advance(&v->global, region, state);
	return conclude(c, v);
}

/* --- requests of clients ------------------------------------------------------------------------------------------ */

enum table_status rules_status(const struct global *g)
{
	enum global_state self = global_self(g)->state;

	if (self == GLOBAL_CREATING || global_is_closed(g))
		return self == GLOBAL_CREATING ? TABLE_CREATING : TABLE_DELETING;
	return self == GLOBAL_DETACHING || members_creating(g) != NULL ? TABLE_UPDATING : TABLE_ACTIVE;
}

static bool is_in_use(const struct autoadmin_table *t)
{
	return !t->serving || t->t.restoring || t->t.status == TABLE_DELETING || state_indexes_changing(t) ||
	       (t->global != NULL && rules_status(t->global) != TABLE_ACTIVE);
}

static const struct global_member *find_peer(const struct rules_case *c, struct bytes region)
{
	const struct global_member *m = c->t->global != NULL ? global_member(c->t->global, region) : NULL;

	return m != NULL && global_is_peer(c->t->global, m) ? m : NULL;
}

/* The versions of a plain table begin now.  It keeps its Id as long as its own membership has not ended. */
static void make_global(const struct rules_case *c, struct rules_verdict *v)
{
	struct settings none = { .n = 0 }, all;

	if (v->global.n == 0 || global_self(&v->global)->state != GLOBAL_ACTIVE ||
	    !bytes_eq(v->global.region, c->region)) {
		v->global = (struct global){ .id = c->new_id, .region = c->region };
		global_enter(&v->global, &(struct global_member){
						 .region = c->region, .joined = c->wall_us, .state = GLOBAL_ACTIVE });
	}
	/* What a plain table has is right, even if its last peer went during a resync. */
	v->global.member[global_self(&v->global) - v->global.member].synced = v->global.resync;
	settings_of_definition(&all, c->t->t.definition);
	settings_stamp(&v->shared, &none, &all, c->region, shared_next_version(&v->shared, c->wall_us, c->region));
}

static enum result add_replica(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *m = find_peer(c, e->region);
	struct shared_version version;
	struct settings ours;

	if (is_in_use(c->t) || (m != NULL && m->state != GLOBAL_ACTIVE))
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	if (m != NULL)
		return refuse_existing(c, v, RESULT_INVALID);
	if (c->t->global == NULL)
		make_global(c, v);
	else
		shared_init(&v->shared, c->t->t.definition);
	settings_of_shared(&ours, &v->shared, c->t->t.definition, c->region);
	if (settings_has_own_key(&ours) != attr_has(e->body, "KMSMasterKeyId"))
		return refuse(v, RESULT_INVALID,
		              settings_has_own_key(&ours)
		                      ? INVALID "KMSMasterKeyId must be specified for each replica."
		                      : "All replica keys must either be Customer Managed CMK or AWS Managed CMK.");
	if ((m = members_namesake(&v->global, e->region)) != NULL) {
		buf_fmt(&v->why,
		        "The names of the regions %.*s and %.*s have the same hash. Give one of them another name",
		        BYTES_ARG(e->region), BYTES_ARG(m->region));
		return RESULT_INVALID;
	}
	if (!members_add(&v->global, e->region, c->wall_us)) {
		buf_fmt(&v->why, "Subscriber limit exceeded: A global table has at most %d replicas",
		        GLOBAL_MEMBERS_MAX);
		return RESULT_LIMIT;
	}
	version = shared_next_version(&v->shared, c->wall_us, c->region);
	overrides_enter(&v->shared, e->body, e->region, &ours, version);
	overrides_end_scaling(&v->shared, e->region, version);
	return conclude(c, v);
}

static enum result update_replica(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *m = find_peer(c, e->region);
	struct shared before;
	struct settings theirs;

	if (c->t->global != NULL && bytes_eq(e->region, c->region))
		m = global_self(c->t->global);
	if (m == NULL)
		return refuse_stranger(c, e->region, v);
	if (is_in_use(c->t) || m->state != GLOBAL_ACTIVE)
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	shared_init(&before, c->t->t.definition);
	shared_merge(&v->shared, &before);
	settings_of_shared(&theirs, &before, c->t->t.definition, e->region);
	overrides_enter(&v->shared, e->body, e->region, &theirs, shared_next_version(&before, c->wall_us, c->region));
	shared_fini(&before);
	return conclude(c, v);
}

static enum result delete_replica(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *m = find_peer(c, e->region);

	if (m == NULL)
		return refuse_stranger(c, e->region, v);
	if (is_in_use(c->t) || m->state == GLOBAL_DETACHING)
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	return advance(c, v, e->region, GLOBAL_DELETING);
}

static enum result detach(const struct rules_case *c, struct rules_verdict *v)
{
	if (c->t->global == NULL)
		return refuse_stranger(c, c->region, v);
	if (is_in_use(c->t))
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	if (!attr_is(c->t->t.definition, RULES_PROTECTION, ITEM_FALSE))
		return refuse(v, RESULT_INVALID,
		              "The replica cannot be disassociated because it has disassociation protection enabled. "
		              "Set " RULES_PROTECTION " to false first.");
	return advance(c, v, c->region, GLOBAL_DETACHING);
}

enum result rules_delete(const struct rules_case *c, struct rules_verdict *v)
{
	begin_verdict(c, v);
	if (v->global.last)
		return refuse(v, RESULT_IN_USE,
		              RULES_IN_USE " All replicas were removed, and this one stays as the last copy. Delete it "
		                           "when it is ACTIVE again.");
	if (rules_status(c->t->global) == TABLE_DELETING)
		return RESULT_OK;
	if (is_in_use(c->t))
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	if (attr_is(c->t->t.definition, "DeletionProtectionEnabled", ITEM_TRUE))
		return refuse(v, RESULT_INVALID, STATE_PROTECTED);
	return advance(c, v, c->region, GLOBAL_DROPPED);
}

bool rules_owns(struct bytes attribute)
{
	static const char *const owned[] = { "Global", SHARED_ATTRIBUTE, "Replicas", "GlobalTableVersion",
		                             "GlobalTableSettingsReplicationMode" };

	return bytes_among(attribute, owned, ARRAY_LEN(owned));
}

static enum result refuse_while_busy(const struct rules_case *c, struct bytes change, struct rules_verdict *v)
{
	const struct global_member *new = members_creating(c->t->global);

	if (new == NULL || !attr_has(change, "TimeToLive"))
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	buf_fmt(&v->why,
	        "Create/Update/Delete of replica is not allowed while the replica is being added to table with name: "
	        "‘%.*s’ in region: ‘%.*s’.",
	        BYTES_ARG(c->name), BYTES_ARG(new->region));
	return RESULT_INVALID;
}

enum result rules_update(const struct rules_case *c, struct bytes change, struct bytes new, struct rules_verdict *v)
{
	enum table_status status = rules_status(c->t->global);
	bool protects = attr_has(change, "DeletionProtectionEnabled") || attr_has(change, RULES_PROTECTION), shares;
	struct settings was, now;
	enum result r;

	begin_verdict(c, v);
	if (attr_has(change, "StreamSpecification") || attr_has(change, "LatestStreamLabel"))
		return refuse(v, RESULT_INVALID, INVALID "Disabling Stream is not allowed for a Global Table replica.");
	settings_of_definition(&was, c->t->t.definition);
	settings_of_definition(&now, new);
	shares = !settings_eq(&was, &now);
	/* ddb-archive gives a recovered replica its regional settings while it is CREATING. */
	if (status != TABLE_ACTIVE && (shares || (protects && status != TABLE_CREATING)))
		return refuse_while_busy(c, change, v);
	if (!shares)
		return RESULT_OK;
	shared_init(&v->shared, c->t->t.definition);
	settings_stamp(&v->shared, &was, &now, c->region, shared_next_version(&v->shared, c->wall_us, c->region));
	settings_drop_misfits(&v->shared, new, &v->misfits);
	if (v->misfits.n > 0) /* it conflicts with a peer's index that is yet to be created here */
		return refuse(v, RESULT_IN_USE, RULES_IN_USE);
	v->effect = RULES_UPDATE;
	item_build_item(&v->item);
	attrs_copy_all_but(&v->item, change, NULL, 0);
	r = put_shared(v);
	item_build_close(&v->item);
	return r;
}

/* --- requests of relays and operators ----------------------------------------------------------------------------- */

static enum result lose_replica(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *m = global_member(&v->global, e->region);

	if (m != NULL && e->joined != 0 && e->joined != m->joined)
		return RESULT_STALE_SCHEMA;
	if (find_peer(c, e->region) == NULL)
		return m != NULL && e->joined != 0 ? RESULT_OK : refuse_stranger(c, e->region, v);
	return advance(c, v, e->region, GLOBAL_GONE);
}

/* The relay may have decided before closing or a resync, under other members, or before this became the last copy. */
static enum result leave(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	uint64_t indexes = attr_number(e->body, "IndexVersion"); /* a relay of an earlier version names none */
	enum result r;

	if (v->global.last || global_unsynced(&v->global) != NULL || (indexes != 0 && indexes != c->t->indexes.version))
		return RESULT_STALE_SCHEMA;
	r = advance(c, v, c->region, GLOBAL_GONE);
	if (global_is_closed(c->t->global))
		delete_unless_protected(c, v);
	return r;
}

/* READY, LEFT or RETIRE.  All may be repeated. */
static enum result step_self(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *self = global_self(&v->global);

	if (self == NULL || (e->joined != 0 && e->joined != self->joined))
		return RESULT_STALE_SCHEMA;
	if (c->t->global == NULL)
		return RESULT_OK;
	if (e->action == MSG_GLOBAL_READY)
		return advance(c, v, c->region, GLOBAL_ACTIVE);
	return self->state < GLOBAL_DETACHING ? RESULT_STALE_SCHEMA : leave(c, e, v);
}

/* RESYNC or SYNCED. */
static enum result step_resync(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *m = global_member(&v->global, e->region);
	uint64_t number = attr_number(e->body, "Resync");

	if (c->t->global == NULL || number > v->global.resync ||
	    (m != NULL ? m->joined != e->joined || m->state == GLOBAL_GONE : e->region.n > 0))
		return RESULT_STALE_SCHEMA;
	if (e->action == MSG_GLOBAL_RESYNC)
		members_resync(&v->global, m, c->wall_us);
	else if (m != NULL && number > m->synced)
		v->global.member[m - v->global.member].synced = number;
	return conclude(c, v);
}

/* --- definitions of peers ----------------------------------------------------------------------------------------- */

static enum result refuse_offer(struct rules_verdict *v)
{
	return refuse(v, RESULT_INVALID, "the definition from the other region is malformed");
}

static enum result create_replica(const struct rules_case *c, struct bytes definition, struct rules_verdict *v)
{
	if (c->t != NULL)
		return refuse_existing(c, v, RESULT_TABLE_EXISTS);
	if (!offer_init(&v->offer, definition, c->name))
		return refuse_offer(v);
	v->effect = RULES_CREATE;
	offer_define(&v->offer, c->region, c->wall_us / 1000, &v->item);
	return item_build_ok(&v->item) ? RESULT_OK : refuse_offer(v);
}

/* Settings that would make the definition too large are left out, so that the members still merge. */
static void merge_settings(const struct rules_case *c, struct rules_verdict *v)
{
	bool changed;

	shared_init(&v->shared, c->t->t.definition);
	changed = shared_merge(&v->shared, &v->offer.shared);
	v->overflows = !shared_fits(&v->shared);
	if (changed && !v->overflows)
		settings_drop_misfits(&v->shared, c->t->t.definition, &v->misfits);
	else
		shared_fini(&v->shared);
}

static enum result merge_definition(const struct rules_case *c, struct bytes definition, const struct global *theirs,
                                    struct rules_verdict *v)
{
	struct bytes shared = attr_body(definition, SHARED_ATTRIBUTE, ITEM_M);
	bool news = global_is(theirs) && !bytes_eq(shared, attr_body(c->t->t.definition, SHARED_ATTRIBUTE, ITEM_M));

	if (!members_merge(&v->global, theirs))
		return RESULT_OK;
	if (members_forgot_fill(c->t->global, theirs))
		members_resync(&v->global, global_self(&v->global), c->wall_us);
	/* Nearly every merge ends here. */
	if (!news && members_eq(&v->global, c->t->global))
		return RESULT_OK;
	if (!offer_init(&v->offer, definition, c->name) || !offer_has_key(&v->offer, &c->t->t.key))
		return refuse_offer(v);
	if (members_are_replaced(c->t->global, &v->global)) {
		buf_fmt(&v->why,
		        "this region was put back from a copy that is older than all other replicas; run `ddb replica "
		        "%.*s remove %.*s --lost` in one of their regions, and add the replica again",
		        BYTES_ARG(c->name), BYTES_ARG(c->region));
		return RESULT_NO_TABLE;
	}
	if (news)
		merge_settings(c, v);
	return conclude(c, v);
}

static enum result merge(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	const struct global_member *said, *self = global_self(&v->global);
	struct global theirs;

	if (!global_init(&theirs, e->body))
		return refuse_offer(v);
	said = global_member(&theirs, c->region);
	if (self != NULL && theirs.id == v->global.id) {
		if (c->t->global != NULL)
			return merge_definition(c, e->body, &theirs, v);
		if (said == NULL || said->joined <= self->joined)
			return RESULT_OK; /* the answer tells the peer that the table is plain */
	}
	if (said != NULL && said->state == GLOBAL_CREATING && global_is(&theirs))
		return create_replica(c, e->body, v);
	return refuse_missing(c, v);
}

/* Routers refuse such requests in the service's words.  Tools come here directly, and must not harm our own entry. */
static bool is_misdirected(const struct rules_case *c, const struct msg_global_edit *e)
{
	if (bytes_eq(e->region, c->region))
		return e->action == MSG_GLOBAL_ADD || e->action == MSG_GLOBAL_DELETE || e->action == MSG_GLOBAL_LOST;
	return e->action == MSG_GLOBAL_DETACH;
}

enum result rules_edit(const struct rules_case *c, const struct msg_global_edit *e, struct rules_verdict *v)
{
	begin_verdict(c, v);
	if (e->action == MSG_GLOBAL_CHECK) /* without a definition it asks only about the format level */
		return e->body.n > 0 ? create_replica(c, e->body, v) : RESULT_OK;
	if (e->action == MSG_GLOBAL_MERGE)
		return merge(c, e, v);
	if (c->t == NULL)
		return refuse_missing(c, v);
	if (e->action >= MSG_GLOBAL_ADD && e->action <= MSG_GLOBAL_LOST && !members_is_name(e->region))
		return refuse(v, RESULT_INVALID, INVALID "RegionName is not the name of a region");
	if (is_misdirected(c, e)) {
		buf_fmt(&v->why,
		        "region %.*s cannot do that to the replica in %.*s; send the request to another region",
		        BYTES_ARG(c->region), BYTES_ARG(e->region));
		return RESULT_INVALID;
	}
	switch (e->action) {
	case MSG_GLOBAL_DESCRIBE:
		return RESULT_OK;
	case MSG_GLOBAL_ADD:
		return add_replica(c, e, v);
	case MSG_GLOBAL_UPDATE:
		return update_replica(c, e, v);
	case MSG_GLOBAL_DELETE:
		return delete_replica(c, e, v);
	case MSG_GLOBAL_DETACH:
		return detach(c, v);
	case MSG_GLOBAL_LOST:
		return lose_replica(c, e, v);
	case MSG_GLOBAL_READY:
	case MSG_GLOBAL_LEFT:
	case MSG_GLOBAL_RETIRE:
		return step_self(c, e, v);
	case MSG_GLOBAL_RESYNC:
	case MSG_GLOBAL_SYNCED:
		return step_resync(c, e, v);
	default:
		return refuse(v, RESULT_NOT_SUPPORTED, "unknown action");
	}
}
