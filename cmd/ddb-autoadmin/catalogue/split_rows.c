#include "catalogue/split_rows.h"

#include <stdio.h>
#include <stdlib.h>

#include "data/attr.h"

struct autoadmin_split **split_rows_find(struct autoadmin_split **at, uint64_t child)
{
	while (*at != NULL && (*at)->child != child)
		at = &(*at)->next;
	return at;
}

void split_rows_append(struct autoadmin_split **at, struct autoadmin_split *s)
{
	while (*at != NULL)
		at = &(*at)->next;
	s->next = NULL;
	*at = s;
}

size_t split_rows_count(const struct autoadmin_split *s)
{
	size_t n = 0;

	for (; s != NULL; s = s->next)
		n++;
	return n;
}

void split_rows_unlink(struct autoadmin_split **at)
{
	struct autoadmin_split *s = *at;

	*at = s->next;
	free((void *)s->name.p);
	free((void *)s->key.p);
	free((void *)s->partition.p);
	free(s->text);
	free(s);
}

static void sort_key(uint64_t child, char sk[24])
{
	snprintf(sk, 24, "%llu", (unsigned long long)child);
}

void split_rows_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_split *s)
{
	struct item_build *b;
	char sk[24];

	sort_key(s->child, sk);
	b = catalogue_row(a, "split", bytes_str(sk));
	attr_put_s(b, "table", s->name);
	attr_put_u64(b, "id", s->table);
	attr_put_u64(b, "group", s->group);
	attr_put_u64(b, "token", s->token);
	if (s->key.n > 0)
		item_build_name(b, BYTES_LIT("key")), item_build_b(b, s->key);
	catalogue_put(a, w, NULL);
}

void split_rows_delete(struct autoadmin *a, struct catalogue_write *w, uint64_t child)
{
	char sk[24];

	sort_key(child, sk);
	catalogue_delete(a, w, "split", bytes_str(sk));
}

bool split_rows_load(struct autoadmin *a, struct bytes row)
{
	struct autoadmin_split s = { 0 };
	struct bytes name, key;

	if (!catalogue_sort_number(row, &s.child) || !catalogue_bytes(row, "table", ITEM_S, &name) ||
	    !catalogue_u64(row, "id", &s.table) || !catalogue_u64(row, "group", &s.group) ||
	    !catalogue_u64(row, "token", &s.token))
		return false;
	s.name = bytes_copy(name);
	if (catalogue_bytes(row, "key", ITEM_B, &key))
		s.key = bytes_copy(key);
	split_rows_append(&a->split_rows->pending, mem_copy(&s, sizeof s));
	return true;
}

void split_rows_drop(struct autoadmin *a, struct catalogue_write *w, struct autoadmin_drop *d,
                     const struct autoadmin_table *t)
{
	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		if (s->table == t->t.id) {
			MEM_PUSH(d->group, d->n, s->child);
			split_rows_delete(a, w, s->child);
		}
}

void split_rows_forget(struct autoadmin *a, const struct autoadmin_table *t)
{
	for (struct autoadmin_split **at = &a->split_rows->pending; *at != NULL;)
		if ((*at)->table == t->t.id && bytes_eq((*at)->name, t->t.name)) /* renamed ones go on */
			split_rows_unlink(at);
		else
			at = &(*at)->next;
}

void split_rows_rename(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                       struct bytes name)
{
	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		if (s->table == t->t.id) {
			struct autoadmin_split renamed = *s;

			renamed.name = name;
			split_rows_put(a, w, &renamed);
		}
}

void split_rows_renamed(struct autoadmin *a, const struct autoadmin_table *t, struct bytes name)
{
	for (struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		if (s->table == t->t.id) {
			free((void *)s->name.p);
			s->name = bytes_copy(name);
		}
}
