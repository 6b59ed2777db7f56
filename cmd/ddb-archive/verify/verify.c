#include "verify/verify.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "run/control_plane.h"
#include "timeline/succession.h"
#include "verify/loss.h"
#include "verify/verdict.h"

#define NEEDED_KEY "state/needs-%s" /* the cluster has listed backups of this predecessor */
#define LACKS "the folder %s is missing %s, so backups and tables may be missing from it"
#define ATTEMPTS_MAX 10
#define EVENTS_MAX 10 /* of one check */

struct check {
	struct verify *v;
	struct archive own, of;
	struct verdict verdict; /* before any table is judged */
	struct faults faults;
	bool records;
	uint64_t known;         /* the hash of all findings, from before the listing */
	struct row_list tables; /* to judge, and then to store; the keys are their ids in hexadecimal */
};

/* --- the manifest ------------------------------------------------------------------------------------------------- */

/* For a finding about a whole folder. */
static void report_unless_acknowledged(struct verify *v, const struct finding *f)
{
	v->findings += !f->acknowledged;
	if (!f->acknowledged && !v->is_silent)
		log_err("verify: %.*s", BYTES_ARG(f->text));
}

/* Takes ownership of the text.  NULL withdraws the finding.  is_loss: an operator may accept it. */
static int report_folder(struct archive *own, struct verify *v, const char *folder, char *text, bool is_loss)
{
	struct finding old, now = { .table = FINDINGS_FOLDER };
	int code = findings_get(own, folder, FINDINGS_FOLDER, &old);

	if (text != NULL)
		buf_str(&now.text, text);
	now.acknowledged = text == NULL || (is_loss && old.text.n > 0 && old.acknowledged);
	report_unless_acknowledged(v, &now);
	if (code == 0 && !v->only_reads)
		v->is_unrecorded |= findings_replace(own, &old, &now) != 0;
	findings_fini(&old);
	findings_fini(&now);
	free(text);
	return code;
}

/* An acknowledgement does not end this report, because prune deletes nothing meanwhile. */
static int report_lost_branch(struct archive *own, struct archive *of, struct verify *v)
{
	uint64_t lost;
	int code = branch_find_lost(of, &lost);

	return code == 0 ? report_folder(own, v, of->id, lost > 0 ? branch_explain_lost(of, lost) : NULL, false) : code;
}

static int renew_pages(struct archive *a, void *arg)
{
	const struct folder_damage *d = arg;

	folder_renew(a, d->lost_pages > 0 ? FOLDER_DROP_LOST : FOLDER_NEW_PAGES);
	return d->lost_pages > 0 && !predecessor_is_view(a) ? findings_put_lost_pages(a, a->id) : 0;
}

/* No later check could tell that a page was given up.  So the finding is in the same commit, or in an earlier one. */
static int repair_manifest(struct check *c, struct folder_damage *d)
{
	int code = d->lost_pages > 0 && predecessor_is_view(&c->of) ? findings_put_lost_pages(&c->own, c->of.id) : 0;

	return code == 0 ? folder_commit(&c->of, renew_pages, d) : code;
}

static int check_manifest(struct check *c)
{
	struct folder_damage d;
	struct finding pages;
	int code = folder_check(&c->of, &d);

	c->v->findings += d.objects;
	if (code != 0)
		return code;
	if (d.objects > 0 && c->records && !c->verdict.is_inherited)
		c->v->is_unrecorded |= repair_manifest(c, &d) != 0;
	code = findings_get(&c->own, c->of.id, FINDINGS_PAGES, &pages);
	report_unless_acknowledged(c->v, &pages);
	findings_fini(&pages);
	return code == 0 && !predecessor_is_view(&c->of) ? report_lost_branch(&c->own, &c->of, c->v) : code;
}

/* --- what to check ------------------------------------------------------------------------------------------------ */

/* Those of the folder that the cluster lists.  a: as for verdict_judge.  Call records_fini in either case. */
static int list_backups(struct archive *a, const char *folder, struct records *out)
{
	struct archive own = predecessor_view(a, a->timeline), of = predecessor_view(a, folder);
	struct records hidden = { .n = 0 };
	int code = backup_list(&of, out);

	if (code == 0)
		code = backup_list_hidden(&own, &hidden);
	for (size_t i = 0; i < hidden.n; i++)
		records_remove(out, hidden.v[i].folder, hidden.v[i].id);
	records_fini(&hidden);
	return code;
}

static void add_suspects(struct check *c, const struct row_list *objects, uint64_t since)
{
	for (size_t k = 0; k < objects->n; k++) {
		struct manifest_row object = row_list_at(objects, k);
		uint64_t serial;

		if (!upload_parse(object.key, &serial) || serial >= since)
			row_list_put(&c->faults.suspects, &object);
	}
}

static int choose_table(struct check *c, uint64_t table)
{
	char *key = mem_fmt("%016" PRIx64, table);
	struct finding f = { .key = NULL };
	int code = 0;

	if (!row_list_find(&c->tables, key, NULL) && (code = findings_get(&c->own, c->of.id, table, &f)) == 0)
		row_list_put(&c->tables, &(struct manifest_row){ key, .head = ITEM_EMPTY });
	add_suspects(c, &f.hidden, 0);
	findings_fini(&f);
	free(key);
	return code;
}

static uint64_t table_at(const struct check *c, size_t i)
{
	return strtoull(row_list_at(&c->tables, i).key, NULL, 16);
}

static int choose_archived(void *arg, struct inventory *i)
{
	struct check *c = arg;
	bool reads_present = c->v->reads_present && !predecessor_is_view(&c->of);
	const uint64_t times[] = { reads_present && i->coverage.time > 0 ? COVERAGE_OPEN - 1 : 0, c->v->time };
	struct row_list needed = { .n = 0 };
	struct loss l = { &c->of, i, &c->faults, .needed = &needed };
	int code = choose_table(c, i->table);

	for (size_t k = 0; k < ARRAY_LEN(times) && code == 0; k++)
		code = times[k] > 0 ? loss_at(&l, times[k], 0, &(bool){ false }) : 0;
	add_suspects(c, &needed, c->v->since);
	row_list_fini(&needed);
	return code;
}

/* A table may have a finding or a backup, and no rows any more. */
static int choose_others(struct check *c)
{
	struct rows r = rows_begin(&c->own, FINDINGS_DIR "%s-", c->of.id);
	struct records backups;
	uint64_t table;

	r.code = list_backups(&c->of, c->of.id, &backups);
	for (size_t i = 0; i < backups.n && r.code == 0; i++)
		r.code = choose_table(c, attr_number(backups.v[i].item, "Table"));
	records_fini(&backups);
	if (r.code == 0)
		r.code = choose_table(c, FINDINGS_OTHER);
	while (rows_next(&r))
		if (archive_match(rows_rest(&r), "#", &table) && table < FINDINGS_FOLDER)
			r.code = choose_table(c, table);
	return rows_end(&r);
}

static bool is_whole(const struct verify *v)
{
	return v->n == 0 && v->table == 0;
}

static int choose_tables(struct check *c)
{
	struct inventory one = { .table = 0 };
	int code;

	if (c->v->table == 0)
		code = inventory_each(&c->of, c->v->names, c->v->n, choose_archived, c);
	else if ((code = inventory_read(&c->of, c->v->table, &one)) == 0)
		code = choose_archived(c, &one);
	inventory_fini(&one);
	return code == 0 && is_whole(c->v) ? choose_others(c) : code;
}

/* A predecessor that has gone on may have keys that this cluster never needs. */
static int find_faults(struct check *c, struct faults_search *s)
{
	uint64_t missing_key = s->missing_key;
	int code = is_whole(c->v) ? faults_find(&c->of, "", s, &c->faults) : 0;

	for (size_t i = 0; i < c->tables.n && code == 0 && !is_whole(c->v); i++) {
		char *prefix = mem_fmt("t/%016" PRIx64 "/", table_at(c, i));

		code = faults_find(&c->of, prefix, s, &c->faults);
		free(prefix);
	}
	if (c->verdict.is_brief)
		s->missing_key = missing_key;
	return code == 0 ? faults_confirm(&c->of, &c->faults) : code;
}

/* --- judging and recording ---------------------------------------------------------------------------------------- */

/* Unless it stores, only the tables whose results have to be stored stay in the list. */
static int judge_tables(struct archive *a, struct check *c, struct verdict *v)
{
	struct row_list due = { .n = 0 };
	int code = list_backups(a, v->folder, &v->backups);

	for (size_t i = 0; i < c->tables.n && code == 0; i++) {
		struct manifest_row table = row_list_at(&c->tables, i);
		bool is_due;

		code = verdict_judge(a, v, table_at(c, i), &is_due);
		if (is_due || v->stores)
			row_list_put(&due, &table);
	}
	row_list_fini(&c->tables);
	c->tables = due;
	records_fini(&v->backups);
	return code;
}

/*
 * The tables are judged again, because another writer may have added a snapshot or pruned a backup.  A check may take
 * hours, and must not erase what a later one has found meanwhile.  It then fails with DDB_EXIT_BUSY.
 */
static int store_verdicts(struct archive *a, void *arg)
{
	struct check *c = arg;
	struct verdict v = c->verdict;
	uint64_t known = c->known;
	int code = predecessor_is_view(a) ? 0 : findings_hash(a, &known);

	v.stores = true;
	if (code == 0)
		code = known == c->known ? judge_tables(a, c, &v) : DDB_EXIT_BUSY;
	buf_fini(&v.events);
	return code;
}

/* The agent of this home watches the file with the last result, so it reports at once. */
static void announce(struct archive *own, const struct verdict *v)
{
	bool is_up = control_plane_is_up(own);

	if (v->has_new_loss)
		cron_record(own, "verify", DDB_EXIT_NEGATIVE);
	for (size_t at = 0, n = 0; at < v->events.n && n < EVENTS_MAX && is_up; n++) {
		struct bytes event = bytes_str((const char *)v->events.p + at);

		archive_event(own, event);
		at += event.n + 1;
	}
}

static int record(struct check *c, const struct verdict *v)
{
	int code = c->tables.n > 0 ? folder_commit(&c->own, store_verdicts, c) : 0;

	if (code == 0 && v->events.n > 0 && c->own.home != NULL)
		announce(&c->own, v);
	if (code == 0 && c->tables.n > 0 && predecessor_is_view(&c->of) && !v->is_inherited)
		code = folder_commit(&c->of, store_verdicts, c);
	if (code == 0 && c->v->is_silent && c->faults.learned.n > 0 && !v->is_inherited)
		code = folder_commit(&c->of, faults_store_learned, &c->faults);
	return code;
}

/* *stored: the result of recording. */
static int check_tables(struct check *c, struct faults_search *s, struct verdict *v, int *stored)
{
	int code = findings_hash(&c->own, &c->known);

	*v = c->verdict;
	v->logs = !c->v->is_silent;
	if (code == 0)
		code = choose_tables(c);
	if (code == 0)
		code = find_faults(c, s);
	if (code == 0)
		code = judge_tables(&c->of, c, v);
	*stored = code == 0 && c->records ? record(c, v) : 0;
	buf_fini(&v->events);
	row_list_fini(&c->tables);
	return code;
}

/* If another check was faster, this one is repeated.  It then reads no share, but only what either has found faulty. */
static int check_until_stored(struct check *c)
{
	struct verdict v;
	int stored, code = check_tables(c, &c->v->search, &v, &stored);

	for (unsigned attempts = 1; stored == DDB_EXIT_BUSY && attempts < ATTEMPTS_MAX; attempts++) {
		row_list_fini(&c->faults.suspects);
		c->faults.suspects = c->faults.found;
		c->faults.found = (struct row_list){ .n = 0 };
		if ((code = folder_refresh(&c->own)) != 0)
			return code;
		code = check_tables(c, &(struct faults_search){ .cron = NULL }, &v, &stored);
	}
	if (stored == DDB_EXIT_BUSY)
		log_warn("verify: cannot store the results, because other checks keep changing them");
	c->v->is_unrecorded |= stored != 0;
	c->v->findings += v.lines;
	c->v->lost_backups += v.lost_backups;
	c->v->search.missing_key = MAX(c->v->search.missing_key, v.missing_key);
	return code;
}

/* --- folders ------------------------------------------------------------------------------------------------------ */

static int find_role(struct check *c)
{
	enum succession_state state = SUCCESSION_TAKEN;
	struct predecessor link = { .end = 0 };
	bool is_own = !predecessor_is_view(&c->of);
	int code = is_own ? 0 : predecessor_find(&c->own, c->of.id, &link);

	if (code == 0 && link.id[0] != '\0')
		code = succession_state(&c->own, c->of.id, &state);
	c->records = !c->v->only_reads && (is_own || link.id[0] != '\0');
	c->verdict.is_inherited = state != SUCCESSION_TAKEN;
	c->verdict.is_brief = c->verdict.is_inherited && !c->v->is_named;
	return code == 0 && c->verdict.is_inherited ? predecessor_limit_by(&c->own, &link, &c->verdict.end) : code;
}

static int check_checksums(struct check *c)
{
	int code = faults_find(&c->of, "", &c->v->search, &c->faults);

	for (size_t i = 0; i < c->faults.found.n; i++)
		log_err("verify: %.*s", BYTES_ARG(object_bytes(row_list_at(&c->faults.found, i).head, "Why")));
	c->v->findings += c->faults.found.n;
	return code;
}

int verify_folder(struct archive *a, struct verify *v)
{
	struct check c = { v, predecessor_view(a, a->timeline), *a,
		           .verdict = { a->id, &c.faults, .end = COVERAGE_OPEN, .is_thorough = v->is_thorough } };
	int code;

	if (v->search.only_checksums)
		code = check_checksums(&c);
	else if ((code = find_role(&c)) == 0 && (!is_whole(v) || (code = check_manifest(&c)) == 0))
		code = check_until_stored(&c);
	faults_fini(&c.faults);
	return code;
}

/* An intact folder of format 1 may have no heartbeat either, but it still has the records of its backups. */
static bool has_lost_manifest(struct archive *view)
{
	struct records backups = { .n = 0 };
	struct folder_info info;
	bool has = folder_info(view, &info) == 0 && info.head.serial == 0 && info.head.heartbeat.serial == 0 &&
	           backup_list(view, &backups) == 0 && backups.n == 0;

	records_fini(&backups);
	return has;
}

/*
 * Nothing commits in the folder of a lost cluster, so a rule that expires objects by age takes its manifest, too.  Its
 * backups then just vanish from the listings.  The folder may also have stayed behind in another repository, which is
 * no loss.  A row tells the two cases apart.
 */
static int check_presence(struct archive *own, struct archive *view, struct verify *v, bool is_readable)
{
	bool was_needed = rows_get(own, NULL, NEEDED_KEY, view->id) == 0;
	struct records backups;
	int code;

	if (!is_readable)
		return was_needed
		               ? report_folder(own, v, view->id, mem_fmt(LACKS, view->id, "a readable manifest"), true)
		               : 0;
	if (was_needed && has_lost_manifest(view))
		return report_folder(own, v, view->id, mem_fmt(LACKS, view->id, "its manifest"), true);
	code = list_backups(view, view->id, &backups);
	if (code == 0 && !v->only_reads && was_needed != (backups.n > 0))
		v->is_unrecorded |= (was_needed ? rows_delete(own, NEEDED_KEY, view->id)
		                                : rows_put_head(own, ITEM_EMPTY, NEEDED_KEY, view->id)) != 0;
	records_fini(&backups);
	return code == 0 ? report_lost_branch(own, view, v) : code;
}

/* The owner of an inherited folder may have changed to a key that this cluster will never have. */
int verify_predecessors(struct archive *own, struct verify *v)
{
	struct predecessor_walk w = predecessor_walk_begin(own);

	while (v->search.at == NULL && predecessor_walk_next(&w)) {
		int code = verify_folder(&w.view, v);
		enum succession_state state;

		if (code == DDB_EXIT_UNAVAILABLE || v->search.only_checksums)
			w.code = code;
		else
			w.code = check_presence(own, &w.view, v, code == 0);
		if (code != 0 && (code != DDB_EXIT_REFUSED || succession_state(own, w.view.id, &state) != 0 ||
		                  state == SUCCESSION_TAKEN))
			v->skipped = code;
	}
	return predecessor_walk_end(&w);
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

const char *verify_run_name(const struct archive *a)
{
	return archive_is_configured(a) ? "verify" : "verify-copy";
}
