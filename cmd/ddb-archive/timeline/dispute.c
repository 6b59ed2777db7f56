#include "timeline/dispute.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "item/item.h"
#include "format/predecessor.h"
#include "timeline/succession.h"

#define FORKS "fork/"
#define ANSWERS "rival/"
#define SETTLED "-settled"

enum answer { UNANSWERED, DISPUTED, IS_SETTLED };

struct objection {
	struct claim_fork fork;
	char child[CLAIM_ID_DIGITS + 1];
	enum answer answer;
};

struct objections {
	const char *party; /* the timeline that is their parent or child */
	struct objection *v;
	size_t n;
};

int dispute_object(struct archive *a, const struct claim *c)
{
	char *name = mem_fmt(FORKS "%s-%s-%016" PRIx64 "-%016" PRIx64, c->fork.parent, c->timeline, c->fork.series,
	                     c->fork.serial);
	int code = archive_put_marker(a, name);

	free(name);
	return code;
}

static bool add_objection(void *arg, const char *name, uint64_t bytes)
{
	struct objections *all = arg;
	struct objection o = { .answer = UNANSWERED };
	const char *rest = predecessor_parse_id(name + strlen(FORKS), o.fork.parent);
	uint64_t n[ARCHIVE_MATCH_MAX];

	(void)bytes;
	if (rest != NULL && (rest = predecessor_parse_id(rest, o.child)) != NULL && archive_match(rest, "#-#", n) &&
	    (strcmp(o.fork.parent, all->party) == 0 || strcmp(o.child, all->party) == 0)) {
		o.fork.series = n[0];
		o.fork.serial = n[1];
		MEM_PUSH(all->v, all->n, o);
	}
	return true;
}

/* If the parent's manifest cannot be read, for example without its key, its objections count as unanswered. */
static int read_answers(struct archive *a, const char *parent, struct objections *all)
{
	struct archive view = predecessor_view(a, parent);
	enum repo_result found = folder_try_refresh(&view);
	struct rows r;

	if (found != REPO_OK)
		return predecessor_is_view(&view) && found != REPO_UNAVAILABLE ? 0 : archive_failed(a, parent, found);
	for (r = rows_begin(&view, ANSWERS); rows_next(&r);)
		for (struct objection *o = all->v; o < all->v + all->n; o++)
			if (strncmp(rows_rest(&r), o->child, CLAIM_ID_DIGITS) == 0 && o->answer != IS_SETTLED)
				o->answer = strcmp(rows_rest(&r) + CLAIM_ID_DIGITS, SETTLED) == 0 ? IS_SETTLED
				                                                                  : DISPUTED;
	return rows_end(&r);
}

static int read_objections(struct archive *a, struct objections *all)
{
	int code = archive_list(a, add_objection, all, FORKS);

	for (size_t i = 0; i < all->n && code == 0; i++)
		if (i == 0 || strcmp(all->v[i].fork.parent, all->v[i - 1].fork.parent) != 0)
			code = read_answers(a, all->v[i].fork.parent, all);
	return code;
}

/* --- relatives ---------------------------------------------------------------------------------------------------- */

static bool has_child(const struct objections *all, const char *child)
{
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->v[i].child, child) == 0)
			return true;
	return false;
}

static int add_children(struct archive *a, const char *parent, struct objections *relatives)
{
	struct objections all = { .party = parent };
	int code = read_objections(a, &all);

	for (size_t i = 0; i < all.n && code == 0; i++) {
		const struct objection *o = &all.v[i];

		if (strcmp(o->fork.parent, parent) == 0 && o->answer != IS_SETTLED && strcmp(o->child, a->id) != 0 &&
		    !has_child(relatives, o->child))
			MEM_PUSH(relatives->v, relatives->n, *o);
	}
	free(all.v);
	return code;
}

int dispute_link_relatives(struct archive *a, const char *parent)
{
	struct objections relatives = { .n = 0 };
	int code = add_children(a, parent, &relatives);

	for (size_t i = 0; i < relatives.n && code == 0; i++) {
		struct objection o = relatives.v[i]; /* the array may move */
		enum succession_state state;

		code = succession_state(a, o.child, &state);
		if (code == 0 && state != SUCCESSION_ABSENT)
			code = predecessor_link_relative(a, o.child);
		if (code == 0)
			code = add_children(a, o.child, &relatives);
	}
	free(relatives.v);
	return code;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

static int put_answer(struct archive *a, struct objection *o, enum answer answer)
{
	o->answer = answer;
	return rows_put_head(a, ITEM_EMPTY, ANSWERS "%s%s", o->child, answer == IS_SETTLED ? SETTLED : "");
}

int dispute_find(struct archive *a, const struct claim *c, struct dispute *out)
{
	struct objections all = { .party = a->id };
	int code = read_objections(a, &all);

	*out = (struct dispute){ "" };
	for (size_t i = 0; i < all.n && code == 0; i++) {
		enum succession_state state = SUCCESSION_INHERITED;
		struct objection *o = &all.v[i];
		bool is_owner = strcmp(o->fork.parent, a->id) == 0;

		if (is_owner && o->answer == UNANSWERED)
			code = put_answer(a, o, claim_is_original(c, &o->fork) ? IS_SETTLED : DISPUTED);
		if (!is_owner && o->answer == DISPUTED)
			code = succession_state(a, o->fork.parent, &state);
		if (o->answer == DISPUTED && state != SUCCESSION_TAKEN)
			memcpy(out->folder, o->fork.parent, sizeof out->folder);
	}
	free(all.v);
	return code;
}

int dispute_settle(struct archive *a, size_t *n)
{
	struct objections all = { .party = a->id };
	int code = read_objections(a, &all);

	for (size_t i = 0; i < all.n && code == 0; i++)
		if (strcmp(all.v[i].fork.parent, a->id) == 0 && all.v[i].answer != IS_SETTLED) {
			code = put_answer(a, &all.v[i], IS_SETTLED);
			++*n;
		}
	free(all.v);
	return code;
}
