#include "access/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "access/denies.h"
#include "access/document.h"
#include "access/holder_opts.h"
#include "access/resource.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "cli/report.h"
#include "data/table.h"
#include "iam/iam_bucket.h"

#define SESSION "check" /* the name of a role's session */

enum arn_field { ARN_REGION = 3, ARN_ACCOUNT, ARN_RESOURCE };

struct condition_key {
	enum iam_key key;
	struct bytes tag, *values;
	size_t n;
};

struct source { /* of a policy */
	struct iam_policy *policy;
	const char *holder, *name; /* either may be NULL */
};

struct check {
	const struct check_opts *o;
	struct records records;
	const char *region, *account;
	const char *settled;                                     /* the reason, if no policy decides */
	struct denies_origin origins[IAM_POLICY_STATEMENTS_MAX]; /* of the statements of --policy */

	struct iam_request request;
	struct iam_caller caller;
	struct iam_tag tags[OPT_LIST_MAX + ACCESS_TAGS_MAX];
	struct condition_key *keys;
	size_t keys_n;

	struct iam_policies policies;
	const struct iam_policy *identity[ACCESS_POLICIES_MAX];
	struct source sources[ACCESS_POLICIES_MAX + 1];
	size_t sources_n;

	char **kept; /* strings that last as long as the check */
	size_t kept_n;
};

static const char *keep(struct check *c, char *text)
{
	MEM_PUSH(c->kept, c->kept_n, text);
	return text;
}

#define KEEP_FMT(c, ...) keep(c, mem_fmt(__VA_ARGS__))

/* --- condition keys */

static struct condition_key *find_key(const struct check *c, enum iam_key key, struct bytes tag)
{
	for (size_t i = 0; i < c->keys_n; i++)
		if (c->keys[i].key == key && iam_key_same_tag(c->keys[i].tag, tag))
			return &c->keys[i];
	return NULL;
}

static void add_value(struct check *c, enum iam_key key, struct bytes tag, const char *value)
{
	struct condition_key *k = find_key(c, key, tag);

	if (k == NULL) {
		MEM_PUSH(c->keys, c->keys_n, (struct condition_key){ .key = key, .tag = tag });
		k = &c->keys[c->keys_n - 1];
	}
	MEM_PUSH(k->values, k->n, bytes_str(value));
}

static void add_default(struct check *c, enum iam_key key, struct bytes tag, const char *value)
{
	if (find_key(c, key, tag) == NULL)
		add_value(c, key, tag, value);
}

static struct iam_values values_of(void *check, enum iam_key key, struct bytes tag)
{
	const struct condition_key *k = find_key(check, key, tag);

	return k != NULL ? (struct iam_values){ .v = k->values, .n = k->n } : (struct iam_values){ .n = 0 };
}

static int read_context(struct check *c, const char *option)
{
	struct bytes name = { (const uint8_t *)option, strcspn(option, "=") }, tag;
	enum iam_key key = iam_key_find(name, &tag);
	const char *why = NULL;

	if (option[name.n] != '=')
		why = "is not KEY=VALUE";
	else if (key == IAM_KEY_UNKNOWN)
		why = "is not a condition key that a request can have; ddb-policy(5) lists them";
	else if (key == IAM_KEY_PRINCIPAL_TYPE)
		why = "cannot be set, because it is determined by the caller";
	else if (!(IAM_KEY_BIT(key) & IAM_KEYS_MULTIVALUED) && find_key(c, key, tag) != NULL)
		why = "can have only one value";
	if (why != NULL) {
		log_err("--context: \"%.*s\" %s", BYTES_ARG(name), why);
		return DDB_EXIT_USAGE;
	}
	add_value(c, key, tag, option + name.n + 1);
	if (key == IAM_KEY_PRINCIPAL_TAG)
		c->tags[c->caller.tags_n++] = (struct iam_tag){ tag, bytes_str(option + name.n + 1) };
	return 0;
}

static int read_keys(struct check *c)
{
	const struct check_opts *o = c->o;
	int code = 0;

	for (size_t i = 0; i < o->keys.n; i++)
		add_value(c, IAM_KEY_LEADING_KEYS, BYTES_NONE, o->keys.v[i]);
	for (size_t i = 0; i < o->attributes.n; i++)
		add_value(c, IAM_KEY_ATTRIBUTES, BYTES_NONE, o->attributes.v[i]);
	for (size_t i = 0; i < o->context.n && code == 0; i++)
		code = read_context(c, o->context.v[i]);
	return code;
}

static void add_defaults(struct check *c)
{
	uint64_t now_s = clock_wall_us() / 1000000;
	bool of_index = strstr((const char *)c->request.resource.p, "/index/") != NULL;
	struct buf now = { 0 };

	timestamp_print_seconds(&now, now_s * 1000000);
	add_default(c, IAM_KEY_CURRENT_TIME, BYTES_NONE, KEEP_FMT(c, "%.*s", BYTES_ARG(now)));
	add_default(c, IAM_KEY_EPOCH_TIME, BYTES_NONE, KEEP_FMT(c, "%" PRIu64, now_s));
	add_default(c, IAM_KEY_REQUESTED_REGION, BYTES_NONE, c->region);
	add_default(c, IAM_KEY_RESOURCE_ACCOUNT, BYTES_NONE, c->account);
	if (c->caller.type == IAM_CALLER_SESSION && c->caller.issued.n == 0)
		c->caller.issued = bytes_str(KEEP_FMT(c, "%.*s", BYTES_ARG(now)));
	buf_fini(&now);
	switch (c->request.action) {
	case IAM_BATCH_GET_ITEM:
	case IAM_GET_ITEM:
	case IAM_PARTIQL_SELECT:
	case IAM_QUERY:
	case IAM_SCAN:
	case IAM_SEARCH_VECTORS:
		add_default(c, IAM_KEY_SELECT, BYTES_NONE, of_index ? "ALL_PROJECTED_ATTRIBUTES" : "ALL_ATTRIBUTES");
		break;
	case IAM_BULK_PUT_ITEMS:
	case IAM_CONDITION_CHECK_ITEM:
	case IAM_DELETE_ITEM:
	case IAM_PARTIQL_DELETE:
	case IAM_PARTIQL_INSERT:
	case IAM_PARTIQL_UPDATE:
	case IAM_PUT_ITEM:
	case IAM_UPDATE_ITEM:
		add_default(c, IAM_KEY_RETURN_VALUES, BYTES_NONE, "NONE");
		break;
	default:
		break;
	}
}

/* The evaluator takes the caller's keys from the caller, so --context must change that. */
static void override_caller(struct check *c)
{
	struct iam_caller *who = &c->caller;
	const struct {
		enum iam_key key;
		struct bytes *value;
	} keys[] = {
		{ IAM_KEY_USERNAME, &who->name },
		{ IAM_KEY_USERID, &who->id },
		{ IAM_KEY_TOKEN_ISSUE_TIME, &who->issued },
		{ IAM_KEY_PRINCIPAL_ACCOUNT, &who->account },
		{ IAM_KEY_PRINCIPAL_ARN, who->type == IAM_CALLER_SESSION ? &who->role_arn : &who->arn },
	};

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		const struct condition_key *k = find_key(c, keys[i].key, BYTES_NONE);

		if (k != NULL)
			*keys[i].value = k->values[0];
	}
}

/* --- the action and the resource */

static int read_action(struct check *c)
{
	const char *name = c->o->action;

	c->request.action = iam_action_find(bytes_str(name));
	if (c->request.action != IAM_NO_ACTION)
		return 0;
	if (strcasestr(name, "Transact") != NULL || strcasestr(name, "Execute") != NULL)
		log_err("%s is not a policy action; check the actions of the items or statements in it, such as "
		        "PutItem or PartiQLSelect",
		        name);
	else
		log_err("\"%s\" is not an action; name one without wildcards, such as GetItem or sts:AssumeRole", name);
	return DDB_EXIT_USAGE;
}

/* From that field to the end of the ARN; NULL if it has too few fields. */
static const char *arn_from(const char *arn, enum arn_field field)
{
	for (unsigned i = 0; arn != NULL && i < field; i++)
		arn = strchr(arn, ':') != NULL ? strchr(arn, ':') + 1 : NULL;
	return arn;
}

static bool is_of_sts(enum iam_action action)
{
	return bytes_starts(bytes_str(iam_action_name(action)), BYTES_LIT("sts:"));
}

static bool is_of_s3(enum iam_action action)
{
	return iam_action_target(action) >= IAM_ON_BUCKET;
}

static bool is_of_stream(enum iam_action action)
{
	return iam_action_target(action) == IAM_ON_STREAM;
}

/* path: what follows "table/". */
static const char *arn_of_table(struct check *c, const char *path)
{
	struct buf arn = { 0 };

	table_arn(&arn, c->region, c->account, bytes_str(path));
	buf_u8(&arn, 0);
	return keep(c, (char *)arn.p);
}

/* NULL if the word names no resource of the action. */
static const char *make_arn(struct check *c, const char *word)
{
	enum iam_action action = c->request.action;
	bool is_role = word != NULL && bytes_starts(bytes_str(word), BYTES_LIT("role/"));

	if (word == NULL && (iam_action_target(action) == IAM_ON_ACCOUNT || action == IAM_DESCRIBE_ENDPOINTS))
		return "*";
	if (word == NULL && iam_action_target(action) == IAM_ON_ALL_TABLES)
		word = "table/*";
	if (word == NULL || !bytes_utf8(bytes_str(word)))
		return NULL;
	if (bytes_starts(bytes_str(word), BYTES_LIT("arn:")))
		return arn_from(word, ARN_RESOURCE) != NULL ? word : NULL;
	if (iam_action_target(action) == IAM_ON_SCALABLE)
		return NULL;
	if (is_of_s3(action))
		return KEEP_FMT(c, IAM_POLICY_BUCKET_ARN "%s%s", word,
		                action != IAM_LIST_BUCKET && strchr(word, '/') == NULL ? "/*" : "");
	if (is_of_sts(action))
		return KEEP_FMT(c, "arn:aws:iam::%s:%s%s", c->account, is_role ? "" : "role/", word);
	if (bytes_starts(bytes_str(word), BYTES_LIT("table/")))
		return arn_of_table(c, word + strlen("table/"));
	if (!table_name_ok(bytes_str(word)) || is_of_stream(action))
		return NULL;
	if (action == IAM_LIST_BACKUPS)
		return arn_of_table(c, KEEP_FMT(c, "%s/backup/*", word));
	return arn_of_table(c, action == IAM_LIST_STREAMS ? KEEP_FMT(c, "%s/stream/*", word) : word);
}

/* BUCKET[/KEY]; empty if the request is for no bucket. */
static struct bytes bucket_path(const struct check *c)
{
	struct bytes arn = c->request.resource, start = BYTES_LIT(IAM_POLICY_BUCKET_ARN);

	return is_of_s3(c->request.action) && bytes_starts(arn, start)
	               ? (struct bytes){ arn.p + start.n, arn.n - start.n }
	               : BYTES_LIT("");
}

static void widen_prefix(struct check *c)
{
	struct bytes path = bucket_path(c), stem = { path.p, iam_bucket_stem(path) };

	if (stem.n < path.n)
		c->request.resource = bytes_str(KEEP_FMT(c, IAM_POLICY_BUCKET_ARN "%.*s*", BYTES_ARG(stem)));
}

static int read_resource(struct check *c)
{
	const char *arn = make_arn(c, c->o->resource), *index = c->o->index;

	if (arn == NULL) {
		enum iam_action action = c->request.action;
		const char *form = is_of_stream(action) ? "table/NAME/stream/LABEL" : "the name of a table";

		log_err("%s needs a resource: %s, or an ARN", iam_action_name(action),
		        is_of_sts(action)  ? "role/NAME"
		        : is_of_s3(action) ? "BUCKET[/KEY]"
		                           : form);
		return DDB_EXIT_USAGE;
	}
	if (index != NULL && !table_name_ok(bytes_str(index))) {
		log_err("--index: \"%s\" is not the name of an index", index);
		return DDB_EXIT_USAGE;
	}
	c->request.resource = bytes_str(index != NULL ? KEEP_FMT(c, "%s/index/%s", arn, index) : arn);
	widen_prefix(c);
	return 0;
}

/* --- policies */

static int add_policy(struct check *c, enum iam_policy_kind kind, struct bytes text, const char *holder,
                      const char *name)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_new(kind, text, &error);

	if (p == NULL) {
		log_err("a policy of %s cannot be read: %s", holder != NULL ? holder : name, error.message);
		return DDB_EXIT_USAGE;
	}
	c->sources[c->sources_n++] = (struct source){ p, holder, name };
	if (kind == IAM_POLICY_IDENTITY)
		c->identity[c->policies.identity_n++] = p;
	else
		c->policies.resource = p;
	return 0;
}

static int become(struct check *c, const struct access_record *h)
{
	const char *holder = keep(c, document_holder(h->kind, h->name));
	struct bytes arn = bytes_str(keep(c, records_arn(&c->records, h)));
	struct iam_caller *who = &c->caller;
	int code = 0;

	if (h->kind == ACCESS_USER) {
		who->arn = arn;
		who->name = h->name;
		who->id = h->id;
	} else {
		who->type = IAM_CALLER_SESSION;
		who->role_arn = arn;
		who->arn = bytes_str(
			KEEP_FMT(c, "arn:aws:sts::%s:assumed-role/%.*s/" SESSION, c->account, BYTES_ARG(h->name)));
		who->id = bytes_str(KEEP_FMT(c, "%.*s:" SESSION, BYTES_ARG(h->id)));
	}
	for (size_t i = 0; i < h->ntags; i++)
		c->tags[who->tags_n++] = (struct iam_tag){ h->tags[i].name, h->tags[i].value };
	for (size_t i = 0; i < h->npolicies && code == 0; i++)
		code = add_policy(c, IAM_POLICY_IDENTITY, h->policies[i].value, holder,
		                  KEEP_FMT(c, "%.*s", BYTES_ARG(h->policies[i].name)));
	return code;
}

static int find_caller(struct check *c)
{
	struct bytes word = bytes_str(c->o->caller), name;
	enum access_kind kind = holder_opts_split(c->o->caller, &name);
	struct access_record found;

	if (records_is_root(&c->records, word)) {
		c->caller.type = IAM_CALLER_ROOT;
		c->settled = "because it is a root key";
		return 0;
	}
	if (records_find(&c->records, ACCESS_KEY, word, &found)) {
		name = found.user;
		c->settled = records_is_expired(&found) ? "because the key has expired" : NULL;
	}
	if (records_find(&c->records, kind, name, &found))
		return become(c, &found);
	log_err("there is no caller %s; name a user, role/NAME or the id of a key", c->o->caller);
	return DDB_EXIT_USAGE;
}

static void add_tag(void *check, const char *key, const char *value)
{
	struct check *c = check;

	add_default(c, IAM_KEY_RESOURCE_TAG, bytes_str(keep(c, mem_str(key))), keep(c, mem_str(value)));
}

/* A table's policy covers its indexes, and a stream has its own.  A stream's tags override its table's. */
static int load_table(struct check *c, const char *arn, const char *path)
{
	const char *name = path + strlen("table/"), *below = name + strcspn(name, "/");
	const char *table_arn = KEEP_FMT(c, "%.*s", (int)(below - arn), arn);
	bool is_stream = bytes_starts(bytes_str(below), BYTES_LIT("/stream/")) && strchr(below, '*') == NULL, exists;
	const char *holder_arn = is_stream ? arn : table_arn;
	struct data d = DATA_INIT;
	struct buf policy = { 0 };
	int code;

	if (!table_name_ok(bytes_str(table_arn + (name - arn))) ||
	    (*below != '\0' && !is_stream && !bytes_starts(bytes_str(below), BYTES_LIT("/index/"))))
		return 0;
	code = resource_open(&d, c->records.home);
	if (code == 0)
		code = resource_get_policy(&d, holder_arn, &policy, &exists);
	if (code == 0 && !exists)
		log_info("note: %s does not exist, so it has no policy and no tags", holder_arn + (path - arn));
	if (code == 0 && exists && is_stream)
		code = resource_tags(&d, arn, add_tag, c);
	if (code == 0 && exists)
		code = resource_tags(&d, table_arn, add_tag, c);
	if (code == 0 && policy.n > 0)
		code = add_policy(c, IAM_POLICY_RESOURCE, buf_view(&policy), holder_arn + (path - arn), NULL);
	buf_fini(&policy);
	return data_close(&d, code);
}

static int load_resource(struct check *c)
{
	const char *arn = (const char *)c->request.resource.p, *path = arn_from(arn, ARN_RESOURCE);
	const char *tables = arn_of_table(c, "");
	const char *roles = KEEP_FMT(c, "arn:aws:iam::%s:role/", c->account);
	struct access_record role;

	if (iam_action_stands_alone(c->request.action))
		return 0;
	if (bytes_starts(c->request.resource, bytes_str(tables)))
		return load_table(c, arn, path);
	if (bytes_starts(c->request.resource, bytes_str(roles))) {
		if (records_need(&c->records, ACCESS_ROLE, bytes_str(arn + strlen(roles)), &role) != 0)
			return DDB_EXIT_USAGE;
		for (size_t i = 0; i < role.ntags; i++)
			add_default(c, IAM_KEY_RESOURCE_TAG, role.tags[i].name,
			            KEEP_FMT(c, "%.*s", BYTES_ARG(role.tags[i].value)));
		return add_policy(c, IAM_POLICY_TRUST, role.trust, path, NULL);
	}
	if (path != NULL)
		log_info("note: the resource is in another region or account, so its policy and tags are ignored");
	return 0;
}

static int load_cluster(struct check *c, const struct home_opts *where)
{
	int code = records_open(&c->records, where);

	if (code != 0)
		return code;
	c->region = c->records.cluster.region;
	c->account = cluster_account(&c->records.cluster);
	code = read_resource(c);
	if (code == 0)
		code = find_caller(c);
	return code == 0 && c->settled == NULL ? load_resource(c) : code;
}

/* Without a cluster, an ARN says which region and account are meant. */
static int load_file(struct check *c, const struct home_opts *where)
{
	const char *word = c->o->resource != NULL ? c->o->resource : "";
	const char *region = arn_from(word, ARN_REGION), *account = arn_from(word, ARN_ACCOUNT);
	struct buf text = { 0 };
	int code;

	c->region = where->region != NULL ? where->region : cred_region();
	c->account = CLUSTER_ACCOUNT;
	if (account != NULL && region[0] != ':')
		c->region = KEEP_FMT(c, "%.*s", (int)strcspn(region, ":"), region);
	if (account != NULL && account[0] != ':')
		c->account = KEEP_FMT(c, "%.*s", (int)strcspn(account, ":"), account);
	code = read_resource(c);
	if (code == 0)
		code = denies_read(&c->o->files, IAM_POLICY_IDENTITY, &text, c->origins);
	if (code == 0)
		document_finish(&text, IAM_POLICY_IDENTITY, NULL, NULL);
	if (code == 0)
		code = add_policy(c, IAM_POLICY_IDENTITY, buf_view(&text), NULL, "--policy");
	buf_fini(&text);
	return code;
}

/* --- the verdict */

static const char *reason_of(struct check *c, const struct iam_verdict *v)
{
	struct buf b = { 0 };

	if (c->settled != NULL)
		return c->settled;
	if (v->outcome == IAM_ALLOWED)
		return "because a policy allows it";
	iam_reason(&b, c->request.action, v->outcome);
	buf_u8(&b, 0);
	return keep(c, (char *)b.p);
}

static int print_json(struct check *c, const struct iam_verdict *v, const struct source *s)
{
	struct report r;

	report_begin(&r, true);
	REPORT_ROW(&r, { "allowed", REPORT_BOOL, .number = v->outcome == IAM_ALLOWED },
	           { "reason", .text = reason_of(c, v) }, { "action", .text = iam_action_name(c->request.action) },
	           { "resource", .text = (const char *)c->request.resource.p },
	           { "holder", .text = s->holder, .none = s->holder == NULL },
	           { "policy", .text = s->name, .none = s->name == NULL },
	           { "statement", REPORT_NUMBER, .number = v->statement, .none = s->policy == NULL },
	           { "sid", .text = report_fmt(&r, "%.*s", BYTES_ARG(v->sid)), .none = v->sid.n == 0 });
	return report_end(&r);
}

static void put_statement(struct buf *out, const struct iam_verdict *v, const struct source *s)
{
	buf_fmt(out, "by statement %u ", v->statement);
	if (v->sid.n > 0) {
		buf_str(out, "(");
		out_text(out, v->sid);
		buf_str(out, ") ");
	}
	if (s->holder == NULL)
		buf_fmt(out, "of %s\n", s->name);
	else if (s->name != NULL)
		buf_fmt(out, "of policy %s of %s\n", s->name, s->holder);
	else
		buf_fmt(out, "of the %s policy of %s\n", s->holder[0] == 'r' ? "trust" : "resource", s->holder);
}

static int print_text(struct check *c, const struct iam_verdict *v, const struct source *s)
{
	struct buf out = { 0 };

	buf_fmt(&out, "%s: %s on %.*s\n", v->outcome == IAM_ALLOWED ? "allowed" : "refused",
	        iam_action_name(c->request.action), BYTES_ARG(c->request.resource));
	if (v->outcome != IAM_ALLOWED || s->policy == NULL)
		buf_fmt(&out, "%s\n", reason_of(c, v));
	if (s->policy != NULL)
		put_statement(&out, v, s);
	return out_finish(&out);
}

/* ForAllValues holds for a key that is absent, so a forgotten option easily gives the wrong answer. */
static void mention_absent_keys(const struct check *c)
{
	uint64_t tested = 0;

	for (size_t i = 0; i < c->sources_n; i++)
		tested |= iam_policy_keys(c->sources[i].policy);
	for (enum iam_key key = IAM_KEY_SELECT; key < IAM_KEYS; key++)
		if ((tested & IAM_KEY_BIT(key)) && key != IAM_KEY_RESOURCE_TAG && key != IAM_KEY_REQUEST_TAG &&
		    find_key(c, key, BYTES_NONE) == NULL)
			log_info("note: a policy tests %s, which is not set in this request", iam_key_name(key));
}

/* A policy that this version cannot read may name any bucket. */
static bool names_bucket(const struct access_record *h, struct bytes bucket)
{
	struct iam_policy_error error;
	bool names = false;

	for (size_t i = 0; i < h->npolicies && !names; i++) {
		struct iam_policy *p = iam_policy_new(IAM_POLICY_IDENTITY, h->policies[i].value, &error);

		names = p == NULL || iam_policy_names_bucket(p, bucket);
		iam_policy_free(p);
	}
	return names;
}

static bool is_bucket_open(const struct check *c)
{
	struct bytes path = bucket_path(c), bucket = text_take_until(&path, '/');
	struct access_record h;

	if (bucket.n == 0 || iam_bucket_is_confined(&c->policies))
		return false;
	if (bucket.p[bucket.n - 1] == '*')
		bucket = BYTES_NONE;
	for (enum access_kind kind = ACCESS_USER; c->o->files.n == 0 && kind <= ACCESS_ROLE; kind++)
		for (const struct access_entry *at = NULL; records_next(&c->records, kind, &at, &h);)
			if (names_bucket(&h, bucket)) {
				log_info("note: the bucket needs an Allow statement for each caller, because a policy "
				         "of %s/%.*s names the bucket",
				         access_record_kind_name(kind), BYTES_ARG(h.name));
				return false;
			}
	return true;
}

static struct iam_verdict decide(struct check *c)
{
	struct iam_verdict v = iam_decide(&c->policies, &c->request);
	bool lacks_allow = v.outcome == IAM_NO_IDENTITY_ALLOW;

	if (c->request.action == IAM_DESCRIBE_ENDPOINTS)
		c->settled = "because no policy applies to this action";
	else if (lacks_allow && c->request.action == IAM_LIST_BUCKET)
		c->settled = "because this action needs no Allow";
	else if (lacks_allow && is_bucket_open(c))
		c->settled = "because no policy names this bucket";
	return c->settled == NULL ? v : (struct iam_verdict){ .outcome = IAM_ALLOWED };
}

static int judge(struct check *c)
{
	struct iam_verdict v = { .outcome = c->caller.type == IAM_CALLER_ROOT ? IAM_ALLOWED : IAM_NO_IDENTITY_ALLOW };
	struct source s = { 0 };
	int code;

	c->caller.account = bytes_str(c->account);
	override_caller(c);
	add_defaults(c);
	if (c->settled == NULL) {
		v = decide(c);
		mention_absent_keys(c);
	}
	for (size_t i = 0; i < c->sources_n; i++)
		s = c->sources[i].policy == v.policy ? c->sources[i] : s;
	if (c->o->files.n > 0 && s.policy != NULL) {
		s.name = document_name(c->origins[v.statement - 1].path);
		v.statement = c->origins[v.statement - 1].statement;
	}
	code = c->o->json ? print_json(c, &v, &s) : print_text(c, &v, &s);
	if (code != 0 || v.outcome == IAM_ALLOWED)
		return code;
	if (c->o->files.n == 0 && c->settled == NULL && !is_of_sts(c->request.action) && records_only_log(&c->records))
		log_info("note: the policy mode is log, so routers would still allow this request");
	return DDB_EXIT_NEGATIVE;
}

static void check_fini(struct check *c)
{
	for (size_t i = 0; i < c->sources_n; i++)
		iam_policy_free(c->sources[i].policy);
	for (size_t i = 0; i < c->keys_n; i++)
		free(c->keys[i].values);
	for (size_t i = 0; i < c->kept_n; i++)
		free(c->kept[i]);
	free(c->keys);
	free(c->kept);
	records_close(&c->records);
}

int check_run(const struct home_opts *where, const struct check_opts *o)
{
	struct check c = { .o = o };
	int code;

	c.caller.tag = c.tags;
	c.policies.identity = c.identity;
	c.request = (struct iam_request){ .caller = &c.caller, .values = values_of, .arg = &c };
	code = read_action(&c);
	if (code == 0)
		code = read_keys(&c);
	if (code == 0)
		code = o->files.n > 0 ? load_file(&c, where) : load_cluster(&c, where);
	if (code == 0)
		code = judge(&c);
	check_fini(&c);
	return code;
}
