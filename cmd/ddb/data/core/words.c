#include "data/core/words.h"

#include "base/exit.h"
#include "base/log.h"

int words_begin(struct words *words, bool typed)
{
	bool ok = true;

	rewrite_init(&words->x);
	for (size_t i = 0; ok && i < words->values.n; i++)
		ok = rewrite_user_value(&words->x, bytes_str(words->values.v[i]), typed);
	for (size_t i = 0; ok && i < words->names.n; i++)
		ok = rewrite_user_name(&words->x, bytes_str(words->names.v[i]));
	if (ok)
		return 0;
	log_err("%s", words->x.message);
	return DDB_EXIT_USAGE;
}

int words_put(struct words *words, struct json_write *w, const char *member, enum rewrite_kind kind, const char *text)
{
	struct buf out = { 0 };
	int code = 0;

	if (text == NULL)
		return 0;
	if (rewrite_add(&words->x, kind, bytes_str(text), &out)) {
		json_put_string(w, member, buf_view(&out));
	} else {
		log_err("%s", words->x.message);
		code = DDB_EXIT_USAGE;
	}
	buf_fini(&out);
	return code;
}

void words_end(struct words *words, struct json_write *w)
{
	rewrite_write(&words->x, w);
}

void words_fini(struct words *words)
{
	rewrite_fini(&words->x);
}
