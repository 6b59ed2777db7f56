/* cmd/ddb-scrub/judge.c: which copy is wrong. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "cmd/ddb-scrub/judge.h"

#define BUCKET 7

static struct judge_copy copy[3];
static struct digest_bucket reference[DIGEST_BUCKETS];
static struct judge_finding out[JUDGE_FINDINGS_MAX];

/* Each letter of `copies` is what a replica has in one bucket, - for one that was not read; archive: the same, 0 for no archive. */
static const char *verdict(const char *copies, char archive)
{
	static char text[JUDGE_FINDINGS_MAX * 16];
	size_t n = strlen(copies), found;

	memset(copy, 0, sizeof copy);
	memset(reference, 0, sizeof reference);
	for (size_t i = 0; i < n; i++) {
		copy[i].read = copies[i] != '-';
		copy[i].bucket[BUCKET] = (struct digest_bucket){ .items = 1, .bytes = 10, .low = (uint64_t)copies[i], .rows = 1, .all = (uint64_t)copies[i] };
		copy[i].items = 1;
		copy[i].bytes = 10;
	}
	reference[BUCKET] = (struct digest_bucket){ .items = 1, .bytes = 10, .low = (uint64_t)archive };
	found = judge(copy, n, archive != 0 ? reference : NULL, out);
	text[0] = '\0';
	for (size_t i = 0; i < found; i++) {
		char one[32];

		snprintf(one, sizeof one, "%s%s %zu", i > 0 ? ", " : "", judge_name(out[i].verdict), out[i].copy);
		strcat(text, one);
		CHECK_INT(out[i].bucket, BUCKET);
	}
	return text;
}

TEST(equal_copies_are_right)
{
	CHECK_STR(verdict("aaa", 0), "");
	CHECK_STR(verdict("aaa", 'a'), "");
	CHECK_STR(verdict("a--", 0), "");
	CHECK_STR(verdict("---", 'a'), "");
}

TEST(one_against_two_is_wrong)
{
	CHECK_STR(verdict("baa", 0), "diverged 0");
	CHECK_STR(verdict("aba", 'a'), "diverged 1");
	CHECK_STR(verdict("aab", 0), "diverged 2");
}

TEST(the_archive_decides_between_two)
{
	CHECK_STR(verdict("ab-", 0), "unclear 0");
	CHECK_STR(verdict("ab-", 'a'), "diverged 1");
	CHECK_STR(verdict("abc", 0), "unclear 0");
	CHECK_STR(verdict("abc", 'c'), "diverged 0, diverged 1");
	CHECK_STR(verdict("aab", 'b'), "unclear 0");
}

TEST(all_against_the_archive)
{
	CHECK_STR(verdict("aaa", 'b'), "archive 0");
	CHECK_STR(verdict("aab", 'c'), "diverged 2, archive 0");
}

TEST(a_wrong_count_is_told_apart)
{
	verdict("aaa", 0);
	copy[1].items = 2;
	CHECK_INT(judge(copy, 3, NULL, out), 1);
	CHECK(out[0].verdict == JUDGE_COUNT && out[0].copy == 1);
	copy[1].items = copy[1].bytes = DIGEST_UNCOUNTED;
	CHECK_INT(judge(copy, 3, NULL, out), 0);
}

TEST(headers_matter_among_replicas_only)
{
	verdict("aaa", 'a');
	copy[2].bucket[BUCKET].all++;
	CHECK_INT(judge(copy, 3, reference, out), 1);
	CHECK(out[0].verdict == JUDGE_DIVERGED && out[0].copy == 2);
}

TEST(only_what_is_found_twice_counts)
{
	struct judge_finding before[] = { { JUDGE_DIVERGED, 1, 5 }, { JUDGE_DIVERGED, 2, 5 }, { JUDGE_ARCHIVE, 0, 9 } };
	struct judge_finding now[] = { { JUDGE_DIVERGED, 1, 6 }, { JUDGE_DIVERGED, 2, 5 }, { JUDGE_UNCLEAR, 0, 9 } };

	CHECK_INT(judge_confirm(now, 3, before, 3), 1);
	CHECK(now[0].copy == 2 && now[0].bucket == 5);
	CHECK_INT(judge_confirm(now, 1, before, 0), 0);
}

CHECK_MAIN(X(equal_copies_are_right) X(one_against_two_is_wrong) X(the_archive_decides_between_two) X(all_against_the_archive)
	X(a_wrong_count_is_told_apart) X(headers_matter_among_replicas_only) X(only_what_is_found_twice_counts))
