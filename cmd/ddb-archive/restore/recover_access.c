#include "restore/recover_access.h"

#include <stdlib.h>

#include "access/access_client.h"
#include "access/access_seal.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "os/privilege.h"
#include "run/control_plane.h"
#include "settings/copy/settings_copy.h"

#define BATCH_BYTES (ACCESS_CHANGE_BYTES_MAX / 2) /* a change of this size takes no further record */

static_assert(2 * ACCESS_RECORD_BYTES_MAX <= BATCH_BYTES, "the last record and the names fit into the other half");

struct recovering {
	struct archive *a;
	const struct access_object *k;
	const struct recover_access_options *o;
	struct access_set *here;     /* what this cluster had */
	struct access_seal old, own; /* the lost cluster's access.key, and this one's */
	bool has_old;
	char fingerprint[ACCESS_FINGERPRINT_BYTES + 1]; /* of own; empty until that is needed */
	struct bytes *taken;                            /* names of users that here are other users */
	size_t ntaken;
	struct access_change batch; /* owns its records */
	size_t batch_bytes;
	size_t added[ACCESS_SETTING + 1], unsealable, withheld;
	bool incomplete;
};

/* --- the two access.key ------------------------------------------------------------------------------------------- */

static bool read_seal_of_kit(struct recovering *r)
{
	char why[ACCESS_WHY_MAX], fingerprint[ACCESS_FINGERPRINT_BYTES + 1];
	char *path = settings_copy_path(r->a->home, "", SETTINGS_COPY_LOST_SEAL);
	bool found = path != NULL && access_seal_read_file(path, &r->old, why) == 1;

	free(path);
	access_seal_fingerprint(&r->old, fingerprint);
	return found && bytes_is(r->k->fingerprint, fingerprint);
}

static int read_old_seal(struct recovering *r)
{
	const char *key_file = r->o->key_file;
	struct privilege turn;
	int found;
	char why[ACCESS_WHY_MAX], fingerprint[ACCESS_FINGERPRINT_BYTES + 1];

	if (key_file == NULL) {
		r->has_old = read_seal_of_kit(r) ||
		             access_seal_read_for(r->a->home, r->k->fingerprint, &r->old, why) == 1;
		return 0;
	}
	turn = privilege_for_file(key_file);
	found = access_seal_read_file(key_file, &r->old, why);
	privilege_end(&turn);
	if (found != 1) {
		log_err("--access-key: %s", why);
		return DDB_EXIT_USAGE;
	}
	access_seal_fingerprint(&r->old, fingerprint);
	r->has_old = true;
	if (r->k->fingerprint.n == 0 || bytes_is(r->k->fingerprint, fingerprint))
		return 0;
	log_err("--access-key: %s is not the lost cluster's " ACCESS_SEAL_FILE ": its fingerprint is %s, not %.*s",
	        key_file, fingerprint, BYTES_ARG(r->k->fingerprint));
	return DDB_EXIT_USAGE;
}

static int need_own_seal(struct recovering *r)
{
	struct bytes noted = access_set_fingerprint(r->here);
	char why[ACCESS_WHY_MAX];

	if (r->o->dry_run || r->fingerprint[0] != '\0')
		return 0;
	if ((noted.n == 0 && access_seal_create(r->a->home, why) < 0) ||
	    access_seal_read_for(r->a->home, noted, &r->own, why) != 1) {
		log_err("%s", why);
		return DDB_EXIT_IO;
	}
	access_seal_fingerprint(&r->own, r->fingerprint);
	return 0;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static void clear_batch(struct recovering *r)
{
	while (r->batch.n > 0)
		free((void *)r->batch.edits[--r->batch.n].record.p);
	r->batch_bytes = 0;
}

static int send_batch(struct recovering *r)
{
	char why[ACCESS_WHY_MAX];
	enum result result = RESULT_OK;

	r->batch.fingerprint = bytes_str(r->fingerprint);
	if (r->batch.n > 0 && !r->o->dry_run)
		result = access_client_change(r->a->link, &r->a->cluster, r->here, &r->batch, why);
	clear_batch(r);
	if (result == RESULT_OK)
		return 0;
	log_err("cannot recover the users, roles and access keys: %s", why);
	return result == RESULT_UNAVAILABLE || result == RESULT_NOT_READY ? DDB_EXIT_UNAVAILABLE : DDB_EXIT_NEGATIVE;
}

static bool has_had_records(const struct recovering *r)
{
	return access_set_version(r->here) > 0;
}

/* The catalogue keeps no trace of a deleted record.  So one that is missing may have been revoked here. */
static bool may_add(struct recovering *r, const struct access_record *record)
{
	struct buf name = { 0 };

	if (!has_had_records(r))
		return true;
	buf_fmt(&name, "%s %.*s", access_record_kind_name(record->kind), BYTES_ARG(record->name));
	if (record->kind == ACCESS_KEY)
		buf_fmt(&name, " of user %.*s", BYTES_ARG(record->user));
	if (r->o->merge) {
		log_warn("%s %.*s", r->o->dry_run ? "would add" : "adding", BYTES_ARG(name));
	} else {
		log_err("%.*s is not recovered", BYTES_ARG(name));
		r->withheld++;
	}
	buf_fini(&name);
	return r->o->merge;
}

static int add_record(struct recovering *r, const struct access_record *record)
{
	char why[ACCESS_WHY_MAX];
	struct buf item = { 0 };

	if (!may_add(r, record))
		return 0;
	if (!access_record_encode(record, &item, why)) {
		log_err("%s %.*s is not recovered: %s", access_record_kind_name(record->kind), BYTES_ARG(record->name),
		        why);
		r->incomplete = true;
		return 0;
	}
	r->batch.edits[r->batch.n++] = (struct access_edit){ record->kind, record->name, ACCESS_EXPECT_ABSENT,
		                                             buf_view(&item) };
	r->batch_bytes += item.n;
	r->added[record->kind]++;
	return r->batch.n == ACCESS_EDITS_MAX || r->batch_bytes >= BATCH_BYTES ? send_batch(r) : 0;
}

/* A key must not get the rights of another user who happens to have the same name. */
static bool is_taken(const struct recovering *r, struct bytes user)
{
	for (size_t i = 0; i < r->ntaken; i++)
		if (bytes_eq(r->taken[i], user))
			return true;
	return false;
}

static int add_key(struct recovering *r, struct access_record *key)
{
	struct buf secret = { 0 }, sealed = { 0 };
	int code = 0;

	if (is_taken(r, key->user))
		return 0;
	if (!r->has_old || !access_seal_get_secret(&r->old, key->name, key->sealed, &secret)) {
		r->unsealable++;
	} else if ((code = need_own_seal(r)) == 0) {
		access_seal_put_secret(&r->own, key->name, buf_view(&secret), &sealed);
		key->sealed = buf_view(&sealed);
		code = add_record(r, key);
	}
	text_forget(&secret);
	buf_fini(&sealed);
	return code;
}

static void keep_own(struct recovering *r, const struct access_record *old, struct bytes own_item)
{
	char why[ACCESS_WHY_MAX];
	struct access_record own;

	if (access_record_decode(own_item, &own, why) && bytes_eq(own.id, old->id) && bytes_eq(own.user, old->user))
		return;
	log_err("%s %.*s is not recovered%s: this cluster already uses that name", access_record_kind_name(old->kind),
	        BYTES_ARG(old->name), old->kind == ACCESS_USER ? ", nor are its access keys" : "");
	r->incomplete = true;
	if (old->kind == ACCESS_USER)
		MEM_PUSH(r->taken, r->ntaken, old->name);
}

static int recover_record(struct recovering *r, struct bytes item)
{
	char why[ACCESS_WHY_MAX];
	struct access_record record;
	const struct access_entry *own;
	int code = 0;

	access_record_decode(item, &record, why);
	own = access_set_find(r->here, record.kind, record.name);
	if (own != NULL) {
		keep_own(r, &record, own->item);
		return 0;
	}
	/* The mode "log" would switch off the policies of this cluster's own users, too. */
	if (record.kind == ACCESS_SETTING && has_had_records(r))
		return 0;
	if (record.kind == ACCESS_SETTING && bytes_is(record.value, ACCESS_MODE_LOG))
		log_warn("the lost cluster only logged the requests that its policies deny, and this one now does the "
		         "same; run `ddb policy mode enforce` to reject them");
	if (record.kind == ACCESS_KEY)
		return add_key(r, &record);
	if (record.kind == ACCESS_ROLE)
		code = need_own_seal(r);
	return code != 0 ? code : add_record(r, &record);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

static const char *plural(size_t n)
{
	return n == 1 ? "" : "s";
}

static void tell_outcome(const struct recovering *r)
{
	const struct cluster *c = &r->a->cluster;
	size_t users = r->added[ACCESS_USER], roles = r->added[ACCESS_ROLE], keys = r->added[ACCESS_KEY];

	log_warn("%s %zu user%s, %zu role%s and %zu key%s", r->o->dry_run ? "would recover" : "recovered", users,
	         plural(users), roles, plural(roles), keys, plural(keys));
	if (r->withheld > 0)
		log_err("some users, roles or access keys are not recovered, because they may have been deleted from "
		        "this cluster on purpose; to add them anyway, run this again with --no-tables --merge");
	if (r->unsealable > 0)
		log_err("cannot recover %zu access key%s without the lost cluster's " ACCESS_SEAL_FILE
		        " (fingerprint %.*s); "
		        "run this again with --no-tables --merge --access-key FILE, or make new keys with "
		        "`ddb key create`",
		        r->unsealable, plural(r->unsealable), BYTES_ARG(r->k->fingerprint));
	if (!bytes_is(r->k->account, cluster_account(c)) || !bytes_is(r->k->region, c->region))
		log_warn("the lost cluster had the account %.*s and the region %.*s, and this one has %s and %s; a "
		         "policy statement that names the old account or region matches nothing here, not even a Deny",
		         BYTES_ARG(r->k->account), BYTES_ARG(r->k->region), cluster_account(c), c->region);
}

static int recover_all(struct recovering *r)
{
	char why[ACCESS_WHY_MAX];
	int code = read_old_seal(r);

	/* A dry run also works while the cluster is down. */
	if (code == 0 && (!r->o->dry_run || control_plane_is_up(r->a)) &&
	    access_client_read(r->a->link, &r->a->cluster, RPC_ADMIN_PATIENCE_MS, r->here, why) != RESULT_OK) {
		log_err("cannot read this cluster's users, roles and access keys: %s", why);
		return DDB_EXIT_UNAVAILABLE;
	}
	for (struct cur c = cur_of(buf_view(&r->k->records)); code == 0 && cur_rest(&c).n > 0;)
		code = recover_record(r, cur_lenbytes(&c));
	if (code == 0)
		code = send_batch(r);
	if (code != 0)
		return code;
	tell_outcome(r);
	return r->incomplete || r->unsealable > 0 || r->withheld > 0 ? DDB_EXIT_INCOMPLETE : 0;
}

int recover_access(struct archive *a, const struct access_object *k, const struct recover_access_options *o)
{
	struct recovering r = { .a = a, .k = k, .o = o, .here = access_set_new(NULL) };
	int code = recover_all(&r);

	clear_batch(&r);
	access_seal_wipe(&r.old);
	access_seal_wipe(&r.own);
	access_set_free(r.here);
	free(r.taken);
	return code;
}
