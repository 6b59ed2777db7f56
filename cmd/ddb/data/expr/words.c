#include "data/expr/words.h"

#include "base/exit.h"
#include "base/log.h"
#include "data/expr/review.h"

static void restore_text(const void *rewrite, struct bytes message, struct buf *out)
{
	rewrite_restore(rewrite, message, out);
}

int words_begin(struct words *words, struct data *d)
{
	bool ok = true;

	rewrite_init(&words->x);
	words->place = "";
	d->reword = restore_text;
	d->reword_arg = &words->x;
	for (size_t i = 0; ok && i < words->values.n; i++)
		ok = rewrite_user_value(&words->x, bytes_str(words->values.v[i]), d->typed);
	for (size_t i = 0; ok && i < words->names.n; i++)
		ok = rewrite_user_name(&words->x, bytes_str(words->names.v[i]));
	if (ok)
		return 0;
	log_err("%s", words->x.message);
	return DDB_EXIT_USAGE;
}

static void remark_once(struct words *words, struct bytes remark)
{
	for (struct cur c = cur_of(buf_view(&words->remarks)); cur_rest(&c).n > 0;)
		if (bytes_eq(cur_lenbytes(&c), remark))
			return;
	buf_lenbytes(&words->remarks, remark);
	log_warn("%s%.*s", words->place, BYTES_ARG(remark));
}

static int translate(struct words *words, enum rewrite_kind kind, const char *text, struct buf *out,
                     enum review_verdict *verdict)
{
	struct buf said = { 0 };
	bool ok = rewrite_add(&words->x, kind, bytes_str(text), out);

	*verdict = ok ? review_expression(&words->x, kind, buf_view(out), &said) : REVIEW_MALFORMED;
	for (struct cur c = cur_of(buf_view(&said)); cur_rest(&c).n > 0;)
		remark_once(words, cur_lenbytes(&c));
	if (!ok) {
		buf_fmt(&said, "%s%s", words->place, words->x.message);
		review_refusal(&words->x, kind, &said);
	}
	return log_unless(ok, &said) ? 0 : DDB_EXIT_USAGE;
}

int words_translate(struct words *words, enum rewrite_kind kind, const char *text, struct buf *out)
{
	enum review_verdict unused;

	return translate(words, kind, text, out, &unused);
}

/* The server cannot judge the syntax of a part: "a BETWEEN 1" and "2" would make a valid whole. */
int words_join(struct words *words, const struct opt_list *conditions, struct buf *all)
{
	int code = 0;

	if (conditions->n == 1 && all->n == 0)
		return words_translate(words, REWRITE_CONDITION, conditions->v[0], all);
	for (size_t i = 0; code == 0 && i < conditions->n; i++) {
		enum review_verdict verdict;
		struct buf part = { 0 };

		translate(words, REWRITE_CONDITION, conditions->v[i], &part, &verdict);
		if (verdict == REVIEW_MALFORMED)
			code = DDB_EXIT_USAGE;
		else /* the API refuses redundant parentheses */
			buf_fmt(all, verdict == REVIEW_ALTERNATIVES ? "%s(%.*s)" : "%s%.*s", all->n > 0 ? " AND " : "",
			        BYTES_ARG(part));
		buf_fini(&part);
	}
	return code;
}

int words_put_conditions(struct words *words, struct json_write *w, const char *member,
                         const struct opt_list *conditions)
{
	struct buf all = { 0 };
	int code = words_join(words, conditions, &all);

	if (code == 0 && conditions->n > 0)
		json_put_string(w, member, buf_view(&all));
	buf_fini(&all);
	return code;
}

int words_put(struct words *words, struct json_write *w, const char *member, enum rewrite_kind kind, const char *text)
{
	struct buf out = { 0 };
	int code = text != NULL ? words_translate(words, kind, text, &out) : 0;

	if (code == 0 && text != NULL)
		json_put_string(w, member, buf_view(&out));
	buf_fini(&out);
	return code;
}

void words_end(struct words *words, struct json_write *w)
{
	losses_warn_maps(&words->x.maps);
	rewrite_write(&words->x, w);
}

void words_fini(struct words *words)
{
	rewrite_fini(&words->x);
	buf_fini(&words->remarks);
}
