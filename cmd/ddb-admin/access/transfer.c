#include "access/transfer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/access_client.h"
#include "access/denies.h"
#include "access/document.h"
#include "access/keyfile.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "os/privilege.h"

/* --- export */

static int write_all(struct records *r, struct buf *out)
{
	struct access_record record;
	struct buf secret = { 0 };
	size_t n = 0;
	int code = 0;

	keyfile_write_begin(out);
	for (enum access_kind kind = ACCESS_USER; kind <= ACCESS_KEY; kind++) {
		for (const struct access_entry *at = NULL; code == 0 && records_next(r, kind, &at, &record);) {
			if (records_is_expired(&record))
				continue;
			buf_clear(&secret);
			code = kind == ACCESS_KEY ? records_secret(r, &record, &secret) : 0;
			keyfile_write(out, &record, buf_view(&secret));
			n++;
		}
	}
	keyfile_write_end(out, n);
	text_forget(&secret);
	return code;
}

static void audit_export(const char *home, const char *place)
{
	char *detail = mem_fmt("all users, roles and keys, with their secrets, to %s", place);

	access_client_audit_command(home, "export", "key/*", detail);
	free(detail);
}

int transfer_export(struct records *r, const struct home_opts *where, const char *path)
{
	bool to_stdout = strcmp(path, "-") == 0;
	struct stat st;
	struct buf out;
	int code;

	if (to_stdout && isatty(STDOUT_FILENO)) {
		log_err("an export contains secrets in plain text; give --out FILE, or pipe it to `ddb key import`");
		return DDB_EXIT_USAGE;
	}
	if (!to_stdout && lstat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
		log_err("--out: %s is not a regular file; without that option the export goes to standard output",
		        path);
		return DDB_EXIT_USAGE;
	}
	buf_init(&out, KEYFILE_BYTES_MAX);
	code = records_open(r, where);
	if (code == 0)
		code = write_all(r, &out);
	if (code == 0 && out.over) {
		log_err("the export would have more than %zu MB", KEYFILE_BYTES_MAX >> 20);
		code = DDB_EXIT_IO;
	}
	if (code == 0) /* first, because a write that fails may still give secrets away */
		audit_export(r->home, to_stdout ? "standard output" : path);
	if (code == 0 && to_stdout)
		code = out_write(buf_view(&out));
	else if (code == 0 && privilege_replace(path, buf_view(&out), FILE_DURABLE | FILE_SECRET) != 0)
		code = DDB_EXIT_IO;
	text_forget(&out);
	return code;
}

/* --- import */

struct import {
	struct records *records;
	const struct transfer_opts *o;
	struct holder_opts *given;
	struct buf text;
	const char *name; /* of the input */
	enum keyfile_form form;
	size_t added, replaced, kept;
	int code; /* of the entry that was refused */
};

/* Count an entry that meets a record.  difference: NULL if they are equal. */
static int meet(struct import *m, const struct keyfile_entry *e, const char *difference)
{
	const struct access_record *r = &e->record;
	const char *kind = access_record_kind_name(r->kind);

	if (difference == NULL) {
		m->kept++;
		return 0;
	}
	if (records_is_edited(m->records, r->kind, r->name)) {
		log_err("%s: line %u: %s %.*s already appears earlier in the file, with %s", m->name, e->line, kind,
		        BYTES_ARG(r->name), difference);
		return DDB_EXIT_USAGE;
	}
	if (!m->o->replace) {
		log_err("%s: line %u: %s %.*s exists with %s; --replace replaces it", m->name, e->line, kind,
		        BYTES_ARG(r->name), difference);
		return DDB_EXIT_NEGATIVE;
	}
	m->replaced++;
	return 0;
}

static int import_holder(struct import *m, struct keyfile_entry *e)
{
	struct access_record old;
	const char *difference;
	int code;

	if (!records_find(m->records, e->record.kind, e->record.name, &old)) {
		m->added++;
		return records_put(m->records, &e->record);
	}
	difference = holder_opts_difference(&old, &e->record);
	code = meet(m, e, difference);
	e->record.version = old.version;
	return code != 0 || difference == NULL ? code : records_put(m->records, &e->record);
}

static int find_user(struct import *m, struct keyfile_entry *e)
{
	struct access_record user;

	if (m->o->user != NULL)
		e->record.user = bytes_str(m->o->user);
	if (m->form == KEYFILE_EXPORT)
		return records_need(m->records, ACCESS_USER, e->record.user, &user);
	if (access_record_name_rule(ACCESS_USER, e->record.user) == NULL)
		return holder_opts_create(m->given, m->records, ACCESS_USER, e->record.user);
	log_err("%s: line %u: key %.*s does not have a valid user name; give one with --user", m->name, e->line,
	        BYTES_ARG(e->record.name));
	return DDB_EXIT_USAGE;
}

static int compare_with_old_key(struct import *m, const struct keyfile_entry *e, const struct access_record *old,
                                const char **difference)
{
	struct buf secret = { 0 };
	int code = records_secret(m->records, old, &secret);

	if (!bytes_eq(old->user, e->record.user))
		*difference = "another user";
	else if (!bytes_eq_const(buf_view(&secret), e->secret))
		*difference = "another secret";
	else
		*difference = old->expires_ms != e->record.expires_ms ? "another expiry" : NULL;
	text_forget(&secret);
	return code;
}

static int import_key(struct import *m, struct keyfile_entry *e)
{
	struct access_record *key = &e->record, old;
	const char *difference;
	int code;

	if (records_is_root(m->records, key->name)) {
		log_err("%s: line %u: %.*s is a root key in %s/credentials, and would keep all rights; remove the key "
		        "from that file, or from the file that you import",
		        m->name, e->line, BYTES_ARG(key->name), m->records->home);
		return DDB_EXIT_USAGE;
	}
	code = find_user(m, e);
	if (code != 0)
		return code;
	if (key->created_ms == 0)
		key->created_ms = clock_wall_us() / 1000;
	if (!records_find(m->records, ACCESS_KEY, key->name, &old)) {
		m->added++;
		return records_put_key(m->records, key, e->secret);
	}
	code = compare_with_old_key(m, e, &old, &difference);
	if (code == 0)
		code = meet(m, e, difference);
	key->version = old.version;
	return code != 0 || difference == NULL ? code : records_put_key(m->records, key, e->secret);
}

static bool import_entry(void *import, struct keyfile_entry *e)
{
	struct import *m = import;

	m->code = e->record.kind == ACCESS_KEY ? import_key(m, e) : import_holder(m, e);
	return m->code == 0;
}

static int plan_import(void *import)
{
	struct import *m = import;
	const struct keyfile_reader reader = { m->o->section, import_entry, m };
	char why[ACCESS_WHY_MAX];

	m->added = m->replaced = m->kept = 0;
	if (keyfile_read(buf_view(&m->text), &reader, why) || m->code != 0)
		return m->code;
	log_err("%s: %s", m->name, why);
	return DDB_EXIT_USAGE;
}

/* The policies of an export may name its region or account. */
static bool review_entry(void *import, struct keyfile_entry *e)
{
	const struct import *m = import;

	if (e->record.kind != ACCESS_KEY)
		document_review_all(&e->record, &m->records->cluster);
	return true;
}

static int refuse(const char *why)
{
	log_err("%s", why);
	return DDB_EXIT_USAGE;
}

static int read_input(struct import *m)
{
	bool is_stdin = strcmp(m->o->path, "-") == 0;
	int code;

	if (is_stdin && denies_reads_stdin(&m->given->rights.files))
		return refuse("only one of the keys and --policy can be standard input");
	code = m->o->user != NULL ? holder_opts_check_name(ACCESS_USER, bytes_str(m->o->user)) : 0;
	if (code == 0)
		code = holder_opts_read(m->given);
	if (code == 0 && is_stdin && isatty(STDIN_FILENO))
		log_info("reading keys from the terminal; end with Ctrl-D");
	if (code == 0)
		code = document_read_text(m->o->path, KEYFILE_BYTES_MAX, &m->text);
	if (code != 0)
		return code;
	m->form = keyfile_form(buf_view(&m->text));
	if (m->form == KEYFILE_EXPORT && (m->o->user != NULL || m->given->policy.n > 0 || m->given->tags.n > 0))
		return refuse("an export contains its own users; --user, --tag and rights do not apply to it");
	if (m->form != KEYFILE_CREDENTIALS && m->o->section != NULL)
		return refuse("--section applies only to a credentials file");
	return 0;
}

int transfer_import(struct records *r, const struct home_opts *where, const struct transfer_opts *o,
                    struct holder_opts *given)
{
	struct import m = { .records = r, .o = o, .given = given, .name = document_name(o->path) };
	int code = read_input(&m);
	char why[ACCESS_WHY_MAX];

	if (code == 0)
		code = records_open(r, where);
	if (code == 0)
		code = records_change(r, plan_import, &m);
	if (code == 0 && m.form == KEYFILE_EXPORT)
		keyfile_read(buf_view(&m.text), &(struct keyfile_reader){ NULL, review_entry, &m }, why);
	if (code == 0)
		log_info("%s: %zu added, %zu replaced, %zu unchanged",
		         m.form == KEYFILE_EXPORT ? "users, roles and keys" : "keys", m.added, m.replaced, m.kept);
	text_forget(&m.text);
	return code;
}
