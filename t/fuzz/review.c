/* fuzz: any text as an expression of a command.  A malformed one gets a remark, and no remark has a generated alias. */
#include "cmd/ddb/data/expr/review.h"

#include <assert.h>
#include <string.h>

#include "cmd/ddb/data/item/bare_words.h"

static void review_as(enum rewrite_kind kind, struct bytes text)
{
	struct buf out = { 0 }, remarks = { 0 };
	struct rewrite x;

	rewrite_init(&x);
	if (!rewrite_add(&x, kind, text, &out))
		review_refusal(&x, kind, &remarks);
	else if (review_expression(&x, kind, buf_view(&out), &remarks) == REVIEW_MALFORMED)
		assert(remarks.n > 0);
	rewrite_restore(&x, buf_view(&out), &remarks);
	if (remarks.n > 0 && text.n > 0 && memchr(text.p, '_', text.n) == NULL)
		assert(memmem(remarks.p, remarks.n, ":_0", 3) == NULL &&
		       memmem(remarks.p, remarks.n, "#_0", 3) == NULL);
	rewrite_fini(&x);
	buf_fini(&out);
	buf_fini(&remarks);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf words = { 0 };

	bare_words_find((struct bytes){ data, n }, &words);
	buf_fini(&words);
	for (enum rewrite_kind kind = REWRITE_CONDITION; kind <= REWRITE_PATHS; kind++)
		review_as(kind, (struct bytes){ data, n });
	review_looks_like_expression((struct bytes){ data, n });
	return 0;
}
