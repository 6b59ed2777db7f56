#include "http/form.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

/* Decode v to *end, and advance that. */
static bool decode(struct bytes v, uint8_t **end, struct bytes *out)
{
	uint8_t *to = *end;

	for (size_t i = 0; i < v.n; i++, to++) {
		if (v.p[i] != '%')
			*to = v.p[i] == '+' ? ' ' : v.p[i];
		else if (v.n - i > 2 && bytes_hex((struct bytes){ v.p + i + 1, 2 }, to, 1))
			i += 2;
		else
			return false;
	}
	*out = (struct bytes){ *end, (size_t)(to - *end) };
	*end = to;
	return bytes_utf8(*out);
}

static struct form_parameter *find(struct form *f, struct bytes name)
{
	for (size_t i = 0; i < f->n; i++)
		if (bytes_eq(f->v[i].name, name))
			return &f->v[i];
	return NULL;
}

static const char *read_parameters(struct form *f, struct bytes rest, uint8_t **end)
{
	while (rest.n > 0) {
		struct bytes pair = text_take_until(&rest, '&'), name;
		struct form_parameter p = { .taken = false };

		if (pair.n == 0)
			continue;
		name = text_take_until(&pair, '=');
		if (!decode(name, end, &p.name) || !decode(pair, end, &p.value))
			return "A parameter is not percent-encoded UTF-8";
		if (find(f, p.name) != NULL)
			return "A parameter is given twice";
		if (f->n == FORM_PARAMETERS_MAX)
			return "The request has more than 256 parameters";
		f->v[f->n++] = p;
	}
	return NULL;
}

const char *form_init(struct form *f, struct bytes query, struct bytes body)
{
	const char *wrong;
	uint8_t *end;

	f->n = 0;
	f->text = NULL;
	if (query.n + body.n > FORM_BYTES_MAX)
		return "The request's parameters are longer than 64 KB";
	end = f->text = mem_new(query.n + body.n);
	wrong = read_parameters(f, query, &end);
	return wrong != NULL ? wrong : read_parameters(f, body, &end);
}

void form_fini(struct form *f)
{
	free(f->text);
}

struct bytes form_take(struct form *f, const char *name)
{
	struct form_parameter *p = find(f, bytes_str(name));

	if (p == NULL)
		return BYTES_NONE;
	p->taken = true;
	return p->value;
}

const struct form_parameter *form_left(const struct form *f)
{
	for (size_t i = 0; i < f->n; i++)
		if (!f->v[i].taken)
			return &f->v[i];
	return NULL;
}
