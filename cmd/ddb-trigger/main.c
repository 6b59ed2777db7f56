/* ddb-trigger: calls a function with the changes of a table, as Lambda does.  See ddb-trigger(8). */
#include <errno.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "os/notify.h"
#include "os/reaper.h"
#include "serve.h"

#define FILE_URL "file://" /* as the AWS CLI names a file */

static struct daemon d = DAEMON_INIT;
static struct trigger_opts o = {
	.where = CLIENT_OPTS_INIT,
	.function.timeout_ms = 30000,
	.rules = { .batch_size = 100, .lanes = 1, .retries = QUEUE_NEVER, .age_ms = QUEUE_NEVER },
	.workers = 10,
};
static struct opt_list patterns;
static const char *listen_at;

static const char *const starts[] = { [TRIGGER_LATEST] = "LATEST", [TRIGGER_TRIM_HORIZON] = "TRIM_HORIZON", NULL };

static const char *const empties[] = {
	[FUNCTION_EMPTY_WARN] = "warn", [FUNCTION_EMPTY_SUCCESS] = "success", [FUNCTION_EMPTY_FAILURE] = "failure", NULL
};

/* clang-format off */
static const struct opt opts[] = {
	OPT_STR(0, "url", "URL", "post events to this URL instead of running a command", &o.function.url),
	OPT_MS(0, "function-timeout", "TIME", "time limit of each call (default: 30s)",
	       &o.function.timeout_ms, 1, 900000),
	OPT_CHOICE(0, "empty-answer", "MEANS",
	           "how to treat a URL's empty response: warn, success or failure (default: warn)",
	           &o.function.empty, empties),
	OPT_LAST(0, "checkpoint", "FILE", "save the position in this file (default: one in ~/.local/state/ddb/trigger)",
	         &o.checkpoint),
	OPT_CHOICE(0, "starting-position", "WHERE",
	           "where to start without a checkpoint: LATEST or TRIM_HORIZON (default: LATEST)", &o.start, starts),
	OPT_FLAG(0, "once", "exit after processing the existing changes", &o.once),
	OPT_LIST(0, "filter", "PATTERN", "deliver only records that match one of these patterns (JSON or a file)",
	         &patterns),
	OPT_U64(0, "batch-size", "N", "maximum number of records per call (default: 100)",
	        &o.rules.batch_size, 1, EVENT_RECORDS_MAX),
	OPT_MS(0, "batch-window", "TIME", "how long to wait for a batch to fill (default: 0)",
	       &o.rules.window_ms, 0, 300000),
	OPT_U64(0, "parallelization-factor", "N", "concurrent calls per shard (default: 1)",
	        &o.rules.lanes, 1, QUEUE_LANES_MAX),
	OPT_U64(0, "concurrency", "N", "concurrent calls and reads across all shards (default: 10)",
	        &o.workers, 1, TRIGGER_WORKERS_MAX),
	OPT_FLAG(0, "report-batch-item-failures", "read the failed records from the function's response",
	         &o.partial_failures),
	OPT_FLAG(0, "bisect", "split a failed batch in two, and retry each half", &o.rules.bisect),
	OPT_U64(0, "max-retries", "N", "discard a batch after N retries (default: no limit)",
	        &o.rules.retries, 0, 10000),
	OPT_MS(0, "max-record-age", "TIME", "discard records older than this (default: no limit)",
	       &o.rules.age_ms, 1000, 604800000),
	OPT_LAST(0, "on-failure", "FILE", "append discarded records to this file", &o.on_failure),
	OPT_LAST(0, "listen", "HOST:PORT", "serve /metrics on this address", &listen_at),
	CLIENT_OPTS(o.where),
	DAEMON_ALONE_OPTS(d),
	OPT_END,
};
/* clang-format on */

static const struct opt_usage usage = {
	.program = "ddb-trigger",
	.operands = "TABLE|STREAM-ARN [-- COMMAND...]",
	.what = "call a command or a URL with the changes of a table, as Lambda calls a function",
	.example = "ddb-trigger music --starting-position TRIM_HORIZON --once -- jq -c .",
	.opts = opts,
	.operands_min = 1,
	.operands_max = -1,
};

static void add_filter(const char *option)
{
	struct buf text = { 0 }, why = { 0 };
	const char *path = option + (strncmp(option, FILE_URL, strlen(FILE_URL)) == 0 ? strlen(FILE_URL) : 0);

	if (strchr(option, '{') != NULL) {
		buf_str(&text, option);
		text_decode(&text);
	} else if (file_read_text(path, &text) != 0) {
		opt_fail(&usage, "--filter takes a JSON object or a file: %s: %s", path, strerror(errno));
	}
	if (!filter_add_criteria(&o.filter, buf_view(&text), &why))
		opt_fail(&usage, "--filter: invalid filter pattern number %zu: %.*s", o.filter.n + 1, BYTES_ARG(why));
	buf_fini(&text);
}

static void check_filter(void)
{
	struct buf why = { 0 };

	if (!filter_fits(&o.filter, &(struct filter_stream){ .view = NULL }, &why))
		opt_fail(&usage, "--filter: %.*s", BYTES_ARG(why));
	buf_fini(&why);
}

static void read_source(const char *word)
{
	static struct client_stream_arn arn;

	o.table = word;
	if (shards_is_word(bytes_str(word)) && client_stream_arn_read(word, &arn)) {
		o.stream = word;
		o.table = arn.table;
		if (o.where.region == NULL && arn.region[0] != '\0')
			o.where.region = arn.region;
	} else if (word[0] == '\0' || strpbrk(word, "/:") != NULL) {
		opt_fail(&usage, "\"%s\" is not the name of a table, nor the ARN of a stream", word);
	}
}

int main(int argc, char **argv)
{
	struct endpoint metrics;
	int i, code;

	log_open("ddb-trigger");
	reaper_start(argv);
	notify_open();
	i = daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	daemon_limit_log(&d);
	read_source(argv[i]);
	check_filter();
	o.function.command = (const char *const *)&argv[i + 1];
	if ((o.function.url != NULL) == (i + 1 < argc))
		opt_fail(&usage, "give either a command after --, or --url");
	if (o.function.url == NULL && o.function.empty != FUNCTION_EMPTY_WARN)
		opt_fail(&usage, "--empty-answer needs --url; a command reports a failure by its exit status");
	if (o.checkpoint != NULL && o.checkpoint[0] == '\0')
		opt_fail(&usage, "--checkpoint needs the name of a file");
	if ((o.checkpoint != NULL && strcmp(o.checkpoint, "-") == 0) ||
	    (o.on_failure != NULL && strcmp(o.on_failure, "-") == 0))
		opt_fail(&usage, "--checkpoint and --on-failure need a file, and not -");
	if (listen_at != NULL && !endpoint_parse(listen_at, &metrics))
		opt_fail(&usage, "--listen: \"%s\" is not of the form HOST:PORT", listen_at);
	for (size_t k = 0; k < patterns.n; k++)
		add_filter(patterns.v[k]);
	code = serve(&d, &o, listen_at != NULL ? &metrics : NULL);
	filter_fini(&o.filter);
	return code;
}
