#include "remote/data.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "client/client_error.h"
#include "json/djson.h"
#include "json/json_member.h"
#include "remote/isolation.h"

int data_open(struct data *d, const char *table)
{
	int code = client_open(&d->where, &d->client);

	d->table = table;
	d->w.b = &d->body;
	item_build_init(&d->build);
	if (code == 0 && !d->key_checked)
		isolation_check(d->client, &d->where);
	d->key_checked = true;
	return code;
}

int data_close(struct data *d, int code)
{
	int flushed = data_flush(d);

	client_answer_fini(&d->answer);
	client_close(d->client);
	schema_fini(&d->schema);
	item_build_fini(&d->build);
	buf_fini(&d->body);
	buf_fini(&d->out);
	return code != 0 ? code : flushed;
}

/* --- requests */

void data_begin_bare(struct data *d)
{
	buf_clear(&d->body);
	d->w = (struct json_write){ .b = &d->body };
	json_write_object(&d->w);
}

void data_begin(struct data *d)
{
	data_begin_bare(d);
	json_put_optional(&d->w, "TableName", d->table);
}

int data_try(struct data *d, const char *op)
{
	int status;

	json_write_object_end(&d->w);
	if (d->body.over) {
		d->answer.status = 413;
		d->answer.type[0] = '\0';
		strcpy(d->answer.message, "the request is larger than 16 MB");
		return d->answer.status;
	}
	status = client_call(d->client, op, buf_view(&d->body), &d->answer);
	client_error_drop_count(d->answer.message);
	return status;
}

int data_try_description(struct data *d, const char *op)
{
	int status;

	client_set_eventual(d->client, d->eventual);
	status = data_try(d, op);
	client_set_eventual(d->client, false);
	return status;
}

int data_call(struct data *d, const char *op)
{
	return data_try(d, op) == 200 ? 0 : data_fail(d);
}

void data_warn_if_repeated(const struct data *d)
{
	if (d->answer.repeated)
		log_warn("the write was sent again because its outcome was unknown, so it may have been applied twice; "
		         "--once prevents that");
}

static void log_reworded(const struct data *d)
{
	struct buf message = { 0 };
	struct client_answer a = d->answer;

	d->reword(d->reword_arg, bytes_str(a.message), &message);
	text_to_string(text_cut(buf_view(&message), sizeof a.message - 1), a.message, sizeof a.message);
	client_fail(d->client, &a);
	buf_fini(&message);
}

int data_fail(const struct data *d)
{
	static const char *const of_tables[] = { "ResourceNotFoundException", "ResourceInUseException",
		                                 "TableNotFoundException" };
	bool named = d->table == NULL || client_error_names(&d->answer, d->table);
	bool needs_name = false;

	for (size_t i = 0; !named && i < ARRAY_LEN(of_tables); i++)
		needs_name |= strcmp(d->answer.type, of_tables[i]) == 0;
	if (needs_name)
		log_err("%s: %s: %s", d->table, d->answer.type, d->answer.message);
	else if (d->reword != NULL && strcmp(d->answer.type, "ValidationException") == 0)
		log_reworded(d);
	else
		client_fail(d->client, &d->answer);
	if (d->table != NULL && strcmp(d->answer.type, "ResourceNotFoundException") == 0)
		isolation_explain(d->client, "was used", d->table);
	if (d->table != NULL && strcmp(d->table, "list") == 0 && strstr(d->answer.type, "NotFoundException") != NULL)
		log_info("note: \"list\" was interpreted as a table name; ddb backup and ddb export take --list, and "
		         "`ddb tables` lists the tables");
	return client_exit(&d->answer);
}

int data_fail_with(struct data *d, struct client_answer *a)
{
	struct client_answer own = d->answer;

	d->answer = *a;
	*a = own;
	client_error_drop_count(d->answer.message);
	return data_fail(d);
}

int data_describe(struct data *d)
{
	struct bytes table;
	int code;

	if (d->schema.key.n > 0)
		return 0;
	data_begin(d);
	code = data_try_description(d, "DescribeTable") == 200 ? 0 : data_fail(d);
	if (code != 0 && strcmp(d->answer.type, "AccessDeniedException") == 0)
		log_info("note: this command needs dynamodb:DescribeTable; `ddb sql` and `ddb call` do not");
	if (code != 0)
		return code;
	if (json_member(buf_view(&d->answer.body), "FromRoutingMap", &table))
		log_warn("%s: the cluster's catalogue is not responding, so the schema comes from the routing map and "
		         "may be out of date; without a quorum, the latest acknowledged writes may be missing, too",
		         d->table);
	if (json_member(buf_view(&d->answer.body), "Table", &table) && schema_read(&d->schema, table))
		return 0;
	log_err("DescribeTable: malformed response from the server");
	return DDB_EXIT_UNAVAILABLE;
}

/* --- keys */

const char *data_key_parse(struct item_build *b, const struct key_part *part, struct bytes text)
{
	struct num n;

	if (part->tag == ITEM_N) {
		if (num_parse(&n, text) != NUM_OK)
			return "is not a number";
		item_build_n(b, &n);
	} else if (part->tag == ITEM_B) {
		size_t size = json_base64_size(text);
		uint8_t *room = mem_new(size);
		bool ok = json_base64_decode(text, room, &size);

		if (ok)
			item_build_b(b, (struct bytes){ room, size });
		free(room);
		return ok ? NULL : "is not base64";
	} else if (!bytes_utf8(text)) {
		return "is not UTF-8";
	} else {
		item_build_s(b, text);
	}
	return NULL;
}

int data_key_value(struct data *d, const struct key_part *part, const char *text, struct value *out)
{
	const char *why;

	item_build_reset(&d->build);
	why = data_key_parse(&d->build, part, bytes_str(text));
	if (why != NULL) {
		log_err("key %.*s (%s): \"%s\" %s", BYTES_ARG(part->name), item_type_name(part->tag), text, why);
		return DDB_EXIT_USAGE;
	}
	*out = item_value(item_build_view(&d->build));
	return 0;
}

int data_put_key(struct data *d, char **text, size_t n)
{
	const struct key_schema *key = &d->schema.key;
	struct bytes first = key->part[0].name, second = key->part[1].name;
	struct value v;

	if (n != key->n) {
		log_err("the key of %s is %.*s%s%.*s: %s expected", d->table, BYTES_ARG(first),
		        key->n > 1 ? " and " : "", (int)second.n, second.n > 0 ? (const char *)second.p : "",
		        key->n > 1 ? "two values" : "one value");
		return DDB_EXIT_USAGE;
	}
	json_put_object(&d->w, "Key");
	for (size_t i = 0; i < n; i++) {
		int code = data_key_value(d, &key->part[i], text[i], &v);

		if (code != 0)
			return code;
		json_write_key(&d->w, key->part[i].name);
		djson_write_value(&d->w, v);
	}
	json_write_object_end(&d->w);
	return 0;
}

/* --- answers and output */

bool data_decode(struct data *d, struct bytes raw)
{
	struct djson_error e;
	struct json_read r;
	bool ok;

	json_read_init(&r, raw, DATA_DEPTH_MAX);
	json_read_next(&r);
	ok = djson_stored(&r, &d->build, &e) == DJSON_OK;
	json_read_fini(&r);
	return ok;
}

void data_put_json(struct data *d, struct bytes json)
{
	buf_bytes(&d->out, json);
	buf_str(&d->out, "\n");
}

int data_write(int fd, const char *name, struct buf *out)
{
	int code = out_to(fd, name, buf_view(out));

	buf_clear(out);
	return code;
}

int data_flush(struct data *d)
{
	return data_write(STDOUT_FILENO, "standard output", &d->out);
}
