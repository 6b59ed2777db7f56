#include "judge.h"

static const char *const names[] = { "media",   "diverged", "unclear",   "archive", "count",
	                             "missing", "older",    "undeleted", "conflict" };

const char *judge_name(enum judge_verdict v)
{
	return names[v];
}

struct list {
	struct judge_finding *v;
	size_t n;
};

static void add(struct list *l, enum judge_verdict verdict, size_t copy, unsigned bucket)
{
	if (l->n < JUDGE_FINDINGS_MAX)
		l->v[l->n++] = (struct judge_finding){ verdict, copy, bucket };
}

/* How many copies, and the archive, say the same as copy i. */
static size_t votes(const struct judge_copy *copy, size_t copies, const struct digest_bucket *archived, unsigned bucket,
                    size_t i)
{
	size_t n = archived != NULL && digest_same_items(&copy[i].bucket[bucket], &archived[bucket]);

	for (size_t k = 0; k < copies; k++)
		n += copy[k].read && digest_same(&copy[k].bucket[bucket], &copy[i].bucket[bucket]);
	return n;
}

static void judge_bucket(const struct judge_copy *copy, size_t copies, const struct digest_bucket *archived,
                         unsigned bucket, struct list *l)
{
	size_t best = copies, most = 0, read = 0;
	bool tie = false;

	for (size_t i = 0; i < copies; i++) {
		size_t n = copy[i].read ? votes(copy, copies, archived, bucket, i) : 0;

		read += copy[i].read;
		if (n > most) {
			best = i;
			most = n;
			tie = false;
		} else if (n > 0 && n == most && !digest_same(&copy[i].bucket[bucket], &copy[best].bucket[bucket])) {
			tie = true;
		}
	}
	if (read == 0)
		return;
	if (tie) {
		add(l, JUDGE_UNCLEAR, 0, bucket);
		return;
	}
	for (size_t i = 0; i < copies; i++)
		if (copy[i].read && !digest_same(&copy[i].bucket[bucket], &copy[best].bucket[bucket]))
			add(l, JUDGE_DIVERGED, i, bucket);
	if (archived != NULL && !digest_same_items(&archived[bucket], &copy[best].bucket[bucket]))
		add(l, JUDGE_ARCHIVE, 0, bucket);
}

size_t judge(const struct judge_copy *copy, size_t copies, const struct digest_bucket *archived,
             struct judge_finding out[JUDGE_FINDINGS_MAX])
{
	struct list l = { .v = out };

	for (size_t i = 0; i < copies; i++) {
		struct digest_bucket all = { 0 };

		for (unsigned b = 0; b < DIGEST_BUCKETS; b++)
			digest_add(&all, &copy[i].bucket[b]);
		if (copy[i].read && copy[i].items != DIGEST_UNCOUNTED &&
		    (all.items != copy[i].items || all.bytes != copy[i].bytes))
			add(&l, JUDGE_COUNT, i, 0);
	}
	for (unsigned b = 0; b < DIGEST_BUCKETS; b++)
		judge_bucket(copy, copies, archived, b, &l);
	return l.n;
}

size_t judge_confirm(struct judge_finding *now, size_t n, const struct judge_finding *before, size_t nbefore)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < nbefore; k++)
			if (now[i].verdict == before[k].verdict && now[i].copy == before[k].copy &&
			    now[i].bucket == before[k].bucket) {
				now[kept++] = now[i];
				break;
			}
	return kept;
}
