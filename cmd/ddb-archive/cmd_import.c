/* ddb-archive import: creates a table from files in a bucket. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "cmd.h"
#include "data/attr.h"
#include "format/object.h"
#include "import/import.h"
#include "os/privilege.h"
#include "restore/restore.h"
#include "timeline/timeline.h"

#define DEFINITION_BYTES_MAX (1u << 20)
#define DELIMITERS ",;:|\t " /* those of the API */

static const char *const input_formats[] = { "DYNAMODB_JSON", "ION", "CSV", NULL };
static const char *const compressions[] = { "NONE", "GZIP", "ZSTD", NULL };

struct import_args {
	const char *definition, *bucket, *prefix, *delimiter, *headers, *encoding;
	int format, compression;
};

/* path: a file, or "-" for standard input. */
static bool read_definition(const char *path, struct item_build *b)
{
	struct buf text = { .max = DEFINITION_BYTES_MAX }, why = { 0 };
	struct privilege turn = privilege_for_file(path);
	bool fine = (strcmp(path, "-") == 0 ? file_read_fd(STDIN_FILENO, &text) : file_read(path, &text)) == 0;

	if (!fine)
		buf_str(&why, errno == EFBIG ? "too large for a table's description" : strerror(errno));
	privilege_end(&turn);
	text_decode(&text);
	fine = fine && import_define(b, buf_view(&text), &why);
	if (!fine)
		log_err("%s: %.*s", path, BYTES_ARG(why));
	buf_fini(&text);
	buf_fini(&why);
	return fine;
}

/* a,b,c */
static void put_headers(struct item_build *b, const char *headers)
{
	attr_put_open(b, "Headers", ITEM_L);
	for (const char *at = headers; at != NULL; at = strchr(at, ',') != NULL ? strchr(at, ',') + 1 : NULL)
		item_build_s(b, (struct bytes){ (const uint8_t *)at, strcspn(at, ",") });
	item_build_close(b);
}

/* Create the same record that the agent creates for a client of the API. */
static int create_import_record(struct archive *a, const struct import_args *q, const char *id)
{
	struct item_build definition, b;
	int code = 0;

	item_build_init(&definition);
	item_build_init(&b);
	if (!read_definition(q->definition, &definition)) {
		code = DDB_EXIT_USAGE;
	} else {
		item_build_item(&b);
		job_state_put_request(&b, a, IMPORT_KIND, id, object_bytes(item_build_view(&definition), "TableName"));
		item_build_name(&b, BYTES_LIT("Definition")), item_build_b(&b, item_build_view(&definition));
		object_put_str(&b, "Format", input_formats[q->format]);
		object_put_str(&b, "Compression", compressions[q->compression]);
		object_put_str(&b, "Bucket", q->bucket);
		object_put_str(&b, "Prefix", q->prefix);
		object_put_str(&b, "Delimiter", q->delimiter);
		object_put_str(&b, "Encoding", q->encoding);
		if (q->headers != NULL)
			put_headers(&b, q->headers);
		attr_put_bool(&b, "FilesNeeded", true);
		item_build_close(&b);
		code = job_state_create(a, IMPORT_KIND, id, &b);
	}
	item_build_fini(&definition);
	item_build_fini(&b);
	return code;
}

int cmd_import(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct import_args q = { .definition = NULL };
	const char *wanted = NULL, *give_up = NULL;
	const struct opt opts[] = {
		OPT_STR(0, "bucket", "NAME", "source: a bucket at the archive's endpoint, or HOME/buckets/NAME",
		        &q.bucket),
		OPT_STR(0, "prefix", "PREFIX", "import only files with this prefix", &q.prefix),
		OPT_STR(0, "table", "FILE", "definition of the new table, in the JSON of `aws dynamodb create-table`",
		        &q.definition),
		OPT_CHOICE(0, "format", "FORMAT", "DYNAMODB_JSON, ION or CSV", &q.format, input_formats),
		OPT_CHOICE(0, "compression", "NAME", "GZIP, ZSTD or NONE; ignored, because it is detected",
		           &q.compression, compressions),
		OPT_LAST(0, "delimiter", "CHAR", "CSV delimiter (default: a comma)", &q.delimiter),
		OPT_STR(0, "header", "NAMES", "CSV column names, separated by commas (default: the first row)",
		        &q.headers),
		OPT_LAST(0, "encoding", "NAME", "character encoding, such as cp1252; UTF-8 and UTF-16 are detected",
		         &q.encoding),
		OPT_STR(0, "record", "ID", "resume this import, or give a new one this id", &wanted),
		OPT_LAST(0, "give-up", "WHY", NULL, &give_up),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive import",
		.what = "import files from a bucket into a new table",
		.example = "ddb-archive import --bucket imports --table table.json",
		.opts = opts,
	};
	bool whole;
	int code;
	char id[JOB_STATE_ID_MAX];
	struct archive a;
	struct job_state r = { .lock = -1 };

	opt_parse(&usage, argc, argv);
	whole = q.bucket != NULL && q.definition != NULL;
	cmd_record_id(&usage, wanted, id);
	if (wanted == NULL && !whole)
		opt_fail(&usage, "--bucket and --table are required");
	if ((q.prefix != NULL && !bytes_utf8(bytes_str(q.prefix))) ||
	    (q.headers != NULL && !bytes_utf8(bytes_str(q.headers))))
		opt_fail(&usage, "--prefix and --header must be UTF-8");
	if (q.delimiter != NULL && strcmp(q.delimiter, "tab") == 0)
		q.delimiter = "\t";
	if (q.delimiter != NULL && (strlen(q.delimiter) != 1 || strchr(DELIMITERS, q.delimiter[0]) == NULL))
		opt_fail(&usage, "--delimiter %s: it must be one of , ; : | a space, or tab", q.delimiter);
	code = timeline_enter(&a, &o);
	if (code == 0 && whole && !job_state_exists(&a, IMPORT_KIND, id))
		code = create_import_record(&a, &q, id);
	if (code == 0)
		code = job_state_open(&a, IMPORT_KIND, id, &r);
	if (code == 0)
		code = r.is_done         ? job_state_result(&r)
		       : give_up != NULL ? restore_give_up_import(&r, give_up)
		                         : import_run(&r, &o);
	job_state_close(&r);
	timeline_close(&a);
	return code;
}
