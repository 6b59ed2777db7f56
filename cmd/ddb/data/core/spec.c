#include "data/core/spec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void spec_fini(struct spec *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->attribute[i].name);
	s->n = 0;
}

/* --- attributes */

static bool add_attribute(struct spec *s, char *name, char type, const char **out)
{
	size_t i = 0;

	while (i < s->n && strcmp(s->attribute[i].name, name) != 0)
		i++;
	if (i == SPEC_ATTRIBUTES_MAX) {
		snprintf(s->message, sizeof s->message, "more than %d attributes", SPEC_ATTRIBUTES_MAX);
		free(name);
		return false;
	}
	if (i == s->n) {
		s->attribute[i].name = name;
		s->attribute[i].type = 0;
		s->n++;
	} else {
		free(name);
	}
	*out = s->attribute[i].name;
	if (type != 0 && s->attribute[i].type != 0 && s->attribute[i].type != type) {
		snprintf(s->message, sizeof s->message, "%.200s is of type %c and of type %c", *out,
		         s->attribute[i].type, type);
		return false;
	}
	if (type != 0)
		s->attribute[i].type = type;
	return true;
}

bool spec_attribute(struct spec *s, struct bytes text, const char **name)
{
	char type = 0;

	if (text.n > 2 && text.p[text.n - 2] == ':' && strchr("SNB", text.p[text.n - 1]) != NULL) {
		type = (char)text.p[text.n - 1];
		text.n -= 2;
	}
	/* "id:n" and "id:number" are typing errors, not names. */
	if (type == 0 && text.n > 0 && memchr(text.p, ':', text.n) != NULL) {
		snprintf(s->message, sizeof s->message, "%.*s: the type after the colon must be S, N or B",
		         (int)(text.n < 200 ? text.n : 200), (const char *)text.p);
		return false;
	}
	if (text.n > 0)
		return add_attribute(s, mem_copy(text.p, text.n), type, name);
	snprintf(s->message, sizeof s->message, "a key without a name");
	return false;
}

/* --- writing */

static void put_pair(struct json_write *w, const char *name, const char *second, struct bytes value)
{
	json_write_object(w);
	json_put_str(w, "AttributeName", name);
	json_put_string(w, second, value);
	json_write_object_end(w);
}

void spec_keys(struct json_write *w, const char *hash, const char *sort)
{
	json_put_array(w, "KeySchema");
	put_pair(w, hash, "KeyType", BYTES_LIT("HASH"));
	if (sort != NULL)
		put_pair(w, sort, "KeyType", BYTES_LIT("RANGE"));
	json_write_array_end(w);
}

void spec_definitions(const struct spec *s, struct json_write *w)
{
	json_put_array(w, "AttributeDefinitions");
	for (size_t i = 0; i < s->n; i++) {
		uint8_t type = s->attribute[i].type != 0 ? (uint8_t)s->attribute[i].type : 'S';

		put_pair(w, s->attribute[i].name, "AttributeType", (struct bytes){ &type, 1 });
	}
	json_write_array_end(w);
}

/* --- an index */

/*
 * Split text at the first c: returns the part before it, and the part after it in *rest.  Without a c: all of text, and
 * *rest is BYTES_NONE.
 */
static struct bytes split_at(struct bytes text, char c, struct bytes *rest)
{
	const uint8_t *at = text.n > 0 ? memchr(text.p, c, text.n) : NULL;
	size_t n = at != NULL ? (size_t)(at - text.p) : text.n;

	*rest = at != NULL ? (struct bytes){ at + 1, text.n - n - 1 } : BYTES_NONE;
	return (struct bytes){ text.p, n };
}

/* ATTR,ATTR.. */
static bool put_parts(struct spec *s, struct bytes list, const char *member, const char *type, struct json_write *w)
{
	const char *name;

	do {
		struct bytes one = split_at(list, ',', &list);

		if (!spec_attribute(s, one, &name))
			return false;
		put_pair(w, name, member, bytes_str(type));
	} while (list.p != NULL);
	return true;
}

static bool put_projection(struct spec *s, struct bytes text, struct json_write *w)
{
	bool include = text.p != NULL && !bytes_is(text, "all") && !bytes_is(text, "keys");

	json_put_object(w, "Projection");
	json_put_str(w, "ProjectionType",
	             include                                    ? "INCLUDE"
	             : text.p != NULL && bytes_is(text, "keys") ? "KEYS_ONLY"
	                                                        : "ALL");
	if (include) {
		json_put_array(w, "NonKeyAttributes");
		do {
			struct bytes one = split_at(text, ',', &text);

			if (one.n == 0) {
				snprintf(s->message, sizeof s->message, "a projection without a name");
				return false;
			}
			json_write_string(w, one);
		} while (text.n > 0);
		json_write_array_end(w);
	}
	json_write_object_end(w);
	return true;
}

bool spec_index(struct spec *s, const char *text, const char *hash, struct json_write *w)
{
	struct bytes rest, sort, projection;
	struct bytes name = split_at(bytes_str(text), '=', &rest), keys = split_at(rest, '=', &projection);
	struct bytes first = split_at(keys, '/', &sort);

	if (name.n == 0 || first.n == 0 ||
	    (hash != NULL && (sort.p != NULL || memchr(first.p, ',', first.n) != NULL))) {
		snprintf(s->message, sizeof s->message, "\"%.150s\" is not %s", text,
		         hash != NULL ? "NAME=SORT[:TYPE][=all|keys|ATTR,...]"
		                      : "NAME=KEY[:TYPE][,KEY...][/SORT[:TYPE]...][=all|keys|ATTR,...]");
		return false;
	}
	json_write_object(w);
	json_put_string(w, "IndexName", name);
	json_put_array(w, "KeySchema");
	if (hash != NULL)
		put_pair(w, hash, "KeyType", BYTES_LIT("HASH"));
	if (!put_parts(s, first, "KeyType", hash != NULL ? "RANGE" : "HASH", w) ||
	    (sort.p != NULL && !put_parts(s, sort, "KeyType", "RANGE", w)))
		return false;
	json_write_array_end(w);
	if (!put_projection(s, projection, w))
		return false;
	if (hash == NULL && s->units != NULL)
		json_write_raw(w, bytes_str(s->units));
	json_write_object_end(w);
	return true;
}

/* --- a vector index */

char *spec_vector_attribute(struct spec *s, const char *text)
{
	struct bytes rest, name = split_at(bytes_str(text), '=', &rest), attribute = split_at(rest, '=', &rest);
	char *copy = mem_copy(attribute.p, attribute.n);

	if (name.n > 0 && attribute.n > 0 && strpbrk(copy, ",/:") == NULL)
		return copy;
	snprintf(s->message, sizeof s->message, "\"%.150s\" is not NAME=VECTOR[=all|keys|ATTR,...]", text);
	free(copy);
	return NULL;
}

static bool put_search_schema(struct spec *s, const struct spec_vector *v, struct json_write *w)
{
	const char *member = "SearchSchemaElementType";
	bool ok;

	json_put_array(w, "SearchSchema");
	ok = v->hash == NULL || put_parts(s, bytes_str(v->hash), member, "HASH", w);
	for (size_t i = 0; ok && i < v->filters.n; i++)
		ok = put_parts(s, bytes_str(v->filters.v[i]), member, "INLINE_FILTER", w);
	json_write_array_end(w);
	return ok;
}

bool spec_vector(struct spec *s, const char *text, const struct spec_vector *v, struct json_write *w)
{
	struct bytes rest, projection, name = split_at(bytes_str(text), '=', &rest);
	bool ok;

	json_write_object(w);
	json_put_string(w, "IndexName", name);
	json_put_object(w, "VectorAttribute");
	json_put_string(w, "AttributeName", split_at(rest, '=', &projection));
	json_write_object_end(w);
	json_put_u64(w, "Dimensions", v->dimensions);
	json_put_str(w, "DistanceFunction", v->distance);
	ok = ((v->hash == NULL && v->filters.n == 0) || put_search_schema(s, v, w)) && put_projection(s, projection, w);
	json_write_object_end(w);
	return ok;
}
