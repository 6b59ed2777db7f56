#include "access/records.h"

#include <search.h>
#include <stdlib.h>

#include "access/access_client.h"
#include "access/access_home.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"

#define CONFLICTS_MS 10000 /* how long a plan is run again while other commands change its records */

static int exit_code_of(enum result result)
{
	switch (result) {
	case RESULT_OK:
		return DDB_EXIT_DONE;
	case RESULT_INVALID:
		return DDB_EXIT_USAGE;
	case RESULT_IN_USE:
	case RESULT_LIMIT:
	case RESULT_NOT_SUPPORTED:
	case RESULT_UNKNOWN_VERB:
		return DDB_EXIT_NEGATIVE;
	case RESULT_CONDITION_FAILED:
		return DDB_EXIT_BUSY;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}

/* --- reading */

static int compare_keys(const void *left, const void *right)
{
	const struct records_key *a = left, *b = right;
	int order = bytes_cmp(a->user, b->user);

	return order != 0 ? order : bytes_cmp(a->id, b->id);
}

/* Every record is decoded once here, so that later calls of decode cannot fail. */
static int refresh(struct records *r)
{
	char why[ACCESS_WHY_MAX];
	enum result result = access_client_read(r->rpc, &r->cluster, RPC_ADMIN_PATIENCE_MS, r->set, why);
	struct access_record record;

	if (result != RESULT_OK) {
		log_err("%s", why);
		return exit_code_of(result);
	}
	access_set_sort(r->set);
	r->keys = mem_resize(r->keys, (access_set_count(r->set) + 1) * sizeof *r->keys);
	r->keys_n = 0;
	for (const struct access_entry *e = access_set_first(r->set); e != NULL; e = access_set_next(e)) {
		if (!access_record_decode(e->item, &record, why)) {
			log_err("%s %.*s cannot be read: %s; use the version of ddb that the cluster runs",
			        access_record_kind_name(e->kind), BYTES_ARG(e->name), why);
			return DDB_EXIT_USAGE;
		}
		if (e->kind == ACCESS_KEY)
			r->keys[r->keys_n++] = (struct records_key){ record.user, record.name };
	}
	qsort(r->keys, r->keys_n, sizeof *r->keys, compare_keys);
	return 0;
}

static int read_root_keys(struct records *r)
{
	char error[CRED_ERROR_MAX], *path;

	if (!home_has(r->home, "credentials"))
		return 0;
	path = mem_fmt("%s/credentials", r->home);
	r->root = cred_open(path, false, error);
	free(path);
	if (r->root != NULL)
		return 0;
	log_err("%s", error);
	return DDB_EXIT_USAGE;
}

int records_open(struct records *r, const struct home_opts *where)
{
	int code = home_region_open(where, &r->home, &r->cluster);

	if (code != 0)
		return code;
	r->rpc = rpc_open(r->home, &r->cluster);
	r->set = access_set_new(NULL);
	if (locate_is_stopped(r->rpc, &r->cluster, r->home))
		return home_say_away(r->home);
	code = read_root_keys(r);
	return code != 0 ? code : refresh(r);
}

static void free_edit(void *edit)
{
	struct access_edit *e = edit;

	free((void *)e->name.p);
	free((void *)e->record.p);
	free(e);
}

static void forget_edits(struct records *r)
{
	tdestroy(r->edited, free_edit);
	r->edited = NULL;
	r->edits_n = 0;
}

void records_close(struct records *r)
{
	forget_edits(r);
	free(r->edits);
	free(r->keys);
	if (r->rpc != NULL) {
		access_set_free(r->set);
		rpc_close(r->rpc);
	}
	access_seal_wipe(&r->seal);
	cred_free(r->root);
	cluster_fini(&r->cluster);
	free(r->home);
}

static int compare_edits(const void *left, const void *right)
{
	const struct access_edit *a = left, *b = right;

	return a->kind != b->kind ? (int)a->kind - (int)b->kind : bytes_cmp(a->name, b->name);
}

static struct access_edit *find_edit(const struct records *r, enum access_kind kind, struct bytes name)
{
	struct access_edit **found = tfind(&(struct access_edit){ .kind = kind, .name = name }, &r->edited,
	                                   compare_edits);

	return found != NULL ? *found : NULL;
}

bool records_find(const struct records *r, enum access_kind kind, struct bytes name, struct access_record *out)
{
	const struct access_edit *edit = find_edit(r, kind, name);
	const struct access_entry *e = access_set_find(r->set, kind, name);
	struct bytes item = edit != NULL ? edit->record : e != NULL ? e->item : BYTES_NONE;
	char why[ACCESS_WHY_MAX];

	return item.n > 0 && access_record_decode(item, out, why);
}

int records_need(const struct records *r, enum access_kind kind, struct bytes name, struct access_record *out)
{
	const char *word = access_record_kind_name(kind);

	if (records_find(r, kind, name, out))
		return 0;
	log_err("there is no %s %.*s; `ddb %s list` shows them", word, BYTES_ARG(name), word);
	return DDB_EXIT_NEGATIVE;
}

bool records_next(const struct records *r, enum access_kind kind, const struct access_entry **at,
                  struct access_record *out)
{
	char why[ACCESS_WHY_MAX];

	do
		*at = *at == NULL ? access_set_first(r->set) : access_set_next(*at);
	while (*at != NULL && (*at)->kind != kind);
	return *at != NULL && access_record_decode((*at)->item, out, why);
}

const struct records_key *records_keys(const struct records *r, struct bytes user, size_t *n)
{
	size_t low, high;

	ARRAY_BISECT(low, r->keys_n, bytes_cmp(r->keys[low].user, user) < 0);
	high = low;
	while (high < r->keys_n && (user.n == 0 || bytes_eq(r->keys[high].user, user)))
		high++;
	*n = high - low;
	return r->keys + low;
}

bool records_is_root(const struct records *r, struct bytes key_id)
{
	return r->root != NULL && cred_find(r->root, key_id) != NULL;
}

bool records_is_expired(const struct access_record *key)
{
	return key->expires_ms != 0 && key->expires_ms <= clock_wall_us() / 1000;
}

bool records_only_log(const struct records *r)
{
	struct access_record mode;

	return records_find(r, ACCESS_SETTING, BYTES_LIT(ACCESS_MODE), &mode) && bytes_is(mode.value, ACCESS_MODE_LOG);
}

char *records_arn(const struct records *r, const struct access_record *holder)
{
	return mem_fmt("arn:aws:iam::%s:%s/%.*s", cluster_account(&r->cluster), access_record_kind_name(holder->kind),
	               BYTES_ARG(holder->name));
}

/* --- access.key */

/* fingerprint: the one that the file must have; empty if any will do. */
static int read_seal(struct records *r, struct bytes fingerprint)
{
	int code = access_home_seal(r->home, &r->cluster, fingerprint, &r->seal);

	if (code == 0)
		access_seal_fingerprint(&r->seal, r->fingerprint);
	return code;
}

int records_seal(struct records *r)
{
	return r->fingerprint[0] != '\0' ? 0 : read_seal(r, access_set_fingerprint(r->set));
}

int records_new_seal(struct records *r)
{
	r->new_seal = true;
	return read_seal(r, BYTES_NONE);
}

int records_secret(struct records *r, const struct access_record *key, struct buf *out)
{
	int code = records_seal(r);

	if (code != 0 || access_seal_get_secret(&r->seal, key->name, key->sealed, out))
		return code;
	log_err("the secret of access key %.*s cannot be decrypted with %s/" ACCESS_SEAL_FILE "; revoke that key",
	        BYTES_ARG(key->name), r->home);
	return DDB_EXIT_NEGATIVE;
}

/* --- changing */

/* An empty item deletes the record. */
static void queue(struct records *r, const struct access_record *record, struct bytes item)
{
	struct access_edit *e = find_edit(r, record->kind, record->name);

	if (e == NULL) {
		e = mem_new(sizeof *e);
		*e = (struct access_edit){ record->kind, bytes_copy(record->name), record->version, BYTES_NONE };
		if (tsearch(e, &r->edited, compare_edits) == NULL)
			abort();
		MEM_PUSH(r->edits, r->edits_n, e);
	}
	free((void *)e->record.p);
	e->record = bytes_copy_or_none(item);
}

int records_put(struct records *r, const struct access_record *record)
{
	int code = record->kind == ACCESS_ROLE ? records_seal(r) : 0; /* its sessions are sealed */
	char why[ACCESS_WHY_MAX];
	struct buf item = { 0 };

	if (code == 0 && access_record_encode(record, &item, why)) {
		queue(r, record, buf_view(&item));
	} else if (code == 0) {
		log_err("%s", why);
		code = DDB_EXIT_USAGE;
	}
	buf_fini(&item);
	return code;
}

int records_put_key(struct records *r, const struct access_record *key, struct bytes secret)
{
	struct access_record whole = *key;
	struct buf sealed = { 0 };
	int code = records_seal(r);

	if (code != 0)
		return code;
	access_seal_put_secret(&r->seal, key->name, secret, &sealed);
	whole.sealed = buf_view(&sealed);
	code = records_put(r, &whole);
	buf_fini(&sealed);
	return code;
}

void records_delete(struct records *r, const struct access_record *record)
{
	queue(r, record, BYTES_NONE);
}

bool records_is_edited(const struct records *r, enum access_kind kind, struct bytes name)
{
	return find_edit(r, kind, name) != NULL;
}

/* Send as many edits from *sent on as fit into one change. */
static enum result send_part(struct records *r, size_t *sent, char why[ACCESS_WHY_MAX])
{
	struct access_change change = { .flags = r->new_seal ? ACCESS_CHANGE_NEW_SEAL : 0,
		                        .fingerprint = bytes_str(r->fingerprint) };
	size_t bytes = 0;

	while (*sent < r->edits_n && change.n < ACCESS_EDITS_MAX && bytes < ACCESS_CHANGE_BYTES_MAX / 2) {
		change.edits[change.n++] = *r->edits[*sent];
		bytes += r->edits[(*sent)++]->record.n;
	}
	r->new_seal = false;
	return access_client_change(r->rpc, &r->cluster, r->set, &change, why);
}

/* Do the queued edits change or delete a record that a peer may have imported? */
static bool outdates_copies(const struct records *r)
{
	for (size_t i = 0; r->cluster.peers_n > 0 && i < r->edits_n; i++)
		if (r->edits[i]->kind != ACCESS_SETTING &&
		    access_set_find(r->set, r->edits[i]->kind, r->edits[i]->name) != NULL)
			return true;
	return false;
}

int records_change(struct records *r, int (*plan)(void *arg), void *arg)
{
	struct wait w = wait_begin(CONFLICTS_MS, WAIT_CLUSTER);
	char why[ACCESS_WHY_MAX];
	enum result result;
	size_t parts = 0;
	bool outdates;
	int code;

	do {
		result = RESULT_OK;
		code = plan(arg);
		outdates = outdates_copies(r);
		for (size_t sent = 0; code == 0 && result == RESULT_OK && (sent < r->edits_n || r->new_seal);) {
			result = send_part(r, &sent, why);
			parts += result == RESULT_OK;
		}
		forget_edits(r);
	} while (result == RESULT_CONDITION_FAILED && rpc_retry(r->rpc, &w) && (code = refresh(r)) == 0);
	if (code == 0 && result != RESULT_OK) {
		log_err("%s", why);
		code = exit_code_of(result);
	}
	if (code == 0 && outdates)
		log_info("note: this change applies only in region %s; repeat it in each region that has a copy of the "
		         "user, role or key",
		         r->cluster.region);
	if (code == 0 || parts == 0)
		return code;
	log_info("note: only part of the change was made; run the command again to finish it");
	return DDB_EXIT_INCOMPLETE;
}
