/* keyfile: any bytes are refused with a reason, or give valid entries.  An export that is read is written and read again alike. */
#include "cmd/ddb-admin/access/keyfile.h"

#include <assert.h>

struct copy {
	struct buf text;
	size_t n;
};

static bool take(void *arg, struct keyfile_entry *e)
{
	struct copy *c = arg;

	assert(access_record_name_rule(e->record.kind, e->record.name) == NULL);
	assert((e->record.kind == ACCESS_KEY) == (e->secret.n > 0) && e->secret.n <= ACCESS_SECRET_MAX);
	if (c->text.n > 0)
		keyfile_write(&c->text, &e->record, e->secret);
	c->n++;
	return true;
}

static bool read_into(struct copy *c, struct bytes text)
{
	bool is_export = keyfile_form(text) == KEYFILE_EXPORT, ok;
	char why[ACCESS_WHY_MAX];

	if (is_export)
		keyfile_write_begin(&c->text);
	ok = keyfile_read(text, &(struct keyfile_reader){ NULL, take, c }, why);
	assert(ok == (why[0] == '\0'));
	assert(!ok || is_export || c->n > 0);
	keyfile_write_end(&c->text, c->n);
	return ok && is_export;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct copy first = { .n = 0 }, second = { .n = 0 };

	if (read_into(&first, (struct bytes){ data, n })) {
		bool again = read_into(&second, buf_view(&first.text));

		assert(again && bytes_eq(buf_view(&first.text), buf_view(&second.text)));
	}
	buf_fini(&first.text);
	buf_fini(&second.text);
	return 0;
}
