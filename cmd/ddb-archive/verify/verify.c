#include "verify/verify.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/upload.h"
#include "format/backup.h"
#include "format/predecessor.h"
#include "run/control_plane.h"
#include "timeline/succession.h"
#include "verify/loss.h"
#include "verify/verdict.h"

#define LOST_PAGE "both copies of a page of its manifest"
#define ATTEMPTS_MAX 3
#define EVENTS_MAX 10 /* of one check */

struct check {
	struct verify *v;
	struct archive own, of;
	struct verdict_folder folder;
	bool records;
	uint64_t known;    /* a hash of all findings, when the check began */
	bool is_overtaken; /* another check has found more since */
	uint64_t *table;   /* to judge; afterwards those whose verdicts are to be stored */
	size_t tables;
	char *event[EVENTS_MAX]; /* about new losses; owned */
	size_t events;
};

/* --- the manifest ------------------------------------------------------------------------------------------------- */

int verify_record_lost_rows(struct archive *own, const char *folder, const char *what)
{
	struct finding f = { .table = FINDINGS_MANIFEST };
	int code;

	buf_fmt(&f.text, "the folder %s lacks %s, so backups and tables may be missing from it", folder, what);
	code = findings_put_new(own, folder, &f);
	findings_fini(&f);
	return code;
}

static int renew_pages(struct archive *a, void *arg)
{
	const struct folder_damage *d = arg;

	folder_renew(a, d->lost_pages > 0 ? FOLDER_DROP_LOST : FOLDER_NEW_PAGES);
	return d->lost_pages > 0 && !predecessor_is_view(a) ? verify_record_lost_rows(a, a->id, LOST_PAGE) : 0;
}

/* No later check could tell that a page was given up.  So the finding is in the same commit, or in an earlier one. */
static int check_manifest(struct check *c)
{
	struct folder_damage d;
	int code = folder_check(&c->of, &d);

	c->v->findings += d.objects;
	if (code != 0 || d.objects == 0 || !c->records || c->folder.is_inherited)
		return code;
	if (d.lost_pages > 0 && predecessor_is_view(&c->of))
		code = verify_record_lost_rows(&c->own, c->of.id, LOST_PAGE);
	if (code == 0)
		code = folder_commit(&c->of, renew_pages, &d);
	c->v->is_unrecorded |= code != 0;
	return 0;
}

/* --- what to check ------------------------------------------------------------------------------------------------ */

static int list_backups(struct check *c)
{
	struct records *all = &c->folder.backups, hidden = { .n = 0 };
	int code;

	records_fini(all);
	code = backup_list(&c->of, all);
	if (code == 0)
		code = backup_list_hidden(&c->own, &hidden);
	for (size_t i = 0; i < hidden.n; i++)
		records_remove(all, hidden.v[i].folder, hidden.v[i].id);
	c->v->has_backups |= all->n > 0;
	records_fini(&hidden);
	return code;
}

static int suspect_time(struct check *c, const struct inventory *i, uint64_t time)
{
	struct row_list needed = { .n = 0 };
	struct loss l = { &c->of, i, &c->folder.faults, .needed = &needed };
	int code = time > 0 ? loss_at(&l, time, 0, &(bool){ false }) : 0;

	for (size_t k = 0; k < needed.n; k++) {
		struct manifest_row object = row_list_at(&needed, k);
		uint64_t serial;

		if (!upload_parse(object.key, &serial) || serial >= c->v->since)
			row_list_put(&c->folder.faults.suspects, &object);
	}
	row_list_fini(&needed);
	return code;
}

static int add_table(void *arg, struct inventory *i)
{
	struct check *c = arg;
	int code = c->v->reads_present ? suspect_time(c, i, loss_newest_time(i)) : 0;

	MEM_PUSH(c->table, c->tables, i->table);
	return code == 0 ? suspect_time(c, i, c->v->time) : code;
}

static int suspect_known_damage(struct check *c, uint64_t table)
{
	struct finding f;
	int code = findings_get(&c->own, c->of.id, table, &f);

	for (size_t k = 0; k < f.hidden.n; k++) {
		struct manifest_row object = row_list_at(&f.hidden, k);

		row_list_put(&c->folder.faults.suspects, &object);
	}
	findings_fini(&f);
	return code;
}

static bool is_whole(const struct verify *v)
{
	return v->n == 0 && v->table == 0;
}

/* A table may have a finding or a backup, and no rows any more. */
static int choose_tables(struct check *c)
{
	const struct records *backups = &c->folder.backups;
	struct inventory one = { .table = 0 };
	size_t n = 0;
	int code;

	if (c->v->table == 0)
		code = inventory_each(&c->of, c->v->names, c->v->n, add_table, c);
	else if ((code = inventory_read(&c->of, c->v->table, &one)) == 0)
		code = add_table(c, &one);
	inventory_fini(&one);
	if (code == 0 && is_whole(c->v)) {
		MEM_PUSH(c->table, c->tables, FINDINGS_OTHER);
		for (size_t i = 0; i < backups->n; i++)
			MEM_PUSH(c->table, c->tables, attr_number(backups->v[i].item, "Table"));
		code = findings_tables(&c->own, c->of.id, &c->table, &c->tables);
	}
	if (c->tables > 0)
		qsort(c->table, c->tables, sizeof *c->table, mem_order_u64);
	for (size_t i = 0; i < c->tables && code == 0; i++)
		if (n == 0 || c->table[n - 1] != c->table[i])
			code = suspect_known_damage(c, c->table[n++] = c->table[i]);
	c->tables = n;
	return code;
}

/* A predecessor that has gone on may have keys that this cluster never needs. */
static int find_faults(struct check *c)
{
	struct faults_search *s = &c->v->search;
	uint64_t missing_key = s->missing_key;
	int code = is_whole(c->v) ? faults_find(&c->of, "", s, &c->folder.faults) : 0;

	for (size_t i = 0; i < c->tables && code == 0 && !is_whole(c->v); i++) {
		char *prefix = mem_fmt("t/%016" PRIx64 "/", c->table[i]);

		code = faults_find(&c->of, prefix, s, &c->folder.faults);
		free(prefix);
	}
	if (c->folder.is_inherited && !c->v->is_named)
		s->missing_key = missing_key;
	return code == 0 ? faults_confirm(&c->of, &c->folder.faults) : code;
}

/* --- judging and recording ---------------------------------------------------------------------------------------- */

/* Only the tables whose verdicts have to be stored stay in the list. */
static int judge_tables(struct check *c)
{
	size_t due = 0;
	int code = list_backups(c);

	for (size_t i = 0; i < c->tables && code == 0; i++) {
		struct verdict v;

		code = verdict_make(&c->of, &c->folder, c->table[i], !c->v->is_silent, &v);
		c->v->findings += v.lines;
		c->v->lost_backups += v.finding.backups;
		c->v->search.missing_key = MAX(c->v->search.missing_key, v.missing_key);
		if (v.is_due)
			c->table[due++] = c->table[i];
		if (code == 0 && v.is_new && c->events < EVENTS_MAX)
			c->event[c->events++] = mem_fmt("the archive is damaged: %.*s", BYTES_ARG(v.finding.text));
		verdict_fini(&v);
	}
	c->tables = due;
	return code;
}

/*
 * The tables are judged again, because another writer may have added a snapshot or pruned a backup.  A check may take
 * hours, and must not erase what a later one has found meanwhile.
 */
static int store_verdicts(struct archive *a, void *arg)
{
	struct check *outside = arg, c = *outside;
	int code;

	c.own = predecessor_view(a, a->timeline);
	c.of = predecessor_view(a, c.folder.id);
	c.folder.backups = (struct records){ .n = 0 };
	code = findings_hash(&c.own, &c.known);
	if (code == 0)
		code = list_backups(&c);
	for (size_t i = 0; i < c.tables && code == 0; i++) {
		struct verdict v;

		code = verdict_make(a, &c.folder, c.table[i], false, &v);
		if (code == 0 && v.forgets && c.known != outside->known && !predecessor_is_view(a))
			outside->is_overtaken = true;
		else if (code == 0)
			code = verdict_store(a, &c.folder, &v);
		verdict_fini(&v);
	}
	records_fini(&c.folder.backups);
	return code;
}

/* The agent of this home watches the file with the last result, so it reports at once. */
static void announce(struct check *c)
{
	bool is_up = control_plane_is_up(&c->own);

	cron_record(&c->own, "verify", DDB_EXIT_NEGATIVE);
	for (size_t i = 0; i < c->events && is_up; i++)
		archive_event(&c->own, bytes_str(c->event[i]));
}

static int record(struct check *c)
{
	int code = c->tables > 0 ? folder_commit(&c->own, store_verdicts, c) : 0;

	if (code == 0 && c->events > 0 && c->own.home != NULL)
		announce(c);
	if (code == 0 && c->tables > 0 && predecessor_is_view(&c->of) && !c->folder.is_inherited)
		code = folder_commit(&c->of, store_verdicts, c);
	if (code == 0 && c->v->is_silent && c->folder.faults.learned.n > 0 && !c->folder.is_inherited)
		code = folder_commit(&c->of, faults_store_learned, &c->folder.faults);
	return code;
}

static int find_role(struct check *c)
{
	enum succession_state state = SUCCESSION_TAKEN;
	struct predecessor link = { .end = 0 };
	bool is_own = !predecessor_is_view(&c->of);
	int code = is_own ? 0 : predecessor_find(&c->own, c->of.id, &link);

	if (code == 0 && link.id[0] != '\0')
		code = succession_state(&c->own, c->of.id, &state);
	c->records = !c->v->only_reads && (is_own || link.id[0] != '\0');
	c->folder.is_inherited = state != SUCCESSION_TAKEN;
	return code;
}

static int check_once(struct archive *a, struct verify *v, bool *is_overtaken)
{
	struct check c = { v, predecessor_view(a, a->timeline), *a,
		           .folder = { a->id, .is_thorough = v->is_thorough } };
	int code = find_role(&c);

	if (code == 0 && is_whole(v))
		code = check_manifest(&c);
	if (code == 0)
		code = findings_hash(&c.own, &c.known);
	if (code == 0)
		code = list_backups(&c);
	if (code == 0)
		code = choose_tables(&c);
	if (code == 0 && (c.folder.backups.n > 0 || !c.folder.is_inherited || v->is_named))
		code = find_faults(&c);
	if (code == 0)
		code = judge_tables(&c);
	if (code == 0 && c.records)
		v->is_unrecorded |= record(&c) != 0;
	while (c.events > 0)
		free(c.event[--c.events]);
	free(c.table);
	faults_fini(&c.folder.faults);
	records_fini(&c.folder.backups);
	*is_overtaken = c.is_overtaken;
	return code;
}

/* A check that has stopped at its time limit is not repeated. */
int verify_folder(struct archive *a, struct verify *v)
{
	const struct verify asked = *v;
	bool is_overtaken;
	int code = check_once(a, v, &is_overtaken);

	for (unsigned i = 1; i < ATTEMPTS_MAX && code == 0 && is_overtaken && v->search.at == NULL; i++) {
		*v = asked;
		code = check_once(a, v, &is_overtaken);
	}
	return code;
}

int verify_restore(struct archive *a, uint64_t table, uint64_t time)
{
	struct verify v = {
		.table = table, .reads_present = true, .time = time, .is_thorough = true, .is_silent = true
	};

	return verify_folder(a, &v);
}

int verify_need_keys(struct archive *a, const struct verify *v)
{
	if (v->search.missing_key == KEYRING_NONE)
		return 0;
	return archive_error(a, DDB_EXIT_REFUSED,
	                     "some objects are encrypted with the key " KEYRING_ID
	                     ", which the key file does not have; `ddb kit load` adds the keys of a recovery kit",
	                     v->search.missing_key);
}
