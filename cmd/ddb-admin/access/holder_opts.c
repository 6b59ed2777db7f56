#include "access/holder_opts.h"

#include <stdlib.h>
#include <string.h>

#include "access/denies.h"
#include "access/document.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"

int holder_opts_check_name(enum access_kind kind, struct bytes name)
{
	const char *rule = access_record_name_rule(kind, name);

	if (rule == NULL)
		return 0;
	log_err("\"%.*s\" is not the name of a %s: %s", BYTES_ARG(name), access_record_kind_name(kind), rule);
	return DDB_EXIT_USAGE;
}

enum access_kind holder_opts_split(const char *word, struct bytes *name)
{
	bool is_role = bytes_starts(bytes_str(word), BYTES_LIT("role/"));

	if (is_role || bytes_starts(bytes_str(word), BYTES_LIT("user/")))
		word = strchr(word, '/') + 1;
	*name = bytes_str(word);
	return is_role ? ACCESS_ROLE : ACCESS_USER;
}

/* --- the options */

static struct access_pair split_tag(const char *option)
{
	size_t n = strcspn(option, "=");

	return (struct access_pair){ { (const uint8_t *)option, n }, bytes_str(option + n + (option[n] == '=')) };
}

int holder_opts_read(struct holder_opts *w)
{
	int code;

	for (size_t i = 0; i < w->tags.n; i++) {
		if (strchr(w->tags.v[i], '=') == NULL || w->tags.v[i][0] == '=') {
			log_err("--tag: \"%s\" is not KEY=VALUE", w->tags.v[i]);
			return DDB_EXIT_USAGE;
		}
	}
	if (w->trust_files.n > 0 && w->trusted.n > 0) {
		log_err("give either --trust or --trust-policy");
		return DDB_EXIT_USAGE;
	}
	if (denies_reads_stdin(&w->trust_files) && denies_reads_stdin(&w->rights.files)) {
		log_err("only one of --policy and --trust-policy can be standard input");
		return DDB_EXIT_USAGE;
	}
	code = rights_policy(&w->rights, &w->policy);
	return code == 0 && w->trust_files.n > 0 ? denies_read(&w->trust_files, IAM_POLICY_TRUST, &w->trust, NULL)
	                                         : code;
}

void holder_opts_fini(struct holder_opts *w)
{
	buf_fini(&w->policy);
	buf_fini(&w->trust);
}

/* --- trust */

/* It leaves out sts:TagSession, with which a caller could give its session any aws:PrincipalTag. */
static int write_trust(struct holder_opts *w, const struct records *r)
{
	buf_clear(&w->trust);
	buf_str(&w->trust, "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":[");
	for (size_t i = 0; i < w->trusted.n; i++) {
		struct access_record who;
		struct bytes name;
		enum access_kind kind = holder_opts_split(w->trusted.v[i], &name);
		int code = records_need(r, kind, name, &who);
		char *arn;

		if (code != 0)
			return code;
		arn = records_arn(r, &who);
		buf_fmt(&w->trust, "%s\"%s\"", i > 0 ? "," : "", arn);
		free(arn);
	}
	buf_str(&w->trust, "]},\"Action\":\"sts:AssumeRole\"}]}");
	return 0;
}

static bool exists(void *records, const struct iam_policy_principal *who)
{
	const struct records *r = records;
	struct access_record found;

	if (!bytes_is(who->account, cluster_account(&r->cluster)))
		return false;
	return who->type == IAM_POLICY_ACCOUNT ||
	       records_find(r, who->type == IAM_POLICY_USER ? ACCESS_USER : ACCESS_ROLE, who->name, &found);
}

static int check_trust(const struct holder_opts *w, struct records *r)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_new(IAM_POLICY_TRUST, buf_view(&w->trust), &error);
	bool ok = p != NULL && iam_policy_check(p, exists, r, &error);

	iam_policy_free(p);
	if (ok)
		return 0;
	log_err("%s: %s (this cluster's account is %s)",
	        w->trust_files.n > 1 ? "the merged trust policy" : document_name(w->trust_files.v[0]), error.message,
	        cluster_account(&r->cluster));
	return DDB_EXIT_USAGE;
}

/* --- records */

/* Policies ignore the case of a tag's key, so two keys must differ in more than that. */
static void remove_tag(struct access_record *h, struct bytes key)
{
	for (size_t i = h->ntags; i-- > 0;)
		if (iam_key_same_tag(h->tags[i].name, key))
			access_record_unset(h->tags, &h->ntags, h->tags[i].name);
}

static int apply_tags(const struct holder_opts *w, struct access_record *h)
{
	for (size_t i = 0; i < w->untags.n; i++)
		remove_tag(h, bytes_str(w->untags.v[i]));
	for (size_t i = 0; i < w->tags.n; i++) {
		struct access_pair tag = split_tag(w->tags.v[i]);

		remove_tag(h, tag.name);
		if (!access_record_set(h->tags, &h->ntags, ACCESS_TAGS_MAX, tag)) {
			log_err("a %s can have at most %d tags", access_record_kind_name(h->kind), ACCESS_TAGS_MAX);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

static int apply(struct holder_opts *w, struct records *r, struct access_record *h)
{
	struct access_pair policy = { .name = BYTES_LIT(RIGHTS_POLICY) };
	int code;

	if (!w->applied) {
		char *holder = document_holder(h->kind, h->name);

		document_finish(&w->policy, IAM_POLICY_IDENTITY, &r->cluster, holder);
		document_finish(&w->trust, IAM_POLICY_TRUST, &r->cluster, holder);
		free(holder);
	}
	w->applied = true;
	policy.value = buf_view(&w->policy);
	code = w->trusted.n > 0 ? write_trust(w, r) : w->trust_files.n > 0 ? check_trust(w, r) : 0;
	if (w->trust.n > 0)
		h->trust = buf_view(&w->trust);
	if (w->session_ms != VERB_UNSET)
		h->session_s = w->session_ms / 1000;
	if (code == 0 && w->policy.n > 0 &&
	    !access_record_set(h->policies, &h->npolicies, ACCESS_POLICIES_MAX, policy)) {
		log_err("a %s can have at most %d policies", access_record_kind_name(h->kind), ACCESS_POLICIES_MAX);
		code = DDB_EXIT_NEGATIVE;
	}
	return code != 0 ? code : apply_tags(w, h);
}

static bool same_pairs(const struct access_pair *a, size_t a_n, const struct access_pair *b, size_t b_n,
                       bool are_policies)
{
	for (size_t i = 0; i < a_n; i++) {
		const struct access_pair *other = access_record_find(b, b_n, a[i].name);

		if (other == NULL)
			return false;
		if (!bytes_eq(a[i].value, other->value) &&
		    !(are_policies && document_equal(IAM_POLICY_IDENTITY, a[i].value, other->value)))
			return false;
	}
	return a_n == b_n;
}

const char *holder_opts_difference(const struct access_record *a, const struct access_record *b)
{
	if (!same_pairs(a->policies, a->npolicies, b->policies, b->npolicies, true))
		return "other policies";
	if (!same_pairs(a->tags, a->ntags, b->tags, b->ntags, false))
		return "other tags";
	if (a->kind == ACCESS_ROLE && !document_equal(IAM_POLICY_TRUST, a->trust, b->trust))
		return "another trust policy";
	if (a->session_s != b->session_s)
		return "a different maximum session duration";
	return bytes_eq(a->id, b->id) ? NULL : "another unique id";
}

static int compare_with(struct holder_opts *w, struct records *r, const struct access_record *old)
{
	const char *kind = access_record_kind_name(old->kind), *difference;
	struct access_record wished = *old;
	int code = apply(w, r, &wished);

	if (code != 0)
		return code;
	difference = holder_opts_difference(old, &wished);
	if (difference != NULL) {
		log_err("%s %.*s exists with %s, so nothing was changed; see `ddb %s show %.*s`, and change it with "
		        "`ddb policy put` or `ddb %s update`",
		        kind, BYTES_ARG(old->name), difference, kind, BYTES_ARG(old->name), kind);
		return DDB_EXIT_NEGATIVE;
	}
	if (w->policy.n > 0 && old->npolicies > 1)
		log_info("note: %s %.*s also has other policies; `ddb policy list %s/%.*s` shows them", kind,
		         BYTES_ARG(old->name), kind, BYTES_ARG(old->name));
	return 0;
}

int holder_opts_create(struct holder_opts *w, struct records *r, enum access_kind kind, struct bytes name)
{
	char id[ACCESS_ID_BYTES + 1];
	struct access_record h;
	int code = holder_opts_check_name(kind, name);

	if (code != 0)
		return code;
	if (records_find(r, kind, name, &h))
		return compare_with(w, r, &h);
	access_record_new_id(kind, id);
	h = (struct access_record){ .kind = kind,
		                    .name = name,
		                    .id = bytes_str(id),
		                    .created_ms = clock_wall_us() / 1000,
		                    .session_s = kind == ACCESS_ROLE ? ACCESS_SESSION_S_MIN : 0 };
	code = apply(w, r, &h);
	return code != 0 ? code : records_put(r, &h);
}

int holder_opts_update(struct holder_opts *w, struct records *r, enum access_kind kind, struct bytes name)
{
	struct access_record h;
	int code = records_need(r, kind, name, &h);

	if (code == 0)
		code = apply(w, r, &h);
	return code != 0 ? code : records_put(r, &h);
}
